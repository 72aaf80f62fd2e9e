//! Discounts, the order of closings, corrections, and what release 0.2.0 has left behind.

use aesp_audit::Position;
use aesp_proto::SessionId;
use aesp_storage::{Row, Scan};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::{
    books::{Books, signed},
    *,
};
use crate::{
    closings::{Closing, Closings},
    rollup::RollUp,
};

const UNIT: i64 = 1_000_000;
const NOW: &str = "2026-04-10T12:00Z";

/// Returns a card whose one rate is half as much above 100 calls a month.
fn halving(start: &str, price_micros: i64) -> v1::RateCard {
    let monthly_tiers = vec![v1::RateTier { above: 100, price_micros: price_micros / 2 }];
    let rate = v1::Rate {
        tool: "search".into(),
        unit: "call".into(),
        price_micros,
        monthly_tiers,
        ..Default::default()
    };
    v1::RateCard { starts_at_ms: at(start).0, rates: vec![rate], ..Default::default() }
}

fn calls(time: &str, quantity: i64) -> v1::AccountingEvent {
    v1::AccountingEvent {
        resource_type: "search".into(),
        unit: "call".into(),
        timestamp_ms: at(time).0,
        quantity,
        ..Default::default()
    }
}

fn bought(time: &str, units: i64) -> v1::AccountingEvent {
    v1::AccountingEvent { total_cost: Some(units * UNIT), ..calls(time, units) }
}

fn credit(period: &str, units: i64) -> v1::CostCorrection {
    v1::CostCorrection {
        category: "credit".into(),
        cost_micros: -units * UNIT,
        reason: "an outage".into(),
        period: period.into(),
        ..Default::default()
    }
}

impl Books {
    /// Closes a month, verifies its statement, and returns its total.
    async fn bill(&self, month: &str) -> String {
        let statement = signed(&self.close(month).await.unwrap()).statement;
        verify(&statement, self.audit_export().await.as_slice()).unwrap().total
    }
}

#[tokio::test(start_paused = true)]
async fn a_discount_follows_the_rate_that_priced_the_usage() {
    let mut books = Books::open(NOW).await;
    for (start, price) in
        [("2026-01-01T00:00Z", UNIT), ("2026-01-10T00:00Z", UNIT), ("2026-01-25T00:00Z", 4 * UNIT)]
    {
        books.add_card(&halving(start, price)).await.unwrap();
    }
    // The first two cards have the same rate, which goes on counting: 100 at 1.00 and 900 at 0.50.
    books.record(&calls("2026-01-05T00:00Z", 80)).await.unwrap();
    books.record(&calls("2026-01-15T00:00Z", 920)).await.unwrap();
    books.record(&calls("2026-01-26T00:00Z", 50)).await.unwrap();
    books.record(&bought("2026-01-05T00:00Z", 7_000)).await.unwrap();
    assert_eq!(books.bill("2026-01").await, "7750.00");

    // Late usage comes on top of its own month's: 50 at 4.00 and 10 at 2.00, and then 10 more at 2.00.
    books.record(&calls("2026-01-27T00:00Z", 60)).await.unwrap();
    assert_eq!(books.bill("2026-02").await, "220.00");
    books.record(&calls("2026-01-27T00:00Z", 10)).await.unwrap();
    assert_eq!(books.bill("2026-03").await, "20.00");
}

#[tokio::test(start_paused = true)]
async fn a_report_has_discounts_and_corrections_only_for_a_client_that_asks() {
    let mut books = Books::open(NOW).await;
    books.add_card(&halving("2026-01-01T00:00Z", UNIT)).await.unwrap();
    books.record(&calls("2026-01-05T00:00Z", 1_000)).await.unwrap();
    books.correct(&credit("2026-01", 50), "").await.unwrap();
    assert_eq!(books.bill("2026-01").await, "500.00");
    books.cluster.roll_up().await;
    for (by, as_billed, total) in [("tool", false, 1_000), ("tool", true, 500), ("category", false, 500)] {
        let group_by = vec![by.to_owned()];
        let asked = v1::GetUsageReportRequest { start_ms: 1, group_by, as_billed, ..Default::default() };
        let report = books.node.report(&books.cluster.view, &asked, |_| None).await.unwrap();
        assert_eq!(report.total_micros, total * UNIT, "{asked:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn no_month_closes_while_an_earlier_one_has_charges() {
    let books = Books::open(NOW).await;
    books.record(&bought("2006-01-10T00:00Z", 700)).await.unwrap();
    books.correct(&credit("2026-01", 5), "").await.unwrap();
    books.record(&bought("2026-02-10T00:00Z", 30)).await.unwrap();
    for (open, total) in [("2006-01", "700.00"), ("2026-01", "-5.00")] {
        let refusal = books.close("2026-02").await.unwrap_err();
        assert!(refusal.message().contains(open), "{refusal}");
        assert_eq!(books.bill(open).await, total);
    }
    assert_eq!(books.bill("2026-02").await, "30.00");

    books.record(&bought("2005-06-10T00:00Z", 2)).await.unwrap();
    assert_eq!(books.close("2005-06").await.unwrap_err().code(), ErrorCode::StateConflict);
    assert_eq!(books.bill("2026-03").await, "2.00");
    assert!(books.record(&bought("1999-12-31T00:00Z", 1)).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn an_empty_month_is_said_to_have_closed_with_a_later_one() {
    let books = Books::open(NOW).await;
    books.close("2026-02").await.unwrap();
    for (month, is_closed) in [("2026-01", true), ("2026-03", false)] {
        let found = books.cluster.store.run(move |tx| Box::pin(statements(tx, TENANT, month))).await;
        assert_eq!(found.unwrap_err().message().contains("closed together with 2026-02"), is_closed);
    }
}

#[tokio::test(start_paused = true)]
async fn dated_usage_is_a_repeat_after_the_time_zone_has_changed() {
    let mut books = Books::open(NOW).await;
    let send = async |books: &Books, time: &str| {
        let usage = bought(time, 900);
        let events = vec![books.event("cost.record")];
        Box::pin(books.node.record_usage(&books.cluster.view, &usage, "a", attribution(), events)).await
    };
    assert!(!send(&books, "2026-02-01T00:00Z").await.unwrap().replayed);
    let settings = v1::CostSettings { time_zone: "America/New_York".into(), ..Default::default() };
    books.configure(&settings).await.unwrap();
    assert!(send(&books, "2026-02-01T05:00Z").await.unwrap().replayed);
    for other in ["2026-02-02T05:00Z", "2026-02-01T06:00Z"] {
        assert_eq!(send(&books, other).await.unwrap_err().code(), ErrorCode::StateConflict);
    }
}

#[tokio::test(start_paused = true)]
async fn a_month_that_was_passed_over_gets_its_statement() {
    let books = Books::open(NOW).await;
    books.record(&bought("2026-01-10T00:00Z", 700)).await.unwrap();
    books.record(&bought("2026-02-10T00:00Z", 30)).await.unwrap();
    let event = books.event("cost.close");
    let span = books.zone().month("2026-02").unwrap();
    let passing_over = books.cluster.recorder.record_for(TENANT, move |tx| {
        let event = event.clone();
        Box::pin(async move {
            let closing =
                Closing { span, event: event.id, recorded_discounts: 0, joins_spellings: false, total: None };
            tx.put(TENANT, &(), &Closings(vec![closing])).await?;
            Ok::<_, Error>(((), vec![event]))
        })
    });
    passing_over.await.unwrap();
    books.record(&bought("2026-01-11T00:00Z", 4)).await.unwrap();

    assert!(books.close("2026-03").await.unwrap_err().message().contains("2026-01 has charges"));
    assert_eq!(books.bill("2026-01").await, "700.00");
    books.rebuild().await;
    assert_eq!(books.bill("2026-02").await, "30.00");
    assert_eq!(books.bill("2026-03").await, "4.00");
}

/// The ledger's row as release 0.2.0 reads and writes it.
#[derive(Serialize, Deserialize)]
struct OldLedger {
    opened_after: Option<Position>,
    cursor: Option<Position>,
    closed_until: Option<Timestamp>,
}

impl Row for OldLedger {
    const KIND: Kind = Kind::COST_LEDGER;
    type Key = ();
}

/// Stores the roll-ups as that release did, without their cards. `is_rebuilt` leaves them as a rebuild keeps those of erased events.
async fn forget_cards(books: &Books, is_rebuilt: bool) {
    books.cluster.roll_up().await;
    let rewritten = books.cluster.store.run(move |tx| {
        Box::pin(async move {
            let scan = Scan { prefix: encode(&rollup::SESSIONS), ..Scan::default() };
            let mut rows = Vec::new();
            for ((_, at, _), mut row) in tx.scan::<RollUp>(TENANT, scan).await? {
                row.line.rate_card = None;
                rows.push((at, row));
            }
            tx.delete_all::<RollUp>(TENANT, &[])?;
            if !is_rebuilt && let Some(ledger) = tx.get::<OldLedger>(TENANT, &()).await? {
                tx.put(TENANT, &(), &ledger).await?;
            }
            Ok::<_, Error>(rows)
        })
    });
    let rows = rewritten.await.unwrap();
    books.cluster.store.run(move |tx| Box::pin(rollup::add(tx, TENANT, rows.clone()))).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn roll_ups_without_cards_are_rebuilt_or_else_read_by_their_time() {
    let mut books = Books::open(NOW).await;
    books.add_card(&halving("2026-01-01T00:00Z", UNIT)).await.unwrap();
    books.add_card(&halving("2026-02-25T00:00Z", 4 * UNIT)).await.unwrap();
    books.record(&calls("2026-01-05T00:00Z", 1_000)).await.unwrap();
    books.record(&bought("2026-01-05T00:00Z", 1_000)).await.unwrap();
    forget_cards(&books, false).await;
    assert_eq!(books.bill("2026-01").await, "1550.00");

    books.record(&calls("2026-02-05T00:00Z", 1_000)).await.unwrap();
    forget_cards(&books, true).await;
    assert_eq!(books.bill("2026-02").await, "550.00");
}

#[tokio::test(start_paused = true)]
async fn a_correction_is_made_once_and_leaves_budgets_alone() {
    let mut books = Books::open(NOW).await;
    books.cluster.set_budget(10 * UNIT, BudgetPeriod::Month).await;
    books.record(&bought(NOW, 10)).await.unwrap();
    for key in ["", "T-1"] {
        assert!(!books.correct(&credit("", 3), key).await.unwrap().replayed);
        assert!(books.correct(&credit("2026-04", 3), key).await.unwrap().replayed);
    }
    assert_eq!(books.correct(&credit("", 4), "T-1").await.unwrap_err().code(), ErrorCode::StateConflict);
    let april = books.zone().month("2026-04").unwrap();
    assert_eq!(books.report(april, &[]).await.total_micros, 4 * UNIT);
    assert_eq!(books.record(&bought(NOW, 1)).await.unwrap_err().code(), ErrorCode::QuotaExceeded);
    books.cluster.roll_up().await;
    let budget = books.cluster.view.budget("all").unwrap();
    let opening = books.node.opening(TENANT, budget, books.now()).await.unwrap();
    assert_eq!(opening, [(String::new(), Micros::from(10 * UNIT))], "what a new budget would start from");

    for (wrong, cause) in [
        (credit("", 0), "not 0"),
        (credit("", -1), "negative"),
        (credit("2026-05", 1), "has not begun"),
        (v1::CostCorrection { cost_micros: i64::MIN, ..credit("", 1) }, "at most"),
        (v1::CostCorrection { category: "discount".into(), ..credit("", 1) }, "credit or adjustment"),
        (v1::CostCorrection { reason: " ".into(), ..credit("", 1) }, "reason"),
        (v1::CostCorrection { currency: "EUR".into(), ..credit("", 1) }, "currency"),
    ] {
        let refusal = books.correct(&wrong, "").await.unwrap_err();
        assert!(refusal.message().contains(cause), "{refusal}");
    }
}

fn in_currency(currency: &str) -> v1::CostSettings {
    v1::CostSettings { currency: currency.into(), ..Default::default() }
}

#[tokio::test(start_paused = true)]
async fn the_currency_can_be_chosen_once_after_the_first_charges() {
    let mut books = Books::open(NOW).await;
    books.record(&bought(NOW, 1)).await.unwrap();
    books.configure(&in_currency("EUR")).await.unwrap();
    assert_eq!(books.configure(&in_currency("JPY")).await.unwrap_err().code(), ErrorCode::StateConflict);
}

fn session_exists(_: TenantId, _: SessionId) -> BoxFuture<'static, Result<bool, Error>> {
    Box::pin(async { Ok(true) })
}

#[tokio::test(start_paused = true)]
async fn no_setting_and_no_passing_of_time_changes_what_was_charged() {
    let mut books = Books::open(NOW).await;
    books.record(&bought("2026-01-10T00:00Z", 700)).await.unwrap();
    books.bill("2026-01").await;
    assert_eq!(books.configure(&in_currency("JPY")).await.unwrap_err().code(), ErrorCode::StateConflict);
    let tokyo = v1::CostSettings { time_zone: "Asia/Tokyo".into(), ..Default::default() };
    assert_eq!(books.configure(&tokyo).await.unwrap_err().code(), ErrorCode::StateConflict);
    // The first card replaces none, so it may price late usage.
    books.add_card(&halving("2026-01-01T00:00Z", UNIT)).await.unwrap();
    let refusal = books.add_card(&halving("2026-01-31T23:59Z", UNIT)).await.unwrap_err();
    assert!(refusal.message().contains("before 2026-02-01 are closed"), "{refusal}");
    books.add_card(&halving("2026-02-01T00:00Z", UNIT)).await.unwrap();

    books.cluster.clock.set(at("2028-01-01T00:00Z"));
    books.node.purge(TENANT, &session_exists).await.unwrap();
    let january = books.zone().month("2026-01").unwrap();
    assert_eq!(books.report(january, &["session"]).await.total_micros, 700 * UNIT);
}

#[tokio::test(start_paused = true)]
async fn the_spellings_of_a_unit_share_a_rate_a_discount_and_a_row() {
    let mut books = Books::open(NOW).await;
    for (start, unit) in [("2026-01-01T00:00Z", "Hours"), ("2026-01-15T00:00Z", "hour")] {
        let mut card = halving(start, 10 * UNIT);
        card.rates[0].unit = unit.into();
        card.rates.push(v1::Rate {
            tool: "*".into(),
            unit: "hr".into(),
            price_micros: 1,
            ..Default::default()
        });
        books.add_card(&card).await.unwrap();
    }
    for time in ["2026-01-05T00:00Z", "2026-01-20T00:00Z"] {
        let usage = v1::AccountingEvent { unit: "hr".into(), ..calls(time, 100) };
        assert_eq!(books.record(&usage).await.unwrap(), 1_000 * UNIT);
    }
    assert_eq!(books.bill("2026-01").await, "1500.00");
    let rows = books.report(books.zone().month("2026-01").unwrap(), &["unit"]).await.rows;
    assert_eq!(Vec::from_iter(rows.iter().map(|row| (row.unit.as_str(), row.quantity))), [("hour", 200)]);
}

#[tokio::test(start_paused = true)]
async fn a_card_for_a_past_span_interrupts_another_while_the_month_is_open() {
    let mut books = Books::open(NOW).await;
    let past = |start, end| v1::RateCard { ends_at_ms: at(end).0, ..halving(start, 2 * UNIT) };
    books.add_card(&halving("2026-01-01T00:00Z", UNIT)).await.unwrap();
    books.add_card(&halving("2026-03-01T00:00Z", 3 * UNIT)).await.unwrap();
    books.add_card(&past("2026-01-15T00:00Z", "2026-01-20T00:00Z")).await.unwrap();
    for (time, price) in [("2026-01-14T00:00Z", 1), ("2026-01-15T00:00Z", 2), ("2026-01-20T00:00Z", 1)] {
        assert_eq!(books.record(&calls(time, 1)).await.unwrap(), price * UNIT);
    }
    books.bill("2026-01").await;
    let refusal = books.add_card(&past("2026-01-22T00:00Z", "2026-01-25T00:00Z")).await.unwrap_err();
    assert!(refusal.message().contains("are closed"), "{refusal}");
}
