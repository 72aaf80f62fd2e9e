//! Policies that look at what a session did before, through the whole pipeline.

use std::sync::Arc;

use aesp_policy::History;
use aesp_proto::{Entropy, ErrorCode, SystemClock};
use aesp_storage::{FileKeyProvider, MemoryEngine, MemoryOptions, Store};
use futures::future::join_all;

use crate::harness::{Pipeline, TENANT};

const ONCE: &str = r#"
    forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"write")
    when { context.history.total.hasTag("write") };"#;

#[tokio::test]
async fn of_many_calls_at_once_one_passes_a_rule_that_allows_one() {
    let folder = tempfile::tempdir().expect("a folder");
    let key = FileKeyProvider::create(&folder.path().join("master.key")).expect("a key");
    let engine = Arc::new(MemoryEngine::new(MemoryOptions::default()));
    let store = Store::new(engine, Arc::new(key), Arc::new(SystemClock), Entropy::from_system());
    let pipeline = Pipeline::start(store).await;
    // Nothing is kept of what nobody asks for.
    pipeline.call("write", "before".into(), b"{}").await.expect("permitted");
    assert_eq!(past(&pipeline).await, None);
    pipeline.enforce(ONCE).await;

    let calls = (0..8).map(|number| pipeline.call("write", format!("call-{number}"), b"{}"));
    let outcomes = join_all(calls).await;
    let passed: Vec<_> = (0..8).filter(|number| outcomes[*number].is_ok()).collect();
    assert_eq!(passed.len(), 1, "{outcomes:?}");
    for outcome in outcomes.into_iter().filter_map(Result::err) {
        assert_eq!(outcome.code(), ErrorCode::PolicyViolation, "{outcome}");
    }
    assert_eq!(past(&pipeline).await, Some(1), "what was refused was begun, or is not stored");

    // The same call again is no other, also where it stands against itself.
    let again = pipeline.call("write", format!("call-{}", passed[0]), b"{}").await.expect("it is known");
    assert!(again.replayed);
    assert_eq!(past(&pipeline).await, Some(1));
}

/// Returns how often the store says that `write` was called.
async fn past(pipeline: &Pipeline) -> Option<u64> {
    let session = pipeline.session;
    let stored =
        pipeline.store.run(move |tx| Box::pin(async move { tx.get::<History>(TENANT, &session).await }));
    let stored: Result<Option<History>, aesp_storage::Error> = stored.await;
    stored.expect("is readable")?.counts(None).get("write").copied()
}
