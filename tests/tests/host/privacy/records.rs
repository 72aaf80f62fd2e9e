//! Export and erasure of whole records that an imported tool returns, with the subject named by her token.

use aesp_sdk::v1::QueryEventsRequest;
use aesp_tests::{McpClient, World};
use serde_json::{Value, json};

use super::{CARD, Officer, import_stub};
use crate::support::fails;

fn customers() -> Value {
    json!([
        { "email": "ada@example.org", "cards": [{ "number": CARD }], "notes": "moved in May", "owner_email": "sales@example.com" },
        { "email": "charles@example.org", "notes": "in arrears" },
    ])
}

/// Without a key, an outcome is removed within a second of its answer, and an export would race with that.
fn keep_outcome() -> Value {
    json!({ "aesp/idempotencyKey": "look-up" })
}

#[tokio::test]
async fn a_record_is_exported_and_erased_with_its_captured_content() {
    let world = World::new().await.unwrap();
    let tools = json!({ "tools": [{ "name": "lookup", "inputSchema": { "type": "object" } }] });
    let result = json!({ "content": [{ "type": "text", "text": customers().to_string() }] });
    import_stub(
        &world,
        &json!({ "lists": { "tools/list": tools }, "results": { "lookup": result.to_string() } }),
    )
    .await;
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.run("privacy enable --preset gdpr").await;
    officer.run(r#"tenant config set audit.capture {"*":"CONTENT"}"#).await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let answer = client.call("lookup", json!({ "topic": "her parcel" }), keep_outcome()).await.unwrap();
    let tokens: Value = serde_json::from_str(answer["content"][0]["text"].as_str().unwrap()).unwrap();
    let ada = tokens[0]["email"].as_str().unwrap();
    let manager = tokens[0]["owner_email"].as_str().unwrap();

    let export = officer.run(&format!("privacy export --subject {ada}")).await;
    let text = export.to_string();
    assert!(text.contains(CARD) && text.contains("moved in May"), "{export:#}");
    for theirs in ["sales@", "charles@", "in arrears"] {
        assert!(!text.contains(theirs), "{theirs} is in {export:#}");
    }
    assert!(!export["events"].to_string().contains("moved in May"), "{export:#}");
    let recipient = &export["recipients"][0];
    assert_eq!(
        [&recipient["agent"], &recipient["tool"], &recipient["form"]],
        ["assistant", "lookup", "tokenize"]
    );
    let found = officer.run(&format!("audit search --subject {ada}")).await.to_string();
    assert!(found.contains("moved in May"), "{found}");
    // The tool may not be sent a token, so this call is refused.
    let refusal = client.call("lookup", json!({ "topic": format!("debts of {ada}") }), json!({})).await;
    assert!(format!("{refusal:?}").contains("isn't reversed"), "{refusal:?}");
    let calls = officer.run("audit search --action tool.invoke").await;
    let answered = &calls["events"][0]["metadata"];
    assert!(answered["result_content"].to_string().contains("moved in May"), "{calls:#}");
    assert!(calls["events"][1]["metadata"]["arguments_content"].to_string().contains("debts"), "{calls:#}");
    let intents = officer.run("audit search --action tool.intent").await.to_string();
    assert!(intents.contains("her parcel"), "{intents}");
    officer.run("audit export --file log.jsonl").await;
    let log = std::fs::read_to_string(world.host.folder().join("log.jsonl")).unwrap();
    let is_her_call =
        |line: &str| line.contains(r#""action":"tool.invoke""#) && line.contains("moved in May");
    assert!(log.lines().any(is_her_call), "{log}");

    let erase = format!("privacy erase --subject {ada}");
    let hold = officer.run("audit hold place --subject charles@example.org --reason ada@example.org").await;
    assert_eq!(hold["reason"], "[EMAIL_ADDRESS]");
    let hold = hold["hold_id"].as_str().unwrap();
    let partly = officer.run(&erase).await;
    let kept = &partly["statement"]["kept_for_holds"];
    assert_eq!([&kept["hold_ids"], &kept["outcomes"]], [&json!([hold]), &json!(1)], "{partly:#}");
    assert_eq!(kept["capture_keys"], 1, "{partly:#}");
    assert!(fails(officer.command(&erase)).await.contains("was erased"));
    let repeat = client.call("lookup", json!({ "topic": "her parcel" }), keep_outcome()).await;
    assert!(format!("{repeat:?}").contains("has been erased"), "{repeat:?}");
    let his = officer.run("privacy export --subject charles@example.org").await.to_string();
    assert!(his.contains("in arrears"), "{his}");
    let hers = officer.run("privacy export --subject ada@example.org").await.to_string();
    assert!(hers.contains("moved in May"), "{hers}");
    officer.write("partly.json", &partly.to_string());
    officer.run(&format!("privacy verify partly.json --subject {ada}")).await;
    officer.run(&format!("audit hold release {hold} --reason ada@example.org")).await;
    let holds = officer.run("audit hold list").await.to_string();
    assert!(holds.contains(hold) && !holds.contains("ada@example.org"), "{holds}");
    let certificate = officer.run("privacy erase --subject ada@example.org").await;
    assert!(certificate["statement"]["remains"]["earlier_erasure"].is_string(), "{certificate:#}");
    assert!(certificate["statement"]["kept_for_holds"].is_null(), "{certificate:#}");
    assert_eq!(certificate["statement"]["result"], "erased");
    assert!(certificate["statement"]["remains"]["sinks"].is_string(), "{certificate:#}");
    assert!(certificate["statement"]["remains"]["typed_texts"].is_string(), "{certificate:#}");
    assert!(certificate["statement"]["also_erased"].is_string(), "{certificate:#}");
    officer.write("erased.json", &certificate.to_string());
    officer.run("privacy verify erased.json --subject ada@example.org").await;

    let events = format!("{:?}", world.acme.events(QueryEventsRequest::default()).await.unwrap());
    assert!(!events.contains("moved in May") && !events.contains("debts"), "{events}");
    for token in [ada, tokens[0]["cards"][0]["number"].as_str().unwrap()] {
        assert!(
            fails(officer.command(&format!("privacy export --subject {token}"))).await.contains("was erased")
        );
    }
    let his = officer.run(&format!("privacy export --subject {manager}")).await;
    assert_eq!(his["values"][0]["value"], "sales@example.com");
    officer.run("privacy request open erase --subject nobody@example.org").await;
    let unknown = officer.run("privacy erase --subject nobody@example.org").await;
    assert_eq!(unknown["statement"]["result"], "nothing_found");
    let requests = officer.run("privacy request list").await;
    assert_eq!(requests["requests"][0]["resolution"], "nothing found under this identifier");
    let account = officer.run("privacy export --subject assistant").await;
    for part in [&account["account"]["roles"], &account["sessions"], &account["left_out"]] {
        assert!(part.as_array().is_some_and(|part| !part.is_empty()), "{account:#}");
    }
    assert!(!account["events"].to_string().contains("her parcel"), "{account:#}");
    assert!(account["needs_review"]["events"].to_string().contains("her parcel"), "{account:#}");
}

#[tokio::test]
async fn a_look_up_concerns_its_subject_and_a_tool_that_got_a_token_says_so() {
    let world = World::new().await.unwrap();
    let tools = json!({ "tools": [
        { "name": "lookup", "inputSchema": { "type": "object" } },
        { "name": "open", "inputSchema": { "type": "object" }, "annotations": { "readOnlyHint": true } },
    ] });
    let record = json!({ "last_name": "Lovelace", "notes": "moved in May" });
    let found = json!({ "content": [{ "type": "text", "text": record.to_string() }] });
    let missing = json!({ "content": [{ "type": "text", "text": "ENOENT" }], "isError": true });
    let results = json!({ "lookup": found.to_string(), "open": missing.to_string() });
    import_stub(&world, &json!({ "lists": { "tools/list": tools }, "results": results })).await;
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.run("privacy enable --preset gdpr").await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let answer =
        client.call_as(1, "lookup", json!({ "email": "ada@example.org" }), keep_outcome()).await.unwrap();
    let tokens: Value = serde_json::from_str(answer["content"][0]["text"].as_str().unwrap()).unwrap();
    let name = tokens["last_name"].as_str().unwrap();

    let failed =
        client.call_as(2, "open", json!({ "path": format!("{name}.txt") }), json!({})).await.unwrap();
    assert_eq!(failed["content"][0]["text"], "ENOENT");
    assert!(failed["content"][1]["text"].to_string().contains("data.detokenize for open"), "{failed:#}");

    let export = officer.run("privacy export --subject ada@example.org").await;
    assert_eq!([&export["values"], &export["results"]], [&json!([]); 2]);
    assert_eq!(export["needs_review"]["values"][0]["value"], "Lovelace");
    assert!(export["needs_review"].to_string().contains("moved in May"), "{export:#}");
    officer.run("privacy erase --subject ada@example.org").await;
    assert!(fails(officer.command(&format!("privacy export --subject {name}"))).await.contains("was erased"));
}
