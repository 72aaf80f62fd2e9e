//! Pending notifications about requests, in the caller's transaction. They are stored at platform level, where every owner node finds them,
//! and contain only ids and a time.

use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::Error;

/// A request whose approvers must be notified that it is their turn.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// The approvers who have been notified.
    #[serde(rename = "told")]
    pub notified: Vec<PrincipalId>,
    /// When it became their turn: the next stage has a notice of its own.
    #[serde(default)]
    pub asked_at: Timestamp,
}

impl Row for Notice {
    const KIND: Kind = Kind::APPROVAL_NOTICE;
    const SEALED: bool = false;
    type Key = (TenantId, ApprovalId);
}

/// Queues a notification for the approvers of the current stage.
pub(crate) async fn queue_notice(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    now: Timestamp,
) -> Result<(), Error> {
    let notice = Notice { notified: Vec::new(), asked_at: now };
    Ok(tx.put_over_whole(TenantId::PLATFORM, &(tenant, id), &notice).await?)
}

/// Returns the requests whose approvers must be notified.
///
/// # Errors
/// [`Error::Store`].
pub async fn notices(tx: &Transaction) -> Result<Vec<((TenantId, ApprovalId), Notice)>, Error> {
    let rows = tx.glance_all::<Notice>(TenantId::PLATFORM).await?;
    Ok(rows.into_iter().map(|(key, found)| (key, found.row.unwrap_or_default())).collect())
}

/// Records who has been notified of a request, or deletes the notice if `all` have been. A notice that was queued since stays as it is.
///
/// # Errors
/// [`Error::Store`].
pub async fn note_notified(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    notice: &Notice,
    all: bool,
) -> Result<(), Error> {
    let key = (tenant, id);
    let stored = match tx.get::<Notice>(TenantId::PLATFORM, &key).await {
        // What can't be read counts as it does for `notices`.
        Err(error) if !error.is_retryable() => Some(Notice::default()),
        stored => stored?,
    };
    if stored.is_none_or(|stored| stored.asked_at != notice.asked_at) {
        return Ok(());
    }
    if all {
        Ok(tx.delete::<Notice>(TenantId::PLATFORM, &key).await?)
    } else {
        Ok(tx.put(TenantId::PLATFORM, &key, notice).await?)
    }
}
