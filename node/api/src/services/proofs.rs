//! Serves checkpoints, proofs and keys of the audit log.

use aesp_audit::PublicKey;
use aesp_call::Granted;
use aesp_merkle::Checkpoint;
use aesp_proto::{
    Error, TenantId,
    v1::{
        BatchKey, ConsistencyProof, EventType, GetConsistencyProofRequest, GetInclusionProofRequest,
        GetLogKeysResponse, InclusionProof, LogCheckpoint, LogKey as LogKeyWire, Outcome,
    },
};
use aesp_transparency::{Entry, Log, LogKeys};

use super::Base;

/// Returns the newest checkpoint.
pub(super) async fn checkpoint(log: &Log) -> Result<LogCheckpoint, Error> {
    let note = log.checkpoint().await?;
    let head = Checkpoint::glance(&note)
        .ok_or_else(|| aesp_transparency::Error::Damaged("the last checkpoint is invalid".into()))?;
    Ok(LogCheckpoint { note, origin: head.origin, size: head.size, root: head.root.to_vec() })
}

/// Proves that an event is in the log.
pub(super) async fn inclusion(log: &Log, asked: &GetInclusionProofRequest) -> Result<InclusionProof, Error> {
    let entry = match super::optional(&asked.event_id)? {
        Some(event) => Entry::Event(event),
        None => Entry::Leaf(asked.leaf_index),
    };
    let proof = log.inclusion(entry, asked.size).await?;
    Ok(InclusionProof {
        origin: proof.origin,
        leaf_index: proof.index,
        leaf: proof.leaf.to_vec(),
        size: proof.size,
        root: proof.root.to_vec(),
        path: proof.path.iter().map(|hash| hash.to_vec()).collect(),
        checkpoint: proof.checkpoint.unwrap_or_default(),
    })
}

/// Proves that the log only grew.
pub(super) async fn consistency(
    log: &Log,
    asked: &GetConsistencyProofRequest,
) -> Result<ConsistencyProof, Error> {
    let proof = log.consistency(asked.from_size, asked.to_size).await?;
    Ok(ConsistencyProof {
        origin: proof.origin,
        from_size: proof.from_size,
        from_root: proof.from_root.to_vec(),
        to_size: proof.to_size,
        to_root: proof.to_root.to_vec(),
        proof: proof.proof.iter().map(|hash| hash.to_vec()).collect(),
        checkpoint: proof.checkpoint.unwrap_or_default(),
    })
}

/// Returns the public keys that sign checkpoints, the one that does now last.
pub(super) async fn public_keys(base: &Base) -> Result<Vec<PublicKey>, Error> {
    let keys = base.store.run(|tx| Box::pin(LogKeys::all(tx))).await?;
    Ok(keys.into_iter().map(|key| key.public).collect())
}

/// Returns the keys that sign checkpoints, and those that sign batches with their certificates.
pub(super) async fn keys(base: &Base) -> Result<GetLogKeysResponse, Error> {
    let read = base.store.run(|tx| {
        Box::pin(async move {
            Ok::<_, aesp_transparency::Error>((LogKeys::seals(tx).await?, LogKeys::since(tx).await?))
        })
    });
    let (seals, since) = read.await?;
    let Some(seals) = seals else { return Ok(GetLogKeysResponse::default()) };
    let certified =
        |(key, certificate): (PublicKey, Vec<u8>)| BatchKey { public_key: key.0.to_vec(), certificate };
    Ok(GetLogKeysResponse {
        keys: seals.log_keys.into_iter().zip(since).map(|(key, since)| key_on_the_wire(key, since)).collect(),
        batch_keys: seals.certificates.into_iter().map(certified).collect(),
    })
}

pub(super) fn key_on_the_wire(key: aesp_audit::LogKey, since: aesp_proto::Timestamp) -> LogKeyWire {
    let (by_previous, by_next) =
        key.handover.map(|handover| (handover.by_previous, handover.by_next)).unwrap_or_default();
    LogKeyWire {
        number: key.number,
        public_key: key.public.0.to_vec(),
        since_ms: since.0,
        handover_by_previous: by_previous,
        handover_by_next: by_next,
    }
}

/// Records that something was read of the log, or asked for in vain, before it goes out; it goes out only if it may be still.
pub(super) async fn read<T>(
    base: &Base,
    granted: &Granted,
    what: &str,
    outcome: Result<T, Error>,
) -> Result<T, Error> {
    record(base, granted, Some(granted.tenant()), what, outcome).await
}

/// As [`read`], of the platform log.
pub(super) async fn read_platform<T>(
    base: &Base,
    granted: &Granted,
    what: &str,
    outcome: Result<T, Error>,
) -> Result<T, Error> {
    record(base, granted, None, what, outcome).await
}

async fn record<T>(
    base: &Base,
    granted: &Granted,
    log: Option<TenantId>,
    what: &str,
    outcome: Result<T, Error>,
) -> Result<T, Error> {
    let ended = if outcome.is_ok() { Outcome::Success } else { Outcome::Failure };
    let mut event = granted.event(EventType::DataAccess, ended, what);
    let failure = outcome.as_ref().err();
    if let Some(error) = failure {
        base.note_damage(log, error).await;
        event.details.reason = error.code().as_str_name().to_owned();
    }
    base.recorder.append(vec![event]).await?;
    base.access.still(granted).await?;
    outcome
}
