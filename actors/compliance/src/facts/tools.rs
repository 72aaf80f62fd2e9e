//! Tools: whether the risky ones are tested and owned, and whether any ran without a contract of the Host's.

use std::collections::{BTreeMap, BTreeSet};

use aesp_audit::Filter;
use aesp_catalog::Risk;
use aesp_governance::{Approver, Artifact, Entitlement, ToolReport};
use aesp_proto::{Error, TenantId, Timestamp, actions};
use aesp_storage::Transaction;
use futures::future::try_join_all;
use serde_json::Value;

use super::{
    PAGE, Reader,
    authority::Authority,
    logged::{done, lapse},
};
use crate::{
    Fact::{self, Is, Unknown},
    Facts,
};

/// What a tool's last security tests have shown.
struct Tested {
    at: Timestamp,
    has_passed: bool,
    /// Whether the tool failed on ordinary arguments, so that hostile ones may not have reached its code either.
    was_failing: bool,
}

impl Reader<'_> {
    pub(super) async fn tools(&self, authority: &Authority) -> Result<Facts, Error> {
        let contracts = self.view.catalog.all().map(|tool| tool.contract());
        let risky =
            Vec::from_iter(contracts.filter(|tool| tool.risk() == Risk::High).map(Artifact::contract));
        Ok(Facts::from([
            ("tools-tested", self.tests(&risky).await?),
            ("tool-owners", self.tool_owners(authority, &risky).await?),
            ("strict-runtimes", self.own_contracts().await?),
        ]))
    }

    async fn tests(&self, tools: &[Artifact]) -> Result<Vec<Fact>, Error> {
        let tenant = self.view.tenant.id();
        let mut reports = Vec::with_capacity(tools.len());
        for some in tools.chunks(PAGE) {
            let some = some.to_vec();
            let read = self.wiring.store.run(move |tx| {
                Box::pin(try_join_all(some.iter().cloned().map(|tool| tested(tx, tenant, tool))))
            });
            reports.extend(read.await?);
        }
        let mut facts = Vec::new();
        let mut quarantined = BTreeMap::new();
        let oldest = reports.iter().flatten().map(|report| report.at).min();
        if let Some(oldest) = oldest {
            let resources = tools.iter().map(|tool| format!("tool:{}", tool.name)).collect();
            let filter = Filter { resources, ..done(&[actions::RUNTIME_QUARANTINE.as_str()]) };
            let logged = self.logged(filter, oldest).await?;
            // The newest comes last, and stays.
            quarantined.extend(logged.events.into_iter().rev().map(|one| (one.resource, one.timestamp_ms)));
            facts.extend(logged.gap);
        }
        for (tool, report) in tools.iter().zip(reports) {
            let id = &tool.id;
            let last_quarantine = quarantined.get(&format!("tool:{}", tool.name));
            facts.push(match report {
                None => Is(false, format!("{id}: not tested")),
                Some(report) if !report.has_passed => Is(false, format!("{id}: failed")),
                Some(report) if last_quarantine.is_some_and(|at| *at > report.at.0) => {
                    Is(false, format!("{id}: a Runtime has broken its contract since the tests"))
                }
                Some(report) if report.was_failing => {
                    Unknown(format!("{id}: it refused the tests' ordinary arguments, so they show little"))
                }
                Some(_) => Is(true, format!("{id}: passed")),
            });
        }
        Ok(facts)
    }

    async fn tool_owners(&self, authority: &Authority, tools: &[Artifact]) -> Result<Vec<Fact>, Error> {
        let tenant = self.view.tenant.id();
        if tools.is_empty() {
            return Ok(Vec::new());
        }
        let named = self.wiring.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(aesp_governance::list_owners(tx, tenant).await?) })
        });
        let named: BTreeMap<_, _> =
            named.await?.into_iter().map(|one| (one.entitlement, one.owners)).collect();
        let roles =
            authority.classes.iter().flat_map(|class| self.view.policy.roles_of(class[0].id, self.now));
        let roles = BTreeSet::from_iter(roles);
        let groups = BTreeSet::from_iter(authority.classes.iter().flatten().flat_map(|one| one.groups()));
        let is_somebody = |owner: &Approver| match owner {
            Approver::Principal(id) => self.acting(*id).is_some(),
            Approver::Role(role) => roles.contains(role),
            Approver::Group(group) => groups.contains(group),
            Approver::Platform(_) | Approver::Owners => false,
        };
        let facts = tools.iter().map(|tool| match named.get(&Entitlement::Tool(tool.name.clone())) {
            None => Is(false, format!("{}: no owner", tool.id)),
            Some(owners) if owners.iter().any(is_somebody) => Is(true, format!("{}: has an owner", tool.id)),
            Some(_) => Is(false, format!("{}: no active account is among its owners", tool.id)),
        });
        Ok(facts.collect())
    }

    /// Returns the times at which Runtimes registered tools of their own, which the development mode allows.
    async fn own_contracts(&self) -> Result<Vec<Fact>, Error> {
        let registered = self.logged(done(&[actions::RUNTIME_REGISTER_TOOLS.as_str()]), self.since).await?;
        Ok(registered.lapses(|event| {
            let what = format!("the Runtime {} has served contracts of its own", event.resource);
            Some(lapse(event, what))
        }))
    }
}

async fn tested(tx: &Transaction, tenant: TenantId, tool: Artifact) -> Result<Option<Tested>, Error> {
    // The platform tests the tools that it offers.
    let report = match aesp_governance::report_of(tx, tenant, &tool).await? {
        None => aesp_governance::report_of(tx, TenantId::PLATFORM, &tool).await?,
        own => own,
    };
    let Some(ToolReport { at, passed, json, .. }) = report else { return Ok(None) };
    let report: Value = serde_json::from_str(&json).unwrap_or_default();
    let mut findings = report["findings"].as_array().into_iter().flatten();
    let was_failing = findings.any(|one| one["check"] == "conformance" && one["what"] == "the tool fails");
    Ok(Some(Tested { at, has_passed: passed, was_failing }))
}
