//! Approvals of single calls, which a policy can require. The request has the call's id, so a caller that repeats the call finds it.
//!
//! An approval names the fingerprint of the policy that required it. So every recheck of the running call passes until that policy changes.

use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp};
use aesp_storage::Transaction;
use serde_json::Value;

use crate::{
    Approval, Artifact, Confirmation, Error, NewRequest, Status, Wish,
    rejections::call_key,
    requests::{covers, file, get, last, put},
    workflows::{Demand, THREAT_WORKFLOW, demanded, demanded_for_threat, is_demanded_by_platform},
};

/// A call that waits for an approval.
#[derive(Clone, Debug)]
pub struct HeldCall {
    /// Exactly this call.
    pub artifact: Artifact,
    /// What approvers are shown.
    pub content: Value,
    /// Who makes it.
    pub requester: PrincipalId,
    /// Of its principal, tool and arguments: the same in every session.
    pub digest: [u8; 32],
    /// What the policies say; all must be met. Each is the name of a workflow, or a text for people. Without a workflow, somebody must
    /// agree who may decide on approvals; for [`THREAT_WORKFLOW`], an administrator.
    pub requirements: Vec<String>,
    /// Who may decide in place of the tenant's approvers. Nobody takes the place of those whom the platform demands.
    pub confirmation: Option<Confirmation>,
    /// The digest of the flags that a policy's request also releases. The requirements then include [`THREAT_WORKFLOW`].
    pub threat_demand: Option<[u8; 32]>,
}

/// Returns the last request for the approval of a call, unless it is open and its workflows now demand other approvers.
///
/// # Errors
/// [`Error::Store`].
pub async fn call_approval(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
    requirements: &[String],
    now: Timestamp,
) -> Result<Option<Approval>, Error> {
    let Some(approval) = last(tx, tenant, artifact).await? else { return Ok(None) };
    let is_open = matches!(approval.status(now), Status::Pending | Status::Approved);
    // A further requirement gets a request of its own, after this one.
    if is_open && approval.justification == requirements.join(", ") {
        let demand = demanded_by_all(tx, tenant, artifact, requirements).await?;
        return Ok(covers(&approval, &demand).then_some(approval));
    }
    Ok(Some(approval))
}

async fn demanded_by_all(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
    requirements: &[String],
) -> Result<Demand, Error> {
    let mut all: Option<Demand> = None;
    for requirement in requirements {
        let demand = if requirement == THREAT_WORKFLOW {
            demanded_for_threat(tx, tenant, artifact).await?
        } else {
            let named = demanded(tx, tenant, artifact, Some(requirement.as_str())).await?;
            named.unwrap_or_else(|| Demand::anybody(artifact.sort, requirement))
        };
        match &mut all {
            Some(all) => all.add(demand),
            None => all = Some(demand),
        }
    }
    all.ok_or_else(|| Error::Invalid("no policy wants the call approved".into()))
}

/// Asks for the approval of a call.
///
/// # Errors
/// [`Error::Invalid`], [`Error::TooMany`].
pub async fn request_call(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    call: &HeldCall,
    now: Timestamp,
) -> Result<Approval, Error> {
    let HeldCall { artifact, content, requester, digest, requirements, confirmation, threat_demand } = call;
    let demand = demanded_by_all(tx, tenant, artifact, requirements).await?;
    let wish = Wish { justification: requirements.join(", "), ..Wish::default() };
    let new = NewRequest { id, artifact, content, requester: *requester, wish: &wish };
    let mut approval = file(tx, tenant, new, demand, now).await?;
    let keys = tx.tenant_keys(tenant).await?;
    approval.call = Some(call_key(&keys, digest));
    // An earlier request that is still open may have shown its approvers other flags.
    if approval.id == id {
        approval.threat_demand = *threat_demand;
    }
    if confirmation.is_some() && !is_demanded_by_platform(tx, tenant, artifact).await? {
        approval.confirmation.clone_from(confirmation);
    }
    put(tx, tenant, &approval, now).await?;
    Ok(approval)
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
