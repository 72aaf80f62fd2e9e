//! Reads Sigma's YAML documents, and refuses what the parser would skip, misread or take too long over.

use std::collections::BTreeSet;

use rsigma_parser::{CorrelationRule, SigmaCollection, SigmaRule, parse_sigma_yaml};
use serde::Deserialize;
use yaml_serde::{Mapping, Value};

use crate::document::DOCUMENT_BYTES;

const DOCUMENTS: usize = 300;
/// The YAML parser's time grows with the square of the nesting of brackets.
const BRACKETS: usize = 4_000;
/// The parser of conditions recurses.
const CONDITION_BYTES: usize = 1_024;
const PARENTHESES: usize = 32;

/// Returns the plain rules and the correlations.
///
/// # Errors
/// Which document can't be read, and why.
pub(super) fn documents(yaml: &str) -> Result<(Vec<SigmaRule>, Vec<CorrelationRule>), String> {
    if yaml.len() > DOCUMENT_BYTES || yaml.matches(['[', '{']).count() > BRACKETS {
        return Err(format!("the text has more than {} KiB or {BRACKETS} brackets", DOCUMENT_BYTES >> 10));
    }
    // Each of several joined files may begin with a byte order mark.
    let yaml = yaml.trim_start_matches('\u{feff}').replace("\n\u{feff}", "\n");
    // An alias is copied at each use, without a bound.
    if let Some(name) = marked(&yaml, '&').intersection(&marked(&yaml, '*')).next() {
        return Err(format!("the YAML alias `*{name}` is not supported: write its value out"));
    }
    let mut rules = Vec::new();
    let mut correlations = Vec::new();
    for document in yaml_serde::Deserializer::from_str(&yaml) {
        let value = Value::deserialize(document).map_err(|error| format!("invalid YAML: {error}"))?;
        if value.is_null() {
            continue;
        }
        let number = rules.len() + correlations.len() + 1;
        if number > DOCUMENTS {
            return Err(format!("there are more than {DOCUMENTS} documents"));
        }
        let name = value["title"].as_str().map_or(format!("document {number}"), |title| format!("`{title}`"));
        let parsed = parse(value).map_err(|why| format!("{name}: {why}"))?;
        rules.extend(parsed.rules);
        correlations.extend(parsed.correlations);
    }
    if rules.is_empty() && correlations.is_empty() {
        return Err("there is no Sigma rule".into());
    }
    Ok((rules, correlations))
}

/// Parses one document. What the parser only warns of, such as an unknown level, is refused too.
fn parse(mut document: Value) -> Result<SigmaCollection, String> {
    check(&mut document)?;
    let stand_ins = add_stand_ins(&mut document);
    let text = yaml_serde::to_string(&document).map_err(|error| error.to_string())?;
    let mut parsed = parse_sigma_yaml(&text).map_err(|error| error.to_string())?;
    if !parsed.diagnostics.is_empty() {
        return Err(parsed.diagnostics.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "));
    }
    for rule in &mut parsed.rules {
        rule.detection.named.retain(|name, _| !stand_ins.contains(name));
    }
    Ok(parsed)
}

/// Adds a selection named like each pattern with several `*` in the condition, and returns those names.
/// The parser reads only one `*` as a wildcard, and refuses a pattern that matches nothing.
fn add_stand_ins(document: &mut Value) -> BTreeSet<String> {
    let Some(detection) = document.get_mut("detection").and_then(Value::as_mapping_mut) else {
        return BTreeSet::new();
    };
    let conditions = detection.get("condition").into_iter().flat_map(items).filter_map(Value::as_str);
    let words = conditions.flat_map(|text| text.split(|c: char| c.is_whitespace() || matches!(c, '(' | ')')));
    let patterns = words.filter(|word| word.matches('*').count() > 1 && !detection.contains_key(word));
    let names: BTreeSet<String> = patterns.map(str::to_owned).collect();
    for name in &names {
        detection.insert(name.as_str().into(), Mapping::from_iter([("tool".into(), "none".into())]).into());
    }
    names
}

/// Returns the names that follow `mark` at the start of a word: all anchors or aliases, and some ordinary text.
fn marked(yaml: &str, mark: char) -> BTreeSet<&str> {
    let in_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    let starts = yaml
        .match_indices(mark)
        .filter(|(at, _)| !yaml[..*at].ends_with(|c: char| c.is_ascii_alphanumeric()));
    starts
        .filter_map(|(at, _)| yaml[at + 1..].split(|c| !in_name(c)).next())
        .filter(|name| !name.is_empty())
        .collect()
}

/// Has the parser read a document as it is meant, or refuses it.
fn check(document: &mut Value) -> Result<(), String> {
    if let Some(key) = ["action", "filter"].into_iter().find(|key| document.get(key).is_some()) {
        return Err(format!("documents with `{key}` are not supported: write each rule out"));
    }
    if document.get("correlation").is_some() && document.get("detection").is_some() {
        return Err("it has both `detection` and `correlation`: put `---` between two rules".into());
    }
    if let Some(correlation) = document.get_mut("correlation").and_then(Value::as_mapping_mut) {
        check_correlation(correlation)?;
    }
    for (name, value) in document["detection"].as_mapping().into_iter().flatten() {
        if name == "condition" {
            let long = |text: &str| text.len() > CONDITION_BYTES || text.matches('(').count() > PARENTHESES;
            if items(value).len() > 10 || items(value).iter().filter_map(Value::as_str).any(long) {
                return Err(format!(
                    "`condition` has more than 10 entries, {CONDITION_BYTES} bytes or {PARENTHESES} parentheses"
                ));
            }
            continue;
        }
        let nested =
            |value: &Value| matches!(value, Value::Mapping(_) | Value::Sequence(_) | Value::Tagged(_));
        let selections = items(value);
        let mut values =
            selections.iter().filter_map(Value::as_mapping).flat_map(Mapping::values).flat_map(items);
        if selections.iter().any(Value::is_sequence) || values.any(nested) {
            return Err("a selection is nested too deeply: a field takes a value or a list of values".into());
        }
    }
    Ok(())
}

fn check_correlation(correlation: &mut Mapping) -> Result<(), String> {
    only(correlation, &["type", "rules", "group-by", "timespan", "condition", "generate"])?;
    let names = [
        correlation.get("rules"),
        correlation.get("group-by"),
        correlation.get("condition").and_then(|one| one.get("field")),
    ];
    if !names.into_iter().flatten().flat_map(items).all(Value::is_string) {
        return Err("`rules`, `group-by` and `field` take names".into());
    }
    let temporal =
        correlation.get("type").and_then(Value::as_str).is_some_and(|kind| kind.starts_with("temporal"));
    match correlation.get("condition") {
        Some(Value::Mapping(condition)) => {
            only(condition, &["gte", "gt", "field"])?;
            if condition.values().any(|value| value.is_number() && !value.is_u64()) {
                return Err("`condition` takes a whole number that is not negative".into());
            }
        }
        Some(_) => return Err("a `condition` that is an expression is not supported".into()),
        // The specification asks for all of the rules here; the parser counts a repeated one once.
        None if temporal => {
            let all = correlation.get("rules").map_or(0, |rules| items(rules).len());
            correlation.insert("condition".into(), Mapping::from_iter([("gte".into(), all.into())]).into());
        }
        None => {}
    }
    Ok(())
}

fn only(mapping: &Mapping, known: &[&str]) -> Result<(), String> {
    match mapping.keys().map(|key| key.as_str().unwrap_or_default()).find(|key| !known.contains(key)) {
        Some(key) => Err(format!("`{key}` is not supported here, only {}", known.join(", "))),
        None => Ok(()),
    }
}

/// Returns the entries of a list, or the single value.
fn items(value: &Value) -> &[Value] {
    value.as_sequence().map_or(std::slice::from_ref(value), Vec::as_slice)
}
