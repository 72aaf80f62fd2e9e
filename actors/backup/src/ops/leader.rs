use std::{sync::Arc, time::Duration};

use aesp_audit::Recorder;
use aesp_cluster::Ownership;
use aesp_proto::{
    Action, Clock, Entropy, TenantId, actions, chain,
    v1::{EventType, Outcome},
};
use aesp_storage::Store;
use aesp_supervision::Schedule;
use futures::future::BoxFuture;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};
use tracing::{info, warn};

use super::{
    DrillRow, Drilled, Error, Watched,
    due::{drill_due, drill_trouble},
    rows,
};
use crate::Error as ArchiveError;

/// How often it is looked whose turn it is, what is due, and how old the end of the backups is.
pub(super) const LOOK: Duration = Duration::from_secs(1);
/// After how long what failed is tried again.
pub(super) const PAUSE: Duration = Duration::from_secs(2);

/// Failing backups never stop a node.
pub(super) const SCHEDULE: Schedule = Schedule::new("backup", LOOK).optional();

/// What the backup job needs of the node.
#[derive(Clone)]
pub struct Wiring {
    /// The store that is backed up.
    pub store: Store,
    /// The id of the cluster, which its archive is bound to.
    pub cluster: String,
    /// Says whether this node owns the platform's shard.
    pub ownership: Ownership,
    /// Records snapshots, drills and failures.
    pub recorder: Recorder,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For the ids of events.
    pub entropy: Entropy,
}

/// Backup leadership for any store: which node leads, which events are recorded, when drills are due.
#[derive(Clone)]
pub(super) struct Leader {
    pub(super) watched: Arc<Watched>,
    pub(super) wiring: Wiring,
    /// How old the end of the backups may be before that is reported.
    pub(super) late: Duration,
    /// How long the backups pause when their leader changes. That isn't reported.
    pub(super) takeover: Duration,
    /// What an operator runs for a drill on this store.
    pub(super) drill_command: &'static str,
}

impl Leader {
    /// Runs `work`, again and again, whenever this node owns the platform's shard.
    pub(super) async fn run(&self, work: impl Fn() -> BoxFuture<'static, Error>) {
        let mut ticks = interval(LOOK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            if !self.leads() {
                continue;
            }
            self.watched.note(|seen| seen.leads = true);
            self.watched.metrics.leader.set(1);
            tokio::select! {
                () = self.while_leading() => {}
                failed = work() => match failed {
                    // The one that took over may be this node's own next attempt, or another node's first.
                    Error::Archive(ArchiveError::Fenced { current }) => {
                        info!(current, "another node takes the backups");
                    }
                    failed => self.failed("archive", &failed).await,
                },
            }
            self.step_down();
            sleep(PAUSE).await;
        }
    }

    fn leads(&self) -> bool {
        self.wiring.ownership.fence(TenantId::PLATFORM.as_bytes()).is_ok()
    }

    /// Looks after what grows old by itself, for as long as it is this node's turn.
    async fn while_leading(&self) {
        let began = Instant::now();
        let mut ticks = interval(LOOK);
        while self.leads() {
            ticks.tick().await;
            let now = self.wiring.clock.now();
            let every = self.watched.section.drill();
            let mut age = None;
            self.watched.note(|seen| {
                seen.drill_trouble = drill_trouble(seen.drill.as_ref(), every, self.drill_command, now);
                age = seen.restorable_to.map(|end| now.since(end.time));
                let metrics = &self.watched.metrics;
                metrics.age_seconds.set(age.unwrap_or_default().as_secs_f64());
                metrics.drill_overdue.set(seen.drill_trouble.is_some().into());
            });
            // On record like a failure, so that it alerts: backups can fall behind without any step of theirs failing.
            match age {
                Some(age) if age > self.late && began.elapsed() < self.takeover => {}
                Some(age) if age > self.late => {
                    self.troubled("age", format!("the archive ends {} s ago", age.as_secs())).await;
                }
                Some(_) => self.well("age").await,
                None => {}
            }
        }
    }

    fn step_down(&self) {
        let metrics = &self.watched.metrics;
        metrics.leader.set(0);
        for gauge in [
            &metrics.age_seconds,
            &metrics.snapshot_timestamp_seconds,
            &metrics.drill_timestamp_seconds,
            &metrics.drill_rpo_seconds,
            &metrics.drill_rto_seconds,
        ] {
            gauge.set(0.0);
        }
        for gauge in
            [&metrics.snapshot_bytes, &metrics.journal_bytes, &metrics.drill_passed, &metrics.drill_overdue]
        {
            gauge.set(0);
        }
        self.watched.note(|seen| {
            seen.leads = false;
            seen.snapshot_running = false;
            // What this node can't do, the next one may; and if it is this one again, it hears of it again.
            seen.restorable_to = None;
            seen.drill_trouble = None;
            if !self.leads() {
                seen.trouble.clear();
            }
        });
    }

    /// Makes drills when they are due and `ready` says that there is something to restore.
    pub(super) async fn drills(
        &self,
        ready: impl Fn() -> bool,
        drill: impl Fn() -> BoxFuture<'static, Drilled>,
    ) -> Error {
        loop {
            match self.wiring.store.run(|tx| Box::pin(rows::last_drill(tx))).await {
                Ok(last) => self.drill_if_due(last, &ready, &drill).await,
                Err(error) => self.failed("drill", &error.into()).await,
            }
            sleep(LOOK).await;
        }
    }

    async fn drill_if_due(
        &self,
        last: Option<DrillRow>,
        ready: impl Fn() -> bool,
        drill: impl Fn() -> BoxFuture<'static, Drilled>,
    ) {
        let due = drill_due(last.as_ref(), self.watched.section.drill(), self.wiring.clock.now());
        self.watched.saw_drill(last);
        if !due || !ready() {
            return;
        }
        let drilled = drill().await;
        if !drilled.row.passed {
            self.watched.metrics.failures.with_label_values(&["drill"]).inc();
            warn!(reason = %drilled.row.reason, "the recovery drill failed");
        }
        if let Err(error) = drilled.record(&self.wiring.recorder, &self.wiring.entropy).await {
            warn!(%error, "failed to record the recovery drill; will repeat it");
        }
    }

    /// Notes a failure, and puts it on record when it is a new one.
    pub(super) async fn failed(&self, what: &'static str, error: &Error) {
        let text = chain(error);
        self.troubled(what, text).await;
    }

    pub(super) async fn troubled(&self, what: &'static str, text: String) {
        self.watched.metrics.failures.with_label_values(&[what]).inc();
        let mut new = false;
        self.watched.note(|seen| new = seen.trouble.insert(what, text.clone()).is_none());
        if new {
            warn!(what, error = %text, "backup failed; will retry");
            self.record_event(actions::BACKUP_FAILED, Outcome::Failure, &text, &[("what", what.to_owned())])
                .await;
        }
    }

    /// Notes that something works, and puts it on record if it had failed.
    pub(super) async fn well(&self, what: &'static str) {
        let mut failed = false;
        self.watched.note(|seen| failed = seen.trouble.remove(what).is_some());
        if failed {
            info!(what, "backups work again");
            self.record_event(actions::BACKUP_RECOVERED, Outcome::Success, "", &[("what", what.to_owned())])
                .await;
        }
    }

    pub(super) async fn record_event(
        &self,
        action: Action,
        outcome: Outcome,
        reason: &str,
        fields: &[(&str, String)],
    ) {
        let entropy = &self.wiring.entropy;
        let kind = EventType::SystemEvent;
        let mut event = aesp_audit::Event::new(entropy, TenantId::PLATFORM, kind, action, outcome);
        event.details.resource = "store".into();
        event.details.reason = reason.to_owned();
        event.details.fields =
            fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        if let Err(error) = self.wiring.recorder.append(vec![event]).await {
            warn!(%error, %action, "failed to record a backup event");
        }
    }
}
