//! How a node and the bridge reach outside services: proxies, the system's authorities, and TLS 1.2.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    fs,
    sync::{Arc, Mutex},
};

use aesp_tests::{World, command::json_of};
use rustls::{ServerConfig, pki_types::PrivateKeyDer, version::TLS12};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::TlsAcceptor;

use crate::support::{aesp_for, fails};

const ISSUER: &str = "https://idp.invalid";

/// A stub of a proxy. At the end of each tunnel it is an OpenID provider that speaks only TLS 1.2.
struct Proxy {
    port: u16,
    certificate: String,
    /// The heads of the requests to it, in lower case.
    asked: Arc<Mutex<Vec<String>>>,
}

async fn head(stream: impl AsyncRead + Unpin) -> anyhow::Result<String> {
    let mut lines = BufReader::new(stream).lines();
    let mut head = String::new();
    while let Some(line) = lines.next_line().await?.filter(|line| !line.is_empty()) {
        head += &format!("{}\n", line.to_lowercase());
    }
    Ok(head)
}

async fn tunnel(
    mut stream: TcpStream,
    tls: TlsAcceptor,
    asked: Arc<Mutex<Vec<String>>>,
) -> anyhow::Result<()> {
    let request = head(&mut stream).await?;
    asked.lock().unwrap().push(request);
    stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
    let mut stream = tls.accept(stream).await?;
    head(&mut stream).await?;
    // Its metadata and its keys in one.
    let key = json!({ "kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo" });
    let body = json!({ "issuer": ISSUER, "jwks_uri": format!("{ISSUER}/keys"), "keys": [key] }).to_string();
    let answer =
        format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(answer.as_bytes()).await?;
    Ok(stream.shutdown().await?)
}

impl Proxy {
    async fn start() -> Self {
        let own = rcgen::generate_simple_self_signed(["idp.invalid".to_owned()]).unwrap();
        let key = PrivateKeyDer::try_from(own.signing_key.serialize_der()).unwrap();
        let config =
            ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
        let config = config.with_protocol_versions(&[&TLS12]).unwrap().with_no_client_auth();
        let tls =
            TlsAcceptor::from(Arc::new(config.with_single_cert(vec![own.cert.der().clone()], key).unwrap()));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = Self {
            port: listener.local_addr().unwrap().port(),
            certificate: own.cert.pem(),
            asked: Arc::default(),
        };
        let asked = Arc::clone(&proxy.asked);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(tunnel(stream, tls.clone(), Arc::clone(&asked)));
            }
        });
        proxy
    }

    fn address(&self) -> String {
        format!("http://ann:p%40ss@127.0.0.1:{}", self.port)
    }
}

#[tokio::test]
async fn a_node_goes_through_its_proxy_and_speaks_version_1_2_only_where_that_is_allowed() {
    let mut world = World::new().await.unwrap();
    let proxy = Proxy::start().await;
    let roots = world.host.folder().join("roots.pem");
    fs::write(&roots, &proxy.certificate).unwrap();
    world.host.set_variable("SSL_CERT_FILE", roots.display().to_string());
    world.host.set_variable("NO_PROXY", "corp.example");
    for name in ["HTTPS_PROXY", "HTTP_PROXY"] {
        world.host.set_variable(name, proxy.address());
    }
    world.host.process().kill().await.unwrap();
    world.host.restart().await.unwrap();
    let tested = async |name: &str, issuer: &str, more: &[&str]| {
        let add = ["identity", "provider", "add", name, "--issuer", issuer, "--client-id", "app"];
        let add = async || json_of(aesp_for(&world, &[&add, more].concat())).await;
        aesp_tests::until("the provider is added", add).await.unwrap();
        aesp_for(&world, &["identity", "provider", "test", name])
    };
    let nobody = aesp_tests::reserve_port().unwrap();
    for (name, issuer) in
        [("plain", format!("http://localhost:{nobody}")), ("near", format!("https://127.0.0.1:{nobody}"))]
    {
        fails(tested(name, &issuer, &[]).await).await;
    }
    assert!(proxy.asked.lock().unwrap().is_empty(), "this machine is never reached through a proxy");

    let said = fails(tested("far", ISSUER, &[]).await).await;
    assert!(said.contains("allow that with tls12") && !said.contains("p%40ss"), "{said}");
    assert_eq!(json_of(tested("far", ISSUER, &["--tls12"]).await).await.unwrap()["keys"], 1);
    let asked = proxy.asked.lock().unwrap()[0].clone();
    assert!(
        asked.starts_with("connect idp.invalid:443 ") && asked.contains("proxy-authorization: basic"),
        "{asked}"
    );
}

#[tokio::test]
async fn the_bridge_sends_nothing_for_this_machine_through_a_proxy() {
    let world = World::new().await.unwrap();
    let proxy = Proxy::start().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://localhost:{}/mcp", listener.local_addr().unwrap().port());
    let server = axum::Router::new().fallback(async || axum::http::StatusCode::UNAUTHORIZED);
    tokio::spawn(async move { axum::serve(listener, server).await });
    let mut import =
        aesp_for(&world, &["import", "mcp", "--url", &url, "--header", "Authorization: Bearer secret"]);
    import
        .env("HTTP_PROXY", proxy.address())
        .env("ALL_PROXY", proxy.address())
        .env_remove("NO_PROXY")
        .env_remove("no_proxy");
    let said = fails(import).await;
    assert!(said.contains("HTTP 401") && proxy.asked.lock().unwrap().is_empty(), "{said}");
}
