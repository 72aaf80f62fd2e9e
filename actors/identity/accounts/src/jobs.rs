use std::{collections::HashSet, time::Duration};

use aesp_cluster::{Fence, Ownership};
use aesp_proto::{PrincipalId, TenantId};
use aesp_supervision::{Job, JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use tracing::{info, warn};

use crate::Accounts;

const UNUSED: Schedule = Schedule::new("unused-accounts", Duration::from_secs(600));
const ORPHANS: Schedule = Schedule::new("orphaned-accounts", Duration::from_secs(60));

impl Accounts {
    /// Starts the jobs that disable unused accounts and hand over orphaned ones.
    pub fn start(&self, jobs: &Jobs, ownership: &Ownership) {
        let accounts = self.clone();
        jobs.per_tenant(UNUSED, ownership, move || DisableUnused(accounts.clone()));
        let accounts = self.clone();
        jobs.start(ORPHANS, move || Orphans { accounts: accounts.clone(), reported: HashSet::new() });
    }
}

struct DisableUnused(Accounts);

#[async_trait]
impl TenantJob for DisableUnused {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok(self.0.store.tenants_with_rows().await?)
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let count = self.0.disable_unused(tenant, fence, self.0.clock.now()).await?;
        if count > 0 {
            info!(%tenant, count, "disabled unused accounts");
        }
        Ok(())
    }
}

/// Hands over the accounts that weren't handed over when their owner left.
struct Orphans {
    accounts: Accounts,
    /// Owners whose accounts nobody could take. That is recorded once.
    reported: HashSet<PrincipalId>,
}

#[async_trait]
impl Job for Orphans {
    async fn run(&mut self) -> Result<(), JobError> {
        for (tenant, identity) in self.accounts.host.loaded_principals() {
            let owners = identity.principals().filter(|one| one.is_active()).filter_map(|one| one.owner);
            let left: HashSet<_> = owners.filter(|owner| identity.active(*owner).is_none()).collect();
            for owner in &left - &self.reported {
                if let Err(error) = self.accounts.hand_over(tenant, owner, None).await {
                    self.reported.insert(owner);
                    warn!(%tenant, %owner, %error, "found no new owner for the accounts of an owner who left");
                }
            }
        }
        Ok(())
    }
}
