use std::sync::Arc;

use aesp_audit::{Event, Receipt};
use aesp_catalog::{Compiled, get_contract};
use aesp_cost::Used;
use aesp_proto::{
    Error, ErrorCode, SessionId,
    v1::{
        EventType, FunctionResult, Invocation, InvocationStatus, Outcome as EventOutcome, ResultStatus,
        ToolError,
    },
};
use aesp_session::{Outcome, OutcomeRow, OutcomeState, Payload, Settled};
use bytes::Bytes;
use prost::Message;

use crate::{
    Caller, Calls, View,
    access::Granted,
    admitted::session_invalid,
    attributed::name_toolset,
    disclosure::{Disclosure, masking_changed},
    price::{Bill, is_same_attempt, post},
};

impl Calls {
    /// Returns what is known of a call, masked for the reader. `event` is the record of this read, and gets the findings.
    ///
    /// # Errors
    /// `NOT_FOUND`; `POLICY_VIOLATION` if the reader may not have the result's data; the store's.
    pub async fn outcome(
        &self,
        caller: &Caller,
        session: SessionId,
        invocation: &str,
        event: &mut Event,
    ) -> Result<Invocation, Error> {
        let tenant = caller.tenant();
        let mut row = self.recorded_outcome(tenant, session, invocation).await?.ok_or_else(not_recorded)?;
        self.check_outcome_offered(caller, &row.tool, &row.version).await?;
        let known = self.unseal(tenant, session, &mut row).await?;
        let mut described = Box::pin(self.describe_now(tenant, session, &row)).await;
        let view = self.views().get(tenant).await?;
        let contract = Box::pin(self.contract_called(&view, &row)).await?;
        let contract = contract.as_deref();
        if let Some(compiled) = contract
            && self.missing_basis(tenant, compiled.contract(), &row.subjects).await?.is_some()
        {
            described.result = None;
        }
        if let Some(result) = described.result.as_mut()
            && view.masks()
        {
            let who = Disclosure {
                calls: self,
                view: &view,
                caller,
                behalf: None,
                session,
                tool: &row.tool,
                contract,
            };
            *result = Box::pin(self.masked_again(who, &row.subjects, known, result, event)).await?;
            // INVARIANT R1: a model may have taken its time.
            if !(Disclosure { view: &*self.views().get(tenant).await?, ..who }).accepts_masking_of(&view) {
                return Err(masking_changed());
            }
        }
        Ok(described)
    }

    /// Returns the contract of a recorded call. A retired one still classifies its results, and says what consent they need.
    pub(crate) async fn contract_called(
        &self,
        view: &View,
        row: &OutcomeRow,
    ) -> Result<Option<Arc<Compiled>>, Error> {
        if let Some(compiled) = view.catalog.find(&row.tool, Some(&row.version)) {
            return Ok(Some(Arc::clone(compiled)));
        }
        let tenant = view.tenant.id();
        let version = Some(row.version.as_str());
        let read = self.store().run_borrowing(|tx| Box::pin(get_contract(tx, tenant, &row.tool, version)));
        match read.await {
            Ok((_, stored)) => Ok(Some(self.views().compiler().compile(&stored.contract())?)),
            Err(aesp_catalog::Error::NotFound) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Refuses the outcome of a tool that the caller's toolset doesn't offer, as if there were none.
    ///
    /// # Errors
    /// `NOT_FOUND`; those of the view.
    pub async fn check_outcome_offered(
        &self,
        caller: &Caller,
        tool: &str,
        version: &str,
    ) -> Result<(), Error> {
        let view = self.views().get(caller.tenant()).await?;
        let Some(offer) = view.offer_to(caller)? else { return Ok(()) };
        let is_offered = match view.catalog.find(tool, Some(version)) {
            Some(compiled) => offer.has(compiled),
            None => offer.find(tool).is_some(),
        };
        if is_offered { Ok(()) } else { Err(not_recorded()) }
    }

    /// Settles a call whose outcome is unknown, as an operator says.
    ///
    /// # Errors
    /// `STATE_CONFLICT` if it has an outcome; `INVALID_REQUEST`; the store's.
    pub async fn resolve(
        &self,
        granted: &Granted,
        session: SessionId,
        invocation: &str,
        status: InvocationStatus,
        justification: &str,
    ) -> Result<Invocation, Error> {
        let settled = match status {
            InvocationStatus::InvocationSucceeded => Settled::Succeeded,
            InvocationStatus::InvocationFailed => Settled::Failed,
            InvocationStatus::InvocationCancelled => Settled::Cancelled,
            _ => return Err(Error::invalid("status must be INVOCATION_SUCCEEDED, _FAILED or _CANCELLED")),
        };
        if justification.trim().is_empty() {
            return Err(Error::invalid("justification is missing: the record must say how you know"));
        }
        let tenant = granted.tenant();
        let now = self.access().clock.now();
        let info = self.sessions().find(tenant, session).await?.ok_or_else(session_invalid)?;
        let fence = self.shards().fence(info.id.as_bytes()).map_err(aesp_session::Error::from)?;
        let mut event =
            granted.event(EventType::ToolInvocation, EventOutcome::Success, format!("session:{session}"));
        event.session = Some(session);
        event.details.invocation_id = invocation.to_owned();
        event.details.reason = format!("{}: {justification}", status.as_str_name());
        let outcome = Outcome { settled, payload: operator_payload(settled), event: Some(event.id) };
        let open = self.recorded_outcome(tenant, session, invocation).await?;
        if let Some(row) = &open {
            if Box::pin(self.still_runs(tenant, session, row)).await {
                let remedy = "wait for its end, or have its caller stop it: aesp call cancel";
                return Err(Error::new(ErrorCode::StateConflict, "the call still runs").remedy(remedy));
            }
            event.details.fields.push(("tool".into(), format!("{}@{}", row.tool, row.version)));
            if let Some(called_by) = Box::pin(self.called_by(tenant, session, row)).await? {
                event.details.fields.push(("caller".into(), called_by.principal.to_string()));
                name_toolset(&mut event, &called_by);
            }
        }
        // Nobody knows what it has used beside the call itself.
        let bill = open
            .as_ref()
            .map(|row| Bill::late(self, row, settled, &Used::default(), &mut event))
            .transpose()?
            .unwrap_or_default();
        let invocation = invocation.to_owned();
        let held = open.and_then(|row| row.held);
        let posting = bill.posting.clone();
        let (row, receipt) = self
            .recorder()
            .record_with_receipt(tenant, vec![event], move |tx| {
                let invocation = invocation.clone();
                let outcome = outcome.clone();
                let held = held.clone();
                let posting = posting.clone();
                Box::pin(async move {
                    let row =
                        aesp_session::resolve(tx, fence, tenant, session, &invocation, outcome, now).await?;
                    is_same_attempt(&row, held.as_ref())?;
                    post(tx, posting.as_ref()).await?;
                    Ok::<_, Error>(row)
                })
            })
            .await?;
        bill.mark_committed(self);
        let receipt = receipt.as_ref().map(Receipt::to_wire);
        Ok(Invocation { receipt, ..describe(session, &row) })
    }
}

/// What a repeat hears of a call that an operator settled.
fn operator_payload(settled: Settled) -> Payload {
    let mut result = FunctionResult { name: "resolved".into(), ..FunctionResult::default() };
    if settled == Settled::Succeeded {
        result.set_status(ResultStatus::Success);
        result.content_json = Bytes::from_static(b"null");
    } else {
        result.set_status(ResultStatus::Error);
        let status = if settled == Settled::Cancelled { "cancelled" } else { "failed" };
        let message = format!("an operator settled the call as {status}");
        result.error = Some(ToolError { message, r#type: "RESOLVED".into() });
    }
    Payload::of(Bytes::from(result.encode_to_vec()))
}

pub(crate) fn not_recorded() -> Error {
    Error::new(ErrorCode::NotFound, "no outcome is recorded for this invocation_id")
        .remedy("if you gave the call this id or key, call again with the same one: it still runs, had no effect, or its tool is idempotent \
         and may have run. An MCP call without a key keeps no outcome once it has succeeded, so don't repeat that; \
         an auditor or administrator finds its record: aesp audit search --invocation ID")
}

pub(crate) fn describe(session: SessionId, row: &OutcomeRow) -> Invocation {
    let (status, result) = match &row.state {
        OutcomeState::Intended | OutcomeState::Unknown => (InvocationStatus::InvocationOutcomeUnknown, None),
        OutcomeState::Recorded(outcome) | OutcomeState::Resolved(outcome) => {
            let status = match outcome.settled {
                Settled::Succeeded => InvocationStatus::InvocationSucceeded,
                Settled::Failed => InvocationStatus::InvocationFailed,
                Settled::Cancelled => InvocationStatus::InvocationCancelled,
            };
            (status, outcome.payload.kept().and_then(|kept| FunctionResult::decode(kept.clone()).ok()))
        }
    };
    Invocation {
        session_id: session.to_string(),
        invocation_id: row.invocation.clone(),
        status: status.into(),
        result,
        tool: row.tool.clone(),
        version: row.version.clone(),
        recorded_at_ms: row.written_at.0,
        receipt: None,
    }
}
