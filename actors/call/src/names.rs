//! Translates between the names and URIs that an MCP client uses and the contracts that they mean.
//!
//! Servers don't know that the Host puts them side by side: an app calls a tool without its prefix, and two servers may have the same URI.
//! A URI stays as its server wrote it unless the caller would reach another server by it. Then the caller gets a *qualified* URI, which
//! names the contract. Nothing here grants anything: each call is authorised by the contract that it comes to.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use aesp_catalog::{Compiled, Kind, Role};
use aesp_mcp::{apps, tool_name};
use aesp_proto::{Error, ErrorCode, v1::ToolSummary};
use serde_json::Value;

use crate::{
    Caller, Calls, View,
    links::{MAX_LINKS, has_readers},
    request::URI_MAX,
};

/// Begin a qualified URI, before the contract's name, a slash and the server's URI. That of a view keeps the scheme that clients demand.
const QUALIFIED: &str = "aesp://via/";
const QUALIFIED_VIEW: &str = "ui://aesp-via/";

/// What names mean to one caller, at one revision.
pub struct McpNames<'a> {
    calls: &'a Calls,
    caller: &'a Caller,
    view: Arc<View>,
}

/// How a resource is read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Route {
    /// The contract to call.
    pub contract: String,
    /// The URI as the server knows it.
    pub uri: String,
}

impl Route {
    fn parse(qualified: &str) -> Option<Self> {
        let rest = qualified.strip_prefix(QUALIFIED).or_else(|| qualified.strip_prefix(QUALIFIED_VIEW))?;
        let (contract, uri) = rest.split_once('/')?;
        Some(Self { contract: contract.to_owned(), uri: uri.to_owned() })
    }
}

fn qualified(contract: &Compiled, uri: &str) -> String {
    let start = if uri.starts_with(apps::SCHEME) { QUALIFIED_VIEW } else { QUALIFIED };
    format!("{start}{}/{uri}", contract.contract().name())
}

fn uri_of(resource: &Compiled) -> &str {
    resource.contract().traits().map_or("", |traits| &traits.uri)
}

impl Calls {
    /// Returns what names mean to a caller now.
    ///
    /// # Errors
    /// Those of the view.
    pub async fn mcp_names<'a>(&'a self, caller: &'a Caller) -> Result<McpNames<'a>, Error> {
        Ok(McpNames { calls: self, caller, view: self.views().get(caller.tenant()).await? })
    }
}

impl McpNames<'_> {
    /// Returns whether the caller reaches a contract in service by this name.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.find(name).is_some()
    }

    /// Returns the contract that the caller means by a name, which may be a short one of its toolset.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<&Arc<Compiled>> {
        match self.view.offer_to(self.caller).ok()? {
            Some(offer) => offer.find(offer.resolve(name)),
            None => self.view.catalog.find(name, None),
        }
    }

    /// Returns the resource that the caller reaches by a URI alone.
    fn resource_at(&self, uri: &str) -> Option<Arc<Compiled>> {
        match self.view.offer_to(self.caller).ok()? {
            Some(offer) => offer.resource_at(uri),
            None => self.view.catalog.resources_at(uri).next().cloned(),
        }
    }

    /// Returns whether any server's instructions are in service.
    #[must_use]
    pub fn has_instructions(&self) -> bool {
        self.view.catalog.with_role(Role::Instructions).next().is_some()
    }

    /// Returns whether a tool's server can run it as a task.
    #[must_use]
    pub fn runs_as_task(&self, tool: &str) -> bool {
        let imported = self.find(tool).and_then(|tool| tool.imported());
        imported.is_some_and(|imported| imported.runs_as_task)
    }

    /// Returns whether a new session of the caller would list the tool of this name.
    pub async fn is_usable(&self, tool: &str) -> bool {
        let Some(tool) = self.find(tool) else { return false };
        let usable = self.calls.usable(&self.view, self.caller, std::slice::from_ref(tool), 1).await;
        usable.is_ok_and(|usable| !usable.is_empty())
    }

    /// Returns the tool that an app means by its server's own name for it.
    ///
    /// # Errors
    /// `TOOL_NOT_FOUND` if the caller may use such a tool of several servers.
    pub async fn tool_of_app(&self, own_name: &str) -> Result<Option<String>, Error> {
        let catalog = &self.view.catalog;
        let mut candidates = BTreeMap::new();
        for view in catalog.with_role(Role::View) {
            if let Some(prefix) = view.imported().and_then(|imported| imported.prefix.as_deref())
                && let Some(tool) = catalog.find(&tool_name(prefix, own_name), None)
                && tool.imported().is_some_and(|imported| imported.is_for_apps)
                && catalog.are_siblings(view, tool)
            {
                candidates.insert(tool.contract().name(), Arc::clone(tool));
            }
        }
        let candidates: Vec<_> = candidates.into_values().collect();
        match &*self.calls.usable(&self.view, self.caller, &candidates, 2).await? {
            [] => Ok(None),
            [tool] => Ok(Some(tool.contract().name().to_owned())),
            [one, other, ..] => {
                let names = format!("{} or {}", one.contract().name(), other.contract().name());
                Err(Error::new(ErrorCode::ToolNotFound, "several servers have a tool of this name")
                    .remedy(format!("call it by its full name, such as {names}")))
            }
        }
    }

    /// Returns how the caller reads a URI, unless the catalogue finds that by the URI alone.
    ///
    /// # Errors
    /// Those of the policies and the store.
    pub async fn route(&self, uri: &str) -> Result<Option<Route>, Error> {
        let catalog = &self.view.catalog;
        if let Some(route) = Route::parse(uri) {
            let reads =
                |one: &Arc<Compiled>| one.contract().kind() == Kind::Resource || one.role() == Role::Links;
            return Ok(self.find(&route.contract).is_some_and(reads).then_some(route));
        }
        let first = self.resource_at(uri);
        let contract = match &first {
            Some(first) => {
                let holder = self.holder(first).await?;
                (!Arc::ptr_eq(first, &holder)).then(|| holder.contract().name().to_owned())
            }
            None if has_readers(catalog) => self.calls.reader_of(self.caller, uri).await?,
            None => None,
        };
        Ok(contract.map(|contract| Route { contract, uri: uri.to_owned() }))
    }

    /// Qualifies the URIs in a list's entry by which the caller would reach another server: a resource's own, or that of a tool's view.
    ///
    /// # Errors
    /// Those of the policies.
    pub async fn qualify(&self, entry: &mut ToolSummary) -> Result<(), Error> {
        let Some(traits) = &mut entry.traits else { return Ok(()) };
        let Some(own) = self.find(&entry.name) else { return Ok(()) };
        if !traits.uri.is_empty() {
            // One that masking has replaced names its contract already.
            if traits.uri == uri_of(own) && !Arc::ptr_eq(own, &self.holder(own).await?) {
                traits.uri = qualified(own, &traits.uri);
            }
        } else if traits.mcp_json.contains(apps::SCHEME) {
            let mut members: Value = serde_json::from_str(&traits.mcp_json).unwrap_or_default();
            for pointer in apps::VIEW_POINTERS {
                if let Some(Value::String(uri)) = members.pointer_mut(pointer)
                    && let Some(address) = self.address(own, uri).await?
                {
                    *uri = address;
                }
            }
            traits.mcp_json = members.to_string();
        }
        Ok(())
    }

    /// Lets the caller read what a contract's result links to, from the same server. Returns the qualified URIs of the links that need one.
    /// `source` is the contract's name, or the URI by which the catalogue finds it.
    ///
    /// # Errors
    /// Those of the policies and the store.
    pub async fn link(&self, source: &str, uris: Vec<String>) -> Result<HashMap<String, String>, Error> {
        let catalog = &self.view.catalog;
        let mut replaced = HashMap::new();
        let source = self.find(source).cloned().or_else(|| self.resource_at(source));
        let Some(source) = &source else { return Ok(replaced) };
        let mut unlisted = Vec::new();
        for uri in uris.into_iter().filter(|uri| uri.len() <= URI_MAX).take(MAX_LINKS) {
            if self.own_resource(source, &uri).is_none() {
                unlisted.push(uri);
            } else if let Some(address) = self.address(source, &uri).await? {
                replaced.insert(uri, address);
            }
        }
        let readers = catalog.siblings(source, Role::Links);
        if readers.is_empty() && source.server().is_some() {
            // Nothing reads these from their own server. Qualified, they lead nowhere rather than to another server.
            let is_of_other = |resource: &Arc<Compiled>| resource.server().is_some();
            for uri in unlisted.iter().filter(|uri| catalog.resources_at(uri).any(is_of_other)) {
                replaced.insert(uri.clone(), qualified(source, uri));
            }
        }
        // Servers without a name or a prefix can't be told apart.
        if let [reader] = &*readers
            && !unlisted.is_empty()
        {
            let taken =
                self.calls.keep_links(catalog, self.caller, reader.contract().name(), &unlisted).await?;
            for uri in unlisted {
                if taken.contains(&uri)
                    || Route::parse(&uri).is_some()
                    || catalog.resources_at(&uri).next().is_some()
                {
                    let address = qualified(reader, &uri);
                    replaced.insert(uri, address);
                }
            }
        }
        Ok(replaced)
    }

    /// Returns the qualified URI of a resource of `source`'s server, if the caller would reach another resource by its own.
    async fn address(&self, source: &Compiled, uri: &str) -> Result<Option<String>, Error> {
        let Some(own) = self.own_resource(source, uri) else { return Ok(None) };
        let Some(first) = self.resource_at(uri) else { return Ok(None) };
        let holder = self.holder(&first).await?;
        Ok((!Arc::ptr_eq(&own, &holder)).then(|| qualified(&own, uri)))
    }

    fn own_resource(&self, source: &Compiled, uri: &str) -> Option<Arc<Compiled>> {
        let catalog = &self.view.catalog;
        catalog.resources_at(uri).find(|resource| catalog.are_siblings(source, resource)).cloned()
    }

    /// Returns which of the resources that have this one's URI or template the caller reaches by it: the first that it may read.
    async fn holder(&self, resource: &Arc<Compiled>) -> Result<Arc<Compiled>, Error> {
        let all: Vec<_> = self.view.catalog.resources_named(uri_of(resource)).cloned().collect();
        if all.len() < 2 {
            return Ok(Arc::clone(resource));
        }
        let usable = self.calls.usable(&self.view, self.caller, &all, 1).await?;
        Ok(Arc::clone(usable.first().unwrap_or(&all[0])))
    }
}
