//! `aesp doctor` on healthy and broken Hosts, and a node that is started twice.

use std::{fs, io::Write, net::TcpListener};

use aesp_tests::{Host, HostOptions, Trio, World, command::json_of, on_postgres, soon, until};
use anyhow::{Context, ensure};
use serde_json::Value;
use tokio::process::Command;

#[derive(Debug)]
struct Report {
    exit: Option<i32>,
    checks: Vec<Value>,
}

impl Report {
    async fn of(mut command: Command) -> Self {
        let output = soon("the doctor ends", command.kill_on_drop(true).output()).await.unwrap().unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        let checks = report["checks"].as_array().unwrap().clone();
        for check in checks.iter().filter(|check| check["status"] == "failed" || check["status"] == "warning")
        {
            assert!(check["remedy"].as_str().unwrap().contains("aesp "), "no command in {check}");
        }
        Self { exit: output.status.code(), checks }
    }

    fn has(&self, name: &str, status: &str, finding: &str) -> anyhow::Result<()> {
        let check = self.checks.iter().find(|check| check["name"] == name);
        let check = check.with_context(|| format!("no {name} in {self:?}"))?;
        ensure!(check["status"] == status && check["finding"].as_str().unwrap().contains(finding), "{check}");
        Ok(())
    }
}

fn aesp(host: &Host, line: &str) -> Command {
    let mut command = host.command();
    command.env("AESP_API_KEY", host.administrator_key()).args(line.split(' '));
    command
}

async fn finds(host: &Host, name: &str, status: &str, finding: &str) -> Report {
    until(&format!("{name} is {status}"), async || {
        let report = Report::of(aesp(host, "doctor")).await;
        report.has(name, status, finding)?;
        Ok(report)
    })
    .await
    .unwrap()
}

#[tokio::test]
async fn a_healthy_host_passes() {
    let archive = tempfile::tempdir().unwrap();
    let set = if on_postgres() {
        Vec::new()
    } else {
        vec![format!("backup.target=file://{}", archive.path().display())]
    };
    let host = Host::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
    if !on_postgres() {
        json_of(aesp(&host, "backup now --wait 30s")).await.unwrap();
        // The backup is a warning until the first drill, which the node runs by itself.
        finds(&host, "backup", "ok", "restores to").await;
    }
    let report = finds(&host, "certificates in use", "ok", "expires in 396 days").await;
    assert_eq!(report.exit, Some(0), "{report:?}");
    for name in [
        "configuration",
        "master key",
        "certificate files",
        "connection",
        "key provider",
        "peers",
        "components",
    ] {
        report.has(name, "ok", "").unwrap();
    }
    report.has("clock", "skipped", "single node").unwrap();

    let table = aesp(&host, "doctor --output table").output().await.unwrap();
    let table = String::from_utf8(table.stdout).unwrap();
    assert!(table.starts_with("CHECK") && table.contains("ok       serving: node-1"), "{table}");
}

#[tokio::test]
async fn a_check_that_can_not_be_made_is_skipped() {
    let mut world = World::new().await.unwrap();
    let ann = json_of(aesp(&world.host, "account create ann -t acme")).await.unwrap();
    let mut elsewhere = aesp(&world.host, "doctor");
    elsewhere.env_remove("AESP_CONFIG").current_dir(world.host.folder());
    elsewhere.env("AESP_API_KEY", ann["api_key"].as_str().unwrap());
    let report = Report::of(elsewhere).await;
    for check in &report.checks {
        let is_public = check["name"] == "connection" || check["name"] == "components";
        assert_eq!(check["status"], if is_public { "ok" } else { "skipped" }, "{check}");
    }
    assert_eq!(report.exit, Some(0));

    world.host.process().stop().await.unwrap();
    let data = world.host.folder().join("data/store/data.mdb");
    let before = fs::read(&data).ok();
    let report = finds(&world.host, "connection", "failed", "").await;
    report.has("backup", "skipped", "no node").unwrap();
    assert_eq!(report.exit, Some(1));
    if let Some(before) = before {
        report.has("store", "ok", "of 64.00 GiB").unwrap();
        assert!(fs::read(&data).unwrap() == before, "the store was changed");
        fs::write(&data, "").unwrap();
        finds(&world.host, "store", "failed", "is empty").await;
        assert_eq!(fs::metadata(&data).unwrap().len(), 0, "a store was created");
    }
}

#[tokio::test]
async fn a_killed_node_is_named_until_it_is_back_or_removed() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    finds(&trio.nodes[0], "peers", "ok", "n1, n2, n3").await;
    finds(&trio.nodes[0], "clock", "ok", "median").await;
    finds(&trio.nodes[0], "components", "ok", "no node reports").await;
    trio.nodes[2].process().kill().await.unwrap();
    finds(&trio.nodes[0], "peers", "warning", "n3 died").await;
    trio.nodes[2].restart().await.unwrap();
    finds(&trio.nodes[0], "peers", "ok", "n3").await;

    trio.nodes[2].process().kill().await.unwrap();
    finds(&trio.nodes[0], "peers", "warning", "n3 died").await;
    json_of(aesp(&trio.nodes[0], "cluster remove n3 -y")).await.unwrap();
    finds(&trio.nodes[0], "peers", "ok", "n1, n2").await;
    assert!(json_of(aesp(&trio.nodes[0], "cluster remove n9 -y")).await.is_err());
}

#[tokio::test]
async fn every_broken_part_is_reported_in_one_run() {
    let mut host = Host::start().await.unwrap();
    // Holds a port, and closes every connection.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let dead = listener.local_addr().unwrap();
    std::thread::spawn(move || listener.incoming().for_each(drop));
    let secret = host.folder().join("secret");
    fs::write(&secret, "a secret of the test").unwrap();
    let secret = format!("file:{}", secret.display());
    let sink = format!(
        "\n[[audit.sinks]]\nname = 'soc'\nkind = 'webhook'\nstart = 'beginning'\ntarget = 'http://{dead}/'\nsecret = '{secret}'\n"
    );
    let mut config = fs::OpenOptions::new().append(true).open(host.site().config()).unwrap();
    config.write_all(sink.as_bytes()).unwrap();
    host.process().stop().await.unwrap();
    host.restart().await.unwrap();

    json_of(aesp(&host, "tenant create acme")).await.unwrap();
    let add = format!("identity provider add sso -t acme --issuer https://{dead} --client-id aesp");
    json_of(aesp(&host, &add)).await.unwrap();
    let file = host.folder().join("corp.toml");
    let settings = format!(
        "kind = 'ldap'\nservers = ['ldaps://{dead}']\nbase = 'dc=a'\nbind = 'cn=b'\npassword = '{secret}'"
    );
    fs::write(&file, settings).unwrap();
    json_of(aesp(&host, &format!("directory add corp -t acme -f {}", file.display()))).await.unwrap();
    let key = host.folder().join("data/master.key");
    fs::write(&key, "no key").unwrap();

    let report = finds(&host, "audit sink soc", "failed", "takes no events").await;
    assert_eq!(report.exit, Some(1));
    report.has("master key", "failed", "master.key").unwrap();
    report.has("store", "skipped", "master key").unwrap();
    report.has("identity provider acme/sso", "failed", "").unwrap();
    report.has("directory acme/corp", "failed", &dead.to_string()).unwrap();
    report.has("backup", "warning", if on_postgres() { "" } else { "no [backup] section" }).unwrap();
    report.has("certificate files", "ok", "396 days").unwrap();
    if host.folder().join("data/store").exists() {
        fs::write(&key, [7; 32]).unwrap();
        finds(&host, "master key", "failed", "").await;
    }
}

#[tokio::test]
async fn a_failing_component_fails_the_doctor_with_or_without_credentials() {
    let mut host = Host::start().await.unwrap();
    let feed = host.folder().join("feed.txt");
    let mut config = fs::OpenOptions::new().append(true).open(host.site().config()).unwrap();
    write!(config, "\n[threat.feeds.lost]\nfile = '{}'\n", feed.display()).unwrap();
    host.process().stop().await.unwrap();
    host.restart().await.unwrap();

    let report = finds(&host, "components", "failed", "jobs fails on node-1").await;
    report.has("background jobs", "failed", "threat-feeds").unwrap();
    assert_eq!(report.exit, Some(1));
    until("it fails without credentials too", async || {
        let mut command = host.command();
        command.arg("doctor");
        let report = Report::of(command).await;
        report.has("connection", "skipped", "no credentials")?;
        report.has("components", "failed", "jobs fails")?;
        ensure!(report.exit == Some(1), "{report:?}");
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn a_secret_that_nothing_has_needed_fails_the_doctor_while_it_can_not_be_read() {
    let mut host = Host::start().await.unwrap();
    let secret = host.folder().join("secret");
    let point = format!(
        "\n[[decision_points]]\nname = 'unused'\ntarget = 'http://127.0.0.1:1/'\nsecret = 'file:{}'\n",
        secret.display()
    );
    let mut config = fs::OpenOptions::new().append(true).open(host.site().config()).unwrap();
    config.write_all(point.as_bytes()).unwrap();
    host.process().stop().await.unwrap();
    host.restart().await.unwrap();

    let unreadable = "decision_points.0.secret can't be read";
    assert_eq!(finds(&host, "components", "failed", unreadable).await.exit, Some(1));
    fs::write(&secret, "a secret of the test").unwrap();
    finds(&host, "components", "ok", "").await;
    fs::remove_file(&secret).unwrap();
    finds(&host, "components", "failed", unreadable).await;

    // A node that can't authenticate the caller is still asked for its components. Its health service is up to a second behind.
    until("the health service reports the secret", async || {
        let mut refused = aesp(&host, "doctor");
        refused.env("AESP_API_KEY", "wrong");
        let report = Report::of(refused).await;
        report.has("connection", "failed", "")?;
        report.has("components", "failed", "secrets fails")
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn a_second_start_says_that_the_node_is_running() {
    let mut host = Host::start().await.unwrap();
    let mut again = aesp(&host, &format!("node --listen-grpc {}", host.grpc()));
    let output = soon("the node gives up", again.kill_on_drop(true).output()).await.unwrap().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("node node-1 is already running, as process "), "{said}");
    assert_eq!(output.status.code(), Some(1));
    json_of(aesp(&host, "whoami")).await.unwrap();

    host.process().kill().await.unwrap();
    host.restart().await.expect("a killed node leaves no lock behind");
}
