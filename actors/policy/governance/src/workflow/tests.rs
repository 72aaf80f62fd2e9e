use aesp_proto::{ErrorCode, SessionId, v1};
use serde_json::Value;

use super::*;
use crate::{
    NewRequest, Wish, request_demanded,
    tests::{ACME, NOW, contract, demand, id, person, run, store, workflow},
    update_workflow,
};

#[tokio::test]
async fn only_those_stages_are_asked_whose_conditions_hold() {
    let store = store().await;
    let mut wire = workflow("tools", &["contract", "call"], &[]).to_wire(ACME);
    wire.stages = [
        ("risk", v1::ApprovalCondition { min_risk: "MEDIUM".into(), ..Default::default() }),
        ("class", v1::ApprovalCondition { min_classification: "CONFIDENTIAL".into(), ..Default::default() }),
        ("cost", v1::ApprovalCondition { min_cost_micros: 100, ..Default::default() }),
    ]
    .map(|(name, when)| v1::ApprovalStage { name: name.into(), when: Some(when), ..Default::default() })
    .into();
    let tools = Workflow::from_wire(wire).unwrap();
    assert_eq!(Workflow::from_wire(tools.to_wire(ACME)).unwrap(), tools);
    demand(&store, ACME, tools).await;

    let cases = [
        (Risk::Low, Classification::Internal, Some(99), ""),
        (Risk::Medium, Classification::Public, Some(0), "risk"),
        (Risk::Low, Classification::Confidential, Some(0), "class"),
        (Risk::Low, Classification::Internal, Some(100), "cost"),
        (Risk::High, Classification::Restricted, None, "risk class cost"),
    ];
    for ((risk, classification, cost_micros, expected), number) in cases.into_iter().zip(1_u8..) {
        let call = Artifact::call(&contract("1.0.0"), SessionId::from_bytes([4; 16]), "one", [number; 32]);
        let artifact = Artifact { risk, classification, cost_micros, ..call };
        let asked = run(&store, move |tx| {
            let artifact = artifact.clone();
            let wish = Wish::default();
            Box::pin(async move {
                let content = &Value::Null;
                let new = NewRequest {
                    id: id(number),
                    artifact: &artifact,
                    content,
                    requester: person(1),
                    wish: &wish,
                };
                Ok(request_demanded(tx, ACME, new, NOW).await?)
            })
        });
        let stages = asked.await.unwrap().into_iter().flat_map(|approval| approval.stages);
        assert_eq!(stages.map(|stage| stage.name).collect::<Vec<_>>().join(" "), expected);
    }
}

#[test]
fn budgets_have_workflows_of_their_own_and_those_of_all_settings() {
    let demands = |sort: &str, key: &str| {
        workflow("one", &[sort], &[]).demands(&Artifact::change(Sort::of_setting(key), key, key, &[]))
    };
    assert!(demands("budget", "budget.state") && demands("configuration", "budget.state"));
    assert!(!demands("budget", "runtime.mode"));
}

#[tokio::test]
async fn of_two_who_change_the_same_version_the_second_is_refused() {
    let store = store().await;
    demand(&store, ACME, workflow("roles", &["role"], &[])).await;
    let change = |version: u32| {
        run(&store, move |tx| {
            let changed = Workflow { version, ..workflow("roles", &["role"], &["role:security"]) };
            Box::pin(async move { Ok(update_workflow(tx, ACME, &changed).await?) })
        })
    };
    assert_eq!(change(1).await.unwrap().version, 2);
    assert_eq!(change(1).await.unwrap_err().code(), ErrorCode::StateConflict);
    assert_eq!(change(2).await.unwrap().version, 3);
}
