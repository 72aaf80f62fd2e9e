mod asked;
mod masked;
mod output;

use std::{collections::VecDeque, sync::Arc, time::Duration};

use aesp_catalog::Effects;
use aesp_cluster::Fence;
use aesp_proto::{
    DispatchId, Error, ErrorCode,
    v1::{FunctionResult, ResultStatus, StreamChunk},
};
use aesp_runtime::{Attempt, Dispatch, Enclosed, Holder, Lost, LostReason, Priority, Revisions, Update};
use aesp_session::Memory;
use aesp_trace::TraceContext;
use bytes::Bytes;
use tokio::{
    sync::{mpsc::OwnedPermit, watch::error::RecvError},
    time::Instant,
};
use tokio_util::sync::CancellationToken;

use self::masked::Held;
use crate::{
    Calls, View,
    ending::{Ending, outcome_unknown},
    permitted::Permitted,
    screened::ToolOutput,
    streamed::{Part, Parts, Streamed},
};

/// How often a call is given to another Runtime.
const MAX_ATTEMPTS: u32 = 3;
/// How often a call is permitted again because permissions changed before its turn came.
const MAX_RENEWALS: u32 = 32;
/// How long a call that lost its Runtime waits for one that connects again, within its deadline.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const LOOK_AGAIN: Duration = Duration::from_millis(25);
/// When a call that no Runtime got may be made again.
const RETRY: Duration = Duration::from_millis(200);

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
    pub(crate) attempts: u32,
    /// Whether a Runtime may have started it.
    pub(crate) sent: bool,
    /// The certificate identity of the Runtime that has the current attempt.
    pub(crate) holder: Option<Holder>,
    /// What was passed on of a stream.
    pub(crate) streamed: Streamed,
    /// What it is charged for.
    pub(crate) used: aesp_cost::Used,
    /// The parent of the Runtime's spans.
    pub(crate) trace: Option<TraceContext>,
}

impl Running<'_> {
    /// Gives the call to Runtimes until one answers, the deadline passes, the caller cancels, or the right is gone.
    /// Returns the attempt too, to be acknowledged when the record is durable.
    pub(crate) async fn run(&mut self) -> (Ending, Option<Attempt>) {
        let mut renewals = 0;
        let mut wait_until = None;
        loop {
            // For each attempt: a credential may have been replaced since the last one.
            let enclosed =
                if self.encloses() { Box::pin(self.enclosed()).await } else { Ok(Enclosed::default()) };
            let enclosed = match enclosed {
                Ok(enclosed) => enclosed,
                Err(error) => return (self.ended(error), None),
            };
            // INVARIANT R1: what was cancelled, or whose session has ended, starts nothing.
            if self.cancel.is_cancelled() {
                let error = Error::new(ErrorCode::Cancelled, "the call was cancelled");
                return (self.ended(error), None);
            }
            // INVARIANT Z1, R1: nothing is dispatched on a permit older than the permissions.
            if let Err(error) = self.permitted.recheck(self.calls).await {
                return (self.ended(error), None);
            }
            let order = self.order(enclosed);
            let revisions = order.revisions;
            let attempt = match self.calls.runtimes().dispatch(order) {
                Ok(attempt) => attempt,
                // The Runtimes of a node that has gone are on their way to another.
                Err(aesp_runtime::Error::NoRuntime { .. })
                    if wait_until.is_some_and(|until| Instant::now() < until)
                        && !self.cancel.is_cancelled() =>
                {
                    tokio::time::sleep(LOOK_AGAIN).await;
                    continue;
                }
                Err(error) => {
                    self.attempts += 1;
                    return (self.ended(error.into()), None);
                }
            };
            self.attempts += 1;
            self.holder = self.calls.runtimes().holder(self.dispatch);
            let dispatch = self.dispatch;
            self.calls.working(dispatch, Arc::clone(&self.permitted.standing));
            let (ended, attempt) = self.attend(attempt).await;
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
            Box::pin(self.permitted.replace_intent(self.calls, self.fence, before, next)).await?;
            self.intended = Some(next);
        }
        self.dispatch = next;
        Ok(())
    }

    fn order(&self, enclosed: Enclosed) -> Dispatch {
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
                ..enclosed
            },
        }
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
                        _ => {
                            attempt.cancel("the caller left the stream");
                            let error = Error::new(ErrorCode::Cancelled, "the caller left the stream");
                            return (Attended::Ended(self.ended(error)), None);
                        }
                    }
                    continue;
                }
                () = self.cancel.cancelled() => {
                    let error = Error::new(ErrorCode::Cancelled, "the call was cancelled");
                    return (self.abort(attempt, "cancelled by the caller", error), None);
                }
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
                // What has streamed has run, whatever its Runtime says.
                Some(Update::Result(result))
                    if result.not_run && self.streamed.count() == 0 && held.is_none() =>
                {
                    attempt.acknowledge();
                    return (self.refused(), None);
                }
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

    /// Cancels an attempt that a Runtime may have received, and ends the call with `error`.
    fn abort(&mut self, attempt: Attempt, reason: &str, error: Error) -> Attended {
        self.sent = true;
        attempt.cancel(reason);
        Attended::Ended(self.ended(error))
    }

    /// Decides again after permissions changed. Fails if they can no longer be followed.
    async fn recheck_after(&mut self, changed: Result<(), RecvError>) -> Result<(), Error> {
        match changed {
            Ok(()) => self.permitted.recheck(self.calls).await.map(|_| ()),
            Err(_) => Err(Error::new(ErrorCode::ServiceUnavailable, "permissions can't be read")),
        }
    }

    /// Decides what follows when a Runtime refused the call without running it.
    fn refused(&mut self) -> Attended {
        match self.lost(Lost { sent: false, reason: LostReason::Unreachable, retry_after: None }) {
            Attended::Again => Attended::AgainWithNewId,
            other => other,
        }
    }

    /// Ends the stream, if there is one, and then the call with the Runtime's result or question.
    async fn end_with_result(&mut self, held: Option<&mut Held>, result: FunctionResult) -> Ending {
        self.sent = true;
        if let Some(held) = held
            && let Err(ending) = Box::pin(self.end_stream(held, None)).await
        {
            return ending;
        }
        match result.status() {
            ResultStatus::InputRequired => Box::pin(self.ask(result)).await,
            _ => self.check(result),
        }
    }

    /// Checks a part of a stream and queues what the reader may see. Returns the call's ending if the part ends it.
    async fn queue_part(
        &mut self,
        held: &mut Option<Box<Held>>,
        waiting: &mut VecDeque<(StreamChunk, Arc<View>)>,
        chunk: StreamChunk,
    ) -> Option<Ending> {
        self.sent = true;
        match Box::pin(self.check_part(held.get_or_insert_with(Box::<Held>::default), chunk)).await {
            Next::Ended(ending) => Some(ending),
            Next::PassOn(chunks) => {
                let view = &self.permitted.validated.admitted.view;
                waiting.extend(chunks.into_iter().map(|chunk| (chunk, Arc::clone(view))));
                None
            }
        }
    }

    /// Checks a result against the contract. A Runtime that answers off schema has failed the call.
    fn check(&self, result: FunctionResult) -> Ending {
        let contract = &self.permitted.validated.contract;
        if result.status() == ResultStatus::Error || result.error.is_some() {
            let whole = result.error.is_some() && contract.is_error_result(&result.content_json);
            let content_json = if whole { result.content_json } else { Bytes::new() };
            return Ending::Answered(FunctionResult { content_json, ..result });
        }
        let checked = contract.check_result(&result.content_json);
        self.conforms(checked.is_ok());
        match checked {
            Ok(_) => Ending::Answered(result),
            Err(error) => {
                let error =
                    Error::new(ErrorCode::SchemaViolation, "the tool's result does not satisfy its contract")
                        .remedy("report it to the owner of the tool")
                        .because(error);
                self.ended(error)
            }
        }
    }

    /// Checks a part of a stream. The last one ends the call, and waits for the record with it.
    async fn check_part(&mut self, held: &mut Held, chunk: StreamChunk) -> Next {
        let contract = &self.permitted.validated.contract;
        let name = contract.contract().name().to_owned();
        if let Some(error) = chunk.error {
            if let Err(ending) = self.end_stream(held, None).await {
                return Next::Ended(ending);
            }
            return Next::Ended(Ending::Answered(FunctionResult {
                name,
                status: ResultStatus::Error.into(),
                error: Some(error),
                ..FunctionResult::default()
            }));
        }
        // The last one may be no more than the end.
        let empty_end = chunk.is_final && chunk.payload.is_empty();
        if !empty_end && let Err(error) = contract.check_chunk(&chunk.payload) {
            self.conforms(false);
            let error =
                Error::new(ErrorCode::SchemaViolation, "a part of the stream does not satisfy the contract")
                    .remedy("report it to the owner of the tool")
                    .because(error);
            return Next::Ended(self.ended(error));
        }
        if let Some(inspection) = &self.permitted.validated.admitted.inspection {
            inspection.learn_all(&[&chunk.payload], None);
        }
        if chunk.is_final {
            self.conforms(true);
            let last = if empty_end { None } else { Some(chunk) };
            if let Err(ending) = self.end_stream(held, last).await {
                return Next::Ended(ending);
            }
            return Next::Ended(Ending::Answered(FunctionResult {
                name,
                status: ResultStatus::Success.into(),
                content_json: Bytes::from(format!("{{\"chunks\":{}}}", self.streamed.count())),
                ..FunctionResult::default()
            }));
        }
        // INVARIANT: the opening record is durable before the caller sees anything.
        if let Err(error) = self.open().await {
            return Next::Ended(self.ended(error));
        }
        if let Err(error) = self.permitted.recheck(self.calls).await {
            return Next::Ended(self.ended(error));
        }
        self.mask_chunks(held, Some(chunk), false).await.map_or_else(Next::Ended, Next::PassOn)
    }

    /// Has the parts that are still held, and the last one, wait for the record.
    async fn end_stream(&mut self, held: &mut Held, last: Option<StreamChunk>) -> Result<(), Ending> {
        if last.is_some() || !held.is_empty() {
            self.mask_chunks(held, last, true).await?.into_iter().for_each(|chunk| self.streamed.end(chunk));
        }
        Ok(())
    }

    fn hand_over(&mut self, room: OwnedPermit<Part>, chunk: StreamChunk, view: Arc<View>) {
        self.streamed.add(&chunk);
        room.send(Part { chunk, view, standing: Arc::clone(&self.permitted.standing) });
    }

    /// Decides what a lost Runtime means: another attempt where that can't do harm, or an end.
    fn lost(&mut self, lost: Lost) -> Attended {
        self.sent |= lost.sent;
        let effects = self.permitted.validated.contract.contract().effects();
        let harmless = !lost.sent || (effects != Effects::NonIdempotent && self.streamed.count() == 0);
        let time_left = Instant::now() < self.permitted.validated.deadline;
        let elsewhere = match lost.reason {
            LostReason::Disconnected
            | LostReason::Draining
            | LostReason::NoLease
            | LostReason::Unreachable => true,
            // The right may have been the Runtime's alone; the caller's is checked before every attempt. But a Runtime that has the
            // attempt which an intent names could settle the call while another runs it.
            LostReason::Revoked => !lost.sent || self.intended.is_none(),
            LostReason::Overloaded | LostReason::DeadlineExceeded | LostReason::Stale => false,
        };
        if harmless && elsewhere && time_left && self.attempts < MAX_ATTEMPTS {
            return Attended::Again;
        }
        let mut error = match lost.reason {
            LostReason::DeadlineExceeded => deadline_exceeded(),
            LostReason::Revoked if !harmless => {
                Error::new(ErrorCode::AuthorizationDenied, "the call's permission was revoked")
            }
            LostReason::Overloaded => {
                Error::new(ErrorCode::ResourceUnavailable, "the tool's Runtimes are at their limit")
            }
            LostReason::Disconnected | LostReason::Draining => {
                Error::new(ErrorCode::TransportError, "the Runtime was lost during the call")
            }
            LostReason::Unreachable | LostReason::Revoked => Error::new(
                ErrorCode::ResourceUnavailable,
                "no Runtime that fulfils the tool could be reached",
            )
            .retry_after(RETRY),
            LostReason::Stale => {
                Error::new(ErrorCode::ServiceUnavailable, "permissions change too fast to authorise the call")
                    .retry_after(RETRY)
            }
            LostReason::NoLease => {
                Error::new(ErrorCode::ServiceUnavailable, "the node holds no cluster lease")
                    .retry_after(RETRY)
            }
        };
        if let Some(after) = lost.retry_after {
            error = error.retry_after(after);
        }
        if lost.reason == LostReason::Stale && time_left {
            return Attended::Renew(error);
        }
        Attended::Ended(self.ended(error))
    }

    /// Decides what an error means for a repeat.
    ///
    /// INVARIANT I1: what may have run and is not idempotent is never run again.
    pub(crate) fn ended(&self, error: Error) -> Ending {
        let effects = self.permitted.validated.contract.contract().effects();
        if !self.sent || effects != Effects::NonIdempotent {
            return Ending::Refused(error);
        }
        match error.code() {
            // It answered, so it ran; what it answered can't be used.
            ErrorCode::SchemaViolation => Ending::Failed(error),
            ErrorCode::Cancelled | ErrorCode::AuthorizationDenied | ErrorCode::SessionInvalid => {
                Ending::Unknown(error)
            }
            _ => Ending::Unknown(outcome_unknown(error.message())),
        }
    }
}

/// What a part of a stream leads to.
enum Next {
    PassOn(Vec<StreamChunk>),
    Ended(Ending),
}

/// Waits until the reader takes another part; nothing if it has gone.
async fn room(parts: &Option<Parts>) -> Option<OwnedPermit<Part>> {
    parts.clone()?.reserve_owned().await.ok()
}

enum Attended {
    /// As `Again`, under another id: the Runtime remembers that it refused this one.
    AgainWithNewId,
    Ended(Ending),
    /// No Runtime answered, and another may.
    Again,
    /// No Runtime got it, because the permit is older than permissions that are in force; what to say if that does not end.
    Renew(Error),
}

fn deadline_exceeded() -> Error {
    Error::new(ErrorCode::DeadlineExceeded, "the tool did not answer in time")
        .remedy("allow more time with timeout_ms, up to the contract's own limit")
}
