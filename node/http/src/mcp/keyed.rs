//! Names the call that brings the answers of a client of 2026-07-28 with an idempotency key.
//!
//! Such a client sends each round under the same key, so the question's state carries the invocation id for its answers. The id needs no
//! seal: a client chooses ids anyway, and they are valid only in its own session.

use aesp_call::answer_id;
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::HEXLOWER;
use serde_json::Value;

const PREFIX: &str = "aesp-answer:";
const STATE: &str = "requestState";

/// A call's id, and its answers as the Host's services take them.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Round {
    pub(super) invocation: String,
    pub(super) inputs: String,
}

/// Returns the state that the client gets with the question of the call `asked_in`.
pub(super) fn wrap_state(asked_in: &str, state: Option<&str>) -> String {
    format!("{PREFIX}{}:{}", answer_id(asked_in), state.unwrap_or_default())
}

/// Returns the round that answers with a wrapped state belong to.
pub(super) fn unwrap_state(inputs: &str) -> Option<Round> {
    if inputs.is_empty() {
        return None;
    }
    let mut inputs: Value = serde_json::from_str(inputs).ok()?;
    let wrapped = inputs.as_object_mut()?.remove(STATE)?;
    let (invocation, state) = wrapped.as_str()?.strip_prefix(PREFIX)?.split_once(':')?;
    if !state.is_empty() {
        inputs[STATE] = state.into();
    }
    Some(Round { invocation: invocation.to_owned(), inputs: inputs.to_string() })
}

/// Returns the id of a call with a key and no wrapped state: the first round's, or one that depends on the answers.
pub(super) fn id_of(key: &str, inputs: &str) -> String {
    if inputs.is_empty() {
        return key.to_owned();
    }
    HEXLOWER.encode(digest(&SHA256, format!("{key} {inputs}").as_bytes()).as_ref())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_tool_gets_back_its_own_state_or_none() {
        for (state, expected) in [
            (Some("seal.a:b"), json!({ "inputResponses": {}, STATE: "seal.a:b" })),
            (None, json!({ "inputResponses": {} })),
        ] {
            let sent = json!({ "inputResponses": {}, STATE: wrap_state("key", state) });
            let round = Round { invocation: answer_id("key"), inputs: expected.to_string() };
            assert_eq!(unwrap_state(&sent.to_string()), Some(round));
            assert_eq!(unwrap_state(&expected.to_string()), None);
        }
    }
}
