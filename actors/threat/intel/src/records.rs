//! Reads JSON records: one a line, or in the arrays and maps that providers wrap them in.

use super::{
    Column,
    columns::{Columns, Field, SAMPLE_ROWS},
    headings::Role,
    json::{self, Object},
    reading::Reading,
    row,
    set::ALWAYS,
    text::{self, compact, quote},
};

/// What is nested deeper is taken as one record.
const DEPTH: usize = 8;
/// The keys under which a document keeps its records or values.
const LISTS: [&str; 13] = [
    "blacklist",
    "blocklist",
    "data",
    "domains",
    "entries",
    "hashes",
    "indicators",
    "iocs",
    "ips",
    "items",
    "records",
    "results",
    "urls",
];
/// The keys under which a value that is given in parts stands whole, as in Elastic's `url.full` and `email.address`.
const WHOLE_VALUES: [&str; 3] = ["full", "original", "address"];
const ERROR_KEYS: [&str; 4] = ["detail", "error", "errors", "message"];
/// With one of these, an object that holds records is a record too, and no mere envelope.
const IDENTITIES: [&str; 4] = ["id", "uuid", "name", "title"];

struct Record<'a> {
    json: &'a str,
    /// When the first of the objects around it ends.
    end: u32,
}

/// Returns whether a document that starts with this line is JSON. `[Adblock Plus]` and `[2001:db8::1]:80` are not.
pub(super) fn is_json(line: &str) -> bool {
    let is_array = |rest: &str| rest.is_empty() || rest.starts_with(['{', '"', ']']);
    line.starts_with('{') || line.strip_prefix('[').map(str::trim_start).is_some_and(is_array)
}

pub(super) fn read(text: &str, column: Option<&Column>, reading: &mut Reading) -> Result<(), String> {
    let values = match json::values(text) {
        Ok(values) => values,
        // In JSON Lines, a broken line is one skipped entry.
        Err(_) if text::entries(text).next().is_some_and(|line| json::values(line).is_ok()) => {
            text::entries(text).collect()
        }
        Err(error) => return Err(error),
    };
    let mut records = Vec::new();
    for value in &values {
        collect(value, 0, ALWAYS.end, column, &mut records)?;
    }
    // An error may link to the provider's documentation.
    if let [only] = values[..]
        && is_error(only, &records)
    {
        return Err(format!("it is an error message: {}", quote(only)));
    }
    let sample = Vec::from_iter(records.iter().take(SAMPLE_ROWS).map(|record| fields(record.json, column)));
    let columns = Columns::new(&sample, column)?;
    for Record { json, end } in records {
        row::read(&fields(json, column), &json, ALWAYS.start..end, &columns, reading)?;
    }
    Ok(())
}

/// Returns whether a document is an error itself, or has no records but its errors.
fn is_error(document: &str, records: &[Record<'_>]) -> bool {
    let Some(object) = Object::parse(document) else { return false };
    if matches!(records, [only] if only.json == document) {
        return ERROR_KEYS.iter().any(|key| object.get(key).is_some());
    }
    let Some(member) = object.get("errors").or_else(|| object.get("error")) else { return false };
    let mut errors = Vec::new();
    collect(member, 1, ALWAYS.end, None, &mut errors).is_ok()
        && !errors.is_empty()
        && errors.iter().map(|error| error.json).eq(records.iter().map(|record| record.json))
}

/// Adds the records in a value.
fn collect<'a>(
    value: &'a str,
    depth: usize,
    end: u32,
    column: Option<&Column>,
    records: &mut Vec<Record<'a>>,
) -> Result<(), String> {
    if value.starts_with('[') {
        for item in json::items(value) {
            if item.starts_with('{') {
                collect(item, depth + 1, end, column, records)?;
            } else {
                records.push(Record { json: item, end });
            }
        }
        return Ok(());
    }
    let Some(object) = Object::parse(value) else {
        records.push(Record { json: value, end });
        return Ok(());
    };
    let kind = object.text("type");
    if object.get("more").is_some()
        && object.get("objects").is_some_and(|objects| objects.contains("\"indicator--"))
    {
        return Err(super::stix::TAXII_PAGE.to_owned());
    }
    // Read as records, their references and observations would become indicators.
    if kind == "bundle" || (kind == "indicator" && object.get("pattern").is_some()) {
        return Err("it is STIX; set `kind = \"stix\"`".to_owned());
    }
    if ["Event", "Attribute", "Orgc"].iter().any(|key| object.get(key).is_some_and(json::is_container)) {
        return Err("it is from MISP; set `kind = \"misp\"`".to_owned());
    }
    // The last line of Spamhaus's lists.
    if kind == "metadata" {
        return Ok(());
    }
    match wrapped(&object, column) {
        Some(inner) if depth < DEPTH => {
            let end = end.min(end_of_parent(&object));
            inner.into_iter().try_for_each(|value| collect(value, depth + 1, end, column, records))
        }
        _ => {
            records.push(Record { json: value, end });
            Ok(())
        }
    }
}

/// Returns when an object withdraws the records in it.
fn end_of_parent(object: &Object<'_>) -> u32 {
    let is_record = IDENTITIES.iter().any(|key| object.get(key).is_some());
    let mut end = ALWAYS.end;
    for (key, value) in &object.0 {
        let content = json::scalar(value);
        let content = content.trim();
        // An envelope's numbers are counts, and its times are about the download.
        if is_record || !content.starts_with(|c: char| c.is_ascii_digit()) {
            end = end.min(row::end(Role::of(key), content));
        }
    }
    end
}

/// Returns the members that hold records, or nothing if the object is a record itself.
fn wrapped<'a>(object: &Object<'a>, column: Option<&Column>) -> Option<Vec<&'a str>> {
    let containers = Vec::from_iter(object.0.iter().filter(|(_, value)| json::is_container(value)));
    if containers.is_empty() && !object.0.is_empty() {
        return None;
    }
    if nested(object, column).is_some() {
        return None;
    }
    // Elastic's common schema has it beside an event's other fields.
    if let Some(indicator) = dotted(object, "threat.indicator").filter(|value| value.starts_with('{')) {
        return Some(vec![indicator]);
    }
    let mut has_typed_value = false;
    for (key, _) in object.0.iter().filter(|(_, value)| value.starts_with('"')) {
        let role = Role::of(key);
        let is_chosen = matches!(column, Some(Column::Heading(heading)) if compact(heading) == compact(key));
        if role == Role::Value || is_chosen {
            return None;
        }
        has_typed_value |= role == Role::Typed;
    }
    // A `url` beside a list of records is the provider's. Beside a list of strings it is the indicator, and they are details.
    let mut inner = Vec::new();
    for (key, value) in containers.iter().copied() {
        if LISTS.contains(&compact(key).as_str()) && (!has_typed_value || is_array_of_objects(value)) {
            inner.push(*value);
        }
    }
    if !inner.is_empty() {
        return Some(inner);
    }
    if has_typed_value {
        return None;
    }
    let is_map = containers.len() == object.0.len();
    for (key, value) in containers {
        let holds_records = is_array_of_objects(value) || (is_map && value.starts_with('{'));
        if holds_records && !matches!(Role::of(key), Role::Descriptive | Role::Revoked) {
            inner.push(*value);
        }
    }
    (!inner.is_empty() || object.0.is_empty()).then_some(inner)
}

fn is_array_of_objects(value: &str) -> bool {
    value.strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with('{'))
}

fn fields<'a>(record: &'a str, column: Option<&Column>) -> Vec<Field<'a>> {
    if record.starts_with('"') {
        return vec![Field { name: "value".into(), text: json::scalar(record) }];
    }
    let Some(object) = Object::parse(record) else { return Vec::new() };
    let chosen = nested(&object, column);
    chosen.into_iter().chain(object.0.into_iter().map(|(key, value)| field(key, value))).collect()
}

fn field(key: String, value: &str) -> Field<'_> {
    let has_parts = value.starts_with('{') && Role::of(&key).names_indicators();
    let parts = if has_parts { Object::parse(value) } else { None };
    let whole = parts.and_then(|parts| WHOLE_VALUES.iter().find_map(|key| parts.get(key)));
    Field { name: key.into(), text: json::scalar(whole.unwrap_or(value)) }
}

/// Returns the field at the dotted path or JSON pointer that `column` gives.
fn nested<'a>(object: &Object<'a>, column: Option<&Column>) -> Option<Field<'a>> {
    let Some(Column::Heading(path)) = column else { return None };
    let value = match path.strip_prefix('/') {
        Some(pointer) => {
            let mut keys = pointer.split('/').map(|key| key.replace("~1", "/").replace("~0", "~"));
            let first = object.get(&keys.next()?)?;
            keys.try_fold(first, |value, key| member(value, &key))?
        }
        None if path.contains('.') => dotted(object, path)?,
        None => return None,
    };
    Some(field(path.clone(), value))
}

/// Follows a dotted path. The record's own keys may have dots too.
fn dotted<'a>(object: &Object<'a>, path: &str) -> Option<&'a str> {
    object.0.iter().find_map(|(key, value)| {
        let rest = path.strip_prefix(key.as_str())?.strip_prefix('.')?;
        member(value, rest).or_else(|| rest.split('.').try_fold(*value, member))
    })
}

fn member<'a>(value: &'a str, key: &str) -> Option<&'a str> {
    if value.starts_with('[') {
        return json::items(value).get(key.parse::<usize>().ok()?).copied();
    }
    Object::parse(value)?.get(key)
}
