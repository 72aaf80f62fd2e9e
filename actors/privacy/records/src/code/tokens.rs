//! Splits source code into tokens. One set of rules serves the common languages, and a wrong guess mostly ends with its line.

use std::ops::Range;

use aesp_record_model::{
    Escapes,
    bytes::{after_spaces, is_word_byte, line_end, run_end, window},
    shell_apostrophe,
};
use memchr::memmem;

use super::Language;

/// How far after a division its bracket is sought.
const DIVISOR_BYTES: usize = 120;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Word,
    Number,
    /// A string. Braces in a formatted one hold expressions.
    Text {
        escapes: Escapes,
        is_formatted: bool,
    },
    Comment {
        is_documentation: bool,
    },
    /// A regular expression between slashes.
    Pattern,
    Sign,
    LineBreak,
}

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub(super) kind: Kind,
    pub(super) start: usize,
    /// Its bytes without quotes or the marks of a comment.
    pub(super) inside: Range<usize>,
    pub(super) end: usize,
}

pub(super) struct Tokens<'t> {
    bytes: &'t [u8],
    language: Language,
    pub(super) at: usize,
    /// The last byte of the last token on this line, or a line break.
    previous: u8,
    /// How many brackets this line has left open.
    brackets: usize,
    /// Searches that failed aren't repeated, which keeps the time linear.
    no_pattern_before: usize,
    has_heredocs: bool,
}

impl Iterator for Tokens<'_> {
    type Item = Token;

    fn next(&mut self) -> Option<Token> {
        self.at = run_end(self.bytes, self.at, |byte| matches!(byte, b' ' | b'\t' | b'\r'));
        let first = *self.bytes.get(self.at)?;
        let token = match first {
            b'\n' => self.plain(Kind::LineBreak, self.at + 1),
            b'0'..=b'9' => self.number(),
            b'"' | b'\'' | b'`' if !self.is_apostrophe() => self.string(self.at),
            b'$' | b'@' if self.bytes.get(self.at + 1) == Some(&b'"') => self.string(self.at + 1),
            _ if is_word_byte(first) => self.word(),
            b'/' | b'#' | b'-' => self.comment().or_else(|| self.pattern()).unwrap_or_else(|| self.sign()),
            b'<' => self.heredoc().unwrap_or_else(|| self.sign()),
            _ => self.sign(),
        };
        self.brackets = match first {
            b'\n' => 0,
            b'(' | b'[' => self.brackets + 1,
            b')' | b']' => self.brackets.saturating_sub(1),
            _ => self.brackets,
        };
        self.at = token.end;
        self.previous = self.bytes[token.end - 1];
        Some(token)
    }
}

impl<'t> Tokens<'t> {
    pub(super) fn new(text: &'t str, start: usize, language: Language) -> Self {
        let bytes = text.as_bytes();
        Self {
            bytes,
            language,
            at: start,
            previous: b'\n',
            brackets: 0,
            no_pattern_before: 0,
            has_heredocs: true,
        }
    }

    fn plain(&self, kind: Kind, end: usize) -> Token {
        Token { kind, start: self.at, inside: self.at..end, end }
    }

    /// Returns the byte directly before the token.
    fn before(&self) -> u8 {
        if self.previous == b'\n' { b' ' } else { self.bytes[self.at - 1] }
    }

    /// Reads a number, or digits with hyphens such as a date.
    fn number(&self) -> Token {
        let mut end = self.at;
        loop {
            end = run_end(self.bytes, end, is_word_byte);
            match self.bytes[end..] {
                [b'.' | b'-', b'0'..=b'9', ..] => end += 1,
                _ => return self.plain(Kind::Number, end),
            }
        }
    }

    fn word(&self) -> Token {
        let end = run_end(self.bytes, self.at, is_word_byte);
        let word = &self.bytes[self.at..end];
        if matches!(word, b"r" | b"br" | b"cr")
            && let Some(raw) = self.raw_string(end)
        {
            return raw;
        }
        // Perl's and Ruby's `q{…}`.
        if matches!(word, b"q" | b"qq")
            && matches!(self.previous, b'=' | b'>' | b'%')
            && self.bytes.get(end) == Some(&b'{')
            && self.bytes[end..line_end(window(self.bytes, end, DIVISOR_BYTES), end)].contains(&b'}')
        {
            return self.until(b"}", end + 1, Kind::Text { escapes: Escapes::None, is_formatted: false });
        }
        let is_prefix = word.len() <= 2 && word.iter().all(|byte| b"rbufRBUFcLNE8".contains(byte));
        if is_prefix && matches!(self.bytes.get(end), Some(b'"' | b'\'')) {
            return self.string(end);
        }
        self.plain(Kind::Word, end)
    }

    fn sign(&self) -> Token {
        let length = match self.bytes[self.at..] {
            [b'=' | b'!', b'=', b'=', ..] | [b'|', b'|', b'=', ..] | [b'?', b'?', b'=', ..] => 3,
            [b'=' | b'!' | b':' | b'<' | b'>' | b'+' | b'-' | b'|' | b'.', b'=', ..]
            | [b'=' | b'-' | b'<', b'>', ..]
            | [b'<', b'-', b' ' | b'"' | b'\'', ..]
            | [b':', b':', ..]
            | [b'|', b'|', ..]
            | [b'&', b'&', ..]
            | [b'?', b'?' | b':' | b'.', ..]
            | [b'\\', b'"' | b'\'' | b'`' | b'\\' | b'\n', ..] => 2,
            _ => 1,
        };
        self.plain(Kind::Sign, self.at + length)
    }

    /// Returns whether a quote is a lifetime's, or stands inside a word.
    fn is_apostrophe(&self) -> bool {
        if self.bytes[self.at] != b'\'' {
            return false;
        }
        let name_end = run_end(self.bytes, self.at + 1, is_word_byte);
        let is_open_name = name_end > self.at + 1 && self.bytes.get(name_end) != Some(&b'\'');
        let may_be_lifetime = self.language == Language::Rust || matches!(self.before(), b'&' | b'<');
        is_open_name && (may_be_lifetime || is_word_byte(self.before()))
    }

    /// Reads Rust's `r#"…"#`, whose hashes begin at an offset.
    fn raw_string(&self, hashes: usize) -> Option<Token> {
        let quote = run_end(self.bytes, hashes, |byte| byte == b'#');
        if self.bytes.get(quote) != Some(&b'"') || (quote == hashes && self.language != Language::Rust) {
            return None;
        }
        let closer = [b"\"", &self.bytes[hashes..quote]].concat();
        Some(self.until(&closer, quote + 1, Kind::Text { escapes: Escapes::None, is_formatted: false }))
    }

    /// Reads up to a closing mark, or to the text's end.
    fn until(&self, closer: &[u8], from: usize, kind: Kind) -> Token {
        let close =
            memmem::find(&self.bytes[from..], closer).map_or(self.bytes.len(), |length| from + length);
        Token { kind, start: self.at, inside: from..close, end: self.bytes.len().min(close + closer.len()) }
    }

    /// Reads the string whose quote is at an offset, after its prefix.
    fn string(&self, open: usize) -> Token {
        let prefix = &self.bytes[self.at..open];
        let quote = self.bytes[open];
        let is_formatted = prefix.iter().any(|byte| b"fF$".contains(byte));
        let is_doubled = (self.language == Language::Sql && quote == b'\'') || prefix == b"@";
        let escapes = if is_doubled { Escapes::Doubled(quote) } else { Escapes::Backslash };
        let mut kind = Kind::Text { escapes, is_formatted };
        if !is_doubled && self.bytes[open..].starts_with(&[quote; 3]) {
            return self.until(&[quote; 3], open + 3, kind);
        }
        let spans_lines = quote == b'`' || prefix == b"@" || self.may_span_lines(open);
        let mut substitutions = 0_usize;
        let mut at = open + 1;
        let length = loop {
            if quote == b'\''
                && self.language == Language::Shell
                && let Some(length) = shell_apostrophe(&self.bytes[at..])
            {
                kind = Kind::Text { escapes: Escapes::Shell, is_formatted };
                at += length;
                continue;
            }
            match self.bytes[at..] {
                [] => break 0,
                [b'\n', ..] if !spans_lines => break 0,
                // MySQL's apostrophe.
                [b'\\', b'\'', ..] if is_doubled && quote == b'\'' => {
                    kind = Kind::Text { escapes: Escapes::Backslash, is_formatted };
                    at += 1;
                }
                [b'\\', _, ..] if prefix != b"@" => at += 1,
                [b'$', b'{', ..] if quote == b'`' => substitutions += 1,
                [b'}', ..] => substitutions = substitutions.saturating_sub(1),
                [one, other, ..] if is_doubled && one == quote && other == quote => at += 1,
                [byte, ..] if byte == quote && substitutions == 0 => break 1,
                _ => {}
            }
            at += 1;
        };
        Token { kind, start: self.at, inside: open + 1..at, end: at + length }
    }

    /// A fragment may begin inside a string, so only a quote in the place of a value begins one of several lines.
    fn may_span_lines(&self, open: usize) -> bool {
        self.language != Language::Other
            && b"=(,[>\n".contains(&self.previous)
            && !matches!(self.bytes.get(open + 1), Some(b';' | b')' | b',' | b'.'))
    }

    /// Returns whether `//` is Python's operator, as in `(size // 2)`. Taken for a comment, it would leave the bracket open.
    fn is_division(&self) -> bool {
        let follows_operand = is_word_byte(self.previous) || b")]".contains(&self.previous);
        if self.brackets == 0 || !follows_operand {
            return false;
        }
        let rest = &window(self.bytes, self.at, DIVISOR_BYTES)[self.at..];
        let line = &rest[..line_end(rest, 0)];
        let count = |signs: &[u8]| line.iter().filter(|byte| signs.contains(byte)).count();
        count(b")]") > count(b"([")
    }

    fn comment(&self) -> Option<Token> {
        let before = self.before();
        let to_line_end = |marks: usize, is_documentation| {
            let end = line_end(self.bytes, self.at);
            Token {
                kind: Kind::Comment { is_documentation },
                start: self.at,
                inside: self.at + marks..end,
                end,
            }
        };
        match self.bytes[self.at..] {
            [b'/', ..] if self.language == Language::Shell => None,
            [b'/', b'/', ..] if self.is_division() => None,
            [b'/', b'/', b'/' | b'!', ..] if before != b':' => Some(to_line_end(3, true)),
            [b'/', b'/', ..] if before != b':' => Some(to_line_end(2, false)),
            [b'/', b'*', next, ..] if !is_word_byte(before) && !b"/.".contains(&next) => {
                let is_documentation = matches!(next, b'*' | b'!');
                Some(self.until(b"*/", self.at + 2, Kind::Comment { is_documentation }))
            }
            [b'#', b' ' | b'\t' | b'#' | b':', ..] | [b'#', b'!', b'/', ..]
                if before.is_ascii_whitespace() =>
            {
                Some(to_line_end(1, false))
            }
            [b'-', b'-', b' ', ..] if self.language == Language::Sql || self.previous == b'\n' => {
                Some(to_line_end(2, false))
            }
            _ => None,
        }
    }

    fn pattern(&mut self) -> Option<Token> {
        let may_begin = b"=(,:[!&|?~".contains(&self.previous) || self.bytes[..self.at].ends_with(b"return ");
        if self.bytes[self.at] != b'/' || !may_begin || self.at < self.no_pattern_before {
            return None;
        }
        let mut is_in_class = false;
        let mut at = self.at + 1;
        loop {
            match self.bytes[at..] {
                [] | [b'\n', ..] => break,
                [b'\\', b' '..=b'~', ..] => at += 1,
                [bracket @ (b'[' | b']'), ..] => is_in_class = bracket == b'[',
                [b'/', ..] if !is_in_class => return Some(self.plain(Kind::Pattern, at + 1)),
                _ => {}
            }
            at += 1;
        }
        self.no_pattern_before = at;
        None
    }

    /// Reads `<<EOF`, `<<~'EOF'` or `<<<EOF` with its lines.
    fn heredoc(&mut self) -> Option<Token> {
        if !self.has_heredocs || !self.bytes[self.at..].starts_with(b"<<") || is_word_byte(self.before()) {
            return None;
        }
        let marks = self.bytes[self.at..].iter().take(5).take_while(|byte| b"<~-'\"".contains(byte)).count();
        let start = self.at + marks;
        let name =
            &self.bytes[start..run_end(self.bytes, start, |byte| byte.is_ascii_uppercase() || byte == b'_')];
        if name.len() < 2 {
            return None;
        }
        let first = line_end(self.bytes, start);
        let mut line_break = first;
        while line_break < self.bytes.len() {
            let word = after_spaces(self.bytes, line_break + 1);
            let end = run_end(self.bytes, word, is_word_byte);
            if &self.bytes[word..end] == name {
                let kind = Kind::Text { escapes: Escapes::None, is_formatted: false };
                return Some(Token {
                    kind,
                    start: self.at,
                    inside: line_break.min(first + 1)..line_break,
                    end,
                });
            }
            line_break = line_end(self.bytes, end);
        }
        self.has_heredocs = false;
        None
    }
}
