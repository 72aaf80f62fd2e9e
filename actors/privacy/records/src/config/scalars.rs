//! Finds the end of a value that has no quotes and may be followed by other text.

use std::ops::{ControlFlow::Break, Range};

use aesp_record_model::{
    Escapes, Form, Input, Value,
    words::{is_particle, is_symbol, raised_suffix},
};

use super::{
    bracketed, expressions,
    heads::{Head, Sign},
    markup, sentences,
};

pub(super) const BRACKET_BYTES: usize = 256;
/// Keys of ADO.NET, ODBC and libpq.
#[rustfmt::skip]
const CONNECTION_KEYS: [&str; 12] = [
    "server", "data source", "host", "port", "database", "initial catalog", "dbname", "driver", "user", "user id", "username", "uid",
];

/// Returns the value after a head in a line. It ends before `limit`, where the next pair begins.
pub(super) fn bare(input: Input<'_, '_>, head: &Head<'_>, limit: usize) -> Option<Value<'static>> {
    let text = input.text;
    let start = head.value;
    if let Break(value) = bracketed::read(input, head, limit) {
        return value;
    }
    let before = markup::before(text, 0, head.start, 8);
    if let Some(phrase) = quoted_secret(input, head, before) {
        return Some(data(start..start + phrase.len()));
    }
    let is_query =
        head.sign == Sign::TightEquals && (before.ends_with(['?', '&']) || before.ends_with("&amp;"));
    let whole = &text[start..limit];
    let run = if is_query {
        whole.split([' ', '\t', '&', '#', '<', '>']).next().unwrap_or_default()
    } else {
        whole
    };
    // The default of `${KEY:-default}` ends with the variable.
    let run = if before.ends_with("${") { run.split('}').next().unwrap_or_default() } else { run };
    // So does a value in a template's tag.
    let run = run.split_once(" %}").map_or(run, |(run, _)| run);
    let run = trim_separators(&run[..length(run)]);
    let follower = text[start + run.len()..].trim_start_matches(' ');
    let (value, form) = match head.sign {
        Sign::Colon | Sign::TightColon | Sign::Equals => (run, Form::Prose),
        // An empty value, unless the writer put a space after the sign.
        Sign::TightEquals if text[..start].ends_with("= ") => (run, Form::Prose),
        Sign::TightEquals
            if follower.starts_with([';', '|', ',', '&', ')', ']', '}']) && !sentences::is_sentence(run) =>
        {
            (run, Form::Data)
        }
        Sign::TightEquals if has_more_words(run) => (run, Form::Prose),
        Sign::TightEquals | Sign::Space => (first_word(run), Form::Data),
    };
    let span = start..start + value.len();
    let is_description = form == Form::Prose && sentences::is_description(head.key, value);
    let is_reference = form == Form::Prose && expressions::is_reference(first_word(value));
    let is_code = |is_setting| expressions::is_code(input, head, span.clone(), is_setting);
    let is_literal = || head.sign == Sign::TightEquals && is_in_connection(text, head) && !is_code(true);
    if value.is_empty()
        || is_description
        || is_reference
        || (is_code(is_query || head.sign == Sign::Space) && !is_literal())
    {
        return None;
    }
    let is_encoded = head.sign == Sign::TightEquals && (is_query || follower.starts_with('&'));
    let escapes = if is_encoded {
        Escapes::Percent
    } else if value.match_indices('<').any(|(at, _)| ends_ordinal(value, at)) {
        Escapes::References
    } else {
        escapes_of(head, value)
    };
    Some(Value { key: None, span, form, escapes })
}

/// Returns whether a pair follows those that name a server or an account in a connection string, which has no variables.
pub(super) fn is_in_connection(text: &str, head: &Head<'_>) -> bool {
    let before = markup::before(text, 0, head.start, BRACKET_BYTES);
    let Some(separator) = before.chars().next_back().filter(|last| matches!(last, ';' | ' ')) else {
        return false;
    };
    let line = before.rsplit(['\n', '"', '\'', '(']).next().unwrap_or_default();
    let keys = line.split(separator).filter_map(|pair| pair.split_once('=')).map(|(key, _)| key.trim_start());
    // A margin or a log's prefix may stand before the first.
    let is_listed = |key: &&str| CONNECTION_KEYS.iter().any(|listed| markup::ends_with(key, listed));
    !line.contains(", ") && keys.filter(is_listed).nth(1).is_some()
}

/// Returns a secret of several words, if its variable stands in quotes with it: `"SMTP_PASSWORD=abcd efgh"`.
fn quoted_secret<'t>(input: Input<'t, '_>, head: &Head<'_>, before: &str) -> Option<&'t str> {
    let quote = before.chars().next_back().filter(|sign| matches!(sign, '"' | '\''))?;
    if head.sign != Sign::TightEquals || head.key.contains(char::is_lowercase) {
        return None;
    }
    let phrase = markup::after(input.text, head.value, BRACKET_BYTES).split([quote, '\r', '\n']).next()?;
    let has_words = phrase.trim_ascii().contains(' ') && !phrase.starts_with(' ');
    let is_alone = !phrase.contains(['=', ';', '$', '{', '%', '\\']);
    (has_words && is_alone && input.vocabulary.is_secret(head.key)).then_some(phrase)
}

/// Returns how a value without quotes is written. A backslash that a properties file wouldn't have shows that it has no escapes.
pub(super) fn escapes_of(head: &Head<'_>, written: &str) -> Escapes {
    let is_property =
        matches!(head.sign, Sign::TightEquals | Sign::Equals) && head.key.starts_with(char::is_lowercase);
    if !is_property || !written.contains('\\') {
        return Escapes::None;
    }
    let unpaired = written.replace("\\\\", "");
    let is_escape = |rest: &str| rest.starts_with([':', '=', '#', '!', ' ', 'u']);
    let has_only_escapes = unpaired.split('\\').skip(1).all(is_escape);
    // An INI file may have two backslashes that mean two.
    let is_certain = head.key.contains('.') || unpaired.contains('\\');
    if has_only_escapes && is_certain { Escapes::Properties } else { Escapes::None }
}

/// Returns a value whose end is certain.
pub(super) fn data(span: Range<usize>) -> Value<'static> {
    Value { key: None, span, form: Form::Data, escapes: Escapes::None }
}

/// Returns the angle brackets that a text begins with, with their content. An element or a type's path goes on after them.
pub(super) fn angle_brackets(text: &str) -> Option<&str> {
    let closer = match text.as_bytes() {
        [b'<', ..] => ">",
        [b'&', b'l', b't', b';', ..] => "&gt;",
        _ => return None,
    };
    let line = text.lines().next()?;
    let (bracketed, rest) = line.split_at(line.find(closer)? + closer.len());
    let is_whole =
        rest.is_empty() || rest.starts_with([' ', '\t', ',', ';', '.', ')', '}', '"', '\'', '`', '\\']);
    (is_whole && !rest.contains("</")).then_some(bracketed)
}

/// Returns whether a value is a hash after the name of its scheme, as in LDAP: `{SSHA}…`.
pub(super) fn has_scheme(value: &str) -> bool {
    let rest = value
        .strip_prefix('{')
        .map(|name| name.trim_start_matches(|sign: char| sign.is_ascii_alphanumeric() || sign == '-'));
    rest.and_then(|rest| rest.strip_prefix('}')).is_some_and(|hash| {
        hash.starts_with(|sign: char| sign.is_ascii_alphanumeric() || "$+/".contains(sign))
    })
}

/// Returns where a value ends at the latest: at the end of the string, element, cell or brackets around its pair.
pub(super) fn length(value: &str) -> usize {
    let bytes = value.as_bytes();
    let mut brackets = 0_usize;
    let mut is_quoted = false;
    for at in 0..bytes.len() {
        let ends_word = || bytes.get(at + 1).is_none_or(|next| b" ,;.:)]}\"'\\".contains(next));
        match bytes[at..] {
            [b'"', ..] if is_quoted || value[..at].ends_with(' ') => is_quoted = !is_quoted,
            [..b' ' | b'"' | b'`', ..] | [b'\\', b'n' | b'r' | b't' | b'"', ..] => return at,
            [b'<', b'/', ..] if ends_ordinal(value, at) => {}
            [b'<', b'/', ..] | [b'<', b'b', b'r', ..] | [b' ', b'<', ..] => return at,
            [b';', b' ', ..] | [b' ', b'|', b' ', ..] | [b'*', b'*'] if at > 0 && bytes[at - 1] != b'*' => {
                return at;
            }
            [0xef, 0xbc, 0x8c | 0x9b, ..] | [0xe3, 0x80, 0x82, ..] => return at,
            [b'(' | b'[' | b'{', ..] => brackets += 1,
            [b')' | b']' | b'}', ..] if brackets > 0 => brackets -= 1,
            [b')' | b']' | b'}' | b'\'', ..] if ends_word() => return at,
            _ => {}
        }
    }
    bytes.len()
}

/// Returns whether the tag at an offset is the last of `14<sup>th</sup>`.
fn ends_ordinal(value: &str, at: usize) -> bool {
    let raised = at.checked_sub("<sup>th".len()).and_then(|start| value.get(start..));
    raised.and_then(raised_suffix).is_some()
}

/// Removes what stands between a value and the next pair.
fn trim_separators(value: &str) -> &str {
    let is_separator = |sign| {
        matches!(sign, ',' | ';' | '|' | '&' | '\\' | ' ')
            || (is_symbol(sign) && !matches!(sign, '\u{a1}'..='\u{b6}' | '€'))
    };
    let value = value.trim_end_matches(is_separator);
    value.strip_suffix(" -").or(value.strip_suffix(" /")).unwrap_or(value)
}

pub(super) fn first_word(value: &str) -> &str {
    let word = value.split(' ').next().unwrap_or_default().trim_end_matches([',', ';']);
    word.strip_suffix('.').unwrap_or(word)
}

/// Returns whether the words after the first of `key=value` belong to the value, as in a name, a street or a phone number.
fn has_more_words(value: &str) -> bool {
    let Some((first, rest)) = value.split_once(' ') else { return false };
    let next = rest.split(' ').next().unwrap_or_default();
    let is_name = first.starts_with(char::is_uppercase)
        && first.chars().all(|sign| sign.is_alphabetic() || "-'.,".contains(sign));
    let is_number = first.starts_with(['+', '('])
        || (first.len() <= 6 && first.contains(|sign: char| sign.is_ascii_digit()));
    let goes_on = next.starts_with(|sign: char| sign.is_uppercase() || sign.is_ascii_digit() || sign == '(')
        || may_begin_name(next);
    let is_kind_of_street = matches!(first, "C/" | "c/" | "ul." | "al." | "av." | "via" | "calle" | "avenue");
    ((is_name || is_number || is_kind_of_street) && goes_on) || may_begin_name(first)
}

/// Returns whether a word in lower case may begin the name of a person or a street.
fn may_begin_name(word: &str) -> bool {
    is_particle(word) || word == "rue"
}
