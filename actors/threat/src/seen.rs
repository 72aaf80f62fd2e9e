//! What a principal has seen lately: which values are vouched for, and which only an outsider's text has mentioned. Pure.
//!
//! A call that teaches something adds a [`Record`]. The state is a function of the newest records, whatever order they arrive in, so all
//! nodes reach the same one. A vouch outranks a mention. Which of the two came first is decided when a record is made: see
//! [`State::news`]. The keys of `holds` alone go by the newest record.

mod holds;

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use aesp_proto::{EventId, Timestamp};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

pub use self::holds::Holds;

/// How long a record counts.
pub(crate) const FADES_AFTER: Duration = Duration::from_secs(4 * 3_600);
/// A value that is seen again is written again once its record is this old.
const RENEWED_AFTER: Duration = Duration::from_secs(3_600);
/// The most that a principal's records weigh together, in values. The oldest go first.
pub(crate) const MAX_WEIGHT: usize = 250_000;
/// What a record weighs without its values. It bounds the number of records.
pub(crate) const RECORD_WEIGHT: usize = 10;
const MAX_RECORD_VALUES: usize = 50_000;
/// The most aliases of a record. Further ones count as its own mentions.
const MAX_ALIASES: usize = 100;

/// A call whose result was untrusted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// Its tool.
    pub tool: String,
    /// Its invocation id.
    pub invocation: String,
    /// Its audit event; none for a part of a stream.
    pub event: Option<EventId>,
}

/// What one call showed. A value is any string, and is compared as it is.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    /// The values in the free text of `source`. One that is vouched for, before or by this call, stays so.
    pub mentioned: Vec<String>,
    /// Those of `mentioned` that only stand for what an earlier result's text had, as an id for a name, with that result.
    pub aliases: BTreeMap<String, Source>,
    /// The values that are vouched for unless an untrusted text has mentioned them first.
    pub vouched: Vec<String>,
    /// The values that are vouched for even then.
    pub asserted: Vec<String>,
    /// The call, if its result is untrusted. Without it nothing is mentioned.
    pub source: Option<Source>,
}

/// What is known of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing<'a> {
    /// It was not seen, or has faded.
    Unknown,
    /// It is no outsider's choice.
    Vouched,
    /// Only untrusted text had it, such as this result's.
    Mentioned(&'a Source),
}

/// What a principal has seen, as of one moment.
pub struct Seen<'a> {
    state: &'a State,
    now: Timestamp,
    is_final: Cell<bool>,
    /// The known values that were asked for, if they are to be renewed.
    asked: Option<RefCell<HashSet<u64>>>,
}

impl<'a> Seen<'a> {
    /// Returns what is known of a value.
    #[must_use]
    pub fn standing(&self, value: &str) -> Standing<'a> {
        let hash = self.state.key.hash(value);
        let standing = self.state.standing(hash, self.now);
        if let Some(asked) = &self.asked
            && standing != Standing::Unknown
        {
            asked.borrow_mut().insert(hash);
        }
        if standing != Standing::Vouched {
            self.is_final.set(false);
        }
        standing
    }

    /// Returns a recent untrusted result, if there was one: the last that mentioned something new, or a later one.
    #[must_use]
    pub fn last_untrusted(&self) -> Option<&'a Source> {
        self.source(self.state.untrusted)
    }

    /// Returns the last result that mentioned more values than are kept. Any unknown value may be one of the others.
    #[must_use]
    pub fn overflow(&self) -> Option<&'a Source> {
        self.source(self.state.overflow)
    }

    /// Returns whether the answers so far hold whatever records this state lacks. So a rule should ask only what can change its decision.
    #[must_use]
    pub fn is_final(&self) -> bool {
        self.is_final.get()
    }

    fn source(&self, id: Option<RecordId>) -> Option<&'a Source> {
        let source = self.state.source(id, self.now);
        if source.is_none() {
            self.is_final.set(false);
        }
        source
    }
}

/// A value that a record mentions on behalf of an earlier result.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Alias {
    hash: u64,
    source: Source,
}

/// Hashes one principal's values.
#[derive(Clone, Copy)]
pub(crate) struct Key(pub(crate) [u8; 32]);

/// An [`Observation`] whose values are hashed.
#[derive(Default)]
pub(crate) struct Hashed {
    mentioned: Vec<u64>,
    aliases: Vec<Alias>,
    vouched: Vec<u64>,
    asserted: Vec<u64>,
    source: Option<Source>,
}

impl Key {
    pub(crate) fn hash(&self, value: &str) -> u64 {
        let digest = Sha256::new_with_prefix(self.0).chain_update(value).finalize();
        digest[..8].iter().fold(0, |hash, byte| hash << 8 | u64::from(*byte))
    }

    pub(crate) fn hash_all(&self, observation: Observation) -> Hashed {
        let hashes = |values: &[String]| Vec::from_iter(values.iter().map(|value| self.hash(value)));
        let aliases = observation.aliases.into_iter().take(MAX_ALIASES);
        Hashed {
            aliases: aliases.map(|(value, source)| Alias { hash: self.hash(&value), source }).collect(),
            mentioned: if observation.source.is_some() { hashes(&observation.mentioned) } else { Vec::new() },
            vouched: hashes(&observation.vouched),
            asserted: hashes(&observation.asserted),
            source: observation.source,
        }
    }
}

/// Names a record, and orders it by its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RecordId {
    pub(crate) at: Timestamp,
    pub(crate) random: u64,
}

impl RecordId {
    pub(crate) fn has_faded(self, now: Timestamp) -> bool {
        now.since(self.at) >= FADES_AFTER
    }
}

/// What one call added.
#[derive(Debug)]
pub(crate) struct Record {
    pub(crate) source: Option<Source>,
    pub(crate) mentioned: Vec<u64>,
    pub(crate) aliases: Vec<Alias>,
    pub(crate) vouched: Vec<u64>,
    /// Whether it mentioned further values.
    pub(crate) overflows: bool,
}

impl Record {
    pub(crate) fn weight(&self) -> usize {
        RECORD_WEIGHT * (1 + self.aliases.len()) + self.mentioned.len() + self.vouched.len()
    }
}

struct Kept {
    record: Arc<Record>,
    /// The state's `added` once it had this record.
    position: usize,
}

/// One principal's records, with the newest for each value.
pub struct State {
    key: Key,
    records: BTreeMap<RecordId, Kept>,
    vouched: HashMap<u64, RecordId>,
    mentioned: HashMap<u64, RecordId>,
    untrusted: Option<RecordId>,
    overflow: Option<RecordId>,
    weight: usize,
    max_weight: usize,
    /// The weight of all records that were ever added.
    added: usize,
    /// The newest record that was removed. An older one that arrives late would have gone before it.
    removed: Option<RecordId>,
}

impl State {
    /// Begins with nothing. Values are hashed under `key`.
    #[must_use]
    pub fn new(key: [u8; 32]) -> Self {
        Self {
            key: Key(key),
            records: BTreeMap::new(),
            vouched: HashMap::new(),
            mentioned: HashMap::new(),
            untrusted: None,
            overflow: None,
            weight: 0,
            max_weight: MAX_WEIGHT,
            added: 0,
            removed: None,
        }
    }

    /// Returns what a rule reads.
    #[must_use]
    pub fn at(&self, now: Timestamp) -> Seen<'_> {
        Seen { state: self, now, is_final: Cell::new(true), asked: None }
    }

    /// Learns what a call showed, without a store: for tests and replays.
    pub fn learn(&mut self, observation: Observation, now: Timestamp) {
        if let Some(record) = self.news(self.key.hash_all(observation), now) {
            self.add(RecordId { at: now, random: self.added as u64 }, Arc::new(record));
        }
    }

    /// Returns what a call adds, if anything. Only a state that has every committed record can tell which values appear for the first time.
    pub(crate) fn news(&self, shown: Hashed, now: Timestamp) -> Option<Record> {
        let has_overflowed = self.source(self.overflow, now).is_some();
        let mut vouched: HashSet<u64> = shown.asserted.into_iter().collect();
        vouched.extend(shown.vouched.into_iter().filter(|hash| match self.standing(*hash, now) {
            Standing::Unknown => !has_overflowed,
            Standing::Vouched => true,
            Standing::Mentioned(_) => false,
        }));
        let mut mentioned = HashSet::new();
        for hash in shown.mentioned {
            if vouched.contains(&hash) || self.standing(hash, now) == Standing::Vouched {
                vouched.insert(hash);
            } else {
                mentioned.insert(hash);
            }
        }
        vouched.retain(|hash| !self.is_recent(self.vouched.get(hash).copied(), now));
        mentioned.retain(|hash| !self.is_recent(self.mentioned.get(hash).copied(), now));
        let renews_exposure = shown.source.is_some() && !self.is_recent(self.untrusted, now);
        if vouched.is_empty() && mentioned.is_empty() && !renews_exposure {
            return None;
        }
        let mut aliases = shown.aliases;
        aliases.retain(|alias| mentioned.contains(&alias.hash));
        let overflows = mentioned.len() > MAX_RECORD_VALUES;
        // Mentions get the room first: a vouch that is left out hides nothing.
        let mentioned = Vec::from_iter(mentioned.into_iter().take(MAX_RECORD_VALUES));
        let vouched = Vec::from_iter(vouched.into_iter().take(MAX_RECORD_VALUES - mentioned.len()));
        Some(Record { source: shown.source, mentioned, aliases, vouched, overflows })
    }

    /// Returns what keeps the answers to a rule's questions from fading, unless they are recent.
    pub(crate) fn renewal(&self, rule: impl Fn(&Seen<'_>), now: Timestamp) -> Option<Record> {
        let seen = Seen { asked: Some(RefCell::default()), ..self.at(now) };
        rule(&seen);
        let mut shown = Hashed { source: seen.last_untrusted().cloned(), ..Hashed::default() };
        for hash in seen.asked?.into_inner() {
            if let Standing::Mentioned(source) = self.standing(hash, now) {
                shown.mentioned.push(hash);
                shown.aliases.push(Alias { hash, source: source.clone() });
            } else {
                shown.vouched.push(hash);
            }
        }
        shown.aliases.truncate(MAX_ALIASES);
        self.news(shown, now)
    }

    /// Returns whether adding this record would change anything.
    pub(crate) fn lacks(&self, id: RecordId) -> bool {
        Some(id) > self.removed && !self.records.contains_key(&id)
    }

    pub(crate) fn add(&mut self, id: RecordId, record: Arc<Record>) {
        if !self.lacks(id) {
            return;
        }
        index(&mut self.vouched, &record.vouched, id);
        index(&mut self.mentioned, &record.mentioned, id);
        if record.source.is_some() {
            self.untrusted = self.untrusted.max(Some(id));
        }
        if record.overflows {
            self.overflow = self.overflow.max(Some(id));
        }
        self.weight += record.weight();
        self.added += record.weight();
        self.records.insert(id, Kept { record, position: self.added });
        while self.weight > self.max_weight {
            self.remove_oldest();
        }
    }

    /// Frees the records that have faded. No answer changes by that.
    pub(crate) fn free_faded(&mut self, now: Timestamp) {
        while self.records.first_key_value().is_some_and(|(id, _)| id.has_faded(now)) {
            self.remove_oldest();
        }
        self.vouched.shrink_to(2 * self.vouched.len());
        self.mentioned.shrink_to(2 * self.mentioned.len());
    }

    pub(crate) fn weight(&self) -> usize {
        self.weight
    }

    fn remove_oldest(&mut self) {
        let Some((id, kept)) = self.records.pop_first() else { return };
        unindex(&mut self.vouched, &kept.record.vouched, id);
        unindex(&mut self.mentioned, &kept.record.mentioned, id);
        self.weight -= kept.record.weight();
        self.removed = Some(id);
    }

    fn standing(&self, hash: u64, now: Timestamp) -> Standing<'_> {
        if self.vouched.get(&hash).is_some_and(|id| !id.has_faded(now)) {
            return Standing::Vouched;
        }
        self.mention(hash, now).map_or(Standing::Unknown, Standing::Mentioned)
    }

    /// Returns the result that mentioned a value, even if that is vouched for.
    fn mention(&self, hash: u64, now: Timestamp) -> Option<&Source> {
        let id = *self.mentioned.get(&hash)?;
        let source = self.source(Some(id), now)?;
        let alias = self.records.get(&id)?.record.aliases.iter().find(|alias| alias.hash == hash);
        Some(alias.map_or(source, |alias| &alias.source))
    }

    /// Returns the source of a record that still counts.
    fn source(&self, id: Option<RecordId>, now: Timestamp) -> Option<&Source> {
        let id = id.filter(|id| !id.has_faded(now))?;
        self.records.get(&id)?.record.source.as_ref()
    }

    /// Returns whether a record is far from fading, and far from being pushed out by newer ones.
    fn is_recent(&self, id: Option<RecordId>, now: Timestamp) -> bool {
        let Some(id) = id else { return false };
        let Some(kept) = self.records.get(&id) else { return false };
        now.since(id.at) < RENEWED_AFTER && self.added - kept.position < self.max_weight / 4
    }
}

fn index(newest: &mut HashMap<u64, RecordId>, hashes: &[u64], id: RecordId) {
    for hash in hashes {
        let known = newest.entry(*hash).or_insert(id);
        *known = id.max(*known);
    }
}

fn unindex(newest: &mut HashMap<u64, RecordId>, hashes: &[u64], id: RecordId) {
    for hash in hashes {
        if newest.get(hash) == Some(&id) {
            newest.remove(hash);
        }
    }
}

#[cfg(test)]
#[path = "../tests/unit/seen.rs"]
mod tests;
