//! Reads the STIX patterns that a single value can satisfy: comparisons with `=`, `IN` or `ISSUBSET`, joined by `OR`.
//!
//! Source: STIX 2.1 §9.

use std::{
    iter::{self, Peekable},
    str::Chars,
};

use super::indicator::Indicator;

#[derive(PartialEq)]
enum Token {
    /// A keyword or an object path.
    Word(String),
    Literal(String),
    Sign(char),
}

/// Returns each alternative of a pattern, or nothing in its place if it is about something else. A pattern with any other operator or
/// a qualifier is one such alternative.
pub(super) fn alternatives(pattern: &str) -> Vec<Option<Indicator>> {
    tokens(pattern).and_then(|tokens| disjunction(&tokens)).unwrap_or_else(|| vec![None])
}

fn disjunction(mut rest: &[Token]) -> Option<Vec<Option<Indicator>>> {
    use Token::{Literal, Sign, Word};

    let mut found = Vec::new();
    let mut open = Vec::new();
    loop {
        while let [Sign(bracket @ ('(' | '[')), after @ ..] = rest {
            open.push(if *bracket == '(' { ')' } else { ']' });
            rest = after;
        }
        if open.is_empty() {
            return None;
        }
        rest = match rest {
            [Word(path), Sign('='), Literal(value), after @ ..] => {
                found.push(indicator(path, value));
                after
            }
            [Word(path), Word(operator), Literal(value), after @ ..] if operator == "ISSUBSET" => {
                found.push(indicator(path, value).filter(|found| matches!(found, Indicator::Network(_))));
                after
            }
            [Word(path), Word(operator), Sign('('), after @ ..] if operator == "IN" => {
                let (list, after) = after.split_at(after.iter().position(|token| *token == Sign(')'))?);
                for item in list.split(|token| *token == Sign(',')) {
                    let [Literal(value)] = item else { return None };
                    found.push(indicator(path, value));
                }
                &after[1..]
            }
            _ => return None,
        };
        while let [Sign(bracket), after @ ..] = rest {
            open.pop().filter(|expected| expected == bracket)?;
            rest = after;
        }
        match rest {
            [] => return open.is_empty().then_some(found),
            [Word(operator), after @ ..] if operator == "OR" => rest = after,
            _ => return None,
        }
    }
}

/// Returns the indicator if the value is what its path says.
fn indicator(path: &str, value: &str) -> Option<Indicator> {
    let is_hash = || path.starts_with("file:hashes.") && value.bytes().all(|byte| byte.is_ascii_hexdigit());
    match (path, Indicator::parse(value)?) {
        ("ipv4-addr:value" | "ipv6-addr:value", network @ Indicator::Network(_)) => Some(network),
        ("domain-name:value", host) if !value.contains(['/', '@']) => Some(host),
        ("url:value", Indicator::Domain(host) | Indicator::Exact(host)) => Some(Indicator::Exact(host)),
        ("email-addr:value", address @ Indicator::Exact(_)) if value.contains('@') => Some(address),
        (_, hash @ Indicator::Exact(_)) if is_hash() => Some(hash),
        _ => None,
    }
}

fn tokens(pattern: &str) -> Option<Vec<Token>> {
    let is_word = |c: &char| c.is_ascii_alphanumeric() || "-_:.".contains(*c);
    let mut tokens = Vec::new();
    let mut chars = pattern.chars().peekable();
    while let Some(first) = chars.next() {
        match first {
            '\'' => tokens.push(Token::Literal(literal(&mut chars)?)),
            '(' | ')' | '[' | ']' | ',' | '=' => tokens.push(Token::Sign(first)),
            _ if first.is_whitespace() => {}
            _ if is_word(&first) => {
                let mut word = String::from(first);
                word.extend(iter::from_fn(|| chars.next_if(is_word)));
                // A step of a path may be quoted: `file:hashes.'SHA-256'`.
                if word.ends_with('.') && chars.next_if_eq(&'\'').is_some() {
                    word += &literal(&mut chars)?;
                }
                tokens.push(Token::Word(word));
            }
            _ => return None,
        }
    }
    Some(tokens)
}

/// Reads up to the closing quote.
fn literal(chars: &mut Peekable<Chars<'_>>) -> Option<String> {
    let mut text = String::new();
    loop {
        match chars.next()? {
            '\'' => return Some(text),
            '\\' => text.push(chars.next_if(|c| matches!(c, '\'' | '\\'))?),
            other => text.push(other),
        }
    }
}
