//! Sends a client's user to the page at which they confirm a held call, by URL elicitation.

use aesp_proto::{Error, ErrorCode};
use serde_json::Value;

use crate::{
    Id, Revision,
    elicitation::{ask_to_open, is_accepted, url_request},
};

/// Names the Host's own question, and is its `requestState`. A tool's state begins with its seal, which has no slash.
const QUESTION: &str = "aesp/confirm";

fn is_confirmable(error: &Error) -> bool {
    error.code() == ErrorCode::ApprovalRequired && error.told("confirmable").is_some()
}

/// Returns the body of the answer that asks the user to confirm. Nothing for another error, or a revision without URL elicitation.
#[must_use]
pub fn ask_to_confirm(revision: Revision, id: &Id, error: &Error) -> Option<Vec<u8>> {
    if is_confirmable(error) { ask_to_open(revision, id, error, QUESTION, QUESTION) } else { None }
}

/// Returns the same question for a client that is asked in its session, while its request stays open.
#[must_use]
pub fn confirmation_request(error: &Error) -> Option<Value> {
    if is_confirmable(error) { url_request(error) } else { None }
}

/// Reads a repeated call's `requestState` and `inputResponses`, which are JSON. Returns whether the user agreed to open the page, which
/// confirms nothing; nothing if they answer another question.
pub(crate) fn read_answer(state: &str, responses: &str) -> Option<bool> {
    let state: String = serde_json::from_str(state).ok()?;
    (state == QUESTION).then(|| is_accepted(responses, QUESTION))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const URL: &str = "https://host.example/confirm/apr_1";

    fn asked(revision: Revision, error: &Error) -> Option<Value> {
        Some(serde_json::from_slice(&ask_to_confirm(revision, &Id::from("1"), error)?).unwrap())
    }

    #[test]
    fn only_a_call_that_its_user_may_confirm_is_elicited() {
        let held = Error::new(ErrorCode::ApprovalRequired, "held").detail("url", URL);
        assert_eq!(asked(Revision::Stateless, &held), None);
        assert_eq!(confirmation_request(&held), None);

        let held = held.detail("confirmable", true);
        assert_eq!(confirmation_request(&held).unwrap()["params"]["url"], URL);
        assert_eq!(
            asked(Revision::Handshake, &held).unwrap()["error"]["data"]["elicitations"][0]["url"],
            URL
        );
        assert_eq!(asked(Revision::Structured, &held), None);
        let state = asked(Revision::Stateless, &held).unwrap()["result"]["requestState"].to_string();
        for (action, expected) in [("accept", true), ("decline", false)] {
            let responses = json!({ QUESTION: { "action": action } }).to_string();
            assert_eq!(read_answer(&state, &responses), Some(expected));
        }
        assert_eq!(read_answer(r#""seal.aesp/confirm""#, "{}"), None);
    }
}
