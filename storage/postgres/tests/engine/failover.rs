//! A database that restarts, fails over, or loses commits.

use aesp_counterpart::{Postgres, postgres::url_of};
use aesp_postgres::PostgresEngine;
use aesp_storage::{Engine, Error};
use prometheus::{Registry, TextEncoder};

use crate::fixture::{blind, open, read, server, set, soon, try_read, write};

fn assert_lost<T>(result: Result<T, Error>) {
    let error = result.err().expect("the database is refused");
    assert!(
        matches!(error, Error::Damaged { .. }) && error.to_string().contains("aesp store adopt"),
        "{error}"
    );
}

#[tokio::test]
async fn a_crash_or_a_silent_server_is_a_pause() {
    let mut server = server().await;
    let engine = open(&server.url()).await;
    write(&engine, "a", "1").await;
    let watch = engine.watch(b"a");

    server.kill().await.unwrap();
    server.restart().await.unwrap();
    assert_eq!(read(&engine, "a").await.unwrap(), "1");
    write(&open(&server.url()).await, "a", "2").await;
    soon(watch).await.unwrap();

    server.freeze();
    let unanswered = engine.snapshot().await.err().unwrap();
    assert!(matches!(unanswered, Error::Unavailable(_)), "{unanswered}");
    server.thaw();
    write(&engine, "b", "1").await;
    assert_eq!(read(&engine, "a").await.unwrap(), "2");
}

#[tokio::test]
async fn a_promoted_synchronous_standby_has_every_commit() {
    let mut primary = server().await;
    let standby = Box::pin(primary.synchronous_standby()).await.unwrap();
    let url = url_of(&[primary.address(), standby.address()]);
    let engine = open(&url).await;
    write(&engine, "a", "1").await;
    assert_eq!(read(&open(&url).await, "a").await.unwrap(), "1");
    write(&engine, "a", "2").await;

    primary.kill().await.unwrap();
    standby.promote().await.unwrap();
    assert_eq!(read(&engine, "a").await.unwrap(), "2");
    write(&engine, "b", "1").await;
}

#[tokio::test]
async fn a_commit_that_no_standby_has_is_neither_acknowledged_nor_read() {
    const WAITING: &str = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    let server = server().await;
    let writer = open(&server.url()).await;
    let reader = open(&server.url()).await;
    write(&writer, "a", "1").await;
    server.set("synchronous_standby_names", "absent").await.unwrap();
    server.sql("CHECKPOINT").await.unwrap();

    let cancel = async {
        server.wait_until(&format!("SELECT count(*) > 0 {WAITING}")).await.unwrap();
        let locks = format!(
            "SELECT count(*) FROM pg_locks WHERE relation = 'aesp.aesp_lock'::regclass AND pid IN (SELECT pid {WAITING})"
        );
        assert_eq!(server.sql(&locks).await.unwrap(), "0", "other nodes would wait for this one's standby");
        server.sql(&format!("SELECT pg_cancel_backend(pid) {WAITING}")).await.unwrap();
    };
    let (ended, ()) = tokio::join!(writer.commit(blind(vec![set("a", "2")])), cancel);
    assert!(matches!(ended, Err(Error::CommitUnknown)), "{ended:?}");
    server.wait_until("SELECT value = '2' FROM aesp.aesp_entries WHERE key = 'a'").await.unwrap();
    assert_eq!(read(&reader, "a").await.unwrap(), "1");
    let newcomer = PostgresEngine::open(server.url().parse().unwrap()).await.unwrap_err();
    assert!(newcomer.to_string().contains("synchronous_standby_names"), "{newcomer}");

    server.set("synchronous_standby_names", "").await.unwrap();
    write(&reader, "b", "1").await;
    assert_eq!(read(&reader, "a").await.unwrap(), "2");
}

/// Returns an engine that has committed to the server, and a copy of the server from before that commit which has gone further.
async fn fork(server: &Postgres) -> (PostgresEngine, Postgres) {
    let engine = open(&server.url()).await;
    write(&engine, "a", "kept").await;
    let mut copy = Postgres::without_data(server.address().ip()).unwrap();
    Box::pin(copy.load_backup(server)).await.unwrap();
    copy.restart().await.unwrap();
    write(&engine, "a", "lost").await;
    let unaware = open(&copy.url()).await;
    for _ in 0..10 {
        write(&unaware, "b", "forked").await;
    }
    (engine, copy)
}

async fn replace(server: &mut Postgres, copy: &Postgres) {
    Box::pin(server.load_backup(copy)).await.unwrap();
    server.restart().await.unwrap();
}

#[tokio::test]
async fn a_node_that_remembers_a_lost_commit_stops_all_until_the_history_is_accepted() {
    let mut server = server().await;
    let (engine, copy) = Box::pin(fork(&server)).await;
    let registry = Registry::new();
    engine.register_metrics(&registry).unwrap();
    let watch = engine.watch(b"c");
    Box::pin(replace(&mut server, &copy)).await;

    assert_lost(try_read(&engine, "a").await);
    assert_lost(engine.commit(blind(vec![set("a", "again")])).await);
    assert_lost(soon(watch).await);
    let metrics = TextEncoder::new().encode_to_string(&registry.gather()).unwrap();
    assert!(metrics.lines().any(|line| line == "aesp_postgres_lost_commits 1"), "{metrics}");
    assert_lost(PostgresEngine::open(server.url().parse().unwrap()).await);

    let restored = PostgresEngine::open_restored(server.url().parse().unwrap()).await.unwrap();
    write(&restored, "epoch", "2").await;
    restored.accept_history().await.unwrap();
    assert_eq!(read(&open(&server.url()).await, "a").await.unwrap(), "kept");
    assert_lost(try_read(&engine, "a").await);
}

#[tokio::test]
async fn a_node_that_found_no_tables_records_its_loss_once_they_are_restored() {
    let mut server = server().await;
    let (engine, copy) = Box::pin(fork(&server)).await;
    copy.sql("ALTER SCHEMA aesp RENAME TO restoring").await.unwrap();
    Box::pin(replace(&mut server, &copy)).await;
    let refusal = try_read(&engine, "a").await.unwrap_err();
    assert!(refusal.to_string().contains("no longer has the tables"), "{refusal}");

    server.sql("ALTER SCHEMA restoring RENAME TO aesp").await.unwrap();
    server.wait_until("SELECT lost_version IS NOT NULL FROM aesp.aesp_state").await.unwrap();
    assert_lost(PostgresEngine::open(server.url().parse().unwrap()).await);
}

#[tokio::test]
async fn a_node_from_before_an_accepted_restore_stops_only_itself() {
    let mut server = server().await;
    let (engine, copy) = Box::pin(fork(&server)).await;
    open(&copy.url()).await.accept_history().await.unwrap();
    Box::pin(replace(&mut server, &copy)).await;

    assert_lost(try_read(&engine, "a").await);
    assert_eq!(read(&open(&server.url()).await, "a").await.unwrap(), "kept");
}

#[tokio::test]
async fn nodes_leave_a_replaced_database_until_it_is_accepted_again() {
    let old = server().await;
    open(&old.url()).await;
    let mut new = Postgres::without_data(old.address().ip()).unwrap();
    Box::pin(new.load_backup(&old)).await.unwrap();
    let both = url_of(&[old.address(), new.address()]);
    let running = open(&both).await;
    new.restart().await.unwrap();
    write(&open(&new.url()).await, "a", "new").await;

    let replaced = PostgresEngine::open_restored(old.url().parse().unwrap()).await.unwrap();
    replaced.mark_replaced("the-successor").await.unwrap();
    assert_eq!(read(&running, "a").await.unwrap(), "new");
    assert_eq!(read(&open(&both).await, "a").await.unwrap(), "new");
    let adopting = PostgresEngine::open_restored(both.parse().unwrap()).await.unwrap();
    assert_eq!(read(&adopting, "a").await.unwrap(), "new", "a later adoption must not go back by chance");
    let refusal = PostgresEngine::open(old.url().parse().unwrap()).await.unwrap_err().to_string();
    assert!(refusal.contains("the-successor") && refusal.contains("aesp store adopt --later"), "{refusal}");

    let again = PostgresEngine::open_restored(old.url().parse().unwrap()).await.unwrap();
    again.accept_history().await.unwrap();
    assert_eq!(read(&open(&old.url()).await, "a").await, None);
}

#[tokio::test]
async fn a_server_without_its_synchronous_standby_is_refused_before_a_commit_waits() {
    let server = server().await;
    write(&open(&server.url()).await, "a", "1").await;
    server.set("synchronous_standby_names", "absent").await.unwrap();
    server.sql("CHECKPOINT").await.unwrap();

    let restored = PostgresEngine::open_restored(server.url().parse().unwrap()).await.unwrap();
    assert_eq!(read(&restored, "a").await.unwrap(), "1");
    let (serving, adopting) =
        tokio::join!(PostgresEngine::open(server.url().parse().unwrap()), restored.ensure_commits());
    for refusal in [serving.unwrap_err(), adopting.unwrap_err()] {
        assert!(refusal.to_string().contains("clear synchronous_standby_names"), "{refusal}");
    }
    restored.mark_replaced("its standby").await.unwrap();
}
