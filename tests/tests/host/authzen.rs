//! Others ask the Host what somebody may do, as AuthZEN says.

use aesp_sdk::v1;
use aesp_tests::{Answer, Rest, World};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

#[tokio::test]
async fn a_gateway_asks_for_decisions_and_hears_what_the_host_would_do() {
    let world = World::new().await.unwrap();
    let account = world.acme.account("gateway", &["enforcement-point"]).await.unwrap();
    world.acme.account("idle", &[]).await.unwrap();
    let gateway = Rest::login(&world.host, &account).await.unwrap();

    // Where to ask is said to everybody.
    let anonymous = Rest::anonymous(&world.host).unwrap();
    let metadata = anonymous.get("/.well-known/authzen-configuration").await.unwrap();
    let address = metadata.body["policy_decision_point"].as_str().unwrap();
    assert_eq!(metadata.body["access_evaluation_endpoint"], format!("{address}/access/v1/evaluation"));
    let may = |subject: &str, action: &str, tool: &str| {
        json!({
            "subject": { "type": "principal", "id": subject },
            "action": { "name": action },
            "resource": { "type": "tool", "id": tool },
        })
    };
    let question = may("assistant", "tool.invoke", "echo");
    let refused = anonymous.post("/access/v1/evaluation", question.clone()).await.unwrap();
    assert_eq!(refused.status, StatusCode::UNAUTHORIZED);
    let agent = Rest::login(&world.host, &world.agent).await.unwrap();
    let refused = agent.post("/access/v1/evaluation", question.clone()).await.unwrap();
    assert_eq!(refused.status, StatusCode::FORBIDDEN);

    let asked = gateway.request(Method::POST, "/access/v1/evaluation").header("x-request-id", "r-1");
    let answer = Answer::read(asked.json(&question).send().await.unwrap()).await.unwrap();
    assert_eq!(
        (answer.header("x-request-id"), &answer.body["decision"]),
        ("r-1", &json!(true)),
        "{answer:?}"
    );
    let answer = gateway.post("/access/v1/evaluation", may("idle", "tool.invoke", "echo")).await.unwrap();
    assert_eq!(answer.body["decision"], false);
    assert_eq!(answer.body["context"]["code"], "INSUFFICIENT_PERMISSIONS");
    // Arguments off the contract would be refused, too.
    let mut off = question.clone();
    off["resource"]["properties"] = json!({ "arguments": { "text": 1 } });
    let answer = gateway.post("/access/v1/evaluation", off).await.unwrap();
    assert_eq!(
        (&answer.body["decision"], &answer.body["context"]["code"]),
        (&json!(false), &json!("SCHEMA_VIOLATION"))
    );
    let answer = gateway.post("/access/v1/evaluation", json!({ "subject": {} })).await.unwrap();
    assert_eq!(answer.status, StatusCode::BAD_REQUEST);

    let several = json!({
        "subject": { "type": "principal", "id": "assistant" },
        "action": { "name": "tool.invoke" },
        "evaluations": [
            { "resource": { "type": "tool", "id": "no-such-tool" } },
            { "resource": { "type": "tool", "id": "echo" } },
        ],
        "options": { "evaluations_semantic": "execute_all" },
    });
    let decisions = |body: &Value| -> Vec<bool> {
        let all = body["evaluations"].as_array().unwrap();
        all.iter().map(|one| one["decision"].as_bool().unwrap()).collect()
    };
    let answer = gateway.post("/access/v1/evaluations", several.clone()).await.unwrap();
    assert_eq!(decisions(&answer.body), [false, true], "{answer:?}");
    let mut impatient = several;
    impatient["options"]["evaluations_semantic"] = "deny_on_first_deny".into();
    let answer = gateway.post("/access/v1/evaluations", impatient).await.unwrap();
    assert_eq!(decisions(&answer.body), [false]);

    let found = async |sought: &str, body: Value| {
        let answer = gateway.post(&format!("/access/v1/search/{sought}"), body).await.unwrap();
        assert_eq!(answer.status, StatusCode::OK, "{answer:?}");
        answer.body["results"].as_array().unwrap().clone()
    };
    let mut who = question.clone();
    who["subject"] = json!({ "type": "service_account" });
    let who = found("subject", who).await;
    assert_eq!(who.iter().map(|one| &one["properties"]["name"]).collect::<Vec<_>>(), ["assistant"]);
    assert_eq!(who[0]["id"], world.agent.principal.principal_id);
    let mut what = question.clone();
    what["resource"] = json!({ "type": "tool" });
    assert_eq!(found("resource", what).await[0]["id"], "echo");
    let mut doing = question;
    doing.as_object_mut().unwrap().remove("action");
    assert_eq!(found("action", doing).await, [json!({ "name": "tool.invoke" })]);

    let query = v1::QueryEventsRequest { action: "authorization.evaluate".into(), ..Default::default() };
    let events = world.acme.events(query).await.unwrap();
    let recorded: Vec<_> = events.iter().filter(|event| event.metadata.contains_key("answer")).collect();
    assert!(
        recorded.iter().any(|event| event.resource == "principal:assistant tool.invoke tool:echo"),
        "{recorded:?}"
    );
}
