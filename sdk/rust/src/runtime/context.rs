use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

use aesp_proto::{
    DispatchId,
    v1::{McpDispatch, ToolCall},
};
use secrecy::SecretString;
use serde_json::Value;
use tokio::time::Instant;
use tokio_util::{
    sync::CancellationToken,
    task::{TaskTracker, task_tracker::TaskTrackerToken},
};

use crate::{
    call::CallBuilder,
    client::Client,
    runtime::{access_token::AccessToken, instances::InstanceEnds, question::Answers},
    session::Session,
};

/// What a handler knows of the call it serves.
#[derive(Clone, Debug)]
pub struct CallContext {
    /// The caller's name of the call, unique in its session only.
    pub invocation_id: String,
    /// Names the request in the Host's logs; put it in yours.
    pub correlation_id: String,
    /// The Host's name of this attempt.
    pub dispatch_id: DispatchId,
    /// The tenant that the call belongs to.
    pub tenant_id: String,
    /// The session that the call belongs to.
    pub session_id: String,
    /// The tool's name.
    pub tool: String,
    /// The version of its contract.
    pub version: String,
    /// When the caller gives up, if ever.
    pub deadline: Option<Instant>,
    /// In how many calls this one is nested.
    pub depth: u32,
    /// Whether the caller reads chunks.
    pub streaming: bool,
    /// What the caller answers to what the tool asked before.
    pub answers: Answers,
    /// The caller's own credential, if the contract names one.
    pub credential: Option<SecretString>,
    /// The token of the caller's connection, if the tool's MCP server wants one.
    pub token: Option<AccessToken>,
    /// The parent for the spans of this call (W3C Trace Context); empty if it is in no trace.
    pub traceparent: String,
    /// For a tool of an isolated server: calls with the same key must share an instance, and no others. Opaque. Only a Runtime with
    /// [`instances`](crate::RuntimeBuilder::instances) gets such calls.
    pub instance_key: Option<String>,
    /// With a key: the same for all keys of one user at that server, so that each user's instances can be limited. Opaque.
    pub instance_user: String,
    /// The MCP server that the contract belongs to; empty unless the Host has its definition.
    pub server: String,
    pub(crate) instance_ends: InstanceEnds,
    /// For a contract imported from an MCP server: what the caller takes beyond the contract's schemas, if it speaks MCP.
    pub mcp: Option<McpDispatch>,
    pub(crate) cancellation: CancellationToken,
    pub(crate) dialogues: TaskTracker,
    pub(crate) client: Client,
    pub(crate) usage: Usage,
}

/// The units that a handler has reported.
pub(crate) type Usage = Arc<Mutex<HashMap<String, u64>>>;

/// Delays a Runtime's drain until it is dropped; see [`CallContext::begin_dialogue`].
#[derive(Debug)]
#[must_use = "the dialogue ends when this is dropped"]
pub struct Dialogue {
    _token: TaskTrackerToken,
}

impl CallContext {
    pub(crate) fn new(
        call: &ToolCall,
        dispatch_id: DispatchId,
        deadline: Option<Instant>,
        client: Client,
        usage: Usage,
        instance_ends: InstanceEnds,
    ) -> Self {
        let instance = call.enclosed.as_ref().filter(|enclosed| !enclosed.instance_key.is_empty());
        let function = call.call.clone().unwrap_or_default();
        Self {
            invocation_id: call.invocation_id.clone(),
            correlation_id: call.correlation_id.clone(),
            dispatch_id,
            tenant_id: call.tenant_id.clone(),
            session_id: call.session_id.clone(),
            tool: function.name,
            version: function.version,
            deadline,
            depth: call.depth,
            streaming: call.streaming,
            answers: Answers::read(call.enclosed.as_ref()),
            credential: call
                .enclosed
                .as_ref()
                .filter(|enclosed| !enclosed.credential.is_empty())
                .map(|enclosed| enclosed.credential.clone().into()),
            token: AccessToken::of(call),
            traceparent: call
                .enclosed
                .as_ref()
                .map(|enclosed| enclosed.traceparent.clone())
                .unwrap_or_default(),
            instance_key: instance.map(|enclosed| enclosed.instance_key.clone()),
            instance_user: instance.map(|enclosed| enclosed.instance_user.clone()).unwrap_or_default(),
            server: call.enclosed.as_ref().map(|enclosed| enclosed.server.clone()).unwrap_or_default(),
            instance_ends,
            mcp: call.enclosed.as_ref().and_then(|enclosed| enclosed.mcp.clone()),
            cancellation: CancellationToken::new(),
            dialogues: TaskTracker::new(),
            client,
            usage,
        }
    }

    /// Returns the token that is cancelled when the call ends early. The handler's own future is dropped then; tasks that it
    /// spawned must watch this.
    #[must_use]
    pub fn cancellation(&self) -> &CancellationToken {
        &self.cancellation
    }

    /// Returns a future that completes when the Host ends this call's instance, because its session was ended. It may outlive the call.
    /// The notice is not repeated after a reconnect, so end idle instances as well.
    /// While the future is kept, a bridge names the key to each node that it connects to.
    pub fn instance_ended(&self) -> impl Future<Output = ()> + Send + use<> {
        let watched = self.instance_key.as_deref().map(|key| self.instance_ends.watch(&self.server, key));
        async move {
            match watched {
                Some(mut watched) => while watched.changed().await.is_ok() {},
                None => std::future::pending().await,
            }
        }
    }

    /// Returns a future that completes when the Host says that the connection of this call's token has ended. It may outlive the call.
    /// The notice is not repeated after a reconnect.
    pub fn connection_ended(&self) -> impl Future<Output = ()> + Send + use<> {
        // Under no server's name, because it is no key to be named to nodes.
        let watched = self.token.as_ref().map(|token| self.instance_ends.watch("", &token.connection_id));
        async move {
            match watched {
                Some(mut watched) => while watched.changed().await.is_ok() {},
                None => std::future::pending().await,
            }
        }
    }

    /// Returns a future that completes when the Host says that nobody will answer the question that this call ends with. Only a bridge
    /// is notified, and only if the question's state is this call's dispatch id. The notice is not repeated after a reconnect.
    #[doc(hidden)]
    pub fn question_abandoned(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut watched = self.instance_ends.watch("", &self.dispatch_id.to_string());
        async move { while watched.changed().await.is_ok() {} }
    }

    /// Says that this process keeps state for the answer to a [`Question`](crate::Question), until the result is dropped. The answer comes as
    /// a new call, so a Runtime that is asked to drain serves as before meanwhile, for at most half of its
    /// [`drain_limit`](crate::RuntimeBuilder::drain_limit).
    pub fn begin_dialogue(&self) -> Dialogue {
        Dialogue { _token: self.dialogues.token() }
    }

    /// Adds to what this call has used of a unit, such as `token`. The Host charges it by the rate card, up to the contract's cap.
    pub fn report_usage(&self, unit: &str, quantity: u64) {
        let mut usage = self.usage.lock().unwrap_or_else(PoisonError::into_inner);
        let used = usage.entry(unit.to_owned()).or_default();
        *used = used.saturating_add(quantity);
    }

    /// Prepares a call of another tool: made by this Runtime, on behalf of the caller of this call, in the same session.
    /// The Host checks the permissions of both. It may not outlast this call.
    pub fn call(&self, name: impl Into<String>, args: Value) -> CallBuilder {
        let session = Session::existing(self.client.clone(), self.session_id.clone(), self.tenant_id.clone());
        let call = session.call(name, args).on_behalf_of(self.dispatch_id).traceparent(&self.traceparent);
        match self.deadline {
            Some(deadline) => call.timeout(deadline.saturating_duration_since(Instant::now())),
            None => call,
        }
    }
}
