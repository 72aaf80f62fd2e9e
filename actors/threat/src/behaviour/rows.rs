//! Stores baselines, roles' profiles and the cursor.

use std::collections::BTreeSet;

use aesp_audit::Position;
use aesp_proto::{PrincipalId, TenantId};
use aesp_storage::{Error, Kind, Row, Transaction};
use futures::future::{try_join, try_join_all};
use serde::{Deserialize, Serialize};
use tracing::warn;

use super::{activity::Key, baseline::Baseline, profile::Profile, state::State};

impl Row for Baseline {
    const KIND: Kind = Kind::THREAT_BASELINE;
    type Key = Key;
}

impl Row for Profile {
    const KIND: Kind = Kind::THREAT_ROLE_BASELINE;
    type Key = Key;
}

/// Changes with every change of the other rows, so a copy of them in memory is good as long as this is the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Cursor {
    /// The last event that the stored rows have taken in.
    pub(super) position: Option<Position>,
    pub(super) forgotten: u64,
}

impl Row for Cursor {
    const KIND: Kind = Kind::THREAT_BASELINE_CURSOR;
    type Key = ();
}

/// Deletes a principal's baseline; a copy in the owner node's memory is never stored again. Its roles' profiles stay, and name nobody.
///
/// # Errors
/// The store's.
pub async fn forget(tx: &Transaction, tenant: TenantId, principal: PrincipalId) -> Result<(), Error> {
    if let Some(cursor) = read::<Cursor>(tx, tenant, &()).await? {
        tx.put(tenant, &(), &Cursor { forgotten: cursor.forgotten + 1, ..cursor }).await?;
    }
    tx.delete::<Baseline>(tenant, principal.as_bytes()).await
}

/// Reads a row, and takes a damaged one for none.
pub(super) async fn read<R: Row>(
    tx: &Transaction,
    tenant: TenantId,
    key: &R::Key,
) -> Result<Option<R>, Error> {
    let damaged = |error: &Error| warn!(%tenant, %error, "a baseline is damaged; it is learned again");
    Ok(tx.find::<R>(tenant, key).await?.and_then(|found| found.row.inspect_err(damaged).ok()))
}

/// Returns these baselines and roles' profiles, empty where none is stored.
pub(super) async fn load(
    tx: &Transaction,
    tenant: TenantId,
    (baselines, roles): &(BTreeSet<Key>, BTreeSet<Key>),
) -> Result<State, Error> {
    async fn one<R>(tx: &Transaction, tenant: TenantId, key: &Key) -> Result<(Key, R), Error>
    where
        R: Row<Key = Key> + Default,
    {
        Ok((*key, read(tx, tenant, key).await?.unwrap_or_default()))
    }
    let baselines = try_join_all(baselines.iter().map(|key| one(tx, tenant, key)));
    let roles = try_join_all(roles.iter().map(|key| one(tx, tenant, key)));
    let (baselines, roles) = try_join(baselines, roles).await?;
    Ok(State { baselines: baselines.into_iter().collect(), roles: roles.into_iter().collect() })
}

pub(super) async fn store(
    tx: &Transaction,
    tenant: TenantId,
    state: &State,
    at: Cursor,
) -> Result<(), Error> {
    for (key, baseline) in &state.baselines {
        tx.put(tenant, key, baseline).await?;
    }
    for (key, profile) in &state.roles {
        tx.put(tenant, key, profile).await?;
    }
    tx.put(tenant, &(), &at).await
}

pub(super) fn clear(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    tx.delete_all::<Baseline>(tenant, &[])?;
    tx.delete_all::<Profile>(tenant, &[])?;
    tx.delete_all::<Cursor>(tenant, &[])
}
