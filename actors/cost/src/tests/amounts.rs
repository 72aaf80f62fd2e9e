//! Costs below a micro-unit, and quantities with fractions.

use super::*;

/// Returns the quote for one call at 0.80 a million.
fn small_quote(at: Timestamp) -> Quote {
    let rate = Rate { unit: "call".into(), price: 800_000, per: 1_000_000, ..Rate::default() };
    let rates = vec![(Arc::new(rate), 1)];
    Quote { at, to: attribution(), rate_card: None, currency: "USD".into(), rates, argument_bytes: 0 }
}

impl Cluster {
    async fn spend_little(&self, node: &Costs) -> Result<i64, Error> {
        let now = self.clock.now();
        let covered = node.cover(&self.view, &attribution(), now).await?;
        let reservation = node.reserve(&covered, small_quote(now), &[]).await?;
        self.end(reservation, 0).await
    }

    /// Records hours of a GPU.
    pub(super) async fn use_gpu(
        &self,
        node: &Costs,
        key: &str,
        usage: v1::AccountingEvent,
    ) -> Result<v1::RecordUsageResponse, Error> {
        let usage = v1::AccountingEvent { resource_type: "gpu".into(), unit: "hour".into(), ..usage };
        let event = Event::new(&self.entropy, TENANT, EventType::DataAccess, "cost.record", Outcome::Success);
        Box::pin(node.record_usage(&self.view, &usage, key, attribution(), vec![event])).await
    }
}

#[tokio::test(start_paused = true)]
async fn small_prices_add_up_on_every_node_until_a_hard_budget_is_spent_exactly() {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let mut nodes = [cluster.node().await, cluster.node().await, cluster.node().await];
    cluster.set_budget(40, BudgetPeriod::Month).await;
    let mut charged = [0; 3];
    for call in 0..30 {
        charged[call % 3] += cluster.spend_little(&nodes[call % 3]).await.unwrap();
    }
    assert_eq!(charged, [8, 8, 8]);

    cluster.set_alive(nodes[0].0.node, false).await;
    nodes[0] = cluster.node().await;
    let mut calls = 0;
    while cluster.spend_little(&nodes[0]).await.is_ok() {
        calls += 1;
        assert!(calls <= 20, "the remaining 16 pay for 20 calls");
    }
    assert!(calls >= 19, "{calls}");
    cluster.roll_up().await;
    let report = nodes[1].report(&cluster.view, &Default::default(), |_| None).await.unwrap();
    assert_eq!(report.total_micros, 40);
}

#[tokio::test(start_paused = true)]
async fn an_intent_that_holds_a_cost_rounded_down_is_not_charged_more() {
    let cluster = Cluster::start("2026-01-01T12:00Z").await;
    let node = cluster.node().await;
    let quote = small_quote(cluster.clock.now());
    let held = Held { tenant: TENANT, quote, amount: 0, leases: Vec::new(), streamed: None };
    for _ in 0..5 {
        let (charge, _) = held.settle(&node, Some(Ended::Succeeded), &Used::default());
        assert_eq!(charge.unwrap().cost_micros, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn fractions_of_outside_usage_sum_exactly_and_their_remainders_are_carried() {
    let cluster = Cluster::start("2026-01-01T12:00Z").await;
    let node = cluster.node().await;
    let usage = v1::AccountingEvent {
        quantity_decimal: "1.5".into(),
        unit_cost_decimal: "0.0000004".into(),
        ..Default::default()
    };
    for key in ["a", "b", "c", "d", "e"] {
        cluster.use_gpu(&node, key, usage.clone()).await.unwrap();
    }
    cluster.roll_up().await;
    let asked = v1::GetUsageReportRequest { group_by: vec!["unit".into()], ..Default::default() };
    let report = node.report(&cluster.view, &asked, |_| None).await.unwrap();
    let row = &report.rows[0];
    assert_eq!((row.quantity, row.quantity_decimal.as_str(), row.cost_micros), (7, "7.5", 3));

    for (wrong, cause) in [
        (v1::AccountingEvent { quantity: 1, ..usage.clone() }, "not both"),
        (v1::AccountingEvent { quantity_decimal: "1,5".into(), ..usage.clone() }, "like 1234.5"),
        (v1::AccountingEvent { quantity_decimal: "-1.5".into(), ..usage.clone() }, "negative"),
        (v1::AccountingEvent { total_cost: Some(2), ..usage.clone() }, "quantity times unit_cost"),
    ] {
        let error = cluster.use_gpu(&node, "wrong", wrong).await.unwrap_err();
        assert!(error.message().contains(cause), "{error}");
    }
}
