//! One node's copy of a principal's records, and the findings that this node has recorded of it.

use std::{
    cmp::Reverse,
    collections::HashMap,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
};

use aesp_proto::Timestamp;
use aesp_storage::{Error, Store, Transaction};
use bytes::Bytes;
use futures::future::try_join_all;

use super::rows::{Entry, Log};
use crate::{
    State,
    seen::{FADES_AFTER, MAX_WEIGHT, Record, RecordId},
};

/// What a replica weighs without records, in values.
pub(super) const EMPTY_WEIGHT: usize = 20;
/// Further findings are recorded each time.
const MAX_RECORDED: usize = 4_096;
/// How many records one transaction reads.
const RECORDS_AT_ONCE: usize = 500;

pub(super) struct Replica {
    pub(super) log: Log,
    state: RwLock<State>,
    /// When each finding was recorded, by its hash.
    recorded: Mutex<HashMap<u64, Timestamp>>,
    /// Held while the store is read.
    reader: tokio::sync::Mutex<Reader>,
    reads_begun: AtomicU64,
    used_at: AtomicI64,
}

#[derive(Default)]
struct Reader {
    /// The key of the last entry of the index that was read.
    cursor: Option<Bytes>,
    /// The number of the last read that has ended, from 1.
    last_read: u64,
    failure: Option<Error>,
}

impl Replica {
    pub(super) fn new(log: Log, now: Timestamp) -> Self {
        Self {
            state: RwLock::new(State::new(log.key.0)),
            log,
            recorded: Mutex::default(),
            reader: tokio::sync::Mutex::default(),
            reads_begun: AtomicU64::new(0),
            used_at: AtomicI64::new(now.0),
        }
    }

    pub(super) fn state(&self) -> RwLockReadGuard<'_, State> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn add(&self, id: RecordId, record: Arc<Record>) {
        self.state_mut().add(id, record);
    }

    /// Adds every record that was committed before this call, and returns the weight that it has added. Calls that wait together share
    /// one read, and its failure.
    pub(super) async fn catch_up(&self, store: &Store, now: Timestamp) -> Result<usize, Error> {
        // A read that has begun already may miss such a record.
        let begun_before = self.reads_begun.load(Ordering::SeqCst);
        let mut reader = self.reader.lock().await;
        if reader.last_read > begun_before {
            return reader.failure.clone().map_or(Ok(0), Err);
        }
        let number = self.reads_begun.fetch_add(1, Ordering::SeqCst) + 1;
        let added = self.read(store, &mut reader.cursor, now).await;
        reader.last_read = number;
        reader.failure = added.as_ref().err().cloned();
        added
    }

    async fn read(&self, store: &Store, cursor: &mut Option<Bytes>, now: Timestamp) -> Result<usize, Error> {
        let log = &self.log;
        let after = cursor.as_ref();
        let entries = store.run_borrowing(|tx| Box::pin(log.entries(tx, after))).await?;
        let Some(newest) = entries.first().map(|entry| entry.key.clone()) else { return Ok(0) };
        let missing = self.missing(entries, now);
        let mut added = 0;
        for ids in missing.chunks(RECORDS_AT_ONCE) {
            let records = store.run_borrowing(|tx| Box::pin(read_records(tx, log, ids))).await?;
            for (id, record) in ids.iter().zip(records) {
                let Some(record) = record else { continue };
                added += record.weight();
                self.add(*id, Arc::new(record));
            }
        }
        *cursor = Some(newest);
        Ok(added)
    }

    /// Returns the records to read, the oldest first. It leaves out those that the newer ones would push out.
    fn missing(&self, mut entries: Vec<Entry>, now: Timestamp) -> Vec<RecordId> {
        entries.sort_unstable_by_key(|entry| Reverse(entry.id));
        let state = self.state();
        let mut missing = Vec::new();
        let mut weight = 0;
        for entry in entries {
            if weight > MAX_WEIGHT || entry.id.has_faded(now) {
                break;
            }
            weight += entry.weight;
            if state.lacks(entry.id) {
                missing.push(entry.id);
            }
        }
        missing.reverse();
        missing
    }

    pub(super) fn is_recorded(&self, finding: &str, now: Timestamp) -> bool {
        let hash = self.log.key.hash(finding);
        self.recorded().get(&hash).is_some_and(|at| now.since(*at) < FADES_AFTER)
    }

    pub(super) fn mark_recorded(&self, finding: &str, now: Timestamp) {
        let hash = self.log.key.hash(finding);
        let mut recorded = self.recorded();
        if recorded.len() < MAX_RECORDED {
            recorded.insert(hash, now);
        }
    }

    /// Frees what has faded, and returns the weight of the rest.
    pub(super) fn free_faded(&self, now: Timestamp) -> usize {
        self.recorded().retain(|_, at| now.since(*at) < FADES_AFTER);
        self.state_mut().free_faded(now);
        let findings = self.recorded().len();
        EMPTY_WEIGHT + findings + self.state().weight()
    }

    pub(super) fn touch(&self, now: Timestamp) {
        self.used_at.store(now.0, Ordering::Relaxed);
    }

    pub(super) fn used_at(&self) -> Timestamp {
        Timestamp(self.used_at.load(Ordering::Relaxed))
    }

    fn state_mut(&self) -> RwLockWriteGuard<'_, State> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn recorded(&self) -> MutexGuard<'_, HashMap<u64, Timestamp>> {
        self.recorded.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn read_records(tx: &Transaction, log: &Log, ids: &[RecordId]) -> Result<Vec<Option<Record>>, Error> {
    let reads = Vec::from_iter(ids.iter().map(|id| log.record(tx, *id)));
    try_join_all(reads).await
}
