//! Sends a client's user to the page at which they connect their account, by URL elicitation.

use aesp_proto::{Error, ErrorCode, Timestamp};

use crate::{
    Id, Revision,
    elicitation::{ask_to_open, is_accepted},
};

/// Names the Host's own question, and begins its `requestState`. A tool's state begins with its seal, which has no slash.
const QUESTION: &str = "aesp/connect";

/// What a client of 2026-07-28 says when it repeats a call after the elicitation. All of it is the client's claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Connecting {
    /// The server's name.
    pub server: String,
    /// When the call was made that found no connection.
    pub asked_at: Timestamp,
    /// Whether its user agreed to open the page. They may still be there.
    pub is_accepted: bool,
}

impl Connecting {
    /// Reads a call's `requestState` and `inputResponses`, which are JSON; nothing if they answer a tool.
    pub(crate) fn read(state: &str, responses: &str) -> Option<Self> {
        let state: String = serde_json::from_str(state).ok()?;
        let (asked_at, server) = state.strip_prefix(QUESTION)?.strip_prefix(':')?.split_once(':')?;
        Some(Self {
            server: server.to_owned(),
            asked_at: Timestamp(asked_at.parse().ok()?),
            is_accepted: is_accepted(responses, QUESTION),
        })
    }
}

/// Returns the body of the answer that asks the user to connect. Nothing for another error, or a revision without URL elicitation.
#[must_use]
pub fn ask_to_connect(revision: Revision, id: &Id, error: &Error, asked_at: Timestamp) -> Option<Vec<u8>> {
    if error.code() != ErrorCode::ConnectionRequired {
        return None;
    }
    let state = format!("{QUESTION}:{}:{}", asked_at.0, error.told("server")?);
    ask_to_open(revision, id, error, QUESTION, &state)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::Refusal;

    const URL: &str = "https://host.example/connect/abc";

    fn required() -> Error {
        Error::new(ErrorCode::ConnectionRequired, "connect first")
            .remedy(format!("open {URL}"))
            .detail("server", "a:b")
            .detail("url", URL)
    }

    fn asked(revision: Revision, error: &Error) -> Option<Value> {
        let body = ask_to_connect(revision, &Id::from("1"), error, Timestamp(7))?;
        Some(serde_json::from_slice(&body).unwrap())
    }

    #[test]
    fn each_revision_gets_the_link_in_its_own_form() {
        let error = asked(Revision::Handshake, &required()).unwrap()["error"].take();
        assert_eq!(error["code"], -32_042);
        assert_eq!(error["data"]["code"], "CONNECTION_REQUIRED");
        let elicitation = &error["data"]["elicitations"][0];
        assert_eq!(elicitation["url"], URL);
        assert!(elicitation["elicitationId"].is_string());

        let result = asked(Revision::Stateless, &required()).unwrap()["result"].take();
        assert_eq!(result["resultType"], "input_required");
        let params = json!({ "mode": "url", "url": URL, "message": "connect first" });
        assert_eq!(result["inputRequests"][QUESTION]["params"], params);

        assert_eq!(asked(Revision::Structured, &required()), None);
        assert_eq!(
            asked(Revision::Stateless, &Error::invalid("no").detail("server", "a").detail("url", URL)),
            None
        );
        // A client shows only the message of a resource's or a prompt's error.
        assert!(Refusal::of(&required()).body()["message"].as_str().unwrap().contains(URL));
    }

    #[test]
    fn the_repeated_call_says_what_its_user_decided() {
        let state = asked(Revision::Stateless, &required()).unwrap()["result"]["requestState"].to_string();
        for (action, is_accepted) in [("accept", true), ("decline", false), ("cancel", false)] {
            let responses = json!({ QUESTION: { "action": action } }).to_string();
            let expected = Connecting { server: "a:b".to_owned(), asked_at: Timestamp(7), is_accepted };
            assert_eq!(Connecting::read(&state, &responses), Some(expected));
        }
        assert_eq!(Connecting::read(r#""seal.aesp/connect:7:a""#, "{}"), None);
    }
}
