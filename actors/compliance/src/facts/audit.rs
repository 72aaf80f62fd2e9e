//! What the audit log keeps, and for how long.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use aesp_audit::{RetentionPolicy, STANDARD_CLASS};
use aesp_proto::{Error, Timestamp};
use aesp_retention::{Limits, Partition};
use aesp_storage::AuditKeyName;
use aesp_tenant::Capture;

use super::{PAGE, Reader};
use crate::{
    Fact::{self, Is, Measures},
    Facts,
    check::{DAY_MS, NEVER, millis},
    uptime::Uptime,
};

/// How long a node that has started may need to erase what has become due.
const FIRST_ERASURE: Duration = Duration::from_secs(600);

impl Reader<'_> {
    pub(super) async fn audit_log(&self) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let limits = self.wiring.retention;
        let now = self.now;
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                let policy = aesp_retention::policy(tx, tenant).await?;
                let partitions = aesp_retention::partitions(tx, tenant, &limits, now).await?;
                Ok::<_, Error>((policy, partitions))
            })
        });
        let (policy, partitions) = read.await?;
        let mut long_enough = periods(&policy, &partitions, &limits);
        let mut bounded = long_enough.clone();
        bounded.extend(oldest_readable(&partitions, now, self.wiring.platform.uptime(now)));
        long_enough.extend(maximum(&limits));
        if let Some(end) = self.newest_erased().await? {
            long_enough.push(Measures("age of the newest erased events".into(), whole_days(end, now)));
        }
        Ok(Facts::from([
            ("audit-content", self.captured_content()),
            ("audit-retention", long_enough),
            ("audit-retention-bounded", bounded),
        ]))
    }

    fn captured_content(&self) -> Vec<Fact> {
        let config = self.view.tenant.config();
        let tools = self.view.catalog.defaults().map(|tool| tool.contract().name());
        let tools = BTreeMap::from_iter(tools.map(|tool| (tool, config.capture(tool))));
        captures(config.capture(""), &tools)
    }

    /// Returns when the period of the newest events ends that a retention rule has erased.
    async fn newest_erased(&self) -> Result<Option<Timestamp>, Error> {
        let tenant = self.view.tenant.id();
        let mut newest = None;
        let mut after = None;
        loop {
            let read = self.wiring.store.run(move |tx| {
                Box::pin(async move {
                    Ok::<_, Error>(aesp_retention::destructions(tx, tenant, after, PAGE).await?)
                })
            });
            let page = read.await?;
            for destruction in &page {
                // The keys of subjects follow those of partitions.
                let AuditKeyName::Partition(partition) = destruction.key else { return Ok(newest) };
                newest = newest.max(Some(partition.period.end()));
            }
            if page.len() < PAGE {
                return Ok(newest);
            }
            after = page.last().map(|destruction| destruction.key);
        }
    }
}

/// Judges what is captured, and names the tools that differ from the default.
fn captures(default: Capture, tools: &BTreeMap<&str, Capture>) -> Vec<Fact> {
    if !tools.is_empty() && tools.values().all(|capture| *capture == Capture::Content) {
        return vec![Is(false, "the content of every tool's calls is captured".into())];
    }
    let is_right = default != Capture::Content;
    let mut facts = vec![Is(is_right, format!("capture by default: {default:?}"))];
    for (tool, capture) in tools {
        if *capture != default {
            // Lines are sorted and the first are shown, so content comes before the other kinds.
            facts.push(Is(is_right, format!("capture of {capture:?}: {tool}")));
        }
    }
    facts
}

/// Keys are destroyed some minutes after they are due, which a rule that just meets its limit must not fail by.
fn whole_days(end: Timestamp, now: Timestamp) -> u64 {
    millis(now.since(end)) / DAY_MS * DAY_MS
}

/// Measures how long each class is kept. One that no rule names any more keeps its days for the events that it has.
fn periods(policy: &RetentionPolicy, partitions: &[Partition], limits: &Limits) -> Vec<Fact> {
    let mut classes = BTreeSet::from([STANDARD_CLASS]);
    classes.extend(policy.rules.iter().map(|rule| rule.class));
    classes.extend(partitions.iter().map(|one| one.partition.period.class));
    let measure = |class: u16| {
        let (days, name) = policy.kept(class, limits.default_days);
        let kept = limits.bound(days).map_or(NEVER, |days| u64::from(days) * DAY_MS);
        if class == STANDARD_CLASS {
            Measures("erasure of standard events".into(), kept)
        } else {
            Measures(format!("erasure of the class {name}"), kept)
        }
    };
    classes.into_iter().map(measure).collect()
}

/// No class is kept longer, so this changes no status. It is evidence where the tenant can't meet a limit by itself.
fn maximum(limits: &Limits) -> Option<Fact> {
    let days = limits.bound(0)?;
    Some(Measures("the platform's maximum".into(), u64::from(days) * DAY_MS))
}

/// Measures what is really left: a legal hold, or a job that fails, keeps events beyond their days.
fn oldest_readable(partitions: &[Partition], now: Timestamp, uptime: Uptime) -> Option<Fact> {
    let oldest = partitions.iter().min_by_key(|one| one.partition.period.end())?;
    let is_catching_up = oldest.held_by.is_none() && !uptime.exceeds(FIRST_ERASURE);
    // An erasure that became due while no node ran isn't late yet.
    let due = oldest.until.filter(|due| is_catching_up && uptime.misses_part_of(now.since(*due)));
    let age = whole_days(oldest.partition.period.end(), due.unwrap_or(now));
    let name = match oldest.held_by {
        Some(hold) => format!("age of the events under the legal hold {hold}"),
        None => "age of the oldest readable events".to_owned(),
    };
    (age > 0).then_some(Measures(name, age))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_evidence_names_the_tools_whose_capture_differs() {
        let tools = BTreeMap::from([("clock", Capture::Summary), ("customer", Capture::Content)]);
        let lines = ["capture by default: Summary", "capture of Content: customer"];
        assert_eq!(captures(Capture::Summary, &tools), lines.map(|line| Is(true, line.into())));
    }

    #[test]
    fn the_remedy_names_the_platforms_maximum_only_where_that_is_too_low() {
        let check = crate::check::Check::find("audit-retention").unwrap();
        let mut facts = vec![Measures("erasure of standard events".into(), 30 * DAY_MS)];
        facts.extend(maximum(&Limits { maximum_days: 400, ..Limits::default() }));
        let names_it = |days: u64| {
            let limit = days * DAY_MS;
            let identity = aesp_identity::Snapshot::empty(aesp_proto::TenantId::PLATFORM);
            let evidence =
                crate::finding::Finding::of(check, &facts, limit).evidence(check, limit, &identity);
            check.remedy_for(&evidence, limit).contains("audit.retention.maximum_days")
        };
        assert_eq!([365, 400, 2_192].map(names_it), [false, false, true]);
        assert!(maximum(&Limits::default()).is_none());
    }
}
