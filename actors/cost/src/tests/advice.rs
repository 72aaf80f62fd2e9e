//! Recommendations, from a log that the test writes.

use aesp_proto::SessionId;

use super::*;

const DAY: Duration = Duration::from_secs(86_400);

impl Cluster {
    /// Records calls of one session with the same arguments, a second apart.
    async fn called(&self, tool: &str, arguments: &'static str, outcomes: &[Outcome]) {
        for outcome in outcomes {
            let mut event =
                Event::new(&self.entropy, TENANT, EventType::ToolInvocation, "tool.invoke", *outcome);
            event.session = Some(SessionId::from_bytes([2; 16]));
            event.details.resource = format!("tool:{tool}@1.0.0");
            event.details.arguments = Some(arguments.into());
            self.recorder.append(vec![event]).await.unwrap();
            self.clock.advance(Duration::from_secs(1));
        }
    }

    async fn advice(
        &self,
        runtimes: &[v1::ConnectedRuntime],
        calls_per_second: Option<u32>,
    ) -> Vec<v1::CostRecommendation> {
        let catalog = &aesp_catalog::Snapshot::empty(TENANT);
        let has = Inventory { catalog, runtimes: runtimes.to_vec(), calls_per_second };
        self.node().await.recommend(&self.view, has).await.unwrap().recommendations
    }
}

fn subjects(advice: &[v1::CostRecommendation]) -> Vec<String> {
    advice.iter().map(|one| format!("{} {}", one.kind, one.subject)).collect()
}

#[tokio::test(start_paused = true)]
async fn five_identical_failures_in_a_row_are_a_retry_loop() {
    use Outcome::{Failure as F, Success as S};
    let cluster = Cluster::start("2026-05-01T00:00Z").await;
    cluster.called("stuck", "1", &[S, F, F, F, F, F, S, F, F, F, F, F, F]).await;
    cluster.called("flaky", "1", &[F, F, F, F, S, F, F, F, F]).await;
    cluster.called("varied", "1", &[F; 3]).await;
    cluster.called("varied", "2", &[F; 3]).await;
    let advice = cluster.advice(&[], None).await;
    assert_eq!(subjects(&advice), ["retry_loop stuck"]);
    assert!(advice[0].evidence.starts_with("11 calls") && advice[0].event_ids.len() == 3, "{advice:?}");
}

#[tokio::test(start_paused = true)]
async fn a_runtime_is_idle_and_a_quota_unused_only_after_a_day() {
    let cluster = Cluster::start("2026-05-01T00:00Z").await;
    let runtimes = [("busy", "search@1.0.0"), ("idle", "render@1.0.0")].map(|(id, tool)| {
        let tools = vec![tool.to_owned()];
        let connected_at_ms = cluster.clock.now().0;
        v1::ConnectedRuntime { runtime_id: id.into(), tools, connected_at_ms, ..Default::default() }
    });
    cluster.called("search", "1", &[Outcome::Success]).await;
    assert_eq!(cluster.advice(&runtimes, Some(6)).await, []);
    cluster.clock.advance(DAY);
    let advice = cluster.advice(&runtimes, Some(6)).await;
    assert_eq!(subjects(&advice), ["idle_runtime idle", "unused_quota calls_per_second"]);
    assert_eq!(cluster.advice(&[], Some(5)).await, []);
}

#[tokio::test(start_paused = true)]
async fn a_budget_is_unused_if_its_last_period_cost_less_than_a_fifth() {
    let mut cluster = Cluster::start("2026-05-01T12:00Z").await;
    let node = cluster.node().await;
    cluster.set_budget(100, BudgetPeriod::Day).await;
    cluster.spend(&node, 19).await.unwrap();
    assert_eq!(cluster.advice(&[], None).await, [], "no period has ended");
    cluster.clock.advance(DAY);
    cluster.spend(&node, 20).await.unwrap();
    let advice = cluster.advice(&[], None).await;
    assert_eq!((subjects(&advice), advice[0].at_stake_micros), (vec!["unused_budget all".into()], 81));
    cluster.clock.advance(DAY);
    assert_eq!(cluster.advice(&[], None).await, []);
}

#[tokio::test(start_paused = true)]
async fn a_year_whose_account_is_no_longer_kept_is_not_called_unused() {
    let mut cluster = Cluster::start("2026-05-01T12:00Z").await;
    cluster.set_budget(100, BudgetPeriod::Year).await;
    cluster.clock.set(at("2027-02-01T12:00Z"));
    assert_eq!(subjects(&cluster.advice(&[], None).await), ["unused_budget all"]);
    cluster.clock.set(at("2027-05-01T12:00Z"));
    assert_eq!(cluster.advice(&[], None).await, []);
}
