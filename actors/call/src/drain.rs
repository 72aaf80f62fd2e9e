//! Tracks the work that a stopping node waits for, and ends what outlasts its time.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use aesp_catalog::Kind;
use aesp_proto::{Error, ErrorCode};
use aesp_session::MOVING;
use tokio::time::Instant;
use tokio_util::{
    sync::CancellationToken,
    task::{TaskTracker, task_tracker::TaskTrackerToken},
};

use crate::{
    Caller, Calls, paused::PausedCalls, permitted::Permitted, questions::Questions, request::CallRequest,
};

/// When a client may try another node, or this one after its restart.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// What keeps a stopping node from exiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// A call in any stage, or what makes calls one after the other for a client.
    Call,
    /// Any other request of an authenticated client, until its answer begins.
    Request,
    /// A request that another node works on.
    Forwarded,
    /// A call's wait for an approver or a user's answer, or a client's wait for a task.
    Wait,
}

/// Counts as [`Work`] until it is dropped.
pub type Tracked = TaskTrackerToken;

/// The node's work in progress, and how far its shutdown is.
#[derive(Debug, Default)]
pub struct Drain {
    /// In the order of [`Work`].
    work: [TaskTracker; 4],
    dialogues: TaskTracker,
    pub(crate) questions: Questions,
    pub(crate) paused: PausedCalls,
    refuses_calls: AtomicBool,
    /// As `cut`, without its lock: every call asks.
    is_cut: AtomicBool,
    stopping: CancellationToken,
    cut: CancellationToken,
}

impl Drain {
    /// Counts one piece of work.
    pub fn track(&self, work: Work) -> Tracked {
        self.work[work as usize].token()
    }

    /// Returns how much there is of one kind.
    #[must_use]
    pub fn count(&self, work: Work) -> usize {
        self.work[work as usize].len()
    }

    /// Returns whether there is no work of any kind.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        // A cut ends the paused calls. Each counts as work before it is forgotten.
        let has_paused = self.is_cut() && !self.paused.is_empty();
        !has_paused && self.work.iter().all(TaskTracker::is_empty)
    }

    /// Returns what counts the calls at the node's own bridges whose server may ask its caller something, or waits for the answer.
    #[must_use]
    pub fn dialogues(&self) -> &TaskTracker {
        &self.dialogues
    }

    /// Says that the node stops. Subscriptions end, because they would outlast any drain; their clients renew them elsewhere.
    pub fn stop(&self) {
        self.stopping.cancel();
    }

    /// Returns once the node stops.
    pub async fn stopping(&self) {
        self.stopping.cancelled().await;
    }

    /// Refuses a subscription once the node stops.
    ///
    /// # Errors
    /// `SERVICE_UNAVAILABLE`.
    pub fn check_serving(&self) -> Result<(), Error> {
        if self.stopping.is_cancelled() { Err(stopping()) } else { Ok(()) }
    }

    /// Refuses new calls from now on, but for those that continue a running one. For a node that has nobody to pass them on to.
    pub fn refuse_calls(&self) {
        self.refuses_calls.store(true, Ordering::SeqCst);
    }

    /// Refuses what would start calls, after [`Drain::refuse_calls`].
    ///
    /// # Errors
    /// `SERVICE_UNAVAILABLE`.
    pub fn check_takes_calls(&self) -> Result<(), Error> {
        if self.refuses_calls.load(Ordering::SeqCst) { Err(stopping()) } else { Ok(()) }
    }

    /// Returns whether the time for running calls is up.
    #[must_use]
    pub fn is_cut(&self) -> bool {
        self.is_cut.load(Ordering::SeqCst)
    }

    /// Returns the error for a client once the time for running calls is up.
    pub async fn cut(&self) -> Error {
        self.cut.cancelled().await;
        Self::cut_error()
    }

    /// Returns what the client of a call hears that was cut.
    #[must_use]
    pub fn cut_error() -> Error {
        Error::new(
            ErrorCode::ServiceUnavailable,
            "the node stopped before the call ended; the tool may have run",
        )
        .retry_after(RETRY_AFTER)
        .remedy("call again with the same invocation_id; an operator raises limits.drain_seconds")
    }

    pub(crate) fn admit(&self, request: &CallRequest) -> Result<(), Error> {
        if self.is_cut() {
            // Its shards are about to be another node's.
            return Err(stopping().detail(MOVING, true));
        }
        let continues = request.on_behalf_of.is_some() || !request.inputs.is_empty();
        if continues { Ok(()) } else { self.check_takes_calls() }
    }

    /// Waits for a subscription, and cancels it when the node stops.
    pub(crate) async fn end_at_stop<T>(&self, call: impl Future<Output = T>, cancel: CancellationToken) -> T {
        tokio::pin!(call);
        tokio::select! {
            ended = &mut call => return ended,
            () = self.stopping() => cancel.cancel(),
        }
        call.await
    }

    /// Returns what the client of a cancelled call hears.
    pub(crate) fn cancelled(&self, call: &Permitted) -> Error {
        if self.is_cut() {
            Self::cut_error()
        } else if call.is_subscription() && self.stopping.is_cancelled() {
            stopping()
        } else {
            Error::new(ErrorCode::Cancelled, "the call was cancelled")
        }
    }
}

impl Calls {
    /// Returns how many calls in this node's sessions have ended here with a question whose answer may still come.
    #[must_use]
    pub fn open_questions(&self) -> usize {
        let shards = self.shards().clone().ignoring_lapses();
        self.drain()
            .questions
            .count(Instant::now(), |session| shards.running_fence(session.as_bytes()).is_ok())
    }

    /// Returns whether a stopping node still takes a request, because it repeats a call that runs or has an outcome.
    pub(crate) async fn takes_repeat(&self, caller: &Caller, request: &CallRequest) -> bool {
        if self.drain().is_cut() || request.unnamed {
            return false;
        }
        let Ok(session) = self.session_of(caller, request.session, caller).await else { return false };
        let invocation = request.invocation.as_str();
        // In this order: a call's outcome is stored before it stops running.
        if matches!(self.sessions().is_running(session.tenant, session.id, invocation).await, Ok(true)) {
            return true;
        }
        matches!(self.recorded_outcome(session.tenant, session.id, invocation).await, Ok(Some(_)))
    }

    /// Ends every call that runs on this node or waits for another, and starts none any more. Their ends are recorded.
    pub fn cut(&self) {
        self.drain().is_cut.store(true, Ordering::SeqCst);
        self.drain().cut.cancel();
        self.sessions().cancel_everything();
    }
}

impl Permitted {
    /// Returns whether it is of a resource that reports its changes for as long as somebody listens.
    pub(crate) fn is_subscription(&self) -> bool {
        let contract = self.validated.contract.contract();
        contract.kind() == Kind::Resource && contract.supports_streaming()
    }
}

fn stopping() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "the node is stopping")
        .retry_after(RETRY_AFTER)
        .remedy("retry at another node, or when this one is back")
}
