//! Whether the alerts that controls rest on would be sent to a receiver. No I/O.

use aesp_alerts::{Receiver, RuleForm, Severity, Silence};
use aesp_proto::{TenantId, actions};

use super::{silences::silenced, threats::selects, tuning::weakened};
use crate::{
    Fact::{self, Is},
    Facts,
};

/// The built-in rules that every tenant's controls rest on.
const OF_TENANTS: [&str; 4] =
    ["failed-authentications", "credential-stuffing", "compliance-check-failed", "break-glass"];
/// Those about the platform, on which every tenant's controls rest too.
const OF_PLATFORM: [&str; 6] = [
    "compliance-check-failed",
    "log-damaged",
    "witness-contradicted",
    "anchor-failing",
    "sink-failing",
    "backup-failed",
];

pub(super) fn severity_of(rule: &RuleForm) -> Severity {
    rule.severity.unwrap_or(Severity::Medium)
}

/// What decides where a tenant's alerts go.
pub(super) struct Routes<'a> {
    pub(super) tenant: TenantId,
    pub(super) rules: &'a [RuleForm],
    pub(super) silences: &'a [Silence],
    pub(super) receivers: &'a [Receiver],
    pub(super) defaults: &'a [Receiver],
}

impl Routes<'_> {
    pub(super) fn facts(&self) -> Facts {
        let mut own = self.of_names(&OF_TENANTS);
        for rule in self.rules {
            if selects(&rule.events, &actions::THREAT_PROVENANCE)
                || selects(&rule.events, &actions::THREAT_BEHAVIOUR)
            {
                own.extend(self.of_rule(rule));
            }
        }
        let mut facts = Facts::from([("alerts-routed", own)]);
        if self.tenant == TenantId::PLATFORM {
            facts.insert("alert-receivers", self.of_names(&OF_PLATFORM));
        }
        facts
    }

    fn of_names(&self, names: &[&str]) -> Vec<Fact> {
        let mut facts = Vec::new();
        for name in names {
            match self.rules.iter().find(|rule| rule.name == *name) {
                Some(rule) => {
                    facts.extend(self.of_rule(rule));
                    facts.extend(weakened(rule));
                }
                None => facts.push(Is(false, format!("the alert {name} is turned off"))),
            }
        }
        facts
    }

    fn of_rule(&self, rule: &RuleForm) -> Vec<Fact> {
        let severity = severity_of(rule);
        let is_sent = self.receivers.iter().any(|one| self.is_for(rule, one) && one.min_severity <= severity);
        let how = if is_sent { "goes to a receiver" } else { "reaches no receiver" };
        let mut facts = silenced(rule, self.silences, self.tenant);
        facts.push(Is(is_sent, format!("the alert {} ({}) {how}", rule.name, severity.name())));
        facts
    }

    fn is_for(&self, rule: &RuleForm, receiver: &Receiver) -> bool {
        let is_default = self.defaults.iter().any(|one| one.name == receiver.name);
        if rule.receivers.is_empty() {
            return is_default;
        }
        rule.receivers.contains(&receiver.name) && (is_default || receiver.is_open_to(self.tenant))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_alert_needs_a_receiver_that_is_open_to_the_tenant_and_takes_its_severity() {
        let receiver =
            |name: &str, min_severity| Receiver { name: name.into(), min_severity, ..Receiver::default() };
        let receivers = [
            receiver("pager", Severity::High),
            receiver("closed", Severity::Low),
            Receiver { tenants: vec!["*".into()], ..receiver("chat", Severity::Medium) },
        ];
        let routes = Routes {
            tenant: TenantId::from_bytes([1; 16]),
            rules: &[],
            silences: &[],
            receivers: &receivers,
            defaults: &receivers[..1],
        };
        for (rule, is_sent) in [
            (json!({ "name": "a", "severity": "high" }), true),
            (json!({ "name": "a" }), false),
            (json!({ "name": "a", "receivers": ["chat"] }), true),
            (json!({ "name": "a", "severity": "high", "receivers": ["closed", "gone"] }), false),
        ] {
            let facts = routes.of_rule(&serde_json::from_value(rule).unwrap());
            assert!(matches!(facts[..], [Is(found, _)] if found == is_sent), "{facts:?}");
        }
        assert_eq!(routes.of_names(&["a"]), [Is(false, "the alert a is turned off".into())]);
    }
}
