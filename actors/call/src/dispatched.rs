//! Gives a permitted call to Runtimes, and waits on each attempt.

mod asked;
mod checked;
mod lapse;
mod lost;
mod masked;
mod output;
mod unauthorized;
mod unserved;

use std::{collections::VecDeque, sync::Arc, time::Duration};

use aesp_cluster::Fence;
use aesp_proto::{
    DispatchId, Error, ErrorCode, Timestamp,
    v1::{StreamChunk, ToolResult},
};
use aesp_runtime::{Attempt, Dispatch, Enclosed, Holder, Lost, LostReason, Priority, Revisions, Update};
use aesp_servers::Server;
use aesp_session::Memory;
use aesp_trace::TraceContext;
use tokio::{
    sync::{mpsc::OwnedPermit, watch::error::RecvError},
    time::Instant,
};
use tokio_util::sync::CancellationToken;

use self::{masked::Held, unauthorized::Rejection};
use crate::{
    Calls, View,
    ending::Ending,
    interrupted::{NODE_STOPPED, is_cut_by_stop},
    isolation,
    permitted::Permitted,
    screened::ToolOutput,
    streamed::{Part, Parts, Streamed},
};

/// How often a call is permitted again because permissions changed before its turn came.
const MAX_RENEWALS: u32 = 32;
/// How long a call that lost its Runtime waits for one that connects again, within its deadline.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const LOOK_AGAIN: Duration = Duration::from_millis(25);

/// A call being run by a Runtime, over all its attempts.
pub(crate) struct Running<'a> {
    pub(crate) calls: &'a Calls,
    pub(crate) permitted: &'a mut Permitted,
    pub(crate) cancel: CancellationToken,
    /// What its writes are fenced by.
    pub(crate) fence: Fence,
    /// What they say of the session's past, where a policy looks at that.
    pub(crate) memory: Option<Memory>,
    pub(crate) parts: Option<Parts>,
    /// Of the current attempt; the first one is named in the intent.
    pub(crate) dispatch: DispatchId,
    /// The attempt that the intent names, if there is an intent.
    pub(crate) intended: Option<DispatchId>,
    /// The attempt that the intent may name instead, because the commit that renewed it failed.
    pub(crate) unconfirmed: Option<DispatchId>,
    pub(crate) attempts: u32,
    /// Whether a Runtime may have started it.
    pub(crate) sent: bool,
    /// The attempts that ended here without an answer. Their Runtimes may still work on them.
    pub(crate) lost_attempts: Vec<DispatchId>,
    /// The certificate identity of the Runtime that has the current attempt.
    pub(crate) holder: Option<Holder>,
    /// What was passed on of a stream.
    pub(crate) streamed: Streamed,
    /// What it is charged for.
    pub(crate) used: aesp_cost::Used,
    /// When the current attempt was dispatched.
    pub(crate) dispatched_at: Option<Timestamp>,
    /// When its result, or the last part of its stream, arrived.
    pub(crate) answered_at: Option<Instant>,
    /// The parent of the Runtime's spans.
    pub(crate) trace: Option<TraceContext>,
}

impl Running<'_> {
    /// Gives the call to Runtimes until one answers, the deadline passes, the caller cancels, or the permission is revoked.
    /// Returns the attempt too, to be acknowledged when the record is durable.
    pub(crate) async fn run(&mut self) -> (Ending, Option<Attempt>) {
        let admitted = &self.permitted.validated.admitted;
        if !admitted.request.inputs.is_empty() {
            self.calls.drain().questions.answered(admitted.session.id);
        }
        let mut renewals = 0;
        let mut lease_wait = None;
        let mut wait_until = unserved::grace(&self.permitted.validated);
        loop {
            let order = match self.prepare().await {
                Ok(order) => order,
                Err(error) => return (self.ended(error), None),
            };
            let revisions = order.revisions;
            let dispatch = self.dispatch;
            let attempt = match self.give(order) {
                Ok(attempt) => attempt,
                Err(error) if self.waits_out(&error, wait_until) => {
                    tokio::time::sleep(LOOK_AGAIN).await;
                    continue;
                }
                Err(error) => {
                    self.attempts += 1;
                    let error = unserved::explain(error, self.permitted.validated.contract.contract());
                    return (self.ended(error), None);
                }
            };
            self.calls.drain().paused.resume(&self.permitted.validated.admitted.request.inputs);
            self.attempts += 1;
            self.holder = self.calls.runtimes().holder(self.dispatch);
            let (ended, attempt) = self.attend_timed(attempt).await;
            self.calls.worked(dispatch);
            match ended {
                Attended::Ended(ending) => return (ending, attempt),
                // An id that no Runtime has heard of is still the one that the intent names.
                Attended::Again if !self.sent => {}
                Attended::Again => self.dispatch = DispatchId::random(&self.calls.access().entropy),
                Attended::AgainWithNewId => {
                    if let Err(error) = self.renew_intent().await {
                        return (self.ended(error), None);
                    }
                }
                Attended::Unauthorized(rejection) => {
                    if let Err(error) = Box::pin(self.replace_token(rejection)).await {
                        return (self.ended(error), None);
                    }
                }
                Attended::NoLease(error) => {
                    self.attempts -= 1;
                    if lease_wait.get_or_insert_with(lapse::last_hop_wait).is_over() {
                        return (self.ended(error), None);
                    }
                    tokio::time::sleep(LOOK_AGAIN).await;
                }
                Attended::Renew(error) if renewals >= MAX_RENEWALS => return (self.ended(error), None),
                Attended::Renew(_) => {
                    renewals += 1;
                    self.attempts -= 1;
                    if renewals > 1 {
                        tokio::time::sleep(LOOK_AGAIN).await;
                    }
                    if let Err(error) = self.renew(revisions).await {
                        return (self.ended(error), None);
                    }
                    continue;
                }
            }
            wait_until = Some(self.permitted.validated.deadline.min(Instant::now() + RECONNECT_TIMEOUT));
        }
    }

    /// Registers the call before a Runtime has it, because the Runtime may call on its behalf at once.
    fn give(&self, order: Dispatch) -> Result<Attempt, aesp_runtime::Error> {
        self.calls.working(self.dispatch, Arc::clone(&self.permitted.standing));
        self.calls.runtimes().dispatch(order).inspect_err(|_| self.calls.worked(self.dispatch))
    }

    /// Returns the next attempt, if the call may still start.
    async fn prepare(&mut self) -> Result<Dispatch, Error> {
        // For each attempt: a credential may have been replaced since the last one.
        let enclosed = if self.encloses() { Box::pin(self.enclosed()).await? } else { Enclosed::default() };
        loop {
            // INVARIANT R1: what was cancelled, or whose session has ended, starts nothing.
            if self.cancel.is_cancelled() || self.calls.drain().is_cut() {
                return Err(self.calls.drain().cancelled(self.permitted));
            }
            // INVARIANT Z1, R1: nothing is dispatched on a permit older than the permissions.
            self.recheck().await?;
            match self.permitted.server(self.calls).await? {
                // The server has got OAuth since the call began, or is the platform's.
                Some(server) if self.permitted.lacks_token(&server) => {
                    Box::pin(self.permitted.connect(self.calls, &server)).await?;
                }
                server => return Ok(self.order(enclosed, server.as_deref())),
            }
        }
    }

    /// Returns whether a call that no Runtime took waits for one that is on its way to another node.
    fn waits_out(&self, error: &aesp_runtime::Error, wait_until: Option<Instant>) -> bool {
        let until = match error {
            // Runtimes that gave up on this node while it was silent are on their way back.
            aesp_runtime::Error::NoRuntime { .. } if self.calls.lease().has_lapsed_lately() => {
                Some(self.permitted.validated.deadline)
            }
            aesp_runtime::Error::NoRuntime { .. } => wait_until,
            // After some seconds the key moves to another Runtime.
            aesp_runtime::Error::Reconnecting => Some(self.permitted.validated.deadline),
            _ => None,
        };
        until.is_some_and(|until| Instant::now() < until) && !self.cancel.is_cancelled()
    }

    /// Looks for permissions newer than these: this node may know of them already, or another knew of them first.
    async fn renew(&self, revisions: Revisions) -> Result<(), Error> {
        let views = self.calls.views();
        let tenant = self.permitted.validated.admitted.caller.tenant();
        if views.get(tenant).await?.revisions() == revisions {
            views.refresh(tenant).await?;
        }
        Ok(())
    }

    /// Takes another id for the next attempt. An intent names it first: who refused the old one may say so again later, and
    /// that must not settle a call that another Runtime runs by then.
    async fn renew_intent(&mut self) -> Result<(), Error> {
        let next = DispatchId::random(&self.calls.access().entropy);
        if let Some(before) = self.intended {
            self.unconfirmed = Some(next);
            Box::pin(self.permitted.replace_intent(self.calls, self.fence, before, next)).await?;
            self.intended = self.unconfirmed.take();
        }
        self.dispatch = next;
        Ok(())
    }

    fn order(&self, enclosed: Enclosed, server: Option<&Server>) -> Dispatch {
        let validated = &self.permitted.validated;
        let admitted = &validated.admitted;
        let contract = validated.contract.contract();
        Dispatch {
            id: self.dispatch,
            tenant: admitted.caller.tenant(),
            session: admitted.session.id,
            invocation_id: admitted.request.invocation.as_str().to_owned(),
            correlation_id: admitted.request.correlation_id.clone(),
            name: Arc::from(contract.name()),
            version: Arc::from(contract.version().to_string()),
            args: admitted.request.arguments.clone(),
            deadline: validated.deadline,
            streaming: self.parts.is_some() && contract.supports_streaming(),
            depth: admitted.depth,
            priority: Priority::Normal,
            development: validated.contract.is_development(),
            revisions: admitted.view.revisions(),
            enclosed: Enclosed {
                traceparent: self.trace.map(|trace| trace.traceparent()).unwrap_or_default(),
                server: server.map(|server| server.name.clone()).unwrap_or_default(),
                instance: server.and_then(|server| {
                    isolation::instance(&server.name, server.isolation, &admitted.session)
                }),
                mcp: self.mcp_dispatch(),
                token: server.and_then(|server| self.permitted.upstream_token(server)),
                ..enclosed
            },
        }
    }

    /// Waits on one attempt, and counts the tool's time: not what the Host needs before the dispatch or after the result.
    async fn attend_timed(&mut self, attempt: Attempt) -> (Attended, Option<Attempt>) {
        let began = Instant::now();
        self.dispatched_at = Some(self.calls.access().clock.now());
        self.answered_at = None;
        let (attended, attempt) = self.attend(attempt).await;
        if !matches!(attended, Attended::AgainWithNewId | Attended::NoLease(_) | Attended::Renew(_)) {
            self.used.time += self.answered_at.unwrap_or_else(Instant::now).saturating_duration_since(began);
        }
        (attended, attempt)
    }

    /// Waits on one attempt.
    async fn attend(&mut self, mut attempt: Attempt) -> (Attended, Option<Attempt>) {
        let tenant = self.permitted.validated.admitted.caller.tenant();
        let mut permissions = match self.calls.views().subscribe(tenant).await {
            Ok(permissions) => permissions,
            Err(error) => {
                self.sent = true;
                return (Attended::Ended(self.ended(error.into())), None);
            }
        };
        let deadline = self.permitted.validated.deadline;
        // Parts that wait for the reader, with the view that permitted them; the Runtime is not listened to meanwhile.
        let mut waiting: VecDeque<(StreamChunk, Arc<View>)> = VecDeque::new();
        let mut held: Option<Box<Held>> = None;
        loop {
            let mut update = tokio::select! {
                update = attempt.next(), if waiting.is_empty() => update,
                room = room(&self.parts), if !waiting.is_empty() => {
                    match (room, waiting.pop_front()) {
                        (Some(room), Some((chunk, view))) => self.hand_over(room, chunk, view),
                        // The call may run on for a repeat; otherwise its client's leaving cancels it.
                        _ if !self.permitted.streams_output() => {}
                        _ => return (self.reader_left(attempt), None),
                    }
                    continue;
                }
                () = self.cancel.cancelled() => return (self.cancelled(attempt), None),
                () = tokio::time::sleep_until(deadline) => {
                    return (self.abort(attempt, "deadline exceeded", deadline_exceeded()), None);
                }
                changed = permissions.changed() => {
                    // INVARIANT R1: a call that loses its permission is cancelled, and its result withheld.
                    if let Err(error) = self.recheck_after(changed).await {
                        return (self.abort(attempt, "the call's permission was revoked", error), None);
                    }
                    continue;
                }
            };
            if let Some(Update::Result(result)) = &update
                && let Some(next) = self.without_answer(result, held.is_some())
            {
                attempt.acknowledge();
                return (next, None);
            }
            if let Some(update) = &mut update {
                self.meter(update);
            }
            let contract = self.permitted.validated.contract.contract();
            if let Some(said) = update.as_ref().and_then(|update| ToolOutput::in_update(contract, update))
                && let Some(ending) = Box::pin(self.screen(said)).await
            {
                return (Attended::Ended(ending), Some(attempt));
            }
            let ending = match update {
                Some(Update::Result(result)) => {
                    self.end_with_result(held.as_deref_mut(), result.result.unwrap_or_default()).await
                }
                Some(Update::Chunk(chunk)) => match self.queue_part(&mut held, &mut waiting, chunk).await {
                    Some(ending) => ending,
                    None => continue,
                },
                Some(Update::Failed(failure)) => {
                    self.sent = true;
                    self.ended(failure.into())
                }
                Some(Update::Lost(lost)) if self.expects_redelivery(lost) && attempt.await_redelivery() => {
                    continue;
                }
                Some(Update::Lost(lost)) => return (self.lost(lost), None),
                None => {
                    self.sent = true;
                    let lost = Lost { sent: true, reason: LostReason::Disconnected, retry_after: None };
                    return (self.lost(lost), None);
                }
            };
            return (Attended::Ended(ending), Some(attempt));
        }
    }

    /// Returns what follows if a result says that the tool was interrupted, or has not run.
    fn without_answer(&mut self, result: &ToolResult, has_parts: bool) -> Option<Attended> {
        if is_cut_by_stop(result) {
            self.used.report(result.usage.clone());
            return Some(self.interrupted());
        }
        // An attempt that has streamed has run, whatever its Runtime says.
        if has_parts {
            return None;
        }
        match self.rejection(result) {
            Some(rejection) => Some(Attended::Unauthorized(rejection)),
            None => result.not_run.then(|| self.refused()),
        }
    }

    /// Cancels an attempt that a Runtime may have received, and ends the call with `error`.
    fn abort(&mut self, attempt: Attempt, reason: &str, error: Error) -> Attended {
        self.sent = true;
        attempt.cancel(reason);
        Attended::Ended(self.ended(error))
    }

    fn cancelled(&mut self, attempt: Attempt) -> Attended {
        let drain = self.calls.drain();
        let reason = if drain.is_cut() { NODE_STOPPED } else { "cancelled by the caller" };
        let error = drain.cancelled(self.permitted);
        self.abort(attempt, reason, error)
    }

    fn reader_left(&mut self, attempt: Attempt) -> Attended {
        const REASON: &str = "the caller left the stream";
        attempt.cancel(REASON);
        Attended::Ended(self.ended(Error::new(ErrorCode::Cancelled, REASON)))
    }

    /// Decides again after permissions changed. Fails if they can no longer be followed.
    async fn recheck_after(&mut self, changed: Result<(), RecvError>) -> Result<(), Error> {
        match changed {
            Ok(()) => self.recheck().await,
            Err(_) => Err(Error::new(ErrorCode::ServiceUnavailable, "permissions can't be read")),
        }
    }

    fn hand_over(&mut self, room: OwnedPermit<Part>, mut chunk: StreamChunk, view: Arc<View>) {
        // Each attempt counts from 0.
        chunk.chunk_id = self.streamed.count();
        self.streamed.add(&chunk);
        room.send(Part { chunk, view, standing: Arc::clone(&self.permitted.standing) });
    }
}

/// Waits until the reader takes another part; nothing if it has gone.
async fn room(parts: &Option<Parts>) -> Option<OwnedPermit<Part>> {
    parts.clone()?.reserve_owned().await.ok()
}

enum Attended {
    /// As `Again`, under another id: the Runtime remembers that it refused this one.
    AgainWithNewId,
    Ended(Ending),
    /// The server rejected its access token.
    Unauthorized(Rejection),
    /// No Runtime answered, and another may.
    Again,
    /// No Runtime got it, because the lease of its node has lapsed; what to say if that does not end.
    NoLease(Error),
    /// No Runtime got it, because the permit is older than permissions that are in force; what to say if that does not end.
    Renew(Error),
}

fn deadline_exceeded() -> Error {
    Error::new(ErrorCode::DeadlineExceeded, "the tool did not answer in time")
        .remedy("allow more time with timeout_ms, up to the contract's own limit")
}
