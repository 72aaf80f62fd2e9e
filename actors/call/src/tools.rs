use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_catalog::{Compiled, Contract, Kind, MAX_PAGE_BYTES, Traits};
use aesp_policy::{Context, Deadline, Decision, History, Inquiries, Remote};
use aesp_privacy::{relax_parameters, relax_result};
use aesp_proto::{
    Error, ErrorCode, SessionId, TenantId, actions,
    v1::{ListToolsResponse, ToolDeprecation, ToolSummary},
};
use aesp_tenant::RuntimeMode;
use prost::Message as _;

use crate::{
    Caller, Calls, View,
    access::Granted,
    admitted::{Admitted, Refusal},
    toolset::{no_such_tool, rename},
    validated::Validated,
};

/// Tools that are decided on before others get their turn on the thread, and the processor time that this may take.
pub(crate) const TURN: usize = 32;
const TURN_TIME: Duration = Duration::from_millis(200);

impl Calls {
    /// Checks the arguments against the contract.
    pub(crate) fn validated(&self, admitted: Admitted) -> Result<Validated, Refusal> {
        let Some(contract) = self.contract_of(&admitted) else {
            return Err(admitted.refused(no_such_tool()));
        };
        admitted.validate_against(contract)
    }

    /// Returns the call's contract; in DEVELOPMENT mode one that a Runtime registered for this session, if the catalogue has none of the name.
    pub(crate) fn contract_of(&self, admitted: &Admitted) -> Option<Arc<Compiled>> {
        let found = admitted.view.contract_for(&admitted.caller, &admitted.request);
        found.cloned().or_else(|| self.development_contract(admitted))
    }

    fn development_contract(&self, admitted: &Admitted) -> Option<Arc<Compiled>> {
        let develops = admitted.view.tenant.config().runtime_mode() == RuntimeMode::Development;
        // A toolset offers only what the log can prove.
        if !develops || admitted.caller.toolset().is_some() {
            return None;
        }
        let tools = self.runtimes().development_tools(admitted.caller.tenant(), admitted.session.id);
        let draft = tools.into_iter().find(|draft| draft.name == admitted.request.tool)?;
        let contract = Contract::development(&draft).ok()?;
        self.views().compiler().compile(&contract).ok()
    }

    /// Returns how long a tool may take that a Runtime registered for this session.
    pub(crate) fn development_timeout(
        &self,
        view: &View,
        session: SessionId,
        tool: &str,
    ) -> Option<Duration> {
        if view.tenant.config().runtime_mode() != RuntimeMode::Development {
            return None;
        }
        let tools = self.runtimes().development_tools(view.tenant.id(), session);
        let draft = tools.into_iter().find(|draft| draft.name == tool)?;
        Some(Duration::from_millis(draft.timeout_ms.into()))
    }

    /// Lists the tools, resources or prompts that the caller may call now, and no others: by name, at most `limit` and
    /// [`MAX_PAGE_BYTES`] of those after the name `after`.
    ///
    /// # Errors
    /// Those of the view.
    pub async fn tools(
        &self,
        granted: &Granted,
        session: SessionId,
        kind: Kind,
        after: &str,
        limit: usize,
    ) -> Result<ListToolsResponse, Error> {
        let caller = granted.caller();
        let view = self.views().get(caller.tenant()).await?;
        view.offer_to(caller)?;
        let past = self.past_of(&view.policy, caller.tenant(), session).await?;
        let inquiries = Inquiries::default();
        let context = Context {
            history: past.as_deref(),
            remote: Remote::Asked(&inquiries),
            ..self.access().context(caller, Some(session))
        };
        let mut registered = self.development_tools(&view, session, kind, after);
        let mut listed: Vec<Arc<Compiled>> = Vec::new();
        let mut page = ListToolsResponse::default();
        let mut after = after.to_owned();
        let mut bytes = 0;
        'page: loop {
            let some = merge(view.catalog.listed_for(session, kind, &after, TURN), &mut registered);
            let Some(last) = some.last() else { break };
            last.contract().name().clone_into(&mut after);
            let decide = || self.callable(&view, caller, &context, &some);
            self.consult(&view.policy, &inquiries, || drop(decide())).await;
            for compiled in decide()? {
                let Some(tool) = self.entry(granted, &view, session, &compiled).await? else { continue };
                bytes += tool.encoded_len();
                if let Some(last) = listed.last()
                    && (page.tools.len() >= limit || bytes > MAX_PAGE_BYTES)
                {
                    last.contract().name().clone_into(&mut page.next_cursor);
                    break 'page;
                }
                page.tools.push(tool);
                listed.push(compiled);
            }
            tokio::task::yield_now().await;
        }
        // INVARIANT R1: permissions may have changed meanwhile.
        let current = self.views().get(caller.tenant()).await?;
        if !current.same_revisions(&view) {
            let mut still = Vec::new();
            for some in listed.chunks(TURN) {
                still.extend(self.callable(&current, caller, &context, some)?);
            }
            let mut still = still.iter().peekable();
            let mut listed = listed.iter();
            page.tools.retain(|_| {
                listed.next().is_some_and(|one| still.next_if(|other| Arc::ptr_eq(one, other)).is_some())
            });
        }
        Ok(page)
    }

    /// Returns a contract as the caller's list shows it, if it can be shown.
    pub(crate) async fn entry(
        &self,
        granted: &Granted,
        view: &View,
        session: SessionId,
        compiled: &Compiled,
    ) -> Result<Option<ToolSummary>, Error> {
        let mut entry = summary(view, compiled);
        // A development tool is there because a Runtime registered it a moment ago.
        entry.available = entry.development
            || self.runtimes().fulfils(view.tenant.id(), session, &entry.name, &entry.version);
        if let Some(offer) = view.offer_to(granted.caller())? {
            rename(&offer, compiled, &mut entry);
        }
        if !view.masks() {
            return Ok(Some(entry));
        }
        let contract = compiled.contract();
        entry.parameters_json = relax_parameters(contract.parameters()).to_string().into_bytes();
        entry.return_type_json = relax_result(contract.result()).to_string().into_bytes();
        Box::pin(self.masked_entry(granted, view, session, compiled, entry)).await
    }

    /// Returns the tools that Runtimes registered for the session and whose names come after `after`, by name.
    fn development_tools(
        &self,
        view: &View,
        session: SessionId,
        kind: Kind,
        after: &str,
    ) -> BTreeMap<String, Arc<Compiled>> {
        let mut tools = BTreeMap::new();
        if view.tenant.config().runtime_mode() != RuntimeMode::Development {
            return tools;
        }
        for draft in self.runtimes().development_tools(view.tenant.id(), session) {
            let hidden = view.catalog.find_for(session, &draft.name, None).is_some()
                || view.catalog.completes(&draft.name);
            if draft.name.as_str() > after
                && !hidden
                && let Ok(compiled) =
                    Contract::development(&draft).and_then(|own| self.views().compiler().compile(&own))
                && compiled.contract().kind() == kind
            {
                // Of several with one name, the first is called.
                tools.entry(draft.name.clone()).or_insert(compiled);
            }
        }
        tools
    }

    /// Returns the entries that left or joined the caller's lists between two views, each with `available` false. An entry that did both
    /// is there twice. Looks at the changed contracts only.
    ///
    /// Returns nothing if the whole lists have to be compared: more than contracts has changed, the answer depends on the session,
    /// or the change concerns the caller's toolset.
    #[must_use]
    pub fn list_changes(&self, caller: &Caller, before: &View, after: &View) -> Option<Vec<ToolSummary>> {
        let develops = after.tenant.config().runtime_mode() == RuntimeMode::Development;
        if !after.same_but_for_contracts(before)
            || develops
            || after.policy.looks_back()
            || after.policy.asks_others()
        {
            return None;
        }
        let names = after.catalog.changed_since(before.catalog.position())?;
        if let Some(toolset) = caller.toolset() {
            // One contract can change the short name of another, so only an untouched offer is answered here.
            let offers = [before.offer(toolset)?, after.offer(toolset)?];
            let is_touched = names.iter().any(|name| offers.iter().any(|offer| offer.find(name).is_some()));
            return (!is_touched).then(Vec::new);
        }
        let mut entries = Vec::new();
        for view in [before, after] {
            let catalog = &view.catalog;
            if names.iter().any(|name| catalog.is_introduced(name)) {
                return None;
            }
            let listed = names.iter().filter(|name| !catalog.completes(name));
            let changed: Vec<_> = listed.filter_map(|name| catalog.find(name, None)).cloned().collect();
            let callable =
                self.callable(after, caller, &self.access().context(caller, None), &changed).ok()?;
            entries.extend(callable.iter().map(|compiled| summary(view, compiled)));
        }
        Some(entries)
    }

    /// Returns whether the caller may call any tool, prompt or resource of the server `name` of the tenant `owner`.
    ///
    /// # Errors
    /// Those of the view and of the policies.
    pub async fn may_use_server(&self, caller: &Caller, owner: TenantId, name: &str) -> Result<bool, Error> {
        let view = self.views().get(caller.tenant()).await?;
        let entries = view.catalog.entries_of_server(owner, name);
        Ok(!self.usable(&view, caller, &entries, 1).await?.is_empty())
    }

    /// Returns the first `most` of the contracts that the caller may call in a session without a history.
    pub(crate) async fn usable(
        &self,
        view: &View,
        caller: &Caller,
        contracts: &[Arc<Compiled>],
        most: usize,
    ) -> Result<Vec<Arc<Compiled>>, Error> {
        let history = History::default();
        let inquiries = Inquiries::default();
        let context = Context {
            history: Some(&history),
            remote: Remote::Asked(&inquiries),
            ..self.access().context(caller, None)
        };
        let mut usable = Vec::new();
        for some in contracts.chunks(TURN.min(most)) {
            let decide = || self.callable(view, caller, &context, some);
            self.consult(&view.policy, &inquiries, || drop(decide())).await;
            usable.extend(decide()?);
            if usable.len() >= most {
                break;
            }
            tokio::task::coop::consume_budget().await;
        }
        usable.truncate(most);
        Ok(usable)
    }

    /// Returns those of the tools that the caller's toolset offers, and that it may call.
    pub(crate) fn callable(
        &self,
        view: &View,
        caller: &Caller,
        context: &Context<'_>,
        tools: &[Arc<Compiled>],
    ) -> Result<Vec<Arc<Compiled>>, Error> {
        let deadline = Deadline::after(TURN_TIME);
        let offer = view.offer_to(caller)?;
        let mut callable = Vec::new();
        for tool in tools {
            if offer.as_ref().is_some_and(|offer| !offer.has(tool)) {
                continue;
            }
            deadline.check().map_err(|why| {
                Error::new(ErrorCode::PolicyEvaluationFailed, why)
                    .remedy("ask an administrator of the tenant to check its policies")
            })?;
            if self.may_call(view, caller, context.clone(), tool) {
                callable.push(Arc::clone(tool));
            }
        }
        Ok(callable)
    }

    /// Asks what [`Calls::invoke`] would ask, but for the arguments.
    pub(crate) fn may_call(
        &self,
        view: &View,
        caller: &Caller,
        context: Context<'_>,
        compiled: &Compiled,
    ) -> bool {
        let resource = compiled.resource(caller.tenant());
        let decision = self.access().decision_in(view, caller, &actions::TOOL_INVOKE, &resource, context);
        // What somebody must approve can be called: then it is asked for.
        matches!(decision, Ok(Decision::Permit(_) | Decision::Pending(_)))
    }
}

/// Adds to the next contracts of the catalogue the registered tools that belong among them; after its last, the next ones.
fn merge(
    mut some: Vec<Arc<Compiled>>,
    registered: &mut BTreeMap<String, Arc<Compiled>>,
) -> Vec<Arc<Compiled>> {
    let end = match some.last() {
        Some(last) => Some(last.contract().name().to_owned()),
        None => registered.keys().nth(TURN).cloned(),
    };
    let later = end.map(|end| registered.split_off(&end)).unwrap_or_default();
    some.extend(std::mem::replace(registered, later).into_values());
    some.sort_by(|a, b| a.contract().name().cmp(b.contract().name()));
    some
}

fn summary(view: &View, compiled: &Compiled) -> ToolSummary {
    let contract = compiled.contract();
    let version = contract.version().to_string();
    let deprecation = view.catalog.deprecation(contract.name(), &version).map(|said| ToolDeprecation {
        retire_at_ms: said.retire_at.unwrap_or_default().0,
        successor: said.successor.as_ref().map(ToString::to_string).unwrap_or_default(),
        reason: said.reason.clone(),
    });
    ToolSummary {
        name: contract.name().to_owned(),
        description: contract.description().to_owned(),
        parameters_json: contract.parameters().to_string().into_bytes(),
        return_type_json: contract.result().to_string().into_bytes(),
        supports_streaming: contract.supports_streaming(),
        effects: contract.effects().as_str().to_owned(),
        risk: contract.risk().as_str().to_owned(),
        classification: contract.classification().as_str().to_owned(),
        development: contract.is_development(),
        available: false,
        version,
        traits: contract.traits().map(Traits::to_listed),
        deprecation,
        contract: String::new(),
    }
}
