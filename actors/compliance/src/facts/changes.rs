//! Reads changes from the log, with the approvals that they consumed.

use std::collections::{BTreeMap, HashMap};

use aesp_audit::Filter;
use aesp_governance::{APPROVALS_KEPT, Approval, Approver};
use aesp_proto::{
    ApprovalId, Error, Timestamp,
    v1::{AuditEvent, EventType},
};
use futures::future::try_join_all;

use super::{
    PAGE, Reader,
    accounts::Credentials,
    beneficiary::holders_who_gain,
    logged::{Logged, done},
    second_person::{Dependence, approved},
};
use crate::{Fact, check::millis};

/// The field of a change's event that lists its approvals.
pub(super) const APPROVAL_ID: &str = "approval_id";
/// How many approvals of past changes a pass names.
const NAMED: usize = 5;

pub(super) struct Changes {
    pub(super) logged: Logged,
    /// Those that the changes consumed, unless only parties to the change gave them.
    approvals: HashMap<ApprovalId, Approval>,
    /// The others.
    dependent: HashMap<ApprovalId, Dependence>,
}

fn approvals_of(event: &AuditEvent) -> Vec<ApprovalId> {
    let ids = event.metadata.get(APPROVAL_ID).into_iter().flat_map(|ids| ids.split("; "));
    ids.filter_map(|id| id.parse().ok()).collect()
}

impl Changes {
    /// Returns how a change lacked a second person's approval, if it did.
    pub(super) fn fault(&self, event: &AuditEvent) -> Option<&'static str> {
        let approvals = approvals_of(event);
        if approvals.is_empty() {
            return Some("without approval");
        }
        let found: Option<Vec<Dependence>> =
            approvals.iter().map(|id| self.dependent.get(id).copied()).collect();
        if found?.contains(&Dependence::Interested) {
            return Some("with approval only by its beneficiary");
        }
        Some("with approval only by the requester's accounts")
    }

    fn independent(&self, event: &AuditEvent) -> Vec<&Approval> {
        approvals_of(event).iter().filter_map(|id| self.approvals.get(id)).collect()
    }
}

impl Reader<'_> {
    pub(super) async fn changes(&self, actions: &[&str], start: Timestamp) -> Result<Changes, Error> {
        let tenant = self.view.tenant.id();
        let filter = Filter { kinds: vec![EventType::ConfigurationChange], ..done(actions) };
        let mut logged = self.logged(filter, start).await?;
        // The platform's log has copies of what its operators change in other tenants.
        logged.events.retain(|event| !event.metadata.contains_key("tenant"));
        let mut gaining = BTreeMap::<ApprovalId, Option<Approver>>::new();
        for event in &logged.events {
            gaining.extend(approvals_of(event).into_iter().map(|id| (id, holders_who_gain(event))));
        }
        let ids = Vec::from_iter(gaining.keys().copied());
        let mut dependent = HashMap::new();
        let mut approvals = HashMap::new();
        for some in ids.chunks(PAGE) {
            let some = some.to_vec();
            let read = self.wiring.store.run(move |tx| {
                Box::pin(try_join_all(some.iter().copied().map(|id| async move {
                    match aesp_governance::get(tx, tenant, id).await {
                        Err(aesp_governance::Error::Unknown(_)) => Ok::<_, Error>(None),
                        found => Ok(Some(found?)),
                    }
                })))
            });
            for approval in read.await?.into_iter().flatten() {
                let interested = gaining.remove(&approval.id).flatten();
                if let Some(dependence) = self.dependence(&approval, interested.as_slice()) {
                    dependent.insert(approval.id, dependence);
                } else {
                    approvals.insert(approval.id, approval);
                }
            }
        }
        Ok(Changes { logged, approvals, dependent })
    }

    /// Names the approvals of the last changes under an action that a second person has approved.
    pub(super) async fn last_approved(
        &self,
        action: &str,
        credentials: &Credentials,
    ) -> Result<Vec<Fact>, Error> {
        let start = Timestamp(self.now.0.saturating_sub_unsigned(millis(APPROVALS_KEPT)));
        let changes = self.changes(&[action], start).await?;
        let mut facts = Vec::new();
        for event in &changes.logged.events {
            for approval in changes.independent(event) {
                if self.doubt(&event.resource, approval, &[], credentials).is_none() {
                    facts.push(approved(&event.resource, approval));
                }
            }
            if facts.len() >= NAMED {
                break;
            }
        }
        Ok(facts)
    }

    /// Names the changes' approvals behind which no second person is known.
    pub(super) fn doubts(&self, changes: &Changes, credentials: &Credentials) -> Vec<Fact> {
        changes
            .logged
            .events
            .iter()
            .flat_map(|event| self.doubts_about(event, changes, credentials))
            .collect()
    }

    /// As [`Self::doubts`], for one of the changes.
    pub(super) fn doubts_about(
        &self,
        event: &AuditEvent,
        changes: &Changes,
        credentials: &Credentials,
    ) -> Vec<Fact> {
        let interested = holders_who_gain(event);
        let doubt = |one: &Approval| self.doubt(&one.id.to_string(), one, interested.as_slice(), credentials);
        changes.independent(event).into_iter().filter_map(doubt).collect()
    }
}
