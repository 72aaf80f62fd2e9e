//! What only a node knows of itself: its configuration, its binary and its components' health. It keeps a report of that in the store.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_alerts::Severity;
use aesp_cluster::NodeStatus;
use aesp_proto::{Error, Incarnation, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Scan};
use aesp_supervision::{Jobs, Schedule};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use super::Platform;
use crate::{Fact, Facts, Wiring, check::DIFFERENT};

const JOB: Schedule = Schedule::new("compliance-report", Duration::from_secs(2)).optional();
const PLATFORM: TenantId = TenantId::PLATFORM;
/// How long the report of a node that has gone is kept for the next evaluations.
const KEPT: Duration = Duration::from_secs(86_400);
const UNCONFIGURED: &str = "no backup is configured";
/// The checks that a node reports on.
const CHECKS: [&str; 11] = [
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
    "restore-drill",
];

/// Returns whether a check is of what works only while a node runs. That is all that nodes report on, apart from their binary and past drills.
pub(crate) fn needs_a_node(check: &str) -> bool {
    CHECKS.contains(&check) && !matches!(check, "fips-module" | "restore-drill")
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Report {
    checks: BTreeMap<String, Vec<Note>>,
    /// The notes that follow from its configuration alone.
    configured: BTreeMap<String, Vec<Note>>,
    /// The settings that checks read from the evaluating node. Empty in the reports of earlier releases.
    defaults: BTreeMap<String, String>,
    stored_at: Timestamp,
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

    /// Returns the failures of its configuration, and an unknown for each check whose settings were others than these, or aren't known.
    fn compared_with(&self, defaults: &BTreeMap<String, String>) -> Facts {
        let configured = Self { checks: self.configured.clone(), ..Self::default() };
        let mut all = Facts::new();
        for check in crate::check::CHECKS.iter() {
            let id = check.id.as_str();
            let mut facts = configured.facts(id, "a node that has gone");
            let is_unreported = self.defaults.is_empty() && CHECKS.contains(&id);
            if is_unreported || self.defaults.get(id) != defaults.get(id) {
                facts.push(Fact::Unknown("a node that has gone had other or unknown settings".into()));
            }
            if !facts.is_empty() {
                all.insert(id, facts);
            }
        }
        all
    }

    /// Returns an unknown for each check for which it has reported other settings than these.
    fn differences(&self, defaults: &BTreeMap<String, String>) -> Facts {
        let mut facts = Facts::new();
        for check in crate::check::CHECKS.iter() {
            let id = check.id.as_str();
            if self.defaults.get(id).is_some_and(|reported| defaults.get(id) != Some(reported)) {
                facts.insert(id, vec![Fact::Unknown(DIFFERENT.into())]);
            }
        }
        facts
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

/// Starts that job.
pub(crate) fn start_reporting(wiring: &Arc<Wiring>, jobs: &Jobs) {
    let reporter = Arc::new(Reporter { wiring: Arc::clone(wiring), stored: Mutex::default() });
    jobs.every(JOB, reporter, |reporter| async move { reporter.store_report().await });
}

/// Returns those settings of this node, for each check that reads them.
fn defaults(wiring: &Wiring) -> BTreeMap<String, String> {
    let limits = &wiring.retention;
    let retention = format!("{:?}", [1, limits.default_days, 0].map(|days| limits.bound(days)));
    let describe = |receivers: &[aesp_alerts::Receiver]| {
        let each =
            receivers.iter().map(|one| format!("{} {} {:?}", one.name, one.min_severity.name(), one.tenants));
        Vec::from_iter(each).join(", ")
    };
    let default_receivers = describe(&wiring.platform.setup.default_receivers);
    let receivers = format!("{}; {default_receivers}", describe(&wiring.receivers));
    let sinks = Vec::from_iter(wiring.platform.sinks.configs().into_iter().map(|sink| sink.name.clone()));
    let all = [
        ("token-lifetime", wiring.token_lifetime.as_secs().to_string()),
        ("audit-retention", retention.clone()),
        ("audit-retention-bounded", retention),
        ("alerts-routed", receivers),
        ("alert-receivers", default_receivers),
        ("audit-sinks", sinks.join(", ")),
    ];
    all.into_iter().map(|(check, value)| (check.to_owned(), value)).collect()
}

/// Returns what the configuration of a node that has gone means for the checks. Tenants see some of it, so it names no node.
pub(crate) async fn facts_of_departed(wiring: &Wiring, node: Incarnation) -> Result<Facts, Error> {
    let read = wiring.store.run(move |tx| Box::pin(async move { tx.get::<Report>(PLATFORM, &node).await }));
    Ok(read.await?.unwrap_or_default().compared_with(&defaults(wiring)))
}

/// Returns the checks that this node's settings can't answer, because another node that runs has others.
pub(crate) async fn facts_of_others(wiring: &Wiring) -> Result<Facts, Error> {
    let cluster = &wiring.platform.cluster;
    let mut others = cluster.living();
    others.remove(&cluster.own());
    let mut facts = Facts::new();
    for node in others {
        let read =
            wiring.store.run(move |tx| Box::pin(async move { tx.get::<Report>(PLATFORM, &node).await }));
        let report = read.await?.unwrap_or_default();
        facts.extend(report.differences(&defaults(wiring)));
    }
    Ok(facts)
}

impl Reporter {
    /// Stores the report if it has changed, and removes those of earlier nodes that have long gone.
    async fn store_report(&self) -> Result<(), Error> {
        let platform = &self.wiring.platform;
        let report = Report { defaults: defaults(&self.wiring), ..platform.report() };
        let mut stored = self.stored.lock().await;
        if stored.as_ref() == Some(&report) {
            return Ok(());
        }
        let own = platform.cluster.own();
        let living = &platform.cluster.living();
        let now = self.wiring.clock.now();
        let new = &Report { stored_at: now, ..report.clone() };
        let written = platform.store.run_borrowing(|tx| {
            Box::pin(async move {
                for (node, old) in tx.scan::<Report>(PLATFORM, Scan::default()).await? {
                    if node < own && !living.contains(&node) && now.since(old.stored_at) > KEPT {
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
        report.configured = report.checks.clone();
        let has_keys = self.store.key_health().trouble.is_none();
        report.require("key-manager", has_keys, "the key provider can't be used");
        let is_loaded = self.node.can_load_tls();
        for check in ["certificate-age", "certificate-revocation"] {
            report.require(check, is_loaded, "the TLS files can't be loaded, so earlier ones are in use");
        }
        let is_delivering = self.alerts.health().is_ok();
        report.require("alert-receivers", is_delivering, "a receiver did not take its last alert");
        for feed in self.intel.status() {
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
        if let Ok(watched) = self.backups.watched() {
            for part in watched.seen.borrow().trouble.keys() {
                report.add("backup-age", Some(false), &format!("backups fail ({part})"));
            }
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
        report.require("threat-feeds", !self.intel.status().is_empty(), "no feed is configured");
        for check in ["backup-age", "restore-drill"] {
            report.require(check, self.backups.watched().is_ok(), UNCONFIGURED);
        }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_has_gone_is_harmless_only_if_it_reported_the_same_working_configuration() {
        let lifetime = |seconds: &str| BTreeMap::from([("token-lifetime".to_owned(), seconds.to_owned())]);
        let mut report = Report { defaults: lifetime("900"), ..Report::default() };
        assert!(report.compared_with(&lifetime("900")).is_empty());
        assert!(matches!(report.compared_with(&lifetime("600"))["token-lifetime"][..], [Fact::Unknown(_)]));

        report.require("backup-age", false, UNCONFIGURED);
        report.configured = report.checks.clone();
        assert!(matches!(report.compared_with(&lifetime("900"))["backup-age"][..], [Fact::Is(false, _)]));

        let older: Report = serde_json::from_str(r#"{"checks":{}}"#).unwrap();
        assert!(matches!(older.compared_with(&lifetime("900"))["log-anchors"][..], [Fact::Unknown(_)]));
    }

    #[test]
    fn a_running_node_with_another_setting_leaves_its_check_unknown() {
        let lifetime = |seconds: &str| BTreeMap::from([("token-lifetime".to_owned(), seconds.to_owned())]);
        let report = Report { defaults: lifetime("3600"), ..Report::default() };
        assert!(report.differences(&lifetime("3600")).is_empty());
        let unknown = Facts::from([("token-lifetime", vec![Fact::Unknown(DIFFERENT.into())])]);
        assert_eq!(report.differences(&lifetime("600")), unknown);
        assert!(Report::default().differences(&lifetime("600")).is_empty());
    }
}
