//! Calls that an approver rejected. A rejection binds the principal, the tool and the arguments in every session, so it is part of the
//! tenant's view: the repeat of a held call may look harmless in a session that has read nothing.

use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row, Scan, TenantKeys, Transaction};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::{Approval, Error, Status};

/// The longest time for which a tenant can have a rejection hold.
const KEPT: Duration = Duration::from_secs(30 * 24 * 3_600);

/// An approver's refusal of a call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Rejection {
    /// The request that was rejected.
    pub approval: ApprovalId,
    /// When.
    pub at: Timestamp,
    requester: PrincipalId,
}

impl Row for Rejection {
    const KIND: Kind = Kind::REJECTED_CALL;
    type Key = Blind;
}

/// A tenant's rejections at one revision. Immutable.
#[derive(Default)]
pub struct Rejections {
    /// None if there are no rejections.
    keys: Option<Arc<TenantKeys>>,
    by_requester: HashMap<PrincipalId, HashMap<Blind, Rejection>>,
}

impl Rejections {
    /// Reads them.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        let mut rejections = Self::default();
        for (call, rejection) in tx.scan::<Rejection>(tenant, Scan::default()).await? {
            rejections.by_requester.entry(rejection.requester).or_default().insert(call, rejection);
        }
        if !rejections.by_requester.is_empty() {
            rejections.keys = Some(tx.tenant_keys(tenant).await?);
        }
        Ok(rejections)
    }

    /// Returns the last rejection of a call. Its digest is computed only for a requester who has had one rejected.
    pub fn find(&self, requester: PrincipalId, digest: impl FnOnce() -> [u8; 32]) -> Option<&Rejection> {
        self.by_requester.get(&requester)?.get(&call_key(self.keys.as_ref()?, &digest()))
    }
}

impl std::fmt::Debug for Rejections {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Rejections").field("requesters", &self.by_requester.len()).finish_non_exhaustive()
    }
}

/// Returns what a call is stored under. It is keyed, because arguments can be guessed from a plain digest.
pub(crate) fn call_key(keys: &TenantKeys, digest: &[u8; 32]) -> Blind {
    keys.blind(Kind::REJECTED_CALL, &HEXLOWER.encode(digest))
}

/// Stores the rejection of a call, or ends an earlier one if the same call is approved now.
pub(crate) async fn note_decision(
    tx: &Transaction,
    tenant: TenantId,
    approval: &Approval,
    now: Timestamp,
) -> Result<(), Error> {
    let Some(call) = &approval.call else { return Ok(()) };
    match approval.status(now) {
        Status::Rejected => {
            let rejection = Rejection { approval: approval.id, at: now, requester: approval.requester };
            tx.put(tenant, call, &rejection).await?;
        }
        Status::Approved if tx.get::<Rejection>(tenant, call).await?.is_some() => {
            tx.delete::<Rejection>(tenant, call).await?;
        }
        _ => return Ok(()),
    }
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Returns the keys of the rejections that can no longer hold.
pub(crate) async fn expired(tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<Vec<Blind>, Error> {
    let all = tx.scan::<Rejection>(tenant, Scan::default()).await?;
    Ok(all.into_iter().filter(|(_, rejection)| rejection.at.plus(KEPT) < now).map(|(call, _)| call).collect())
}
