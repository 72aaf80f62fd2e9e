//! What is looked at before a policy changes: that its author keeps the way back, and that no required stage is left out.

use aesp_call::Granted;
use aesp_policy::{
    Canary, OwnedAuthentication, OwnedResource, Policy, PolicyVersion, Question, Snapshot, Stage,
    StoredPolicy, Verdict,
};
use aesp_proto::{Error, ErrorCode, TokenId};

use super::{Context, Policies};

impl Context {
    /// Tells whether the author of a change could do something in the tenant under these rights.
    pub(crate) fn would_keep(&self, granted: &Granted, action: &str, rights: &Snapshot) -> bool {
        let caller = granted.caller();
        let question = Question {
            principal: caller.principal_id(),
            principal_kind: caller.principal().kind.as_str_name().to_owned(),
            tenant: caller.tenant(),
            on_behalf_of: None,
            action: action.into(),
            resource: OwnedResource::Tenant(granted.tenant()),
            now: self.clock.now(),
            source_ip: caller.source().ip,
            session: None,
            depth: 0,
            arguments: None,
            history: None,
            authentication: caller.proof().map(|proof| OwnedAuthentication {
                at: proof.at,
                acr: proof.acr.clone(),
                amr: proof.amr.clone(),
            }),
        };
        aesp_policy::authorize(rights, &self.entropy, &question.as_request()).verdict() == Verdict::Permit
    }
}

impl Policies {
    /// Refuses a change that its author could not take back, once the policy says `text` to them; empty if it says nothing.
    pub(super) async fn keeps_author(
        &self,
        granted: &Granted,
        id: TokenId,
        text: String,
    ) -> Result<(), Error> {
        let caller = granted.caller();
        // Operators of the platform have their rights from there.
        if caller.tenant() != granted.tenant() {
            return Ok(());
        }
        let view = self.0.views.get(granted.tenant()).await?;
        let kept = if text.is_empty() {
            // Who may only delete, as in an emergency, has nothing to lose.
            !self.may_activate(granted, &view.policy)
                || self.may_activate(granted, &view.policy.without_policy(id))
        } else {
            let stored = StoredPolicy::new(id, "", text, caller.principal_id(), self.0.clock.now())?;
            self.may_activate(granted, &view.policy.with_policy(&stored))
        };
        if kept {
            return Ok(());
        }
        Err(Error::new(ErrorCode::StateConflict, "this change would keep you from taking it back")
            .remedy("see that you keep policy.activate, or say --even-if-locked-out"))
    }

    /// As [`Policies::keeps_author`], for a step back.
    pub(super) async fn rollback_keeps_author(&self, granted: &Granted, named: &str) -> Result<(), Error> {
        let policy = self.find(granted, named).await?;
        if policy.guard_rail {
            return Ok(());
        }
        let text = match (&policy.canary, policy.before.last()) {
            (None, Some(last)) => self.find_version(granted, named, Some(last.clone())).await?.1.text,
            _ => policy.text,
        };
        self.keeps_author(granted, policy.id, text).await
    }

    fn may_activate(&self, granted: &Granted, rights: &Snapshot) -> bool {
        self.0.would_keep(granted, "policy.activate", rights)
    }

    /// Refuses to leave out a stage where the tenant requires them. `missing` is the command that leads to it.
    pub(super) async fn in_order(&self, granted: &Granted, missing: Option<&str>) -> Result<(), Error> {
        let Some(missing) = missing else { return Ok(()) };
        if !self.0.views.get(granted.tenant()).await?.tenant.config().requires_policy_stages() {
            return Ok(());
        }
        let why = "in this tenant a version is simulated on at least one call, then runs in shadow, before it decides";
        Err(Error::new(ErrorCode::StateConflict, why).remedy(format!("first: aesp policy {missing}")))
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
        return Some("simulate");
    }
    // A guard-rail has no shadow.
    let ready = version.shadowed || policy.guard_rail || canary.is_some_and(|canary| canary.shadow);
    (!ready).then_some("activate --shadow")
}
