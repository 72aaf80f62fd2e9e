//! Lets a person decide on their own agent's held call, and end the targets that they have allowed.
//!
//! The agent holds its person's tokens, so no RPC leads here. Only the Host's pages do, with a login that never left the browser.

use std::collections::BTreeMap;

use aesp_audit::Event;
use aesp_governance::{Approval, Choice, Status, Verdict};
use aesp_proto::{
    ApprovalId, ContainmentId, Entropy, Error, ErrorCode, Timestamp, actions, printable, printable_line,
    v1::{ApprovalDecision, EventType, Outcome},
};
use aesp_storage::Transaction;
use aesp_threat::{Allowance, Mode};
use serde::Deserialize;
use serde_json::Value;

use crate::{Caller, Calls, Granted, ShownTarget};

const ALLOWED_TARGETS: &str = "allowed targets";

/// Somebody who is logged in to the console.
#[derive(Clone, Debug)]
pub struct ConsoleUser {
    /// Who.
    pub caller: Caller,
    /// Whether the login began in the console, at an identity provider or a directory. Any other came from a credential that a
    /// program can hold.
    pub is_in_person: bool,
}

/// A held call as its person sees it. Control characters in its texts are escaped.
#[derive(Clone, Debug)]
pub struct ShownCall {
    /// The name of the account that makes it.
    pub account: String,
    /// Its tool.
    pub tool: String,
    /// As JSON.
    pub arguments: String,
    /// The tokens among the arguments, each with a part of its value.
    pub tokens: Vec<String>,
    /// What it is held for.
    pub targets: Vec<ShownTarget>,
    /// How far its request has come.
    pub status: Status,
}

/// What the request for a call's approval has.
#[derive(Deserialize)]
struct Content {
    tool: String,
    arguments: Value,
    arguments_as_written: Option<String>,
    #[serde(default)]
    tokens: BTreeMap<String, String>,
    suspect_targets: Vec<ShownTarget>,
}

impl Calls {
    /// Returns a call that the user may confirm, on record.
    ///
    /// # Errors
    /// A denial, after its record is durable; the store's.
    pub async fn held_call(&self, user: &ConsoleUser, id: ApprovalId) -> Result<ShownCall, Error> {
        let (granted, approval) = self.confirmable(user, id).await?;
        let tenant = granted.tenant();
        let content = self.store().run(move |tx| Box::pin(aesp_governance::content(tx, tenant, id))).await?;
        let mut content: Content = serde_json::from_str(&content).map_err(Error::internal)?;
        self.was_shown(&granted, format!("approval:{id}")).await?;
        for shown in &mut content.suspect_targets {
            shown.target = shown.target.as_deref().map(printable_line);
            shown.masked = shown.masked.as_deref().map(printable_line);
            for name in shown.planted_hosts.iter_mut().chain(&mut shown.planted_programs) {
                *name = printable_line(name);
            }
        }
        let arguments = content.arguments_as_written.unwrap_or_else(|| format!("{:#}", content.arguments));
        let tokens = content.tokens.iter().map(|(token, part)| printable_line(&format!("{token}: {part}")));
        let caller = granted.view().identity.principal(approval.requester);
        Ok(ShownCall {
            account: caller.map(|caller| caller.name.to_string()).unwrap_or_default(),
            tool: content.tool,
            arguments: printable(&arguments),
            tokens: tokens.collect(),
            targets: content.suspect_targets,
            status: approval.status(self.access().clock.now()),
        })
    }

    /// Takes the user's decision on a held call, on record. A refusal changes the tenant's revision, which the caller of this function
    /// propagates.
    ///
    /// # Errors
    /// A denial, or `STATE_CONFLICT` for a request that has ended and for too many allowed targets, after its record is durable; the
    /// store's.
    pub async fn confirm(&self, user: &ConsoleUser, id: ApprovalId, choice: Choice) -> Result<(), Error> {
        let (granted, _) = self.confirmable(user, id).await?;
        let decision = Decision {
            granted: granted.clone(),
            id,
            choice,
            at: self.access().clock.now(),
            entropy: self.access().entropy.clone(),
        };
        let recorded = self.recorder().record_for(granted.tenant(), move |tx| {
            let decision = decision.clone();
            Box::pin(async move { Ok::<_, Error>(((), decision.apply(tx).await?)) })
        });
        if let Err(error) = recorded.await {
            let events = granted.failed(EventType::ConfigurationChange, format!("approval:{id}"), &error);
            self.recorder().append(events).await?;
            return Err(error);
        }
        self.metrics().confirmations.with_label_values(&[choice.as_str()]).inc();
        Ok(())
    }

    /// Returns the targets that the user has allowed, on record.
    ///
    /// # Errors
    /// A denial, after its record is durable; the store's.
    pub async fn allowed_targets(&self, user: &ConsoleUser) -> Result<Vec<Allowance>, Error> {
        let granted = self.in_person(user, ALLOWED_TARGETS).await?;
        let tenant = granted.tenant();
        let person = user.caller.principal_id();
        let now = self.access().clock.now();
        let read = self.store().run(move |tx| Box::pin(aesp_threat::allowances_of(tx, tenant, person, now)));
        let allowances = read.await?;
        self.was_shown(&granted, ALLOWED_TARGETS.to_owned()).await?;
        Ok(allowances)
    }

    /// Ends one of the user's own allowances, on record.
    ///
    /// # Errors
    /// A denial, after its record is durable; `NOT_FOUND`; the store's.
    pub async fn end_allowance(&self, user: &ConsoleUser, id: ContainmentId) -> Result<(), Error> {
        let granted = self.in_person(user, ALLOWED_TARGETS).await?;
        let tenant = granted.tenant();
        let person = user.caller.principal_id();
        let now = self.access().clock.now();
        let mut event = granted.event(EventType::ConfigurationChange, Outcome::Success, "");
        event.action = actions::INCIDENT_UNDO.into();
        let recorded = self.recorder().record_for(tenant, move |tx| {
            let mut event = event.clone();
            Box::pin(async move {
                let own = aesp_threat::allowances_of(tx, tenant, person, now).await?;
                let allowance = own.iter().find(|one| one.id == id);
                let gone = || Error::new(ErrorCode::NotFound, "that target is not allowed any more");
                allowance.ok_or_else(gone)?.describe(&mut event);
                aesp_threat::end_allowance(tx, tenant, id).await?;
                Ok::<_, Error>(((), vec![event]))
            })
        });
        recorded.await
    }

    /// Permits `approval.confirm` to a user who can't be an agent.
    async fn in_person(&self, user: &ConsoleUser, resource: &str) -> Result<Granted, Error> {
        let caller = &user.caller;
        if !user.is_in_person {
            let problem = "this page needs a login through an identity provider or a directory";
            let refusal = Error::new(ErrorCode::AuthorizationDenied, problem).remedy(
                "log out in the console, log in by single sign-on or the directory, and open the link again",
            );
            return Err(self.access().refuse(caller, &actions::APPROVAL_CONFIRM, resource, refusal).await);
        }
        self.access().permit_tenant(caller, &actions::APPROVAL_CONFIRM, caller.tenant()).await
    }

    /// Returns a request, if it is the user's to confirm. Another's looks like none.
    async fn confirmable(&self, user: &ConsoleUser, id: ApprovalId) -> Result<(Granted, Approval), Error> {
        let resource = format!("approval:{id}");
        let granted = self.in_person(user, &resource).await?;
        let tenant = granted.tenant();
        let may_confirm = granted.view().tenant.config().threat().mode == Mode::Confirm;
        match self.store().run(move |tx| Box::pin(aesp_governance::get(tx, tenant, id))).await {
            Ok(approval) if may_confirm && approval.is_confirmable_by(user.caller.principal_id()) => {
                return Ok((granted, approval));
            }
            Ok(_) | Err(aesp_governance::Error::Unknown(_)) => {}
            Err(error) => return Err(error.into()),
        }
        let refusal = Error::new(ErrorCode::AuthorizationDenied, "this call is not yours to confirm").remedy(
            "log in as the user whose agent made the call; if you are that user, have an approver decide in the console",
        );
        Err(self.access().refuse(&user.caller, &actions::APPROVAL_CONFIRM, &resource, refusal).await)
    }

    async fn was_shown(&self, granted: &Granted, resource: String) -> Result<(), Error> {
        self.recorder()
            .append(vec![granted.event(EventType::DataAccess, Outcome::Success, resource)])
            .await?;
        self.access().still(granted).await
    }
}

/// A person's decision, before its commit.
#[derive(Clone)]
struct Decision {
    granted: Granted,
    id: ApprovalId,
    choice: Choice,
    at: Timestamp,
    entropy: Entropy,
}

impl Decision {
    /// Settles the request and stores the allowances. Returns the records of both.
    async fn apply(&self, tx: &Transaction) -> Result<Vec<Event>, Error> {
        let tenant = self.granted.tenant();
        let person = self.granted.caller().principal_id();
        let approval = aesp_governance::confirm(tx, tenant, self.id, person, self.choice, self.at).await?;
        let mut events = vec![self.event(self.id)];
        if self.choice != Choice::Allow {
            return Ok(events);
        }
        let mut allowances = Vec::new();
        for target in
            approval.confirmation.clone().map(|confirmation| confirmation.targets).unwrap_or_default()
        {
            let allowance = Allowance {
                id: ContainmentId::timed(self.at, &self.entropy),
                person,
                key: target.key,
                name: target.name.unwrap_or_else(|| format!("a withheld target of {}", self.id)),
                at: self.at,
            };
            let mut event = self.granted.event(EventType::ConfigurationChange, Outcome::Success, "");
            event.action = actions::THREAT_ALLOW.into();
            event.details.fields.push(("approval".into(), self.id.to_string()));
            allowance.describe(&mut event);
            events.push(event);
            allowances.push(allowance);
        }
        aesp_threat::allow(tx, tenant, &allowances).await?;
        let in_force = aesp_threat::allowances_of(tx, tenant, person, self.at).await?;
        let allowed = Vec::from_iter(in_force.into_iter().map(|allowance| allowance.key));
        let others = aesp_governance::settle_allowed(tx, tenant, &approval, &allowed, self.at).await?;
        events.extend(others.into_iter().map(|id| self.event(id)));
        Ok(events)
    }

    /// Returns the record of the decision, which is that of an approver's with the choice added.
    fn event(&self, id: ApprovalId) -> Event {
        let resource = format!("approval:{id}");
        let mut event = self.granted.event(EventType::ConfigurationChange, Outcome::Success, resource);
        event.action = actions::APPROVAL_DECIDE.into();
        let decision = match self.choice.verdict() {
            Verdict::Approve => ApprovalDecision::Approve,
            Verdict::Reject => ApprovalDecision::Reject,
        };
        event.details.fields.push(("decision".into(), decision.as_str_name().into()));
        event.details.fields.push(("confirmation".into(), self.choice.as_str().into()));
        event
    }
}
