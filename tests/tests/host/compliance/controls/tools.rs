//! Tools and policies whose tests, owners or stages no longer say anything.

use aesp_sdk::{Tool, v1};
use aesp_tests::{Contract, Worker, World, object, platform};
use serde_json::{Value, json};

use crate::compliance::Operator;

const QUIET: &str =
    r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) when { context.depth > 5 };"#;

fn risky() -> Contract {
    let mut contract = Contract::new("pay").takes(&object(&json!({ "to": { "type": "string" } })));
    contract.0.return_type_json = object(&json!({ "paid": { "type": "boolean" } })).to_string().into();
    contract.0.set_risk(v1::Risk::High);
    contract
}

#[tokio::test]
async fn a_risky_tool_is_tested_again_after_it_misbehaves_and_has_an_owner_who_is_there() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let sandbox = platform::create_tenant(&world.administrator, "sandbox").await.unwrap();
    sandbox.role("caller", &["*"]).await.unwrap();
    for tenant in [&world.acme, &sandbox] {
        tenant.offer(risky()).await.unwrap();
    }
    let certificate = platform::register(&world.host, "sandboxed", &[&sandbox]).await.unwrap();
    let runtime = Worker::builder(&world.host, "sandboxed", &certificate).unwrap();
    let _sandboxed =
        Worker::start(runtime.tool("pay", async |_, _| Ok(json!({ "paid": true })))).await.unwrap();
    let tester = sandbox.account("tester", &["caller"]).await.unwrap();
    let test = [("NAME", "pay"), ("VERSION", "1.0.0"), ("KEY", tester.api_key.as_str())];
    let remedy = operator.failing("tools-tested", "pay@1.0.0: not tested").await;
    operator.run(&remedy.command(0, &test)).await;
    operator.passing("tools-tested").await;

    let drifting = world.runtime().unwrap().tool("pay", async |_, _| Ok(json!({ "paid": "perhaps" })));
    let _drifting = Worker::start(drifting).await.unwrap();
    let session = world.session().await.unwrap();
    for _ in 0..3 {
        assert!(session.call("pay", json!({ "to": "ada" })).await.is_err());
    }
    let remedy = operator.failing("tools-tested", "broken its contract since the tests").await;
    assert_eq!(operator.run(&remedy.command(0, &test)).await["passed"], true);
    operator.passing("tools-tested").await;

    world.acme.account("bob", &["approver"]).await.unwrap();
    operator.run("access set-owners --tool pay --owner principal:bob").await;
    operator.passing("tool-owners").await;
    operator.run("account revoke bob").await;
    let remedy = operator.failing("tool-owners", "no active account is among its owners").await;
    let eve = world.acme.account("eve", &["approver"]).await.unwrap();
    operator.run(&remedy.command(0, &[("NAME", "pay"), ("ACCOUNT", "eve")])).await;
    operator.passing("tool-owners").await;
    operator.run("access set-owners --tool pay --owner role:approver").await;
    let clerk = world.acme.account("clerk", &["agent"]).await.unwrap();
    let request =
        operator.with_key(&clerk.api_key).run("access request --tool pay --justification invoices").await;
    operator
        .with_key(&eve.api_key)
        .run(&format!("approval approve {}", request["request_id"].as_str().unwrap()))
        .await;
    operator.passing("tool-owners").await;
}

#[tokio::test]
async fn what_ran_before_a_setting_was_put_in_place_fails_its_check() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    operator.passing("strict-runtimes").await;
    operator.run("tenant config set runtime.mode DEVELOPMENT").await;
    let mut worker = world.echo().await.unwrap();
    let greet = Tool::new("greet", async |_, _: Value| Ok(json!({})));
    worker.handle().register("", vec![(Contract::new("greet").0, greet)]);
    worker.status("the tool is registered", |status| !status.registered.is_empty()).await.unwrap();
    let session = world.session().await.unwrap();
    session.call("greet", json!({})).await.unwrap();
    operator.run("tenant config set runtime.mode STRICT").await;
    let remedy = operator.lapsed("strict-runtimes", "worker has served contracts of its own").await;
    operator.run(&remedy.command(0, &[])).await;
    assert!(session.call("greet", json!({})).await.is_err());
    operator.passing("strict-runtimes").await;

    session.call("echo", json!({ "text": "for the simulation" })).await.unwrap();
    world.acme.policy("quiet", QUIET).await.unwrap();
    operator.turn_on("policy-stages", "policy.stages").await;
    let remedy = operator.failing("policy-stages", "quiet 1.0.0: decides without a simulation").await;
    operator.write("quiet.cedar", &format!("// version: 1.1.0\n{QUIET}"));
    operator.run(&remedy.command(0, &[("FILE", "quiet.cedar")])).await;
    assert_eq!(operator.run(&remedy.command(1, &[("POLICY", "quiet")])).await["changed"], 0);
    for step in [2, 3] {
        operator.run(&remedy.command(step, &[("POLICY", "quiet")])).await;
    }
    operator.passing("policy-stages").await;
}
