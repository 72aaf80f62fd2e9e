//! Repeats near the end of a budget, while an earlier attempt holds a part of it.

use futures::future::join;

use super::*;

impl Cluster {
    /// Begins another attempt of the call that holds `earlier`, and returns what its intent stores.
    async fn intend_again(&self, node: &Costs, earlier: &Held, most: u64) -> Result<Held, Error> {
        let covered = node.cover(&self.view, &attribution(), self.clock.now()).await?;
        let mut quote = earlier.quote.clone();
        quote.rates[0].1 = most;
        let mut reservation = node.reserve_again(&covered, quote, &[], earlier).await?;
        self.commit(earlier.release(), Vec::new()).await.unwrap();
        self.commit(reservation.hold(), Vec::new()).await.unwrap();
        reservation.mark_held();
        Held::read(&reservation.stored())
    }
}

#[derive(Clone, Debug)]
enum Attempt {
    Repeat(u64),
    OtherCall(u64),
    /// The node is found dead, and another takes its place.
    Restart,
}

/// INVARIANT B1
async fn repeat(attempts: Vec<(usize, Attempt)>) {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let mut nodes = [cluster.node().await, cluster.node().await, cluster.node().await];
    cluster.set_budget(100, BudgetPeriod::Month).await;
    let mut held = cluster.intend(&nodes[0], 60).await;
    let mut unspent = 100;
    for (node, attempt) in attempts {
        match attempt {
            Attempt::Repeat(most) => {
                let again = cluster.intend_again(&nodes[node], &held, most).await;
                assert_eq!(again.is_ok(), Micros::from(most) <= unspent, "{most} of {unspent}: {again:?}");
                held = again.unwrap_or(held);
            }
            Attempt::OtherCall(cost) => {
                let spent = cluster.spend(&nodes[node], cost).await;
                assert_eq!(spent.is_ok(), Micros::from(cost) <= unspent - held.amount, "{spent:?}");
                unspent -= Micros::from(spent.unwrap_or_default());
            }
            Attempt::Restart => {
                cluster.set_alive(nodes[node].0.node, false).await;
                nodes[node] = cluster.node().await;
            }
        }
    }
    let (_, posting) = held.settle(&nodes[0], Some(Ended::Succeeded), &rows_used(1_000));
    cluster.commit(posting, Vec::new()).await.unwrap();
    let rest = u64::try_from(unspent - held.amount).unwrap();
    cluster.spend(&nodes[1], rest).await.unwrap();
    assert_eq!(cluster.spend(&nodes[2], 1).await.unwrap_err().code(), ErrorCode::QuotaExceeded);
}

fn attempts() -> impl Strategy<Value = Vec<(usize, Attempt)>> {
    let attempt = prop_oneof![
        4 => (1..110_u64).prop_map(Attempt::Repeat),
        3 => (1..30_u64).prop_map(Attempt::OtherCall),
        1 => Just(Attempt::Restart),
    ];
    prop::collection::vec((0..3_usize, attempt), 1..16)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn a_repeat_on_any_node_may_use_its_own_hold_and_no_more_than_the_budget(attempts in attempts()) {
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap().block_on(repeat(attempts));
    }
}

#[tokio::test(start_paused = true)]
async fn usage_that_is_sent_twice_at_once_is_not_refused_for_its_own_cost() {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let node = cluster.node().await;
    cluster.set_budget(10, BudgetPeriod::Month).await;
    let usage = v1::AccountingEvent { total_cost: Some(10), ..Default::default() };
    let send = || Box::pin(cluster.use_gpu(&node, "same", usage.clone()));
    let (first, second) = join(send(), send()).await;
    assert_ne!(first.unwrap().replayed, second.unwrap().replayed);
}
