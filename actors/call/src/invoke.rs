//! Takes a call through its stages.

use aesp_audit::Receipt;
use aesp_cost::Used;
use aesp_proto::{
    DispatchId, Error,
    v1::{InvokeRequest, InvokeResponse},
};
use futures::future::BoxFuture;

use crate::{
    Caller, Calls, Work,
    abandoned::{CallKey, Client},
    admitted::{Admitted, Refusal, RefusedCall},
    dispatched::Running,
    ending::{Ending, Reply},
    measured::Measure,
    metrics::Stage,
    permitted::Permitted,
    protected::RunBy,
    recorded::Unrecorded,
    request::CallRequest,
    reserved::Reserved,
    streamed::{Parts, Streamed},
};

/// A copy of a call, to run it again once an approver has decided.
struct RetryAfterApproval {
    caller: Caller,
    request: CallRequest,
    parts: Option<Parts>,
}

/// Returns what the client would repeat a call by, if it can.
fn key_of(admitted: &Admitted) -> Option<CallKey> {
    if admitted.request.unnamed {
        return None;
    }
    Some(CallKey {
        session: admitted.session.id,
        invocation: admitted.request.invocation.as_str().to_owned(),
    })
}

impl Calls {
    /// Makes a call and returns its recorded answer.
    ///
    /// # Errors
    /// The refusal, after its record is durable.
    pub async fn invoke(&self, caller: Caller, request: InvokeRequest) -> Result<InvokeResponse, Error> {
        let (invocation_id, correlation_id, reply) = self.start(caller, request, None).await?;
        Ok(InvokeResponse {
            invocation_id,
            correlation_id,
            result: Some(reply.result),
            event_id: reply.event.to_string(),
            replayed: reply.replayed,
            receipt: reply.receipt.as_ref().map(Receipt::to_wire),
        })
    }

    /// Takes a call through its stages. Returns its ids with the reply. Boxed, so that the stages are compiled once and here, not in each
    /// caller's crate, which may be optimised for size.
    #[inline(never)]
    pub(crate) fn start(
        &self,
        caller: Caller,
        request: InvokeRequest,
        parts: Option<Parts>,
    ) -> BoxFuture<'_, Result<(String, String, Reply), Error>> {
        Box::pin(self.parse_and_run(caller, request, parts))
    }

    async fn parse_and_run(
        &self,
        caller: Caller,
        request: InvokeRequest,
        parts: Option<Parts>,
    ) -> Result<(String, String, Reply), Error> {
        let default = caller.source().correlation_id.clone();
        let request = match CallRequest::parse(request, &default) {
            Ok(request) => request,
            Err(error) => {
                self.metrics().refused(error.code());
                return Err(Box::pin(self.refuse_unadmitted(&caller, None, error)).await);
            }
        };
        // Not recorded, like a refusal for load.
        if let Err(error) = self.drain().admit(&request)
            && !Box::pin(self.takes_repeat(&caller, &request)).await
        {
            self.metrics().refused(error.code());
            return Err(error.correlated(&request.correlation_id));
        }
        let _tracked = self.drain().track(Work::Call);
        let invocation_id = request.invocation.as_str().to_owned();
        let correlation_id = request.correlation_id.clone();
        let retry = (!request.approval_wait.is_zero()).then(|| {
            Box::new(RetryAfterApproval {
                caller: caller.clone(),
                request: request.clone(),
                parts: parts.clone(),
            })
        });
        let mut reply = self.through(caller, request, parts).await;
        if let Some(retry) = retry
            && let Err(error) = &reply
            && Box::pin(self.is_decided(retry.caller.tenant(), error, retry.request.approval_wait)).await
        {
            let RetryAfterApproval { caller, request, parts } = *retry;
            reply = Box::pin(self.through(caller, request, parts)).await;
        }
        let reply = reply.map_err(|error| error.correlated(&correlation_id))?;
        let invocation_id =
            reply.continuation.as_ref().map_or(invocation_id, |later| later.invocation.clone());
        Ok((invocation_id, correlation_id, reply))
    }

    async fn through(
        &self,
        caller: Caller,
        request: CallRequest,
        parts: Option<Parts>,
    ) -> Result<Reply, Error> {
        let mut measure = Box::new(Measure::begin(self, &caller, &request));
        let reply = match self.reserved(caller, request, &mut measure).await {
            Err(error) => Err(error),
            Ok(Reserved::Replay(permitted, reply)) => {
                measure.enter(Stage::Answer);
                Box::pin(self.answer(permitted, *reply)).await
            }
            Ok(Reserved::Run(permitted, running)) => {
                let is_stream = parts.is_some() && permitted.streams_output();
                // The call belongs to the Host from here: a client that leaves cancels it, and its end is recorded all the same.
                let client = Client {
                    abandoned: self.abandoned(),
                    lease: self.lease(),
                    key: if is_stream { None } else { key_of(&permitted.validated.admitted) },
                    cancel: Some(running.cancellation()),
                };
                let subscription = permitted.is_subscription().then(|| running.cancellation());
                let calls = self.clone();
                let task = self.tasks().spawn(async move {
                    let (permitted, recorded) = calls.complete(permitted, running, parts, &mut measure).await;
                    (permitted, recorded, measure)
                });
                let completed = match subscription {
                    Some(cancel) => Box::pin(self.drain().end_at_stop(task, cancel)).await,
                    None => task.await,
                };
                client.answered();
                let (permitted, recorded);
                (permitted, recorded, measure) = completed.map_err(Error::internal)?;
                match recorded {
                    Ok(reply) => {
                        measure.enter(Stage::Answer);
                        self.answer(permitted, reply).await
                    }
                    Err(error) => Err(error),
                }
            }
        };
        measure.ended(&reply);
        reply
    }

    /// Takes a call up to its reservation and its token. A refusal is recorded.
    async fn reserved(
        &self,
        caller: Caller,
        request: CallRequest,
        measure: &mut Measure,
    ) -> Result<Reserved, Error> {
        let mut admitted = match self.admit(caller.clone(), request.clone()).await {
            Ok(admitted) => admitted,
            Err(error) => {
                if let Some(view) = self.views().peek(caller.tenant()) {
                    measure.label(&view, &request);
                }
                return Err(Box::pin(self.refuse_unadmitted(&caller, Some(&request), error)).await);
            }
        };
        measure.label(&admitted.view, &admitted.request);
        if admitted.scanned {
            measure.enter(Stage::Protect);
            admitted = match Box::pin(self.protected(admitted, RunBy::Runtime)).await {
                Ok(admitted) => admitted,
                Err(refused) => return Err(Box::pin(self.refuse_unpermitted(refused)).await),
            };
        }
        measure.enter(Stage::Authorize);
        let refused = match self.permitted(admitted).await {
            Ok(permitted) => {
                measure.enter(Stage::Reserve);
                let needs_token = permitted.may_need_token();
                let reserved = match self.reserve(permitted).await {
                    Ok(reserved) if needs_token => Box::pin(reserved.connect(self)).await,
                    reserved => reserved,
                };
                match reserved {
                    Ok(reserved) => return Ok(reserved),
                    Err(refused) => refused,
                }
            }
            Err(refused) => return Err(Box::pin(self.refuse_unpermitted(refused)).await),
        };
        let RefusedCall { admitted, error } = *refused;
        Err(Box::pin(self.refuse(&admitted, error)).await)
    }

    /// Reserves the invocation id, holds the call if it is suspect, and then reserves the cost.
    pub(crate) async fn reserve(&self, permitted: Box<Permitted>) -> Result<Reserved, Refusal> {
        let mut reserved = match permitted.reserve(self).await? {
            // Its cancellation has overtaken it.
            Reserved::Run(permitted, running) if running.cancellation().is_cancelled() => {
                let error = self.drain().cancelled(&permitted);
                return Box::pin(permitted.replay_or_refuse(self, running, error)).await;
            }
            reserved => reserved,
        };
        if let Reserved::Run(permitted, _) = &reserved
            && let Some(suspicion) = permitted.suspicion()
        {
            reserved = Box::pin(reserved.hold(self, suspicion)).await?;
        }
        match reserved {
            Reserved::Run(permitted, running) if permitted.has_price() => {
                Box::pin(Reserved::Run(permitted, running).fund(self)).await
            }
            reserved => Ok(reserved),
        }
    }

    /// Runs the call to its recorded end.
    async fn complete(
        &self,
        mut permitted: Box<Permitted>,
        running: aesp_session::Running,
        parts: Option<Parts>,
        measure: &mut Measure,
    ) -> (Box<Permitted>, Result<Reply, Error>) {
        let dispatch = DispatchId::random(&self.access().entropy);
        if permitted.needs_intent() {
            measure.enter(Stage::Intent);
            match Box::pin(permitted.intend(self, &running, dispatch)).await {
                Ok(None) => {}
                Ok(Some(earlier)) => {
                    running.never_ran().await;
                    return (permitted, Ok(earlier));
                }
                Err(error) => {
                    running.never_ran().await;
                    let error = Box::pin(self.refuse(&permitted.validated.admitted, error)).await;
                    return (permitted, Err(error));
                }
            }
        }
        let intended = permitted.needs_intent().then_some(dispatch);
        let cancel = running.cancellation();
        let fence = running.fence();
        measure.enter(Stage::Run);
        let mut run = Running {
            trace: measure.trace(),
            calls: self,
            permitted: &mut permitted,
            cancel,
            fence,
            memory: running.memory(),
            parts,
            dispatch,
            intended,
            unconfirmed: None,
            attempts: 0,
            sent: false,
            lost_attempts: Vec::new(),
            holder: None,
            streamed: Streamed::default(),
            used: Used::default(),
            dispatched_at: None,
            answered_at: None,
        };
        let (mut ending, attempt) = run.run().await;
        measure.ran(run.used.time);
        let mut masked = None;
        if let Ending::Answered(result) = &ending
            && run.permitted.validated.admitted.scanned
        {
            measure.enter(Stage::Mask);
            match Box::pin(run.mask_result(result)).await {
                Ok(result) => masked = result,
                Err(withheld) => ending = withheld,
            }
        }
        measure.enter(Stage::Record);
        let is_settled = !matches!(ending, Ending::Unknown(_));
        let may_have_run = run.sent || !matches!(ending, Ending::Refused(_));
        let recorded = run.record(ending, masked).await;
        // INVARIANT A1: a Runtime forgets a result only after the call's end is durable, or if no intent could be settled by it.
        if let Some(attempt) = attempt
            && is_settled
            && (recorded.is_ok() || intended.is_none())
        {
            attempt.acknowledge();
        }
        let recorded = match recorded {
            Ok(answer) => answer,
            Err(Unrecorded(error)) if may_have_run => Err(permitted.unrecorded(error)),
            Err(Unrecorded(error)) => Err(error),
        };
        // Whoever joined looks for the outcome now.
        drop(running);
        (permitted, recorded)
    }
}
