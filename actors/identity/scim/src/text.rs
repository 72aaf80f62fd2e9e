//! Lexical syntax of filters and paths.
//!
//! Source: RFC 7644 §3.4.2.2.

use serde_json::Value;

/// A part of a filter or path.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Token {
    /// A name of an attribute, an operator, or a value without quotes.
    Word(String),
    Value(Value),
    Open,
    Close,
    OpenBracket,
    CloseBracket,
    /// What follows a bracket.
    Dot,
}

/// Filters and paths that are longer are refused.
const MAX_BYTES: usize = 4_096;

pub(crate) fn tokens(text: &str) -> Result<Vec<Token>, String> {
    if text.len() > MAX_BYTES {
        return Err(format!("it has more than {MAX_BYTES} bytes"));
    }
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let (token, length) = match first {
            '(' => (Token::Open, 1),
            ')' => (Token::Close, 1),
            '[' => (Token::OpenBracket, 1),
            ']' => (Token::CloseBracket, 1),
            '.' => (Token::Dot, 1),
            '"' => quoted(rest)?,
            _ if first.is_alphanumeric() || matches!(first, '$' | '_' | '-') => {
                let end = rest.find(|c: char| !is_word(c)).unwrap_or(rest.len());
                (Token::Word(rest[..end].to_owned()), end)
            }
            _ => return Err(format!("`{first}` does not belong there")),
        };
        tokens.push(token);
        rest = rest[length..].trim_start();
    }
    Ok(tokens)
}

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '$' | '_' | '-' | '.' | ':' | '+' | '@')
}

/// Reads a string as JSON has it.
fn quoted(text: &str) -> Result<(Token, usize), String> {
    let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
    match strings.next() {
        Some(Ok(value)) => Ok((Token::Value(value.into()), strings.byte_offset())),
        _ => Err("a quote is not closed".into()),
    }
}
