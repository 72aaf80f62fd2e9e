use std::{collections::BTreeSet, sync::Arc};

use aesp_identity::Principal;
use aesp_proto::{Error, PrincipalId, TenantId, Timestamp};
use async_trait::async_trait;

use crate::{Approver, Overrides};

/// A tenant's principals, contracts and policies at one revision. Cheap to clone.
#[derive(Clone, Debug)]
pub struct TenantView {
    /// The tenant.
    pub id: TenantId,
    /// Its name.
    pub name: String,
    /// The contracts that it is offered.
    pub catalog: Arc<aesp_catalog::Snapshot>,
    /// Its principals.
    pub identity: Arc<aesp_identity::Snapshot>,
    /// Its roles and policies.
    pub policy: Arc<aesp_policy::Snapshot>,
    /// Its emergency overrides.
    pub overrides: Arc<Overrides>,
}

/// The node's views of its tenants.
#[async_trait]
pub trait TenantViews: Send + Sync {
    /// Returns a tenant's view, and loads it if need be; `None` if the tenant was deleted.
    async fn get(&self, tenant: TenantId) -> Result<Option<TenantView>, Error>;

    /// Returns the views that are loaded.
    fn loaded(&self) -> Vec<TenantView>;

    /// Makes a committed change take effect on every node.
    async fn apply(&self, tenant: TenantId) -> Result<(), Error>;
}

impl TenantView {
    /// Returns what a principal of this tenant counts as when it approves something of `tenant`.
    #[must_use]
    pub fn approver_identities(
        &self,
        who: PrincipalId,
        tenant: TenantId,
        now: Timestamp,
    ) -> BTreeSet<Approver> {
        let roles = self.policy.roles_of(who, now);
        let mut holds = BTreeSet::from([Approver::Principal(who)]);
        if self.id == TenantId::PLATFORM {
            holds.extend(roles.iter().cloned().map(Approver::Platform));
        }
        if self.id == tenant {
            holds.extend(roles.into_iter().map(Approver::Role));
            let groups = self.identity.principal(who).into_iter().flat_map(|one| one.groups());
            holds.extend(groups.map(Approver::Group));
        }
        holds
    }

    /// Returns a principal's name; empty if there is no such principal.
    #[must_use]
    pub fn name_of(&self, id: PrincipalId) -> String {
        self.identity.principal(id).map(|found| found.name.to_string()).unwrap_or_default()
    }
}

/// Returns a principal's email address and the provider that gave it. An address that the principal set itself comes first.
#[must_use]
pub fn email_address(principal: &Principal, own: Option<&String>) -> Option<(String, String)> {
    if let Some(own) = own {
        return Some((own.clone(), String::new()));
    }
    principal.persons.iter().find_map(|person| Some((person.email.clone()?, person.source.to_string())))
}
