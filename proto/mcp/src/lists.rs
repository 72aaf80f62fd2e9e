use aesp_proto::v1::{ContractTraits, ToolSummary};
use serde::Serialize;
use serde_json::{Value, json, value::RawValue};

use crate::{
    List, Revision, apps, entry,
    json::{Object, is_number, raw},
    tool::tool,
};

/// The most JSON that the entries of one page take. Some clients read only the first page, so it is as large as clients can take.
const PAGE_BYTES: usize = 8 << 20;
/// For how long a client need not ask again. Calls are decided when they are made, whatever the list said.
pub(crate) const FRESH_MS: u64 = 60_000;

/// How long an answer stays fresh, and for whom, which only the newest revision says.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Freshness {
    #[serde(skip_serializing_if = "Option::is_none")]
    ttl_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cache_scope: Option<&'static str>,
}

impl Freshness {
    /// What depends on the caller's permissions.
    pub(crate) fn of(revision: Revision, ttl_ms: u64) -> Self {
        let said = revision == Revision::Stateless;
        Self { ttl_ms: said.then_some(ttl_ms), cache_scope: said.then_some("private") }
    }
}

/// A page of what a caller may use.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Listing {
    #[serde(flatten)]
    items: Items,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
    #[serde(flatten)]
    freshness: Freshness,
    #[serde(skip)]
    revision: Revision,
    #[serde(skip)]
    bytes: usize,
    #[serde(skip)]
    shows_apps: bool,
}

type Entries = Vec<Box<RawValue>>;

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
enum Items {
    Tools(Entries),
    Resources(Entries),
    ResourceTemplates(Entries),
    Prompts(Entries),
}

impl Listing {
    /// Begins an empty page.
    #[must_use]
    pub fn empty(revision: Revision, of: List) -> Self {
        let items = match of {
            List::Tools => Items::Tools(Vec::new()),
            List::Resources => Items::Resources(Vec::new()),
            List::Templates => Items::ResourceTemplates(Vec::new()),
            List::Prompts => Items::Prompts(Vec::new()),
        };
        Self {
            items,
            next_cursor: None,
            freshness: Freshness::of(revision, FRESH_MS),
            revision,
            bytes: 0,
            shows_apps: false,
        }
    }

    /// Makes the only page of a list of tools.
    pub(crate) fn of_tools(revision: Revision, entries: Vec<Box<RawValue>>) -> Self {
        Self { items: Items::Tools(entries), ..Self::empty(revision, List::Tools) }
    }

    /// Says whether the client shows MCP Apps. Any other would give its model the tools that are only for apps.
    #[must_use]
    pub fn showing_apps(self, shows_apps: bool) -> Self {
        Self { shows_apps, ..self }
    }

    fn hides(&self, traits: &ContractTraits) -> bool {
        let entry = || serde_json::from_str::<Value>(&traits.mcp_json).unwrap_or_default();
        if traits.uri.starts_with(apps::SCHEME) {
            return entry()[apps::UNLISTED] == true;
        }
        !self.shows_apps && traits.mcp_json.contains("visibility") && !apps::is_visible(&entry(), "model")
    }

    /// Makes a page of summaries that fit on one; `next_cursor` is empty on the last page.
    #[must_use]
    pub fn new(revision: Revision, of: List, all: &[ToolSummary], next_cursor: String) -> Self {
        let mut page = Self::empty(revision, of);
        page.fill(all);
        page.followed_by(next_cursor)
    }

    /// Adds what of the summaries belongs into the list until the page is full, and returns how many it has dealt with.
    pub fn fill(&mut self, all: &[ToolSummary]) -> usize {
        let revision = self.revision;
        let none = ContractTraits::default();
        for (done, one) in all.iter().enumerate() {
            let traits = one.traits.as_ref().unwrap_or(&none);
            if self.hides(traits) {
                continue;
            }
            let (entries, entry) = match (&mut self.items, traits.uri.contains('{')) {
                (Items::Tools(entries), _) => (entries, tool(revision, one, traits)),
                (Items::Prompts(entries), _) => (entries, prompt(revision, one, traits)),
                (Items::Resources(entries), false) => (entries, resource(revision, one, traits, "uri")),
                (Items::ResourceTemplates(entries), true) => {
                    (entries, resource(revision, one, traits, "uriTemplate"))
                }
                _ => continue,
            };
            let entry = raw(&entry);
            let bytes = self.bytes + entry.get().len() + 1;
            if bytes > PAGE_BYTES && !entries.is_empty() {
                return done;
            }
            self.bytes = bytes;
            entries.push(entry);
        }
        all.len()
    }

    /// Says where the next page begins; an empty cursor, that there is none.
    #[must_use]
    pub fn followed_by(self, cursor: String) -> Self {
        Self { next_cursor: (!cursor.is_empty()).then_some(cursor), ..self }
    }
}

/// `address` names the member that holds the URI.
fn resource(revision: Revision, one: &ToolSummary, traits: &ContractTraits, address: &str) -> Object {
    let imported = entry::imported(traits);
    // Clients read a resource by its URI, so its name need not be the contract's.
    let name = imported.as_ref().and_then(|imported| imported.read::<String>("name"));
    let name = name.as_deref().unwrap_or(&one.name);
    let mut shown = entry::begin(revision, name, one, traits).with(address, &traits.uri);
    shown.set_some("mimeType", (!traits.mime_type.is_empty()).then_some(&traits.mime_type));
    if let Some(imported) = &imported {
        shown.set_some("size", imported.get("size").filter(|size| is_number(size)));
        shown.set_some("annotations", entry::annotations(imported));
    }
    entry::end(revision, shown, imported.as_ref(), &entry::own(one))
}

fn prompt(revision: Revision, one: &ToolSummary, traits: &ContractTraits) -> Object {
    let imported = entry::imported(traits);
    let mut arguments = match &imported {
        Some(imported) => imported.get("arguments").and_then(entry::objects),
        None => Some(arguments(one)),
    };
    if revision < Revision::Structured {
        arguments.iter_mut().flatten().for_each(|argument| argument.remove("title"));
    }
    let mut shown = entry::begin(revision, &one.name, one, traits);
    shown.set_some("arguments", arguments);
    entry::end(revision, shown, imported.as_ref(), &entry::own(one))
}

/// Returns the arguments of a prompt by its contract's parameters.
fn arguments(one: &ToolSummary) -> Vec<Object> {
    let schema: Value = serde_json::from_slice(&one.parameters_json).unwrap_or_default();
    let required = schema["required"].as_array().cloned().unwrap_or_default();
    let argument = |(name, schema): (&String, &Value)| {
        let mut argument = Object::default().with("name", name);
        for field in ["title", "description"] {
            argument.set_some(field, schema[field].as_str().filter(|text| !text.is_empty()));
        }
        argument.with("required", required.contains(&json!(name)))
    };
    schema["properties"].as_object().into_iter().flatten().map(argument).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(of: List, all: &[ToolSummary]) -> Value {
        serde_json::to_value(Listing::new(Revision::Handshake, of, all, String::new())).unwrap()
    }

    #[test]
    fn each_list_has_what_belongs_into_it() {
        let resource = |name: &str, uri: &str| {
            let traits =
                ContractTraits { uri: uri.into(), mime_type: "text/plain".into(), ..Default::default() };
            ToolSummary { name: name.into(), traits: Some(traits), ..Default::default() }
        };
        let all = [resource("one", "a:b"), resource("many", "a:{c}")];
        let resources = shown(List::Resources, &all);
        assert_eq!(resources["resources"].as_array().unwrap().len(), 1);
        assert_eq!(
            (&resources["resources"][0]["uri"], &resources["resources"][0]["name"]),
            (&json!("a:b"), &json!("one"))
        );
        let templates = shown(List::Templates, &all);
        assert_eq!(templates["resourceTemplates"][0]["uriTemplate"], "a:{c}");
        assert_eq!(templates["resourceTemplates"][0]["mimeType"], "text/plain");
    }

    #[test]
    fn a_page_is_bounded_by_bytes_and_not_by_count() {
        let tool = |bytes| ToolSummary { description: "x".repeat(bytes), ..Default::default() };
        let mut page = Listing::empty(Revision::Stateless, List::Tools);
        assert_eq!(page.fill(&vec![tool(1_000); 5_000]), 5_000);
        assert_eq!(page.fill(&vec![tool(1 << 20); 5]), 2);
        let page = serde_json::to_value(page.followed_by("next".into())).unwrap();
        assert_eq!(page["tools"].as_array().unwrap().len(), 5_002);
        assert_eq!((&page["nextCursor"], &page["ttlMs"]), (&json!("next"), &json!(FRESH_MS)));
        let mut page = Listing::empty(Revision::Stateless, List::Tools);
        assert_eq!(page.fill(&vec![tool(PAGE_BYTES); 2]), 1, "each page makes progress");
    }

    #[test]
    fn imported_resources_and_prompts_are_shown_as_their_server_listed_them() {
        let imported = |uri: &str, members: Value| {
            let traits =
                ContractTraits { uri: uri.into(), mcp_json: members.to_string(), ..Default::default() };
            [ToolSummary { name: "contract".into(), traits: Some(traits), ..Default::default() }]
        };
        let old = |of, all: &[ToolSummary]| {
            serde_json::to_value(Listing::new(Revision::Initial, of, all, String::new())).unwrap()
        };
        let annotations = json!({"priority": 0.7, "lastModified": "2025-01-12T15:00:58Z"});
        let readme = imported("a:b", json!({"name": "README.md", "size": 12, "annotations": annotations}));
        assert_eq!(shown(List::Resources, &readme)["resources"][0]["annotations"], annotations);
        let expected =
            json!({"name": "README.md", "uri": "a:b", "size": 12, "annotations": {"priority": 0.7}});
        assert_eq!(old(List::Resources, &readme), json!({"resources": [expected]}));
        let arguments = json!([{"name": "z", "title": "Z"}, {"name": "a", "required": true}]);
        let review = imported("", json!({ "arguments": arguments }));
        assert_eq!(shown(List::Prompts, &review)["prompts"][0]["arguments"], arguments);
        assert_eq!(old(List::Prompts, &review)["prompts"][0]["arguments"][0], json!({"name": "z"}));
        assert_eq!(old(List::Prompts, &imported("", json!({})))["prompts"], json!([{"name": "contract"}]));
    }

    #[test]
    fn a_prompts_arguments_are_those_of_its_contract() {
        let schema =
            json!({"properties": {"file": {"description": "Which."}, "tone": {}}, "required": ["file"]});
        let prompt = ToolSummary { parameters_json: schema.to_string().into(), ..Default::default() };
        let expected = json!([
            {"name": "file", "description": "Which.", "required": true},
            {"name": "tone", "required": false},
        ]);
        assert_eq!(shown(List::Prompts, &[prompt])["prompts"][0]["arguments"], expected);
    }
}
