//! Says how a client asks again for a call that may have run, without making a new one.

use aesp_proto::{Error, ErrorCode};

use crate::request::CallRequest;

/// How a client names a call that it has sent before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resend {
    /// By the invocation id that it chose.
    SameId,
    /// Over MCP, by the idempotency key that it chose.
    SameKey,
    /// Over MCP, with the id that the Host drew as its key.
    IdInMeta,
    /// Over REST, with the id that the Host drew as its key.
    IdInHeader,
    /// Over MCP, no key leads to a call that brought answers and had none.
    Impossible,
}

impl Resend {
    pub(crate) fn of(request: &CallRequest) -> Self {
        match request.mcp {
            None => Self::SameId,
            Some(_) if !request.unnamed => Self::SameKey,
            Some(_) if request.inputs.is_empty() => Self::IdInMeta,
            Some(_) => Self::Impossible,
        }
    }

    /// Returns what the client does.
    pub(crate) fn step(self, invocation: &str) -> String {
        const NEW_CALL: &str = "don't send the call again as it is, which could run the tool twice";
        match self {
            Self::SameId => format!("retry only with the same invocation id, {invocation}"),
            Self::SameKey => "resend the call only with the same aesp/idempotencyKey".to_owned(),
            Self::IdInMeta => {
                format!(
                    "{NEW_CALL}; resend it in this session with \"aesp/idempotencyKey\": \"{invocation}\" in _meta, \
                     or check its effect if the session has ended"
                )
            }
            Self::IdInHeader => {
                format!("{NEW_CALL}; resend it with the header Idempotency-Key: {invocation}")
            }
            Self::Impossible => NEW_CALL.to_owned(),
        }
    }

    /// Gives an `OUTCOME_UNKNOWN` that names its call the remedy for this client. Other errors stay as they are.
    #[must_use]
    pub fn advise(self, error: Error) -> Error {
        if error.code() != ErrorCode::OutcomeUnknown {
            return error;
        }
        let Some(session) = error.told("session_id") else { return error };
        let invocation = error.told("invocation_id").unwrap_or_default();
        let remedy = format!(
            "{}. The caller or an operator checks it with aesp call outcome --session {session} {invocation}; \
             if it is still unknown, an operator settles it with: aesp call resolve",
            self.step(invocation)
        );
        error.remedy(remedy)
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::{SessionId, v1};

    use super::*;
    use crate::ending::outcome_unknown;

    fn remedy(unnamed: bool, inputs: &str) -> String {
        let session = SessionId::from_bytes([1; 16]);
        let request = v1::InvokeRequest {
            session_id: session.to_string(),
            invocation_id: "one".into(),
            call: Some(v1::FunctionCall { name: "pay".into(), ..Default::default() }),
            unnamed,
            inputs_json: inputs.as_bytes().to_vec(),
            mcp: Some(v1::McpOptions::default()),
            ..Default::default()
        };
        let resend = Resend::of(&CallRequest::parse(request, "").unwrap());
        resend.advise(outcome_unknown("lost", session, "one")).remediation().unwrap().to_owned()
    }

    #[test]
    fn an_mcp_client_is_offered_the_id_as_a_key_only_where_that_finds_the_call() {
        assert!(remedy(true, "").contains(r#""aesp/idempotencyKey": "one" in _meta"#));
        assert!(remedy(false, "{}").contains("the same aesp/idempotencyKey"));
        let with_answers = remedy(true, "{}");
        assert!(
            !with_answers.contains("resend") && with_answers.contains("aesp call outcome"),
            "{with_answers}"
        );
    }
}
