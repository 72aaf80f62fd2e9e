//! What a client hears when the store fills while its tool runs.

use std::{sync::Arc, time::Duration};

use aesp_proto::{Entropy, Error, ErrorCode, SystemClock, v1::InvokeRequest};
use aesp_storage::{FaultEngine, FileKeyProvider, MemoryEngine, MemoryOptions, Store, UnknownCommit};
use futures::future::join;
use tokio::time::{sleep, timeout};

use crate::harness::{HELD, Pipeline, TENANT, staged::Staged};

const SOON: Duration = Duration::from_secs(30);

/// Returns the errors of a call whose end can't be committed, and of its repeat.
async fn fill_store_under(tool: &str, unnamed: bool) -> [Error; 2] {
    let folder = tempfile::tempdir().expect("a folder");
    let key = FileKeyProvider::create(&folder.path().join("master.key")).expect("a key");
    let (engine, faults) = FaultEngine::new(Arc::new(MemoryEngine::new(MemoryOptions::default())));
    let store = Store::new(Arc::new(engine), Arc::new(key), Arc::new(SystemClock), Entropy::from_system());
    let pipeline = Pipeline::start(store).await;
    let call = async || {
        let request = InvokeRequest { unnamed, ..pipeline.request(tool, "one".into(), HELD) };
        let caller = pipeline.caller().await.expect("has a token");
        pipeline.calls.invoke(caller, request).await.expect_err("nothing can be recorded")
    };
    let meanwhile = async {
        pipeline.dispatched(1).await;
        faults.fail_commits(Some(aesp_storage::Error::Full));
        pipeline.answers.add_permits(4);
    };
    let (first, ()) = timeout(SOON, join(call(), meanwhile)).await.expect("is answered");
    [first, timeout(SOON, call()).await.expect("is answered")]
}

#[tokio::test]
async fn a_write_that_ran_is_never_told_to_try_again() {
    for unnamed in [false, true] {
        for error in Box::pin(fill_store_under("write", unnamed)).await {
            assert_eq!(error.code(), ErrorCode::OutcomeUnknown, "{error}");
            assert!(!error.is_retryable(), "{error}");
            assert_eq!(error.told("invocation_id"), Some("one"));
        }
    }
}

#[tokio::test]
async fn a_read_may_be_tried_again() {
    for error in Box::pin(fill_store_under("read", true)).await {
        assert_eq!(error.code(), ErrorCode::ServiceUnavailable, "{error}");
    }
}

#[tokio::test]
async fn no_refusal_of_a_repeat_has_a_client_without_a_key_send_its_write_again() {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    let caller = pipeline.caller().await.expect("has a token");
    for code in [ErrorCode::RateLimitExceeded, ErrorCode::ResourceUnavailable, ErrorCode::InvalidCredentials]
    {
        let heard = |tool: &str, unnamed: bool| {
            let request = InvokeRequest { unnamed, ..pipeline.request(tool, "one".into(), HELD) };
            pipeline.calls.unfinished(&caller, request, Error::new(code, "refused")).code()
        };
        assert_eq!(heard("write", true), ErrorCode::OutcomeUnknown);
        assert_eq!(heard("write", false), code);
        assert_eq!(heard("read", true), code);
    }
}

#[tokio::test]
async fn an_intent_whose_commit_was_not_answered_is_withdrawn_and_its_repeat_runs_once() {
    let folder = tempfile::tempdir().unwrap();
    let (staged, ..) = Staged::store(&folder);
    let key = FileKeyProvider::create(&folder.path().join("other.key")).unwrap();
    let (engine, faults) = FaultEngine::new(Arc::new(staged.clone()));
    let store = Store::new(Arc::new(engine), Arc::new(key), Arc::new(SystemClock), Entropy::from_system());
    let pipeline = Pipeline::start(store).await;
    pipeline.call("write", "first".into(), b"{}").await.unwrap();

    faults.unknown(UnknownCommit::Applied);
    staged.commits.hold_next();
    let stop_store = async {
        staged.commits.holds_one().await;
        faults.fail(Some(aesp_storage::Error::Unavailable("stopped".into())));
        staged.commits.release();
    };
    let call = async || pipeline.call("write", "second".into(), b"{}").await;
    let (answer, ()) = timeout(SOON, join(call(), stop_store)).await.expect("is answered");
    assert_eq!(answer.unwrap_err().code(), ErrorCode::ServiceUnavailable);
    assert_eq!(pipeline.dispatches.lock().unwrap().len(), 1);

    faults.fail(None);
    let repeated = async {
        while call().await.is_err() {
            sleep(Duration::from_millis(200)).await;
        }
    };
    timeout(SOON, repeated).await.expect("the intent is withdrawn");
    assert_eq!(pipeline.dispatches.lock().unwrap().len(), 2);
    let log = aesp_audit::query(&pipeline.store, &aesp_audit::Query::new(TENANT)).await.unwrap();
    assert_eq!(log.events.iter().filter(|event| event.action == "tool.settle").count(), 1);
}
