//! Ends the calls that a bridge keeps open at an MCP server for an answer that will not come.
//!
//! A server of a revision with sessions asks in the middle of its call. The Host's call ends with the question, whose state is the
//! dispatch id, and the server's stays paused. The node that ran the call watches it for as long as it owns the session.

use std::time::Duration;

use aesp_audit::Event;
use aesp_catalog::Compiled;
use aesp_proto::{
    DispatchId, ErrorCode, SessionId, TenantId, actions,
    v1::{EventType, FunctionResult, Outcome, ResultStatus},
};
use aesp_session::{OutcomeRow, OutcomeState};
use dashmap::DashMap;
use serde::Deserialize;
use tokio::time::{Instant, timeout};
use tracing::{debug, warn};

use crate::{
    Calls, Work,
    dispatched::Running,
    ending::{Ending, replay},
    questions::ANSWER_TIMEOUT,
};

/// How often a paused call's session is checked.
const CHECK_PERIOD: Duration = Duration::from_secs(1);
const CANCELLED: &str = "the call was cancelled while its question was open";

/// The paused calls of this node's sessions, by the dispatch that ended with the question.
#[derive(Debug, Default)]
pub(crate) struct PausedCalls(DashMap<DispatchId, Paused>);

#[derive(Debug)]
struct Paused {
    session: SessionId,
    /// The record of its end, should it get no answer.
    event: Event,
}

impl PausedCalls {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn contains(&self, dispatch: DispatchId) -> bool {
        self.0.contains_key(&dispatch)
    }

    /// Forgets the call that these answers continue. Their seal must have been checked.
    pub(crate) fn resume(&self, inputs: &[u8]) {
        if !inputs.is_empty()
            && let Some(dispatch) = dispatch_in(inputs)
        {
            self.0.remove(&dispatch);
        }
    }

    fn find(&self, session: SessionId, invocation: &str) -> Option<DispatchId> {
        let mut all = self.0.iter();
        let found =
            all.find(|paused| paused.session == session && paused.event.details.invocation_id == invocation);
        found.map(|paused| *paused.key())
    }
}

pub(crate) fn is_question(result: &FunctionResult) -> bool {
    result.status() == ResultStatus::InputRequired && result.error.is_none()
}

/// Returns the dispatch under which a bridge keeps a call paused, if the result is such a question.
fn paused_as(contract: &Compiled, result: &FunctionResult) -> Option<DispatchId> {
    if is_question(result) && contract.imported().is_some() {
        dispatch_in(&result.content_json)
    } else {
        None
    }
}

/// Reads the sealed state of a question, or of its answers, as a dispatch id.
fn dispatch_in(json: &[u8]) -> Option<DispatchId> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Sealed {
        request_state: String,
    }
    let sealed: Sealed = serde_json::from_slice(json).ok()?;
    let (_seal, state) = sealed.request_state.split_once('.')?;
    state.parse().ok()
}

impl Running<'_> {
    /// Watches the call if its recorded end leaves it paused, and ends it at the bridge if the Host has dropped its question.
    #[expect(clippy::disallowed_methods, reason = "one timer, which ends with the question")]
    pub(crate) fn track_question(&self, ending: &Ending) {
        let validated = &self.permitted.validated;
        let tenant = validated.admitted.caller.tenant();
        let session = validated.admitted.session.id;
        let Ending::Answered(result) = ending else {
            let may_ask =
                validated.contract.contract().traits().is_some_and(|traits| !traits.may_ask.is_empty());
            if self.sent && may_ask {
                self.calls.runtimes().abandon_question(tenant, self.dispatch);
            }
            return;
        };
        let dispatch = self.dispatch;
        if paused_as(&validated.contract, result) != Some(dispatch) {
            return;
        }
        let event = self.calls.event(
            self.permitted,
            EventType::ToolInvocation,
            actions::TOOL_INVOKE,
            Outcome::Failure,
        );
        self.calls.drain().paused.0.insert(dispatch, Paused { session, event });
        let is_cancelled = self.cancel.is_cancelled();
        let calls = self.calls.clone();
        tokio::spawn(async move {
            let cause = if is_cancelled {
                Some(CANCELLED)
            } else {
                calls.watch_paused(tenant, session, dispatch).await
            };
            if let Some(cause) = cause {
                Box::pin(calls.end_paused(dispatch, cause)).await;
            }
        });
    }
}

impl Calls {
    /// Cancels a call that has ended with a question, if a bridge keeps it paused. Returns whether this node knew it as paused.
    pub async fn cancel_paused(&self, tenant: TenantId, session: SessionId, invocation: &str) -> bool {
        if let Some(dispatch) = self.drain().paused.find(session, invocation) {
            return Box::pin(self.end_paused(dispatch, CANCELLED)).await;
        }
        // The session may have moved here since. A bridge ignores the notice if the answer has come.
        if let Some(dispatch) = Box::pin(self.close_recorded(tenant, session, invocation)).await {
            self.runtimes().abandon_question(tenant, dispatch);
        }
        false
    }

    /// Closes the question that a call has ended with, if that has left it paused. Returns the dispatch under which it did.
    async fn close_recorded(
        &self,
        tenant: TenantId,
        session: SessionId,
        invocation: &str,
    ) -> Option<DispatchId> {
        let asked = self.recorded_pause(tenant, session, invocation).await?;
        let dispatch = asked.dispatch?;
        // A repeat then asks again, and the bridge refuses the answer.
        if let Err(error) = Box::pin(self.close_question(tenant, session, asked)).await {
            debug!(%error, %dispatch, "failed to store that a question is closed");
        }
        Some(dispatch)
    }

    async fn recorded_pause(
        &self,
        tenant: TenantId,
        session: SessionId,
        invocation: &str,
    ) -> Option<OutcomeRow> {
        let mut row = self.recorded_outcome(tenant, session, invocation).await.ok()??;
        self.unseal(tenant, session, &mut row).await.ok()?;
        let OutcomeState::Recorded(outcome) = &row.state else { return None };
        let result = replay(outcome).ok()?.result;
        let is_paused = is_question(&result) && dispatch_in(&result.content_json) == row.dispatch;
        is_paused.then_some(row)
    }

    /// Returns why a paused call must end; nothing if it was resumed or ended, or is another node's by now.
    async fn watch_paused(
        &self,
        tenant: TenantId,
        session: SessionId,
        dispatch: DispatchId,
    ) -> Option<&'static str> {
        let until = Instant::now() + ANSWER_TIMEOUT;
        let shards = self.shards().clone().ignoring_lapses();
        let paused = &self.drain().paused;
        loop {
            let is_cut = timeout(CHECK_PERIOD, self.drain().cut()).await.is_ok();
            if shards.running_fence(session.as_bytes()).is_err() {
                paused.0.remove(&dispatch);
            }
            if !paused.contains(dispatch) {
                return None;
            }
            if is_cut {
                return Some("the node stopped while the call's question was open");
            }
            if Instant::now() >= until {
                return Some("the call's question got no answer");
            }
            if matches!(self.sessions().lives(tenant, session).await, Ok(false)) {
                return Some("the session ended while the call's question was open");
            }
        }
    }

    /// Has the bridge cancel the call at its server, and records that. Returns whether it was still paused.
    async fn end_paused(&self, dispatch: DispatchId, cause: &str) -> bool {
        let _tracked = self.drain().track(Work::Request);
        let Some((_, Paused { session, mut event })) = self.drain().paused.0.remove(&dispatch) else {
            return false;
        };
        self.drain().questions.answered(session);
        self.runtimes().abandon_question(event.tenant, dispatch);
        Box::pin(self.close_recorded(event.tenant, session, &event.details.invocation_id)).await;
        event.id = Event::new_id(&self.access().entropy);
        event.details.reason = format!("{}: {cause}", ErrorCode::Cancelled.as_str_name());
        if let Err(error) = self.recorder().append(vec![event]).await {
            warn!(%error, %dispatch, "failed to record the end of a call without an answer");
        }
        true
    }
}
