//! Makes a call on any path, as an ordinary client does: it sends no idempotency key unless it must.

use std::fmt;

use aesp_sdk::{
    CallBuilder, Credentials, Retry, Session, StreamPart,
    v1::{CreateSessionRequest, DestroySessionRequest},
};
use aesp_tests::{Account, HOUR, Host, McpClient, Rest, Trio, soon};
use anyhow::{Context, bail};
use reqwest::{Method, Response};
use serde_json::{Value, json};

use super::{
    answer::Answer,
    column::{Column, Endpoint, Node, Target},
    server::note_uri,
};

/// The toolset that has all contracts of a run.
pub(super) const TOOLSET: &str = "team";
/// The same in search mode.
pub(super) const SEARCHED: &str = "finder";

/// Returns the name that a tool or prompt has in [`TOOLSET`] and [`SEARCHED`].
pub(super) fn short_name(contract: &str) -> String {
    format!("my_{contract}")
}

/// A call, which can be sent more than once.
#[derive(Debug)]
pub(super) struct Call {
    pub(super) kind: Target,
    pub(super) name: &'static str,
    pub(super) customer: String,
    pub(super) text: String,
    /// A destination. A resource takes none.
    pub(super) to: Option<String>,
    /// Its number in the cell, for the JSON-RPC id and gRPC's invocation id.
    pub(super) number: u32,
    /// Whether it is sent again after its approval. Over REST, only an `Idempotency-Key` makes that the same call.
    pub(super) is_repeated: bool,
}

impl Call {
    /// Returns what the client names: a resource's URI, or else the contract.
    fn address(&self) -> String {
        if self.kind == Target::Resource {
            note_uri(&self.customer, &self.text)
        } else {
            self.name.to_owned()
        }
    }

    fn arguments(&self) -> Value {
        if self.kind == Target::Resource {
            return json!({});
        }
        let mut arguments = json!({ "customer": self.customer, "text": self.text });
        if let Some(to) = &self.to {
            arguments["to"] = to.as_str().into();
        }
        arguments
    }
}

impl fmt::Display for Call {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "call {} ({} {:?})", self.number, self.name, self.text)
    }
}

/// A client in a session that the cluster's first node owns.
pub(super) struct Client {
    pub(super) session_id: String,
    /// The account at the owner node.
    owner: aesp_sdk::Client,
    connection: Connection,
}

enum Connection {
    Mcp(McpClient),
    Toolset(McpClient),
    Search(McpClient),
    Rest(Rest),
    Grpc(Box<Session>),
}

impl Client {
    pub(super) async fn connect(cluster: &Trio, account: &Account, column: Column) -> anyhow::Result<Self> {
        // A node places a new session on itself.
        let owner_node = &cluster.nodes[0];
        let node = match column.node {
            Node::Owner => owner_node,
            Node::Other => &cluster.nodes[1],
        };
        let owner = sdk_client(owner_node, account)?;
        let mcp = |node| McpClient::new(node, Some(&account.api_key), None);
        let toolset = |node, name: &str| {
            let client: McpClient = mcp(node)?;
            let url = format!("{}/{name}", client.url());
            anyhow::Ok(client.at(url))
        };
        let session_id = match column.endpoint {
            Endpoint::McpSession => {
                mcp(owner_node)?.shake_hands().await?.session().context("there is no session")?.to_owned()
            }
            Endpoint::McpToolset => {
                let client = toolset(owner_node, TOOLSET)?.shake_hands().await?;
                client.session().context("there is no session")?.to_owned()
            }
            Endpoint::McpStateless | Endpoint::McpSearch => {
                let default = CreateSessionRequest { standing: true, ..CreateSessionRequest::default() };
                owner.agent().create_session(default).await?.into_inner().session_id
            }
            Endpoint::Rest | Endpoint::Grpc => owner.session(HOUR).await?.id().to_owned(),
        };
        let connection = match column.endpoint {
            Endpoint::McpSession => Connection::Mcp(mcp(node)?.within(&session_id)),
            Endpoint::McpStateless => Connection::Mcp(mcp(node)?),
            Endpoint::McpToolset => Connection::Toolset(toolset(node, TOOLSET)?.within(&session_id)),
            Endpoint::McpSearch => Connection::Search(toolset(node, SEARCHED)?),
            Endpoint::Rest => Connection::Rest(Rest::login(node, account).await?),
            Endpoint::Grpc => Connection::Grpc(sdk_client(node, account)?.resume(&session_id).await?.into()),
        };
        Ok(Self { session_id, owner, connection })
    }

    pub(super) async fn end_session(&self) -> anyhow::Result<()> {
        let request = DestroySessionRequest { session_id: self.session_id.clone(), force: true };
        self.owner.agent().destroy_session(request).await?;
        Ok(())
    }

    /// Returns the answer, also if it is a refusal.
    pub(super) async fn send(&self, call: &Call) -> anyhow::Result<Answer> {
        let answer = Box::pin(async {
            match &self.connection {
                Connection::Mcp(client) => over_mcp(client, call.name, call).await,
                Connection::Toolset(client) => over_mcp(client, &short_name(call.name), call).await,
                Connection::Search(client) => through_wrapper(client, call).await,
                Connection::Rest(client) => over_rest(client, &self.session_id, call).await,
                Connection::Grpc(session) => over_grpc(session, call).await,
            }
        });
        soon("the call is answered", answer).await?.with_context(|| call.to_string())
    }
}

/// Returns a client that doesn't hide a refusal by repeating the request.
fn sdk_client(node: &Host, account: &Account) -> anyhow::Result<aesp_sdk::Client> {
    let credentials = Credentials::ApiKey(account.api_key.as_str().into());
    let builder = aesp_sdk::Client::builder(node.tls(None)?).endpoint(node.endpoint());
    Ok(builder.credentials(credentials).retry(Retry::NEVER).build()?)
}

async fn over_mcp(client: &McpClient, name: &str, call: &Call) -> anyhow::Result<Answer> {
    let mut params = json!({ "name": name, "arguments": call.arguments() });
    let method = match call.kind {
        Target::ReadOnlyTool | Target::UnannotatedTool | Target::RestOperation => "tools/call",
        Target::StreamingTool => {
            params["_meta"] = json!({ "progressToken": call.number });
            "tools/call"
        }
        Target::Resource => {
            params = json!({ "uri": call.address() });
            "resources/read"
        }
        Target::Prompt => "prompts/get",
    };
    Answer::from_mcp(messages(client.send(call.number.into(), method, params).await?).await?)
}

async fn through_wrapper(client: &McpClient, call: &Call) -> anyhow::Result<Answer> {
    let wrapper = if call.kind == Target::ReadOnlyTool { "call_read_only_tool" } else { "call_tool" };
    let mut arguments = call.arguments();
    // Models also write them as a string.
    if call.number % 2 == 1 {
        arguments = Value::String(arguments.to_string());
    }
    let inner = json!({ "name": short_name(call.name), "arguments": arguments });
    let mut params = json!({ "name": wrapper, "arguments": inner });
    if call.kind == Target::StreamingTool {
        params["_meta"] = json!({ "progressToken": call.number });
    }
    Answer::from_mcp(messages(client.send(call.number.into(), "tools/call", params).await?).await?)
}

async fn over_rest(client: &Rest, session_id: &str, call: &Call) -> anyhow::Result<Answer> {
    let address = call.address().replace(':', "%3A").replace('/', "%2F");
    let verb = if call.kind == Target::StreamingTool { "stream" } else { "call" };
    let path = format!("/v1/sessions/{session_id}/tools/{address}:{verb}");
    let mut request = client.request(Method::POST, &path);
    if call.is_repeated {
        request = request.header("idempotency-key", format!("call-{}", call.number));
    }
    Answer::from_rest(messages(request.json(&json!({ "args": call.arguments() })).send().await?).await?)
}

async fn over_grpc(session: &Session, call: &Call) -> anyhow::Result<Answer> {
    let request =
        session.call(call.address(), call.arguments()).with_invocation_id(format!("call-{}", call.number));
    if call.kind == Target::StreamingTool {
        return read_stream(request).await;
    }
    Ok(Answer::from_grpc(Vec::new(), request.send().await))
}

async fn read_stream(request: CallBuilder) -> anyhow::Result<Answer> {
    let mut parts = Vec::new();
    let mut stream = match request.stream().await {
        Ok(stream) => stream,
        Err(error) => return Ok(Answer::from_grpc(parts, Err(error))),
    };
    loop {
        match stream.next().await {
            Ok(Some(StreamPart::Chunk(part))) => parts.push(part),
            Ok(Some(StreamPart::End(result))) => return Ok(Answer::from_grpc(parts, Ok(result))),
            Err(error) => return Ok(Answer::from_grpc(parts, Err(error))),
            Ok(None) => bail!("the stream ended without a result"),
        }
    }
}

/// Returns a JSON body, or the data of each server-sent event.
async fn messages(response: Response) -> anyhow::Result<Vec<Value>> {
    let content_type = response.headers().get("content-type");
    let is_stream = content_type.is_some_and(|value| value.as_bytes().starts_with(b"text/event-stream"));
    let body = response.text().await?;
    let documents = if is_stream {
        body.lines().filter_map(|line| line.strip_prefix("data:")).map(str::trim).collect()
    } else {
        vec![body.as_str()]
    };
    let documents = documents.into_iter().filter(|document| !document.is_empty());
    documents.map(|document| serde_json::from_str(document).with_context(|| body.clone())).collect()
}
