//! Budgets on several nodes that share a store, and what depends on the clock.

mod advice;
mod amounts;
mod books;
mod cards;
mod closing;
mod filters;
mod history;
mod late;
mod ranges;
mod retries;
mod scale;
mod scopes;
mod shares;
mod surprises;
mod units;

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use aesp_audit::{Event, Recorder, Writers};
use aesp_proto::{
    Clock, Entropy, Error, ErrorCode, Incarnation, ManualClock, PrincipalId, TenantId, Timestamp,
    v1::{self, BudgetPeriod, EventType, Outcome},
};
use aesp_storage::{Kind, Store, encode, row_key};
use proptest::prelude::*;

use crate::{
    calendar::{HOUR_MS, at},
    rate::Rate,
    *,
};

const TENANT: TenantId = TenantId::PLATFORM;

fn attribution() -> Attribution {
    Attribution {
        principal: PrincipalId::from_bytes([1; 16]),
        user: None,
        session: None,
        tool: "t".into(),
        cost_center: String::new(),
        project: String::new(),
    }
}

fn rows_used(rows: u64) -> Used {
    Used { reported: [("row".to_owned(), rows)].into(), ..Used::default() }
}

struct Cluster {
    store: Store,
    recorder: Recorder,
    clock: Arc<ManualClock>,
    entropy: Entropy,
    /// Every node that ever ran, and whether its recalls arrive.
    nodes: Arc<Mutex<Vec<(Costs, bool)>>>,
    view: Snapshot,
    _writers: Writers,
}

impl Cluster {
    async fn start(now: &str) -> Self {
        Self::on(Store::for_tests(), now).await
    }

    async fn on(store: Store, now: &str) -> Self {
        let clock = Arc::new(ManualClock::new(at(now)));
        let entropy = Entropy::from_seed(1);
        let started = Recorder::start(store.clone(), clock.clone(), entropy.clone(), Default::default());
        let (recorder, _writers) = started.await.unwrap();
        Self {
            store,
            recorder,
            clock,
            entropy,
            nodes: Arc::default(),
            view: Snapshot::empty(TENANT),
            _writers,
        }
    }

    async fn set_alive(&self, node: Incarnation, is_alive: bool) {
        let key = &row_key(TenantId::PLATFORM, Kind::NODE, &encode(&node));
        let set = self.store.run_borrowing(|tx| {
            Box::pin(async move { if is_alive { tx.set_raw(key, b"x") } else { tx.clear_raw(key) } })
        });
        set.await.unwrap();
    }

    async fn node(&self) -> Costs {
        let nodes = Arc::downgrade(&self.nodes);
        let node = Incarnation(self.nodes.lock().unwrap().len() as u64);
        let recall: Recall = Arc::new(move |to, payload| {
            let (other, is_reachable) = nodes.upgrade().unwrap().lock().unwrap()[to.0 as usize].clone();
            Box::pin(async move {
                if is_reachable {
                    other.recalled(&payload).await.unwrap();
                }
            })
        });
        let store = self.store.clone();
        let recorder = self.recorder.clone();
        let clock = self.clock.clone();
        let entropy = self.entropy.clone();
        let costs = Costs::new(
            Wiring { store, recorder, clock, entropy, node, recall },
            &prometheus::Registry::new(),
        )
        .unwrap();
        self.nodes.lock().unwrap().push((costs.clone(), true));
        self.set_alive(node, true).await;
        costs
    }

    async fn set_budget(&mut self, amount: i64, period: BudgetPeriod) {
        let name = "all".to_owned();
        let time_zone = "Europe/Berlin".to_owned();
        let wire = v1::BudgetDefinition {
            name,
            amount,
            period: period.into(),
            time_zone,
            auto_shutdown: true,
            alert_thresholds: vec![80],
            ..Default::default()
        };
        let before = self.view.budget("all").ok().map(|budget| &**budget);
        let budget = &Arc::new(
            Budget::from_wire(&wire, before, self.view.settings(), self.clock.now(), &self.entropy).unwrap(),
        );
        let update = self.store.run_borrowing(|tx| {
            Box::pin(async move {
                put_budget(tx, TENANT, before, budget, &[]).await?;
                Ok::<_, Error>(Update::read(tx, &tx.changes_since(TENANT, None).await?).await?)
            })
        });
        self.view = Snapshot::empty(TENANT).updated(update.await.unwrap());
    }

    /// Reserves for a call that costs a micro-unit a row.
    async fn reserve(&self, node: &Costs, most: u64) -> Result<Reservation, Error> {
        let to = attribution();
        let covered = node.cover(&self.view, &to, self.clock.now()).await?;
        let rates = vec![(Arc::new(Rate { unit: "row".into(), price: 1, per: 1, ..Rate::default() }), most)];
        let quote = Quote {
            at: self.clock.now(),
            to,
            rate_card: None,
            currency: "USD".into(),
            rates,
            argument_bytes: 0,
        };
        Ok(node.reserve(&covered, quote, &[]).await?)
    }

    async fn commit(&self, posting: Posting, events: Vec<Event>) -> Result<(), Error> {
        let recorded = self.recorder.record_for(TENANT, move |tx| {
            let posting = posting.clone();
            let events = events.clone();
            Box::pin(async move { Ok::<_, Error>((posting.apply(tx).await?, events)) })
        });
        recorded.await
    }

    /// Begins a call with an intent, and returns what that stores.
    async fn intend(&self, node: &Costs, most: u64) -> Held {
        let mut reservation = self.reserve(node, most).await.unwrap();
        self.commit(reservation.hold(), Vec::new()).await.unwrap();
        reservation.mark_held();
        Held::read(&reservation.stored()).unwrap()
    }

    /// Returns what was charged.
    async fn end(&self, mut reservation: Reservation, rows: u64) -> Result<i64, Error> {
        let (charge, posting) = reservation.settle(Some(Ended::Succeeded), &rows_used(rows));
        let mut event =
            Event::new(&self.entropy, TENANT, EventType::ToolInvocation, "tool.invoke", Outcome::Success);
        let charge = charge.unwrap();
        charge.annotate(&mut event);
        self.commit(posting, vec![event]).await?;
        reservation.mark_charged(&charge);
        Ok(charge.cost_micros)
    }

    async fn spend(&self, node: &Costs, amount: u64) -> Result<i64, Error> {
        self.end(self.reserve(node, amount).await?, amount).await
    }

    async fn roll_up(&self) {
        while self.store.run(|tx| Box::pin(ledger::step(tx, TENANT))).await.unwrap() {}
    }
}

#[derive(Clone, Debug)]
enum Step {
    Begin {
        node: usize,
        most: u64,
        has_intent: bool,
    },
    End {
        call: usize,
        rows: u64,
    },
    Cancel(usize),
    /// The others find it dead, and it goes on with its calls all the same.
    Remove(usize),
    Partition(usize),
    Raise(i64),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        10 => (0..3_usize, 1..120_u64, any::<bool>()).prop_map(|(node, most, has_intent)| Step::Begin { node, most, has_intent }),
        8 => (any::<usize>(), 0..150_u64).prop_map(|(call, rows)| Step::End { call, rows }),
        1 => any::<usize>().prop_map(Step::Cancel),
        1 => (0..3_usize).prop_map(Step::Remove),
        1 => (0..3_usize).prop_map(Step::Partition),
        1 => (0..200_i64).prop_map(Step::Raise),
    ];
    prop::collection::vec(step, 1..80)
}

/// INVARIANT B1
async fn play(steps: Vec<Step>) {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let mut nodes = [cluster.node().await, cluster.node().await, cluster.node().await];
    let mut amount = 600;
    let mut spent = 0;
    let mut calls = Vec::<(Reservation, Incarnation, bool)>::new();
    cluster.set_budget(amount, BudgetPeriod::Month).await;
    for step in steps {
        match step {
            Step::Begin { node, most, has_intent } => match cluster.reserve(&nodes[node], most).await {
                Ok(mut reservation) => {
                    if has_intent {
                        cluster.commit(reservation.hold(), Vec::new()).await.unwrap();
                        reservation.mark_held();
                    }
                    calls.push((reservation, nodes[node].0.node, has_intent));
                }
                Err(error) => {
                    let reserved: Micros = calls.iter().map(|call| call.0.held.amount).sum();
                    let is_whole =
                        cluster.nodes.lock().unwrap().iter().all(|(_, is_reachable)| *is_reachable);
                    let is_short = Micros::from(amount - spent) - reserved < most.into();
                    assert!(
                        is_short || (!is_whole && error.is_retryable()),
                        "refused while enough is left: {error}"
                    );
                }
            },
            Step::End { call, rows } if !calls.is_empty() => {
                let (reservation, node, _) = calls.swap_remove(call % calls.len());
                let ended = cluster.end(reservation, rows).await;
                assert!(
                    ended.is_ok() || nodes.iter().all(|living| living.0.node != node),
                    "a living node lost its lease"
                );
                spent += ended.unwrap_or_default();
            }
            Step::Cancel(call) if !calls.is_empty() => {
                let (mut reservation, _, has_intent) = calls.swap_remove(call % calls.len());
                if has_intent {
                    cluster.commit(reservation.settle(None, &Used::default()).1, Vec::new()).await.unwrap();
                }
            }
            Step::Remove(node) => {
                cluster.set_alive(nodes[node].0.node, false).await;
                nodes[node] = cluster.node().await;
            }
            Step::Partition(node) => cluster.nodes.lock().unwrap()[nodes[node].0.node.0 as usize].1 ^= true,
            Step::Raise(by) => {
                amount += by;
                cluster.set_budget(amount, BudgetPeriod::Month).await;
            }
            Step::End { .. } | Step::Cancel(_) => {}
        }
        assert!(spent <= amount, "{spent} of {amount}");
    }
    cluster.roll_up().await;
    let report = nodes[0].report(&cluster.view, &Default::default(), |_| None).await.unwrap();
    let view = &cluster.view;
    let asked = &Default::default();
    let now = cluster.clock.now();
    let listed =
        cluster.store.run_borrowing(|tx| Box::pin(budgets(tx, view, asked, "", 1, now))).await.unwrap();
    assert_eq!((report.total_micros, listed.budgets[0].spent_micros), (spent, spent));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_hard_budget_is_never_passed_and_refuses_nothing_that_it_can_cover(steps in steps()) {
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap().block_on(play(steps));
    }
}

#[tokio::test(start_paused = true)]
async fn a_budget_renews_at_local_midnight_on_a_day_of_23_hours_and_a_lower_amount_holds_at_once() {
    let mut cluster = Cluster::start("2026-03-28T23:00Z").await;
    let node = cluster.node().await;
    cluster.set_budget(10, BudgetPeriod::Day).await;
    let running = cluster.reserve(&node, 10).await.unwrap();
    cluster.clock.set(at("2026-03-29T21:59:59.999Z"));
    assert_eq!(cluster.spend(&node, 1).await.unwrap_err().code(), ErrorCode::ResourceUnavailable);
    assert!(
        cluster
            .spend(&node, 11)
            .await
            .unwrap_err()
            .message()
            .ends_with("renews at 2026-03-30T00:00:00+02:00")
    );
    cluster.clock.advance(Duration::from_millis(1));
    // A call counts in the period in which it began.
    cluster.end(running, 10).await.unwrap();
    cluster.spend(&node, 1).await.unwrap();
    cluster.set_budget(1, BudgetPeriod::Day).await;
    assert_eq!(cluster.spend(&node, 1).await.unwrap_err().code(), ErrorCode::QuotaExceeded);
}

#[tokio::test(start_paused = true)]
async fn what_a_call_of_unknown_outcome_holds_is_not_waited_for_again_and_again() {
    let mut cluster = Cluster::start("2026-01-01T12:00Z").await;
    let node = cluster.node().await;
    cluster.set_budget(10, BudgetPeriod::Month).await;
    let held = cluster.intend(&node, 10).await;
    assert!(!cluster.spend(&node, 1).await.unwrap_err().is_retryable());
    let paused = tokio::time::Instant::now();
    assert!(!cluster.spend(&node, 1).await.unwrap_err().is_retryable());
    assert!(paused.elapsed() < Duration::from_secs(1), "the second call has waited too");
    cluster.commit(held.release(), Vec::new()).await.unwrap();
    assert_eq!(cluster.spend(&node, 10).await.unwrap(), 10);
}

#[tokio::test(start_paused = true)]
async fn steady_spend_predicts_when_a_budget_runs_out_and_a_spike_is_an_anomaly() {
    let mut cluster = Cluster::start("2026-05-01T00:00Z").await;
    let node = cluster.node().await;
    cluster.set_budget(24_000, BudgetPeriod::Month).await;
    for _ in 0..96 {
        cluster.spend(&node, 100).await.unwrap();
        cluster.clock.advance(Duration::from_secs(3_600));
    }
    cluster.roll_up().await;
    let forecast = node.forecast(&cluster.view, 2).await.unwrap();
    // The 240th hour begins at 23:00 UTC, which is the next day in Berlin.
    assert_eq!(
        (forecast.total.unwrap().expected_micros, forecast.budgets[0].runs_out.as_str()),
        (4_800, "2026-05-11")
    );
    let start_ms = at("2026-04-01T00:15Z").0;
    let group_by = vec!["day".to_owned()];
    let days = v1::GetUsageReportRequest { start_ms, group_by, ..Default::default() };
    let nepal = Snapshot::empty(TENANT).updated(in_nepal(&cluster.store).await);
    let days = node.report(&nepal, &days, |_| None).await.unwrap().rows;
    assert_eq!(Vec::from_iter(days.iter().map(|day| day.cost_micros)), [1_900, 2_400, 2_400, 2_400, 500]);
    assert!(node.anomaly(&cluster.view, cluster.clock.now()).await.unwrap().is_none());
    cluster.spend(&node, 500).await.unwrap();
    cluster.roll_up().await;
    assert!(node.anomaly(&cluster.view, Timestamp(cluster.clock.now().0 + HOUR_MS)).await.unwrap().is_some());
}

/// Moves the tenant to a zone whose days begin at 18:15 UTC.
async fn in_nepal(store: &Store) -> Update {
    let update = store.run(|tx| {
        Box::pin(async move {
            let settings = v1::CostSettings { time_zone: "Asia/Kathmandu".into(), ..Default::default() };
            set_settings(tx, TENANT, &settings).await?;
            Ok::<_, Error>(Update::read(tx, &tx.changes_since(TENANT, None).await?).await?)
        })
    });
    update.await.unwrap()
}
