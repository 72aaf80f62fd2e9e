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
    let paused = check_restored(&standby.url().parse().unwrap()).await.unwrap_err().of_flag("--restored");
    assert!(paused.remedy.contains("pg_promote") && !paused.remedy.contains("store.path"), "{paused}");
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
        let next = find_primary(&options, Purpose::Serve).await.unwrap();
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
        ("ALTER TABLE aesp.aesp_state OWNER TO postgres", "does not own"),
        ("ALTER ROUTINE aesp.aesp_commit OWNER TO postgres", "does not own"),
        ("REVOKE ALL ON ALL TABLES IN SCHEMA aesp FROM aesp", "may not read and write"),
        ("REVOKE DELETE ON aesp.aesp_history FROM aesp", "may not read and write"),
        ("REVOKE ALL ON ALL ROUTINES IN SCHEMA aesp FROM aesp, PUBLIC", "may not run"),
        // As after `pg_restore --no-owner`.
        (
            "ALTER SCHEMA aesp OWNER TO postgres; REASSIGN OWNED BY aesp TO postgres; REVOKE ALL ON SCHEMA aesp FROM aesp",
            ", and does not own",
        ),
    ];
    for (withdrawal, problem) in lacks {
        server.sql(withdrawal).await.unwrap();
        let error = check(&options).await.unwrap_err();
        assert!(error.problem.contains(problem), "{error}");
        assert_eq!(check_restored(&options).await.unwrap_err(), error);
        server.sql(error.remedy.split_once("run: ").unwrap().1).await.unwrap();
        check(&options).await.unwrap();
        PostgresEngine::open(options.clone()).await.unwrap();
    }
    server.sql("REVOKE CONNECT ON DATABASE aesp FROM aesp, PUBLIC").await.unwrap();
    let error = check(&options).await.unwrap_err();
    assert!(error.remedy.contains("GRANT CONNECT ON DATABASE \"aesp\" TO"), "{error}");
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

/// Runs one of PostgreSQL's programs on the server's database.
async fn run(server: &Postgres, line: &str) {
    let (program, arguments) = line.split_once(' ').unwrap();
    let output = server.command(program).args(arguments.split(' ')).output().await.unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
}

async fn restore(server: &Postgres, flags: &str) {
    server.sql("DROP SCHEMA aesp CASCADE").await.unwrap();
    run(server, &format!("pg_restore --dbname=aesp {flags} dump")).await;
}

async fn assert_incomplete(options: &PostgresOptions, fault: &str) {
    let contents = check_restored(options).await.unwrap();
    assert!(
        matches!(&contents, Contents::Incomplete(faults) if faults.contains(fault)),
        "{fault}: {contents:?}"
    );
    let error = check(options).await.unwrap_err();
    assert!(error.problem.contains(fault) && !error.is_transient, "{error}");
}

#[tokio::test]
async fn a_store_with_a_part_missing_or_changed_is_refused() {
    let server = Postgres::start().await.unwrap();
    let options: PostgresOptions = server.url().parse().unwrap();
    assert_eq!(check_restored(&options).await.unwrap(), Contents::Nothing);
    PostgresEngine::open(options.clone()).await.unwrap();
    run(&server, "pg_dump --format=custom --file=dump").await;
    restore(&server, "--section=pre-data --section=data").await;
    assert_incomplete(&options, "the primary key of aesp_changes (version, key) is missing").await;
    restore(&server, "--schema-only").await;
    assert_incomplete(&options, "the rows of aesp_state are missing").await;

    let damages = [
        ("DROP TABLE aesp_state", "\"aesp_state\" does not exist"),
        ("DROP TABLE aesp_watched", "the table aesp_watched is missing"),
        ("ALTER TABLE aesp_entries SET UNLOGGED", "the table aesp_entries is changed"),
        ("ALTER TABLE aesp_marks ALTER id DROP DEFAULT", "the table aesp_marks is changed"),
        ("DROP INDEX aesp_history_until", "the index of aesp_history (until) is missing"),
        ("DROP ROUTINE aesp_prune", "the routine aesp_prune is missing"),
        ("DROP ROUTINE aesp_faults", "aesp_faults() does not exist"),
        (
            "CREATE OR REPLACE PROCEDURE aesp_accept() LANGUAGE sql AS ''",
            "the routine aesp_accept is changed",
        ),
        ("DELETE FROM aesp_marks WHERE kind = 'pruned'", "rows of aesp_marks are missing"),
        ("TRUNCATE aesp_terms", "rows of aesp_terms are missing"),
    ];
    for (damage, fault) in damages {
        restore(&server, "--exit-on-error").await;
        server.sql(&format!("SET search_path = aesp; {damage}")).await.unwrap();
        assert_incomplete(&options, fault).await;
    }

    restore(&server, "--exit-on-error").await;
    let harmless =
        "CREATE INDEX ON aesp.aesp_entries (version); ALTER TABLE aesp.aesp_entries SET (fillfactor = 90);
        ALTER SCHEMA aesp RENAME TO other";
    server.sql(harmless).await.unwrap();
    let renamed = PostgresOptions { schema: "other".into(), ..options };
    assert_eq!(check_restored(&renamed).await.unwrap(), Contents::Store);
}
