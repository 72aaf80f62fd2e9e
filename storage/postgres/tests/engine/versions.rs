//! Snapshots, batches and watches on the engine's own versions.

use aesp_counterpart::Postgres;
use aesp_postgres::connect;
use aesp_storage::{AtomicOp, Commit, Engine, Error, MAX_VALUE_BYTES, Mutation, Observed, Range};
use bytes::Bytes;
use futures::future::join_all;
use tokio::task::JoinSet;
use tokio_postgres::AsyncMessage;

use crate::fixture::{blind, open, read, server, set, soon, write};

const SESSION: &str = include_str!("../../src/engine/sql/session.sql");

/// Runs SQL as the superuser, with the settings of the engine's sessions.
async fn sql(server: &Postgres, statement: &str) -> String {
    server.sql(&format!("SET search_path = aesp;\n{SESSION}\n{statement}")).await.unwrap()
}

fn clear_range(start: &str, end: &str) -> Mutation {
    Mutation::ClearRange { start: start.into(), end: end.into() }
}

#[tokio::test]
async fn a_snapshot_stands_still_across_pages_until_it_is_pruned() {
    let server = server().await;
    let engine = open(&server.url()).await;
    // More rows than a page has, and then more bytes.
    let value = |number: usize| Bytes::from(vec![7_u8; if number < 1_050 { 1 } else { MAX_VALUE_BYTES }]);
    let rows = Vec::from_iter((0..1_100).map(|number| (Bytes::from(format!("k{number:04}")), value(number))));
    let sets = rows.iter().map(|(key, value)| Mutation::Set { key: key.to_vec(), value: value.clone() });
    engine.commit(blind(sets.collect())).await.unwrap();

    let before = engine.snapshot().await.unwrap();
    let changes = vec![clear_range("k0500", "k1070"), set("k0001", "changed"), set("k0001a", "new")];
    engine.commit(blind(changes)).await.unwrap();
    let all = Range::prefix(b"k");
    assert!(before.range(&all).await.unwrap() == rows);
    let backwards = before.range(&all.clone().reverse(true).limit(1_090)).await.unwrap();
    assert!(backwards.iter().eq(rows.iter().rev().take(1_090)));
    assert_eq!(before.get(b"k0600").await.unwrap(), Some(value(600)));
    assert_eq!(before.get(b"k0001a").await.unwrap(), None);

    // The engine may be pruning too, and then this does nothing.
    soon(async {
        while sql(&server, "SELECT count(*) FROM aesp_history").await != "0" {
            let options = server.url().parse().unwrap();
            let connection = Box::pin(connect(&options)).await.unwrap();
            connection.client.batch_execute("CALL aesp_prune(0)").await.unwrap();
        }
    })
    .await;
    assert!(matches!(before.get(b"k0600").await, Err(Error::Conflict)));
    assert!(matches!(before.range(&all).await, Err(Error::Conflict)));
    assert_eq!(engine.snapshot().await.unwrap().range(&all).await.unwrap().len(), 1_100 - 570 + 1);
}

#[tokio::test]
async fn a_large_range_is_cleared_at_once_and_its_rows_are_removed_without_the_lock() {
    const ROWS: &str = "SELECT count(*) FROM aesp_entries WHERE key >= 'k' AND key < 'l'";
    let server = server().await;
    let engine = open(&server.url()).await;
    let keys =
        "SELECT convert_to('k' || number, 'UTF8'), 1, 'old' FROM generate_series(10000, 36999) AS number";
    sql(&server, &format!("INSERT INTO aesp_entries {keys}")).await;
    let options = server.url().parse().unwrap();
    let no_sweep = Box::pin(connect(&options)).await.unwrap();
    let lock = "SELECT pg_advisory_lock('pg_class'::regclass::integer, 'aesp_history'::regclass::integer)";
    no_sweep.client.batch_execute(lock).await.unwrap();

    let before = engine.snapshot().await.unwrap();
    let watch = engine.watch(b"k36999");
    engine.commit(blind(vec![clear_range("k", "l"), set("a", "1"), set("z", "1")])).await.unwrap();
    assert_eq!(sql(&server, ROWS).await, "7000");
    soon(watch).await.unwrap();
    assert_eq!(before.get(b"k36999").await.unwrap().unwrap(), "old");
    assert_eq!(read(&engine, "k36999").await, None);
    let after = engine.snapshot().await.unwrap();
    for (reverse, expected) in [(false, ["a", "z"]), (true, ["z", "a"])] {
        let rows = after.range(&Range::new("a", "zz").reverse(reverse)).await.unwrap();
        assert_eq!(Vec::from_iter(rows.into_iter().map(|(key, _)| key)), expected);
    }
    assert!(matches!(engine.commit(blind(vec![set("k36999", "new")])).await, Err(Error::Conflict)));
    engine.commit(blind(vec![set("l", "beside")])).await.unwrap();

    drop(no_sweep);
    server.wait_until("SELECT count(*) = 0 FROM aesp.aesp_clearing").await.unwrap();
    engine.commit(blind(vec![set("k36999", "new")])).await.unwrap();
    assert_eq!(sql(&server, ROWS).await, "1");
}

#[tokio::test]
async fn a_batch_keeps_the_order_of_its_transactions_and_their_mutations() {
    let server = server().await;
    let engine = open(&server.url()).await;
    let add = || Mutation::Atomic { key: "n".into(), op: AtomicOp::Add(2) };
    let ordered = vec![set("a", "1"), set("b", "1"), clear_range("a", "c"), set("b", "2"), add(), add()];
    engine.commit(blind(ordered)).await.unwrap();
    assert_eq!(read(&engine, "a").await, None);
    assert_eq!(read(&engine, "b").await.unwrap(), "2");
    assert_eq!(read(&engine, "n").await.unwrap(), 4_i64.to_le_bytes()[..]);

    let replace = |seen: &'static str| {
        let observed = vec![Observed::Point { key: "b".into(), value: Some(seen.into()) }];
        engine.commit(Commit { observed, ..blind(vec![set("b", "3")]) })
    };
    assert!(matches!(replace("1").await, Err(Error::Conflict)));
    let replaced = join_all((0..20).map(|_| replace("2"))).await;
    assert_eq!(replaced.iter().filter(|ended| ended.is_ok()).count(), 1);

    let append = || Mutation::StampedKey { prefix: "log".into(), suffix: Vec::new(), value: Bytes::new() };
    let stamps = join_all((0..100).map(|_| engine.commit(blind(vec![append()])))).await;
    let mut stamps = Vec::from_iter(stamps.into_iter().map(Result::unwrap));
    stamps.sort_unstable();
    let log = engine.snapshot().await.unwrap().range(&Range::prefix(b"log")).await.unwrap();
    assert!(log.iter().map(|(key, _)| &key[3..]).eq(stamps.iter().map(|stamp| &stamp[..])));
    assert!(stamps.iter().any(|stamp| stamp[9] > 0), "no two shared a batch");
}

#[tokio::test]
async fn ten_thousand_open_snapshots_share_a_few_connections() {
    let server = server().await;
    let engine = open(&server.url()).await;
    write(&engine, "a", "1").await;
    let mut opening = JoinSet::new();
    for _ in 0..10_000 {
        let engine = engine.clone();
        opening.spawn(async move { engine.snapshot().await.unwrap() });
    }
    let snapshots = opening.join_all().await;
    write(&engine, "a", "2").await;
    let mut reading = JoinSet::new();
    for snapshot in snapshots {
        reading.spawn(async move { assert_eq!(snapshot.get(b"a").await.unwrap().unwrap(), "1") });
    }
    reading.join_all().await;
    let few = "SELECT count(*) <= 10 FROM pg_stat_activity WHERE usename = 'aesp'";
    assert_eq!(server.sql(few).await.unwrap(), "t");
}

#[tokio::test]
async fn a_hot_key_costs_no_more_with_dead_rows_that_vacuum_may_not_remove() {
    let server = server().await;
    let engine = open(&server.url()).await;
    let options = server.url().parse().unwrap();
    let dump = Box::pin(connect(&options)).await.unwrap();
    dump.client.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").await.unwrap();
    sql(&server, "ANALYZE aesp_entries").await;
    for round in 0..20 {
        let updates = (0..100).map(|number| set("hot", format!("{round:250}{number:250}")));
        engine.commit(blind(updates.collect())).await.unwrap();
    }
    let read = "cardinality(aesp_values('{hot}', ARRAY[aesp_latest('confirmed')])) = 1";
    let pages =
        format!("SELECT CASE WHEN {read} THEN pg_stat_get_xact_blocks_fetched('aesp_entries'::regclass) END");
    assert_eq!(sql(&server, &pages).await, "1");
}

#[tokio::test]
async fn a_watch_is_woken_by_another_node_and_only_watched_keys_are_announced() {
    let server = server().await;
    let watcher = open(&server.url()).await;
    let writer = open(&server.url()).await;
    let options = server.url().parse().unwrap();
    let mut listener = Box::pin(connect(&options)).await.unwrap();
    let channel = sql(&server, "SELECT 'aesp_' || store_id FROM aesp_state").await;
    listener.client.batch_execute(&format!("LISTEN \"{channel}\"")).await.unwrap();

    write(&writer, "a", "before anybody watches").await;
    // The answer to a statement follows the notifications of earlier commits.
    listener.client.batch_execute("SELECT 1").await.unwrap();
    assert!(listener.messages.try_recv().is_err());
    // This node has not seen that commit, so it is not lost between a read and a watch.
    soon(watcher.watch(b"a")).await.unwrap();

    let watch = watcher.watch(b"a");
    write(&writer, "a", "2").await;
    assert!(matches!(soon(listener.messages.recv()).await, Some(AsyncMessage::Notification(_))));
    soon(watch).await.unwrap();
    assert_eq!(read(&watcher, "a").await.unwrap(), "2");
}
