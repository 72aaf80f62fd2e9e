//! What is forecast for each way of recording usage.

use super::*;
use crate::calendar::{DAY_MS, at};

const TODAY: &str = "2026-12-30T00:00Z";
/// The hours of today that are past.
const PAST: usize = 21;

/// Returns 56 days and today's past hours, with a lump at midnight so many days ago.
fn lumps(amount: f64, days_ago: impl IntoIterator<Item = usize>) -> Vec<f64> {
    let mut series = vec![0.0; 56 * 24 + PAST];
    for days in days_ago {
        series[(56 - days) * 24] = amount;
    }
    series
}

fn project(series: &[f64]) -> Result<Projection, String> {
    let hour = Timestamp(at(TODAY).0 + PAST as i64 * HOUR_MS);
    Projection::of(series, hour, &Zone::named("UTC").unwrap())
}

/// Returns the low, expected and high sum of some days, of which today is 0.
fn sum(series: &[f64], days: std::ops::Range<i64>) -> [f64; 3] {
    let start = |day: i64| Timestamp(at(TODAY).0 + day * DAY_MS);
    let sum = project(series).unwrap().sum(Span { start: start(days.start), end: start(days.end) });
    [sum.low, sum.expected, sum.high]
}

#[test]
fn daily_rows_go_on_and_the_days_that_are_not_yet_recorded_count() {
    let until_yesterday = lumps(100.0, 1..=56);
    assert_eq!(sum(&until_yesterday, 1..2), [100.0; 3]);
    assert_eq!(sum(&until_yesterday, 0..10), [1_000.0; 3]);
    assert_eq!(sum(&lumps(100.0, 0..=56), 0..10), [900.0; 3]);
    assert_eq!(sum(&lumps(100.0, 4..=56), -30..1), [400.0; 3]);
}

#[test]
fn weekly_rows_and_working_days_keep_their_days() {
    let weekly = lumps(700.0, (9..=56).step_by(7));
    assert_eq!(sum(&weekly, 0..5), [0.0; 3]);
    assert_eq!(sum(&weekly, 5..6), [700.0; 3]);
    assert_eq!(sum(&weekly, -7..21), [2_800.0; 3]);
    let working = lumps(100.0, (1..=56).filter(|days| ![3, 4].contains(&(days % 7))));
    assert_eq!(sum(&working, 3..5), [0.0; 3]);
    assert_eq!(sum(&working, 0..7), [500.0; 3]);
}

#[test]
fn calls_beside_daily_rows_are_added() {
    let both = Vec::from_iter(lumps(100.0, 1..=56).iter().map(|lump| lump + 1.0));
    let [_, expected, _] = sum(&both, 1..2);
    assert!((124.0..=125.0).contains(&expected), "{expected}");
}

#[test]
fn hourly_rows_that_end_yesterday_go_on() {
    let mut series = vec![5.0; 56 * 24];
    series.extend([0.0; PAST]);
    assert_eq!(sum(&series, 1..2), [120.0; 3]);
    series.extend([0.0; 7 * 24]);
    assert!(project(&series).unwrap_err().contains("last 7 days"));
}

#[test]
fn an_hourly_series_is_forecast_as_it_is() {
    let series = Vec::from_iter((0..500_u32).map(|hour| f64::from(10 + hour % 24 + hour % 5)));
    let direct = Forecast::of(&series, 48).unwrap().sum(3..27);
    assert_eq!(sum(&series, 1..2)[1..], [direct.expected, direct.high]);
}

#[test]
fn without_a_forecast_the_cause_is_named() {
    for (series, cause) in [
        (lumps(3_000.0, [20, 50]), "monthly rows"),
        (lumps(100.0, [2, 11, 30, 34]), "irregular"),
        (lumps(100.0, 9..=56), "9 days old"),
        (lumps(0.0, [1]), "no recent usage"),
        (lumps(100.0, [1]), "45 hours since the first charge of the last eight weeks"),
    ] {
        let why = project(&series).unwrap_err();
        assert!(why.contains(cause), "{why}");
    }
}
