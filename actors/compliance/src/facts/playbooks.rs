//! Whether playbooks can act on the threat alerts that name a principal, and whether they did.

use std::time::Duration;

use aesp_alerts::{RuleForm, Severity};
use aesp_audit::{Filter, incidents::THREAT_LABEL, words};
use aesp_proto::{Error, actions, v1::Outcome};
use aesp_threat::Action;

use super::{Reader, or_else, threats::selects};
use crate::{
    Fact::{self, Is},
    events,
};

/// How long a playbook's webhook may wait. It is tried every 30 seconds.
const UNDELIVERED: Duration = Duration::from_secs(300);

/// Playbooks don't act on a principal for a failed login, because anybody can cause one.
fn needs_playbook(rule: &RuleForm) -> bool {
    let is_about_logins =
        ["authentication.login", "authentication.refresh"].iter().any(|one| selects(&rule.events, one));
    rule.labels.contains_key(THREAT_LABEL)
        && rule.severity.is_some_and(|severity| severity >= Severity::High)
        && rule.group_by.iter().any(|name| name == "principal")
        && !is_about_logins
}

impl Reader<'_> {
    pub(super) async fn playbooks(&self, rules: &[RuleForm]) -> Result<Vec<Fact>, Error> {
        let covered = rules.iter().filter(|rule| needs_playbook(rule)).map(|rule| self.playbook_for(rule));
        let mut facts = or_else(covered, false, "no alert rule is on for a severe threat");
        let uptime = self.wiring.platform.uptime(self.now);
        for measure in self.view.threats.measures(self.now) {
            if measure.action == Action::Webhook && self.now.since(measure.at) > UNDELIVERED {
                let what = format!("not delivered: webhook {} ({})", measure.target, measure.id);
                facts.push(uptime.overdue(UNDELIVERED, what));
            }
        }
        let log = self.log();
        let skipped = events(&actions::INCIDENT_CONTAIN, Outcome::Failure);
        facts.extend(log.lapses(&Filter { words: words("max_per_hour"), ..skipped }).await?);
        let ended = events(&actions::INCIDENT_UNDO, Outcome::Success);
        facts.extend(log.lapses(&Filter { words: words("not delivered webhook"), ..ended }).await?);
        Ok(facts)
    }

    fn playbook_for(&self, rule: &RuleForm) -> Fact {
        let tenant = self.view.tenant.id();
        let receivers = &self.wiring.receivers;
        let is_webhook =
            |name: &str| receivers.iter().any(|one| one.name == name && one.is_webhook_of(tenant));
        let settings = self.view.tenant.config().threat();
        match settings.acting_playbook(&rule.alert_labels(), rule.severity.unwrap_or_default(), is_webhook) {
            Some(playbook) => Is(true, format!("{}: playbook {playbook}", rule.name)),
            None => Is(false, format!("{}: no playbook acts on it", rule.name)),
        }
    }
}
