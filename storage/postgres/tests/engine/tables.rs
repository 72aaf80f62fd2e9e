//! Creating the tables, and what is reported about them.

use aesp_counterpart::{Postgres, postgres::Setup};
use aesp_postgres::PostgresEngine;
use aesp_storage::{Engine, Error};
use futures::future::join_all;

use crate::fixture::{open, read, server, try_read, write};

#[tokio::test]
async fn nodes_that_start_together_create_the_tables_once_and_notice_their_replacement() {
    let server = server().await;
    let url = server.url();
    let engines = join_all((0..4).map(|_| open(&url))).await;
    write(&engines[0], "a", "1").await;
    for engine in &engines {
        assert_eq!(read(engine, "a").await.unwrap(), "1");
    }

    server.sql("UPDATE aesp.aesp_state SET layout = 2").await.unwrap();
    assert_eq!(read(&open(&url).await, "a").await.unwrap(), "1", "a layout that earlier releases can use");
    server.sql("UPDATE aesp.aesp_state SET oldest_layout = 2").await.unwrap();
    let refusal = PostgresEngine::open(url.parse().unwrap()).await.unwrap_err();
    assert!(refusal.to_string().contains("upgrade this node"), "{refusal}");

    server.sql("ALTER SCHEMA aesp RENAME TO gone").await.unwrap();
    let new = open(&url).await;
    let refusal = try_read(&engines[0], "a").await;
    assert!(matches!(refusal, Err(Error::Damaged { .. })), "{refusal:?}");
    assert_eq!(read(&new, "a").await, None, "another store is not stopped");
}

#[tokio::test]
async fn a_teams_own_defaults_are_overridden_or_reported() {
    let settings = [
        "autovacuum = off",
        "default_transaction_isolation = serializable",
        "synchronous_commit = off",
        "client_min_messages = error",
        "bytea_output = escape",
    ];
    let setup = Setup { settings: settings.map(str::to_owned).to_vec(), ..Setup::default() };
    let server = Box::pin(Postgres::with(setup)).await.unwrap();
    let engine = open(&server.url()).await;
    write(&engine, "a", "1").await;
    assert_eq!(read(&engine, "a").await.unwrap(), "1");

    let status = engine.status().await.unwrap();
    assert_eq!(Vec::from_iter(status.findings.iter().map(|finding| finding.setting)), ["autovacuum"]);
    assert!(status.tables.iter().any(|table| table.name == "aesp_entries" && table.size_bytes > 0));
    assert!(!status.has_synchronous_standby);
}

#[tokio::test]
async fn a_privilege_that_is_lost_for_a_while_is_a_pause() {
    let server = server().await;
    let engine = open(&server.url()).await;
    write(&engine, "a", "1").await;

    server.sql("REVOKE USAGE ON SCHEMA aesp FROM aesp").await.unwrap();
    let Err(refusal) = engine.snapshot().await else { panic!("the tables are hidden") };
    assert!(matches!(refusal, Error::Unavailable(_)), "{refusal:?}");
    assert!(engine.outage().unwrap().contains("may no longer use"), "{:?}", engine.outage());

    server.sql("GRANT USAGE ON SCHEMA aesp TO aesp").await.unwrap();
    assert_eq!(read(&engine, "a").await.unwrap(), "1");
}

#[tokio::test]
async fn a_trial_write_finds_a_full_disk_and_leaves_no_row() {
    let server = server().await;
    let engine = open(&server.url()).await;
    engine.ensure_room().await.unwrap();
    assert_eq!(server.sql("SELECT count(*) FROM aesp.aesp_entries").await.unwrap().trim(), "0");

    let fill = "CREATE FUNCTION aesp.no_room() RETURNS trigger LANGUAGE plpgsql AS \
                $$ BEGIN RAISE 'no space left' USING ERRCODE = 'disk_full'; END $$; \
                CREATE TRIGGER no_room BEFORE INSERT ON aesp.aesp_entries FOR EACH ROW EXECUTE FUNCTION aesp.no_room()";
    server.sql(fill).await.unwrap();
    assert!(matches!(engine.ensure_room().await, Err(Error::Full)));

    // Opening confirms what is applied.
    let unconfirmed = "INSERT INTO aesp.aesp_marks (kind, version) SELECT 'applied', max(version) + 1 FROM aesp.aesp_marks; \
                       CREATE TRIGGER no_room BEFORE INSERT ON aesp.aesp_marks FOR EACH ROW EXECUTE FUNCTION aesp.no_room()";
    server.sql(unconfirmed).await.unwrap();
    let opened = PostgresEngine::open(server.url().parse().unwrap()).await;
    assert!(matches!(opened, Err(Error::Full)), "{opened:?}");
}
