//! Parses a STIX pattern into alternatives, each a conjunction of comparisons with `=`, `IN` or `ISSUBSET`.
//!
//! Source: STIX 2.1 §9.

use std::{
    iter::{self, Peekable},
    str::Chars,
};

use super::{
    conjunction::{self, Comparison, Joint},
    entry::{Entry, Type},
};

const MAX_TOKENS: usize = 250_000;
const MAX_DEPTH: usize = 100;
/// Multiplying out `(a OR b) AND (c OR d) AND …` takes exponential time, so it may copy only this many comparisons for each token.
const COPIES_PER_TOKEN: usize = 16;
const UNSUPPORTED: Entry = Entry::Skipped("is malformed, or has an operator that can't be matched");

#[derive(PartialEq)]
enum Token {
    /// An object path, in lower case and without quotes and list indexes.
    Path(String),
    /// A keyword, number or boolean.
    Word(String),
    Literal(String),
    Sign(char),
}

type Alternatives<'a> = Vec<Vec<Comparison<'a>>>;

struct Parser<'a> {
    rest: &'a [Token],
    depth: usize,
    /// Whether it is between `[` and `]`. Outside, `AND` joins separate observations, and one call is only one.
    is_in_observation: bool,
    copies_left: usize,
}

/// Returns an entry for each alternative of a pattern. A pattern with any other operator, or with a qualifier, is one entry.
pub(super) fn entries(pattern: &str, joint: Joint) -> Vec<Entry> {
    let Some(tokens) = tokens(pattern) else { return vec![UNSUPPORTED] };
    let copies_left = tokens.len() * COPIES_PER_TOKEN;
    let mut parser = Parser { rest: &tokens, depth: 0, is_in_observation: false, copies_left };
    if let Some(alternatives) = parser.disjunction()
        && parser.rest.is_empty()
    {
        return alternatives
            .iter()
            .flat_map(|comparisons| conjunction::entries(comparisons, joint))
            .collect();
    }
    let paths = Vec::from_iter(tokens.iter().filter_map(|token| match token {
        Token::Path(path) => Some(Comparison { path, value: "" }),
        _ => None,
    }));
    let is_other = !paths.is_empty() && matches!(conjunction::entry(&paths), Entry::Other);
    vec![if is_other { Entry::Other } else { UNSUPPORTED }]
}

impl<'a> Parser<'a> {
    fn disjunction(&mut self) -> Option<Alternatives<'a>> {
        let mut found = self.conjunction()?;
        while self.keyword("OR") {
            found.extend(self.conjunction()?);
        }
        Some(found)
    }

    fn conjunction(&mut self) -> Option<Alternatives<'a>> {
        let mut found = self.operand()?;
        while self.is_in_observation && self.keyword("AND") {
            let right = self.operand()?;
            found = self.product(found, &right)?;
        }
        Some(found)
    }

    fn product(
        &mut self,
        mut left: Alternatives<'a>,
        right: &[Vec<Comparison<'a>>],
    ) -> Option<Alternatives<'a>> {
        if let [only] = right {
            for comparisons in &mut left {
                self.copies_left = self.copies_left.checked_sub(only.len())?;
                comparisons.extend_from_slice(only);
            }
            return Some(left);
        }
        let mut all = Vec::new();
        for first in &left {
            for second in right {
                self.copies_left = self.copies_left.checked_sub(first.len() + second.len())?;
                all.push([first.as_slice(), second.as_slice()].concat());
            }
        }
        Some(all)
    }

    fn operand(&mut self) -> Option<Alternatives<'a>> {
        if self.sign('(') {
            return self.enclosed(')');
        }
        if self.is_in_observation {
            return self.comparison();
        }
        if !self.sign('[') {
            return None;
        }
        self.is_in_observation = true;
        let found = self.enclosed(']');
        self.is_in_observation = false;
        found
    }

    fn enclosed(&mut self, end: char) -> Option<Alternatives<'a>> {
        if self.depth == MAX_DEPTH {
            return None;
        }
        self.depth += 1;
        let found = self.disjunction()?;
        self.depth -= 1;
        self.sign(end).then_some(found)
    }

    fn comparison(&mut self) -> Option<Alternatives<'a>> {
        let Token::Path(path) = self.token()? else { return None };
        let mut values = Vec::new();
        if self.sign('=') {
            values.push(self.value()?);
        } else if self.keyword("ISSUBSET") {
            values.push(self.value().filter(|network| Type::Address.read(network).is_some())?);
        } else if self.keyword("IN") && self.sign('(') {
            values.push(self.value()?);
            while self.sign(',') {
                values.push(self.value()?);
            }
            if !self.sign(')') {
                return None;
            }
        } else {
            return None;
        }
        Some(values.into_iter().map(|value| vec![Comparison { path, value }]).collect())
    }

    fn value(&mut self) -> Option<&'a str> {
        match self.token()? {
            Token::Literal(value) | Token::Word(value) => Some(value.as_str()),
            Token::Path(_) | Token::Sign(_) => None,
        }
    }

    fn token(&mut self) -> Option<&'a Token> {
        let (first, rest) = self.rest.split_first()?;
        self.rest = rest;
        Some(first)
    }

    fn sign(&mut self, sign: char) -> bool {
        self.rest.first() == Some(&Token::Sign(sign)) && self.token().is_some()
    }

    fn keyword(&mut self, keyword: &str) -> bool {
        matches!(self.rest.first(), Some(Token::Word(word)) if word.eq_ignore_ascii_case(keyword))
            && self.token().is_some()
    }
}

fn tokens(pattern: &str) -> Option<Vec<Token>> {
    let mut tokens = Vec::new();
    let mut chars = pattern.chars().peekable();
    while let Some(first) = chars.next() {
        match first {
            _ if first.is_whitespace() => {}
            _ if tokens.len() == MAX_TOKENS => return None,
            '\'' => tokens.push(Token::Literal(literal(&mut chars, first)?)),
            _ if is_word(first) => tokens.push(word(first, &mut chars)?),
            _ => tokens.push(Token::Sign(first)),
        }
    }
    Some(tokens)
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-_:.".contains(c)
}

fn word(first: char, chars: &mut Peekable<Chars<'_>>) -> Option<Token> {
    let mut word = String::from(first);
    word.extend(iter::from_fn(|| chars.next_if(|c| is_word(*c))));
    // Times, and bytes in hex or Base64: `t'2026-01-01T00:00:00Z'`.
    if ["t", "h", "b"].contains(&word.as_str()) && chars.next_if_eq(&'\'').is_some() {
        return literal(chars, '\'').map(Token::Literal);
    }
    if !word.contains(':') {
        return Some(Token::Word(word));
    }
    // A step may have an index or quotes: `to_refs[*].value`, `hashes.'SHA-256'`.
    loop {
        if chars.next_if_eq(&'[').is_some() {
            chars.find(|c| *c == ']')?;
        } else if word.ends_with(['.', ':'])
            && let Some(quote) = chars.next_if(|c| matches!(c, '\'' | '"'))
        {
            word += &literal(chars, quote)?;
        } else {
            return Some(Token::Path(word.to_lowercase()));
        }
        word.extend(iter::from_fn(|| chars.next_if(|c| is_word(*c))));
    }
}

/// Reads up to the closing quote. A backslash that escapes nothing stays, because providers leave Windows paths unescaped.
fn literal(chars: &mut Peekable<Chars<'_>>, quote: char) -> Option<String> {
    let mut text = String::new();
    loop {
        match chars.next()? {
            '\\' => text.push(chars.next_if(|c| *c == quote || *c == '\\').unwrap_or('\\')),
            c if c == quote => return Some(text),
            c => text.push(c),
        }
    }
}
