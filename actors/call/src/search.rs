//! Finds tools by a query, among those that a caller's list would show.
//!
//! The index scores each tool by itself, and the authoriser is asked from the best one down, until enough are found. That gives the same
//! tools as filtering the catalogue first, without a decision on each.

use std::{collections::HashMap, sync::Arc};

use aesp_catalog::{Compiled, Digest, Kind};
use aesp_identity::Principal;
use aesp_policy::{Abilities, Ability, Context, Inquiries, Remote};
use aesp_proto::{Error, SessionId, TenantId, actions, v1::ToolSummary};
use aesp_tool_index::{Hit, Key, Matches, Source, Viewer, Wording};
use aesp_toolsets::Offer;

use crate::{Caller, Calls, View, access::Granted, tools::TURN, wrapped::is_for_models};

/// Tools that can only be requested are looked for among so many of the best matches.
const REQUESTABLE_AMONG: usize = 200;

/// What a caller searches for.
#[derive(Clone, Copy)]
pub struct ToolQuery<'a> {
    /// Words, a sentence or a tool's name, in 1 to 2,000 bytes.
    pub text: &'a str,
    /// The most tools to return.
    pub limit: usize,
    /// Says whether the caller may request access to a tool of its toolset that it can't call. Without it, none is offered.
    pub may_request: Option<&'a (dyn Fn(&Compiled) -> bool + Sync)>,
}

/// What a search found, the best first. The entries are as in the caller's list: renamed by its toolset, and masked.
#[derive(Clone, Debug, Default)]
pub struct FoundTools {
    /// Those that the caller may call now.
    pub callable: Vec<ToolSummary>,
    /// Those that it may request, and that would be within the limit if it could call them. They take no place from the others.
    pub requestable: Vec<ToolSummary>,
}

/// One search, under one view.
struct Search<'a> {
    calls: &'a Calls,
    caller: &'a Caller,
    view: &'a View,
    session: SessionId,
    offer: Option<Offer<'a>>,
    context: Context<'a>,
    inquiries: &'a Inquiries,
    matches: &'a Matches,
}

impl View {
    fn search_source(&self) -> Result<Source, Error> {
        let masking = if self.masks() { Some(self.tenant.config().privacy().rules()?) } else { None };
        Ok(Source {
            tenant: self.tenant.id(),
            revision: self.revision.0 + self.platform_revision.0,
            catalog: Arc::clone(&self.catalog),
            toolsets: self.toolsets.clone(),
            masking,
        })
    }
}

impl Calls {
    /// Returns the tools of the caller's toolset that match a query best. Like [`Calls::tools`], it leaves the check of the session and
    /// the audit event to its caller. A search doesn't count against the tenant's rate of calls; the index limits the requests for
    /// embeddings, and ranks by words alone beyond that.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for an empty or too long text; those of the view and of the policies.
    pub async fn search_tools(
        &self,
        granted: &Granted,
        session: SessionId,
        query: ToolQuery<'_>,
    ) -> Result<FoundTools, Error> {
        let caller = granted.caller();
        let view = self.views().get(caller.tenant()).await?;
        let offer = view.offer_to(caller)?;
        let viewer = Viewer {
            principal: caller.principal_id(),
            on_behalf_of: caller.on_behalf_of(),
            toolset: caller.toolset().map(str::to_owned),
        };
        let source = view.search_source()?;
        let matches = Box::pin(self.tool_index().search(&source, viewer, query.text)).await?;
        let past = self.past_of(&view.policy, caller.tenant(), session).await?;
        let inquiries = Inquiries::default();
        let context = Context {
            history: past.as_deref(),
            remote: Remote::Asked(&inquiries),
            ..self.access().context(caller, Some(session))
        };
        let search = Search {
            calls: self,
            caller,
            view: &view,
            session,
            offer,
            context,
            inquiries: &inquiries,
            matches: &matches,
        };
        let callable = search.callable(query).await?;
        let requestable = search.requestable(query, &callable);
        let mut callable = Box::pin(search.entries(granted, callable)).await?;
        let mut requestable = Box::pin(search.entries(granted, requestable)).await?;
        // INVARIANT R1: permissions may have changed meanwhile.
        let current = self.views().get(caller.tenant()).await?;
        if !current.same_revisions(&view) {
            let tools: Vec<_> = callable.iter().map(|entry| Arc::clone(&entry.compiled)).collect();
            let still = self.callable(&current, caller, &search.context, &tools)?;
            callable.retain(|entry| has(&still, &entry.compiled));
            requestable.clear();
        }
        Ok(FoundTools {
            callable: callable.into_iter().map(|entry| entry.summary).collect(),
            requestable: requestable.into_iter().map(|entry| entry.summary).collect(),
        })
    }

    /// Returns the place, from 0, of each of a tenant's versions in service that matches a text. For those who may list its catalogue.
    ///
    /// # Errors
    /// Those of the view.
    pub async fn rank_contracts(
        &self,
        tenant: TenantId,
        text: &str,
    ) -> Result<HashMap<Digest, usize>, Error> {
        let source = self.views().get(tenant).await?.search_source()?;
        self.tool_index().places(&source, text).await
    }
}

struct Entry {
    compiled: Arc<Compiled>,
    summary: ToolSummary,
}

impl<'a> Search<'a> {
    /// Returns the best tools that the caller may call.
    async fn callable(&self, query: ToolQuery<'_>) -> Result<Vec<Arc<Compiled>>, Error> {
        let limit = query.limit;
        let mut found = self.named(query.text.trim()).await?;
        let mut ranking = self.matches.unhidden();
        let mut turn = limit.min(TURN);
        while found.len() < limit {
            let hits: Vec<_> = ranking.by_ref().take(turn).collect();
            if hits.is_empty() {
                break;
            }
            let tools: Vec<_> = hits.iter().filter_map(|hit| self.tool_of(hit.key)).cloned().collect();
            let decide = || self.calls.callable(self.view, self.caller, &self.context, &tools);
            self.calls.consult(&self.view.policy, self.inquiries, || drop(decide())).await;
            let callable = decide()?;
            self.hide_impossible(&hits, &callable);
            for tool in callable {
                // A tool has two texts if the toolset renames it.
                if !has(&found, &tool) {
                    found.push(tool);
                }
            }
            turn = TURN;
            tokio::task::yield_now().await;
        }
        found.truncate(limit);
        Ok(found)
    }

    /// Returns the tool of this name, if the caller may call it. A model asks so for a definition, which no score must keep from it.
    async fn named(&self, name: &str) -> Result<Vec<Arc<Compiled>>, Error> {
        let name = self.offer.as_ref().map_or(name, |offer| offer.resolve(name));
        let tool = self.view.catalog.find_for(self.session, name, None);
        let tools = Vec::from_iter(tool.filter(|tool| self.is_listed(tool)).cloned());
        let decide = || self.calls.callable(self.view, self.caller, &self.context, &tools);
        self.calls.consult(&self.view.policy, self.inquiries, || drop(decide())).await;
        decide()
    }

    /// Returns whether a contract is a tool that a model gets in its list.
    fn is_listed(&self, tool: &Compiled) -> bool {
        let contract = tool.contract();
        contract.kind() == Kind::Tool && !self.view.catalog.completes(contract.name()) && is_for_models(tool)
    }

    /// Returns the tool that a text is of, if the session's list could show it with that text.
    fn tool_of(&self, key: &Key) -> Option<&'a Arc<Compiled>> {
        let view = self.view;
        let tool = view.catalog.find_for(self.session, &key.contract, None)?;
        let is_shown = match &key.wording {
            Wording::Own(digest) => *digest == tool.contract().digest(),
            Wording::Toolset { toolset, .. } => self.caller.toolset() == Some(toolset.as_str()),
        };
        let is_offered = self.offer.as_ref().is_none_or(|offer| offer.has(tool));
        (is_shown && self.is_listed(tool) && is_offered).then_some(tool)
    }

    /// Spares later searches the hits that the caller can't get in any session, at any address or time.
    fn hide_impossible(&self, hits: &[Hit<'_, Key>], callable: &[Arc<Compiled>]) {
        if hits.len() == callable.len() {
            return;
        }
        let mut parties = vec![self.abilities_of(&self.caller.principal)];
        parties.extend(self.caller.represented.as_deref().map(|person| self.abilities_of(person)));
        let is_impossible = |tool: &Arc<Compiled>| {
            let resource = tool.resource(self.caller.tenant());
            !has(callable, tool)
                && parties.iter().any(|party| party.to(&actions::TOOL_INVOKE, &resource) == Ability::No)
        };
        for hit in hits {
            // Another session may get another version.
            let varies = self.view.catalog.is_introduced(&hit.key.contract);
            if !varies && self.tool_of(hit.key).is_none_or(is_impossible) {
                self.matches.hide(hit);
            }
        }
    }

    fn abilities_of(&self, principal: &Principal) -> Abilities<'a> {
        let view = self.view;
        view.policy.abilities(principal.id, principal.kind.as_str_name(), self.context.now)
    }

    fn requestable(&self, query: ToolQuery<'_>, callable: &[Arc<Compiled>]) -> Vec<Arc<Compiled>> {
        let Some(may_request) = query.may_request else { return Vec::new() };
        let mut best: Vec<Arc<Compiled>> = Vec::new();
        for hit in self.matches.all().take(REQUESTABLE_AMONG) {
            if best.len() >= query.limit {
                break;
            }
            let Some(tool) = self.tool_of(hit.key) else { continue };
            if !has(&best, tool) && (has(callable, tool) || may_request(tool)) {
                best.push(Arc::clone(tool));
            }
        }
        best.retain(|tool| !has(callable, tool));
        best
    }

    async fn entries(&self, granted: &Granted, tools: Vec<Arc<Compiled>>) -> Result<Vec<Entry>, Error> {
        let mut entries = Vec::new();
        for compiled in tools {
            if let Some(summary) = self.calls.entry(granted, self.view, self.session, &compiled).await? {
                entries.push(Entry { compiled, summary });
            }
        }
        Ok(entries)
    }
}

fn has(tools: &[Arc<Compiled>], tool: &Arc<Compiled>) -> bool {
    tools.iter().any(|other| Arc::ptr_eq(other, tool))
}
