//! Approvals as they lie in a store.

use std::collections::BTreeSet;

use aesp_catalog::{Contract, Origin};
use aesp_proto::{ApprovalId, PrincipalId, Result, SessionId, TenantId, Timestamp, v1};
use aesp_storage::{Store, Transaction};
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::*;

pub(crate) const ACME: TenantId = TenantId::from_bytes([1; 16]);
pub(crate) const NOW: Timestamp = Timestamp(1_000_000);

pub(crate) fn id(number: u8) -> ApprovalId {
    ApprovalId::from_bytes([number; 16])
}

pub(crate) fn person(number: u8) -> PrincipalId {
    PrincipalId::from_bytes([number; 16])
}

pub(crate) fn approver(number: u8, roles: &[&str]) -> Decider {
    let holds = roles.iter().map(|role| role.parse().unwrap()).collect();
    Decider { principal: person(number), on_behalf_of: None, holds, stands_for: vec![] }
}

pub(crate) async fn run<T: Send + 'static>(
    store: &Store,
    body: impl for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T>> + Send + Sync,
) -> Result<T> {
    store.run(body).await
}

pub(crate) async fn store() -> Store {
    let store = Store::for_tests();
    store.initialise().await.unwrap();
    let made = run(&store, |tx| {
        Box::pin(async move {
            tx.create_tenant_keys(ACME).await?;
            Ok(())
        })
    });
    made.await.unwrap();
    store
}

pub(crate) fn workflow(name: &str, types: &[&str], approvers: &[&str]) -> Workflow {
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
    let stage = v1::ApprovalStage { approvers: texts(approvers), ..Default::default() };
    let artifact_types = texts(types);
    let wire =
        v1::ApprovalWorkflow { name: name.into(), artifact_types, stages: vec![stage], ..Default::default() };
    let workflow = Workflow::from_wire(wire).unwrap();
    assert_eq!(Workflow::from_wire(workflow.to_wire(ACME)).unwrap(), workflow);
    workflow
}

pub(crate) fn contract(version: &str) -> Contract {
    let draft = v1::ContractDraft {
        name: "tool".into(),
        version: version.into(),
        parameters_json: br#"{"type":"object"}"#.to_vec(),
        effects: v1::Effects::ReadOnly.into(),
        risk: v1::Risk::Low.into(),
        timeout_ms: 1_000,
        security_classification: "INTERNAL".into(),
        ..Default::default()
    };
    Contract::from_draft(&draft, BTreeSet::new()).unwrap()
}

pub(crate) async fn demand(store: &Store, tenant: TenantId, workflow: Workflow) {
    let made = run(store, move |tx| {
        let workflow = workflow.clone();
        Box::pin(async move { Ok(create_workflow(tx, tenant, &workflow).await?) })
    });
    made.await.unwrap();
}

pub(crate) async fn approve(store: &Store, approval: ApprovalId, by: Decider) -> Result<Approval> {
    run(store, move |tx| {
        let by = by.clone();
        Box::pin(async move { Ok(decide(tx, ACME, approval, &by, Verdict::Approve.into(), NOW).await?) })
    })
    .await
}

#[tokio::test]
async fn a_contract_goes_into_service_once_everybody_agreed_who_must() {
    let store = store().await;
    let drafted = run(&store, |tx| {
        Box::pin(async move {
            Ok(aesp_catalog::create_draft(tx, ACME, &contract("1.0.0"), Origin::Administrator).await?)
        })
    });
    drafted.await.unwrap();
    let found =
        run(&store, |tx| Box::pin(async move { Ok(crate::contract(tx, ACME, "tool", "1.0.0").await?) }));
    assert_eq!(found.await.unwrap().map(|found| found.digest()), Some(contract("1.0.0").digest()));
    let activate = || {
        run(&store, |tx| {
            let artifact = Artifact::contract(&contract("1.0.0"));
            Box::pin(async move { Ok(require(tx, ACME, &artifact, NOW).await?) })
        })
    };
    activate().await.expect("nothing is demanded");

    demand(&store, ACME, workflow("review", &["contract"], &["role:security"])).await;
    let mut everywhere = workflow("platform-review", &["contract"], &["platform:operator"]);
    everywhere.everywhere = true;
    demand(&store, TenantId::PLATFORM, everywhere).await;
    assert!(activate().await.is_err());

    let ask = |number| {
        run(&store, move |tx| {
            Box::pin(async move {
                let contract = contract("1.0.0");
                let wish = Wish::default();
                let artifact = &Artifact::contract(&contract);
                let content = &contract.document();
                let new = NewRequest { id: id(number), artifact, content, requester: person(1), wish: &wish };
                Ok(request_demanded(tx, ACME, new, NOW).await?)
            })
        })
    };
    let asked = ask(1).await.unwrap().unwrap();
    assert_eq!(ask(2).await.unwrap().unwrap().id, asked.id, "the same again is the same request");
    assert_eq!(asked.workflow, "platform-review, review");
    let text =
        run(&store, move |tx| Box::pin(async move { Ok(content(tx, ACME, id(1)).await?) })).await.unwrap();
    assert_eq!(serde_json::from_str::<Value>(&text).unwrap()["name"], "tool");

    approve(&store, asked.id, approver(2, &["role:security"])).await.unwrap_err();
    approve(&store, asked.id, approver(3, &["platform:operator"])).await.unwrap();
    assert!(activate().await.is_err());
    approve(&store, asked.id, approver(2, &["role:security"])).await.unwrap();
    activate().await.unwrap();
    assert!(activate().await.is_err(), "one approval is for one time");
}

#[tokio::test]
async fn what_others_must_approve_by_now_is_not_approved() {
    let store = store().await;
    let artifact = Artifact::change(Sort::Role, "admin", "ada admin", b"{}");
    let ask = |number, artifact: Artifact| {
        run(&store, move |tx| {
            let artifact = artifact.clone();
            Box::pin(async move {
                let content = json!({});
                let wish = Wish::default();
                let new = NewRequest {
                    id: id(number),
                    artifact: &artifact,
                    content: &content,
                    requester: person(1),
                    wish: &wish,
                };
                Ok(request(tx, ACME, new, NOW).await?)
            })
        })
    };
    ask(1, artifact.clone()).await.unwrap();
    approve(&store, id(1), approver(2, &[])).await.unwrap();
    demand(&store, ACME, workflow("roles", &["role"], &["role:security"])).await;
    let assign = |artifact: Artifact| {
        run(&store, move |tx| {
            let artifact = artifact.clone();
            Box::pin(async move { Ok(require(tx, ACME, &artifact, NOW).await?) })
        })
    };
    assert!(assign(artifact.clone()).await.is_err());
    assert_eq!(ask(2, artifact.clone()).await.unwrap().id, id(2), "it is asked for again");
    approve(&store, id(2), approver(3, &["role:security"])).await.unwrap();
    let other = Artifact::change(Sort::Role, "admin", "ada admin", b"{\"for\":\"ever\"}");
    assert!(assign(other).await.is_err(), "another content is another thing");
    assign(artifact).await.unwrap();
}

#[tokio::test]
async fn the_approval_of_a_call_is_for_one_call_though_it_is_cut_off() {
    let store = store().await;
    let session = SessionId::from_bytes([4; 16]);
    let call = Artifact::call(&contract("1.0.0"), session, "one", [5; 32]);
    let held = HeldCall {
        artifact: call.clone(),
        content: json!({}),
        requester: person(1),
        digest: [6; 32],
        requirements: vec!["payments".into()],
        confirmation: None,
        threat_demand: None,
    };
    let asked = run(&store, move |tx| {
        let held = held.clone();
        Box::pin(async move { Ok(request_call(tx, ACME, id(1), &held, NOW).await?) })
    });
    asked.await.unwrap();
    approve(&store, id(1), approver(2, &[])).await.unwrap();
    let take = |digest: u8, begun| {
        run(&store, move |tx| {
            Box::pin(async move { Ok(take_call(tx, ACME, id(1), &[digest; 32], begun, NOW).await?) })
        })
    };
    assert!(take(6, false).await.is_err(), "another call");
    take(5, false).await.unwrap();
    assert!(take(5, false).await.is_err(), "a second call");
    take(5, true).await.expect("the same call, after its node died");
    run(&store, |tx| Box::pin(async move { Ok(give_back(tx, ACME, id(1), NOW).await?) })).await.unwrap();
    take(5, false).await.expect("no Runtime heard of it");
}

#[tokio::test]
async fn without_a_threat_workflow_only_an_administrator_decides_on_a_suspect_call() {
    let store = store().await;
    let hold = |number: u8| {
        let session = SessionId::from_bytes([number; 16]);
        let held = HeldCall {
            artifact: Artifact::call(&contract("1.0.0"), session, "one", [5; 32]),
            content: json!({}),
            requester: person(1),
            digest: [number; 32],
            requirements: vec![THREAT_WORKFLOW.into()],
            confirmation: None,
            threat_demand: None,
        };
        run(&store, move |tx| {
            let held = held.clone();
            Box::pin(async move { Ok(request_call(tx, ACME, id(number), &held, NOW).await?) })
        })
    };
    let is_released_by = async |number: u8, role: &str| {
        let decided = approve(&store, id(number), approver(2, &[role])).await;
        decided.is_ok_and(|approval| approval.status(NOW) == Status::Approved)
    };
    demand(&store, ACME, workflow("payments", &["call"], &["role:finance"])).await;
    hold(1).await.unwrap();
    assert!(!is_released_by(1, "role:approver").await);
    assert!(!is_released_by(1, "role:finance").await, "that workflow is about other calls");
    assert!(is_released_by(1, "role:tenant-admin").await);

    demand(&store, ACME, workflow(THREAT_WORKFLOW, &["call"], &["role:security"])).await;
    hold(2).await.unwrap();
    assert!(!is_released_by(2, "role:tenant-admin").await);
    assert!(is_released_by(2, "role:security").await);
}

#[tokio::test]
async fn a_call_is_confirmed_once_by_its_own_person_unless_the_platform_demands_approvers() {
    let store = store().await;
    let hold = |number: u8| {
        let session = SessionId::from_bytes([number; 16]);
        let held = HeldCall {
            artifact: Artifact::call(&contract("1.0.0"), session, "one", [5; 32]),
            content: json!({}),
            requester: person(1),
            digest: [6; 32],
            requirements: vec![THREAT_WORKFLOW.into()],
            confirmation: Some(Confirmation { person: person(1), targets: Vec::new() }),
            threat_demand: None,
        };
        run(&store, move |tx| {
            let held = held.clone();
            Box::pin(async move { Ok(request_call(tx, ACME, id(number), &held, NOW).await?) })
        })
    };
    let choose = |number: u8, by: u8, choice: Choice| {
        run(&store, move |tx| {
            Box::pin(
                async move { Ok(confirm(tx, ACME, id(number), person(by), choice, NOW).await?.status(NOW)) },
            )
        })
    };
    let first = hold(1).await.unwrap();
    assert!(first.is_left_to_person(NOW) && !first.is_left_to_person(Timestamp(NOW.0 + 300_000)));
    hold(2).await.unwrap();
    hold(3).await.unwrap();
    let mut delegated = first;
    delegated.requester = person(9);
    let may_approve = |by| delegated.would_take(NOW, &approver(by, &["role:tenant-admin"]), Verdict::Approve);
    assert!(may_approve(2) && !may_approve(1), "the agent has its person's token");
    assert!(choose(1, 2, Choice::Once).await.is_err(), "another person");
    assert_eq!(choose(1, 1, Choice::Refuse).await.unwrap(), Status::Rejected);
    assert!(choose(1, 1, Choice::Once).await.is_err(), "it is settled");
    assert_eq!(choose(2, 1, Choice::Once).await.unwrap(), Status::Approved);
    assert_eq!(choose(3, 1, Choice::Allow).await.unwrap(), Status::Used);
    let rejections = run(&store, |tx| Box::pin(async move { Ok(Rejections::load(tx, ACME).await?) })).await;
    assert!(rejections.unwrap().find(person(1), || [6; 32]).is_some(), "a person's yes ends no rejection");

    let everywhere = Workflow { everywhere: true, ..workflow("calls", &["call"], &["role:security"]) };
    demand(&store, TenantId::PLATFORM, everywhere).await;
    hold(4).await.unwrap();
    assert!(choose(4, 1, Choice::Once).await.is_err());
}

#[tokio::test]
async fn what_is_over_is_swept_out_of_the_open_ones() {
    let store = store().await;
    let artifact = Artifact::change(Sort::Configuration, "key", "key", b"1");
    let asked = run(&store, move |tx| {
        let artifact = artifact.clone();
        Box::pin(async move {
            let wish = Wish { until: Some(Timestamp(NOW.0 + 10)), ..Wish::default() };
            let content = &json!(1);
            let new =
                NewRequest { id: id(1), artifact: &artifact, content, requester: person(1), wish: &wish };
            Ok(request(tx, ACME, new, NOW).await?)
        })
    });
    asked.await.unwrap();
    let sweep_at = |after| {
        run(&store, move |tx| Box::pin(async move { Ok(sweep(tx, ACME, Timestamp(NOW.0 + after)).await?) }))
    };
    let due_at = |after| {
        run(&store, move |tx| Box::pin(async move { Ok(is_due(tx, ACME, Timestamp(NOW.0 + after)).await?) }))
    };
    assert!(!due_at(9).await.unwrap() && due_at(10).await.unwrap());
    assert!(sweep_at(9).await.unwrap().is_empty());
    assert_eq!(sweep_at(10).await.unwrap()[0].1, Happening::Expired);
    let left = run(&store, |tx| {
        Box::pin(async move {
            let open = open_requests(tx, ACME, None, 10).await?.len();
            Ok((open, history(tx, ACME, |_| true, None, 10).await?.0.len()))
        })
    });
    assert_eq!(left.await.unwrap(), (0, 1));
}
