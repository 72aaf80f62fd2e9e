//! Policies that look at what a session did before, through the whole pipeline.

use aesp_policy::History;
use aesp_proto::ErrorCode;
use aesp_storage::Store;
use futures::{StreamExt, future::join_all};

use crate::harness::{Pipeline, TENANT};

const ONCE: &str = r#"
    forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"write")
    when { context.history.total.hasTag("write") };"#;
const NOT_AFTER_COUNT: &str = r#"
    forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"write")
    when { context.history.total.hasTag("count") };"#;

#[tokio::test]
async fn of_many_calls_at_once_one_passes_a_rule_that_allows_one() {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    // Nothing is kept of what nobody asks for.
    pipeline.call("write", "before".into(), b"{}").await.expect("permitted");
    assert_eq!(past(&pipeline, "write").await, None);
    pipeline.enforce(ONCE).await;

    let calls = (0..8).map(|number| pipeline.call("write", format!("call-{number}"), b"{}"));
    let outcomes = join_all(calls).await;
    let passed: Vec<_> = (0..8).filter(|number| outcomes[*number].is_ok()).collect();
    assert_eq!(passed.len(), 1, "{outcomes:?}");
    for outcome in outcomes.into_iter().filter_map(Result::err) {
        assert_eq!(outcome.code(), ErrorCode::PolicyViolation, "{outcome}");
    }
    assert_eq!(past(&pipeline, "write").await, Some(1), "what was refused was begun, or is not stored");

    // The same call again is no other, also where it stands against itself.
    let again = pipeline.call("write", format!("call-{}", passed[0]), b"{}").await.expect("it is known");
    assert!(again.replayed);
    assert_eq!(past(&pipeline, "write").await, Some(1));
}

#[tokio::test]
async fn a_stream_is_part_of_the_stored_past_before_its_first_part_is_seen() {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    pipeline.enforce(NOT_AFTER_COUNT).await;
    let mut parts = pipeline.stream("count", "open".into(), b"{}").await.boxed();
    parts.next().await.expect("has parts").expect("is permitted");
    assert_eq!(past(&pipeline, "count").await, Some(1), "a crash would forget what was shown");
}

#[tokio::test]
async fn a_node_that_passes_an_answer_on_judges_by_the_stored_past_less_the_call_itself() {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    pipeline.enforce(ONCE).await;
    pipeline.call("write", "first".into(), b"{}").await.expect("permitted");
    let caller = pipeline.caller().await.expect("has a token");
    let may =
        |id: &str| pipeline.calls.may_pass_on(&caller, pipeline.request("write", id.into(), b"{}"), None);
    may("first").await.expect("it does not stand against itself");
    assert_eq!(may("second").await.expect_err("one is allowed").code(), ErrorCode::PolicyViolation);
}

/// Returns how often the store says that a tool was called.
async fn past(pipeline: &Pipeline, tool: &str) -> Option<u64> {
    let session = pipeline.session;
    let stored =
        pipeline.store.run(move |tx| Box::pin(async move { tx.get::<History>(TENANT, &session).await }));
    let stored: Result<Option<History>, aesp_storage::Error> = stored.await;
    stored.expect("is readable")?.counts(None).get(tool).copied()
}
