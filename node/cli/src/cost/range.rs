//! The time range of a report or an export.

use aesp_cost::Span;
use aesp_proto::{Timestamp, parse_duration};
use clap::Args;

use super::Locale;
use crate::{context::Context, failure::Failure};

/// Stands for this month's start and for now, as on the wire.
pub(super) const DEFAULT: Timestamp = Timestamp(0);
/// Stands for "from the beginning".
const BEGINNING: Timestamp = Timestamp(1);

#[derive(Args, Debug)]
pub(super) struct Range {
    /// From this date, time, or duration ago. Dates are in the tenant's time zone [default: the start of the month in which the range ends].
    #[arg(long, value_name = "TIME")]
    start: Option<String>,
    /// The end of the period, which is not included [default: now].
    #[arg(long, value_name = "TIME")]
    end: Option<String>,
    /// A whole month, such as 2026-11.
    #[arg(long, conflicts_with_all = ["start", "end"])]
    pub(super) month: Option<String>,
}

impl Range {
    /// Returns the span to ask for, whose bounds may be [`DEFAULT`].
    pub(super) fn read(&self, locale: &Locale) -> Result<Span, Failure> {
        if let Some(month) = &self.month {
            return Ok(locale.zone.month(month)?);
        }
        let start = Timestamp(locale.flag("--start", self.start.as_deref(), true)?);
        let start = if self.start.is_some() { start.max(BEGINNING) } else { DEFAULT };
        // This machine's present is past when it reaches the Host, which would round it down.
        let end = self.end.as_deref().filter(|end| !is_now(end));
        let end = Timestamp(locale.flag("--end", end, true)?);
        Ok(Span { start, end })
    }
}

fn is_now(text: &str) -> bool {
    let text = text.trim().trim_end_matches(" ago");
    text == "now" || parse_duration(text).is_ok_and(|ago| ago.is_zero())
}

/// Warns if an answer covers another range than the one that was asked for.
pub(super) fn warn_if_rounded(ctx: &Context, asked: Span, covered: Span) {
    if let Some(warning) = rounding(asked, covered) {
        ctx.warnings.show(&warning);
    }
}

fn rounding(asked: Span, covered: Span) -> Option<String> {
    let mut moved = Vec::new();
    for (verb, given, used) in [("starts", asked.start, covered.start), ("ends", asked.end, covered.end)] {
        if given > BEGINNING && given != used {
            moved.push(format!("{verb} at {}", used.rfc3339().unwrap_or_default()));
        }
    }
    if moved.is_empty() {
        return None;
    }
    let outcome = if covered.start == covered.end { ", and is empty" } else { "" };
    Some(format!("costs are summed by quarters of an hour, so the range {}{outcome}", moved.join(" and ")))
}

#[cfg(test)]
mod tests {
    use aesp_cost::Zone;

    use super::*;

    fn read(start: Option<&str>, end: Option<&str>) -> Span {
        let range = Range { start: start.map(str::to_owned), end: end.map(str::to_owned), month: None };
        let utc = Locale { currency: String::new(), zone: Zone::default() };
        range.read(&utc).unwrap()
    }

    fn between(start: &str, end: &str) -> Span {
        read(Some(&format!("2026-10-05T{start}")), Some(&format!("2026-10-05T{end}")))
    }

    #[test]
    fn the_host_says_when_now_is() {
        for end in ["now", "0s", "0m ago"] {
            assert_eq!(read(None, Some(end)).end, DEFAULT, "{end}");
        }
        assert_ne!(read(None, Some("1s")).end, DEFAULT);
    }

    #[test]
    fn the_warning_names_each_bound_that_was_given_and_has_moved() {
        let covered = between("09:00", "10:00");
        for asked in [covered, read(None, None), read(Some("0"), None)] {
            assert_eq!(rounding(asked, covered), None);
        }
        let end = rounding(between("09:00", "10:05"), covered).unwrap();
        assert!(end.ends_with("range ends at 2026-10-05T10:00:00Z"), "{end}");
        let both = rounding(between("09:05", "09:10"), between("09:00", "09:00")).unwrap();
        let expected = "starts at 2026-10-05T09:00:00Z and ends at 2026-10-05T09:00:00Z, and is empty";
        assert!(both.ends_with(expected), "{both}");
    }
}
