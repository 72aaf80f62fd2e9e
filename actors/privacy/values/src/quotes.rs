//! Finds a value inside the quotation marks of its language.

use std::ops::Range;

const MARKS: [[char; 2]; 7] =
    [['„', '“'], ['„', '”'], ['“', '”'], ['«', '»'], ['»', '«'], ['‘', '’'], ['「', '」']];

/// Returns what stands inside one pair of them, if they enclose all of a text.
#[must_use]
#[inline]
pub fn inside(text: &str) -> Option<Range<usize>> {
    if text.as_bytes().first()?.is_ascii() {
        return None;
    }
    let is_mark = |sign: char| sign != '’' && MARKS.as_flattened().contains(&sign);
    MARKS.into_iter().find_map(|[open, close]| {
        let value = text.strip_prefix(open)?.strip_suffix(close)?.trim();
        let start = text.len() - text[open.len_utf8()..].trim_start().len();
        (!value.is_empty() && !value.contains(is_mark)).then_some(start..start + value.len())
    })
}
