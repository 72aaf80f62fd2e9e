use std::sync::Arc;

use aesp_audit::Recorder;
use aesp_identity::Snapshot;
use aesp_proto::{Clock, Entropy, Error, PrincipalId, TenantId, Timestamp};
use aesp_search::Index;
use aesp_storage::{Store, Transaction};
use async_trait::async_trait;

/// Changes accounts, and records each change in the same transaction. Cheap to clone.
#[derive(Clone)]
pub struct Accounts {
    /// The store.
    pub store: Store,
    /// The audit log.
    pub recorder: Recorder,
    /// Finds out which accounts were used.
    pub index: Index,
    /// The rest of the node.
    pub host: Arc<dyn Host>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For ids and tokens.
    pub entropy: Entropy,
}

/// What accounts need of policy, tenants and sessions.
#[async_trait]
pub trait Host: Send + Sync {
    /// Returns a tenant's principals.
    async fn principals(&self, tenant: TenantId) -> Result<Arc<Snapshot>, Error>;

    /// Returns the principals of the tenants that this node has loaded.
    fn loaded_principals(&self) -> Vec<(TenantId, Arc<Snapshot>)>;

    /// Returns the active principals that have a role.
    async fn holders(&self, tenant: TenantId, role: &str, now: Timestamp) -> Result<Vec<PrincipalId>, Error>;

    /// Returns after how many days the tenant disables unused accounts; 0 for never, and for a deleted tenant.
    async fn unused_days(&self, tenant: TenantId) -> Result<u64, Error>;

    /// Returns the reason and the refusal if these groups give a principal roles that separation of duty keeps apart.
    async fn separation_conflict(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        principal: PrincipalId,
        groups: &[String],
    ) -> Result<Option<(String, Error)>, Error>;

    /// Makes a committed change take effect on every node.
    async fn apply(&self, tenant: TenantId) -> Result<(), Error>;

    /// Ends a principal's sessions on every node.
    async fn end_sessions(&self, tenant: TenantId, principal: PrincipalId, reason: &str)
    -> Result<(), Error>;
}
