//! Charges that are settled from what an intent stored: late results, and tools that run at the agent.

use super::*;

impl Cluster {
    /// Has one node begin a call with an intent, and another, or the same, settle it.
    async fn spend_late(&self, [began, settles]: [&Costs; 2], amount: u64) {
        let held = self.intend(began, amount).await;
        began.watch().await.unwrap();
        let (charge, posting) = held.settle(settles, Some(Ended::Succeeded), &rows_used(amount));
        self.commit(posting, Vec::new()).await.unwrap();
        settles.mark_charged_late(&held, &charge.unwrap());
    }

    async fn warnings(&self, node: &Costs) -> usize {
        node.watch().await.unwrap();
        let log = aesp_audit::query(&self.store, &aesp_audit::Query::new(TENANT)).await.unwrap();
        log.events.iter().filter(|event| event.action == "budget.threshold").count()
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_charge_that_reaches_a_threshold_is_announced() {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let node = cluster.node().await;
    cluster.set_budget(10, BudgetPeriod::Month).await;
    cluster.spend_late([&node, &node], 7).await;
    assert_eq!(cluster.warnings(&node).await, 0);
    cluster.spend_late([&node, &node], 1).await;
    assert_eq!(cluster.warnings(&node).await, 1);
}

#[tokio::test(start_paused = true)]
async fn a_node_counts_what_another_has_charged_to_its_lease() {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let node = cluster.node().await;
    let other = cluster.node().await;
    cluster.set_budget(10, BudgetPeriod::Month).await;
    cluster.spend_late([&node, &other], 10).await;
    tokio::time::advance(Duration::from_secs(2)).await;
    let covered = node.cover(&cluster.view, &attribution(), cluster.clock.now()).await.unwrap();
    assert_eq!(covered.state, Some("EXCEEDED"));
}
