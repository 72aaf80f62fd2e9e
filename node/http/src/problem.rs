use aesp_proto::Error;
use axum::{
    body::Body,
    http::{HeaderValue, Response, StatusCode, header},
    response::IntoResponse,
};
use serde_json::{Value, json};

const TYPE: &str = "application/problem+json";

/// Returns an error as HTTP clients get it: the same code, text and next step as over gRPC.
///
/// Source: RFC 9457.
pub(crate) fn problem(error: &Error) -> Response<Body> {
    problem_as(status(error), error)
}

/// Returns the same with a status of HTTP's own, which no code of an error stands for.
pub(crate) fn problem_as(status: StatusCode, error: &Error) -> Response<Body> {
    let mut response = (status, body(error, status).to_string()).into_response();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(TYPE));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if status == StatusCode::UNAUTHORIZED {
        headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    if let Some(after) = error.retry_delay() {
        headers.insert(
            header::RETRY_AFTER,
            HeaderValue::from(after.as_secs() + u64::from(after.subsec_nanos() > 0)),
        );
    }
    response
}

/// Returns the body alone, for an answer that has begun otherwise.
pub(crate) fn described(error: &Error) -> Value {
    body(error, status(error))
}

fn status(error: &Error) -> StatusCode {
    StatusCode::from_u16(error.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

fn body(error: &Error, status: StatusCode) -> Value {
    let details = error.to_details();
    let mut body = json!({
        "type": "about:blank",
        "title": status.canonical_reason().unwrap_or("Error"),
        "status": status.as_u16(),
        "detail": error.message(),
        "code": error.code().as_str_name(),
        "correlation_id": details.correlation_id,
    });
    let optional = [
        ("next", error.remediation().map(Value::from)),
        ("decision_id", error.decision_id().map(Value::from)),
        ("details", (!details.details.is_empty()).then(|| json!(details.details))),
        ("retry_after_ms", (details.retry_after_ms > 0).then(|| Value::from(details.retry_after_ms))),
    ];
    for (name, value) in optional {
        if let Some(value) = value {
            body[name] = value;
        }
    }
    body
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use aesp_proto::ErrorCode;
    use http_body_util::BodyExt as _;

    use super::*;

    #[tokio::test]
    async fn an_error_says_over_http_what_it_says_over_grpc() {
        let error = Error::new(ErrorCode::QuotaExceeded, "too many calls")
            .remedy("wait")
            .retry_after(Duration::from_millis(1_500))
            .correlated("c1")
            .because("row 17 of table secret");
        let response = problem(&error);
        assert_eq!(response.status(), 429);
        assert_eq!(response.headers()[header::RETRY_AFTER], "2");
        assert_eq!(response.headers()[header::CONTENT_TYPE], TYPE);
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body: Value = serde_json::from_slice(&body).unwrap();
        assert_eq!((&body["code"], &body["next"]), (&json!("QUOTA_EXCEEDED"), &json!("wait")));
        assert_eq!((&body["retry_after_ms"], &body["correlation_id"]), (&json!(1_500), &json!("c1")));
        assert!(!body.to_string().contains("secret"));
    }
}
