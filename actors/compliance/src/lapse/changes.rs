//! Changes in the audit log that may have broken a check and mended it before an evaluation saw it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

use aesp_audit::Filter;
use aesp_proto::{
    Error, TenantId, Timestamp,
    v1::{EventType, Outcome},
};
use serde::Deserialize;

use super::{Interval, Lapse};
use crate::{Compliance, Fact};

static RULES: LazyLock<Vec<Rule>> = LazyLock::new(|| {
    let mut file: BTreeMap<String, Vec<Rule>> =
        toml::from_str(include_str!("../../data/changes.toml")).expect("a test reads the rules");
    file.remove("rules").unwrap_or_default()
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Rule {
    checks: Vec<String>,
    breaks: Vec<String>,
    mends: Vec<String>,
    resource: Option<String>,
}

/// A change of the tenant's configuration.
pub(crate) struct Change {
    pub(crate) at: Timestamp,
    pub(crate) action: String,
    pub(crate) resource: String,
    pub(crate) event_id: String,
}

impl Change {
    /// Returns what it changed: `principal:ann role:auditor` is two things.
    fn subjects(&self) -> Vec<&str> {
        let typed = Vec::from_iter(self.resource.split(' ').filter(|word| word.contains(':')));
        if typed.is_empty() { vec![self.resource.as_str()] } else { typed }
    }
}

impl Compliance {
    /// Returns the changes from `since` on that a rule names.
    pub(crate) async fn changes(&self, tenant: TenantId, since: Timestamp) -> Result<Vec<Change>, Error> {
        let actions =
            BTreeSet::from_iter(RULES.iter().flat_map(|rule| [&rule.breaks, &rule.mends]).flatten());
        let filter = Filter {
            kinds: vec![EventType::ConfigurationChange],
            outcomes: vec![Outcome::Success],
            actions: actions.into_iter().cloned().collect(),
            ..Filter::default()
        };
        let until = self.wiring.clock.now().max(since);
        let mut events = self.search(tenant, filter, since.0..until.0 + 1, usize::MAX).await?;
        // The platform's log has copies of what its operators change in tenants.
        events.retain(|event| !event.metadata.contains_key("tenant"));
        let changes = events.into_iter().map(|event| Change {
            at: Timestamp(event.timestamp_ms),
            action: event.action,
            resource: event.resource,
            event_id: event.event_id,
        });
        Ok(changes.collect())
    }
}

pub(super) fn lapses(interval: &Interval<'_>, changes: &[Change]) -> Vec<Lapse> {
    let rules = RULES.iter().filter(|rule| rule.checks.contains(&interval.check.id));
    rules.flat_map(|rule| rule.lapses(interval, changes)).collect()
}

impl Rule {
    fn lapses(&self, interval: &Interval<'_>, changes: &[Change]) -> Vec<Lapse> {
        let mut broken = BTreeMap::<&str, &Change>::new();
        let mut unseen = Vec::new();
        let mut times = BTreeSet::new();
        for change in changes {
            let is_other = self.resource.as_ref().is_some_and(|resource| *resource != change.resource);
            if is_other || change.at < interval.since {
                continue;
            }
            let subjects = change.subjects();
            if self.mends.contains(&change.action)
                && let Some(earlier) = subjects.iter().find_map(|subject| broken.get(subject))
            {
                times.extend([earlier.at, change.at]);
                // A resource may hold a person's name, so the evidence names the events.
                unseen.push(Fact::Unknown(format!(
                    "no evaluation saw the state between {} {} and {} {}",
                    earlier.action, earlier.event_id, change.action, change.event_id
                )));
            }
            if self.breaks.contains(&change.action) {
                for subject in subjects {
                    broken.entry(subject).or_insert(change);
                }
            }
        }
        let mut lapses = Vec::new();
        if let Some(first) = times.first() {
            lapses.push(interval.lapse(*first, times.last().copied(), &unseen));
        }
        // What fails now may have failed since the first of these changes.
        if let Some(first) = broken.values().map(|change| change.at).min() {
            lapses.push(interval.present(first, None));
        }
        lapses
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::Check;

    #[test]
    fn the_rules_name_checks_and_documented_actions() {
        let path = concat!(env!("AESP_REPOSITORY"), "/docs/reference/audit-events.md");
        let events = std::fs::read_to_string(path).unwrap();
        assert!(!RULES.is_empty());
        for rule in RULES.iter() {
            for id in &rule.checks {
                assert_eq!(Check::find(id).unwrap().id, *id);
            }
            for action in rule.breaks.iter().chain(&rule.mends) {
                assert!(events.contains(&format!("`{action}`")), "{action}");
            }
            if let Some(key) = rule.resource.as_ref().and_then(|resource| resource.strip_prefix("config:")) {
                aesp_tenant::Key::find(key).unwrap();
            }
        }
    }
}
