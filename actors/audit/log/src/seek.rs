use aesp_proto::{TenantId, Timestamp, v1::AuditLeaf};
use aesp_storage::{Range, Transaction};
use bytes::Bytes;
use prost::Message;

use crate::{
    Error, blocks, cold,
    rows::{self, Position},
};

/// Returns the key in `range` of about the first event at or after `at`, or the range's end: by halving, for times grow
/// along the log but for the little that several writers put them out of order. Also reads the cold archive of the tenant `archived`.
pub(crate) async fn seek(
    tx: &Transaction,
    archived: Option<TenantId>,
    range: &Range,
    at: Timestamp,
) -> Result<Vec<u8>, Error> {
    let one = |reverse| range.clone().limit(1).reverse(reverse).snapshot(true);
    let first = read(tx, archived, one(false)).await?;
    let last = read(tx, archived, one(true)).await?;
    let Some((first, _)) = first.first() else {
        return Ok(range.end.clone());
    };
    let Some((last, _)) = last.first() else {
        return Ok(range.end.clone());
    };
    let prefix = first.slice(..first.len().saturating_sub(rows::POSITION_BYTES));
    let key = |number: u128| [prefix.as_ref(), &number.to_be_bytes()].concat();
    // INVARIANT: every event before `low` is too old; none at or after `high` need be looked at.
    let mut low = number(first)?;
    let mut high = number(last)? + 1;
    while low < high {
        let middle = low + (high - low) / 2;
        let probe = Range::new(key(middle), key(high)).limit(1).snapshot(true);
        match read(tx, archived, probe).await?.first() {
            None => high = middle,
            Some((found, leaf)) => {
                let leaf = AuditLeaf::decode(leaf.as_ref()).map_err(|_| Error::Damaged("an event"))?;
                if Timestamp(leaf.timestamp_ms) < at {
                    low = number(found)? + 1;
                } else {
                    high = middle;
                }
            }
        }
    }
    Ok(key(low))
}

async fn read(
    tx: &Transaction,
    archived: Option<TenantId>,
    range: Range,
) -> Result<Vec<(Bytes, Bytes)>, Error> {
    match archived {
        Some(tenant) => cold::range(tx, tenant, range).await,
        None => blocks::range(tx, range).await,
    }
}

fn number(key: &Bytes) -> Result<u128, Error> {
    let position: Position = rows::position(key).ok_or(Error::Damaged("an event's key"))?;
    Ok(u128::from_be_bytes(position))
}
