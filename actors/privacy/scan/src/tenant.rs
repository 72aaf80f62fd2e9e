//! A tenant's own types: patterns, word lists and fields.

use std::{ops::Range, sync::Arc};

use aesp_data_types::{
    Classification, DataType,
    keys::{Keys, MAX_KEY_BYTES},
    rule::{Row, Rule, row},
};
use aesp_values::{masks::is_type_name, plausible};
use regex::{Regex, RegexBuilder};
use serde::Deserialize;
use serde_json::Value;

use crate::{
    error::{Budget, Error, MAX_FINDINGS},
    hit::{Basis, Hit},
    lexicon::Lexicon,
    rule_names,
    rules::Builtin,
};

const MAX_JSON_BYTES: usize = 1 << 20;
const MAX_TYPES: usize = 64;
/// In all types together.
const MAX_PATTERNS: usize = 64;
const MAX_FIELDS: usize = 256;
const MAX_WORDS: usize = 20_000;
/// In one type.
const MAX_CONTEXT_WORDS: usize = 32;
const MAX_LABELS: usize = 8;
const MAX_PATTERN_BYTES: usize = 512;
/// How large a compiled pattern is at most.
pub const MAX_COMPILED_BYTES: usize = 1 << 20;
const MAX_WORD_BYTES: usize = 128;

/// How far from a match a context word stands at most.
const CONTEXT_BYTES: usize = 64;
/// How far beyond the shortest match a longer one is sought at first.
const LOOKAHEAD_BYTES: usize = 256;
/// Above the built-in types' context and fields: the tenant knows its data.
const CONFIDENCE: f32 = 0.92;

static FIELD: Row = row("", "", (&[], Classification::Public, false)).check(plausible::filled);

/// Returns whether a rule is that of a tenant's `fields`.
pub fn is_field(rule: &Rule) -> bool {
    std::ptr::eq(rule.row, &raw const FIELD)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Definition {
    name: String,
    description: Option<String>,
    #[serde(default)]
    patterns: Vec<String>,
    #[serde(default)]
    words: Vec<String>,
    #[serde(default)]
    fields: Vec<String>,
    #[serde(default)]
    context: Vec<String>,
    labels: Option<Vec<String>>,
    classification: Option<Classification>,
    #[serde(default)]
    identifies: bool,
}

struct Own {
    data_type: Arc<DataType>,
    patterns: Vec<Regex>,
    context: Lexicon<()>,
}

/// A tenant's compiled types.
pub struct Tenant {
    own: Vec<Own>,
    /// To the index of the type.
    words: Lexicon<usize>,
}

fn ensure(holds: bool, cause: impl Into<String>) -> Result<(), String> {
    if holds { Ok(()) } else { Err(cause.into()) }
}

impl Tenant {
    /// Compiles the types, and adds their fields to `keys`.
    pub fn read(json: &str, builtin: &Builtin, keys: &mut Arc<Keys>) -> Result<Self, String> {
        ensure(json.len() <= MAX_JSON_BYTES, format!("more than {MAX_JSON_BYTES} bytes"))?;
        let Ok(Value::Array(definitions)) = serde_json::from_str(json) else {
            return Err("not a JSON array".into());
        };
        ensure(definitions.len() <= MAX_TYPES, format!("more than {MAX_TYPES} types"))?;
        let mut tenant = Self { own: Vec::new(), words: Lexicon::new(true) };
        let mut totals = [("patterns", MAX_PATTERNS, 0), ("fields", MAX_FIELDS, 0), ("words", MAX_WORDS, 0)];
        for (index, definition) in definitions.iter().enumerate() {
            let name = definition["name"]
                .as_str()
                .map_or(format!("type {}", index + 1), |name| format!("{name:.48}"));
            let mut add = || {
                let definition = Definition::deserialize(definition).map_err(|error| error.to_string())?;
                let counts = [&definition.patterns, &definition.fields, &definition.words].map(Vec::len);
                ensure(counts != [0; 3], "it has no patterns, words or fields, so it would find nothing")?;
                for ((what, limit, total), count) in totals.iter_mut().zip(counts) {
                    *total += count;
                    ensure(total <= limit, format!("all types together have more than {limit} {what}"))?;
                }
                let is_taken = name == "NONE"
                    || builtin.types.iter().chain(tenant.types()).any(|other| other.name == name);
                ensure(!is_taken, "the name is taken")?;
                tenant.add(definition, keys)
            };
            add().map_err(|cause| format!("{name}: {cause}"))?;
        }
        Ok(tenant)
    }

    fn add(&mut self, definition: Definition, keys: &mut Arc<Keys>) -> Result<(), String> {
        let Definition {
            name,
            description,
            patterns,
            words,
            fields,
            context,
            labels,
            classification,
            identifies,
        } = definition;
        ensure(is_type_name(name.as_bytes()), "a name is [A-Z][A-Z0-9_]*, of at most 48 bytes")?;
        let labels = labels.unwrap_or_else(|| vec!["pii".into()]);
        let is_label = |label: &String| {
            is_type_name(label.replace('-', "_").to_ascii_uppercase().as_bytes())
                && *label == label.to_lowercase()
        };
        ensure(labels.iter().all(is_label), "a label is [a-z][a-z0-9_-]*, of at most 48 bytes")?;
        ensure(labels.len() <= MAX_LABELS, format!("more than {MAX_LABELS} labels"))?;
        ensure(context.len() <= MAX_CONTEXT_WORDS, format!("more than {MAX_CONTEXT_WORDS} context words"))?;
        let description = description.unwrap_or_else(|| format!("a value of the type {name}"));
        for (what, texts, limit) in [
            ("word", &words[..], MAX_WORD_BYTES),
            ("context word", &context, MAX_WORD_BYTES),
            ("field", &fields, MAX_KEY_BYTES),
            ("description", std::slice::from_ref(&description), MAX_WORD_BYTES),
        ] {
            let is_valid = |text: &String| text.len() <= limit && text.contains(char::is_alphanumeric);
            ensure(
                texts.iter().all(is_valid),
                format!("a {what} has a letter or digit, and at most {limit} bytes"),
            )?;
        }
        let classification = classification.unwrap_or(Classification::Confidential);
        let data_type = Arc::new(DataType { name, description, labels, classification, identifies });
        let rule = Arc::new(Rule::new(&FIELD, Arc::clone(&data_type)));
        fields.iter().for_each(|field| Arc::make_mut(keys).field(field).rules.insert(0, Arc::clone(&rule)));
        words.iter().for_each(|word| self.words.insert(word.trim(), self.own.len()));
        let mut own = Own { data_type, patterns: Vec::new(), context: Lexicon::new(true) };
        context.iter().for_each(|word| own.context.insert(word.trim(), ()));
        for (index, pattern) in patterns.iter().enumerate() {
            own.patterns.push(compile(pattern).map_err(|cause| format!("pattern {}: {cause}", index + 1))?);
        }
        self.own.push(own);
        Ok(())
    }

    /// Returns them in the order of their definitions.
    pub fn types(&self) -> impl Iterator<Item = &Arc<DataType>> {
        self.own.iter().map(|own| &own.data_type)
    }

    /// Adds the hits of a text, which is the value of the member `name`.
    pub fn find<'d>(
        &'d self,
        text: &str,
        name: &str,
        budget: &Budget,
        hits: &mut Vec<Hit<'d>>,
    ) -> Result<(), Error> {
        let mut add = |own: &'d Own, rule, Range { start, end }| {
            let around = text.floor_char_boundary(usize::saturating_sub(start, CONTEXT_BYTES))
                ..text.ceil_char_boundary(end + CONTEXT_BYTES);
            let mut is_near = true;
            let mut basis = Basis::Form;
            if !own.context.is_empty() {
                budget.spend(around.len() + name.len())?;
                is_near = false;
                basis = Basis::Surroundings;
                own.context.find(&text[around], budget, |_, _, ()| is_near = true)?;
                own.context.find(name, budget, |_, _, ()| is_near = true)?;
            }
            hits.extend(is_near.then(|| Hit::new(start, end, &own.data_type, CONFIDENCE, basis).by(rule)));
            if hits.len() > MAX_FINDINGS { Err(Error::TooManyFindings) } else { Ok(()) }
        };
        let mut words = Vec::new();
        self.words.find(text, budget, |start, end, index| words.push((index, start..end)))?;
        words
            .into_iter()
            .try_for_each(|(index, range)| add(&self.own[index], rule_names::TENANT_WORD, range))?;
        for own in &self.own {
            for pattern in &own.patterns {
                let mut at = 0;
                while let Some(range) = next_match(pattern, text, at, budget)? {
                    at = range.end;
                    add(own, rule_names::TENANT_PATTERN, range)?;
                }
            }
        }
        Ok(())
    }
}

/// Compiles a tenant's pattern, or says why it is refused.
pub fn compile(pattern: &str) -> Result<Regex, String> {
    ensure(pattern.len() <= MAX_PATTERN_BYTES, format!("more than {MAX_PATTERN_BYTES} bytes"))?;
    let parsed = regex_syntax::parse(pattern)
        .map_err(|error| error.to_string().lines().last().unwrap_or_default().replace("error: ", ""))?;
    let shortest = parsed.properties().minimum_len();
    ensure(shortest.is_some(), "it matches nothing")?;
    ensure(shortest != Some(0), "it matches the empty text")?;
    RegexBuilder::new(pattern).size_limit(MAX_COMPILED_BYTES).build().map_err(|error| error.to_string())
}

/// Returns the next match without reading far beyond it. A plain search may read to the end of the text for each match, as with `a.*b|a`.
fn next_match(
    pattern: &Regex,
    text: &str,
    at: usize,
    budget: &Budget,
) -> Result<Option<Range<usize>>, Error> {
    let Some(shortest) = pattern.shortest_match_at(text, at) else { return Ok(None) };
    let mut lookahead = LOOKAHEAD_BYTES;
    loop {
        let window = &text[..text.ceil_char_boundary(shortest + lookahead)];
        budget.spend(window.len() - shortest)?;
        match pattern.find_at(window, at) {
            Some(found) if found.end() + LOOKAHEAD_BYTES / 2 > window.len() && window.len() < text.len() => {
                lookahead *= 2
            }
            found => return Ok(found.map(|found| found.range())),
        }
    }
}
