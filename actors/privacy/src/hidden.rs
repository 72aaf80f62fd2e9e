//! Remembers what a session's results had masked, so that later results have it masked too, also without its key.
//!
//! Only keyed fingerprints are kept. They are stored with the call's commit, and enter the memory of the session's owner when that is
//! durable, before the caller gets its answer. Another node, or the same one later, reads them from the store.

mod rows;

use std::{
    collections::HashMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use aesp_detect::{CONTEXT, Finding, Fingerprint, KEY, Place, REMEMBERED, Remembered};
use aesp_proto::{Error, PrincipalId};
use serde::{Deserialize, Serialize};

pub(crate) use self::rows::{HiddenRows, purge};
use crate::{
    CallData, Privacy,
    owners::{Earlier, Ownership},
};

/// How many values a session remembers. A result that would add more is refused.
pub(crate) const MAX_HIDDEN: usize = 250_000;
const MAX_NAME_WORDS: usize = 5;

/// What one node knows of a session's hidden values. It is empty until a result is masked.
#[derive(Default)]
pub struct HiddenValues(tokio::sync::Mutex<Option<Loaded>>);

struct Loaded {
    memory: Arc<Memory>,
    /// The batch that was the last one when the store was read.
    head: Option<rows::BatchId>,
    /// Whether nobody else could add values by then.
    is_complete: bool,
}

struct Memory {
    remembered: Arc<Remembered>,
    /// By the hash that all spellings of a value share. Values without owners aren't there.
    owners: Mutex<HashMap<u64, Ownership>>,
}

/// A value as it is stored.
#[derive(Clone, Serialize, Deserialize)]
struct HiddenValue {
    fingerprint: Fingerprint,
    data_type: String,
    /// With `erasers`, its [`Ownership`] in the record that it was seen in.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    owners: Vec<PrincipalId>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    erasers: Vec<PrincipalId>,
}

impl HiddenValue {
    fn is_owned(&self) -> bool {
        !self.owners.is_empty() || !self.erasers.is_empty()
    }
}

/// One call's access to its session's hidden values.
#[derive(Clone)]
pub(crate) struct Hidden {
    memory: Arc<Memory>,
    /// What the call adds, by exact hash.
    unsaved: HashMap<u64, HiddenValue>,
}

impl Memory {
    fn new(data: &CallData) -> Self {
        let digest = data.keys.digest(&[b"hidden\0".as_slice(), data.scope.session.as_bytes()].concat());
        let key = *digest.first_chunk().expect("a digest has 32 bytes");
        Self { remembered: Arc::new(Remembered::new(key)), owners: Mutex::default() }
    }

    fn owners(&self) -> MutexGuard<'_, HashMap<u64, Ownership>> {
        self.owners.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the subjects of all the values that a finding joins, such as a first and a last name.
    fn shared_ownership(&self, finding: &Finding) -> Ownership {
        let pieces = self.remembered.joined_in(finding);
        let owners = self.owners();
        let mut linked = pieces.iter().map(|piece| owners.get(piece).cloned().unwrap_or_default());
        let mut shared = linked.next().unwrap_or_default();
        for other in linked {
            shared.owners.retain(|owner| other.owners.contains(owner));
            shared.erasers.retain(|eraser| other.all().contains(eraser));
        }
        shared
    }

    /// Returns the fingerprint under which a name of several words has its owners, in any order. No search finds it.
    fn whole_name(&self, name: &str) -> Option<Fingerprint> {
        let words = name.split([' ', ',']).filter(|word| !word.is_empty());
        let mut words = Vec::from_iter(words.take(MAX_NAME_WORDS + 1).map(str::to_lowercase));
        if !(2..=MAX_NAME_WORDS).contains(&words.len()) {
            return None;
        }
        words.sort_unstable();
        // Stored fingerprints depend on this text.
        self.remembered.fingerprint(&format!("aespname {}", words.join(" ")))
    }

    fn add(&self, values: &[HiddenValue]) {
        for value in values {
            // The owners come first, so that no scan finds the value without them.
            if value.is_owned() {
                let ownership = Ownership {
                    owners: value.owners.clone(),
                    erasers: value.erasers.clone(),
                    ..Ownership::default()
                };
                self.owners().entry(value.fingerprint.loose).or_insert(ownership);
            }
            self.remembered.insert(&value.fingerprint, &value.data_type);
        }
    }
}

impl Earlier for Hidden {
    fn owners_of(&self, value: &str) -> Option<Ownership> {
        let whole_name = self.memory.whole_name(value).map(|fingerprint| fingerprint.loose);
        let original = self.memory.remembered.original(value);
        let owners = self.memory.owners();
        whole_name.into_iter().chain(original).find_map(|hash| owners.get(&hash)).cloned()
    }

    fn owners_of_parts(&self, finding: &Finding) -> Option<Ownership> {
        Some(self.memory.shared_ownership(finding)).filter(|shared| !shared.owners.is_empty())
    }
}

impl Hidden {
    #[cfg(test)]
    pub(crate) fn remembered(&self) -> &Remembered {
        &self.memory.remembered
    }

    pub(crate) fn has_owners(&self) -> bool {
        !self.memory.owners().is_empty()
    }

    pub(crate) fn has_unsaved(&self) -> bool {
        !self.unsaved.is_empty()
    }

    pub(crate) fn discard_unsaved(&mut self) {
        self.unsaved.clear();
    }

    pub(crate) fn is_over_limit(&self) -> bool {
        self.has_unsaved() && self.memory.remembered.count() + self.unsaved.len() > MAX_HIDDEN
    }

    /// Gives a phone number or a street that a text only mentions to the person whose record had it, also in another form.
    fn with_owners_of_mention(&self, finding: &Finding, mut ownership: Ownership) -> Ownership {
        let is_mentioned = match finding.data_type.name.as_str() {
            "PHONE_NUMBER" => ownership.all().len() == 1 || finding.rule != KEY,
            "LOCATION" => finding.rule == CONTEXT,
            _ => false,
        };
        if is_mentioned
            && ownership.certain == 0
            && let Some(earlier) = self.owners_of(&finding.value)
            && !ownership.all().iter().any(|subject| earlier.owners.contains(subject))
        {
            earlier.owners.into_iter().for_each(|owner| ownership.add_owner(owner));
        }
        ownership
    }

    /// Notes a value such as a city. Many people share it, so it has no owners.
    fn add_cell(&mut self, fingerprint: Fingerprint, data_type: &str) {
        if !self.has(&fingerprint, false) {
            let value = HiddenValue {
                fingerprint,
                data_type: data_type.into(),
                owners: Vec::new(),
                erasers: Vec::new(),
            };
            self.unsaved.insert(fingerprint.exact, value);
        }
    }

    /// Notes whose the name is that a record has in several fields. Each part may have been somebody else's first.
    fn add_whole_name(&mut self, part: &Finding, ownership: &Ownership) {
        let name = ownership.whole_name.as_deref().filter(|name| *name != part.value);
        let Some(fingerprint) = name.and_then(|name| self.memory.whole_name(name)) else { return };
        if !self.has(&fingerprint, true) {
            let Ownership { owners, erasers, .. } = ownership.clone();
            let data_type = part.data_type.name.clone();
            self.unsaved.insert(fingerprint.exact, HiddenValue { fingerprint, data_type, owners, erasers });
        }
    }

    /// Returns whether the value is known, and with owners if it now has some.
    fn has(&self, fingerprint: &Fingerprint, has_owners: bool) -> bool {
        if let Some(unsaved) = self.unsaved.get(&fingerprint.exact) {
            return !has_owners || unsaved.is_owned();
        }
        self.memory.remembered.contains(fingerprint)
            && (!has_owners || self.memory.owners().contains_key(&fingerprint.loose))
    }
}

impl CallData {
    /// Adds the owners that a value had when it was hidden, where it comes back without its own record. Their erasure then reaches it.
    pub(crate) fn with_earlier_owners(&self, finding: &Finding, mut ownership: Ownership) -> Ownership {
        let Some(hidden) = &self.hidden else { return ownership };
        let is_owned = ownership != Ownership::default();
        if is_owned && finding.rule != REMEMBERED {
            return hidden.with_owners_of_mention(finding, ownership);
        }
        let Some(earlier) = hidden.owners_of(&finding.value) else {
            return if is_owned { ownership } else { hidden.memory.shared_ownership(finding) };
        };
        if !is_owned {
            return earlier;
        }
        // Only her earlier record gave the value away, so it is hers rather than that of an identifier that stands near it.
        let is_anothers = earlier.owners.first().is_some_and(|owner| !ownership.owners.contains(owner));
        let others = if is_anothers { std::mem::replace(&mut ownership, earlier) } else { earlier };
        for subject in others.all() {
            ownership.add_eraser(subject);
        }
        ownership
    }

    /// Notes a value that a result has masked, if later results need that to find it.
    pub(crate) fn remember(&mut self, finding: &Finding, ownership: &Ownership) {
        let Some(hidden) = &mut self.hidden else { return };
        if finding.place == Place::Continuation {
            return;
        }
        hidden.add_whole_name(finding, ownership);
        for fingerprint in hidden.memory.remembered.further_fingerprints(finding) {
            hidden.add_cell(fingerprint, &finding.data_type.name);
        }
        if let Some(fingerprint) = hidden.memory.remembered.cell_fingerprint(finding) {
            return hidden.add_cell(fingerprint, &finding.data_type.name);
        }
        if !finding.is_certain {
            return;
        }
        let is_owned = *ownership != Ownership::default();
        for fingerprint in hidden.memory.remembered.fingerprints(finding) {
            if hidden.has(&fingerprint, is_owned) || !self.detector.needs_memory(finding) {
                continue;
            }
            let Ownership { owners, erasers, .. } = ownership.clone();
            let data_type = finding.data_type.name.clone();
            hidden.unsaved.insert(fingerprint.exact, HiddenValue { fingerprint, data_type, owners, erasers });
        }
    }
}

impl Privacy {
    /// Has the call's scans find the session's hidden values from now on, and its masks add to them.
    ///
    /// `is_only_writer` says that all who mask the session's results use `values`. The store is then read only once.
    ///
    /// # Errors
    /// The store's. Then no result may be passed on.
    pub async fn recall(
        &self,
        data: &mut CallData,
        values: &HiddenValues,
        is_only_writer: bool,
    ) -> Result<(), Error> {
        let mut guard = values.0.lock().await;
        let loaded = guard.get_or_insert_with(|| Loaded {
            memory: Arc::new(Memory::new(data)),
            head: None,
            is_complete: false,
        });
        if !(loaded.is_complete && is_only_writer) {
            loaded.head = rows::load(&self.0.store, &data.scope, &loaded.memory, loaded.head).await?;
            loaded.is_complete = is_only_writer;
        }
        data.detector = data.detector.remembering(Arc::clone(&loaded.memory.remembered));
        if data.hidden.is_none() {
            data.hidden = Some(Hidden { memory: Arc::clone(&loaded.memory), unsaved: HashMap::new() });
        }
        Ok(())
    }
}

impl fmt::Debug for HiddenValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HiddenValues")
    }
}
