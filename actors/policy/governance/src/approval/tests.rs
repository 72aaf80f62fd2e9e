use std::time::Duration;

use aesp_catalog::{Classification, Risk};
use proptest::prelude::*;

use super::*;
use crate::{Condition, Sort};

const LIFE: i64 = 1_000;
const ESCALATION_MS: i64 = 100;

fn person(number: u8) -> PrincipalId {
    PrincipalId::from_bytes([number; 16])
}

fn artifact() -> Artifact {
    Artifact {
        sort: Sort::Contract,
        name: "tool".into(),
        id: "tool@1.0.0".into(),
        digest: [1; 32],
        risk: Risk::High,
        classification: Classification::Internal,
        cost_micros: None,
        always: false,
        in_any_session: false,
    }
}

/// Persons 0 to 3 have the role `a`, 3 to 5 the role `b`; `c`, to whom it is escalated, is 6 alone.
fn roles(number: u8) -> BTreeSet<Approver> {
    let role = |name: &str| Approver::Role(name.to_owned());
    let held = [(0..=3, "a"), (3..=5, "b"), (6..=6, "c")];
    held.into_iter().filter(|(who, _)| who.contains(&number)).map(|(_, name)| role(name)).collect()
}

fn stage(role: &str, quorum: u32) -> Stage {
    let named = |name: &str| BTreeSet::from([Approver::Role(name.to_owned())]);
    let escalation_delay = Duration::from_millis(ESCALATION_MS.unsigned_abs());
    Stage {
        name: role.to_owned(),
        approvers: named(role),
        quorum,
        when: Condition::default(),
        escalation: Some((escalation_delay, named("c"))),
    }
}

fn asked(requester: u8, stages: Vec<Stage>) -> Approval {
    let id = ApprovalId::from_bytes([9; 16]);
    let from = Timestamp(0);
    Approval::new(id, artifact(), person(requester), "w".into(), stages, from, Timestamp(LIFE))
}

#[derive(Clone, Debug)]
enum Step {
    Decide { by: u8, stands_for: Option<u8>, verdict: Verdict },
    Take { digest: u8 },
    GiveBack,
    Sweep,
}

fn step() -> impl Strategy<Value = Step> {
    let verdict = prop_oneof![9 => Just(Verdict::Approve), 1 => Just(Verdict::Reject)];
    prop_oneof![
        12 => (0_u8..8, proptest::option::of(0_u8..8), verdict)
            .prop_map(|(by, stands_for, verdict)| Step::Decide { by, stands_for, verdict }),
        3 => (1_u8..3).prop_map(|digest| Step::Take { digest }),
        1 => Just(Step::GiveBack),
        1 => Just(Step::Sweep),
    ]
}

proptest! {
    #[test]
    fn nothing_is_approved_but_by_enough_others_and_each_approval_is_used_once(
        requester in 0_u8..8,
        quorums in proptest::collection::vec(1_u32..4, 1..3),
        steps in proptest::collection::vec((0_i64..60, step()), 1..60),
    ) {
        let stages: Vec<_> = quorums.iter().zip(["a", "b"]).map(|(quorum, role)| stage(role, *quorum)).collect();
        let mut approval = asked(requester, stages.clone());
        let mut now = 0;
        let mut taken = 0_u32;
        for (passed, step) in steps {
            now += passed;
            let before = (approval.clone(), approval.status(Timestamp(now)));
            match step {
                Step::Decide { by, stands_for, verdict } => {
                    let stands_for = stands_for.map(|who| (person(who), roles(who))).into_iter().collect();
                    let decider = Decider { principal: person(by), on_behalf_of: None, holds: roles(by), stands_for };
                    let decided = approval.decide(Timestamp(now), &decider, verdict.into());
                    prop_assert!(decided.is_err() || before.1 == Status::Pending, "decided after the end");
                    prop_assert!(decided.is_ok() || approval == before.0, "a refusal changes nothing");
                }
                Step::Take { digest } => {
                    let is_taken = approval.take(Timestamp(now), &[digest; 32]).is_ok();
                    prop_assert_eq!(is_taken, before.1 == Status::Approved && digest == 1);
                    taken += u32::from(is_taken);
                }
                Step::GiveBack => {
                    approval.give_back();
                    taken -= u32::from(before.1 == Status::Used);
                }
                Step::Sweep => {
                    approval.escalate(Timestamp(now));
                    approval.expire(Timestamp(now));
                }
            }
            prop_assert!(taken <= 1, "used twice");
            let status = approval.status(Timestamp(now));
            prop_assert!(now < LIFE || !matches!(status, Status::Pending | Status::Approved), "it has no end");
            if matches!(status, Status::Approved | Status::Used) {
                for (number, stage) in stages.iter().enumerate() {
                    let votes: Vec<_> = approval.votes.iter().filter(|vote| vote.stage == number).collect();
                    let mut people = BTreeSet::new();
                    for vote in &votes {
                        prop_assert_eq!(vote.verdict, Verdict::Approve);
                        prop_assert!(people.insert(vote.by) && vote.in_place_of.is_none_or(|who| people.insert(who)));
                        let seat = vote.in_place_of.unwrap_or(vote.by).as_bytes()[0];
                        let held = roles(seat);
                        prop_assert!(
                            !stage.approvers.is_disjoint(&held) || held.contains(&Approver::Role("c".into())),
                            "{} decided in stage {}", seat, stage.name
                        );
                    }
                    prop_assert!(!people.contains(&person(requester)), "agreed to its own request");
                    prop_assert_eq!(votes.len(), stage.quorum as usize);
                }
            }
        }
    }
}

#[test]
fn others_may_decide_when_nobody_has() {
    let mut approval = asked(0, vec![stage("a", 1)]);
    let other = Decider { principal: person(6), on_behalf_of: None, holds: roles(6), stands_for: vec![] };
    let mut decide = |at| approval.decide(Timestamp(at), &other, Verdict::Approve.into());
    assert!(matches!(decide(ESCALATION_MS - 1), Err(Error::NotApprover)));
    decide(ESCALATION_MS).unwrap();
    assert_eq!(approval.status(Timestamp(ESCALATION_MS)), Status::Approved);
    assert_eq!(approval.status(Timestamp(LIFE)), Status::Expired, "nobody used it in time");
}

#[test]
fn who_acts_for_another_is_no_second_person() {
    let acting = |by, person_behind| Decider {
        principal: person(by),
        on_behalf_of: Some(person(person_behind)),
        holds: roles(by),
        stands_for: vec![],
    };
    let mut approval = asked(1, vec![stage("a", 1)]);
    approval.on_behalf_of = Some(person(3));
    let mut decide = |decider: &Decider| approval.decide(Timestamp(1), decider, Verdict::Approve.into());
    for own in [acting(2, 1), acting(2, 3)] {
        assert!(matches!(decide(&own), Err(Error::OwnRequest)));
    }
    let behind = Decider { principal: person(3), on_behalf_of: None, holds: roles(2), stands_for: vec![] };
    assert!(matches!(decide(&behind), Err(Error::OwnRequest)));
    decide(&acting(2, 4)).unwrap();
}

#[test]
fn a_requester_may_withdraw_and_not_agree() {
    let mut approval = asked(1, vec![stage("a", 1)]);
    let own = Decider {
        principal: person(1),
        on_behalf_of: None,
        holds: roles(1),
        stands_for: vec![(person(2), roles(2))],
    };
    let agreed = approval.decide(Timestamp(1), &own, Verdict::Approve.into());
    assert!(matches!(agreed, Err(Error::OwnRequest)));
    approval.decide(Timestamp(1), &own, Verdict::Reject.into()).unwrap();
    assert_eq!(approval.status(Timestamp(1)), Status::Withdrawn);
}
