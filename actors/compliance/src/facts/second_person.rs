//! Whether a person who neither asked for a change, wrote it nor gains by it is known to stand behind its approval.

use std::collections::BTreeSet;

use aesp_governance::{Approval, Approver, Verdict, Vote};
use aesp_proto::{PrincipalId, Timestamp};

use super::{Reader, accounts::Credentials, authority::owners_at, beneficiary::beneficiary};
use crate::Fact;

/// Whose word an approval is, if it is no second person's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dependence {
    /// The requester's own accounts gave it.
    Requester,
    /// The change's author or beneficiary gave it, alone or with those accounts.
    Interested,
}

/// Those whose word doesn't count for an approval.
struct Parties {
    /// The requester, and whom it acted for.
    asking: BTreeSet<Approver>,
    /// The change's author, and the accounts, groups and holders of roles that gain by it.
    interested: BTreeSet<Approver>,
}

impl Parties {
    fn includes(&self, voice: &BTreeSet<Approver>) -> bool {
        !voice.is_disjoint(&self.asking) || !voice.is_disjoint(&self.interested)
    }

    /// Each voice is all that one approver speaks for.
    fn dependence(&self, voices: &[BTreeSet<Approver>]) -> Option<Dependence> {
        if voices.iter().all(|voice| !voice.is_disjoint(&self.asking)) {
            return Some(Dependence::Requester);
        }
        voices.iter().all(|voice| self.includes(voice)).then_some(Dependence::Interested)
    }

    fn accounts(&self) -> impl Iterator<Item = PrincipalId> {
        self.asking.iter().chain(&self.interested).filter_map(|party| match party {
            Approver::Principal(id) => Some(*id),
            _ => None,
        })
    }
}

fn agreements(approval: &Approval) -> impl Iterator<Item = &Vote> {
    approval.votes.iter().filter(|vote| vote.verdict == Verdict::Approve)
}

/// Names an approval and those who gave it, as the evidence of a pass.
pub(super) fn approved(name: &str, approval: &Approval) -> Fact {
    let approvers = BTreeSet::from_iter(agreements(approval).map(|vote| vote.by.to_string()));
    let approvers = Vec::from_iter(approvers).join(", ");
    Fact::Is(true, format!("{name}: approved by {approvers} in {}", approval.id))
}

impl Reader<'_> {
    /// Says so if only parties to the change agreed. `interested` are those whom the request itself doesn't name.
    pub(super) fn dependence(&self, approval: &Approval, interested: &[Approver]) -> Option<Dependence> {
        let voices = Vec::from_iter(agreements(approval).map(|vote| self.voice(vote)));
        self.parties(approval, interested).dependence(&voices)
    }

    /// Says so if a party to the change may hold the key of every account that agreed.
    pub(super) fn doubt(
        &self,
        name: &str,
        approval: &Approval,
        interested: &[Approver],
        credentials: &Credentials,
    ) -> Option<Fact> {
        let parties = self.parties(approval, interested);
        let mut doubted = None;
        for vote in agreements(approval).filter(|vote| !parties.includes(&self.voice(vote))) {
            if self.is_second_person(vote, approval.requester, &parties, credentials) {
                return None;
            }
            doubted = Some(vote.by);
        }
        let approver = doubted?;
        Some(Fact::Unknown(format!("{name}: no second person is known behind its approver {approver}")))
    }

    /// Returns whether one known person stood behind both accounts.
    pub(super) fn is_same_person(
        &self,
        one: PrincipalId,
        other: PrincipalId,
        time: Timestamp,
        credentials: &Credentials,
    ) -> bool {
        let person = self.person_behind(one, time, credentials);
        person.is_some() && person == self.person_behind(other, time, credentials)
    }

    fn parties(&self, approval: &Approval, interested: &[Approver]) -> Parties {
        let asking = std::iter::once(approval.requester).chain(approval.on_behalf_of);
        let find = |name: &str| self.view.identity.by_name(name).map(|one| one.id);
        let mut interested = BTreeSet::from_iter(interested.iter().cloned());
        interested.extend(beneficiary(&approval.artifact, find));
        Parties { asking: asking.map(Approver::Principal).collect(), interested }
    }

    /// Returns all that a vote speaks for: its account, the one in whose place it decided, their owners, and the groups and roles of these.
    fn voice(&self, vote: &Vote) -> BTreeSet<Approver> {
        let identity = &self.view.identity;
        let mut accounts = Vec::new();
        for account in std::iter::once(vote.by).chain(vote.in_place_of) {
            accounts.push(account);
            accounts.extend(owners_at(identity, account, vote.at));
        }
        let mut voice = BTreeSet::from_iter(accounts.iter().copied().map(Approver::Principal));
        for account in accounts.iter().filter_map(|id| identity.principal(*id)) {
            let roles = self.view.policy.possible_roles_of(account.id, self.now);
            voice.extend(roles.into_iter().map(Approver::Role));
            voice.extend(account.groups().map(Approver::Group));
        }
        voice
    }

    fn is_second_person(
        &self,
        vote: &Vote,
        requester: PrincipalId,
        parties: &Parties,
        credentials: &Credentials,
    ) -> bool {
        let identity = &self.view.identity;
        if identity.principal(vote.by).is_none() {
            // An operator of the platform may have made the requester's account. Two operators are for the platform's checks.
            let asking = self.person_behind(requester, vote.at, credentials);
            return asking.is_some() || identity.principal(requester).is_none();
        }
        self.person_behind(vote.by, vote.at, credentials).is_some()
            && !parties.accounts().any(|party| self.is_same_person(vote.by, party, vote.at, credentials))
    }

    /// Returns the account if it is a person's, or else the nearest person among its owners of that time.
    fn person_behind(
        &self,
        account: PrincipalId,
        time: Timestamp,
        credentials: &Credentials,
    ) -> Option<PrincipalId> {
        let identity = &self.view.identity;
        let mut chain = std::iter::once(account).chain(owners_at(identity, account, time));
        chain.find(|id| identity.principal(*id).is_some_and(|one| credentials.is_person(one)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(number: u8) -> Approver {
        Approver::Principal(PrincipalId::from_bytes([number; 16]))
    }

    #[test]
    fn one_approver_must_be_no_party_to_the_change() {
        let group = Approver::Group("okta:ops".into());
        let parties = Parties { asking: [account(1)].into(), interested: [account(2), group.clone()].into() };
        let of_requester = BTreeSet::from([account(3), account(1)]);
        let gaining = BTreeSet::from([account(2)]);
        let member = BTreeSet::from([account(4), group]);
        let other = BTreeSet::from([account(5), Approver::Group("okta:audit".into())]);
        for (voices, expected) in [
            (vec![of_requester.clone()], Some(Dependence::Requester)),
            (vec![gaining.clone()], Some(Dependence::Interested)),
            (vec![member], Some(Dependence::Interested)),
            (vec![of_requester, gaining.clone()], Some(Dependence::Interested)),
            (vec![gaining, other], None),
        ] {
            assert_eq!(parties.dependence(&voices), expected, "{voices:?}");
        }
    }
}
