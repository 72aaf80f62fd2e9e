//! Sends a client's user to a page of the Host, by URL elicitation.
//!
//! Source: MCP 2025-11-25, "URL Elicitation Required Error"; MCP 2026-07-28, "URL Mode Elicitation Requests".

use aesp_proto::Error;
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::{Id, Refusal, Revision, asking, extension, refusal::described};

const ID_BYTES: usize = 16;

/// Returns the request to open the page that an error links to, as `method` and `params`.
pub(crate) fn url_request(error: &Error) -> Option<Value> {
    let params = json!({ "mode": "url", "url": error.told("url")?, "message": error.message() });
    Some(json!({ "method": "elicitation/create", "params": params }))
}

/// Returns the body of the answer that asks the user to open that page. Nothing in a revision without URL elicitation.
///
/// A client of 2026-07-28 repeats the call with its answer under the name `question`, and with `state`.
pub(crate) fn ask_to_open(
    revision: Revision,
    id: &Id,
    error: &Error,
    question: &str,
    state: &str,
) -> Option<Vec<u8>> {
    if revision < Revision::Handshake {
        return None;
    }
    let mut request = url_request(error)?;
    if revision == Revision::Handshake {
        let mut params = request["params"].take();
        params["elicitationId"] = HEXLOWER.encode(&Sha256::digest(error.told("url")?)[..ID_BYTES]).into();
        return Some(crate::refusal(Some(id), &Refusal::of(error).with_elicitations(json!([params]))));
    }
    let result = json!({
        "inputRequests": { question: request },
        "requestState": state,
        "_meta": { extension::ERROR: described(error) },
    });
    Some(asking(id, &result))
}

/// Returns whether a call's `inputResponses`, which are JSON, say that the user agreed to open the page.
pub(crate) fn is_accepted(responses: &str, question: &str) -> bool {
    let responses: Value = serde_json::from_str(responses).unwrap_or_default();
    responses[question]["action"] == "accept"
}
