//! Deletes what threat detection has learned of a principal who is erased.

use aesp_proto::{PrincipalId, TenantId};
use aesp_storage::{Error, Transaction};

use crate::{allowance, behaviour, memory};

/// Deletes a principal's baseline, its allowed targets, what it has seen, and what agents have seen on its behalf.
///
/// # Errors
/// The store's.
pub async fn forget(tx: &Transaction, tenant: TenantId, principal: PrincipalId) -> Result<(), Error> {
    memory::forget(tx, tenant, principal)?;
    allowance::forget(tx, tenant, principal).await?;
    behaviour::forget(tx, tenant, principal).await
}
