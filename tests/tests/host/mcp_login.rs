//! MCP clients that log in by themselves: where they are sent, native apps, and client ID metadata documents.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::sync::{Arc, Mutex};

use aesp_tests::{Host, HostOptions, McpClient, World, scrape};
use reqwest::{Client, Response, Url, redirect::Policy};
use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

/// RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

pub(crate) struct Browser {
    http: Client,
    base: String,
}

impl Browser {
    pub(crate) fn new(host: &Host) -> Self {
        let authority = reqwest::Certificate::from_pem(&std::fs::read(host.ca()).unwrap()).unwrap();
        let http = Client::builder().tls_certs_only([authority]).redirect(Policy::none()).build().unwrap();
        Self { http, base: format!("https://localhost:{}", host.https().port()) }
    }

    async fn get(&self, path: &str) -> Value {
        self.http.get(format!("{}{path}", self.base)).send().await.unwrap().json().await.unwrap()
    }

    async fn authorize(&self, client_id: &str, redirect_uri: &str) -> Response {
        let mut url = Url::parse(&format!("{}/oauth/authorize", self.base)).unwrap();
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", client_id),
            ("redirect_uri", redirect_uri),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
            ("resource", &format!("{}/mcp/", self.base.to_uppercase())),
        ]);
        self.http.get(url).send().await.unwrap()
    }

    /// Logs the agent in, and makes sure that its token opens the MCP endpoint.
    async fn log_in(&self, world: &World, client_id: &str, redirect_uri: &str) {
        let token = self.token(client_id, redirect_uri, &[("api_key", &world.agent.api_key)]).await.unwrap();
        let client = McpClient::new(&world.host, Some(&token), None).unwrap();
        assert_eq!(client.ask("tools/list", json!({})).await.unwrap()["result"]["tools"][0]["name"], "echo");
    }

    /// Registers a client, and returns its id.
    pub(crate) async fn register(&self, client: Value) -> String {
        let answer = self.http.post(format!("{}/oauth/register/", self.base)).json(&client).send();
        let answer: Value = answer.await.unwrap().json().await.unwrap();
        answer["client_id"].as_str().unwrap().to_owned()
    }

    /// Fills in the login page. Returns the client's access token, unless the page is shown again.
    pub(crate) async fn token(
        &self,
        client_id: &str,
        redirect_uri: &str,
        fields: &[(&str, &str)],
    ) -> Option<String> {
        let page = self.authorize(client_id, redirect_uri).await;
        assert_eq!(page.status(), 200, "{}", page.text().await.unwrap());
        let cookie = page.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap();
        let token = cookie.split_once('=').unwrap().1;
        let form = [&[("request", page.url().query().unwrap()), ("page", token)], fields].concat();
        let sent = self.http.post(format!("{}/oauth/authorize", self.base)).header("cookie", cookie);
        let sent = sent.form(&form).send().await.unwrap();
        let back = sent.headers().get("location")?.to_str().unwrap();
        let answer =
            back.strip_prefix(redirect_uri).and_then(|rest| rest.strip_prefix("?code=")).expect(back);
        let form = [
            ("grant_type", "authorization_code"),
            ("code", answer.split('&').next().unwrap()),
            ("client_id", client_id),
            ("redirect_uri", redirect_uri),
            ("code_verifier", VERIFIER),
        ];
        let tokens = self.http.post(format!("{}/oauth/token/", self.base)).form(&form).send().await.unwrap();
        let tokens: Value = tokens.json().await.unwrap();
        Some(tokens["access_token"].as_str().unwrap().to_owned())
    }
}

/// Serves a document for each path, over TLS. Returns its port and the paths that were asked for.
async fn documents(tls: &rcgen::CertifiedKey<rcgen::KeyPair>) -> (u16, Arc<Mutex<Vec<String>>>) {
    let key = PrivateKeyDer::try_from(tls.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let acceptor =
        TlsAcceptor::from(Arc::new(config.with_single_cert(vec![tls.cert.der().clone()], key).unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let asked = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&asked);
    tokio::spawn(async move {
        loop {
            let stream = acceptor.accept(listener.accept().await.unwrap().0).await.unwrap();
            let mut lines = BufReader::new(stream).lines();
            let path = lines.next_line().await.unwrap().unwrap().split(' ').nth(1).unwrap().to_owned();
            while !lines.next_line().await.unwrap().unwrap().is_empty() {}
            let document = json!({
                "client_id": format!("https://localhost:{port}/client.json"),
                "client_name": if path == "/long" { "x".repeat(20_000) } else { "App".into() },
                "redirect_uris": ["http://127.0.0.1/cb"],
            });
            let status = if path == "/moved" { "302 Found\r\nlocation: /target" } else { "200 OK" };
            noted.lock().unwrap().push(path);
            let body = document.to_string();
            let answer = format!(
                "HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            );
            let mut stream = lines.into_inner();
            // The Host hangs up on what is too long.
            drop(stream.write_all(answer.as_bytes()).await);
            drop(stream.shutdown().await);
        }
    });
    (port, asked)
}

#[tokio::test]
async fn a_native_app_finds_the_host_at_its_own_address_and_logs_in() {
    let world = World::new().await.unwrap();
    let browser = Browser::new(&world.host);
    let resource = browser.get("/.well-known/oauth-protected-resource/mcp").await;
    assert_eq!(resource["authorization_servers"], json!([browser.base]));
    let server = browser.get("/.well-known/oauth-authorization-server/").await;
    assert_eq!(server["token_endpoint"], format!("{}/oauth/token", browser.base));
    assert_eq!(server["client_id_metadata_document_supported"], false);
    let client = json!({"redirect_uris": ["com.example.app:/cb", "http://[::1]/cb"], "client_name": null});
    let client = browser.register(client).await;
    for back in ["com.example.app:/cb", "http://[::1]:49152/cb"] {
        browser.log_in(&world, &client, back).await;
    }
}

#[tokio::test]
async fn init_names_the_issuer_by_the_host_and_writes_it_down_for_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    for (name, flags, written) in
        [("alone", &[][..], ""), ("cluster", &["--listen-peers", "127.0.0.1:0"], "https://aesp.example:9000")]
    {
        let mut init = tokio::process::Command::new(aesp_tests::aesp_binary().unwrap());
        init.args(["init", "-o", "json", "--host", "aesp.example", "--listen-https", "127.0.0.1:9000"]);
        init.args(flags).arg("--data-dir").arg(folder.path().join(name));
        aesp_tests::command::json_of(init).await.unwrap();
        let file = Some(folder.path().join(name).join("aesp.toml"));
        let config =
            aesp_node_config::load(&aesp_node_config::Sources { file, ..Default::default() }).unwrap();
        assert_eq!((&*config.issuer(), &*config.tokens.issuer), ("https://aesp.example:9000", written));
    }
}

#[tokio::test]
async fn a_clients_document_is_fetched_from_allowed_hosts_only() {
    let tls = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let ca = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&ca, tls.cert.pem()).unwrap();
    let (port, asked) = documents(&tls).await;
    let (other_port, other_asked) = documents(&tls).await;
    let set = vec![
        format!("mcp.client_metadata_hosts=localhost:{port}"),
        format!("mcp.client_metadata_ca={}", ca.path().display()),
    ];
    let world = World::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
    let browser = Browser::new(&world.host);
    let server = browser.get("/.well-known/oauth-authorization-server").await;
    assert_eq!(server["client_id_metadata_document_supported"], true);
    let id = |path: &str| format!("https://localhost:{port}{path}");
    let back = "http://127.0.0.1:49152/cb";
    browser.log_in(&world, &id("/client.json"), back).await;
    let page = browser.authorize(&id("/client.json"), back).await.text().await.unwrap();
    assert!(page.contains(&format!("App (localhost:{port})")), "{page}");

    for (client_id, back, why) in [
        (id("/client.json"), "http://127.0.0.1/elsewhere", "did not register"),
        (id("/copy.json"), back, "another client_id"),
        (id("/moved"), back, "302"),
        (id("/long"), back, "more than 16384 bytes"),
        (format!("https://localhost:{other_port}/client.json"), back, "mcp.client_metadata_hosts"),
    ] {
        let page = browser.authorize(&client_id, back).await;
        assert_eq!(page.status(), 400);
        let page = page.text().await.unwrap();
        assert!(page.contains(why), "{page}");
    }
    assert_eq!(*asked.lock().unwrap(), ["/client.json", "/copy.json", "/moved", "/long"]);
    assert!(other_asked.lock().unwrap().is_empty());
    let refused = scrape(&world.host, r#"aesp_oauth_client_documents_total{outcome="refused"}"#);
    assert_eq!(refused.await.unwrap(), 1.0);
}
