//! Shared costs where they meet corrections and late usage.

use super::{
    books::{Books, shared_by, signed},
    *,
};

const UNIT: i64 = 1_000_000;

async fn sharing_platform() -> Books {
    let mut books = Books::open("2026-04-10T12:00Z").await;
    let settings = v1::CostSettings { shared: vec![shared_by("platform", &[])], ..Default::default() };
    books.configure(&settings).await.unwrap();
    books
}

async fn buy(books: &Books, month: &str, costs: &[(&str, i64)]) {
    for (cost_center, units) in costs {
        let usage = v1::AccountingEvent {
            resource_type: "gpu".into(),
            unit: "hour".into(),
            quantity: 1,
            timestamp_ms: books.zone().month(month).unwrap().start.0,
            cost_center: (*cost_center).into(),
            total_cost: Some(units * UNIT),
            ..Default::default()
        };
        books.record(&usage).await.unwrap();
    }
}

async fn adjust(books: &Books, month: &str, cost_center: &str, units: i64) {
    let correction = v1::CostCorrection {
        category: "adjustment".into(),
        cost_micros: units * UNIT,
        reason: "charged in error".into(),
        period: month.into(),
        cost_center: cost_center.into(),
        ..Default::default()
    };
    books.correct(&correction, "").await.unwrap();
}

/// Closes a month, which must not change its chargeback, and returns what labs, platform and support pay.
async fn bills(books: &Books, month: &str) -> Vec<i64> {
    let span = books.zone().month(month).unwrap();
    let open = books.chargeback(span).await;
    let statement = signed(&books.close(month).await.unwrap()).statement;
    verify(&statement, books.audit_export().await.as_slice()).unwrap();
    assert_eq!(books.chargeback(span).await, open);
    open.cost_centers.iter().map(|row| row.total_micros / UNIT).collect()
}

#[tokio::test(start_paused = true)]
async fn what_concerns_a_closed_month_is_split_as_that_month_was() {
    let mut books = sharing_platform().await;
    buy(&books, "2026-01", &[("platform", 1_000), ("labs", 90), ("support", 10)]).await;
    assert_eq!(bills(&books, "2026-01").await, [990, 0, 110]);

    buy(&books, "2026-02", &[("platform", 100), ("labs", 10), ("support", 90)]).await;
    adjust(&books, "2026-01", "platform", -1_000).await;
    assert_eq!(bills(&books, "2026-02").await, [20 - 900, 0, 180 - 100]);

    books.configure(&v1::CostSettings::default()).await.unwrap();
    buy(&books, "2026-01", &[("platform", 200), ("support", 5)]).await;
    assert_eq!(bills(&books, "2026-03").await, [180, 0, 25]);
}

#[tokio::test(start_paused = true)]
async fn a_credit_to_one_cost_center_raises_no_other_bill() {
    let books = sharing_platform().await;
    buy(&books, "2026-01", &[("platform", 1_000), ("labs", 100), ("support", 100)]).await;
    adjust(&books, "2026-01", "support", -100).await;
    assert_eq!(bills(&books, "2026-01").await, [600, 0, 500]);
}

#[tokio::test(start_paused = true)]
async fn a_statement_that_split_by_corrected_costs_still_verifies() {
    let books = sharing_platform().await;
    buy(&books, "2026-01", &[("platform", 1_000), ("labs", 100), ("support", 100)]).await;
    adjust(&books, "2026-01", "support", -100).await;
    let mut statement = signed(&books.close("2026-01").await.unwrap()).statement;
    statement["terms"].as_object_mut().unwrap().remove("shares_follow_usage").unwrap();
    statement["chargeback"] = serde_json::json!([
        { "cost_center": "labs", "direct": "100.00", "shared": "1000.00", "total": "1100.00" },
        { "cost_center": "platform", "direct": "1000.00", "shared": "-1000.00", "total": "0.00" },
        { "cost_center": "support", "direct": "0.00", "shared": "0.00", "total": "0.00" },
    ]);
    verify(&statement, books.audit_export().await.as_slice()).unwrap();
}

/// January closes together with February, and then gets usage.
async fn with_late_usage_for_a_month_without_a_statement() -> Books {
    let books = sharing_platform().await;
    buy(&books, "2026-03", &[("platform", 1_000), ("labs", 10), ("support", 10)]).await;
    books.close("2026-02").await.unwrap();
    buy(&books, "2026-01", &[("labs", 80)]).await;
    books
}

#[tokio::test(start_paused = true)]
async fn late_usage_changes_no_proportions_with_or_without_a_statement() {
    let books = with_late_usage_for_a_month_without_a_statement().await;
    buy(&books, "2026-02", &[("labs", 5)]).await;
    buy(&books, "2026-01", &[("platform", 100)]).await;
    assert_eq!(bills(&books, "2026-03").await, [95 + 550, 0, 10 + 550]);

    adjust(&books, "2026-03", "platform", -200).await;
    books.cluster.clock.set(at("2026-05-02T00:00Z"));
    assert_eq!(bills(&books, "2026-04").await, [-100, 0, -100]);
}

#[tokio::test(start_paused = true)]
async fn a_statement_that_split_by_late_usage_still_verifies() {
    let books = with_late_usage_for_a_month_without_a_statement().await;
    let mut statement = signed(&books.close("2026-03").await.unwrap()).statement;
    statement["terms"].as_object_mut().unwrap().remove("shares_ignore_late_usage").unwrap();
    statement["chargeback"] = serde_json::json!([
        { "cost_center": "labs", "direct": "90.00", "shared": "900.00", "total": "990.00" },
        { "cost_center": "platform", "direct": "1000.00", "shared": "-1000.00", "total": "0.00" },
        { "cost_center": "support", "direct": "10.00", "shared": "100.00", "total": "110.00" },
    ]);
    verify(&statement, books.audit_export().await.as_slice()).unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_month_with_only_late_usage_is_not_called_empty() {
    let books = with_late_usage_for_a_month_without_a_statement().await;
    books.cluster.roll_up().await;
    let view = &books.cluster.view;
    assert_eq!(Box::pin(books.node.empty_month(view, "2026-01")).await.unwrap(), None);
    assert!(Box::pin(books.node.empty_month(view, "2026-02")).await.unwrap().is_some());
}
