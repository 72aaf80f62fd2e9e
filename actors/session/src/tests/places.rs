//! Where outcomes lie.

use aesp_proto::TimedInvocationId;
use aesp_storage::Scan;

use super::*;
use crate::withdraw_intent;

#[tokio::test]
async fn outcomes_of_timed_ids_lie_in_the_order_of_time_and_those_of_one_moment_apart() {
    let node = Node::new().await;
    let session = node.create(3_600).await;
    let tenant = node.tenant;
    let fence = node.run(session, "a").await.fence();
    let entropy = Entropy::from_seed(1);
    let ids: Vec<_> = (0..60).map(|n| TimedInvocationId::timed(Timestamp(n / 3 * 100), &entropy)).collect();
    let stored = node.store.run_borrowing(|tx| {
        Box::pin(async {
            for id in ids.iter().rev() {
                assert_eq!(
                    write_intent(tx, fence, tenant, session, &row(&id.to_string()), false).await?,
                    None
                );
            }
            withdraw_intent(tx, fence, tenant, session, &ids[0].to_string()).await?;
            Ok::<_, Error>(tx.scan::<OutcomeRow>(tenant, Scan::default()).await?)
        })
    });
    let stored = stored.await.unwrap();
    let times = stored.iter().map(|(_, row)| row.invocation.parse::<TimedInvocationId>().unwrap());
    assert!(times.map(|id| id.time_bytes().to_vec()).eq(ids[1..].iter().map(|id| id.time_bytes().to_vec())));
    for (number, id) in ids.iter().map(ToString::to_string).enumerate() {
        let found = node.store.run_borrowing(|tx| Box::pin(read_outcome(tx, tenant, session, &id)));
        assert_eq!(found.await.unwrap(), (number > 0).then(|| row(&id)));
    }
}

#[tokio::test]
async fn an_id_with_an_outcome_is_not_new_to_the_next_actor_whatever_the_clocks_say() {
    let node = Node::new().await;
    let tenant = node.tenant;
    let session = node.create(3_600).await;
    let id = |ms| TimedInvocationId::timed(Timestamp(START.0 + ms), &Entropy::from_seed(1)).to_string();
    let ahead = id(86_400_000);
    let running = node.run(session, &ahead).await;
    assert!(running.is_new());
    let fence = running.fence();
    let row = row(&ahead);
    node.store
        .run_borrowing(|tx| Box::pin(write_intent(tx, fence, tenant, session, &row, false)))
        .await
        .unwrap();
    running.finish();
    assert!(!node.run(session, &ahead).await.is_new());
    assert!(!node.run(session, &id(-1)).await.is_new(), "it is older than the actor");

    let node = Node::on(node.store.clone(), node.clock.clone()).await;
    assert!(!node.run(session, &ahead).await.is_new());
    assert!(node.run(session, &id(86_400_001)).await.is_new());
}
