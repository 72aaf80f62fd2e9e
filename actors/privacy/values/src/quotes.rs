//! Finds a value inside quotation marks that no reader has taken off.

use std::ops::Range;

use aesp_records::QUOTE_REFERENCES;

const MARKS: [[char; 2]; 7] =
    [['„', '“'], ['„', '”'], ['“', '”'], ['«', '»'], ['»', '«'], ['‘', '’'], ['「', '」']];
const ESCAPED: [&str; 3] = ["%22", "\\u0022", "\\u0027"];
/// They may be a part of a secret. SQL's `quote` adds the first.
const PLAIN: [[char; 2]; 3] = [['\'', '\''], ['"', '"'], ['(', ')']];

/// Returns what stands inside one pair of them, if they enclose all of a text.
#[must_use]
#[inline]
pub fn inside(text: &str, is_secret: bool) -> Option<Range<usize>> {
    match text.as_bytes().first()? {
        b'&' | b'%' | b'\\' => inside_escaped(text),
        b'\'' | b'"' | b'(' if !is_secret => inside_plain(text),
        first if first.is_ascii() => None,
        _ => inside_typographic(text),
    }
}

fn inside_escaped(text: &str) -> Option<Range<usize>> {
    QUOTE_REFERENCES.into_iter().chain(ESCAPED).find_map(|quote| {
        let value = text.strip_prefix(quote)?.strip_suffix(quote)?;
        (!value.contains(quote)).then_some(quote.len()..quote.len() + value.len())
    })
}

fn inside_plain(text: &str) -> Option<Range<usize>> {
    PLAIN.into_iter().find_map(|[open, close]| {
        let value = text.strip_prefix(open)?.strip_suffix(close)?;
        let is_one_pair =
            if open == '\'' { !value.trim_start().starts_with(open) } else { !value.contains([open, close]) };
        is_one_pair.then_some(1..1 + value.len())
    })
}

fn inside_typographic(text: &str) -> Option<Range<usize>> {
    let is_mark = |sign: char| sign != '’' && MARKS.as_flattened().contains(&sign);
    MARKS.into_iter().find_map(|[open, close]| {
        let value = text.strip_prefix(open)?.strip_suffix(close)?.trim();
        let start = text.len() - text[open.len_utf8()..].trim_start().len();
        (!value.is_empty() && !value.contains(is_mark)).then_some(start..start + value.len())
    })
}
