//! A node that freezes or is cut off in the middle of a request.

use std::sync::Arc;

use aesp_counterpart::Postgres;
use aesp_proto::{Entropy, SystemClock};
use aesp_storage::{Engine, Error, FileKeyProvider, MAX_VALUE_BYTES, Range, Store};

use crate::{
    fixture::{blind, open, read, server, set, write},
    relay::{Fault, MARKER, Relay},
};

/// Waits until the server waits for the frozen node in a statement, and checks that it holds nothing for it.
async fn holds_nothing(server: &Postgres, wait_event: &str) {
    let waiting = format!("FROM pg_stat_activity WHERE state = 'active' AND wait_event = '{wait_event}'");
    let has_locks = "pid IN (SELECT pid FROM pg_locks WHERE locktype <> 'virtualxid')";
    let holds = format!("backend_xmin IS NOT NULL OR backend_xid IS NOT NULL OR {has_locks}");
    server.wait_until(&format!("SELECT count(*) > 0 AND NOT bool_or({holds}) {waiting}")).await.unwrap();
}

#[tokio::test]
async fn a_frozen_node_holds_no_lock_and_no_snapshot() {
    let server = server().await;
    let other = open(&server.url()).await;

    let relay = Relay::start(&server, Fault::FreezeBeforeSync).await;
    let frozen = open(&relay.url).await;
    let committed = other.watch(MARKER.as_bytes());
    tokio::select! {
        ended = frozen.commit(blind(vec![set(MARKER, "frozen")])) => assert!(matches!(ended, Err(Error::CommitUnknown))),
        woken = committed => woken.unwrap(),
    }
    holds_nothing(&server, "ClientRead").await;
    assert_eq!(read(&other, MARKER).await.unwrap(), "frozen");
    write(&other, MARKER, "other").await;

    let large = (0..40).map(|number| set(&format!("{MARKER}{number}"), vec![7_u8; MAX_VALUE_BYTES]));
    other.commit(blind(large.collect())).await.unwrap();
    let relay = Relay::start(&server, Fault::FreezeBeforeAnswer).await;
    let snapshot = open(&relay.url).await.snapshot().await.unwrap();
    let range = Range::prefix(MARKER.as_bytes());
    let reading = async {
        assert!(snapshot.range(&range).await.is_err());
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = reading => {}
        () = holds_nothing(&server, "ClientWrite") => {}
    }
}

#[tokio::test]
async fn a_commit_whose_answer_is_lost_is_applied_once() {
    let server = server().await;
    let relay = Relay::start(&server, Fault::LoseAnswer).await;
    let engine = open(&relay.url).await;
    let ended = engine.commit(blind(vec![set("a", MARKER)])).await;
    assert!(matches!(ended, Err(Error::CommitUnknown)), "{ended:?}");

    let folder = tempfile::tempdir().unwrap();
    let provider = Arc::new(FileKeyProvider::create(&folder.path().join("master.key")).unwrap());
    let store = Store::new(Arc::new(engine), provider, Arc::new(SystemClock), Entropy::from_seed(1));
    store.run(|tx| Box::pin(async move { tx.atomic_add(MARKER.as_bytes(), 1) })).await.unwrap();
    let other = open(&server.url()).await;
    assert_eq!(read(&other, MARKER).await.unwrap(), 1_i64.to_le_bytes()[..]);
}
