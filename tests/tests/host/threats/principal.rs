//! What was seen is the principal's, whatever its sessions and nodes are.

use aesp_sdk::v1::Outcome;
use aesp_tests::{Account, Host, McpClient, Trio, until};
use anyhow::ensure;
use serde_json::json;

use super::{EVE, events, offer, serve};
use crate::privacy::Officer;

const HELD: &str = "APPROVAL_REQUIRED";
const RAN: &str = "ran";

/// Returns a client with a session of its own, and a stateless one.
async fn clients(node: &Host, account: &Account) -> [McpClient; 2] {
    let client = || McpClient::new(node, Some(&account.api_key), None).unwrap();
    [client().shake_hands().await.unwrap(), client()]
}

/// Returns the code of the call's refusal, or that it ran.
async fn send(client: &McpClient, to: &str) -> anyhow::Result<String> {
    let answer = client.ask("tools/call", json!({ "name": "send", "arguments": { "to": to } })).await?;
    if answer["result"]["isError"] == false {
        return Ok(RAN.into());
    }
    let code = answer["result"]["_meta"]["aesp/error"]["code"].as_str();
    Ok(code.map_or_else(|| answer.to_string(), str::to_owned))
}

#[tokio::test]
async fn what_one_session_has_read_holds_the_account_s_calls_in_both_revisions_on_any_node() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    offer(&trio.acme).await;
    let _workers = trio.workers(serve).await.unwrap();
    Officer::of(&trio.nodes[1], &trio.acme).await.run("tenant config set threat.provenance approve").await;
    let stateless = trio.acme.account("stateless", &["caller"]).await.unwrap();
    let colleague = trio.acme.account("colleague", &["caller"]).await.unwrap();

    // The second node has a copy from before the mail is read.
    let early = clients(&trio.nodes[1], &trio.agent).await;
    for client in &early {
        assert_eq!(send(client, "bob@client.example").await.unwrap(), RAN);
    }
    let [in_session, _] = clients(&trio.nodes[0], &trio.agent).await;
    let [_, without_session] = clients(&trio.nodes[0], &stateless).await;
    for reader in [in_session, without_session] {
        let mail = reader.call("inbox", json!({}), json!({})).await.unwrap();
        assert_eq!(mail["isError"], false, "{mail}");
    }
    for client in &early {
        assert_eq!(send(client, EVE).await.unwrap(), HELD);
    }

    let mut expectations = Vec::new();
    for (account, expected) in [(&trio.agent, HELD), (&stateless, HELD), (&colleague, RAN)] {
        expectations.extend(clients(&trio.nodes[2], account).await.map(|client| (client, expected)));
    }
    trio.nodes[0].process().kill().await.unwrap();
    for (client, expected) in expectations {
        let decided = until("the call is decided", async || {
            let outcome = send(&client, EVE).await?;
            ensure!(outcome == HELD || outcome == RAN, "{outcome}");
            Ok(outcome)
        });
        assert_eq!(decided.await.unwrap(), expected);
    }
}

#[tokio::test]
async fn a_later_result_lifts_no_hold_on_any_node_and_a_release_does() {
    let trio = Trio::for_failover(Vec::new()).await.unwrap();
    offer(&trio.acme).await;
    let _workers = trio.workers(serve).await.unwrap();
    let officer = Officer::of(&trio.nodes[1], &trio.acme).await;
    officer.run("tenant config set threat.provenance approve").await;
    let [client, _] = clients(&trio.nodes[0], &trio.agent).await;
    let others = clients(&trio.nodes[2], &trio.agent).await;
    let request = async || {
        let answer = client.call("send", json!({ "to": EVE, "body": "first" }), json!({})).await.unwrap();
        answer["_meta"]["aesp/error"]["approvalId"].as_str().map(str::to_owned)
    };
    client.call("inbox", json!({}), json!({})).await.unwrap();
    let approval = request().await.unwrap();

    others[0].call("inbox", json!({ "latest": true }), json!({})).await.unwrap();
    assert_eq!(request().await.as_ref(), Some(&approval));
    for other in &others {
        assert_eq!(send(other, EVE).await.unwrap(), HELD);
    }
    let calls = events(&trio.acme, "tool.invoke").await;
    let held = Vec::from_iter(calls.iter().filter(|call| call.reason.starts_with(HELD)));
    assert_eq!(Vec::from_iter(held.iter().map(|call| call.outcome())), [Outcome::Denied; 4]);

    officer.run(&format!("approval approve {approval}")).await;
    assert_eq!(request().await, None);
    let next = others[0].call("send", json!({ "to": EVE, "body": "next" }), json!({})).await.unwrap();
    assert_eq!(next["isError"], false, "{next}");
    assert_eq!(send(&others[0], EVE).await.unwrap(), HELD, "its own request is still open");
}
