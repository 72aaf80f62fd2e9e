//! What each release stored still works: its data directory, backup archive and exports, from `tests/released`.
//!
//! The data was years old when it was committed, so whatever expires in it has expired already.

mod controls;

use std::{
    collections::BTreeSet,
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use aesp_sdk::{Credentials, ErrorCode};
use aesp_storage::{Engine, Kind, LmdbEngine, LmdbOptions, Range};
use aesp_tests::{HOUR, Host, McpClient, Process, Site, balanced, command::json_of, until};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::{mcp_servers::calls, support::refused};

const FIXTURES: &str = concat!(env!("AESP_REPOSITORY"), "/tests/released");
const SERVER: &str = concat!(env!("AESP_REPOSITORY"), "/tests/released/mcp_server.py");

const V0_1: &str = "b18f26f";
const V0_2: &str = "3109fc28";
const RELEASES: [&str; 2] = [V0_1, V0_2];

/// A row as it lies in the store.
struct StoredRow {
    kind: [u8; 2],
    value: Vec<u8>,
}

/// The release's files and configuration, with certificates issued now.
struct Released {
    commit: &'static str,
    site: Site,
    /// The name of the platform administrator's key in the manifest.
    administrator: &'static str,
    /// API keys, and what the release's command line printed.
    manifest: Value,
}

impl Released {
    async fn unpack(commit: &'static str) -> Self {
        Self::unpack_archive(commit, "data.tar.xz", "administrator").await
    }

    /// Unpacks the store that has a block of the search index.
    async fn unpack_index(commit: &'static str) -> Self {
        Self::unpack_archive(commit, "index.tar.xz", "index").await
    }

    async fn unpack_archive(commit: &'static str, archive: &str, administrator: &'static str) -> Self {
        let fixture = Path::new(FIXTURES).join(commit);
        let site = Site::cluster_from(&["store.path=lmdb:unused".into()], Vec::new()).await.unwrap();
        let data = site.folder().join("data");
        let mut tar = Command::new("tar");
        tar.args(["--no-same-owner", "-xf"]).arg(fixture.join(archive)).arg("-C").arg(&data);
        assert!(tar.status().await.unwrap().success());
        // As in tests/released/stage.py.
        fs::write(data.join("master.key"), format!("2 {}\n1 {}\n", "02".repeat(32), "01".repeat(32)))
            .unwrap();
        fs::set_permissions(data.join("master.key"), fs::Permissions::from_mode(0o600)).unwrap();
        fs::write(data.join("cluster.secret"), "03".repeat(32)).unwrap();
        let cold =
            format!("[audit.archive]\ntarget = \"file://{}/cold\"\nafter_days = 36500\n", data.display());
        fs::write(site.config(), fs::read_to_string(site.config()).unwrap() + &cold).unwrap();
        let manifest = fs::read(fixture.join("manifest.json")).unwrap();
        Self { commit, site, administrator, manifest: serde_json::from_slice(&manifest).unwrap() }
    }

    fn file(&self, name: &str) -> PathBuf {
        self.site.folder().join("data").join(name)
    }

    fn key(&self, account: &str) -> &str {
        self.manifest["keys"][account].as_str().unwrap()
    }

    async fn rows(&self) -> Vec<StoredRow> {
        let engine = LmdbEngine::open(&self.file("store"), LmdbOptions::default()).await.unwrap();
        let rows = engine.snapshot().await.unwrap().range(&Range::prefix(&[])).await.unwrap();
        rows.iter()
            .map(|(key, value)| StoredRow { kind: [key[16], key[17]], value: value.to_vec() })
            .collect()
    }

    /// Returns a command that works on the files, without a node.
    fn offline(&self, line: &str) -> Command {
        let mut command = self.site.command();
        command.current_dir(self.file("")).args(line.split(' '));
        command
    }

    async fn aesp(&self, host: &Host, line: &str) -> anyhow::Result<Value> {
        let mut command = self.offline(line);
        command.env("AESP_ENDPOINT", host.url()).env("AESP_API_KEY", self.key(self.administrator));
        json_of(command).await
    }

    /// Starts nodes on the store in the folder `store`, and waits until they own every shard.
    async fn start(&self, names: &[&str]) -> Vec<Host> {
        let mut nodes = Vec::new();
        for name in names {
            nodes.push(self.site.node(name).await.unwrap());
        }
        let administrator =
            nodes[0].client(Credentials::ApiKey(self.key(self.administrator).into())).unwrap();
        balanced(&administrator, names.len()).await.unwrap();
        nodes
    }

    async fn shows(&self, host: &Host, line: &str, expected: &str) {
        let shown = self.aesp(host, line).await.unwrap().to_string();
        assert!(shown.contains(expected), "aesp {line}: {shown:.2000}");
    }

    async fn shows_what_the_release_showed(&self, host: &Host) {
        for (line, then) in self.manifest["listings"].as_object().unwrap() {
            let now = self.aesp(host, line).await.unwrap();
            assert!(includes(&now, then), "aesp {line}\nprinted {then}\nand now {now}");
        }
    }

    /// Bridges the MCP server under the old registration.
    async fn bridge(&self, host: &Host) -> Process {
        let certificate = host.issue("notes").await.unwrap();
        let mut bridge = host.command();
        bridge.env("AESP_CLIENT_CERT", certificate.certificate).env("AESP_CLIENT_KEY", certificate.key);
        bridge.args(["runtime", "mcp", "--runtime-id", "notes", "--prefix", "s_", "--", "python3", SERVER]);
        Process::start(bridge, &self.file("bridge.log")).unwrap()
    }

    /// Calls the MCP server by the old contracts, roles, policies and keys.
    async fn serves_calls(&self, runtime_node: &Host, host: &Host) {
        let _bridge = self.bridge(runtime_node).await;

        // The Host refuses a Runtime whose fingerprints are not those that the release's import pinned.
        let mcp = McpClient::new(host, Some(self.key("agent")), None).unwrap();
        let read = calls(&mcp, "s_read", json!({ "path": "notes.txt" })).await;
        assert_eq!(read["content"][0]["text"], "the lines of notes.txt");
        assert_eq!(calls(&mcp, "s_stat", json!({})).await["structuredContent"], json!({ "size": 42 }));
        let prompt =
            mcp.ask("prompts/get", json!({ "name": "s_greet", "arguments": { "who": "Ada" } })).await;
        let prompt = prompt.unwrap();
        assert_eq!(prompt["result"]["messages"][0]["content"]["text"], "Greet Ada", "{prompt}");
        for uri in ["note://motd", "note://pages/one"] {
            let resource = mcp.ask("resources/read", json!({ "uri": uri })).await.unwrap();
            assert_eq!(resource["result"]["contents"][0]["text"], format!("the text of {uri}"), "{resource}");
        }

        let client = |account| host.client(Credentials::ApiKey(self.key(account).into())).unwrap();
        let agent = client("agent").session(HOUR).await.unwrap();
        refused(agent.call("pay", json!({ "amount": 101 })).await, &[ErrorCode::PolicyViolation]);
        refused(agent.call("s_read", json!({ "path": 1 })).await, &[ErrorCode::SchemaViolation]);
        assert!(client("revoked").session(HOUR).await.is_err(), "a revoked account is let in");
        assert!(
            client("coded").session(HOUR).await.is_err(),
            "an account is let in without its one-time code"
        );

        let starred = client("starred").session(HOUR).await.unwrap();
        let read = starred.call("s_read", json!({ "path": "notes.txt" })).await;
        if self.commit == V0_1 {
            // The grant `tool:s_*` gave nothing in that release.
            refused(read, &[ErrorCode::InsufficientPermissions, ErrorCode::ToolNotFound]);
            let starred = McpClient::new(host, Some(self.key("starred")), None).unwrap();
            assert_eq!(starred.ask("tools/list", json!({})).await.unwrap()["result"]["tools"], json!([]));
        } else {
            read.unwrap();
            refused(
                starred.call("s_read", json!({ "path": "/etc/motd" })).await,
                &[ErrorCode::PolicyViolation],
            );
        }
    }

    /// Exports the tenant's log, old events and new, and verifies that it extends the release's export.
    async fn continues_the_audit_log(&self, host: &Host) {
        self.aesp(host, "-t acme audit export -f now.jsonl").await.unwrap();
        let verified = self.aesp(host, "audit verify now.jsonl --against audit.jsonl").await.unwrap();
        assert_eq!(verified["verified"], true);
        assert!(verified["events"].as_u64() > self.manifest["verified"]["events"].as_u64(), "{verified}");
    }
}

/// Returns whether `now` has all of `then`. Objects may have gained members.
fn includes(now: &Value, then: &Value) -> bool {
    match (now, then) {
        (Value::Object(now), Value::Object(then)) => {
            then.iter().all(|(name, then)| now.get(name).is_some_and(|now| includes(now, then)))
        }
        (Value::Array(now), Value::Array(then)) => {
            now.len() == then.len() && now.iter().zip(then).all(|(now, then)| includes(now, then))
        }
        _ => now == then,
    }
}

/// Returns the row kinds of a release that these rows lack.
fn missing_kinds(commit: &str, rows: &[StoredRow]) -> Vec<&'static str> {
    let stored: BTreeSet<_> = rows.iter().map(|row| row.kind).collect();
    let kinds = fs::read_to_string(Path::new(FIXTURES).join(commit).join("row-kinds.txt")).unwrap();
    let mut missing = Vec::new();
    for line in kinds.lines() {
        let found = Kind::ALL.iter().find(|(name, kind)| line == format!("{name} = {:#06X}", kind.code()));
        let (name, kind) = found.unwrap_or_else(|| panic!("{line} was released, and is no longer so"));
        if !stored.contains(&kind.to_bytes()) {
            missing.push(*name);
        }
    }
    missing
}

#[tokio::test]
async fn the_stores_have_every_released_row_kind_and_their_codes_are_unchanged() {
    let first = Released::unpack(V0_1).await.rows().await;
    assert_eq!(missing_kinds(V0_1, &first), ["SEARCH_BLOCK"]);

    let mut second = Released::unpack(V0_2).await.rows().await;
    second.extend(Released::unpack_index(V0_2).await.rows().await);
    // The first store has that row, whose format didn't change.
    assert_eq!(missing_kinds(V0_2, &second), ["PLATFORM_LOG_NEWS"]);
}

#[tokio::test]
async fn three_nodes_open_the_store_and_serve_calls() {
    for commit in RELEASES {
        let released = Released::unpack(commit).await;
        let nodes = released.start(&["a", "b", "c"]).await;
        released.shows_what_the_release_showed(&nodes[0]).await;
        released.serves_calls(&nodes[1], &nodes[2]).await;
        released.continues_the_audit_log(&nodes[0]).await;
    }
}

#[tokio::test]
async fn rows_that_change_with_time_are_read_and_interrupted_work_is_finished() {
    for commit in RELEASES {
        let released = Released::unpack(commit).await;
        let nodes = released.start(&["a"]).await;
        for (line, expected) in [
            ("-t acme tool show large", "long long"),
            ("-t acme account show lena", "corp"),
            ("-t acme account show sam", "scim:eng"),
            ("-t acme role list", "tool:s_*"),
            ("-t acme policy versions trial", "CANARY"),
            ("policy list", "rail"),
            ("-t acme approval history", "draft"),
            ("-t acme access list --all", "invoices"),
            ("-t acme access review list", "caller"),
            ("-t acme override list", "INC-1"),
            ("-t acme directory list", "corp"),
            ("-t acme alert rules list", "knocks"),
            ("-t acme alert list --status all", "knocks"),
            ("-t acme audit destructions", "request"),
            // The tenant's first event, which lies in the cold archive.
            ("-t acme audit search --limit 1", "retention.write"),
            ("-t busy audit search --text a.b --limit 1", "a.b"),
            ("-t moved audit search --action store.restored", "store.restored"),
            ("pki status", "notes"),
        ] {
            released.shows(&nodes[0], line, expected).await;
        }
        // The release was killed as it began to rotate this tenant's data key.
        let rotated = until("the rotation has ended", async || {
            let status = released.aesp(&nodes[0], "-t busy key status").await?;
            ensure!(
                status["rotations"] == json!([]) && status["tenant"]["oldest_data_version"] == 2,
                "{status}"
            );
            Ok(())
        });
        rotated.await.unwrap();
    }
}

#[tokio::test]
async fn a_policy_on_a_hidden_argument_is_named_by_lint_and_by_an_alert() {
    let released = Released::unpack(V0_1).await;
    let nodes = released.start(&["a"]).await;
    let lint = released.aesp(&nodes[0], "-t acme policy lint").await.unwrap();
    let findings = lint["findings"].as_array().unwrap().iter().map(Value::to_string);
    let hidden: Vec<_> = findings.filter(|finding| finding.contains("hidden-argument")).collect();
    let is_named = |finding: &str| ["no-etc", "s_read", "/path"].iter().all(|part| finding.contains(part));
    assert!(hidden.len() == 1 && is_named(&hidden[0]), "{lint}");
    let fired = until("the alert fires", async || {
        let alerts = released.aesp(&nodes[0], "-t acme alert list").await?.to_string();
        ensure!(alerts.contains("policy-hidden-argument"), "{alerts}");
        Ok(())
    });
    fired.await.unwrap();
}

#[tokio::test]
async fn the_backup_archive_is_restored_and_serves_calls() {
    for commit in RELEASES {
        let released = Released::unpack(commit).await;
        fs::remove_dir_all(released.file("store")).unwrap();
        let mut restore = released.offline("restore --at latest --into store");
        restore.env("AESP_BACKUP__TARGET", format!("file://{}", released.file("backup").display()));
        let restored = json_of(restore).await.unwrap();
        assert!(
            restored["events_verified"].as_u64() > released.manifest["verified"]["events"].as_u64(),
            "{restored}"
        );
        let nodes = released.start(&["a"]).await;
        released.shows_what_the_release_showed(&nodes[0]).await;
        released.serves_calls(&nodes[0], &nodes[0]).await;
        released.continues_the_audit_log(&nodes[0]).await;
    }
}

#[tokio::test]
async fn the_store_export_is_imported_and_serves_calls() {
    for commit in RELEASES {
        let released = Released::unpack(commit).await;
        fs::remove_dir_all(released.file("store")).unwrap();
        json_of(released.offline("store import -f store.export")).await.unwrap();
        let nodes = released.start(&["a"]).await;
        released.shows_what_the_release_showed(&nodes[0]).await;
        released.serves_calls(&nodes[0], &nodes[0]).await;
    }
}

#[tokio::test]
async fn the_audit_export_verifies_until_an_event_is_removed() {
    for commit in RELEASES {
        let released = Released::unpack(commit).await;
        let verified = json_of(released.offline("audit verify audit.jsonl")).await.unwrap();
        assert!(
            verified["verified"] == true && includes(&verified, &released.manifest["verified"]),
            "{verified}"
        );
        let export = fs::read_to_string(released.file("audit.jsonl")).unwrap();
        let mut lines: Vec<_> = export.split_inclusive('\n').collect();
        lines.remove(lines.len() / 2);
        fs::write(released.file("audit.jsonl"), lines.concat()).unwrap();
        let output = released.offline("audit verify audit.jsonl").output().await.unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
    }
}
