use serde_json::{Map, Value};

use crate::{Error, Schema, path::Target};

/// What of a resource is returned: all of it, only some attributes, or all but some. Its id and schemas always are.
///
/// Source: RFC 7644 §3.9.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Projection {
    only: Option<Vec<Wanted>>,
    without: Vec<Wanted>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Wanted {
    Known(Target),
    /// `meta`, which has no schema.
    Meta,
}

const ALWAYS: [&str; 2] = ["schemas", "id"];

impl Projection {
    /// Reads lists of names, separated by commas; empty ones say nothing.
    ///
    /// # Errors
    /// [`Error::Value`] if both are given.
    pub fn parse(schema: &Schema, attributes: &str, excluded: &str) -> Result<Self, Error> {
        if !attributes.is_empty() && !excluded.is_empty() {
            return Err(Error::Value("attributes and excludedAttributes exclude each other".into()));
        }
        // What there is not is not returned, whoever asks.
        let read =
            |names: &str| names.split(',').filter_map(|name| wanted(schema, name.trim())).collect::<Vec<_>>();
        Ok(Self { only: (!attributes.is_empty()).then(|| read(attributes)), without: read(excluded) })
    }

    /// Returns what of a resource is returned.
    #[must_use]
    pub fn apply(&self, resource: &Value) -> Value {
        let Some(all) = resource.as_object() else { return resource.clone() };
        let Some(only) = &self.only else {
            let mut left = all.clone();
            for gone in &self.without {
                take(&mut left, gone);
            }
            return left.into();
        };
        let mut kept = Map::new();
        for name in ALWAYS {
            if let Some(value) = all.get(name) {
                kept.insert(name.into(), value.clone());
            }
        }
        let mut left = all.clone();
        for one in only {
            give(&mut kept, &mut left, one);
        }
        kept.into()
    }
}

fn wanted(schema: &Schema, name: &str) -> Option<Wanted> {
    if name.eq_ignore_ascii_case("meta") {
        return Some(Wanted::Meta);
    }
    schema.find(name).map(Wanted::Known)
}

/// Removes an attribute, or a part of its values; returns it as it stood there.
fn take(from: &mut Map<String, Value>, wanted: &Wanted) -> Option<Value> {
    let target = match wanted {
        Wanted::Meta => return from.remove("meta"),
        Wanted::Known(target) => target,
    };
    let within = match target.extension {
        Some(id) if target.attribute.is_none() => return from.remove(id),
        Some(id) => from.get_mut(id)?.as_object_mut()?,
        None => from,
    };
    let attribute = target.attribute?;
    let Some(part) = target.part else { return within.remove(attribute.name) };
    let one = |value: &mut Value| {
        let part_of = value.as_object_mut().and_then(|value| value.remove_entry(part.name));
        Value::Object(part_of.into_iter().collect())
    };
    match within.get_mut(attribute.name)? {
        Value::Array(values) => Some(values.iter_mut().map(one).collect()),
        value => Some(one(value)),
    }
}

fn give(kept: &mut Map<String, Value>, from: &mut Map<String, Value>, wanted: &Wanted) {
    let Some(value) = take(from, wanted) else { return };
    let (within, name) = match wanted {
        Wanted::Meta => (kept, "meta"),
        Wanted::Known(Target { extension: Some(id), attribute: None, .. }) => (kept, *id),
        Wanted::Known(Target { extension, attribute: Some(attribute), .. }) => {
            let within = match extension {
                Some(id) => match kept.entry(*id).or_insert_with(|| Map::new().into()) {
                    Value::Object(within) => within,
                    _ => return,
                },
                None => kept,
            };
            (within, attribute.name)
        }
        Wanted::Known(_) => return,
    };
    merge(within.entry(name).or_insert(Value::Null), value);
}

/// Puts parts together that were asked for one by one.
fn merge(kept: &mut Value, more: Value) {
    match (kept, more) {
        (Value::Object(kept), Value::Object(more)) => kept.extend(more),
        (Value::Array(kept), Value::Array(more)) if kept.len() == more.len() => {
            kept.iter_mut().zip(more).for_each(|(kept, more)| merge(kept, more));
        }
        (kept, more) => *kept = more,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::ENTERPRISE;

    #[test]
    fn what_is_asked_for_is_returned_and_what_always_is() {
        let user = json!({
            "schemas": ["x"], "id": "1", "userName": "alice", "meta": { "version": "1" },
            "emails": [{ "type": "work", "value": "a@x" }, { "value": "b@x" }],
            ENTERPRISE: { "department": "Tools", "division": "D" },
        });
        let of = |attributes: &str, excluded: &str| {
            Projection::parse(&Schema::USERS, attributes, excluded).unwrap().apply(&user)
        };
        assert_eq!(of("", ""), user);
        assert_eq!(of("USERNAME, colour", ""), json!({ "schemas": ["x"], "id": "1", "userName": "alice" }));
        let parts = of("emails.value,emails.type", "");
        assert_eq!(parts["emails"], user["emails"]);
        assert_eq!(of(&format!("{ENTERPRISE}:department"), "")[ENTERPRISE], json!({ "department": "Tools" }));
        assert_eq!(of(ENTERPRISE, "")[ENTERPRISE], user[ENTERPRISE]);
        let without = of("", "id,meta,emails.type");
        assert_eq!((&without["id"], &without["meta"]), (&json!("1"), &Value::Null));
        assert_eq!(without["emails"], json!([{ "value": "a@x" }, { "value": "b@x" }]));
        assert!(Projection::parse(&Schema::USERS, "id", "meta").is_err());
    }
}
