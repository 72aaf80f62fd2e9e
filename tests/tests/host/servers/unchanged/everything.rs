//! One client asks MCP's reference server the same, directly and through the Host. The numbered exceptions are those of the guide's
//! section "Differences from a direct connection".

use std::collections::BTreeSet;

use aesp_bridge::{Abilities, Bridge, BridgeOptions, McpEndpoint};
use aesp_tests::{McpClient, Process, World, peers, until};
use anyhow::ensure;
use serde_json::{Value, json};

use super::{activate, import, instructions, peer::Peer, person};

/// Exception 6: the server lists these only for a client that runs its questions as tasks.
const NOT_OFFERED: [&str; 2] = ["trigger-elicitation-request-async", "trigger-sampling-request-async"];
const TEXT: &str = "demo://resource/dynamic/text/1";
const RESEARCH: &str = "simulate-research-query";

/// The same client on both sides, and the tools that it has called.
struct Sides {
    direct: Peer,
    through: Peer,
    called: BTreeSet<String>,
}

/// Exception 1: takes out what the Host adds, and the ids of tasks.
fn comparable(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(comparable),
        Value::Object(members) => {
            if let Some(Value::Object(meta)) = members.get_mut("_meta") {
                meta.retain(|key, _| !key.starts_with("aesp/") && !key.ends_with("/related-task"));
            }
            members.retain(|name, value| match name.as_str() {
                "_meta" => *value != json!({}),
                "isError" => *value == true,
                _ => true,
            });
            members.values_mut().for_each(comparable);
        }
        _ => {}
    }
}

impl Sides {
    /// Returns what each side gives, the direct one first.
    async fn each(&mut self, ask: impl AsyncFn(&mut Peer) -> Value) -> [Value; 2] {
        let mut both = [ask(&mut self.direct).await, ask(&mut self.through).await];
        both.iter_mut().for_each(comparable);
        both
    }

    async fn same(&mut self, what: &str, ask: impl AsyncFn(&mut Peer) -> Value) -> Value {
        let [direct, through] = self.each(ask).await;
        assert_eq!(through, direct, "{what}");
        direct
    }

    /// Some answers hold the time of day, so both sides are asked until they agree.
    async fn same_result(&self, method: &str, params: Value) {
        let agreed = until("both sides agree", async || {
            let mut both = [
                self.direct.ask(method, params.clone()).await,
                self.through.ask(method, params.clone()).await,
            ];
            both.iter_mut().for_each(comparable);
            let [direct, through] = &both;
            ensure!(
                direct["result"].is_object() && direct["result"]["isError"].is_null(),
                "{params}: {direct}"
            );
            ensure!(through["result"] == direct["result"], "{params}: {through} is not {direct}");
            Ok(())
        });
        agreed.await.unwrap();
    }

    /// Returns the parameters of a call, and notes that the tool is covered.
    fn call(&mut self, tool: &str, arguments: Value) -> Value {
        self.called.insert(tool.to_owned());
        json!({ "name": tool, "arguments": arguments })
    }

    /// Compares a list, and returns the direct one.
    async fn list(&mut self, method: &str, member: &str) -> Vec<Value> {
        let mut both = self.each(async |peer| peer.result(method, json!({})).await[member].take()).await;
        let [direct, through] = both.each_mut().map(|list| list.as_array_mut().unwrap());
        direct.retain(|entry| !NOT_OFFERED.iter().any(|name| entry["name"] == *name));
        for entry in &mut *direct {
            // Exception 3.
            match entry["execution"]["taskSupport"].as_str() {
                Some("required") => entry["execution"]["taskSupport"] = "optional".into(),
                _ => drop(entry.as_object_mut().unwrap().remove("execution")),
            }
        }
        // Exception 2.
        direct.sort_by_key(|entry| entry["name"].to_string());
        through.sort_by_key(|entry| entry["name"].to_string());
        assert!(!direct.is_empty(), "{method}");
        assert_eq!(through, direct, "{method}");
        direct.clone()
    }

    async fn tools(&mut self) {
        for (tool, arguments) in [
            ("echo", json!({ "message": "caf\u{e9} \u{1f600}" })),
            ("get-annotated-message", json!({ "messageType": "error", "includeImage": true })),
            ("get-env", json!({})),
            ("get-resource-links", json!({ "count": 4 })),
            ("get-resource-reference", json!({ "resourceType": "Blob", "resourceId": 2 })),
            ("get-structured-content", json!({ "location": "Chicago" })),
            ("get-sum", json!({ "a": 0.1, "b": 2 })),
            ("get-tiny-image", json!({})),
        ] {
            let params = self.call(tool, arguments);
            self.same_result("tools/call", params).await;
        }
        let mut params = self.call("trigger-long-running-operation", json!({ "duration": 0.3, "steps": 3 }));
        params["_meta"] = json!({ "progressToken": "steps" });
        let ask = async |peer: &mut Peer| {
            json!([
                peer.result("tools/call", params.clone()).await,
                peer.notifications("notifications/progress")
            ])
        };
        assert_eq!(self.same("progress", ask).await[1].as_array().unwrap().len(), 3);
        let params =
            self.call("gzip-file-as-resource", json!({ "name": "a.gz", "data": "data:text/plain,hello" }));
        let ask = async |peer: &mut Peer| {
            let linked = peer.result("tools/call", params.clone()).await;
            json!([
                linked,
                peer.result("resources/read", json!({ "uri": linked["content"][0]["uri"] })).await
            ])
        };
        self.same("a link", ask).await;
    }

    async fn questions(&mut self) {
        let url = json!({ "url": "https://login.example/", "elicitationId": "e1" });
        for (tool, arguments, method) in [
            ("trigger-elicitation-request", json!({}), "elicitation/create"),
            ("trigger-url-elicitation", url.clone(), "elicitation/create"),
            ("trigger-sampling-request", json!({ "prompt": "Who is it?" }), "sampling/createMessage"),
        ] {
            let params = self.call(tool, arguments);
            let ask = async |peer: &mut Peer| {
                json!([peer.result("tools/call", params.clone()).await, peer.notifications(method)])
            };
            assert_eq!(self.same(tool, ask).await[1].as_array().unwrap().len(), 1, "{tool}");
        }
        let mut params = self.call("trigger-url-elicitation", url);
        params["arguments"]["errorPath"] = true.into();
        let ask = async |peer: &mut Peer| {
            let mut error = peer.ask("tools/call", params.clone()).await["error"].take();
            assert!(error["data"]["elicitations"][0]["elicitationId"].take().is_string(), "{error}");
            json!([error, peer.result("tools/call", params.clone()).await])
        };
        assert_eq!(self.same("the error for URLs", ask).await[0]["code"], -32_042);
    }

    async fn task(&mut self) {
        let mut params = self.call(RESEARCH, json!({ "topic": "tea", "ambiguous": true }));
        params["task"] = json!({ "ttl": 60_000 });
        let ask = async |peer: &mut Peer| {
            peer.notifications("");
            let created = peer.result("tools/call", params.clone()).await;
            let task = json!({ "taskId": created["task"]["taskId"] });
            let result = peer.result("tasks/result", task.clone()).await;
            let ended = peer.result("tasks/get", task.clone()).await;
            let listed = peer.result("tasks/list", json!({})).await;
            assert_eq!(listed["tasks"][0]["taskId"], task["taskId"]);
            let late = peer.ask("tasks/cancel", task).await;
            let asked = peer.notifications("elicitation/create");
            json!([created["task"]["status"], asked, result, ended["status"], late["error"]["code"]])
        };
        assert_eq!(self.same("a task", ask).await[3], "completed");
        // Exception 3.
        let plain = self.through.call(RESEARCH, json!({ "topic": "tea" })).await;
        assert!(
            plain["content"][0]["text"].as_str().unwrap().starts_with("# Research Report: tea"),
            "{plain}"
        );
    }

    async fn resources_and_prompts(&mut self, resources: &[Value], prompts: &[Value]) {
        let uris = resources.iter().map(|resource| resource["uri"].as_str().unwrap());
        for uri in uris.chain([TEXT, "demo://resource/dynamic/blob/2"]) {
            self.same_result("resources/read", json!({ "uri": uri })).await;
        }
        let arguments = json!({
            "simple-prompt": {},
            "args-prompt": { "city": "Oslo" },
            "completable-prompt": { "department": "Sales", "name": "Eve" },
            "resource-prompt": { "resourceType": "Text", "resourceId": "1" },
        });
        for name in prompts.iter().map(|prompt| prompt["name"].as_str().unwrap()) {
            self.same_result("prompts/get", json!({ "name": name, "arguments": arguments[name] })).await;
        }
        let context = json!({ "arguments": { "department": "Sales" } });
        for (of, name, value) in [
            (json!({ "type": "ref/prompt", "name": "completable-prompt" }), "name", ""),
            (
                json!({ "type": "ref/resource", "uri": "demo://resource/dynamic/text/{resourceId}" }),
                "resourceId",
                "1",
            ),
        ] {
            let params =
                json!({ "ref": of, "argument": { "name": name, "value": value }, "context": context });
            self.same_result("completion/complete", params).await;
        }
    }

    /// The results of these two tools name the server's session, which each side has its own of.
    async fn notifications(&mut self) {
        let toggle = self.call("toggle-subscriber-updates", json!({}));
        let ask = async |peer: &mut Peer| {
            let subscribed = peer.result("resources/subscribe", json!({ "uri": TEXT })).await;
            peer.result("tools/call", toggle.clone()).await;
            let updated = peer.notified("notifications/resources/updated").await;
            json!([subscribed, updated, peer.result("resources/unsubscribe", json!({ "uri": TEXT })).await])
        };
        self.same("a subscription", ask).await;
        let toggle = self.call("toggle-simulated-logging", json!({}));
        let is_simulated = |message: &Value| {
            message["data"].as_str().is_some_and(|text| text.contains("message - SessionId"))
        };
        for peer in [&mut self.direct, &mut self.through] {
            peer.result("logging/setLevel", json!({ "level": "debug" })).await;
            peer.result("tools/call", toggle.clone()).await;
            let logged = until("a log message comes", async || {
                // Exception 4: through the Host, it comes with a call.
                peer.call("echo", json!({ "message": "" })).await;
                ensure!(peer.notifications("notifications/message").iter().any(is_simulated), "none yet");
                Ok(())
            });
            logged.await.unwrap();
        }
    }

    /// Exception 5: the Host refuses these itself.
    async fn refusals(&mut self) {
        let wrong =
            async |peer: &mut Peer| peer.call("get-sum", json!({ "a": "one" })).await["isError"].take();
        assert_eq!(self.same("wrong arguments", wrong).await, true);
        let unknown = async |peer: &mut Peer| {
            peer.ask("resources/read", json!({ "uri": "demo://none" })).await["error"]["code"].take()
        };
        assert_eq!(self.same("an unknown resource", unknown).await, -32_602);
        assert_eq!(self.through.ask("tools/call", json!({ "name": "none" })).await["error"]["code"], -32_602);
    }
}

#[tokio::test]
async fn server_everything_answers_the_same_through_the_host() {
    let Ok(mut everything) = peers::mcp_js("mcp-server-everything", None) else {
        return peers::skip("the MCP servers are not there: run scripts/install-peers");
    };
    let world = World::new().await.unwrap();
    let port = aesp_tests::reserve_port().unwrap();
    everything.arg("streamableHttp").env("PORT", port.to_string());
    let process = Process::start(everything, &world.host.folder().join("everything.log")).unwrap();
    process.listening(port).await.unwrap();
    let url = format!("http://localhost:{port}/mcp");
    let mut endpoint = McpEndpoint::new(&url).unwrap();
    endpoint.may_ask = Abilities { elicitation: true, sampling: true, roots: true };
    let options = BridgeOptions::new(endpoint);
    // Without a prefix, in a tenant that has no other tools.
    let tenant = aesp_tests::platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let drafts = import(&world.administrator, &tenant, "everything", &options).await;
    let said = drafts
        .iter()
        .find(|draft| draft.description.starts_with("# Everything Server"))
        .unwrap()
        .description
        .clone();
    activate(&world.administrator, &tenant, drafts).await;
    let certificate = aesp_tests::platform::register(&world.host, "bridge", &[&tenant]).await.unwrap();
    let runtime = aesp_tests::Worker::builder(&world.host, "bridge", &certificate).unwrap();
    tokio::spawn(Bridge::start([options], runtime).await.unwrap().run());

    let client = person(&world.host, &tenant, "ada", &["tag:server:everything"]).await;
    assert!(instructions(&client).await.ends_with(&said), "{said}");
    let as_tasks =
        json!({ "requests": { "sampling": { "createMessage": {} }, "elicitation": { "create": {} } } });
    let declared =
        json!({ "elicitation": { "form": {}, "url": {} }, "sampling": {}, "roots": {}, "tasks": as_tasks });
    let direct = Peer::connect(McpClient::plain(&url), declared.clone()).await;
    let mut sides = Sides { direct, through: Peer::connect(client, declared).await, called: BTreeSet::new() };
    let roots = sides.call("get-roots-list", json!({}));
    sides.same_result("tools/call", roots).await;
    sides.same_result("ping", json!({})).await;

    let offered = sides.direct.result("tools/list", json!({})).await.to_string();
    assert!(NOT_OFFERED.iter().all(|name| offered.contains(name)), "{offered}");
    let tools = sides.list("tools/list", "tools").await;
    let resources = sides.list("resources/list", "resources").await;
    let prompts = sides.list("prompts/list", "prompts").await;
    sides.list("resources/templates/list", "resourceTemplates").await;
    Box::pin(sides.resources_and_prompts(&resources, &prompts)).await;
    Box::pin(sides.tools()).await;
    Box::pin(sides.questions()).await;
    Box::pin(sides.task()).await;
    Box::pin(sides.notifications()).await;
    Box::pin(sides.refusals()).await;
    let names: BTreeSet<_> = tools.iter().map(|tool| tool["name"].as_str().unwrap().to_owned()).collect();
    assert_eq!(sides.called, names, "every tool is compared");

    // Exception 7: the resource that a tool has made is in the server's list only.
    let count = async |peer: &mut Peer| {
        json!(peer.result("resources/list", json!({})).await["resources"].as_array().unwrap().len())
    };
    assert_eq!(count(&mut sides.through).await, resources.len());
}
