//! A catalogue of thousands of tools.

use aesp_sdk::{Client, ErrorCode, v1};
use aesp_tests::{McpClient, Tenant, Trio, Worker, World, mcp::Events, platform, scrape, soon, until};
use serde_json::json;

fn name(number: usize) -> String {
    format!("tool_{number:04}")
}

async fn import(
    client: &Client,
    tenant: &Tenant,
    numbers: std::ops::Range<usize>,
) -> Vec<v1::ContractToActivate> {
    let tools: Vec<_> =
        numbers.map(|number| json!({ "name": name(number), "inputSchema": { "type": "object" } })).collect();
    let request = v1::ImportMcpRequest {
        tenant_id: tenant.id().into(),
        tools_json: json!({ "tools": tools }).to_string().into(),
        version: "1.0.0".into(),
        ..Default::default()
    };
    let answer = client.catalog().import_mcp(request).await.unwrap().into_inner();
    assert_eq!((answer.drafts.len(), answer.refused), (tools.len(), vec![]));
    let wanted = |draft: v1::EnterpriseToolContract| v1::ContractToActivate {
        name: draft.name,
        version: draft.contract_version,
        expected_digest: draft.digest,
    };
    answer.drafts.into_iter().map(wanted).collect()
}

/// Returns each refused contract's name with the code.
async fn activate(
    client: &Client,
    tenant: &Tenant,
    contracts: Vec<v1::ContractToActivate>,
) -> Vec<(String, ErrorCode)> {
    let request = v1::ActivateContractsRequest { tenant_id: tenant.id().into(), contracts };
    let results = client.catalog().activate_contracts(request).await.unwrap().into_inner().results;
    results.into_iter().filter_map(|result| Some((result.name, result.error?.code()))).collect()
}

#[tokio::test]
async fn many_contracts_share_commits_and_each_has_its_own_event_and_outcome() {
    let world = World::new().await.unwrap();
    let commits = async || scrape(&world.host, "aesp_audit_commits_total").await.unwrap();
    let before = commits().await;
    let mut wanted = import(&world.administrator, &world.acme, 0..400).await;
    wanted[3].expected_digest = vec![0; 32];
    wanted[250].version = "9.0.0".into();
    let refused = activate(&world.administrator, &world.acme, wanted).await;
    assert_eq!(refused, [(name(3), ErrorCode::StateConflict), (name(250), ErrorCode::ToolNotFound)]);
    let commits = commits().await - before;
    assert!(commits < 200.0, "{commits} commits for 800 changes");

    // The world's `echo` is among the successes.
    for (action, outcome, count) in [
        ("contract.create", v1::Outcome::Success, 401),
        ("contract.activate", v1::Outcome::Success, 399),
        ("contract.activate", v1::Outcome::Failure, 2),
    ] {
        let query =
            v1::QueryEventsRequest { action: action.into(), outcome: outcome.into(), ..Default::default() };
        assert_eq!(world.acme.events(query).await.unwrap().len(), count, "{action} {outcome:?}");
    }
}

#[tokio::test]
async fn every_node_follows_thousands_of_tools_and_loads_them_after_a_restart() {
    const TOOLS: usize = 2_100;
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let mut sessions = Vec::new();
    for node in 0..3 {
        sessions.push(trio.session(node).await.unwrap());
    }
    let first = trio.nodes[0].administrator().unwrap();
    for start in (0..TOOLS).step_by(300) {
        let wanted = import(&first, &trio.acme, start..start + 300).await;
        assert_eq!(activate(&first, &trio.acme, wanted).await, []);
    }
    let certificate = platform::register(&trio.nodes[0], "worker", &[&trio.acme]).await.unwrap();
    let runtime = Worker::builder(&trio.nodes[0], "worker", &certificate).unwrap();
    let runtime = (0..TOOLS).fold(runtime, |runtime, number| {
        runtime.tool(name(number), async |_, _| Ok(json!({ "content": [] })))
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let available = async |session: &aesp_sdk::Session, count: usize| {
        let all = async || {
            let tools = session.list_tools().await?;
            anyhow::ensure!(
                tools.len() == count + 1 && tools.iter().filter(|tool| tool.available).count() == count
            );
            Ok(())
        };
        until("the Runtime's tools are available", all).await.unwrap();
    };
    available(&sessions[1], TOOLS).await;
    sessions[2].call(name(TOOLS - 1), json!({})).send().await.unwrap().into_content().unwrap();

    let tenant_id = trio.acme.id().into();
    let version = "1.0.0".into();
    let request = v1::RetireContractRequest { tenant_id, name: name(7), version, reason: "a test".into() };
    trio.nodes[1].administrator().unwrap().catalog().retire_contract(request).await.unwrap();
    for session in &sessions {
        assert_eq!(
            session.call(name(7), json!({})).send().await.unwrap_err().code(),
            ErrorCode::ToolNotFound
        );
    }

    trio.nodes[2].process().stop().await.unwrap();
    trio.nodes[2].restart().await.unwrap();
    let session = until("the node serves the tenant", async || trio.session(2).await).await.unwrap();
    available(&session, TOOLS - 1).await;
    let mut catalog = trio.nodes[2].administrator().unwrap().catalog();
    let mut cursor = String::new();
    let mut listed = 0;
    while listed == 0 || !cursor.is_empty() {
        let page = Some(v1::Page { limit: 1_000, cursor });
        let request =
            v1::ListContractsRequest { tenant_id: trio.acme.id().into(), page, ..Default::default() };
        let page = catalog.list_contracts(request).await.unwrap().into_inner();
        listed += page.contracts.len();
        cursor = page.next_cursor;
    }
    assert_eq!(listed, TOOLS + 1);
}

#[tokio::test]
async fn a_listener_hears_of_an_activation_without_listing_again() {
    let world = World::new().await.unwrap();
    let mut wanted = import(&world.administrator, &world.acme, 0..3).await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let filter = json!({ "notifications": { "toolsListChanged": true } });
    let mut events = Events::of(client.send(9, "subscriptions/listen", filter).await.unwrap());
    events.next().await.unwrap().unwrap();
    let listings = async || {
        let query = v1::QueryEventsRequest { action: "tool.list".into(), ..Default::default() };
        world.acme.events(query).await.unwrap().len()
    };
    assert_eq!(listings().await, 1);
    while let Some(one) = wanted.pop() {
        assert_eq!(activate(&world.administrator, &world.acme, vec![one]).await, []);
        let notification = soon("the change is announced", events.next()).await.unwrap().unwrap().unwrap();
        assert_eq!(notification["method"], "notifications/tools/list_changed");
    }
    assert_eq!(listings().await, 1);
}
