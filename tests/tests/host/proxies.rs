//! The client's address behind a real HAProxy, and the record of hostile traffic. Each party has a loopback address of its own.

use std::{fs, net::Ipv4Addr};

use aesp_sdk::{Client, Credentials, v1::QueryEventsRequest};
use aesp_tests::{Answer, Host, HostOptions, Process, Trio, World, mcp, peers, reserve_port, scrape, until};
use anyhow::ensure;
use serde_json::json;
use tokio::{
    io::AsyncWriteExt,
    net::{TcpSocket, TcpStream},
    process::Command,
};

const CLIENT: Ipv4Addr = Ipv4Addr::new(127, 0, 7, 7);
const CLIENTS_NETWORK: &str = "127.0.7.0/24";
const BANNED: Ipv4Addr = Ipv4Addr::new(127, 0, 8, 8);
const BAN: &str = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource)
when { context has sourceIp && context.sourceIp.isInRange(ip("127.0.8.0/24")) };"#;
const TRUST: [&str; 2] = ["listen.proxy_protocol_from=127.0.0.2", "listen.forwarded_for_from=127.0.0.3"];
const FORWARDED: &str = "aesp_forwarded_requests_total{outcome=\"answered\"}";

/// HAProxy before both listeners of a node.
struct Haproxy {
    grpc: u16,
    https: u16,
    _process: Process,
}

impl Haproxy {
    /// Starts one that names the client by `send-proxy`, `send-proxy-v2` or `forwardfor`.
    async fn before(node: &Host, option: &str) -> Self {
        let (mode, bind, server) = if option == "forwardfor" {
            let issued = node.site().issue(&["node", "balancer", "--host", "localhost"]).await.unwrap();
            let bundle = node.folder().join("haproxy.pem");
            let pem = [fs::read(&issued.certificate).unwrap(), fs::read(&issued.key).unwrap()];
            fs::write(&bundle, pem.concat()).unwrap();
            let verify = format!("verify required ca-file {} sni str(localhost)", node.ca().display());
            (
                "http\n  option forwardfor",
                format!("ssl crt {} alpn h2", bundle.display()),
                format!("source 127.0.0.3 ssl alpn h2 {verify}"),
            )
        } else {
            ("tcp", String::new(), format!("source 127.0.0.2 {option} check inter 1s"))
        };
        let grpc = reserve_port().unwrap();
        let https = reserve_port().unwrap();
        let to_grpc = node.grpc();
        let to_https = node.https();
        let config = format!(
            "global
  maxconn 256
defaults
  mode {mode}
  timeout connect 30s
  timeout client 300s
  timeout server 300s
listen grpc
  bind 127.0.0.1:{grpc} {bind}
  server node {to_grpc} {server}
listen https
  bind 127.0.0.1:{https} {bind}
  server node {to_https} {server}
"
        );
        let file = node.folder().join(format!("{option}.cfg"));
        fs::write(&file, config).unwrap();
        let mut command = Command::new(peers::haproxy().unwrap());
        command.args(["-db", "-f"]).arg(&file);
        let process = Process::start(command, &file.with_extension("log")).unwrap();
        process.listening(grpc).await.unwrap();
        process.listening(https).await.unwrap();
        Self { grpc, https, _process: process }
    }
}

/// Begins a request from `address` that claims to come from elsewhere.
fn post(node: &Host, address: Ipv4Addr, port: u16, path: &str) -> reqwest::RequestBuilder {
    let authority = reqwest::Certificate::from_pem(&fs::read(node.ca()).unwrap()).unwrap();
    let http = reqwest::Client::builder().tls_certs_only([authority]);
    let http = http.local_address(std::net::IpAddr::V4(address)).build().unwrap();
    http.post(format!("https://localhost:{port}{path}")).header("x-forwarded-for", "192.0.2.1")
}

async fn connect(port: u16) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind((CLIENT, 0).into()).unwrap();
    socket.connect((Ipv4Addr::LOCALHOST, port).into()).await.unwrap()
}

/// Returns the address in the record of the call with this event id or correlation id.
async fn source_of(trio: &Trio, id: &str) -> String {
    until("the call is recorded", async || {
        let query = QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
        let events = trio.acme.events(query).await?;
        let call = events.iter().find(|event| event.event_id == id || event.correlation_id == id);
        call.map(|event| event.source_ip.clone()).ok_or_else(|| anyhow::anyhow!("no {id} in {events:?}"))
    })
    .await
    .unwrap()
}

/// Waits until the platform's events of an action count so many, all of the client's network and for this reason.
async fn recorded(world: &World, action: &str, reason: &str, count: u64) {
    until("the refusals are recorded", async || {
        let query = QueryEventsRequest { action: action.into(), ..Default::default() };
        let events = world.administrator.audit().query_events(query).await?.into_inner().events;
        let are_alike =
            events.iter().all(|event| event.source_ip == CLIENTS_NETWORK && event.reason == reason);
        let counted: u64 = events.iter().map(|event| event.count.max(1)).sum();
        ensure!(are_alike && counted == count, "{action}: {events:?}");
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn events_and_policies_see_the_client_behind_haproxy_and_a_gateway() {
    let trio = Trio::with(TRUST.map(str::to_owned).into()).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    trio.acme.policy("ban", BAN).await.unwrap();
    let session = trio.session(0).await.unwrap();
    let gateway = &trio.nodes[1];
    let key = trio.agent.api_key.as_str();
    let args = json!({ "text": "hi" });
    let path = format!("/v1/sessions/{}/tools/echo:call", session.id());
    let over_rest = async |address: Ipv4Addr, port: u16| {
        let request = post(gateway, address, port, &path).bearer_auth(key).json(&json!({ "args": args }));
        Answer::read(request.send().await.unwrap()).await.unwrap().body
    };

    for option in ["send-proxy", "send-proxy-v2", "forwardfor"] {
        let haproxy = Haproxy::before(gateway, option).await;
        let endpoint: aesp_sdk::Endpoint = format!("https://localhost:{}", haproxy.grpc).parse().unwrap();
        let client = Client::builder(trio.site.tls(None).unwrap()).endpoint(endpoint);
        let client = client.credentials(Credentials::ApiKey(key.into())).build().unwrap();
        let resumed = client.resume(session.id()).await.unwrap();
        let called = resumed.call("echo", args.clone()).await.unwrap();
        assert_eq!(source_of(&trio, &called.event_id).await, "127.0.0.1", "gRPC, {option}");

        let called = over_rest(CLIENT, haproxy.https).await;
        let event_id = called["event_id"].as_str().unwrap_or_else(|| panic!("{option}: {called}"));
        assert_eq!(source_of(&trio, event_id).await, CLIENT.to_string(), "REST, {option}");
        assert_eq!(over_rest(BANNED, haproxy.https).await["code"], "POLICY_VIOLATION", "{option}");

        let meta = json!({
            "io.modelcontextprotocol/protocolVersion": mcp::STATELESS,
            "io.modelcontextprotocol/clientCapabilities": {},
        });
        let params = json!({ "name": "echo", "arguments": args, "_meta": meta });
        let request = post(gateway, CLIENT, haproxy.https, "/mcp")
            .bearer_auth(key)
            .header("accept", "application/json, text/event-stream")
            .header("mcp-protocol-version", mcp::STATELESS)
            .header("mcp-method", "tools/call")
            .header("mcp-name", "echo")
            .header("x-correlation-id", option)
            .json(&json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params }));
        let answer = request.send().await.unwrap().text().await.unwrap();
        assert!(answer.contains("\"result\""), "{option}: {answer}");
        assert_eq!(source_of(&trio, option).await, CLIENT.to_string(), "MCP, {option}");
    }
    assert!(scrape(gateway, FORWARDED).await.unwrap() >= 6.0, "the session's owner is another node");

    let direct = over_rest(CLIENT, gateway.https().port()).await;
    assert_eq!(source_of(&trio, direct["event_id"].as_str().unwrap()).await, CLIENT.to_string());
}

#[tokio::test]
async fn scans_failed_handshakes_and_floods_are_recorded_and_health_checks_are_not() {
    let set = TRUST.into_iter().chain(["limits.connections=32"]).map(str::to_owned).collect();
    let world = World::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
    let haproxy = Haproxy::before(&world.host, "send-proxy-v2").await;
    let checks = "aesp_tls_handshakes_total{listener=\"https\",outcome=\"disconnected\"}";
    until("HAProxy has checked the node", async || {
        ensure!(scrape(&world.host, checks).await? >= 2.0, "too few checks");
        Ok(())
    })
    .await
    .unwrap();

    for path in ["/.env", "/admin/login", "/v1/nothing"] {
        assert_eq!(post(&world.host, CLIENT, haproxy.https, path).send().await.unwrap().status(), 404);
    }
    recorded(&world, "http.route", "unknown_route", 3).await;

    let mut plain = connect(haproxy.https).await;
    plain.write_all(b"GET / HTTP/1.1\r\n\r\n").await.unwrap();
    recorded(&world, "tls.handshake", "not_tls", 1).await;

    let mut crowd = Vec::new();
    for _ in 0..64 {
        crowd.push(connect(haproxy.https).await);
    }
    until("the flood is recorded", async || {
        let query = QueryEventsRequest { action: "connection.flood".into(), ..Default::default() };
        let events = world.administrator.audit().query_events(query).await?.into_inner().events;
        let is_found = events
            .iter()
            .any(|event| event.source_ip == CLIENTS_NETWORK && event.reason == "connection_limit");
        ensure!(is_found, "{events:?}");
        Ok(())
    })
    .await
    .unwrap();
    drop(crowd);
}
