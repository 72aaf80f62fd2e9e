//! What the Host calls, passed on to the server behind it. When a call's future is dropped, the server hears that it was cancelled.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_mcp::Feature;
use aesp_sdk::{CallContext, Chunks, Tool, ToolFailure};
use futures::FutureExt as _;
use rmcp::{
    model::{
        ArgumentInfo, CallToolRequestParams, CallToolResponse, CompleteRequestParams, CompletionContext,
        GetPromptRequestParams, GetPromptResponse, InputRequiredResult, ReadResourceRequestParams,
        ReadResourceResponse, Reference, ServerNotification, SubscribeRequestParams, SubscriptionFilter,
    },
    service::ServiceError,
};
use serde_json::{Map, Value, json};
use tokio::{sync::broadcast::error::RecvError, time::timeout};

use crate::{bridge::Line, convert, selection::Offered, server::End};

/// How long a call waits for a server that is being started again.
const RESTART_WAIT: Duration = Duration::from_secs(5);

pub(crate) type Outcome = Result<Value, ToolFailure>;

/// The way to a server, for the one thing that was offered under this fingerprint.
struct Pinned {
    line: Line,
    fingerprint: String,
}

/// Makes the tool that passes calls on to the server.
pub(crate) fn tool(name: &str, behind: &Offered, line: Line) -> Tool {
    let line = Arc::new(Pinned { line, fingerprint: behind.fingerprint.clone() });
    let (original, completes) = (behind.original.clone(), behind.completes.clone());
    let tool = match behind.feature {
        Feature::Tool => {
            Tool::new(name, move |context, args| call(context, original.clone(), args, line.clone()))
        }
        Feature::Prompt => {
            Tool::new(name, move |context, args| prompt(context, original.clone(), args, line.clone()))
        }
        Feature::Resource => Tool::streaming(name, move |context: CallContext, args, chunks| {
            let line = line.clone();
            async move {
                let uri = text(&args, "uri");
                let server = server(&context, &line).await?;
                if context.streaming {
                    follow(server, uri, chunks).await
                } else {
                    read(&context, server, uri).await
                }
            }
        }),
        Feature::Completion => {
            Tool::new(name, move |context, args| complete(context, completes.clone(), args, line.clone()))
        }
    };
    tool.from_source(&behind.fingerprint)
}

/// Returns our end of the line to the server: the caller's own, if there is one for it.
async fn server(context: &CallContext, pinned: &Pinned) -> Result<End, ToolFailure> {
    let Pinned { line, fingerprint } = pinned;
    if let (Some(personal), Some(credential)) = (&line.personal, &context.credential) {
        return personal.end(context, credential, fingerprint).await;
    }
    let unavailable = || {
        ToolFailure::of_type(
            ToolFailure::UNAVAILABLE,
            "the MCP server is being started again; the tool did not run",
        )
    };
    let mut shared = line.shared.clone();
    let up = timeout(RESTART_WAIT, shared.wait_for(Option::is_some)).await;
    up.ok().and_then(Result::ok).and_then(|end| end.clone()).ok_or_else(unavailable)
}

fn text(args: &Value, name: &str) -> String {
    args[name].as_str().unwrap_or_default().to_owned()
}

fn object(args: Value) -> Result<Map<String, Value>, ToolFailure> {
    let Value::Object(args) = args else {
        let message = "the arguments of a tool are a JSON object";
        return Err(ToolFailure::of_type(ToolFailure::SCHEMA_VIOLATION, message));
    };
    Ok(args)
}

async fn call(context: CallContext, original: String, args: Value, line: Arc<Pinned>) -> Outcome {
    let args = object(args)?;
    let server = server(&context, &line).await?;
    tracing::debug!(tool = original, dispatch = %context.dispatch_id, "call is passed to the mcp server");
    let mut request = CallToolRequestParams::new(original).with_arguments(args);
    (request.input_responses, request.request_state) = server.returned(&context);
    let peer = server.peer.clone();
    let begun = async move {
        match peer.call_tool_once(request).await.map_err(|error| convert::failure(&error))? {
            CallToolResponse::Complete(result) => convert::result(result),
            CallToolResponse::InputRequired(asked) => Err(question(&asked)),
            _ => Err(convert::failure(&ServiceError::UnexpectedResponse)),
        }
    };
    server.attend(&context, begun.boxed()).await
}

async fn prompt(context: CallContext, original: String, args: Value, line: Arc<Pinned>) -> Outcome {
    let args = object(args)?;
    let server = server(&context, &line).await?;
    let mut request = GetPromptRequestParams::new(original).with_arguments(args);
    (request.input_responses, request.request_state) = server.returned(&context);
    let peer = server.peer.clone();
    let begun = async move {
        let said = match peer.get_prompt_once(request).await.map_err(|error| convert::failure(&error))? {
            GetPromptResponse::Complete(said) => said,
            GetPromptResponse::InputRequired(asked) => return Err(question(&asked)),
            _ => return Err(convert::failure(&ServiceError::UnexpectedResponse)),
        };
        let mut result = json!({ "messages": said.messages });
        if let Some(description) = said.description {
            result["description"] = description.into();
        }
        Ok(result)
    };
    server.attend(&context, begun.boxed()).await
}

async fn read(context: &CallContext, server: End, uri: String) -> Outcome {
    let mut request = ReadResourceRequestParams::new(uri);
    (request.input_responses, request.request_state) = server.returned(context);
    let peer = server.peer.clone();
    let begun = async move {
        match peer.read_resource_once(request).await.map_err(|error| convert::failure(&error))? {
            ReadResourceResponse::Complete(read) => Ok(json!({ "contents": read.contents })),
            ReadResourceResponse::InputRequired(asked) => Err(question(&asked)),
            _ => Err(convert::failure(&ServiceError::UnexpectedResponse)),
        }
    };
    server.attend(context, begun.boxed()).await
}

fn question(asked: &InputRequiredResult) -> ToolFailure {
    convert::question(&json!(asked.input_requests), asked.request_state.as_deref())
}

async fn complete(
    context: CallContext,
    completes: BTreeMap<String, (Feature, String)>,
    args: Value,
    line: Arc<Pinned>,
) -> Outcome {
    let of = match completes.get(&text(&args, "contract")) {
        Some((Feature::Prompt, name)) => Reference::for_prompt(name),
        Some((_, uri)) => Reference::for_resource(uri),
        None => {
            return Err(ToolFailure::of_type(
                ToolFailure::NOT_FOUND,
                "the MCP server has no such prompt or resource",
            ));
        }
    };
    let argument = ArgumentInfo::new(text(&args, "argument"), text(&args, "value"));
    let mut request = CompleteRequestParams::new(of, argument);
    request.context = serde_json::from_value::<CompletionContext>(args["context"].clone()).ok();
    let proposed = server(&context, &line).await?.peer.complete(request).await;
    let proposed = proposed.map_err(|error| convert::failure(&error))?.completion;
    let mut result = json!({ "values": proposed.values });
    if let Some(total) = proposed.total {
        result["total"] = total.into();
    }
    if let Some(more) = proposed.has_more {
        result["hasMore"] = more.into();
    }
    Ok(result)
}

/// Tells of changes of a resource until the server ends or nobody wants to hear of them.
async fn follow(server: End, uri: String, mut chunks: Chunks) -> Outcome {
    if server.is_newest() {
        let mut filter = SubscriptionFilter::new();
        filter.resource_subscriptions = Some(vec![uri.clone()]);
        let mut told = server.peer.listen(filter).await.map_err(|error| convert::failure(&error))?;
        while let Some(notice) = told.next().await.map_err(|error| convert::failure(&error))? {
            if matches!(notice, ServerNotification::ResourceUpdatedNotification(_)) {
                chunks.send(&json!({ "updated": uri })).await?;
            }
        }
        return Err(gone());
    }
    let mut updated = server.updated.subscribe();
    // It is not taken back: others may listen to the same resource, and what nobody wants to hear costs a message.
    #[expect(deprecated, reason = "servers of the revisions before 2026-07-28 know nothing else")]
    let subscribed = server.peer.subscribe(SubscribeRequestParams::new(uri.clone())).await;
    subscribed.map_err(|error| convert::failure(&error))?;
    // It closes with the server.
    drop(server);
    loop {
        match updated.recv().await {
            Ok(changed) if changed != uri => {}
            // Of changes that were missed, this may have been one.
            Ok(_) | Err(RecvError::Lagged(_)) => chunks.send(&json!({ "updated": uri })).await?,
            Err(RecvError::Closed) => return Err(gone()),
        }
    }
}

fn gone() -> ToolFailure {
    ToolFailure::of_type(ToolFailure::TRANSPORT_ERROR, "the MCP server ended")
}
