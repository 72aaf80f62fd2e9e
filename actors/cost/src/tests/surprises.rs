//! Where a figure differs from what its author meant, the change says so.

use super::{
    books::{Books, shared_by},
    *,
};

const NOW: &str = "2026-04-10T12:00Z";
const TIERED: &str = "gpu,hour,2,\ngpu,hour,1,10";

fn card(rows: &str, start: &str) -> v1::RateCard {
    let rates = sheet::rates(&format!("tool,unit,price,monthly_above\n{rows}"), "USD").unwrap();
    v1::RateCard { starts_at_ms: at(start).0, rates, ..Default::default() }
}

fn hours(quantity: i64, cost_center: &str, time: &str) -> v1::AccountingEvent {
    v1::AccountingEvent {
        resource_type: "gpu".into(),
        unit: "hour".into(),
        quantity,
        cost_center: cost_center.into(),
        timestamp_ms: at(time).0,
        ..Default::default()
    }
}

async fn tiered_books() -> Books {
    let mut books = Books::open(NOW).await;
    books.add_card(&card(TIERED, "2026-01-01T00:00Z")).await.unwrap();
    books
}

/// Returns the warnings for reversing whole units of the currency.
async fn reversal(books: &Books, amount: i64, cost_center: &str, month: &str) -> String {
    let correction = v1::CostCorrection {
        category: "adjustment".into(),
        cost_micros: -amount * 1_000_000,
        tool: "gpu".into(),
        cost_center: cost_center.into(),
        ..Default::default()
    };
    books.cluster.roll_up().await;
    let left = books.node.left_by_correction(&books.cluster.view, &correction, month, None);
    Box::pin(left).await.unwrap().join("\n")
}

#[tokio::test(start_paused = true)]
async fn a_reversal_names_the_discount_that_stays_and_the_net_amount() {
    let books = tiered_books().await;
    books.record(&hours(5, "a", "2026-03-04T00:00Z")).await.unwrap();
    assert!(reversal(&books, 2, "a", "2026-03").await.contains("still counts towards the monthly tiers"));
    books.record(&hours(115, "a", "2026-03-05T00:00Z")).await.unwrap();
    let said = reversal(&books, 200, "a", "2026-03").await;
    assert!(said.contains("discount of 100.00 stays") && said.contains("net amount is -100.00"), "{said}");
    assert!(reversal(&books, 240, "a", "2026-03").await.contains("net amount is -130.00"));
    assert_eq!(reversal(&books, 200, "other", "2026-03").await, "");
    assert!(reversal(&books, 200, "", "2026-03").await.contains(r#"the chargeback of "a""#));

    books.close("2026-03").await.unwrap();
    books.record(&hours(30, "a", "2026-03-06T00:00Z")).await.unwrap();
    assert!(reversal(&books, 300, "a", "2026-03").await.contains("discount of 140.00 stays"));
}

#[tokio::test(start_paused = true)]
async fn a_reversal_gets_one_remedy_after_a_change_of_prices() {
    let mut books = tiered_books().await;
    books.add_card(&card("gpu,hour,3,\ngpu,hour,1,10", "2026-03-15T00:00Z")).await.unwrap();
    // The first card charges 240.00, and the second 360.00.
    books.record(&hours(120, "a", "2026-03-01T00:00Z")).await.unwrap();
    books.record(&hours(120, "a", "2026-03-20T00:00Z")).await.unwrap();
    for (amount, commands, expected) in [
        (60, 1, r#": 30.00 for "gpu" by hour on card 1, 40.00 for "gpu" by hour on card 2"#),
        (60, 1, "take back only one amount"),
        (300, 1, "on card 2, a volume discount of 200.00 stays"),
        (300, 1, "aesp cost adjust 200.00 --month 2026-03"),
        (400, 0, "several rates"),
        (600, 1, "aesp cost adjust 330.00 --month 2026-03"),
    ] {
        let said = reversal(&books, amount, "a", "2026-03").await;
        assert!(said.contains(expected), "{amount}: {said}");
        assert_eq!(said.matches("aesp cost adjust").count(), commands, "{amount}: {said}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_reversal_keeps_no_discount_of_usage_with_other_names() {
    let books = tiered_books().await;
    books.record(&hours(100, "a", "2026-03-04T00:00Z")).await.unwrap();
    books.record(&hours(5, "b", "2026-03-04T00:00Z")).await.unwrap();
    let said = reversal(&books, 50, "b", "2026-03").await;
    assert!(said.contains("discount of 5.00 stays"), "{said}");

    let correction = v1::CostCorrection {
        category: "adjustment".into(),
        cost_micros: -50_000_000,
        project: "other".into(),
        ..Default::default()
    };
    let left = books.node.left_by_correction(&books.cluster.view, &correction, "2026-03", None);
    assert_eq!(Box::pin(left).await.unwrap().join("\n"), "");
}

#[tokio::test(start_paused = true)]
async fn a_reversal_names_the_share_and_the_budget_that_stay() {
    let mut books = tiered_books().await;
    let shared = vec![shared_by("platform", &[])];
    books.configure(&v1::CostSettings { shared, ..Default::default() }).await.unwrap();
    books.cluster.set_budget(1_000_000_000, BudgetPeriod::Month).await;
    for (quantity, cost_center) in [(3, "a"), (1, "b"), (4, "platform")] {
        books.record(&hours(quantity, cost_center, "2026-04-04T00:00Z")).await.unwrap();
    }
    let said = reversal(&books, 4, "a", "2026-04").await;
    assert!(said.contains(r#""a" keeps about 2.00"#) && said.contains(r#"spend of "all" stays"#), "{said}");
    // The budget's April is Berlin's, which has the last hours of the tenant's March.
    assert_eq!(reversal(&books, 4, "a", "2026-02").await, "");
}

#[tokio::test(start_paused = true)]
async fn a_reversal_names_no_share_for_late_usage() {
    let mut books = tiered_books().await;
    let shared = vec![shared_by("platform", &[])];
    books.configure(&v1::CostSettings { shared, ..Default::default() }).await.unwrap();
    books.add_card(&card("gpu,hour,2,\ncpu,hour,2,", "2026-02-01T00:00Z")).await.unwrap();
    for cost_center in ["a", "b", "platform"] {
        let usage = hours(3, cost_center, "2026-03-04T00:00Z");
        books.record(&v1::AccountingEvent { resource_type: "cpu".into(), ..usage }).await.unwrap();
    }
    books.close("2026-03").await.unwrap();
    books.record(&hours(2, "a", "2026-03-05T00:00Z")).await.unwrap();
    assert_eq!(reversal(&books, 4, "a", "2026-03").await, "");
}

#[tokio::test(start_paused = true)]
async fn dated_usage_goes_to_the_cost_center_of_its_time() {
    let books = Books::open(NOW).await;
    let principal = attribution().principal;
    for (before, time) in [("", "2026-02-01T00:00Z"), ("support", "2026-03-01T00:00Z")] {
        let noted = books.cluster.store.run(move |tx| {
            Box::pin(note_move(tx, TENANT, principal, [before.to_owned(), String::new()], at(time)))
        });
        noted.await.unwrap();
    }
    for (time, given, expected, warning) in [
        ("2026-02-28T23:59Z", "", "support", "which it had at that time"),
        ("2026-01-15T00:00Z", "", "labs", "none is known for that time"),
        ("2026-02-15T00:00Z", "own", "labs", ""),
        (NOW, "", "labs", ""),
    ] {
        let mut to = Attribution { cost_center: "labs".into(), ..attribution() };
        let usage = hours(1, given, time);
        let said = Box::pin(books.node.backdate(&books.cluster.view, &usage, "bot", &mut to)).await;
        let said = said.unwrap().join("\n");
        assert_eq!(to.cost_center, expected, "{time}");
        assert!(said.contains(warning) && said.is_empty() == warning.is_empty(), "{time}: {said}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_past_period_refuses_in_its_own_name_and_offers_a_correction() {
    let mut books = tiered_books().await;
    books.cluster.set_budget(1_000_000, BudgetPeriod::Month).await;
    books.cluster.clock.set(at("2026-05-02T00:00Z"));
    let refusal = books.record(&hours(3, "a", NOW)).await.unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::QuotaExceeded);
    assert!(refusal.message().ends_with("its past period from 2026-04-01 to 2026-04-30"), "{refusal}");
    assert!(format!("{refusal:?}").contains("aesp cost adjust 6.00 --month 2026-04"), "{refusal:?}");
    let refusal = books.record(&hours(3, "a", "2026-05-01T12:00Z")).await.unwrap_err();
    assert!(refusal.message().contains("it renews at 2026-06-01"), "{refusal}");
}

#[test]
fn a_new_name_that_is_nearly_a_known_one_is_pointed_out() {
    let mut known = KnownNames::default();
    known.tools.extend(["*", "search", "llm_*"].map(String::from));
    known.units.extend(["call", "token"].map(String::from));
    known.labels.cost_centers.insert("support".into());
    let said = |rows: &str| {
        let text = format!("key,resource,quantity,unit,cost_center,project\n{rows}");
        known.near_misses(&sheet::usage(&text, "USD", |_| Ok(0)).unwrap()).join("\n")
    };
    assert_eq!(said("a,search,1,Calls,support,chat\nb,llm_big,1,Tokens,finance,\nc,storage,1,gb,,"), "");
    let all = said("a,Search,1,call,Support,Chat\nb,LLM_big,1,tokn,,chat");
    for meant in ["search", "llm_big", "token", "support", "chat"] {
        assert!(all.contains(&format!("did you mean {meant:?}?")), "{meant}: {all}");
    }
}

#[tokio::test(start_paused = true)]
async fn cards_say_what_they_drop_and_restart() {
    let mut books = Books::open(NOW).await;
    let first = card(TIERED, "2026-05-01T00:00Z");
    let version = books.add_card(&first).await.unwrap();
    let view = &books.cluster.view;
    assert!(view.gap_without(version).unwrap().contains("no rate card holds from 2026-05-01"));
    let said =
        |rows: &str, start: &str| view.schedule_warnings(&card(rows, start), books.now()).unwrap().join("\n");
    assert!(said("disk,day,1,", "2026-06-01T00:00Z").contains(r#"no rate for "gpu""#));
    assert!(said("gpu,hour,3,\ngpu,hour,1,10", "2026-05-15T00:00Z").contains("starts at 0"));
    assert_eq!(said("gpu,hour,3,\ngpu,hour,1,10", "2026-06-01T00:00Z"), "");
    assert_eq!(said(TIERED, "2026-05-15T00:00Z"), "");
}

#[tokio::test(start_paused = true)]
async fn reports_budgets_and_settings_say_what_they_leave_out() {
    let mut books = tiered_books().await;
    let shared = vec![shared_by("platform", &[])];
    books.configure(&v1::CostSettings { shared, ..Default::default() }).await.unwrap();
    books.record(&hours(20, "a", "2026-03-04T00:00Z")).await.unwrap();
    let view = &books.cluster.view;
    let march = books.zone().month("2026-03").unwrap();
    assert!(books.node.pending_discounts(view, march).await.unwrap().is_some());
    books.close("2026-03").await.unwrap();
    assert_eq!(books.node.pending_discounts(view, march).await.unwrap(), None);

    let budget = v1::BudgetDefinition { scope: v1::BudgetScope::CostCenter.into(), ..Default::default() };
    assert_eq!(view.uncounted(&budget, books.now()).len(), 2);
    assert!(books.node.unconverted(view, "EUR").await.unwrap().unwrap().contains("1.00 USD is now 1.00 EUR"));
    assert_eq!(books.node.unconverted(view, "USD").await.unwrap(), None);
}

#[test]
fn a_spent_budget_of_a_session_says_how_to_end_that_session() {
    let session = aesp_proto::SessionId::from_bytes([2; 16]);
    let remedy = reservation::exhausted_remedy("run", Some(session));
    assert!(remedy.contains(&format!("aesp session destroy {session}")), "{remedy}");
    assert!(!reservation::exhausted_remedy("all", None).contains("session"));
}

#[test]
fn a_standard_unit_is_no_misspelling_of_another() {
    let mut known = KnownNames::default();
    known.units.insert("hrs".into());
    let text = "key,resource,quantity,unit\na,s,1,ms\nb,s,1,kWh\nc,s,1,d\n";
    let warnings = known.near_misses(&sheet::usage(text, "USD", |_| Ok(0)).unwrap());
    assert!(warnings.is_empty(), "{warnings:?}");
}

async fn warns_of_a_part(books: &Books, start: &str, end: &str) -> bool {
    let range = Span { start: at(start), end: at(end) };
    Box::pin(books.node.partial_chargeback(&books.cluster.view, range)).await.unwrap().is_some()
}

#[tokio::test(start_paused = true)]
async fn a_part_of_a_closed_month_is_warned_of_by_its_own_rules() {
    let mut books = tiered_books().await;
    books.close("2026-02").await.unwrap();
    let shared = vec![shared_by("platform", &[])];
    books.configure(&v1::CostSettings { shared, ..Default::default() }).await.unwrap();
    assert!(!warns_of_a_part(&books, "2026-02-01T00:00Z", "2026-02-15T00:00Z").await);
    books.close("2026-03").await.unwrap();
    books.configure(&v1::CostSettings::default()).await.unwrap();
    assert!(warns_of_a_part(&books, "2026-03-01T00:00Z", "2026-03-15T00:00Z").await);
    assert!(!warns_of_a_part(&books, "2026-03-01T00:00Z", "2026-04-01T00:00Z").await);
}

#[tokio::test(start_paused = true)]
async fn discounts_are_pending_where_a_card_holds_again() {
    let mut books = tiered_books().await;
    let ends_at_ms = at("2026-03-10T00:00Z").0;
    books.add_card(&v1::RateCard { ends_at_ms, ..card("gpu,hour,1,", "2026-02-01T00:00Z") }).await.unwrap();
    for (period, is_pending) in [("2026-02", false), ("2026-03", true)] {
        let month = books.zone().month(period).unwrap();
        let warning = books.node.pending_discounts(&books.cluster.view, month).await.unwrap();
        assert_eq!(warning.is_some(), is_pending, "{period}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_earlier_card_counts_no_usage_that_a_later_one_prices() {
    let mut books = tiered_books().await;
    books.add_card(&card("gpu,hour,5,", "2026-03-01T00:00Z")).await.unwrap();
    for time in ["2026-02-04T00:00Z", "2026-03-04T00:00Z"] {
        books.record(&hours(1, "a", time)).await.unwrap();
    }
    books.cluster.roll_up().await;
    let earlier = v1::RateCard { currency: "USD".into(), ..card("gpu,hour,3,", "2026-02-01T00:00Z") };
    let said = Box::pin(books.node.recorded_under(&books.cluster.view, &earlier, books.now())).await;
    let said = said.unwrap().unwrap();
    assert!(said.contains("2.00 USD in 1 charge;"), "{said}");
}

#[tokio::test(start_paused = true)]
async fn dates_across_tenants_cut_the_days_of_other_time_zones() {
    let mut books = Books::open(NOW).await;
    let april = at("2026-04-01T00:00Z").0;
    let until_april = v1::GetPlatformCostsRequest { end_ms: april, ..Default::default() };
    let from_april = v1::GetPlatformCostsRequest { start_ms: april, ..Default::default() };
    let march = v1::GetPlatformCostsRequest { month: "2026-03".into(), ..Default::default() };
    for (zone, is_cut, start) in [
        ("UTC", false, "2026-03-01T00:00Z"),
        ("Europe/Berlin", true, "2026-02-28T23:00Z"),
        ("America/New_York", true, "2026-03-01T05:00Z"),
    ] {
        books.configure(&v1::CostSettings { time_zone: zone.into(), ..Default::default() }).await.unwrap();
        let view = &books.cluster.view;
        assert_eq!(view.has_day_cut_by(&until_april), is_cut, "{zone}");
        assert_eq!(view.has_day_cut_by(&from_april), is_cut, "{zone}");
        assert!(!view.has_day_cut_by(&march), "{zone}");
        assert_eq!(view.own_request(&until_april).unwrap().start_ms, at(start).0, "{zone}");
    }
}
