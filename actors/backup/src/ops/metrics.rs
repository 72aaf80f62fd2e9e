use aesp_metrics::Register;
use prometheus::{Gauge, IntCounter, IntCounterVec, IntGauge, Registry};

/// What backups count. All but `leader` and `external` say something on the node that takes the backups only, and are 0 elsewhere.
#[derive(Clone, Debug)]
pub(crate) struct Metrics {
    /// 1 on the node that takes the backups.
    pub(super) leader: IntGauge,
    /// 1 on every node whose database takes the backups.
    pub(super) external: IntGauge,
    pub(super) age_seconds: Gauge,
    pub(super) snapshot_timestamp_seconds: Gauge,
    pub(super) snapshot_bytes: IntGauge,
    pub(super) journal_bytes: IntGauge,
    pub(super) shipped_bytes: IntCounter,
    pub(super) segments: IntCounter,
    /// By `what`: `archive`, `ship`, `snapshot`, `drill`.
    pub(super) failures: IntCounterVec,
    pub(super) drill_passed: IntGauge,
    pub(super) drill_overdue: IntGauge,
    pub(super) drill_timestamp_seconds: Gauge,
    pub(super) drill_rpo_seconds: Gauge,
    pub(super) drill_rto_seconds: Gauge,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// If the registry has some of these names already.
    pub(crate) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            leader: registry.gauge("aesp_backup_leader", "1 on the node that takes the backups.")?,
            external: registry
                .gauge("aesp_backup_external", "1 on PostgreSQL, whose backups the Host only watches.")?,
            age_seconds: registry.float_gauge(
                "aesp_backup_restorable_to_age_seconds",
                "Age of the latest point to which the store can be restored.",
            )?,
            snapshot_timestamp_seconds: registry.float_gauge(
                "aesp_backup_last_snapshot_timestamp_seconds",
                "When the last complete snapshot was begun, since 1970.",
            )?,
            snapshot_bytes: registry.gauge(
                "aesp_backup_last_snapshot_bytes",
                "Bytes of the last complete snapshot in the archive.",
            )?,
            journal_bytes: registry
                .gauge("aesp_backup_journal_bytes", "Bytes of the journal that the store still holds.")?,
            shipped_bytes: registry
                .counter("aesp_backup_shipped_bytes_total", "Bytes of segments shipped.")?,
            segments: registry.counter("aesp_backup_segments_total", "Segments of the journal shipped.")?,
            failures: registry.counter_vec(
                "aesp_backup_failures_total",
                "Attempts of backups that failed.",
                &["what"],
            )?,
            drill_passed: registry.gauge("aesp_backup_last_drill_passed", "1 if the last drill passed.")?,
            drill_overdue: registry.gauge(
                "aesp_backup_drill_overdue",
                "1 if no drill was made in time, or the last one failed.",
            )?,
            drill_timestamp_seconds: registry.float_gauge(
                "aesp_backup_last_drill_timestamp_seconds",
                "When the last drill was begun, since 1970.",
            )?,
            drill_rpo_seconds: registry.float_gauge(
                "aesp_backup_last_drill_rpo_seconds",
                "What a disaster at the last drill would have lost.",
            )?,
            drill_rto_seconds: registry.float_gauge(
                "aesp_backup_last_drill_rto_seconds",
                "How long the last drill took to restore and check everything.",
            )?,
        })
    }
}
