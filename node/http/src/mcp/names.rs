//! Lets each server's own names and URIs work behind the one endpoint. [`aesp_call::McpNames`] decides what they mean.

use std::collections::HashMap;

use aesp_call::{Route, session_id};
use aesp_mcp::{Sought, links_in, relink};
use aesp_proto::{
    Error,
    v1::{FunctionCall, InvokeResponse},
};
use serde_json::json;
use tracing::{debug, warn};

use super::{endpoint::Endpoint, notifications::Target};
use crate::login::HttpCaller;

impl Endpoint {
    /// Finds out what a client calls by a name or a URI.
    pub(super) async fn resolve(&self, client: &HttpCaller, target: &mut Target) -> Result<(), Error> {
        let names = self.front.handles.calls.mcp_names(&client.caller).await?;
        match target.sought {
            Sought::Resource => target.route = Box::pin(names.route(&target.name)).await?,
            Sought::Tool if !names.has(&target.name) => {
                if let Some(tool) = Box::pin(names.tool_of_app(&target.name)).await? {
                    target.name = tool;
                }
            }
            Sought::Tool | Sought::Prompt => {}
        }
        Ok(())
    }

    /// Makes the URIs in an answer ones that the caller can read.
    pub(super) async fn address(&self, client: &HttpCaller, target: &Target, answer: &mut InvokeResponse) {
        let Some(result) = &mut answer.result else { return };
        let mut uris = links_in(&result.content_json);
        if uris.is_empty() {
            return;
        }
        let source = target.route.as_ref().map_or(&target.name, |route| &route.contract);
        let own_uri = target.route.as_ref().map_or(&target.name, |route| &route.uri);
        uris.retain(|uri| uri != own_uri);
        // The tool has run, and its result is worth more than its links.
        let linked = Box::pin(self.link(client, source, uris)).await;
        let mut replaced = linked
            .inspect_err(|error| warn!(%error, "failed to store the links of a result"))
            .unwrap_or_default();
        // What was read has the URI that the client asked for.
        if *own_uri != target.name {
            replaced.insert(own_uri.clone(), target.name.clone());
        }
        if !replaced.is_empty()
            && let Some(changed) = relink(&result.content_json, &replaced)
        {
            result.content_json = changed.into();
        }
    }

    async fn link(
        &self,
        client: &HttpCaller,
        source: &str,
        uris: Vec<String>,
    ) -> Result<HashMap<String, String>, Error> {
        if uris.is_empty() {
            return Ok(HashMap::new());
        }
        self.front.handles.calls.mcp_names(&client.caller).await?.link(source, uris).await
    }

    /// Returns the instructions of the caller's servers. A client that can't have them connects all the same.
    pub(super) async fn instructions(&self, client: &HttpCaller, named: Option<&str>) -> Vec<String> {
        let calls = &self.front.handles.calls;
        let found = async {
            if !calls.mcp_names(&client.caller).await?.has_instructions() {
                return Ok(Vec::new());
            }
            let session = session_id(&self.sessions.of(client, named).await?)?;
            Box::pin(calls.instructions(&client.caller, session)).await
        };
        found.await.unwrap_or_else(|error: Error| {
            debug!(%error, "an mcp client gets no instructions of servers");
            Vec::new()
        })
    }
}

impl Target {
    pub(super) fn new(sought: Sought, name: String) -> Self {
        Self { sought, name, route: None, elicits_at: None, asks_to_confirm: false, has_key: false }
    }

    /// Returns the call of it, as the Host's services take it.
    pub(super) fn call(&self, arguments: &str) -> FunctionCall {
        let (name, arguments) = match &self.route {
            Some(Route { contract, uri }) => (contract.clone(), json!({ "uri": uri }).to_string()),
            None => (self.name.clone(), arguments.to_owned()),
        };
        FunctionCall { name, args_json: arguments.into(), version: String::new() }
    }
}
