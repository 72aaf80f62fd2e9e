//! Serves the calls of a toolset in search mode.

use std::sync::Arc;

use aesp_mcp::{
    Call, Meta, found, refused,
    wrapper::{Search, Unwrapped},
};
use aesp_proto::v1::{SearchToolsRequest, SearchToolsResponse};
use axum::response::Response;

use super::{
    endpoint::{Endpoint, McpRequest},
    notifications::Target,
    sessions::agent,
};

/// Begins the description of a tool that no Runtime serves.
const UNAVAILABLE: &str = "[Unavailable: nothing serves this tool now, so a call will probably fail.]";

impl Endpoint {
    /// Answers a search, or makes the call inside a wrapper.
    ///
    /// INVARIANT: this is the only place that reads a wrapper's arguments. All that follows has the inner call, and never the outer one.
    pub(super) async fn unwrap_call(
        self: &Arc<Self>,
        mcp_request: McpRequest,
        mut call: Call,
        meta: Meta,
    ) -> Response {
        match call.unwrap_once() {
            Ok(Unwrapped::Call(wrapper)) => Box::pin(self.call(mcp_request, call, meta, wrapper)).await,
            Ok(Unwrapped::Search(search)) => {
                Box::pin(self.search(&mcp_request, &Target::new(call.sought, call.name), search)).await
            }
            Err(error) => {
                self.metrics.refused.with_label_values(&["wrapper"]).inc();
                mcp_request.reply(&refused(&error))
            }
        }
    }

    async fn search(&self, mcp_request: &McpRequest, target: &Target, search: Search) -> Response {
        let client = &mcp_request.client;
        let only_reads = |_: &tonic::Status| true;
        let answer = self.within(client, mcp_request.named.as_deref(), only_reads, |session_id| {
            let request = SearchToolsRequest { session_id, query: search.query.clone(), limit: search.limit };
            let mut agent = agent(client);
            async move { agent.search_tools(request).await.map(tonic::Response::into_inner) }
        });
        match answer.await {
            Ok(Ok(answer)) => mcp_request.reply(&found(&mark_unavailable(answer))),
            Ok(Err(error)) => mcp_request.uncalled(target, &error),
            Err(error) => mcp_request.failed(&error),
        }
    }
}

/// Marks the tools that nothing serves. They keep their places, because their Runtime may be back in a moment.
fn mark_unavailable(mut answer: SearchToolsResponse) -> SearchToolsResponse {
    for tool in answer.tools.iter_mut().filter(|tool| !tool.available) {
        tool.description = format!("{UNAVAILABLE} {}", tool.description);
    }
    answer
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1::ToolSummary;

    use super::*;

    #[test]
    fn only_a_tool_that_nothing_serves_is_marked() {
        let tool = |available| ToolSummary { description: "Logs.".into(), available, ..Default::default() };
        let answer = SearchToolsResponse { tools: vec![tool(false), tool(true)], requestable: Vec::new() };
        let tools = mark_unavailable(answer).tools;
        assert_eq!(tools[0].description, format!("{UNAVAILABLE} Logs."));
        assert_eq!(tools[1].description, "Logs.");
    }
}
