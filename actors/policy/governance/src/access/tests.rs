//! Access as it is asked for, given, reviewed and taken back in a store.

use std::time::Duration;

use aesp_catalog::{Contract, Origin as From};
use aesp_proto::{Entropy, Result, ReviewId, SessionId, v1};
use aesp_storage::Store;

use super::*;
use crate::{
    Decider, Fate, HeldCall, Lapsed, Owners, Plan, Unconfirmed, Verdict, begin_review, decide, due_reviews,
    lapse_reviews, outdated_requests, request, request_call, review_items, set_owners,
    tests::{ACME, NOW, approver, contract, demand as demand_workflow, id, person, run, store, workflow},
};

const DAY: Duration = Duration::from_secs(24 * 3_600);

/// A store with the tool `tool`, for which somebody answers.
async fn owned() -> Store {
    let store = store().await;
    activate(&store, contract("1.0.0")).await;
    own(&store, "role:finance").await;
    store
}

async fn activate(store: &Store, contract: Contract) {
    let made = run(store, move |tx| {
        let contract = contract.clone();
        Box::pin(async move {
            aesp_catalog::create_draft(tx, ACME, &contract, From::Administrator).await?;
            let version = contract.version().to_string();
            let activation = aesp_catalog::Activation {
                name: "tool",
                version: &version,
                digest: None,
                by: person(9),
                at: NOW,
            };
            aesp_catalog::activate(tx, ACME, activation).await?;
            Ok(())
        })
    });
    made.await.unwrap();
}

async fn retire(store: &Store, version: &'static str) {
    let retired = run(store, move |tx| {
        Box::pin(async move { Ok(aesp_catalog::retire(tx, ACME, "tool", version, "unused").await?) })
    });
    retired.await.unwrap();
}

async fn judged(store: &Store, approval: &Approval) -> Option<Outdated> {
    let found = run(store, |tx| {
        let approvals = [approval.clone()];
        Box::pin(async move { Ok(outdated_requests(tx, ACME, &approvals, NOW).await?) })
    });
    found.await.unwrap().remove(&approval.id)
}

async fn own(store: &Store, owner: &str) {
    let owner: Approver = owner.parse().unwrap();
    let set = run(store, move |tx| {
        let entitlement = Entitlement::Tool("tool".into());
        let owners = BTreeSet::from([owner.clone()]);
        let row = Owners { entitlement, owners, changed_by: person(9), changed_at: NOW };
        Box::pin(async move { Ok(set_owners(tx, ACME, &row).await?) })
    });
    set.await.unwrap();
}

async fn ask(store: &Store, number: u8) -> Result<Approval> {
    run(store, move |tx| {
        Box::pin(async move {
            let entitlement = Entitlement::Tool("tool".into());
            let wanted = AccessRequest { entitlement, principal: person(1), lasts: Some(DAY), granted: None };
            let wish = Wish { justification: "needed".into(), ..Wish::default() };
            Ok(request_access(tx, ACME, id(number), &wanted, person(1), &wish, NOW).await?.0)
        })
    })
    .await
}

/// Agrees, as the node does: the decision and what follows from it are one transaction.
async fn agree(store: &Store, number: u8, by: Decider) -> Result<Option<AccessRequest>> {
    run(store, move |tx| {
        let by = by.clone();
        Box::pin(async move {
            let mut approval = decide(tx, ACME, id(number), &by, Verdict::Approve.into(), NOW).await?;
            Ok(grant_access(tx, ACME, &mut approval, by.principal, NOW).await?)
        })
    })
    .await
}

async fn held(store: &Store, who: u8) -> Vec<Assignment> {
    run(store, move |tx| {
        Box::pin(async move { Ok(aesp_policy::list_assignments(tx, ACME, person(who)).await?) })
    })
    .await
    .unwrap()
}

#[tokio::test]
async fn the_last_agreement_gives_what_was_asked_for() {
    let store = owned().await;
    assert_eq!(ask(&store, 1).await.unwrap().id, id(1));
    assert_eq!(ask(&store, 2).await.unwrap().id, id(1), "the same again is the same request");
    assert!(
        agree(&store, 1, approver(1, &["role:finance"])).await.is_err(),
        "nobody agrees to what is its own"
    );
    assert!(agree(&store, 1, approver(2, &["role:other"])).await.is_err());
    assert!(held(&store, 1).await.is_empty());
    let given = agree(&store, 1, approver(2, &["role:finance"])).await.unwrap().expect("it was the last");
    let held = held(&store, 1).await;
    assert_eq!((held[0].role.as_str(), held[0].expires_at), ("use.tool", Some(NOW.plus(DAY))));
    assert_eq!(held[0].origin.map(|origin| (origin.by, origin.request)), Some((person(2), Some(id(1)))));
    assert_eq!(given.granted, Some((NOW, Some(NOW.plus(DAY)))));
    assert!(agree(&store, 1, approver(3, &["role:finance"])).await.is_err(), "it is given once");
}

#[tokio::test]
async fn whoever_must_agree_to_a_role_must_agree_here_and_who_comes_later_too() {
    let store = owned().await;
    demand_workflow(&store, ACME, workflow("roles", &["role"], &["role:security"])).await;
    ask(&store, 1).await.unwrap();
    assert_eq!(
        agree(&store, 1, approver(2, &["role:finance"])).await.unwrap(),
        None,
        "security has not agreed"
    );
    own(&store, "role:treasury").await;
    let outdated = agree(&store, 1, approver(3, &["role:security"])).await.unwrap_err();
    assert_eq!(outdated.code(), v1::ErrorCode::StateConflict);
    assert!(held(&store, 1).await.is_empty(), "nothing is given that others must agree to by now");

    // A workflow for access decides instead of the owners, or with them.
    demand_workflow(&store, ACME, workflow("access", &["access"], &["owners"])).await;
    let asked = ask(&store, 2).await.unwrap();
    assert_eq!(asked.id, id(2), "what was asked of others is asked for again");
    assert_eq!(asked.stages[0].approvers, ["role:treasury".parse().unwrap()].into());
    assert_eq!(asked.stages.len(), 2);
}

#[tokio::test]
async fn a_request_is_outdated_by_a_riskier_version_and_can_be_made_again() {
    let store = owned().await;
    let first = ask(&store, 1).await.unwrap();
    activate(&store, contract("1.1.0")).await;
    assert_eq!(judged(&store, &first).await, None, "the request is still true of this version");

    let draft = v1::ContractDraft {
        name: "tool".into(),
        version: "2.0.0".into(),
        parameters_json: br#"{"type":"object"}"#.to_vec(),
        effects: v1::Effects::ReadOnly.into(),
        risk: v1::Risk::High.into(),
        timeout_ms: 1_000,
        security_classification: "INTERNAL".into(),
        ..Default::default()
    };
    activate(&store, Contract::from_draft(&draft, BTreeSet::new()).unwrap()).await;
    assert_eq!(judged(&store, &first).await, Some(Outdated::Changed));
    let second = ask(&store, 2).await.unwrap();
    assert_eq!((second.id, second.artifact.risk), (id(2), Risk::High));
    assert_eq!(judged(&store, &second).await, None);

    retire(&store, "2.0.0").await;
    assert_eq!(judged(&store, &second).await, Some(Outdated::Gone));
}

#[tokio::test]
async fn a_held_call_and_an_activation_are_outdated_once_their_version_is_retired() {
    let store = owned().await;
    let filed = run(&store, |tx| {
        Box::pin(async move {
            let contract = contract("1.0.0");
            let content = json!({ "version": "1.0.0" });
            let artifact = Artifact::contract(&contract);
            let wish = Wish::default();
            let new = NewRequest {
                id: id(1),
                artifact: &artifact,
                content: &content,
                requester: person(1),
                wish: &wish,
            };
            let activation = request(tx, ACME, new, NOW).await?;
            let call = HeldCall {
                artifact: Artifact::call(&contract, SessionId::from_bytes([1; 16]), "first", [1; 32]),
                content,
                requester: person(1),
                digest: [1; 32],
                requirements: vec!["calls".into()],
                confirmation: None,
                threat_demand: None,
            };
            Ok((activation, request_call(tx, ACME, id(2), &call, NOW).await?))
        })
    });
    let (activation, call) = filed.await.unwrap();
    activate(&store, contract("1.1.0")).await;
    assert_eq!(judged(&store, &activation).await, None);
    assert_eq!(judged(&store, &call).await, None);
    retire(&store, "1.0.0").await;
    assert_eq!(judged(&store, &activation).await, Some(Outdated::Gone));
    assert_eq!(judged(&store, &call).await, Some(Outdated::Changed));
    retire(&store, "1.1.0").await;
    assert_eq!(judged(&store, &call).await, Some(Outdated::Gone));
}

#[tokio::test]
async fn nobody_gets_more_by_a_role_that_somebody_made_before() {
    let store = owned().await;
    let made = run(&store, |tx| {
        Box::pin(async move {
            let mut role = role_of_tool("tool");
            role.grants[0].resources = vec!["*".into()];
            Ok(aesp_policy::create_role(tx, ACME, &role).await?)
        })
    });
    made.await.unwrap();
    assert!(ask(&store, 1).await.unwrap_err().to_string().contains("something else"));
}

async fn give(store: &Store, who: u8, role: &'static str) {
    let given = run(store, move |tx| {
        Box::pin(
            async move { Ok(aesp_policy::assign_role(tx, ACME, person(who), role, Terms::default()).await?) },
        )
    });
    given.await.unwrap();
}

async fn review(store: &Store, number: u8, role: &str, repeat_days: u32) {
    let plan = Plan {
        entitlement: Entitlement::Role(role.into()),
        description: String::new(),
        reviewers: BTreeSet::new(),
        lasts: DAY,
        unconfirmed: Unconfirmed::Revoke,
        repeat_days,
    };
    let begun = run(store, move |tx| {
        let plan = plan.clone();
        Box::pin(async move {
            let review = ReviewId::from_bytes([number; 16]);
            Ok(begin_review(tx, ACME, review, &plan, person(9), &|_| true, NOW).await?)
        })
    });
    assert_eq!(begun.await.unwrap().plan.reviewers, [administrators(ACME)].into());
}

async fn lapse(store: &Store, now: Timestamp) -> Lapsed {
    let entropy = Entropy::from_seed(1);
    run(store, move |tx| {
        let entropy = entropy.clone();
        Box::pin(async move {
            if due_reviews(tx, now).await?.is_empty() {
                return Ok(Lapsed::default());
            }
            Ok(lapse_reviews(tx, ACME, &entropy, &|_| true, now).await?)
        })
    })
    .await
    .unwrap()
}

#[tokio::test]
async fn what_nobody_confirmed_is_taken_once_and_the_next_review_begins() {
    let store = owned().await;
    for who in 1..=3 {
        give(&store, who, "auditor").await;
    }
    review(&store, 1, "auditor", 30).await;
    assert!(lapse(&store, NOW).await.items.is_empty(), "its time is not over");
    // Somebody gave it back meanwhile.
    let revoked = run(&store, |tx| {
        Box::pin(async move { Ok(aesp_policy::revoke_role(tx, ACME, person(3), "auditor").await?) })
    });
    revoked.await.unwrap();
    let over = NOW.plus(DAY);
    let lapsed = lapse(&store, over).await;
    let fates: Vec<_> = lapsed.items.iter().map(|(_, item)| item.outcome.as_ref().unwrap().fate).collect();
    assert_eq!((fates, lapsed.ended.len()), (vec![Fate::Lapsed, Fate::Lapsed, Fate::Gone], 1));
    assert!(held(&store, 1).await.is_empty());
    // Given again, it is not taken by the review that is over.
    give(&store, 1, "auditor").await;
    assert!(lapse(&store, over.plus(DAY)).await.items.is_empty());
    let next = lapse(&store, NOW.plus(30 * DAY)).await;
    assert_eq!((next.begun.len(), next.begun[0].counts.open), (1, 1));
    assert_eq!(next.begun[0].after, Some(ReviewId::from_bytes([1; 16])));
}

#[tokio::test]
async fn time_alone_takes_neither_the_last_administrator_nor_more_than_was_reviewed() {
    let store = owned().await;
    give(&store, 1, "tenant-admin").await;
    review(&store, 1, "tenant-admin", 0).await;
    let lapsed = lapse(&store, NOW.plus(DAY)).await;
    let outcome = lapsed.items[0].1.outcome.clone().unwrap();
    assert!(outcome.fate == Fate::Reported && outcome.reason.contains("nobody else"), "{outcome:?}");
    assert_eq!(held(&store, 1).await.len(), 1);
    let items = run(&store, |tx| {
        Box::pin(async move { Ok(review_items(tx, ACME, ReviewId::from_bytes([1; 16]), None, 10).await?) })
    });
    assert_eq!(items.await.unwrap()[0].outcome, Some(outcome));
}

#[tokio::test]
async fn repetitions_begin_one_a_transaction() {
    let store = owned().await;
    review(&store, 1, "auditor", 30).await;
    review(&store, 2, "operator", 30).await;
    let mut steps = Vec::new();
    for second in 0..3 {
        let step = lapse(&store, NOW.plus(30 * DAY + Duration::from_secs(second))).await;
        steps.push((step.begun.len(), step.more));
    }
    assert_eq!(steps, [(1, true), (1, true), (0, false)]);
}

#[tokio::test]
async fn what_was_asked_for_is_removed_with_its_request() {
    let store = owned().await;
    ask(&store, 1).await.unwrap();
    for (days, kept) in [(399, true), (401, false)] {
        let found = run(&store, move |tx| {
            Box::pin(async move {
                crate::sweep(tx, ACME, NOW.plus(days * DAY)).await?;
                Ok(tx.get::<AccessRequest>(ACME, &id(1)).await?)
            })
        });
        assert_eq!(found.await.unwrap().is_some(), kept, "after {days} days");
    }
}

#[tokio::test]
async fn the_next_stage_is_notified_though_the_first_decides_while_its_notifications_go_out() {
    let store = owned().await;
    demand_workflow(&store, ACME, workflow("roles", &["role"], &["role:security"])).await;
    ask(&store, 1).await.unwrap();
    let waiting = async || {
        let all = run(&store, |tx| Box::pin(async move { Ok(crate::notices(tx).await?) }));
        all.await.unwrap().pop().map(|(_, notice)| notice)
    };
    let note = async |notice: &crate::Notice, all| {
        let notice = crate::Notice { notified: vec![person(2)], ..*notice };
        let noted = run(&store, move |tx| {
            let notice = notice.clone();
            Box::pin(async move { Ok(crate::note_notified(tx, ACME, id(1), &notice, all).await?) })
        });
        noted.await.unwrap();
    };
    let first = waiting().await.unwrap();
    let decided = run(&store, |tx| {
        Box::pin(async move {
            let by = approver(2, &["role:finance"]);
            let later = NOW.plus(Duration::from_secs(1));
            Ok(decide(tx, ACME, id(1), &by, Verdict::Approve.into(), later).await?)
        })
    });
    decided.await.unwrap();
    let second = waiting().await.unwrap();
    for all in [false, true] {
        note(&first, all).await;
        assert_eq!(waiting().await.as_ref(), Some(&second));
    }
    note(&second, true).await;
    assert_eq!(waiting().await, None);
}
