#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::process::Stdio;

use aesp_sdk::{ErrorCode, Question, StreamPart, ToolFailure, v1::QueryEventsRequest};
use aesp_tests::{Contract, HOUR, HostOptions, McpClient, Trio, Worker, World, scrape};
use axum::{Json, Router, routing::post};
use serde_json::{Value, json};
use tokio::{io::AsyncWriteExt, net::TcpListener};

use super::{CARD, Officer, Shop, assert_masked, call, customers};
use crate::support::{Gate, refused};

const SUPPORT_SEES_MORE: &str = r#"
permit(principal in AESP::Role::"support", action == AESP::Action::"data.disclose", resource)
when { resource has dataType && resource.dataType == "EMAIL_ADDRESS" };
@obligation("mask:partial")
permit(principal in AESP::Role::"support", action == AESP::Action::"data.disclose", resource)
when { resource has labels && resource.labels.contains("pci") };"#;

fn action(name: &str) -> QueryEventsRequest {
    QueryEventsRequest { action: name.into(), ..Default::default() }
}

#[tokio::test]
async fn the_agent_sees_tokens_and_the_entitled_tool_gets_the_value_also_after_its_node_has_died() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let shop = Shop::open(&trio.acme, &[]).await;
    let _workers = trio.workers(|runtime| shop.serve(runtime)).await.unwrap();
    let session = trio.session(0).await.unwrap();
    let elsewhere = trio.through(1, &session).await.unwrap();
    assert_eq!(call(&session, "customers", json!({})).await.unwrap(), customers(), "nothing is on yet");
    Officer::of(&trio.nodes[2], &trio.acme).await.run("privacy enable --preset gdpr").await;

    let first = session
        .call("customers", json!({}))
        .with_invocation_id("first")
        .await
        .unwrap()
        .into_content()
        .unwrap();
    let ada = &first["customers"][0];
    assert_masked(&first);
    assert!(ada["email"].as_str().unwrap().starts_with("<EMAIL_ADDRESS_") && ada["plan"] == "gold", "{ada}");
    let shown = session.list_tools().await.unwrap();
    let shown = |name: &str| shown.iter().find(|tool| tool.name == name).unwrap();
    let is_valid =
        |schema: &[u8], value: &Value| jsonschema::is_valid(&serde_json::from_slice(schema).unwrap(), value);
    let mail = json!({ "to": ada["email"], "text": format!("Dear {}", ada["last_name"].as_str().unwrap()) });
    assert!(
        is_valid(&shown("customers").return_type_json, &first)
            && is_valid(&shown("mail").parameters_json, &mail)
    );

    trio.nodes[0].process().kill().await.unwrap();
    assert_eq!(call(&elsewhere, "customers", json!({})).await.unwrap(), first, "tokens are stable");
    let sent = elsewhere
        .call("mail", mail.clone())
        .with_invocation_id("sent")
        .await
        .unwrap()
        .into_content()
        .unwrap();
    assert_eq!(shop.last_given(), json!({ "to": "ada@example.org", "text": "Dear Lovelace" }));
    // It is entitled to addresses and names, and not to cards.
    let with_card = json!({ "to": ada["email"], "text": ada["card"] });
    refused(call(&elsewhere, "mail", with_card).await, &[ErrorCode::PolicyViolation]);
    assert_eq!(sent["done"], mail, "no pattern finds the name that comes back");
    assert_masked(&elsewhere.invocation("sent").await.unwrap());
    let again = elsewhere.call("mail", mail.clone()).with_invocation_id("sent").await.unwrap();
    assert_eq!((again.replayed, again.outcome.unwrap()), (true, sent));
    call(&elsewhere, "notes", mail.clone()).await.unwrap();
    assert_eq!(shop.last_given(), mail, "this tool is entitled to nothing");

    // The real value is validated, and a token is good in its own session alone.
    let wrong = refused(
        call(&elsewhere, "mail", json!({ "to": ada["last_name"], "text": "" })).await,
        &[ErrorCode::SchemaViolation],
    );
    assert_masked(&wrong);
    refused(call(&trio.session(1).await.unwrap(), "mail", mail).await, &[ErrorCode::InvalidRequest]);

    let intents = trio.acme.events(action("tool.intent")).await.unwrap();
    let reversed: Value =
        serde_json::from_str(&intents.last().unwrap().metadata["argument_findings"]).unwrap();
    assert_eq!(
        reversed[0],
        json!({ "type": "EMAIL_ADDRESS", "count": 1, "action": "detokenize", "pointers": ["/to"] })
    );
    let events = trio.acme.events(action("tool.invoke")).await.unwrap();
    let read = events.iter().find(|event| event.invocation_id == "first").unwrap();
    assert_eq!(
        (read.metadata["data_labels"].as_str(), read.metadata["classification"].as_str()),
        ("pci; pii", "RESTRICTED")
    );
    assert_masked(&events);
}

#[tokio::test]
async fn two_callers_see_one_result_differently_and_a_replay_follows_the_permissions_of_now() {
    let world = World::new().await.unwrap();
    let shop = Shop::open(&world.acme, &[]).await;
    let _worker = Worker::start(shop.serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    world.acme.role("support", &[]).await.unwrap();
    world.acme.policy("support", SUPPORT_SEES_MORE).await.unwrap();
    let support = world.acme.account("helpdesk", &["caller", "support"]).await.unwrap();
    let session = support.client(&world.host).unwrap().session(HOUR).await.unwrap();
    let read = async || {
        session.call("customers", json!({})).with_invocation_id("once").await.unwrap().into_content().unwrap()
    };

    officer.run("privacy enable --preset gdpr --shadow").await;
    assert_eq!(read().await, customers());
    let recorded = &world.acme.events(action("tool.invoke")).await.unwrap()[0].metadata;
    assert!(
        recorded["result_findings"].contains("tokenize") && recorded["masked"] == "false",
        "{recorded:?}"
    );

    officer.run("privacy enable").await;
    let ada = &read().await["customers"][0];
    assert_eq!((&ada["email"], &ada["card"]), (&json!("ada@example.org"), &json!("************1111")));
    assert_masked(&call(&world.session().await.unwrap(), "customers", json!({})).await.unwrap());
    world.acme.revoke_role(&support.principal.principal_id, "support").await.unwrap();
    assert_masked(&read().await);

    let flows = officer.run("privacy inventory --tool customers").await;
    let cards = flows["flows"].as_array().unwrap().iter().filter(|flow| {
        flow["data_type"] == "CREDIT_CARD" && flow["principal_id"] == *support.principal.principal_id
    });
    let mut actions: Vec<_> = cards.map(|flow| flow["action"].as_str().unwrap()).collect();
    actions.sort_unstable();
    assert_eq!(actions, ["partial", "record", "tokenize"]);
    assert!(scrape(&world.host, "aesp_privacy_findings_total{action=\"tokenize\"").await.unwrap() >= 5.0);

    // A forbid keeps a value from passing whole, whatever the rules say.
    officer.write(
        "rules.toml",
        "[[rules]]\nlabels = [\"pci\"]\ndirection = \"arguments\"\naction = \"redact\"\n",
    );
    officer.run("privacy enable --file rules.toml").await;
    call(&session, "notes", json!({ "note": format!("card {CARD}") })).await.unwrap();
    assert_eq!(shop.last_given(), json!({ "note": "card [CREDIT_CARD]" }));
    let forbid = r#"forbid(principal, action == AESP::Action::"data.disclose", resource == AESP::Data::"RESTRICTED");"#;
    world.acme.policy("no-cards", forbid).await.unwrap();
    let withheld = refused(call(&session, "customers", json!({})).await, &[ErrorCode::PolicyViolation]);
    assert!(withheld.message().contains("CREDIT_CARD"), "{withheld}");

    // The two customers share no token and no captured content, only the outcome.
    let hold = officer.run("audit hold place --subject charles@example.org --reason lawsuit").await;
    let hold = hold["hold_id"].as_str().unwrap();
    let certificate = officer.run("privacy erase --subject ada@example.org").await;
    let kept = &certificate["statement"]["kept_for_holds"];
    assert_eq!([&kept["hold_ids"], &kept["tokens"]], [&json!([hold]), &json!(0)], "{certificate:#}");
    officer.run(&format!("audit hold release {hold} --reason settled")).await;
    assert_eq!(officer.run("privacy erase --subject ada@example.org").await["statement"]["result"], "erased");
}

#[tokio::test]
async fn policies_see_the_labels_of_arguments_and_of_what_was_read_after_a_failover_too() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let shop = Shop::open(&trio.acme, &["external"]).await;
    let _workers = trio.workers(|runtime| shop.serve(runtime)).await.unwrap();
    let rule = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource in AESP::Tag::"external")
        when { context.history.labels.contains("pci") || context.labels.contains("pci") };"#;
    trio.acme.policy("cards-stay-inside", rule).await.unwrap();
    let session = trio.session(0).await.unwrap();
    let elsewhere = trio.through(1, &session).await.unwrap();
    let mail = |text: &str| json!({ "to": "ada@example.org", "text": text });
    refused(call(&session, "mail", mail(CARD)).await, &[ErrorCode::PolicyViolation]);
    call(&session, "mail", mail("hello")).await.unwrap();
    assert_eq!(call(&session, "customers", json!({})).await.unwrap(), customers(), "nothing is masked");
    trio.nodes[0].process().kill().await.unwrap();
    refused(call(&elsewhere, "mail", mail("hello")).await, &[ErrorCode::PolicyViolation]);
    call(&trio.session(1).await.unwrap(), "mail", mail("hello")).await.unwrap();
}

#[tokio::test]
async fn errors_questions_resources_binary_content_and_streams_are_covered() {
    let world = World::new().await.unwrap();
    let gate = Gate::new();
    let asks = Contract::new("asks").may_ask(&["elicitation"]);
    let streams = Contract::new("tells").streams(&json!({ "type": "object" }));
    for contract in [
        Contract::new("fails"),
        asks,
        Contract::new("file").found_at("file:///{name}"),
        streams,
        Contract::new("content"),
    ] {
        world.acme.offer(contract).await.unwrap();
    }
    let inside = gate.clone();
    let runtime = world.runtime().unwrap();
    let runtime = runtime
        .tool("fails", async |_, _| Err(ToolFailure::new("no mailbox ada@example.org")))
        .tool("asks", async |_, _| Err(Question::new().form("sure", "Write to ada@example.org?", &json!({ "type": "object" })).into()))
        .tool("file", async |_, args| Ok(json!({ "contents": [{ "uri": args["uri"], "text": format!("card: {CARD}") }] })))
        .tool("content", async |_, args| {
            let text = json!({ "type": "text", "text": customers().to_string() });
            let image = json!({ "type": "image", "mimeType": "image/png", "data": "iVBORw0KGgo=" });
            Ok(json!({ "content": [if args["image"] == true { image } else { text }], "structuredContent": customers() }))
        })
        .streaming_tool("tells", move |_, args, mut chunks| {
            let gate = inside.clone();
            async move {
                for text in ["Her card is 4111 11", "11 1111 1111 and ada@exa", "mple.org is her address\n", "Or charles@example.org"] {
                    chunks.send(&json!({ "text": text })).await?;
                }
                if args["waits"] == true {
                    gate.pass().await;
                    chunks.send(&json!({ "text": "\n" })).await?;
                }
                Ok(json!({}))
            }
        });
    let _worker = Worker::start(runtime).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    officer.run("privacy enable --preset hipaa").await;

    for tool in ["fails", "asks", "file:///a"] {
        let outcome = session.call(tool, json!({})).await.unwrap().outcome;
        assert_masked(&outcome);
        assert!(
            format!("{outcome:?}").contains(if tool.contains(':') {
                "<CREDIT_CARD_"
            } else {
                "<EMAIL_ADDRESS_"
            }),
            "{outcome:?}"
        );
    }
    let mcp = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let answer = mcp.call("content", json!({}), json!({})).await.unwrap();
    let answer = answer.get("result").unwrap_or(&answer);
    assert_masked(answer);
    assert_eq!(
        serde_json::from_str::<Value>(answer["content"][0]["text"].as_str().unwrap()).unwrap(),
        answer["structuredContent"]
    );
    let binary =
        refused(call(&session, "content", json!({ "image": true })).await, &[ErrorCode::PolicyViolation]);
    assert!(binary.message().contains("BINARY"), "{binary}");

    let mut parts = session.call_stream("tells", json!({})).await.unwrap();
    let mut texts = Vec::new();
    while let Some(StreamPart::Chunk(chunk)) = parts.next().await.unwrap() {
        texts.push(chunk["text"].as_str().unwrap().to_owned());
    }
    let words: Vec<_> =
        texts.concat().split_whitespace().map(|word| word.split('_').next().unwrap().to_owned()).collect();
    assert_eq!(
        (texts.len(), words.join(" ").as_str()),
        (4, "Her card is <CREDIT and <EMAIL is her address Or <EMAIL")
    );

    // A stream that began unmasked ends when masking is turned on.
    officer.run("privacy disable").await;
    let mut parts = session.call_stream("tells", json!({ "waits": true })).await.unwrap();
    gate.arrival().await;
    officer.run("privacy enable").await;
    gate.open();
    let ended = loop {
        match parts.next().await {
            Ok(Some(StreamPart::Chunk(chunk))) => assert_ne!(chunk["text"], "\n"),
            other => break other,
        }
    };
    refused(ended, &[ErrorCode::ServiceUnavailable]);
}

/// A stub of the model's service, which knows one name.
async fn stub_model(Json(asked): Json<Value>) -> Json<Value> {
    let text = asked["text"].as_str().unwrap();
    let start = text.find("Grace Hopper").map(|at| text[..at].chars().count());
    Json(Value::from_iter(
        start
            .map(|start| json!({ "entity_type": "PERSON", "start": start, "end": start + 12, "score": 0.9 })),
    ))
}

#[tokio::test]
async fn a_model_finds_names_for_the_chosen_tools_and_without_it_their_calls_are_refused() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let set = vec![format!("privacy.names_endpoint=http://{}", listener.local_addr().unwrap())];
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    let serve = axum::serve(listener, Router::new().route("/analyze", post(stub_model)));
    let model = tokio::spawn(serve.with_graceful_shutdown(async { drop(stopped.await) }).into_future());
    let world = World::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
    world.acme.offer(Contract::new("notes")).await.unwrap();
    let runtime = world.runtime().unwrap().tool("echo", async |_, args| Ok(args));
    let _worker = Worker::start(runtime.tool("notes", async |_, args| Ok(args))).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    officer.write(
        "rules.json",
        r#"{"name_tools": ["notes"], "rules": [{"direction": "results", "action": "redact"}]}"#,
    );
    officer.run("privacy enable -f rules.json").await;
    let text = json!({ "text": "Café with Grace Hopper" });
    assert_eq!(call(&session, "notes", text.clone()).await.unwrap()["text"], "Café with [PERSON]");
    drop(stop);
    model.await.unwrap().unwrap();
    let both = json!({ "text": "Grace Hopper met Alan Turing" });
    assert_eq!(call(&session, "echo", both).await.unwrap()["text"], "[PERSON] met Alan Turing");
    let request = aesp_sdk::v1::InvokeRequest {
        session_id: session.id().into(),
        invocation_id: "unscanned".into(),
        call: Some(aesp_sdk::v1::FunctionCall {
            name: "notes".into(),
            args_json: text.to_string().into(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let refusal = session.client().agent().invoke(request).await.unwrap_err();
    assert!(refusal.message().contains("did not answer"), "{refusal}");
}

#[tokio::test]
async fn scan_answers_each_line_offline_with_offsets_in_code_points() {
    let mut command = tokio::process::Command::new(aesp_tests::aesp_binary().unwrap());
    let mut child = command
        .args(["privacy", "scan"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let input = "\u{feff}{\"a\": [\"😀 \\u00e9 ada@example.org\"]}\r\n\nnot JSON\n\"nothing\"";
    child.stdin.take().unwrap().write_all(input.as_bytes()).await.unwrap();
    let output = child.wait_with_output().await.unwrap();
    let lines: Vec<Value> = String::from_utf8(output.stdout)
        .unwrap()
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let found = &lines[0]["findings"][0];
    assert_eq!(
        json!([found["type"], found["pointer"], found["start"], found["end"]]),
        json!(["EMAIL_ADDRESS", "/a/0", 4, 19])
    );
    assert!(found["rule"].is_string(), "{found}");
    assert_eq!((&lines[1], &lines[3]), (&json!({ "findings": [] }), &json!({ "findings": [] })));
    assert!(lines[2]["error"].is_string() && !output.status.success());
    assert!(String::from_utf8_lossy(&output.stderr).contains("line 3"));
}

#[tokio::test]
async fn a_retired_tools_stored_result_keeps_its_classification() {
    let world = World::new().await.unwrap();
    let mut secret = Contract::new("secret");
    secret.0.security_classification = "RESTRICTED".into();
    world.acme.offer(secret).await.unwrap();
    let runtime = world.runtime().unwrap().tool("secret", async |_, _| Ok(customers()));
    let _worker = Worker::start(runtime).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.run("privacy enable --preset gdpr").await;
    let policy = r#"permit(principal, action == AESP::Action::"data.disclose", resource)
        when { resource has classification && resource.classification != "RESTRICTED" };"#;
    world.acme.policy("unrestricted", policy).await.unwrap();
    let session = world.session().await.unwrap();
    assert_masked(&session.call("secret", json!({})).with_invocation_id("once").await.unwrap().outcome);

    officer.run("tool retire secret 1.0.0 --reason replaced").await;
    let stored = format!("{:?}", session.invocation("once").await.unwrap());
    assert!(stored.contains("<EMAIL_ADDRESS_"), "{stored}");
    assert_masked(&stored);
}
