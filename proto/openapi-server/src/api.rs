//! The operations that a server serves, and their tools.

use std::collections::BTreeMap;

use aesp_mcp::HTTP_REQUEST;
use aesp_openapi::{Credential, Location, Operation, Skipped};
use aesp_proto::{Error, v1};
use serde_json::{Map, Value, json};
use url::Url;

use crate::{Access, Key, Operations, access::key_places, base_path, operations::too_large};

/// The longest list of tools that the Host takes from a bridge.
const MAX_LIST_BYTES: usize = 8 << 20;
/// Since this revision of MCP, a structured result may be any value.
const REVISION: &str = "2026-07-28";

/// A REST API as one server serves it.
#[derive(Clone, Debug)]
pub struct Api {
    /// One for each tool.
    pub routes: Vec<Route>,
    /// The chosen operations that have no tool, and why.
    pub skipped: Vec<v1::ImportRefusal>,
    /// The secrets that aren't sent as headers, by their names.
    pub keys: BTreeMap<String, Key>,
    url: String,
    /// Where a secret goes that has the name of one of the document's keys.
    key_places: BTreeMap<String, Location>,
}

/// An operation, without the parameters that the server's definition supplies.
#[derive(Clone, Debug)]
pub struct Route {
    /// The operation.
    pub operation: Operation,
    /// Replaces the path of the server's URL, if the operation has another base URL at the same origin.
    pub base_path: Option<String>,
}

impl Api {
    /// Works out which operations a server serves. Not for an async thread.
    ///
    /// INVARIANT: no document chooses the origin of a request, because each request carries the server's secrets.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if the URL is malformed.
    pub fn new(operations: Operations, access: &Access) -> Result<Self, Error> {
        let url = Url::parse(&access.url)
            .map_err(|error| Error::invalid(format!("the base URL is malformed: {error}")))?;
        let replaced = replaced_base_urls(&operations, &url).to_vec();
        let keys = access.keys(&operations.operations);
        let key_places = key_places(&operations.operations);
        let supplied = supplied_parameters(access, &keys, &url);
        let mut skipped: Vec<_> = operations.skipped.iter().map(refusal).collect();
        let mut routes = Vec::new();
        for mut operation in operations.operations {
            let mut base_path = None;
            if operation.base_urls != replaced {
                base_path = base_path::of(&operation.base_urls, &replaced, &url);
                if base_path.is_none() {
                    skipped.push(refusal(&elsewhere(operation, &url)));
                    continue;
                }
            }
            for (location, name) in &supplied {
                operation.remove_parameter(*location, name);
            }
            routes.push(Route { operation, base_path });
        }
        Ok(Self { routes, skipped, keys, url: access.url.clone(), key_places })
    }

    /// Returns the tools, as a bridge reports an MCP server's. Not for an async thread.
    #[must_use]
    pub fn list(&self) -> Value {
        let mut list = json!({ "capabilities": { "tools": {} }, "protocolVersion": REVISION });
        list["tools"] = self.routes.iter().map(|route| route.tool(&self.url, &self.key_places)).collect();
        list
    }

    /// Returns the [list](Self::list) as JSON. Not for an async thread.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if it is empty or too long.
    pub fn checked_list(&self) -> Result<Vec<u8>, Error> {
        if self.routes.is_empty() {
            let first = self.skipped.first().map(|first| format!(": {}: {}", first.name, first.reason));
            let message = format!("none of the chosen operations can be served{}", first.unwrap_or_default());
            return Err(Error::invalid(message));
        }
        let bytes = self.list().to_string().into_bytes();
        if bytes.len() > MAX_LIST_BYTES {
            return Err(too_large(self.routes.len()));
        }
        Ok(bytes)
    }
}

impl Route {
    /// Returns the tool with what its pin covers beside the schemas.
    fn tool(&self, url: &str, key_places: &BTreeMap<String, Location>) -> Value {
        let mut request = self.operation.binding();
        // By argument, so that an upgrade can name the one that has changed.
        let listed = request["parameters"].take();
        let parameters = self.operation.parameters.iter().map(|parameter| parameter.argument.clone());
        let parameters: Map<_, _> = parameters.zip(listed.as_array().cloned().unwrap_or_default()).collect();
        request["parameters"] = parameters.into();
        request["base_url"] = url.into();
        if let Some(base_path) = &self.base_path {
            request["base_path"] = base_path.as_str().into();
        }
        let keys = self.pinned_keys(key_places);
        if !keys.is_empty() {
            request["keys"] = keys.into();
        }
        let mut tool = self.operation.tool();
        tool[HTTP_REQUEST] = request;
        tool
    }

    /// Every request carries every secret, so a key outside the headers concerns each tool. The server's own secrets play no part, so
    /// that giving it one takes no tool out of service.
    fn pinned_keys(&self, key_places: &BTreeMap<String, Location>) -> Map<String, Value> {
        let is_wanted = |key: &str| {
            self.operation.security.iter().flatten().any(
                |credential| matches!(credential, Credential::ApiKey { name, .. } if name.eq_ignore_ascii_case(key)),
            )
        };
        let pinned = key_places.iter().filter(|(name, place)| **place != Location::Header || is_wanted(name));
        pinned.map(|(name, place)| (name.clone(), place.as_str().into())).collect()
    }
}

/// Returns the document's base URLs that the server's URL stands for. If every operation has its own, the URL may be one of those.
fn replaced_base_urls<'a>(operations: &'a Operations, url: &Url) -> &'a [String] {
    let all = &operations.operations;
    if all.iter().all(|operation| operation.has_own_base_urls)
        && let Some(named) = all.iter().find(|operation| is_at(operation, url))
    {
        return &named.base_urls;
    }
    operations.base_urls()
}

fn is_at(operation: &Operation, url: &Url) -> bool {
    let own = at_same_origin(operation, url);
    own.is_some_and(|own| own.path().trim_end_matches('/') == url.path().trim_end_matches('/'))
}

fn at_same_origin(operation: &Operation, url: &Url) -> Option<Url> {
    let mut own = operation.base_urls.iter().filter_map(|base_url| url.join(base_url).ok());
    own.find(|own| own.origin() == url.origin())
}

/// Returns the parameters whose values the definition supplies, so that no argument does.
fn supplied_parameters(access: &Access, keys: &BTreeMap<String, Key>, url: &Url) -> Vec<(Location, String)> {
    let mut supplied: Vec<_> =
        url.query_pairs().map(|(name, _)| (Location::Query, name.into_owned())).collect();
    for name in access.plain_headers.iter().chain(&access.secrets) {
        supplied.push(match keys.get(name) {
            Some(Key::Query(name)) => (Location::Query, name.clone()),
            Some(Key::Cookie(name)) => (Location::Cookie, name.clone()),
            None => (Location::Header, name.clone()),
        });
    }
    supplied
}

fn elsewhere(operation: Operation, url: &Url) -> Skipped {
    let fault =
        if at_same_origin(&operation, url).is_some() { "is outside" } else { "has another origin than" };
    let own = operation.base_urls.first().map_or("", String::as_str);
    let reason = format!(
        "its base URL {own:?} {fault} the server's; add it as a second server, with --operation {}",
        operation.name
    );
    Skipped { name: operation.name, method: operation.method.to_string(), path: operation.path, reason }
}

fn refusal(skipped: &Skipped) -> v1::ImportRefusal {
    let Skipped { name, method, path, reason } = skipped;
    v1::ImportRefusal { name: name.clone(), reason: format!("{method} {path:.200}: {reason:.800}") }
}
