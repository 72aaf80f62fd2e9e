use aesp_mcp::{Completing, Reference, Refusal, Sought, completed, proposed};
use aesp_proto::{
    RequestId,
    v1::{ContractKind, FunctionCall, InvokeRequest, McpOptions, ToolSummary},
};
use axum::response::Response;
use serde_json::{Value, json};

use super::{
    call::unadmitted,
    endpoint::{Endpoint, McpRequest, refused},
    sessions::agent,
};

impl Endpoint {
    /// Proposes how an argument may go on: the contract that is there for it is called as any other, and without one the values that the
    /// schema lists are proposed.
    pub(super) async fn complete(
        &self,
        mcp_request: &McpRequest,
        asked: &Completing,
    ) -> Result<Response, Response> {
        let (kind, sought, name) = match &asked.of {
            Reference::Prompt { name } => (ContractKind::Prompt, Sought::Prompt, name),
            Reference::Resource { uri } => (ContractKind::Resource, Sought::Resource, uri),
        };
        let named = mcp_request.named.as_deref();
        let all =
            self.all(&mcp_request.client, named, kind).await.map_err(|error| mcp_request.failed(&error))?;
        let uri = |one: &ToolSummary| one.traits.as_ref().is_some_and(|traits| traits.uri == *name);
        let one = all.iter().find(|one| if sought == Sought::Prompt { one.name == *name } else { uri(one) });
        let Some(one) = one else {
            return Err(refused(Some(&mcp_request.id), &Refusal::unknown(sought, name)));
        };
        let helper = one.traits.as_ref().map(|traits| traits.completed_by.clone()).unwrap_or_default();
        if helper.is_empty() {
            return Ok(mcp_request.reply(&proposed(Some(one), &asked.argument)));
        }
        let contract = if one.contract.is_empty() { &one.name } else { &one.contract };
        let arguments = json!({
            "contract": contract,
            "argument": asked.argument.name,
            "value": asked.argument.value,
            "context": serde_json::from_str::<Value>(asked.context()).unwrap_or_default(),
        });
        let call =
            FunctionCall { name: helper, args_json: arguments.to_string().into(), ..FunctionCall::default() };
        let answered = self.within(&mcp_request.client, named, unadmitted, |session_id| {
            let request = InvokeRequest {
                session_id,
                invocation_id: RequestId::random(&self.front.handles.entropy).to_string(),
                call: Some(call.clone()),
                unnamed: true,
                mcp: Some(McpOptions::default()),
                ..InvokeRequest::default()
            };
            let mut agent = agent(&mcp_request.client);
            async move { agent.invoke(request).await.map(tonic::Response::into_inner) }
        });
        let answered = answered.await.flatten().map_err(|error| mcp_request.failed(&error))?;
        Ok(mcp_request.reply(&completed(&answered)))
    }
}
