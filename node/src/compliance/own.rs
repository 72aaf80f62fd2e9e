//! What only a node knows of itself: its configuration, its binary and its components' health. It keeps a report of that in the store.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use aesp_alerts::{Alerts, Severity};
use aesp_backup::ops::Backups;
use aesp_cluster::{Cluster, NodeStatus};
use aesp_compliance::{Fact, Facts};
use aesp_node_config::{Config, KeysProvider, Tls};
use aesp_node_tls::{Material, Stamps, stamps};
use aesp_proto::{Clock, Error, Incarnation, TenantId};
use aesp_storage::{Kind, Row, Scan, Store};
use aesp_supervision::{Jobs, Schedule};
use aesp_threat::intel::Intel;
use serde::{Deserialize, Serialize};

const JOB: Schedule = Schedule::new("compliance-report", Duration::from_secs(2)).optional();
const PLATFORM: TenantId = TenantId::PLATFORM;
/// The checks that a node reports on.
const CHECKS: [&str; 10] = [
    "key-manager",
    "certificate-age",
    "certificate-revocation",
    "fips-module",
    "witnesses",
    "log-anchors",
    "audit-sinks",
    "alert-receivers",
    "threat-feeds",
    "backup-age",
];

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Report {
    checks: BTreeMap<String, Vec<Note>>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Note {
    /// None if the node can't tell.
    works: Option<bool>,
    how: String,
}

impl Row for Report {
    const KIND: Kind = Kind::COMPLIANCE_NODE;
    type Key = Incarnation;
}

impl Report {
    fn add(&mut self, check: &str, works: Option<bool>, how: &str) {
        self.checks.entry(check.to_owned()).or_default().push(Note { works, how: how.to_owned() });
    }

    /// Notes a failure unless `holds`.
    fn require(&mut self, check: &str, holds: bool, otherwise: &str) {
        if !holds {
            self.add(check, Some(false), otherwise);
        }
    }

    fn facts(&self, check: &str, node: &str) -> Vec<Fact> {
        let fact = |note: &Note| match note.works {
            Some(works) => Fact::Is(works, format!("{node}: {}", note.how)),
            None => Fact::Unknown(format!("{node}: {}", note.how)),
        };
        self.checks.get(check).into_iter().flatten().map(fact).collect()
    }

    /// Returns what holds until the node restarts.
    fn of_config(config: &Config) -> Self {
        let mut report = Self::default();
        let is_managed = config.keys.provider != KeysProvider::File;
        let holder = if is_managed { config.keys.provider.name() } else { "the key is a file" };
        report.add("key-manager", Some(is_managed), holder);
        let is_fips = aws_lc_rs::try_fips_mode().is_ok();
        let module = if is_fips { "the module is active" } else { "the binary has no FIPS module" };
        report.add("fips-module", Some(is_fips), module);
        if config.tls.crls.is_empty() && config.pki.crls.is_empty() {
            report.require("certificate-revocation", config.pki.ocsp_seconds > 0, "no CRL and no OCSP");
            report.add("certificate-revocation", None, "OCSP checks only certificates that name a responder");
        }
        let audit = &config.audit;
        report.require("witnesses", audit.witness_quorum > 0, "audit.witness_quorum is 0");
        let has_target = audit.anchor.as_ref().is_some_and(|anchor| !anchor.target.is_empty());
        report.require("log-anchors", has_target, "no target is set");
        let has_sink = audit.sinks.iter().any(aesp_sinks::Config::takes_everything);
        report.require("audit-sinks", has_sink, "no sink gets the whole log");
        let alerts = &config.alerts;
        let mut default = alerts.receivers.iter().filter(|one| alerts.default.contains(&one.name));
        let takes_high = default.any(|one| one.min_severity <= Severity::High);
        report.require("alert-receivers", takes_high, "no default receiver gets alerts of high severity");
        report.require("threat-feeds", !config.threat.feeds.is_empty(), "no feed is configured");
        report
    }
}

/// The components whose health a node reports.
pub(crate) struct Handles {
    pub(crate) store: Store,
    pub(crate) cluster: Cluster,
    pub(crate) alerts: Alerts,
    pub(crate) intel: Intel,
    pub(crate) backups: Backups,
    pub(crate) clock: Arc<dyn Clock>,
}

pub(crate) struct OwnNode {
    handles: Handles,
    configured: Report,
    tls: Tls,
    /// The TLS files as they were last read, and whether they could be loaded.
    loaded: Mutex<(Stamps, bool)>,
    stored: tokio::sync::Mutex<Option<Report>>,
}

impl OwnNode {
    /// Starts the job that stores the report, if the node can have peers.
    pub(crate) fn start(config: &Config, handles: Handles, jobs: &Jobs) -> Arc<Self> {
        let node = Arc::new(Self {
            handles,
            configured: Report::of_config(config),
            tls: config.tls.clone(),
            loaded: Mutex::default(),
            stored: tokio::sync::Mutex::default(),
        });
        if config.cluster.is_some() {
            jobs.every(JOB, Arc::clone(&node), |node| async move { node.store_report().await });
        }
        node
    }

    fn report(&self) -> Report {
        let Handles { store, alerts, intel, backups, .. } = &self.handles;
        let mut report = self.configured.clone();
        report.require("key-manager", store.key_health().trouble.is_none(), "the key provider can't be used");
        let is_loaded = self.can_load_tls();
        for check in ["certificate-age", "certificate-revocation"] {
            report.require(check, is_loaded, "the TLS files can't be loaded, so earlier ones are in use");
        }
        report.require("alert-receivers", alerts.health().is_ok(), "a receiver did not take its last alert");
        for feed in intel.status() {
            let name = &feed.name;
            match (&feed.error, feed.updated) {
                (Some(error), _) => {
                    report.add("threat-feeds", Some(false), &format!("{name} fails: {error}"))
                }
                (None, None) => report.add("threat-feeds", None, &format!("{name} has not been read yet")),
                (None, Some(_)) => {
                    let how = format!("{name} has {} indicators", feed.indicators);
                    report.add("threat-feeds", Some(feed.indicators > 0), &how);
                }
            }
        }
        match backups.watched() {
            Ok(watched) => {
                for why in watched.seen.borrow().trouble.values() {
                    report.add("backup-age", Some(false), &format!("backups fail: {why}"));
                }
            }
            Err(_) => report.add("backup-age", Some(false), super::backups::UNCONFIGURED),
        }
        report
    }

    /// The listeners keep what they have when new files are unusable, while `aesp pki status` describes the files.
    fn can_load_tls(&self) -> bool {
        let present = stamps(&self.tls);
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        if loaded.0 != present {
            *loaded = (present, Material::load(&self.tls, &self.handles.clock).is_ok());
        }
        loaded.1
    }

    /// Stores the report if it has changed, and removes those of earlier nodes that have gone.
    async fn store_report(&self) -> Result<(), Error> {
        let report = self.report();
        let mut stored = self.stored.lock().await;
        if stored.as_ref() == Some(&report) {
            return Ok(());
        }
        let own = self.handles.cluster.own();
        let living = &self.handles.cluster.living();
        let new = &report;
        let written = self.handles.store.run_borrowing(|tx| {
            Box::pin(async move {
                for (node, _) in tx.scan::<Report>(PLATFORM, Scan::default()).await? {
                    if node < own && !living.contains(&node) {
                        tx.delete::<Report>(PLATFORM, &node).await?;
                    }
                }
                tx.put(PLATFORM, &own, new).await
            })
        });
        written.await?;
        *stored = Some(report);
        Ok(())
    }

    /// Returns the facts of these nodes: this one's as they are now, and the others' as they have reported them.
    pub(super) async fn of_all(&self, nodes: &[NodeStatus]) -> Result<Facts, Error> {
        let mut facts = Facts::new();
        for node in nodes {
            let key = node.incarnation;
            let report = if key == self.handles.cluster.own() {
                Some(self.report())
            } else {
                let store = &self.handles.store;
                store.run(move |tx| Box::pin(async move { tx.get::<Report>(PLATFORM, &key).await })).await?
            };
            for check in CHECKS {
                let more = match &report {
                    Some(report) => report.facts(check, &node.name),
                    None => vec![Fact::Unknown(format!("{}: has not reported its state", node.name))],
                };
                facts.entry(check).or_default().extend(more);
            }
        }
        Ok(facts)
    }
}
