//! Reads the key before a `:` or `=`, and finds where its value begins.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{
    Input, escaped_letters, is_generated,
    words::{ends_with_binding, is_among, is_particle, is_symbol},
};

use super::{markup, signs::WIDE_COLON_END};

/// How far before its sign a key begins at most, with its padding.
const KEY_BYTES: usize = 112;
/// How far before an attribute its tag is sought.
const TAG_BYTES: usize = 256;
const CONTROLS: [&str; 8] = ["input", "textarea", "select", "button", "output", "fieldset", "form", "iframe"];
const KEY_WORDS: usize = 6;
/// How forms give a word both genders or both numbers: `Né(e) le`, `Forename(s)`.
const ENDINGS: [&str; 3] = ["(e)", "(s)", "(es)"];
/// Words that belong to the label after them, rather than to the value before them.
#[rustfmt::skip]
const QUALIFIERS: [&str; 34] = [
    "first", "last", "middle", "full", "given", "family", "maiden", "legal", "display", "home", "work", "mobile", "cell", "emergency", "billing",
    "shipping", "postal", "email", "e-mail", "ip", "mac", "customer", "patient", "contact", "employee", "user", "account", "card", "company",
    "product", "project", "file", "host", "order",
];
/// The levels of logs, and the words of SQL before a column.
const PREAMBLES: [&str; 11] =
    ["TRACE", "DEBUG", "INFO", "NOTICE", "WARN", "WARNING", "ERROR", "SET", "WHERE", "AND", "OR"];

/// What joins a key and its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sign {
    /// `key: value`
    Colon,
    /// `key:value`, which is also how times, ports and resource names are written.
    TightColon,
    /// `key = value`, `key => value`, `key := value`
    Equals,
    /// `key=value`
    TightEquals,
    /// `--key value`
    Space,
}

/// A key and its sign.
#[derive(Clone, Copy, Debug)]
pub(super) struct Head<'t> {
    /// The key as it is written.
    pub(super) key: &'t str,
    /// The offset of the key.
    pub(super) start: usize,
    pub(super) sign: Sign,
    /// The offset of the value, or of its quote.
    pub(super) value: usize,
}

impl<'t> Head<'t> {
    /// Returns the head around a `:`, a `=` or the last byte of a full-width colon. Its key has all the words before the sign.
    pub(super) fn around(input: Input<'t, '_>, at: usize) -> Option<Self> {
        let text = input.text;
        let span = sign_span(input, at)?;
        let window = markup::before(text, input.start, span.start, KEY_BYTES);
        let is_colon = !text[span.clone()].contains('=');
        // French has a no-break space before a colon.
        let mut words = markup::trim_closers(window.trim_end_matches("&nbsp;"));
        if is_colon && let Some((label, _)) = words.strip_suffix(')').and_then(|rest| rest.rsplit_once(" ("))
        {
            words = markup::trim_closers(label);
        }
        if is_colon && let Some(label) = without_ending(words) {
            words = label;
        }
        let closers = &window[words.len()..];
        let key = key_ending(words, closers.contains(']'))?;
        let before = &words[..words.len() - key.len()];
        let mut value = text.len() - markup::trim_to_value(&text[span.end..]).len();
        let sign = match is_colon {
            true if value == span.end && span.len() == 1 && closers.is_empty() && !ends_line(text, value) => {
                Sign::TightColon
            }
            true => Sign::Colon,
            false if span.len() > 1 || closers.contains(markup::is_space) => Sign::Equals,
            false => Sign::TightEquals,
        };
        let is_variable = || closers.is_empty() && is_interpolated(words, key);
        if is_colon && (is_variable() || is_other_colon(before, key, sign, &text[value..])) {
            return None;
        }
        if text[value..].starts_with('"') && ends_with_binding(&text[..value]) {
            return None;
        }
        // The default of `${KEY:-default}`.
        value += usize::from(before.ends_with("${") && text[value..].starts_with('-'));
        let numbered = closers.find('#').map(|at| &window[before.len()..=words.len() + at]);
        let key = numbered.filter(|whole| is_known(input, whole) && !is_known(input, key)).unwrap_or(key);
        Some(Self { key, start: span.start - window.len() + before.len(), sign, value })
    }

    pub(super) fn is_known(&self, input: Input<'_, '_>) -> bool {
        is_known(input, &decoded(self.key))
    }

    /// Returns whether the key is written for people: `Name`, `first name`.
    pub(super) fn is_label(&self) -> bool {
        let is_capitalised = !self.key.starts_with(|first: char| first.is_ascii_lowercase());
        self.key.contains(' ') || (is_capitalised && !self.key.contains(['_', '.']))
    }

    /// Returns whether the key is that of an environment variable or a property: `DB_PASSWORD=`, `db.password=`.
    pub(super) fn is_setting(&self) -> bool {
        let is_property =
            self.key.contains('.') && !self.key.starts_with("self.") && !self.key.starts_with("this.");
        self.sign == Sign::TightEquals && (is_property || !self.key.contains(char::is_lowercase))
    }

    /// Returns whether it is the attribute `name` of a form's control, whose value is a key.
    pub(super) fn names_control(&self, text: &str) -> bool {
        self.key == "name" && self.sign == Sign::TightEquals && is_in_control(text, self.start)
    }

    /// Returns the key without percent-encoding, and `user[email]` as `user.email`.
    pub(super) fn name(&self) -> Cow<'t, str> {
        let key = decoded(self.key);
        if key.contains('[') {
            key.replace(']', "").replace('[', ".").trim_end_matches('.').to_owned().into()
        } else {
            key
        }
    }

    fn without(self, bytes: usize) -> Self {
        Self { key: &self.key[bytes..], start: self.start + bytes, ..self }
    }

    /// Returns the head with only the last word of its key, if that has several.
    pub(super) fn last_word(self) -> Option<Self> {
        self.key.bytes().rposition(|byte| byte == b' ').map(|space| self.without(space + 1))
    }

    pub(super) fn without_first_word(self) -> Self {
        self.key.find(' ').map_or(self, |space| self.without(space + 1))
    }

    /// Returns the head with the fewest words that are known.
    pub(super) fn known_words(self, input: Input<'_, '_>) -> Option<Self> {
        let starts = self.key.rmatch_indices(' ').map(|(space, _)| space + 1).chain([0]);
        starts.map(|start| self.without(start)).find(|head| head.is_known(input))
    }

    /// Returns the head with the last words of this key, and the qualifier before them: the `First` of `First Name`.
    pub(super) fn qualified(self, last_words: Self) -> Self {
        let before = self.key[..last_words.start - self.start].trim_end();
        let start = before.rfind(' ').map_or(0, |space| space + 1);
        if is_among(&QUALIFIERS, &before[start..]) { self.without(start) } else { last_words }
    }

    /// Leaves out what is no part of a label, such as a log's level: `INFO name`, `spoke with Name`.
    pub(super) fn without_preamble(self, input: Input<'_, '_>) -> Self {
        let Some(last) = self.last_word() else { return self };
        let previous = self.key.rsplit(' ').nth(1).unwrap_or_default();
        if PREAMBLES.contains(&previous) {
            return last;
        }
        let begins_label =
            previous.starts_with(char::is_lowercase) && last.key.starts_with(char::is_uppercase);
        let is_preamble = begins_label || previous.starts_with(|first: char| first.is_ascii_digit());
        if is_preamble && !self.is_known(input) { self.qualified(last) } else { self }
    }
}

/// Also knows `value`, whose meaning is in the `name` or `key` beside it.
pub(super) fn is_known(input: Input<'_, '_>, key: &str) -> bool {
    input.vocabulary.knows(key) || key.eq_ignore_ascii_case("value") || key.ends_with("Value")
}

/// Returns whether an offset lies in the start tag of a form's control.
pub(super) fn is_in_control(text: &str, at: usize) -> bool {
    markup::before(text, 0, at, TAG_BYTES).rsplit_once('<').is_some_and(|(_, tag)| {
        !tag.contains('>')
            && tag.split_ascii_whitespace().next().is_some_and(|name| is_among(&CONTROLS, name))
    })
}

fn ends_line(text: &str, at: usize) -> bool {
    matches!(text.as_bytes().get(at), None | Some(b'\r' | b'\n'))
}

/// Returns the bytes of a sign, unless it belongs to an operator, a URL or a time.
fn sign_span(input: Input<'_, '_>, at: usize) -> Option<Range<usize>> {
    let bytes = input.text.as_bytes();
    match (&bytes[input.start..at], &bytes[at..]) {
        ([.., 0xef, 0xbc], [WIDE_COLON_END, ..]) => Some(at - 2..at + 1),
        (_, [b'=', b'8'..=b'E', ..]) if escaped_letters::has_sign(input.text, at) => None,
        ([.., b'A'..=b'Z' | b'a'..=b'z'], [b'=', b'=', b'!' | b'#'..=b'&' | b'('..=b'~', ..])
            if follows_variable(input, at) =>
        {
            Some(at..at + 1)
        }
        ([] | [.., b':' | b'=' | b'!' | b'<'], _)
        | ([.., b'>'], [b'=', ..])
        | ([.., b'0'..=b'9'], [b':', b'0'..=b'9', ..])
        | ([.., b' '], [b':', b':', ..])
        | (_, [b':', b'/', b'/', ..] | [b'=', b'=', ..] | [b'=', b'~', b' ', ..]) => None,
        // LDIF marks base64 with two colons.
        (_, [b':', b':', b' ', ..] | [b':', b'=', ..] | [b'=', b'>', ..]) => Some(at..at + 2),
        (_, [b':', b':', ..]) => None,
        (_, [b':' | b'=', ..]) => Some(at..at + 1),
        _ => None,
    }
}

/// Returns whether a line has only the name of an environment variable up to an offset. Its value may begin with `=`.
fn follows_variable(input: Input<'_, '_>, at: usize) -> bool {
    let line = markup::before(input.text, input.start, at, KEY_BYTES).rsplit('\n').next().unwrap_or_default();
    let name = line.trim_start_matches([' ', '+', '-']).trim_start_matches("export ");
    let is_property = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    name.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_'))
        || (is_property
            && is_generated(markup::after(input.text, at + 1, KEY_BYTES).lines().next().unwrap_or_default()))
}

/// Returns whether a colon is that of a path in a message, a resource's name, a conditional, a format or a docstring's field.
fn is_other_colon(before: &str, key: &str, sign: Sign, value: &str) -> bool {
    if sign == Sign::TightColon {
        let is_format = before.ends_with('{') && value.starts_with(['<', '>', '^', '#', '?', '.', '+', '0']);
        // The Host's own `[TYPE:hash]`.
        let is_mask = before.ends_with('[') && !key.contains(char::is_lowercase);
        // `${KEY:?message}`, `${KEY:+other}`, `${KEY:0:4}`
        let is_expansion =
            before.ends_with("${") && matches!(value.as_bytes(), [b'?' | b'+', ..] | [b'0'..=b'9', b':', ..]);
        return is_format
            || is_mask
            || is_expansion
            || key.contains('/')
            || before.ends_with([':', '/', '@']);
    }
    let word = || before.rsplit([' ', '\n', '\'', '"']).next().unwrap_or_default();
    let is_path = before.ends_with('/') && word().starts_with(['/', '.', '~']) && word() != "//";
    // reStructuredText describes a field and lists a module's members so, and Ruby writes its symbols in YAML.
    let is_described = || {
        let line = markup::after(value, 0, KEY_BYTES).lines().next().unwrap_or_default();
        let second = line.split(' ').nth(1).unwrap_or_default();
        key.contains(' ')
            || key.ends_with("members")
            || (line.starts_with(char::is_alphabetic)
                && second.starts_with(char::is_lowercase)
                && !is_particle(second))
    };
    let is_field = before.ends_with(':') && word() == ":" && is_described();
    let is_conditional = markup::trim_openers(before).ends_with(" ? ");
    is_path || is_field || is_conditional
}

fn is_letter(sign: char) -> bool {
    sign.is_ascii_alphanumeric() || !(sign.is_ascii() || is_symbol(sign))
}

fn has_ending(text: &str) -> bool {
    ENDINGS.iter().any(|ending| text.ends_with(ending))
}

/// Returns the words before the `(s)` of a label. A function's name, before its parameter, is in lower case.
fn without_ending(words: &str) -> Option<&str> {
    let label = ENDINGS.iter().find_map(|ending| words.strip_suffix(ending))?;
    key_ending(label, false)?.starts_with(char::is_uppercase).then_some(label)
}

/// Returns the key that ends a text. `is_in_brackets` says that a `]` follows it.
fn key_ending(text: &str, mut is_in_brackets: bool) -> Option<&str> {
    let mut start = text.len();
    let mut words = 1;
    for (at, sign) in text.char_indices().rev() {
        let is_in_key = match sign {
            '_' | '-' | '.' | '%' | '+' => true,
            ' ' => {
                words += 1;
                words <= KEY_WORDS
                    && !is_in_brackets
                    && (text[..at].ends_with(is_letter) || has_ending(&text[..at]))
            }
            '\'' | '’' => text[..at].ends_with(is_letter) && text[start..].starts_with("s "),
            '/' => {
                text[..at].ends_with(is_letter)
                    && (text[start..].starts_with(is_letter) || text[start..].starts_with("-ort"))
            }
            '(' => ENDINGS.iter().any(|ending| text[at..].starts_with(ending)),
            ')' => has_ending(&text[..=at]) && text[at..].starts_with(") "),
            '\\' | '=' | '&' | '#' | ';' => escaped_letters::has_sign(text, at),
            '[' => std::mem::take(&mut is_in_brackets),
            ']' => {
                is_in_brackets = true;
                text[start..].starts_with(['.', '['])
            }
            _ => is_letter(sign),
        };
        if !is_in_key {
            break;
        }
        start = at;
    }
    let key = markup::trim_escape(&text[..start], &text[start..]);
    // Java's `-Dkey=value`.
    let property = key.rsplit_once("-D").filter(|(before, name)| {
        (before.is_empty() || before.ends_with(' ')) && name.starts_with(char::is_lowercase)
    });
    let key = property.map_or(key, |(_, name)| name);
    let key = key.rsplit_once(" -").map_or(key, |(_, option)| option);
    let numbers = key.len() - key.trim_start_matches(|sign: char| !sign.is_alphabetic()).len();
    let key = key[..numbers].rfind(' ').map_or(key, |space| &key[space + 1..]);
    let begins_with_escape = !key.is_empty() && escaped_letters::has_sign(key, 0);
    let key = if begins_with_escape { key } else { key.trim_start_matches(|sign| !is_letter(sign)) };
    key.contains(char::is_alphabetic).then_some(key)
}

fn decoded(key: &str) -> Cow<'_, str> {
    if !key.contains('%') {
        return key.into();
    }
    let mut parts = key.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let byte = part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
        bytes.push(byte.unwrap_or(b'%'));
        bytes.extend_from_slice(&part.as_bytes()[if byte.is_some() { 2 } else { 0 }..]);
    }
    String::from_utf8_lossy(&bytes).into_owned().into()
}

/// Returns whether the key that ends these words is a variable whose value begins a message: `"$caller: Cannot load"`.
fn is_interpolated(words: &str, key: &str) -> bool {
    words.trim_end_matches(key.trim_start_matches('$')).ends_with("\"$")
}
