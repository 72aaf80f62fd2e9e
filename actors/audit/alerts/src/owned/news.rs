//! Turns what happened to alerts into metrics and audit events.

use aesp_audit::Event;
use aesp_proto::{
    Action, TenantId, actions,
    v1::{EventType, Outcome},
};

use super::OwnedTenants;
use crate::tenant_alerts::{Changes, News};

impl OwnedTenants {
    pub(super) fn count(&self, changes: &Changes) {
        for news in &changes.news {
            match news {
                News::Fired(alert) => self.metrics.fired.with_label_values(&[alert.severity.name()]).inc(),
                News::Resolved(alert) => {
                    self.metrics.resolved.with_label_values(&[alert.severity.name()]).inc()
                }
                News::Escalated(..) => self.metrics.escalated.inc(),
                News::Undeliverable(..) => self.metrics.undeliverable.inc(),
            }
            if let News::Fired(alert) = news
                && alert.labels.contains_key("overflow")
            {
                self.metrics.overflows.inc();
            }
        }
    }

    pub(super) fn event(&self, tenant: TenantId, news: &News) -> Event {
        let new = |kind, action: Action, outcome| Event::new(&self.entropy, tenant, kind, action, outcome);
        let (mut event, alert) = match news {
            News::Fired(alert) => {
                (new(EventType::SecurityAlert, actions::ALERT_FIRED, Outcome::Success), alert)
            }
            News::Resolved(alert) => {
                let mut event = new(EventType::SystemEvent, actions::ALERT_RESOLVED, Outcome::Success);
                event.details.reason.clone_from(&alert.ended_because);
                (event, alert)
            }
            News::Escalated(alert, receivers) => {
                let mut event = new(EventType::SystemEvent, actions::ALERT_ESCALATED, Outcome::Success);
                event.details.fields.push(("receivers".into(), receivers.join(", ")));
                (event, alert)
            }
            News::Undeliverable(alert, receiver, why) => {
                let mut event = new(EventType::SystemEvent, actions::ALERT_UNDELIVERABLE, Outcome::Failure);
                event.details.reason = (*why).to_owned();
                event.details.fields.push(("receiver".into(), receiver.clone()));
                (event, alert)
            }
        };
        event.details.resource = format!("alert:{}", alert.id);
        if matches!(news, News::Fired(_)) {
            event.details.reason = alert.summary();
            event.details.fields.push(("value".into(), alert.value.clone()));
            // Responses are decided on these, so no label may pass for one of them.
            let events: Vec<String> = alert.events.iter().map(ToString::to_string).collect();
            let own = [
                ("alert_id", alert.id.to_string()),
                ("authenticated", alert.authenticated.to_string()),
                ("events", events.join(" ")),
            ];
            let labels = alert.labels.iter().filter(|(name, _)| own.iter().all(|(own, _)| own != name));
            event.details.fields.extend(labels.map(|(name, value)| (name.clone(), value.clone())));
            event.details.fields.extend(own.map(|(name, value)| (name.to_owned(), value)));
        } else {
            event.details.fields.push(("alertname".into(), alert.rule.clone()));
        }
        event
    }
}
