//! A store on PostgreSQL is restored with PostgreSQL's tools, and moved to and from LMDB.

use std::net::Ipv4Addr;

use aesp_counterpart::{
    Postgres,
    postgres::{Setup, url_of},
};
use aesp_tests::{Host, Site, command::json_of, scrape, soon, until};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::process::Command;

use super::destroyed::Doomed;

/// Runs the command line with the site's own store, or with another.
fn aesp(host: &Host, store: Option<&str>, line: &str) -> Command {
    let mut command = host.command();
    command.current_dir(host.folder()).env("AESP_API_KEY", host.administrator_key()).args(line.split(' '));
    if let Some(store) = store {
        command.env("AESP_STORE__PATH", store);
    }
    command
}

async fn run(host: &Host, line: &str) -> Value {
    json_of(aesp(host, None, line)).await.unwrap()
}

/// Returns what a command that must fail wrote to standard error.
async fn refusal(mut command: Command) -> String {
    let output = soon("the command ends", command.output()).await.unwrap().unwrap();
    assert!(!output.status.success(), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

async fn node_on(store: &str) -> Host {
    let site = Site::cluster_from(&[format!("store.path={store}")], Vec::new()).await.unwrap();
    site.node("n1").await.unwrap()
}

async fn restart_on(host: &mut Host, store: &str) {
    host.set(format!("store.path={store}"));
    host.restart().await.unwrap();
}

async fn has_tenant(host: &Host, name: &str) -> bool {
    run(host, "tenant list").await["tenants"].as_array().unwrap().iter().any(|tenant| tenant["name"] == name)
}

/// Verifies the platform's log, and returns how many restore epochs it has.
async fn epochs(host: &Host) -> usize {
    run(host, "audit export -f platform.jsonl").await;
    assert_eq!(run(host, "audit verify platform.jsonl").await["verified"], true);
    let log = std::fs::read_to_string(host.folder().join("platform.jsonl")).unwrap();
    log.matches("\"action\":\"store.restored\"").count()
}

async fn archive_everything(server: &Postgres) {
    let segment = server.sql("SELECT pg_walfile_name(pg_switch_wal())").await.unwrap();
    let archived = format!("SELECT last_archived_wal >= '{segment}' COLLATE \"C\" FROM pg_stat_archiver");
    server.wait_until(&archived).await.unwrap();
}

async fn recover(copy: &mut Postgres, archive_of: &Postgres, time: &str) {
    let archive = archive_of.folder().display();
    copy.configure(&format!("restore_command = 'cp {archive}/wal-%f %p'")).unwrap();
    copy.configure(&format!("recovery_target_time = '{time}'")).unwrap();
    copy.configure("recovery_target_action = promote\narchive_mode = off").unwrap();
    copy.write("recovery.signal", "").unwrap();
    copy.restart().await.unwrap();
    copy.wait_until("SELECT NOT pg_is_in_recovery()").await.unwrap();
}

async fn assert_the_rules_have_their_metrics(host: &Host) {
    let rules = include_str!(concat!(env!("AESP_REPOSITORY"), "/deploy/prometheus/rules.yml"));
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let answer = client.get(format!("http://{}/metrics", host.metrics())).send().await.unwrap();
    let metrics = answer.text().await.unwrap();
    let words = rules.split(|c: char| !c.is_alphanumeric() && c != '_');
    for metric in words.filter(|word| word.starts_with("aesp_postgres_")) {
        assert!(metrics.contains(&format!("\n{metric} ")), "{metric}");
    }
}

async fn passes(host: &Host, id: &str) {
    let passed = until(id, async || {
        let status = json_of(aesp(host, None, "compliance status")).await?;
        let check = status["checks"].as_array().unwrap().iter().find(|check| check["id"] == id);
        ensure!(check.is_some_and(|check| check["status"] == "pass"), "{check:?}");
        Ok(())
    });
    passed.await.unwrap();
}

/// Returns the URL with an expired client certificate. The server offers no TLS, so it never sees it.
fn with_expired_certificate(host: &Host, url: &str) -> String {
    let mut params = rcgen::CertificateParams::default();
    params.not_after = rcgen::date_time_ymd(2020, 1, 1);
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate_file = host.folder().join("database.pem");
    let key_file = host.folder().join("database.key");
    std::fs::write(&certificate_file, params.self_signed(&key).unwrap().pem()).unwrap();
    std::fs::write(&key_file, key.serialize_pem()).unwrap();
    format!("{url}?sslcert={}&sslkey={}", certificate_file.display(), key_file.display())
}

async fn assert_the_expiry_is_reported(host: &Host, url: &str) {
    let measured = until("the expiry is measured", async || {
        let end = scrape(host, "aesp_pki_certificate_not_after_seconds{purpose=\"database\"}").await?;
        ensure!(end == 1_577_836_800.0, "{end}");
        Ok(())
    });
    measured.await.unwrap();
    let said = refusal(aesp(host, Some(url), "doctor")).await;
    assert!(said.contains("certificate files"), "{said}");
}

#[tokio::test]
async fn a_point_in_time_is_drilled_and_adopted_without_the_keys_destroyed_since() {
    let settings = vec!["archive_mode = on".into(), "archive_command = 'cp %p ../wal-%f'".into()];
    let primary = Postgres::with(Setup { settings, ..Setup::default() }).await.unwrap();
    let mut host = node_on(&primary.url()).await;
    let mut copy = Postgres::without_data(Ipv4Addr::LOCALHOST.into()).unwrap();
    copy.load_backup(&primary).await.unwrap();
    run(&host, "tenant create before").await;
    let doomed = Doomed::create(&host).await;
    let point = primary.sql("SELECT clock_timestamp()").await.unwrap();
    run(&host, "tenant create after").await;
    Doomed::destroy(&host).await;
    archive_everything(&primary).await;
    recover(&mut copy, &primary, &point).await;

    for line in ["backup now", "backup list", "backup verify", "restore --at latest", "drill"] {
        let said = refusal(aesp(&host, None, line)).await;
        assert!(said.contains("PostgreSQL"), "{line}: {said}");
    }
    let said = refusal(aesp(&host, None, &format!("drill --restored {}", primary.url()))).await;
    assert!(said.contains("store.path names"), "{said}");
    let drilled = run(&host, &format!("drill --restored {}", copy.url_without_password())).await;
    assert!(drilled["passed"] == true && drilled["events_verified"].as_u64() > Some(0), "{drilled}");
    let status = super::status(&host).await.unwrap();
    assert!(status.restorable_to_ms > 0 && status.trouble.is_empty(), "{status:?}");
    assert!(status.last_drill.is_some_and(|drill| drill.passed));
    assert_eq!(scrape(&host, "aesp_backup_external").await.unwrap(), 1.0);
    assert_the_rules_have_their_metrics(&host).await;
    passes(&host, "backup-age").await;
    passes(&host, "restore-drill").await;

    let with_original = format!("store adopt --later {}", primary.url_without_password());
    let said = refusal(aesp(&host, Some(&copy.url()), &with_original)).await;
    assert!(said.contains("nodes serve"), "{said}");
    assert!(has_tenant(&host, "after").await, "the original goes on");

    host.process().stop().await.unwrap();
    // A server that is down, so that only the copy can answer.
    let absent = Postgres::without_data(Ipv4Addr::LOCALHOST.into()).unwrap();
    let two_hosts = url_of(&[absent.address(), copy.address()]);
    let mut adopt = aesp(&host, Some(&two_hosts), "store adopt --later env:OLD_DATABASE");
    adopt.env("OLD_DATABASE", primary.url());
    let adopted = json_of(adopt).await.unwrap();
    assert_eq!(adopted["adopted"], copy.url_without_password());
    assert_eq!(adopted["replaced"], json!([primary.url_without_password()]));
    let said = refusal(aesp(&host, Some(&primary.url()), "store export -f original.export")).await;
    assert!(said.contains(&format!("was replaced when {} was", copy.url_without_password())), "{said}");
    assert!(said.contains("aesp store adopt --later"), "{said}");
    restart_on(&mut host, &url_of(&[primary.address(), copy.address()])).await;
    doomed.assert_destroyed(&adopted, &host).await;
    assert!(has_tenant(&host, "before").await && !has_tenant(&host, "after").await);
    assert_eq!(epochs(&host).await, 1);
}

#[tokio::test]
async fn an_incomplete_copy_fails_its_drill_and_a_scratch_copy_replaces_nothing() {
    let primary = Postgres::start().await.unwrap();
    let mut host = node_on(&primary.url()).await;
    let mut copy = Postgres::without_data(Ipv4Addr::LOCALHOST.into()).unwrap();
    copy.load_backup(&primary).await.unwrap();
    copy.restart().await.unwrap();
    copy.sql("DROP INDEX aesp.aesp_history_until").await.unwrap();
    for line in [format!("drill --restored {}", copy.url()), format!("store adopt --later {}", copy.url())] {
        let said = refusal(aesp(&host, None, &line)).await;
        assert!(said.contains("the index of aesp_history (until) is missing"), "{said}");
    }
    assert!(super::status(&host).await.unwrap().last_drill.is_some_and(|drill| !drill.passed));

    copy.sql("CREATE INDEX ON aesp.aesp_history (until)").await.unwrap();
    host.process().stop().await.unwrap();
    let line = format!("store adopt --keep-later --later {}", primary.url());
    let adopted = json_of(aesp(&host, Some(&copy.url()), &line)).await.unwrap();
    assert_eq!(adopted["replaced"], json!([]));
    run(&host, "store export -f original.export").await;
}

#[tokio::test]
async fn a_host_moves_from_lmdb_to_postgresql_and_back() {
    let server = Postgres::start().await.unwrap();
    let database = server.url();
    let mut host = node_on("lmdb:store").await;
    run(&host, "tenant create first").await;
    host.process().stop().await.unwrap();
    let said = refusal(aesp(&host, Some(&database), "store export -f nothing.export")).await;
    assert!(said.contains("there is no store"), "{said}");

    run(&host, "store export -f lmdb.export").await;
    let imported = json_of(aesp(&host, Some(&database), "store import -f lmdb.export")).await.unwrap();
    assert_eq!(imported["imported_into"], server.url_without_password());
    let said = refusal(aesp(&host, Some(&database), "store import -f lmdb.export")).await;
    assert!(said.contains("not empty"), "{said}");
    let with_certificate = with_expired_certificate(&host, &database);
    restart_on(&mut host, &with_certificate).await;
    assert_the_expiry_is_reported(&host, &with_certificate).await;
    run(&host, "tenant create second").await;
    host.process().stop().await.unwrap();

    let back = format!("lmdb:{}", host.folder().join("back").display());
    json_of(aesp(&host, Some(&database), "store export -f postgres.export")).await.unwrap();
    json_of(aesp(&host, Some(&back), "store import -f postgres.export")).await.unwrap();
    restart_on(&mut host, &back).await;
    assert!(has_tenant(&host, "first").await && has_tenant(&host, "second").await);
    assert_eq!(epochs(&host).await, 2);
}
