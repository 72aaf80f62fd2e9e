//! Reads and opens the next events of a log.

use aesp_audit::{Error, Opener, Position, events};
use aesp_proto::{
    TenantId, Timestamp,
    v1::{AuditEvent, AuditLeaf},
};
use aesp_storage::Transaction;
use prost::Message;

use super::{
    activity::{Hasher, is_activity},
    rows::{self, Cursor},
};

const STEP_EVENTS: usize = 1_000;
const STEP_BYTES: usize = 4 << 20;

/// The next part of a log.
pub(super) struct Page {
    /// The events that may be activities, each with its sealed part.
    pub(super) events: Vec<(Position, AuditLeaf, AuditEvent)>,
    pub(super) last: Position,
    pub(super) is_full: bool,
    pub(super) hasher: Hasher,
}

/// Returns the stored cursor and what follows it, or follows the position that was read `ahead` of that same cursor.
pub(super) async fn next_page(
    tx: &Transaction,
    tenant: TenantId,
    ahead: Option<(Cursor, Option<Position>)>,
) -> Result<(Option<Cursor>, Option<Page>), Error> {
    let Some(stored) = rows::read::<Cursor>(tx, tenant, &()).await? else { return Ok((None, None)) };
    let after = ahead.filter(|(of, _)| *of == stored).map_or(stored.position, |(_, read)| read);
    let found = events::after(tx, tenant, after, STEP_EVENTS, STEP_BYTES).await?;
    let Some(&(last, _)) = found.last() else { return Ok((Some(stored), None)) };
    let is_full =
        found.len() >= STEP_EVENTS || found.iter().map(|(_, leaf)| leaf.len()).sum::<usize>() >= STEP_BYTES;
    // The sealer reports a damaged event.
    let leaves = found.into_iter().filter_map(|(at, leaf)| Some((at, AuditLeaf::decode(leaf).ok()?)));
    let (positions, leaves): (Vec<_>, Vec<_>) = leaves.filter(|(_, leaf)| is_activity(leaf)).unzip();
    let mut opener = Opener::load(tx, tenant).await?;
    opener.learn(tx, &leaves).await?;
    let events = Vec::from_iter(positions.into_iter().zip(leaves).map(|(at, leaf)| {
        let inside = opener.inside(&leaf);
        (at, leaf, inside)
    }));
    let hasher = Hasher::new(&*tx.tenant_keys(tenant).await?);
    Ok((Some(stored), Some(Page { events, last, is_full, hasher })))
}

/// Returns the time of the oldest event that the stored baselines have not taken in. Nothing if there is none, or no baselines are kept.
///
/// # Errors
/// Those of the store and the audit log.
pub async fn waiting_since(tx: &Transaction, tenant: TenantId) -> Result<Option<Timestamp>, Error> {
    let Some(stored) = rows::read::<Cursor>(tx, tenant, &()).await? else { return Ok(None) };
    let next = events::after(tx, tenant, stored.position, 1, STEP_BYTES).await?.into_iter().next();
    let leaf = next.and_then(|(_, leaf)| AuditLeaf::decode(leaf).ok());
    Ok(leaf.map(|leaf| Timestamp(leaf.timestamp_ms)))
}
