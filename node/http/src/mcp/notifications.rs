use aesp_call::Route;
use aesp_mcp::{
    Question, Refusal, Revision, Sought, answer, ask_to_confirm, ask_to_connect, asking, failed, read,
    refusal, refused, succeeded,
};
use aesp_proto::{
    Error, ErrorCode, Timestamp,
    v1::{InvokeResponse, ResultStatus},
};
use axum::response::Response;
use serde_json::Value;

use super::{
    endpoint::{McpRequest, json},
    keyed::wrap_state,
};

/// What a client called.
pub(super) struct Target {
    pub(super) sought: Sought,
    pub(super) name: String,
    /// How a resource is read that its URI alone does not lead to.
    pub(super) route: Option<Route>,
    /// When it was called, if the client's user may be asked to connect an account by URL elicitation.
    pub(super) elicits_at: Option<Timestamp>,
    /// Whether the client's user may be asked in that way to confirm the call, if it is held.
    pub(super) asks_to_confirm: bool,
    /// Whether the call has an idempotency key.
    pub(super) has_key: bool,
}

fn is_question(status: ResultStatus) -> bool {
    status == ResultStatus::InputRequired
}

/// Returns the result of a refused call, with the ids that `aesp call outcome` needs if the error names them.
fn refused_call(error: &Error) -> Value {
    let mut result = serde_json::json!(refused(error));
    for (detail, key) in [("invocation_id", "aesp/invocationId"), ("session_id", "aesp/sessionId")] {
        if let Some(id) = error.told(detail) {
            result["_meta"][key] = Value::from(id);
        }
    }
    result
}

impl McpRequest {
    /// Returns what the tool asks first, of a client that is asked in its session.
    pub(super) fn question(&self, answer: &InvokeResponse) -> Option<Question> {
        if self.streams && self.named.is_some() { self.askable(answer) } else { None }
    }

    /// Returns what the tool asks first, if the client can be asked that and the call waits for its answers.
    pub(super) fn askable(&self, answer: &InvokeResponse) -> Option<Question> {
        let result = answer.result.as_ref().filter(|result| is_question(result.status()))?;
        let question = Question::read(result, self.capabilities).ok()?;
        let is_refusal = question.url_required.is_some() && self.revision.has_sessions();
        (question.fits(self.revision) && !is_refusal).then_some(question)
    }

    /// Returns whether the answer is a question of which [`outcome`](Self::outcome) passes nothing on.
    pub(super) fn withholds_question(&self, answer: &InvokeResponse) -> bool {
        let Some(result) = answer.result.as_ref().filter(|result| is_question(result.status())) else {
            return false;
        };
        match Question::read(result, self.capabilities) {
            Ok(question) => self.revision != Revision::Stateless && question.url_required.is_none(),
            Err(_) => true,
        }
    }

    /// Returns the response for a call's outcome.
    pub(super) fn outcome_response(&self, target: &Target, answer: &InvokeResponse) -> Response {
        let (status, body) = self.outcome(target, answer);
        json(status, body)
    }

    /// Returns the status and body of the answer.
    pub(super) fn outcome(&self, target: &Target, answered: &InvokeResponse) -> (u16, Vec<u8>) {
        let refuse = |why: Refusal| (why.status(), refusal(Some(&self.id), &why));
        if let Some(result) = answered.result.as_ref().filter(|result| is_question(result.status())) {
            return match (Question::read(result, self.capabilities), self.revision) {
                (Ok(mut question), Revision::Stateless) => {
                    if target.has_key {
                        question.state = Some(wrap_state(&answered.invocation_id, question.state.as_deref()));
                    }
                    (200, asking(&self.id, &question.into_result(&answered.event_id)))
                }
                (Err(incapable), Revision::Stateless) => refuse(incapable),
                (question, _) => {
                    if let Some(why) = question.ok().and_then(|question| question.url_refusal()) {
                        return refuse(why);
                    }
                    let error = Error::new(
                        ErrorCode::InvalidRequest,
                        "the tool requests input that this client does not support",
                    )
                    .remedy("use a client that declares what is asked, speaks a revision that has it, and takes text/event-stream");
                    (200, self.uncallable(target, &error))
                }
            };
        }
        match target.sought {
            Sought::Tool => (200, answer(self.revision, &self.id, &succeeded(self.revision, answered))),
            sought => match read(self.revision, sought, &target.name, answered) {
                Ok(reading) => (200, answer(self.revision, &self.id, &reading)),
                Err(failed) => refuse(failed),
            },
        }
    }

    pub(super) fn uncalled(&self, target: &Target, error: &Error) -> Response {
        if let Some(body) = self.elicitation(target, error) {
            json(200, body)
        } else if self.is_for_the_program(target, error, self.named.is_some()) {
            self.failed_about(target, error)
        } else {
            self.reply(&refused_call(error))
        }
    }

    /// As [`uncalled`](Self::uncalled), where the answer has begun.
    pub(super) fn uncallable(&self, target: &Target, error: &Error) -> Vec<u8> {
        if let Some(body) = self.elicitation(target, error) {
            body
        } else if self.is_for_the_program(target, error, false) {
            refusal(Some(&self.id), &Refusal::of(error).about(target.sought, &target.name))
        } else {
            answer(self.revision, &self.id, &refused_call(error))
        }
    }

    fn elicitation(&self, target: &Target, error: &Error) -> Option<Vec<u8>> {
        if target.asks_to_confirm
            && let Some(body) = ask_to_confirm(self.revision, &self.id, error)
        {
            return Some(body);
        }
        ask_to_connect(self.revision, &self.id, error, target.elicits_at?)
    }

    /// Reports an error to the model if it can act on it, and otherwise to the client program. Errors of reads never go to the model.
    fn is_for_the_program(&self, target: &Target, error: &Error, named: bool) -> bool {
        // In search mode it is the model that writes the tool's name, and no client checks it.
        let is_models_mistake =
            self.searches && matches!(error.code(), ErrorCode::ToolNotFound | ErrorCode::InvalidRequest);
        target.sought != Sought::Tool
            || failed(error) && !is_models_mistake
            || error.http_status() == 401
            || named && error.code() == ErrorCode::SessionInvalid
    }
}
