use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use aesp_catalog::{Effects, Risk};
use aesp_cluster::Fence;
use aesp_proto::{
    DispatchId, Error, ErrorCode, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_session::{Begin, NewCall, OutcomeRow, OutcomeState, remember};
use futures::future::join3;

use crate::{
    Calls, Resend,
    admitted::Refusal,
    answers::{answered_otherwise, check_not_closed},
    calls::DispatchRow,
    ending::{Reply, outcome_unknown, replay},
    past::Before,
    permitted::Permitted,
    price::{post, release_earlier},
};

/// What the reservation of an invocation id found.
pub(crate) enum Reserved {
    /// Nobody else runs it, and it has no outcome, or its intent will find out: it may be dispatched.
    Run(Box<Permitted>, aesp_session::Running),
    /// It ran before, here or elsewhere; this is what came of it.
    Replay(Box<Permitted>, Box<Reply>),
}

impl Permitted {
    /// Reserves the invocation id: joins a running call of the same id, returns a recorded outcome, or takes the id.
    pub(crate) async fn reserve(mut self: Box<Self>, calls: &Calls) -> Result<Reserved, Refusal> {
        let digest = self.validated.digest;
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let invocation = admitted.request.invocation.as_str();
        let principal = admitted.session.principal;
        let past = self.validated.before.as_ref().map(Before::past);
        let call = NewCall { principal, invocation, digest, past };
        let begun = calls.sessions().begin_call(tenant, session, call).await;
        if let Some(before) = &mut self.validated.before {
            before.has_begun();
        }
        let running = match begun {
            Ok(Begin::New(running)) => running,
            Ok(Begin::Join(joined)) => {
                let ended = Box::pin(calls.wait_as_repeat(tenant, session, invocation, joined.ended()));
                let waited = tokio::time::timeout_at(self.validated.deadline, ended).await;
                return match waited {
                    Ok(()) => {
                        // The first caller may have ended without an outcome; then this one tries.
                        Box::pin(self.reserve(calls)).await
                    }
                    Err(_) => {
                        let error = Error::new(ErrorCode::DeadlineExceeded, "the same call is still running");
                        Err(self.refused(error))
                    }
                };
            }
            // INVARIANT Z1: nothing begins on a past that is over.
            Err(aesp_session::Error::PastChanged) => {
                let permitted = Box::pin(calls.permitted(self.validated.admitted)).await?;
                return Box::pin(permitted.reserve(calls)).await;
            }
            Err(aesp_session::Error::OtherArguments) if self.is_mcp_answer() => {
                return Err(self.refused(answered_otherwise()));
            }
            Err(error) => return Err(self.refused(error.into())),
        };
        if self.needs_intent() {
            // The intent's own transaction looks for an earlier attempt.
            return Ok(Reserved::Run(self, running));
        }
        if running.is_new() || !self.keeps_outcome() {
            return Ok(Reserved::Run(self, running));
        }
        match self.earlier(calls).await {
            Ok(None) => Ok(Reserved::Run(self, running)),
            Ok(Some(reply)) => {
                running.never_ran().await;
                Ok(Reserved::Replay(self, Box::new(reply)))
            }
            Err(error) => {
                running.never_ran().await;
                Err(self.refused(error))
            }
        }
    }

    /// Returns the answer of an earlier attempt, if there is one.
    pub(crate) async fn earlier(&mut self, calls: &Calls) -> Result<Option<Reply>, Error> {
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let invocation = admitted.request.invocation.as_str();
        match calls.recorded_outcome(tenant, admitted.session.id, invocation).await? {
            Some(row) => {
                self.earlier_hold = row.held.clone().map(Arc::new);
                Box::pin(self.settle(calls, row)).await
            }
            None => Ok(None),
        }
    }

    /// Ends a call that has its invocation id and can't start: with an earlier attempt's answer if there is one, else with `error`.
    pub(crate) async fn replay_or_refuse(
        mut self: Box<Self>,
        calls: &Calls,
        running: aesp_session::Running,
        error: Error,
    ) -> Result<Reserved, Refusal> {
        // A call with an intent has not looked for an earlier attempt yet.
        let earlier = if self.needs_intent() { self.earlier(calls).await } else { Ok(None) };
        running.never_ran().await;
        match earlier {
            Ok(Some(reply)) => Ok(Reserved::Replay(self, Box::new(reply))),
            Ok(None) => Err(self.refused(error)),
            Err(error) => Err(self.refused(error)),
        }
    }

    pub(crate) fn refused(self: Box<Self>, error: Error) -> Refusal {
        self.validated.admitted.refused(error)
    }

    /// Returns whether the call brings an MCP client's answers, so that its id follows from their question.
    fn is_mcp_answer(&self) -> bool {
        let request = &self.validated.admitted.request;
        request.mcp.is_some() && !request.inputs.is_empty()
    }

    /// Decides what an earlier attempt's row means: its answer, another attempt (`None`), or a refusal.
    async fn settle(&self, calls: &Calls, mut row: OutcomeRow) -> Result<Option<Reply>, Error> {
        let admitted = &self.validated.admitted;
        check_not_closed(&row)?;
        if row.arguments_digest != self.validated.digest {
            if self.is_mcp_answer() {
                return Err(answered_otherwise());
            }
            let error = Error::new(ErrorCode::StateConflict, "this invocation_id was used with another call");
            return Err(error.remedy("choose a new invocation_id for every call"));
        }
        calls.unseal(admitted.caller.tenant(), admitted.session.id, &mut row).await?;
        self.reply_of(&row)
    }

    /// As [`Permitted::settle`], for an unsealed row that is known to be of this call.
    pub(crate) fn reply_of(&self, row: &OutcomeRow) -> Result<Option<Reply>, Error> {
        match &row.state {
            OutcomeState::Recorded(outcome) | OutcomeState::Resolved(outcome) => replay(outcome).map(Some),
            OutcomeState::Intended | OutcomeState::Unknown => {
                // INVARIANT I1
                if self.validated.contract.contract().effects() == Effects::NonIdempotent {
                    let cause = row.cause.as_ref().map(|cause| format!(": {cause}")).unwrap_or_default();
                    let what = format!("it was interrupted, and no result is recorded yet{cause}");
                    let admitted = &self.validated.admitted;
                    let unknown = outcome_unknown(&what, admitted.session.id, &row.invocation);
                    Err(Resend::of(&admitted.request).advise(unknown))
                } else {
                    Ok(None)
                }
            }
        }
    }

    /// Returns whether the Runtime may hear of the call only after the intent is durable.
    pub(crate) fn needs_intent(&self) -> bool {
        let contract = self.validated.contract.contract();
        contract.risk() == Risk::High
            || contract.effects() == Effects::NonIdempotent
            // It takes its approval with the intent.
            || self.validated.approved.is_some()
            || !self.further_approvals.is_empty()
            || self.earlier_hold.is_some()
            // A token is reversed only on record.
            || self.standing.released.as_ref().is_some_and(|released| !released.restored.is_empty())
    }

    /// Returns whether a repeat is answered from the store. Nobody can ask for an unnamed call again, and if it only reads, a node that
    /// repeats it after a failover may run it twice.
    pub(crate) fn keeps_outcome(&self) -> bool {
        let request = &self.validated.admitted.request;
        !request.unnamed
            || request.mcp.as_ref().is_some_and(|mcp| mcp.task)
            || self.validated.contract.contract().effects() != Effects::ReadOnly
            || self.needs_intent()
    }

    /// Makes the intent durable: after a crash this row says that the call may have run. Returns the answer of an earlier
    /// attempt instead, if there is one.
    pub(crate) async fn intend(
        &mut self,
        calls: &Calls,
        running: &aesp_session::Running,
        dispatch: DispatchId,
    ) -> Result<Option<Reply>, Error> {
        let hold = self.reservation.as_mut().map(|reservation| reservation.hold());
        let row = OutcomeRow { dispatch: Some(dispatch), ..self.open_row(calls) };
        let event = calls.event(self, EventType::ToolInvocation, actions::TOOL_INTENT, Outcome::Success);
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let belongs = DispatchRow { tenant, session, invocation: row.invocation.clone(), runtime: None };
        let may_repeat = self.validated.contract.contract().effects() != Effects::NonIdempotent;
        let fence = running.fence();
        let memory = running.memory();
        let row = Arc::new(row);
        let approved = self.approvals();
        let earlier_hold = self.earlier_hold.clone();
        let may_be_committed = Arc::new(AtomicBool::new(false));
        let written = Arc::clone(&may_be_committed);
        let recorded = calls
            .recorder()
            .record_for(tenant, move |tx| {
                let row = Arc::clone(&row);
                let belongs = belongs.clone();
                let event = event.clone();
                let approved = approved.clone();
                let memory = memory.clone();
                let hold = hold.clone();
                let earlier_hold = earlier_hold.clone();
                let written = Arc::clone(&written);
                Box::pin(async move {
                    let cut_off = match (&approved[..], &hold) {
                        ([], None) if earlier_hold.is_none() => None,
                        _ => aesp_session::read_outcome(tx, tenant, session, &row.invocation).await?,
                    };
                    let intent = aesp_session::write_intent(tx, fence, tenant, session, &row, may_repeat);
                    let past = remember(tx, tenant, session, memory.as_ref());
                    // Together, so that the keys of both tenants come in one round.
                    let (earlier, keys, past) = join3(intent, tx.tenant_keys(TenantId::PLATFORM), past).await;
                    keys?;
                    past?;
                    if let Some(earlier) = earlier? {
                        return Ok((Some(earlier), Vec::new()));
                    }
                    for approved in approved {
                        approved.take(tx, tenant, cut_off.is_some(), row.written_at).await?;
                    }
                    release_earlier(tx, cut_off.and_then(|row| row.held), earlier_hold.as_deref()).await?;
                    post(tx, hold.as_ref()).await?;
                    tx.put(TenantId::PLATFORM, &dispatch, &belongs).await?;
                    written.store(true, Ordering::Release);
                    Ok::<_, Error>((None, vec![event]))
                })
            })
            .await;
        if recorded.is_err() && may_be_committed.load(Ordering::Acquire) {
            self.withdraw_later(calls, dispatch);
        }
        match recorded? {
            None => {
                self.reservation.iter_mut().for_each(|reservation| reservation.mark_held());
                Ok(None)
            }
            // Only what may not be repeated stands in the way of an intent.
            Some(row) => match self.settle(calls, row).await? {
                Some(reply) => Ok(Some(reply)),
                None => Err(Error::internal("an unresolved outcome blocked the intent")),
            },
        }
    }

    /// Names another attempt in the intent; the one before was refused before it ran.
    pub(crate) async fn replace_intent(
        &self,
        calls: &Calls,
        fence: Fence,
        before: DispatchId,
        dispatch: DispatchId,
    ) -> Result<(), Error> {
        let row = OutcomeRow { dispatch: Some(dispatch), ..self.open_row(calls) };
        let event = calls.event(self, EventType::ToolInvocation, actions::TOOL_INTENT, Outcome::Success);
        let admitted = &self.validated.admitted;
        let tenant = admitted.caller.tenant();
        let session = admitted.session.id;
        let belongs = DispatchRow { tenant, session, invocation: row.invocation.clone(), runtime: None };
        let row = Arc::new(row);
        let settled = calls
            .recorder()
            .record_for(tenant, move |tx| {
                let row = Arc::clone(&row);
                let belongs = belongs.clone();
                let event = event.clone();
                Box::pin(async move {
                    if aesp_session::write_intent(tx, fence, tenant, session, &row, true).await?.is_some() {
                        return Ok((true, Vec::new()));
                    }
                    tx.delete::<DispatchRow>(TenantId::PLATFORM, &before).await?;
                    tx.put(TenantId::PLATFORM, &dispatch, &belongs).await?;
                    Ok::<_, Error>((false, vec![event]))
                })
            })
            .await?;
        if settled {
            return Err(Error::new(ErrorCode::StateConflict, "the call was settled meanwhile"));
        }
        Ok(())
    }

    /// Starts the row of this call while it has no outcome.
    pub(crate) fn open_row(&self, calls: &Calls) -> OutcomeRow {
        OutcomeRow {
            held: self.reservation.as_ref().map(|reservation| reservation.stored()),
            called_by: Some(Box::new(self.validated.admitted.called_by())),
            ..self.row(calls)
        }
    }

    /// Starts the row of this call.
    pub(crate) fn row(&self, calls: &Calls) -> OutcomeRow {
        let contract = self.validated.contract.contract();
        let admitted = &self.validated.admitted;
        let data = admitted.protection.as_ref().map(|protection| &protection.data);
        OutcomeRow {
            invocation: admitted.request.invocation.as_str().to_owned(),
            tool: contract.name().to_owned(),
            version: contract.version().to_string(),
            arguments_digest: self.validated.digest,
            state: OutcomeState::Intended,
            cause: None,
            dispatch: None,
            permitted_until: None,
            subjects: data.map(|data| data.named.clone()).unwrap_or_default(),
            tokens: data.map(|data| data.restored_tokens()).unwrap_or_default(),
            held: None,
            called_by: None,
            written_at: calls.access().clock.now(),
            keep_until: admitted.session.outcomes_kept_until(),
        }
    }
}
