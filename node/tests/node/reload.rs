//! A tenant whose permissions take long to reload doesn't cost the node its lease.

use std::time::Duration;

use aesp_node::Build;
use aesp_proto::TenantId;
use tokio::{
    runtime::Builder,
    task::spawn_blocking,
    time::{Instant, sleep, timeout},
};

use crate::world::World;

const LEASE: Duration = Duration::from_secs(4);

#[test]
fn a_reload_that_outlasts_the_lease_pauses_only_its_tenant() {
    let runtime = Builder::new_multi_thread().max_blocking_threads(1).enable_all().build().unwrap();
    runtime.block_on(Box::pin(reload_slowly()));
}

async fn reload_slowly() {
    let world = World::with(&Build::shipped(), 4_000).await;
    let tenant: TenantId = world.tenant().await.parse().unwrap();
    let views = &world.node.base.views;
    let cluster = &world.node.node.cluster;
    let before = views.get(tenant).await.unwrap().revision;

    // Policies are compiled on the blocking pool, whose one thread is taken until `slow` is dropped.
    let (slow, released) = std::sync::mpsc::channel::<()>();
    spawn_blocking(move || released.recv());
    world.other.run(move |tx| Box::pin(tx.bump_revision(tenant))).await.unwrap();
    timeout(LEASE * 2, cluster.barrier()).await.expect("the change waits for the reload").unwrap();
    let end = Instant::now() + LEASE * 3 / 2;
    while Instant::now() < end {
        assert!(cluster.lease().is_held());
        assert!(views.peek(tenant).is_none(), "the old permissions are in use");
        assert!(views.peek(TenantId::PLATFORM).is_some());
        sleep(Duration::from_millis(50)).await;
    }

    drop(slow);
    assert!(views.get(tenant).await.unwrap().revision > before);
}
