//! Rewrites a schema of any draft as one of 2020-12 that has only assertions, and whose references all name an entry of its `$defs`.
//!
//! The forms of older drafts (`items` as an array, a boolean `exclusiveMinimum`, `dependencies`) mean nothing else in newer ones, so they are read
//! whatever `$schema` says: many schemas declare no draft, or the wrong one.

use std::collections::HashMap;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};
use url::Url;

use super::{
    cost::Node,
    pattern::{self, Patterns},
};

/// The most subschemas, and the most that references lead to.
const MAX_NODES: usize = 100_000;
const MAX_TARGETS: usize = 5_000;
/// The base of a schema without `$id`.
const BASE: &str = "https://aesp.invalid/";

/// Keywords that are copied as they are.
const ASSERTIONS: [&str; 18] = [
    "type",
    "enum",
    "const",
    "multipleOf",
    "maximum",
    "exclusiveMaximum",
    "minimum",
    "exclusiveMinimum",
    "maxLength",
    "minLength",
    "maxItems",
    "minItems",
    "uniqueItems",
    "maxContains",
    "minContains",
    "maxProperties",
    "minProperties",
    "dependentRequired",
];

pub(super) struct Normal {
    pub(super) schema: Value,
    /// The subschemas; the first is the root.
    pub(super) graph: Vec<Node>,
    /// Where each entry of `$defs` is in the original.
    pub(super) targets: Vec<String>,
    pub(super) patterns: Patterns,
    /// Whether a pattern of `patternProperties` needs backtracking.
    pub(super) names_backtrack: bool,
}

/// What `$id` and `$schema` have said so far.
#[derive(Clone)]
struct Scope {
    base: Url,
    /// The number of a draft before 2019-09.
    draft: Option<u8>,
}

impl Scope {
    fn id<'a>(&self, keywords: &'a Map<String, Value>) -> Option<&'a str> {
        let draft4_id = if self.draft == Some(4) { keywords.get("id") } else { None };
        keywords.get("$id").or(draft4_id)?.as_str()
    }

    fn enter(&self, schema: &Value) -> Result<Self, String> {
        let mut scope = self.clone();
        let Some(keywords) = schema.as_object() else { return Ok(scope) };
        if let Some(dialect) = keywords.get("$schema").and_then(Value::as_str) {
            let known = |name: &str| dialect.contains(&format!("//json-schema.org/{name}"));
            scope.draft = [4, 6, 7].into_iter().find(|number| known(&format!("draft-0{number}/")));
            if scope.draft.is_none()
                && !known("draft/20")
                && !known("schema")
                && !dialect.contains("//spec.openapis.org/")
            {
                return Err("$schema must name a draft of JSON Schema from 4 to 2020-12".to_owned());
            }
        }
        if let Some(base) = scope.id(keywords).and_then(|id| scope.base.join(id).ok()) {
            scope.base = base;
            scope.base.set_fragment(None);
        }
        Ok(scope)
    }
}

struct Rewriter<'a> {
    root: &'a Value,
    outermost: Scope,
    /// The JSON pointers of resources and anchors, by their URIs. Made at the first reference.
    named: HashMap<String, String>,
    numbers: HashMap<String, usize>,
    /// The node of each target.
    target_nodes: Vec<usize>,
    normal: Normal,
}

pub(super) fn normalise(root: &Value) -> Result<Normal, String> {
    let outermost = Scope { base: Url::parse(BASE).expect("is a URL"), draft: None };
    let normal = Normal {
        schema: Value::Null,
        graph: vec![Node::default()],
        targets: Vec::new(),
        patterns: Patterns::default(),
        names_backtrack: false,
    };
    let named = HashMap::new();
    let numbers = HashMap::new();
    let mut rewriter =
        Rewriter { root, outermost: outermost.clone(), named, numbers, target_nodes: Vec::new(), normal };
    let mut schema = rewriter.rewrite(root, "", &outermost, 0)?;
    let mut definitions = Map::new();
    while let Some(at) = rewriter.normal.targets.get(definitions.len()).cloned() {
        // The scope of a target is that of the place where it stands.
        let mut around = at.match_indices('/').filter_map(|(end, _)| root.pointer(&at[..end]));
        let scope = around.try_fold(outermost.clone(), |scope, schema| scope.enter(schema))?;
        let target =
            root.pointer(&at).ok_or_else(|| format!("the reference to {} leads to no schema", shown(&at)))?;
        let rewritten = rewriter.rewrite(target, &at, &scope, rewriter.target_nodes[definitions.len()])?;
        definitions.insert(definitions.len().to_string(), rewritten);
    }
    if !definitions.is_empty() {
        schema["$defs"] = definitions.into();
    }
    Ok(Normal { schema, ..rewriter.normal })
}

/// Returns whether the subschemas of a keyword apply to the value itself, and not to values in it.
fn applies_in_place(keyword: &str) -> bool {
    matches!(
        keyword,
        "not" | "if" | "then" | "else" | "allOf" | "anyOf" | "oneOf" | "dependentSchemas" | "dependencies"
    )
}

/// Turns draft 4's boolean `exclusiveMinimum` and `exclusiveMaximum` into the numbers of later drafts.
fn rewrite_exclusive_bounds(out: &mut Map<String, Value>) {
    for (bound, exclusive) in [("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum")] {
        if let Some(is_exclusive) = out.get(exclusive).and_then(Value::as_bool) {
            out.remove(exclusive);
            if is_exclusive && let Some(limit) = out.remove(bound) {
                out.insert(exclusive.to_owned(), limit);
            }
        }
    }
}

impl Rewriter<'_> {
    /// Rewrites the schema at the JSON pointer `at`, which is `node` of the graph.
    fn rewrite(&mut self, schema: &Value, at: &str, scope: &Scope, node: usize) -> Result<Value, String> {
        let wrong = |what: &str| format!("at {}: {what}", shown(at));
        let keywords = match schema {
            Value::Bool(_) => return Ok(schema.clone()),
            Value::Object(keywords) => keywords,
            _ => return Err(wrong("a schema is an object, true or false")),
        };
        let scope = &scope.enter(schema).map_err(|error| wrong(&error))?;
        let mut out = Map::new();
        let mut references =
            ["$ref", "$dynamicRef", "$recursiveRef"].into_iter().filter(|one| keywords.contains_key(*one));
        if let Some(keyword) = references.next() {
            if references.next().is_some() {
                return Err(wrong("a schema has one reference; put the others into allOf"));
            }
            out = self.reference(keyword, &keywords[keyword], scope, node).map_err(|error| wrong(&error))?;
            // Before 2019-09, a reference replaces the schema that it is in.
            if scope.draft.is_some() {
                return Ok(out.into());
            }
        }
        let tuple = keywords.get("items").is_some_and(Value::is_array);
        for (keyword, value) in
            keywords.iter().filter(|(keyword, value)| !value.is_null() || *keyword == "const")
        {
            let place = format!("{at}/{}", escape(keyword));
            let keyword = match keyword.as_str() {
                "items" if tuple => "prefixItems",
                "additionalItems" if tuple => "items",
                other => other,
            };
            let in_place = applies_in_place(keyword);
            let child = |this: &mut Self, schema: &Value, at: &str| {
                let child = this.add(node, in_place)?;
                this.rewrite(schema, at, scope, child)
            };
            let rewritten = match keyword {
                "not"
                | "if"
                | "then"
                | "else"
                | "items"
                | "contains"
                | "additionalProperties"
                | "propertyNames"
                | "unevaluatedItems"
                | "unevaluatedProperties" => child(self, value, &place)?,
                "allOf" | "anyOf" | "oneOf" | "prefixItems" => {
                    let listed = value
                        .as_array()
                        .ok_or_else(|| wrong(&format!("{keyword} is an array of schemas")))?;
                    if listed.is_empty() && keyword == "prefixItems" {
                        continue;
                    }
                    let each =
                        listed.iter().enumerate().map(|(n, one)| child(self, one, &format!("{place}/{n}")));
                    each.collect::<Result<_, _>>()?
                }
                "properties" | "patternProperties" | "dependentSchemas" | "dependencies" => {
                    let named = value
                        .as_object()
                        .ok_or_else(|| wrong(&format!("{keyword} is an object of schemas")))?;
                    self.rewrite_members(keyword, named, at, &place, scope, node)?
                }
                "pattern" => {
                    let text = value.as_str().ok_or_else(|| wrong("pattern is a string"))?;
                    self.normal.patterns.add(text).map_err(|error| wrong(&error))?;
                    out.insert(pattern::KEYWORD.to_owned(), value.clone());
                    continue;
                }
                // Draft 3 had it on the property; no later draft gives that a meaning.
                "required" if value.is_boolean() => continue,
                "required" => distinct(value),
                _ if ASSERTIONS.contains(&keyword) => value.clone(),
                _ => continue,
            };
            out.insert(keyword.to_owned(), rewritten);
        }
        rewrite_exclusive_bounds(&mut out);
        Ok(out.into())
    }

    /// Rewrites the named subschemas under `keyword`, at the JSON pointer `place`, of the schema at `at`.
    fn rewrite_members(
        &mut self,
        keyword: &str,
        named: &Map<String, Value>,
        at: &str,
        place: &str,
        scope: &Scope,
        node: usize,
    ) -> Result<Value, String> {
        let mut members = Map::new();
        for (name, one) in named {
            let one = match one {
                Value::Array(_) if keyword == "dependencies" => json!({ "required": one }),
                _ => {
                    let child = self.add(node, applies_in_place(keyword))?;
                    self.rewrite(one, &format!("{place}/{}", escape(name)), scope, child)?
                }
            };
            let name =
                if keyword == "patternProperties" { self.name_pattern(name) } else { Ok(name.clone()) };
            members.insert(name.map_err(|error| format!("at {}: {error}", shown(at)))?, one);
        }
        Ok(members.into())
    }

    /// Adds a subschema of `parent`, which applies to the same value or to values in it.
    fn add(&mut self, parent: usize, in_place: bool) -> Result<usize, String> {
        let graph = &mut self.normal.graph;
        let node = graph.len();
        if node >= MAX_NODES {
            return Err(format!("it has more than {MAX_NODES} subschemas"));
        }
        graph.push(Node::default());
        if in_place { &mut graph[parent].in_place } else { &mut graph[parent].inner }.push(node);
        Ok(node)
    }

    fn name_pattern(&mut self, pattern: &str) -> Result<String, String> {
        self.normal.names_backtrack |= self.normal.patterns.add(pattern)?;
        Ok(pattern::translated(pattern))
    }

    fn reference(
        &mut self,
        keyword: &str,
        to: &Value,
        scope: &Scope,
        node: usize,
    ) -> Result<Map<String, Value>, String> {
        let to = to.as_str().ok_or_else(|| format!("{keyword} is a string"))?;
        let Some(at) = self.resolve(keyword, to, scope)? else {
            return Ok(Map::from_iter([("type".to_owned(), json!(["object", "boolean"]))]));
        };
        let number = match self.numbers.get(&at) {
            Some(number) => {
                self.normal.graph[node].in_place.push(self.target_nodes[*number]);
                *number
            }
            None if self.numbers.len() >= MAX_TARGETS => {
                return Err(format!("references lead to more than {MAX_TARGETS} schemas"));
            }
            None => {
                let target = self.add(node, true)?;
                let number = self.numbers.len();
                self.target_nodes.push(target);
                self.normal.targets.push(at.clone());
                self.numbers.insert(at, number);
                number
            }
        };
        Ok(Map::from_iter([("$ref".to_owned(), format!("#/$defs/{number}").into())]))
    }

    /// Returns the JSON pointer that a reference leads to; nothing for JSON Schema's own meta-schema, which says "this value is a schema".
    fn resolve(&mut self, keyword: &str, to: &str, scope: &Scope) -> Result<Option<String>, String> {
        if self.named.is_empty() {
            self.named.insert(BASE.to_owned(), String::new());
            index(self.root, "", &self.outermost, &mut self.named);
        }
        let elsewhere = || {
            format!(
                "{keyword} must lead to a part of the schema itself, such as #/$defs/name; nothing is fetched"
            )
        };
        let (address, fragment) = to.split_once('#').unwrap_or((to, ""));
        let resource = if address.is_empty() {
            scope.base.clone()
        } else {
            scope.base.join(address).map_err(|_| elsewhere())?
        };
        let fragment = percent_decode_str(fragment).decode_utf8_lossy();
        let Some(start) = self.named.get(resource.as_str()) else {
            return if resource.host_str() == Some("json-schema.org") { Ok(None) } else { Err(elsewhere()) };
        };
        let at = if fragment.is_empty() || fragment.starts_with('/') {
            format!("{start}{fragment}")
        } else {
            self.named.get(&format!("{resource}#{fragment}")).ok_or_else(elsewhere)?.clone()
        };
        // A dynamic reference goes to the outermost resource with the same dynamic anchor. Only the root is considered for that.
        let (anchor, name) = match keyword {
            "$dynamicRef" => ("$dynamicAnchor", json!(fragment)),
            "$recursiveRef" => ("$recursiveAnchor", json!(true)),
            _ => return Ok(Some(at)),
        };
        let dynamic = |at: &&String| self.root.pointer(at).is_some_and(|schema| schema[anchor] == name);
        let base = self.outermost.enter(self.root)?.base;
        let outermost = if fragment.is_empty() { base.to_string() } else { format!("{base}#{fragment}") };
        let outermost = self.named.get(&outermost).filter(|outermost| dynamic(outermost) && dynamic(&&at));
        Ok(Some(outermost.unwrap_or(&at).clone()))
    }
}

/// Notes the resources and anchors in `value`.
fn index(value: &Value, at: &str, scope: &Scope, named: &mut HashMap<String, String>) {
    match value {
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(n, item)| index(item, &format!("{at}/{n}"), scope, named));
        }
        Value::Object(keywords) => {
            let Ok(scope) = scope.enter(value) else { return };
            let (resource, of_id) =
                scope.id(keywords).map_or(("", ""), |id| id.split_once('#').unwrap_or((id, "")));
            let anchors =
                ["$anchor", "$dynamicAnchor"].into_iter().filter_map(|one| keywords.get(one)?.as_str());
            let anchors = anchors.chain([of_id]).filter(|anchor| !anchor.is_empty());
            let uris = anchors.map(|anchor| format!("{}#{anchor}", scope.base));
            for uri in uris.chain((!resource.is_empty()).then(|| scope.base.to_string())) {
                named.entry(uri).or_insert_with(|| at.to_owned());
            }
            let holds_names =
                ["/properties", "/$defs", "/definitions"].iter().any(|parent| at.ends_with(parent));
            let is_data =
                |keyword: &str| !holds_names && ["const", "enum", "default", "examples"].contains(&keyword);
            for (keyword, inner) in keywords.iter().filter(|(keyword, _)| !is_data(keyword)) {
                index(inner, &format!("{at}/{}", escape(keyword)), &scope, named);
            }
        }
        _ => {}
    }
}

/// Returns an array without repeats, which the meta-schema forbids although they do no harm.
fn distinct(value: &Value) -> Value {
    let Some(names) = value.as_array() else { return value.clone() };
    let mut seen = std::collections::HashSet::new();
    names.iter().filter(|name| seen.insert(name.to_string())).cloned().collect()
}

/// Returns where a place in the rewritten schema is in the original.
pub(super) fn original(at: &str, targets: &[String]) -> String {
    let within = at.strip_prefix("/$defs/").and_then(|rest| {
        let (number, below) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        Some(format!("{}{below}", targets.get(number.parse::<usize>().ok()?)?))
    });
    shown(within.as_deref().unwrap_or(at))
}

fn escape(token: &str) -> String {
    token.replace('~', "~0").replace('/', "~1")
}

fn shown(pointer: &str) -> String {
    format!("#{pointer:.200}")
}
