//! What the Host calls, passed on to the server behind it. When a call's future is dropped, the server hears that it was cancelled.

use std::{sync::Arc, time::Duration};

use aesp_mcp::Feature;
use aesp_sdk::{CallContext, Chunks, Tool, ToolFailure};
use aesp_trace::{Span, SpanKind, TraceContext};
use serde_json::{
    Value, json,
    value::{RawValue, to_raw_value},
};
use tokio::{sync::broadcast::error::RecvError, time::timeout};
use tracing::Instrument as _;

use crate::{
    client::Request, convert, instances::lacking, inventory::Wanted, line::Line, rest, selection::Offered,
    server::End,
};

/// A call waits this often for a server that is being started again, and each time this long.
const RESTART_WAIT: (u32, Duration) = (10, Duration::from_millis(500));
const NO_CREDENTIAL: &str = "the MCP server takes each caller's own credential (credential_in), but this contract names none; the tool did \
    not run. An administrator must make a new version: aesp server upgrade NAME (import a server without a name again). Each caller then runs: \
    aesp credential set NAME";
const NO_CREDENTIAL_IN: &str = "this contract names the caller's own credential, but the bridge runs the MCP server without credential_in; \
    the tool did not run. An administrator must add credential_in to the server's entry, or activate a version \
    that names no credential";

pub(crate) type Outcome = Result<Box<RawValue>, ToolFailure>;

/// The way to a server, for the one thing that was offered.
struct Pinned {
    line: Line,
    behind: Arc<Offered>,
}

/// Makes the tool that passes calls on to the server.
pub(crate) fn tool(name: &str, behind: &Offered, line: Line) -> Tool {
    if line.rest.is_some() {
        return rest::tool(name, behind, line);
    }
    if line.oauth.is_on() {
        let span = line.report.span();
        return Tool::raw(name, move |context, args, chunks| {
            pass_with_token(line.clone(), context, args, chunks).instrument(span.clone())
        });
    }
    let pinned = Arc::new(Pinned { line, behind: Arc::new(behind.clone()) });
    let span = pinned.line.report.span();
    Tool::raw(name, move |context, args, chunks| {
        Arc::clone(&pinned).pass(context, args, chunks).instrument(span.clone())
    })
    .from_source(&behind.fingerprint)
    .with_shape(&behind.shape, &behind.definition)
}

/// Passes on a call of any tool of a server that uses OAuth. Only the caller's own instance knows which tools there are.
async fn pass_with_token(line: Line, context: CallContext, args: Box<RawValue>, chunks: Chunks) -> Outcome {
    line.check_server(&context)?;
    let Some(token) = &context.token else { return Err(lacking(&context)) };
    let server = Box::pin(line.instances.end(&context, Wanted::Contract(&token.contract))).await?;
    let behind = match server.pinned(&token.contract) {
        Some(behind) => behind,
        // It only brings an answer, and sends no request.
        None if server.continues(&context) => Arc::default(),
        None => return Err(lacking(&context)),
    };
    drop(server);
    Box::pin(Arc::new(Pinned { line, behind }).pass(context, args, chunks)).await
}

impl Pinned {
    async fn pass(self: Arc<Self>, context: CallContext, args: Box<RawValue>, chunks: Chunks) -> Outcome {
        self.line.check_server(&context)?;
        // INVARIANT: a node that sends no such options does not check that the caller was linked to the resource.
        if self.behind.feature == Feature::Links && context.mcp.is_none() {
            return Err(ToolFailure::new(
                "a linked resource is read over MCP, through nodes that know links",
            ));
        }
        let Some(mut request) = self.request(args)? else { return Ok(self.instructions()) };
        if let Some(mcp) = &context.mcp {
            request.meta = serde_json::from_slice(&mcp.meta_json).unwrap_or_default();
        }
        let span = self.trace(&context, &mut request);
        let outcome = self.send(&context, &request, chunks).await;
        if let Some(span) = span
            && outcome.is_err()
        {
            span.fail("tool_error");
        }
        outcome
    }

    /// Returns the server's instructions for models.
    fn instructions(&self) -> Box<RawValue> {
        let entry: Value = serde_json::from_str(&self.behind.definition).unwrap_or_default();
        to_raw_value(&json!({ "instructions": entry["description"] })).expect("JSON serialises")
    }

    /// Passes the trace on to the server, through a span of the bridge's own if it makes any.
    ///
    /// Source: OpenTelemetry semantic conventions for MCP, "Client" and "Context propagation".
    fn trace(&self, context: &CallContext, request: &mut Request) -> Option<Span> {
        let parent = TraceContext::parse(&context.traceparent)?;
        let span = self.line.tracer.span(Some(parent), SpanKind::Client, request.method);
        request.params["_meta"]["traceparent"] =
            span.as_ref().map_or(parent, Span::context).traceparent().into();
        span.inspect(|span| {
            span.set("mcp.method.name", request.method);
            if self.behind.feature == Feature::Tool {
                span.target(&self.behind.original);
                span.set("gen_ai.tool.name", &self.behind.original);
            }
        })
    }

    async fn send(&self, context: &CallContext, request: &Request, mut chunks: Chunks) -> Outcome {
        tracing::debug!(tool = self.behind.original, dispatch = %context.dispatch_id, "call is passed to the mcp server");
        if self.behind.feature != Feature::Resource {
            chunks.allow_loss();
        }
        let mut repeated = false;
        loop {
            let server = self.server(context).await?;
            server.enter(context);
            let outcome = if self.behind.feature == Feature::Resource && context.streaming {
                follow(&server, &request.params["uri"], &mut chunks).await
            } else {
                Box::pin(server.attend(context, request.clone(), &mut chunks)).await
            };
            // A server that has restarted refuses the old session. Nothing ran, so the call goes to the new one.
            let not_run = outcome.as_ref().is_err_and(|failure| failure.kind() == ToolFailure::UNAVAILABLE);
            if !not_run || std::mem::replace(&mut repeated, true) {
                return outcome;
            }
        }
    }

    /// Returns the request to the server; nothing for its instructions, which need none.
    fn request(&self, args: Box<RawValue>) -> Result<Option<Request>, ToolFailure> {
        if !args.get().starts_with('{') {
            let message = "the arguments of a tool are a JSON object";
            return Err(ToolFailure::of_type(ToolFailure::SCHEMA_VIOLATION, message));
        }
        let Offered { feature, original, completes, repeated, .. } = &*self.behind;
        let parsed = || serde_json::from_str::<Value>(args.get()).unwrap_or_default();
        Ok(Some(match feature {
            Feature::Instructions => return Ok(None),
            Feature::Tool => {
                let values = if repeated.is_empty() { Value::Null } else { parsed() };
                let header = |(pointer, name): &(String, String)| match values.pointer(pointer)? {
                    Value::String(text) => Some((name.clone(), text.clone())),
                    value => {
                        (value.is_number() || value.is_boolean()).then(|| (name.clone(), value.to_string()))
                    }
                };
                let repeated = repeated.iter().filter_map(header).collect();
                Request {
                    arguments: Some(args),
                    repeated,
                    needs_task: self.behind.needs_task,
                    ..Request::new("tools/call", json!({ "name": original }))
                }
            }
            Feature::Prompt => {
                Request { arguments: Some(args), ..Request::new("prompts/get", json!({ "name": original })) }
            }
            Feature::Resource | Feature::Links => {
                Request::new("resources/read", json!({ "uri": parsed()["uri"] }))
            }
            Feature::Completion => {
                let args = parsed();
                let of = match args["contract"].as_str().and_then(|name| completes.get(name)) {
                    Some((Feature::Prompt, name)) => json!({ "type": "ref/prompt", "name": name }),
                    Some((_, uri)) => json!({ "type": "ref/resource", "uri": uri }),
                    None => {
                        let message = "the MCP server has no such prompt or resource";
                        return Err(ToolFailure::of_type(ToolFailure::NOT_FOUND, message));
                    }
                };
                let mut params =
                    json!({ "ref": of, "argument": { "name": args["argument"], "value": args["value"] } });
                if args["context"].is_object() {
                    params["context"] = args["context"].clone();
                }
                Request::new("completion/complete", params)
            }
        }))
    }

    /// Returns our end of the line to the server: the caller's own instance, if the call has a key, a credential or a token.
    async fn server(&self, context: &CallContext) -> Result<End, ToolFailure> {
        let instances = &self.line.instances;
        check_credential(&self.line, context)?;
        if let Some(token) = &context.token {
            return Box::pin(instances.end(context, Wanted::Contract(&token.contract))).await;
        }
        if context.instance_key.is_some() || context.credential.is_some() {
            return Box::pin(instances.end(context, Wanted::Shape(&self.behind.shape))).await;
        }
        let mut shared = self.line.shared.clone();
        let open = |end: &Option<End>| end.as_ref().is_some_and(|end| !end.is_closed());
        for _ in 0..RESTART_WAIT.0 {
            if !open(&shared.borrow()) {
                self.line.wanted.notify_one();
            }
            let up = timeout(RESTART_WAIT.1, shared.wait_for(open)).await;
            match up.ok().and_then(Result::ok).and_then(|end| end.clone()) {
                // INVARIANT: a server that has changed the tool while this call waited does not get it.
                Some(end) if end.lists(&self.behind.shape) || end.continues(context) => return Ok(end),
                Some(_) => {
                    let message = "the MCP server lacks this tool now, or has changed it";
                    return Err(ToolFailure::of_type(ToolFailure::NOT_FOUND, message));
                }
                None => {}
            }
        }
        Err(ToolFailure::of_type(
            ToolFailure::UNAVAILABLE,
            "the MCP server is unavailable; the tool did not run",
        ))
    }
}

/// Refuses a call unless its contract and the server agree on whether the caller brings a credential.
pub(crate) fn check_credential(line: &Line, context: &CallContext) -> Result<(), ToolFailure> {
    match (line.instances.takes_credentials(), context.credential.is_some()) {
        // The shared server only lists the tools: its credential is not the caller's.
        (true, false) => Err(ToolFailure::new(NO_CREDENTIAL)),
        (false, true) => Err(ToolFailure::new(NO_CREDENTIAL_IN)),
        _ => Ok(()),
    }
}

/// Reports changes of a resource until the server ends or nobody wants to hear of them.
async fn follow(server: &End, uri: &Value, chunks: &mut Chunks) -> Outcome {
    let client = &server.client;
    let mut updated = client.inbox.updated.subscribe();
    let mut subscribed = Box::pin(async {
        if client.is_stateless() {
            let wanted = json!({ "notifications": { "resourceSubscriptions": [uri] } });
            return client.request(Request::new("subscriptions/listen", wanted)).await.map(drop);
        }
        // It is not taken back: others may listen to the same resource, and what nobody wants to hear costs a message.
        client.request(Request::new("resources/subscribe", json!({ "uri": uri }))).await?;
        client.inbox.closed.cancelled().await;
        Ok(())
    });
    loop {
        let changed = tokio::select! {
            ended = &mut subscribed => break ended.map_err(convert::failure)?,
            changed = updated.recv() => changed,
        };
        // Of changes that were missed, this may have been one.
        if changed.as_ref().map_or_else(|error| *error != RecvError::Closed, |changed| uri == changed) {
            chunks.send(&json!({ "updated": uri })).await?;
        }
    }
    Err(ToolFailure::of_type(ToolFailure::TRANSPORT_ERROR, "the MCP server ended"))
}
