//! A legal hold keeps a session that has ended.

use aesp_proto::HoldId;
use aesp_retention::{HoldScope, NewHold, Released, place_hold, release_hold};

use super::*;

const HOUR: Duration = Duration::from_secs(3_600);
const HOLD: HoldId = HoldId::from_bytes([5; 16]);

async fn is_purge_due_after(node: &Node, time: Timestamp) -> bool {
    let purges = node.sessions.due(node.tenant, &Due::PURGES, None, 10).await.unwrap();
    purges.first().is_some_and(|due| due.at() > time)
}

#[tokio::test]
async fn a_held_session_is_purged_only_after_the_release() {
    let node = Node::new().await;
    let tenant = node.tenant;
    let session = node.create(60).await;
    let scope = HoldScope { principal: Some(ALICE), from: None, to: None };
    let new = NewHold { scope, reason: "case".into(), at: START, by: MALLORY, of_platform: false };
    node.store.run(move |tx| Box::pin(place_hold(tx, tenant, HOLD, new.clone()))).await.unwrap();
    node.sessions.destroy(tenant, session, true, Origin::default()).await.unwrap();

    node.clock.advance(24 * HOUR);
    let now = START.plus(24 * HOUR);
    eventually!(is_purge_due_after(&node, now).await);
    assert!(node.status(session).await.is_some());

    let released = Released { at: now, by: MALLORY, reason: "settled".into() };
    node.store
        .run(move |tx| Box::pin(release_hold(tx, tenant, HOLD, released.clone(), false)))
        .await
        .unwrap();
    node.clock.advance(HOUR);
    eventually!(node.status(session).await.is_none());
}
