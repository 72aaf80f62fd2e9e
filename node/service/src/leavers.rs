//! Ends the access of users who have left, and hands over their accounts.

use std::collections::HashSet;

use aesp_call::Granted;
use aesp_directory::Settle;
use aesp_identity::SourceName;
use aesp_proto::{Error, PrincipalId, TenantId};
use aesp_session::{Origin, Scope};
use tracing::warn;

use super::Base;

impl Base {
    /// Makes what another system said of a tenant's people hold everywhere, and ends the sessions of those whom it does not let in.
    pub async fn settle_people(
        &self,
        tenant: TenantId,
        revoked: &[PrincipalId],
        reason: &str,
        origin: Origin,
    ) -> Result<(), Error> {
        let mut settled = self.propagation.apply(tenant).await;
        // Computed once for all of them, because it scans every principal.
        let view = if revoked.len() > 1 { self.views.peek(tenant) } else { None };
        let owners: Option<HashSet<_>> =
            view.map(|view| view.identity.principals().filter_map(|one| one.owner).collect());
        for principal in revoked {
            let scope = Scope::Principal(tenant, *principal);
            settled = settled.and(self.propagation.end_sessions(scope, reason, origin.clone()).await);
            if owners.as_ref().is_none_or(|owners| owners.contains(principal)) {
                self.pass_on(tenant, *principal).await;
            }
        }
        settled
    }

    /// Shuts out, some at a time, whoever has come in by a system that can't let anybody in any more, and takes its groups from all.
    pub async fn shut_out(&self, granted: &Granted, source: &SourceName, why: &str) -> Result<(), Error> {
        let tenant = granted.tenant();
        let now = self.clock.now();
        let mut cursor = String::new();
        let mut changed = false;
        loop {
            let source = source.clone();
            let entropy = self.entropy.clone();
            let step = self.store.run(move |tx| {
                let source = source.clone();
                let cursor = cursor.clone();
                let entropy = entropy.clone();
                Box::pin(async move {
                    aesp_directory::shut_out(tx, tenant, &source, &cursor, &entropy, now).await
                })
            });
            let step = step.await?;
            if step.changed {
                changed = true;
                self.settle_people(tenant, &step.lost_access, why, granted.origin()).await?;
            }
            cursor = step.next_cursor;
            // Until a pass finds nobody: a login that was on its way may have come in behind the cursor.
            if cursor.is_empty() && !std::mem::take(&mut changed) {
                return self.propagation.apply(tenant).await;
            }
        }
    }

    /// Has somebody else answer for the accounts of an owner who has left. Where that fails it is tried again by itself.
    pub async fn pass_on(&self, tenant: TenantId, left: PrincipalId) {
        if let Err(error) = self.accounts.hand_over(tenant, left, None).await {
            warn!(%tenant, owner = %left, %error, "failed to transfer a former owner's accounts; retrying");
        }
    }
}

/// Makes what directories take hold on every node.
#[tonic::async_trait]
impl Settle for Base {
    async fn settle(&self, tenant: TenantId, revoked: Vec<PrincipalId>) -> Result<(), Error> {
        let why = "its directory does not let it in any more";
        self.settle_people(tenant, &revoked, why, Origin::default()).await
    }
}
