//! The tokens of SQL in its common dialects.

use std::ops::Range;

use aesp_record_model::{
    Escapes, Input,
    bytes::{closer_of, run_end, window},
    words::{is_among, is_string_prefix},
};

use crate::{
    lines::{Lines, Margin},
    slice::Slice,
    table::Cell,
};

const MAX_NAME_BYTES: usize = 128;
const MAX_COMMENT_BYTES: usize = 1_024;
const MAX_DAMAGE_BYTES: usize = 512;
/// How far the end of a string is sought that has a closer of its own choice.
const MAX_RARE_STRING_BYTES: usize = 4_096;
/// How far before a statement its line may begin for the margin to be seen.
const MAX_MARGIN_BYTES: usize = 128;

#[derive(Clone, Copy)]
pub(super) enum Token<'t> {
    /// A keyword, an identifier or a number.
    Word(Slice<'t>),
    String(Cell<'t>),
    Sign(u8),
}

#[derive(Clone)]
pub(super) struct Lexer<'t> {
    pub(super) text: &'t str,
    pub(super) at: usize,
    pub(super) margin: Margin<'t>,
    /// Whether a backslash is known to escape a quote, as in MySQL.
    has_backslashes: bool,
}

impl<'t> Lexer<'t> {
    pub(super) fn new(input: Input<'t, '_>, at: usize) -> Self {
        let text = input.text;
        let earliest = at.saturating_sub(MAX_MARGIN_BYTES).max(input.start);
        let after_break =
            memchr::memrchr(b'\n', &text.as_bytes()[earliest..at]).map(|found| earliest + found + 1);
        let line_start = after_break.or((earliest == input.start).then_some(earliest));
        let margin = line_start.map_or(Margin::None, |start| Margin::of(Slice::new(text, start..at)));
        Self { text, at, margin, has_backslashes: false }
    }

    fn rest(&self) -> &'t [u8] {
        &self.text.as_bytes()[self.at..]
    }

    /// Skips spaces, comments and the margins of lines.
    pub(super) fn skip_blank(&mut self) {
        loop {
            let rest = self.rest();
            match rest {
                [b'\n', ..] => self.skip_line_break(),
                [b' ' | b'\t' | b'\r', ..] => self.at += 1,
                [b'-' | b'#' | b'/', ..] if let Some(length) = self.mark_before_row() => self.at += length,
                [b'*', b'/', ..] => self.at += 2,
                [b'-', b'-', ..] => self.at += memchr::memchr2(b'\n', b'\r', rest).unwrap_or(rest.len()),
                [b'/', b'*', ..] => {
                    match memchr::memmem::find(&rest[..rest.len().min(MAX_COMMENT_BYTES)], b"*/") {
                        Some(length) => self.at += length + 2,
                        None => return,
                    }
                }
                _ => return,
            }
        }
    }

    /// Returns the length of a comment's mark that begins a line, if it comments out a row.
    fn mark_before_row(&self) -> Option<usize> {
        let rest = &self.text[self.at..];
        let comment = ["--", "#", "/*"].iter().find_map(|mark| rest.strip_prefix(mark))?;
        let row = comment.trim_start_matches([' ', '\t', ',']);
        let cells = row.strip_prefix('(')?.trim_start_matches(|c: char| c.is_ascii_alphanumeric());
        let begins_line = self.text[..self.at].trim_end_matches([' ', '\t']).ends_with('\n');
        (begins_line && cells.starts_with([',', '\''])).then_some(rest.len() - row.len())
    }

    fn skip_line_break(&mut self) {
        self.at += 1;
        match (self.margin, self.rest()) {
            (_, [b'-', b'-', ..]) => {}
            // A statement in a diff may begin on a line that didn't change, and so show no margin.
            (_, [b'+' | b'-', ..]) => self.at += 1,
            (Margin::None | Margin::Diff, _) => {}
            (margin, _) => {
                let head = &self.text[..self.text.floor_char_boundary(self.at + 2 * MAX_MARGIN_BYTES)];
                self.at = Lines::new(head, self.at, margin).next().map_or(self.at, |line| line.start);
            }
        }
    }

    /// Returns whether a line begins here with a parenthesis and a literal, as rows do.
    pub(super) fn is_at_row(&mut self) -> bool {
        self.skip_blank();
        matches!(self.rest(), [b'(', b'\'' | b'0'..=b'9', ..] | [b'(', b'N', b'\'', ..])
            && self.text[..self.at].trim_end_matches([' ', '\t', '-', '#', '/', '*', ',']).ends_with('\n')
    }

    /// Skips a comment or a damaged row, if another row follows soon. Returns whether one does.
    pub(super) fn skip_to_row(&mut self) -> bool {
        let rest = self.rest();
        let near = &rest[..rest.len().min(MAX_DAMAGE_BYTES)];
        // The next statement's rows have other columns.
        let end = near.windows(5).position(|word| word.eq_ignore_ascii_case(b"value")).unwrap_or(near.len());
        let text = &self.text[..self.text.floor_char_boundary(self.at + end)];
        let mut starts = memchr::memchr_iter(b'\n', &near[..end]).map(|found| Self {
            text,
            at: self.at + found,
            ..self.clone()
        });
        let Some(at) = starts.find_map(|mut ahead| ahead.is_at_row().then_some(ahead.at)) else {
            return false;
        };
        self.at = at;
        true
    }

    /// Takes a sign if it comes next.
    pub(super) fn take_sign(&mut self, sign: u8) -> bool {
        self.skip_blank();
        let is_next = self.rest().first() == Some(&sign);
        self.at += usize::from(is_next);
        is_next
    }

    /// Takes several signs if they come next.
    pub(super) fn take_signs(&mut self, signs: &str) -> bool {
        self.skip_blank();
        let are_next = self.rest().starts_with(signs.as_bytes());
        self.at += if are_next { signs.len() } else { 0 };
        are_next
    }

    /// Returns the word that comes next, which is empty if none does.
    pub(super) fn peek_word(&mut self) -> Slice<'t> {
        self.skip_blank();
        let length = self.rest().iter().take_while(|byte| is_word_byte(**byte)).count();
        Slice::new(self.text, self.at..self.at + length)
    }

    /// Takes one of some keywords if it comes next.
    pub(super) fn take_keyword(&mut self, keywords: &[&str]) -> bool {
        let word = self.peek_word();
        let is_next = is_among(keywords, word.text);
        if is_next {
            self.at = word.end();
        }
        is_next
    }

    /// Takes an identifier, with the quotes of any dialect.
    pub(super) fn name(&mut self) -> Option<&'t str> {
        let word = self.peek_word();
        let (opener, closer): (usize, u8) = match self.rest() {
            [b'[', ..] => (1, b']'),
            [quote @ (b'"' | b'`' | b'\''), ..] => (1, *quote),
            [b'\\', b'"', ..] => (2, b'"'),
            _ => {
                self.at = word.end();
                return (1..=MAX_NAME_BYTES).contains(&word.text.len()).then_some(word.text);
            }
        };
        let inside = &self.rest()[opener..];
        let end_from = |start: usize| {
            let mut rest = inside.iter().take(MAX_NAME_BYTES).skip(start).take_while(|byte| **byte != b'\n');
            Some(start + rest.position(|byte| *byte == closer)?)
        };
        let mut length = end_from(0)?;
        // A name doubles the quotes in it.
        while inside.get(length + 1) == Some(&closer) {
            length = end_from(length + 2)?;
        }
        let name = &self.text[self.at + opener..][..length];
        self.at += opener + length + 1;
        self.has_backslashes |= closer == b'`';
        Some(name.trim_end_matches('\\'))
    }

    pub(super) fn token(&mut self) -> Option<Token<'t>> {
        let word = self.peek_word();
        self.at = word.end();
        let is_prefix = word.text.is_empty() || is_string_prefix(word.text);
        // `_binary 'a'`, `U&'a'`
        if is_prefix && matches!(self.rest(), [b' ' | b'&', b'\'', ..]) {
            self.at += 1;
        }
        Some(match *self.rest() {
            [quote @ (b'\'' | b'"'), ..] if is_prefix => {
                let has_backslashes = self.has_backslashes || word.text.eq_ignore_ascii_case("E");
                Token::String(self.string(quote, has_backslashes))
            }
            [b'\'', opener, ..]
                if is_among(&["q", "nq"], word.text)
                    && let Some(string) = self.alternative_quotes(opener) =>
            {
                string
            }
            _ if !word.text.is_empty() => Token::Word(word),
            [b'$', b'A'..=b'Z' | b'a'..=b'z' | b'_', ..] if let Some(string) = self.tagged_quotes() => string,
            [b'$', b'$', ..] => self.enclosed("$$"),
            // The statement is itself in a string of a program.
            [b'\\', b'\'', ..] => self.enclosed("\\'"),
            [b'\\', b'"', ..] => self.enclosed("\\\""),
            [b'\\', b'\\', ..] => {
                self.at += 2;
                Token::Sign(b'\\')
            }
            [sign, ..] => {
                self.at += 1;
                Token::Sign(sign)
            }
            [] => return None,
        })
    }

    /// Takes Oracle's `q'[…]'`, from its first quote on.
    fn alternative_quotes(&mut self, opener: u8) -> Option<Token<'t>> {
        let closer = if b"([{<".contains(&opener) { closer_of(opener) } else { opener };
        if opener.is_ascii_punctuation() { self.near_string(2, &[closer, b'\'']) } else { None }
    }

    /// Takes PostgreSQL's `$tag$…$tag$`.
    fn tagged_quotes(&mut self) -> Option<Token<'t>> {
        let rest = self.rest();
        let tag = rest.get(..=run_end(rest, 1, is_word_byte))?;
        if tag.ends_with(b"$") { self.near_string(tag.len(), tag) } else { None }
    }

    /// Takes a string after an opener of some length, if its closer is near.
    fn near_string(&mut self, opener_bytes: usize, closer: &[u8]) -> Option<Token<'t>> {
        let start = self.at + opener_bytes;
        let near = &window(self.text.as_bytes(), start, MAX_RARE_STRING_BYTES)[start..];
        let end = start + memchr::memmem::find(near, closer)?;
        self.at = end + closer.len();
        Some(Token::String(Cell::plain(Slice::new(self.text, start..end))))
    }

    fn enclosed(&mut self, mark: &str) -> Token<'t> {
        self.at += mark.len();
        let Some(length) = self.text[self.at..].find(mark) else { return Token::Sign(b'?') };
        let content = Slice::new(self.text, self.at..self.at + length);
        self.at += length + mark.len();
        Token::String(Cell::plain(content))
    }

    /// Takes a string. One that is never closed ends with its first line, or before the next string.
    fn string(&mut self, quote: u8, has_backslashes: bool) -> Cell<'t> {
        let bytes = self.text.as_bytes();
        let start = self.at + 1;
        let mut escapes = Escapes::Doubled(quote);
        let mut first_break = None;
        let mut at = start;
        while let Some(distance) = memchr::memchr3(quote, b'\\', b'\n', &bytes[at..]) {
            at += distance;
            match bytes[at..] {
                [b'\n', ..] => {
                    first_break.get_or_insert(at);
                    at += 1;
                }
                // Standard SQL has no escapes, and a path may end in a backslash.
                [b'\\', next, b',' | b')', ..] if next == quote && !has_backslashes => at += 1,
                [b'\\', next, ..]
                    if next == quote || next == b'\\' || (has_backslashes && next.is_ascii()) =>
                {
                    escapes = Escapes::Backslash;
                    at += 2;
                }
                [b'\\', ..] => at += 1,
                [_, next, ..] if next == quote => at += 2,
                [_, next, ..] if is_word_byte(next) => {
                    let is_apostrophe = first_break.is_none() && is_word_byte(bytes[at - 1]);
                    if !is_apostrophe {
                        return self.unclosed(start..first_break.unwrap_or(at), escapes);
                    }
                    at += 1;
                }
                _ => {
                    self.at = at + 1;
                    return Cell { content: Slice::new(self.text, start..at).trim(), escapes };
                }
            }
        }
        self.unclosed(start..first_break.unwrap_or(bytes.len()), escapes)
    }

    /// Ends a string before the punctuation that follows its value.
    fn unclosed(&mut self, span: Range<usize>, escapes: Escapes) -> Cell<'t> {
        let content = Slice::new(self.text, span);
        let content = content.take(content.text.trim_end_matches([' ', '\r', ',', ')', ';']).len());
        self.at = content.end();
        Cell { content: content.trim(), escapes }
    }
}

fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii()
}
