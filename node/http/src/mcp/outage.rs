//! Answers requests while the node's lease has lapsed or its store is unavailable.
//!
//! MCP clients take an HTTP error for a broken transport, and some then end their session. So a request gets a JSON-RPC error with
//! status 200. Load balancers go by `/readyz`.

use aesp_mcp::{Message, RELAY_USER_AGENT, Refusal, refusal};
use aesp_node_api::services::UNAUTHENTICATED_BYTES;
use aesp_proto::Error;
use axum::{
    body::Body,
    http::{HeaderMap, header},
    response::Response,
};

use super::{
    endpoint::{Endpoint, accept, json, text},
    events::as_events,
};
use crate::{problem::problem, rest::read};

impl Endpoint {
    /// Returns whether the node refuses because of an outage that it may outlast. One that starts, stops or was declared dead answers
    /// 503, so that proxies and clients try another node.
    pub(super) fn is_outage(&self, error: &Error) -> bool {
        let is_stopping = self.front.handles.calls.drain().check_serving().is_err();
        error.http_status() == 503 && self.front.guard.lease().is_member() && !is_stopping
    }
}

/// Refuses a POST whose sender could not be authenticated.
pub(super) async fn refuse_unread(headers: &HeaderMap, body: Body, error: &Error) -> Response {
    let Ok(body) = read(body, UNAUTHENTICATED_BYTES).await else { return problem(error) };
    let response = refuse(headers, &body, error);
    let accept = accept(headers);
    if accept.events && !accept.json && response.status().is_success() {
        return as_events(response).await;
    }
    response
}

/// Refuses a POST of which nothing was begun.
pub(super) fn refuse(headers: &HeaderMap, body: &[u8], error: &Error) -> Response {
    // The relay waits out a 503, and then writes the JSON-RPC error itself.
    let user_agent = text(headers, header::USER_AGENT.as_str()).unwrap_or_default();
    if user_agent.starts_with(RELAY_USER_AGENT) {
        return problem(error);
    }
    match answers(body, &Refusal::of(error).not_started()) {
        Some(answers) => json(200, answers),
        // Only the status can say that a notification or a response was not accepted.
        None => problem(error),
    }
}

/// Returns the refusal of each request in a message or batch; nothing if there is no request.
fn answers(body: &[u8], why: &Refusal) -> Option<Vec<u8>> {
    let answer = |message: &[u8]| match Message::parse(message) {
        Ok(Message::Request { id, .. }) => Some(refusal(Some(&id), why)),
        _ => None,
    };
    let Some(batch) = Message::batch(body).ok()? else { return answer(body) };
    let all: Vec<_> = batch.iter().filter_map(|message| answer(message.as_bytes())).collect();
    (!all.is_empty()).then(|| [&b"["[..], &all.join(&b","[..]), b"]"].concat())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use aesp_proto::ErrorCode;
    use axum::body::to_bytes;
    use serde_json::{Value, json};

    use super::*;

    async fn answer(user_agent: &str, message: &Value) -> (u16, Value) {
        let error = Error::new(ErrorCode::ServiceUnavailable, "no lease")
            .remedy("retry")
            .retry_after(Duration::from_millis(500));
        let mut headers = HeaderMap::new();
        headers.insert(header::USER_AGENT, user_agent.parse().unwrap());
        let response = Box::pin(refuse_unread(&headers, Body::from(message.to_string()), &error)).await;
        let status = response.status().as_u16();
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        (status, serde_json::from_slice(&body).unwrap())
    }

    fn call(id: &Value) -> Value {
        json!({ "jsonrpc": "2.0", "id": id, "method": "tools/call", "params": { "name": "pay" } })
    }

    fn notification() -> Value {
        json!({ "jsonrpc": "2.0", "method": "notifications/initialized" })
    }

    #[tokio::test]
    async fn each_request_gets_an_error_with_its_id_the_code_and_the_delay() {
        let error = json!({
            "code": -32_603,
            "message": "no lease. Next: retry. Try again in 0.5 s",
            "data": { "code": "SERVICE_UNAVAILABLE", "next": "retry", "retryAfterMs": 500, "started": false },
        });
        let refused = |id: Value| json!({ "jsonrpc": "2.0", "id": id, "error": error });
        assert_eq!(answer("node", &call(&json!(7))).await, (200, refused(json!(7))));
        let batch = json!([call(&json!("a")), notification(), call(&json!(2))]);
        assert_eq!(answer("node", &batch).await, (200, json!([refused(json!("a")), refused(json!(2))])));
    }

    #[tokio::test]
    async fn the_relay_and_what_has_no_readable_id_get_the_status() {
        let long = call(&json!("x".repeat(UNAUTHENTICATED_BYTES)));
        for (user_agent, message) in [
            ("aesp-mcp-stdio/0.1.0", call(&json!(7))),
            ("node", notification()),
            ("node", json!([notification()])),
            ("node", long),
        ] {
            let (status, body) = answer(user_agent, &message).await;
            assert_eq!((status, &body["code"]), (503, &json!("SERVICE_UNAVAILABLE")), "{user_agent}");
        }
    }
}
