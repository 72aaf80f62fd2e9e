//! Budgets by project and by year.

use super::*;

impl Cluster {
    /// Stores a hard budget of 100 a year for a project, with what its year has cost so far.
    async fn add_yearly(&mut self, node: &Costs, project: &str) {
        let wire = v1::BudgetDefinition {
            name: "yearly".into(),
            amount: 100,
            period: BudgetPeriod::Year.into(),
            scope: v1::BudgetScope::Project.into(),
            target: project.into(),
            auto_shutdown: true,
            ..Default::default()
        };
        let now = self.clock.now();
        let budget =
            &Arc::new(Budget::from_wire(&wire, None, self.view.settings(), now, &self.entropy).unwrap());
        self.roll_up().await;
        let opening = &node.opening(TENANT, budget, now).await.unwrap();
        let update = self.store.run_borrowing(|tx| {
            Box::pin(async move {
                put_budget(tx, TENANT, None, budget, opening).await?;
                Ok::<_, Error>(Update::read(tx, &tx.changes_since(TENANT, None).await?).await?)
            })
        });
        self.view = Snapshot::empty(TENANT).updated(update.await.unwrap());
    }

    async fn charge_project(
        &self,
        node: &Costs,
        project: &str,
        time: &str,
        cost: i64,
    ) -> Result<(), ErrorCode> {
        let usage = v1::AccountingEvent {
            resource_type: "gpu".into(),
            unit: "hour".into(),
            quantity: 1,
            timestamp_ms: at(time).0,
            total_cost: Some(cost),
            project_id: project.into(),
            ..Default::default()
        };
        let event = Event::new(&self.entropy, TENANT, EventType::DataAccess, "cost.record", Outcome::Success);
        let key = event.id.to_string();
        let recorded =
            Box::pin(node.record_usage(&self.view, &usage, &key, attribution(), vec![event])).await;
        recorded.map(drop).map_err(|error| error.code())
    }
}

#[tokio::test(start_paused = true)]
async fn a_project_s_year_counts_all_its_months_and_no_other_project() {
    const NOW: &str = "2026-11-20T12:00Z";
    let mut cluster = Cluster::start(NOW).await;
    let node = cluster.node().await;
    cluster.charge_project(&node, "apollo", "2025-12-31T23:59Z", 1_000).await.unwrap();
    cluster.charge_project(&node, "apollo", "2026-01-01T00:00Z", 60).await.unwrap();
    cluster.charge_project(&node, "gemini", "2026-06-01T00:00Z", 1_000).await.unwrap();
    cluster.add_yearly(&node, "apollo").await;

    cluster.charge_project(&node, "apollo", "2026-02-01T00:00Z", 30).await.unwrap();
    assert_eq!(cluster.charge_project(&node, "apollo", NOW, 11).await, Err(ErrorCode::QuotaExceeded));
    cluster.charge_project(&node, "apollo", NOW, 10).await.unwrap();
    cluster.charge_project(&node, "gemini", NOW, 1_000).await.unwrap();
    cluster.charge_project(&node, "apollo", "2025-03-01T00:00Z", 1_000).await.unwrap();

    cluster.clock.set(at("2027-01-01T00:00Z"));
    cluster.charge_project(&node, "apollo", "2027-01-01T00:00Z", 100).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn each_project_has_the_whole_amount_and_a_charge_without_one_is_not_limited() {
    const NOW: &str = "2026-11-20T12:00Z";
    let mut cluster = Cluster::start(NOW).await;
    let node = cluster.node().await;
    cluster.charge_project(&node, "apollo", "2026-03-01T00:00Z", 100).await.unwrap();
    cluster.add_yearly(&node, "").await;
    assert_eq!(cluster.charge_project(&node, "apollo", NOW, 1).await, Err(ErrorCode::QuotaExceeded));
    cluster.charge_project(&node, "gemini", NOW, 100).await.unwrap();
    cluster.charge_project(&node, "", NOW, 1_000).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_budget_that_an_earlier_release_can_t_read_waits_for_the_last_node() {
    let mut cluster = Cluster::start("2026-11-20T12:00Z").await;
    let node = cluster.node().await;
    cluster.add_yearly(&node, "apollo").await;
    cluster.set_budget(1, BudgetPeriod::Quarter).await;
    let check = |name: &str, releases: [&str; 2]| {
        let checked = cluster.view.budget(name).unwrap().check_releases(&releases);
        checked.map_err(|error| error.code())
    };
    let own = env!("CARGO_PKG_VERSION");
    assert_eq!(check("yearly", [own, "0.2.0"]), Err(ErrorCode::StateConflict));
    assert_eq!(check("yearly", [own, "0.10.0"]), Ok(()));
    assert_eq!(check("all", [own, "0.2.0"]), Ok(()));
}
