//! Takes JSON apart one level at a time. Values stay slices of the document, so a large feed is never held as a tree.

use std::{borrow::Cow, fmt};

use serde::{
    Deserializer as _,
    de::{MapAccess, Visitor},
};
use serde_json::{Deserializer, value::RawValue};

/// An object's keys, in the order of the document, each with the JSON text of its value.
pub(super) struct Object<'a>(pub(super) Vec<(String, &'a str)>);

impl<'a> Object<'a> {
    pub(super) fn parse(json: &'a str) -> Option<Self> {
        let mut reader = Deserializer::from_str(json);
        reader.deserialize_map(Members).ok()
    }

    /// Returns the JSON text of a member that isn't null.
    pub(super) fn get(&self, key: &str) -> Option<&'a str> {
        self.0.iter().find(|(name, json)| name == key && *json != "null").map(|(_, json)| *json)
    }

    /// Returns the [`scalar`] of a member, or an empty text.
    pub(super) fn text(&self, key: &str) -> Cow<'a, str> {
        self.get(key).map(scalar).unwrap_or_default()
    }
}

struct Members;

impl<'de> Visitor<'de> for Members {
    type Value = Object<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some((key, value)) = map.next_entry::<String, &'de RawValue>()? {
            members.push((key, value.get()));
        }
        Ok(Object(members))
    }
}

/// Returns the values of a document: one, or several as in JSON Lines.
pub(super) fn values(text: &str) -> Result<Vec<&str>, String> {
    let stream = Deserializer::from_str(text).into_iter::<&RawValue>();
    let values: Result<Vec<&str>, _> = stream.map(|value| value.map(RawValue::get)).collect();
    values.map_err(|error| format!("it is not valid JSON: {error}"))
}

/// Returns the items of an array. Any other value is its own only item.
pub(super) fn items(json: &str) -> Vec<&str> {
    match serde_json::from_str::<Vec<&RawValue>>(json) {
        Ok(items) => items.into_iter().map(RawValue::get).collect(),
        Err(_) => vec![json],
    }
}

pub(super) fn is_container(json: &str) -> bool {
    json.starts_with(['{', '['])
}

/// Returns the content of a string, or a number or boolean as it is written. Any other value gives an empty text.
pub(super) fn scalar(json: &str) -> Cow<'_, str> {
    match json.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        Some(content) if !content.contains('\\') => content.into(),
        Some(_) => serde_json::from_str::<String>(json).unwrap_or_default().into(),
        None if json == "null" || is_container(json) => Cow::Borrowed(""),
        None => json.into(),
    }
}
