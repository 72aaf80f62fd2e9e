//! Streams that a Runtime ends with a final chunk, and not with a result as the SDKs do.

use std::time::Duration;

use aesp_audit::{Query, query};
use aesp_proto::{
    ErrorCode, Result,
    v1::{InvokeStreamResponse, Outcome, ResultStatus},
};
use aesp_storage::Store;
use futures::StreamExt;
use tokio::time::timeout;

use crate::harness::{Pipeline, TENANT};

/// Returns the parts that the reader saw, how the stream ended for it, and what is on record.
async fn read(args: &'static [u8]) -> (Vec<u8>, Result<InvokeStreamResponse>, Outcome) {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    let stream = pipeline.stream("count", "one".into(), args).await;
    let mut parts: Vec<_> = timeout(Duration::from_secs(20), stream.collect()).await.expect("it ends");
    let end = parts.pop().expect("has an end");
    let seen = parts.into_iter().flat_map(|part| part.expect("only the end fails").payload_json).collect();
    let events = query(&pipeline.store, &Query::new(TENANT)).await.expect("the log").events;
    let closing = events.iter().find(|event| event.action == "tool.invoke").expect("is recorded by now");
    (seen, end, closing.outcome())
}

#[tokio::test]
async fn a_final_chunk_is_shown_and_counted_unless_it_is_empty() {
    for (args, parts) in [(&br#"{"last":"7"}"#[..], "0007"), (br#"{"last":""}"#, "000")] {
        let (seen, end, recorded) = read(args).await;
        assert_eq!(seen, parts.as_bytes());
        let end = end.expect("ends well");
        assert!(end.is_final);
        let content = end.result.expect("has a result").content_json;
        assert_eq!(content, format!(r#"{{"chunks":{}}}"#, parts.len()));
        assert_eq!(recorded, Outcome::Success);
    }
}

#[tokio::test]
async fn a_final_chunk_off_schema_is_not_shown_and_fails_the_call() {
    let (seen, end, recorded) = read(br#"{"last":"true"}"#).await;
    assert_eq!(seen, b"000");
    assert_eq!(end.expect_err("is no integer").code(), ErrorCode::SchemaViolation);
    assert_eq!(recorded, Outcome::Failure);
}

#[tokio::test]
async fn a_chunk_with_an_error_ends_the_call_with_it_and_its_payload_is_not_shown() {
    let (seen, end, recorded) = read(br#"{"error":"out of numbers","last":"7"}"#).await;
    assert_eq!(seen, b"000");
    let result = end.expect("the tool's error is an answer").result.expect("has a result");
    assert_eq!(result.status(), ResultStatus::Error);
    assert_eq!(result.error.expect("says why").message, "out of numbers");
    assert_eq!(recorded, Outcome::Failure);
}
