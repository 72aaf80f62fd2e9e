//! The new owner's side of a session whose former owners still finish calls.
//!
//! It reads their rows when it activates the session. It asks them before it begins a call with one of their ids, and passes on
//! cancellations. Before it decides a call by history it reads what their results have added, which they commit before they
//! answer. A session without such owners pays nothing.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use aesp_cluster::{Wire, is_living, peer::Topic};
use aesp_proto::{Epoch, Incarnation, SessionId, TenantId, stall};
use aesp_storage::Transaction;
use bytes::Bytes;
use futures::{FutureExt, StreamExt, stream};
use tokio::time::sleep;
use tracing::{debug, warn};

use crate::{
    Error, Joined, Memory, Sessions,
    finishing::{Operation, Request, Response, SWEPT_AT_ONCE, delete_rows, unreadable},
    live::Live,
    new_ids::time_of,
    remember,
    rows::{FinishingCallsRow, FinishingRow},
};

/// How long a former owner may take to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a repeat asks whether its first attempt still runs there.
const JOIN_POLL: Duration = Duration::from_millis(100);

/// The nodes that had calls running when the session left them.
#[derive(Debug, Default)]
pub(crate) struct FormerOwners(Mutex<Vec<FormerOwner>>);

#[derive(Debug)]
struct FormerOwner {
    node: Incarnation,
    epoch: Epoch,
    invocations: BTreeSet<String>,
}

/// A former owner's row, as it was read.
struct Report {
    epoch: Epoch,
    row: FinishingRow,
    /// Whether the node's calls have ended, or the node has.
    is_over: bool,
}

impl FormerOwners {
    pub(crate) async fn read(tx: &Transaction, tenant: TenantId, session: SessionId) -> Result<Self, Error> {
        let mut owners = Vec::new();
        for ((_, _, epoch), row) in tx.scan::<FinishingRow>(tenant, FinishingRow::scan(session)).await? {
            let calls = tx.get::<FinishingCallsRow>(tenant, &FinishingCallsRow::key(session, epoch)).await?;
            let invocations = calls.unwrap_or_default().invocations;
            owners.push(FormerOwner { node: row.node, epoch, invocations });
        }
        Ok(Self(Mutex::new(owners)))
    }

    /// Returns the latest time that one of their invocation ids begins with.
    pub(crate) fn latest_time(&self) -> u64 {
        let owners = self.lock();
        let invocations = owners.iter().flat_map(|owner| &owner.invocations);
        invocations.filter_map(|invocation| time_of(invocation)).max().unwrap_or_default()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lock().is_empty()
    }

    /// Returns whether the call ran on one of them when the session moved.
    pub(crate) fn had(&self, invocation: &str) -> bool {
        self.lock().iter().any(|owner| owner.invocations.contains(invocation))
    }

    fn nodes(&self) -> BTreeSet<Incarnation> {
        self.lock().iter().map(|owner| owner.node).collect()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<FormerOwner>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Sessions {
    /// Makes this node one of several, once. `wire` reaches the former owners of its sessions.
    pub fn join(&self, wire: Arc<dyn Wire>) {
        self.0.wire.get_or_init(|| wire);
    }

    /// Returns whether a former owner of this node's session may still be running the call.
    ///
    /// # Errors
    /// [`Error::Elsewhere`], or the store's.
    pub async fn runs_at_former_owner(
        &self,
        tenant: TenantId,
        session: SessionId,
        invocation: &str,
    ) -> Result<bool, Error> {
        match self.live(tenant, session).await {
            Ok(live) => Ok(self.may_still_run(&live, invocation).await),
            Err(Error::Invalid) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Sends a request to the other nodes that still finish calls of this node's session, and returns their answers.
    ///
    /// # Errors
    /// [`Error::Invalid`] if the session does not live, [`Error::FormerOwnerUnreachable`], or the store's.
    pub async fn ask_former_owners(
        &self,
        tenant: TenantId,
        session: SessionId,
        topic: Topic,
        payload: Bytes,
    ) -> Result<Vec<Bytes>, Error> {
        let live = self.live(tenant, session).await?;
        self.ask_peers(&live, topic, payload).await
    }

    /// Returns how to wait for a call that a former owner runs; nothing if none does.
    ///
    /// INVARIANT I1: a call counts as running there until that node says otherwise, or is dead.
    pub(crate) async fn join_at_former_owner(
        &self,
        live: &Live,
        invocation: &str,
        digest: [u8; 32],
    ) -> Result<Option<Joined>, Error> {
        match self.at_former_owners(live, Operation::Find(invocation.to_owned())).await {
            Ok(Response { digest: None, .. }) => return Ok(None),
            Ok(Response { digest: Some(running), .. }) if running != digest => {
                return Err(Error::OtherArguments);
            }
            Ok(_) | Err(Error::FormerOwnerUnreachable) => {}
            Err(error) => return Err(error),
        }
        let sessions = self.clone();
        let live = live.clone();
        let invocation = invocation.to_owned();
        let over = async move {
            sleep(JOIN_POLL).await;
            while sessions.holds(&live) && sessions.may_still_run(&live, &invocation).await {
                sleep(JOIN_POLL).await;
            }
        };
        Ok(Some(Joined(over.boxed())))
    }

    fn holds(&self, live: &Live) -> bool {
        let (_, session) = live.shared.key();
        self.0.context.shards.fence(session.as_bytes()) == Ok(live.fence)
    }

    pub(crate) async fn may_still_run(&self, live: &Live, invocation: &str) -> bool {
        if !live.shared.formers.had(invocation) {
            return false;
        }
        let found = self.at_former_owners(live, Operation::Find(invocation.to_owned())).await;
        !matches!(found, Ok(Response { running: 0, .. }))
    }

    /// Has the session's former owners perform an operation on their calls. This node may be one of them.
    pub(crate) async fn at_former_owners(
        &self,
        live: &Live,
        operation: Operation,
    ) -> Result<Response, Error> {
        if live.shared.formers.is_empty() {
            return Ok(Response::default());
        }
        let (tenant, session) = live.shared.key();
        let request = Request { tenant, session, operation };
        let mut response = self.respond(&request).await?;
        let payload = serde_json::to_vec(&request).map_err(unreadable)?;
        for answer in Box::pin(self.ask_peers(live, Topic::Sessions, payload.into())).await? {
            response.add(&serde_json::from_slice(&answer).map_err(unreadable)?);
        }
        Ok(response)
    }

    async fn ask_peers(&self, live: &Live, topic: Topic, payload: Bytes) -> Result<Vec<Bytes>, Error> {
        let mut nodes = live.shared.formers.nodes();
        nodes.remove(&self.0.context.shards.own());
        let mut answers = Vec::new();
        let mut silent = BTreeSet::new();
        for node in nodes {
            if let Some(answer) = self.ask_peer(node, topic, payload.clone()).await {
                answers.push(answer);
            } else {
                silent.insert(node);
            }
        }
        if !silent.is_empty() {
            // They may have left, or died.
            self.catch_up(live).await?;
        }
        if live.shared.formers.nodes().is_disjoint(&silent) {
            Ok(answers)
        } else {
            Err(Error::FormerOwnerUnreachable)
        }
    }

    async fn ask_peer(&self, node: Incarnation, topic: Topic, payload: Bytes) -> Option<Bytes> {
        let asked = self.0.wire.get()?.ask(node, topic, payload);
        let answer = stall::timeout(ANSWER_TIMEOUT, asked).await.ok()?;
        answer.inspect_err(|error| debug!(%node, %error, "failed to ask a session's former owner")).ok()
    }

    /// Adds what former owners have learned to the session's history, and forgets those whose calls are over.
    pub(crate) async fn catch_up(&self, live: &Live) -> Result<(), Error> {
        if live.shared.formers.is_empty() {
            return Ok(());
        }
        Box::pin(self.merge_reports(live)).await
    }

    async fn merge_reports(&self, live: &Live) -> Result<(), Error> {
        let store = &self.0.context.store;
        let (tenant, session) = live.shared.key();
        let reports = store.run(move |tx| Box::pin(read_reports(tx, tenant, session))).await?;
        for report in &reports {
            self.merge(live, &report.row).await?;
        }
        let mut removed = Vec::new();
        if reports.iter().any(|report| report.is_over) {
            let reports = reports.as_slice();
            removed = store.run_borrowing(|tx| Box::pin(remove_over(tx, live, reports))).await?;
        }
        let has_row = |epoch| !removed.contains(&epoch) && reports.iter().any(|report| report.epoch == epoch);
        live.shared.formers.lock().retain(|owner| has_row(owner.epoch));
        Ok(())
    }

    async fn merge(&self, live: &Live, row: &FinishingRow) -> Result<(), Error> {
        if let Some(history) = &row.history {
            self.published_history(live).await?;
            let memory = Memory { live: live.clone(), name: None };
            for found in history.data_read() {
                memory.has_read(found).await?;
            }
        }
        Ok(())
    }

    /// Catches up in every session that has former owners, so that their rows go also where no call asks for them.
    pub(crate) async fn sweep_former_owners(&self) {
        let shared: Vec<Live> = self
            .0
            .live
            .iter()
            .filter_map(|entry| entry.value().get().filter(|live| !live.shared.formers.is_empty()).cloned())
            .collect();
        let sweep = |live: Live| async move {
            if let Err(error) = self.catch_up(&live).await
                && self.holds(&live)
                && !error.is_key_destroyed()
            {
                warn!(%error, "failed to read the rows of a session's former owners; will retry");
            }
        };
        stream::iter(shared).for_each_concurrent(SWEPT_AT_ONCE, sweep).await;
    }
}

async fn read_reports(tx: &Transaction, tenant: TenantId, session: SessionId) -> Result<Vec<Report>, Error> {
    let mut reports = Vec::new();
    for ((_, _, epoch), row) in tx.scan::<FinishingRow>(tenant, FinishingRow::scan(session)).await? {
        let is_over = row.is_done || !is_living(tx, row.node).await?;
        reports.push(Report { epoch, row, is_over });
    }
    Ok(reports)
}

/// Replaces the rows that are over by the session's own, into which they were merged. Returns their epochs.
///
/// INVARIANT S1: a dead node commits nothing after this, and what it committed before was merged.
async fn remove_over(tx: &Transaction, live: &Live, reports: &[Report]) -> Result<Vec<Epoch>, Error> {
    let (tenant, session) = live.shared.key();
    tx.use_reserve();
    live.fence.check(tx).await?;
    remember(tx, tenant, session, Some(&Memory { live: live.clone(), name: None })).await?;
    let mut removed = Vec::new();
    for report in reports {
        if !report.is_over {
            continue;
        }
        let row = tx.get::<FinishingRow>(tenant, &FinishingRow::key(session, report.epoch)).await?;
        if row.is_none_or(|row| row == report.row) {
            delete_rows(tx, tenant, session, report.epoch).await?;
            removed.push(report.epoch);
        }
    }
    Ok(removed)
}
