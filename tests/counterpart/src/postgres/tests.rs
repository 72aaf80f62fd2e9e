use super::{programs::output_of, *};

/// Runs SQL through a URL, as a client would.
async fn ask(server: &Postgres, url: &str, sql: &str) -> anyhow::Result<String> {
    let mut psql = server.command("psql");
    psql.args(["-XqAtw", "--dbname", url, "--command", sql]);
    output_of(psql).await
}

#[tokio::test]
async fn an_ordinary_role_keeps_its_commits_through_a_kill() {
    let mut server = Postgres::start().await.unwrap();
    let url = server.url();
    let facts = "SELECT current_setting('is_superuser'), current_setting('fsync')";
    assert_eq!(ask(&server, &url, facts).await.unwrap(), "off|on");
    assert!(ask(&server, &server.url_without_password(), "SELECT 1").await.is_err());
    ask(&server, &url, "CREATE TABLE kept AS SELECT 7 AS n").await.unwrap();

    server.kill().await.unwrap();
    assert!(ask(&server, &url, "SELECT 1").await.is_err());
    server.restart().await.unwrap();
    assert!(server.log().contains("automatic recovery in progress"));
    let pooler = server.pgbouncer(PoolMode::Transaction).await.unwrap();
    assert_eq!(ask(&server, &pooler.url(), "TABLE kept").await.unwrap(), "7");

    let folder = server.folder().to_owned();
    server.freeze();
    drop(server);
    assert!(!folder.exists());
}

#[tokio::test]
async fn a_synchronous_standby_loses_nothing_and_a_detached_one_does() {
    let mut first = Postgres::start().await.unwrap();
    let mut second = first.synchronous_standby().await.unwrap();
    first.sql("CREATE TABLE kept AS SELECT 1 AS n").await.unwrap();
    first.kill().await.unwrap();
    second.promote().await.unwrap();
    assert_eq!(second.sql("TABLE kept").await.unwrap(), "1");

    first.follow(&second).await.unwrap();
    first.detach().await.unwrap();
    second.sql("UPDATE kept SET n = 2").await.unwrap();
    second.kill().await.unwrap();
    first.promote().await.unwrap();
    assert_eq!(first.sql("TABLE kept").await.unwrap(), "1");
}
