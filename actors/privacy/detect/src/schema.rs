//! Follows a JSON Schema beside its document, for the annotations that say what a value is.

use std::sync::Arc;

use aesp_data_types::keys::Key;
use aesp_decode::json::Step;
use serde_json::Value;

use crate::{DataType, Detector};

/// How many subschemas apply to one value at most.
const MAX_APPLYING: usize = 64;

/// What a schema says of a value and of everything in it.
#[derive(Clone, Copy, Default)]
pub(crate) enum Declared<'d> {
    #[default]
    Nothing,
    /// `"x-data-type": "NONE"`
    Harmless,
    Base64,
    /// The data of a Kubernetes Secret, which its own `kind` declares.
    Secrets,
    Type(&'d Arc<DataType>),
}

/// Returns the subschemas with those that they refer to and combine.
pub(crate) fn applying<'s>(root: &'s Value, mut schemas: Vec<&'s Value>) -> Vec<&'s Value> {
    let mut next = 0;
    while let Some(schema) = schemas.get(next).copied() {
        let target = schema["$ref"].as_str().and_then(|reference| root.pointer(reference.strip_prefix('#')?));
        let combined = ["allOf", "anyOf", "oneOf"].into_iter().filter_map(|word| schema[word].as_array());
        let room = MAX_APPLYING.saturating_sub(schemas.len());
        schemas.extend(target.into_iter().chain(combined.flatten()).take(room));
        next += 1;
    }
    schemas
}

/// Returns the subschemas of a member or an element.
pub(crate) fn below<'s>(root: &'s Value, schemas: &[&'s Value], step: Step<'_>) -> Vec<&'s Value> {
    let inner = schemas.iter().filter_map(|schema| match step {
        Step::Name(name) => schema["properties"].get(name).or_else(|| schema.get("additionalProperties")),
        Step::Index(index) => schema["prefixItems"].get(index).or_else(|| schema.get("items")),
    });
    applying(root, inner.collect())
}

/// Returns whether a `contentEncoding` is base64, in either alphabet.
pub(crate) fn is_base64(encoding: &str) -> bool {
    encoding.eq_ignore_ascii_case("base64") || encoding.eq_ignore_ascii_case("base64url")
}

/// Reads the annotations. A `format` counts as a key would, because it may stand beside values such as "n/a".
pub(crate) fn annotate<'d>(
    detector: &'d Detector,
    schemas: &[&Value],
    declared: &mut Declared<'d>,
    key: &mut Key<'d>,
) {
    let said = |word: &'static str| schemas.iter().filter_map(move |schema| schema[word].as_str());
    let named = |name| {
        detector.data_type(name).filter(|data_type| !Arc::ptr_eq(data_type, &detector.rules.builtin.token))
    };
    if let Some(data_type) = said("x-data-type").find_map(named) {
        let is_binary = Arc::ptr_eq(data_type, &detector.rules.builtin.binary);
        *declared = if is_binary { Declared::Base64 } else { Declared::Type(data_type) };
    } else if said("x-data-type").any(|name| name == "NONE") {
        *declared = Declared::Harmless;
    } else if said("format").any(|format| format == "password")
        || schemas.iter().any(|schema| schema["writeOnly"] == true)
    {
        *declared = Declared::Type(&detector.rules.builtin.password);
    } else if said("contentEncoding").any(is_base64) {
        *declared = Declared::Base64;
    } else if let Some(format) = said("format")
        .map(|format| detector.rules.keys.read(format.as_bytes()))
        .find(|key| !key.rules.is_empty())
    {
        *key = format;
    }
}
