use std::collections::HashSet;

use serde_json::{Map, Value};

use crate::{Error, Filter, Schema, path::Path, schema::Attribute};

/// Changes that one request may have.
const MAX_OPERATIONS: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Add,
    Replace,
    Remove,
}

/// Changes a resource as a request says, all of it or nothing; returns what is to be kept.
///
/// Source: RFC 7644 §3.5.2. Where clients write what it does not have, and mean one thing by it, that is done.
///
/// # Errors
/// What of the request can't be.
pub fn patch(schema: &Schema, resource: &Value, request: &Value) -> Result<Value, Error> {
    let operations = member(request, "operations").and_then(Value::as_array);
    let operations = operations.ok_or_else(|| Error::Syntax("Operations is missing".into()))?;
    if operations.len() > MAX_OPERATIONS {
        return Err(Error::TooMany(format!("a request changes at most {MAX_OPERATIONS} times")));
    }
    let mut changed = resource.clone();
    for operation in operations {
        let change =
            match member(operation, "op").and_then(Value::as_str).map(str::to_ascii_lowercase).as_deref() {
                Some("add") => Change::Add,
                Some("replace") => Change::Replace,
                Some("remove") => Change::Remove,
                _ => return Err(Error::Syntax("op is add, replace or remove".into())),
            };
        let value = member(operation, "value").unwrap_or(&Value::Null);
        match (member(operation, "path").and_then(Value::as_str).filter(|path| !path.is_empty()), value) {
            (Some(path), value) => at(schema, &mut changed, change, path, value)?,
            (None, Value::Object(values)) if change != Change::Remove => {
                at_each(schema, &mut changed, change, "", values)?;
            }
            (None, _) if change == Change::Remove => return Err(Error::NoTarget),
            (None, _) => return Err(Error::Syntax("value is an object where there is no path".into())),
        }
    }
    schema.accept(&changed)
}

/// Returns a member of an object, whatever the case of its name.
fn member<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    value.as_object()?.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

/// Changes each attribute of an object, whose names stand behind `prefix`. What the Host does not know is left out, as where a resource is made.
fn at_each(
    schema: &Schema,
    resource: &mut Value,
    change: Change,
    prefix: &str,
    values: &Map<String, Value>,
) -> Result<(), Error> {
    for (name, value) in values {
        let path = format!("{prefix}{name}");
        if schema.find(&path).and_then(|target| target.attribute).is_some_and(|known| known.read_only) {
            continue;
        }
        match at(schema, resource, change, &path, value) {
            Err(Error::Path(_)) => {}
            done => done?,
        }
    }
    Ok(())
}

fn at(schema: &Schema, resource: &mut Value, change: Change, path: &str, value: &Value) -> Result<(), Error> {
    // The schemas follow from what there is.
    if path.eq_ignore_ascii_case("schemas") || schema.is_foreign(path) {
        return Ok(());
    }
    let Path { target, filter } = Path::parse(schema, path).map_err(Error::Path)?;
    if let Some(id) = target.extension
        && target.attribute.is_none()
        && let Value::Object(values) = value
        && change != Change::Remove
    {
        // An empty name would lead here again.
        let named = values.iter().filter(|(name, _)| !name.trim().is_empty());
        let named = named.map(|(name, value)| (name.clone(), value.clone())).collect();
        return at_each(schema, resource, change, &format!("{id}:"), &named);
    }
    let within = resource.as_object_mut().ok_or(Error::NoTarget)?;
    let Some(attribute) = target.attribute else {
        within.remove(target.extension.unwrap_or_default());
        return Ok(());
    };
    let within = match target.extension {
        Some(id) => {
            within.entry(id).or_insert_with(|| Map::new().into()).as_object_mut().ok_or(Error::NoTarget)?
        }
        None => within,
    };
    of_attribute(within, change, attribute, target.part, filter, value)
}

fn of_attribute(
    within: &mut Map<String, Value>,
    change: Change,
    attribute: &'static Attribute,
    part: Option<&'static Attribute>,
    filter: Option<Filter>,
    value: &Value,
) -> Result<(), Error> {
    if attribute.read_only {
        return Err(Error::Mutability(attribute.name.into()));
    }
    if attribute.ignored || part.is_some_and(|part| part.read_only) {
        return Ok(());
    }
    let removes = change == Change::Remove || value.is_null();
    if removes && attribute.required && part.is_none() {
        return Err(Error::Mutability(attribute.name.into()));
    }
    let old = within.remove(attribute.name);
    let new = match (filter, part) {
        (Some(filter), part) => of_values(attribute, old, change, part, &filter, value)?,
        (None, Some(part)) if attribute.many => {
            // A part of all of them.
            let everything = |old: &Value| set_part(old, part, if removes { &Value::Null } else { value });
            old.map(|old| old.as_array().into_iter().flatten().map(everything).collect())
        }
        (None, Some(part)) => {
            let old = old.unwrap_or_else(|| Map::new().into());
            Some(set_part(&old, part, if removes { &Value::Null } else { value }))
        }
        // Some clients say which values they mean beside the path.
        (None, None) if change == Change::Remove && attribute.many && !value.is_null() => {
            let gone = list(attribute.accept(value)?);
            let gone: HashSet<&Value> = gone.iter().filter_map(|one| one.get("value")).collect();
            let mut left = list(old);
            left.retain(|one| one.get("value").is_none_or(|value| !gone.contains(value)));
            Some(left.into())
        }
        (None, None) if removes => None,
        (None, None) => {
            let value = attribute.accept(value)?;
            match (change, old, value) {
                (Change::Add, old, value) if attribute.many => Some(joined(list(old), list(value))),
                // Parts that are not named stay, also in a replacement (RFC 7644 §3.5.2.3).
                (_, Some(Value::Object(mut old)), Some(Value::Object(value))) => {
                    old.extend(value);
                    Some(old.into())
                }
                (_, _, value) => value,
            }
        }
    };
    if let Some(new) = new {
        within.insert(attribute.name.into(), new);
    }
    Ok(())
}

/// Changes the values that a filter matches.
fn of_values(
    attribute: &'static Attribute,
    old: Option<Value>,
    change: Change,
    part: Option<&'static Attribute>,
    filter: &Filter,
    value: &Value,
) -> Result<Option<Value>, Error> {
    let mut values = list(old);
    let removes = change == Change::Remove || value.is_null();
    if removes && part.is_none() {
        values.retain(|one| !filter.matches(one));
        return Ok(Some(values.into()));
    }
    let changed = |old: &Value| -> Value {
        match (part, value) {
            (Some(part), _) if removes => set_part(old, part, &Value::Null),
            (Some(part), value) => set_part(old, part, value),
            (None, Value::Object(more)) => {
                let mut one = old.as_object().cloned().unwrap_or_default();
                one.extend(more.clone());
                one.into()
            }
            (None, value) => value.clone(),
        }
    };
    let matches: Vec<bool> = values.iter().map(|one| filter.matches(one)).collect();
    let mut is_primary = false;
    for (one, _) in values.iter_mut().zip(&matches).filter(|(_, matches)| **matches) {
        *one = list(attribute.accept(&changed(one))?).pop().unwrap_or_default();
        is_primary |= one["primary"] == true;
    }
    // A new primary value takes the place of the old.
    for (other, _) in values.iter_mut().zip(&matches).filter(|(_, matches)| is_primary && !**matches) {
        other.as_object_mut().map(|other| other.remove("primary"));
    }
    values.retain(|one| !one.is_null());
    let met = matches.contains(&true);
    if !met && !removes {
        // What is to be changed is made, if the filter says what it is.
        let example = filter.example().ok_or(Error::NoTarget)?;
        values = list(Some(joined(values, list(attribute.accept(&changed(&example))?))));
    }
    Ok(Some(values.into()))
}

fn list(value: Option<Value>) -> Vec<Value> {
    match value {
        Some(Value::Array(values)) => values,
        Some(Value::Null) | None => Vec::new(),
        Some(one) => vec![one],
    }
}

/// Adds values that are not there yet. A new primary one takes the place of the old.
fn joined(mut old: Vec<Value>, new: Vec<Value>) -> Value {
    if new.iter().any(|one| one.get("primary") == Some(&true.into())) {
        for one in old.iter_mut().filter_map(Value::as_object_mut) {
            one.remove("primary");
        }
    }
    let same = |a: &Value, b: &Value| {
        a == b
            || (a.get("value").is_some()
                && a.get("value") == b.get("value")
                && a.get("type") == b.get("type"))
    };
    for one in new {
        match old.iter_mut().find(|old| same(old, &one)) {
            Some(old) => *old = one,
            None => old.push(one),
        }
    }
    old.into()
}

fn set_part(old: &Value, part: &Attribute, value: &Value) -> Value {
    let mut one = old.as_object().cloned().unwrap_or_default();
    if value.is_null() {
        one.remove(part.name);
    } else {
        one.insert(part.name.into(), value.clone());
    }
    one.into()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::ENTERPRISE;

    fn patched(operations: Value) -> Result<Value, Error> {
        let user = json!({
            "userName": "alice",
            "name": { "givenName": "Alice" },
            "emails": [{ "type": "work", "value": "a@x", "primary": true }],
        });
        patch(&Schema::USERS, &user, &json!({ "Operations": operations }))
    }

    #[test]
    fn changes_are_made_as_the_standard_and_as_clients_have_them() {
        let cases = [
            (json!({ "op": "Replace", "path": "active", "value": "False" }), "/active", json!(false)),
            (json!({ "op": "replace", "value": { "active": false, "unknown": 1 } }), "/active", json!(false)),
            (
                json!({ "op": "add", "path": "name", "value": { "familyName": "Ant" } }),
                "/name",
                json!({ "givenName": "Alice", "familyName": "Ant" }),
            ),
            (
                json!({ "op": "replace", "value": { "name.familyName": "Ant" } }),
                "/name/familyName",
                json!("Ant"),
            ),
            (
                json!({ "op": "replace", "path": "emails[type eq \"work\"].value", "value": "b@x" }),
                "/emails/0/value",
                json!("b@x"),
            ),
            (
                json!({ "op": "add", "path": "emails[type eq \"home\"].value", "value": "c@x" }),
                "/emails/1",
                json!({ "type": "home", "value": "c@x" }),
            ),
            (json!({ "op": "remove", "path": "emails[type eq \"work\"]" }), "/emails", Value::Null),
            (json!({ "op": "remove", "path": "emails" }), "/emails", Value::Null),
            (
                json!({ "op": "add", "path": "emails", "value": [{ "value": "d@x", "primary": true }] }),
                "/emails/0/primary",
                Value::Null,
            ),
        ];
        for (operation, at, expected) in cases {
            let kept = patched(json!([operation])).unwrap();
            assert_eq!(kept.pointer(at).cloned().unwrap_or_default(), expected, "{operation}: {kept}");
        }
        let department =
            json!([{ "op": "add", "path": format!("{ENTERPRISE}:department"), "value": "Tools" }]);
        assert_eq!(patched(department).unwrap()[ENTERPRISE]["department"], "Tools");
    }

    /// Source: RFC 7643 §4.1, §4.3; Microsoft, "Known issues with SCIM 2.0 protocol compliance".
    #[test]
    fn no_attribute_of_the_standard_keeps_somebody_from_being_disabled() {
        let parts = ["formatted", "streetAddress", "locality", "region", "postalCode", "country"];
        let addresses = parts.map(|part| format!("addresses[type eq \"work\"].{part}"));
        let lists = ["ims", "photos", "entitlements", "roles", "x509Certificates", "phoneNumbers"];
        let values = lists.map(|list| format!("{list}[primary eq \"True\"].value"));
        let others = [
            "profileUrl",
            "password",
            "roles",
            "manager",
            "urn:ietf:params:scim:schemas:extension:Acme:2.0:User:floor",
        ];
        let enterprise =
            [":manager", ":manager.displayName", ".division"].map(|rest| format!("{ENTERPRISE}{rest}"));
        for path in addresses.into_iter().chain(values).chain(others.map(String::from)).chain(enterprise) {
            for op in ["Add", "Replace", "Remove"] {
                let disable = json!({ "op": "Replace", "path": "active", "value": "False" });
                let kept = patched(json!([{ "op": op, "path": path, "value": "x" }, disable]));
                assert_eq!(kept.map(|kept| kept["active"].clone()), Ok(json!(false)), "{op} {path}");
            }
        }
        let whole = json!({ "active": false, "groups": [], "addresses": [{ "formatted": "1 Road\nTown" }] });
        let kept = patched(json!([{ "op": "replace", "value": whole }])).unwrap();
        assert_eq!((&kept["active"], kept.get("addresses")), (&json!(false), None));
    }

    #[test]
    fn a_change_leaves_what_it_does_not_name() {
        let kept = patched(json!([
            { "op": "replace", "path": "name", "value": { "familyName": "Ant" } },
            { "op": "add", "path": ENTERPRISE, "value": { "department": "Tools", "division": "Old" } },
            { "op": "replace", "value": { ENTERPRISE: { "Division": "New", "": {} } } },
            { "op": "add", "path": "emails[type eq \"home\"].value", "value": "b@x" },
            { "op": "replace", "path": "emails[type eq \"home\"].primary", "value": "True" },
        ]));
        let emails =
            json!([{ "type": "work", "value": "a@x" }, { "type": "home", "value": "b@x", "primary": true }]);
        let expected = json!({
            "userName": "alice", "name": { "givenName": "Alice", "familyName": "Ant" }, "emails": emails,
            ENTERPRISE: { "department": "Tools", "division": "New" },
        });
        assert_eq!(kept, Ok(expected));
    }

    #[test]
    fn members_come_and_go() {
        let group = json!({ "displayName": "g", "members": [{ "value": "1" }, { "value": "2" }] });
        let apply = |operation: Value| {
            let kept = patch(&Schema::GROUPS, &group, &json!({ "operations": [operation] })).unwrap();
            kept["members"]
                .as_array()
                .into_iter()
                .flatten()
                .map(|one| one["value"].as_str().unwrap().to_owned())
                .collect::<String>()
        };
        assert_eq!(
            apply(json!({ "op": "add", "path": "members", "value": [{ "value": "3" }, { "value": "1" }] })),
            "123"
        );
        assert_eq!(apply(json!({ "op": "remove", "path": "members[value eq \"1\"]" })), "2");
        assert_eq!(apply(json!({ "op": "remove", "path": "members", "value": [{ "value": "2" }] })), "1");
        assert_eq!(apply(json!({ "op": "replace", "path": "members", "value": [{ "value": "9" }] })), "9");
        assert_eq!(apply(json!({ "op": "remove", "path": "members" })), "");
        assert_eq!(apply(json!({ "op": "remove", "path": "members", "value": { "value": "2" } })), "1");
        assert_eq!(apply(json!({ "op": "add", "path": "members", "value": [] })), "12");
        // How Okta renames a group.
        assert_eq!(apply(json!({ "op": "replace", "value": { "id": "7", "displayName": "h" } })), "12");
    }

    #[test]
    fn what_can_not_be_changed_is_refused() {
        let refused = |operation: Value| patched(json!([operation])).unwrap_err();
        assert!(matches!(refused(json!({ "op": "remove", "path": "userName" })), Error::Mutability(_)));
        assert!(matches!(
            refused(json!({ "op": "add", "path": "groups", "value": [] })),
            Error::Mutability(_)
        ));
        assert!(matches!(refused(json!({ "op": "add", "path": "colour", "value": 1 })), Error::Path(_)));
        assert!(matches!(refused(json!({ "op": "move" })), Error::Syntax(_)));
        assert_eq!(refused(json!({ "op": "remove" })), Error::NoTarget);
        assert_eq!(
            refused(json!({ "op": "replace", "path": "emails[value co \"q\"].value", "value": "x" })),
            Error::NoTarget
        );
        assert!(matches!(patch(&Schema::USERS, &json!({}), &json!({})), Err(Error::Syntax(_))));
    }
}
