//! Credentials of single callers at what is behind the tools.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use aesp_sdk::{
    Client, ErrorCode, RuntimeBuilder,
    v1::{DeleteCredentialRequest, ListCredentialsRequest, PutCredentialRequest},
};
use aesp_tests::{Contract, Guest, HOUR, HttpsClient, Made, Trio, Worker, World, soon};
use secrecy::ExposeSecret;
use serde_json::json;

use crate::support::{Gate, refused};

/// Takes what somebody has at `mail`.
async fn give(client: &Client, secret: &str) {
    let request = PutCredentialRequest { name: "mail".into(), secret: secret.into(), expires_at_ms: 0 };
    client.credentials().put_credential(request).await.unwrap();
}

/// Adds a tool that waits where it is told to, and says how long the credential is that came with the call.
fn mail(runtime: RuntimeBuilder, gate: &Gate) -> RuntimeBuilder {
    let gate = gate.clone();
    runtime.tool("mail", move |call, args| {
        let gate = gate.clone();
        async move {
            if args["wait"] == true {
                gate.pass().await;
            }
            let shown = call.credential.as_ref().map(|secret| secret.expose_secret().len());
            Ok(json!({ "shown": shown }))
        }
    })
}

#[tokio::test]
async fn a_credential_goes_with_its_owners_calls_and_nobody_elses() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("mail").with_credential("mail")).await.unwrap();
    world.acme.offer(Contract::new("post")).await.unwrap();
    let runtime = mail(world.runtime().unwrap(), &Gate::new());
    let runtime = runtime.tool("post", async |call, _| Ok(json!({ "shown": call.credential.is_some() })));
    let _worker = Worker::start(runtime).await.unwrap();
    let agent = world.agent.client(&world.host).unwrap();
    let session = agent.session(HOUR).await.unwrap();
    let without = refused(session.call("mail", json!({})).await, &[ErrorCode::AuthorizationDenied]);
    assert_eq!(without.remediation(), Some("give the Host one that is valid: aesp credential set mail"));
    give(&agent, "s3cr3t").await;
    let sent = session.call("mail", json!({})).await.unwrap().into_content().unwrap();
    assert_eq!(sent, json!({ "shown": 6 }));
    let other = session.call("post", json!({})).await.unwrap().into_content().unwrap();
    assert_eq!(other, json!({ "shown": false }), "its contract names none");
    let other = world.acme.account("other", &["caller"]).await.unwrap().client(&world.host).unwrap();
    let other = other.session(HOUR).await.unwrap();
    refused(other.call("mail", json!({})).await, &[ErrorCode::AuthorizationDenied]);
}

#[tokio::test]
async fn a_call_that_moves_to_another_runtime_takes_the_credential_of_that_moment() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("mail").with_credential("mail")).await.unwrap();
    let first = Gate::new();
    let second = Gate::new();
    let dying = Worker::start(mail(world.runtime().unwrap(), &first)).await.unwrap();
    let agent = world.agent.client(&world.host).unwrap();
    give(&agent, "old").await;
    let call = agent.session(HOUR).await.unwrap().call("mail", json!({ "wait": true }));
    let call = tokio::spawn(async move { call.await });
    first.arrival().await;
    give(&agent, "renewed").await;
    let _other = Worker::start(mail(world.runtime().unwrap(), &second)).await.unwrap();
    drop(dying);
    second.arrival().await;
    second.open();
    let result = soon("the call ends", call).await.unwrap().unwrap().unwrap();
    assert_eq!(result.into_content().unwrap(), json!({ "shown": "renewed".len() }));
}

#[tokio::test]
async fn a_credential_serves_at_every_node_until_it_is_taken_back_at_one() {
    let trio = Trio::new().await.unwrap();
    trio.offer(Contract::new("mail").with_credential("mail")).await.unwrap();
    let gate = Gate::new();
    let _workers = trio.workers(|runtime| mail(runtime, &gate)).await.unwrap();
    give(&trio.agent.client(&trio.nodes[0]).unwrap(), "s3cr3t").await;
    let mut guests: Vec<Guest> = Vec::new();
    for node in &trio.nodes {
        let guest = HttpsClient::Grpc.enter(node, &trio.agent).await.unwrap();
        let Made { content, .. } = guest.call("mail", &json!({}), "one").await.unwrap();
        assert_eq!(content, json!({ "shown": 6 }));
        guests.push(guest);
    }

    let waiting = guests[1].clone();
    let waiting = tokio::spawn(async move { waiting.call("mail", &json!({ "wait": true }), "two").await });
    gate.arrival().await;
    let last = trio.agent.client(&trio.nodes[2]).unwrap();
    last.credentials().delete_credential(DeleteCredentialRequest { name: "mail".into() }).await.unwrap();
    let gone = [ErrorCode::AuthorizationDenied];
    refused(soon("the call ends with its credential", waiting).await.unwrap().unwrap(), &gone);
    for guest in guests {
        refused(guest.call("mail", &json!({}), "three").await, &gone);
    }
    let left = last.credentials().list_credentials(ListCredentialsRequest {}).await.unwrap();
    assert!(left.into_inner().credentials.is_empty());
}
