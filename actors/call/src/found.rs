//! Answers an agent's search for tools: bounds the result, offers requests for access, and records it.

use aesp_audit::{
    Event,
    fields::{ARGUMENTS_CONTENT, BETWEEN},
};
use aesp_catalog::{Compiled, MAX_PAGE_BYTES};
use aesp_mcp::wrapper::FIND_TOOLS;
use aesp_policy::{Context, Decision, History, Resource};
use aesp_proto::{
    Error, ErrorCode, SessionId, actions,
    v1::{
        EventType, Outcome, PrincipalType, RequestableTool, SearchToolsRequest, SearchToolsResponse,
        ToolSummary,
    },
};
use aesp_tenant::Capture;
use prost::Message as _;
use serde_json::json;

use crate::{
    Caller, Calls, View,
    access::Granted,
    search::{FoundTools, ToolQuery},
};

const DEFAULT_TOOLS: usize = 5;
const MAX_TOOLS: usize = 20;
const MAX_REQUESTABLE: usize = 3;

impl Calls {
    /// Returns the best matches of a query, once the search is on record.
    ///
    /// # Errors
    /// Those of [`Calls::search_tools`] and of the audit log; the refusal if the grant has ended meanwhile.
    pub async fn answer_search(
        &self,
        granted: &Granted,
        session: SessionId,
        asked: &SearchToolsRequest,
    ) -> Result<SearchToolsResponse, Error> {
        let caller = granted.caller();
        let view = self.views().get(caller.tenant()).await?;
        let limit = if asked.limit == 0 { DEFAULT_TOOLS } else { MAX_TOOLS.min(asked.limit as usize) };
        let mut query = ToolQuery { text: &asked.query, limit, may_request: None };
        let is_requestable = |tool: &Compiled| self.is_requestable(&view, caller, Some(session), tool);
        // An offer shows that a tool exists, so it takes an administrator's choice of search mode.
        if view.is_searched_by(caller) && self.permits(&view, caller, &actions::ACCESS_REQUEST) {
            query.may_request = Some(&is_requestable);
        }
        let mut found = Box::pin(self.search_tools(granted, session, query)).await?;
        bound(&mut found);

        let mut event = granted.event(EventType::DataAccess, Outcome::Success, "tools:search");
        event.session = Some(session);
        note(&mut event, "found", &found.callable);
        note(&mut event, "requestable", &found.requestable);
        if self.captures_queries(&view, caller) {
            event
                .details
                .fields
                .push((ARGUMENTS_CONTENT.into(), json!({ "query": asked.query }).to_string()));
        }
        self.recorder().append(vec![event]).await?;
        self.access().still(granted).await?;
        self.metrics().searches.with_label_values(&[outcome(&found)]).inc();

        // INVARIANT R1: no offer goes out on permissions that have changed.
        if !self.views().peek(caller.tenant()).is_some_and(|current| current.same_revisions(&view)) {
            found.requestable.clear();
        }
        let requestable = found.requestable.into_iter().map(|tool| self.offer_of(&view, caller, tool));
        Ok(SearchToolsResponse { tools: found.callable, requestable: requestable.collect() })
    }

    pub(crate) fn permits(&self, view: &View, caller: &Caller, action: &str) -> bool {
        let tenant = Resource::Tenant(caller.tenant());
        self.access().decide_in(view, caller, action, &tenant, self.access().context(caller, None)).is_ok()
    }

    /// Returns whether the role that an access request gives would let the caller call a tool.
    pub(crate) fn is_requestable(
        &self,
        view: &View,
        caller: &Caller,
        session: Option<SessionId>,
        tool: &Compiled,
    ) -> bool {
        if !tool.contract().required_roles().is_empty() {
            return false;
        }
        let history = History::default();
        let context = Context { history: Some(&history), ..self.access().context(caller, session) };
        let resource = tool.resource(caller.tenant());
        let decision = self.access().decision_in(view, caller, &actions::TOOL_INVOKE, &resource, context);
        matches!(decision, Ok(Decision::Denied(denied)) if denied.code == ErrorCode::InsufficientPermissions)
    }

    fn offer_of(&self, view: &View, caller: &Caller, tool: ToolSummary) -> RequestableTool {
        let contract = contract_name(&tool).to_owned();
        let host = self.access().authenticator.tokens.issuer().trim_end_matches('/');
        let mut url = format!("{host}/console/#/approvals/request/{contract}");
        // Whoever opens the link is then the account's owner, and not the account.
        if caller.on_behalf_of().is_none() && caller.principal().kind != PrincipalType::User {
            url = format!("{url}?account={}", caller.principal_id());
        }
        let may_read = self.permits(view, caller, &actions::CONTRACT_READ);
        let description = if may_read { tool.description } else { String::new() };
        RequestableTool { contract, description, url }
    }

    /// A query isn't scanned, so nobody could erase the people whom it names. A tenant that scans its calls therefore keeps none.
    fn captures_queries(&self, view: &View, caller: &Caller) -> bool {
        let now = self.access().clock.now();
        let parties = [Some(caller.principal_id()), caller.on_behalf_of()];
        let is_watched = !view.threats.on_parties(aesp_threat::Action::Capture, &parties, now).is_empty();
        (is_watched || view.tenant.config().capture(FIND_TOOLS) == Capture::Content) && !view.scans(None)
    }
}

fn bound(found: &mut FoundTools) {
    let mut bytes = 0;
    let too_many = found.callable.iter().position(|tool| {
        bytes += tool.encoded_len();
        bytes > MAX_PAGE_BYTES
    });
    if let Some(count) = too_many {
        found.callable.truncate(count.max(1));
    }
    found.requestable.truncate(MAX_REQUESTABLE);
}

fn contract_name(tool: &ToolSummary) -> &str {
    if tool.contract.is_empty() { &tool.name } else { &tool.contract }
}

fn note(event: &mut Event, field: &str, tools: &[ToolSummary]) {
    let names: Vec<_> =
        tools.iter().map(|tool| format!("{}@{}", contract_name(tool), tool.version)).collect();
    if !names.is_empty() {
        event.details.fields.push((field.to_owned(), names.join(BETWEEN)));
    }
}

fn outcome(found: &FoundTools) -> &'static str {
    match (found.callable.is_empty(), found.requestable.is_empty()) {
        (false, _) => "found",
        (true, false) => "requestable",
        (true, true) => "nothing",
    }
}
