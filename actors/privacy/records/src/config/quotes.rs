//! Reads quoted values.

use std::ops::Range;

use aesp_record_model::{Escapes, Form, QUOTE_REFERENCES, SHELL_APOSTROPHES, Value, shell_apostrophe};

use super::{expressions, markup};

/// How far before a quote the string that it may end is sought.
const LINE_BYTES: usize = 256;

/// A value in quotes.
#[derive(Clone, Debug)]
pub(super) struct Quoted {
    quote: &'static str,
    pub(super) inside: Range<usize>,
    /// The offset after the closing quote, or the end of the line without one.
    pub(super) end: usize,
}

impl Quoted {
    /// Reads the quotes that open at an offset of a line. They may be escaped, as in JSON within a string.
    pub(super) fn at(line: &str, at: usize) -> Option<Self> {
        let wrapper = ["Some(", "Optional("].into_iter().find(|wrapper| line[at..].starts_with(wrapper));
        let at = at + wrapper.map_or(0, str::len);
        let at = at
            + usize::from(matches!(
                line.as_bytes()[at..],
                [b'b' | b'u' | b'r' | b'N' | b'E' | b'@', b'"' | b'\'', ..]
            ));
        let quotes = ["\"\"\"", "'''", "\"", "'", "`", "\\\"", "“", "«", "**"];
        let quote = quotes.into_iter().chain(QUOTE_REFERENCES).find(|quote| line[at..].starts_with(quote))?;
        // YAML doubles the apostrophe that a value begins with: `'''t Hart'`.
        let is_doubled =
            quote == "'''" && line[..at].ends_with(": ") && line.ends_with('\'') && !line.ends_with(quote);
        let quote = if is_doubled { "'" } else { quote };
        let start = at + quote.len();
        let closer = match quote {
            "“" => "”",
            "«" => "»",
            _ => quote,
        };
        match closing(line, start, closer, true) {
            Some(end) => {
                let is_setting = quote == "\"" && end > start && line[..at].ends_with('=');
                let end = if is_setting { past_doubled_quotes(line, end) } else { end };
                Some(Self { quote, inside: start..end, end: end + closer.len() })
            }
            None if quote == "**" => None,
            None => Some(Self { quote, inside: start..line.len(), end: line.len() }),
        }
    }

    pub(super) fn is_closed(&self) -> bool {
        self.end > self.inside.end
    }

    /// Returns whether its line goes on with capitalised words, so that the quotes are a part of the value: `"The Barn", Hill Farm`.
    pub(super) fn begins_phrase(&self, line: &str) -> bool {
        let Some(rest) = line[self.end..].strip_prefix(", ") else { return false };
        rest.starts_with(char::is_uppercase)
            && rest.contains(' ')
            && rest.chars().all(|sign| sign.is_alphanumeric() || " ,.-".contains(sign))
    }

    /// Returns the value that goes on over the next lines of a text, if its closing quote ends one of them.
    pub(super) fn continued(&self, text: &str) -> Option<Self> {
        if !self.quote.starts_with(['"', '\'']) {
            return None;
        }
        let closer = closing(text, self.inside.end, self.quote, false)?;
        let end = closer + self.quote.len();
        let ends_line = matches!(text.as_bytes()[end..], [] | [b'\r' | b'\n', ..] | [b' ', b'#', ..]);
        let inside = &text[self.inside.start..closer];
        let start = closer - inside.trim_start().len();
        (ends_line && !inside.ends_with(['=', ':'])).then(|| Self {
            quote: self.quote,
            inside: start..start + inside.trim().len(),
            end,
        })
    }

    /// Returns whether the quote ends a string that has the key, as in `getpass("Password: ")` and `"name=" + name + "&"`.
    pub(super) fn ends_string(&self, text: &str) -> bool {
        if matches!(self.quote, "“" | "«" | "**") {
            return false;
        }
        let inside = &text[self.inside.clone()];
        let code = inside.trim();
        let is_number =
            code.trim_start_matches(['+', ' ', '(']).starts_with(|first: char| first.is_ascii_digit());
        let begins = code.starts_with([')', ',', ';', '+', '.', '%', '|', '<', '>', ']', '}']) && !is_number;
        let ends = code.ends_with(['(', ',', '+', '.', '|', '<', '=', ':']);
        if self.is_closed() {
            begins && ends && self.may_be_in_string(text)
        } else {
            begins || inside.starts_with(' ')
        }
    }

    /// Returns `false` if its line shows that no string is open before its quote.
    fn may_be_in_string(&self, text: &str) -> bool {
        let before = markup::before(text, 0, self.inside.start, LINE_BYTES);
        let line = before.rsplit('\n').next().unwrap_or_default();
        let is_cut = line.len() == before.len() && before.len() < self.inside.start;
        is_cut
            || self.quote.len() > 1
            || line.contains('\\')
            || line.matches(self.quote).count().is_multiple_of(2)
    }

    /// Returns the value, unless it is empty or refers to another.
    pub(super) fn value(&self, text: &str) -> Option<Value<'static>> {
        let inside = &text[self.inside.clone()];
        let escapes = match self.quote {
            "'" if SHELL_APOSTROPHES.iter().any(|escape| inside.contains(escape)) => Escapes::Shell,
            "'" if inside.contains("''") => Escapes::Doubled(b'\''),
            "\"" if inside.contains("\"\"") && !inside.contains("\\\"") => Escapes::Doubled(b'"'),
            "'" if inside.contains("\\'") => Escapes::Backslash,
            "\"" | "\"\"\"" | "\\\"" if inside.contains('\\') => Escapes::Backslash,
            quote if quote.starts_with('&') => Escapes::References,
            _ => Escapes::None,
        };
        let value = Value { key: None, span: self.inside.clone(), form: Form::Data, escapes };
        (!inside.is_empty() && !expressions::is_reference(inside)).then_some(value)
    }
}

/// Returns the closing quote of a connection string's value, in which a quote is doubled. `first` is its first quote.
fn past_doubled_quotes(line: &str, first: usize) -> usize {
    let near = markup::after(line, first, LINE_BYTES);
    let mut at = 0;
    while let Some(distance) = near[at..].strip_prefix("\"\"").and_then(|rest| rest.find('"')) {
        at += "\"\"".len() + distance;
    }
    if matches!(near.as_bytes()[at..], [b'"'] | [b'"', b';' | b'\r' | b'\n', ..]) {
        first + at
    } else {
        first
    }
}

/// Returns the offset of the closing quote. With `has_apostrophes`, a single quote before a letter doesn't close.
fn closing(text: &str, mut at: usize, quote: &str, has_apostrophes: bool) -> Option<usize> {
    let bytes = text.as_bytes();
    loop {
        at += memchr::memchr2(quote.as_bytes()[0], b'\\', bytes.get(at..)?)?;
        if quote == "'"
            && let Some(length) = shell_apostrophe(&bytes[at..])
        {
            at += length;
            continue;
        }
        at += match bytes[at..] {
            [b'\'', b'\'', ..] if quote == "'" => 2,
            [b'\'', next, ..] if quote == "'" && has_apostrophes && next.is_ascii_alphabetic() => 1,
            _ if bytes[at..].starts_with(quote.as_bytes()) => return Some(at),
            [b'\\', b'\\' | b'"', ..] => 2,
            [b'\\', b'\'', b'\'' | b'a'..=b'z' | b'A'..=b'Z', ..] => 2,
            _ => 1,
        };
    }
}
