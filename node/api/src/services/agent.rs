use std::{pin::Pin, time::Duration};

use aesp_audit::Receipt;
use aesp_call::{Caller, Calls, Granted, name_who_resolves, session_id};
use aesp_catalog::Kind;
use aesp_policy::Resource;
use aesp_proto::{
    Error, SessionId, actions,
    v1::{
        AuthorizeToolCallRequest, AuthorizeToolCallResponse, CancelInvocationRequest,
        CancelInvocationResponse, CreateSessionRequest, DestroySessionRequest, DestroySessionResponse,
        EnterpriseSecurityContext, EventType, GetInvocationRequest, GetSessionRequest, Invocation,
        InvokeRequest, InvokeResponse, InvokeStreamResponse, ListOpenInvocationsRequest,
        ListOpenInvocationsResponse, ListSessionsRequest, ListSessionsResponse, ListToolsRequest,
        ListToolsResponse, LogToolResultRequest, LogToolResultResponse, Outcome, RenewSessionRequest,
        ResolveInvocationRequest, SearchToolsRequest, SearchToolsResponse, Session, agent_service_server,
    },
};
use aesp_session::{NewSession, SessionInfo, Sessions};
use futures::{Stream, StreamExt};
use tonic::{Request, Response, Status};

use super::{Base, Entry, enter};

const MAX_OPEN_CALLS: usize = 1_000;

/// Sessions, the catalogue as the caller may see it, and calls.
pub struct Agent {
    pub(super) base: Base,
    pub(super) sessions: Sessions,
    pub(super) calls: Calls,
}

type Parts = Pin<Box<dyn Stream<Item = Result<InvokeStreamResponse, Status>> + Send>>;

/// Returns whether the caller may see a session. With one user's token, an agent sees nothing of what it does for others.
pub(super) fn shows(caller: &Caller, session: &SessionInfo) -> bool {
    session.principal != caller.principal_id()
        || caller.on_behalf_of().is_none_or(|person| session.on_behalf_of == Some(person))
}

impl Agent {
    /// Permits the RPC's action on a session of the caller's tenant. One that does not exist is refused like another's.
    async fn session<T>(&self, entry: &Entry<T>, id: &str) -> Result<(Granted, SessionInfo), Error> {
        let caller = &entry.caller;
        let tenant = caller.tenant();
        let parsed = session_id(id);
        let info = match &parsed {
            Ok(id) => self.sessions.find(tenant, *id).await?.filter(|info| shows(caller, info)),
            Err(_) => None,
        };
        let Some(info) = info else {
            // May the caller do this to a session of its own? If not, that is the answer, whatever there is.
            let id = parsed.unwrap_or(SessionId::from_bytes([0; 16]));
            let resource = Resource::Session { id, owner: caller.principal_id(), tenant };
            let granted = self.base.access.permit(caller, &entry.action, tenant, resource).await?;
            let event = granted.event(EventType::Authorization, Outcome::Denied, "session:unknown");
            self.base.recorder.append(vec![event]).await?;
            return Err(aesp_session::Error::Invalid.into());
        };
        let resource = |owner| Resource::Session { id: info.id, owner, tenant };
        let granted =
            match self.base.access.permit(caller, &entry.action, tenant, resource(info.principal)).await {
                Ok(granted) => granted,
                Err(refusal) if info.principal == caller.principal_id() => return Err(refusal),
                Err(_) => {
                    // The refusal is on record. What is heard of it is what a session that does not exist would have given.
                    let own = resource(caller.principal_id());
                    self.base.access.would_permit(caller, &entry.action, tenant, own).await?;
                    return Err(aesp_session::Error::Invalid.into());
                }
            };
        Ok((granted, info))
    }

    /// A request's security context may only agree with who the caller is; one that does not is refused on record.
    async fn agrees<T>(
        &self,
        entry: &Entry<T>,
        claimed: Option<&EnterpriseSecurityContext>,
    ) -> Result<(), Error> {
        let Some(claimed) = claimed else { return Ok(()) };
        let caller = &entry.caller;
        let same = |claim: &str, own: String| claim.is_empty() || claim == own;
        if same(&claimed.tenant_id, caller.tenant().to_string())
            && same(&claimed.principal_id, caller.principal_id().to_string())
        {
            return Ok(());
        }
        Err(self
            .base
            .access
            .refuse(caller, &entry.action, "security_context", aesp_call::tenant_access_denied())
            .await)
    }

    /// Records that something was read, and lets it out if it may be still. Called when the answer is ready.
    async fn read(&self, granted: &Granted, resource: String) -> Result<Receipt, Error> {
        let event = granted.event(EventType::DataAccess, Outcome::Success, resource);
        let receipt = self.base.recorder.append_with_receipt(event).await?;
        self.base.access.still(granted).await?;
        Ok(receipt)
    }
}

impl agent_service_server::AgentService for Agent {
    type InvokeStreamStream = Parts;

    async fn create_session(
        &self,
        request: Request<CreateSessionRequest>,
    ) -> Result<Response<Session>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, "").await?;
        let asked = entry.message;
        let tenant = granted.tenant();
        let principal = entry.caller.principal_id();
        let on_behalf_of = entry.caller.on_behalf_of();
        if asked.standing
            && let Some(held) =
                self.sessions.standing(tenant, principal, on_behalf_of).await.map_err(Error::from)?
        {
            self.read(&granted, format!("session:{}", held.id)).await?;
            return Ok(Response::new(held.into()));
        }

        let suggested = match asked.suggested_session_id.as_str() {
            "" => Ok(None),
            text => session_id(text).map(Some),
        };
        let kind = EventType::SessionCreated;
        let suggested = self.base.settled(&granted, kind, "session", suggested).await?;
        let new = NewSession {
            principal,
            on_behalf_of,
            suggested,
            metadata: asked.metadata.into_iter().collect(),
            ttl: (asked.ttl_seconds > 0).then(|| Duration::from_secs(asked.ttl_seconds.into())),
        };
        let created = Box::pin(self.calls.create_session(&granted, new, asked.standing)).await;
        Ok(Response::new(self.base.settled(&granted, kind, "session", created).await?.into()))
    }

    async fn get_session(&self, request: Request<GetSessionRequest>) -> Result<Response<Session>, Status> {
        let entry = enter(request)?;
        let (granted, info) = self.session(&entry, &entry.message.session_id).await?;
        self.read(&granted, format!("session:{}", info.id)).await?;
        Ok(Response::new(info.into()))
    }

    async fn list_sessions(
        &self,
        request: Request<ListSessionsRequest>,
    ) -> Result<Response<ListSessionsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let page = entry.message.page.clone().unwrap_or_default();
        let after = match page.cursor.as_str() {
            "" => None,
            text => Some(text.parse().map_err(|_| Error::invalid("the cursor is malformed"))?),
        };
        // Without a tenant named, one's own; whoever names one lists for all.
        let own = entry.message.tenant_id.is_empty().then(|| entry.caller.principal_id());
        let limit = if page.limit == 0 { 100 } else { page.limit.min(1000) } as usize;
        let listed = self.sessions.list(granted.tenant(), own, after, limit).await;
        let (sessions, next) = listed.map_err(Error::from)?;
        self.read(&granted, "sessions".into()).await?;
        Ok(Response::new(ListSessionsResponse {
            sessions: sessions
                .into_iter()
                .filter(|session| shows(&entry.caller, session))
                .map(Into::into)
                .collect(),
            next_cursor: next.map(|id| id.to_string()).unwrap_or_default(),
        }))
    }

    async fn renew_session(
        &self,
        request: Request<RenewSessionRequest>,
    ) -> Result<Response<Session>, Status> {
        let entry = enter(request)?;
        let (granted, info) = self.session(&entry, &entry.message.session_id).await?;
        let renewed = self.sessions.renew(info.tenant, info.id, granted.origin()).await;
        let resource = format!("session:{}", info.id);
        let renewed = self.base.settled(&granted, EventType::SystemEvent, &resource, renewed).await?;
        Ok(Response::new(renewed.into()))
    }

    async fn destroy_session(
        &self,
        request: Request<DestroySessionRequest>,
    ) -> Result<Response<DestroySessionResponse>, Status> {
        let entry = enter(request)?;
        let (granted, info) = self.session(&entry, &entry.message.session_id).await?;
        let force = entry.message.force;
        let ended = self.sessions.destroy(info.tenant, info.id, force, granted.origin()).await;
        let resource = format!("session:{}", info.id);
        let ended = self.base.settled(&granted, EventType::SessionDestroyed, &resource, ended).await?;
        self.calls.end_instances(info.tenant, info.id);
        let cancelled_calls = u32::try_from(ended).unwrap_or(u32::MAX);
        Ok(Response::new(DestroySessionResponse { cancelled_calls }))
    }

    async fn list_tools(
        &self,
        request: Request<ListToolsRequest>,
    ) -> Result<Response<ListToolsResponse>, Status> {
        let entry = enter(request)?;
        let (granted, info) = self.session(&entry, &entry.message.session_id).await?;
        let page = entry.message.page.clone().unwrap_or_default();
        let kind = Kind::parse(entry.message.kind).map_err(Error::from)?;
        let listed = self.calls.tools(&granted, info.id, kind, &page.cursor, super::limit(&page)).await?;
        self.read(&granted, "tools".into()).await?;
        Ok(Response::new(listed))
    }

    async fn search_tools(
        &self,
        request: Request<SearchToolsRequest>,
    ) -> Result<Response<SearchToolsResponse>, Status> {
        let entry = enter(request)?;
        let (granted, info) = self.session(&entry, &entry.message.session_id).await?;
        Ok(Response::new(Box::pin(self.calls.answer_search(&granted, info.id, &entry.message)).await?))
    }

    async fn invoke(&self, request: Request<InvokeRequest>) -> Result<Response<InvokeResponse>, Status> {
        let entry = enter(request)?;
        Ok(Response::new(self.calls.invoke(entry.caller, entry.message).await?))
    }

    async fn invoke_stream(&self, request: Request<InvokeRequest>) -> Result<Response<Parts>, Status> {
        let entry = enter(request)?;
        let parts = self.calls.invoke_stream(entry.caller, entry.message);
        Ok(Response::new(Box::pin(parts.map(|part| part.map_err(Status::from)))))
    }

    async fn cancel_invocation(
        &self,
        request: Request<CancelInvocationRequest>,
    ) -> Result<Response<CancelInvocationResponse>, Status> {
        let entry = enter(request)?;
        let (granted, info) = self.session(&entry, &entry.message.session_id).await?;
        let invocation = &entry.message.invocation_id;
        let cancelled = self.sessions.cancel(info.tenant, info.id, invocation).await;
        let resource = format!("session:{}", info.id);
        let was_running =
            self.base.settled(&granted, EventType::ToolInvocation, &resource, cancelled).await?;
        let was_paused = self.calls.cancel_paused(info.tenant, info.id, invocation).await;
        let mut event = granted.event(EventType::ToolInvocation, Outcome::Success, resource);
        event.session = Some(info.id);
        event.details.invocation_id = invocation.chars().take(64).collect();
        self.base.recorder.append(vec![event]).await.map_err(Error::from)?;
        Ok(Response::new(CancelInvocationResponse { was_running: was_running || was_paused }))
    }

    async fn get_invocation(
        &self,
        request: Request<GetInvocationRequest>,
    ) -> Result<Response<Invocation>, Status> {
        let mut entry = enter(request)?;
        let only_resolves = self.calls.only_resolves(&entry.caller, &entry.message.session_id).await?;
        if only_resolves {
            entry.action = actions::TOOL_RESOLVE.into();
        }
        let found = self.session(&entry, &entry.message.session_id).await;
        let (granted, info) = found.map_err(name_who_resolves)?;
        let mut event =
            granted.event(EventType::DataAccess, Outcome::Success, format!("session:{}", info.id));
        let invocation = &entry.message.invocation_id;
        let outcome = if only_resolves {
            self.calls.outcome_without_result(info.tenant, info.id, invocation, &mut event).await
        } else {
            self.calls.outcome(&entry.caller, info.id, invocation, &mut event).await
        };
        let receipt = self.base.recorder.append_with_receipt(event).await.map_err(Error::from)?;
        self.base.access.still(&granted).await?;
        let outcome = outcome?;
        // INVARIANT R1: the tool may have left the toolset while the read was recorded.
        self.calls.check_outcome_offered(&entry.caller, &outcome.tool, &outcome.version).await?;
        Ok(Response::new(Invocation { receipt: Some(receipt.to_wire()), ..outcome }))
    }

    async fn list_open_invocations(
        &self,
        request: Request<ListOpenInvocationsRequest>,
    ) -> Result<Response<ListOpenInvocationsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let open = self.calls.open_calls(granted.tenant()).await?;
        let truncated = open.len() > MAX_OPEN_CALLS;
        let mut invocations = Vec::new();
        for call in open.into_iter().take(MAX_OPEN_CALLS) {
            let session = self.sessions.find(granted.tenant(), session_id(&call.session_id)?).await;
            if session.map_err(Error::from)?.is_some_and(|session| shows(&entry.caller, &session)) {
                invocations.push(call);
            }
        }
        self.read(&granted, "open calls".into()).await?;
        Ok(Response::new(ListOpenInvocationsResponse { invocations, truncated }))
    }

    async fn resolve_invocation(
        &self,
        request: Request<ResolveInvocationRequest>,
    ) -> Result<Response<Invocation>, Status> {
        let entry = enter(request)?;
        let found = self.session(&entry, &entry.message.session_id).await;
        let (granted, info) = found.map_err(name_who_resolves)?;
        let asked = &entry.message;
        let resolved =
            self.calls.resolve(&granted, info.id, &asked.invocation_id, asked.status(), &asked.justification);
        let resource = format!("session:{}", info.id);
        let resolved =
            self.base.settled(&granted, EventType::ToolInvocation, &resource, resolved.await).await?;
        Ok(Response::new(resolved))
    }

    async fn authorize_tool_call(
        &self,
        request: Request<AuthorizeToolCallRequest>,
    ) -> Result<Response<AuthorizeToolCallResponse>, Status> {
        let entry = enter(request)?;
        self.agrees(&entry, entry.message.security_context.as_ref()).await?;
        Ok(Response::new(self.calls.authorize_local(entry.caller, entry.message).await?))
    }

    async fn log_tool_result(
        &self,
        request: Request<LogToolResultRequest>,
    ) -> Result<Response<LogToolResultResponse>, Status> {
        let entry = enter(request)?;
        // Deny by default holds here too: the right is asked for before anything is looked up.
        self.session(&entry, &entry.message.session_id).await?;
        Ok(Response::new(self.calls.log_local(entry.caller, entry.message).await?))
    }
}
