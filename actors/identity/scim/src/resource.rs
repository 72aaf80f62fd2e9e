use serde_json::{Map, Value, json};

use crate::{
    Error, Schema,
    path::{Target, named},
    schema::{Attribute, Kind},
};

/// Bytes that one text may have, and values that one attribute may have.
const MAX_TEXT_BYTES: usize = 1_024;
const MAX_VALUES: usize = 10_000;

/// Returns the value of an attribute, where a resource has one.
pub(crate) fn value_of<'v>(resource: &'v Value, target: &Target) -> Option<&'v Value> {
    let within = match target.extension {
        Some(id) => resource.get(id)?,
        None => resource,
    };
    target.attribute.map_or(Some(within), |attribute| within.get(attribute.name))
}

pub(crate) fn part_of<'v>(value: &'v Value, part: &str) -> Option<&'v Value> {
    value.as_object()?.get(part)
}

impl Schema {
    /// Makes what a client sent into what is kept: attributes that the Host knows, under their own names and of their types, without those that
    /// only the Host says. What it does not know is left out.
    ///
    /// # Errors
    /// [`Error::Syntax`], [`Error::Value`].
    pub fn accept(&self, sent: &Value) -> Result<Value, Error> {
        let sent = sent.as_object().ok_or_else(|| Error::Syntax("a resource is an object".into()))?;
        let mut kept = accept_all(self.attributes, sent)?;
        if let Some((id, attributes)) = self.extension
            && let Some((_, more)) = sent.iter().find(|(name, _)| name.eq_ignore_ascii_case(id))
            && let Some(more) = more.as_object()
        {
            let more = accept_all(attributes, more)?;
            if !more.is_empty() {
                kept.insert(id.into(), more.into());
            }
        }
        Ok(Value::Object(kept))
    }

    /// Returns the schemas that a resource names.
    #[must_use]
    pub fn ids(&self, resource: &Value) -> Value {
        match self.extension {
            Some((id, _)) if resource.get(id).is_some() => json!([self.id, id]),
            _ => json!([self.id]),
        }
    }
}

fn accept_all(
    attributes: &'static [Attribute],
    sent: &Map<String, Value>,
) -> Result<Map<String, Value>, Error> {
    let mut kept = Map::new();
    for (name, value) in sent {
        let Some(attribute) = named(attributes, name).filter(|one| !one.read_only && !one.ignored) else {
            continue;
        };
        if let Some(value) = attribute.accept(value)? {
            kept.insert(attribute.name.into(), value);
        }
    }
    let missing =
        attributes.iter().find(|attribute| attribute.required && !kept.contains_key(attribute.name));
    match missing {
        Some(attribute) => Err(Error::Value(format!("{} is missing", attribute.name))),
        None => Ok(kept),
    }
}

impl Attribute {
    /// Returns a value as it is kept; nothing for one that is none.
    pub(crate) fn accept(&self, value: &Value) -> Result<Option<Value>, Error> {
        if !self.many {
            return match value {
                // As some clients write it.
                Value::Array(values) if values.len() == 1 => self.accept_one(&values[0]),
                value => self.accept_one(value),
            };
        }
        let values = match value {
            Value::Array(values) => values.as_slice(),
            Value::Null => &[],
            one => std::slice::from_ref(one),
        };
        if values.len() > MAX_VALUES {
            return Err(Error::TooMany(format!("{} has more than {MAX_VALUES} values", self.name)));
        }
        let mut kept: Vec<Value> = Vec::with_capacity(values.len());
        for value in values {
            kept.extend(self.accept_one(value)?);
        }
        if kept.iter().filter(|value| value.get("primary") == Some(&true.into())).count() > 1 {
            return Err(Error::Value(format!("only one of {} can be primary", self.name)));
        }
        Ok((!kept.is_empty()).then(|| kept.into()))
    }

    fn accept_one(&self, value: &Value) -> Result<Option<Value>, Error> {
        let wrong = |what: &str| Error::Value(format!("{} is {what}", self.name));
        Ok(match (self.kind, value) {
            (_, Value::Null) => None,
            (Kind::Boolean, Value::Bool(_)) => Some(value.clone()),
            (Kind::Boolean, Value::String(text)) if text.eq_ignore_ascii_case("true") => Some(true.into()),
            (Kind::Boolean, Value::String(text)) if text.eq_ignore_ascii_case("false") => Some(false.into()),
            (Kind::Boolean, _) => return Err(wrong("true or false")),
            (Kind::Text | Kind::Reference(_), Value::String(text)) => {
                if text.len() > MAX_TEXT_BYTES || text.chars().any(char::is_control) {
                    return Err(wrong("a text of at most 1024 bytes without control characters"));
                }
                (!text.is_empty()).then(|| value.clone())
            }
            (Kind::Text, Value::Number(number)) => Some(number.to_string().into()),
            (Kind::Text | Kind::Reference(_), _) => return Err(wrong("a text")),
            (Kind::Complex(parts), Value::Object(sent)) => {
                let kept = accept_all(parts, sent)?;
                (!kept.is_empty()).then(|| kept.into())
            }
            // A value alone stands for what has no other part.
            (Kind::Complex(parts), Value::String(_)) if named(parts, "value").is_some() => {
                self.accept_one(&json!({ "value": value }))?
            }
            (Kind::Complex(_), _) => return Err(wrong("an object")),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ENTERPRISE;

    #[test]
    fn a_resource_is_kept_as_the_schema_has_it() {
        let sent = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
            "id": "mine",
            "USERNAME": "alice",
            "active": "True",
            "title": null,
            "nickName": "",
            "emails": { "value": "a@x", "Primary": true, "colour": "red" },
            "groups": [{ "value": "admins" }],
            "password": "hunter2",
            ENTERPRISE.to_uppercase(): { "manager": "boss", "costCenter": 7 },
        });
        let kept = json!({
            "userName": "alice",
            "active": true,
            "emails": [{ "value": "a@x", "primary": true }],
            ENTERPRISE: { "manager": { "value": "boss" }, "costCenter": "7" },
        });
        assert_eq!(Schema::USERS.accept(&sent).unwrap(), kept);
        assert_eq!(Schema::USERS.accept(&kept).unwrap(), kept);
        assert_eq!(Schema::USERS.ids(&kept).as_array().unwrap().len(), 2);
    }

    #[test]
    fn what_does_not_fit_is_refused() {
        let wrong = [
            json!({}),
            json!({ "userName": "" }),
            json!({ "userName": ["a", "b"] }),
            json!({ "userName": "a\u{0}" }),
            json!({ "userName": "a", "active": 1 }),
            json!({ "userName": "a", "name": "x" }),
            json!({ "userName": "a", "emails": [{ "value": "1", "primary": true }, { "value": "2", "primary": true }] }),
        ];
        for sent in wrong {
            assert!(matches!(Schema::USERS.accept(&sent), Err(Error::Value(_))), "{sent}");
        }
        assert!(matches!(Schema::USERS.accept(&json!([])), Err(Error::Syntax(_))));
    }
}
