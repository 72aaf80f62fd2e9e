//! An approval request and the decisions on it. No I/O.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::{ApprovalId, PrincipalId, Timestamp};
use aesp_storage::Blind;
use serde::{Deserialize, Serialize};

use crate::{Approver, Artifact, Choice, Confirmation, Error, Stage};

#[cfg(test)]
mod tests;

/// A request that somebody agrees to exactly one thing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approval {
    /// Names it.
    pub id: ApprovalId,
    /// What is to be approved.
    pub artifact: Artifact,
    /// Who wants it.
    pub requester: PrincipalId,
    /// For whom the requester acts, who then can't agree either. Nobody for calls: whether its agent makes one, a person may well say.
    #[serde(default)]
    pub on_behalf_of: Option<PrincipalId>,
    /// Why.
    pub justification: String,
    /// What else the requester said.
    pub metadata: BTreeMap<String, String>,
    /// The workflows that demand it, as they were then.
    pub workflow: String,
    /// Who must agree, in this order.
    pub stages: Vec<Stage>,
    /// The decisions.
    pub votes: Vec<Vote>,
    /// When it was asked for.
    pub requested_at: Timestamp,
    /// When it is over, decided and used or not.
    pub expires_at: Timestamp,
    /// Of a call: its principal, tool and arguments, which a rejection binds in every session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<Blind>,
    /// Of a call that its own person may decide on, beside the approvers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmation: Option<Confirmation>,
    /// Of a call that a policy and threat detection both hold: the digest of the flags that it was shown with, and also releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub threat_demand: Option<[u8; 32]>,
    state: State,
    /// Up to which stage it is on record that nobody decided in time.
    pub(crate) escalated: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum State {
    /// It is this stage's turn since then.
    Pending { stage: usize, since: Timestamp },
    /// Since then it is so.
    Settled(Status, Timestamp),
}

/// How far a request has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// Somebody must decide.
    Pending,
    /// It can be done, once.
    Approved,
    /// Somebody said no.
    Rejected,
    /// Its requester no longer wants it.
    Withdrawn,
    /// It was done.
    Used,
    /// Its time was over before.
    Expired,
}

/// Yes or no.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// Yes.
    Approve,
    /// No, which is the end of the request.
    Reject,
}

/// A decision on a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    /// In which stage.
    pub stage: usize,
    /// Whose.
    pub by: PrincipalId,
    /// Who had delegated it.
    pub in_place_of: Option<PrincipalId>,
    /// What it is.
    pub verdict: Verdict,
    /// Why.
    pub comments: String,
    /// What it is tied to, for people.
    pub conditions: Vec<String>,
    /// When it was made.
    pub at: Timestamp,
}

/// A decision as an approver submits it.
#[derive(Clone, Copy, Debug)]
pub struct NewVote<'a> {
    /// Whether the approver agrees.
    pub verdict: Verdict,
    /// The approver's comments.
    pub comments: &'a str,
    /// The conditions that the approver attaches.
    pub conditions: &'a [String],
}

impl From<Verdict> for NewVote<'_> {
    fn from(verdict: Verdict) -> Self {
        Self { verdict, comments: "", conditions: &[] }
    }
}

/// Somebody who decides.
#[derive(Clone, Debug)]
pub struct Decider {
    /// Who.
    pub principal: PrincipalId,
    /// For whom it acts.
    pub on_behalf_of: Option<PrincipalId>,
    /// All that it is for workflows.
    pub holds: BTreeSet<Approver>,
    /// In whose place it may decide, and what they are.
    pub stands_for: Vec<(PrincipalId, BTreeSet<Approver>)>,
}

impl Approval {
    pub(crate) fn new(
        id: ApprovalId,
        artifact: Artifact,
        requester: PrincipalId,
        workflow: String,
        stages: Vec<Stage>,
        requested_at: Timestamp,
        expires_at: Timestamp,
    ) -> Self {
        Self {
            id,
            artifact,
            requester,
            on_behalf_of: None,
            justification: String::new(),
            metadata: BTreeMap::new(),
            workflow,
            stages,
            votes: Vec::new(),
            requested_at,
            expires_at,
            call: None,
            confirmation: None,
            threat_demand: None,
            state: State::Pending { stage: 0, since: requested_at },
            escalated: None,
        }
    }

    /// Returns how far it has come at `now`.
    #[must_use]
    pub fn status(&self, now: Timestamp) -> Status {
        match self.state {
            State::Pending { .. } | State::Settled(Status::Approved, _) if now >= self.expires_at => {
                Status::Expired
            }
            State::Pending { .. } => Status::Pending,
            State::Settled(status, _) => status,
        }
    }

    /// Returns the stage whose turn it is; after the last one, their number.
    #[must_use]
    pub fn stage(&self) -> usize {
        match self.state {
            State::Pending { stage, .. } => stage,
            State::Settled(Status::Approved | Status::Used, _) => self.stages.len(),
            State::Settled(..) => self.votes.last().map_or(0, |vote| vote.stage),
        }
    }

    /// Returns whether every stage has agreed, whatever became of the approval afterwards.
    #[must_use]
    pub fn was_granted(&self) -> bool {
        self.stages.iter().enumerate().all(|(number, stage)| self.agreed(number) >= stage.quorum as usize)
    }

    /// Returns when it was approved, or ended.
    #[must_use]
    pub fn settled_at(&self) -> Option<Timestamp> {
        match self.state {
            State::Pending { .. } => None,
            State::Settled(_, at) => Some(at),
        }
    }

    /// Returns whether it waits for this person, who is all of these.
    #[must_use]
    pub fn awaits(&self, who: PrincipalId, holds: &BTreeSet<Approver>, now: Timestamp) -> bool {
        let State::Pending { stage, since } = self.state else { return false };
        let heard = |vote: &Vote| vote.stage == stage && (vote.by == who || vote.in_place_of == Some(who));
        self.status(now) == Status::Pending
            && ![Some(self.requester), self.on_behalf_of].contains(&Some(who))
            && !self.votes.iter().any(heard)
            && self.stages[stage].admits(holds, since, now)
    }

    /// Takes a decision.
    ///
    /// # Errors
    /// [`Error::Settled`] if there is nothing left to decide, [`Error::OwnRequest`], [`Error::OwnCall`], [`Error::NotApprover`], [`Error::Heard`] if
    /// this person, or the one in whose place it decides, has decided in this stage.
    pub fn decide(&mut self, now: Timestamp, decider: &Decider, vote: NewVote<'_>) -> Result<(), Error> {
        let verdict = vote.verdict;
        let (stage, since) = match (self.status(now), self.state) {
            (Status::Pending, State::Pending { stage, since }) => (stage, since),
            (status, _) => return Err(Error::Settled(status)),
        };
        let by = decider.principal;
        // Nobody agrees to what is its own; but it may no longer want it.
        let wanted_by = [Some(self.requester), self.on_behalf_of];
        let is_own =
            [Some(by), decider.on_behalf_of].iter().any(|who| who.is_some() && wanted_by.contains(who));
        if is_own && verdict == Verdict::Approve {
            return Err(Error::OwnRequest);
        }
        // The agent may have this person's tokens, so only a login on the page counts.
        let is_confirmer =
            [by].into_iter().chain(decider.on_behalf_of).any(|who| self.is_confirmable_by(who));
        if is_confirmer && verdict == Verdict::Approve {
            return Err(Error::OwnCall);
        }
        let in_place_of = if by == self.requester { None } else { self.seat(stage, since, now, decider)? };
        let comments = vote.comments.to_owned();
        let conditions = vote.conditions.to_vec();
        self.votes.push(Vote { stage, by, in_place_of, verdict, comments, conditions, at: now });
        self.state = match verdict {
            Verdict::Reject if by == self.requester => State::Settled(Status::Withdrawn, now),
            Verdict::Reject => State::Settled(Status::Rejected, now),
            Verdict::Approve if self.agreed(stage) < self.stages[stage].quorum as usize => {
                State::Pending { stage, since }
            }
            Verdict::Approve if stage + 1 < self.stages.len() => {
                State::Pending { stage: stage + 1, since: now }
            }
            Verdict::Approve => State::Settled(Status::Approved, now),
        };
        Ok(())
    }

    /// Returns whether [`Approval::decide`] would take this decision.
    #[must_use]
    pub fn would_take(&self, now: Timestamp, decider: &Decider, verdict: Verdict) -> bool {
        self.clone().decide(now, decider, verdict.into()).is_ok()
    }

    /// Takes the decision of a call's own person, which settles the request in whatever stage it is.
    pub(crate) fn confirm(
        &mut self,
        now: Timestamp,
        person: PrincipalId,
        choice: Choice,
    ) -> Result<(), Error> {
        if !self.is_confirmable_by(person) {
            return Err(Error::NotApprover);
        }
        let status = self.status(now);
        if status != Status::Pending {
            return Err(Error::Settled(status));
        }
        let vote = Vote {
            stage: self.stage(),
            by: person,
            in_place_of: None,
            verdict: choice.verdict(),
            comments: choice.comment().to_owned(),
            conditions: Vec::new(),
            at: now,
        };
        self.votes.push(vote);
        self.state = State::Settled(choice.status(), now);
        Ok(())
    }

    /// Finds the place in which somebody decides: its own (`None`), or that of one who delegated it.
    fn seat(
        &self,
        stage: usize,
        since: Timestamp,
        now: Timestamp,
        decider: &Decider,
    ) -> Result<Option<PrincipalId>, Error> {
        let heard = |who: PrincipalId| {
            let mut votes = self.votes.iter().filter(|vote| vote.stage == stage);
            votes.any(|vote| vote.by == who || vote.in_place_of == Some(who))
        };
        if heard(decider.principal) {
            return Err(Error::Heard);
        }
        let open = &self.stages[stage];
        if open.admits(&decider.holds, since, now) {
            return Ok(None);
        }
        let admitted = |(who, holds): &&(PrincipalId, BTreeSet<Approver>)| {
            *who != self.requester && Some(*who) != self.on_behalf_of && open.admits(holds, since, now)
        };
        let places: Vec<_> = decider.stands_for.iter().filter(admitted).map(|(who, _)| *who).collect();
        match places.iter().find(|who| !heard(**who)) {
            Some(who) => Ok(Some(*who)),
            None if places.is_empty() => Err(Error::NotApprover),
            None => Err(Error::Heard),
        }
    }

    fn agreed(&self, stage: usize) -> usize {
        self.votes.iter().filter(|vote| vote.stage == stage && vote.verdict == Verdict::Approve).count()
    }

    /// Takes the approval for what is about to be done.
    ///
    /// INVARIANT: called in the transaction that does it; so one approval is for one time.
    ///
    /// # Errors
    /// [`Error::NotApproved`] unless it is approved, and for exactly this.
    pub(crate) fn take(&mut self, now: Timestamp, digest: &[u8; 32]) -> Result<(), Error> {
        if self.status(now) != Status::Approved || self.artifact.digest != *digest {
            return Err(Error::NotApproved);
        }
        self.state = State::Settled(Status::Used, now);
        Ok(())
    }

    /// Gives back an approval that was taken for what then was not begun.
    pub(crate) fn give_back(&mut self) {
        if let State::Settled(status @ Status::Used, _) = &mut self.state {
            *status = Status::Approved;
        }
    }

    /// Notes that its time is over. Returns whether that is news.
    pub(crate) fn expire(&mut self, now: Timestamp) -> bool {
        let over =
            self.status(now) == Status::Expired && !matches!(self.state, State::Settled(Status::Expired, _));
        if over {
            self.state = State::Settled(Status::Expired, now);
        }
        over
    }

    /// Notes that nobody decided in time, so that others may, too. Returns whether that is news.
    pub(crate) fn escalate(&mut self, now: Timestamp) -> bool {
        let State::Pending { stage, since } = self.state else { return false };
        let late = self.stages[stage].escalated(since, now).is_some() && self.escalated != Some(stage);
        if late {
            self.escalated = Some(stage);
        }
        late
    }
}
