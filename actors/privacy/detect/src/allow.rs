//! An allow-list: values, patterns and places that are no findings.

mod places;

use std::{mem::take, sync::Arc};

use aesp_scan::tenant;
use ahash::AHashSet;
use regex::{Regex, RegexBuilder};

use crate::{BINARY, Finding, REPEATED, TOKEN, covered::nested, flattened};

/// A pattern that matches all of these would allow anything.
const SAMPLES: [&str; 3] = ["Ada.Quill@example.org", "4111111111111111", "x7-Kq_9!zR"];
/// Where MCP puts a tool's own JSON.
const STRUCTURED_CONTENT: &str = "/structuredContent";
const USE_A_RULE: &str = "let a whole type or tool pass by a rule with action = \"allow\"";

/// One entry of an allow-list. A finding of one of its types is allowed if it has one of the values, matches one of the patterns, or lies
/// at or below one of the pointers.
#[derive(Debug)]
pub struct Allowance {
    /// Empty for all but [`BINARY`].
    types: Vec<String>,
    values: AHashSet<String>,
    patterns: Vec<Regex>,
    pointers: Vec<String>,
}

impl Allowance {
    /// Compiles an entry. `types` are spelled as the detector does.
    ///
    /// # Errors
    /// Why the entry would allow nothing or everything, and the remedy.
    pub fn new(
        types: Vec<String>,
        values: Vec<String>,
        patterns: &[String],
        pointers: Vec<String>,
    ) -> Result<Self, String> {
        if values.is_empty() && patterns.is_empty() && pointers.is_empty() {
            return Err(format!("it has no values, patterns or pointers; add some, or {USE_A_RULE}"));
        }
        for (number, value) in (1..).zip(&values) {
            if value.is_empty() || value.trim() != value {
                return Err(format!(
                    "value {number} is empty or has a space at an end, so no finding equals it; correct or remove it"
                ));
            }
        }
        let mut compiled = Vec::new();
        for (number, pattern) in (1..).zip(patterns) {
            compiled.push(whole_match(pattern).map_err(|cause| format!("pattern {number}: {cause}"))?);
        }
        pointers.iter().try_for_each(|pointer| check_pointer(pointer))?;
        Ok(Self { types, values: values.into_iter().collect(), patterns: compiled, pointers })
    }

    fn covers(&self, finding: &Finding) -> bool {
        let name = &finding.data_type.name;
        if self.types.is_empty() { name != BINARY && name != TOKEN } else { self.types.contains(name) }
    }

    fn has_value(&self, value: &str) -> bool {
        self.values.contains(value) || self.patterns.iter().any(|pattern| pattern.is_match(value))
    }

    fn has_place(&self, pointer: &str) -> bool {
        let inner = pointer.strip_prefix(STRUCTURED_CONTENT).filter(|inner| inner.starts_with('/'));
        let is_allowed = |pointer: &str| self.pointers.iter().any(|allowed| is_within(pointer, allowed));
        is_allowed(pointer) || inner.is_some_and(is_allowed)
    }

    /// Does the same for a text's records, in which a dot divides a key too.
    fn has_nested_place(&self, pointer: &str) -> bool {
        self.pointers.iter().any(|allowed| is_within(pointer, &allowed.replace('.', "/")))
    }
}

fn whole_match(pattern: &str) -> Result<Regex, String> {
    let alone = tenant::compile(pattern);
    let whole = RegexBuilder::new(&format!("^(?:{pattern})$")).size_limit(tenant::MAX_COMPILED_BYTES).build();
    if whole.as_ref().is_ok_and(|whole| SAMPLES.iter().all(|sample| whole.is_match(sample))) {
        return Err(format!("it matches every value; narrow it, or {USE_A_RULE}"));
    }
    alone.map_err(|cause| format!("{cause}; write a regular expression for the whole value"))?;
    whole.map_err(|error| error.to_string())
}

fn check_pointer(pointer: &str) -> Result<(), String> {
    let inner = pointer.strip_prefix(STRUCTURED_CONTENT).unwrap_or(pointer);
    if inner.split('/').all(|segment| matches!(segment, "" | "*")) {
        return Err(format!("the pointer {pointer:?} covers every place; name a member, or {USE_A_RULE}"));
    }
    let is_segment = |segment: &str| {
        let has_valid_escapes = segment.split('~').skip(1).all(|rest| rest.starts_with(['0', '1']));
        segment == "*" || (!segment.is_empty() && !segment.contains('*') && has_valid_escapes)
    };
    if pointer.strip_prefix('/').is_some_and(|segments| segments.split('/').all(is_segment)) {
        return Ok(());
    }
    Err(format!(
        "{pointer:?} is no JSON pointer; write it as \"/items/*/author\", where * is one whole name or index"
    ))
}

/// Returns whether a pointer is at or below an allowed one.
fn is_within(pointer: &str, allowed: &str) -> bool {
    let mut segments = pointer.split('/');
    allowed.split('/').all(|wanted| segments.next().is_some_and(|segment| wanted == "*" || wanted == segment))
}

/// Removes the repeats that have only words of allowed values: other spellings, and single words of a name.
fn drop_respelled(
    findings: &mut Vec<Finding>,
    allowed: &AHashSet<String>,
    is_protected: impl Fn(&str) -> bool,
) {
    let mut allowed_words: AHashSet<String> = allowed.iter().flat_map(|value| words(value)).collect();
    for finding in findings.iter().filter(|finding| finding.rule != REPEATED) {
        for word in words(&finding.value) {
            allowed_words.remove(&word);
        }
    }
    let is_respelled = |finding: &Finding| {
        finding.rule == REPEATED
            && finding.value.contains(char::is_alphanumeric)
            && !is_protected(&finding.value)
            && words(&finding.value).all(|word| allowed_words.contains(&word))
    };
    findings.retain(|finding| !is_respelled(finding));
}

/// Returns a value's words in lower case.
fn words(value: &str) -> impl Iterator<Item = String> {
    value.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_lowercase)
}

/// The entries that apply to one tool.
#[derive(Clone, Debug, Default)]
pub struct AllowList(Vec<Arc<Allowance>>);

impl FromIterator<Arc<Allowance>> for AllowList {
    fn from_iter<I: IntoIterator<Item = Arc<Allowance>>>(entries: I) -> Self {
        Self(entries.into_iter().collect())
    }
}

impl AllowList {
    /// Removes the allowed findings of a JSON document, and those that were found only because they repeat one. A finding whose value
    /// `is_protected` stays, and so does one that is only covered by an allowed one. For plain text, `json` is empty. Returns the allowed ones.
    pub fn apply(
        &self,
        json: &[u8],
        findings: &mut Vec<Finding>,
        is_protected: impl Fn(&str) -> bool,
    ) -> Vec<Finding> {
        if self.0.is_empty() || findings.is_empty() {
            return Vec::new();
        }
        *findings = flattened(take(findings));
        let has_value = |finding: &Finding| {
            self.0.iter().any(|entry| entry.covers(finding) && entry.has_value(&finding.value))
        };
        let mut is_allowed: Vec<bool> = findings.iter().map(has_value).collect();
        if self.0.iter().any(|entry| !entry.pointers.is_empty()) {
            places::mark(self, json, findings, &mut is_allowed);
        }
        let mut is_allowed = is_allowed.into_iter();
        let goes = |finding: &mut Finding| is_allowed.next() == Some(true) && !is_protected(&finding.value);
        let allowed = Vec::from_iter(findings.extract_if(.., goes));
        let certain = allowed.iter().filter(|finding| finding.is_certain);
        let mut allowed_values: AHashSet<String> = certain.map(|finding| finding.value.clone()).collect();
        for finding in findings.iter().filter(|finding| finding.rule != REPEATED) {
            allowed_values.remove(&finding.value);
        }
        if !allowed_values.is_empty() {
            drop_respelled(findings, &allowed_values, &is_protected);
            findings.retain(|finding| !allowed_values.contains(&finding.value));
        }
        *findings = nested(take(findings));
        allowed
    }

    /// Returns whether an entry lists this very value.
    #[must_use]
    pub fn spells_out(&self, value: &str) -> bool {
        self.0.iter().any(|entry| entry.values.contains(value))
    }
}
