//! A client of 2025-11-25 that answers every question, and keeps all else that it is sent.

use std::sync::atomic::{AtomicI64, Ordering};

use aesp_tests::{McpClient, mcp::Events, soon};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::sync::mpsc;

pub(super) struct Peer {
    pub(super) client: McpClient,
    next_id: AtomicI64,
    hear: mpsc::UnboundedSender<Value>,
    heard: mpsc::UnboundedReceiver<Value>,
}

impl Peer {
    /// Begins a session, and opens its stream.
    pub(super) async fn connect(client: McpClient, capabilities: Value) -> Self {
        let client = client.introduce(capabilities).await.unwrap();
        let (hear, heard) = mpsc::unbounded_channel();
        let opened = client.request(Method::GET, client.url()).header("accept", "text/event-stream");
        let opened = opened.header("mcp-session-id", client.session().unwrap()).send().await.unwrap();
        tokio::spawn(follow(client.clone(), Events::of(opened), hear.clone()));
        Self { client, next_id: AtomicI64::new(1), hear, heard }
    }

    /// Returns the whole answer to a request.
    pub(super) async fn ask(&self, method: &str, params: Value) -> Value {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let response = self.client.send(id, method, params).await.unwrap();
        if !response.headers()["content-type"].as_bytes().starts_with(b"text/event-stream") {
            return response.json().await.unwrap();
        }
        let answer = follow(self.client.clone(), Events::of(response), self.hear.clone());
        soon(method, answer).await.unwrap().expect("the stream has an answer")
    }

    pub(super) async fn result(&self, method: &str, params: Value) -> Value {
        let mut answer = self.ask(method, params).await;
        assert!(answer["result"].is_object(), "{method}: {answer}");
        answer["result"].take()
    }

    pub(super) async fn call(&self, tool: &str, arguments: Value) -> Value {
        self.result("tools/call", json!({ "name": tool, "arguments": arguments })).await
    }

    /// Returns the parameters of the messages with this method so far, and forgets the others.
    pub(super) fn notifications(&mut self, method: &str) -> Vec<Value> {
        let all = std::iter::from_fn(|| self.heard.try_recv().ok());
        all.filter(|message| message["method"] == method)
            .map(|mut message| message["params"].take())
            .collect()
    }

    /// Waits for a message with this method, and returns its parameters.
    pub(super) async fn notified(&mut self, method: &str) -> Value {
        loop {
            let mut message = soon(method, self.heard.recv()).await.unwrap().unwrap();
            if message["method"] == method {
                return message["params"].take();
            }
        }
    }
}

/// Reads a stream up to its answer.
async fn follow(client: McpClient, mut events: Events, hear: mpsc::UnboundedSender<Value>) -> Option<Value> {
    loop {
        let message = events.next().await.ok()??;
        let Some(method) = message["method"].as_str() else { return Some(message) };
        let result = match method {
            "roots/list" => json!({ "roots": [{ "uri": "file:///work", "name": "work" }] }),
            "sampling/createMessage" => {
                json!({ "content": { "text": "Eve", "type": "text" }, "model": "none", "role": "assistant" })
            }
            _ if message["params"]["mode"] == "url" => json!({ "action": "accept" }),
            _ => {
                json!({ "action": "accept", "content": { "interpretation": "current", "name": "Eve", "topic": "tea" } })
            }
        };
        let answer = message.get("id").map(|id| json!({ "jsonrpc": "2.0", "id": id, "result": result }));
        hear.send(message).ok()?;
        if let Some(answer) = answer {
            client.post().json(&answer).send().await.ok()?;
        }
    }
}
