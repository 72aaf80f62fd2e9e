//! What holds of every call, at every endpoint: permissions as they are now, and the record.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use aesp_sdk::{
    Error, ErrorCode, ToolFailure,
    v1::{AuditEvent, CreatePolicyRequest, EventType, Outcome, QueryEventsRequest},
};
use aesp_tests::{Contract, HttpsClient, Made, Worker, World, soon};
use serde_json::{Value, json};

use crate::support::{DENIALS, Gate, refused};

#[tokio::test]
async fn nobody_calls_more_than_what_roles_and_policies_allow_at_this_moment() {
    let world = World::new().await.unwrap();
    let gate = Gate::new();
    let _worker = Worker::start(gate.echo(world.runtime().unwrap())).await.unwrap();
    world.acme.offer(Contract::new("secret")).await.unwrap();
    world.acme.role("narrow", &["tool:echo"]).await.unwrap();
    let args = json!({ "text": "x" });
    for endpoint in HttpsClient::ALL {
        let account = world.acme.account(&format!("{endpoint:?}").to_lowercase(), &["narrow"]).await.unwrap();
        let guest = endpoint.enter(&world.host, &account).await.unwrap();
        assert_eq!(guest.tools().await.unwrap(), ["echo"], "{endpoint:?}");
        refused(guest.call("secret", &json!({}), "one").await, &DENIALS);
        refused(guest.call("echo", &json!({ "text": 1 }), "two").await, &[ErrorCode::SchemaViolation]);

        // A call that runs ends with the right to it, and so does its session's list.
        let running = (guest.clone(), args.clone());
        let running = tokio::spawn(async move { running.0.call("echo", &running.1, "three").await });
        gate.arrival().await;
        let cancelled = world.acme.revoke_role(&account.principal.principal_id, "narrow").await.unwrap();
        assert_eq!(cancelled, 1, "{endpoint:?}");
        let gone = [DENIALS.as_slice(), &[ErrorCode::Cancelled]].concat();
        refused(soon("the call ends", running).await.unwrap().unwrap(), &gone);
        refused(guest.call("echo", &args, "four").await, &gone);
    }

    let text = r#"@reason("echoes are loud")
        forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"echo");"#;
    let tenant_id = world.acme.id().into();
    let name = "quiet".into();
    let mut guests = Vec::new();
    for endpoint in HttpsClient::ALL {
        guests.push(endpoint.enter(&world.host, &world.agent).await.unwrap());
    }
    let quiet = CreatePolicyRequest { tenant_id, name, text: text.into(), ..Default::default() };
    world.administrator.policies().create_policy(quiet).await.unwrap();
    for guest in guests {
        let denied = refused(guest.call("echo", &args, "five").await, &[ErrorCode::PolicyViolation]);
        assert!(denied.message().contains("echoes are loud"), "{denied}");
    }
}

#[tokio::test]
async fn what_is_answered_and_what_is_refused_is_on_record() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    for endpoint in HttpsClient::ALL {
        let guest = endpoint.enter(&world.host, &world.agent).await.unwrap();
        let answered = guest.call("echo", &json!({ "text": "x" }), "one").await.unwrap();
        refused(guest.call("echo", &json!({ "text": 1 }), "two").await, &[ErrorCode::SchemaViolation]);
        let query = QueryEventsRequest { session_id: guest.session().into(), ..Default::default() };
        let events = world.acme.events(query).await.unwrap();
        let calls: Vec<_> = events.iter().filter(|event| event.action == "tool.invoke").collect();
        assert_eq!(calls.len(), 2, "{endpoint:?}: one record each: {calls:?}");
        for call in &calls {
            assert_eq!(call.event_type(), EventType::ToolInvocation);
            assert_eq!(call.principal_id, world.agent.principal.principal_id);
        }
        let done =
            calls.iter().find(|call| call.event_id == answered.event).expect("the answer names its record");
        assert_eq!(
            (done.outcome(), done.resource.as_str()),
            (Outcome::Success, "tool:echo@1.0.0"),
            "{endpoint:?}"
        );
        assert!(calls.iter().any(|call| call.outcome() == Outcome::Denied), "{endpoint:?}");
    }
}

/// What somebody hears of a call, without what is another each time.
fn heard(outcome: Result<Made, Error>) -> Value {
    match outcome {
        Ok(made) => json!({ "content": made.content, "replayed": made.replayed }),
        Err(error) => json!({ "code": error.code().as_str_name(), "next": error.remediation() }),
    }
}

/// What is put on record of it, likewise.
fn recorded(event: &AuditEvent) -> Value {
    let mut fields: Vec<_> = event.metadata.keys().collect();
    fields.sort();
    json!({
        "type": event.event_type().as_str_name(),
        "action": event.action,
        "resource": event.resource,
        "outcome": event.outcome().as_str_name(),
        "reason": event.reason,
        "invocation": event.invocation_id,
        "principal": event.principal_id,
        "policies": event.policy_violations,
        "fields": fields,
    })
}

#[tokio::test]
async fn the_same_calls_get_the_same_answers_refusals_and_records_at_every_endpoint() {
    let world = World::new().await.unwrap();
    for name in ["broken", "secret", "absent", "quiet"] {
        world.acme.offer(Contract::new(name)).await.unwrap();
    }
    let own = ["tool:echo", "tool:broken", "tool:absent", "tool:quiet"];
    world.acme.role("own", &own).await.unwrap();
    let account = world.acme.account("own", &["own"]).await.unwrap();
    let text =
        r#"forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"quiet");"#;
    let tenant_id = world.acme.id().into();
    let name = "quiet".into();
    let quiet = CreatePolicyRequest { tenant_id, name, text: text.into(), ..Default::default() };
    world.administrator.policies().create_policy(quiet).await.unwrap();
    let runtime = world.runtime().unwrap().tool("echo", async |_, args| Ok(args));
    let runtime = runtime.tool("broken", async |_, _| Err(ToolFailure::new("out of paper")));
    let _worker = Worker::start(runtime).await.unwrap();

    let mut all = Vec::new();
    for endpoint in HttpsClient::ALL {
        let guest = endpoint.enter(&world.host, &account).await.unwrap();
        let mut answers = Vec::new();
        for (tool, args, key) in [
            ("echo", json!({ "text": "x" }), "one"),
            ("echo", json!({ "text": "x" }), "one"),
            ("echo", json!({ "text": "y" }), "one"),
            ("echo", json!({ "text": 1 }), "two"),
            ("broken", json!({}), "three"),
            ("secret", json!({}), "four"),
            ("nothing", json!({}), "five"),
            ("absent", json!({}), "six"),
            ("quiet", json!({}), "seven"),
        ] {
            answers.push(heard(guest.call(tool, &args, key).await));
        }
        let query = QueryEventsRequest {
            session_id: guest.session().into(),
            action: "tool.invoke".into(),
            ..Default::default()
        };
        let mut records: Vec<_> = world.acme.events(query).await.unwrap().iter().map(recorded).collect();
        records.reverse();
        all.push((endpoint, answers, records));
    }
    let (_, answers, records) = &all[0];
    assert_eq!(answers.len(), 9);
    assert!(records.len() >= 8, "{records:#?}");
    for (endpoint, heard, recorded) in &all[1..] {
        assert_eq!(heard, answers, "{endpoint:?}");
        assert_eq!(recorded, records, "{endpoint:?}");
    }
}
