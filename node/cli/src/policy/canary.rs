//! The options of `aesp policy activate` that try a version with some callers.

use aesp_node_as_code::policy::find;
use aesp_proto::v1;
use clap::Args;

use crate::{context::Context, failure::Failure, update};

/// Whom a version is tried with.
#[derive(Args, Debug)]
pub(crate) struct Canary {
    /// Apply the version to only this percentage of sessions; 0 needs principals. If it is a canary already, its principals stay.
    #[arg(long = "canary", value_name = "PERCENT")]
    percent: Option<u32>,
    /// Always apply the version to these principals, by name or id; "" for none. If it is a canary already, its percentage stays.
    #[arg(long = "for", value_name = "PRINCIPAL")]
    principals: Vec<String>,
    /// Don't enforce the version; only record where it would decide differently. Refused while a canary of the policy is enforced.
    #[arg(long)]
    shadow: bool,
}

impl Canary {
    /// Returns the canary that the options ask for; none puts the version in force for everybody. An empty `version` is the latest.
    pub(super) async fn resolve(
        self,
        ctx: &Context,
        policy: &str,
        version: &str,
    ) -> Result<Option<v1::PolicyCanary>, Failure> {
        let shadow = self.shadow;
        if self.percent.is_none() && self.principals.is_empty() {
            return Ok(shadow.then(|| v1::PolicyCanary { percent: 100, shadow, ..Default::default() }));
        }
        let mut canary = v1::PolicyCanary { shadow, ..Default::default() };
        if !shadow && (self.percent.is_none() || self.principals.is_empty()) {
            let read = enforced(ctx, policy, version).await;
            if let Some(stored) = update::readable(ctx, read, "the policy's canary")? {
                canary.percent = stored.percent;
                canary.principal_ids = stored.principal_ids;
            }
        }
        update::replace_value(&mut canary.percent, self.percent);
        update::replace_list(&mut canary.principal_ids, self.principals);
        canary.principal_ids.retain(|principal| !principal.is_empty());
        if canary.percent == 0 && canary.principal_ids.is_empty() {
            return Err(Failure::usage(
                "a canary of 0 percent without principals applies to nobody",
                format!(
                    "give --canary 1 to 100 or --for PRINCIPAL, or omit both to activate for everybody; to end a canary: aesp policy rollback {policy}"
                ),
            ));
        }
        // A caller who may activate a policy but not read it gets no warning.
        if !shadow && let Ok(Some(ended)) = other_enforced(ctx, policy, version).await {
            let ended = ended.version;
            ctx.console.note(&format!(
                "warning: this ends the enforced canary of version {ended}, since a policy has one; to restore it, activate {ended} again"
            ))?;
        }
        Ok(Some(canary))
    }
}

/// Returns the policy's canary if it enforces another version than this one.
async fn other_enforced(
    ctx: &Context,
    policy: &str,
    version: &str,
) -> Result<Option<v1::PolicyCanary>, Failure> {
    if enforced(ctx, policy, version).await?.is_some() {
        return Ok(None);
    }
    let stored = find(&ctx.client()?, &ctx.tenant(), policy).await?.and_then(|policy| policy.canary);
    Ok(stored.filter(|canary| !canary.shadow))
}

/// Returns the policy's canary if it enforces this version.
async fn enforced(ctx: &Context, policy: &str, version: &str) -> Result<Option<v1::PolicyCanary>, Failure> {
    let client = ctx.client()?;
    let stored = find(&client, &ctx.tenant(), policy).await?.and_then(|policy| policy.canary);
    let Some(canary) = stored.filter(|canary| !canary.shadow) else { return Ok(None) };
    if !version.is_empty() {
        return Ok((canary.version == version).then_some(canary));
    }
    let request = v1::ListPolicyVersionsRequest { tenant_id: ctx.tenant(), policy_id: policy.into() };
    let newest_first = client.policies().list_policy_versions(request).await?.into_inner().versions;
    let is_latest = newest_first.first().is_some_and(|latest| latest.version == canary.version);
    Ok(is_latest.then_some(canary))
}
