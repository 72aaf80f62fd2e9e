//! Asks the user of a client with a session to confirm a held call, and waits for the decision while the client's request stays open.

use aesp_call::{Calls, Work};
use aesp_mcp::{Revision, confirmation_request, request};
use aesp_proto::{Error, TenantId};
use axum::response::sse::Event;
use serde_json::Value;
use tokio::{sync::oneshot, time::timeout};

use super::{
    call::CONSENT_TIMEOUT,
    endpoint::{Endpoint, McpRequest},
    events::event,
    flow::ANSWER_TIMEOUT,
    notifications::Target,
};

/// A held call whose user was sent to the Host's page.
pub(super) struct Confirming {
    held: Error,
    /// Says whether the user opens the page.
    answer: oneshot::Receiver<Value>,
}

impl McpRequest {
    /// Returns what the client is asked on its stream about a call that ended with this error, if anything.
    pub(super) fn confirmation(&self, target: &Target, error: &Error) -> Option<Value> {
        let can_be_asked = self.revision == Revision::Handshake && self.streams && self.named.is_some();
        if can_be_asked && target.asks_to_confirm { confirmation_request(error) } else { None }
    }
}

impl Confirming {
    /// Has this node expect the answer to `question`. Returns the event that asks it, too.
    pub(super) fn ask(endpoint: &Endpoint, session: &str, question: &Value, held: Error) -> (Self, Event) {
        let id = endpoint.question_id();
        let answer = endpoint.front.conversations.answers.expect(session, &id);
        (Self { held, answer }, event(request(&id, question).as_bytes()))
    }

    /// Returns once somebody has decided. If the user declines or takes too long, the call's own error gives the link as text.
    pub(super) async fn decided(self, calls: &Calls, tenant: TenantId) -> Result<(), Error> {
        let Self { held, answer } = self;
        let _tracked = calls.drain().track(Work::Wait);
        let answer = tokio::select! {
            answer = timeout(ANSWER_TIMEOUT, answer) => answer.ok().and_then(Result::ok),
            _ = calls.drain().cut() => None,
        };
        let is_accepted = answer.is_some_and(|answer| answer["action"] == "accept");
        if is_accepted && Box::pin(calls.is_decided(tenant, &held, CONSENT_TIMEOUT)).await {
            return Ok(());
        }
        Err(held)
    }
}
