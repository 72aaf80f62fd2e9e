//! Connects the handlers of a server's tools to its instances.

use std::{
    collections::HashMap,
    sync::{Arc, PoisonError, RwLock},
};

use aesp_proto::v1::ServerIsolation;
use aesp_sdk::{CallContext, ToolFailure};
use aesp_trace::Tracer;
use tokio::sync::{Notify, watch};

use crate::{NamedServer, instances::Instances, oauth::Oauth, report::Report, rest::RestClient, server::End};

const NO_KEY: &str = "the MCP server keeps its callers apart, but this call names no instance; the tool did not run. An administrator \
    must upgrade all nodes, and check that the contract has the server's tag";

/// Returns the cause for a server whose entry asks for an isolation that the Host doesn't give it.
pub(crate) fn not_isolated(name: &str, per_session: bool) -> String {
    if per_session {
        return format!(
            "the bridge's file isolates each session of {name} but the Host doesn't, so its calls are refused; run aesp server set \
            {name} --isolation session, or change the entry"
        );
    }
    format!(
        "the bridge's file isolates {name} but the Host shares it, so its calls are refused; run aesp server set {name} --isolation user \
        (or session), or change the entry"
    )
}

/// The names of a bridge's servers, each with its isolation, if the Host has said. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct ServerNames(Arc<RwLock<HashMap<String, Option<ServerIsolation>>>>);

impl ServerNames {
    pub(crate) fn insert(&self, name: &str, isolation: Option<ServerIsolation>) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).insert(name.to_owned(), isolation);
    }

    pub(crate) fn remove(&self, name: &str) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).remove(name);
    }

    fn contains(&self, name: &str) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains_key(name)
    }

    fn isolation(&self, name: &str) -> Option<ServerIsolation> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(name).copied().flatten()
    }
}

/// How handlers reach a server.
#[derive(Clone)]
pub(crate) struct Line {
    /// The server's name; empty if it has none.
    pub(crate) server: Arc<str>,
    /// The present end of the line; none while the server is being started again.
    pub(crate) shared: watch::Receiver<Option<End>>,
    /// Of a REST API: its client, once that is ready.
    pub(crate) rest: Option<watch::Sender<Option<Arc<RestClient>>>>,
    /// Notified by calls that wait for the server.
    pub(crate) wanted: Arc<Notify>,
    /// The instances of single callers.
    pub(crate) instances: Instances,
    pub(crate) report: Report,
    pub(crate) tracer: Tracer,
    pub(crate) oauth: Oauth,
    server_names: ServerNames,
    /// Whether its entry forbids calls without an instance key.
    needs_key: bool,
    /// Whether its entry forbids that sessions share an instance.
    per_session: bool,
}

impl Line {
    pub(crate) fn new(
        server: &NamedServer,
        shared: watch::Receiver<Option<End>>,
        report: &Report,
        server_names: ServerNames,
        tracer: Tracer,
    ) -> Self {
        Self {
            server: server.name.as_str().into(),
            shared,
            rest: server.rest.is_some().then(|| watch::Sender::new(None)),
            wanted: Arc::default(),
            instances: Instances::new(server, report.clone()),
            report: report.clone(),
            tracer,
            oauth: server.oauth.clone(),
            server_names,
            needs_key: server.isolated,
            per_session: server.per_session,
        }
    }

    /// INVARIANT: a token goes only to the server and the URL that it was issued for, and such a server gets no call without one.
    fn check_token(&self, context: &CallContext) -> Result<(), ToolFailure> {
        let fits = match (&self.oauth, &context.token) {
            (Oauth::On { url_digest }, Some(token)) => {
                *url_digest == token.url_digest && context.server == *self.server
            }
            (oauth, token) => !oauth.is_on() && token.is_none(),
        };
        if fits {
            return Ok(());
        }
        let message = "the MCP server's URL or its use of OAuth has just changed; the tool did not run";
        Err(ToolFailure::of_type(ToolFailure::UNAVAILABLE, message))
    }

    /// Refuses a call whose contract belongs to another server of the bridge. Two that run the same program have tools of the same shape.
    pub(crate) fn check_server(&self, context: &CallContext) -> Result<(), ToolFailure> {
        self.check_token(context)?;
        let isolation = self.server_names.isolation(&self.server);
        // A node of an earlier release names neither the server nor an instance.
        if context.server.is_empty()
            && context.instance_key.is_none()
            && matches!(isolation, Some(ServerIsolation::User | ServerIsolation::Session))
        {
            return Err(ToolFailure::new(NO_KEY));
        }
        if context.server == *self.server || !self.server_names.contains(&context.server) {
            let lacks_key = self.needs_key && context.instance_key.is_none();
            let mixes_sessions = self.per_session && isolation == Some(ServerIsolation::User);
            if lacks_key || mixes_sessions {
                let cause = not_isolated(&self.server, self.per_session);
                // A server with a row at the Host shows this already.
                if !mixes_sessions && isolation != Some(ServerIsolation::Shared) {
                    self.report.incident(cause.clone());
                }
                return Err(ToolFailure::new(cause));
            }
            return Ok(());
        }
        let message = format!(
            "another server of the bridge has this tool's name, so the call can't reach {}; the tool did not run",
            context.server
        );
        Err(ToolFailure::of_type(ToolFailure::UNAVAILABLE, message))
    }
}
