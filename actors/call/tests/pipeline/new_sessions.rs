//! A session whose tenant changes between the decision and the commit.

use std::collections::BTreeMap;

use aesp_call::Granted;
use aesp_proto::Error;
use aesp_session::{NewSession, SessionInfo};

use crate::harness::{Pipeline, TENANT, staged::Staged};

/// Returns a node, and a grant that was made before any change.
async fn granted(folder: &tempfile::TempDir) -> (Pipeline, Granted) {
    let (_, store, _) = Staged::store(folder);
    let pipeline = Box::pin(Pipeline::start(store)).await;
    let caller = pipeline.caller().await.expect("has a token");
    let granted = pipeline.decisions.permit_tenant(&caller, "session.create", TENANT).await;
    (pipeline, granted.expect("is permitted"))
}

async fn create(pipeline: &Pipeline, granted: &Granted, is_default: bool) -> Result<SessionInfo, Error> {
    let new = NewSession {
        principal: pipeline.agent,
        on_behalf_of: None,
        suggested: None,
        metadata: BTreeMap::new(),
        ttl: None,
    };
    Box::pin(pipeline.calls.create_session(granted, new, is_default)).await
}

/// Counts the sessions besides the harness's own.
async fn created(pipeline: &Pipeline) -> usize {
    let (sessions, _) = pipeline.sessions.list(TENANT, None, None, 100).await.expect("the store answers");
    sessions.iter().filter(|session| session.id != pipeline.session).count()
}

#[tokio::test]
async fn a_change_that_leaves_the_permission_costs_no_session() {
    let folder = tempfile::tempdir().expect("a folder");
    let (pipeline, granted) = granted(&folder).await;
    for is_default in [false, true] {
        let bumped = pipeline.store.run(|tx| Box::pin(async move { tx.bump_revision(TENANT).await }));
        bumped.await.map_err(|error: aesp_storage::Error| error).expect("is changed");
        create(&pipeline, &granted, is_default).await.expect("is decided again");
    }
    assert_eq!(created(&pipeline).await, 2);
}

#[tokio::test]
async fn no_session_starts_on_a_role_or_a_token_that_was_revoked_after_the_decision() {
    for is_role in [false, true] {
        let folder = tempfile::tempdir().expect("a folder");
        let (pipeline, granted) = granted(&folder).await;
        if is_role {
            let agent = pipeline.agent;
            let revoked = pipeline.store.run(move |tx| {
                Box::pin(async move { aesp_policy::revoke_role(tx, TENANT, agent, "caller").await })
            });
            assert!(revoked.await.expect("is revoked"));
        } else {
            pipeline.revoke_token().await;
        }
        let refusal = create(&pipeline, &granted, false).await.expect_err("the permission is gone");
        assert!(!refusal.is_retryable(), "{refusal}");
        assert_eq!(created(&pipeline).await, 0);
    }
}
