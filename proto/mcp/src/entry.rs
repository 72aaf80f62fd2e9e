//! Fields shared by the entries of all MCP lists.

use aesp_proto::v1::{ContractTraits, ToolSummary};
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
    entry.set_some("description", (!one.description.is_empty()).then_some(&one.description));
    entry
}

/// Ends an entry with its icons and `_meta`, and removes what `revision` lacks. `own` is what the Host adds to `_meta`.
pub(crate) fn end(revision: Revision, mut entry: Object, imported: Option<&Object>, own: &Object) -> Object {
    entry.set_some("icons", imported.and_then(|imported| objects(imported.get("icons")?)));
    let mut meta = imported.and_then(|imported| imported.read::<Object>("_meta")).unwrap_or_default();
    // No server speaks for the Host.
    meta.retain(|name| !name.starts_with(extension::PREFIX));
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
