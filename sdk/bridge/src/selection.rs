use std::collections::{BTreeMap, HashSet};

use aesp_mcp::{Feature, Listed, fingerprint_of, listed, shape_of};
use serde_json::{Value, json};

/// What of a server is offered, and by which names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// Put before each name, so that what several servers have does not meet.
    pub prefix: String,
    /// The server's own names of the tools and prompts to offer, and the URIs of resources; empty for all.
    pub include: Vec<String>,
}

/// Something that is offered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Offered {
    pub(crate) feature: Feature,
    /// What the server knows it by.
    pub(crate) original: String,
    /// Distinguishes it from another under the same name.
    pub(crate) fingerprint: String,
    /// The same without what does not change its meaning.
    pub(crate) shape: String,
    /// The server's list entry, as JSON.
    pub(crate) definition: String,
    /// The arguments that a tool wants repeated in headers: their JSON pointers, and the headers' names.
    pub(crate) repeated: Vec<(String, String)>,
    /// Whether the server runs the tool only as a task.
    pub(crate) needs_task: bool,
    /// Of what proposes values: what for, by the names of the contracts.
    pub(crate) completes: BTreeMap<String, (Feature, String)>,
}

impl Selection {
    /// Returns what a server has by the names that it is offered by.
    pub(crate) fn apply(&self, list: &Value) -> BTreeMap<String, Offered> {
        let wanted = |one: &Listed<'_>| {
            one.feature.is_auxiliary()
                || self.include.is_empty()
                || self.include.iter().any(|name| name == one.original)
        };
        let mut offered = BTreeMap::new();
        let mut completes = BTreeMap::new();
        for one in listed(list, &self.prefix).into_iter().filter(wanted) {
            let feature = one.feature;
            let original = one.original.to_owned();
            let fingerprint = fingerprint_of(&one);
            let completes = match feature {
                Feature::Tool | Feature::Instructions | Feature::Links => BTreeMap::new(),
                // The last of the list.
                Feature::Completion => std::mem::take(&mut completes),
                Feature::Prompt | Feature::Resource => {
                    completes.insert(one.name.clone(), (feature, original.clone()));
                    BTreeMap::new()
                }
            };
            let shape = shape_of(&one);
            let definition = match feature {
                // As its contract has it, so that the Host can say what has changed.
                Feature::Instructions => {
                    json!({ "description": one.described, "inputSchema": { "type": "object" } }).to_string()
                }
                _ => one.described.to_string(),
            };
            let needs_task = one.described["execution"]["taskSupport"] == "required";
            let repeated = repeated(&one.described["inputSchema"], "");
            // Of two with one name the first is offered, as it is imported.
            let offer = Offered {
                feature,
                original,
                fingerprint,
                shape,
                definition,
                repeated,
                needs_task,
                completes,
            };
            offered.entry(one.name).or_insert(offer);
        }
        offered
    }

    /// Returns a name of the include list that the server does not have.
    pub(crate) fn missing(&self, list: &Value) -> Option<&str> {
        let all: HashSet<_> = listed(list, "").iter().map(|one| one.original).collect();
        // It may be in a list that failed.
        let whole = list["failed"].is_null();
        self.include.iter().map(String::as_str).find(|name| whole && !all.contains(name))
    }
}

/// Finds the properties with `x-mcp-header` in a schema whose JSON pointer into the arguments is `at`.
fn repeated(schema: &Value, at: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        let pointer = format!("{at}/{}", name.replace('~', "~0").replace('/', "~1"));
        found.extend(repeated(property, &pointer));
        found.extend(property["x-mcp-header"].as_str().map(|header| (pointer, header.to_owned())));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_prefixed_included_and_mapped() {
        let list = json!({"tools": [{"name": "log"}, {"name": "show"}, {"name": "a.b"}, {"name": "9"}]});
        let offered = |prefix: &str, include: &[&str]| {
            let include = include.iter().map(|name| (*name).to_owned()).collect();
            let selection = Selection { prefix: prefix.to_owned(), include };
            selection.apply(&list).into_keys().collect::<Vec<_>>()
        };
        assert_eq!(offered("", &[]), ["_9_19581e", "a_b_2e7336", "log", "show"]);
        assert_eq!(offered("git_", &["9", "show"]), ["git_9", "git_show"]);
        assert_eq!(offered(&"x".repeat(64), &[]).len(), 4);
    }

    #[test]
    fn what_proposes_values_knows_for_what() {
        let list = json!({
            "prompts": [{"name": "review"}],
            "resources": [{"uri": "file:///a", "name": "a"}],
            "capabilities": {"completions": {}},
        });
        let include = vec!["review".to_owned()];
        let offered = Selection { prefix: "git_".into(), include }.apply(&list);
        let completes = &offered["git_completion"].completes;
        assert_eq!(*completes, BTreeMap::from([("git_review".into(), (Feature::Prompt, "review".into()))]));
        assert_eq!(offered.len(), 2);
    }
}
