//! Ranges whose bounds lie within a quarter of an hour.

use super::{books::Books, *};

const NOW: &str = "2026-10-05T10:07Z";

/// Has usage of 1 at 09:02, of 10 at 09:12, of 100 at 09:20, and of 1,000 now.
async fn with_usage() -> Books {
    let books = Books::open(NOW).await;
    let costs =
        [("2026-10-05T09:02Z", 1), ("2026-10-05T09:12Z", 10), ("2026-10-05T09:20Z", 100), (NOW, 1_000)];
    for (time, cost) in costs {
        let usage = v1::AccountingEvent {
            resource_type: "gpu".into(),
            unit: "hour".into(),
            quantity: 1,
            timestamp_ms: at(time).0,
            total_cost: Some(cost),
            ..Default::default()
        };
        books.record(&usage).await.unwrap();
    }
    books
}

#[tokio::test(start_paused = true)]
async fn ranges_that_meet_have_each_charge_once() {
    let books = with_usage().await;
    let month = books.zone().month("2026-10").unwrap();
    for (asked, covered, cost_before) in [
        ("09:05", "09:00", 0),
        ("09:15", "09:15", 11),
        ("09:29", "09:15", 11),
        ("10:06", "10:00", 111),
        ("10:07", "10:15", 1_111),
        ("10:10", "10:15", 1_111),
        ("10:20", "10:15", 1_111),
    ] {
        let bound = at(&format!("2026-10-05T{asked}Z"));
        let covered = at(&format!("2026-10-05T{covered}Z"));
        let before = Span { start: month.start, end: bound };
        let after = Span { start: bound, end: month.end };
        for (span, cost) in [(before, cost_before), (after, 1_111 - cost_before)] {
            for by in ["tool", "session", "hour", "day"] {
                assert_eq!(books.report(span, &[by]).await.total_micros, cost, "{asked} by {by}");
            }
            assert_eq!(books.chargeback(span).await.total_micros, cost, "{asked}");
        }
        assert_eq!(books.report(before, &[]).await.end_ms, covered.0, "{asked}");
        assert_eq!(books.report(after, &[]).await.start_ms, covered.0, "{asked}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_range_within_a_past_quarter_is_empty() {
    let books = with_usage().await;
    let span = Span { start: at("2026-10-05T09:01Z"), end: at("2026-10-05T09:14Z") };
    for by in ["tool", "session", "hour"] {
        let report = books.report(span, &[by]).await;
        assert_eq!(report.start_ms, report.end_ms);
        assert!(report.rows.is_empty(), "{by}");
    }
    assert_eq!(books.chargeback(span).await.total_micros, 0);
}

#[test]
fn a_range_without_an_end_covers_the_present_moment() {
    for now in ["2026-10-05T10:00Z", NOW, "2026-10-05T10:14:59.999Z"] {
        let span = report::range(&Zone::default(), 0, 0, at(now)).unwrap();
        assert_eq!(span.end, at("2026-10-05T10:15Z"), "{now}");
    }
}
