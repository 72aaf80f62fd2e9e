//! Reads and changes servers in the caller's transaction.

use aesp_proto::TenantId;
use aesp_storage::Transaction;

use crate::{Error, Server, secrets::Secrets, server::key};

/// Returns the server of this name.
///
/// # Errors
/// [`Error::Store`].
pub async fn get(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Option<Server>, Error> {
    let key = key(tx, tenant, name).await?;
    Ok(tx.get(tenant, &key).await?)
}

/// Deletes a server's definition and secrets. Returns whether it had a definition.
///
/// # Errors
/// [`Error::Store`].
pub async fn delete(tx: &Transaction, tenant: TenantId, name: &str) -> Result<bool, Error> {
    let key = key(tx, tenant, name).await?;
    if tx.get::<Server>(tenant, &key).await?.is_none() {
        return Ok(false);
    }
    tx.delete::<Server>(tenant, &key).await?;
    tx.delete::<Secrets>(tenant, &key).await?;
    tx.bump_revision(tenant).await?;
    Ok(true)
}
