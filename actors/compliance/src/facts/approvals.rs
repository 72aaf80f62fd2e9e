//! Whether tools, roles, policies and workflows were changed only with a second person's approval.

use std::collections::{BTreeSet, HashMap, HashSet};

use aesp_governance::APPROVALS_KEPT;
use aesp_policy::Policy;
use aesp_proto::{Error, v1::AuditEvent};

use super::{
    Reader,
    accounts::Credentials,
    authority::Authority,
    changes::APPROVAL_ID,
    in_force::InForce,
    logged::lapse,
    second_person::{Dependence, approved},
    workflows::{Coverage, Guard},
};
use crate::{
    Fact::{self, Is, Unknown},
    Facts,
};

impl Reader<'_> {
    pub(super) async fn approvals(
        &self,
        authority: &Authority,
        coverage: &Coverage,
        policies: &[Policy],
        credentials: &Credentials,
    ) -> Result<Facts, Error> {
        let mut roles = Box::pin(self.role_approval(authority, &coverage.roles, credentials)).await?;
        if coverage.roles.is_complete {
            roles.extend(Box::pin(self.empowering_policies(authority, policies, credentials)).await?);
        }
        Ok(Facts::from([
            ("tool-approval", Box::pin(self.tool_approval(&coverage.tools, credentials)).await?),
            ("role-approval", roles),
            (
                "policy-approval",
                Box::pin(self.policy_approval(authority, &coverage.policies, policies, credentials)).await?,
            ),
            ("workflow-approval", Box::pin(self.workflow_approval(&coverage.workflows, credentials)).await?),
        ]))
    }

    async fn tool_approval(&self, guard: &Guard, credentials: &Credentials) -> Result<Vec<Fact>, Error> {
        let changes = self.changes(&["contract.activate"], self.since).await?;
        let mut facts = guard.facts.clone();
        if !guard.is_complete && changes.logged.events.is_empty() {
            return Ok(facts);
        }
        let mut tools = self.tools_in_force().await?;
        if guard.is_complete {
            facts.extend(Box::pin(self.note_authors(&mut tools)).await?);
            facts.extend(tools.iter().map(|tool| self.judge_approval(tool, credentials)));
        }
        let requested =
            tools.iter().filter_map(|tool| Some((tool.name.as_str(), tool.approval.as_ref()?.requested_at)));
        let requested: HashMap<_, _> = requested.collect();
        facts.extend(changes.logged.lapses(|event| {
            let name = event.resource.strip_prefix("contract:")?;
            // Activating a version again, as at the end of a gradual rollout, needs no second approval.
            let is_repeated = !event.metadata.contains_key(APPROVAL_ID)
                && requested.get(name).is_some_and(|at| at.0 < event.timestamp_ms);
            let fault = if is_repeated { None } else { changes.fault(event) };
            Some(lapse(event, format!("{name}: was activated {}", fault?)))
        }));
        Ok(facts)
    }

    /// A policy makes an administrator as a role does, and no workflow for roles is asked about it.
    async fn empowering_policies(
        &self,
        authority: &Authority,
        policies: &[Policy],
        credentials: &Credentials,
    ) -> Result<Vec<Fact>, Error> {
        let empowering = policies.iter().filter(|policy| !authority.administrators_by(policy).is_empty());
        let empowering = Vec::from_iter(empowering.cloned());
        let mut facts = Vec::new();
        for mut policy in self.policies_in_force(authority, &empowering).await? {
            policy.name = format!("the policy {}, which makes an administrator", policy.name);
            facts.push(self.judge_approval(&policy, credentials));
        }
        Ok(facts)
    }

    async fn policy_approval(
        &self,
        authority: &Authority,
        guard: &Guard,
        policies: &[Policy],
        credentials: &Credentials,
    ) -> Result<Vec<Fact>, Error> {
        let mut facts = guard.facts.clone();
        if guard.is_complete {
            let in_force = self.policies_in_force(authority, policies).await?;
            facts.extend(in_force.iter().map(|policy| self.judge_approval(policy, credentials)));
        }
        let changes =
            self.changes(&["policy.create", "policy.activate", "policy.delete"], self.since).await?;
        facts.extend(self.doubts(&changes, credentials));
        facts.extend(changes.logged.lapses(|event| {
            let fault = changes.fault(event)?;
            // The Host lets one person roll back, but that changes what decides like any other change.
            let how = if event.metadata.contains_key("rolled_back") { "rolled back" } else { "changed" };
            Some(lapse(event, format!("{}: was {how} {fault}", policy_of(event))))
        }));
        Ok(facts)
    }

    fn judge_approval(&self, thing: &InForce, credentials: &Credentials) -> Fact {
        let name = &thing.name;
        let Some(approval) = &thing.approval else {
            if thing.since.is_some_and(|since| self.now.since(since) > APPROVALS_KEPT) {
                return Unknown(format!("{name}: is in force for longer than approvals are kept"));
            }
            return Is(false, format!("{name}: is in force without an approval"));
        };
        match self.dependence(approval, &thing.interested) {
            Some(Dependence::Requester) => {
                Is(false, format!("{name}: is in force on the word of its requester's own accounts"))
            }
            Some(Dependence::Interested) => {
                Is(false, format!("{name}: is in force on the word of its beneficiary or author"))
            }
            None => {
                let doubt = self.doubt(name, approval, &thing.interested, credentials);
                doubt.unwrap_or_else(|| approved(name, approval))
            }
        }
    }

    async fn role_approval(
        &self,
        authority: &Authority,
        guard: &Guard,
        credentials: &Credentials,
    ) -> Result<Vec<Fact>, Error> {
        let changes = self.changes(&["role.assign", "role.update", "principal.create"], self.since).await?;
        let held = if guard.is_complete { Box::pin(self.held_roles(authority)).await? } else { Vec::new() };
        let is_privileged = |role: &str| authority.privileged_roles.contains(role);
        let account = |named: &str| self.view.identity.by_name(named.strip_prefix("principal:")?);
        let assignments =
            changes.logged.events.iter().filter_map(|event| event.resource.rsplit_once(" role:"));
        let assigned: HashSet<_> = assignments
            .filter(|(_, role)| is_privileged(role))
            .filter_map(|(holder, _)| Some(account(holder)?.id))
            .collect();
        let describe = |event: &AuditEvent| {
            if let Some(role) = event.resource.strip_prefix("role:") {
                return is_privileged(role).then(|| format!("the role {role} was changed"));
            }
            if let Some((holder, role)) = event.resource.rsplit_once(" role:") {
                let holder = account(holder).map_or_else(|| "a group".to_owned(), |one| one.id.to_string());
                return is_privileged(role).then(|| format!("{holder}: got the role {role}"));
            }
            // The event of a new account, or of replacing all of an account's roles, doesn't name them.
            let id = account(&event.resource).map(|one| one.id).filter(|id| !assigned.contains(id))?;
            let roles = self.view.policy.possible_roles_of(id, self.now);
            roles
                .into_iter()
                .find(|role| is_privileged(role))
                .map(|role| format!("{id}: got the role {role}"))
        };
        let mut facts = guard.facts.clone();
        facts.extend(held.iter().map(|role| self.judge_approval(role, credentials)));
        for event in &changes.logged.events {
            if event.resource.strip_prefix("role:").is_some_and(is_privileged) {
                facts.extend(self.doubts_about(event, &changes, credentials));
            }
        }
        facts.extend(changes.logged.lapses(|event| {
            let fault = changes.fault(event)?;
            Some(lapse(event, format!("{} {fault}", describe(event)?)))
        }));
        Ok(facts)
    }

    async fn workflow_approval(&self, guard: &Guard, credentials: &Credentials) -> Result<Vec<Fact>, Error> {
        let changes = self.changes(&["approval.configure"], self.since).await?;
        let exempt = before_protection(&changes.logged.events, &guard.workflows);
        let mut facts = guard.facts.clone();
        facts.extend(Box::pin(self.last_approved("approval.configure", credentials)).await?);
        facts.extend(self.doubts(&changes, credentials));
        facts.extend(changes.logged.lapses(|event| {
            let fault = changes.fault(event)?;
            let name = event.resource.strip_prefix("workflow:")?;
            let is_exempt = exempt.contains(event.event_id.as_str());
            (!is_exempt).then(|| lapse(event, format!("the workflow {name} was changed {fault}")))
        }));
        Ok(facts)
    }
}

/// Returns the ids of the changes that had nobody to ask: the one that put a guard in place, and those before it. The newest event is first.
fn before_protection<'a>(events: &'a [AuditEvent], guards: &BTreeSet<String>) -> HashSet<&'a str> {
    let is_approved = |event: &AuditEvent| event.metadata.contains_key(APPROVAL_ID);
    let is_guard = |event: &AuditEvent| {
        event.resource.strip_prefix("workflow:").is_some_and(|name| guards.contains(name))
    };
    let Some(added) = events.iter().position(|event| is_guard(event) && !is_approved(event)) else {
        return HashSet::new();
    };
    let mut exempt = HashSet::from([events[added].event_id.as_str()]);
    // An approval shows an earlier protection. What was changed while that was lifted isn't exempt.
    let oldest = events[added..].iter().rev().take_while(|event| !is_approved(event));
    exempt.extend(oldest.map(|event| event.event_id.as_str()));
    exempt
}

/// Names the policy of an event. Its resource has what the request used, which may be the id.
fn policy_of(event: &AuditEvent) -> String {
    event.metadata.get("policy_name").map_or_else(|| event.resource.clone(), |name| format!("policy:{name}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workflows_from_before_the_protection_need_no_approval() {
        let change = |(id, name, is_approved): (&str, &str, bool)| {
            let resource = format!("workflow:{name}");
            let mut event = AuditEvent { event_id: id.into(), resource, ..AuditEvent::default() };
            event.metadata.extend(is_approved.then(|| (APPROVAL_ID.to_owned(), "approval".to_owned())));
            event
        };
        let guards = BTreeSet::from(["guard".to_owned()]);
        let first =
            [("4", "later", false), ("3", "guard", false), ("2", "role", false), ("1", "tool", false)]
                .map(change);
        assert_eq!(before_protection(&first, &guards), HashSet::from(["1", "2", "3"]));
        assert!(before_protection(&first, &BTreeSet::new()).is_empty());
        let lifted = [("3", "guard", false), ("2", "role", false), ("1", "guard", true)].map(change);
        assert_eq!(before_protection(&lifted, &guards), HashSet::from(["3"]));
    }

    #[test]
    fn a_policy_is_named_also_if_the_request_had_its_id() {
        let mut event = AuditEvent { resource: "policy:tok_1".into(), ..AuditEvent::default() };
        assert_eq!(policy_of(&event), "policy:tok_1");
        event.metadata.insert("policy_name".into(), "closed".into());
        assert_eq!(policy_of(&event), "policy:closed");
    }
}
