//! Nodes that stop and start while calls run.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::time::Duration;

use aesp_sdk::{CallResult, Client, Credentials, Error, ErrorCode, Retry, RuntimeBuilder, Session, v1};
use aesp_tests::{
    Contract, HOUR, Host, McpClient, Trio, Worker, World, balanced, nodes, platform, scrape, soon, until,
};
use anyhow::ensure;
use serde_json::json;
use tokio::task::JoinHandle;

use crate::support::{Gate, refused};

type Call = JoinHandle<Result<CallResult, Error>>;

/// A tool that must not run twice.
fn payment(name: &str) -> Contract {
    Contract::new(name).effects(v1::Effects::NonIdempotent).timeout_ms(120_000)
}

/// Adds a tool whose calls stop at the gate.
fn gated(runtime: RuntimeBuilder, name: &str, gate: &Gate) -> RuntimeBuilder {
    let gate = gate.clone();
    runtime.tool(name, move |_, args| {
        let gate = gate.clone();
        async move {
            gate.pass().await;
            Ok(args)
        }
    })
}

fn echoing(runtime: RuntimeBuilder) -> RuntimeBuilder {
    runtime.tool("echo", async |_, args| Ok(args))
}

async fn hold(session: &Session, tool: &str, id: &str, gate: &Gate) -> Call {
    let call = tokio::spawn(session.call(tool, json!({})).with_invocation_id(id).send());
    gate.arrival().await;
    call
}

async fn ended(call: Call) -> Result<CallResult, Error> {
    soon("the call ends", call).await.unwrap().unwrap()
}

/// Asserts that the call's first attempt has succeeded.
async fn answered(call: Call) {
    let answer = ended(call).await.unwrap();
    assert!(answer.outcome.is_ok() && !answer.replayed, "{answer:?}");
}

async fn echo(session: &Session) -> Result<CallResult, Error> {
    soon("the call ends", session.call("echo", json!({ "text": "short" })).send()).await.unwrap()
}

async fn logs(node: &mut Host, text: &str) {
    node.process().line(text, |line| line.contains(text).then_some(())).await.unwrap();
}

/// Waits until three nodes serve and no shard has to move.
async fn settled(administrator: &Client) {
    balanced(administrator, 3).await.unwrap();
    until("no shard has to move", async || {
        let asked = administrator.cluster().rebalance_cluster(v1::RebalanceClusterRequest {}).await?;
        let moving = asked.into_inner().moving;
        ensure!(moving == 0, "{moving} have to");
        Ok(())
    })
    .await
    .unwrap();
}

async fn has_no_shards(administrator: &Client, name: &str) {
    until("the node has no shards", async || {
        let seen = nodes(administrator).await?;
        ensure!(seen.iter().any(|node| node.name == name && node.shards == 0), "{seen:?}");
        Ok(())
    })
    .await
    .unwrap();
}

async fn runtime_at(trio: &Trio, node: usize, id: &str) -> RuntimeBuilder {
    let certificate = platform::register(&trio.nodes[node], id, &[&trio.acme]).await.unwrap();
    Worker::builder(&trio.nodes[node], id, &certificate).unwrap()
}

#[tokio::test]
async fn a_restart_cuts_no_call_that_depends_on_the_node_in_any_way() {
    let mut trio = Trio::new().await.unwrap();
    let operator = trio.nodes[2].administrator().unwrap();
    settled(&operator).await;
    for contract in [payment("near"), payment("far"), Contract::new("unwanted").timeout_ms(120_000)] {
        trio.offer(contract).await.unwrap();
    }
    let gate = Gate::new();
    let never = Gate::new();
    let _near = Worker::start(gated(runtime_at(&trio, 0, "near").await, "near", &gate)).await.unwrap();
    let far = gated(echoing(runtime_at(&trio, 2, "far").await), "far", &gate);
    let _far = Worker::start(gated(far, "unwanted", &never)).await.unwrap();

    let own = trio.session(0).await.unwrap();
    let moving = trio.through(1, &own).await.unwrap();
    let others = trio.session(1).await.unwrap();
    let forwarded = trio.through(0, &others).await.unwrap();
    let calls = [
        hold(&own, "far", "client-and-owner", &gate).await,
        hold(&moving, "far", "owner", &gate).await,
        hold(&forwarded, "far", "gateway", &gate).await,
        hold(&others, "near", "runtime", &gate).await,
    ];
    let client = McpClient::new(&trio.nodes[0], Some(&trio.agent.api_key), None).unwrap();
    let over_mcp = tokio::spawn(async move { client.call("far", json!({}), json!({})).await });
    gate.arrival().await;
    let unwanted = hold(&moving, "unwanted", "unwanted", &never).await;

    let meanwhile = async {
        has_no_shards(&operator, "n1").await;
        // The gate opens once for each call: a second run would stay in it.
        let repeat = tokio::spawn(moving.call("far", json!({})).with_invocation_id("owner").send());
        echo(&moving).await.unwrap();
        assert!(moving.cancel("unwanted").await.unwrap());
        refused(ended(unwanted).await, &[ErrorCode::Cancelled]);
        for call in calls {
            gate.open();
            answered(call).await;
        }
        assert!(ended(repeat).await.unwrap().replayed);
        gate.open();
        let result = soon("the call ends", over_mcp).await.unwrap().unwrap().unwrap();
        assert_ne!(result["isError"], true, "{result}");
    };
    let (stopped, ()) = tokio::join!(trio.nodes[0].process().stop(), Box::pin(meanwhile));
    assert!(stopped.unwrap().success());
    logs(&mut trio.nodes[0], "no call was cut").await;

    // The node gets the same shards again, as one that is added gets its share.
    let call = hold(&moving, "far", "scale-out", &gate).await;
    let left = hold(&moving, "far", "left", &gate).await;
    trio.nodes[0].restart().await.unwrap();
    settled(&operator).await;
    // A repeat at the new owner keeps a call running without its first client.
    let again = || moving.call("far", json!({})).with_invocation_id("left");
    let repeat = tokio::spawn(again().send());
    refused(again().timeout(Duration::from_secs(1)).send().await, &[ErrorCode::DeadlineExceeded]);
    left.abort();
    echo(&moving).await.unwrap();
    gate.open();
    answered(call).await;
    gate.open();
    let repeated = ended(repeat).await.unwrap();
    assert!(repeated.outcome.is_ok() && repeated.replayed, "{repeated:?}");
    assert_eq!(scrape(&trio.nodes[2], "aesp_cluster_cut_calls").await.unwrap(), 0.0);
}

/// Connects a Runtime, and returns it with a session whose client repeats nothing.
async fn prepare(world: &World, gate: &Gate) -> (Worker, Session) {
    let worker = Worker::start(gated(echoing(world.runtime().unwrap()), "pay", gate)).await.unwrap();
    let key = Credentials::ApiKey(world.agent.api_key.as_str().into());
    let client = Client::builder(world.host.tls(None).unwrap()).endpoint(world.host.endpoint());
    let client = client.credentials(key).retry(Retry::NEVER).build().unwrap();
    (worker, client.session(HOUR).await.unwrap())
}

#[tokio::test]
async fn a_lone_node_finishes_its_calls_and_reports_those_that_outlast_its_time() {
    let mut world = World::new().await.unwrap();
    world.acme.offer(payment("pay")).await.unwrap();
    let gate = Gate::new();
    let (worker, session) = prepare(&world, &gate).await;
    let call = hold(&session, "pay", "finished", &gate).await;
    let meanwhile = async {
        let refusal = until("new calls are refused", async || match echo(&session).await {
            Ok(_) => anyhow::bail!("it was answered"),
            Err(error) => Ok(error),
        });
        let refusal = refusal.await.unwrap();
        assert!(refusal.is_retryable() && refusal.message() == "the node is stopping", "{refusal}");
        // A repeat waits for the running call, here for as long as its own time lasts.
        let repeat = session.call("pay", json!({})).with_invocation_id("finished");
        refused(repeat.timeout(Duration::from_millis(200)).send().await, &[ErrorCode::DeadlineExceeded]);
        gate.open();
        answered(call).await;
    };
    let (stopped, ()) = tokio::join!(world.host.process().stop(), Box::pin(meanwhile));
    assert!(stopped.unwrap().success());
    logs(&mut world.host, "no call was cut").await;
    drop(worker);

    world.host.set("limits.drain_seconds=1");
    world.host.restart().await.unwrap();
    let (_worker, session) = prepare(&world, &gate).await;
    let call = hold(&session, "pay", "cut", &gate).await;
    assert!(world.host.process().stop().await.unwrap().success());
    let error = refused(ended(call).await, &[ErrorCode::OutcomeUnknown]);
    assert!(error.message().contains("the node stopped before the call ended"), "{error}");
    logs(&mut world.host, "cutting calls that outlasted limits.drain_seconds").await;

    world.host.restart().await.unwrap();
    until("the cut is counted and recorded", async || {
        ensure!(scrape(&world.host, "aesp_cluster_cut_calls{kind=\"running\"}").await? == 1.0);
        let query = v1::QueryEventsRequest { action: "cluster.calls_cut".into(), ..Default::default() };
        let events = world.host.administrator()?.audit().query_events(query).await?.into_inner().events;
        ensure!(events.len() == 1, "{events:?}");
        Ok(())
    })
    .await
    .unwrap();
}
