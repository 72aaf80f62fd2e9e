//! Blocks: about a hundred sealed events in one row. LMDB leaves a page with rows of an event's size partly empty, and each row repeats
//! its key and the ids of its tenant, caller and writer; a block avoids both.
//!
//! A block has the key of its last event. Its value is a zero byte, with which no leaf begins, and a zstd frame of its events' rows.
//! [`range`] returns the same rows whether they are in blocks or not.

use std::sync::{Arc, LazyLock};

use aesp_proto::TenantId;
use aesp_storage::{Kind, Range, Transaction};
use bytes::{Buf, Bytes};
use quick_cache::sync::Cache;

use crate::{
    Error, cold,
    rows::{self, PREFIX_BYTES, Position},
};

const MARK: u8 = 0;
/// The most bytes of rows in a block: more than the largest leaf, and less than the store takes as a value.
const BODY_BYTES: usize = 90_000;
/// What [`join`] adds to a row.
const LENGTH_BYTES: usize = 5;
/// Most of a leaf is encrypted, so only repetitions are worth looking for.
const COMPRESSION: i32 = -1;
/// The most that one transaction packs: more than the sealer seals in a step.
const PACK_BYTES: usize = 5_000_000;
/// Rows that are read at once while they may be blocks, and after one that wasn't.
const FEW_ROWS: usize = 8;
const MANY_ROWS: usize = 256;

pub(crate) type Row = (Bytes, Bytes);
/// A block's value, and its rows.
type Unpacked = (Bytes, Arc<[Row]>);

/// The blocks that were read last, 10 MB at most: exports, archives and searches read a block's events one commit at a time.
static UNPACKED: LazyLock<Cache<Bytes, Unpacked>> = LazyLock::new(|| Cache::new(48));

/// Packs the events up to `last` that follow the last block, as far as they fill blocks.
///
/// # Errors
/// The store's.
pub async fn pack(tx: &Transaction, tenant: TenantId, last: Position) -> Result<(), Error> {
    // INVARIANT: this read conflicts with the archive, so what it takes out of the store doesn't come back.
    cold::end(tx, tenant).await?;
    let prefix = rows::events(tenant);
    let end = [prefix.as_slice(), &last, &[0]].concat();
    let mut rest = Range::new(prefix, end).limit(FEW_ROWS).reverse(true).snapshot(true);
    let mut loose = Vec::new();
    let mut bytes = 0;
    while bytes < PACK_BYTES {
        let before = loose.len();
        loose.extend(tx.range_raw(rest.clone()).await?.into_iter().take_while(|row| !is_block(row)));
        if loose.len() < before + FEW_ROWS {
            break;
        }
        bytes += loose[before..].iter().map(size).sum::<usize>();
        rest.end = loose[loose.len() - 1].0.to_vec();
    }
    loose.reverse();
    let mut first = 0;
    let mut bytes = 0;
    for (at, row) in loose.iter().enumerate() {
        if bytes + size(row) > BODY_BYTES && at > first {
            write(tx, &loose[first..at])?;
            first = at;
            bytes = 0;
        }
        bytes += size(row);
    }
    Ok(())
}

/// Removes the events before the key `end`, also from a block that goes on behind it.
pub(crate) async fn clear_before(tx: &Transaction, end: &[u8]) -> Result<(), Error> {
    if let Some(block) = next(tx, end, false).await?.filter(is_block) {
        let rows = unpack(block)?;
        write(tx, &rows[before(&rows, end)..])?;
    }
    Ok(tx.clear_range_raw(&end[..PREFIX_BYTES], end)?)
}

/// Reads a range of the store's part of a log.
pub(crate) async fn range(tx: &Transaction, range: Range) -> Result<Vec<Row>, Error> {
    if range.start.get(PREFIX_BYTES - 2..PREFIX_BYTES) != Some(&Kind::AUDIT_EVENT.to_bytes()) {
        return Ok(tx.range_raw(range).await?);
    }
    let add = |found: &mut Vec<Row>, row: Row| {
        if !is_block(&row) {
            found.push(row);
            return Ok(());
        }
        let rows = unpack(row)?;
        let left = range.limit - found.len();
        let inside = rows[..before(&rows, &range.end)].iter().skip(before(&rows, &range.start)).cloned();
        if range.reverse {
            found.extend(inside.rev().take(left));
        } else {
            found.extend(inside.take(left));
        }
        Ok::<_, Error>(())
    };
    // The first row behind the range may be a block that begins in it.
    let behind = async || Ok::<_, Error>(next(tx, &range.end, true).await?.filter(is_block));
    let mut found = Vec::new();
    let mut rest = range.clone();
    let mut page = FEW_ROWS;
    if range.reverse
        && let Some(block) = behind().await?
    {
        add(&mut found, block)?;
    }
    while found.len() < range.limit {
        rest.limit = page.min(range.limit - found.len());
        let rows = tx.range_raw(rest.clone()).await?;
        let last = if rows.len() == rest.limit { rows.last().cloned() } else { None };
        for row in rows {
            if found.len() < range.limit {
                add(&mut found, row)?;
            }
        }
        let Some(last) = last else { break };
        page = if is_block(&last) { FEW_ROWS } else { MANY_ROWS };
        if range.reverse {
            rest.end = last.0.to_vec();
        } else {
            rest.start = [&last.0[..], &[0]].concat();
        }
    }
    if !range.reverse
        && found.len() < range.limit
        && let Some(block) = behind().await?
    {
        add(&mut found, block)?;
    }
    // LMDB's reads never wait, so a long scan would keep the thread from the node's lease and its peers.
    if found.len() > FEW_ROWS {
        tokio::task::yield_now().await;
    }
    Ok(found)
}

/// Reads the leaf of an event's key, if it is in the store.
pub(crate) async fn get(tx: &Transaction, key: &[u8]) -> Result<Option<Bytes>, Error> {
    let Some(row) = next(tx, key, true).await? else { return Ok(None) };
    let rows = if is_block(&row) { unpack(row)? } else { [row].into() };
    Ok(rows.get(before(&rows, key)).filter(|(found, _)| found == key).map(|(_, leaf)| leaf.clone()))
}

/// Returns how many of the rows lie before a key.
fn before(rows: &[Row], key: &[u8]) -> usize {
    rows.partition_point(|(at, _)| at.as_ref() < key)
}

/// Returns the first row of a tenant's events at or behind a key.
async fn next(tx: &Transaction, key: &[u8], snapshot: bool) -> Result<Option<Row>, Error> {
    let is_events = |prefix: &&[u8]| prefix.ends_with(&Kind::AUDIT_EVENT.to_bytes());
    let Some(prefix) = key.get(..PREFIX_BYTES).filter(is_events) else { return Ok(None) };
    let range = Range { start: key.to_vec(), ..Range::prefix(prefix) };
    Ok(tx.range_raw(range.limit(1).snapshot(snapshot)).await?.pop())
}

fn is_block((_, value): &Row) -> bool {
    value.first() == Some(&MARK)
}

fn size((key, value): &Row) -> usize {
    key.len() + value.len() + LENGTH_BYTES
}

/// Replaces rows with their block.
fn write(tx: &Transaction, rows: &[Row]) -> Result<(), Error> {
    let Some((first, _)) = rows.first() else { return Ok(()) };
    let Some((last, _)) = rows.last() else { return Ok(()) };
    let frame = zstd::bulk::compress(&join(rows)?, COMPRESSION)
        .map_err(|_| Error::Damaged("a block can't be packed"))?;
    if first < last {
        tx.clear_range_raw(first, last)?;
    }
    Ok(tx.set_raw(last, &[&[MARK], frame.as_slice()].concat())?)
}

pub(crate) fn unpack((key, value): Row) -> Result<Arc<[Row]>, Error> {
    // INVARIANT: only for the same bytes, so a change in the store is seen.
    if let Some((_, rows)) = UNPACKED.get(&key).filter(|(known, _)| *known == value) {
        return Ok(rows);
    }
    let body = value.get(1..).and_then(|frame| zstd::bulk::decompress(frame, BODY_BYTES).ok());
    let rows = body.and_then(|body| split(body.into()));
    // A block holds only its own tenant's events, up to its key.
    let is_own = |rows: &Vec<Row>| {
        rows.last().is_some_and(|(last, _)| *last == key)
            && rows[0].0.get(..PREFIX_BYTES) == key.get(..PREFIX_BYTES)
    };
    let rows = Arc::from(rows.filter(is_own).ok_or(Error::Damaged("a block of events"))?);
    UNPACKED.insert(key, (value, Arc::clone(&rows)));
    Ok(rows)
}

/// Writes rows in the order of their keys, each as `length of the key (1) | key | length of the value (4, big-endian) | value`.
pub(crate) fn join(rows: &[Row]) -> Result<Vec<u8>, Error> {
    let mut body = Vec::with_capacity(rows.iter().map(size).sum());
    for (key, value) in rows {
        let length = u8::try_from(key.len()).map_err(|_| Error::Damaged("a key of the log"))?;
        let value_length = u32::try_from(value.len()).map_err(|_| Error::Damaged("a value of the log"))?;
        body.push(length);
        body.extend_from_slice(key);
        body.extend_from_slice(&value_length.to_be_bytes());
        body.extend_from_slice(value);
    }
    Ok(body)
}

/// Reads what [`join`] wrote.
pub(crate) fn split(mut body: Bytes) -> Option<Vec<Row>> {
    let take = |body: &mut Bytes, length: usize| (length <= body.len()).then(|| body.split_to(length));
    let mut rows: Vec<Row> = Vec::new();
    while body.has_remaining() {
        let length = usize::from(body.try_get_u8().ok()?);
        let key = take(&mut body, length)?;
        let length = usize::try_from(body.try_get_u32().ok()?).ok()?;
        let value = take(&mut body, length)?;
        if rows.last().is_some_and(|(before, _)| *before >= key) {
            return None;
        }
        rows.push((key, value));
    }
    Some(rows)
}

#[cfg(test)]
mod tests {
    use aesp_storage::Store;
    use proptest::{collection::vec, prelude::*};

    use super::*;

    const TENANT: TenantId = TenantId::PLATFORM;

    /// Events have even places, so that there are keys between them.
    fn key(place: usize) -> Vec<u8> {
        [rows::events(TENANT).as_slice(), &(place as u128).to_be_bytes()].concat()
    }

    async fn check(sizes: &[usize], packed: &[usize], cleared: usize, reads: &[(usize, usize, usize, bool)]) {
        let store = Store::for_tests();
        let row = |(at, size): (usize, &usize)| {
            (key(2 * at).into(), [vec![8], vec![at as u8; *size]].concat().into())
        };
        let all: &[Row] = &Vec::from_iter(sizes.iter().enumerate().map(row));
        let stored = store.run_borrowing(|tx| {
            Box::pin(async move { all.iter().try_for_each(|(key, leaf)| tx.set_raw(key, leaf)) })
        });
        stored.await.unwrap();
        for &last in packed {
            store.run(move |tx| Box::pin(pack(tx, TENANT, (last as u128).to_be_bytes()))).await.unwrap();
        }
        store.run(move |tx| Box::pin(async move { clear_before(tx, &key(cleared)).await })).await.unwrap();
        for &(start, end, limit, reverse) in reads {
            let mut expected = all.to_vec();
            expected.retain(|(at, _)| *at >= key(start.max(cleared)) && *at < key(end));
            if reverse {
                expected.reverse();
            }
            expected.truncate(limit);
            let asked = Range::new(key(start), key(end)).limit(limit).reverse(reverse);
            assert!(store.run(move |tx| Box::pin(range(tx, asked.clone()))).await.unwrap() == expected);
            let leaf = all
                .iter()
                .find(|(at, _)| *at == key(start) && start >= cleared)
                .map(|(_, leaf)| leaf.clone());
            assert!(
                store.run(move |tx| Box::pin(async move { get(tx, &key(start)).await })).await.unwrap()
                    == leaf
            );
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(48))]

        #[test]
        fn events_read_the_same_wherever_blocks_begin_and_end(
            sizes in vec(prop_oneof![0..900_usize, 0..20_000_usize, Just(65_534)], 0..60),
            packed in vec(0..130_usize, 0..4),
            cleared in 0..40_usize,
            reads in vec((0..130_usize, 0..130_usize, 0..70_usize, any::<bool>()), 20),
        ) {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(check(&sizes, &packed, cleared, &reads));
        }
    }

    #[test]
    fn a_block_that_is_cut_or_lies_under_another_key_is_damaged() {
        let rows: [Row; 2] = [1, 2].map(|place| (key(place).into(), Bytes::from_static(b"\x08leaf")));
        let value =
            Bytes::from([vec![MARK], zstd::bulk::compress(&join(&rows).unwrap(), 1).unwrap()].concat());
        assert_eq!(*unpack((key(2).into(), value.clone())).unwrap(), rows);
        assert!(unpack((key(3).into(), value.clone())).is_err());
        assert!(unpack((key(2).into(), value.slice(..value.len() - 1))).is_err());
    }
}
