//! A call waits for its approval, which covers one call. A rejection holds in any session.

use aesp_sdk::{
    ErrorCode,
    v1::{AdjudicateApprovalRequest, ApprovalDecision},
};
use anyhow::Context;

use super::argument_policy::forbid;
use crate::controls::{
    cell::Cell,
    client::{Call, Client},
    run::Run,
};

pub(in crate::controls) const SENSITIVE: &str = "sensitive";

pub(in crate::controls) async fn enable(run: &Run<'_>) -> anyhow::Result<()> {
    run.tenant.policy("sensitive-text", &format!("@approval(\"calls\") {}", forbid(SENSITIVE))).await
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let approved = Call { is_repeated: true, ..cell.call(SENSITIVE) };
    decide(cell, &approved, ApprovalDecision::Approve).await?;
    cell.passes(&approved).await.context("after the approval")?;

    let rejected = Call { is_repeated: true, ..cell.call(SENSITIVE) };
    decide(cell, &rejected, ApprovalDecision::Reject).await?;
    cell.is_refused(&rejected, ErrorCode::AuthorizationDenied).await.context("after the rejection")?;

    cell.client.end_session().await?;
    let client = Client::connect(cell.run.cluster, &cell.account, cell.column).await?;
    let repeated = cell.call(SENSITIVE);
    cell.is_refused_to(&client, &repeated, ErrorCode::AuthorizationDenied)
        .await
        .context("in a new session")?;
    Ok(())
}

/// Asserts that the call is held, and decides on the request that its refusal names.
async fn decide(cell: &Cell<'_>, call: &Call, decision: ApprovalDecision) -> anyhow::Result<()> {
    let refusal = cell.is_refused(call, ErrorCode::ApprovalRequired).await?;
    let request = AdjudicateApprovalRequest {
        approval_id: refusal.told("approval_id").context("the refusal names no request")?.to_owned(),
        decision: decision.into(),
        ..AdjudicateApprovalRequest::default()
    };
    cell.run.officer.governance().adjudicate_approval(request).await?;
    Ok(())
}
