//! Random histories of cards, usage, shares, corrections and closings. Reports, statements, FOCUS and CloudEvents must agree with a plain
//! model and with each other, and a closed month must read as it did.

mod actions;
mod model;
mod outputs;

use std::collections::BTreeMap;

use self::{
    actions::{Action, Payer, SHARED, Sharing, TOOLS, action, prices},
    model::{Card, Entry, Model, Price},
    outputs::{Amounts, summed},
};
use super::{
    books::{Books, shared_by, signed},
    *,
};
use crate::calendar::DAY_MS;

const FIXED_WEIGHTS: [(&str, u32); 2] = [("labs", 1), ("sales", 2)];
/// Of a call that no card prices.
const CONTRACT: Price = Price { per_million: 2_000_000_000_000, half_above: None };
const MAX_STEPS: usize = 50;

struct Call {
    reservation: Reservation,
    payer: Payer,
    began: Timestamp,
    price: Option<Price>,
}

/// All that can be read of a closed month.
#[derive(Debug, PartialEq)]
struct Reading {
    statement: v1::Invoice,
    report: v1::UsageReport,
    chargeback: v1::TenantCosts,
    focus: String,
}

struct History {
    books: Books,
    model: Model,
    sharing: Sharing,
    calls: Vec<Call>,
    /// Of each month when it was closed.
    readings: BTreeMap<String, Reading>,
}

/// A charge is its exact cost, rounded up or down by the remainder that is carried.
fn assert_rounded(charged: i64, price: Price, tenths: i64) {
    let error = i128::from(charged) * 10_000_000 - price.exact(tenths);
    assert!(error.abs() < 10_000_000, "{charged} for {tenths} tenths at {price:?}");
}

impl History {
    fn in_hours(&self, hours: i64) -> Timestamp {
        Timestamp(self.books.now().0 + hours * HOUR_MS)
    }

    async fn act(&mut self, action: Action) {
        match action {
            Action::Wait { hours } => self.books.cluster.clock.set(self.in_hours(hours)),
            Action::AddCard { starts_in_hours, ends_in_hours, prices } => {
                let start = self.in_hours(starts_in_hours);
                let end = ends_in_hours.map(|hours| self.in_hours(hours));
                self.add_card(start, end, prices).await;
            }
            Action::DeleteCard(version) => {
                let now = self.books.now();
                let before = self.model.cards.len();
                self.model.cards.retain(|card| card.version != version || card.start <= now);
                assert_eq!(self.books.delete_card(version).await.is_ok(), self.model.cards.len() < before);
            }
            Action::Use { payer, hours_ago, tenths, own_cost } => {
                let at = self.in_hours(-hours_ago);
                self.record(payer, at, tenths, own_cost).await;
            }
            Action::BeginCall(payer) => self.begin_call(payer).await,
            Action::EndCall => self.end_call().await,
            Action::Share(sharing) => self.share(sharing).await,
            Action::Correct { payer, hours_ago, cost_micros } => {
                let at = self.in_hours(-hours_ago);
                self.correct(payer, at, cost_micros).await;
            }
            Action::Close { offset } => {
                let first =
                    self.model.first_unbilled().unwrap_or_else(|| self.model.month_of(self.books.now()));
                let inside = Timestamp(self.model.end_of(&first).0 + (offset * 30 - 15) * DAY_MS);
                let month = self.model.month_of(inside);
                Box::pin(self.close(&month)).await;
            }
            Action::Rebuild => self.books.rebuild().await,
        }
    }

    async fn add_card(&mut self, start: Timestamp, end: Option<Timestamp>, prices: [Option<Price>; 2]) {
        let prices = TOOLS.into_iter().zip(prices).filter_map(|(tool, price)| Some((tool, price?)));
        let prices = BTreeMap::from_iter(prices);
        let rate = |(tool, price): (&&str, &Price)| {
            let half =
                price.half_above.map(|above| v1::RateTier { above, price_micros: price.per_million / 2 });
            v1::Rate {
                tool: (*tool).to_owned(),
                unit: "call".into(),
                price_micros: price.per_million,
                per: 1_000_000,
                monthly_tiers: Vec::from_iter(half),
                ..Default::default()
            }
        };
        let rates = prices.iter().map(rate).collect();
        let ends_at_ms = end.unwrap_or_default().0;
        let card = v1::RateCard { starts_at_ms: start.0, ends_at_ms, rates, ..Default::default() };
        let added = self.books.add_card(&card).await;
        let has_own_start = self.model.cards.iter().all(|other| other.start != start);
        // The tests of cards say which others are refused.
        if has_own_start && end.is_none() && start >= self.books.now() {
            assert!(added.is_ok(), "a newer card can't replace the others: {added:?}");
        }
        if let Ok(version) = added {
            let is_open = start >= self.model.closed_until();
            assert!(is_open || self.model.card_at(start).is_none(), "a closed month's card is replaced");
            self.model.cards.push(Card { version, start, end, prices });
        }
    }

    async fn record(&mut self, payer: Payer, at: Timestamp, tenths: i64, own_cost: Option<i64>) {
        let usage = v1::AccountingEvent {
            resource_type: payer.tool.into(),
            cost_center: payer.cost_center.into(),
            timestamp_ms: at.0,
            unit: "call".into(),
            quantity_decimal: format!("{}.{}", tenths / 10, tenths % 10),
            total_cost: own_cost,
            ..Default::default()
        };
        let charged = self.books.record(&usage).await;
        let price = if own_cost.is_some() { None } else { self.model.price(payer.tool, at) };
        assert_eq!(charged.is_ok(), own_cost.is_some() || price.is_some(), "{charged:?}");
        let Ok(charged) = charged else { return };
        match price {
            Some(price) => assert_rounded(charged, price, tenths),
            None => assert_eq!(Some(charged), own_cost),
        }
        let place = self.model.place(at, payer.tool, payer.cost_center);
        self.model.entries.push(Entry { place, cost: charged.into(), price, tenths });
    }

    /// Quotes as for a tool whose contract has a price: the card is named even where it has no rate.
    async fn begin_call(&mut self, payer: Payer) {
        let began = self.books.now();
        let view = &self.books.cluster.view;
        let card = view.card_at(began);
        let contract =
            Rate { unit: "call".into(), price: CONTRACT.per_million, per: 1_000_000, ..Rate::default() };
        let rate =
            card.and_then(|card| card.rates_of(payer.tool).pop()).unwrap_or_else(|| Arc::new(contract));
        let to =
            Attribution { tool: payer.tool.into(), cost_center: payer.cost_center.into(), ..attribution() };
        let covered = self.books.node.cover(view, &to, began).await.unwrap();
        let rate_card = card.map(|card| card.version);
        let quote = Quote {
            at: began,
            to,
            rate_card,
            currency: "USD".into(),
            rates: vec![(rate, 1)],
            argument_bytes: 0,
        };
        let reservation = self.books.node.reserve(&covered, quote, &[]).await.unwrap();
        self.calls.push(Call { reservation, payer, began, price: self.model.price(payer.tool, began) });
    }

    async fn end_call(&mut self) {
        let Some(Call { reservation, payer, began, price }) = self.calls.pop() else { return };
        let charged = self.books.cluster.end(reservation, 0).await.unwrap();
        assert_rounded(charged, price.unwrap_or(CONTRACT), 10);
        let place = self.model.place(began, payer.tool, payer.cost_center);
        self.model.entries.push(Entry { place, cost: charged.into(), price, tenths: 10 });
    }

    async fn share(&mut self, sharing: Sharing) {
        let shared = match sharing {
            Sharing::Not => Vec::new(),
            Sharing::ByCost => vec![shared_by(SHARED, &[])],
            Sharing::ByWeight => vec![shared_by(SHARED, &FIXED_WEIGHTS)],
        };
        self.books.configure(&v1::CostSettings { shared, ..Default::default() }).await.unwrap();
        self.sharing = sharing;
    }

    async fn correct(&mut self, payer: Payer, at: Timestamp, cost_micros: i64) {
        let place = self.model.place(at, payer.tool, payer.cost_center);
        let correction = v1::CostCorrection {
            category: if cost_micros < 0 { "credit" } else { "adjustment" }.into(),
            cost_micros,
            reason: "a wrong charge".into(),
            period: place.month.clone(),
            tool: place.tool.clone(),
            cost_center: place.cost_center.clone(),
            ..Default::default()
        };
        let key = self.model.entries.len().to_string();
        for is_repeat in [false, true] {
            let answer = self.books.correct(&correction, &key).await.unwrap();
            assert_eq!(answer.period, place.statement);
            assert_eq!(answer.replayed, is_repeat);
        }
        self.model.entries.push(Entry { place, cost: cost_micros.into(), price: None, tenths: 0 });
    }

    async fn close(&mut self, month: &str) {
        let closed = self.books.close(month).await;
        assert_eq!(closed.is_ok(), self.model.may_close(month, self.books.now()), "{month}: {closed:?}");
        if closed.is_ok() && !self.readings.contains_key(month) {
            self.model.close(month);
            let reading = self.read(month).await;
            self.fix_weights(month);
            assert_shares(&reading.chargeback, &self.model, month);
            self.readings.insert(month.to_owned(), reading);
        }
    }

    fn fix_weights(&mut self, month: &str) {
        let weights = FIXED_WEIGHTS.map(|(name, fixed)| match self.sharing {
            Sharing::Not => (name, 0),
            Sharing::ByCost => (name, self.model.usage(month, name)),
            Sharing::ByWeight => (name, Micros::from(fixed)),
        });
        self.model.weights.insert(month.to_owned(), weights.into());
    }

    async fn read(&self, month: &str) -> Reading {
        let span = self.model.zone.month(month).unwrap();
        Reading {
            statement: self.books.close(month).await.unwrap(),
            report: self.books.report(span, &["day", "principal", "session", "unit", "category"]).await,
            chargeback: self.books.chargeback(span).await,
            focus: self.books.focus(span).await,
        }
    }

    async fn assert_agreement(&self) {
        let ever = Span { start: self.model.end_of("2025-10"), end: self.in_hours(1) };
        let report = outputs::report(&self.books, ever).await;
        let model = self.model.entries.iter().map(|entry| (entry.place.clone(), entry.cost));
        assert_as_modelled(&report, &model.collect());

        let focus = outputs::focus(&self.books, ever).await;
        assert_eq!(summed(&focus, |place| place), summed(&report, outputs::as_in_focus));
        let sent = outputs::cloud_events(&self.books).await;
        assert_eq!(summed(&sent, |place| place), summed(&report, |place| place));

        let log = self.books.audit_export().await;
        for (month, then) in &self.readings {
            assert_eq!(self.read(month).await, *then, "{month} has changed");
            let mut own = report.clone();
            own.retain(|(place, _)| place.statement == *month);
            assert_stated(then, &own);
            verify(&signed(&then.statement).statement, log.as_slice()).unwrap();
        }
    }
}

fn assert_as_modelled(report: &Amounts, model: &Amounts) {
    let mut differences = report.clone();
    differences.extend(model.iter().map(|(place, cost)| (place.clone(), -cost)));
    for (place, difference) in summed(&differences, |place| place) {
        assert_eq!(difference, 0, "{place:?}");
    }
}

/// Checks a statement against the report of its month, and against its chargeback.
fn assert_stated(reading: &Reading, report: &Amounts) {
    let content = outputs::content(&reading.statement);
    assert_eq!(summed(&outputs::statement(&content), |place| place), summed(report, |place| place));
    let total: Micros = report.iter().map(|(_, cost)| cost).sum();
    assert_eq!(content.figures.total.0, total);
    assert_eq!(Micros::from(reading.statement.total_micros), total);
    let stated = content.figures.chargeback.iter().map(|share| (&share.cost_center, share.total.0));
    let reported =
        reading.chargeback.cost_centers.iter().map(|row| (&row.cost_center, Micros::from(row.total_micros)));
    assert_eq!(Vec::from_iter(stated), Vec::from_iter(reported));
}

/// Checks that each cost centre has its part of the shared one's costs.
fn assert_shares(chargeback: &v1::TenantCosts, model: &Model, month: &str) {
    for (name, _) in FIXED_WEIGHTS {
        let row = chargeback.cost_centers.iter().find(|row| row.cost_center == name);
        let shared = Micros::from(row.map_or(0, |row| row.shared_micros));
        assert_eq!(shared, model.part(month, SHARED, name), "{name} in {chargeback:?}");
    }
    assert_eq!(
        chargeback.cost_centers.iter().map(|row| row.total_micros).sum::<i64>(),
        chargeback.total_micros
    );
}

async fn live(time_zone: &str, first_prices: [Option<Price>; 2], actions: Vec<Action>) {
    let mut books = Books::open("2026-03-10T12:00Z").await;
    books.configure(&v1::CostSettings { time_zone: time_zone.into(), ..Default::default() }).await.unwrap();
    let model = Model { zone: books.zone().clone(), ..Model::default() };
    let mut history =
        History { books, model, sharing: Sharing::Not, calls: Vec::new(), readings: BTreeMap::new() };
    history.add_card(at("2025-12-01T00:00Z"), None, first_prices).await;
    for action in actions {
        Box::pin(history.act(action)).await;
    }
    Box::pin(history.assert_agreement()).await;

    // In the end, everything is on a statement.
    while !history.calls.is_empty() {
        history.end_call().await;
    }
    history.books.cluster.clock.set(history.in_hours(32 * 24));
    while let Some(month) = history.model.first_unbilled() {
        Box::pin(history.close(&month)).await;
        assert!(history.readings.contains_key(&month), "{month} can't be closed");
    }
    Box::pin(history.assert_agreement()).await;
}

#[tokio::test(start_paused = true)]
async fn late_usage_for_a_month_without_a_statement_agrees_with_the_model() {
    let usage = |cost_center: &'static str, days_ago: i64| Action::Use {
        payer: Payer { tool: TOOLS[0], cost_center },
        hours_ago: days_ago * 24,
        tenths: 10,
        own_cost: None,
    };
    let actions = vec![
        Action::Share(Sharing::ByCost),
        usage(SHARED, 1),
        usage("labs", 1),
        usage("sales", 1),
        // February, and January with it.
        Action::Close { offset: -1 },
        usage("labs", 50),
        usage(SHARED, 50),
    ];
    Box::pin(live("UTC", [Some(CONTRACT); 2], actions)).await;
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn reports_statements_focus_and_cloud_events_agree_with_the_model_for_ever(
        time_zone in prop::sample::select(vec!["UTC", "Asia/Kolkata", "America/New_York"]),
        first_prices in prices(),
        actions in prop::collection::vec(action(), 1..MAX_STEPS),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
        runtime.block_on(Box::pin(live(time_zone, first_prices, actions)));
    }
}
