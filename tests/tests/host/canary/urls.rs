//! Secrets in configured URLs, headers and variables stay out of logs, errors, status output and audit events.

use std::{fs, path::Path};

use aesp_sdk::v1::{PutCredentialRequest, QueryEventsRequest};
use aesp_tests::{Host, McpClient, Process, World, command::json_of, reserve_port, until};
use anyhow::ensure;
use serde_json::json;

use super::search;
use crate::{
    mcp_mock,
    mcp_servers::calls,
    support::{aesp_for, fails},
};

/// Every secret here begins with it.
const CANARY: &str = "canary-";
const SECRET_PARTS: &str = "canary-path-1a2/mcp?key=canary-query-3b4";

#[track_caller]
fn assert_clean(text: &str, expected: &str) {
    assert!(text.contains(expected), "{expected} is not in {text}");
    assert!(!text.contains(CANARY), "{text}");
}

fn assert_no_file_has_a_secret(folder: &Path) {
    let mut searched = 0;
    search(folder, &[("a secret", CANARY.to_owned())], &mut searched);
    assert!(searched > 10_000, "only {searched} bytes were there to search");
}

fn write(folder: &Path, name: &str, text: &str) -> String {
    let path = folder.join(name);
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

#[tokio::test]
async fn the_import_and_setup_show_no_secret_of_a_server_that_fails() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let origin = mcp_mock::start().await;
    let closed = reserve_port().unwrap();
    let script = "echo cannot log in with $API_TOKEN to $0 >&2";
    let servers = json!({ "mcpServers": {
        "gone": { "url": format!("{origin}/gone/{SECRET_PARTS}"), "headers": { "Authorization": "Bearer canary-header-5c6" } },
        "down": { "url": format!("http://bob:canary-user-7d8@127.0.0.1:{closed}/{SECRET_PARTS}") },
        "wrong": { "url": format!("ftp://bob:canary-user-7d8@127.0.0.1/{SECRET_PARTS}") },
        "child": { "command": "sh", "args": ["-c", script, "db://bob:canary-argument-9e0@db"], "env": { "API_TOKEN": "canary-variable-1f2" } },
    } });
    let file = write(folder.path(), "mcp.json", &servers.to_string());
    let imported = fails(aesp_for(&world, &["import", "mcp", "--file", &file])).await;
    for cause in [
        "cannot serve /gone/[redacted]",
        &format!("127.0.0.1:{closed}/…"),
        "ftp://127.0.0.1/…",
        "cannot log in",
    ] {
        assert_clean(&imported, cause);
    }
    let dir = folder.path().join("bridge").display().to_string();
    let mut setup = world.host.command();
    setup.env("AESP_API_KEY", world.host.administrator_key());
    setup.args(["--output", "table", "setup", "--servers", &file, "--dir", &dir]);
    assert_clean(&fails(setup).await, "cannot serve /gone/[redacted]");

    let mistyped =
        write(folder.path(), "servers.toml", "[[servers]]\ncommand = \"server --token canary-3g4\"");
    assert_clean(&fails(aesp_for(&world, &["import", "mcp", "--file", &mistyped])).await, "line 2");
}

#[tokio::test]
async fn the_basic_credential_made_of_a_urls_user_part_is_not_shown() {
    let world = World::new().await.unwrap();
    let origin = mcp_mock::start().await;
    for user in ["bob:canary-user-7d8", "bob:canary-%40%2F7d8", "canary-token-7d8"] {
        let url = format!("{}/gone", origin.replace("://", &format!("://{user}@")));
        let refused = fails(aesp_for(&world, &["import", "mcp", "--url", &url])).await;
        assert_clean(&refused, "cannot serve /gone for [redacted]");
    }
}

#[tokio::test]
async fn a_bridge_shows_no_secret_in_its_log_or_to_callers() {
    let folder = tempfile::tempdir().unwrap();
    let origin = mcp_mock::start().await;
    let closed = reserve_port().unwrap();
    let header = write(folder.path(), "header", "Bearer canary-header-5c6");
    let server =
        format!("url = \"{origin}/{SECRET_PARTS}\"\nheaders = {{ authorization = \"file:{header}\" }}");
    let personal =
        format!("{server}\ninclude = [\"refuses\"]\ncredential_in = \"authorization\"\ncredential = \"own\"");
    let exchange = format!("exchange = {{ url = \"http://127.0.0.1:{closed}/{SECRET_PARTS}\" }}");
    let working = format!(
        "[[servers]]\n{server}\n[[servers]]\nprefix = \"own_\"\n{personal}\n[[servers]]\nprefix = \"exchanged_\"\n{personal}\n{exchange}\n"
    );
    let imported = write(folder.path(), "working.toml", &working);
    let file = write(
        folder.path(),
        "all.toml",
        &format!("{working}[[servers]]\nurl = \"{origin}/gone/{SECRET_PARTS}\""),
    );
    let mut world = World::new().await.unwrap();
    json_of(aesp_for(&world, &["import", "mcp", "--activate", "--file", &imported])).await.unwrap();
    let mut bridge = world.host.command();
    bridge.env("AESP_CLIENT_CERT", &world.certificate.certificate);
    bridge.env("AESP_CLIENT_KEY", &world.certificate.key);
    bridge.args(["runtime", "mcp", "--runtime-id", "worker", "--file", &file]);
    let log = world.host.folder().join("bridge.log");
    let mut bridge = Process::start(bridge, &log).unwrap();

    let request =
        PutCredentialRequest { name: "own".into(), secret: "canary-own-5h6".into(), expires_at_ms: 0 };
    world.agent.client(&world.host).unwrap().credentials().put_credential(request).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    calls(&client, "whoami", json!({})).await;
    for (tool, cause) in [
        ("refuses", "cannot serve /[redacted]"),
        ("own_refuses", "cannot serve /[redacted]"),
        ("crashes", "HTTP 500"),
        ("exchanged_refuses", "did not run"),
    ] {
        assert_clean(&client.call(tool, json!({}), json!({})).await.unwrap().to_string(), cause);
    }
    assert_clean(
        &format!("{:?}", world.acme.events(QueryEventsRequest::default()).await.unwrap()),
        "refuses",
    );
    bridge.stop().await.unwrap();
    world.host.process().stop().await.unwrap();
    let logged = fs::read_to_string(log).unwrap();
    for cause in ["mcp server is bridged", "cannot serve /gone/[redacted]", "failed a call", "gave no token"]
    {
        assert_clean(&logged, cause);
    }
    assert_no_file_has_a_secret(world.host.folder());
}

#[tokio::test]
async fn a_node_shows_no_secret_of_its_sinks_receivers_feeds_and_servers() {
    let folder = tempfile::tempdir().unwrap();
    let origin = mcp_mock::start().await;
    let url = format!("{origin}/gone/{SECRET_PARTS}");
    let secret = write(folder.path(), "secret", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
    let servers = write(folder.path(), "servers.toml", &format!("[[servers]]\nurl = \"{url}\""));
    let webhook = format!("name = 'hook'\nkind = 'webhook'\ntarget = '{url}'\nsecret = 'file:{secret}'");
    let mut world = World::new().await.unwrap();
    let config = world.host.site().config();
    let original = fs::read_to_string(&config).unwrap();
    let sections = format!(
        "[[audit.sinks]]\n{webhook}\n[[alerts.receivers]]\n{webhook}\n[threat.feeds.bad]\nurl = '{url}'\n\
         [bridge]\nruntime_id = 'tools'\nfile = '{servers}'\n"
    );
    fs::write(&config, format!("{original}\n{sections}")).unwrap();
    world.host.process().stop().await.unwrap();
    world.host.restart().await.unwrap();
    let register = ["runtime", "register", "tools", "--identity", "node:tools", "--serves", "acme"];
    json_of(aesp_for(&world, &register)).await.unwrap();
    for (line, expected) in [
        ("audit sink list", "cannot serve /gone/[redacted]"),
        ("alert receivers list", origin.as_str()),
        ("threat status", "\"failing\": true"),
        ("cluster status", "did not answer as an MCP server does"),
        ("doctor", "takes no events"),
        ("audit search", "runtime.register"),
    ] {
        let shown = until(line, async || {
            let mut command = world.host.command();
            command.env("AESP_API_KEY", world.host.administrator_key()).args(line.split(' '));
            let output = command.output().await?;
            let shown = String::from_utf8([output.stdout, output.stderr].concat())?;
            ensure!(shown.contains(expected), "{shown}");
            Ok(shown)
        });
        assert_clean(&shown.await.unwrap(), expected);
    }
    world.host.process().stop().await.unwrap();
    fs::write(config, original).unwrap();
    assert_no_file_has_a_secret(world.host.folder());
}

#[tokio::test]
async fn a_wrong_url_in_the_configuration_is_not_repeated() {
    let host = Host::start().await.unwrap();
    let config = host.site().config();
    let original = fs::read_to_string(&config).unwrap();
    for start in ["https://bob:canary-user-7d8@127.0.0.1", "127.0.0.1"] {
        let sink = format!("[[audit.sinks]]\nname = 'a'\nkind = 'otlp'\ntarget = '{start}/{SECRET_PARTS}'");
        fs::write(&config, format!("{original}\n{sink}")).unwrap();
        let mut check = host.command();
        check.args(["config", "check"]);
        assert_clean(&fails(check).await, "audit.sinks.0.target");
    }
}
