//! Checks before a policy change: its author must still be able to undo it, and no required rollout stage may be skipped.

use aesp_call::Granted;
use aesp_policy::{Canary, Policy, PolicyVersion, Stage, StoredPolicy};
use aesp_proto::{Error, ErrorCode, TokenId};

use super::Policies;
use crate::services::lock_out::{self, Change};

impl Policies {
    /// Refuses a change that its author could not take back, once the policy says `text` to them; empty if it says nothing.
    pub(super) async fn keeps_author(
        &self,
        granted: &Granted,
        id: TokenId,
        text: String,
    ) -> Result<(), Error> {
        if text.is_empty() {
            return lock_out::check(&self.base, granted, Change::PolicyRemoval, |now| {
                Ok(now.without_policy(id))
            })
            .await;
        }
        let author = granted.caller().principal_id();
        let at = self.base.clock.now();
        lock_out::check(&self.base, granted, Change::PolicyText, move |now| {
            Ok(now.with_policy(&StoredPolicy::new(id, "", text, author, at)?))
        })
        .await
    }

    /// As [`Policies::keeps_author`], for a step back.
    pub(super) async fn rollback_keeps_author(
        &self,
        granted: &Granted,
        policy: &Policy,
    ) -> Result<(), Error> {
        if policy.guard_rail {
            return Ok(());
        }
        let text = match (&policy.canary, policy.before.last()) {
            (None, Some(last)) => {
                self.find_version(granted, &policy.id.to_string(), Some(last.clone())).await?.1.text
            }
            (None, None) => String::new(),
            (Some(_), _) => policy.text.clone(),
        };
        self.keeps_author(granted, policy.id, text).await
    }

    /// Refuses to leave out a stage where the tenant requires them. `missing` is the command that leads to it.
    pub(super) async fn in_order(&self, granted: &Granted, missing: Option<&str>) -> Result<(), Error> {
        let Some(missing) = missing else { return Ok(()) };
        if !self.base.views.get(granted.tenant()).await?.tenant.config().requires_policy_stages() {
            return Ok(());
        }
        let why = "in this tenant a version is simulated on at least one call, then runs in shadow, before it decides";
        Err(Error::new(ErrorCode::StateConflict, why).remedy(format!("first: {missing}")))
    }
}

/// Returns the command for the first stage that this activation would leave out.
pub(super) fn missing_stage(
    policy: &Policy,
    version: &PolicyVersion,
    canary: Option<&Canary>,
) -> Option<&'static str> {
    // The way back is never barred.
    if version.steps.iter().any(|step| step.stage == Stage::Active) {
        return None;
    }
    if !version.simulated {
        return Some("aesp policy simulate");
    }
    // A guard-rail has no shadow.
    let ready = version.shadowed || policy.guard_rail || canary.is_some_and(|canary| canary.shadow);
    (!ready).then_some("aesp policy activate --shadow")
}
