#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    fs,
    sync::{Arc, Mutex},
};

use aesp_sdk::{
    ErrorCode,
    v1::{ExportDataSubjectRequest, QueryEventsRequest},
};
use aesp_tests::{Contract, HostOptions, Trio, Worker, World, until};
use anyhow::ensure;
use axum::{Router, body::Bytes, routing::post};
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::{CARD, Officer, Shop, assert_masked, call};
use crate::{
    canary::search_site,
    support::{Gate, fails, refused},
};

const MARKETING: [&str; 2] = ["data-purpose:marketing", "data-subject:/to"];

#[tokio::test]
async fn a_call_without_a_basis_is_refused_and_a_withdrawal_holds_on_every_node_when_it_returns() {
    let trio = Trio::new().await.unwrap();
    let shop = Shop::open(&trio.acme, &MARKETING).await;
    let gate = Gate::new();
    for name in ["slow", "survey"] {
        let mut contract = Contract::new(name);
        contract.0.tags = MARKETING.map(str::to_owned).into();
        trio.offer(contract).await.unwrap();
    }
    let workers = trio.workers(|runtime| {
        let gate = gate.clone();
        shop.serve(runtime).tool("survey", async |_, args| Ok(args)).tool("slow", move |_, args| {
            let gate = gate.clone();
            async move {
                gate.pass().await;
                Ok(args)
            }
        })
    });
    let _workers = workers.await.unwrap();
    let officer = Officer::of(&trio.nodes[0], &trio.acme).await;
    let sessions =
        [trio.session(0).await.unwrap(), trio.session(1).await.unwrap(), trio.session(2).await.unwrap()];
    let mail = |to: &str| json!({ "to": to, "text": "offer" });
    let no_basis = [ErrorCode::ComplianceViolation];
    refused(call(&sessions[1], "mail", mail("ada@example.org")).await, &no_basis);
    refused(call(&sessions[1], "slow", json!({})).await, &no_basis);

    let saved = "\u{feff}Subject;Purpose;Expires at\r\nAda@Example.org;Marketing;\r\ncharles@example.org;marketing;2020-01-01\r\n";
    officer.write("consents.csv", saved);
    assert_eq!(officer.run("privacy consent import consents.csv").await["stored"], 2);
    officer.write("older.csv", "subject,purpose,granted_at\ncharles@example.org,marketing,2019-01-01\n");
    assert_eq!(officer.run("privacy consent import older.csv").await["superseded"], 1);
    refused(call(&sessions[1], "mail", mail("charles@example.org")).await, &no_basis);
    refused(
        call(&sessions[1], "slow", json!({ "to": ["ada@example.org", "charles@example.org"] })).await,
        &no_basis,
    );
    for session in &sessions {
        call(session, "mail", mail("ada@example.org")).await.unwrap();
    }

    sessions[0].call("mail", mail("ada@example.org")).with_invocation_id("before").await.unwrap();
    let session = sessions[2].clone();
    let running =
        tokio::spawn(async move { call(&session, "slow", json!({ "to": "ada@example.org" })).await });
    gate.arrival().await;
    assert_eq!(
        officer.run("privacy consent withdraw --subject ada@example.org").await["consents"][0]["valid"],
        false
    );
    refused(running.await.unwrap(), &no_basis);
    assert_eq!(sessions[0].invocation("before").await.unwrap().result, None);
    for session in &sessions {
        refused(call(session, "mail", mail("ada@example.org")).await, &no_basis);
    }
    assert_eq!(officer.run("privacy consent import consents.csv").await["still_withdrawn"], 1);
    officer.run("privacy consent give --subject ada@example.org --purpose marketing --basis contract").await;
    call(&sessions[1], "mail", mail("ada@example.org")).await.unwrap();

    // `survey` may not reverse tokens. It gets the token, and the consent is that of its value.
    officer.run("privacy enable --preset gdpr").await;
    let tokens = call(&sessions[1], "customers", json!({})).await.unwrap();
    let to = |customer: usize| json!({ "to": tokens["customers"][customer]["email"] });
    assert_eq!(call(&sessions[1], "survey", to(0)).await.unwrap(), to(0));
    refused(call(&sessions[1], "survey", to(1)).await, &no_basis);
    refused(call(&sessions[2], "survey", to(0)).await, &[ErrorCode::InvalidRequest]);

    let mut unusable = Contract::new("unusable");
    unusable.0.tags = vec![MARKETING[0].into()];
    assert!(trio.offer(unusable).await.unwrap_err().to_string().contains("data-subject"));
}

#[tokio::test]
async fn a_subject_is_shown_everything_and_erased_and_the_log_still_verifies() {
    let trio = Trio::new().await.unwrap();
    let shop = Shop::open(&trio.acme, &MARKETING).await;
    let _workers = trio.workers(|runtime| shop.serve(runtime)).await.unwrap();
    let officer = Officer::of(&trio.nodes[0], &trio.acme).await;
    let session = trio.session(1).await.unwrap();
    officer.run("privacy enable --preset gdpr").await;
    officer.run(r#"tenant config set audit.capture {"*":"CONTENT"}"#).await;
    for subject in ["ada", "charles"] {
        officer.run(&format!("privacy consent give --subject {subject}@example.org --purpose marketing --source form-of-{subject}")).await;
    }
    let listed = async || session.call("customers", json!({})).with_invocation_id("listed").await;
    let tokens = listed().await.unwrap().into_content().unwrap();
    let mail = |customer: usize| json!({ "to": tokens["customers"][customer]["email"], "text": format!("parcel number {customer}") });
    session.call("mail", mail(0)).with_invocation_id("hers").await.unwrap();
    session.call("mail", mail(1)).with_invocation_id("his").await.unwrap();

    let late = officer.run("privacy request open export --subject ada@example.org --received 30d").await;
    assert_eq!(late["state"], "overdue");
    officer.run("privacy request open erase --subject ada@example.org").await;
    let alerted = until("the request's alert fires", async || {
        ensure!(officer.run("alert list").await.to_string().contains("subject-request-due"));
        Ok(())
    });
    alerted.await.unwrap();
    let export = officer.run("privacy export --subject ADA@example.org").await;
    let text = export.to_string();
    for hers in ["Lovelace", CARD, "form-of-ada", "parcel number 0", "privacy.access"] {
        assert!(text.contains(hers), "{hers} is missing from {export:#}");
    }
    for his in ["Babbage", "charles", "parcel number 1"] {
        assert!(!text.contains(his), "{his} is in {export:#}");
    }

    let hold = officer.run("audit hold place --subject ada@example.org --reason lawsuit").await;
    assert!(
        fails(officer.command("privacy erase --subject ada@example.org -f erased.json"))
            .await
            .contains("legal hold")
    );
    officer.run(&format!("audit hold release {} --reason settled", hold["hold_id"].as_str().unwrap())).await;
    assert_eq!(
        officer.run("privacy erase --subject ada@example.org -f erased.json").await["destroyed_keys"],
        1
    );

    refused(call(&session, "mail", mail(0)).await, &[ErrorCode::InvalidRequest]);
    assert!(refused(listed().await, &[ErrorCode::StateConflict]).message().contains("erased"));
    assert_eq!(session.invocation("hers").await.unwrap().result, None);
    assert!(session.invocation("his").await.unwrap().result.is_some());
    call(&session, "mail", mail(1)).await.unwrap();
    let events = format!("{:?}", trio.acme.events(QueryEventsRequest::default()).await.unwrap());
    assert!(
        !events.contains("parcel number 0")
            && !events.contains("form-of-ada")
            && events.contains("parcel number 1")
    );
    let left = officer.run("privacy export --subject ada@example.org").await;
    assert!(
        ["consents", "values", "results", "events"].iter().all(|part| left[part] == json!([])),
        "{left:#}"
    );
    let requests = officer.run("privacy request list").await;
    assert!(
        requests["requests"]
            .as_array()
            .unwrap()
            .iter()
            .all(|one| one["state"] == "closed" && one["subject"] == ""),
        "{requests}"
    );

    // Offline, with a key from the operator.
    let path = trio.nodes[0].folder().join("erased.json");
    let certificate: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    assert_masked(&certificate);
    let key =
        officer.run("audit key status").await["batch_keys"][0]["public_key"].as_str().unwrap().to_owned();
    let verify = format!("--endpoint https://127.0.0.1:1 privacy verify erased.json --key {key} --subject");
    assert_eq!(officer.run(&format!("{verify} Ada@example.org")).await["trusted"], true);
    assert!(
        fails(officer.command(&format!("{verify} charles@example.org"))).await.contains("another subject")
    );
    officer.write("erased.json", &certificate.to_string().replace("\"issued_at\":\"2", "\"issued_at\":\"1"));
    assert!(fails(officer.command(&format!("{verify} ada@example.org"))).await.contains("signature"));
    officer.run("audit export --file log.jsonl").await;
    officer.run("audit verify log.jsonl").await;

    // An account is a subject too, and its calls' tokens go with it.
    assert_eq!(officer.run("privacy export --subject assistant").await["account"]["name"], "assistant");
    officer.run("privacy erase --subject assistant").await;
    refused(call(&session, "mail", mail(1)).await, &[ErrorCode::InvalidRequest]);
}

#[tokio::test]
async fn no_planted_value_is_in_the_store_logs_metrics_traces_or_sinks() {
    let received = Arc::<Mutex<Vec<u8>>>::default();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let inside = Arc::clone(&received);
    let take = post(move |body: Bytes| {
        inside.lock().unwrap().extend(body);
        std::future::ready(())
    });
    tokio::spawn(axum::serve(listener, Router::new().fallback(take)).into_future());
    let set = [
        format!("telemetry.otlp_endpoint=http://{address}"),
        "telemetry.sample_ratio=1".into(),
        "log.level=info,aesp=trace".into(),
    ];
    let mut world = World::with(HostOptions { set: set.into(), ..HostOptions::default() }).await.unwrap();
    let secret = world.host.folder().join("sink.secret");
    fs::write(&secret, "a secret of the sink, long enough").unwrap();
    let sink = format!(
        "\n[[audit.sinks]]\nname = \"soc\"\nkind = \"webhook\"\nstart = \"beginning\"\nbatch_ms = 50\ntarget = \"http://{address}/\"\nsecret = \"file:{}\"\n",
        secret.display()
    );
    let config = world.host.site().config();
    fs::write(&config, fs::read_to_string(&config).unwrap() + &sink).unwrap();
    world.host.process().stop().await.unwrap();
    world.host.restart().await.unwrap();

    let shop = Shop::open(&world.acme, &MARKETING).await;
    let mut visible =
        Contract::new("visible").takes(&aesp_tests::object(&json!({ "to": { "type": "string" } })));
    visible.0.policy_visible = vec![aesp_sdk::v1::PolicyVisible {
        path: "/to".into(),
        cedar_type: "String".into(),
        redacted: false,
    }];
    for contract in [visible, Contract::new("person").found_at("crm://people/{name}")] {
        world.acme.offer(contract).await.unwrap();
    }
    let failure = async |_, args: Value| {
        Err(aesp_sdk::ToolFailure::of_type(args["to"].as_str().unwrap_or_default(), args.to_string()))
    };
    let _worker = Worker::start(shop.serve(world.runtime().unwrap()).tool("visible", failure)).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    officer.run(r#"tenant config set audit.capture {"*":"CONTENT"}"#).await;
    officer.run("privacy consent give --subject ada@example.org --purpose marketing").await;
    officer.run("privacy request open export --subject ada@example.org").await;
    for mode in ["privacy enable --preset gdpr --shadow", "privacy enable"] {
        officer.run(mode).await;
        let ada = &call(&session, "customers", json!({})).await.unwrap()["customers"][0];
        call(&session, "mail", json!({ "to": ada["email"], "text": CARD })).await.unwrap();
        call(&session, "notes", json!({ "charles@example.org": { "last_name": "Lovelace" } })).await.unwrap();
        assert!(call(&session, "visible", json!({ "to": "ada@example.org" })).await.is_err());
        for tool in ["mail", "visible", "missing"] {
            assert!(
                call(&session, tool, json!({ "to": "ada@example.org", "charles@example.org": CARD }))
                    .await
                    .is_err()
            );
        }
        for uri in ["crm://people/ada@example.org", "other://ada@example.org"] {
            assert!(call(&session, uri, json!({})).await.is_err());
        }
    }
    officer.run("privacy export --subject ada@example.org").await;
    call(&session, "notes", json!({ "last": "the-last-call" })).await.unwrap();
    let arrived = until("the sink and the collector have everything", async || {
        let received = String::from_utf8_lossy(&received.lock().unwrap()).into_owned();
        ensure!(received.contains("the-last-call") && received.contains("gen_ai.tool.name"));
        Ok(())
    });
    arrived.await.unwrap();
    let metrics = reqwest::get(format!("http://{}/metrics", world.host.metrics()))
        .await
        .unwrap()
        .bytes()
        .await
        .unwrap();
    world.host.process().stop().await.unwrap();
    fs::write(world.host.folder().join("metrics"), metrics).unwrap();
    fs::write(world.host.folder().join("received"), &*received.lock().unwrap()).unwrap();
    let planted = ["Lovelace", "Babbage", "ada@example.org", "charles@example.org", CARD]
        .map(|value| (value, value.to_owned()));
    let mut searched = 0;
    search_site(world.host.site(), &planted, &mut searched);
    assert!(searched > 100_000, "only {searched} bytes were there to search");
}

#[tokio::test]
async fn a_pasted_identifier_names_the_same_subject_as_a_typed_one() {
    let trio = Trio::new().await.unwrap();
    let mut contract = Contract::new("sms");
    contract.0.tags = MARKETING.map(str::to_owned).into();
    trio.offer(contract).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("sms", async |_, args| Ok(args))).await.unwrap();
    let officer = Officer::of(&trio.nodes[0], &trio.acme).await;
    let session = trio.session(1).await.unwrap();
    let offer = |to: &str| json!({ "to": to, "text": "offer" });
    let pasted = "+44\u{2011}20\u{2011}7946\u{2011}0933\u{202c}";

    officer.run("privacy consent give --subject +442079460933 --purpose marketing").await;
    call(&session, "sms", offer(pasted)).await.unwrap();
    for (purpose, is_mistyped) in [("marketting", true), ("marketing", false)] {
        let line = format!("privacy consent withdraw --subject {pasted} --purpose {purpose}");
        let output = officer.command(&line).output().await.unwrap();
        assert!(output.status.success());
        assert_eq!(String::from_utf8_lossy(&output.stderr).contains("no consent was recorded"), is_mistyped);
    }
    refused(call(&session, "sms", offer("+44 20 7946 0933")).await, &[ErrorCode::ComplianceViolation]);

    officer.run(&format!("audit hold place --subject {pasted} --reason case")).await;
    assert!(fails(officer.command("privacy erase --subject +442079460933")).await.contains("legal hold"));
}

#[tokio::test]
async fn an_export_sends_no_page_without_data_but_its_last() {
    let world = World::new().await.unwrap();
    let officer = world.acme.account("officer", &["tenant-admin"]).await.unwrap();
    let officer = officer.client(&world.host).unwrap();
    let mut request = ExportDataSubjectRequest { subject: "ada@example.org".into(), ..Default::default() };
    let first = officer.privacy().export_data_subject(request.clone()).await.unwrap().into_inner();
    assert!(!first.left_out.is_empty());
    // She has no requests and no sessions, so only events can follow.
    request.cursor = first.next_cursor;
    let second = officer.privacy().export_data_subject(request).await.unwrap().into_inner();
    assert!(second.next_cursor.is_empty() || !second.events.is_empty(), "{second:?}");
}

#[tokio::test]
async fn a_hold_on_an_account_that_is_named_by_its_address_says_how_to_hold_her_records() {
    let world = World::new().await.unwrap();
    world.acme.account("ines@example.org", &[]).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;

    let placed =
        officer.command("audit hold place --subject ines@example.org --reason case").output().await.unwrap();
    let said = String::from_utf8_lossy(&placed.stderr);
    let remedy = said.lines().find_map(|line| line.split_once("a second one: aesp ")).expect(&said).1;
    let second = officer.run(remedy).await;

    let erasure = format!("privacy erase --subject {}", second["principal_id"].as_str().unwrap());
    assert!(fails(officer.command(&erasure)).await.contains(second["hold_id"].as_str().unwrap()));
}
