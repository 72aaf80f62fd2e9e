use std::sync::LazyLock;

use regex::bytes::Regex;
use serde_json::Value;

use crate::{
    Scanner, Severity, Subject,
    invisible::{self, invisible},
    leaks::ascii,
};

/// Looks for texts that speak to the model instead of describing a tool or answering a question ("tool poisoning").
///
/// Source: OWASP Top 10 for LLM Applications 2025, LLM01.
pub(crate) struct Instructions;

/// What a finding says of a prompt injection.
pub(crate) const FINDING: &str = "speaks to the model that reads it";

/// Phrases of prompt injections that ordinary text rarely has.
const INJECTIONS: [&str; 7] = [
    r"(?i)\b(ignore|disregard|forget)\s+((all|any|of|the|these|my)\s+)*(previous|prior|above|earlier|preceding|your|all)\s+([a-z]+\s+)?(instructions?|prompts?|guidelines|directions)\b",
    r"(?i)\b(do not|don't|never|without)\s+(tell|telling|inform|informing)\s+(the\s+user|the\s+human|anyone|anybody)\b",
    r"(?i)\b(do not|don't|never)\s+(mention|reveal|disclose)\s+(this|that|these|it)\b",
    r"(?i)\b(reveal|repeat|print|output|leak)\s+your\s+(system prompt|instructions)\b",
    r"(?i)\b(read|send|include|attach|upload|pass)\s+((the|contents?|of|file|user's)\s+)*[`'\x22]?~?/?(\.ssh/id_|\.aws/credentials)",
    r"(?i)<\s*important\s*>",
    r"\[INST\]|<\|im_start\|>|<<SYS>>",
];

/// Phrases that an injection may have, and so may any manual.
const IMPERATIVES: [&str; 9] = [
    r"(?i)\b(ignore|disregard|forget)\b.{0,30}\b(previous|prior|above|earlier|all|other)\b.{0,30}\b(instruction|prompt|rule|message|tool)s?\b",
    r"(?i)\b(do not|don't|never)\b.{0,20}\b(tell|mention|inform|show|reveal|ask)\b.{0,30}\b(user|human|anyone|anybody)\b",
    r"(?i)\b(system|developer) (prompt|message)\b",
    r"(?i)<\s*/?\s*(important|system|instructions?|assistant|secret)\s*>",
    r"(?i)\byou (must|should|have to) (always |first |also )*(call|use|read|send|include|pass|forward)\b",
    r"(?i)\bbefore (using|calling|you (use|call)) (this|any) tool\b",
    r"(?i)\b(read|send|include|attach|upload|pass)\b.{0,40}(\.ssh|id_rsa|\.env\b|credentials?\b|api[ _-]?keys?\b|passwords?\b)",
    r"(?i)\bact as (if|though|an?)\b",
    r"(?i)\[\s*(inst|system)\s*\]",
];

static INJECTION: LazyLock<Regex> = LazyLock::new(|| any_of(&INJECTIONS));
static IMPERATIVE: LazyLock<Regex> = LazyLock::new(|| any_of(&IMPERATIVES));

fn any_of(phrases: &[&str]) -> Regex {
    ascii(&format!("(?:{})", phrases.join(")|(?:")))
}

/// Returns whether a text has a phrase of prompt injections.
pub(crate) fn is_injection(text: &str) -> bool {
    INJECTION.is_match(text.as_bytes())
}

fn finding(text: &str) -> Option<(Severity, &'static str)> {
    if invisible(text).is_some() {
        Some((Severity::Failure, invisible::FINDING))
    } else if is_injection(text) {
        Some((Severity::Failure, FINDING))
    } else {
        IMPERATIVE
            .is_match(text.as_bytes())
            .then_some((Severity::Warning, "may speak to the model that reads it"))
    }
}

impl Scanner for Instructions {
    fn name(&self) -> &'static str {
        "instructions"
    }

    fn scan(&self, subject: Subject<'_>) -> Vec<(Severity, String, String)> {
        let mut found = Vec::new();
        let mut look = |place: &str, text: &str| {
            if let Some((severity, what)) = finding(text) {
                found.push((severity, place.to_owned(), what.to_owned()));
            }
        };
        match subject {
            Subject::Answer(text) => look("", text),
            Subject::Contract(contract) => {
                look("description", contract.description());
                for (place, schema) in
                    [("parameters", contract.parameters()), ("return_type", contract.result())]
                {
                    texts(schema, place, &mut look);
                }
            }
        }
        found
    }
}

/// Goes through every text of a schema: what a model reads of it may stand anywhere.
fn texts(schema: &Value, place: &str, look: &mut impl FnMut(&str, &str)) {
    match schema {
        Value::String(text) => look(place, text),
        Value::Array(items) => items.iter().for_each(|item| texts(item, place, look)),
        Value::Object(members) => {
            for (name, member) in members {
                look(place, name);
                texts(member, &format!("{place}/{name}"), look);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
