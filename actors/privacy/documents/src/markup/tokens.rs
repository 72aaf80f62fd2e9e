//! Finds the tags, comments and CDATA sections in a text.

use std::ops::Range;

use aesp_record_model::{bytes::run_end, words::raised_suffix};
use memchr::{memchr, memmem};

use crate::lines::line_end;

const MAX_NAME_BYTES: usize = 128;
/// How long an expression in braces is at most.
const MAX_EXPRESSION_BYTES: usize = 2_048;
/// How far after a stray `<script>` or `<!--` the end of its element is sought.
const MAX_MENTION_BYTES: usize = 256;
/// The hexadecimal digits that end a token of the Host.
const HOST_TOKEN_DIGITS: usize = 16;

/// An attribute with a literal value.
pub(super) struct Attribute<'t> {
    pub(super) name: &'t str,
    pub(super) value: Range<usize>,
}

pub(super) enum Markup<'t> {
    Start { name: &'t str, attributes: Range<usize>, is_empty: bool },
    End { name: &'t str },
    Cdata { content: Range<usize> },
    Comment { content: Range<usize> },
}

pub(super) struct Token<'t> {
    pub(super) markup: Markup<'t>,
    pub(super) span: Range<usize>,
}

/// What an attribute's value looked like.
#[derive(PartialEq, Eq)]
enum Quoting {
    Quoted,
    Other,
}

/// INVARIANT: `at` never moves back, not even after something that only began like a tag. That keeps time linear.
pub(super) struct Tokens<'t> {
    text: &'t str,
    at: usize,
    /// The attributes of all start tags so far.
    pub(super) attributes: Vec<Attribute<'t>>,
}

impl<'t> Tokens<'t> {
    pub(super) fn new(text: &'t str, range: Range<usize>) -> Self {
        Self { text: &text[..range.end], at: range.start, attributes: Vec::new() }
    }

    fn rest(&self) -> &'t [u8] {
        &self.text.as_bytes()[self.at..]
    }

    fn take(&mut self, expected: &str) -> bool {
        let is_there = self.rest().starts_with(expected.as_bytes());
        self.at += if is_there { expected.len() } else { 0 };
        is_there
    }

    fn take_while(&mut self, test: impl Fn(u8) -> bool) -> Range<usize> {
        let start = self.at;
        self.at = run_end(self.text.as_bytes(), start, test);
        start..self.at
    }

    /// Returns what stands before a closer, or all the rest.
    fn take_through(&mut self, closer: &str) -> Range<usize> {
        let start = self.at;
        self.at += memmem::find(self.rest(), closer.as_bytes()).unwrap_or(self.rest().len());
        let end = self.at;
        self.take(closer);
        start..end
    }

    /// Skips white space, and the signs of a diff.
    fn skip_blanks(&mut self) {
        loop {
            match self.rest() {
                [b'\n', b'+' | b'-', ..] => self.at += 2,
                [byte, ..] if byte.is_ascii_whitespace() => self.at += 1,
                _ => return,
            }
        }
    }

    /// Returns whether the last opener only stands amid an element's words, whose end tag follows before its closer does.
    pub(super) fn is_mention(&self, closer: &str) -> bool {
        let near = &self.text[self.at..self.text.floor_char_boundary(self.at + MAX_MENTION_BYTES)];
        let Some(end) = near.find(['<', '\n', '"', '\'', '=', '{']) else { return false };
        let ends_cell = near[end..].starts_with("</td>");
        let line = if ends_cell { &near[..end] } else { near.lines().next().unwrap_or_default() };
        near[end..].starts_with("</") && !line.to_ascii_lowercase().contains(&closer.to_ascii_lowercase())
    }

    /// Returns the content of the script or style sheet whose start tag was the last token.
    pub(super) fn raw_content(&mut self, name: &str) -> Range<usize> {
        let rest = self.rest();
        let ends_it = |at: &usize| {
            rest[at + 2..].get(..name.len()).is_some_and(|other| other.eq_ignore_ascii_case(name.as_bytes()))
        };
        let start = self.at;
        self.at += memmem::find_iter(rest, "</").find(ends_it).unwrap_or(rest.len());
        start..self.at
    }

    fn element_name(&mut self) -> Option<&'t str> {
        let span = self.take_while(|byte| is_name_byte(byte) || byte == b':');
        let name = &self.text[span];
        let begins_well = name.starts_with(|first: char| first.is_alphabetic() || first == '_');
        (begins_well && name.len() <= MAX_NAME_BYTES && !is_host_token(name)).then_some(name)
    }

    fn token(&mut self, start: usize) -> Option<Token<'t>> {
        let markup = if self.take("!--") {
            // A row that is commented out still has its headings.
            if self.is_mention("-->") || self.rest().trim_ascii_start().starts_with(b"<tr") {
                return None;
            }
            Markup::Comment { content: self.take_through("-->") }
        } else if self.take("![CDATA[") {
            if self.is_mention("]]>") {
                return None;
            }
            Markup::Cdata { content: self.take_through("]]>") }
        } else if self.take("/") {
            self.end_tag()?
        } else if self.is_in_ordinal(start) {
            self.take_through("</sup>");
            return None;
        } else {
            return self.start_tag(start);
        };
        Some(Token { markup, span: start..self.at })
    }

    /// Returns whether a tag raises the end of a number, and so is a part of its text: `14<sup>th</sup> March`.
    fn is_in_ordinal(&self, start: usize) -> bool {
        let (before, rest) = self.text.split_at(start);
        before.ends_with(|last: char| last.is_ascii_digit()) && raised_suffix(rest).is_some()
    }

    fn end_tag(&mut self) -> Option<Markup<'t>> {
        if self.rest().is_empty() {
            return Some(Markup::End { name: "" });
        }
        let name = self.element_name()?;
        self.skip_blanks();
        (self.take(">") || self.rest().is_empty()).then_some(Markup::End { name })
    }

    /// Reads a start tag. One that breaks off counts up to its last quoted attribute.
    fn start_tag(&mut self, start: usize) -> Option<Token<'t>> {
        let name = self.element_name()?;
        if !matches!(self.rest(), [b'>' | b'/' | b' ' | b'\t' | b'\r' | b'\n', ..]) {
            return None;
        }
        let first = self.attributes.len();
        let mut sure_attributes = first;
        let mut sure_end = None;
        loop {
            self.skip_blanks();
            let is_empty = self.take("/>");
            if is_empty || self.take(">") {
                let markup = Markup::Start { name, attributes: first..self.attributes.len(), is_empty };
                return Some(Token { markup, span: start..self.at });
            }
            let Some(quoting) = self.attribute() else { break };
            if quoting == Quoting::Quoted {
                sure_attributes = self.attributes.len();
                sure_end = Some(self.at);
                // Python's objects print commas between their attributes.
                self.take(",");
            }
        }
        self.attributes.truncate(sure_attributes);
        let markup = Markup::Start { name, attributes: first..sure_attributes, is_empty: true };
        Some(Token { markup, span: start..sure_end? })
    }

    fn attribute(&mut self) -> Option<Quoting> {
        if let [b'{', b'.' | b'{' | b'%', ..] = self.rest() {
            return self.skip_expression();
        }
        let span = self.take_while(|byte| is_name_byte(byte) || b":@#*[]()".contains(&byte));
        if span.is_empty() || span.len() > MAX_NAME_BYTES {
            return None;
        }
        // A stray quote ended the last value early: `note="the 27" screen" name="…"`.
        if self.take("\" ") {
            return Some(Quoting::Other);
        }
        let name = &self.text[span.clone()];
        self.skip_blanks();
        if !self.take("=") {
            return Some(Quoting::Other);
        }
        self.skip_blanks();
        if let Some(value) = self.quoted() {
            self.attributes.push(Attribute { name, value });
            return Some(Quoting::Quoted);
        }
        if self.rest().starts_with(b"{") {
            return self.skip_expression();
        }
        // With spaces around its `=`, a value without quotes is source code.
        if self.at > span.end + 1 {
            return None;
        }
        let mut value = self.take_while(|byte| !byte.is_ascii_whitespace() && !b"<>".contains(&byte));
        if self.rest().starts_with(b">") && self.text[value.clone()].ends_with('/') {
            value.end -= 1;
            self.at = value.end;
        }
        self.attributes.push(Attribute { name, value });
        Some(Quoting::Other)
    }

    /// Returns the inside of quotes, which are escaped in a string of source code. Without their closer they end with their line.
    fn quoted(&mut self) -> Option<Range<usize>> {
        let quote = ["\"", "'", "\\\""].into_iter().find(|quote| self.take(quote))?;
        let rest = self.rest();
        let length = match quote.as_bytes() {
            [byte] => memchr(*byte, rest),
            bytes => memmem::find(rest, bytes),
        };
        let first_line = line_end(&rest[..length.unwrap_or(rest.len())], 0);
        let start = self.at;
        self.at += length.filter(|length| !rest[first_line..*length].contains(&b'<')).unwrap_or(first_line);
        let end = self.at;
        self.take(quote);
        Some(start..end)
    }

    /// Skips the braces of JSX or a template.
    fn skip_expression(&mut self) -> Option<Quoting> {
        let mut depth = 0;
        for byte in self.rest().iter().take(MAX_EXPRESSION_BYTES) {
            self.at += 1;
            depth += i32::from(*byte == b'{') - i32::from(*byte == b'}');
            if depth == 0 {
                return Some(Quoting::Other);
            }
        }
        None
    }
}

impl<'t> Iterator for Tokens<'t> {
    type Item = Token<'t>;

    fn next(&mut self) -> Option<Token<'t>> {
        loop {
            let start = self.at + memchr(b'<', self.rest())?;
            self.at = start + 1;
            if let Some(token) = self.token(start) {
                return Some(token);
            }
        }
    }
}

fn is_name_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.' | 0x80..)
}

fn is_host_token(name: &str) -> bool {
    name.as_bytes().split_last_chunk::<HOST_TOKEN_DIGITS>().is_some_and(|(data_type, digits)| {
        data_type.ends_with(b"_") && digits.iter().all(u8::is_ascii_hexdigit)
    })
}
