//! The full names in `/etc/passwd` and the output of `getent`.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value, bytes::line_end};
use memchr::memmem::Finder;

/// Lower ids are those of services.
const FIRST_PERSONAL_ID: u32 = 500;

static HOME: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(":/home/"));

/// Reads `ada:x:1000:1000:Ada Byron,,,:/home/ada:/bin/bash`.
pub fn names<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let mut at = input.start;
    while let Some(distance) = HOME.find(&input.text.as_bytes()[at..]) {
        let home = at + distance;
        let start = input.text[at..home].rfind('\n').map_or(at, |length| at + length + 1);
        at = line_end(input.text.as_bytes(), home);
        if let Some(name) = name(&input.text[start..home]) {
            let span = start + name.start..start + name.end;
            records.open(None, Container::Record, start);
            records.value(Value {
                key: Some("person".into()),
                span,
                form: Form::Data,
                escapes: Escapes::None,
            });
            records.close(at);
        }
    }
}

/// Returns the name in the fields before a home folder. A room and phone numbers may follow it.
fn name(head: &str) -> Option<Range<usize>> {
    let mut fields = head.rsplit(':');
    let comment = fields.next()?;
    let has_group = fields.next()?.parse::<u32>().is_ok();
    let id: u32 = fields.next()?.parse().ok()?;
    let login = fields.nth(1)?;
    let name = comment.split(',').next()?;
    let start = head.len() - comment.len();
    let is_person = has_group && id >= FIRST_PERSONAL_ID && !name.eq_ignore_ascii_case(login);
    is_person.then(|| start..start + name.len())
}
