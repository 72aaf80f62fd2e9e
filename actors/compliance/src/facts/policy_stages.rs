//! Whether the policies in force have passed their stages. `policy.stages` stops only later activations, and no rollback.

use aesp_policy::{Policy, Version};
use aesp_proto::{Error, TenantId};
use aesp_storage::Transaction;
use futures::future::try_join_all;

use super::Reader;
use crate::Fact::{self, Is};

/// Policies of one transaction. Each has up to a hundred versions.
pub(super) const POLICIES: usize = 20;

impl Reader<'_> {
    pub(super) async fn policy_stages(&self, policies: &[Policy]) -> Result<Vec<Fact>, Error> {
        let tenant = self.view.tenant.id();
        let mut facts = Vec::new();
        if self.setting("policy.stages").await?.value != "REQUIRED" {
            return Ok(facts);
        }
        for some in policies.chunks(POLICIES) {
            let some = some.to_vec();
            let read = self.wiring.store.run(move |tx| {
                Box::pin(try_join_all(some.iter().cloned().map(|policy| skipped(tx, tenant, policy))))
            });
            facts.extend(read.await?.into_iter().flatten());
        }
        Ok(facts)
    }
}

/// Returns a failure for each version of a policy that decides and has skipped a stage.
async fn skipped(tx: &Transaction, tenant: TenantId, policy: Policy) -> Result<Vec<Fact>, Error> {
    let canary = policy.canary.as_ref().filter(|canary| !canary.shadow).map(|canary| &canary.version);
    let deciding: Vec<&Version> = policy.active.iter().chain(canary).collect();
    let mut versions = aesp_policy::list_versions(tx, tenant, &policy).await?;
    // A guard-rail has no shadow.
    versions.retain(|one| {
        deciding.contains(&&one.version) && !(one.simulated && (one.shadowed || policy.guard_rail))
    });
    let facts = versions.iter().map(|one| {
        let stage = if one.simulated { "a run in shadow" } else { "a simulation" };
        Is(false, format!("{} {}: decides without {stage}", policy.name, one.version))
    });
    Ok(facts.collect())
}
