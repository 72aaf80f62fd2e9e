//! Lists how long a tenant's sessions can live. A session keeps the limit that held when it was created.

use std::time::Duration;

use aesp_proto::{SessionId, TenantId, Timestamp};
use aesp_storage::{Scan, Transaction, encode};

use crate::{
    Error,
    rows::{SessionKey, SessionRow, Status},
};

/// How long a session can live.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lifetime {
    /// The session.
    pub session: SessionId,
    /// From its creation to its last renewal's end; `None` if it has ended.
    pub longest: Option<Duration>,
}

/// Returns the lifetimes of up to `limit` stored sessions, in the order of their ids.
///
/// # Errors
/// The store's.
pub async fn list_lifetimes(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<SessionId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Lifetime>, Error> {
    let after = after.map(|id| encode(&SessionKey(id)));
    let scan = Scan { prefix: SessionKey::PREFIX.to_vec(), after, limit, reverse: false };
    let lifetimes = tx.scan::<SessionRow>(tenant, scan).await?.into_iter().map(|(_, row)| {
        let is_live = row.status == Status::Active && now < row.expires_at;
        Lifetime { session: row.id, longest: is_live.then(|| row.latest_end.since(row.created_at)) }
    });
    Ok(lifetimes.collect())
}
