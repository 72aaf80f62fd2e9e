//! What bridges report of a server's tools, and the upgrade and removal of its contracts.

use aesp_sdk::{Client, Error, ErrorCode, v1};
use aesp_tests::{Contract, Worker, World, command::json_of, until};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::support::{DENIALS, aesp_for, fails, refused};

fn answer<T>(outcome: Result<tonic::Response<T>, tonic::Status>) -> Result<T, Error> {
    outcome.map(tonic::Response::into_inner).map_err(|status| Error::from_status(&status))
}

fn tool(name: &str, description: &str, required: &[&str]) -> Value {
    let schema = json!({"type": "object", "properties": {"page": {"type": "string"}}, "required": required});
    json!({"name": name, "description": description, "inputSchema": schema})
}

/// A tenant with the server `wiki`, which is in a bridge's file.
struct Wiki(World);

impl Wiki {
    async fn new() -> Self {
        let wiki = Self(World::new().await.unwrap());
        wiki.add().await;
        wiki
    }

    fn tenant(&self) -> String {
        self.0.acme.id().to_owned()
    }

    async fn add(&self) {
        let request =
            v1::CreateServerRequest { tenant_id: self.tenant(), name: "wiki".into(), ..Default::default() };
        self.0.administrator.servers().create_server(request).await.unwrap();
    }

    /// Starts a Runtime that only reports.
    async fn bridge(&self) -> Worker {
        let (assignments, _) = mpsc::unbounded_channel();
        Worker::start(self.0.runtime().unwrap().servers(assignments)).await.unwrap()
    }

    async fn get(&self, name: &str) -> Result<v1::Server, Error> {
        let request = v1::GetServerRequest { tenant_id: self.tenant(), name: name.into() };
        answer(self.0.administrator.servers().get_server(request).await)
    }

    /// Reports a list that differs from the bridge's last one, and waits until the Host has it.
    async fn report(&self, bridge: &Worker, tools: &[Value]) -> v1::Server {
        let digests = |server: &v1::Server| {
            let mut all: Vec<_> = server.statuses.iter().map(|status| status.tools_digest.clone()).collect();
            all.sort();
            all
        };
        let before = digests(&self.get("wiki").await.unwrap());
        send(bridge, "wiki", tools);
        let stored = until("the list is stored", async || {
            let server = self.get("wiki").await?;
            ensure!(server.statuses.iter().all(|status| status.tools_reported), "{server:?}");
            ensure!(digests(&server) != before, "{server:?}");
            Ok(server)
        });
        stored.await.unwrap()
    }

    fn request(&self) -> v1::UpgradeServerRequest {
        v1::UpgradeServerRequest { tenant_id: self.tenant(), name: "wiki".into(), ..Default::default() }
    }

    async fn upgrade_as(&self, client: &Client) -> Result<v1::UpgradeServerResponse, Error> {
        answer(client.servers().upgrade_server(self.request()).await)
    }

    async fn upgrade(&self) -> v1::UpgradeServerResponse {
        self.upgrade_as(&self.0.administrator).await.unwrap()
    }

    async fn remove(&self, client: &Client, name: &str) -> Result<u32, Error> {
        let request = v1::DeleteServerRequest { tenant_id: self.tenant(), name: name.into() };
        answer(client.servers().delete_server(request).await).map(|done| done.retired_versions)
    }

    async fn run(&self, line: &str) -> Value {
        json_of(aesp_for(&self.0, &line.split(' ').collect::<Vec<_>>())).await.unwrap()
    }

    async fn versions(&self, status: &str) -> Vec<String> {
        let listed = self.run(&format!("tool list --status {status}")).await;
        let text = |one: &Value, field: &str| one[field].as_str().unwrap().to_owned();
        let named = |one: &Value| format!("{}@{}", text(one, "name"), text(one, "contract_version"));
        listed["contracts"]
            .as_array()
            .unwrap()
            .iter()
            .map(named)
            .filter(|name| name.starts_with("w_"))
            .collect()
    }

    async fn events(&self, action: &str) -> Vec<v1::AuditEvent> {
        let mut events = self.0.acme.events(v1::QueryEventsRequest::default()).await.unwrap();
        events.retain(|event| event.action == action && event.metadata.contains_key("server"));
        events
    }
}

fn send(bridge: &Worker, name: &str, tools: &[Value]) {
    let state = v1::ServerState::Serving.into();
    bridge
        .handle()
        .report_server_tools(name, json!({"tools": tools, "prefix": "w_"}).to_string().into_bytes());
    bridge.handle().report_server(v1::ServerStatus { name: name.into(), state, ..Default::default() });
}

#[tokio::test]
async fn a_first_list_becomes_drafts_and_later_ones_wait_for_an_upgrade() {
    let wiki = Wiki::new().await;
    let bridge = wiki.bridge().await;
    let first = ["edit", "gone", "read", "same"].map(|name| tool(name, "Old.", &[]));
    let server = wiki.report(&bridge, &first).await;
    assert_eq!((server.active_tools, server.draft_tools), (0, 4));
    let drafted = wiki.events("contract.create").await;
    assert_eq!(drafted.len(), 4);
    assert_eq!(drafted[0].metadata["runtime_id"], server.statuses[0].runtime_id);
    assert!(wiki.upgrade().await.changes.iter().all(|change| change.applied));

    let second =
        [tool("edit", "Old.", &["page"]), tool("new", "", &[]), tool("read", "New.", &[]), first[3].clone()];
    let server = wiki.report(&bridge, &second).await;
    assert_eq!((server.active_tools, server.draft_tools, server.changed_tools), (4, 0, 3));
    let mut servers = wiki.0.administrator.servers();
    let preview =
        answer(servers.upgrade_server(v1::UpgradeServerRequest { dry_run: true, ..wiki.request() }).await);
    let preview = preview.unwrap();
    assert_eq!(preview.changes[3].differences, [r#"description was "Old.", is "New.""#]);
    assert!(preview.changes[2].differences[0].starts_with("the risk is "), "{preview:?}");
    assert!(preview.changes.iter().all(|change| !change.applied) && wiki.versions("draft").await.is_empty());
    let outdated = v1::UpgradeServerRequest { tools_digest: "0".repeat(32), ..wiki.request() };
    refused(answer(servers.upgrade_server(outdated).await), &[ErrorCode::StateConflict]);

    assert_eq!(wiki.upgrade().await.tools_digest, preview.tools_digest);
    assert_eq!(
        wiki.versions("active").await,
        ["w_edit@2.0.0", "w_new@1.0.0", "w_read@1.1.0", "w_same@1.0.0"]
    );
    assert_eq!(wiki.get("wiki").await.unwrap().changed_tools, 0);
    assert_eq!(wiki.upgrade().await.unchanged, 4);
}

#[tokio::test]
async fn a_draft_that_the_server_no_longer_offers_is_activated_with_a_warning_or_retired_by_an_upgrade() {
    let wiki = Wiki::new().await;
    let bridge = wiki.bridge().await;
    let all = |description: &str| ["edit", "find", "read"].map(|name| tool(name, description, &[]));
    let activate = async |name: &str| {
        let request = v1::ActivateContractRequest {
            tenant_id: wiki.tenant(),
            name: name.into(),
            version: "1.1.0".into(),
            ..Default::default()
        };
        let response = wiki.0.administrator.catalog().activate_contract(request).await.unwrap();
        aesp_proto::warning::of(&response).collect::<Vec<_>>().join("\n")
    };
    wiki.report(&bridge, &all("Old.")).await;
    wiki.upgrade().await;
    wiki.report(&bridge, &all("New.")).await;
    wiki.run("--yes server upgrade wiki --drafts").await;
    assert_eq!(activate("w_edit").await, "");

    wiki.report(&bridge, &all("Old.")).await;
    let warning = activate("w_find").await;
    assert!(warning.starts_with("calls of w_find@1.1.0 fail until the server wiki offers"), "{warning}");
    assert!(wiki.upgrade().await.changes.iter().all(|change| change.applied));
    assert_eq!(wiki.versions("active").await, ["w_edit@1.0.0", "w_find@1.0.0", "w_read@1.0.0"]);
    assert_eq!(wiki.get("wiki").await.unwrap().draft_tools, 0);
}

#[tokio::test]
async fn bridges_that_disagree_stop_an_upgrade_until_one_is_left() {
    let wiki = Wiki::new().await;
    let new = wiki.bridge().await;
    wiki.report(&new, &[tool("read", "New.", &[])]).await;
    let old = wiki.bridge().await;
    wiki.report(&old, &[tool("read", "Old.", &[])]).await;
    let refusal = refused(wiki.upgrade_as(&wiki.0.administrator).await, &[ErrorCode::StateConflict]);
    assert!(refusal.message().contains("disagree"), "{refusal}");

    old.handle().remove_server("wiki");
    until("the upgrade succeeds", async || Ok(wiki.upgrade_as(&wiki.0.administrator).await?)).await.unwrap();
    assert_eq!(wiki.run("tool show w_read").await["description"], "New.");
    wiki.report(&old, &[tool("read", "Old.", &[])]).await;
    assert_eq!(wiki.events("server.report").await.len(), 2, "a known list is not stored again");
}

#[tokio::test]
async fn a_list_is_stored_only_for_a_known_server_that_the_runtime_runs() {
    let wiki = Wiki::new().await;
    let definition = Some(v1::ServerDefinition {
        program: Some(v1::ProgramServer { command: vec!["serve".into()], ..Default::default() }),
        ..Default::default()
    });
    let request = v1::CreateServerRequest {
        tenant_id: wiki.tenant(),
        name: "managed".into(),
        definition,
        ..Default::default()
    };
    wiki.0.administrator.servers().create_server(request).await.unwrap();
    let bridge = wiki.bridge().await;
    for name in ["managed", "unknown"] {
        send(&bridge, name, &[tool(name, "", &[])]);
    }
    wiki.report(&bridge, &[tool("read", "", &[])]).await;
    assert_eq!(wiki.versions("draft").await, ["w_read@1.0.0"]);
    assert_eq!(wiki.events("server.report").await.len(), 1);
    let request = v1::UpgradeServerRequest { name: "managed".into(), ..wiki.request() };
    refused(
        answer(wiki.0.administrator.servers().upgrade_server(request).await),
        &[ErrorCode::StateConflict],
    );
}

#[tokio::test]
async fn an_upgrade_needs_the_permissions_and_approvals_of_its_contracts() {
    let wiki = Wiki::new().await;
    let bridge = wiki.bridge().await;
    wiki.report(&bridge, &[tool("read", "Old.", &[])]).await;
    wiki.run(
        "role create upgrader --grant server.upgrade=* --grant server.delete=* --grant contract.create=*",
    )
    .await;
    let limited = wiki.0.acme.account("limited", &["upgrader"]).await.unwrap().client(&wiki.0.host).unwrap();
    refused(wiki.upgrade_as(&limited).await, &DENIALS);
    refused(wiki.remove(&limited, "wiki").await, &DENIALS);
    assert_eq!(wiki.versions("draft").await, ["w_read@1.0.0"]);
    wiki.upgrade().await;

    let workflow = Some(v1::ApprovalWorkflow {
        name: "tools".into(),
        artifact_types: vec!["contract".into(), "server".into()],
        stages: vec![v1::ApprovalStage::default()],
        ..Default::default()
    });
    let request = v1::CreateApprovalWorkflowRequest { tenant_id: wiki.tenant(), workflow };
    wiki.0.administrator.governance().create_approval_workflow(request).await.unwrap();
    wiki.report(&bridge, &[tool("read", "New.", &[])]).await;
    let waiting = wiki.upgrade().await.changes.remove(0);
    assert!(!waiting.applied && waiting.reason.contains("needs approval"), "{waiting:?}");
    assert_eq!(wiki.upgrade().await.changes, std::slice::from_ref(&waiting), "a repeat asks for nothing new");
    refused(wiki.remove(&wiki.0.administrator, "wiki").await, &[ErrorCode::ApprovalRequired]);
    assert_eq!(wiki.versions("active").await, ["w_read@1.0.0"]);

    let approver =
        wiki.0.acme.account("reviewer", &["approver"]).await.unwrap().client(&wiki.0.host).unwrap();
    let request = v1::AdjudicateApprovalRequest {
        tenant_id: wiki.tenant(),
        approval_id: waiting.reason.rsplit(' ').next().unwrap().to_owned(),
        decision: v1::ApprovalDecision::Approve.into(),
        ..Default::default()
    };
    approver.governance().adjudicate_approval(request).await.unwrap();
    assert!(wiki.upgrade().await.changes[0].applied);
    assert_eq!(wiki.versions("active").await, ["w_read@1.1.0"]);
}

#[tokio::test]
async fn a_removed_server_works_again_without_the_tool_that_was_retired_singly() {
    let wiki = Wiki::new().await;
    let bridge = wiki.bridge().await;
    let tools = ["delete", "edit", "read"].map(|name| tool(name, "Old.", &[]));
    wiki.report(&bridge, &tools).await;
    wiki.upgrade().await;
    wiki.run("--yes tool retire w_delete 1.0.0 --reason unsafe").await;
    assert_eq!(wiki.remove(&wiki.0.administrator, "wiki").await.unwrap(), 2);
    assert!(wiki.versions("active").await.is_empty());
    refused(wiki.remove(&wiki.0.administrator, "wiki").await, &[ErrorCode::NotFound]);

    wiki.add().await;
    let drafted = until("the bridge has reported its list again", async || {
        let server = wiki.get("wiki").await?;
        ensure!(
            server.draft_tools == 2 && server.statuses.iter().all(|one| one.tools_reported),
            "{server:?}"
        );
        Ok(())
    });
    drafted.await.unwrap();
    assert_eq!(wiki.upgrade().await.retired, ["w_delete"]);
    assert_eq!(wiki.versions("active").await, ["w_edit@1.1.0", "w_read@1.1.0"]);
    assert!(wiki.versions("draft").await.is_empty());
}

#[tokio::test]
async fn a_server_that_is_only_a_tag_is_removed_with_its_contracts_alone() {
    let wiki = Wiki::new().await;
    for (name, tag) in [("w_old", "server:old"), ("w_other", "server:older")] {
        let mut contract = Contract::new(name);
        contract.0.tags.push(tag.into());
        wiki.0.acme.offer(contract).await.unwrap();
    }
    assert_eq!(wiki.remove(&wiki.0.administrator, "old").await.unwrap(), 1);
    refused(wiki.get("old").await, &[ErrorCode::NotFound]);
    assert_eq!(wiki.versions("active").await, ["w_other@1.0.0"]);
}

#[tokio::test]
async fn the_version_that_a_refused_import_advises_can_be_activated() {
    let wiki = Wiki::new().await;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tools.json");
    let import = format!("import mcp --prefix w_ --tag server:wiki --activate --file {}", path.display());
    std::fs::write(&path, json!([tool("read", "", &[])]).to_string()).unwrap();
    wiki.run(&import).await;
    std::fs::write(&path, json!([tool("read", "", &["page"])]).to_string()).unwrap();
    let said = fails(aesp_for(&wiki.0, &import.split(' ').collect::<Vec<_>>())).await;
    assert!(said.contains("aesp server upgrade wiki") && said.contains("--contract 2.0.0"), "{said}");
    wiki.run(&format!("{import} --contract 2.0.0")).await;
}

#[tokio::test]
async fn a_new_prefix_waits_for_the_privacy_rules_that_name_the_old_one() {
    let wiki = Wiki::new().await;
    let bridge = wiki.bridge().await;
    let tools = [tool("read", "Reads a page.", &[])];
    wiki.report(&bridge, &tools).await;
    wiki.upgrade().await;
    let folder = tempfile::tempdir().unwrap();
    let enable = async |names: &str| {
        let path = folder.path().join("rules.toml");
        std::fs::write(
            &path,
            format!("[[rules]]\nlabels = ['pii']\ntools = [{names}]\naction = 'tokenize'\n"),
        )
        .unwrap();
        wiki.run(&format!("privacy enable --file {}", path.display())).await;
    };
    enable("'w_*'").await;

    bridge
        .handle()
        .report_server_tools("wiki", json!({"tools": tools, "prefix": "v_"}).to_string().into_bytes());
    let refusal = until("the upgrade is refused", async || {
        let outcome = wiki.upgrade_as(&wiki.0.administrator).await;
        let refusal = outcome.err().filter(|error| error.to_string().contains("privacy rules"));
        refusal.ok_or_else(|| anyhow::anyhow!("the Host hasn't the new list yet"))
    });
    let refusal = refusal.await.unwrap().to_string();
    assert!(refusal.contains("w_read") && refusal.contains("v_read"), "{refusal}");
    assert_eq!(wiki.versions("active").await.len(), 1);

    enable("'w_*', 'v_*'").await;
    assert!(wiki.upgrade().await.changes.iter().any(|change| change.name == "v_read" && change.applied));

    let removal = v1::DeleteServerRequest { tenant_id: wiki.tenant(), name: "wiki".into() };
    let removed = wiki.0.administrator.servers().delete_server(removal).await.unwrap();
    let warnings = Vec::from_iter(aesp_proto::warning::of(&removed)).join("\n");
    assert!(warnings.contains("privacy rules") && warnings.contains("v_read"), "{warnings}");
}
