//! MCP clients that cost little: each has its own HTTP/1.1 connection and session.

use std::{
    path::Path,
    sync::{Arc, Mutex, PoisonError},
};

use aesp_tests::load::Call;
use anyhow::{Context, ensure};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::{
    HeaderMap, Method, Request, Uri,
    client::conn::http1::{SendRequest, handshake},
};
use hyper_util::rt::TokioIo;
use rustls::{
    ClientConfig, RootCertStore,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, pem::PemObject},
};
use serde_json::json;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

pub(crate) const REVISION: &str = "2025-11-25";
/// What messages are made of, and answers must contain. It has a full stop and digits, so that no scan skips it.
const WORDS: &str = "Step 12 of 40 went well. ";

/// A gateway's MCP endpoint, and a tool there that echoes.
#[derive(Clone)]
pub struct Target {
    /// The endpoint's port on loopback.
    pub port: u16,
    /// The endpoint's path.
    pub path: String,
    /// The tool's name there.
    pub tool: String,
    /// The clients take these bearer tokens in turn.
    pub tokens: Vec<String>,
    /// What trusts the endpoint's certificate.
    pub tls: TlsConnector,
}

pub(crate) fn trusting(ca: &Path) -> anyhow::Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(ca)?)?;
    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Arc::new(config).into())
}

struct Client {
    sender: SendRequest<Full<Bytes>>,
    uri: Uri,
    headers: HeaderMap,
    requests: u64,
}

impl Target {
    /// Connects so many clients. Each call is made by an idle one, with a message of `bytes`.
    ///
    /// # Errors
    /// When a client can't open its session.
    pub async fn clients(&self, count: usize, bytes: usize) -> anyhow::Result<Call> {
        let mut idle = Vec::new();
        for token in self.tokens.iter().cycle().take(count) {
            idle.push(self.connect(token).await?);
        }
        let params =
            json!({ "name": self.tool, "arguments": { "message": WORDS.repeat(bytes / WORDS.len()) } });
        let shared = Arc::new((Mutex::new(idle), params.to_string()));
        Ok(Arc::new(move || {
            let shared = Arc::clone(&shared);
            Box::pin(async move {
                let idle = || shared.0.lock().unwrap_or_else(PoisonError::into_inner);
                let mut client = idle().pop().context("more calls than clients")?;
                let answer = client.ask("tools/call", &shared.1).await?;
                idle().push(client);
                let answer = str::from_utf8(&answer)?;
                ensure!(answer.len() > bytes && answer.contains(WORDS), "no echo: {answer:.500}");
                Ok(())
            })
        }))
    }

    #[expect(clippy::disallowed_methods, reason = "the task ends with the connection")]
    async fn connect(&self, token: &str) -> anyhow::Result<Client> {
        let stream = TcpStream::connect(("127.0.0.1", self.port)).await?;
        stream.set_nodelay(true)?;
        let stream = self.tls.connect("localhost".try_into()?, stream).await?;
        let (sender, connection) = handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        let mut headers = HeaderMap::new();
        headers.insert("host", format!("localhost:{}", self.port).try_into()?);
        headers.insert("authorization", format!("Bearer {token}").try_into()?);
        headers.insert("accept", "application/json, text/event-stream".try_into()?);
        headers.insert("content-type", "application/json".try_into()?);
        headers.insert("user-agent", "aesp-bench/1".try_into()?);
        let mut client = Client { sender, uri: self.path.parse()?, headers, requests: 0 };
        let info = json!({ "name": "bench", "version": "1" });
        let hello = json!({ "protocolVersion": REVISION, "capabilities": {}, "clientInfo": info });
        client.ask("initialize", &hello.to_string()).await?;
        client.headers.insert("mcp-protocol-version", REVISION.try_into()?);
        client.post(r#"{"jsonrpc":"2.0","method":"notifications/initialized"}"#.to_owned()).await?;
        Ok(client)
    }
}

impl Client {
    async fn ask(&mut self, method: &str, params: &str) -> anyhow::Result<Bytes> {
        self.requests += 1;
        let id = self.requests;
        self.post(format!(r#"{{"jsonrpc":"2.0","id":{id},"method":"{method}","params":{params}}}"#)).await
    }

    async fn post(&mut self, body: String) -> anyhow::Result<Bytes> {
        let mut request = Request::builder().method(Method::POST).uri(self.uri.clone()).body(body.into())?;
        request.headers_mut().clone_from(&self.headers);
        self.sender.ready().await?;
        let (head, body) = self.sender.send_request(request).await?.into_parts();
        if let Some(session) = head.headers.get("mcp-session-id") {
            self.headers.insert("mcp-session-id", session.clone());
        }
        let body = body.collect().await?.to_bytes();
        ensure!(head.status.is_success(), "{}: {}", head.status, String::from_utf8_lossy(&body));
        Ok(body)
    }
}
