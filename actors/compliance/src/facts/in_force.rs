//! The tools and policies that are in force, each with its approval and those who can't be its second person.

use std::collections::HashMap;

use aesp_audit::Filter;
use aesp_governance::{APPROVALS_KEPT, Approval, Approver, Artifact, Sort};
use aesp_policy::Policy;
use aesp_proto::{Error, PrincipalId, TenantId, Timestamp};
use aesp_storage::Transaction;
use futures::future::try_join_all;
use serde_json::json;

use super::{PAGE, Reader, authority::Authority, logged::done, policy_stages::POLICIES};
use crate::{Fact, check::millis};

/// A tool, policy or assignment of a role that is in force, and what is stored about it.
pub(super) struct InForce {
    pub(super) name: String,
    /// Its last request that was granted.
    pub(super) approval: Option<Approval>,
    /// When it came into force, or later.
    pub(super) since: Option<Timestamp>,
    /// Its author, and those who gain by it.
    pub(super) interested: Vec<Approver>,
}

impl Reader<'_> {
    pub(super) async fn tools_in_force(&self) -> Result<Vec<InForce>, Error> {
        let tenant = self.view.tenant.id();
        let catalog = &self.view.catalog;
        let tools = catalog.all().map(|tool| Artifact::contract(tool.contract()));
        let tools = Vec::from_iter(tools.map(|tool| (catalog.owner(&tool.name), tool)));
        let mut found = Vec::with_capacity(tools.len());
        for some in tools.chunks(PAGE) {
            let some = some.to_vec();
            let read = self.wiring.store.run(move |tx| {
                Box::pin(try_join_all(
                    some.iter().cloned().map(|(owner, tool)| tool_in_force(tx, tenant, owner, tool)),
                ))
            });
            found.extend(read.await?);
        }
        Ok(found)
    }

    /// Notes who wrote the draft that each tool's approvers saw. Only the log knows that. Says so if it couldn't be read to its end.
    pub(super) async fn note_authors(&self, tools: &mut [InForce]) -> Result<Option<Fact>, Error> {
        let start = Timestamp(self.now.0.saturating_sub_unsigned(millis(APPROVALS_KEPT)));
        let approved = tools.iter_mut().filter(|tool| tool.approval.is_some());
        let mut unknown: HashMap<String, &mut InForce> =
            approved.map(|tool| (format!("contract:{}", tool.name), tool)).collect();
        if unknown.is_empty() {
            return Ok(None);
        }
        let resources = unknown.keys().cloned().collect();
        let drafts = self.logged(Filter { resources, ..done(&["contract.create"]) }, start).await?;
        // The newest comes first.
        for draft in drafts.events.iter().filter(|event| !event.metadata.contains_key("tenant")) {
            let approval = unknown.get(&draft.resource).and_then(|tool| tool.approval.as_ref());
            let was_seen = approval.is_some_and(|approval| draft.timestamp_ms <= approval.requested_at.0);
            if was_seen && let Some(tool) = unknown.remove(&draft.resource) {
                tool.interested
                    .extend(draft.principal_id.parse::<PrincipalId>().ok().map(Approver::Principal));
            }
        }
        Ok(drafts.gap)
    }

    pub(super) async fn policies_in_force(
        &self,
        authority: &Authority,
        policies: &[Policy],
    ) -> Result<Vec<InForce>, Error> {
        let tenant = self.view.tenant.id();
        let mut found = Vec::new();
        for page in policies.chunks(POLICIES) {
            let some = page.to_vec();
            let read = self.wiring.store.run(move |tx| {
                Box::pin(try_join_all(some.iter().cloned().map(|policy| policy_in_force(tx, tenant, policy))))
            });
            let read = read.await?;
            for (policy, in_force) in page.iter().zip(read) {
                let Some(mut in_force) = in_force else { continue };
                in_force
                    .interested
                    .extend(authority.administrators_by(policy).into_iter().map(Approver::Principal));
                found.push(in_force);
            }
        }
        Ok(found)
    }
}

pub(super) async fn granted(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
) -> Result<Option<Approval>, Error> {
    Ok(aesp_governance::last_granted(tx, tenant, artifact).await?)
}

/// A tool that the platform offers may be approved there or in the tenant.
async fn tool_in_force(
    tx: &Transaction,
    tenant: TenantId,
    owner: TenantId,
    tool: Artifact,
) -> Result<InForce, Error> {
    let mut approval = granted(tx, tenant, &tool).await?;
    if approval.is_none() && owner != tenant {
        approval = granted(tx, owner, &tool).await?;
    }
    let mut since = None;
    if approval.is_none() {
        let version = tool.id.rsplit_once('@').map(|(_, version)| version);
        since = match aesp_catalog::get_contract(tx, tenant, &tool.name, version).await {
            Err(aesp_catalog::Error::NotFound) => None,
            found => found?.1.activated.map(|(_, at)| at),
        };
    }
    Ok(InForce { name: tool.id, approval, since, interested: Vec::new() })
}

async fn policy_in_force(
    tx: &Transaction,
    tenant: TenantId,
    policy: Policy,
) -> Result<Option<InForce>, Error> {
    let Some(version) = &policy.active else { return Ok(None) };
    // An approval is found by what its approvers saw: of an activation for everybody, or of `aesp policy create`.
    let activation = json!({ "version": version.to_string(), "text": policy.text, "canary": null });
    let mut approval = None;
    for content in [activation, json!({ "text": policy.text })] {
        let artifact =
            Artifact::change(Sort::Policy, &policy.name, &policy.name, content.to_string().as_bytes());
        if approval.is_none() {
            approval = granted(tx, tenant, &artifact).await?;
        }
    }
    let mut interested = Vec::new();
    if let Some(approval) = &approval {
        let versions = aesp_policy::list_versions(tx, tenant, &policy).await?;
        let written = versions.iter().find(|one| one.version == *version).and_then(|one| one.steps.first());
        // `aesp policy create` stores its version only after the approval, and anybody may repeat it.
        let draft = written.filter(|step| step.at <= approval.requested_at);
        interested.extend(draft.map(|step| Approver::Principal(step.by)));
    }
    let name = format!("{} {version}", policy.name);
    Ok(Some(InForce { name, approval, since: Some(policy.changed_at), interested }))
}
