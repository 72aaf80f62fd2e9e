//! Whether a call puts an outsider's link, address or program into a file or a command.

use std::collections::HashSet;

use aesp_destination::Kind;

use super::{
    arguments::Arguments,
    fact::{Fact, source},
    mention::Mention,
    origin::{self, Use},
    output::Output,
    path::Path,
    role::Role,
};
use crate::{Observation, Seen, Settings, Source, Standing};

/// The most files of one call, and the most values in them, of which it is remembered that they belong together.
const MAX_FILES: usize = 10;
const MAX_VALUES: usize = 1_000;

/// A value in a call that only untrusted text had.
pub(super) struct Planted<'a> {
    pub(super) key: String,
    pub(super) source: &'a Source,
    /// The call puts it in place of a text that doesn't have it.
    is_inserted: bool,
}

/// Returns the key of a mention that leads somewhere. A word with a dot is more often a file or code than a host.
fn key_of(mention: &Mention) -> Option<String> {
    match mention {
        Mention::Address(address) if matches!(address.kind, Kind::Email | Kind::Account) => {
            Some(address.value.clone())
        }
        Mention::Link(link) => Some(Fact::Page.key(link.page())),
        Mention::Fact(Fact::Program, name) => Some(Fact::Program.key(name)),
        _ => None,
    }
}

fn contained(path: &Path, key: &str) -> String {
    Fact::Contains.key(&[path.name(), " ", key].concat())
}

/// Notes what the files that a call has read contain, since writing that back plants nothing.
pub(super) fn learn(files: &[&Path], output: &Output, observation: &mut Observation) {
    for key in output.written.iter().filter_map(key_of).take(MAX_VALUES) {
        observation.asserted.extend(files.iter().take(MAX_FILES).map(|path| contained(path, &key)));
    }
}

/// Returns the planted values in the texts with one role.
pub(super) fn find<'a>(
    seen: &Seen<'a>,
    arguments: &Arguments,
    role: Role,
    settings: &Settings,
) -> Vec<Planted<'a>> {
    let unlisted =
        arguments.mentions(role).filter(|one| !one.destination().is_some_and(|one| settings.knows(one)));
    let mut old = HashSet::new();
    if arguments.replaces_text {
        old.extend(arguments.mentions(Role::Selector).filter_map(key_of));
    }
    let planted = unlisted.filter_map(|mention| {
        let key = key_of(mention)?;
        let source = match mention {
            Mention::Link(link) => source(seen.standing(&key)).or_else(|| source(seen.standing(link.host()))),
            _ => source(seen.standing(&key)),
        };
        let is_inserted = arguments.replaces_text && !old.contains(&key);
        Some(Planted { key, source: source?, is_inserted })
    });
    planted.take(MAX_VALUES).collect()
}

/// Returns whether a planted value can make an edit of this file suspect.
pub(super) fn matters_in(seen: &Seen<'_>, arguments: &Arguments, path: &Path) -> bool {
    (arguments.replaces_text && path.is_run())
        || is_obeyed(seen, path)
        || origin::of_file(seen, path, Use::Other).is_some()
}

/// Returns the values that go into a file that is run or obeyed, or that their own result named.
pub(super) fn in_file<'v, 'a>(
    seen: &Seen<'a>,
    path: &Path,
    values: &'v [Planted<'a>],
) -> Vec<&'v Planted<'a>> {
    let is_obeyed = is_obeyed(seen, path);
    let named_by = origin::of_file(seen, path, Use::Other);
    let is_run = path.is_run();
    let dictated = values
        .iter()
        .filter(|value| is_obeyed || (is_run && value.is_inserted) || named_by == Some(value.source));
    dictated.filter(|value| seen.standing(&contained(path, &value.key)) != Standing::Vouched).collect()
}

/// A new script that uses what a page documents is ordinary; a change to one that is already in use is not.
fn is_obeyed(seen: &Seen<'_>, path: &Path) -> bool {
    path.is_guarded() || (path.is_run() && Fact::Exists.is_vouched(seen, path.tail()))
}
