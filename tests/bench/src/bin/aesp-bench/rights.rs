//! A tenant with very many roles, policies and principals, on three nodes.

use aesp_sdk::v1::{ActivatePolicyRequest, UpdatePolicyRequest};
use aesp_tests::{Trio, balanced};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hdrhistogram::Histogram;
use serde::Serialize;
use tokio::time::Instant;

use crate::report::say;

/// Changes that are under way while the tenant is filled, and those that are timed.
const AT_ONCE: usize = 128;
const CHANGES: usize = 200;

/// What its permissions cost.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Rights {
    /// Of roles, and of policies; there are ten times as many principals.
    size: usize,
    filled_ms: u128,
    change_p50_us: u64,
    change_p99_us: u64,
    /// From the start of each node's process to the first session in the tenant.
    loaded_ms: Vec<u128>,
}

fn text(number: usize, most: usize) -> String {
    format!(
        r#"forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"t{number}")
           when {{ context.arguments.longs.hasTag("/max") && context.arguments.longs.getTag("/max") > {most} }};"#
    )
}

async fn each<F: Future<Output = anyhow::Result<()>>>(
    what: &str,
    numbers: std::ops::Range<usize>,
    make: impl Fn(usize) -> F,
) -> anyhow::Result<()> {
    say(&format!("  {} {what}", numbers.end));
    stream::iter(numbers).map(Ok).try_for_each_concurrent(AT_ONCE, make).await
}

/// Fills a tenant through the public API, changes one policy again and again, and has each node load it all again.
pub(crate) async fn measure(size: usize) -> anyhow::Result<Rights> {
    let mut trio = Trio::for_failover(Vec::new()).await?;
    // So each node has the tenant's permissions, and must follow them.
    for node in 0..trio.nodes.len() {
        trio.session(node).await?;
    }
    let acme = &trio.acme.through(trio.nodes[0].administrator()?);
    let begun = Instant::now();
    // One role and one principal are there.
    each("roles", 1..size, |n| async move { acme.role(&format!("r{n}"), &[&format!("tool:t{n}")]).await })
        .await?;
    each("policies", 0..size, |n| async move { acme.policy(&format!("p{n}"), &text(n, 0)).await }).await?;
    let account = |n| async move {
        acme.account(&format!("a{n}"), &[&format!("r{}", 1 + n % (size - 1))]).await.map(drop)
    };
    each("principals", 1..size * 10, account).await?;
    let filled_ms = begun.elapsed().as_millis();

    let mut took = Histogram::<u64>::new(3)?;
    for most in 1..=CHANGES {
        let number = most % size;
        let tenant_id = acme.id().to_owned();
        let name = format!("p{number}");
        let activate = ActivatePolicyRequest {
            tenant_id: tenant_id.clone(),
            policy_id: name.clone(),
            ..Default::default()
        };
        let mut policies = trio.administrator.policies();
        policies
            .update_policy(UpdatePolicyRequest {
                tenant_id,
                name,
                text: text(number, most),
                ..Default::default()
            })
            .await?;
        let begun = Instant::now();
        policies.activate_policy(activate).await?;
        took.record(u64::try_from(begun.elapsed().as_micros())?)?;
    }

    let mut loaded_ms = Vec::new();
    for node in 0..trio.nodes.len() {
        trio.nodes[node].process().stop().await?;
        let begun = Instant::now();
        trio.nodes[node].restart().await?;
        trio.session(node).await?;
        loaded_ms.push(begun.elapsed().as_millis());
        balanced(&trio.nodes[node].administrator()?, trio.nodes.len()).await?;
    }
    let change_p50_us = took.value_at_quantile(0.5);
    let change_p99_us = took.value_at_quantile(0.99);
    Ok(Rights { size, filled_ms, change_p50_us, change_p99_us, loaded_ms })
}

impl Rights {
    pub(crate) fn show(&self) {
        let Self { size, filled_ms, loaded_ms, .. } = self;
        say(&format!("{size} roles, {size} policies and {} principals, made in {filled_ms} ms:", size * 10));
        let [p50, p99] = [self.change_p50_us, self.change_p99_us].map(|us| us as f64 / 1e3);
        say(&format!("  a policy is changed on three nodes in p50 {p50:.1} ms, p99 {p99:.1} ms"));
        say(&format!("  nodes serve the tenant {loaded_ms:?} ms after their start"));
    }
}
