//! Reads the facts of a tenant's checks from the running Host.

mod access;
mod access_reviews;
mod accounts;
mod approvals;
mod authority;
mod changes;
mod emergencies;
mod lifetimes;
mod logged;
mod logins;
mod policy_stages;
mod privileges;
mod separation;
mod tools;
mod workflows;

use std::collections::BTreeSet;

use aesp_call::View;
use aesp_privacy::{Direction, Mode};
use aesp_proto::{Error, TenantId, Timestamp, v1};
use aesp_retention::{Limits, NewPolicy, NewRule};
use aesp_storage::{Store, Transaction};
use aesp_tenant::Capture;
use futures::future::BoxFuture;
use serde_json::Value;

use crate::{
    Fact::{self, Is, Measures},
    Facts, Settings, Wiring,
    check::{DAY_MS, NEVER},
};

/// Rows of one transaction, which has five seconds.
const PAGE: usize = 200;

type Page<'t, T> = BoxFuture<'t, Result<(Vec<T>, String), Error>>;

/// Reads all pages of a list, each in a transaction of its own.
async fn pages<T: Send>(
    store: &Store,
    read: impl for<'t> Fn(&'t Transaction, String) -> Page<'t, T> + Send + Sync,
) -> Result<Vec<T>, Error> {
    let mut all = Vec::new();
    let mut cursor = String::new();
    loop {
        let (page, next) = store.run(|tx| read(tx, cursor.clone())).await?;
        all.extend(page);
        if next.is_empty() {
            return Ok(all);
        }
        cursor = next;
    }
}

/// Gives a page its cursor, if it is full.
fn page<T>(rows: Vec<T>, id: fn(&T) -> String) -> (Vec<T>, String) {
    let cursor = match rows.last() {
        Some(last) if rows.len() == PAGE => id(last),
        _ => String::new(),
    };
    (rows, cursor)
}

/// For a check that passes when there is nothing to examine.
fn or_else(facts: impl Iterator<Item = Fact>, is_right: bool, none: &str) -> Vec<Fact> {
    let mut facts = Vec::from_iter(facts);
    if facts.is_empty() {
        facts.push(Is(is_right, none.into()));
    }
    facts
}

pub(crate) fn administrators_role(tenant: TenantId) -> &'static str {
    if tenant == TenantId::PLATFORM { "platform-admin" } else { "tenant-admin" }
}

pub(crate) async fn flows(store: &Store, tenant: TenantId) -> Result<Vec<v1::DataFlow>, Error> {
    pages(store, move |tx, cursor| {
        Box::pin(async move {
            let found = aesp_privacy::flows(tx, tenant, "", &cursor, PAGE).await?;
            Ok((found.flows, found.next_cursor))
        })
    })
    .await
}

/// Returns the tenant's retention rules in the form that sets them.
pub(crate) async fn retention(tx: &Transaction, tenant: TenantId) -> Result<NewPolicy, Error> {
    let policy = aesp_retention::policy(tx, tenant).await?;
    let rules = policy.rules.iter().map(|rule| {
        let (days, name) = policy.kept(rule.class, 0);
        NewRule {
            name: name.into(),
            event_types: rule.event_types.clone(),
            action_prefix: rule.action_prefix.clone(),
            classifications: rule.classifications.clone(),
            days,
        }
    });
    Ok(NewPolicy { rules: rules.collect(), standard_days: policy.standard_days })
}

/// Returns after how many milliseconds the events of each rule are erased.
pub(crate) fn kept(policy: &NewPolicy, limits: &Limits) -> Vec<(String, u64)> {
    let standard = ("standard", policy.standard_days.unwrap_or(limits.default_days));
    let classes = policy.rules.iter().map(|rule| (rule.name.as_str(), rule.days)).chain([standard]);
    classes
        .map(|(name, days)| (name.into(), limits.bound(days).map_or(NEVER, |days| u64::from(days) * DAY_MS)))
        .collect()
}

/// The tenant whose facts are read.
pub(crate) struct Reader<'a> {
    pub(crate) wiring: &'a Wiring,
    pub(crate) view: &'a View,
    pub(crate) now: Timestamp,
    /// Lapses from this time on are to be reported.
    pub(crate) since: Timestamp,
}

impl Reader<'_> {
    pub(crate) async fn read(&self, settings: &Settings) -> Result<Facts, Error> {
        let mut facts = Box::pin(self.settings()).await?;
        facts.extend(Box::pin(self.access(settings)).await?);
        facts.extend(Box::pin(self.reviews()).await?);
        facts.extend(Box::pin(self.personal_data()).await?);
        Ok(facts)
    }

    async fn settings(&self) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let limits = self.wiring.retention;
        let config = self.view.tenant.config();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                let mut facts = Facts::new();
                let playbooks = aesp_tenant::config_get(tx, tenant, aesp_threat::PLAYBOOKS).await?.value;
                let playbooks: Vec<Value> = serde_json::from_str(&playbooks).unwrap_or_default();
                let acting = playbooks.iter().filter(|one| one["dry_run"] != true);
                let acting = acting
                    .map(|one| Is(true, format!("playbook {}", one["name"].as_str().unwrap_or_default())));
                facts.insert("playbooks", or_else(acting, false, "no playbook acts"));

                let kept = kept(&retention(tx, tenant).await?, &limits).into_iter();
                let kept = Vec::from_iter(
                    kept.map(|(name, time)| Measures(format!("erasure of {name} events"), time)),
                );
                facts.extend([("audit-retention", kept.clone()), ("audit-retention-bounded", kept)]);
                Ok::<_, Error>(facts)
            })
        });
        let mut facts = read.await?;
        let capture = config.capture("");
        facts.insert(
            "audit-content",
            vec![Is(capture != Capture::Content, format!("capture by default: {capture:?}"))],
        );
        Ok(facts)
    }

    /// Reads what has to be reviewed or closed in time.
    async fn reviews(&self) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let store = &self.wiring.store;
        let now = self.now;
        let incidents = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let found = aesp_threat::incidents(tx, tenant, false, cursor.parse().ok(), PAGE).await?;
                Ok((found.incidents, found.next_cursor))
            })
        });
        let incidents = incidents.await?.into_iter();
        let incidents =
            incidents.map(|one| Fact::age(one.incident_id, Some(Timestamp(one.opened_at_ms)), now));
        let incidents = or_else(incidents, true, "no incident is open");

        let requests = pages(store, move |tx, cursor| {
            Box::pin(async move {
                let found = aesp_privacy::requests(tx, tenant, None, &cursor, PAGE, now).await?;
                Ok((found.requests, found.next_cursor))
            })
        });
        let overdue = requests.await?.into_iter().filter(|one| one.state == "overdue");
        let overdue = overdue.map(|one| Is(false, format!("{}: overdue", one.request_id)));
        Ok(Facts::from([
            ("incidents-closed", incidents),
            ("subject-requests-on-time", or_else(overdue, true, "no request is overdue")),
        ]))
    }

    /// Holds the data that tools were seen to carry against today's rules.
    async fn personal_data(&self) -> Result<Facts, Error> {
        let masked =
            [("card-data-masked", "pci"), ("health-data-masked", "phi"), ("personal-data-masked", "pii")];
        let privacy = self.view.tenant.config().privacy();
        if privacy.mode == Mode::Off {
            let checks = masked.into_iter().map(|(check, _)| check).chain(["tool-purposes"]);
            return Ok(checks
                .map(|check| (check, vec![Is(false, "unknown: privacy.mode is OFF".into())]))
                .collect());
        }
        let mut flows = flows(&self.wiring.store, self.view.tenant.id()).await?;
        flows.retain(|flow| self.view.catalog.find(&flow.tool, None).is_some());
        let labelled =
            |label: &'static str| flows.iter().filter(move |flow| flow.labels.iter().any(|own| own == label));
        let rules = privacy.rules().ok();
        let mut facts = Facts::new();
        for (check, label) in masked {
            let results = labelled(label).filter(|flow| flow.direction == Direction::Results.as_str());
            let seen = BTreeSet::from_iter(results.map(|flow| (&flow.tool, &flow.data_type)));
            let judged = seen.into_iter().map(|(tool, name)| {
                let action = rules.as_ref().and_then(|rules| {
                    if privacy.mode != Mode::Enforce {
                        return None;
                    }
                    Some(rules.action(rules.detector().data_type(name)?, Direction::Results, tool))
                });
                match action.filter(|action| !action.passes()) {
                    Some(action) => Is(true, format!("{name} from {tool}: {}", action.as_str())),
                    None => Is(false, format!("{name} from {tool}: unmasked")),
                }
            });
            facts.insert(check, judged.collect());
        }
        let tools = BTreeSet::from_iter(labelled("pii").map(|flow| &flow.tool));
        let purposes = tools.into_iter().filter_map(|name| self.view.catalog.find(name, None)).map(|tool| {
            let purposes = Vec::from_iter(tool.contract().purposes()).join(", ");
            let shown = if purposes.is_empty() { "no purpose" } else { &purposes };
            Is(!purposes.is_empty(), format!("{}: {shown}", tool.contract().name()))
        });
        facts.insert("tool-purposes", purposes.collect());
        Ok(facts)
    }
}
