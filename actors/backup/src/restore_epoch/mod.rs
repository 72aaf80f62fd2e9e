//! Starts a restore epoch, which a restored or imported store needs before a node may start on it: a new log epoch, counters above all
//! old values, and no old tokens. Nothing that the original store issued, even after the restored point, may be valid or be issued again.

mod epoch;
mod error;
#[cfg(test)]
mod tests;

use std::{sync::Arc, time::Duration};

use aesp_audit::{Origin, open_origins};
use aesp_proto::{Clock, Entropy, TenantId, Timestamp};
use aesp_storage::{Kind, Range, Store, Transaction, row_key};
use tokio::time::sleep;

use self::epoch::RestoreEpoch;
pub(crate) use self::epoch::{Arrival, Stage};
pub use self::{epoch::key, error::Error};

/// More than anybody can have counted in what is lost after the restored point: revisions, permission changes, epochs of shards,
/// nodes. So nobody has to know what was.
pub(crate) const GAP: u64 = 1 << 32;
/// Begins the id of an adoption. Unlike a restore or an import, one that was cut off has all its rows.
pub(crate) const ADOPTION: &str = "adoption";
/// Tenants that are changed in one transaction.
const TENANTS_AT_ONCE: usize = 256;

/// What a new restore epoch is restored from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Descent {
    /// What was done: `restore` or `import`.
    pub cause: &'static str,
    /// Identifies this restore epoch among those of the cluster: beginning it a second time changes nothing.
    pub id: String,
    /// The cluster that it was.
    pub cluster: String,
    /// The version of the last commit that was restored.
    pub version: u64,
    /// When that was committed.
    pub time: Timestamp,
}

/// What was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewEpoch {
    /// What the keys of the audit log begin with from now on.
    pub log_epoch: u32,
    /// Tenants, the platform among them.
    pub tenants: u64,
    /// Logs that were opened by this run; the others had been before a crash.
    pub origins: u64,
    /// Nodes from before the restore whose rows were removed.
    pub nodes: u64,
}

/// Begins a restore epoch, in several transactions: run it again if it was cut off.
///
/// The log epoch, revisions, incarnations, permission changes and shards' epochs start above all old ones. Rows of nodes, open join
/// tokens, refresh tokens, connections and the keys that signed access tokens are gone: a token that was revoked after the restored point,
/// or issued after it, opens nothing. API keys, passwords and certificates are as they were at that point. Each tenant's audit
/// log goes on with an event `store.restored` that names its last head.
///
/// `watch_for` is how long node rows are watched for a live node; zero if no other process can have the store open.
///
/// # Errors
/// [`Error::Serving`] if a node is running on the store; the store's and the audit log's.
pub async fn begin_epoch(
    store: &Store,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    descent: &Descent,
    watch_for: Duration,
) -> Result<NewEpoch, Error> {
    let nodes = watch(store, watch_for).await?;
    let now = clock.now();
    let begun = store.run_borrowing(|tx| Box::pin(begin(tx, descent, nodes.clone(), now)));
    let restore_epoch = begun.await?;
    let mut new_epoch =
        NewEpoch { log_epoch: restore_epoch.log_epoch, tenants: 0, origins: 0, nodes: restore_epoch.nodes };
    if restore_epoch.stage == Stage::Done {
        return Ok(new_epoch);
    }
    let mut last = None;
    loop {
        let tenants = store.run(move |tx| Box::pin(next(tx, last))).await?;
        let Some(end) = tenants.last().copied() else { break };
        new_epoch.tenants += tenants.len() as u64;
        last = Some(end);
    }
    let details = vec![
        ("cause".to_owned(), descent.cause.to_owned()),
        ("cluster".to_owned(), descent.cluster.clone()),
        ("restored_version".to_owned(), descent.version.to_string()),
        ("restored_to_ms".to_owned(), descent.time.0.to_string()),
    ];
    let origin = Origin { log_epoch: restore_epoch.log_epoch, details };
    new_epoch.origins = open_origins(store, clock, entropy, &origin).await?;
    let done = RestoreEpoch { stage: Stage::Done, ..restore_epoch };
    store.run_borrowing(|tx| Box::pin(done.keep(tx))).await?;
    Ok(new_epoch)
}

/// Makes sure that neither the start of a restore epoch nor the import of a tenant was cut off.
///
/// # Errors
/// [`Error::Unfinished`], [`Error::Unadopted`] or [`Error::Arriving`] if one was; the store's.
pub async fn check(store: &Store) -> Result<(), Error> {
    store.run(|tx| Box::pin(check_in(tx))).await
}

pub(crate) async fn check_in(tx: &Transaction) -> Result<(), Error> {
    if let Some(RestoreEpoch { stage: Stage::Begun, descent, .. }) = RestoreEpoch::load(tx).await? {
        return Err(if descent.starts_with(ADOPTION) { Error::Unadopted } else { Error::Unfinished });
    }
    match Arrival::load(tx).await? {
        Some(Arrival { tenant, .. }) => Err(Error::Arriving { tenant }),
        None => Ok(()),
    }
}

/// Makes sure that no node is running on the store: none of their rows changes for so long.
pub(crate) async fn quiet(store: &Store, watch_for: Duration) -> Result<(), Error> {
    watch(store, watch_for).await.map(|_| ())
}

/// Keeps nodes off a store that is being filled, until [`begin_epoch`].
///
/// # Errors
/// The store's.
pub async fn lock_out_nodes(tx: &Transaction, why: &str) -> Result<(), aesp_storage::Error> {
    let filling =
        RestoreEpoch { descent: format!("{why}, unfinished"), stage: Stage::Begun, log_epoch: 0, nodes: 0 };
    filling.keep(tx).await
}

type Rows = Vec<(Vec<u8>, Vec<u8>)>;

async fn nodes(tx: &Transaction) -> Result<Rows, Error> {
    let rows = tx.range_raw(Range::prefix(&row_key(TenantId::PLATFORM, Kind::NODE, &[]))).await?;
    Ok(rows.into_iter().map(|(key, row)| (key.to_vec(), row.to_vec())).collect())
}

/// Returns the rows of nodes once none of them has changed for so long.
async fn watch(store: &Store, watch_for: Duration) -> Result<Rows, Error> {
    let seen = store.run(|tx| Box::pin(nodes(tx))).await?;
    if seen.is_empty() || watch_for.is_zero() {
        return Ok(seen);
    }
    sleep(watch_for).await;
    let still = store.run(|tx| Box::pin(nodes(tx))).await?;
    if still == seen { Ok(seen) } else { Err(Error::Serving) }
}

/// Changes what is the platform's.
async fn begin(
    tx: &Transaction,
    descent: &Descent,
    seen: Rows,
    now: Timestamp,
) -> Result<RestoreEpoch, Error> {
    let known = RestoreEpoch::load(tx).await?.filter(|restore_epoch| restore_epoch.descent == descent.id);
    if let Some(restore_epoch) = known {
        return Ok(restore_epoch);
    }
    if nodes(tx).await? != seen {
        return Err(Error::Serving);
    }
    // By the clock, because the lost part may have held restore epochs that are unknown here.
    let least = u32::try_from(now.0 / 1_000).unwrap_or_default();
    let log_epoch = tx.raise_log_epoch(least).await?;
    tx.raise_incarnation(GAP).await?;
    tx.restart_permissions(GAP).await?;
    tx.free_shards(GAP).await?;
    for kind in [Kind::NODE, Kind::JOIN_TOKEN, Kind::SIGNING_KEY] {
        clear(tx, TenantId::PLATFORM, kind)?;
    }
    let restore_epoch = RestoreEpoch {
        descent: descent.id.clone(),
        stage: Stage::Begun,
        log_epoch,
        nodes: seen.len() as u64,
    };
    restore_epoch.keep(tx).await?;
    Ok(restore_epoch)
}

/// Changes the tenants after `last`, and returns them.
async fn next(tx: &Transaction, last: Option<TenantId>) -> Result<Vec<TenantId>, Error> {
    let tenants = tx.tenants_with_rows(last, TENANTS_AT_ONCE).await?;
    for tenant in &tenants {
        tx.raise_revision(*tenant, GAP).await?;
        clear(tx, *tenant, Kind::REFRESH_FAMILY)?;
        clear_connections(tx, *tenant)?;
    }
    Ok(tenants)
}

/// Removes people's OAuth tokens: a connection may have ended since the restored point, and a provider takes a refresh token that has
/// rotated since for a stolen one. Nothing is revoked, because the original store may still serve.
pub(crate) fn clear_connections(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    for kind in [
        Kind::CONNECTION,
        Kind::CONNECTION_GRANT,
        Kind::CONNECTION_BY_SERVER,
        Kind::CONNECTION_BY_OPERATOR,
        Kind::CONNECTION_LOGIN,
    ] {
        clear(tx, tenant, kind)?;
    }
    Ok(())
}

fn clear(tx: &Transaction, tenant: TenantId, kind: Kind) -> Result<(), Error> {
    let rows = Range::prefix(&row_key(tenant, kind, &[]));
    Ok(tx.clear_range_raw(&rows.start, &rows.end)?)
}
