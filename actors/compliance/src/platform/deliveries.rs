//! Whether events reach the sinks, alerts their receivers, and feeds the nodes.

use std::time::Duration;

use aesp_audit::Filter;
use aesp_proto::{Error, Timestamp, actions, v1::Outcome};

use super::Platform;
use crate::{
    Fact::{self, Is, Unknown},
    Facts, Log, Outage, events,
};

/// A sink catches up on what it has missed, so only an outage that raises its alert is a lapse.
const SINK_OUTAGE: Duration = Duration::from_secs(60);

fn about(resource: &str, action: &str, outcome: Outcome) -> Filter {
    Filter { resources: vec![resource.to_owned()], ..events(action, outcome) }
}

/// Only the platform's own alerts and tests are in its log, but the failures of every tenant's.
async fn receiver(log: Log<'_>, name: &str) -> Result<Vec<Fact>, Error> {
    let resource = format!("alert-receiver:{name}");
    let failures = about(&resource, &actions::ALERT_RECEIVER_FAILED, Outcome::Failure);
    let mut facts = log.lapses(&failures).await?;
    let mut attempts = failures;
    attempts.outcomes.push(Outcome::Success);
    attempts.actions.extend([actions::ALERT_DELIVERED, actions::ALERT_DELIVERY_FAILED].map(String::from));
    attempts.actions.push("alert.operate".into());
    facts.push(match log.last(&attempts, None).await? {
        Some(last) if last.outcome() == Outcome::Success => {
            Fact::age(format!("last delivery to {name}"), Some(Timestamp(last.timestamp_ms)), log.now)
        }
        Some(last) => Is(false, format!("{name} did not take its last alert: {}", last.reason)),
        None => Unknown(format!("{name} has had no test, and no alert of the platform")),
    });
    Ok(facts)
}

impl Platform {
    pub(super) async fn deliveries(&self, log: Log<'_>) -> Result<Facts, Error> {
        let mut sinks = Vec::new();
        for config in self.sinks.configs() {
            // That kind gets charges, and no audit events.
            if config.kind != aesp_sinks::Kind::Cloudevents {
                sinks.extend(Box::pin(self.sink(log, &config.name)).await?);
            }
        }
        let mut receivers = Vec::new();
        for one in &self.setup.default_receivers {
            receivers.extend(Box::pin(receiver(log, &one.name)).await?);
        }
        let mut feeds = Vec::new();
        for feed in self.intel.status() {
            let resource = format!("feed:{}", feed.name);
            let outage = Outage {
                failure: about(&resource, &actions::THREAT_FEED, Outcome::Failure),
                recovery: about(&resource, &actions::THREAT_FEED, Outcome::Success),
                tolerated: Duration::ZERO,
            };
            feeds.extend(log.outages(&outage).await?);
        }
        Ok(Facts::from([("audit-sinks", sinks), ("alert-receivers", receivers), ("threat-feeds", feeds)]))
    }

    async fn sink(&self, log: Log<'_>, name: &str) -> Result<Vec<Fact>, Error> {
        let resource = format!("audit-sink:{name}");
        let outage = Outage {
            failure: about(&resource, "sink.failed", Outcome::Failure),
            recovery: about(&resource, "sink.recovered", Outcome::Success),
            tolerated: SINK_OUTAGE,
        };
        let mut facts = log.outages(&outage).await?;
        let (_, reports) = self.sinks.reports(name).await?;
        let lag_ms = reports.iter().map(|(_, report)| report.lag_ms).max().unwrap_or_default();
        facts.extend(self.uptime(log.now).lag(format!("lag of {name}"), Duration::from_millis(lag_ms)));
        let failing = reports.iter().find(|(_, report)| !report.why.is_empty());
        facts.extend(failing.map(|(_, report)| Is(false, format!("{name} takes no events: {}", report.why))));
        let refusals = about(&resource, "sink.dead_letter", Outcome::Failure);
        if log.last(&refusals, None).await?.is_some() {
            facts.extend(log.lapses(&refusals).await?);
            facts.extend(self.dead_letters(name).await?);
        }
        Ok(facts)
    }

    /// A sink that has refused events keeps up all the same.
    async fn dead_letters(&self, name: &str) -> Result<Vec<Fact>, Error> {
        let mut facts = Vec::new();
        for tenant in self.store.tenants_with_rows().await? {
            match self.sinks.dead_letters(name, tenant, None, 1).await {
                Ok(letters) if letters.is_empty() => {}
                Ok(_) => facts.push(Is(false, format!("{name} has dead letters of {tenant}"))),
                Err(aesp_sinks::Error::Store(aesp_storage::Error::KeyDestroyed { .. })) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(facts)
    }
}
