//! What becomes of contracts, and of Runtimes that leave them.

use aesp_sdk::{ErrorCode, v1};
use aesp_tests::{Contract, Worker, World, command::json_of, until};
use serde_json::{Value, json};

use crate::support::refused;

#[tokio::test]
async fn a_runtime_that_leaves_the_contract_gets_no_more_calls_until_it_is_registered_again() {
    let world = World::new().await.unwrap();
    let mut contract = Contract::new("count");
    contract.0.return_type_json = br#"{"type":"integer"}"#.to_vec();
    world.acme.offer(contract).await.unwrap();
    let answers = async |_, args: Value| Ok(args["answer"].clone());
    let runtime = world.runtime().unwrap().tool("count", answers).tool("echo", async |_, args| Ok(args));
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    let count = |answer: Value| session.call("count", json!({ "answer": answer }));
    count(json!(1)).await.unwrap();
    for _ in 0..3 {
        refused(count(json!("one")).await, &[ErrorCode::SchemaViolation]);
    }
    until("the Runtime gets no more calls of the tool", async || match count(json!(1)).await {
        Err(error) if error.code() == ErrorCode::ResourceUnavailable => Ok(()),
        other => anyhow::bail!("{other:?}"),
    })
    .await
    .unwrap();
    session.call("echo", json!({ "text": "others go on" })).await.unwrap();

    let aesp = async |arguments: &[&str]| {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key()).args(arguments);
        json_of(command).await.unwrap()
    };
    let registered = aesp(&["runtime", "registrations"]).await;
    assert_eq!(
        registered["registrations"][0]["quarantined"],
        json!([format!("{}/count", world.acme.id())]),
        "{registered}"
    );
    let usage = aesp(&["--tenant", world.acme.id(), "tool", "usage", "count"]).await;
    let version = &usage["tools"][0]["versions"][0];
    assert_eq!((&version["version"], &version["schema_violations"]), (&json!("1.0.0"), &json!(3)), "{usage}");
    assert_eq!(usage["tools"][0]["denied"], 0, "the tool failed, nobody was refused: {usage}");
    assert!(version["availability_percent"].as_u64().unwrap() < 100, "{usage}");

    let request = v1::RegisterRuntimeRequest {
        runtime_id: "worker".into(),
        certificate_identity: world.certificate.identity.clone(),
        tenant_ids: vec![world.acme.id().into()],
        contracts: vec!["*".into()],
        ..Default::default()
    };
    world.administrator.runtimes().register_runtime(request).await.unwrap();
    until("the Runtime is trusted again", async || Ok(count(json!(1)).await?)).await.unwrap();
}

#[tokio::test]
async fn streams_that_begin_well_and_then_leave_the_contract_are_drift() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("count").streams(&json!({ "type": "integer" }))).await.unwrap();
    let runtime = world.runtime().unwrap().streaming_tool("count", async |_, _, mut parts| {
        parts.send(&json!(1)).await?;
        parts.send(&json!("two")).await?;
        Ok(json!({}))
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    for _ in 0..3 {
        let read = async {
            let mut parts = session.call_stream("count", json!({})).await?;
            while parts.next().await?.is_some() {}
            Ok::<_, aesp_sdk::Error>(())
        };
        refused(read.await, &[ErrorCode::SchemaViolation]);
    }
    recorded(&world, "runtime.quarantine").await;
}

/// Waits until this is on record.
async fn recorded(world: &World, action: &str) {
    until("it is on record", async || {
        let query = v1::QueryEventsRequest { action: action.into(), ..Default::default() };
        anyhow::ensure!(!world.acme.events(query).await?.is_empty(), "no {action}");
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn the_catalogue_is_searched_and_a_deprecated_tool_leaves_it_at_its_date() {
    let world = World::new().await.unwrap();
    let mut pay = Contract::new("pay");
    pay.0.description = "Settles Invoices".into();
    pay.0.tags = vec!["money".into()];
    pay.0.security_classification = "RESTRICTED".into();
    world.acme.offer(pay).await.unwrap();
    world.acme.offer(Contract::new("mail")).await.unwrap();
    world.acme.role("finance", &[]).await.unwrap();
    world.acme.account("ada", &["finance"]).await.unwrap();
    let aesp = async |line: &str| {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key());
        command.args(["--tenant", world.acme.id()]).args(line.split(' '));
        json_of(command).await.unwrap()
    };
    aesp("access set-owners --tool pay --owner role:finance").await;
    for (filter, expected) in [
        ("--text iNVOICE", "pay"),
        ("--text pay", "pay"),
        ("--search settling-an-invoice", "pay"),
        ("--text money", "pay"),
        ("--tag money", "pay"),
        ("--classification RESTRICTED", "pay"),
        ("--owner role:finance", "pay"),
        ("--owner ada", "pay"),
        ("--owner role:auditor", ""),
        ("--owner ada --text mail", ""),
    ] {
        let found = aesp(&format!("tool list {filter}")).await;
        let names = found["contracts"].as_array().unwrap().iter().map(|one| one["name"].as_str().unwrap());
        assert_eq!(names.collect::<String>(), expected, "{filter}");
    }

    let listed = async |status: v1::ContractStatus, owner: &str| {
        let request = v1::ListContractsRequest {
            tenant_id: world.acme.id().into(),
            status: status.into(),
            owner_tenant_id: owner.into(),
            ..Default::default()
        };
        let found = world.administrator.catalog().list_contracts(request).await.unwrap().into_inner();
        found.contracts.into_iter().map(|one| one.name).collect::<String>()
    };
    let activated = aesp("tool show pay").await["approved_at"].as_i64().unwrap();
    aesp(&format!("tool deprecate mail 1.0.0 --reason old --retire-at {}", activated + 3_600_000)).await;
    aesp(&format!("tool deprecate pay 1.0.0 --reason old --retire-at {}", activated + 3_000)).await;
    recorded(&world, "contract.retire").await;
    assert_eq!(listed(v1::ContractStatus::Retired, world.acme.id()).await, "pay");
    assert_eq!(listed(v1::ContractStatus::Retired, "another").await, "");
    assert_eq!(listed(v1::ContractStatus::Deprecated, "").await, "mail");
}
