//! Checks stored events against the batches that their writers signed, before anything else signs them.

use std::collections::BTreeMap;

use aesp_audit_receipt::head;
use aesp_merkle::{Hash, Tree, leaf_hash};
use aesp_proto::{
    TenantId, WriterId,
    v1::{AuditBatch, AuditBatchProof},
};
use aesp_storage::{Range, Transaction};
use bytes::Bytes;
use data_encoding::HEXLOWER;
use prost::Message;

use crate::{
    Error, PublicKey, batch_keys,
    chain_check::check_signature,
    cold, events,
    rows::{self, Commit, Position},
};

/// What the batches add to the chain of one writer.
#[derive(Clone, Debug)]
pub struct Chain {
    /// The sequence that the chain must have come to before.
    pub from: u64,
    /// The sequence that its next batch begins with.
    pub next: u64,
    last: AuditBatchProof,
}

/// The chains that grew, or what is not as it was signed.
pub type Verdict = Result<BTreeMap<WriterId, Chain>, String>;

/// Checks the leaf hashes of consecutive events of one log epoch, which follow `after` or begin that epoch.
///
/// Of each chain only the last signature is verified: a batch holds the hash of the one before.
///
/// # Errors
/// Those of reading the log and the keys.
pub async fn check(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<Position>,
    leaves: &[(Position, Hash)],
) -> Result<Verdict, Error> {
    let Some(&(first, _)) = leaves.first() else {
        return Ok(Ok(BTreeMap::new()));
    };
    let Some(&(last, _)) = leaves.last() else {
        return Ok(Ok(BTreeMap::new()));
    };
    let start = match after {
        // Its batch says whether more of that commit is to come.
        Some(after) => [rows::batches(tenant).as_slice(), &commit(&after)].concat(),
        None => rows::before_stamp(rows::batches(tenant), events::log_epoch(&first)),
    };
    let batches = Range::new(start, rows::past_commit(rows::batches(tenant), &commit(&last)));
    let batches = cold::range(tx, tenant, batches.limit(leaves.len() + 1).snapshot(true)).await?;
    // A signature is of a whole commit, and the leaves may begin and end within one.
    let prefix = rows::events(tenant);
    let mut whole = Vec::new();
    if index(&first) > 0 {
        let start = [prefix.as_slice(), &commit(&first)].concat();
        whole = hashes(tx, tenant, Range::new(start, [prefix.as_slice(), &first].concat())).await?;
    }
    whole.extend_from_slice(leaves);
    let start = [prefix.as_slice(), &last, &[0]].concat();
    whole.extend(hashes(tx, tenant, Range::new(start, rows::past_commit(prefix, &commit(&last)))).await?);
    let keys = batch_keys(tx).await?;
    Ok(compare(tenant, after, &batches, &whole, &keys))
}

async fn hashes(tx: &Transaction, tenant: TenantId, range: Range) -> Result<Vec<(Position, Hash)>, Error> {
    let mut hashes = Vec::new();
    for (key, leaf) in cold::range(tx, tenant, range.snapshot(true)).await? {
        hashes.push((rows::position(&key).ok_or(Error::Damaged("an event's key"))?, leaf_hash(&leaf)));
    }
    Ok(hashes)
}

fn compare(
    tenant: TenantId,
    after: Option<Position>,
    batches: &[(Bytes, Bytes)],
    leaves: &[(Position, Hash)],
    keys: &[PublicKey],
) -> Verdict {
    let fault = |at: Commit, why: &str| format!("commit {}: {why}", HEXLOWER.encode(&at));
    if let Some(after) = after
        && batches.first().and_then(|(key, _)| rows::commit(key)) != Some(commit(&after))
    {
        return Err(fault(commit(&after), "its batch is missing"));
    }
    let mut commits = leaves.chunk_by(|one, next| commit(&one.0) == commit(&next.0)).peekable();
    let mut chains = BTreeMap::<WriterId, Chain>::new();
    for (key, proof) in batches {
        let at = rows::commit(key).ok_or("a batch has a bad key")?;
        let (writer, batch, last) =
            decode(proof, tenant).ok_or_else(|| fault(at, "its batch is none of this log"))?;
        let begun = after.filter(|after| commit(after) == at);
        let fits = match commits.next_if(|own| commit(&own[0].0) <= at) {
            Some(own) if commit(&own[0].0) < at => {
                return Err(fault(commit(&own[0].0), "its batch is missing"));
            }
            Some(own) => holds(&batch, own),
            None => begun.is_some_and(|after| index(&after) + 1 == batch.count),
        };
        if !fits {
            return Err(fault(at, "its events are not those that were signed"));
        }
        let next = batch.first_sequence.saturating_add(batch.count.into());
        let from = match chains.get(&writer) {
            Some(chain) if batch.previous_head == head(&chain.last.batch) => chain.from,
            Some(_) => return Err(fault(at, "its batch does not continue its chain")),
            None if begun.is_some() => next,
            None => batch.first_sequence,
        };
        chains.insert(writer, Chain { from, next, last });
    }
    if let Some(own) = commits.next() {
        return Err(fault(commit(&own[0].0), "its batch is missing"));
    }
    for (writer, chain) in &chains {
        check_signature(&chain.last, keys).map_err(|why| format!("writer {writer}: {why}"))?;
    }
    Ok(chains)
}

fn decode(proof: &[u8], tenant: TenantId) -> Option<(WriterId, AuditBatch, AuditBatchProof)> {
    let proof = AuditBatchProof::decode(proof).ok()?;
    let batch = AuditBatch::decode(proof.batch.as_slice()).ok()?;
    let writer = WriterId::from_slice(&batch.writer_id).ok()?;
    (batch.tenant_id == tenant.as_bytes()).then_some((writer, batch, proof))
}

/// Returns whether these are the leaves of the batch, each in its place.
fn holds(batch: &AuditBatch, leaves: &[(Position, Hash)]) -> bool {
    leaves.iter().map(|(position, _)| index(position)).eq(0..batch.count)
        && batch.leaves_root == Tree::new(leaves.iter().map(|(_, hash)| *hash).collect()).root()
}

fn commit(position: &Position) -> Commit {
    let [commit @ .., _, _] = *position;
    commit
}

fn index(position: &Position) -> u32 {
    let [.., high, low] = *position;
    u16::from_be_bytes([high, low]).into()
}
