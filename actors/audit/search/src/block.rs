//! Blocks: a transposed copy of the terms of 16 segments. Each row holds a sixteenth of one bucket from all 16 segments, so a search
//! reads one row instead of 16, and that row is no larger unless its term is frequent.
//!
//! INVARIANT: a block's row either agrees with its segments' rows or is absent. Code that writes a segment calls [`discard`]
//! in the same transaction.

use aesp_proto::TenantId;
use aesp_storage::{Error as StoreError, Scan, Transaction, encode};

use crate::{
    Error,
    bucket::{self, SLICES, Term},
    postings,
    rows::{BlockRow, MergeRow, Packed},
    segment::sound,
    varint::{Reader, put_bytes},
};

/// Segments of a block.
pub(crate) const SEGMENTS: u64 = 16;
/// A transaction ends after so many buckets, or once it has copied so many bytes.
const STEP_BUCKETS: usize = 32;
const STEP_BYTES: usize = 500_000;

/// Removes the block of this segment, and notes that it is to be merged.
///
/// # Errors
/// The store's.
pub(crate) async fn discard(tx: &Transaction, tenant: TenantId, segment: u64) -> Result<(), StoreError> {
    let block = segment / SEGMENTS;
    tx.delete_all::<BlockRow>(tenant, &encode(&block))?;
    tx.put(tenant, &block, &MergeRow::default()).await
}

/// Returns the first block that is to be merged, if an index of so many segments has all of it.
///
/// # Errors
/// The store's.
pub(crate) async fn due(
    tx: &Transaction,
    tenant: TenantId,
    segments: u64,
) -> Result<Option<(u64, MergeRow)>, StoreError> {
    if segments < SEGMENTS {
        return Ok(None);
    }
    let first = match tx.scan::<MergeRow>(tenant, Scan { limit: 1, ..Scan::default() }).await {
        Ok(mut rows) => rows.pop(),
        // Its merge begins again.
        Err(StoreError::Damaged { .. }) => {
            let rows = tx.find_all::<MergeRow>(tenant).await?;
            rows.into_iter().next().map(|(block, found)| (block, found.row.unwrap_or_default()))
        }
        Err(error) => return Err(error),
    };
    Ok(first.filter(|(block, _)| *block < segments / SEGMENTS))
}

/// Merges the next buckets of the block that is [`due`]; returns whether there was one.
///
/// # Errors
/// [`Error::Segment`] if a row of a segment is gone or damaged, or the store's.
pub(crate) async fn merge(tx: &Transaction, tenant: TenantId, segments: u64) -> Result<bool, Error> {
    let Some((block, begun)) = due(tx, tenant, segments).await? else { return Ok(false) };
    let numbers: Vec<u64> = (block * SEGMENTS..(block + 1) * SEGMENTS).collect();
    let mut bytes = 0;
    for (done, bucket) in (begun.next_bucket..=u8::MAX).enumerate() {
        if done >= STEP_BUCKETS || bytes >= STEP_BYTES {
            tx.put(tenant, &block, &MergeRow { next_bucket: bucket }).await?;
            return Ok(true);
        }
        // Read with a conflict: what is erased meanwhile is not copied.
        let rows = postings::of_segments(tx, tenant, bucket, &numbers).await?;
        let mut merged = vec![Vec::new(); SLICES];
        for (row, &number) in rows.iter().zip(&numbers) {
            let slices = bucket::slices(row).map_err(|_| Error::Segment(number))?;
            for (out, slice) in merged.iter_mut().zip(&slices) {
                put_bytes(out, slice);
            }
        }
        for (slice, row) in (0_u8..).zip(merged) {
            bytes += row.len();
            tx.put(tenant, &(block, [bucket, slice]), &BlockRow(Packed(row))).await?;
        }
        tokio::task::yield_now().await;
    }
    tx.delete::<MergeRow>(tenant, &block).await?;
    Ok(true)
}

/// Returns the term's slice of each of these segments, which ascend within one block; nothing if it is not merged.
///
/// # Errors
/// [`Error::Segment`] if the row is damaged, whose repair discards the block; or the store's.
pub(crate) async fn read(
    tx: &Transaction,
    tenant: TenantId,
    term: Term,
    numbers: &[u64],
) -> Result<Option<Vec<Vec<u8>>>, Error> {
    let Some(&first) = numbers.first() else { return Ok(None) };
    let block = first / SEGMENTS;
    let BlockRow(Packed(row)) = match tx.get::<BlockRow>(tenant, &(block, term.slice())).await {
        Ok(None) => return Ok(None),
        row => sound(row, first)?,
    };
    let mut reader = Reader(&row);
    let mut out = Vec::with_capacity(numbers.len());
    for number in block * SEGMENTS..(block + 1) * SEGMENTS {
        let slice = reader.bytes().map_err(|_| Error::Segment(first))?;
        if numbers.get(out.len()) == Some(&number) {
            out.push(slice.to_vec());
        }
    }
    Ok(Some(out))
}
