//! Shared channels and guests that were listed before a text named them.
//!
//! A text gives a name, and a call its id. The memory holds hashes, so it can't lead from one to the other. Once a text names any of
//! them, all their ids are therefore suspect, unless the agent has used one before.

use super::{fact::Fact, mention::Mention, path::Path};
use crate::{Observation, Seen, Standing};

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
