//! What only a node knows of itself: its configuration, its binary and its components' health. It keeps a report of that in the store.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_alerts::Severity;
use aesp_cluster::NodeStatus;
use aesp_proto::{Error, Incarnation, TenantId};
use aesp_storage::{Kind, Row, Scan};
use aesp_supervision::{Jobs, Schedule};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use super::{Platform, backups::UNCONFIGURED};
use crate::{Fact, Facts, Wiring};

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
}

/// The job that stores this node's report.
struct Reporter {
    wiring: Arc<Wiring>,
    stored: Mutex<Option<Report>>,
}

/// Starts that job, if the node can have peers.
pub(crate) fn start_reporting(wiring: &Arc<Wiring>, jobs: &Jobs) {
    if wiring.platform.setup.is_clustered {
        let reporter = Arc::new(Reporter { wiring: Arc::clone(wiring), stored: Mutex::default() });
        jobs.every(JOB, reporter, |reporter| async move { reporter.store_report().await });
    }
}

impl Reporter {
    /// Stores the report if it has changed, and removes those of earlier nodes that have gone.
    async fn store_report(&self) -> Result<(), Error> {
        let platform = &self.wiring.platform;
        let report = platform.report();
        let mut stored = self.stored.lock().await;
        if stored.as_ref() == Some(&report) {
            return Ok(());
        }
        let own = platform.cluster.own();
        let living = &platform.cluster.living();
        let new = &report;
        let written = platform.store.run_borrowing(|tx| {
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
}

impl Platform {
    /// Returns this node's report. It has no ages or counters, so that it changes only with the node's state.
    fn report(&self) -> Report {
        let mut report = self.configured();
        let has_keys = self.store.key_health().trouble.is_none();
        report.require("key-manager", has_keys, "the key provider can't be used");
        let is_loaded = self.node.can_load_tls();
        for check in ["certificate-age", "certificate-revocation"] {
            report.require(check, is_loaded, "the TLS files can't be loaded, so earlier ones are in use");
        }
        let is_delivering = self.alerts.health().is_ok();
        report.require("alert-receivers", is_delivering, "a receiver did not take its last alert");
        let feeds = self.intel.status();
        report.require("threat-feeds", !feeds.is_empty(), "no feed is configured");
        for feed in feeds {
            let name = &feed.name;
            match (&feed.error, feed.updated) {
                (Some(error), _) => {
                    report.add("threat-feeds", Some(false), &format!("{name} fails: {error}"));
                }
                (None, None) => report.add("threat-feeds", None, &format!("{name} has not been read yet")),
                (None, Some(_)) => {
                    let how = format!("{name} has {} indicators", feed.indicators);
                    report.add("threat-feeds", Some(feed.indicators > 0), &how);
                }
            }
        }
        match self.backups.watched() {
            Ok(watched) => {
                for part in watched.seen.borrow().trouble.keys() {
                    report.add("backup-age", Some(false), &format!("backups fail ({part})"));
                }
            }
            Err(_) => report.add("backup-age", Some(false), UNCONFIGURED),
        }
        report
    }

    /// Returns the part of the report that holds until the node restarts.
    fn configured(&self) -> Report {
        let setup = &self.setup;
        let mut report = Report::default();
        let holder = setup.key_manager.unwrap_or("the key is a file");
        report.add("key-manager", Some(setup.key_manager.is_some()), holder);
        let module = if setup.is_fips { "the module is active" } else { "the binary has no FIPS module" };
        report.add("fips-module", Some(setup.is_fips), module);
        if !setup.has_crls {
            report.require("certificate-revocation", setup.has_ocsp, "no CRL and no OCSP");
            report.add("certificate-revocation", None, "OCSP checks only certificates that name a responder");
        }
        let (_, quorum) = self.witnessing.configured();
        report.require("witnesses", quorum > 0, "audit.witness_quorum is 0");
        report.require("log-anchors", setup.anchor_every.is_some(), "no target is set");
        let has_sink = self.sinks.configs().into_iter().any(aesp_sinks::Config::takes_everything);
        report.require("audit-sinks", has_sink, "no sink gets the whole log");
        let takes_high = setup.default_receivers.iter().any(|one| one.min_severity <= Severity::High);
        report.require("alert-receivers", takes_high, "no default receiver gets alerts of high severity");
        report
    }

    /// Returns the facts of these nodes: this one's as they are now, and the others' as they have reported them.
    pub(super) async fn reported(&self, nodes: &[NodeStatus]) -> Result<Facts, Error> {
        let mut facts = Facts::new();
        for node in nodes {
            let key = node.incarnation;
            let report = if key == self.cluster.own() {
                Some(self.report())
            } else {
                let store = &self.store;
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
