//! Handles calls for which a policy requires approval.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use aesp_governance::{Approval, Artifact, Confirmation, HeldCall, Status, THREAT_WORKFLOW};
use aesp_policy::Demand;
use aesp_proto::{
    ApprovalId, ContainmentId, Error, ErrorCode, TenantId, actions,
    v1::{EventType, Outcome},
};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::time::{Instant, sleep};

use crate::{
    Caller, Calls, Work,
    admitted::{Admitted, Refusal},
    approval::{APPROVAL_ID, Approved},
    authorization::Refused,
    cause::shown_targets,
    permitted::Permitted,
    rejected::not_approved,
    suspicion::with_reason,
    validated::Validated,
};

/// How often a call that waits looks whether somebody has decided.
const LOOK_AGAIN: Duration = Duration::from_millis(250);
/// The second half of the remedy for a call that waits.
const REPEAT: &str = "make the same call again once it is approved, in the same session and with the same invocation_id if you chose one; over REST, both requests need the same Idempotency-Key";
/// The same for a client that gives its calls no ids, as most MCP clients do.
const REPEAT_UNNAMED: &str = "make the same call again once it is approved, in the same session";
const REPEAT_IN_ANY_SESSION: &str = "make the same call again once it is approved";
const NO_ALLOWANCE: &str = "an allowance can't stand for an approver";

/// What a call's request for approval is for.
pub(crate) struct Wanted {
    /// The request is found by these.
    pub(crate) demands: Vec<Demand>,
    pub(crate) requirements: Vec<String>,
    pub(crate) confirmation: Option<Confirmation>,
    /// What threat detection demands beside the policies. It is not among `demands`, so that a repeat finds its request after the
    /// flags have changed.
    pub(crate) threat_demand: Option<Demand>,
    /// Whether the same call in another session finds the request too.
    pub(crate) in_any_session: bool,
}

/// How far the approval of a call has come.
pub(crate) enum Standing {
    Approved(Approved),
    /// Its person allowed its targets after the call was inspected.
    Allowed(Vec<ContainmentId>),
    Pending(Pending),
}

/// A request that waits for a decision.
pub(crate) struct Pending {
    id: ApprovalId,
    /// Whether the call's own person may decide.
    is_confirmable: bool,
    in_any_session: bool,
    threat_demand: Option<Demand>,
}

impl From<&Approval> for Pending {
    fn from(approval: &Approval) -> Self {
        Self {
            id: approval.id,
            is_confirmable: approval.confirmation.is_some(),
            in_any_session: approval.artifact.in_any_session,
            threat_demand: approval.threat_demand.map(Demand),
        }
    }
}

/// Converts the failure to request an approval. The usual remedy for a full queue is a command that agents may not run.
pub(crate) fn not_requested(error: aesp_governance::Error) -> Error {
    if !matches!(error, aesp_governance::Error::TooMany(_)) {
        return error.into();
    }
    Error::new(error.code(), format!("no approval can be requested for the call: {error}"))
        .remedy("ask an approver to decide on the open requests in the console, and then make the call again")
}

impl Validated {
    /// Returns what approvers are shown of the call.
    fn content(&self) -> Result<Value, Error> {
        let admitted = &self.admitted;
        let contract = self.contract.contract();
        let mut content = json!({
            "tool": contract.name(),
            "version": contract.version(),
            "arguments": self.arguments,
            "caller": admitted.caller.principal_id(),
            "on_behalf_of": admitted.behalf.as_ref().map(Caller::principal_id).or(admitted.caller.on_behalf_of()),
        });
        if !self.held_by.is_empty() {
            content["held_by_policies"] = json!(self.held_by);
        }
        if let Some(shortfall) = &self.shortfall {
            content["held_by_budget"] = json!(shortfall);
        }
        let mut with_tokens = None;
        // A request is kept for long and can't be erased, so it has the tokens and not their values.
        if let Some((sent, tokens)) =
            admitted.protection.as_ref().and_then(|protection| protection.for_approval.as_ref())
        {
            with_tokens = Some(&sent[..]);
            content["arguments"] = serde_json::from_slice(sent).map_err(Error::internal)?;
            content["tokens"] = json!(tokens);
        }
        // Approvers must see the digits that the tool gets.
        let written = with_tokens.unwrap_or(&admitted.request.arguments[..]);
        if aesp_catalog::has_wide_number(written) {
            content["arguments_as_written"] = String::from_utf8_lossy(written).into();
        }
        if let Some(inspection) = admitted.inspection.as_ref().filter(|one| !one.causes.is_empty()) {
            let reasons = BTreeSet::from_iter(inspection.causes.iter().map(|cause| &cause.reason));
            content["flagged_because"] = json!(reasons);
            let holding =
                BTreeSet::from_iter(admitted.holding_causes().into_iter().map(|cause| &cause.reason));
            content["held_by_flags"] = json!(holding);
            let visible = with_tokens.is_some().then(|| self.destinations_in(&content["arguments"]));
            content["suspect_targets"] = json!(shown_targets(&inspection.causes, visible.as_ref()));
        }
        Ok(content)
    }

    /// Returns the names of the tenant's policies among those that a decision lists.
    fn policy_names(&self, sources: &[Arc<str>]) -> Vec<String> {
        let policy = &self.admitted.view.policy;
        sources.iter().filter_map(|source| policy.policy_name(source)).map(str::to_owned).collect()
    }

    /// Returns why a policy holds a call that its flags alone would let run.
    fn reason_of_policy(&self) -> Option<String> {
        let flags =
            BTreeSet::from_iter(self.admitted.inspection.as_ref()?.causes.iter().map(|cause| cause.flag));
        let flags = Vec::from_iter(flags).join(" and ");
        (!flags.is_empty()).then(|| format!("it is flagged as {flags}, and a policy asks for an approval"))
    }

    fn artifact(&self, demands: &[Demand]) -> Artifact {
        let request = &self.admitted.request;
        let mut hash = Sha256::new_with_prefix(self.digest);
        for caller in self.admitted.behalf.iter().chain([&self.admitted.caller]) {
            hash.update(caller.principal_id().as_bytes());
        }
        demands.iter().for_each(|demand| hash.update(demand.0));
        // Who can't name the call again has a new invocation id each time.
        let digest = HEXLOWER.encode(&self.digest);
        let invocation = if request.unnamed { digest.as_str() } else { request.invocation.as_str() };
        Artifact::call(self.contract.contract(), request.session, invocation, hash.finalize().into())
    }
}

impl Calls {
    /// Checks the arguments and takes the permit. Where a policy wants the call approved, that is asked for, and the refusal names the
    /// request; the same call goes on when it comes again after the approval.
    pub(crate) async fn permitted(&self, admitted: Admitted) -> Result<Box<Permitted>, Refusal> {
        let mut permitted = self.authorised(admitted).await?;
        if permitted.validated.admitted.scanned
            && let Err(error) = Box::pin(self.clear_data(&mut permitted)).await
        {
            return Err(permitted.validated.admitted.refused(error));
        }
        Ok(permitted)
    }

    /// Checks consent, and stores the tokens that the tool is about to get. Both come after the permit, so that a caller without one learns
    /// nothing about a subject and stores nothing.
    async fn clear_data(&self, permitted: &mut Permitted) -> Result<(), Error> {
        if let Some(refusal) = permitted.standing.missing_basis(self).await? {
            return Err(refusal);
        }
        let event = self.event(permitted, EventType::ToolInvocation, actions::TOOL_INTENT, Outcome::Success);
        let admitted = &mut permitted.validated.admitted;
        let Some(protection) = &mut admitted.protection else { return Ok(()) };
        if protection.data.has_unsaved_rows() {
            self.privacy().keep(&mut protection.data, &event, true).await?;
        }
        Ok(())
    }

    async fn authorised(&self, admitted: Admitted) -> Result<Box<Permitted>, Refusal> {
        let mut validated = self.validated(admitted)?;
        if let Err(error) = validated.check_rejections() {
            return Err(validated.admitted.refused(error));
        }
        let contract = validated.contract.contract();
        if validated.admitted.view.costs.is_used() || contract.cost_micros().is_some_and(|price| price > 0) {
            match Box::pin(self.priced(&validated.admitted, contract)).await {
                Ok(priced) => validated.admitted.priced = Some(priced),
                Err(error) => return Err(validated.admitted.refused(error)),
            }
        }
        if validated.needs_inspection(self) {
            match Box::pin(self.inspect(&validated)).await {
                Ok(inspection) => validated.admitted.inspection = Some(inspection),
                Err(error) => return Err(validated.admitted.refused(error)),
            }
        }
        if validated.admitted.view.policy.looks_back() {
            validated = Box::pin(self.look_back(validated)).await?;
        }
        let refused = match validated.permit(self).await {
            Ok(permitted) if permitted.permit.emergency().is_none() => return Ok(permitted),
            Ok(permitted) => return Box::pin(self.in_emergency(permitted)).await,
            Err(refused) => refused,
        };
        let (mut validated, wanted) = match *refused {
            (validated, Refused::Denied(error)) => return Err(validated.admitted.refused(error)),
            (validated, Refused::Pending(wanted)) => (validated, wanted),
        };
        validated.held_by = validated.policy_names(&wanted.basis.policies);
        let requirements = Vec::from_iter(wanted.requirements);
        match Box::pin(self.policy_approval(&validated, wanted.demands, requirements)).await {
            Ok(approved) => validated.approved = Some(approved),
            Err(error) => return Err(validated.admitted.refused(error)),
        }
        // A budget, or a flag that came after the request, may yet ask for an approval of its own.
        validated.held_by.clear();
        Box::pin(validated.permit(self)).await.map_err(|refused| {
            let (validated, refused) = *refused;
            validated.admitted.refused(refused.into())
        })
    }

    /// Puts on record that nothing but an emergency override permits the call.
    async fn in_emergency(&self, permitted: Box<Permitted>) -> Result<Box<Permitted>, Refusal> {
        let mut event =
            self.event(&permitted, EventType::SecurityAlert, actions::OVERRIDE_USE, Outcome::Success);
        event.details.reason = "an emergency override permits the call".into();
        match self.access().record_emergency(&permitted.permit, event).await {
            Ok(()) => Ok(permitted),
            Err(error) => Err(permitted.validated.admitted.refused(error)),
        }
    }

    /// Returns the approval that policies want. If threat detection holds the call too, one request has the stages of both.
    async fn policy_approval(
        &self,
        validated: &Validated,
        demands: Vec<Demand>,
        mut requirements: Vec<String>,
    ) -> Result<Approved, Error> {
        let Some(suspicion) = validated.admitted.suspicion() else {
            return Box::pin(self.approval(validated, demands, requirements)).await;
        };
        if !requirements.iter().any(|one| one == THREAT_WORKFLOW) {
            requirements.push(THREAT_WORKFLOW.to_owned());
        }
        let threat_demand = Some(suspicion.demand);
        let wanted =
            Wanted { demands, requirements, confirmation: None, threat_demand, in_any_session: false };
        let mut reason = suspicion.reason;
        let error = match Box::pin(self.standing(validated, wanted)).await {
            Ok(Standing::Approved(approved)) => return Ok(approved),
            Ok(Standing::Allowed(_)) => Error::internal(NO_ALLOWANCE),
            Ok(Standing::Pending(pending)) => {
                if pending.threat_demand != threat_demand {
                    reason.push_str("; its open request is older than that, so a second one follows");
                }
                self.required(validated, &pending, Some(&reason))
            }
            Err(error) => error,
        };
        Err(with_reason(error, &reason))
    }

    /// Returns the approval of a call; asks for it if nobody has.
    pub(crate) async fn approval(
        &self,
        validated: &Validated,
        demands: Vec<Demand>,
        requirements: Vec<String>,
    ) -> Result<Approved, Error> {
        let is_for_flags = requirements.iter().any(|one| one == THREAT_WORKFLOW);
        let reason = if is_for_flags { validated.reason_of_policy() } else { None };
        let wanted =
            Wanted { demands, requirements, confirmation: None, threat_demand: None, in_any_session: false };
        match self.standing(validated, wanted).await? {
            Standing::Approved(approved) => Ok(approved),
            Standing::Allowed(_) => Err(Error::internal(NO_ALLOWANCE)),
            Standing::Pending(pending) => Err(self.required(validated, &pending, reason.as_deref())),
        }
    }

    /// Returns how far the approval of a call has come; asks for it if nobody has.
    pub(crate) async fn standing(&self, validated: &Validated, wanted: Wanted) -> Result<Standing, Error> {
        let Wanted { demands, requirements, confirmation, threat_demand, in_any_session } = wanted;
        let artifact = Artifact { in_any_session, ..validated.artifact(&demands) };
        let tenant = validated.admitted.caller.tenant();
        let now = self.access().clock.now();
        let digest = artifact.digest;
        let found = self.store().run_borrowing(|tx| {
            Box::pin(async {
                Ok::<_, Error>(
                    aesp_governance::call_approval(tx, tenant, &artifact, &requirements, now).await?,
                )
            })
        });
        if let Some(found) = found.await? {
            let id = found.id;
            if found.status(now) == Status::Used
                && let Some(confirmation) = &confirmation
                && let Some(allowances) = self.allowances_for(tenant, confirmation).await?
            {
                return Ok(Standing::Allowed(allowances));
            }
            let approved = Approved { id, digest, demands, threat_demand: found.threat_demand.map(Demand) };
            match found.status(now) {
                Status::Approved => return Ok(Standing::Approved(approved)),
                // It ran, or was cut off: the intent finds out.
                Status::Used if self.may_be_repeat(&validated.admitted).await? => {
                    return Ok(Standing::Approved(approved));
                }
                Status::Pending => return Ok(Standing::Pending(Pending::from(&found))),
                Status::Rejected => {
                    // This node's view may not have the rejection yet.
                    validated.check_rejection(id, found.settled_at().unwrap_or(now))?;
                    if !validated.admitted.request.unnamed {
                        let remedy = "choose a new invocation_id to request approval again";
                        return Err(not_approved(id).remedy(remedy));
                    }
                }
                _ => {}
            }
        }
        let held = HeldCall {
            artifact,
            content: validated.content()?,
            requester: validated.admitted.caller.principal_id(),
            digest: validated.digest_in_any_session(),
            requirements,
            confirmation,
            threat_demand: threat_demand.map(|demand| demand.0),
        };
        Ok(Standing::Pending(self.ask_approvers(validated, held).await?))
    }

    /// Asks for the approval of a call, on record.
    async fn ask_approvers(&self, validated: &Validated, held: HeldCall) -> Result<Pending, Error> {
        let admitted = &validated.admitted;
        let contract = validated.contract.contract();
        let tenant = admitted.caller.tenant();
        let now = self.access().clock.now();
        let id = ApprovalId::timed(now, &self.access().entropy);
        let mut event =
            self.event_of(admitted, EventType::Authorization, actions::APPROVAL_REQUEST, Outcome::Success);
        event.details.fields.push(("tool".into(), format!("{}@{}", contract.name(), contract.version())));
        self.recorder()
            .record_for(tenant, move |tx| {
                let held = held.clone();
                let mut event = event.clone();
                Box::pin(async move {
                    let approval = aesp_governance::request_call(tx, tenant, id, &held, now)
                        .await
                        .map_err(not_requested)?;
                    event.details.resource = format!("approval:{}", approval.id);
                    Ok::<_, Error>((Pending::from(&approval), vec![event]))
                })
            })
            .await
    }

    /// Returns the refusal of a call that waits, with the link to the page on which its request is decided.
    pub(crate) fn required(&self, validated: &Validated, pending: &Pending, reason: Option<&str>) -> Error {
        let id = pending.id;
        let host = self.access().authenticator.tokens.issuer().trim_end_matches('/');
        let subject = match reason {
            Some(reason) => format!("the call is held because {reason}. It"),
            None => "the call".to_owned(),
        };
        // Scripts take the id from the end of the message.
        let error =
            Error::new(ErrorCode::ApprovalRequired, format!("{subject} must be approved first: {id}"))
                .detail(APPROVAL_ID, id);
        let repeat = if pending.in_any_session {
            REPEAT_IN_ANY_SESSION
        } else if validated.admitted.request.unnamed {
            REPEAT_UNNAMED
        } else {
            REPEAT
        };
        if pending.is_confirmable {
            let tenant = &validated.admitted.view.tenant.row().name;
            let url = format!("{host}/confirm/{id}?tenant={tenant}");
            let remedy = format!("ask your user to decide at {url} and {repeat}");
            return error.remedy(remedy).detail("url", url).detail("confirmable", true);
        }
        let url = format!("{host}/console/#/approvals/approval/{id}");
        error.remedy(format!("ask an approver to decide at {url} and {repeat}")).detail("url", url)
    }

    /// Waits until somebody has decided on the approval that the error names; returns whether somebody has in time.
    pub async fn is_decided(&self, tenant: TenantId, error: &Error, wait: Duration) -> bool {
        if error.code() != ErrorCode::ApprovalRequired {
            return false;
        }
        let Some(id) = error.told(APPROVAL_ID).and_then(|id| id.parse::<ApprovalId>().ok()) else {
            return false;
        };
        let _tracked = self.drain().track(Work::Wait);
        let until = Instant::now() + wait;
        loop {
            let found = self.store().run(move |tx| {
                Box::pin(async move { Ok::<_, Error>(aesp_governance::get(tx, tenant, id).await?) })
            });
            let now = self.access().clock.now();
            // The store may be unavailable for a moment.
            if found.await.is_ok_and(|found| found.status(now) != Status::Pending) {
                return true;
            }
            if Instant::now() >= until || self.drain().is_cut() {
                return false;
            }
            sleep(LOOK_AGAIN).await;
        }
    }
}
