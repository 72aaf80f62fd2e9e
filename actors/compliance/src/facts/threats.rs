//! Whether threats are found, and reach an alert and an incident.

use std::time::Duration;

use aesp_alerts::{Match, RuleForm, Silence};
use aesp_audit::Filter;
use aesp_proto::{Error, TenantId, Timestamp, actions};

use super::{PAGE, Reader, or_else, pages, routes::Routes, silences::silenced, tuning::misses_findings};
use crate::{
    Fact::{self, Is, Unknown},
    Facts,
    log::time_of,
};

/// How far baselines may be behind the log.
const LAG: Duration = Duration::from_secs(600);
/// How long a node that has started may need to store them.
const CATCHING_UP: Duration = Duration::from_secs(60);

/// Returns whether a rule's events include this action by its name or by a wildcard.
pub(super) fn selects(events: &Match, action: &str) -> bool {
    let fits = |pattern: &String| match pattern.strip_suffix('*') {
        Some(prefix) => action.starts_with(prefix),
        None => pattern == action,
    };
    events.actions.iter().any(fits)
}

/// What decides whether a tenant's findings reach anybody.
struct Alerting<'a> {
    tenant: TenantId,
    rules: &'a [RuleForm],
    silences: &'a [Silence],
}

impl Alerting<'_> {
    /// Returns the rule that alerts on a finding of this action (on this finding, if one is named), and the silences of all such rules.
    fn of(&self, action: &str, finding: Option<&str>) -> Vec<Fact> {
        let is_about_it = |rule: &&RuleForm| {
            let selected = rule.events.fields.get("finding").map(String::as_str);
            selects(&rule.events, action) && (finding.is_none() || selected.is_none() || selected == finding)
        };
        let what = finding.map_or_else(|| action.to_owned(), |finding| format!("{action} {finding}"));
        // The rules about behaviour count and combine findings by design.
        let doubt = |rule: &RuleForm| finding.and_then(|_| misses_findings(rule));
        let best = self.rules.iter().filter(is_about_it).min_by_key(|rule| doubt(rule).is_some());
        let mut facts = vec![match best {
            Some(rule) => {
                doubt(rule).unwrap_or_else(|| Is(true, format!("{what}: raises the alert {}", rule.name)))
            }
            None => Is(false, format!("{what}: no alert rule is on")),
        }];
        for rule in self.rules.iter().filter(is_about_it) {
            facts.extend(silenced(rule, self.silences, self.tenant));
        }
        facts
    }
}

impl Reader<'_> {
    pub(super) async fn threats(&self) -> Result<Facts, Error> {
        let rules = self.alert_rules().await?;
        let silences = self.silences().await?;
        let alerting = Alerting { tenant: self.view.tenant.id(), rules: &rules, silences: &silences };
        let sources = Vec::from_iter(self.untrusted_sources());
        let mut provenance = sources.clone();
        for finding in ["destination", "exfiltration"] {
            provenance.extend(alerting.of(&actions::THREAT_PROVENANCE, Some(finding)));
        }
        let mut behaviour = alerting.of(&actions::THREAT_BEHAVIOUR, None);
        behaviour.extend(self.stalled_baselines().await?);
        let playbooks = Box::pin(self.playbooks(&rules)).await?;
        let incidents = self.open_incidents().await?;
        let routes = Routes {
            tenant: self.view.tenant.id(),
            rules: &rules,
            silences: &silences,
            receivers: &self.wiring.receivers,
            defaults: &self.wiring.platform.setup.default_receivers,
        };
        let mut facts = routes.facts();
        facts.extend([
            ("provenance", provenance),
            ("flagged-calls-held", sources),
            ("behaviour-baselines", behaviour),
            ("playbooks", playbooks),
            ("incidents-closed", incidents),
        ]);
        Ok(facts)
    }

    async fn alert_rules(&self) -> Result<Vec<RuleForm>, Error> {
        let tenant = self.view.tenant.id();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                match aesp_alerts::rules(tx, tenant).await {
                    Ok((_, rules)) => Ok(Vec::from_iter(rules.into_iter().map(|rule| rule.form))),
                    // A document that can't be read raises no alert.
                    Err(aesp_alerts::Error::Rules(_)) => Ok(Vec::new()),
                    Err(error) => Err(Error::from(error)),
                }
            })
        });
        read.await
    }

    /// Without a tool whose results are untrusted, no call is ever flagged. That matters once a tool changes something.
    fn untrusted_sources(&self) -> Option<Fact> {
        let tools = Vec::from_iter(self.view.catalog.all().map(|tool| tool.contract()));
        if let Some(source) = tools.iter().find(|tool| tool.exposure().untrusted) {
            return Some(Is(true, format!("the results of tools such as {} are untrusted", source.name())));
        }
        let none = "no tool's results count as untrusted";
        if let Some(sender) = tools.iter().find(|tool| tool.exposure().acts) {
            return Some(Is(false, format!("{} acts outside, and {none}", sender.name())));
        }
        let writer = tools.iter().find(|tool| tool.exposure().changes)?;
        Some(Unknown(format!("{} changes things, and {none}", writer.name())))
    }

    async fn stalled_baselines(&self) -> Result<Option<Fact>, Error> {
        let tenant = self.view.tenant.id();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(aesp_threat::behaviour::waiting_since(tx, tenant).await?) })
        });
        let Some(waiting) = read.await? else { return Ok(None) };
        if self.now.since(waiting) < LAG {
            return Ok(None);
        }
        // Without a later event, no node has run since. With one, a node may have run only for a moment.
        let later = self.log().first(&Filter::default(), waiting.plus(LAG)).await?;
        let is_stalled = later.is_some_and(|event| self.now.since(time_of(&event)) > CATCHING_UP);
        let uptime = self.wiring.platform.uptime(self.now);
        Ok(is_stalled
            .then(|| uptime.overdue(LAG, "the baselines are more than ten minutes behind the log".into())))
    }

    async fn open_incidents(&self) -> Result<Vec<Fact>, Error> {
        let tenant = self.view.tenant.id();
        let incidents = pages(&self.wiring.store, move |tx, cursor| {
            Box::pin(async move {
                let found = aesp_threat::incidents(tx, tenant, false, cursor.parse().ok(), PAGE).await?;
                Ok((found.incidents, found.next_cursor))
            })
        });
        let incidents = incidents.await?.into_iter();
        let ages =
            incidents.map(|one| Fact::age(one.incident_id, Some(Timestamp(one.opened_at_ms)), self.now));
        Ok(or_else(ages, true, "no incident is open"))
    }
}
