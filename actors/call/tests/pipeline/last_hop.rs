//! What the pipeline makes of what the last hop says, and of what Runtimes report where the session is not.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use aesp_cluster::{Held, Shard};
use aesp_proto::{
    DispatchId, Entropy, ErrorCode, Incarnation,
    v1::{FunctionResult, InvocationStatus, ToolError, ToolResult},
};
use aesp_runtime::{LateResults, Settled};
use aesp_session::{OutcomeRow, read_outcome, write_outcome};
use aesp_storage::{MemoryOptions, Store};
use tokio::time::timeout;

use crate::harness::{HELD, Pipeline, REFUSED_ONCE, REFUSED_THEN_HELD, TENANT, UNANSWERED};

const SOON: Duration = Duration::from_secs(20);

async fn pipeline() -> (tempfile::TempDir, Pipeline) {
    let folder = tempfile::tempdir().expect("a folder");
    let key = aesp_storage::FileKeyProvider::create(&folder.path().join("master.key")).expect("a key");
    let store = Store::memory(MemoryOptions::default(), Arc::new(key));
    (folder, Pipeline::start(store).await)
}

#[tokio::test]
async fn a_permit_older_than_the_permissions_of_the_last_hop_has_no_effect_and_may_be_renewed() {
    let (_folder, pipeline) = pipeline().await;
    pipeline.ahead.store(1, Ordering::SeqCst);
    for tool in ["read", "write"] {
        let refused = pipeline.call(tool, format!("{tool}-1"), b"{}").await.expect_err("never new enough");
        assert_eq!(refused.code(), ErrorCode::ServiceUnavailable, "{refused}");
        assert!(refused.is_retryable());
    }
    assert!(pipeline.dispatches.lock().unwrap().is_empty(), "no Runtime heard of them");
    pipeline.ahead.store(0, Ordering::SeqCst);
    for tool in ["read", "write"] {
        let reply = pipeline.call(tool, format!("{tool}-1"), b"{}").await.expect("permitted");
        assert!(!reply.replayed, "the refusal was no outcome");
    }
    assert_eq!(pipeline.dispatches.lock().unwrap().len(), 2);
}

#[tokio::test]
async fn a_late_report_is_for_the_owner_of_the_session() {
    let (_folder, pipeline) = pipeline().await;
    pipeline.call("write", "first".into(), b"{}").await.expect("permitted");
    let dispatch = pipeline.dispatches.lock().unwrap()[0];
    let settle =
        async |dispatch| pipeline.late.settle("spiffe://test/runtime", dispatch, ToolResult::default()).await;
    assert_eq!(settle(dispatch).await, Settled::Unwanted, "it is recorded");

    let unknown = pipeline.call("write", "second".into(), UNANSWERED).await.expect_err("no answer");
    assert_eq!(unknown.code(), ErrorCode::OutcomeUnknown, "{unknown}");
    let dispatch = pipeline.dispatches.lock().unwrap()[1];
    let held_by = |owner, held| {
        let shards = pipeline.shards.shards();
        let changed = shards.iter().map(|shard| Shard { owner: Some(owner), held, ..*shard }).collect();
        pipeline.shards.replace(changed);
    };
    held_by(Incarnation(9), Held::No);
    assert_eq!(settle(dispatch).await, Settled::Elsewhere(Incarnation(9)));
    let unseen = pipeline.late.never_received("spiffe://test/runtime", dispatch).await;
    assert_eq!(unseen, Settled::Elsewhere(Incarnation(9)));
    let unknown = DispatchId::random(&Entropy::from_system());
    assert_eq!(settle(unknown).await, Settled::Unwanted, "a dispatch without a row is nobody's");
    held_by(pipeline.shards.own(), Held::Leaving);
    assert_eq!(settle(dispatch).await, Settled::Later, "whoever takes it over settles it");
}

fn failure(kind: &str, message: &str) -> ToolResult {
    let error = ToolError { r#type: kind.into(), message: message.into() };
    let result = FunctionResult { error: Some(error), ..FunctionResult::default() };
    ToolResult { result: Some(result), ..ToolResult::default() }
}

#[tokio::test]
async fn a_late_echo_of_a_stop_leaves_the_outcome_unknown() {
    let (_folder, pipeline) = pipeline().await;
    let first = pipeline.call("write", "cut".into(), UNANSWERED).await.expect_err("no answer");
    let (_, cause) = first.message().split_once(": ").expect("names a cause");
    let dispatch = pipeline.dispatches.lock().unwrap()[0];
    let settle = async |result| pipeline.late.settle("spiffe://test/runtime", dispatch, result).await;
    for echo in [
        failure("CANCELLED", "the call was cancelled: the node stopped"),
        failure("SERVICE_UNAVAILABLE", "the Runtime has left"),
    ] {
        assert_eq!(settle(echo.clone()).await, Settled::Unwanted, "{echo:?}");
    }
    let retry = pipeline.call("write", "cut".into(), UNANSWERED).await.expect_err("still unknown");
    assert_eq!(retry.code(), ErrorCode::OutcomeUnknown);
    assert!(retry.message().ends_with(cause), "{retry}");

    assert_eq!(settle(failure("TOOL_FAILED", "the card was declined")).await, Settled::Recorded);
    assert_eq!(pipeline.status("cut").await, InvocationStatus::InvocationFailed);
}

#[tokio::test]
async fn a_call_that_its_runtime_gave_up_says_that_it_may_have_had_its_effect() {
    let (_folder, pipeline) = pipeline().await;
    let echoes = [
        failure("CANCELLED", "the call was cancelled: the caller has gone"),
        failure("DEADLINE_EXCEEDED", "the time of the call was over"),
    ];
    for (index, echo) in echoes.into_iter().enumerate() {
        let id = format!("given-up-{index}");
        pipeline.call("write", id.clone(), UNANSWERED).await.expect_err("no answer");
        let dispatch = pipeline.dispatches.lock().unwrap()[index];
        assert_eq!(pipeline.late.settle("spiffe://test/runtime", dispatch, echo).await, Settled::Recorded);
        let repeat = pipeline.call("write", id, UNANSWERED).await.expect("is settled");
        let error = repeat.result.and_then(|result| result.error).expect("has failed");
        assert!(error.message.contains("may have had its effect"), "{error:?}");
    }
}

#[tokio::test]
async fn a_call_that_is_settled_before_its_caller_gives_up_stays_settled() {
    let (_folder, pipeline) = pipeline().await;
    let settling = async {
        pipeline.dispatched(1).await;
        let dispatch = pipeline.dispatches.lock().unwrap()[0];
        pipeline.late.settle("spiffe://test/runtime", dispatch, ToolResult::default()).await
    };
    let (called, settled) = tokio::join!(pipeline.call("write", "raced".into(), UNANSWERED), settling);
    assert_eq!(called.expect_err("no answer").code(), ErrorCode::OutcomeUnknown);
    assert_eq!(settled, Settled::Recorded);
    assert_eq!(pipeline.status("raced").await, InvocationStatus::InvocationFailed, "an empty result");
    assert_eq!(pipeline.named_dispatches().await, 0);
}

#[tokio::test]
async fn a_call_that_a_runtime_refused_before_it_ran_is_dispatched_again() {
    let (_folder, pipeline) = pipeline().await;
    // Not idempotent: what may have run would not be given to anybody again.
    let reply = pipeline.call("write", "refused".into(), REFUSED_ONCE).await.expect("the second one runs it");
    assert!(!reply.replayed);
    assert_eq!(reply.result.expect("has a result").error, None);
    let dispatches = pipeline.dispatches.lock().unwrap();
    assert_eq!(dispatches.len(), 2);
    assert_ne!(dispatches[0], dispatches[1], "the Runtime remembers the id that it refused");
}

#[tokio::test]
async fn a_repeated_refusal_settles_no_call_that_runs_elsewhere_by_then() {
    let (_folder, pipeline) = pipeline().await;
    let pipeline = Arc::new(pipeline);
    let calling = {
        let pipeline = Arc::clone(&pipeline);
        tokio::spawn(async move { pipeline.call("write", "again".into(), REFUSED_THEN_HELD).await })
    };
    timeout(SOON, pipeline.dispatched(2)).await.expect("it is dispatched again");
    let refused = pipeline.dispatches.lock().unwrap()[0];
    // The intent names the attempt that runs now.
    let settled = pipeline.late.never_received("spiffe://test/runtime", refused).await;
    assert_eq!(settled, Settled::Unwanted, "the call of the second attempt was settled by the first");
    assert_eq!(pipeline.status("again").await, InvocationStatus::InvocationRunning);
    assert_eq!(pipeline.named_dispatches().await, 1, "the row of the first attempt is there still");
    pipeline.answers.add_permits(1);
    let reply = timeout(SOON, calling).await.expect("is answered").expect("does not panic");
    assert!(!reply.expect("succeeds").replayed);
    assert_eq!(pipeline.status("again").await, InvocationStatus::InvocationSucceeded);
}

#[tokio::test]
async fn what_an_intent_named_is_forgotten_with_the_outcome() {
    let (_folder, pipeline) = pipeline().await;
    pipeline.call("write", "answered".into(), b"{}").await.expect("permitted");
    assert_eq!(pipeline.named_dispatches().await, 0, "it is recorded");
    pipeline.ahead.store(1, Ordering::SeqCst);
    pipeline.call("write", "refused".into(), b"{}").await.expect_err("no Runtime gets it");
    pipeline.ahead.store(0, Ordering::SeqCst);
    assert_eq!(pipeline.named_dispatches().await, 0, "it never ran");
    pipeline.call("write", "open".into(), UNANSWERED).await.expect_err("no answer");
    assert_eq!(pipeline.named_dispatches().await, 1, "whoever had it may settle it");
    let dispatch = *pipeline.dispatches.lock().unwrap().last().unwrap();
    let settled = pipeline.late.never_received("spiffe://test/runtime", dispatch).await;
    assert_eq!((settled, pipeline.named_dispatches().await), (Settled::Recorded, 0));
}

#[tokio::test]
async fn an_outcome_that_lands_while_its_repeat_runs_stays_the_only_one() {
    let (_folder, pipeline) = pipeline().await;
    pipeline.answers.add_permits(1);
    let first = pipeline.call("read", "model".into(), HELD).await.expect("permitted");
    let session = pipeline.session;
    let fence = pipeline.shards.fence(session.as_bytes()).expect("owned");
    let landing = async {
        pipeline.dispatched(2).await;
        let landed = pipeline.store.run(move |tx| {
            Box::pin(async move {
                let model = read_outcome(tx, TENANT, session, "model").await?.expect("recorded");
                let row = OutcomeRow { invocation: "twice".into(), ..model };
                write_outcome(tx, fence, TENANT, session, &row).await
            })
        });
        landed.await.expect("written");
        pipeline.answers.add_permits(1);
    };
    let (second, ()) = tokio::join!(pipeline.call("read", "twice".into(), HELD), landing);
    assert!(second.expect_err("it came second").is_retryable());
    let repeated = pipeline.call("read", "twice".into(), HELD).await.expect("replayed");
    assert_eq!(repeated.event_id, first.event_id);
}

#[tokio::test]
async fn a_write_warns_of_its_effect_also_if_its_runtime_is_first_to_time_out() {
    let (_folder, pipeline) = pipeline().await;
    let over = br#"{"text":"fail DEADLINE_EXCEEDED the time of the call was over"}"#;
    for (tool, warnings) in [("write", 1), ("write", 1), ("read", 0)] {
        let answer = pipeline.call(tool, tool.into(), over).await.expect("is answered");
        let error = answer.result.and_then(|result| result.error).expect("has failed");
        assert_eq!(error.message.matches("may have had its effect").count(), warnings, "{error:?}");
    }
}
