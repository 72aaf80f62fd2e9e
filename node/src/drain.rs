use std::time::Duration;

use aesp_audit::{Outbox, Recorder, Writers};
use aesp_backup::ops::{self as backup, Backups, Successor};
use aesp_call::{Calls, Work};
use aesp_cluster::{Cluster, Cut};
use aesp_runtime::Runtimes;
use aesp_supervision::Supervisor;
use aesp_tenant::Tenants;
use async_trait::async_trait;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep, timeout, timeout_at},
};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::{
    Drain,
    cluster::{Membership, has_calls},
};

/// How often the node checks what it waits for.
const POLL: Duration = Duration::from_millis(20);
/// How often it asks the other nodes whether they still have calls.
const POLL_PEERS: Duration = Duration::from_millis(100);
/// How long the node waits for its shards to move, and for its Runtimes to serve elsewhere. Then it goes on without that.
const MOVE: Duration = Duration::from_secs(5);
/// How long a busy node keeps its listeners after the hand-over, to learn whether the other nodes stop too.
const SUCCESSORS_STAY: Duration = Duration::from_secs(2);
/// How long calls that were cut may take to record their ends.
const CUT_RECORDED: Duration = Duration::from_secs(2);
/// How long Runtimes have to disconnect after the last call.
const RUNTIMES_LEAVE: Duration = Duration::from_secs(1);
/// How long the cluster and its links may take to close.
const LINKS_CLOSE: Duration = Duration::from_secs(2);
/// How long the events of the node's departure may wait for the store.
const LAST_EVENTS: Duration = Duration::from_secs(2);

/// Ends the components in order.
pub(crate) struct NodeDrain {
    pub(crate) tenants: Tenants,
    pub(crate) runtimes: Runtimes,
    pub(crate) calls: Calls,
    pub(crate) traces: Option<std::sync::Arc<aesp_node_ops::traces::Exporter>>,
    pub(crate) cluster: Cluster,
    /// None for a node that is alone.
    pub(crate) membership: Option<Membership>,
    pub(crate) recorder: Recorder,
    pub(crate) outbox: Outbox,
    pub(crate) backups: Backups,
    pub(crate) audit: Mutex<Option<Writers>>,
    pub(crate) root: Supervisor,
    pub(crate) closing: CancellationToken,
}

#[async_trait]
impl Drain for NodeDrain {
    async fn hand_over(&self) {
        let drain = self.calls.drain();
        drain.stop();
        self.cluster.retire();
        if self.cluster.has_successor() {
            self.shards_moved().await;
            let decided = async {
                while self.cluster.has_successor() && self.is_needed().await {
                    sleep(POLL_PEERS).await;
                }
            };
            timeout(SUCCESSORS_STAY, decided).await.unwrap_or_default();
        }
        if self.cluster.has_successor() {
            return;
        }
        // Its listeners, shards and Runtimes stay, for nested calls, cancellations and answers to questions.
        drain.refuse_calls();
        while self.is_needed().await {
            sleep(POLL_PEERS).await;
        }
    }

    async fn drain_runtimes(&self, grace: Duration) {
        // An answer is a new call, which a bridge that drains doesn't get. The other half is for the calls that begin meanwhile.
        let dialogues = self.calls.drain().dialogues();
        if timeout(grace / 2, until(|| dialogues.is_empty())).await.is_err() {
            warn!(open = dialogues.len(), "the built-in bridge takes no more answers to its questions");
        }
        self.runtimes.send_away(grace);
        if self.cluster.has_successor() && timeout(MOVE, until(|| !self.runtimes.has_offers())).await.is_err()
        {
            warn!(
                "some runtimes have not connected to another node; they get no calls once this one is idle"
            );
        }
        until(|| self.is_idle()).await;
        self.runtimes.withdraw_offers(grace);
    }

    async fn finish_calls(&self) {
        until(|| self.is_idle()).await;
        // Beside a node of an older release, a shard moves only now.
        self.shards_moved().await;
        until(|| self.is_idle()).await;
    }

    async fn cut_calls(&self) {
        let cut = self.remaining().cut();
        self.calls.cut();
        let end = async {
            if timeout(CUT_RECORDED, until(|| self.has_no_own_work())).await.is_err() {
                warn!("some requests did not end in time");
            }
            self.runtimes.drain_all(RUNTIMES_LEAVE).await;
        };
        tokio::join!(self.report(cut), end);
    }

    async fn leave(&self) {
        if !matches!(timeout(LAST_EVENTS, self.calls.remove_answered()).await, Ok(Ok(()))) {
            warn!("failed to remove the outcomes of answered calls; they go with their sessions");
        }
        // Nothing runs here any more: nothing has to stay reserved for it.
        self.tenants.leave().await;
        if self.membership.is_none() {
            self.cluster.drain().await;
        }
        self.cluster.leave().await;
        if let Some(membership) = &self.membership
            && timeout(LINKS_CLOSE, membership.stop()).await.is_err()
        {
            warn!("links to other nodes did not close in time");
        }
    }

    async fn close(&self) {
        // Its job ends with the others.
        if timeout(LAST_EVENTS, self.outbox.flush()).await.is_err() {
            warn!("failed to record the cluster's last events");
        }
        self.closing.cancel();
        if let Err(error) = self.root.stop().await {
            warn!(%error, "actors did not stop in time");
        }
        if let Some(audit) = self.audit.lock().await.take() {
            audit.stop().await;
        }
        // The log's key is needed no more once the writer has stopped.
        info!(key = ?self.recorder.public_key(), "audit log closed");
        if let Some(traces) = &self.traces
            && let Err(error) = traces.export().await
        {
            warn!(%error, "the last spans were not exported");
        }
    }

    async fn flush_backup(&self, deadline: Instant) -> anyhow::Result<()> {
        if self.backups.ensure_taken().is_err() {
            return Ok(());
        }
        let flushed = Box::pin(self.flush(deadline)).await;
        Ok(flushed.map_err(aesp_proto::Error::from)?)
    }
}

impl NodeDrain {
    /// Returns whether nothing depends on the node: as a client's endpoint, as a gateway, as an owner, or for its Runtimes.
    fn is_idle(&self) -> bool {
        self.has_no_own_work() && !self.runtimes.has_calls()
    }

    /// Returns whether a nested call, a cancellation or an answer may still come that concerns this node, or another that stops.
    async fn is_needed(&self) -> bool {
        let Some(membership) = &self.membership else { return has_calls(&self.calls, &self.runtimes) };
        // Another stopping node may wait with the client, and can't take the session over.
        let is_busy = || has_calls(&self.calls, &self.runtimes) || self.calls.open_questions() > 0;
        if is_busy() {
            return true;
        }
        // A call may have come here while the others were asked.
        membership.has_busy_stopping_peer().await || is_busy()
    }

    fn remaining(&self) -> Remaining {
        let drain = self.calls.drain();
        Remaining {
            calls: drain.count(Work::Call),
            running: self.calls.in_flight(),
            forwarded: drain.count(Work::Forwarded),
            dispatched: self.runtimes.calls_of_peers(),
            waits: drain.count(Work::Wait),
            dialogues: drain.dialogues().len(),
            questions: self.calls.open_questions(),
            awaited_answers: self.membership.is_some() && drain.check_takes_calls().is_err(),
        }
    }

    fn has_no_own_work(&self) -> bool {
        self.calls.drain().is_idle() && self.calls.in_flight() == 0
    }

    async fn shards_moved(&self) {
        if timeout(MOVE, until(|| !self.cluster.is_handing_over())).await.is_err() {
            info!("some shards have not moved yet");
        }
    }

    async fn report(&self, cut: Cut) {
        if cut == Cut::default() {
            info!("no call was cut");
            return;
        }
        let Cut { running, forwarded, dispatched, waiting } = cut;
        warn!(running, forwarded, dispatched, waiting, "cutting calls that outlasted limits.drain_seconds");
        self.cluster.report_cut(cut).await;
    }

    async fn flush(&self, deadline: Instant) -> Result<(), backup::Error> {
        // INVARIANT: read after this node has left. So of several that stop at once, the last finds no other.
        let nodes = timeout_at(deadline, self.cluster.status()).await;
        let nodes = nodes.map_err(|_| backup::Error::Unshipped("the store does not answer".into()))??;
        let is_last = nodes.iter().all(|node| node.incarnation == self.cluster.own());
        let successor =
            if is_last { Successor::Nobody { cluster: self.cluster.id() } } else { Successor::Node };
        self.backups.flush(successor, deadline).await
    }
}

/// What the node still has when its time is up.
#[derive(Default)]
struct Remaining {
    /// In any stage. One call may count twice.
    calls: usize,
    running: usize,
    forwarded: usize,
    dispatched: usize,
    waits: usize,
    /// Calls at the built-in bridge that may ask, whether they have or not.
    dialogues: usize,
    /// Asked in this node's sessions, and not answered here.
    questions: usize,
    /// Whether the node waited for the answers to those, as one of a cluster's last.
    awaited_answers: bool,
}

impl Remaining {
    fn cut(&self) -> Cut {
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        // Otherwise a question ends with this node only if the built-in bridge holds it.
        let given_up = if self.awaited_answers { self.questions } else { self.questions.min(self.dialogues) };
        let paused = self.dialogues.saturating_sub(self.running + self.dispatched);
        let cut = Cut {
            running: count(self.running),
            forwarded: count(self.forwarded),
            dispatched: count(self.dispatched),
            waiting: count(self.waits.max(given_up).max(paused)),
        };
        // A call between two stages is of no kind, and is cut all the same.
        if cut == Cut::default() { Cut { running: count(self.calls), ..cut } } else { cut }
    }
}

async fn until(holds: impl Fn() -> bool) {
    while !holds() {
        sleep(POLL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_that_may_ask_waits_only_once_it_has_asked() {
        let sleeping = Remaining { calls: 2, running: 2, dialogues: 2, ..Remaining::default() };
        assert_eq!(sleeping.cut(), Cut { running: 2, ..Cut::default() });
        assert_eq!(Remaining { dialogues: 3, ..sleeping }.cut().waiting, 1);
    }

    #[test]
    fn a_question_or_call_that_is_given_up_is_counted() {
        let moved = Remaining { questions: 1, ..Remaining::default() };
        assert_eq!(moved.cut(), Cut::default(), "another node takes the answer");
        assert_eq!(Remaining { awaited_answers: true, ..moved }.cut().waiting, 1);
        assert_eq!(Remaining { calls: 1, ..Remaining::default() }.cut().running, 1);
    }
}
