//! Rewrites the schemas of any version as JSON Schema 2020-12, with the definitions that one operation reaches.
//!
//! The API checks a request too, so what can't be carried over is left out: a schema may accept more than the document's, and should
//! never refuse what the API takes.

mod assertions;
mod cycles;
mod patch;
mod pattern;
mod shape;
mod unicode;

use std::{
    collections::{HashMap, HashSet},
    ptr,
};

use serde_json::{Map, Value, json};

pub(super) use self::{patch::Patch, shape::Kind};
use super::{
    Budget, References, names,
    text::{is_true, items, members, text},
};

const DEFINITIONS: &str = "#/$defs/";
const MAX_DESCRIPTION_BYTES: usize = 4 << 10;
/// What a schema or a member counts beside its text.
const PUNCTUATION_BYTES: usize = 6;
/// What a reference counts beside its name. It pays for the definition's stand-in.
const REFERENCE_BYTES: usize = 32;
/// Keywords with one subschema, and with a list of them.
const SINGLE: [&str; 8] = [
    "additionalProperties",
    "unevaluatedProperties",
    "propertyNames",
    "contains",
    "not",
    "if",
    "then",
    "else",
];
const COMBINED: [&str; 3] = ["allOf", "anyOf", "oneOf"];

type Keywords = Map<String, Value>;
/// The names of properties that only answers have.
type ReadOnly<'d> = HashSet<&'d str>;

/// The schemas of one operation.
pub(super) struct Schemas<'a, 'd> {
    pub(super) references: &'a References<'d>,
    pub(super) budget: &'a mut Budget,
    /// What references have led to, in that order.
    definitions: Vec<Definition<'d>>,
    positions: HashMap<*const Value, usize>,
    names: HashSet<String>,
    /// The members of a multipart body that are files, and whether each is a list of them.
    files: HashMap<*const Value, bool>,
    /// The schemas that describe only a part of an object, so that their `additionalProperties: false` would refuse the rest.
    partial: HashSet<*const Value>,
    /// The kind of patch that the body is.
    pub(super) patch: Option<Patch>,
    /// Whether `not` or `if` is being rewritten. There, a schema that accepts more makes the whole refuse more.
    is_condition: bool,
}

struct Definition<'d> {
    name: String,
    schema: &'d Value,
}

impl<'a, 'd> Schemas<'a, 'd> {
    pub(super) fn new(references: &'a References<'d>, budget: &'a mut Budget) -> Self {
        Self {
            references,
            budget,
            definitions: Vec::new(),
            positions: HashMap::new(),
            names: HashSet::new(),
            files: HashMap::new(),
            partial: HashSet::new(),
            patch: None,
            is_condition: false,
        }
    }

    /// Has a schema rewritten as that of a [file's argument](crate::Field::File).
    pub(super) fn mark_file(&mut self, schema: &Value, is_array: bool) {
        self.files.insert(ptr::from_ref(schema), is_array);
    }

    /// Rewrites the schema of an argument, as an object. A plain reference is written out: clients choose an argument's type by what they
    /// see in place.
    pub(super) fn argument(&mut self, schema: &'d Value) -> Result<Value, String> {
        let is_plain = |schema: &Value| {
            members(schema).take(4).all(|(key, _)| matches!(key.as_str(), "$ref" | "description" | "summary"))
        };
        // Refuses a circle, so the loop ends.
        self.references.follow(schema)?;
        let mut target = schema;
        while is_plain(target)
            && let Some(next) = self.references.target(target)?
        {
            target = next;
        }
        let mut rewritten = match self.rewrite(target, None)? {
            Value::Bool(false) => json!({"not": {}}),
            Value::Bool(true) => json!({}),
            rewritten => rewritten,
        };
        describe(&mut rewritten, &schema["description"], "");
        Ok(rewritten)
    }

    /// Adds the definitions to an input schema, the nearest first. Those for which there is no room accept any value.
    pub(super) fn finish(mut self, input_schema: &mut Value) -> Result<(), String> {
        let mut definitions = Keywords::new();
        while let Some(Definition { name, schema }) = self.definitions.get(definitions.len()) {
            let name = name.clone();
            let schema = *schema;
            let reached = self.definitions.len();
            let rewritten = match self.rewrite(schema, None) {
                Err(_) if self.budget.is_full() => {
                    self.definitions.truncate(reached);
                    json!({})
                }
                rewritten => rewritten?,
            };
            definitions.insert(name, rewritten);
        }
        // A base may have been rewritten before the schema that extends it.
        for Definition { name, schema } in &self.definitions {
            if let Some(Value::Object(keywords)) = definitions.get_mut(name) {
                self.open_if_partial(schema, keywords);
            }
        }
        if !definitions.is_empty() {
            cycles::cut(&mut definitions, self.definitions.iter().map(|definition| definition.name.as_str()));
            input_schema["$defs"] = definitions.into();
        }
        Ok(())
    }

    /// `around` has the read-only properties of the schema that this one is combined into.
    fn rewrite(&mut self, schema: &'d Value, around: Option<&ReadOnly<'d>>) -> Result<Value, String> {
        self.budget.write(PUNCTUATION_BYTES)?;
        if let Some(is_array) = self.files.get(&ptr::from_ref(schema)) {
            let mut file = file(*is_array);
            if is_nullable(schema) {
                file = or_null(file);
            }
            describe(&mut file, &schema["description"], "");
            self.budget.write(file.to_string().len())?;
            return Ok(file);
        }
        if !schema.is_object() {
            return Ok(if schema.is_boolean() { schema.clone() } else { json!({}) });
        }
        let mut keywords = assertions::read(schema, self.budget)?;
        if !self.is_condition
            && let Some(Value::String(pattern)) = keywords.get_mut("pattern")
        {
            let widened = unicode::widened(pattern);
            self.budget.write(widened.len().saturating_sub(pattern.len()))?;
            *pattern = widened;
        }
        if self.patch == Some(Patch::Json) && is_bare_object(schema) {
            keywords.clear();
        }
        if let Some(target) = self.references.target(schema)? {
            let reference = self.refer(target, schema["$ref"].as_str().unwrap_or_default())?;
            keywords.insert("$ref".to_owned(), reference.into());
        }
        let mut read_only = self.read_only(schema)?;
        if let Some(around) = around {
            self.budget.step(around.len())?;
            read_only.extend(around);
        }
        self.mark_partial(schema)?;
        self.rewrite_members(schema, &read_only, &mut keywords)?;
        self.rewrite_items(schema, &mut keywords)?;
        self.rewrite_single(schema, &mut keywords)?;
        self.open_if_partial(schema, &mut keywords);
        self.rewrite_combined(schema, &read_only, &mut keywords)?;
        self.open_for_patch(schema, &mut keywords)?;
        if is_true(&schema["nullable"]) || is_true(&schema["x-nullable"]) {
            self.budget.write(REFERENCE_BYTES)?;
            keywords = nullable(keywords);
        }
        let mut rewritten = keywords.into();
        let description =
            if schema["description"].is_string() { &schema["description"] } else { &schema["title"] };
        self.budget.write(describe(&mut rewritten, description, ""))?;
        Ok(rewritten)
    }

    fn open_if_partial(&self, schema: &Value, keywords: &mut Keywords) {
        if self.partial.contains(&ptr::from_ref(schema)) {
            keywords.retain(|keyword, value| keyword != "additionalProperties" || *value != false);
        }
    }

    /// Returns the reference to a schema's definition, which is named as in the document if that name is free.
    fn refer(&mut self, schema: &'d Value, written: &str) -> Result<String, String> {
        let position = *self.positions.entry(ptr::from_ref(schema)).or_insert(self.definitions.len());
        if position == self.definitions.len() {
            let last = written.rsplit(['/', '#']).next().unwrap_or_default();
            let mut name = names::shortened(names::plain(last, "-."), written);
            while name.is_empty() || !self.names.insert(name.clone()) {
                name = names::with_digest(&name, &position.to_string());
            }
            self.budget.write(name.len())?;
            self.definitions.push(Definition { name, schema });
        }
        let name = &self.definitions[position].name;
        self.budget.write(REFERENCE_BYTES + name.len())?;
        Ok(format!("{DEFINITIONS}{name}"))
    }

    fn rewrite_members(
        &mut self,
        schema: &'d Value,
        read_only: &ReadOnly<'d>,
        keywords: &mut Keywords,
    ) -> Result<(), String> {
        for keyword in ["properties", "patternProperties", "dependentSchemas"] {
            let mut rewritten = Keywords::new();
            for (name, member) in members(self.references.follow(&schema[keyword])?) {
                self.budget.write(PUNCTUATION_BYTES + name.len())?;
                if keyword == "patternProperties" && !pattern::is_usable(name) {
                    // Its members would count as additional ones.
                    rewritten = Keywords::from_iter([(String::new(), json!({}))]);
                    break;
                }
                if keyword == "patternProperties" && !self.is_condition {
                    let widened = unicode::widened(name);
                    self.budget.write(widened.len().saturating_sub(name.len()))?;
                    rewritten.insert(widened, self.rewrite(member, None)?);
                } else if keyword != "properties" || !read_only.contains(name.as_str()) {
                    rewritten.insert(name.clone(), self.rewrite(member, None)?);
                }
            }
            if !rewritten.is_empty() {
                self.budget.write(keyword.len())?;
                keywords.insert(keyword.to_owned(), rewritten.into());
            }
        }
        let mut required = assertions::names(&schema["required"], self.budget)?;
        required.retain(|name| !read_only.contains(name.as_str()));
        if !required.is_empty() {
            keywords.insert("required".to_owned(), required.into());
        }
        Ok(())
    }

    fn rewrite_items(&mut self, schema: &'d Value, keywords: &mut Keywords) -> Result<(), String> {
        let is_old_tuple = schema["items"].is_array();
        let first = &schema[if is_old_tuple { "items" } else { "prefixItems" }];
        let rest = &schema[if is_old_tuple { "additionalItems" } else { "items" }];
        if !items(first).is_empty() {
            let rewritten: Result<Value, _> =
                items(first).iter().map(|item| self.rewrite(item, None)).collect();
            keywords.insert("prefixItems".to_owned(), rewritten?);
        }
        // Some models' APIs refuse an array without `items`.
        if !rest.is_null() || keywords.get("type").is_some_and(|name| name == "array") {
            self.budget.write("items".len())?;
            keywords.insert("items".to_owned(), self.rewrite(rest, None)?);
        }
        Ok(())
    }

    fn rewrite_single(&mut self, schema: &'d Value, keywords: &mut Keywords) -> Result<(), String> {
        for keyword in SINGLE {
            let inner = &schema[keyword];
            if inner.is_object() || inner.is_boolean() {
                self.budget.write(keyword.len())?;
                let was_condition = self.is_condition;
                self.is_condition |= matches!(keyword, "not" | "if");
                let rewritten = self.rewrite(inner, None);
                self.is_condition = was_condition;
                let mut rewritten = rewritten?;
                // Springdoc writes Java's `Map<String, Object>` so, whose values may be anything.
                if keyword == "additionalProperties" && is_bare_object(inner) {
                    rewritten = json!({});
                }
                // With all of its keywords left out, it would refuse every value.
                let is_emptied = keyword == "not" && rewritten == json!({}) && *inner != json!({});
                if !is_emptied {
                    keywords.insert(keyword.to_owned(), rewritten);
                }
            }
        }
        Ok(())
    }

    /// `oneOf` becomes `anyOf`. Its alternatives often overlap, where a discriminator or the API itself tells them apart.
    fn rewrite_combined(
        &mut self,
        schema: &'d Value,
        read_only: &ReadOnly<'d>,
        keywords: &mut Keywords,
    ) -> Result<(), String> {
        let mut all = Vec::new();
        for keyword in COMBINED {
            let each = items(&schema[keyword]).iter().map(|inner| self.rewrite(inner, Some(read_only)));
            let rewritten = each.collect::<Result<Vec<_>, _>>()?;
            if keyword == "allOf" {
                all = rewritten;
            } else if !rewritten.is_empty() && keywords.contains_key("anyOf") {
                all.push(json!({ "anyOf": rewritten }));
            } else if !rewritten.is_empty() {
                keywords.insert("anyOf".to_owned(), rewritten.into());
            }
        }
        if !all.is_empty() {
            keywords.insert("allOf".to_owned(), all.into());
        }
        Ok(())
    }
}

/// Gives a schema a description in place of its own, if there is one, and adds a note. Returns the bytes that it has then.
pub(super) fn describe(schema: &mut Value, description: &Value, note: &str) -> usize {
    let given = text(description, MAX_DESCRIPTION_BYTES);
    let kept = if given.is_empty() { schema["description"].as_str().unwrap_or_default() } else { given };
    let joined = format!("{kept}\n\n{note}").trim().to_owned();
    if joined.is_empty() {
        return 0;
    }
    let bytes = "description".len() + PUNCTUATION_BYTES + joined.len();
    schema["description"] = joined.into();
    bytes
}

fn is_bare_object(schema: &Value) -> bool {
    let is_note = |key: &str| matches!(key, "description" | "title" | "example" | "nullable");
    schema["type"] == "object" && members(schema).all(|(key, _)| key == "type" || is_note(key))
}

fn is_nullable(schema: &Value) -> bool {
    let names_null = |schema: &Value| assertions::types(schema).contains(&"null");
    is_true(&schema["nullable"])
        || is_true(&schema["x-nullable"])
        || names_null(schema)
        || ["anyOf", "oneOf"].iter().any(|keyword| items(&schema[keyword]).iter().any(names_null))
}

/// Lets a rewritten schema accept null, and keeps its description in place.
fn or_null(schema: Value) -> Value {
    if items(&schema["anyOf"]).contains(&json!({"type": "null"})) {
        return schema;
    }
    let Value::Object(mut keywords) = schema else { return schema };
    let description = keywords.remove("description").unwrap_or_default();
    let mut schema = nullable(keywords).into();
    describe(&mut schema, &description, "");
    schema
}

/// Lets a schema accept null. Documents also write `nullable` beside a reference or a combination, and leave null out of an `enum`.
fn nullable(mut keywords: Keywords) -> Keywords {
    if ["$ref", "allOf", "anyOf", "not", "const"].iter().any(|keyword| keywords.contains_key(*keyword)) {
        return Keywords::from_iter([("anyOf".to_owned(), json!([keywords, {"type": "null"}]))]);
    }
    match keywords.get_mut("type") {
        Some(Value::Array(names)) if !names.contains(&"null".into()) => names.push("null".into()),
        Some(name) if name.is_string() && *name != "null" => *name = json!([name.take(), "null"]),
        _ => {}
    }
    if let Some(Value::Array(values)) = keywords.get_mut("enum")
        && !values.contains(&Value::Null)
    {
        values.push(Value::Null);
    }
    keywords
}

fn file(is_array: bool) -> Value {
    let content =
        json!({"type": "string", "contentEncoding": "base64", "description": "The file's bytes in base 64."});
    let named = json!({
        "type": "object",
        "properties": {"content": content, "filename": {"type": "string"}, "media_type": {"type": "string"}},
        "required": ["content"],
        "additionalProperties": false,
    });
    let file = json!({ "anyOf": [named, content] });
    if is_array { json!({"type": "array", "items": file}) } else { file }
}
