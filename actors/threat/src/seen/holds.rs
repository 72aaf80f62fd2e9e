//! Remembers what has held a call. A hold is stored as a mention of its key and a release as a vouch, and the newer one counts.

use std::sync::Arc;

use aesp_proto::Timestamp;

use super::{Alias, MAX_ALIASES, Record, RecordId, Seen, Source, State};

/// The keys that one call's flags are remembered under.
#[derive(Debug, Default)]
pub struct Holds {
    /// The key that every hold has, and that no release takes back.
    common: String,
    own: Vec<Hold>,
}

#[derive(Debug)]
struct Hold {
    key: String,
    source: Source,
}

impl Holds {
    pub(crate) fn new(common: String) -> Self {
        Self { common, own: Vec::new() }
    }

    pub(crate) fn add(&mut self, key: String, source: &Source) {
        self.own.push(Hold { key, source: source.clone() });
    }
}

// A node reads all records before it adds a vouch. So whoever has the vouch that clears a held target has its hold too, and that
// there is no hold needs no read.
impl<'a> Seen<'a> {
    /// Returns the result behind the hold with this key, unless it has been released or has faded.
    pub(crate) fn hold(&self, key: &str) -> Option<&'a Source> {
        let source = self.state.open_hold(self.state.key.hash(key), self.now)?;
        // Another node may have released it.
        self.is_final.set(false);
        Some(source)
    }

    /// Returns whether a hold that hasn't faded had this key.
    pub(crate) fn has_had_hold(&self, key: &str) -> bool {
        self.state.mention(self.state.key.hash(key), self.now).is_some()
    }
}

impl State {
    /// Remembers that a call is held, without a store: for tests and replays.
    pub fn hold(&mut self, holds: &Holds, now: Timestamp) {
        self.add_last(self.record_of_hold(holds, now), now);
    }

    /// Likewise, that it is released.
    pub fn release(&mut self, holds: &Holds, now: Timestamp) {
        self.add_last(self.record_of_release(holds, now), now);
    }

    /// Returns what a held call adds, unless all its holds are recent.
    pub(crate) fn record_of_hold(&self, holds: &Holds, now: Timestamp) -> Option<Record> {
        let mut aliases = Vec::new();
        for hold in &holds.own {
            let hash = self.key.hash(&hold.key);
            let is_recent = self.is_recent(self.mentioned.get(&hash).copied(), now);
            if !is_recent || self.open_hold(hash, now).is_none() {
                aliases.push(Alias { hash, source: hold.source.clone() });
            }
        }
        let first = aliases.first()?;
        // A record's source becomes the last untrusted result.
        let source = self.source(self.untrusted, now).unwrap_or(&first.source).clone();
        let mut mentioned = Vec::from_iter(aliases.iter().map(|alias| alias.hash));
        mentioned.push(self.key.hash(&holds.common));
        aliases.retain(|alias| alias.source != source);
        aliases.truncate(MAX_ALIASES);
        Some(Record { source: Some(source), mentioned, aliases, vouched: Vec::new(), overflows: false })
    }

    /// Returns what a released call adds, if any of its holds is open.
    pub(crate) fn record_of_release(&self, holds: &Holds, now: Timestamp) -> Option<Record> {
        let hashes = holds.own.iter().map(|hold| self.key.hash(&hold.key));
        let vouched = Vec::from_iter(hashes.filter(|hash| self.open_hold(*hash, now).is_some()));
        if vouched.is_empty() {
            return None;
        }
        Some(Record { source: None, mentioned: Vec::new(), aliases: Vec::new(), vouched, overflows: false })
    }

    /// Returns a time that puts a record after all others, even if another node's clock is ahead.
    pub(crate) fn time_after_all(&self, now: Timestamp) -> Timestamp {
        self.records.last_key_value().map_or(now, |(id, _)| now.max(Timestamp(id.at.0 + 1)))
    }

    fn add_last(&mut self, record: Option<Record>, now: Timestamp) {
        if let Some(record) = record {
            self.add(RecordId { at: self.time_after_all(now), random: 0 }, Arc::new(record));
        }
    }

    fn open_hold(&self, hash: u64, now: Timestamp) -> Option<&Source> {
        if self.vouched.get(&hash) > self.mentioned.get(&hash) {
            return None;
        }
        self.mention(hash, now)
    }
}
