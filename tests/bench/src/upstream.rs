//! A stub of an MCP server over HTTP that costs next to nothing. Its one tool, `echo`, is read-only.

use std::convert::Infallible;

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::{Method, Request, Response, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use serde_json::{json, value::RawValue};
use tokio::{net::TcpListener, task::JoinSet};

use crate::client::REVISION;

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
    _serving: JoinSet<std::io::Result<Infallible>>,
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
}

async fn serve(listener: TcpListener) -> std::io::Result<Infallible> {
    let mut connections = JoinSet::new();
    loop {
        let (stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        connections.spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service_fn(answer)));
    }
}

async fn answer(request: Request<Incoming>) -> anyhow::Result<Response<Full<Bytes>>> {
    let empty = |status: u16| Ok(Response::builder().status(status).body(Full::default())?);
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
        ("tools/list", _) => result(json!({ "tools": [{
            "name": "echo",
            "description": "Returns the message.",
            "inputSchema": { "type": "object", "properties": { "message": { "type": "string" } } },
            "annotations": { "readOnlyHint": true },
        }] })),
        _ => format!(r#"{{"jsonrpc":"2.0","id":{id},"error":{{"code":-32601,"message":"no such method"}}}}"#),
    };
    Ok(Response::builder().header("content-type", "application/json").body(body.into())?)
}
