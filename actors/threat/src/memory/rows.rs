//! Stores a principal's records.
//!
//! A record is a sealed row. A seal is bound to its key, which therefore can't hold a versionstamp. So each record also has an entry in an
//! index, which is a key without a value. The index has the order of the commits, and a node reads it from where it left off.
//!
//! ```text
//! THREAT_SEEN         person · principal · time · random
//! THREAT_SEEN_INDEX   person · principal · log epoch · versionstamp · time · random · weight
//! ```
//!
//! Versionstamps begin again in a store that was imported, and the log epoch keeps them in order.

use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::{Error, Kind, Range, Row, RowKey, Transaction, Versionstamp, encode, row_key};
use bytes::Bytes;
use data_encoding::BASE64_NOPAD;
use futures::future::try_join;
use serde::{Deserialize, Serialize};

use super::Owner;
use crate::{
    Source,
    seen::{Alias, Key, MAX_WEIGHT, RECORD_WEIGHT, Record, RecordId},
};

/// One more than the most records that a replica keeps.
const MAX_ENTRIES: usize = MAX_WEIGHT / RECORD_WEIGHT + 1;
/// How many entries one transaction of the expiry looks at.
const EXPIRY_PAGE: usize = 500;
/// The tenant and the kind, with which every key begins.
const KEY_PREFIX_BYTES: usize = 18;

/// The person whom the principal acts for, or else the principal, and then the principal. So erasing a person deletes one range.
type OwnerKey = (PrincipalId, PrincipalId);
type IndexKey = (OwnerKey, (u32, Versionstamp), (Timestamp, u64, u32));

/// A [`Record`] whose hashes are big-endian, in base64.
#[derive(Serialize, Deserialize)]
struct SeenRow {
    source: Option<Source>,
    mentioned: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    aliases: Vec<Alias>,
    vouched: String,
    overflows: bool,
}

impl Row for SeenRow {
    const KIND: Kind = Kind::THREAT_SEEN;
    type Key = (OwnerKey, Timestamp, u64);
}

/// An entry of the index.
pub(super) struct Entry {
    pub(super) key: Bytes,
    pub(super) id: RecordId,
    pub(super) weight: usize,
    owner: OwnerKey,
}

impl Entry {
    fn decode(key: Bytes) -> Result<Self, Error> {
        let decoded = IndexKey::decode(&key[KEY_PREFIX_BYTES..]).map_err(|_| damaged())?;
        let (owner, _, (at, random, weight)) = decoded;
        Ok(Self { key, id: RecordId { at, random }, weight: weight as usize, owner })
    }
}

/// Where one principal's records are, and how its values are hashed.
pub(super) struct Log {
    pub(super) key: Key,
    tenant: TenantId,
    owner: OwnerKey,
    /// It changes only while no node runs.
    log_epoch: u32,
}

impl Log {
    pub(super) async fn open(tx: &Transaction, owner: Owner) -> Result<Self, Error> {
        let Owner { tenant, principal, on_behalf_of } = owner;
        let owner = (on_behalf_of.unwrap_or(principal), principal);
        let (keys, log_epoch) = try_join(tx.tenant_keys(tenant), tx.log_epoch()).await?;
        let key = Key(keys.digest(&[b"provenance".as_slice(), &encode(&owner)].concat()));
        Ok(Self { key, tenant, owner, log_epoch })
    }

    pub(super) async fn append(&self, tx: &Transaction, id: RecordId, record: &Record) -> Result<(), Error> {
        let row = SeenRow {
            source: record.source.clone(),
            mentioned: pack(&record.mentioned),
            aliases: record.aliases.clone(),
            vouched: pack(&record.vouched),
            overflows: record.overflows,
        };
        tx.put_over_whole(self.tenant, &(self.owner, id.at, id.random), &row).await?;
        let weight = u32::try_from(record.weight()).unwrap_or(u32::MAX);
        let prefix = index(self.tenant, &(self.owner, self.log_epoch));
        tx.set_versionstamped_key(&prefix, &encode(&(id.at, id.random, weight)), &[])
    }

    /// Returns the last entries after the one with this key, the newest first.
    pub(super) async fn entries(&self, tx: &Transaction, after: Option<&Bytes>) -> Result<Vec<Entry>, Error> {
        let mut range = Range::prefix(&index(self.tenant, &self.owner)).reverse(true).limit(MAX_ENTRIES);
        if let Some(after) = after {
            range.start = Range::prefix(after).end;
        }
        read_index(tx, range).await
    }

    /// Returns a record, unless it has been deleted.
    pub(super) async fn record(&self, tx: &Transaction, id: RecordId) -> Result<Option<Record>, Error> {
        let key = (self.owner, id.at, id.random);
        let Some(row) = tx.get::<SeenRow>(self.tenant, &key).await? else { return Ok(None) };
        let mentioned = unpack(&row.mentioned)?;
        let vouched = unpack(&row.vouched)?;
        Ok(Some(Record {
            source: row.source,
            mentioned,
            aliases: row.aliases,
            vouched,
            overflows: row.overflows,
        }))
    }
}

/// Deletes the faded records of one page of a tenant's index, from a key on or else from the start. Returns where the next page begins.
pub(super) async fn expire(
    tx: &Transaction,
    tenant: TenantId,
    from: Option<&[u8]>,
    now: Timestamp,
) -> Result<Option<Vec<u8>>, Error> {
    let mut range = Range::prefix(&index(tenant, &())).limit(EXPIRY_PAGE).snapshot(true);
    if let Some(from) = from {
        range.start = from.to_vec();
    }
    let page = read_index(tx, range).await?;
    for entry in &page {
        if entry.id.has_faded(now) {
            tx.delete::<SeenRow>(tenant, &(entry.owner, entry.id.at, entry.id.random)).await?;
            tx.clear_raw(&entry.key)?;
        }
    }
    let Some(last) = page.get(EXPIRY_PAGE - 1) else { return Ok(None) };
    // What follows a principal's record that still counts is newer.
    let passed = if last.id.has_faded(now) { last.key.to_vec() } else { index(tenant, &last.owner) };
    Ok(Some(Range::prefix(&passed).end))
}

/// Deletes what a principal has seen, and what agents have seen on its behalf.
pub(crate) fn forget(tx: &Transaction, tenant: TenantId, principal: PrincipalId) -> Result<(), Error> {
    tx.delete_all::<SeenRow>(tenant, &encode(&principal))?;
    let entries = Range::prefix(&index(tenant, &principal));
    tx.clear_range_raw(&entries.start, &entries.end)
}

/// Returns what the keys of the index begin with whose first parts are these.
fn index(tenant: TenantId, parts: &impl RowKey) -> Vec<u8> {
    row_key(tenant, Kind::THREAT_SEEN_INDEX, &encode(parts))
}

async fn read_index(tx: &Transaction, range: Range) -> Result<Vec<Entry>, Error> {
    let rows = tx.range_raw(range).await?;
    rows.into_iter().map(|(key, _)| Entry::decode(key)).collect()
}

fn pack(hashes: &[u64]) -> String {
    BASE64_NOPAD.encode(&Vec::from_iter(hashes.iter().flat_map(|hash| hash.to_be_bytes())))
}

fn unpack(text: &str) -> Result<Vec<u64>, Error> {
    let bytes = BASE64_NOPAD.decode(text.as_bytes()).map_err(|_| damaged())?;
    bytes.chunks(8).map(|hash| u64::decode(hash).map_err(|_| damaged())).collect()
}

fn damaged() -> Error {
    Error::Damaged {
        what: "a row of what a principal has seen does not decode".into(),
        remedy: "restore the store from a backup".into(),
    }
}
