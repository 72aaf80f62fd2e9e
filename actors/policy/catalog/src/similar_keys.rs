//! Refuses keys that a server may take for another one. Go's `encoding/json`, and .NET's with its web defaults, match keys in any letter
//! case, so `Path` would reach such a server as the `path` that no policy has read.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    rc::Rc,
};

use serde_json::{Map, Value};
use unicode_normalization::UnicodeNormalization as _;

/// Keywords whose schemas describe the same value as the schema that has them.
const BESIDE: [&str; 6] = ["allOf", "anyOf", "oneOf", "if", "then", "else"];

/// Checks the keys of one contract's arguments.
#[derive(Debug)]
pub(crate) struct SimilarKeys {
    /// Whether every name in the schema is in lower-case ASCII. Then keys of that form can be like no other.
    has_plain_names: bool,
}

impl SimilarKeys {
    pub(crate) fn new(schema: &Value) -> Self {
        Self { has_plain_names: declares_plain_names(schema) }
    }

    /// Refuses a key that differs only in letter case or Unicode form from another key of its object, or from a name that the schema
    /// declares there, unless the schema declares both. The reason quotes only the schema.
    pub(crate) fn check(&self, schema: &Value, arguments: &Value) -> Result<(), String> {
        if self.has_plain_names && has_plain_keys(arguments) {
            return Ok(());
        }
        Walk { root: schema, levels: HashMap::new() }.check(&[schema], arguments)
    }
}

fn is_plain(key: &str) -> bool {
    key.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase())
}

fn has_plain_keys(value: &Value) -> bool {
    match value {
        Value::Object(members) => members.iter().all(|(key, member)| is_plain(key) && has_plain_keys(member)),
        Value::Array(items) => items.iter().all(has_plain_keys),
        _ => true,
    }
}

fn declares_plain_names(schema: &Value) -> bool {
    match schema {
        Value::Object(keywords) => {
            names_of(schema).all(is_plain) && keywords.values().all(declares_plain_names)
        }
        Value::Array(schemas) => schemas.iter().all(declares_plain_names),
        _ => true,
    }
}

fn names_of(schema: &Value) -> impl Iterator<Item = &str> {
    let properties = schema["properties"].as_object().into_iter().flat_map(Map::keys);
    let required = schema["required"].as_array().into_iter().flatten();
    properties.map(String::as_str).chain(required.filter_map(Value::as_str))
}

/// Upper case first, so that `ſ` and `ı` meet `s` and `i`, as they do in some decoders.
fn folded(key: &str) -> String {
    key.nfkc().flat_map(char::to_uppercase).flat_map(char::to_lowercase).collect()
}

/// Returns a schema, or each of a list.
fn each(schemas: &Value) -> impl Iterator<Item = &Value> {
    let all = schemas.as_array().map_or(std::slice::from_ref(schemas), Vec::as_slice);
    all.iter().filter(|schema| schema.is_object())
}

/// All that may describe one value.
struct Level<'s> {
    schemas: Vec<&'s Value>,
    names: HashSet<&'s str>,
    by_folded: HashMap<String, &'s str>,
}

impl<'s> Level<'s> {
    fn check_keys(&self, members: &Map<String, Value>) -> Result<(), String> {
        let mut seen = HashSet::new();
        for key in members.keys().filter(|key| !self.names.contains(key.as_str())) {
            let folded = folded(key);
            if let Some(name) = self.by_folded.get(&folded) {
                return Err(format!("a key differs from {name:?} only in letter case or Unicode form"));
            }
            if !seen.insert(folded) {
                return Err("two keys of an object differ only in letter case or Unicode form".to_owned());
            }
        }
        Ok(())
    }

    fn of_member(&self, key: &str) -> Vec<&'s Value> {
        let mut found = Vec::new();
        for schema in self.schemas.iter().copied() {
            if let Some(declared) = schema["properties"].get(key) {
                found.push(declared);
            } else {
                found.extend(each(&schema["additionalProperties"]));
                found.extend(schema["patternProperties"].as_object().into_iter().flat_map(Map::values));
            }
        }
        found
    }

    fn of_items(&self) -> Vec<&'s Value> {
        let all = self.schemas.iter().copied();
        all.flat_map(|schema| each(&schema["items"]).chain(each(&schema["prefixItems"]))).collect()
    }
}

struct Walk<'s> {
    root: &'s Value,
    /// By the addresses of the schemas that they begin with, so that the items of a list share one.
    levels: HashMap<Vec<*const Value>, Rc<Level<'s>>>,
}

impl<'s> Walk<'s> {
    fn check(&mut self, schemas: &[&'s Value], value: &Value) -> Result<(), String> {
        match value {
            Value::Object(members) => {
                let level = self.level(schemas);
                level.check_keys(members)?;
                let mut nested = members.iter().filter(|(_, member)| member.is_object() || member.is_array());
                nested.try_for_each(|(key, member)| self.check(&level.of_member(key), member))
            }
            Value::Array(items) => {
                let schemas = self.level(schemas).of_items();
                items.iter().try_for_each(|item| self.check(&schemas, item))
            }
            _ => Ok(()),
        }
    }

    fn level(&mut self, schemas: &[&'s Value]) -> Rc<Level<'s>> {
        let root = self.root;
        let addresses = schemas.iter().map(|schema| std::ptr::from_ref(*schema)).collect();
        let level = self.levels.entry(addresses).or_insert_with(|| {
            let schemas = with_related(root, schemas);
            let names: HashSet<_> = schemas.iter().copied().flat_map(names_of).collect();
            let by_folded = names.iter().map(|name| (folded(name), *name)).collect();
            Rc::new(Level { schemas, names, by_folded })
        });
        Rc::clone(level)
    }
}

/// Returns the schemas with all that they refer to or combine.
fn with_related<'s>(root: &'s Value, schemas: &[&'s Value]) -> Vec<&'s Value> {
    let mut waiting = schemas.to_vec();
    let mut seen = BTreeSet::new();
    let mut all = Vec::new();
    while let Some(schema) = waiting.pop() {
        if !seen.insert(std::ptr::from_ref(schema)) {
            continue;
        }
        all.push(schema);
        waiting.extend(BESIDE.iter().flat_map(|keyword| each(&schema[*keyword])));
        let target = schema["$ref"].as_str().and_then(|target| target.strip_prefix('#'));
        waiting.extend(target.and_then(|pointer| root.pointer(pointer)));
    }
    all
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn check(arguments: &Value) -> Result<(), String> {
        let schema = json!({
            "properties": {
                "path": { "type": "string" },
                "dryRun": { "type": "boolean" },
                "flags": { "properties": { "v": {}, "V": {} } },
                "fields": { "type": "object" },
                "edits": { "items": { "anyOf": [{ "$ref": "#/$defs/edit" }, { "type": "null" }] } },
            },
            "$defs": { "edit": { "properties": { "task": {}, "next": { "$ref": "#/$defs/edit" } } } },
        });
        SimilarKeys::new(&schema).check(&schema, arguments)
    }

    #[test]
    fn a_key_that_a_decoder_may_take_for_another_is_refused() {
        for arguments in [
            json!({ "path": "/work", "Path": "/etc" }),
            json!({ "PATH": "/etc" }),
            json!({ "ｐath": "/etc" }),
            json!({ "dryrun": false }),
            json!({ "edits": [{ "task": 1 }, { "next": { "ta\u{17f}\u{212a}": 2 } }] }),
            json!({ "fields": { "caf\u{e9}": 1, "cafe\u{301}": 2 } }),
            json!({ "unknown": [{ "to": 1, "To": 2 }] }),
        ] {
            assert!(check(&arguments).unwrap_err().contains("letter case"), "{arguments}");
        }
    }

    #[test]
    fn keys_that_are_declared_or_like_no_other_in_their_place_pass() {
        for arguments in [
            json!({ "path": "/work", "dryRun": true }),
            json!({ "flags": { "v": 1, "V": 2 } }),
            json!({ "path": "/work", "fields": { "Path": "a column", "Größe": 1 } }),
        ] {
            assert_eq!(check(&arguments), Ok(()), "{arguments}");
        }
    }
}
