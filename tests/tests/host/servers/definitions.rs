//! Servers' definitions and secrets: who may see and change them, and what is recorded.

use std::collections::HashMap;

use aesp_sdk::{Client, Error, ErrorCode, v1};
use aesp_tests::{Contract, Host, Rest, Trio, Worker, World, until};
use anyhow::ensure;
use serde_json::json;

use crate::support::{DENIALS, refused};

const SECRET: &str = "canary-4711";

fn answer<T>(outcome: Result<tonic::Response<T>, tonic::Status>) -> Result<T, Error> {
    outcome.map(tonic::Response::into_inner).map_err(|status| Error::from_status(&status))
}

/// Returns a remote server with a label that no bridge has, so that nothing connects to it.
fn remote(path: &str) -> v1::ServerDefinition {
    v1::ServerDefinition {
        remote: Some(v1::RemoteServer { url: format!("https://wiki.invalid/{path}"), ..Default::default() }),
        labels: HashMap::from([("zone".into(), "nowhere".into())]),
        ..Default::default()
    }
}

fn authorization(secret: &str) -> HashMap<String, String> {
    HashMap::from([("Authorization".into(), secret.into())])
}

fn wiki(tenant_id: &str, secret: &str) -> v1::CreateServerRequest {
    v1::CreateServerRequest {
        tenant_id: tenant_id.into(),
        name: "wiki".into(),
        definition: Some(remote("mcp")),
        secrets: authorization(secret),
        ..Default::default()
    }
}

fn rotation(tenant_id: &str, secret: &str) -> v1::UpdateServerRequest {
    let secrets = authorization(secret);
    v1::UpdateServerRequest {
        tenant_id: tenant_id.into(),
        name: "wiki".into(),
        secrets,
        ..Default::default()
    }
}

async fn get(client: &Client, tenant_id: &str, name: &str) -> Result<v1::Server, Error> {
    let request = v1::GetServerRequest { tenant_id: tenant_id.into(), name: name.into() };
    answer(client.servers().get_server(request).await)
}

#[tokio::test]
async fn a_secret_is_never_read_back_and_a_new_url_drops_it() {
    let world = World::new().await.unwrap();
    let tenant = world.acme.id();
    let mut servers = world.administrator.servers();
    let created = answer(servers.create_server(wiki(tenant, SECRET)).await).unwrap();
    assert_eq!(created.secret_names, ["Authorization"]);
    assert_eq!(created.state(), v1::ServerState::NoBridge);
    assert!(created.cause.contains("zone=nowhere") && created.cause.contains("aesp server bridge wiki"));
    assert!(created.cause.ends_with(&format!("--label zone=nowhere -t {tenant}")), "{}", created.cause);
    assert_eq!(answer(servers.update_server(rotation(tenant, SECRET)).await).unwrap(), created);

    let written_out = Some(remote(&format!("mcp?token={SECRET}")));
    let request = v1::UpdateServerRequest { definition: written_out, ..rotation(tenant, SECRET) };
    let refusal = refused(answer(servers.update_server(request).await), &[ErrorCode::InvalidRequest]);
    assert!(refusal.remediation().unwrap().contains("${NAME}"));
    let misnamed =
        v1::CreateServerRequest { name: format!("https://a.invalid/{SECRET}"), ..wiki(tenant, SECRET) };
    refused(answer(servers.create_server(misnamed).await), &[ErrorCode::InvalidRequest]);

    let definition = Some(remote("other"));
    let request = v1::UpdateServerRequest { definition, secrets: HashMap::new(), ..rotation(tenant, "") };
    let moved = answer(servers.update_server(request).await).unwrap();
    assert!(moved.secret_names.is_empty() && moved.revision > created.revision);

    let events = world.acme.events(v1::QueryEventsRequest::default()).await.unwrap();
    let field = |action: &str, name: &str| {
        let of_action =
            events.iter().filter(|event| event.action == action && event.resource == "server:wiki");
        of_action.filter_map(|event| event.metadata.get(name)).cloned().collect::<Vec<_>>()
    };
    assert_eq!(field("server.create", "url"), ["https://wiki.invalid/…"]);
    assert_eq!(field("server.create", "secrets_set"), ["Authorization"]);
    assert_eq!(field("server.update", "secrets_removed"), ["Authorization"]);
    assert!(!format!("{created:?} {refusal:?} {events:?}").contains(SECRET));
}

#[tokio::test]
async fn an_auditor_reads_an_operator_restarts_and_only_an_administrator_defines() {
    let world = World::new().await.unwrap();
    let tenant = world.acme.id();
    for (role, may_operate, may_define) in
        [("tenant-admin", true, true), ("operator", true, false), ("auditor", false, false)]
    {
        let account = world.acme.account(&format!("the-{role}"), &[role]).await.unwrap();
        let client = account.client(&world.host).unwrap();
        let mut servers = client.servers();
        let is_allowed = |outcome: Result<(), Error>| match outcome {
            Err(error) if DENIALS.contains(&error.code()) => false,
            outcome => outcome.map(|()| true).unwrap(),
        };
        assert_eq!(is_allowed(answer(servers.create_server(wiki(tenant, role)).await).map(drop)), may_define);
        assert_eq!(
            is_allowed(answer(servers.update_server(rotation(tenant, "x")).await).map(drop)),
            may_define
        );
        let restart = v1::RestartServerRequest { tenant_id: tenant.into(), name: "wiki".into() };
        assert_eq!(is_allowed(answer(servers.restart_server(restart).await).map(drop)), may_operate);
        let logs = v1::GetServerLogsRequest { tenant_id: tenant.into(), name: "wiki".into() };
        assert_eq!(is_allowed(answer(servers.get_server_logs(logs).await).map(drop)), may_operate);
        get(&client, tenant, "wiki").await.unwrap();
    }
    refused(get(&world.agent.client(&world.host).unwrap(), tenant, "wiki").await, &DENIALS);
}

#[tokio::test]
async fn an_approval_shows_the_url_and_holds_only_for_the_same_secrets() {
    let world = World::new().await.unwrap();
    let tenant = world.acme.id();
    let workflow = Some(v1::ApprovalWorkflow {
        name: "servers".into(),
        artifact_types: vec!["server".into()],
        stages: vec![v1::ApprovalStage::default()],
        ..Default::default()
    });
    let request = v1::CreateApprovalWorkflowRequest { tenant_id: tenant.into(), workflow };
    world.administrator.governance().create_approval_workflow(request).await.unwrap();
    let approver = world.acme.account("reviewer", &["approver"]).await.unwrap().client(&world.host).unwrap();
    let approve = async |refusal: Error| {
        let approval_id = refusal.told("approval_id").unwrap().to_owned();
        let request = v1::GetApprovalRequest { tenant_id: tenant.into(), approval_id: approval_id.clone() };
        let shown = answer(approver.governance().get_approval(request).await).unwrap().artifact_json;
        let request = v1::AdjudicateApprovalRequest {
            tenant_id: tenant.into(),
            approval_id,
            decision: v1::ApprovalDecision::Approve.into(),
            ..Default::default()
        };
        approver.governance().adjudicate_approval(request).await.unwrap();
        String::from_utf8(shown).unwrap()
    };
    let required = [ErrorCode::ApprovalRequired];
    let mut servers = world.administrator.servers();

    let shown = approve(refused(answer(servers.create_server(wiki(tenant, SECRET)).await), &required)).await;
    assert!(shown.contains("https://wiki.invalid/mcp") && shown.contains("Authorization"), "{shown}");
    assert!(!shown.contains(SECRET));
    refused(answer(servers.create_server(wiki(tenant, "another")).await), &required);
    servers.create_server(wiki(tenant, SECRET)).await.unwrap();

    servers.update_server(rotation(tenant, SECRET)).await.expect("what changes nothing needs no approval");
    approve(refused(answer(servers.update_server(rotation(tenant, "new")).await), &required)).await;
    servers.update_server(rotation(tenant, "new")).await.unwrap();

    let removal = v1::DeleteServerRequest { tenant_id: tenant.into(), name: "wiki".into() };
    approve(refused(answer(servers.delete_server(removal.clone()).await), &required)).await;
    servers.delete_server(removal).await.unwrap();
    refused(get(&world.administrator, tenant, "wiki").await, &[ErrorCode::NotFound]);
}

#[tokio::test]
async fn a_server_that_is_known_by_its_tag_is_listed_and_a_definition_adopts_its_contracts() {
    let world = World::new().await.unwrap();
    let tenant = world.acme.id();
    let mut contract = Contract::new("wiki_search");
    contract.0.tags.push("server:wiki".into());
    world.acme.offer(contract).await.unwrap();
    let tagged = get(&world.administrator, tenant, "wiki").await.unwrap();
    assert_eq!((tagged.state(), tagged.active_tools), (v1::ServerState::NoBridge, 1));
    assert!(tagged.definition.is_none());

    // A Runtime of an earlier release offers the tools and reports no server.
    let runtime = world.runtime().unwrap().tool("wiki_search", async |_, args| Ok(args));
    let _worker = Worker::start(runtime).await.unwrap();
    let serving = until("the server is serving", async || {
        ensure!(get(&world.administrator, tenant, "wiki").await?.state() == v1::ServerState::Serving);
        Ok(())
    });
    serving.await.unwrap();

    let mut servers = world.administrator.servers();
    let refusal = refused(answer(servers.update_server(rotation(tenant, "x")).await), &[ErrorCode::NotFound]);
    assert!(refusal.remediation().unwrap().contains("aesp server add"));
    assert_eq!(answer(servers.create_server(wiki(tenant, SECRET)).await).unwrap().active_tools, 1);
}

#[tokio::test]
async fn every_node_has_a_change_when_it_returns_and_lists_it_in_pages() {
    let trio = Trio::new().await.unwrap();
    let boss = trio.acme.account("boss", &["tenant-admin"]).await.unwrap();
    let first = Rest::login(&trio.nodes[0], &boss).await.unwrap();
    for (node, name) in trio.nodes.iter().zip(["c", "a", "b"]) {
        let definition = json!({ "program": { "command": ["serve"] } });
        let body = json!({ "name": name, "definition": definition, "secrets": { "API_KEY": SECRET } });
        let created = first.post("/v1/servers", body).await.unwrap();
        assert!(created.status.is_success(), "{}", created.body);
        let found = first.at(node).get(&format!("/v1/servers/{name}")).await.unwrap().body;
        assert_eq!(found["definition"]["isolation"], "SERVER_ISOLATION_USER", "{found}");
        assert_eq!(found["secret_names"], json!(["API_KEY"]));
        assert!(!found.to_string().contains(SECRET));
    }
    let page = first.get("/v1/servers?limit=2").await.unwrap().body;
    assert_eq!((&page["servers"][1]["name"], &page["next_cursor"]), (&json!("b"), &json!("b")), "{page}");
    let page = first.get("/v1/servers?limit=2&cursor=b").await.unwrap().body;
    assert_eq!((&page["servers"][0]["name"], &page["next_cursor"]), (&json!("c"), &json!("")), "{page}");
}

#[tokio::test]
async fn a_tenant_takes_its_servers_and_their_secrets_to_another_host() {
    let world = World::new().await.unwrap();
    let tenant = world.acme.id();
    let boss = world.acme.account("boss", &["tenant-admin"]).await.unwrap();
    let created = answer(world.administrator.servers().create_server(wiki(tenant, SECRET)).await).unwrap();
    let mut other = Host::start().await.unwrap();
    world.move_acme(world.host.command(), &mut other).await.unwrap();

    let mut servers = boss.client(&other).unwrap().servers();
    let same = answer(servers.update_server(rotation(tenant, SECRET)).await).unwrap();
    assert_eq!(same, created, "the secret that arrived is the same");
    assert!(
        answer(servers.update_server(rotation(tenant, "new")).await).unwrap().revision > created.revision
    );
}
