//! Tracks the writers' chains across steps, so that the sealer seals exactly what the writers signed, without gaps.

use aesp_audit::{Position, signed};
use aesp_merkle::Hash;
use aesp_proto::{TenantId, WriterId};
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Error, rows::State};

/// How far the chain of a writer is sealed.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ChainRow {
    /// A log that is sealed again does not go by the rows of the one before.
    log_id: String,
    next_sequence: u64,
}

impl Row for ChainRow {
    const KIND: Kind = Kind::LOG_CHAIN;
    const SEALED: bool = false;
    type Key = WriterId;
}

/// Makes sure that the leaves which follow `before` are those that were signed, and notes how far each chain has come.
pub(crate) async fn follow(
    tx: &Transaction,
    tenant: TenantId,
    log_id: &str,
    before: Option<&State>,
    leaves: &[(Position, Hash)],
) -> Result<(), Error> {
    let after = before.map(State::last).transpose()?;
    let chains = signed::check(tx, tenant, after, leaves).await?.map_err(Error::Damaged)?;
    let first = before.is_none_or(|state| state.chained).then_some(1);
    for (writer, chain) in chains {
        let row = tx.get::<ChainRow>(tenant, &writer).await?;
        let expected = row.filter(|row| row.log_id == log_id).map(|row| row.next_sequence).or(first);
        if let Some(expected) = expected.filter(|expected| *expected != chain.from) {
            return Err(Error::Damaged(format!(
                "the chain of writer {writer} goes on with number {} instead of {expected}",
                chain.from
            )));
        }
        tx.put(tenant, &writer, &ChainRow { log_id: log_id.to_owned(), next_sequence: chain.next }).await?;
    }
    Ok(())
}
