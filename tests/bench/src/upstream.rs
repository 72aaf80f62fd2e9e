//! A stub of an MCP server over HTTP that costs next to nothing. Both of its tools echo.

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::{Method, Request, Response, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json, value::RawValue};
use tokio::{net::TcpListener, task::JoinSet};

use crate::{client::REVISION, provider};

/// The server's tools.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Tool {
    /// It says that it only reads.
    ReadOnly,
    /// It has no annotations, so the Host records an intent.
    Unannotated,
}

impl Tool {
    /// Returns its name at the server.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::ReadOnly => "echo",
            Self::Unannotated => "post",
        }
    }
}

#[derive(Deserialize)]
struct Message<'a> {
    #[serde(borrow)]
    id: Option<&'a RawValue>,
    method: &'a str,
    #[serde(borrow, default)]
    params: Params<'a>,
}

#[derive(Default, Deserialize)]
struct Params<'a> {
    #[serde(borrow)]
    arguments: Option<Arguments<'a>>,
}

#[derive(Deserialize)]
struct Arguments<'a> {
    #[serde(borrow)]
    message: &'a RawValue,
}

/// The server, on loopback. It serves until it is dropped.
pub struct Upstream {
    url: String,
    _serving: JoinSet<std::io::Result<!>>,
}

impl Upstream {
    /// Starts it.
    ///
    /// # Errors
    /// When it can't listen.
    pub async fn start() -> std::io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}/mcp", listener.local_addr()?);
        let mut serving = JoinSet::new();
        serving.spawn(serve(listener));
        Ok(Self { url, _serving: serving })
    }

    /// Returns its MCP endpoint.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns its MCP endpoint that wants an access token.
    #[must_use]
    pub fn protected_url(&self) -> String {
        self.url.replace("/mcp", provider::PROTECTED)
    }
}

async fn serve(listener: TcpListener) -> std::io::Result<!> {
    let mut connections = JoinSet::new();
    loop {
        let (stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        connections.spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service_fn(answer)));
    }
}

async fn answer(request: Request<Incoming>) -> anyhow::Result<Response<Full<Bytes>>> {
    let is_authorized =
        request.headers().get("authorization").is_some_and(|value| value == provider::AUTHORIZATION);
    match request.uri().path() {
        "/mcp" => answer_mcp(request).await,
        provider::PROTECTED if is_authorized => answer_mcp(request).await,
        path => {
            let origin = format!("http://{}", request.headers()["host"].to_str()?);
            if path == provider::PROTECTED {
                let refusal = Response::builder().status(401);
                let refusal = refusal.header("www-authenticate", provider::challenge(&origin));
                return Ok(refusal.body(Full::default())?);
            }
            provider::answer(&origin, path).map_or_else(|| empty(404), |body| json_response(body.to_string()))
        }
    }
}

fn empty(status: u16) -> anyhow::Result<Response<Full<Bytes>>> {
    Ok(Response::builder().status(status).body(Full::default())?)
}

fn json_response(body: String) -> anyhow::Result<Response<Full<Bytes>>> {
    Ok(Response::builder().header("content-type", "application/json").body(body.into())?)
}

async fn answer_mcp(request: Request<Incoming>) -> anyhow::Result<Response<Full<Bytes>>> {
    if request.method() != Method::POST {
        return empty(405);
    }
    let body = request.into_body().collect().await?.to_bytes();
    let message: Message<'_> = serde_json::from_slice(&body)?;
    let Some(id) = message.id else { return empty(202) };
    let result = |result| format!(r#"{{"jsonrpc":"2.0","id":{id},"result":{result}}}"#);
    let body = match (message.method, message.params.arguments) {
        ("tools/call", Some(Arguments { message })) => {
            format!(
                r#"{{"jsonrpc":"2.0","id":{id},"result":{{"content":[{{"type":"text","text":{message}}}]}}}}"#
            )
        }
        ("initialize", _) => result(json!({
            "protocolVersion": REVISION,
            "capabilities": { "tools": {} },
            "serverInfo": { "name": "echo", "version": "1" },
        })),
        ("tools/list", _) => result(tools()),
        _ => format!(r#"{{"jsonrpc":"2.0","id":{id},"error":{{"code":-32601,"message":"no such method"}}}}"#),
    };
    json_response(body)
}

fn tools() -> Value {
    let schema = json!({ "type": "object", "properties": { "message": { "type": "string" } } });
    let read_only = json!({
        "name": Tool::ReadOnly.name(),
        "description": "Returns the message.",
        "inputSchema": schema,
        "annotations": { "readOnlyHint": true },
    });
    let unannotated = json!({ "name": Tool::Unannotated.name(), "description": "Posts the message.", "inputSchema": schema });
    json!({ "tools": [read_only, unannotated] })
}
