//! Stores a session's hidden values in batches that never change, so that writers need no read and can't conflict.

use std::sync::Arc;

use aesp_proto::{Error, EventId, SessionId, TenantId};
use aesp_storage::{Kind, Row, Scan, Store, Transaction, encode};
use serde::{Deserialize, Serialize};

use super::{HiddenValue, Memory};
use crate::{CallData, Scope, tokens::short_digest};

/// A batch has 15 to 100 kB.
const BATCH_VALUES: usize = 100;
const BATCHES_AT_ONCE: usize = 50;

pub(super) type BatchId = [u8; 8];

#[derive(Clone, Serialize, Deserialize)]
struct BatchRow {
    values: Vec<HiddenValue>,
}

impl Row for BatchRow {
    const KIND: Kind = Kind::HIDDEN_VALUES;
    type Key = (SessionId, BatchId);
}

/// The batch that was written last. While it is the same, a reader has them all.
#[derive(Serialize, Deserialize)]
struct HeadRow {
    batch: BatchId,
}

impl Row for HeadRow {
    const KIND: Kind = Kind::HIDDEN_HEAD;
    type Key = SessionId;
}

/// The values that a call adds.
#[derive(Clone)]
pub(crate) struct HiddenRows {
    memory: Arc<Memory>,
    batches: Vec<(BatchId, BatchRow)>,
}

impl HiddenRows {
    /// Takes the call's unsaved values, if it has any. The event makes the ids of their batches unique.
    pub(crate) fn take(data: &mut CallData, event: EventId) -> Option<Self> {
        let hidden = data.hidden.as_mut()?;
        if !hidden.has_unsaved() {
            return None;
        }
        let values = Vec::from_iter(std::mem::take(&mut hidden.unsaved).into_values());
        let mut batches = Vec::new();
        for some in values.chunks(BATCH_VALUES) {
            let hashes = Vec::from_iter(some.iter().flat_map(|value| value.fingerprint.exact.to_be_bytes()));
            let id = short_digest(&data.keys, &[b"batch", event.as_bytes(), &hashes]);
            batches.push((id, BatchRow { values: some.to_vec() }));
        }
        Some(Self { memory: Arc::clone(&hidden.memory), batches })
    }

    /// Returns whether they are too many for a commit that other calls share.
    pub(crate) fn are_many(&self) -> bool {
        self.batches.len() > 1
    }

    pub(crate) async fn write(&self, tx: &Transaction, scope: &Scope) -> Result<(), Error> {
        write(tx, scope, &self.batches).await
    }

    /// Writes them in transactions of their own.
    pub(crate) async fn store(&self, store: &Store, scope: &Scope) -> Result<(), Error> {
        for some in self.batches.chunks(BATCHES_AT_ONCE) {
            store.run_borrowing(|tx| Box::pin(write(tx, scope, some))).await?;
        }
        Ok(())
    }

    /// INVARIANT: the memory has only what is stored. A value that it has is never written again.
    pub(crate) fn mark_written(&self) {
        for (_, batch) in &self.batches {
            self.memory.add(&batch.values);
        }
    }
}

async fn write(tx: &Transaction, scope: &Scope, batches: &[(BatchId, BatchRow)]) -> Result<(), Error> {
    for (id, batch) in batches {
        tx.put_over_whole(scope.tenant, &(scope.session, *id), batch).await?;
    }
    if let Some((id, _)) = batches.last() {
        tx.put_over_whole(scope.tenant, &scope.session, &HeadRow { batch: *id }).await?;
    }
    Ok(())
}

/// Adds the session's stored values to the memory, unless the last batch is still `known`. Returns the last batch.
pub(super) async fn load(
    store: &Store,
    scope: &Scope,
    memory: &Memory,
    known: Option<BatchId>,
) -> Result<Option<BatchId>, Error> {
    let tenant = scope.tenant;
    let session = scope.session;
    let head = store.run(move |tx| Box::pin(read_head(tx, tenant, session))).await?;
    if head == known {
        return Ok(head);
    }
    let mut after = None;
    loop {
        let page = store.run(move |tx| Box::pin(read_page(tx, tenant, session, after))).await?;
        for (_, batch) in &page {
            memory.add(&batch.values);
        }
        if page.len() < BATCHES_AT_ONCE {
            return Ok(head);
        }
        after = page.last().map(|((_, id), _)| *id);
    }
}

async fn read_head(tx: &Transaction, tenant: TenantId, session: SessionId) -> Result<Option<BatchId>, Error> {
    Ok(tx.get::<HeadRow>(tenant, &session).await?.map(|head| head.batch))
}

async fn read_page(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    after: Option<BatchId>,
) -> Result<Vec<((SessionId, BatchId), BatchRow)>, Error> {
    let after = after.map(|id| encode(&(session, id)));
    let scan = Scan { prefix: encode(&session), after, limit: BATCHES_AT_ONCE, reverse: false };
    Ok(tx.scan::<BatchRow>(tenant, scan).await?)
}

/// Removes a session's values.
pub(crate) fn purge(tx: &Transaction, tenant: TenantId, session: SessionId) -> Result<(), Error> {
    let prefix = encode(&session);
    tx.delete_all::<BatchRow>(tenant, &prefix)?;
    Ok(tx.delete_all::<HeadRow>(tenant, &prefix)?)
}
