//! Where a remote server may be. All servers here are the test's own, on loopback.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use aesp_bridge::{Destinations, McpEndpoint, list_tools_json};
use rustls::{ServerConfig, crypto::aws_lc_rs, version::TLS12};
use rustls_pki_types::PrivateKeyDer;
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

/// What a server answers that has been reached.
const REACHED: &str = "401 Unauthorized\r\ncontent-length: 0\r\n\r\n";

struct Web {
    port: u16,
    connections: Arc<AtomicUsize>,
}

impl Web {
    /// Starts a server with one answer to GET and one to other requests.
    async fn start(tls: Option<TlsAcceptor>, to_get: &str, to_others: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("is free");
        let web = Self { port: listener.local_addr().expect("listens").port(), connections: Arc::default() };
        let connections = Arc::clone(&web.connections);
        let answers = [to_get.to_owned(), to_others.to_owned()];
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                connections.fetch_add(1, Ordering::SeqCst);
                let answers = answers.clone();
                let tls = tls.clone();
                tokio::spawn(async move {
                    match tls {
                        Some(tls) => answer(tls.accept(stream).await?, answers).await,
                        None => answer(stream, answers).await,
                    }
                });
            }
        });
        web
    }

    fn connections(&self) -> usize {
        self.connections.load(Ordering::SeqCst)
    }
}

async fn answer(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    [to_get, to_others]: [String; 2],
) -> std::io::Result<()> {
    let mut stream = BufReader::new(stream);
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let answer = if line.starts_with("GET") { to_get } else { to_others };
    stream
        .write_all(format!("HTTP/1.1 {}", answer.replacen("\r\n", "\r\nconnection: close\r\n", 1)).as_bytes())
        .await?;
    stream.shutdown().await?;
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop)
}

fn loopback() -> Destinations {
    let mut destinations = Destinations::default();
    destinations.private_networks.push("127.0.0.1".parse().expect("is an address"));
    destinations
}

async fn failure(endpoint: McpEndpoint) -> String {
    let error = Box::pin(list_tools_json(&endpoint.into())).await.expect_err("is no MCP server");
    aesp_proto::Error::from(error).message().to_owned()
}

#[tokio::test]
async fn a_name_is_checked_by_its_resolved_address() {
    let web = Web::start(None, REACHED, REACHED).await;
    let url = format!("http://localhost:{}/mcp", web.port);
    let refusal = failure(McpEndpoint::within(&url, &Destinations::default()).unwrap()).await;
    assert!(
        refusal.contains("is not a public address; start the bridge with --private-network"),
        "{refusal}"
    );
    assert_eq!(web.connections(), 0);
    assert!(failure(McpEndpoint::within(&url, &loopback()).unwrap()).await.contains("HTTP 401"));
    assert!(failure(McpEndpoint::new(&url).unwrap()).await.contains("HTTP 401"));
}

#[tokio::test]
async fn a_server_does_not_send_the_bridge_elsewhere() {
    let other = Web::start(None, REACHED, REACHED).await;
    let elsewhere = format!("http://127.0.0.1:{}/mcp", other.port);
    let redirect = format!("307 Moved\r\nlocation: {elsewhere}\r\ncontent-length: 0\r\n\r\n");
    let announcement =
        format!("200 OK\r\ncontent-type: text/event-stream\r\n\r\nevent: endpoint\ndata: {elsewhere}\n\n");
    let redirecting = Web::start(None, &redirect, &redirect).await;
    let announcing = Web::start(None, &announcement, "405 No\r\ncontent-length: 0\r\n\r\n").await;
    for (web, cause) in [(redirecting, "HTTP 307"), (announcing, "another host")] {
        let url = format!("http://127.0.0.1:{}/mcp", web.port);
        let failure = failure(McpEndpoint::within(&url, &loopback()).unwrap()).await;
        assert!(failure.contains(cause), "{failure}");
    }
    assert_eq!(other.connections(), 0);
}

#[tokio::test]
async fn tls_12_needs_the_setting_that_its_refusal_names() {
    let issued = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = PrivateKeyDer::try_from(issued.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_protocol_versions(&[&TLS12])
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![issued.cert.der().clone()], key)
        .unwrap();
    let web = Web::start(Some(TlsAcceptor::from(Arc::new(config))), REACHED, REACHED).await;
    let host = format!("localhost:{}", web.port);
    let url = format!("https://{host}/mcp");
    let ca = issued.cert.pem();

    let mut destinations = loopback();
    let refusal = failure(McpEndpoint::within(&url, &destinations).unwrap().with_ca_pem(&ca)).await;
    assert!(refusal.ends_with(&format!("--tls12-host {host}")), "{refusal}");
    destinations.tls12_hosts.push(host.parse().unwrap());
    assert!(
        failure(McpEndpoint::within(&url, &destinations).unwrap().with_ca_pem(&ca))
            .await
            .contains("HTTP 401")
    );

    let own = McpEndpoint::new(&url).unwrap().with_ca_pem(&ca);
    assert!(failure(own.clone()).await.contains("set tls12 to true"));
    assert!(failure(own.with_tls12()).await.contains("HTTP 401"));
}
