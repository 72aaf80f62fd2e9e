//! Adds to an incident what needs further permissions: its findings, and the names of principals.

use std::collections::BTreeSet;

use aesp_call::Granted;
use aesp_governance::{Approval, Status, Verdict};
use aesp_proto::{ApprovalId, Error, TenantId, Timestamp, actions, v1};
use aesp_threat::Incident;

use super::Threats;

impl Threats {
    /// Findings are audit events, so they need `audit.query`, and reading them is recorded as that.
    pub(super) async fn with_findings(
        &self,
        granted: &Granted,
        incident: &Incident,
    ) -> Result<v1::Incident, Error> {
        let mut shown = incident.to_wire();
        let caller = granted.caller();
        let tenant = granted.tenant();
        if !self.base.may_read(caller, &actions::AUDIT_QUERY, tenant).await {
            shown.findings_note = "reading them needs the permission audit.query".into();
            return Ok(shown);
        }
        let querying = self.base.access.permit_tenant(caller, &actions::AUDIT_QUERY, tenant).await?;
        let found = incident.findings(&self.index, tenant).await;
        let failure = found.as_ref().err().map(Error::code);
        match found {
            Ok(found) => {
                shown.findings = found.newest;
                if found.is_cut {
                    shown.findings_note = "earlier ones are left out; aesp audit search finds them".into();
                }
            }
            // The incident is needed all the same, for example while the cold archive is unavailable.
            Err(error) => shown.findings_note = format!("the audit log can't be read: {}", error.message()),
        }
        let mut added = BTreeSet::new();
        for finding in &mut shown.findings {
            let Ok(id) = finding.approval_id.parse::<ApprovalId>() else { continue };
            let read = self.base.store.run(move |tx| {
                Box::pin(async move { Ok::<_, Error>(tx.get::<Approval>(tenant, &id).await?) })
            });
            if let Some(approval) = read.await? {
                finding.approval_state = approval.status(self.base.clock.now()).as_str().into();
                if added.insert(id) {
                    let is_allowed = self.are_targets_allowed(tenant, &approval).await?;
                    add_decisions(&mut shown.timeline, &approval, is_allowed, self.base.clock.now());
                }
            }
        }
        self.base.was_read(&querying, format!("incident:{}", shown.incident_id), failure).await?;
        Ok(shown)
    }

    /// Returns whether the person for whom a request was made has all its targets allowed now.
    async fn are_targets_allowed(&self, tenant: TenantId, approval: &Approval) -> Result<bool, Error> {
        let Some(confirmation) = &approval.confirmation else { return Ok(false) };
        let person = confirmation.person;
        let now = self.base.clock.now();
        let read =
            self.base.store.run(move |tx| Box::pin(aesp_threat::allowances_of(tx, tenant, person, now)));
        let allowances = read.await?;
        Ok(confirmation.targets.iter().all(|target| allowances.iter().any(|one| one.key == target.key)))
    }

    pub(super) async fn with_names(
        &self,
        granted: &Granted,
        mut shown: v1::Incident,
    ) -> Result<v1::Incident, Error> {
        let asked =
            v1::GetNamesRequest { tenant_id: granted.tenant().to_string(), ids: principals_in(&shown) };
        shown.names = self.base.names(granted.caller(), asked).await?;
        Ok(shown)
    }
}

/// Adds who decided on a held call, and when it was released.
fn add_decisions(
    timeline: &mut Vec<v1::IncidentEntry>,
    approval: &Approval,
    is_allowed: bool,
    now: Timestamp,
) {
    let mut add = |at: Timestamp, by: String, text: String| {
        let entry =
            v1::IncidentEntry { at_ms: at.0, kind: "approval".into(), text, by, event_ids: Vec::new() };
        let earlier = timeline.iter().take_while(|other| other.at_ms <= at.0).count();
        timeline.insert(earlier, entry);
    };
    let id = approval.id;
    for vote in &approval.votes {
        let verdict = if vote.verdict == Verdict::Approve { "approved" } else { "rejected" };
        add(vote.at, vote.by.to_string(), format!("{verdict} {id}"));
    }
    if approval.status(now) == Status::Used
        && let Some(at) = approval.settled_at()
    {
        // Allowing the targets uses the request up at once, without a call.
        match approval.votes.last().filter(|vote| vote.at == at && approval.is_confirmable_by(vote.by)) {
            Some(vote) => {
                let end = if is_allowed { "" } else { "; that has ended" };
                add(at, vote.by.to_string(), format!("allowed the targets of {id} for a day{end}"));
            }
            None => add(at, approval.requester.to_string(), format!("made the call that {id} released")),
        }
    }
}

/// Returns the texts that may be ids of principals.
fn principals_in(incident: &v1::Incident) -> Vec<String> {
    let mut ids = BTreeSet::from([incident.owner_id.as_str()]);
    ids.extend(incident.subject.strip_prefix("principal:"));
    for entry in &incident.timeline {
        ids.insert(&entry.by);
        if entry.kind == "owner" {
            ids.insert(&entry.text);
        }
    }
    for finding in &incident.findings {
        ids.extend([finding.principal_id.as_str(), finding.on_behalf_of.as_str()]);
    }
    ids.into_iter().map(str::to_owned).collect()
}
