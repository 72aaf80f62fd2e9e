//! Follows references within the document, and no others.

use std::{collections::HashMap, ptr};

use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::text::quoted;

/// The most references that lead to one another.
const MAX_HOPS: usize = 32;
const MAX_REFERENCE_BYTES: usize = 1_024;

/// What references can lead to.
pub(crate) struct References<'d> {
    root: &'d Value,
    /// Schemas by their `$id`, and by `#` and their `$anchor`.
    named: HashMap<String, &'d Value>,
    /// For an object with a reference, the schema around it that has an `$id` or definitions of its own.
    resources: HashMap<*const Value, &'d Value>,
}

impl<'d> References<'d> {
    pub(crate) fn new(root: &'d Value) -> Self {
        let mut references = Self { root, named: HashMap::new(), resources: HashMap::new() };
        references.index(root, None);
        references
    }

    fn index(&mut self, value: &'d Value, mut resource: Option<&'d Value>) {
        let members = match value {
            Value::Object(members) => members,
            Value::Array(items) => return items.iter().for_each(|item| self.index(item, resource)),
            _ => return,
        };
        if let Some(id) = value["$id"].as_str() {
            self.named.entry(id.trim_end_matches('#').to_owned()).or_insert(value);
            resource = Some(value);
        }
        if let Some(anchor) = value["$anchor"].as_str() {
            self.named.entry(format!("#{anchor}")).or_insert(value);
        }
        let has_definitions = members.contains_key("$defs") || members.contains_key("definitions");
        if has_definitions && resource.is_none() && !ptr::eq(value, self.root) {
            resource = Some(value);
        }
        if let Some(resource) = resource
            && value["$ref"].is_string()
        {
            self.resources.insert(ptr::from_ref(value), resource);
        }
        members.values().for_each(|member| self.index(member, resource));
    }

    /// Returns what an object's `$ref` leads to; nothing if it has none.
    pub(super) fn target(&self, holder: &'d Value) -> Result<Option<&'d Value>, String> {
        let Some(reference) = holder["$ref"].as_str() else { return Ok(None) };
        let wrong = |what: &str| format!("the reference {} {what}", quoted(reference));
        if reference.len() > MAX_REFERENCE_BYTES {
            return Err(wrong("is too long"));
        }
        let (address, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        let documents = if address.is_empty() {
            match self.resources.get(&ptr::from_ref(holder)).copied() {
                Some(resource) if resource["$id"].is_string() => vec![resource, self.root],
                // Generators paste schemas with their definitions, and leave the references as they were.
                Some(resource) => vec![self.root, resource],
                None => vec![self.root],
            }
        } else {
            let outside =
                || wrong("leads outside the document, and nothing is fetched: bundle the files into one");
            vec![*self.named.get(address).ok_or_else(outside)?]
        };
        let found = if fragment.is_empty() || fragment.starts_with('/') {
            let decoded = percent_decode_str(fragment).decode_utf8_lossy();
            documents
                .into_iter()
                .find_map(|document| document.pointer(&decoded).or_else(|| document.pointer(fragment)))
        } else {
            self.named.get(&format!("#{fragment}")).copied()
        };
        found.map(Some).ok_or_else(|| wrong("leads to nothing in the document"))
    }

    /// Returns the object at the end of a chain of references, which may be the value itself.
    pub(super) fn follow(&self, start: &'d Value) -> Result<&'d Value, String> {
        let mut value = start;
        for _ in 0..MAX_HOPS {
            match self.target(value)? {
                Some(target) => value = target,
                None => return Ok(value),
            }
        }
        let reference = quoted(start["$ref"].as_str().unwrap_or_default());
        Err(format!("the reference {reference} leads in a circle, or through more than {MAX_HOPS} others"))
    }
}
