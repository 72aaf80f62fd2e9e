//! What has held a call stays suspect until somebody releases it. Otherwise the agent could lift a hold by looking its target up.

use std::collections::HashSet;

use aesp_destination::{Destination, Kind};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use super::{
    Flag,
    arguments::Arguments,
    fact::{Fact, pair},
    link::Link,
    mention::Mention,
    target::Target,
};
use crate::{Seen, Settings, Source, seen::Holds};

/// Identifies the attempts of one call. An administrator's change, to its tool or to the list of known destinations, makes it another.
#[derive(Debug)]
pub struct CallKey(String);

impl CallKey {
    /// `digest` covers who makes the call, its tool and its arguments.
    #[must_use]
    pub fn new(digest: &[u8; 32], tool_version: &str, settings: &Settings) -> Self {
        let hash = Sha256::new_with_prefix(digest).chain_update(settings.list_digest);
        Self(HEXLOWER.encode(&hash.chain_update(tool_version).finalize()))
    }

    /// Returns whether any of a principal's calls was held lately. If none was, [`CallKey::lost_flags`] finds nothing.
    #[must_use]
    pub fn may_exist(seen: &Seen<'_>, settings: &Settings) -> bool {
        settings.mode.holds("destination") && seen.has_had_hold(&Fact::Held.key(""))
    }

    /// Returns what to remember if these flags hold the call, and to forget if it is released.
    #[must_use]
    pub fn holds(&self, flags: &[Flag]) -> Holds {
        let mut holds = Holds::new(Fact::Held.key(""));
        for flag in flags.iter().filter(|flag| flag.finding != "destructive") {
            holds.add(self.key(flag.finding, flag.target()), &flag.source);
            if let Some(key) = &flag.target_key {
                holds.add(key.clone(), &flag.source);
            }
        }
        holds
    }

    /// Returns the flags that held an earlier attempt, and that aren't among `flags` now.
    #[must_use]
    pub fn lost_flags(&self, seen: &Seen<'_>, arguments: &Arguments, flags: &[Flag]) -> Vec<Flag> {
        let mut known = HashSet::<_>::from_iter(flags.iter().map(|flag| (flag.finding, flag.target())));
        let with_target = destinations(arguments).map(|destination| ("destination", Some(destination)));
        let mut lost = Vec::new();
        for (finding, target) in with_target.chain([("destination", None), ("exfiltration", None)]) {
            if known.insert((finding, target))
                && let Some(source) = seen.hold(&self.key(finding, target))
            {
                let reason = format!(
                    "an earlier attempt was flagged as {finding} for a result of {}, and nobody has released it",
                    source.tool
                );
                lost.push(Flag::new(finding, reason, target.cloned(), source));
            }
        }
        lost
    }

    fn key(&self, finding: &str, target: Option<&Destination>) -> String {
        let value = target.map_or("", |target| &target.value);
        Fact::HeldCall.key(&pair(&self.0, &pair(finding, value)))
    }
}

/// Returns everything in a call that a flag can have as its target.
fn destinations(arguments: &Arguments) -> impl Iterator<Item = &Destination> {
    let with_queries = arguments.requests.iter().filter_map(|request| request.with_query.as_ref());
    let links = arguments.inner_links.iter().chain(with_queries).map(|link| &link.destination);
    let in_texts = arguments.texts.iter().flat_map(|text| &text.mentions).filter_map(Mention::destination);
    arguments.all_targets().map(Target::destination).chain(links).chain(in_texts)
}

/// Returns the key of a target's hold, which is the same for all its spellings.
pub(super) fn target_key(fact: Fact, target: &Destination) -> String {
    let is_named =
        matches!(target.kind, Kind::File | Kind::Channel | Kind::User | Kind::Repository | Kind::Space);
    if is_named
        && let Target::Name { name: path, .. } | Target::File { path, .. } =
            Target::named(target.kind, &target.value)
    {
        return fact.key(path.tail());
    }
    fact.key(target.untagged().as_deref().unwrap_or(target.key()))
}

/// Returns the key of a link's hold. It has every part that can carry data, so the link without that data has another.
pub(super) fn link_key(link: &Link) -> String {
    Fact::HeldLink.key(&pair(&link.destination.value, &pair(&link.fragment, &link.user)))
}

/// Returns the flag of a target that only an earlier hold keeps suspect.
pub(super) fn flag(target: &Destination, what: &str, source: &Source) -> Flag {
    let reason = format!(
        "{what} first appeared in the text of a result of {}, and has held a call that nobody has released",
        source.tool
    );
    Flag::new("destination", reason, Some(target.clone()), source)
}
