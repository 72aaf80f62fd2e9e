//! `aesp server`, as an administrator types it.

use std::{fs, process::Stdio};

use aesp_tests::{Host, HostOptions, McpClient, Process, until};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;

use crate::{
    mcp_mock,
    mcp_servers::calls,
    mcp_upstreams::{aesp, lists, stub},
};

/// A new Host whose node may reach servers on this machine, and its platform administrator.
struct Administrator {
    host: Host,
}

impl Administrator {
    async fn new() -> Self {
        let set = vec!["bridge.private_networks=127.0.0.1".to_owned()];
        Self { host: Host::with(HostOptions { set, ..HostOptions::default() }).await.unwrap() }
    }

    async fn run(&self, line: &str) -> Value {
        let (code, shown, said) = aesp(&self.host, &line.split(' ').collect::<Vec<_>>()).await;
        assert_eq!(code, Some(0), "{line}: {shown} {said}");
        shown
    }

    /// Returns the exit code, and all that a person would see.
    async fn sees(&self, line: &str, input: &str) -> (Option<i32>, String) {
        let mut command = self.host.command();
        command.env("AESP_API_KEY", self.host.administrator_key()).args(["--output", "table"]);
        command.args(line.split(' ')).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).await.unwrap();
        let output = child.wait_with_output().await.unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    async fn agent(&self, name: &str, server: &str) -> McpClient {
        let made =
            self.run(&format!("account create {name} -t default --role agent --role mcp-{server}")).await;
        McpClient::new(&self.host, made["api_key"].as_str(), None).unwrap()
    }

    /// Runs the command that `aesp server bridge` prints, and waits until the bridge is connected.
    async fn bridge(&self) -> Process {
        let printed = self.run("server bridge tools --allow-programs").await;
        let words = printed["command"].as_array().unwrap().iter().map(|word| word.as_str().unwrap());
        let mut command = self.host.command();
        command.args(words.skip(1)).current_dir(self.host.folder()).env_remove("AESP_CA");
        let bridge = Process::start(command, &self.host.folder().join("bridge.log")).unwrap();
        let connected = until("the bridge connects", async || {
            let listed = self.run("runtime list -t default").await;
            ensure!(listed["runtimes"][0]["runtime_id"] == "tools", "{listed}");
            Ok(())
        });
        connected.await.unwrap();
        bridge
    }

    fn stub(&self, name: &str, spec: &Value) -> String {
        stub(self.host.folder(), name, spec).join(" ")
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

#[tokio::test]
async fn a_url_is_all_that_a_new_host_needs_and_its_secrets_are_never_shown() {
    let admin = Administrator::new().await;
    let origin = mcp_mock::start().await;
    let add = format!("server add {origin}/mcp?key=canary-1 --header Authorization:canary-2 --activate");
    let (code, said) = admin.sees(&add, "").await;
    assert_eq!(code, Some(0), "{said}");
    assert_has(
        &said,
        &["localhost_whoami", "ACTIVE", "aesp role assign mcp-localhost --to ACCOUNT -t default"],
    );
    assert!(!said.contains("warning"), "{said}");
    let agent = admin.agent("ann", "localhost").await;
    assert_eq!(calls(&agent, "localhost_whoami", json!({})).await["content"][0]["text"], "canary-2");

    let (code, rotated) = admin.sees("server set localhost --secret authorization=-", "canary-3\n").await;
    assert_eq!(code, Some(0), "{rotated}");
    assert_eq!(calls(&agent, "localhost_whoami", json!({})).await["content"][0]["text"], "canary-3");

    let (_, moved) = admin.sees(&format!("server set localhost --url {origin}/gone"), "").await;
    assert_has(&moved, &["dropped the secret URL_KEY", "failing", "404"]);
    let (_, listed) = admin.sees("server list", "").await;
    assert_has(&listed, &["localhost", "failing", "404"]);
    for text in [said, rotated, moved, listed] {
        assert!(!text.contains("canary"), "{text}");
    }
}

#[tokio::test]
async fn an_exclusion_that_matches_no_tool_stops_the_activation() {
    let admin = Administrator::new().await;
    let origin = mcp_mock::start().await;
    let (code, said) =
        admin.sees(&format!("server add x {origin}/mcp --activate --exclude x_whoami"), "").await;
    assert_ne!(code, Some(0), "{said}");
    assert_has(&said, &["its own name for it is"]);
    assert_has(&admin.sees("server set x --exclude typo", "").await.1, &["lists no such tool"]);
    assert_has(&admin.sees("server upgrade x", "").await.1, &["lists no such tool"]);
    assert_eq!(admin.run("tool list -t default --status active").await["contracts"], json!([]));
    assert!(!admin.sees("server set x --exclude whoami", "").await.1.contains("lists no such tool"));
}

#[tokio::test]
async fn a_change_that_gives_a_server_its_first_bridge_is_awaited() {
    let admin = Administrator::new().await;
    let origin = mcp_mock::start().await;
    admin.run(&format!("server add x {origin}/gone --label zone=nowhere --no-wait")).await;
    assert_has(&admin.sees("server set x --reset labels", "").await.1, &["warning: x fails", "404"]);
}

#[tokio::test]
async fn a_program_that_can_not_run_stays_and_says_why() {
    let admin = Administrator::new().await;
    let program = admin.stub("docs", &json!({ "lists": lists(&["read"]), "needs": "DOCS_TOKEN" }));
    let (code, said) = admin.sees(&format!("server add docs --activate -- {program}"), "").await;
    assert_eq!(code, Some(1), "{said}");
    assert_has(
        &said,
        &["a node runs no programs", "--allow-programs -t default", "aesp server upgrade docs"],
    );

    let _bridge = admin.bridge().await;
    let (code, said) = admin.sees(&format!("server add second -- {program}"), "").await;
    assert_eq!(code, Some(1), "{said}");
    assert_has(&said, &["second fails", "DOCS_TOKEN is not set", "aesp server set second"]);
    for line in ["server logs second", "server list", "server show second", "doctor"] {
        assert_has(&admin.sees(line, "").await.1, &["DOCS_TOKEN is not set"]);
    }

    let mended = admin.run("server set docs --env DOCS_TOKEN=canary").await;
    assert_eq!(mended["secret_names"], json!(["DOCS_TOKEN"]));
    assert_eq!(mended["state"], "SERVER_STATE_SERVING");
    admin.run("server upgrade docs").await;
    calls(&admin.agent("ann", "docs").await, "docs_read", json!({})).await;
}

#[tokio::test]
async fn a_files_servers_are_reviewed_upgraded_and_removed() {
    let admin = Administrator::new().await;
    let _bridge = admin.bridge().await;
    let [command, args @ ..] =
        stub(admin.host.folder(), "docs", &json!({ "lists": lists(&["read", "old"]) }));
    let servers = json!({ "mcpServers": {
        "docs": { "command": command, "args": args, "env": { "API_KEY": "canary", "REGION": "eu" }, "isolation": "session" },
        "broken": {},
    } });
    let file = admin.host.folder().join("mcp.json");
    fs::write(&file, servers.to_string()).unwrap();
    let add = format!("server add --file {}", file.display());
    let (code, added, said) = aesp(&admin.host, &add.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(code, Some(1), "{said}");
    assert_eq!(added["refused"][0]["name"], "broken");
    let docs = &added["servers"][0];
    assert_eq!(docs["drafts"], json!(["docs_old", "docs_read"]), "{added}");
    assert_eq!(docs["secret_names"], json!(["API_KEY"]));
    assert_eq!(docs["definition"]["program"]["env"], json!({ "REGION": "eu" }));
    assert_eq!(docs["definition"]["isolation"], "SERVER_ISOLATION_SESSION");
    assert_has(&admin.sees(&add, "").await.1, &["the server docs exists"]);
    admin.run("server upgrade docs").await;

    let mut changed = lists(&["read", "new"]);
    changed["tools/list"]["tools"][0]["description"] = "Reads \u{1b}[2Jbetter.".into();
    admin.stub("docs", &json!({ "lists": changed }));
    assert_eq!(admin.run("server restart docs").await["changed_tools"], 2);
    let (_, plan) = admin.sees("server upgrade docs --dry-run", "").await;
    assert_has(
        &plan,
        &["added    docs_new", "changed  docs_read 1.0.0 ->", "removed  docs_old", "description"],
    );
    assert!(!plan.contains('\u{1b}'), "{plan:?}");
    let (code, said) = admin.sees("server upgrade docs --digest 00", "").await;
    assert_eq!(code, Some(1), "{said}");
    assert_has(&admin.sees("server upgrade docs", "").await.1, &["3 of 3 changes are in effect"]);

    assert_eq!(admin.run("server delete docs").await["retired_versions"], 2);
    assert_eq!(admin.run("tool list -t default --status active").await["contracts"], json!([]));
}

#[tokio::test]
async fn doctor_names_a_shared_server_once_several_principals_call_it() {
    let admin = Administrator::new().await;
    let origin = mcp_mock::start().await;
    admin.run(&format!("server add wiki {origin}/mcp --isolation shared --activate")).await;
    let warning = "aesp server set wiki --isolation user -t default";
    calls(&admin.agent("ann", "wiki").await, "wiki_whoami", json!({})).await;
    let (_, report) = admin.sees("doctor", "").await;
    assert!(report.contains("server default/wiki") && !report.contains(warning), "{report}");

    calls(&admin.agent("bob", "wiki").await, "wiki_whoami", json!({})).await;
    let named = until("the audit index has both callers", async || {
        let (_, report) = admin.sees("doctor", "").await;
        ensure!(report.contains("2 principals") && report.contains(warning), "{report}");
        Ok(())
    });
    named.await.unwrap();
    admin.run(warning.trim_start_matches("aesp ")).await;
    assert!(!admin.sees("doctor", "").await.1.contains(warning));
}

#[tokio::test]
async fn a_bridges_registration_is_neither_changed_nor_restored_by_the_way() {
    let admin = Administrator::new().await;
    admin.run("server bridge tools --label zone=a").await;
    let identity = "spiffe://aesp.local/runtime/tools";
    admin.run(&format!("runtime register tools --identity {identity} --serves default --contract one")).await;
    let narrowed = admin.run("runtime registrations").await;
    assert_eq!(narrowed["registrations"][0]["bridge"]["labels"], json!({ "zone": "a" }));

    admin.run("server bridge tools").await;
    assert_has(&admin.sees("server bridge tools --label zone=b", "").await.1, &["has other labels"]);
    assert_has(&admin.sees("server bridge tools -t other", "").await.1, &["serves other tenants"]);
    assert_eq!(admin.run("runtime registrations").await, narrowed);
    admin.run("runtime revoke tools").await;
    assert_has(&admin.sees("server bridge tools", "").await.1, &["is revoked"]);
}

#[tokio::test]
async fn a_mistyped_command_is_refused_without_its_secret() {
    let admin = Administrator::new().await;
    let origin = mcp_mock::start().await;
    for line in [
        "server add docs",
        "server add docs localhost/mcp?key=canary",
        "server add docs --secret canary -- program",
        "server add docs --header Authorization:canary -- program",
        &format!("server add docs {origin}/mcp --env TOKEN=canary"),
        "server add docs --secret TOKEN=env:AESP_SURELY_UNSET -- program",
    ] {
        let (code, said) = admin.sees(line, "").await;
        assert!(code == Some(64) && !said.contains("canary"), "{line}: {said}");
    }
}
