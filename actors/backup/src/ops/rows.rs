//! Backup state in the store, for the next node that takes backups. The rows are plain cluster settings.

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Error, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use super::fdb::times;

/// The last drill.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrillRow {
    /// When it ran.
    pub at: Timestamp,
    /// Whether the restored store passed every check.
    pub passed: bool,
    /// Why it failed.
    pub reason: String,
    /// Whether it failed because a service did, so that it is repeated soon.
    #[serde(default)]
    pub interrupted: bool,
    /// How old the end of the backup was.
    pub rpo_ms: u64,
    /// How long the restore took.
    pub rto_ms: u64,
    /// The version that was restored.
    pub version: u64,
}

/// Asks for a snapshot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct OrderRow {
    /// How many were asked for.
    pub(super) number: u64,
    /// When the last one was.
    pub(super) at: Timestamp,
}

impl Row for DrillRow {
    const KIND: Kind = Kind::CLUSTER;
    const SEALED: bool = false;
    type Key = String;
}

impl Row for OrderRow {
    const KIND: Kind = Kind::CLUSTER;
    const SEALED: bool = false;
    type Key = String;
}

const DRILL: &str = "backup-drill";
const ORDER: &str = "backup-order";

impl DrillRow {
    pub(crate) async fn keep(&self, tx: &Transaction) -> Result<(), Error> {
        tx.put(TenantId::PLATFORM, &DRILL.to_owned(), self).await
    }
}

/// Returns the last drill that anybody made.
pub async fn last_drill(tx: &Transaction) -> Result<Option<DrillRow>, Error> {
    tx.get(TenantId::PLATFORM, &DRILL.to_owned()).await
}

/// Returns the last order of a snapshot.
pub(super) async fn order(tx: &Transaction) -> Result<OrderRow, Error> {
    let row = tx.get(TenantId::PLATFORM, &ORDER.to_owned()).await?;
    Ok(row.unwrap_or_default())
}

/// Asks the node that takes the backups for a snapshot.
pub async fn order_snapshot(tx: &Transaction, now: Timestamp) -> Result<(), Error> {
    let order = OrderRow { number: order(tx).await?.number + 1, at: now };
    tx.put(TenantId::PLATFORM, &ORDER.to_owned(), &order).await
}

/// Removes what rows that come from another store or server say of its backups. Nothing has backed them up in their new place.
pub(crate) async fn forget_backups(tx: &Transaction) -> Result<(), Error> {
    tx.delete::<DrillRow>(TenantId::PLATFORM, &DRILL.to_owned()).await?;
    tx.delete::<OrderRow>(TenantId::PLATFORM, &ORDER.to_owned()).await?;
    let (first, last) = times::keys();
    tx.clear_range_raw(&first, &last)
}
