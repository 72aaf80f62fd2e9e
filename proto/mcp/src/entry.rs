//! Fields shared by the entries of all MCP lists.

use aesp_proto::{
    Timestamp,
    v1::{ContractTraits, ToolDeprecation, ToolSummary},
};
use serde_json::value::RawValue;

use crate::{Revision, content, extension, json::Object, upstream::well_formed};

/// Returns the other members of the entry as its MCP server listed them; nothing for a contract that keeps none.
pub(crate) fn imported(traits: &ContractTraits) -> Option<Object> {
    Object::parse(&well_formed(traits.mcp_json.as_bytes()))
}

/// Begins an entry with its name, title and description.
pub(crate) fn begin(revision: Revision, name: &str, one: &ToolSummary, traits: &ContractTraits) -> Object {
    let titled = revision >= Revision::Structured && !traits.title.is_empty();
    let mut entry = Object::default().with("name", name);
    entry.set_some("title", titled.then_some(&traits.title));
    match &one.deprecation {
        // Models read no `_meta`.
        Some(deprecation) => {
            entry.set("description", format!("{}\n\n{}", notice(deprecation), one.description).trim_end());
        }
        None => entry.set_some("description", (!one.description.is_empty()).then_some(&one.description)),
    }
    entry
}

fn retirement(deprecation: &ToolDeprecation) -> Option<String> {
    if deprecation.retire_at_ms == 0 { None } else { Timestamp(deprecation.retire_at_ms).rfc3339() }
}

fn notice(deprecation: &ToolDeprecation) -> String {
    let mut notice = "Deprecated".to_owned();
    if let Some((date, _)) = retirement(deprecation).as_deref().and_then(|at| at.split_once('T')) {
        notice.extend([", to be retired on ", date]);
    }
    if !deprecation.reason.is_empty() {
        notice.extend([": ", deprecation.reason.trim_end_matches('.')]);
    }
    notice + "."
}

/// Returns what the Host adds to the `_meta` of every entry.
pub(crate) fn own(one: &ToolSummary) -> Object {
    let mut own = Object::default()
        .with(extension::TOOL_VERSION, &one.version)
        .with(extension::CLASSIFICATION, &one.classification);
    if let Some(deprecation) = &one.deprecation {
        let mut said = Object::default();
        said.set_some("retireAt", retirement(deprecation));
        for (name, text) in [("successor", &deprecation.successor), ("reason", &deprecation.reason)] {
            said.set_some(name, (!text.is_empty()).then_some(text));
        }
        own.set(extension::DEPRECATED, said);
    }
    own
}

/// Ends an entry with its icons and `_meta`, and removes what `revision` lacks. `own` is what the Host adds to `_meta`.
pub(crate) fn end(revision: Revision, mut entry: Object, imported: Option<&Object>, own: &Object) -> Object {
    entry.set_some("icons", imported.and_then(|imported| objects(imported.get("icons")?)));
    let mut meta = extension::passed(imported.and_then(|imported| imported.read("_meta")));
    for name in own.names() {
        meta.set_some(name, own.get(name));
    }
    entry.set("_meta", meta);
    content::strip(revision, &mut entry);
    entry
}

/// Returns the annotations that the server gave.
pub(crate) fn annotations(imported: &Object) -> Option<Object> {
    imported.read("annotations").map(Object::without_nulls)
}

/// Reads an array of objects. Clients refuse a whole list for one malformed entry, so anything else is left out.
pub(crate) fn objects(array: &RawValue) -> Option<Vec<Object>> {
    let all: Vec<Object> = serde_json::from_str(array.get()).ok()?;
    Some(all.into_iter().map(Object::without_nulls).collect())
}
