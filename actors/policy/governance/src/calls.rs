//! Approvals of single calls, which a policy can require. The request has the call's id, so a caller that repeats the call finds it.
//!
//! An approval names the fingerprint of the policy that required it. So every recheck of the running call passes until that policy changes.

use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp};
use aesp_storage::Transaction;
use serde_json::Value;

use crate::{
    Approval, Artifact, Error, Status, Wish,
    requests::{file, get, last, put},
    workflows::{Demand, demanded},
};

/// Returns the last request for the approval of a call.
///
/// # Errors
/// [`Error::Store`].
pub async fn call_approval(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
) -> Result<Option<Approval>, Error> {
    last(tx, tenant, artifact).await
}

/// Asks for the approval of a call. `requirements` are what the policies say, and all must be met. Each is the name of a workflow, or a text for people; without a
/// workflow somebody must agree who may decide on approvals.
///
/// # Errors
/// [`Error::Invalid`], [`Error::TooMany`].
pub async fn request_call(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    (artifact, content): (&Artifact, &Value),
    requirements: &[String],
    requester: PrincipalId,
    now: Timestamp,
) -> Result<Approval, Error> {
    let mut all: Option<Demand> = None;
    for requirement in requirements {
        let demand = demanded(tx, tenant, artifact, Some(requirement.as_str())).await?;
        let demand = demand.unwrap_or_else(|| Demand::anybody(artifact.sort, requirement));
        match &mut all {
            Some(all) => all.add(demand),
            None => all = Some(demand),
        }
    }
    let demand = all.ok_or_else(|| Error::Invalid("no policy wants the call approved".into()))?;
    let wish = Wish { justification: requirements.join(", "), ..Wish::default() };
    file(tx, tenant, id, (artifact, content), demand, (requester, &wish), now).await
}

/// Takes the approval of a call that is about to be given to a Runtime. `begun` says whether an attempt at this very call was cut off:
/// then it goes on with the approval that it took.
///
/// INVARIANT: called in the transaction of the call's intent.
///
/// # Errors
/// [`Error::NotApproved`].
pub async fn take_call(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    digest: &[u8; 32],
    begun: bool,
    now: Timestamp,
) -> Result<(), Error> {
    let mut approval = get(tx, tenant, id).await?;
    if begun && approval.status(now) == Status::Used && approval.artifact.digest == *digest {
        return Ok(());
    }
    approval.take(now, digest)?;
    put(tx, tenant, &approval, now).await
}

/// Gives back the approval of a call that no Runtime heard of.
///
/// # Errors
/// [`Error::Store`].
pub async fn give_back(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    now: Timestamp,
) -> Result<(), Error> {
    let mut approval = get(tx, tenant, id).await?;
    approval.give_back();
    put(tx, tenant, &approval, now).await
}
