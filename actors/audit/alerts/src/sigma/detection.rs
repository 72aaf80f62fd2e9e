//! Translates the `detection` of a Sigma rule into an event filter.

use std::collections::BTreeMap;

use rsigma_parser::{
    ConditionExpr, Detection, DetectionItem, Detections, Modifier, Quantifier, SelectorPattern, SigmaValue,
    SpecialChar, StringPart,
};

use crate::{Match, document::DOCUMENT_BYTES, field::Field};

const KEYWORDS: &str = "keywords are not supported: name a field, as in `reason|contains`";

/// # Errors
/// What can't be expressed exactly.
pub(super) fn translate(detections: &Detections) -> Result<Match, String> {
    if detections.timeframe.is_some() {
        return Err("`timeframe` is not supported: write a correlation".into());
    }
    let mut selections = Selections { named: BTreeMap::new(), left: DOCUMENT_BYTES };
    for (name, detection) in detections.named.iter().collect::<BTreeMap<_, _>>() {
        let events = selection(detection).map_err(|why| format!("`{name}`: {why}"))?;
        selections.named.insert(name, events);
    }
    selections.each(&detections.conditions).map(or)
}

struct Selections<'a> {
    named: BTreeMap<&'a str, Match>,
    /// Bytes that copies of selections may still take: a condition can name each many times.
    left: usize,
}

impl Selections<'_> {
    fn each(&mut self, conditions: &[ConditionExpr]) -> Result<Vec<Match>, String> {
        filled(conditions, "`condition` is empty")?.iter().map(|one| self.condition(one)).collect()
    }

    fn condition(&mut self, condition: &ConditionExpr) -> Result<Match, String> {
        match condition {
            ConditionExpr::And(parts) => self.each(parts).map(and),
            ConditionExpr::Or(parts) => self.each(parts).map(or),
            ConditionExpr::Not(inner) => self.condition(inner).map(not),
            ConditionExpr::Identifier(name) => {
                let events =
                    self.named.get(name.as_str()).ok_or_else(|| format!("there is no selection `{name}`"))?;
                let bytes = serde_json::to_vec(events).map_err(|error| error.to_string())?.len();
                self.left = self.left.checked_sub(bytes).ok_or("its translation is too long")?;
                Ok(events.clone())
            }
            ConditionExpr::Selector { quantifier, pattern } => {
                let pattern = match pattern {
                    SelectorPattern::Them => "*",
                    SelectorPattern::Pattern(pattern) => pattern,
                };
                // The parser's own matching takes only one `*`.
                let whole = format!("^{}$", regex::escape(pattern).replace(r"\*", ".*"));
                let whole = regex::Regex::new(&whole).map_err(|error| error.to_string())?;
                let meant = |name: &&&str| {
                    whole.is_match(name) && (pattern.starts_with('_') || !name.starts_with('_'))
                };
                let names: Vec<_> = self
                    .named
                    .keys()
                    .filter(meant)
                    .map(|name| ConditionExpr::Identifier((*name).into()))
                    .collect();
                let parts = self.each(filled(&names, &format!("`{pattern}` matches no selection"))?)?;
                match quantifier {
                    Quantifier::Any => Ok(or(parts)),
                    Quantifier::All => Ok(and(parts)),
                    Quantifier::Count(count) => {
                        Err(format!("`{count} of` is not supported, only `1 of` and `all of`"))
                    }
                }
            }
        }
    }
}

fn selection(detection: &Detection) -> Result<Match, String> {
    match detection {
        Detection::AllOf(items) => {
            filled(items, "it is empty")?.iter().map(item).collect::<Result<_, _>>().map(and)
        }
        Detection::AnyOf(parts) => parts.iter().map(selection).collect::<Result<_, _>>().map(or),
        Detection::Keywords(_) => Err(KEYWORDS.into()),
        _ => Err("arrays are not supported".into()),
    }
}

fn item(item: &DetectionItem) -> Result<Match, String> {
    let field = Field::parse(item.field.name.as_deref().ok_or(KEYWORDS)?)?;
    let found =
        |regex: String| Match { regex: BTreeMap::from([(field.name.clone(), regex)]), ..Match::default() };
    let has = |modifier| item.field.has_modifier(modifier);
    let mut modifiers = item.field.modifiers.clone();
    modifiers.retain(|modifier| !matches!(modifier, Modifier::All | Modifier::Neq));
    let mut parts = Vec::new();
    let mut regexes = Vec::new();
    for value in filled(&item.values, "a list of values is empty")? {
        match (&modifiers[..], value) {
            ([Modifier::Exists], SigmaValue::Bool(true)) => parts.push(found(String::new())),
            ([Modifier::Exists], SigmaValue::Bool(false)) | ([], SigmaValue::Null) => {
                parts.push(not(found(String::new())))
            }
            // The log does not distinguish an empty principal, resource or reason from a missing one.
            ([], SigmaValue::String(text)) if text.parts.is_empty() && !field.is_own() => {
                parts.push(not(found(String::new())))
            }
            ([Modifier::Re, flags @ ..], SigmaValue::String(text)) => {
                regexes.push(expression(flags, &text.original)?)
            }
            _ => {
                regexes.push(wildcards(&modifiers, value).map_err(|why| format!("`{}`: {why}", field.name))?)
            }
        }
    }
    let events = if has(Modifier::All) {
        parts.extend(regexes.into_iter().map(found));
        and(parts)
    } else {
        parts.extend((!regexes.is_empty()).then(|| found(regexes.join("|"))));
        or(parts)
    };
    Ok(if has(Modifier::Neq) { not(events) } else { events })
}

/// Returns a regular expression of Sigma's as a group with its flags.
fn expression(flags: &[Modifier], text: &str) -> Result<String, String> {
    let letter = |flag: &Modifier| match flag {
        Modifier::IgnoreCase => Ok('i'),
        Modifier::Multiline => Ok('m'),
        Modifier::DotAll => Ok('s'),
        other => Err(unsupported(*other)),
    };
    // By itself, so that an unbalanced parenthesis can't close the group around it.
    regex_syntax::parse(text).map_err(|error| error.to_string())?;
    Ok(format!("(?{}:{text})", flags.iter().map(letter).collect::<Result<String, _>>()?))
}

/// Returns the regular expression of a value with wildcards.
fn wildcards(modifiers: &[Modifier], value: &SigmaValue) -> Result<String, String> {
    let mut flags = "is";
    let mut start = "^";
    let mut end = "$";
    for modifier in modifiers {
        match modifier {
            Modifier::Cased => flags = "s",
            Modifier::Contains => (start, end) = ("", ""),
            Modifier::StartsWith => end = "",
            Modifier::EndsWith => start = "",
            other => return Err(unsupported(*other)),
        }
    }
    let part = |part: &StringPart| match part {
        StringPart::Plain(text) => regex::escape(text),
        StringPart::Special(SpecialChar::WildcardMulti) => ".*".into(),
        StringPart::Special(SpecialChar::WildcardSingle) => ".".into(),
    };
    let body: String = match value {
        SigmaValue::String(text) => text.parts.iter().map(part).collect(),
        SigmaValue::Integer(_) | SigmaValue::Bool(_) => value.to_string(),
        SigmaValue::Float(_) | SigmaValue::Null => {
            return Err(format!("values are compared as text: put `{value}` in quotes"));
        }
    };
    Ok(format!("(?{flags}:{start}{body}{end})"))
}

fn unsupported(modifier: Modifier) -> String {
    format!("the modifier `{}` is not supported here", format!("{modifier:?}").to_lowercase())
}

/// Refuses an empty list, which as `any` or `all` would let every event pass.
fn filled<'a, T>(list: &'a [T], why: &str) -> Result<&'a [T], String> {
    if list.is_empty() { Err(why.into()) } else { Ok(list) }
}

/// Joins filters that use only `regex`, `any`, `all` and `except`, nesting only those whose keys are taken.
fn and(parts: Vec<Match>) -> Match {
    let mut whole = Match::default();
    for part in parts {
        if part.regex.keys().any(|name| whole.regex.contains_key(name))
            || !part.any.is_empty() && !whole.any.is_empty()
            || part.except.is_some() && whole.except.is_some()
        {
            whole.all.push(part);
            continue;
        }
        whole.regex.extend(part.regex);
        whole.any.extend(part.any);
        whole.all.extend(part.all);
        whole.except = whole.except.or(part.except);
    }
    whole
}

pub(super) fn or(parts: Vec<Match>) -> Match {
    match <[Match; 1]>::try_from(parts) {
        Ok([only]) => only,
        Err(any) => Match { any, ..Match::default() },
    }
}

fn not(events: Match) -> Match {
    Match { except: Some(Box::new(events)), ..Match::default() }
}
