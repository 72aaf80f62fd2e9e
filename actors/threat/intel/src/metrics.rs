//! The metrics of feeds, by `feed`.

use aesp_metrics::Register;
use prometheus::{IntCounterVec, IntGaugeVec, Registry};

use super::FeedStatus;

#[derive(Clone)]
pub(super) struct Metrics {
    indicators: IntGaugeVec,
    skipped: IntGaugeVec,
    ignored: IntGaugeVec,
    failing: IntGaugeVec,
    last_success: IntGaugeVec,
    pub(super) failures: IntCounterVec,
}

impl Metrics {
    pub(super) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            indicators: registry.gauge_vec(
                "aesp_threat_feed_indicators",
                "Indicators in the feed's last good set.",
                &["feed"],
            )?,
            skipped: registry.gauge_vec(
                "aesp_threat_feed_skipped",
                "Entries of that set that can't be matched, or would match too much.",
                &["feed"],
            )?,
            ignored: registry.gauge_vec(
                "aesp_threat_feed_ignored",
                "Entries of that set that are withdrawn, or of a type that no call carries.",
                &["feed"],
            )?,
            failing: registry.gauge_vec(
                "aesp_threat_feed_failing",
                "1 if the feed's last refresh failed, else 0.",
                &["feed"],
            )?,
            last_success: registry.gauge_vec(
                "aesp_threat_feed_last_success_timestamp_seconds",
                "When the feed was last read successfully; 0 for never.",
                &["feed"],
            )?,
            failures: registry.counter_vec(
                "aesp_threat_feed_failures_total",
                "Failed refreshes of the feed.",
                &["feed"],
            )?,
        })
    }

    pub(super) fn show(&self, status: &FeedStatus) {
        let feed = &[&status.name];
        self.indicators.with_label_values(feed).set(status.indicators as i64);
        self.skipped.with_label_values(feed).set(status.skipped as i64);
        self.ignored.with_label_values(feed).set(status.ignored as i64);
        self.failing.with_label_values(feed).set(status.error.is_some().into());
        self.last_success.with_label_values(feed).set(status.updated.map_or(0, |at| at.0 / 1_000));
    }
}
