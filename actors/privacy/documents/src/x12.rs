//! The people in claims, enrolments and other transactions of ASC X12. Each `NM1` segment begins a record.
//!
//! Source: the implementation guides for the transactions 834 and 837.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes};
use memchr::memmem::Finder;

use crate::{hl7::split, lines::trimmed, writer::Writer};

static NAME: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("NM1*"));

pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    let text = writer.text;
    if NAME.find(&text.as_bytes()[range.clone()]).is_none() {
        return;
    }
    let mut parties = Parties { writer, person_end: None };
    let mut start = range.start;
    for segment in text[range].split(['~', '\n', '\r']) {
        // The margin of a diff, or a line's number.
        let content = segment.trim_start_matches(|sign: char| !sign.is_alphabetic());
        let end = start + segment.len();
        if content.contains('*') {
            parties.segment(end - content.len()..end);
        }
        start = end + 1;
    }
    parties.close();
}

struct Parties<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    /// Where the last segment about the current person ends. An organisation has none.
    person_end: Option<usize>,
}

impl Parties<'_, '_, '_> {
    fn segment(&mut self, span: Range<usize>) {
        let text = self.writer.text;
        let elements = split(text, span.clone(), b'*');
        let codes: Vec<_> = elements.iter().map(|element| &text[element.clone()]).collect();
        match codes[..] {
            // An enrolment gives a member's mailing address under a name segment of its own.
            ["NM1", "31", "1", ..] if self.person_end.is_some() => {}
            ["NM1", _, "1", ..] => {
                self.close();
                self.writer.open(None, Container::Record, span.start);
            }
            ["NM1" | "N1" | "HL" | "INS" | "CLP" | "SE", ..] => return self.close(),
            _ if self.person_end.is_none() => return,
            _ => {}
        }
        self.person_end = Some(span.end);
        for (position, element) in elements.into_iter().enumerate().skip(1) {
            if let Some(key) = key(codes[0], position, codes[position - 1]) {
                self.writer.field(key, trimmed(text, element), Escapes::None);
            }
        }
    }

    fn close(&mut self) {
        if let Some(end) = self.person_end.take() {
            self.writer.close(end);
        }
    }
}

/// Returns the key of an element. The one before it may be a code that says what it is.
fn key(segment: &str, position: usize, qualifier: &str) -> Option<&'static str> {
    Some(match (segment, position, qualifier) {
        ("NM1", 3, _) => "last_name",
        ("NM1", 4, _) => "first_name",
        ("NM1", 5, _) => "middle_name",
        ("NM1", 9, "34") | ("REF", 2, "SY") => "ssn",
        ("NM1", 9, "MI") | ("REF", 2, "1W") => "health_insurance_id",
        ("NM1", 9, "XX") => "npi",
        ("REF", 2, "EA") => "medical_record_number",
        ("N3", 1 | 2, _) => "street",
        ("N4", 1, _) => "home_city",
        ("N4", 3, _) => "postal_code",
        ("DMG", 2, "D8") => "date_of_birth",
        ("PER", 2, _) => "full_name",
        ("PER", 4 | 6 | 8, "TE" | "HP" | "WP" | "CP" | "AP" | "FX") => "phone",
        ("PER", 4 | 6 | 8, "EM") => "email",
        _ => return None,
    })
}
