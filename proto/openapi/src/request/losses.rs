//! Refuses what a form or multipart body can't carry. A null or an empty list often means "clear this", and the API would report success
//! without having seen it.

use serde_json::{Value, value::RawValue};

use super::value::{is_container, is_json, is_null};
use crate::{Body, BodyFormat, Field, Serialization, Style, json};

/// Only a name that the document declares is quoted.
pub(super) fn check(body: &Body, value: &RawValue, is_declared: impl Fn(&str) -> bool) -> Result<(), String> {
    let members = json::members(value.get()).unwrap_or_default();
    let Some(lost) = members.iter().find(|member| loses(body, &member.name, member.value)) else {
        return Ok(());
    };
    let place = if is_declared(&lost.name) { format!("{:?}", lost.name) } else { "a member".to_owned() };
    let other_way = if body.without_files.is_some() { ", or send it in a call without a file" } else { "" };
    Err(format!(
        "has a null or an empty list or object in {place}, which {} can't carry: leave it out{other_way}",
        body.media_type
    ))
}

fn loses(body: &Body, name: &str, written: &RawValue) -> bool {
    if !is_container(written) {
        return is_null(written);
    }
    let Ok(value) = serde_json::from_str::<Value>(written.get()) else { return false };
    match body.fields.get(name) {
        Some(Field::Value(Serialization::Content { media_type }))
            if is_json(media_type) || body.format == BodyFormat::Form =>
        {
            false
        }
        Some(Field::Value(Serialization::Styled { style: Style::DeepObject, .. })) => {
            loses_at_any_depth(&value)
        }
        Some(Field::Value(Serialization::Styled { explode: false, .. })) => inner(&value).any(Value::is_null),
        Some(Field::Value(Serialization::Styled { .. })) if value.is_object() => {
            is_empty(&value) || inner(&value).any(loses_when_repeated)
        }
        _ => loses_when_repeated(&value),
    }
}

/// A name is repeated for each item of an array, and anything deeper is JSON.
fn loses_when_repeated(value: &Value) -> bool {
    value.is_null() || value.as_array().is_some_and(|items| items.is_empty() || items.contains(&Value::Null))
}

fn loses_at_any_depth(value: &Value) -> bool {
    value.is_null() || is_empty(value) || inner(value).any(loses_at_any_depth)
}

fn is_empty(value: &Value) -> bool {
    (value.is_array() || value.is_object()) && inner(value).next().is_none()
}

fn inner(value: &Value) -> impl Iterator<Item = &Value> {
    let members = value.as_object().into_iter().flat_map(|members| members.values());
    members.chain(value.as_array().into_iter().flatten())
}
