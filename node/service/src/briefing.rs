//! Adds to approval requests what an approver needs to decide on them. It covers only the request's own principals, session and tool,
//! so the role `approver` needs no permission to read principals or incidents at large.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use aesp_call::{Granted, View};
use aesp_governance::{Approval, Approver, CallSummary, Decider, Outdated, Sort, Status, Verdict};
use aesp_proto::{
    Error, PrincipalId, SessionId, TenantId, Timestamp, actions,
    v1::{self, GetPermittedActionsRequest},
};
use aesp_session::Sessions;
use aesp_storage::Transaction;
use aesp_threat::{Action, Incident};
use futures::{FutureExt as _, future::try_join_all};

use super::Base;

/// The key in a held call's metadata, to which its requester can't write.
const HELD_BECAUSE: &str = "held_because";
const INCIDENT_READ: &str = "incident.read";
/// The responses that restrict calls. Those that only watch, such as a capture, are the analysts' to know.
const RESTRICTIONS: [Action; 5] =
    [Action::Suspend, Action::Throttle, Action::RequireApproval, Action::EndSession, Action::QuarantineTool];

/// The caller, as the briefings depend on it.
struct Reader {
    /// Nothing if it lacks the permission to decide.
    decider: Option<Decider>,
    sees_calls: bool,
    sees_threats: bool,
}

/// A request with what its content says of its call.
struct Case {
    approval: Approval,
    call: CallSummary,
    outdated: Option<Outdated>,
    /// Its call's session, if that has ended. An approval then releases nothing.
    ended_session: Option<SessionId>,
}

type Incidents = BTreeMap<PrincipalId, v1::ApprovalIncident>;

impl Base {
    /// Returns requests with their briefings. The caller may see each of them, and its read is on record.
    pub async fn briefed(
        &self,
        granted: &Granted,
        approvals: Vec<Approval>,
    ) -> Result<Vec<v1::Approval>, Error> {
        async move {
            if approvals.is_empty() {
                return Ok(Vec::new());
            }
            let tenant = granted.tenant();
            let now = self.clock.now();
            let reader = self.reader(granted).await?;
            let read = self.store.run(move |tx| Box::pin(read_cases(tx, tenant, approvals.clone(), now)));
            let (mut cases, incidents) = read.await?;
            let open = cases.iter_mut().filter(|case| case.is_open(now));
            try_join_all(Vec::from_iter(
                open.map(|case| case.check_session(&self.propagation.sessions, tenant)),
            ))
            .await?;
            let view = self.views.get(tenant).await?;
            self.access.still(granted).await?;
            let to_wire = |case: &Case| {
                let mut shown = case.approval.to_wire(tenant, now);
                shown.briefing = Some(case.briefing(&reader, &view, &incidents, now));
                if case.approval.artifact.sort == Sort::Call {
                    shown.metadata.insert(HELD_BECAUSE.to_owned(), case.held_because(&reader));
                }
                shown
            };
            Ok(cases.iter().map(to_wire).collect())
        }
        .boxed()
        .await
    }

    /// Returns the caller as one who decides, if it is permitted `action`, or would be after a second factor.
    pub async fn permitted_decider(&self, granted: &Granted, action: &str) -> Result<Option<Decider>, Error> {
        async move {
            let asked = GetPermittedActionsRequest {
                tenant_id: granted.tenant().to_string(),
                actions: vec![action.to_owned()],
            };
            if self.permitted(granted.caller(), asked).await?.is_empty() {
                return Ok(None);
            }
            self.decider(granted).await.map(Some)
        }
        .boxed()
        .await
    }

    async fn reader(&self, granted: &Granted) -> Result<Reader, Error> {
        let caller = granted.caller();
        let tenant = granted.tenant();
        let decider = self.permitted_decider(granted, &actions::APPROVAL_DECIDE).await?;
        let sees_calls = self.may_read(caller, &actions::APPROVAL_READ, tenant).await;
        let sees_threats = decider.is_some() || self.may_read(caller, INCIDENT_READ, tenant).await;
        Ok(Reader { decider, sees_calls, sees_threats })
    }
}

async fn read_cases(
    tx: &Transaction,
    tenant: TenantId,
    approvals: Vec<Approval>,
    now: Timestamp,
) -> Result<(Vec<Case>, Incidents), Error> {
    let outdated = aesp_governance::outdated_requests(tx, tenant, &approvals, now).await?;
    let mut reads = Vec::new();
    for approval in approvals {
        let found = outdated.get(&approval.id).copied();
        reads.push(Case::read(tx, tenant, approval, found));
    }
    let cases = try_join_all(reads).await?;
    let principals: BTreeSet<PrincipalId> =
        cases.iter().filter(|case| case.is_open(now)).flat_map(Case::parties).collect();
    let reads: Vec<_> = principals.iter().map(|id| Incident::open_about(tx, tenant, *id)).collect();
    let found = try_join_all(reads).await?;
    let mut incidents = Incidents::new();
    for (principal, incident) in principals.into_iter().zip(found) {
        let Some(incident) = incident else { continue };
        let v1::Incident { incident_id, severity, opened_at_ms, .. } = incident.to_wire();
        let principal_id = principal.to_string();
        incidents
            .insert(principal, v1::ApprovalIncident { incident_id, principal_id, severity, opened_at_ms });
    }
    Ok((cases, incidents))
}

impl Case {
    async fn read(
        tx: &Transaction,
        tenant: TenantId,
        approval: Approval,
        outdated: Option<Outdated>,
    ) -> Result<Self, Error> {
        let call = if approval.artifact.sort == Sort::Call {
            aesp_governance::call_summary(tx, tenant, approval.id).await?
        } else {
            CallSummary::default()
        };
        Ok(Self { approval, call, outdated, ended_session: None })
    }

    async fn check_session(&mut self, sessions: &Sessions, tenant: TenantId) -> Result<(), Error> {
        if let Some(session) = self.approval.artifact.only_session()
            && !sessions.lives(tenant, session).await?
        {
            self.ended_session = Some(session);
        }
        Ok(())
    }

    fn is_open(&self, now: Timestamp) -> bool {
        matches!(self.approval.status(now), Status::Pending | Status::Approved)
    }

    fn on_behalf_of(&self) -> Option<PrincipalId> {
        let named = self.approval.on_behalf_of.or(self.call.on_behalf_of);
        named.filter(|id| *id != self.approval.requester)
    }

    /// Who may not read the call's content is told only what the request itself says.
    fn held_because(&self, reader: &Reader) -> String {
        let unread = CallSummary::default();
        let call = if reader.sees_calls { &self.call } else { &unread };
        call.held_because(&self.approval.justification)
    }

    /// Returns who asks, and for whom.
    fn parties(&self) -> Vec<PrincipalId> {
        std::iter::once(self.approval.requester).chain(self.on_behalf_of()).collect()
    }

    fn briefing(
        &self,
        reader: &Reader,
        view: &View,
        incidents: &Incidents,
        now: Timestamp,
    ) -> v1::ApprovalBriefing {
        let may = |verdict: Verdict| {
            reader.decider.as_ref().is_some_and(|decider| self.approval.would_take(now, decider, verdict))
        };
        let mut briefing = v1::ApprovalBriefing {
            may_approve: self.outdated.is_none() && may(Verdict::Approve),
            may_reject: may(Verdict::Reject),
            name: self.approval.artifact.name.clone(),
            on_behalf_of: self.on_behalf_of().map(|id| id.to_string()).unwrap_or_default(),
            names: self.names(view),
            ..v1::ApprovalBriefing::default()
        };
        if reader.sees_calls {
            briefing.flagged_because.clone_from(&self.call.flagged_because);
            briefing.suspect_targets = self.call.suspect_targets();
        }
        if reader.sees_threats && self.is_open(now) {
            briefing.restrictions = self.restrictions(view, now);
            briefing.incidents = self.parties().iter().filter_map(|id| incidents.get(id)).cloned().collect();
        }
        briefing.restrictions.extend(self.outdated.map(|outdated| v1::ApprovalRestriction {
            action: outdated.as_str().into(),
            target: self.approval.artifact.name.clone(),
            until_ms: 0,
        }));
        briefing
    }

    fn names(&self, view: &View) -> HashMap<String, String> {
        let approval = &self.approval;
        let mut ids = self.parties();
        ids.extend(approval.confirmation.as_ref().map(|confirmation| confirmation.person));
        for vote in &approval.votes {
            ids.push(vote.by);
            ids.extend(vote.in_place_of);
        }
        if approval.artifact.sort == Sort::Role {
            // The id of such a request names the account that is to get the role.
            ids.extend(approval.artifact.id.split(' ').filter_map(|word| word.parse::<PrincipalId>().ok()));
        }
        let escalations = approval.stages.iter().filter_map(|stage| stage.escalation.as_ref());
        let later = escalations.flat_map(|(_, others)| others);
        for approver in approval.stages.iter().flat_map(|stage| &stage.approvers).chain(later) {
            if let Approver::Principal(id) = approver {
                ids.push(*id);
            }
        }
        let known = ids.into_iter().filter_map(|id| view.identity.principal(id));
        known.map(|principal| (principal.id.to_string(), principal.name.to_string())).collect()
    }

    fn restrictions(&self, view: &View, now: Timestamp) -> Vec<v1::ApprovalRestriction> {
        let artifact = &self.approval.artifact;
        let parties = self.parties();
        let mut found = Vec::new();
        for id in &parties {
            let Some(principal) = view.identity.principal(*id) else { continue };
            let action = if !principal.is_active() {
                "revoke"
            } else if principal.expires_at.is_some_and(|end| end <= now) {
                "expire"
            } else {
                continue;
            };
            found.push(v1::ApprovalRestriction {
                action: action.into(),
                target: id.to_string(),
                until_ms: 0,
            });
        }
        let mut targets: Vec<String> = parties.iter().map(ToString::to_string).collect();
        if artifact.sort == Sort::Call {
            targets.push(artifact.name.clone());
            targets.extend(artifact.only_session().map(|session| session.to_string()));
        }
        for measure in view.threats.measures(now) {
            if RESTRICTIONS.contains(&measure.action) && targets.contains(&measure.target) {
                let v1::ResponseAction { action, target, until_ms, .. } = measure.to_wire();
                found.push(v1::ApprovalRestriction { action, target, until_ms });
            }
        }
        let action = Action::EndSession.name();
        if let Some(session) = self.ended_session
            && found.iter().all(|one| one.action != action)
        {
            found.push(v1::ApprovalRestriction { action, target: session.to_string(), until_ms: 0 });
        }
        found
    }
}
