use std::sync::Arc;

use aesp_catalog::{Contract, Effects, Risk};
use aesp_proto::{Error, ErrorCode};
use aesp_session::{Begin, NewCall, OutcomeRow, OutcomeState};

use crate::{
    Calls, Resend,
    admitted::{Admitted, Refusal},
    answers::{answered_otherwise, check_not_closed},
    ending::{Reply, outcome_unknown, replay},
    past::Before,
    permitted::Permitted,
    request::digest,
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
    pub(crate) async fn settle(&self, calls: &Calls, mut row: OutcomeRow) -> Result<Option<Reply>, Error> {
        let admitted = &self.validated.admitted;
        check_not_closed(&row)?;
        if row.arguments_digest != self.validated.digest
            && !Box::pin(self.repeats_earlier_version(calls, &row)).await?
        {
            if self.is_mcp_answer() {
                return Err(answered_otherwise());
            }
            return Err(self.conflict_with(&row));
        }
        calls.unseal(admitted.caller.tenant(), admitted.session.id, &mut row).await?;
        self.reply_of(&row)
    }

    /// Returns whether the row is of this very call, made before its tool was upgraded.
    ///
    /// The new version's permit and masking then release the result, so both versions must protect it alike.
    async fn repeats_earlier_version(&self, calls: &Calls, row: &OutcomeRow) -> Result<bool, Error> {
        let Admitted { request, view, .. } = &self.validated.admitted;
        let new = self.validated.contract.contract();
        let is_open = matches!(row.state, OutcomeState::Intended | OutcomeState::Unknown);
        let would_run_again = is_open && new.effects() != Effects::NonIdempotent;
        if request.version.is_some() || row.tool != new.name() || would_run_again {
            return Ok(false);
        }
        let Some(called) = calls.contract_called(view, row).await? else { return Ok(false) };
        let old = called.contract();
        let protects_alike = old.classification() == new.classification()
            && given_tags(old).eq(given_tags(new))
            && old.required_roles() == new.required_roles()
            && old.result() == new.result();
        let as_old = digest(old, &self.validated.arguments, &request.arguments, &request.inputs);
        Ok(protects_alike && as_old == row.arguments_digest)
    }

    fn conflict_with(&self, row: &OutcomeRow) -> Error {
        let contract = self.validated.contract.contract();
        if row.tool != contract.name() || row.version == contract.version().to_string() {
            let error = Error::new(ErrorCode::StateConflict, "this invocation_id was used with another call");
            return error.remedy("choose a new invocation_id for every call");
        }
        let session = self.validated.admitted.session.id;
        let problem = format!("this invocation_id was used with version {} of the tool", row.version);
        Error::new(ErrorCode::StateConflict, problem).remedy(format!(
            "a new id would run the tool again, so first read that call's outcome: aesp call outcome --session {session} {}",
            row.invocation
        ))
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
    /// repeats it after a failover may run it twice. A legal hold wants its outcome all the same.
    pub(crate) fn keeps_outcome(&self) -> bool {
        let request = &self.validated.admitted.request;
        !request.unnamed
            || self.validated.admitted.view.has_legal_hold
            || request.mcp.as_ref().is_some_and(|mcp| mcp.task)
            || self.validated.contract.contract().effects() != Effects::ReadOnly
            || self.needs_intent()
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
            is_kept_for_hold: false,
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

/// Returns a contract's tags without the fingerprints of its import, which change with any description.
fn given_tags(contract: &Contract) -> impl Iterator<Item = &String> {
    contract.tags().iter().filter(|tag| !tag.starts_with("mcp-tool:") && !tag.starts_with("mcp-shape:"))
}
