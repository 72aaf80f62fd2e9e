//! The stage that makes a call's end durable: it collects the events and each control's rows, and commits them together.

use std::sync::Arc;

use aesp_audit::{
    Event, Receipt,
    fields::{RESULT_BYTES, RUN_MS},
};
use aesp_cost::Ended;
use aesp_privacy::DataRows;
use aesp_proto::{
    Action, Error, EventId, actions,
    v1::{EventType, FunctionResult, Outcome as EventOutcome, ResultStatus},
};
use aesp_session::{Outcome, OutcomeRow, OutcomeState, Payload, Settled};
use bytes::Bytes;
use prost::Message;

use crate::{
    Calls,
    calls::DispatchRow,
    captured,
    commit::{ALREADY_SETTLED, CallCommit, OpenCall, OutcomeChange, Withdrawal},
    decided,
    dispatched::Running,
    ending::{Ending, Reply, Unmasked, cause_of_unknown, host_failure},
    paused::is_question,
    permitted::Permitted,
    price::Bill,
    timings::Timing,
};

/// Why a call's end isn't durable. The caller gets no result, and the Runtime no acknowledgement.
pub(crate) struct Unrecorded(pub(crate) Error);

/// What a call's personal data add to its commit.
#[derive(Default)]
struct DataChange {
    rows: Option<DataRows>,
    /// The result as its outcome row keeps it.
    sealed: Option<Payload>,
    /// One for each subject whom the call named, and one for captured content.
    events: Vec<Event>,
}

impl Running<'_> {
    /// Makes the end durable, and returns what the caller may then hear. `masked` is the answer as the caller may see it, if the call is
    /// scanned.
    pub(crate) async fn record(
        mut self,
        mut ending: Ending,
        masked: Option<FunctionResult>,
    ) -> Result<Result<Reply, Error>, Unrecorded> {
        if matches!(ending, Ending::Unknown(_)) {
            self.note_timing();
        }
        let event = self.closing_event(&ending);
        let event_id = event.id;
        if let Ending::Answered(result) = &mut ending {
            // Nothing checks what a Runtime writes there, and no name would pass for a failure that the Host found.
            self.permitted.validated.contract.contract().name().clone_into(&mut result.name);
        }
        let receipt = match self.commit_end(&ending, event).await {
            Ok(receipt) => receipt,
            Err(error) => {
                self.note_timing();
                self.record_later(ending);
                return Err(Unrecorded(error));
            }
        };
        self.track_question(&ending);
        self.cancel_lost_attempts(&ending);
        Ok(match ending {
            Ending::Answered(result) => Ok(self.reply(result, masked, event_id, receipt)),
            Ending::Refused(error) | Ending::Failed(error) | Ending::Unknown(error) => Err(error),
        })
    }

    /// Notes when the tool ran, for whatever settles the open intent.
    fn note_timing(&self) {
        if let Some(dispatch) = self.intended
            && let Some(dispatched) = self.dispatched_at
        {
            let answered = self.answered_at.is_some().then(|| dispatched.plus(self.used.time));
            self.calls.timings().note(dispatch, Timing { dispatched: Some(dispatched), answered });
        }
    }

    /// Keeps trying to settle an open intent by its result. A Runtime that stays connected doesn't deliver that again.
    /// The intent of a refused call that was never sent is withdrawn.
    fn record_later(&mut self, ending: Ending) {
        if matches!(ending, Ending::Refused(_)) && !self.sent {
            for dispatch in self.intended.into_iter().chain(self.unconfirmed) {
                self.permitted.withdraw_later(self.calls, dispatch);
            }
        }
        if let Ending::Answered(result) = ending
            && let Some(dispatch) = self.intended
            && let Some(identity) = self.runtime()
        {
            let reported = std::mem::take(&mut self.used.reported);
            self.calls.settle_later(identity, dispatch, result, reported);
        }
    }

    fn closing_event(&self, ending: &Ending) -> Event {
        let admitted = &self.permitted.validated.admitted;
        let mut event = self.calls.plain_event(
            self.permitted,
            EventType::ToolInvocation,
            actions::TOOL_INVOKE,
            ending.outcome(),
        );
        event.details.reason = ending.reason();
        event.details.fields.push(("duration_ms".into(), admitted.started.elapsed().as_millis().to_string()));
        event.details.fields.push((RUN_MS.into(), self.used.time.as_millis().to_string()));
        event.details.fields.push(("attempts".into(), self.attempts.to_string()));
        if self.streamed.count() > 0 {
            event.details.fields.push(("chunks".into(), self.streamed.count().to_string()));
            captured::stream(&mut event, admitted, self.streamed.beginning());
        }
        let mut content = Bytes::new();
        if let Ending::Answered(result) = ending {
            captured::result(&mut event, admitted, &result.content_json);
            event.details.fields.push((RESULT_BYTES.into(), self.used.result_bytes.to_string()));
            event.details.fields.extend(self.runtime().map(|identity| ("runtime".into(), identity)));
            if is_question(result) {
                event.details.fields.push(("input_required".into(), "true".into()));
            }
            content = result.content_json.clone();
        }
        event.details.result = self.streamed.recorded(content);
        event
    }

    /// Commits the call's events with the rows of every control.
    async fn commit_end(&mut self, ending: &Ending, mut event: Event) -> Result<Option<Receipt>, Error> {
        let mut news = None;
        if let Ending::Answered(result) = ending
            && let Some(inspection) = &self.permitted.validated.admitted.inspection
        {
            news = Box::pin(inspection.learn_result(result, event.id)).await;
        }
        let data = if self.permitted.validated.admitted.protection.is_some() {
            Box::pin(self.data_change(ending, &mut event)).await?
        } else {
            DataChange::default()
        };
        let is_refused = matches!(ending, Ending::Refused(_));
        if let Some(memory) = &self.memory
            && is_refused
            && !self.sent
        {
            Box::pin(memory.take_back()).await;
            if self.intended.is_none() {
                self.memory = None;
            }
        }
        let is_withdrawn = is_refused && self.intended.is_some();
        let uncharged = is_withdrawn.then(|| [&data.events[..], std::slice::from_ref(&event)].concat());
        let bill = self.bill(ending, &mut event);
        // A reservation that no intent has stored goes back in memory.
        let changes_budgets = !is_refused || is_withdrawn || bill.is_charged();
        let admitted = &self.permitted.validated.admitted;
        let commit = Arc::new(CallCommit {
            tenant: admitted.caller.tenant(),
            session: admitted.session.id,
            fence: self.fence,
            outcome: self.outcome_change(ending, data.sealed, event.id),
            intent: self.intended,
            memory: self.memory.clone(),
            news,
            posting: if changes_budgets { bill.posting.clone() } else { None },
            data: data.rows,
        });
        let mut events = data.events;
        events.reserve_exact(1);
        events.push(event);
        match (self.calls.commit(&commit, events).await, uncharged) {
            (Ok(receipt), _) => {
                bill.mark_committed(self.calls);
                Ok(receipt)
            }
            (Err(error), Some(events)) if error.told(ALREADY_SETTLED).is_some() => {
                let commit = Arc::new(CallCommit { posting: None, ..CallCommit::clone(&commit) });
                Box::pin(self.calls.commit(&commit, events)).await
            }
            (Err(error), _) => Err(error),
        }
    }

    /// Adds the findings to the event, and returns what else the call's personal data leave behind.
    async fn data_change(&mut self, ending: &Ending, event: &mut Event) -> Result<DataChange, Error> {
        let keeps_outcome = self.permitted.keeps_outcome();
        let validated = &mut self.permitted.validated;
        let Some(protection) = &mut validated.admitted.protection else { return Ok(DataChange::default()) };
        let content = protection.annotate(event);
        self.calls.privacy().count(&protection.data, protection.enforced);
        let contract = validated.contract.contract();
        if !self.sent {
            self.calls.record_unsent_content(protection, event, content, contract).await?;
            return Ok(DataChange::default());
        }
        let events = protection.subject_events(event, content, contract, &self.calls.access().entropy);
        if let Ending::Answered(result) = ending
            && keeps_outcome
        {
            let invocation = validated.admitted.request.invocation.as_str();
            let sealed = self.calls.sealed(protection, event, invocation, result).await?;
            return Ok(DataChange { rows: Some(sealed.rows), sealed: Some(sealed.payload), events });
        }
        let prepared =
            self.calls.privacy().prepare(&mut protection.data, event, protection.enforced, None).await?;
        Ok(DataChange { rows: Some(prepared.rows), sealed: None, events })
    }

    /// Settles the call's reservation, and writes the charge into its event.
    fn bill(&mut self, ending: &Ending, event: &mut Event) -> Bill {
        self.used.is_cut_short = self.streamed.count() > 0 && !matches!(ending, Ending::Answered(_));
        if let Ending::Unknown(_) = ending {
            // It keeps its reservation until it is settled.
            if let Some(reservation) = &mut self.permitted.reservation {
                reservation.postpone(&self.used);
            }
            return Bill::default();
        }
        Bill::of(self.permitted.reservation.take(), charged_as(ending, self.sent), &self.used, event)
    }

    fn outcome_change(&self, ending: &Ending, sealed: Option<Payload>, event: EventId) -> OutcomeChange {
        let record = |settled, payload| {
            let state = OutcomeState::Recorded(Outcome { settled, payload, event: Some(event) });
            let row = OutcomeRow { state, dispatch: Some(self.dispatch), ..self.permitted.row(self.calls) };
            OutcomeChange::Record(Box::new(row))
        };
        match ending {
            Ending::Answered(_) | Ending::Failed(_) if !self.permitted.keeps_outcome() => {
                OutcomeChange::NotKept
            }
            Ending::Answered(result) => {
                let settled = if result.error.is_none() { Settled::Succeeded } else { Settled::Failed };
                record(settled, sealed.unwrap_or_else(|| Payload::of(result.encode_to_vec().into())))
            }
            Ending::Failed(error) => {
                record(Settled::Failed, Payload::of(host_failure(error).encode_to_vec().into()))
            }
            Ending::Unknown(error) => OutcomeChange::Unknown(Box::new(self.open_call(error))),
            Ending::Refused(_) if self.intended.is_some() => OutcomeChange::Withdraw(self.withdrawal()),
            Ending::Refused(_) => OutcomeChange::Refused,
        }
    }

    fn open_call(&self, error: &Error) -> OpenCall {
        let admitted = &self.permitted.validated.admitted;
        let mut row = self.permitted.open_row(self.calls);
        row.state = OutcomeState::Unknown;
        row.cause = Some(cause_of_unknown(error).to_owned());
        row.dispatch = Some(self.dispatch);
        if row.held.is_some() {
            // A late result's time is charged from then.
            row.written_at = self.dispatched_at.unwrap_or(admitted.at);
        }
        let belongs = DispatchRow {
            tenant: admitted.caller.tenant(),
            session: admitted.session.id,
            invocation: row.invocation.clone(),
            runtime: self.runtime(),
        };
        OpenCall { row, dispatch: self.dispatch, belongs }
    }

    fn withdrawal(&self) -> Withdrawal {
        // A call that a Runtime may have started has used its approvals.
        let unused = if self.sent { Vec::new() } else { self.permitted.approvals() };
        Withdrawal {
            invocation: self.permitted.validated.admitted.request.invocation.as_str().to_owned(),
            unused_approvals: unused.iter().map(|approved| approved.id).collect(),
            at: self.calls.access().clock.now(),
        }
    }

    /// Returns the identity of the Runtime that had the last attempt.
    fn runtime(&self) -> Option<String> {
        Some(self.holder.as_ref()?.identity()?.to_string())
    }

    fn reply(
        &mut self,
        mut result: FunctionResult,
        masked: Option<FunctionResult>,
        event: EventId,
        receipt: Option<Receipt>,
    ) -> Reply {
        let unmasked = masked.map(|masked| {
            let masked = FunctionResult { name: result.name.clone(), ..masked };
            let view = Arc::clone(&self.permitted.validated.admitted.view);
            Box::new(Unmasked { result: std::mem::replace(&mut result, masked), view })
        });
        let last = self.streamed.take_last();
        Reply { result, event, replayed: false, receipt, last, unmasked, right: None, continuation: None }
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

impl Calls {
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
        if let Some(token) = &permitted.token {
            event.details.fields.push(("connection".into(), token.connection.to_string()));
        }
        if validated.contract.is_development() {
            event.details.fields.push(("development".into(), "true".into()));
        }
        event
    }
}
