use std::time::Duration;

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Kind, Scan, Transaction};

use crate::{
    AccessRequest, Approval, Error, Rejection,
    notices::queue_notice,
    rejections,
    requests::{MAX_OPEN, open_requests, put},
    rows::{ContentRow, SubjectRow},
};

/// How long a request is kept. What it said is in the audit log.
pub const KEPT: Duration = Duration::from_secs(400 * 24 * 3_600);
/// How many old requests one transaction removes.
const STEP: usize = 200;

/// What became of a request by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Happening {
    /// Nobody decided in time, so that others may, too.
    Escalated,
    /// Its time was over.
    Expired,
}

/// Returns whether [`sweep`] would find something.
///
/// # Errors
/// [`Error::Store`].
pub async fn is_due(tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<bool, Error> {
    let open = open_requests(tx, tenant, None, MAX_OPEN).await?;
    let oldest = tx.scan::<Approval>(tenant, Scan { limit: 1, ..Scan::default() }).await?;
    Ok(open.into_iter().any(|mut one| one.expire(now) || one.escalate(now))
        || oldest.iter().any(|(_, one)| is_old(one, now))
        || !rejections::expired(tx, tenant, now).await?.is_empty())
}

fn is_old(approval: &Approval, now: Timestamp) -> bool {
    approval.requested_at.plus(KEPT) < now
}

/// Notes what became of open requests by itself, and removes very old ones.
///
/// # Errors
/// [`Error::Store`].
pub async fn sweep(
    tx: &Transaction,
    tenant: TenantId,
    now: Timestamp,
) -> Result<Vec<(Approval, Happening)>, Error> {
    let mut happened = Vec::new();
    for mut approval in open_requests(tx, tenant, None, MAX_OPEN).await? {
        let what = if approval.expire(now) {
            Happening::Expired
        } else if approval.escalate(now) {
            Happening::Escalated
        } else {
            continue;
        };
        put(tx, tenant, &approval, now).await?;
        if what == Happening::Escalated {
            queue_notice(tx, tenant, approval.id, now).await?;
        }
        happened.push((approval, what));
    }
    let oldest = tx.scan::<Approval>(tenant, Scan { limit: STEP, ..Scan::default() }).await?;
    for (id, approval) in oldest.into_iter().take_while(|(_, one)| is_old(one, now)) {
        let subject = tx.blind(tenant, Kind::APPROVAL_SUBJECT, &approval.artifact.subject()).await?;
        if tx.get::<SubjectRow>(tenant, &subject).await?.is_some_and(|row| row.approval == id) {
            tx.delete::<SubjectRow>(tenant, &subject).await?;
        }
        tx.delete::<AccessRequest>(tenant, &id).await?;
        tx.delete::<ContentRow>(tenant, &id).await?;
        tx.delete::<Approval>(tenant, &id).await?;
    }
    for call in rejections::expired(tx, tenant, now).await?.iter().take(STEP) {
        tx.delete::<Rejection>(tenant, call).await?;
    }
    Ok(happened)
}
