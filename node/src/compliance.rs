//! The facts of the platform's checks, as this node sees them.

use std::collections::BTreeSet;

use aesp_audit::{Filter, Query};
use aesp_backup::ops::WAL_ARCHIVE;
use aesp_compliance::{
    Fact::{self, Is, Measures},
    Facts,
};
use aesp_node_api::services::Backup;
use aesp_node_config::Config;
use aesp_proto::{
    Error, TenantId, Timestamp, actions, chain,
    v1::{BackupStatus, Outcome},
};
use aesp_storage::Store;
use aesp_transparency::LogKeys;
use async_trait::async_trait;

/// A certificate with less time left, and less than a tenth of its life, is about to expire.
const ENDING_MS: i64 = 14 * 86_400_000;

pub(crate) struct Platform {
    pub(crate) configured: Facts,
    pub(crate) store: Store,
    pub(crate) index: aesp_search::Index,
    pub(crate) cluster: aesp_cluster::Cluster,
    pub(crate) backup: Option<Backup>,
    pub(crate) sinks: aesp_sinks::Sinks,
    pub(crate) witnessing: aesp_witness::Witnessing,
    pub(crate) intel: aesp_threat::intel::Intel,
}

/// Returns the facts that hold until the node restarts.
pub(crate) fn configured(config: &Config) -> Facts {
    let fact = |is_right: bool, right: &str, wrong: &str| {
        vec![Is(is_right, format!("{}: {}", config.node.name, if is_right { right } else { wrong }))]
    };
    let provider = config.keys.provider.name();
    let revokes = !config.tls.crls.is_empty() || !config.pki.crls.is_empty() || config.pki.ocsp_seconds > 0;
    let anchors = config.audit.anchor.as_ref().is_some_and(|anchor| !anchor.target.is_empty());
    let is_fips = aws_lc_rs::try_fips_mode().is_ok();
    Facts::from([
        ("key-manager", fact(provider != "file", provider, "the key is a file")),
        ("certificate-revocation", fact(revokes, "revocation is checked", "no CRL and no OCSP")),
        ("log-anchors", fact(anchors, "a target is set", "no target")),
        (
            "alert-receivers",
            fact(!config.alerts.default.is_empty(), &config.alerts.default.join(", "), "no default receiver"),
        ),
        ("fips-module", fact(is_fips, "the module is active", "the binary has no FIPS module")),
    ])
}

fn or_fails(mut facts: Vec<Fact>, none: &str) -> Vec<Fact> {
    if facts.is_empty() {
        facts.push(Is(false, none.into()));
    }
    facts
}

fn at(ms: i64) -> Option<Timestamp> {
    (ms > 0).then_some(Timestamp(ms))
}

/// Of PostgreSQL's backups the Host sees only the WAL archive. Without one, a drill is the only evidence.
fn restorable(status: &BackupStatus, now: Timestamp) -> Fact {
    if status.target != WAL_ARCHIVE || status.restorable_to_ms > 0 {
        return Fact::age("newest restorable moment", at(status.restorable_to_ms), now);
    }
    match &status.last_drill {
        Some(drill) if drill.passed => {
            let restored = drill.at_ms.saturating_sub_unsigned(drill.rpo_ms);
            Fact::age("moment that the last drill restored", at(restored), now)
        }
        _ => Is(false, "PostgreSQL reports no archived WAL, and no drill has passed".into()),
    }
}

impl Platform {
    async fn keys(&self, now: Timestamp) -> Result<Facts, Error> {
        let read = self.store.run(move |tx| {
            Box::pin(async move {
                let created = aesp_tenant::get(tx, TenantId::PLATFORM).await?.created_at;
                Ok::<_, Error>((created, LogKeys::since(tx).await?.pop(), aesp_pki::reports(tx, now).await?))
            })
        });
        let (created, log_key, nodes) = read.await?;
        let filter = Filter {
            actions: vec![actions::KEY_ROTATE.into()],
            resources: vec!["master-key".into()],
            external: Some(false),
            ..Filter::default()
        };
        // A rotation is recorded before it is tried, so one that failed is followed by its failure.
        let mut query = Query { filter, limit: 1_000, ..Query::new(TenantId::PLATFORM) };
        let mut events = Vec::new();
        loop {
            let page = self.index.search(&query).await?.page;
            events.extend(page.events);
            if page.next_cursor.is_empty() {
                break;
            }
            query.cursor = page.next_cursor;
        }
        let failed = |decision: &str| {
            events.iter().any(|one| one.decision_id == decision && one.outcome() != Outcome::Success)
        };
        let rotated = events
            .iter()
            .rfind(|one| !failed(&one.decision_id))
            .map_or(created, |one| Timestamp(one.timestamp_ms));

        // A node that is alone lists no nodes.
        let mut serving =
            BTreeSet::from_iter(self.cluster.nodes().borrow().iter().map(|peer| peer.incarnation.0));
        serving.insert(self.cluster.own().0);
        let mut certificates = Vec::new();
        for incarnation in &serving {
            let Some(node) = nodes.iter().find(|node| node.incarnation == *incarnation) else {
                certificates
                    .push(Is(false, format!("node {incarnation}: has not reported its certificates")));
                continue;
            };
            for one in node.certificates.iter().filter(|one| one.purpose == "node") {
                let name = format!("{}, serial {}", node.node, one.serial);
                let life = one.not_after_ms - one.not_before_ms;
                certificates.push(if one.not_after_ms - now.0 < ENDING_MS.min(life / 10) {
                    Is(false, format!("{name}: about to expire, or expired"))
                } else {
                    Fact::age(name, Some(Timestamp(one.not_before_ms)), now)
                });
            }
        }
        Ok(Facts::from([
            ("master-key-age", vec![Fact::age("master key", Some(rotated), now)]),
            ("log-key-age", vec![Fact::age("log key", log_key, now)]),
            ("certificate-age", certificates),
            ("redundancy", vec![Measures("nodes".into(), serving.len() as u64)]),
        ]))
    }

    async fn backups(&self, now: Timestamp) -> Facts {
        let failing = |why: String| (Is(false, why.clone()), Is(false, why));
        let (backup, drill) = match &self.backup {
            None => failing("no backup is configured".into()),
            Some(backup) => match backup.status().await {
                Err(error) => failing(chain(&error)),
                Ok(status) => (
                    restorable(&status, now),
                    match status.last_drill {
                        Some(drill) if !drill.passed => {
                            Is(false, format!("the last drill failed: {}", drill.reason))
                        }
                        drill => Fact::age("last drill", drill.and_then(|drill| at(drill.at_ms)), now),
                    },
                ),
            },
        };
        Facts::from([("backup-age", vec![backup]), ("restore-drill", vec![drill])])
    }

    /// Reads how the services outside are doing.
    async fn outside(&self) -> Result<Facts, Error> {
        let mut sinks = Vec::new();
        for config in self.sinks.configs() {
            let (_, reports) = self.sinks.reports(&config.name).await?;
            sinks.push(match reports.iter().find(|(_, report)| !report.why.is_empty()) {
                Some((_, report)) => Is(false, format!("{}: {}", config.name, report.why)),
                None => Measures(
                    config.name.clone(),
                    reports.iter().map(|(_, report)| report.lag_ms).max().unwrap_or_default(),
                ),
            });
        }
        let (rows, _) = self.witnessing.known().await?;
        let (configs, quorum) = self.witnessing.configured();
        let cosigning = rows.iter().filter(|row| row.size > 0 && row.trouble.is_empty()).count();
        let is_quorate =
            quorum > 0 && cosigning >= quorum && rows.iter().all(|row| row.contradiction.is_none());
        let witnesses =
            Is(is_quorate, format!("{cosigning} of {} cosign; the quorum is {quorum}", configs.len()));
        let feeds = self.intel.status().into_iter().map(|feed| match (feed.error, feed.updated) {
            (None, Some(_)) => Is(true, format!("{}: {} indicators", feed.name, feed.indicators)),
            _ => Is(false, format!("{}: not read", feed.name)),
        });
        Ok(Facts::from([
            ("audit-sinks", or_fails(sinks, "no sink")),
            ("witnesses", vec![witnesses]),
            ("threat-feeds", or_fails(feeds.collect(), "no feed")),
        ]))
    }
}

#[async_trait]
impl aesp_compliance::Platform for Platform {
    async fn facts(&self, now: Timestamp, _since: Timestamp) -> Result<Facts, Error> {
        let mut facts = self.configured.clone();
        facts.extend(Box::pin(self.keys(now)).await?);
        facts.extend(Box::pin(self.backups(now)).await);
        facts.extend(Box::pin(self.outside()).await?);
        Ok(facts)
    }
}
