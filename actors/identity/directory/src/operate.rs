//! Administrative changes to directories, in the caller's transaction.

use aesp_identity::{Change, OnTakenName, SourceName, provision};
use aesp_proto::{Entropy, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Transaction, encode};

use crate::{
    Directory, Error, Settings, State,
    rows::{EntryRow, TenantRow},
};

/// How many directories a tenant may have.
const MAX_DIRECTORIES: usize = 50;
/// How many people one transaction shuts out.
const PEOPLE_A_STEP: usize = 200;

/// Adds a directory, or replaces the settings of the one that has the name.
///
/// # Errors
/// [`Error::TooMany`]; the store's.
pub async fn apply(
    tx: &Transaction,
    tenant: TenantId,
    name: &SourceName,
    settings: &Settings,
    by: PrincipalId,
    now: Timestamp,
) -> Result<Directory, Error> {
    let key = key_of(tx, tenant, name).await?;
    let known = tx.get::<Directory>(tenant, &key).await?;
    if known.is_none() && list(tx, tenant).await?.len() >= MAX_DIRECTORIES {
        return Err(Error::TooMany(MAX_DIRECTORIES));
    }
    let directory = Directory {
        name: name.clone(),
        settings: settings.clone(),
        version: known.as_ref().map_or(0, |known| known.version) + 1,
        applied_at: now,
        applied_by: by,
        resync_at: known.as_ref().map_or(Timestamp(0), |known| known.resync_at),
        accepted_at: known.as_ref().map_or(Timestamp(0), |known| known.accepted_at),
    };
    tx.put(tenant, &key, &directory).await?;
    signal_change(tx, tenant).await?;
    Ok(directory)
}

/// Has a directory read whole again, or lets many of its people lose at once what it has taken from them.
///
/// # Errors
/// [`Error::NotFound`]; the store's.
pub async fn ask(
    tx: &Transaction,
    tenant: TenantId,
    name: &SourceName,
    accept: bool,
    now: Timestamp,
) -> Result<Directory, Error> {
    let key = key_of(tx, tenant, name).await?;
    let mut directory = tx.get::<Directory>(tenant, &key).await?.ok_or(Error::NotFound)?;
    let said = if accept { &mut directory.accepted_at } else { &mut directory.resync_at };
    // Later than the last time, whatever the clock says.
    *said = now.max(Timestamp(said.0 + 1));
    tx.put(tenant, &key, &directory).await?;
    signal_change(tx, tenant).await?;
    Ok(directory)
}

/// Returns the tenant's directories, by name.
///
/// # Errors
/// The store's.
pub async fn list(tx: &Transaction, tenant: TenantId) -> Result<Vec<Directory>, Error> {
    let mut directories = tx.scan_all::<Directory>(tenant, Vec::new()).await?;
    directories.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(directories)
}

/// Returns a directory.
///
/// # Errors
/// [`Error::NotFound`]; the store's.
pub async fn find(tx: &Transaction, tenant: TenantId, name: &SourceName) -> Result<Directory, Error> {
    let key = key_of(tx, tenant, name).await?;
    tx.get::<Directory>(tenant, &key).await?.ok_or(Error::NotFound)
}

/// Returns how a directory is followed.
///
/// # Errors
/// The store's.
pub async fn state(tx: &Transaction, tenant: TenantId, name: &SourceName) -> Result<State, Error> {
    let key = key_of(tx, tenant, name).await?;
    Ok(tx.get::<State>(tenant, &key).await?.unwrap_or_default())
}

/// Removes a directory and all that is known of it. Its people are let in no more; see [`shut_out`].
///
/// # Errors
/// [`Error::NotFound`]; the store's.
pub async fn remove(tx: &Transaction, tenant: TenantId, name: &SourceName) -> Result<(), Error> {
    tx.use_reserve();
    let key = key_of(tx, tenant, name).await?;
    if tx.get::<Directory>(tenant, &key).await?.is_none() {
        return Err(Error::NotFound);
    }
    tx.delete::<Directory>(tenant, &key).await?;
    tx.delete::<State>(tenant, &key).await?;
    tx.delete_all::<EntryRow>(tenant, &encode(&key))?;
    signal_change(tx, tenant).await
}

/// What one step of [`shut_out`] did.
#[derive(Debug)]
pub struct ShutOut {
    /// Whether anybody lost anything.
    pub changed: bool,
    /// The principals that can no longer log in.
    pub lost_access: Vec<PrincipalId>,
    /// Where the next step begins; empty after the last.
    pub next_cursor: String,
}

/// Of some principals from `cursor` on, shuts out those whom a source has let in and no other has, and takes its groups from all.
///
/// # Errors
/// The store's.
pub async fn shut_out(
    tx: &Transaction,
    tenant: TenantId,
    source: &SourceName,
    cursor: &str,
    entropy: &Entropy,
    now: Timestamp,
) -> Result<ShutOut, Error> {
    tx.use_reserve();
    let page = aesp_identity::list(tx, tenant, None, cursor, PEOPLE_A_STEP).await?;
    let mut done = ShutOut { changed: false, lost_access: Vec::new(), next_cursor: page.next_cursor };
    for principal in page.principals {
        let Some(person) = principal.disowned_by(source) else { continue };
        let change = provision(tx, tenant, &person, OnTakenName::Refuse, entropy, now).await?.change();
        done.changed |= change != Change::None;
        if change == Change::Disabled {
            done.lost_access.push(principal.id);
        }
    }
    Ok(done)
}

pub(crate) async fn key_of(
    tx: &Transaction,
    tenant: TenantId,
    name: &SourceName,
) -> Result<Blind, aesp_storage::Error> {
    tx.blind(tenant, Kind::DIRECTORY, name.as_str()).await
}

/// Signals to the sync job that the tenant's directories have changed.
async fn signal_change(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    let mut row = tx.get::<TenantRow>(TenantId::PLATFORM, &tenant).await?.unwrap_or_default();
    row.changes += 1;
    Ok(tx.put(TenantId::PLATFORM, &tenant, &row).await?)
}
