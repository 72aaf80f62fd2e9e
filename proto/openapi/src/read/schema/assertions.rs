//! Reads the keywords without subschemas. One whose value is invalid is left out, as are examples and extensions.

use std::collections::HashSet;

use serde_json::{Number, Value};

use super::{Keywords, PUNCTUATION_BYTES, pattern};
use crate::read::{
    Budget,
    text::{is_true, items, members, text},
};

const TYPES: [&str; 7] = ["string", "number", "integer", "boolean", "object", "array", "null"];
const COUNTS: [&str; 8] = [
    "minLength",
    "maxLength",
    "minItems",
    "maxItems",
    "minContains",
    "maxContains",
    "minProperties",
    "maxProperties",
];
/// A float holds integers exactly up to here. A bound beyond only names the range of a machine's type.
const MAX_EXACT: f64 = 9_007_199_254_740_992.0;
const MAX_WORD_BYTES: usize = 128;

pub(super) fn read(schema: &Value, budget: &mut Budget) -> Result<Keywords, String> {
    let types = types(schema);
    let mut keywords = Keywords::new();
    match types.as_slice() {
        [] => None,
        [one] => keywords.insert("type".to_owned(), (*one).into()),
        all => keywords.insert("type".to_owned(), all.into()),
    };
    for (keyword, value) in members(schema) {
        budget.step(1)?;
        let kept = match keyword.as_str() {
            "format" | "contentEncoding" | "contentMediaType" if value.is_string() => {
                Some(text(value, MAX_WORD_BYTES).into())
            }
            "uniqueItems" | "deprecated" if is_true(value) => Some(true.into()),
            "multipleOf" => number(value).filter(is_exact_divisor).map(Value::from),
            "pattern" => {
                budget.step(value.as_str().map_or(0, str::len).min(pattern::MAX_BYTES))?;
                value.as_str().filter(|pattern| pattern::is_usable(pattern)).map(Value::from)
            }
            "const" | "default" if has_lost_digits(value, &types) => None,
            "enum" if items(value).iter().any(|one| has_lost_digits(one, &types)) => None,
            "const" => Some(data(value, &types, budget)?),
            "default" if !value.is_null() => Some(data(value, &types, budget)?),
            "enum" if !items(value).is_empty() => choices(value, &types, budget)?,
            "dependentRequired" => dependencies(value, budget)?,
            count if COUNTS.contains(&count) => {
                number(value).and_then(|number| whole(&number)).map(Value::from)
            }
            _ => None,
        };
        if let Some(kept) = kept {
            keywords.insert(keyword.clone(), kept);
        }
    }
    bound(schema, "minimum", "exclusiveMinimum", &mut keywords);
    bound(schema, "maximum", "exclusiveMaximum", &mut keywords);
    // Swagger lets an array's `enum` stand for that of its items.
    if types == ["array"]
        && let Some(Value::Array(values)) = keywords.get("enum")
        && !values.iter().any(Value::is_array)
    {
        keywords.retain(|keyword, _| keyword != "enum");
    }
    for (keyword, value) in &keywords {
        let is_paid = matches!(keyword.as_str(), "const" | "default" | "enum" | "dependentRequired");
        budget
            .write(keyword.len() + PUNCTUATION_BYTES + if is_paid { 0 } else { value.to_string().len() })?;
    }
    Ok(keywords)
}

/// Returns the types that a schema names; none if one is unknown.
pub(super) fn types(schema: &Value) -> Vec<&'static str> {
    let named = &schema["type"];
    if named.is_null() {
        return Vec::new();
    }
    let listed = named.as_array().map_or(std::slice::from_ref(named), Vec::as_slice);
    let mut types = Vec::new();
    for name in listed.iter().take(2 * TYPES.len()) {
        let name = match name {
            // YAML reads an unquoted `null` as the value.
            Value::Null => "null",
            _ if *name == "file" => "string",
            _ => text(name, MAX_WORD_BYTES),
        };
        let Some(known) = TYPES.into_iter().find(|known| known.eq_ignore_ascii_case(name)) else {
            return Vec::new();
        };
        if !types.contains(&known) {
            types.push(known);
        }
    }
    types
}

/// Returns the distinct strings of a list.
pub(super) fn names(list: &Value, budget: &mut Budget) -> Result<Vec<String>, String> {
    let mut seen = HashSet::new();
    let mut names = Vec::new();
    for name in items(list) {
        budget.write(PUNCTUATION_BYTES + name.as_str().map_or(0, str::len))?;
        names.extend(name.as_str().filter(|name| seen.insert(*name)).map(str::to_owned));
    }
    Ok(names)
}

fn dependencies(value: &Value, budget: &mut Budget) -> Result<Option<Value>, String> {
    let mut dependencies = Keywords::new();
    for (name, needed) in members(value) {
        budget.write(PUNCTUATION_BYTES + name.len())?;
        dependencies.insert(name.clone(), names(needed, budget)?.into());
    }
    Ok(value.is_object().then(|| dependencies.into()))
}

/// Before OpenAPI 3.1, `exclusiveMinimum` is a boolean that changes `minimum`.
fn bound(schema: &Value, inclusive: &str, exclusive: &str, keywords: &mut Keywords) {
    if let Some(limit) = number(&schema[inclusive]) {
        let keyword = if is_true(&schema[exclusive]) { exclusive } else { inclusive };
        keywords.insert(keyword.to_owned(), limit.into());
    }
    if let Some(limit) = number(&schema[exclusive]) {
        keywords.insert(exclusive.to_owned(), limit.into());
    }
}

fn number(value: &Value) -> Option<Number> {
    let number = value.as_number().cloned().or_else(|| text(value, MAX_WORD_BYTES).parse().ok())?;
    (number.as_f64()?.abs() <= MAX_EXACT).then_some(number)
}

fn whole(number: &Number) -> Option<u64> {
    let float = number.as_f64()?;
    (float >= 0.0 && float.fract() == 0.0).then_some(float as u64)
}

/// Validators disagree on whether 0.07 is a multiple of 0.01.
fn is_exact_divisor(number: &Number) -> bool {
    whole(number).is_some_and(|divisor| divisor > 0)
}

/// An unquoted `1.10` that is meant as a string has been parsed as 1.1, and its spelling is gone.
fn has_lost_digits(value: &Value, types: &[&str]) -> bool {
    value.is_f64() && types.contains(&"string") && !types.contains(&"number")
}

fn choices(values: &Value, types: &[&str], budget: &mut Budget) -> Result<Option<Value>, String> {
    items(values).iter().map(|value| data(value, types, budget)).collect::<Result<_, _>>().map(Some)
}

/// Copies a value of `enum`, `const` or `default`. A scalar gets the schema's type, which YAML's quoting often loses.
fn data(value: &Value, types: &[&str], budget: &mut Budget) -> Result<Value, String> {
    pay(value, budget)?;
    let has = |name: &str| types.contains(&name);
    let is_numeric = has("integer") || has("number");
    Ok(match value {
        Value::Number(_) if has("string") && !is_numeric => value.to_string().into(),
        Value::Bool(_) if has("string") && !has("boolean") => value.to_string().into(),
        Value::String(written) if !has("string") && is_numeric => {
            written.parse().map_or_else(|_| value.clone(), Value::Number)
        }
        Value::String(written) if !has("string") && has("boolean") => {
            written.parse().map_or_else(|_| value.clone(), Value::Bool)
        }
        _ => value.clone(),
    })
}

fn pay(value: &Value, budget: &mut Budget) -> Result<(), String> {
    budget.write(match value {
        Value::String(text) => text.len() + 3,
        Value::Array(_) | Value::Object(_) => 3,
        scalar => scalar.to_string().len() + 3,
    })?;
    items(value).iter().try_for_each(|item| pay(item, budget))?;
    members(value)
        .try_for_each(|(name, member)| budget.write(name.len() + 3).and_then(|()| pay(member, budget)))
}
