//! The Prometheus rules, their runbook and the dashboards in `deploy/`, against promtool and a real Prometheus.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{collections::BTreeSet, fs, io::Write, path::Path, time::Duration};

use aesp_counterpart::program;
use aesp_tests::{Contract, Process, Site, Trio, aesp_binary, command::json_of, reserve_port, until};
use anyhow::{Context, ensure};
use axum::{Router, http::StatusCode, routing::post};
use serde_json::{Value, json};
use tokio::{net::TcpListener, process::Command, time::sleep};

const RULES: &str = concat!(env!("AESP_REPOSITORY"), "/deploy/prometheus/rules.yml");
const RULE_TESTS: &str = concat!(env!("AESP_REPOSITORY"), "/deploy/prometheus/rules.test.yml");
const DASHBOARDS: &str = concat!(env!("AESP_REPOSITORY"), "/deploy/grafana");
const RUNBOOK: &str = concat!(env!("AESP_REPOSITORY"), "/docs/operations/runbook.md");
/// The webhook URL of a receiver ends with it.
const CANARY: &str = "canary-of-the-channel";

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(path).unwrap()
}

#[tokio::test]
async fn the_rules_pass_their_promtool_tests() {
    let Some(promtool) = program("AESP_PROMETHEUS_BIN", "prometheus", "promtool") else { return };
    let output = Command::new(promtool).args(["test", "rules", RULE_TESTS]).output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
}

#[tokio::test]
async fn every_alert_has_a_test_and_a_runbook_entry_with_real_commands() {
    let rules = read(RULES);
    let tests = read(RULE_TESTS);
    let runbook = read(RUNBOOK);
    let alerts: BTreeSet<_> =
        rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    let entries: Vec<_> =
        runbook.split("\n### ").skip(1).map(|entry| entry.split_once('\n').unwrap()).collect();
    assert!(!alerts.is_empty());
    assert_eq!(alerts, entries.iter().map(|(alert, _)| *alert).collect());
    for (alert, entry) in entries {
        assert!(rules.contains(&format!("runbook.md#{}\n", alert.to_lowercase())), "{alert} has no link");
        let fires = format!("alertname=\"{alert}\"");
        let tested = |case: &str| case.contains("*quiet") && case.contains(&fires);
        assert!(tests.split("- name:").any(tested), "no test has {alert} first quiet and then firing");
        let commands: Vec<_> = entry.split('`').filter_map(|code| code.strip_prefix("aesp ")).collect();
        assert!(!commands.is_empty(), "the entry of {alert} names no command");
        for command in commands {
            // An unknown command or flag is refused before `--help` is read.
            let mut help = Command::new(aesp_binary().unwrap());
            let output = help.args(command.split_whitespace()).arg("--help").output().await.unwrap();
            assert!(output.status.success(), "aesp {command}: {}", String::from_utf8_lossy(&output.stderr));
        }
    }
}

/// Three nodes with a backup, a sink and an alert receiver. A file lies where the archive's folder belongs, and the sink rejects the events
/// of the tool `nowhere`, because counters of failures exist only after the first.
async fn cluster() -> anyhow::Result<Trio> {
    let sink = async |events: String| {
        if events.contains("nowhere") { StatusCode::BAD_REQUEST } else { StatusCode::OK }
    };
    let routes = Router::new().route("/sink", post(sink)).route(&format!("/{CANARY}"), post(async || "ok"));
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let stub = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async move { axum::serve(listener, routes).await.unwrap() });
    let site =
        Site::cluster_from(&["store.path=lmdb:store".into()], vec!["cluster.lease_ms=6000".into()]).await?;
    fs::write(site.folder().join("secret"), format!("{stub}/{CANARY}"))?;
    fs::write(site.folder().join("archive"), "")?;
    let folder = site.folder().display();
    write!(
        fs::OpenOptions::new().append(true).open(site.config())?,
        "\n[backup]\ntarget = \"file://{folder}/archive\"\nsegment_seconds = 1\ndrill_hours = 0\n\
         [[audit.sinks]]\nname = \"soc\"\nkind = \"webhook\"\ntarget = \"{stub}/sink\"\nsecret = \"file:{folder}/secret\"\n\
         [alerts]\ndefault = [\"ops\"]\n\
         [[alerts.receivers]]\nname = \"ops\"\nkind = \"slack\"\nsecret = \"file:{folder}/secret\"\ngroup_wait_seconds = 0\n"
    )?;
    Trio::on(site).await
}

struct Prometheus {
    process: Process,
    port: u16,
}

impl Prometheus {
    async fn scraping(program: &Path, trio: &Trio) -> anyhow::Result<Self> {
        let folder = trio.site.folder();
        let targets: Vec<_> = trio.nodes.iter().map(|node| node.metrics().to_string()).collect();
        let config = json!({
            "global": { "scrape_interval": "1s", "evaluation_interval": "1s" },
            "rule_files": [RULES],
            "scrape_configs": [{ "job_name": "aesp", "static_configs": [{ "targets": targets }] }],
        });
        fs::write(folder.join("prometheus.yml"), config.to_string())?;
        let port = reserve_port()?;
        let mut command = Command::new(program);
        command.current_dir(folder).args(["--config.file=prometheus.yml", "--storage.tsdb.path=prometheus"]);
        command.arg(format!("--web.listen-address=127.0.0.1:{port}"));
        let process = Process::start(command, &folder.join("prometheus.log"))?;
        process.listening(port).await?;
        Ok(Self { process, port })
    }

    async fn get(&self, path: &str, parameters: &[(&str, &str)]) -> anyhow::Result<Value> {
        self.process.check_running()?;
        let url = format!("http://127.0.0.1:{}/api/v1/{path}", self.port);
        let url = reqwest::Url::parse_with_params(&url, parameters)?;
        let text = reqwest::Client::builder().no_proxy().build()?.get(url).send().await?.text().await?;
        let mut answer: Value = serde_json::from_str(&text).context(text)?;
        ensure!(answer["status"] == "success", "{answer}");
        Ok(answer["data"].take())
    }

    /// Waits until the query returns a number. A quantile of no observations is NaN, which a panel shows as nothing.
    async fn has_data(&self, query: &str) {
        let found = until(query, async || {
            let data = self.get("query", &[("query", query)]).await?;
            let number = |series: &Value| series["value"][1].as_str()?.parse::<f64>().ok();
            ensure!(list(&data["result"]).filter_map(number).any(f64::is_finite), "{data}");
            Ok(())
        });
        found.await.unwrap();
    }
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().unwrap().iter()
}

fn dashboard_queries() -> Vec<String> {
    let mut queries = Vec::new();
    for file in fs::read_dir(DASHBOARDS).unwrap() {
        let dashboard: Value = serde_json::from_str(&read(file.unwrap().path())).unwrap();
        for target in list(&dashboard["panels"]).flat_map(|panel| list(&panel["targets"])) {
            let variables =
                [("$namespace", ".*"), ("$job", "aesp"), ("$__rate_interval", "1m"), ("$__range", "1h")];
            let query = target["expr"].as_str().unwrap().to_owned();
            queries.push(variables.iter().fold(query, |query, (name, value)| query.replace(name, value)));
        }
    }
    queries
}

#[tokio::test(flavor = "multi_thread")]
async fn a_loaded_cluster_has_data_for_every_dashboard_query_and_rule() {
    let Some(program) = program("AESP_PROMETHEUS_BIN", "prometheus", "prometheus") else { return };
    let mut trio = cluster().await.unwrap();
    let prometheus = Prometheus::scraping(&program, &trio).await.unwrap();
    trio.offer(Contract::new("nowhere")).await.unwrap();
    // Six callers for three slots, so that calls queue.
    let slow = |_, args| async move {
        sleep(Duration::from_millis(200)).await;
        Ok(args)
    };
    let _workers = trio.workers(|runtime| runtime.concurrency(1).tool("echo", slow)).await.unwrap();
    let own = trio.session(0).await.unwrap();
    let forwarded = trio.through(1, &own).await.unwrap();
    let callers = [&own, &forwarded].repeat(3).into_iter().map(|session| (session.clone(), "echo"));
    for (session, tool) in callers.chain([(own.clone(), "nowhere")]) {
        tokio::spawn(async move {
            loop {
                // No Runtime serves `nowhere`. The queries below show what became of the calls.
                drop(session.call(tool, json!({ "text": "load" })).send().await);
                sleep(Duration::from_millis(if tool == "echo" { 10 } else { 1_000 })).await;
            }
        });
    }
    prometheus.has_data("aesp_backup_failures_total").await;
    fs::remove_file(trio.site.folder().join("archive")).unwrap();

    let mut queries = dashboard_queries();
    assert!(!queries.is_empty());
    for query in &queries {
        prometheus.has_data(query).await;
    }
    prometheus.has_data("job:aesp_call_errors:rate5m > 0").await;
    let rules = prometheus.get("rules", &[]).await.unwrap();
    for rule in list(&rules["groups"]).flat_map(|group| list(&group["rules"])) {
        assert_eq!(rule["health"], "ok", "{rule}");
        // The unserved tool and a busy machine may start the objectives' alerts. These must not mistake a healthy node or a follower's 0.
        let quiet =
            ["Down", "Shards", "Certificate", "Revocation", "AlmostFull", "Witness", "Damaged", "Drill"];
        let name = rule["name"].as_str().unwrap();
        assert!(!quiet.iter().any(|part| name.contains(part)) || rule["state"] == "inactive", "{rule}");
        queries.push(rule["query"].as_str().unwrap().to_owned());
    }
    let words =
        queries.iter().flat_map(|query| query.split(|c: char| !c.is_alphanumeric() && !"_:".contains(c)));
    let mut metrics: BTreeSet<_> = words.filter(|word| word.contains("aesp_")).collect();
    // It has a series for each MCP server, and this cluster has none. servers/life_cycle.rs reads it.
    metrics.remove("aesp_servers");
    // This cluster is on LMDB. backup/postgres.rs reads them.
    metrics.retain(|metric| !metric.starts_with("aesp_postgres_"));
    for metric in metrics {
        prometheus.has_data(metric).await;
    }

    prometheus.has_data(r#"aesp_alert_deliveries_total{receiver="ops",outcome="delivered"}"#).await;
    for arguments in [&["config", "show"][..], &["alert", "receivers", "list"]] {
        let mut command = trio.nodes[0].command();
        command.env("AESP_API_KEY", trio.site.administrator_key()).args(arguments);
        let shown = json_of(command).await.unwrap().to_string();
        assert!(shown.contains("slack") && !shown.contains(CANARY), "{shown}");
    }
    assert!(trio.nodes.iter_mut().all(|node| !node.process().log().concat().contains(CANARY)));
}
