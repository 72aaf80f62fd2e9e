//! Finds what a schema says of a value through its references and combinations.

use std::{
    collections::{BTreeMap, HashSet},
    ptr,
};

use serde_json::Value;

use super::{COMBINED, ReadOnly, Schemas, assertions::types};
use crate::read::{
    media_type::MediaType,
    text::{is_true, items, members},
};

/// What a value is, as far as it decides how the value is sent. Of several alternatives the last here counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::read) enum Kind {
    Untyped,
    /// A number or a boolean.
    Other,
    Object,
    Text,
    /// A string that is sent in base 64.
    Encoded,
    /// Bytes.
    File,
}

pub(in crate::read) struct Shape {
    /// That of the items, for an array.
    pub(in crate::read) kind: Kind,
    pub(in crate::read) is_array: bool,
    /// The `contentMediaType`.
    pub(in crate::read) media_type: Option<MediaType>,
}

impl<'d> Schemas<'_, 'd> {
    /// Returns the shape of a value that these schemas describe.
    pub(in crate::read) fn shape(&mut self, schemas: &[&'d Value]) -> Result<Shape, String> {
        let mut all = self.applying(schemas, &COMBINED)?;
        let is_array =
            all.iter().any(|schema| types(schema).contains(&"array") || schema["items"].is_object());
        if is_array {
            let of_items: Vec<_> = all.iter().map(|schema| &schema["items"]).collect();
            all = self.applying(&of_items, &COMBINED)?;
        }
        let kind = all.iter().map(|schema| kind(schema)).max().unwrap_or(Kind::Untyped);
        let media_type = all.iter().find_map(|schema| MediaType::parse(schema["contentMediaType"].as_str()?));
        Ok(Shape { kind, is_array, media_type })
    }

    /// Returns the schemas of each property that an object may have.
    pub(in crate::read) fn properties(
        &mut self,
        schema: &'d Value,
    ) -> Result<BTreeMap<&'d str, Vec<&'d Value>>, String> {
        let mut properties = BTreeMap::<_, Vec<_>>::new();
        for schema in self.applying(&[schema], &COMBINED)? {
            for (name, property) in members(self.references.follow(&schema["properties"])?) {
                self.budget.step(1 + name.len())?;
                properties.entry(name.as_str()).or_default().push(property);
            }
        }
        Ok(properties)
    }

    /// Returns the properties that a request leaves out, although the schema may require them of an answer.
    pub(super) fn read_only(&mut self, schema: &'d Value) -> Result<ReadOnly<'d>, String> {
        let mut names = ReadOnly::new();
        if !["properties", "required"].iter().chain(&COMBINED).any(|keyword| schema.get(keyword).is_some()) {
            return Ok(names);
        }
        for schema in self.applying(&[schema], &["allOf"])? {
            for (name, property) in members(&schema["properties"]) {
                self.budget.step(1 + name.len() / 16)?;
                // A fault of a property is reported if the property is kept.
                let is_read_only = is_true(&property["readOnly"])
                    || self
                        .applying(&[property], &["allOf"])
                        .is_ok_and(|all| all.iter().any(|one| is_true(&one["readOnly"])));
                if is_read_only {
                    names.insert(name.as_str());
                }
            }
        }
        Ok(names)
    }

    /// Notes the schemas that describe an object together. Swashbuckle closes both a class and its base, which no value satisfies.
    pub(super) fn mark_partial(&mut self, schema: &'d Value) -> Result<(), String> {
        if schema.get("allOf").is_none() && schema.get("$ref").and(schema.get("properties")).is_none() {
            return Ok(());
        }
        let mut parts = self.applying(&[schema], &["allOf"])?;
        parts.retain(|part| part["properties"].is_object() || part["additionalProperties"] == false);
        if parts.len() > 1 {
            self.partial.extend(parts.into_iter().map(ptr::from_ref));
        }
        Ok(())
    }

    /// Returns the schemas with all that they refer to or combine by `keywords`, each once.
    fn applying(&mut self, schemas: &[&'d Value], keywords: &[&str]) -> Result<Vec<&'d Value>, String> {
        let mut open = schemas.to_vec();
        let mut seen = HashSet::new();
        let mut found = Vec::new();
        while let Some(schema) = open.pop() {
            if !seen.insert(ptr::from_ref(schema)) {
                continue;
            }
            self.budget.step(1 + schema["$ref"].as_str().map_or(0, str::len) / 16)?;
            found.push(schema);
            open.extend(self.references.target(schema)?);
            for keyword in keywords {
                let combined = items(&schema[keyword]);
                self.budget.step(combined.len())?;
                open.extend(combined);
            }
        }
        Ok(found)
    }
}

fn kind(schema: &Value) -> Kind {
    let types = types(schema);
    let is_encoded = schema["contentEncoding"].as_str().is_some_and(|encoding| encoding != "binary");
    if is_encoded || schema["format"] == "byte" || schema["format"] == "base64" {
        Kind::Encoded
    } else if schema["type"] == "file" || schema["format"] == "binary" || holds_bytes(schema) {
        Kind::File
    } else if types.contains(&"string") {
        Kind::Text
    } else if types.contains(&"object") || schema["properties"].is_object() {
        Kind::Object
    } else if types.is_empty() {
        Kind::Untyped
    } else {
        Kind::Other
    }
}

/// OpenAPI 3.1 marks bytes with a media type and no encoding.
fn holds_bytes(schema: &Value) -> bool {
    let media_type = schema["contentMediaType"].as_str().and_then(MediaType::parse);
    media_type.is_some_and(|one| schema["type"].is_null() || one.format() == crate::BodyFormat::Binary)
}
