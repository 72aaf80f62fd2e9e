//! Nodes that stand still for longer than their lease, and whose place nobody takes.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use aesp_sdk::{
    ErrorCode, RuntimeBuilder, StreamPart,
    v1::{Effects, GetTenantUsageRequest},
};
use aesp_tests::{Contract, Trio, Worker, World, balanced, platform, scrape, soon};
use serde_json::json;
use tokio::time::sleep;
use tokio_util::task::TaskTracker;

use crate::support::{Gate, freeze, refused};

/// Longer than a transaction may live, and than the three leases for which a Runtime waits for a silent node of a cluster.
const STALL: Duration = Duration::from_millis(7_500);
const LAPSES: &str = "aesp_cluster_lease_lapses_total";
const OUTAGES: &str = "aesp_cluster_lease_outages_total";
/// Tools whose calls are cancelled during a stall.
const UNWANTED: [(&str, Effects); 2] = [("erase", Effects::NonIdempotent), ("search", Effects::ReadOnly)];

fn pay() -> Contract {
    Contract::new("pay").effects(Effects::NonIdempotent).timeout_ms(60_000)
}

/// Adds the tool `pay`, whose calls stop at the gate.
fn paying(runtime: RuntimeBuilder, gate: &Gate) -> RuntimeBuilder {
    let gate = gate.clone();
    runtime.tool("pay", move |_, _| {
        let gate = gate.clone();
        async move {
            gate.pass().await;
            Ok(json!({ "paid": true }))
        }
    })
}

#[tokio::test]
async fn a_lone_node_goes_on_with_its_calls_and_streams_and_refuses_nobody() {
    let mut world = World::new().await.unwrap();
    world.acme.offer(pay()).await.unwrap();
    let count = Contract::new("count").streams(&json!({ "type": "integer" })).timeout_ms(60_000);
    world.acme.offer(count).await.unwrap();
    let payments = Gate::new();
    let counts = Gate::new();
    let inside = counts.clone();
    let runtime =
        paying(world.runtime().unwrap(), &payments).streaming_tool("count", move |_, _, mut chunks| {
            let gate = inside.clone();
            async move {
                chunks.send(&json!(0)).await?;
                gate.pass().await;
                chunks.send(&json!(1)).await?;
                gate.pass().await;
                Ok(json!({ "counted": 2 }))
            }
        });
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    let payment = tokio::spawn(session.call("pay", json!({})).send());
    payments.arrival().await;
    let mut parts =
        soon("the stream opens", session.call("count", json!({})).stream()).await.unwrap().unwrap();
    let mut next = async || soon("a part comes", parts.next()).await.unwrap().unwrap();
    assert_eq!(next().await, Some(StreamPart::Chunk(json!(0))));

    // A result, a part and a new request wait for the node when it wakes.
    freeze(&mut world.host).await;
    payments.open();
    counts.open();
    let mut tenants = world.administrator.tenants();
    let request = GetTenantUsageRequest { tenant_id: world.acme.id().to_owned() };
    let stall = async {
        sleep(STALL).await;
        world.host.process().thaw();
    };
    let (usage, ()) = tokio::join!(tenants.get_tenant_usage(request), stall);
    usage.unwrap();
    let paid = soon("the call ends", payment).await.unwrap().unwrap().unwrap();
    assert_eq!(paid.into_content().unwrap(), json!({ "paid": true }));
    assert_eq!(next().await, Some(StreamPart::Chunk(json!(1))));
    // A stream doesn't survive its Runtime's connection.
    counts.open();
    let Some(StreamPart::End(end)) = next().await else { panic!("the stream has no end") };
    assert_eq!(end.into_content().unwrap(), json!({ "counted": 2 }));
    assert!(scrape(&world.host, LAPSES).await.unwrap() >= 1.0);
    assert_eq!(scrape(&world.host, OUTAGES).await.unwrap(), 0.0);
}

/// Returns the contract of a tool of an MCP server, whose parts are progress.
fn imported(name: &str, effects: Effects) -> Contract {
    let mut contract = Contract::new(name).effects(effects).streams(&json!({ "type": "object" }));
    contract.0.tags.push("mcp".into());
    contract.timeout_ms(60_000)
}

/// Adds a tool that reports progress before and after the gate, as a bridge does. Only its first run stops there.
fn reporting(runtime: RuntimeBuilder, name: &str, gate: &Gate) -> RuntimeBuilder {
    let gate = gate.clone();
    let runs = Arc::new(AtomicU32::new(0));
    runtime.streaming_tool(name, move |_, _, mut chunks| {
        let gate = gate.clone();
        let run = runs.fetch_add(1, Ordering::SeqCst);
        async move {
            chunks.allow_loss();
            chunks.send(&json!({ "progress": 1 })).await?;
            if run == 0 {
                gate.pass().await;
            }
            drop(chunks.send(&json!({ "progress": 2 })).await);
            Ok(json!({ "run": run }))
        }
    })
}

/// Adds the tools of `UNWANTED`, which run until they are cancelled. `runs` counts those that haven't been.
fn endless(mut runtime: RuntimeBuilder, gate: &Gate, runs: &TaskTracker) -> RuntimeBuilder {
    for (name, _) in UNWANTED {
        let gate = gate.clone();
        let runs = runs.clone();
        runtime = runtime.tool(name, move |_, args| {
            let gate = gate.clone();
            let run = runs.token();
            async move {
                gate.pass().await;
                drop(run);
                Ok(args)
            }
        });
    }
    runtime
}

#[tokio::test]
async fn a_call_across_three_nodes_outlasts_their_stall_and_its_runtime_s_reconnection() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    trio.offer(pay()).await.unwrap();
    let gate = Gate::new();
    let last_hop = &trio.nodes[2];
    let certificate = platform::register(last_hop, "worker", &[&trio.acme]).await.unwrap();
    let runtime = Worker::builder(last_hop, "worker", &certificate).unwrap();
    trio.offer(imported("send", Effects::NonIdempotent)).await.unwrap();
    trio.offer(imported("read", Effects::ReadOnly)).await.unwrap();
    let reports = Gate::new();
    let runtime = reporting(reporting(runtime, "send", &reports), "read", &reports);
    trio.offer(imported("post", Effects::NonIdempotent)).await.unwrap();
    let posts = Gate::new();
    for (tool, effects) in UNWANTED {
        trio.offer(Contract::new(tool).effects(effects).timeout_ms(120_000)).await.unwrap();
    }
    let never = Gate::new();
    let runs = TaskTracker::new();
    let runtime = endless(reporting(runtime, "post", &posts), &never, &runs);
    let _worker = Worker::start(paying(runtime, &gate)).await.unwrap();
    let own = trio.session(0).await.unwrap();
    let session = trio.through(1, &own).await.unwrap();
    let payment = tokio::spawn(session.call("pay", json!({})).send());
    gate.arrival().await;
    let mut streams = Vec::new();
    for tool in ["send", "read"] {
        let mut parts = session.call(tool, json!({})).stream().await.unwrap();
        let first = soon("progress comes", parts.next()).await.unwrap().unwrap();
        assert_eq!(first, Some(StreamPart::Chunk(json!({ "progress": 1 }))));
        reports.arrival().await;
        streams.push((tool, parts));
    }
    let post = || session.call("post", json!({})).with_invocation_id("repeated");
    let left = Box::pin(post().stream()).await.unwrap();
    posts.arrival().await;
    let mut unwanted = Vec::new();
    for (tool, _) in UNWANTED {
        unwanted.push(tokio::spawn(session.call(tool, json!({})).with_invocation_id(tool).send()));
        never.arrival().await;
    }

    for node in &mut trio.nodes {
        freeze(node).await;
    }
    drop(left);
    for (tool, _) in UNWANTED {
        let session = session.clone();
        tokio::spawn(async move { session.cancel(tool).await });
    }
    sleep(STALL).await;
    for node in &mut trio.nodes {
        node.process().thaw();
    }
    let repeat = tokio::spawn(post().send());
    for call in unwanted {
        refused(soon("the call ends", call).await.unwrap().unwrap(), &[ErrorCode::Cancelled]);
    }
    runs.close();
    soon("the cancelled tools stop", runs.wait()).await.unwrap();
    posts.open();
    let posted = soon("the repeat ends", repeat).await.unwrap().unwrap().unwrap();
    assert_eq!(posted.into_content().unwrap(), json!({ "run": 0 }));
    // The gate opens once: a second run would stay in it.
    gate.open();
    let paid = soon("the call ends", payment).await.unwrap().unwrap().unwrap();
    assert_eq!(paid.into_content().unwrap(), json!({ "paid": true }));
    reports.open();
    reports.open();
    for (tool, mut parts) in streams {
        let end = loop {
            let part = soon("a part comes", parts.next()).await.unwrap().unwrap();
            if let StreamPart::End(end) = part.expect("the stream has an end") {
                break end.into_content().unwrap();
            }
        };
        assert!(tool == "read" || end["run"] == 0, "{tool} ran again: {end}");
    }
    balanced(&trio.administrator, 3).await.unwrap();
    for node in &trio.nodes {
        assert_eq!(scrape(node, "aesp_cluster_deaths_total").await.unwrap(), 0.0);
    }
}
