//! JSON whose escapes hide it from the other readers: in a query, in a shell's single quotes, or in a table without a known heading.
//! The caller reads it decoded, and so a URL that is the value of another's query.

use aesp_record_model::{Container, Escapes, Form, Records, Value, shell_apostrophe, words::begins_with};
use aesp_tables::cell_length;

const ENCODED_STARTS: [&str; 3] = ["%7B%22", "%5B%7B%22", "{%22"];

/// Adds a value for each such document.
pub(crate) fn read(text: &str, records: &mut Records<'_>) {
    nested_queries(text, records);
    let mut read_to = 0;
    for start in memchr::memchr2_iter(b'%', b'{', text.as_bytes()) {
        let (before, rest) = text.split_at(start);
        let (length, escapes) = match before.as_bytes() {
            _ if start < read_to => continue,
            [.., b'='] if ENCODED_STARTS.iter().any(|opener| begins_with(rest, opener)) => {
                (rest.find(ends_query_value).unwrap_or(rest.len()), Escapes::Percent)
            }
            [.., b' ', b'\''] => in_single_quotes(rest.as_bytes()),
            [.., b',' | b';' | b'\t' | b'\n', b'"'] if rest.starts_with("{\"\"") => in_cell(rest),
            _ => continue,
        };
        read_to = start + length;
        if escapes != Escapes::None {
            records.open(None, Container::Record, start);
            records.value(Value { key: None, span: start..read_to, form: Form::Data, escapes });
            records.close(read_to);
        }
    }
}

fn ends_query_value(sign: char) -> bool {
    sign <= ' ' || "&\"<>;#\\".contains(sign)
}

/// Returns whether a text begins with the encoded sign or quote of a pair, and not with a URL's `://` or base64's padding.
fn begins_with_sign(text: &str) -> bool {
    let is_followed = || text[3..].starts_with(|next: char| next.is_alphanumeric() || "%+".contains(next));
    let is_sign = ["%3D", "%3A", "%27"].iter().any(|sign| begins_with(text, sign));
    is_sign && is_followed() && !begins_with(&text[3..], "%2F") && !begins_with(&text[3..], "%3D")
}

/// Adds each value of a query that has encoded pairs: `next=%2Freset%3Ftoken%3D…`, `q=last_name%3AByron`.
fn nested_queries(text: &str, records: &mut Records<'_>) {
    let mut read_to = 0;
    for at in memchr::memchr_iter(b'%', text.as_bytes()) {
        if at < read_to || !begins_with_sign(&text[at..]) {
            continue;
        }
        let before = text[read_to..at].trim_end_matches(|sign| sign != '=' && !ends_query_value(sign));
        let start = read_to + before.len();
        read_to = text[at..]
            .find(|sign| ends_query_value(sign) || sign == '\'')
            .map_or(text.len(), |length| at + length);
        if before.ends_with('=') && !ENCODED_STARTS.iter().any(|opener| begins_with(&text[start..], opener)) {
            records.open(None, Container::Record, start);
            records.value(Value {
                key: None,
                span: start..read_to,
                form: Form::Data,
                escapes: Escapes::Percent,
            });
            records.close(read_to);
        }
    }
}

/// Returns the length up to the closing quote, and whether a shell's apostrophes stand before that.
fn in_single_quotes(text: &[u8]) -> (usize, Escapes) {
    let mut escapes = Escapes::None;
    let mut at = 0;
    while let Some(skipped) = memchr::memchr(b'\'', &text[at..]) {
        at += skipped;
        let Some(length) = shell_apostrophe(&text[at..]) else { return (at, escapes) };
        at += length;
        escapes = Escapes::Shell;
    }
    (text.len(), escapes)
}

/// Returns the length up to the closing quote. Only with a backslash are there two levels of escapes.
fn in_cell(text: &str) -> (usize, Escapes) {
    let length = cell_length(text);
    (length, if text[..length].contains('\\') { Escapes::Doubled(b'"') } else { Escapes::None })
}
