//! Reads the headers that are no arguments: those with a fixed value, and those of answers.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    References,
    media_type::MediaType,
    parameters::Declared,
    security::Schemes,
    text::{is_token, is_true, items, members, text},
};
use crate::Location;

const MAX_RESPONSES: usize = 32;
const MAX_HEADERS: usize = 32;
const MAX_NAME_BYTES: usize = 128;
const MAX_VALUE_BYTES: usize = 256;
/// These describe the bytes that were sent, which the result doesn't keep.
const FRAMING: [&str; 5] =
    ["connection", "content-encoding", "content-length", "content-type", "transfer-encoding"];
/// Parts of a name that mark a credential.
const SECRET: [&str; 13] = [
    "apikey",
    "authenticat",
    "authoriz",
    "bearer",
    "cookie",
    "credential",
    "csrf",
    "jwt",
    "passw",
    "secret",
    "session",
    "signature",
    "xsrf",
];
/// A token or key is a credential, unless its name has one of these.
const HARMLESS: [&str; 8] = ["continu", "cursor", "idempoten", "next", "page", "pagin", "prev", "sync"];

/// Returns the required `Accept` and `Content-Type` that have one value.
pub(super) fn fixed<'d>(declared: &[Declared<'d>], references: &References<'d>) -> BTreeMap<String, String> {
    let mut fixed = BTreeMap::new();
    for one in declared.iter().filter(|one| one.place == "header" && is_true(&one.object["required"])) {
        let name = one.name.to_ascii_lowercase();
        if name != "accept" && name != "content-type" {
            continue;
        }
        let Ok(schema) = references.follow(one.object.get("schema").unwrap_or(one.object)) else { continue };
        let value = match items(&schema["enum"]) {
            [only] => only,
            _ => schema.get("const").unwrap_or(&schema["default"]),
        };
        let value = text(value, MAX_VALUE_BYTES);
        let is_printable = value.bytes().all(|byte| (b' '..=b'~').contains(&byte));
        if is_printable && MediaType::parse(value).is_some_and(|parsed| !parsed.is_range()) {
            fixed.insert(name, value.to_owned());
        }
    }
    fixed
}

/// Returns the declared headers of an operation's answers that a caller may see.
pub(super) fn of_answers<'d>(
    responses: &'d Value,
    references: &References<'d>,
    schemes: &Schemes<'d>,
) -> Vec<String> {
    let mut names = BTreeMap::new();
    for (_, response) in members(responses).take(MAX_RESPONSES) {
        let Ok(response) = references.follow(response) else { continue };
        for (name, _) in members(&response["headers"]).take(MAX_HEADERS) {
            if name.len() <= MAX_NAME_BYTES && is_token(name) && names.len() < MAX_HEADERS {
                let lower = name.to_ascii_lowercase();
                let is_key = schemes.owns(&[], Location::Header, name);
                if !is_key && !is_credential(&lower) && !FRAMING.contains(&lower.as_str()) {
                    names.insert(lower, name.clone());
                }
            }
        }
    }
    names.into_values().collect()
}

fn is_credential(name: &str) -> bool {
    let joined = name.replace(['-', '_'], "");
    let has = |parts: &[&str]| parts.iter().any(|part| joined.contains(part));
    let is_auth = name.split(['-', '_']).any(|word| word == "auth");
    is_auth || has(&SECRET) || (has(&["token", "key"]) && !has(&HARMLESS))
}
