use std::sync::Arc;

use aesp_audit::{Event, Receipt};
use aesp_cluster::Fence;
use aesp_proto::{
    Action, DispatchId, Error, ErrorCode, EventId, SessionId, TenantId, actions,
    v1::{EventType, FunctionResult, Outcome as EventOutcome},
};
use aesp_session::{Memory, Outcome, OutcomeRow, OutcomeState, Payload, Settled, remember};
use bytes::Bytes;
use futures::future::join;
use prost::Message;

use crate::{
    Calls,
    calls::DispatchRow,
    captured, decided,
    dispatched::Running,
    ending::{Ending, Reply, host_failure},
    permitted::Permitted,
};

impl Running<'_> {
    /// Makes the end durable: the audit event, and what a repeat is answered with, in one transaction. Only then may the
    /// caller hear of it.
    pub(crate) async fn record(self, ending: Ending) -> Result<Reply, Error> {
        let Running {
            calls,
            permitted,
            fence,
            memory,
            dispatch,
            attempts,
            mut streamed,
            intended,
            holder,
            sent,
            ..
        } = self;
        let mut event =
            calls.event(permitted, EventType::ToolInvocation, actions::TOOL_INVOKE, ending.outcome());
        event.details.reason = ending.reason();
        let admitted = &permitted.validated.admitted;
        let took = admitted.started.elapsed().as_millis();
        event.details.fields.push(("duration_ms".into(), took.to_string()));
        event.details.fields.push(("attempts".into(), attempts.to_string()));
        if streamed.count() > 0 {
            event.details.fields.push(("chunks".into(), streamed.count().to_string()));
            captured::stream(&mut event, admitted.capture(), streamed.beginning());
        }
        if let Ending::Answered(result) = &ending {
            captured::result(&mut event, admitted.capture(), &result.content_json);
        }
        let (tenant, session) = (admitted.caller.tenant(), admitted.session.id);
        let id = event.id;
        event.details.result = streamed.recorded(match &ending {
            Ending::Answered(result) => result.content_json.clone(),
            _ => Bytes::new(),
        });
        if let (Ending::Refused(_), false, Some(memory)) = (&ending, sent, &memory) {
            Box::pin(memory.take_back()).await;
        }
        match ending {
            Ending::Answered(mut result) => {
                // Nothing checks what a Runtime writes there, and no name would pass for a failure that the Host found.
                permitted.validated.contract.contract().name().clone_into(&mut result.name);
                let settled = if result.error.is_none() { Settled::Succeeded } else { Settled::Failed };
                let row = answer_row(calls, permitted, dispatch, id, settled, &result);
                let (under, events) = ((fence, memory), vec![event]);
                let receipt = calls.write(under, (tenant, session), row, events, intended).await?;
                let last = streamed.take_last();
                Ok(Reply { result, event: id, replayed: false, receipt, last, right: None })
            }
            Ending::Failed(error) => {
                let row = answer_row(calls, permitted, dispatch, id, Settled::Failed, &host_failure(&error));
                calls.write((fence, memory), (tenant, session), row, vec![event], intended).await?;
                Err(error)
            }
            Ending::Unknown(error) => {
                let row = OutcomeRow {
                    state: OutcomeState::Unknown,
                    dispatch: Some(dispatch),
                    ..permitted.row(calls)
                };
                let belongs = DispatchRow {
                    tenant,
                    session,
                    invocation: row.invocation.clone(),
                    runtime: holder.and_then(|holder| holder.identity()).map(|identity| identity.to_string()),
                };
                let row = Arc::new(row);
                calls
                    .recorder()
                    .record_for(tenant, move |tx| {
                        let (row, belongs, event) = (Arc::clone(&row), belongs.clone(), event.clone());
                        let memory = memory.clone();
                        Box::pin(async move {
                            // Its Runtime may have settled it a moment ago, and forgets what was acknowledged.
                            let is_open =
                                aesp_session::write_first_outcome(tx, fence, tenant, session, &row).await?;
                            remember(tx, tenant, session, memory.as_ref()).await?;
                            if let Some(first) = intended.filter(|first| *first != dispatch) {
                                tx.delete::<DispatchRow>(TenantId::PLATFORM, &first).await?;
                            }
                            // Only the Runtime that had the call may settle it.
                            if is_open {
                                tx.put(TenantId::PLATFORM, &dispatch, &belongs).await?;
                            }
                            Ok::<_, Error>(((), vec![event]))
                        })
                    })
                    .await?;
                Err(error)
            }
            Ending::Refused(error) if intended.is_some() => {
                // It had no effect: the intent must not stand for a call that may have run.
                let invocation = admitted.request.invocation.as_str().to_owned();
                let first = intended;
                // Of what a Runtime may have started the approval is used.
                let unused =
                    permitted.validated.approved.as_ref().filter(|_| !sent).map(|approved| approved.id);
                let now = calls.access().clock.now();
                calls
                    .recorder()
                    .record_for(tenant, move |tx| {
                        let (invocation, event) = (invocation.clone(), event.clone());
                        let memory = memory.clone();
                        Box::pin(async move {
                            aesp_session::withdraw_intent(tx, fence, tenant, session, &invocation).await?;
                            remember(tx, tenant, session, memory.as_ref()).await?;
                            if let Some(first) = first {
                                tx.delete::<DispatchRow>(TenantId::PLATFORM, &first).await?;
                            }
                            if let Some(approval) = unused {
                                aesp_governance::give_back(tx, tenant, approval, now).await?;
                            }
                            Ok::<_, Error>(((), vec![event]))
                        })
                    })
                    .await?;
                Err(error)
            }
            Ending::Refused(error) => {
                calls.append_past(event, fence, memory.as_ref().filter(|_| sent)).await?;
                Err(error)
            }
        }
    }
}

fn answer_row(
    calls: &Calls,
    permitted: &Permitted,
    dispatch: DispatchId,
    event: EventId,
    settled: Settled,
    result: &FunctionResult,
) -> OutcomeRow {
    let payload = Payload::of(Bytes::from(result.encode_to_vec()));
    OutcomeRow {
        state: OutcomeState::Recorded(Outcome { settled, payload, event: Some(event) }),
        dispatch: Some(dispatch),
        ..permitted.row(calls)
    }
}

impl Calls {
    /// Writes a call's row with its events, under the session's fence. What its intent named is nobody's any more. Returns the receipt
    /// of the last event.
    pub(crate) async fn write(
        &self,
        (fence, memory): (Fence, Option<Memory>),
        (tenant, session): (TenantId, SessionId),
        row: OutcomeRow,
        events: Vec<Event>,
        intended: Option<DispatchId>,
    ) -> Result<Option<Receipt>, Error> {
        let row = Arc::new(row);
        let recorded = self
            .recorder()
            .record_with_receipt(tenant, events, move |tx| {
                let (row, memory) = (Arc::clone(&row), memory.clone());
                Box::pin(async move {
                    let written = aesp_session::write_first_outcome(tx, fence, tenant, session, &row);
                    let (written, past) = join(written, remember(tx, tenant, session, memory.as_ref())).await;
                    past?;
                    if !written? {
                        return Err(Error::new(
                            ErrorCode::ServiceUnavailable,
                            "another attempt of the call ended first",
                        )
                        .remedy("call again with the same invocation_id for its answer"));
                    }
                    if let Some(intended) = intended {
                        tx.delete::<DispatchRow>(TenantId::PLATFORM, &intended).await?;
                    }
                    Ok::<_, Error>(())
                })
            })
            .await;
        Ok(recorded?.1)
    }

    /// Starts the record of a call.
    pub(crate) fn event(
        &self,
        permitted: &Permitted,
        kind: EventType,
        action: Action,
        outcome: EventOutcome,
    ) -> Event {
        let validated = &permitted.validated;
        let mut event = self.event_of(&validated.admitted, kind, action, outcome);
        let contract = validated.contract.contract();
        decided::by_permit(&mut event, &permitted.permit);
        decided::on_arguments(&mut event, contract, &permitted.standing.visible);
        event.details.resource = format!("tool:{}@{}", contract.name(), contract.version());
        captured::classify(&mut event, contract);
        captured::arguments(&mut event, &validated.admitted);
        if validated.contract.is_development() {
            event.details.fields.push(("development".into(), "true".into()));
        }
        event
    }
}
