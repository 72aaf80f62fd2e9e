//! What a node decides by itself about requests that it passes on to the owner of their session.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::time::Duration;

use aesp_sdk::{CallStream, Error, ErrorCode, Session, v1};
use aesp_tests::{Contract, Trio, scrape, soon};
use serde_json::json;
use tokio::{sync::watch, time::timeout};

use crate::support::{DENIALS, Gate, freeze, refused};

const WITHHELD: &str = "aesp_forwarded_requests_total{outcome=\"withheld\"}";
const ASKED_AGAIN: &str = "aesp_forward_retries_total{reason=\"rights\"}";
const PART_BYTES: usize = 16 << 10;
/// What a client takes of a stream without reading it.
const WINDOW_BYTES: usize = 1 << 20;

/// Opens a stream and leaves it unread until its tool can send no more: parts wait at the gateway then.
async fn dammed(session: &Session, sent: &watch::Sender<usize>) -> CallStream {
    let mut sent = sent.subscribe();
    let full = *sent.borrow() + WINDOW_BYTES;
    let parts = session.call("flood", json!({})).stream().await.unwrap();
    let stalled = async {
        sent.wait_for(|sent| *sent > full).await.unwrap();
        while timeout(Duration::from_secs(1), sent.changed()).await.is_ok() {}
    };
    soon("the tool can send no more", stalled).await.unwrap();
    // The tool is as silent when a node stands still, with all parts at the owner. Round trips between the two nodes give
    // the parts time that passes only while both run.
    for _ in 0..WINDOW_BYTES / PART_BYTES {
        session.client().resume(session.id()).await.unwrap();
    }
    parts
}

async fn read_to_end(mut parts: CallStream) -> Result<(), Error> {
    while soon("a part comes", parts.next()).await.unwrap()?.is_some() {}
    Ok(())
}

#[tokio::test]
async fn parts_that_wait_at_a_gateway_are_withheld_when_their_session_or_their_right_has_ended() {
    let trio = Trio::new().await.unwrap();
    trio.offer(Contract::new("flood").streams(&json!({ "type": "string" })).timeout_ms(60_000))
        .await
        .unwrap();
    let sent = watch::Sender::new(0_usize);
    let workers = trio.workers(|runtime| {
        let sent = sent.clone();
        runtime.streaming_tool("flood", move |_, _, mut chunks| {
            let sent = sent.clone();
            async move {
                let part = json!("x".repeat(PART_BYTES));
                loop {
                    chunks.send(&part).await?;
                    sent.send_modify(|sent| *sent += PART_BYTES);
                }
            }
        })
    });
    let _workers = workers.await.unwrap();

    let own = trio.session(0).await.unwrap();
    let session = trio.through(1, &own).await.unwrap();
    let parts = dammed(&session, &sent).await;
    own.close(true).await.unwrap();
    refused(read_to_end(parts).await, &[ErrorCode::SessionInvalid]);
    assert_eq!(scrape(&trio.nodes[1], WITHHELD).await.unwrap(), 1.0, "the gateway passed on all that it had");

    let own = trio.session(0).await.unwrap();
    let session = trio.through(2, &own).await.unwrap();
    let parts = dammed(&session, &sent).await;
    trio.acme.revoke_role(&trio.agent.principal.principal_id, "caller").await.unwrap();
    refused(read_to_end(parts).await, &DENIALS);
    assert_eq!(scrape(&trio.nodes[2], WITHHELD).await.unwrap(), 1.0, "the gateway passed on all that it had");
}

#[tokio::test]
async fn a_gateway_asks_again_under_new_permissions_cancels_and_admits_what_it_does_not_know() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let gate = Gate::new();
    let _workers = trio.workers(|runtime| gate.echo(runtime)).await.unwrap();
    let own = trio.session(0).await.unwrap();
    let session = trio.through(1, &own).await.unwrap();
    let begin =
        |id: &str| tokio::spawn(session.call("echo", json!({ "text": id })).with_invocation_id(id).send());

    let before = scrape(&trio.nodes[1], ASKED_AGAIN).await.unwrap();
    let running = begin("overtaken");
    gate.arrival().await;
    trio.acme.role("another", &["*"]).await.unwrap();
    gate.open();
    let answer = soon("the call ends", running).await.unwrap().unwrap().unwrap();
    assert_eq!(answer.into_content().unwrap(), json!({ "text": "overtaken" }));
    assert!(
        scrape(&trio.nodes[1], ASKED_AGAIN).await.unwrap() > before,
        "it went out by the old permissions"
    );

    // It keeps no outcome, so a repeat would stop at the gate for good.
    let call =
        v1::FunctionCall { name: "echo".into(), args_json: r#"{"text":"a"}"#.into(), ..Default::default() };
    let unnamed = v1::InvokeRequest {
        session_id: own.id().into(),
        invocation_id: "unnamed".into(),
        call: Some(call),
        unnamed: true,
        ..Default::default()
    };
    let mut agent = session.client().agent();
    let running = tokio::spawn(async move { agent.invoke(unnamed).await });
    gate.arrival().await;
    trio.acme.role("a-third", &["*"]).await.unwrap();
    gate.open();
    let answer = soon("the tool runs once", running).await.unwrap().unwrap().unwrap().into_inner();
    assert_eq!(answer.result.unwrap().status(), v1::ResultStatus::Success);

    let running = begin("cancelled");
    gate.arrival().await;
    assert!(trio.through(2, &own).await.unwrap().cancel("cancelled").await.unwrap(), "it was not found");
    refused(soon("the call ends", running).await.unwrap().unwrap(), &[ErrorCode::Cancelled]);

    // A cancellation overtakes its call.
    assert!(!trio.through(2, &own).await.unwrap().cancel("unwanted").await.unwrap());
    refused(soon("the call ends", begin("unwanted")).await.unwrap().unwrap(), &[ErrorCode::Cancelled]);

    // The link to a stopped owner takes the request, and falls silent.
    freeze(&mut trio.nodes[0]).await;
    let request = v1::DestroySessionRequest { session_id: own.id().into(), force: true };
    let mut agent = session.client().agent();
    let heard = soon("the gateway gives up", agent.destroy_session(request)).await.unwrap();
    refused(heard.map_err(|status| Error::from_status(&status)), &[ErrorCode::OutcomeUnknown]);
}
