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

    /// Refuses to leave out a stage where the tenant requires them. `missing` has the commands that lead through them.
    pub(super) async fn in_order(&self, granted: &Granted, missing: Option<&str>) -> Result<(), Error> {
        let Some(missing) = missing else { return Ok(()) };
        if !self.base.views.get(granted.tenant()).await?.tenant.config().requires_policy_stages() {
            return Ok(());
        }
        let why = "in this tenant a version is simulated on at least one call, then runs in shadow, before it decides";
        Err(Error::new(ErrorCode::StateConflict, why).remedy(format!("first: {missing}")))
    }
}

/// Returns the commands that lead to this activation, if it would leave out a stage.
pub(super) fn missing_stages(
    policy: &Policy,
    version: &PolicyVersion,
    canary: Option<&Canary>,
) -> Option<String> {
    // The way back is never barred.
    if version.steps.iter().any(|step| step.stage == Stage::Active) {
        return None;
    }
    let named = format!("{} {}", policy.name, version.version);
    let mut commands = Vec::new();
    if !version.simulated {
        commands.push(format!("once a tool call is on record to replay, aesp policy simulate {named}"));
    }
    // A guard-rail has no shadow.
    let needs_shadow = !version.shadowed && !policy.guard_rail && !canary.is_some_and(|canary| canary.shadow);
    if needs_shadow {
        commands.push(format!("aesp policy activate --shadow {named}"));
    }
    if commands.is_empty() {
        return None;
    }
    let last = match canary {
        Some(_) => "repeat this activation".to_owned(),
        None => format!("aesp policy activate {named}"),
    };
    commands.push(last);
    Some(commands.join(", then "))
}
