//! The ways by which agents reach a Host, so that what must hold at each is tested at each.

use aesp_sdk::{
    Client, Error, ErrorCode,
    v1::{FunctionCall, InvokeRequest, ListToolsRequest},
};
use reqwest::Method;
use serde_json::{Value, json};

use crate::{Account, Answer, HOUR, Host, McpClient, Rest};

const SESSIONS: &str = "/v1/sessions/";

/// A way by which agents reach a Host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HttpsClient {
    /// `AgentService`, through the SDK.
    Grpc,
    /// The Model Context Protocol.
    Mcp,
    /// HTTP and JSON.
    Rest,
}

/// An agent at an endpoint, in a session of its own. Cheap to clone.
#[derive(Clone)]
pub struct Guest(At);

#[derive(Clone)]
enum At {
    Grpc(Client, String),
    Mcp(McpClient),
    /// With the id of the session.
    Rest(Rest, String),
}

/// The answer to a call.
#[derive(Clone, Debug, PartialEq)]
pub struct Made {
    /// What the tool returned.
    pub content: Value,
    /// The audit record of the answer.
    pub event: String,
    /// Whether an earlier attempt came to it.
    pub replayed: bool,
}

impl HttpsClient {
    /// Every endpoint.
    pub const ALL: [Self; 3] = [Self::Grpc, Self::Mcp, Self::Rest];

    /// Lets an agent in, which begins a session.
    ///
    /// # Errors
    /// When the Host has none for it.
    pub async fn enter(self, host: &Host, account: &Account) -> anyhow::Result<Guest> {
        Ok(Guest(match self {
            Self::Grpc => {
                let client = account.client(host)?;
                let session = client.session(HOUR).await?.id().to_owned();
                At::Grpc(client, session)
            }
            Self::Mcp => At::Mcp(McpClient::new(host, Some(&account.api_key), None)?.shake_hands().await?),
            Self::Rest => {
                let rest = Rest::login(host, account).await?;
                let session = rest.session().await?.trim_start_matches(SESSIONS).to_owned();
                At::Rest(rest, session)
            }
        }))
    }
}

impl Guest {
    /// Returns the id of the session.
    #[must_use]
    pub fn session(&self) -> &str {
        match &self.0 {
            At::Grpc(_, session) | At::Rest(_, session) => session,
            At::Mcp(client) => client.session().unwrap_or_default(),
        }
    }

    /// Puts the agent into another session, whosever it is.
    #[must_use]
    pub fn within(self, other: &str) -> Self {
        Self(match self.0 {
            At::Grpc(client, _) => At::Grpc(client, other.into()),
            At::Mcp(client) => At::Mcp(client.within(other)),
            At::Rest(rest, _) => At::Rest(rest, other.into()),
        })
    }

    /// Lists the names of the tools that the agent may call.
    ///
    /// # Errors
    /// The Host's refusal.
    pub async fn tools(&self) -> Result<Vec<String>, Error> {
        match &self.0 {
            At::Grpc(client, session) => {
                let request = ListToolsRequest { session_id: session.clone(), ..Default::default() };
                let listed = client.agent().list_tools(request).await;
                let listed = listed.map_err(|status| Error::from_status(&status))?.into_inner();
                Ok(listed.tools.into_iter().map(|tool| tool.name).collect())
            }
            At::Mcp(client) => {
                let listed = said(client.ask("tools/list", json!({})).await)?;
                Ok(names(&listed))
            }
            At::Rest(rest, session) => {
                let request = rest.request(Method::GET, &format!("{SESSIONS}{session}/tools"));
                Ok(names(&answered(request).await?))
            }
        }
    }

    /// Calls a tool. `key` names the call: asked again under the same, it is not made again.
    ///
    /// # Errors
    /// The Host's refusal, or the tool's failure as `TOOL_FAILED`.
    pub async fn call(&self, tool: &str, args: &Value, key: &str) -> Result<Made, Error> {
        match &self.0 {
            At::Grpc(client, session) => {
                let args_json = args.to_string().into_bytes().into();
                let call = FunctionCall { name: tool.into(), args_json, ..FunctionCall::default() };
                let request = InvokeRequest {
                    session_id: session.clone(),
                    invocation_id: key.into(),
                    call: Some(call),
                    ..InvokeRequest::default()
                };
                let answer = client.agent().invoke(request).await;
                let answer = answer.map_err(|status| Error::from_status(&status))?.into_inner();
                let result = answer.result.unwrap_or_default();
                if let Some(failure) = result.error {
                    return Err(Error::new(ErrorCode::ToolFailed, failure.message));
                }
                let content = serde_json::from_slice(&result.content_json).map_err(Error::internal)?;
                Ok(Made { content, event: answer.event_id, replayed: answer.replayed })
            }
            At::Mcp(client) => {
                let meta = json!({ "aesp/idempotencyKey": key });
                let params = json!({ "name": tool, "arguments": args, "_meta": meta });
                let result = said(client.ask("tools/call", params).await)?;
                if result["isError"] == true {
                    return Err(refusal(&result["_meta"]["aesp/error"], &result["content"][0]["text"]));
                }
                Ok(Made {
                    content: result["structuredContent"].clone(),
                    event: result["_meta"]["aesp/eventId"].as_str().unwrap_or_default().into(),
                    replayed: result["_meta"]["aesp/replayed"] == true,
                })
            }
            At::Rest(rest, session) => {
                let path = format!("{SESSIONS}{session}/tools/{tool}:call");
                let request = rest.request(Method::POST, &path).header("idempotency-key", key);
                let answer = answered(request.json(&json!({ "args": args }))).await?;
                let result = &answer["result"];
                if let Some(failure) = result["error"]["message"].as_str() {
                    return Err(Error::new(ErrorCode::ToolFailed, failure));
                }
                Ok(Made {
                    content: result["content"].clone(),
                    event: answer["event_id"].as_str().unwrap_or_default().into(),
                    replayed: answer["replayed"] == true,
                })
            }
        }
    }
}

fn names(listed: &Value) -> Vec<String> {
    let tools = listed["tools"].as_array().map(Vec::as_slice).unwrap_or_default();
    tools.iter().filter_map(|tool| tool["name"].as_str()).map(str::to_owned).collect()
}

/// Returns the body of an answer over HTTP.
async fn answered(request: reqwest::RequestBuilder) -> Result<Value, Error> {
    let unreachable = |error: anyhow::Error| Error::new(ErrorCode::TransportError, format!("{error:#}"));
    let response = request.send().await.map_err(|error| unreachable(error.into()))?;
    let Answer { status, body, .. } = Answer::read(response).await.map_err(unreachable)?;
    if status.is_success() { Ok(body) } else { Err(refusal(&body, &body["detail"])) }
}

/// Returns the result of a JSON-RPC answer.
fn said(answer: anyhow::Result<Value>) -> Result<Value, Error> {
    let answer = answer.map_err(|error| Error::new(ErrorCode::TransportError, format!("{error:#}")))?;
    match (answer.get("error"), answer.get("result")) {
        (Some(error), _) => Err(refusal(&error["data"], &error["message"])),
        (None, Some(result)) => Ok(result.clone()),
        // A demand to log in, or to step up, is HTTP's: a problem, and no message of JSON-RPC.
        (None, None) => Err(refusal(&answer, &answer["detail"])),
    }
}

/// Returns the Host's refusal as the SDK has it.
fn refusal(details: &Value, message: &Value) -> Error {
    let code =
        details["code"].as_str().and_then(ErrorCode::from_str_name).unwrap_or(ErrorCode::InternalError);
    let error = Error::new(code, message.as_str().unwrap_or_default());
    match details["next"].as_str() {
        Some(next) => error.remedy(next),
        None => error,
    }
}
