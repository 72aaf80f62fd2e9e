//! Finds the arguments that a JSON Schema declares and their types, through references and combinations.
//!
//! It errs towards a type that a value may not have: such a value is refused when a policy reads it.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet, VecDeque},
    ptr,
};

use aesp_policy::CedarType;
use percent_encoding::percent_decode_str;
use serde_json::Value;

pub(super) const MAX_POINTER_BYTES: usize = 200;
/// How many subschemas are read for the default. References can make a small schema declare exponentially many arguments.
const MAX_STEPS: usize = 20_000;

/// What a contract's parameters say of an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Declared {
    /// They have no such property.
    Not,
    /// They allow any value.
    Untyped,
    /// It is an object or a list of other things than strings, which policies can't read.
    Structured,
    /// Policies can read it as this type.
    As(CedarType),
}

/// The schema of a tool's arguments.
#[derive(Clone, Copy)]
pub(super) struct Parameters<'a>(pub(super) &'a Value);

impl<'a> Parameters<'a> {
    /// Returns the schemas that are declared for the property at a pointer such as `/filter/limit`.
    pub(super) fn at(self, pointer: &str) -> Vec<&'a Value> {
        let Some(tokens) = pointer.strip_prefix('/') else { return Vec::new() };
        tokens.split('/').fold(vec![self.0], |schemas, token| {
            let name = token.replace("~1", "/").replace("~0", "~");
            self.expand(schemas)
                .into_iter()
                .filter_map(|schema| schema.get("properties")?.get(&name))
                .collect()
        })
    }

    pub(super) fn declared(self, pointer: &str) -> Declared {
        let schemas = self.expand(self.at(pointer));
        if schemas.is_empty() { Declared::Not } else { self.type_of(&schemas) }
    }

    /// Returns the pointers and types of the scalars and lists of strings, the outermost first. A recursive schema is entered once.
    pub(super) fn showable(self) -> Vec<(String, CedarType)> {
        let mut found = Vec::new();
        let mut steps = 0;
        let mut open = VecDeque::from([(String::new(), vec![self.0], Vec::<&Value>::new())]);
        while let Some((pointer, schemas, mut around)) = open.pop_front()
            && steps < MAX_STEPS
        {
            let mut schemas = self.expand(schemas);
            steps += schemas.len() + around.len();
            if let Declared::As(cedar_type) = self.type_of(&schemas)
                && !pointer.is_empty()
            {
                found.push((pointer.clone(), cedar_type));
            }
            schemas.retain(|schema| {
                schema.get("properties").is_some() && !around.iter().any(|outer| ptr::eq(*outer, *schema))
            });
            let mut properties = BTreeMap::<&str, Vec<&Value>>::new();
            for (name, schema) in
                schemas.iter().filter_map(|one| one.get("properties")?.as_object()).flatten()
            {
                properties.entry(name).or_default().push(schema);
            }
            around.extend(schemas);
            for (name, schemas) in properties {
                let inner = format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
                if inner.len() <= MAX_POINTER_BYTES && open.len() < MAX_STEPS {
                    open.push_back((inner, schemas, around.clone()));
                }
            }
        }
        found
    }

    /// Returns the schemas with all that they refer to or combine, each once.
    fn expand(self, mut open: Vec<&'a Value>) -> Vec<&'a Value> {
        let mut found = Vec::new();
        let mut seen = HashSet::new();
        while let Some(schema) = open.pop() {
            if !seen.insert(ptr::from_ref(schema)) {
                continue;
            }
            found.push(schema);
            open.extend(schema.get("$ref").and_then(|reference| self.resolve(reference.as_str()?)));
            open.extend(["then", "else"].into_iter().filter_map(|keyword| schema.get(keyword)));
            let lists =
                ["allOf", "anyOf", "oneOf"].into_iter().filter_map(|keyword| schema.get(keyword)?.as_array());
            open.extend(lists.flatten());
        }
        found
    }

    /// Follows a JSON pointer into this schema, or a reference to the `$id` or anchor of one of its definitions.
    fn resolve(self, reference: &str) -> Option<&'a Value> {
        let id = |schema: &'a Value| schema.get("$id").or_else(|| schema.get("id"))?.as_str();
        let mut definitions = ["$defs", "definitions"]
            .into_iter()
            .filter_map(|key| self.0.get(key)?.as_object())
            .flatten()
            .map(|(_, one)| one);
        let (base, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        if !fragment.is_empty() && !fragment.starts_with('/') {
            return definitions.find(|one| one["$anchor"] == fragment || id(one) == Some(reference));
        }
        let is_own = base.is_empty() || id(self.0) == Some(base);
        let document = if is_own { self.0 } else { definitions.find(|one| id(one) == Some(base))? };
        document.pointer(&percent_decode_str(fragment).decode_utf8().ok()?)
    }

    /// Chooses one type for the alternatives of an argument.
    fn type_of(self, schemas: &[&'a Value]) -> Declared {
        let types = json_types(schemas);
        let scalars = [
            ("string", CedarType::String),
            ("number", CedarType::Decimal),
            ("integer", CedarType::Long),
            ("boolean", CedarType::Boolean),
        ];
        if let Some((_, scalar)) = scalars.into_iter().find(|(name, _)| types.contains(name)) {
            return Declared::As(scalar);
        }
        let items = self.expand(schemas.iter().filter_map(|schema| schema.get("items")).collect());
        match json_types(&items) {
            _ if types.is_empty() => Declared::Untyped,
            items if types.contains("array") && items.contains("string") => {
                Declared::As(CedarType::StringSet)
            }
            _ => Declared::Structured,
        }
    }
}

/// Returns the JSON types that schemas name, or that their `enum` and `const` have.
fn json_types<'a>(schemas: &[&'a Value]) -> BTreeSet<&'a str> {
    let mut types = BTreeSet::new();
    for schema in schemas {
        match schema.get("type") {
            Some(Value::String(name)) => types.extend([name.as_str()]),
            Some(Value::Array(names)) => types.extend(names.iter().filter_map(Value::as_str)),
            _ => {
                let values = schema.get("enum").and_then(Value::as_array).into_iter().flatten();
                types.extend(values.chain(schema.get("const")).map(|value| match value {
                    Value::String(_) => "string",
                    Value::Number(number) if number.is_f64() => "number",
                    Value::Number(_) => "integer",
                    Value::Bool(_) => "boolean",
                    Value::Null => "null",
                    Value::Array(_) => "array",
                    Value::Object(_) => "object",
                }));
            }
        }
    }
    types
}
