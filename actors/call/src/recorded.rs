use std::sync::Arc;

use aesp_audit::{Event, Receipt, fields::RESULT_BYTES};
use aesp_cluster::Fence;
use aesp_cost::{Ended, Posting};
use aesp_proto::{
    Action, DispatchId, Error, ErrorCode, SessionId, TenantId, actions,
    v1::{EventType, FunctionResult, Outcome as EventOutcome, ResultStatus},
};
use aesp_session::{Memory, Outcome, OutcomeRow, OutcomeState, Payload, Settled, remember};
use bytes::Bytes;
use futures::future::{join, join3};
use prost::Message;

use crate::{
    Calls,
    calls::DispatchRow,
    captured, decided,
    dispatched::Running,
    ending::{Ending, Reply, host_failure},
    permitted::Permitted,
    price::{Bill, post},
};

impl Running<'_> {
    /// Makes the end durable: the audit event, and what a repeat is answered with, in one transaction. Only then may the
    /// caller hear of it. `masked` is the answer as the caller may see it, if the call is scanned.
    pub(crate) async fn record(self, ending: Ending, masked: Option<FunctionResult>) -> Result<Reply, Error> {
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
            used,
            ..
        } = self;
        let mut event =
            calls.plain_event(permitted, EventType::ToolInvocation, actions::TOOL_INVOKE, ending.outcome());
        event.details.reason = ending.reason();
        let admitted = &permitted.validated.admitted;
        let took = admitted.started.elapsed().as_millis();
        event.details.fields.push(("duration_ms".into(), took.to_string()));
        event.details.fields.push(("attempts".into(), attempts.to_string()));
        if streamed.count() > 0 {
            event.details.fields.push(("chunks".into(), streamed.count().to_string()));
            captured::stream(&mut event, admitted, streamed.beginning());
        }
        let mut learned = None;
        if let Ending::Answered(result) = &ending {
            captured::result(&mut event, admitted, &result.content_json);
            event.details.fields.push((RESULT_BYTES.into(), used.result_bytes.to_string()));
            let runtime = holder.as_ref().and_then(|holder| holder.identity());
            event.details.fields.extend(runtime.map(|identity| ("runtime".into(), identity.to_string())));
            learned = admitted.inspection.as_ref().and_then(|inspection| {
                Some((inspection.provenance.clone()?, inspection.learn(result, Some(event.id))))
            });
        }
        let (tenant, session) = (admitted.caller.tenant(), admitted.session.id);
        let id = event.id;
        event.details.result = streamed.recorded(match &ending {
            Ending::Answered(result) => result.content_json.clone(),
            _ => Bytes::new(),
        });
        if let Some(protection) = &admitted.protection {
            let content = protection.annotate(&mut event);
            calls.privacy().count(&protection.data, protection.enforced);
            if sent {
                let (contract, entropy) = (permitted.validated.contract.contract(), &calls.access().entropy);
                Box::pin(
                    calls.recorder().append(protection.subject_events(&event, &content, contract, entropy)),
                )
                .await?;
            }
        }
        if let (Ending::Refused(_), false, Some(memory)) = (&ending, sent, &memory) {
            Box::pin(memory.take_back()).await;
        }
        let (uncharged, ended) =
            (matches!(ending, Ending::Refused(_)).then(|| event.clone()), charged_as(&ending, sent));
        // A call of unknown outcome keeps its reservation until it is settled.
        let reservation = permitted.reservation.take_if(|_| !matches!(ending, Ending::Unknown(_)));
        let (bill, admitted) =
            (Bill::of(reservation, ended, &used, &mut event), &permitted.validated.admitted);
        let (posting, keeps) = (bill.posting.clone(), intended.is_some() || permitted.keeps_outcome());
        match ending {
            Ending::Answered(mut result) => {
                // Nothing checks what a Runtime writes there, and no name would pass for a failure that the Host found.
                permitted.validated.contract.contract().name().clone_into(&mut result.name);
                let settled = if result.error.is_none() { Settled::Succeeded } else { Settled::Failed };
                let row = if keeps {
                    let admitted = &mut permitted.validated.admitted;
                    let invocation = admitted.request.invocation.as_str();
                    let payload = match &mut admitted.protection {
                        Some(protection) => {
                            Box::pin(calls.sealed(protection, &event, invocation, &result)).await?
                        }
                        None => Payload::of(result.encode_to_vec().into()),
                    };
                    Some(answer_row(
                        calls,
                        permitted,
                        dispatch,
                        Outcome { settled, payload, event: Some(id) },
                    ))
                } else {
                    None
                };
                let (under, events) = ((fence, memory, posting), vec![event]);
                let receipt = calls.write(under, (tenant, session), row, events, intended).await?;
                bill.mark_committed(calls);
                if let Some((provenance, version)) = learned {
                    provenance.mark_stored(version);
                }
                let last = streamed.take_last();
                let unmasked = masked.map(|masked| {
                    let masked = FunctionResult { name: result.name.clone(), ..masked };
                    Box::new((
                        std::mem::replace(&mut result, masked),
                        Arc::clone(&permitted.validated.admitted.view),
                    ))
                });
                Ok(Reply { result, event: id, replayed: false, receipt, last, unmasked, right: None })
            }
            Ending::Failed(error) => {
                let payload = Payload::of(host_failure(&error).encode_to_vec().into());
                let outcome = Outcome { settled: Settled::Failed, payload, event: Some(id) };
                let row = keeps.then(|| answer_row(calls, permitted, dispatch, outcome));
                calls.write((fence, memory, posting), (tenant, session), row, vec![event], intended).await?;
                bill.mark_committed(calls);
                Err(error)
            }
            Ending::Unknown(error) => {
                let row = OutcomeRow {
                    state: OutcomeState::Unknown,
                    dispatch: Some(dispatch),
                    ..permitted.open_row(calls)
                };
                // A late result's time is charged from then.
                let row =
                    if row.held.is_some() { OutcomeRow { written_at: admitted.at, ..row } } else { row };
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
                let unused = Vec::from_iter(
                    permitted.approvals().iter().filter(|_| !sent).map(|approved| approved.id),
                );
                let now = calls.access().clock.now();
                let is_open = calls
                    .recorder()
                    .record_for(tenant, move |tx| {
                        let (invocation, event, uncharged) =
                            (invocation.clone(), event.clone(), uncharged.clone());
                        let (memory, posting, unused) = (memory.clone(), posting.clone(), unused.clone());
                        Box::pin(async move {
                            // Its Runtime may have settled it a moment ago, and with it its cost.
                            let is_open = posting.is_none()
                                || aesp_session::read_outcome(tx, tenant, session, &invocation)
                                    .await?
                                    .is_some_and(|row| row.held.is_some());
                            post(tx, posting.as_ref().filter(|_| is_open)).await?;
                            let event = uncharged.filter(|_| !is_open).unwrap_or(event);
                            aesp_session::withdraw_intent(tx, fence, tenant, session, &invocation).await?;
                            remember(tx, tenant, session, memory.as_ref()).await?;
                            if let Some(first) = first {
                                tx.delete::<DispatchRow>(TenantId::PLATFORM, &first).await?;
                            }
                            for approval in unused {
                                aesp_governance::give_back(tx, tenant, approval, now).await?;
                            }
                            Ok::<_, Error>((is_open, vec![event]))
                        })
                    })
                    .await?;
                if is_open {
                    bill.mark_committed(calls);
                }
                Err(error)
            }
            Ending::Refused(error) if bill.is_charged() => {
                let memory = memory.filter(|_| sent);
                let recorded = calls.recorder().record_with_receipt(tenant, vec![event], move |tx| {
                    let (memory, posting) = (memory.clone(), posting.clone());
                    Box::pin(async move {
                        fence.check(tx).await?;
                        let (past, posted) =
                            join(remember(tx, tenant, session, memory.as_ref()), post(tx, posting.as_ref()))
                                .await;
                        past?;
                        posted
                    })
                });
                recorded.await?;
                bill.mark_committed(calls);
                Err(error)
            }
            Ending::Refused(error) => {
                calls.append_past(event, fence, memory.as_ref().filter(|_| sent)).await?;
                Err(error)
            }
        }
    }
}

/// Returns as what an end is charged; nothing if the Host failed before the tool could run.
fn charged_as(ending: &Ending, sent: bool) -> Option<Ended> {
    match ending {
        Ending::Answered(result)
            if result.error.is_none() && result.status() == ResultStatus::InputRequired =>
        {
            Some(Ended::Failed)
        }
        _ if ending.outcome() == EventOutcome::Success => Some(Ended::Succeeded),
        _ if sent => Some(Ended::Failed),
        _ => (ending.outcome() == EventOutcome::Denied).then_some(Ended::Refused),
    }
}

fn answer_row(calls: &Calls, permitted: &Permitted, dispatch: DispatchId, outcome: Outcome) -> OutcomeRow {
    OutcomeRow { state: OutcomeState::Recorded(outcome), dispatch: Some(dispatch), ..permitted.row(calls) }
}

impl Calls {
    /// Writes a call's row, if it has one, with its events, under the session's fence. What its intent named is nobody's any more. Returns the receipt
    /// of the last event.
    pub(crate) async fn write(
        &self,
        (fence, memory, posting): (Fence, Option<Memory>, Option<Posting>),
        (tenant, session): (TenantId, SessionId),
        row: Option<OutcomeRow>,
        events: Vec<Event>,
        intended: Option<DispatchId>,
    ) -> Result<Option<Receipt>, Error> {
        let row = row.map(Arc::new);
        let recorded = self
            .recorder()
            .record_with_receipt(tenant, events, move |tx| {
                let (row, memory, posting) = (row.clone(), memory.clone(), posting.clone());
                Box::pin(async move {
                    let written = async {
                        if let Some(row) = &row {
                            return aesp_session::write_first_outcome(tx, fence, tenant, session, row).await;
                        }
                        // Together, so that the fence and the event's keys come in one round.
                        let (fenced, keys) = join(fence.check(tx), tx.tenant_keys(tenant)).await;
                        fenced?;
                        keys?;
                        Ok(true)
                    };
                    let past = remember(tx, tenant, session, memory.as_ref());
                    let (written, past, posted) = join3(written, past, post(tx, posting.as_ref())).await;
                    past?;
                    if !written? {
                        return Err(Error::new(
                            ErrorCode::ServiceUnavailable,
                            "another attempt of the call ended first",
                        )
                        .remedy("call again with the same invocation_id for its answer"));
                    }
                    posted?;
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
        let mut event = self.plain_event(permitted, kind, action, outcome);
        if let Some(protection) = &permitted.validated.admitted.protection {
            protection.annotate(&mut event);
        }
        event
    }

    /// As [`Calls::event`], for a record that the call's protection has yet to annotate.
    pub(crate) fn plain_event(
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
