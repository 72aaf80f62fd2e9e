//! Reads the facts of a tenant's checks from the running Host.

mod access;
mod access_reviews;
mod accounts;
mod approvals;
mod audit;
mod authority;
mod beneficiary;
mod changes;
mod delegations;
mod disclosures;
mod emergencies;
mod exports;
mod exposure;
mod future_tools;
mod held_roles;
mod in_force;
mod key_logins;
mod lifetimes;
mod logged;
mod logins;
mod masking;
mod playbooks;
mod policy_stages;
mod privileges;
mod probes;
mod recipients;
mod routes;
mod second_person;
mod separation;
mod silences;
mod subjects;
mod takeovers;
mod threats;
mod tools;
mod tuning;
mod unmasked;
pub(crate) mod weak_logins;
mod workflows;

use std::collections::BTreeMap;

use aesp_call::View;
use aesp_proto::{Error, TenantId, Timestamp, v1};
use aesp_retention::{Limits, NewPolicy, NewRule};
use aesp_storage::{Store, Transaction};
use futures::future::BoxFuture;

use crate::{
    Fact::{self, Is},
    Facts, Log, Settings, Wiring,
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

/// Returns the tenant's retention rules in the form that sets them, with the former classes that still have events.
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
    let rules = rules.collect();
    let mut former = BTreeMap::new();
    for partition in tx.audit_partitions(tenant).await? {
        let class = partition.period.class;
        if let Some(known) = policy.classes.get(&class)
            && policy.rules.iter().all(|rule| rule.class != class)
        {
            former.insert(known.name.clone(), known.days);
        }
    }
    Ok(NewPolicy { rules, standard_days: policy.standard_days, former })
}

/// Returns after how many milliseconds the events of each class are erased.
pub(crate) fn kept(policy: &NewPolicy, limits: &Limits) -> Vec<(String, u64)> {
    let standard = ("standard", policy.standard_days.unwrap_or(limits.default_days));
    let former = policy.former.iter().map(|(name, days)| (name.as_str(), *days));
    let classes =
        policy.rules.iter().map(|rule| (rule.name.as_str(), rule.days)).chain(former).chain([standard]);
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
        let mut facts = Box::pin(self.access(settings)).await?;
        for (check, more) in Box::pin(self.personal_data()).await? {
            facts.entry(check).or_default().extend(more);
        }
        facts.insert("subject-requests-on-time", Box::pin(self.subject_requests()).await?);
        facts.extend(Box::pin(self.audit_log()).await?);
        facts.extend(Box::pin(self.threats()).await?);
        Ok(facts)
    }

    pub(crate) fn log(&self) -> Log<'_> {
        Log { index: &self.wiring.index, tenant: self.view.tenant.id(), now: self.now, since: self.since }
    }
}
