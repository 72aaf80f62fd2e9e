//! Lets the person for whom a held call is made decide on its request, in place of the approvers.

use std::time::Duration;

use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Scan, Transaction};
use serde::{Deserialize, Serialize};

use crate::{
    Approval, Error, Status, Verdict,
    rejections::note_decision,
    requests::{MAX_OPEN, get, put},
    rows::OpenRow,
};

/// How long a person has to decide before the approvers are notified.
const HEAD_START: Duration = Duration::from_secs(300);

/// Who may confirm a call, and the targets that it is held for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    /// The person for whom the call is made.
    pub person: PrincipalId,
    /// What that person can allow.
    pub targets: Vec<HeldTarget>,
}

/// A suspect target of a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldTarget {
    /// The keyed hash of its value.
    pub key: Blind,
    /// Its value, if records may have it.
    pub name: Option<String>,
}

/// What a person decides on a held call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    /// It runs once.
    Once,
    /// Its targets are allowed for a day. The call needs no approval then, so the request is used up.
    Allow,
    /// It is rejected.
    Refuse,
}

impl Choice {
    /// Every choice.
    pub const ALL: [Self; 3] = [Self::Once, Self::Allow, Self::Refuse];

    /// Returns its name in forms, records and metrics.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Once => "once",
            Self::Allow => "allow",
            Self::Refuse => "refuse",
        }
    }

    /// Returns whether it is a yes or a no.
    #[must_use]
    pub fn verdict(self) -> Verdict {
        if self == Self::Refuse { Verdict::Reject } else { Verdict::Approve }
    }

    pub(crate) fn status(self) -> Status {
        match self {
            Self::Once => Status::Approved,
            Self::Allow => Status::Used,
            Self::Refuse => Status::Rejected,
        }
    }

    pub(crate) fn comment(self) -> &'static str {
        match self {
            Self::Once => "confirmed by the call's own person",
            Self::Allow => "confirmed by the call's own person, who allowed its targets for a day",
            Self::Refuse => "refused by the call's own person",
        }
    }
}

impl Approval {
    /// Returns whether this person may confirm it.
    #[must_use]
    pub fn is_confirmable_by(&self, person: PrincipalId) -> bool {
        self.confirmation.as_ref().is_some_and(|confirmation| confirmation.person == person)
    }

    /// Returns whether it is too early to notify approvers, because its person may be about to decide.
    pub(crate) fn is_left_to_person(&self, now: Timestamp) -> bool {
        self.confirmation.is_some()
            && self.status(now) == Status::Pending
            && now.since(self.requested_at) < HEAD_START
    }
}

/// Takes a person's decision on a call that is made for them.
///
/// INVARIANT: the caller of this function knows that the person decides, and not an agent with their credentials.
///
/// # Errors
/// [`Error::Unknown`], [`Error::NotApprover`], [`Error::Settled`].
pub async fn confirm(
    tx: &Transaction,
    tenant: TenantId,
    id: ApprovalId,
    person: PrincipalId,
    choice: Choice,
    now: Timestamp,
) -> Result<Approval, Error> {
    let mut approval = get(tx, tenant, id).await?;
    approval.confirm(now, person, choice)?;
    put(tx, tenant, &approval, now).await?;
    // Unlike an approver's, a person's yes doesn't end a rejection of the same call.
    if choice == Choice::Refuse {
        note_decision(tx, tenant, &approval, now).await?;
    }
    Ok(approval)
}

/// Uses up the other requests of an approval's requester that wait for nothing but targets which its person has allowed. Returns their ids.
///
/// # Errors
/// [`Error::Store`].
pub async fn settle_allowed(
    tx: &Transaction,
    tenant: TenantId,
    decided: &Approval,
    allowed: &[Blind],
    now: Timestamp,
) -> Result<Vec<ApprovalId>, Error> {
    let Some(person) = decided.confirmation.as_ref().map(|own| own.person) else { return Ok(Vec::new()) };
    let is_allowed = |confirmation: &Confirmation| {
        confirmation.person == person
            && !confirmation.targets.is_empty()
            && confirmation.targets.iter().all(|target| allowed.contains(&target.key))
    };
    let open = tx.scan::<OpenRow>(tenant, Scan { limit: MAX_OPEN, ..Scan::default() }).await?;
    let mut settled = Vec::new();
    for (id, _) in open.into_iter().filter(|(_, row)| row.requester == decided.requester) {
        let other = get(tx, tenant, id).await?;
        if other.status(now) == Status::Pending && other.confirmation.as_ref().is_some_and(is_allowed) {
            confirm(tx, tenant, id, person, Choice::Allow, now).await?;
            settled.push(id);
        }
    }
    Ok(settled)
}
