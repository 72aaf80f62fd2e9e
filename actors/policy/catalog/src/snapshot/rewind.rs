//! Makes the catalogue of an earlier time, from a snapshot and the events of [transitions](crate::Transition).

use std::collections::BTreeMap;

use aesp_proto::{TenantId, v1};
use aesp_storage::{Error as StoreError, Store, Transaction};

use super::Snapshot;
use crate::{
    Compiler, Error, Status,
    changes::key_of,
    pages::{PAGE_ROWS, get_each},
    rows::StoredContract,
    transition::{DEFAULT_BEFORE, DIGEST, IN_SERVICE, IN_SERVICE_BEFORE},
};

/// What one owner's log says of its contracts at one time.
#[derive(Clone, Debug)]
pub struct Rewind {
    owner: TenantId,
    /// Of the versions that have changed since: whether each was in service.
    was_in_service: BTreeMap<VersionName, bool>,
    /// Of the names that have changed since: the default version of each.
    defaults: BTreeMap<String, Option<String>>,
    /// The versions that the last event until then had in service.
    proofs: BTreeMap<VersionName, Proof>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct VersionName {
    name: String,
    version: String,
}

#[derive(Clone, Debug)]
struct Proof {
    event: String,
    digest: String,
}

impl VersionName {
    fn of(event: &v1::AuditEvent) -> Option<Self> {
        let (name, version) = event.resource.strip_prefix("contract:")?.split_once('@')?;
        Some(Self { name: name.to_owned(), version: version.to_owned() })
    }
}

impl Rewind {
    /// Begins without any event.
    #[must_use]
    pub fn new(owner: TenantId) -> Self {
        Self { owner, was_in_service: BTreeMap::new(), defaults: BTreeMap::new(), proofs: BTreeMap::new() }
    }

    /// Takes in the next event in the order of the log. Returns whether it says what it changed.
    pub fn note(&mut self, event: &v1::AuditEvent, is_later: bool) -> bool {
        let Some(changed) = VersionName::of(event) else { return false };
        let Some(digest) = event.metadata.get(DIGEST) else { return false };
        let is_true = |field: &str| event.metadata.get(field).is_some_and(|value| value == "true");
        if is_later {
            let default = event.metadata.get(DEFAULT_BEFORE).cloned();
            self.defaults.entry(changed.name.clone()).or_insert(default);
            self.was_in_service.entry(changed).or_insert(is_true(IN_SERVICE_BEFORE));
        } else if is_true(IN_SERVICE) {
            self.proofs.insert(changed, Proof { event: event.event_id.clone(), digest: digest.clone() });
        } else {
            self.proofs.remove(&changed);
        }
        true
    }

    /// Returns the id of the event that had this very contract in service at that time.
    #[must_use]
    pub fn proof(&self, offered: &v1::OfferedContract) -> Option<&str> {
        let named = VersionName { name: offered.contract.clone(), version: offered.version.clone() };
        let proof = self.proofs.get(&named)?;
        (proof.digest == offered.contract_digest).then_some(proof.event.as_str())
    }

    /// Returns a version, as `NAME@VERSION`, that the events until then had in service and that the catalogue of that time lacks.
    #[must_use]
    pub fn missing_from(&self, past: &Snapshot) -> Option<String> {
        for (VersionName { name, version }, proof) in &self.proofs {
            let found = past.find(name, Some(version));
            if found.is_none_or(|found| found.contract().digest().to_string() != proof.digest) {
                return Some(format!("{name}@{version}"));
            }
        }
        None
    }

    /// Returns the snapshot without the later changes. Nothing is decided by it.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn apply(&self, store: &Store, present: &Snapshot) -> Result<Snapshot, Error> {
        let restored = self.changed_from(true);
        let mut rows = Vec::new();
        for some in restored.chunks(PAGE_ROWS) {
            rows.extend(store.run_borrowing(|tx| Box::pin(self.read(tx, some))).await?);
        }
        let rewind = self.clone();
        let present = present.clone();
        // It compiles the contracts that were retired since.
        let past = tokio::task::spawn_blocking(move || rewind.rewound(&present, rows)).await;
        past.map_err(|error| StoreError::Unavailable(error.to_string().into()).into())
    }

    /// Returns the versions that have changed since, and were in service then or were not.
    fn changed_from(&self, in_service: bool) -> Vec<VersionName> {
        let changed = self.was_in_service.iter().filter(|(_, was)| **was == in_service);
        changed.map(|(named, _)| named.clone()).collect()
    }

    async fn read(&self, tx: &Transaction, versions: &[VersionName]) -> Result<Vec<StoredContract>, Error> {
        let mut keys = Vec::new();
        for named in versions {
            keys.push(key_of(tx, self.owner, &named.name, &named.version).await?);
        }
        get_each::<StoredContract>(tx, self.owner, &keys).await
    }

    fn rewound(self, present: &Snapshot, mut restored: Vec<StoredContract>) -> Snapshot {
        let mut past = present.clone();
        for row in &mut restored {
            row.status = Status::Active;
        }
        // Before the removals: a name without any version would lose its default.
        past.take_contracts(self.owner, &restored, present, &Compiler::new());
        for named in self.changed_from(false) {
            past.change(self.owner, &named.name, |versions| drop(versions.active.remove(&named.version)));
        }
        for (name, default) in self.defaults {
            past.change(self.owner, &name, |versions| versions.default = default);
        }
        past
    }
}
