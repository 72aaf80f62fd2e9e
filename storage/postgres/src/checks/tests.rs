use aesp_counterpart::{Postgres, postgres::PoolMode};

use super::*;
use crate::PostgresEngine;

/// Returns the settings that are warned of.
async fn warnings(url: &str) -> Result<Vec<&'static str>, ConnectError> {
    let options: PostgresOptions = url.parse().unwrap();
    Ok(check(&options).await?.iter().map(|finding| finding.setting).collect())
}

#[tokio::test]
async fn settings_that_can_lose_commits_are_warned_of() {
    let server = Postgres::start().await.unwrap();
    let url = server.url();
    assert!(warnings(&url).await.unwrap().is_empty());

    let standby = server.standby().await.unwrap();
    assert_eq!(warnings(&url).await.unwrap(), ["synchronous_standby_names"]);
    assert!(warnings(&standby.url()).await.unwrap_err().problem.contains("standby"));
    server.make_synchronous(&standby).await.unwrap();
    assert!(warnings(&url).await.unwrap().is_empty());

    let unsafe_settings = ["fsync", "full_page_writes", "synchronous_commit"];
    for setting in unsafe_settings {
        server.set(setting, "off").await.unwrap();
    }
    assert_eq!(warnings(&url).await.unwrap(), unsafe_settings);
    let neon = format!("{url}?options=-c%20neon.timeline_id%3Dabc");
    assert_eq!(warnings(&neon).await.unwrap(), ["synchronous_commit"]);
}

#[tokio::test]
async fn only_a_pooler_in_session_mode_is_accepted() {
    let server = Postgres::start().await.unwrap();
    for mode in [PoolMode::Transaction, PoolMode::Statement] {
        let pooler = server.pgbouncer(mode).await.unwrap();
        let error = warnings(&pooler.url()).await.unwrap_err();
        assert!(!error.is_transient && error.remedy.contains("session mode"), "{mode:?}: {error}");

        let options: PostgresOptions = pooler.url().parse().unwrap();
        let next = find_primary(&options).await.unwrap();
        let path = first_row(&next.client, "SHOW search_path", aesp_counterpart::DEADLINE).await.unwrap();
        assert_eq!(
            path.get(0),
            Some("\"$user\", public"),
            "the pooler's other clients find no setting of ours"
        );
    }
    let pooler = server.pgbouncer(PoolMode::Session).await.unwrap();
    assert!(warnings(&pooler.url()).await.unwrap().is_empty());
}

#[tokio::test]
async fn the_remedy_for_each_missing_privilege_works() {
    let server = Postgres::start().await.unwrap();
    let options: PostgresOptions = server.url().parse().unwrap();
    let lacks = [
        ("ALTER DATABASE aesp OWNER TO postgres", "may not create the schema"),
        ("REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC", "may not use PL/pgSQL"),
        ("DROP SCHEMA aesp CASCADE; CREATE SCHEMA aesp", "may not create tables"),
        ("ALTER TABLE aesp.aesp_state OWNER TO postgres", "does not own the table"),
    ];
    for (withdrawal, problem) in lacks {
        server.sql(withdrawal).await.unwrap();
        let error = check(&options).await.unwrap_err();
        assert!(error.problem.contains(problem), "{error}");
        server.sql(error.remedy.split_once("run: ").unwrap().1).await.unwrap();
        check(&options).await.unwrap();
        PostgresEngine::open(options.clone()).await.unwrap();
    }
}

#[tokio::test]
async fn a_schema_that_something_else_uses_is_refused() {
    let server = Postgres::start().await.unwrap();
    let mut options: PostgresOptions = server.url().parse().unwrap();
    server.sql("CREATE SCHEMA aesp AUTHORIZATION aesp CREATE TABLE orders ()").await.unwrap();
    let error = check(&options).await.unwrap_err();
    assert!(
        error.problem.contains("\"orders\"") && error.remedy.contains("store.postgres.schema"),
        "{error}"
    );

    // A key word, which SQL takes only in quotes.
    options.schema = "user".into();
    check(&options).await.unwrap();
    assert!(!has_store(&options).await.unwrap());
    PostgresEngine::open(options.clone()).await.unwrap();
    assert!(has_store(&options).await.unwrap());
    check(&options).await.unwrap();
}
