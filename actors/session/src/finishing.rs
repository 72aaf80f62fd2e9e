//! The former owner's side of a session that moved while calls ran in it.
//!
//! The session's actor stays for those calls and begins no other. Before the shard moves, the node stores their ids, the session's history,
//! and a [`FinishingRow`]. From the move on that row is their fence, and takes what their results add to the history.
//! The fence ends when the calls have, or when the new owner removes the row of a dead node.
//!
//! One thing does not reach the new owner: a call that turns out never to have run stays in the history, as it may after a crash.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use aesp_cluster::Fence;
use aesp_proto::{Epoch, Incarnation, SessionId, TenantId};
use aesp_storage::{Error as StoreError, Transaction};
use bytes::Bytes;
use futures::{StreamExt, stream};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::warn;

use crate::{
    Error, Memory, Sessions,
    actor::Message,
    live::{Key, Live, forget},
    remember,
    rows::{FinishingCallsRow, FinishingRow},
};

/// How often a hand-over tries to store a session's running calls, and the time between two tries.
const ATTEMPTS: usize = 20;
const BACKOFF: Duration = Duration::from_millis(50);
/// How many sessions the sweeper looks after at once.
pub(crate) const SWEPT_AT_ONCE: usize = 32;

/// What a session's owner asks a former one.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) tenant: TenantId,
    pub(crate) session: SessionId,
    pub(crate) operation: Operation,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Operation {
    Find(String),
    Cancel(String),
    Count,
    CancelAll,
}

/// The running calls that a [`Request`] concerned.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Response {
    pub(crate) running: usize,
    /// Of the call that was found.
    pub(crate) digest: Option<[u8; 32]>,
}

/// Makes the transaction fail unless a call that began under `fence` may still commit: the shard has not moved, or this node finishes
/// the session's calls.
///
/// # Errors
/// [`aesp_storage::Error::Fenced`], or the store's other errors.
pub async fn check_call_fence(
    tx: &Transaction,
    fence: Fence,
    tenant: TenantId,
    session: SessionId,
) -> Result<(), StoreError> {
    match fence.check(tx).await {
        Err(StoreError::Fenced { shard, current }) => {
            let key = FinishingRow::key(session, fence.epoch());
            let row = Box::pin(tx.get::<FinishingRow>(tenant, &key)).await?;
            if row.is_some_and(|row| !row.is_done) {
                Ok(())
            } else {
                Err(StoreError::Fenced { shard, current })
            }
        }
        checked => checked,
    }
}

/// Returns whether the session's rows are another owner's in this transaction. It must have read something already, so that a
/// hand-over which begins later conflicts with it.
pub(crate) async fn has_moved(tx: &Transaction, live: &Live) -> Result<bool, Error> {
    if !live.shared.is_handed_over() {
        return Ok(false);
    }
    match Box::pin(live.fence.check(tx)).await {
        Ok(()) => Ok(false),
        Err(StoreError::Fenced { .. }) => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// Changes what the new owner reads of this node's calls. `change` returns whether it did.
pub(crate) async fn update_row(
    tx: &Transaction,
    live: &Live,
    change: impl FnOnce(&mut FinishingRow) -> bool,
) -> Result<(), Error> {
    let (tenant, session) = live.shared.key();
    let key = FinishingRow::key(session, live.fence.epoch());
    // Without a row the caller's fence fails.
    let Some(mut row) = tx.get::<FinishingRow>(tenant, &key).await? else { return Ok(()) };
    if change(&mut row) {
        tx.put(tenant, &key, &row).await?;
    }
    Ok(())
}

pub(crate) async fn delete_rows(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    epoch: Epoch,
) -> Result<(), Error> {
    tx.delete::<FinishingRow>(tenant, &FinishingRow::key(session, epoch)).await?;
    Ok(tx.delete::<FinishingCallsRow>(tenant, &FinishingCallsRow::key(session, epoch)).await?)
}

impl Sessions {
    /// Lets go of a session whose shard is leaving, and keeps its actor for the calls that run.
    pub(crate) async fn finish_here(&self, key: Key, live: Live) {
        self.0.finishing.entry(key).or_default().push(live.clone());
        forget(&self.0.live, key, &live.shared);
        live.shared.hand_over();
        let invocations = loop {
            // In its turn, behind whatever has begun.
            match live.handle.ask(Message::HandOver).await {
                Ok(invocations) => break invocations,
                Err(aesp_supervision::Error::Gone) => break BTreeSet::new(),
                Err(_) => sleep(BACKOFF).await,
            }
        };
        if invocations.is_empty() {
            return self.forget_finishing(key, &live);
        }
        if let Err(error) = self.store_running(&live, &FinishingCallsRow { invocations }).await {
            warn!(tenant = %key.0, %error, "failed to store a moving session's calls; cancelling them");
            // One that is gone has cancelled them.
            let _ = live.handle.tell(Message::Leave);
        }
    }

    async fn store_running(&self, live: &Live, calls: &FinishingCallsRow) -> Result<(), Error> {
        let context = &self.0.context;
        let node = context.shards.own();
        let mut attempts = 0;
        loop {
            attempts += 1;
            let stored = context.store.run_borrowing(|tx| Box::pin(put_rows(tx, node, live, calls))).await;
            let may_pass = matches!(
                &stored,
                Err(Error::Store(error)) if error.is_retryable() || matches!(error, StoreError::CommitUnknown)
            );
            if !may_pass || attempts == ATTEMPTS {
                return stored;
            }
            sleep(BACKOFF).await;
        }
    }

    /// Answers a session's owner, on the topic `sessions`.
    ///
    /// # Errors
    /// [`Error::InvalidRequest`], or [`Error::Actor`].
    pub async fn asked(&self, payload: &[u8]) -> Result<Bytes, Error> {
        let request = serde_json::from_slice(payload).map_err(unreadable)?;
        let response = self.respond(&request).await?;
        Ok(serde_json::to_vec(&response).map_err(unreadable)?.into())
    }

    pub(crate) async fn respond(&self, request: &Request) -> Result<Response, Error> {
        let mut response = Response::default();
        for live in self.finishing((request.tenant, request.session)) {
            match perform(&live, &request.operation).await {
                Ok(one) => response.add(&one),
                // Its calls have ended.
                Err(aesp_supervision::Error::Gone) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(response)
    }

    pub(crate) fn finishing(&self, key: Key) -> Vec<Live> {
        self.0.finishing.get(&key).map(|all| all.clone()).unwrap_or_default()
    }

    pub(crate) fn all_finishing(&self) -> Vec<Live> {
        self.0.finishing.iter().flat_map(|entry| entry.value().clone()).collect()
    }

    fn forget_finishing(&self, key: Key, live: &Live) {
        if let Some(mut all) = self.0.finishing.get_mut(&key) {
            all.retain(|other| !Arc::ptr_eq(&other.shared, &live.shared));
        }
        self.0.finishing.remove_if(&key, |_, all| all.is_empty());
    }

    /// Closes the rows of sessions whose calls have ended, and cancels the calls of sessions that have ended.
    pub(crate) async fn sweep_finishing(&self) {
        let sweep = |live: Live| async move {
            if let Err(error) = self.look_after(&live).await {
                warn!(%error, "failed to check a moved session's calls; will retry");
            }
        };
        stream::iter(self.all_finishing()).for_each_concurrent(SWEPT_AT_ONCE, sweep).await;
    }

    async fn look_after(&self, live: &Live) -> Result<(), Error> {
        let context = &self.0.context;
        // Its hand-over may still be writing the rows.
        if context.shards.shard(live.fence.shard()).epoch == live.fence.epoch() {
            return Ok(());
        }
        let (tenant, session) = live.shared.key();
        let is_idle = match live.handle.ask(Message::Depart).await {
            Err(aesp_supervision::Error::Gone) => true,
            asked => asked?,
        };
        if is_idle {
            match context.store.run_borrowing(|tx| Box::pin(close_rows(tx, live))).await {
                Err(error) if !error.is_key_destroyed() => return Err(error),
                _ => self.forget_finishing((tenant, session), live),
            }
        } else if !self.lives(tenant, session).await? {
            // One that is gone has cancelled them.
            let _ = live.handle.tell(Message::CancelAll);
        }
        Ok(())
    }
}

impl Response {
    pub(crate) fn add(&mut self, other: &Self) {
        self.running += other.running;
        self.digest = self.digest.or(other.digest);
    }
}

pub(crate) fn unreadable(error: serde_json::Error) -> Error {
    Error::InvalidRequest(format!("a message between nodes can't be read: {error}"))
}

async fn perform(live: &Live, operation: &Operation) -> Result<Response, aesp_supervision::Error> {
    let all = Response { running: live.shared.running(), digest: None };
    match operation {
        Operation::Find(invocation) => {
            let invocation = invocation.as_str().into();
            let digest = live.handle.ask(|reply| Message::Find { invocation, reply }).await?;
            Ok(Response { running: digest.is_some().into(), digest })
        }
        Operation::Cancel(invocation) => {
            let invocation = invocation.as_str().into();
            let ran = live.handle.ask(|reply| Message::Cancel { invocation, reply }).await?;
            Ok(Response { running: ran.into(), digest: None })
        }
        Operation::Count => Ok(all),
        Operation::CancelAll => live.handle.tell(Message::CancelAll).map(|()| all),
    }
}

async fn put_rows(
    tx: &Transaction,
    node: Incarnation,
    live: &Live,
    calls: &FinishingCallsRow,
) -> Result<(), Error> {
    let (tenant, session) = live.shared.key();
    let epoch = live.fence.epoch();
    // A node must be able to stop on a full store too.
    tx.use_reserve();
    live.fence.check(tx).await?;
    remember(tx, tenant, session, Some(&Memory { live: live.clone(), name: None })).await?;
    let row = FinishingRow { node, is_done: false, history: None };
    tx.put(tenant, &FinishingRow::key(session, epoch), &row).await?;
    Ok(tx.put(tenant, &FinishingCallsRow::key(session, epoch), calls).await?)
}

/// Removes the rows, unless they hold something that the new owner has yet to take.
async fn close_rows(tx: &Transaction, live: &Live) -> Result<(), Error> {
    let (tenant, session) = live.shared.key();
    let key = FinishingRow::key(session, live.fence.epoch());
    tx.use_reserve();
    match tx.get::<FinishingRow>(tenant, &key).await? {
        None => Ok(()),
        Some(FinishingRow { history: None, .. }) => {
            delete_rows(tx, tenant, session, live.fence.epoch()).await
        }
        Some(row) => Ok(tx.put(tenant, &key, &FinishingRow { is_done: true, ..row }).await?),
    }
}
