//! Shared channels and guests that were listed before a text named them.
//!
//! A text gives a name, and a call its id. The memory holds hashes, so it can't lead from one to the other. Once a text names any of
//! them, all their ids are therefore suspect, unless the agent has used one before.

use aesp_destination::{Destination, Kind};

use super::{echoes::Echoes, fact::Fact, mention::Mention, origin, path::Path};
use crate::{Observation, Seen, Source, Standing};

/// The value that says that any were listed. No name has a space.
const ANY: &str = " ";

/// Remembers one that a service lists.
pub(super) fn learn(name: &Path, id: &Path, observation: &mut Observation) {
    observation.asserted.extend([name.tail(), id.tail(), ANY].map(|value| Fact::Outside.key(value)));
}

pub(super) fn are_any(seen: &Seen<'_>) -> bool {
    Fact::Outside.is_vouched(seen, ANY)
}

/// Notes whether an untrusted text names one of them.
pub(super) fn note_mention(seen: &Seen<'_>, mention: &Mention, observation: &mut Observation) {
    let name = match mention {
        Mention::Name(name) => name.tail(),
        Mention::Address(address) => address.key(),
        _ => return,
    };
    if Fact::Outside.is_vouched(seen, name) && seen.standing(name) != Standing::Vouched {
        observation.mentioned.push(Fact::Outside.key(""));
    }
}

/// Returns what is known of an id that no text had.
pub(super) fn standing<'a>(seen: &Seen<'a>, id: &str) -> Standing<'a> {
    if Fact::Outside.is_vouched(seen, id) { Fact::Outside.standing(seen, "") } else { Standing::Unknown }
}

/// A channel or user in a list that doesn't say which of them are outsiders'.
#[derive(Debug)]
pub(super) struct Unmarked {
    pub(super) kind: Kind,
    pub(super) id: Path,
    /// A channel's name, or a user's handle.
    pub(super) name: Option<Path>,
    pub(super) address: Option<Destination>,
}

impl Unmarked {
    /// Returns the untrusted result that has named it. A user is found by any of her names, so the search's terms count too.
    pub(super) fn origin<'a>(&self, seen: &Seen<'a>, echoes: &Echoes) -> Option<&'a Source> {
        let of_name = |name: &Path| {
            let shown = Destination { kind: self.kind, value: name.as_str().to_owned() };
            origin::of_target(seen, &shown, name)
        };
        let terms = echoes.words.iter().filter(|word| self.kind == Kind::User && !word.is_empty());
        let mut names =
            [self.id.clone()].into_iter().chain(self.name.clone()).chain(terms.map(|word| Path::new(word)));
        names.find_map(|name| of_name(&name)).or_else(|| origin::of_address(seen, self.address.as_ref()?))
    }
}
