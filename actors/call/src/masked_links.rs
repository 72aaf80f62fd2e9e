//! A link that the Host delivered with tokens in it is unchanged when the agent follows it with those tokens.
//!
//! The memory has the result as the tool gave it. So such a call is checked again with the values put back. That copy goes nowhere.

use std::collections::BTreeSet;

use aesp_destination::Kind;
use aesp_proto::{Error, ErrorCode};
use aesp_threat::{Arguments, Flag, Sensitive, check, memory::Memory};
use serde_json::Value;

use crate::{Calls, cause::MAX_TARGETS, validated::Validated};

/// The most tokens of one call that are looked up.
const MAX_TOKENS: usize = 20;
/// How a token's brackets may be written in a link.
const BRACKETS: [(&str, &str); 3] = [("<", ">"), ("%3C", "%3E"), ("%3c", "%3e")];

impl Calls {
    /// Removes the flags of links to those hosts at which the call would have none with the values of its tokens.
    pub(crate) async fn remove_masked_links(
        &self,
        validated: &Validated,
        memory: &Memory,
        flags: &mut Vec<Flag>,
    ) -> Result<(), Error> {
        let Some(unmasked) = self.unmasked_arguments(validated).await? else { return Ok(()) };
        let arguments = Arguments::read(validated.tool(), &unmasked);
        let settings = validated.admitted.view.tenant.config().threat();
        let remaining =
            memory.decide(|seen| check(seen, &arguments, &Sensitive::default(), settings)).await?;
        // A long list may have been cut.
        if remaining.len() < MAX_TARGETS {
            let hosts = BTreeSet::from_iter(remaining.iter().filter_map(flagged_host));
            flags.retain(|flag| flagged_host(flag).is_none_or(|host| hosts.contains(host)));
        }
        Ok(())
    }

    /// Returns the arguments with the values of their tokens; nothing if they have none, or one that isn't the session's.
    async fn unmasked_arguments(&self, validated: &Validated) -> Result<Option<Value>, Error> {
        let Some(protection) = &validated.admitted.protection else { return Ok(None) };
        let mut json = validated.arguments.to_string();
        let tokens = tokens_in(&json, |token| protection.data.type_of_token(token).is_some());
        if tokens.is_empty() || tokens.len() > MAX_TOKENS {
            return Ok(None);
        }
        let wanted = Vec::from_iter(tokens.iter().map(String::as_str));
        let restored = match self.privacy().restore(&protection.data.scope, &wanted).await {
            Err(error) if error.code() == ErrorCode::InvalidRequest => return Ok(None),
            restored => restored?,
        };
        for (token, one) in &restored {
            json = with_value(json, token, &one.value);
        }
        Ok(serde_json::from_str(&json).ok())
    }
}

/// Returns the host of the link that a flag `destination` is about.
pub(crate) fn flagged_host(flag: &Flag) -> Option<&str> {
    let destination = flag.destination.as_ref()?;
    let is_link = flag.finding == "destination" && matches!(destination.kind, Kind::Url | Kind::Host);
    if is_link { destination.host() } else { None }
}

fn tokens_in(json: &str, is_token: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let mut tokens = BTreeSet::new();
    for (opening, closing) in BRACKETS {
        let bracketed = json.split(opening).skip(1).filter_map(|rest| rest.split_once(closing));
        tokens.extend(bracketed.map(|(inner, _)| format!("<{inner}>")).filter(|token| is_token(token)));
    }
    tokens
}

/// Puts a value in its token's place, percent-encoded so that it ends neither a link nor a string of JSON.
fn with_value(mut json: String, token: &str, value: &str) -> String {
    let encode = |byte: u8| {
        let is_plain = byte.is_ascii_alphanumeric() || b"@.+-_%".contains(&byte);
        if is_plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    let encoded = String::from_iter(value.bytes().map(encode));
    let inner = token.trim_matches(['<', '>']);
    for (opening, closing) in BRACKETS {
        json = json.replace(&[opening, inner, closing].concat(), &encoded);
    }
    json
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_replaced_in_each_spelling_and_its_value_ends_nothing() {
        let json = r#"{"url":"https://a.example/<PERSON_1>?n=%3CPERSON_1%3E&b=%3Cb%3E"}"#;
        let tokens = tokens_in(json, |token| token.starts_with("<PERSON_"));
        assert_eq!(Vec::from_iter(tokens), ["<PERSON_1>"]);
        let expected = r#"{"url":"https://a.example/Ann%20%22Lee?n=Ann%20%22Lee&b=%3Cb%3E"}"#;
        assert_eq!(with_value(json.to_owned(), "<PERSON_1>", "Ann \"Lee"), expected);
    }
}
