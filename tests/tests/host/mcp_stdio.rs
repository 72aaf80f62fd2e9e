//! `aesp mcp stdio`, line by line.

use std::process::Stdio;

use aesp_sdk::{
    Question,
    v1::{DestroySessionRequest, ListSessionsRequest, Outcome, QueryEventsRequest, SessionStatus},
};
use aesp_tests::{Contract, Worker, World, mcp::STATELESS, object, soon, until};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines},
    process::{Child, ChildStdout, Command},
};

use crate::{
    mcp_revisions::{request, serve},
    support::Gate,
};

struct Relay {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

/// Returns the command with nothing but the environment that it needs.
fn command(world: &World) -> Command {
    let mut command = Command::new(world.host.site().binary());
    command.args(["mcp", "stdio"]).env_clear();
    command.env("AESP_REST", format!("https://localhost:{}", world.host.https().port()));
    command.env("AESP_CA", world.host.ca()).env("AESP_API_KEY", &world.agent.api_key);
    command
}

impl Relay {
    fn start(command: &mut Command) -> Self {
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
        Self { lines: BufReader::new(child.stdout.take().unwrap()).lines(), child }
    }

    async fn in_session(world: &World, version: &str) -> Self {
        let mut relay = Self::start(&mut command(world));
        let params = json!({"protocolVersion": version, "capabilities": {"elicitation": {}}});
        assert_eq!(relay.ask("initialize", params).await["result"]["protocolVersion"], version);
        relay.send(json!({"jsonrpc": "2.0", "method": "notifications/initialized"})).await;
        relay
    }

    async fn send(&mut self, line: impl std::fmt::Display) {
        self.child.stdin.as_mut().unwrap().write_all(format!("{line}\r\n").as_bytes()).await.unwrap();
    }

    async fn next(&mut self) -> Value {
        let line = soon("a line comes", self.lines.next_line()).await.unwrap().unwrap();
        serde_json::from_str(&line.expect("the relay goes on")).unwrap()
    }

    /// Returns the answer, whatever notifications come before it.
    async fn ask(&mut self, method: &str, params: Value) -> Value {
        self.send(request(0, method, params)).await;
        loop {
            let message = self.next().await;
            if message.get("id").is_some() {
                assert_eq!(message["id"], 0, "{message}");
                return message;
            }
        }
    }

    /// Closes its input, and returns what it still writes.
    async fn end(mut self) -> Vec<Value> {
        drop(self.child.stdin.take());
        let mut rest = Vec::new();
        while let Some(line) = soon("the relay ends", self.lines.next_line()).await.unwrap().unwrap() {
            rest.push(serde_json::from_str(&line).unwrap());
        }
        assert!(self.child.wait().await.unwrap().success());
        rest
    }
}

fn echo() -> Value {
    json!({"name": "echo", "arguments": {"text": "x"}})
}

/// Returns the sessions that `initialize` began and that live.
async fn sessions(world: &World) -> Vec<String> {
    let request = ListSessionsRequest { tenant_id: world.acme.id().into(), page: None };
    let all = world.administrator.agent().list_sessions(request).await.unwrap().into_inner().sessions;
    let own = all
        .into_iter()
        .filter(|one| one.status() == SessionStatus::Active && one.metadata.contains_key("mcp.revision"));
    own.map(|one| one.session_id).collect()
}

async fn destroy(world: &World) {
    let [session_id] = <[String; 1]>::try_from(sessions(world).await).unwrap();
    let end = DestroySessionRequest { session_id, force: true };
    world.agent.client(&world.host).unwrap().agent().destroy_session(end).await.unwrap();
}

#[tokio::test]
async fn requests_run_side_by_side_with_questions_changes_and_cancellations() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("book").may_ask(&["elicitation"])).await.unwrap();
    let gate = Gate::new();
    let runtime = gate.echo(world.runtime().unwrap()).tool("book", async |call, _| {
        let Some(day) = call.answers.responses.get("day") else {
            let schema = object(&json!({"day": {"type": "string"}}));
            return Err(Question::new().form("day", "Which day?", &schema).into());
        };
        Ok(day["content"].clone())
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let mut relay = Relay::in_session(&world, "2025-06-18").await;
    relay.send(request(1, "tools/call", echo())).await;
    gate.arrival().await;

    relay.send(request(2, "tools/call", json!({"name": "book"}))).await;
    let asked = relay.next().await;
    assert_eq!(asked["method"], "elicitation/create");
    let result = json!({"action": "accept", "content": {"day": "Monday"}});
    relay.send(json!({"jsonrpc": "2.0", "id": asked["id"], "result": result})).await;
    assert_eq!(relay.next().await["result"]["structuredContent"]["day"], "Monday");

    world.acme.offer(Contract::new("more")).await.unwrap();
    assert_eq!(relay.next().await["method"], "notifications/tools/list_changed");

    relay
        .send(json!({"jsonrpc": "2.0", "method": "notifications/cancelled", "params": {"requestId": 1}}))
        .await;
    let cancelled = until("the call is cancelled", async || {
        let query = QueryEventsRequest {
            action: "tool.invoke".into(),
            outcome: Outcome::Failure.into(),
            ..Default::default()
        };
        anyhow::ensure!(world.acme.events(query).await?.iter().any(|event| event.resource.contains("echo")));
        Ok(())
    });
    cancelled.await.unwrap();
    assert_eq!(relay.end().await, Vec::<Value>::new(), "a cancelled request gets no answer");
    assert_eq!(sessions(&world).await, Vec::<String>::new());
}

#[tokio::test]
async fn batches_and_requests_without_a_session_are_relayed() {
    let world = World::new().await.unwrap();
    let _worker = serve(&world).await;
    let mut relay = Relay::in_session(&world, "2025-03-26").await;
    relay.send(json!([request(1, "ping", Value::Null), request(2, "tools/call", echo())])).await;
    let rest = relay.end().await;
    assert_eq!(
        (rest.len(), &rest[0][0]["id"], &rest[0][1]["result"]["isError"]),
        (1, &json!(1), &json!(false))
    );

    let mut relay = Relay::start(&mut command(&world));
    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": STATELESS,
        "io.modelcontextprotocol/clientCapabilities": {},
        "progressToken": "p",
    });
    let unknown = relay.ask("resources/read", json!({"uri": "file:///grüezi", "_meta": meta})).await;
    assert_eq!(unknown["error"]["data"]["code"], "TOOL_NOT_FOUND", "{unknown}");
    assert_eq!(relay.ask("ping", json!({"_meta": meta})).await["error"]["code"], -32_601);
    relay.send(request(1, "tools/call", json!({"name": "steps", "_meta": meta}))).await;
    assert_eq!(relay.next().await["method"], "notifications/progress");
    assert_eq!(relay.next().await["result"]["resultType"], "complete");
    let filter = json!({"notifications": {"toolsListChanged": true}, "_meta": meta});
    relay.send(request(2, "subscriptions/listen", filter)).await;
    assert_eq!(relay.next().await["method"], "notifications/subscriptions/acknowledged");
    world.acme.offer(Contract::new("more")).await.unwrap();
    assert_eq!(relay.next().await["method"], "notifications/tools/list_changed");
    assert_eq!(relay.end().await, Vec::<Value>::new());
}

#[tokio::test]
async fn a_lost_session_is_replaced_and_no_call_is_made_twice() {
    let world = World::new().await.unwrap();
    let gate = Gate::new();
    let _worker = Worker::start(gate.echo(world.runtime().unwrap())).await.unwrap();
    let mut relay = Relay::in_session(&world, "2025-11-25").await;
    relay.ask("ping", Value::Null).await;
    destroy(&world).await;
    let ended = async {
        // It had not begun, so it goes to a new session; under that one's end it may have run.
        gate.arrival().await;
        destroy(&world).await;
    };
    let (answer, ()) = tokio::join!(relay.ask("tools/call", echo()), ended);
    assert!(answer["error"].is_object() || answer["result"]["isError"] == true, "{answer}");
    assert_eq!(relay.ask("tools/list", Value::Null).await["result"]["tools"][0]["name"], "echo");
}

#[tokio::test]
async fn a_restarted_node_is_used_again_with_the_sessions_settings() {
    let mut world = World::new().await.unwrap();
    world
        .acme
        .offer(Contract::new("manual").found_at("docs://manual").streams(&json!({"type": "object"})))
        .await
        .unwrap();
    let mut relay = Relay::in_session(&world, "2025-11-25").await;
    assert_eq!(relay.ask("resources/subscribe", json!({"uri": "docs://manual"})).await["result"], json!({}));
    world.host.process().kill().await.unwrap();
    world.host.restart().await.unwrap();
    assert_eq!(relay.next().await["method"], "notifications/tools/list_changed");
    assert_eq!(relay.ask("tools/list", Value::Null).await["result"]["tools"][0]["name"], "echo");
    let runtime = world.runtime().unwrap().streaming_tool("manual", async |_, args, mut parts| {
        parts.send(&json!({"updated": args["uri"]})).await?;
        Ok(json!({}))
    });
    let _worker = Worker::start(runtime).await.unwrap();
    while relay.next().await["method"] != "notifications/resources/updated" {}
}

#[tokio::test]
async fn what_goes_wrong_is_a_json_rpc_error_with_its_cause() {
    let mut world = World::new().await.unwrap();
    let other = aesp_tests::Site::alone(&[]).await.unwrap();
    let failure = async |command: &mut Command| {
        let answer = Relay::start(command).ask("initialize", json!({"protocolVersion": "2025-11-25"})).await;
        answer["error"]["message"].as_str().unwrap().to_owned()
    };
    let elsewhere = format!("https://localhost:{}/nothing", world.host.https().port());
    for (message, cause) in [
        (failure(command(&world).env("AESP_API_KEY", "aesp_wrong")).await, "401"),
        (failure(command(&world).env_remove("AESP_API_KEY")).await, "AESP_API_KEY"),
        (failure(command(&world).env("AESP_CA", other.ca())).await, "certificate"),
        (failure(command(&world).args(["--url", &elsewhere])).await, "404"),
    ] {
        assert!(message.contains(cause), "{message}");
    }
    let mut relay = Relay::in_session(&world, "2025-11-25").await;
    relay.send("{").await;
    assert_eq!(relay.next().await["error"]["code"], -32_700);
    let long =
        relay.ask("tools/call", json!({"name": "echo", "arguments": {"text": "x".repeat(5 << 20)}})).await;
    assert!(long["error"]["message"].as_str().unwrap().contains("limits.message_bytes"), "{long}");

    let gate = Gate::new();
    let _worker = Worker::start(gate.echo(world.runtime().unwrap())).await.unwrap();
    let killed = async {
        gate.arrival().await;
        world.host.process().kill().await.unwrap();
    };
    let (answer, ()) = tokio::join!(relay.ask("tools/call", echo()), killed);
    assert!(answer["error"]["message"].as_str().unwrap().contains("may have run"), "{answer}");
}
