use aesp_tests::{Answer, Contract, Rest, Trio, Worker, World, platform, soon, until};
use anyhow::ensure;
use reqwest::{Method, StatusCode, header};
use serde_json::{Value, json};

/// A Host whose Runtime echoes, and its agent over REST.
async fn agent() -> (World, Worker, Rest) {
    let world = World::new().await.unwrap();
    let worker = world.echo().await.unwrap();
    let rest = Rest::login(&world.host, &world.agent).await.unwrap();
    (world, worker, rest)
}

async fn call(rest: &Rest, session: &str, key: &str, text: &str) -> anyhow::Result<Answer> {
    let request = rest.request(Method::POST, &format!("{session}/tools/echo:call"));
    let request = request.header("idempotency-key", key).json(&json!({ "args": { "text": text } }));
    Answer::read(request.send().await?).await
}

#[track_caller]
fn refused(answer: &Answer, status: u16, code: &str) {
    assert_eq!((answer.status.as_u16(), &answer.body["code"]), (status, &json!(code)), "{answer:?}");
    assert_eq!(answer.header("content-type"), "application/problem+json");
    assert!(answer.body["next"].is_string(), "it does not say what to do: {answer:?}");
}

#[tokio::test]
async fn an_agent_opens_a_session_and_calls_a_tool_in_plain_json() {
    let (_world, _worker, rest) = agent().await;
    let session = rest.session().await.unwrap();
    let tools = rest.get(&format!("{session}/tools")).await.unwrap().body;
    assert_eq!(tools["tools"][0]["name"], "echo");
    assert_eq!(tools["tools"][0]["parameters"]["properties"]["text"]["type"], "string", "{tools}");

    let first = call(&rest, &session, "one", "hi").await.unwrap();
    assert_eq!(first.status, StatusCode::OK, "{first:?}");
    assert_eq!(first.body["result"]["content"], json!({ "text": "hi" }));
    assert_eq!((&first.body["invocation_id"], &first.body["replayed"]), (&json!("one"), &json!(false)));
    let again = call(&rest, &session, "one", "hi").await.unwrap().body;
    assert_eq!((&again["replayed"], &again["event_id"]), (&json!(true), &first.body["event_id"]));
    refused(&call(&rest, &session, "one", "other").await.unwrap(), 409, "STATE_CONFLICT");
    let outcome = rest.get(&format!("{session}/calls/one")).await.unwrap().body;
    assert_eq!((&outcome["status"], &outcome["tool"]), (&json!("INVOCATION_SUCCEEDED"), &json!("echo")));

    // Without a key each is a call of its own.
    let path = format!("{session}/tools/echo:call");
    let a = rest.post(&path, json!({ "args": { "text": "x" } }));
    let b = rest.post(&path, json!({ "args": { "text": "x" } }));
    let a = a.await.unwrap().body;
    let b = b.await.unwrap().body;
    assert!(a["result"]["content"] == b["result"]["content"] && a["invocation_id"] != b["invocation_id"]);

    let wrong = rest.post(&path, json!({ "args": { "text": 7 } })).await.unwrap();
    refused(&wrong, 400, "SCHEMA_VIOLATION");
    let gone = Answer::read(rest.request(Method::DELETE, &session).send().await.unwrap()).await.unwrap();
    assert_eq!((gone.status, gone.body), (StatusCode::OK, json!({ "cancelled_calls": 0 })));
    refused(&call(&rest, &session, "two", "late").await.unwrap(), 400, "SESSION_INVALID");
}

#[tokio::test]
async fn an_administrator_pages_and_compares() {
    let (world, _worker, _) = agent().await;
    let rest = Rest::by_key(&world.host, world.host.administrator_key()).await.unwrap();
    let made =
        rest.post("/v1/tenants", json!({ "name": "globex", "quotas": { "sessions": 5 } })).await.unwrap();
    assert_eq!(made.body["quotas"]["sessions"], 5, "{made:?}");
    refused(&rest.post("/v1/tenants", json!({ "name": "globex" })).await.unwrap(), 409, "STATE_CONFLICT");

    let mut names = Vec::new();
    let mut next = "/v1/tenants?limit=1".to_owned();
    while !next.is_empty() {
        let page = rest.get(&next).await.unwrap();
        names.extend(page.body["tenants"].as_array().unwrap().iter().map(|tenant| tenant["name"].clone()));
        let link = page.header("link").strip_prefix('<').and_then(|link| link.split_once('>'));
        next = link.map(|(path, _)| path.to_owned()).unwrap_or_default();
    }
    assert!(names.contains(&json!("acme")) && names.contains(&json!("globex")), "{names:?}");

    let tenant = rest.get("/v1/tenants/globex").await.unwrap();
    let known =
        rest.request(Method::GET, "/v1/tenants/globex").header(header::IF_NONE_MATCH, tenant.header("etag"));
    let known = Answer::read(known.send().await.unwrap()).await.unwrap();
    assert_eq!((known.status, known.body), (StatusCode::NOT_MODIFIED, Value::Null));

    let setting = "/v1/config/sessions.default_ttl_seconds";
    let set = |value: &str| {
        rest.request(Method::PUT, setting).json(&json!({ "tenant_id": "globex", "value": value }))
    };
    assert_eq!(set("600").send().await.unwrap().status(), 200);
    let read = rest.get(&format!("{setting}?tenant_id=globex")).await.unwrap();
    for (value, status) in [("700", 200), ("800", 412)] {
        let changed = set(value).header(header::IF_MATCH, read.header("etag")).send().await.unwrap();
        assert_eq!(changed.status(), status, "{value}");
    }
}

#[tokio::test]
async fn what_no_client_should_send_is_answered_properly() {
    let (world, _worker, rest) = agent().await;
    let send =
        async |request: reqwest::RequestBuilder| Answer::read(request.send().await.unwrap()).await.unwrap();
    refused(&rest.get("/v1/nothing").await.unwrap(), 404, "NOT_FOUND");
    let wrong = send(rest.request(Method::PATCH, "/v1/sessions")).await;
    refused(&wrong, 405, "INVALID_REQUEST");
    assert!(wrong.header("allow").contains("GET") && wrong.header("allow").contains("POST"));
    let options =
        send(rest.request(Method::OPTIONS, "/v1/sessions").header("origin", "https://evil.example")).await;
    assert_eq!((options.status, options.header("allow")), (StatusCode::NO_CONTENT, wrong.header("allow")));
    assert!(!options.headers.contains_key("access-control-allow-origin"));
    let session = rest.session().await.unwrap();
    let head = send(rest.request(Method::HEAD, &session)).await;
    assert_eq!((head.status, &head.body), (StatusCode::OK, &Value::Null));
    assert!(head.headers.contains_key("etag"));
    refused(&send(rest.request(Method::POST, "/v1/sessions").body("{}")).await, 415, "INVALID_REQUEST");
    let large = rest.request(Method::POST, "/v1/sessions").body(vec![b' '; 5 << 20]);
    refused(&send(large).await, 413, "INVALID_REQUEST");

    // Nobody, and somebody else.
    let anonymous = Rest::anonymous(&world.host).unwrap();
    let nobody = anonymous.get("/v1/sessions").await.unwrap();
    refused(&nobody, 401, "AUTHENTICATION_FAILED");
    assert_eq!(nobody.header("www-authenticate"), "Bearer");
    let globex = platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let boss = globex.account("boss", &["tenant-admin", "agent", "operator", "auditor"]).await.unwrap();
    let boss = Rest::login(&world.host, &boss).await.unwrap();
    for path in [session.as_str(), "/v1/sessions/00000000000000000000000000"] {
        refused(&call(&boss, path, "stolen", "x").await.unwrap(), 400, "SESSION_INVALID");
    }
    let theirs = boss.get("/v1/tenants/acme").await.unwrap();
    assert_eq!(theirs.status, StatusCode::FORBIDDEN, "{theirs:?}");
}

/// Reads events until there are so many, each as its lines by name.
async fn events(mut response: reqwest::Response, count: usize) -> Vec<(String, String, Value)> {
    let mut text = String::new();
    while text.matches("\n\n").count() < count {
        match soon("an event comes", response.chunk()).await.unwrap().unwrap() {
            Some(part) => text.push_str(std::str::from_utf8(&part).unwrap()),
            None => break,
        }
    }
    let line = |event: &str, name: &str| {
        event.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim().to_owned()
    };
    let events = text.split("\n\n").filter(|event| event.contains("data:"));
    let read = |event: &str| serde_json::from_str(&line(event, "data:")).unwrap();
    events.map(|event| (line(event, "event:"), line(event, "id:"), read(event))).collect()
}

#[tokio::test]
async fn streams_come_as_events_and_go_on_where_they_broke_off() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("count").streams(&json!({ "type": "integer" }))).await.unwrap();
    let worker = world.runtime().unwrap().streaming_tool("count", async |_, _, mut chunks| {
        chunks.send(&json!(0)).await?;
        chunks.send(&json!(1)).await?;
        Ok(json!({ "counted": 2 }))
    });
    let _worker = Worker::start(worker).await.unwrap();
    let rest = Rest::login(&world.host, &world.agent).await.unwrap();
    let session = rest.session().await.unwrap();
    let stream =
        rest.request(Method::POST, &format!("{session}/tools/count:stream")).json(&json!({ "args": {} }));
    let stream = stream.send().await.unwrap();
    assert_eq!(stream.headers()["content-type"], "text/event-stream");
    let parts = events(stream, 4).await;
    assert_eq!((&parts[0].2["payload"], &parts[1].2["payload"]), (&json!(0), &json!(1)), "{parts:?}");
    assert_eq!(parts[2].2["result"]["content"], json!({ "counted": 2 }));
    assert_eq!((parts[3].0.as_str(), parts.len()), ("end", 4));

    let auditor = Rest::by_key(&world.host, world.host.administrator_key()).await.unwrap();
    let follow = format!(
        "/v1/audit/events:follow?tenant_id={}&start_ms=1&filter.actions=session.create",
        world.acme.id()
    );
    let first = events(auditor.request(Method::GET, &follow).send().await.unwrap(), 1).await;
    let (_, id, event) = first.into_iter().find(|(_, id, _)| !id.is_empty()).unwrap();
    assert_eq!(event["events"][0]["action"], "session.create", "{event}");
    rest.session().await.unwrap();
    let again = auditor.request(Method::GET, &follow).header("last-event-id", id).send().await.unwrap();
    let again = events(again, 1).await.remove(0).2;
    assert_eq!(again["events"].as_array().unwrap().len(), 1, "it began again: {again}");
    assert_ne!(again["events"][0]["event_id"], event["events"][0]["event_id"]);
}

#[tokio::test]
async fn a_session_made_at_one_node_is_used_at_another_and_outlives_its_owner() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let first = Rest::login(&trio.nodes[0], &trio.agent).await.unwrap();
    let session = first.session().await.unwrap();
    let second = first.at(&trio.nodes[1]);
    let kept = call(&second, &session, "kept", "kept").await.unwrap();
    assert_eq!(kept.body["result"]["content"], json!({ "text": "kept" }), "{kept:?}");

    trio.nodes[0].process().kill().await.unwrap();
    let again = until("the session answers at another node", async || {
        let answer = call(&second, &session, "kept", "kept").await?;
        ensure!(answer.status == StatusCode::OK, "{answer:?}");
        Ok(answer)
    });
    let again = again.await.unwrap().body;
    assert_eq!((&again["replayed"], &again["event_id"]), (&json!(true), &kept.body["event_id"]));
    let third = call(&first.at(&trio.nodes[2]), &session, "on", "on").await.unwrap();
    assert_eq!(third.body["result"]["content"], json!({ "text": "on" }), "{third:?}");
}

#[tokio::test]
async fn an_api_key_is_a_bearer_credential_on_every_route() {
    let world = World::new().await.unwrap();
    let ca = reqwest::Certificate::from_pem(&std::fs::read(world.host.ca()).unwrap()).unwrap();
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([ca]).build().unwrap();
    let base = format!("https://localhost:{}", world.host.https().port());
    let checkpoint = format!("/audit/{}/checkpoint", world.acme.id());
    for (method, path) in [
        ("POST", "/v1/rpc/EnterpriseAuthenticationService/WhoAmI"),
        ("GET", &checkpoint),
        ("GET", "/v1/tenants"),
    ] {
        let status = async |key: &str| {
            let request = http.request(method.parse().unwrap(), format!("{base}{path}")).bearer_auth(key);
            let request = if method == "POST" { request.json(&json!({})) } else { request };
            request.send().await.unwrap().status().as_u16()
        };
        let is_served = async || {
            let status = status(world.host.administrator_key()).await;
            anyhow::ensure!(status == 200, "{path}: {status}");
            Ok(())
        };
        until("the route answers", is_served).await.unwrap();
        assert_eq!(status("aesp_wrong").await, 401, "{path}");
    }
}
