//! Reads the signs of a value that a quotation has escaped: `\\`, `\'`, `""`, `&amp;`, `%21`.

use std::borrow::Cow;

use aesp_decode::escapes;
use aesp_fingerprint::next_part;

/// How many backslashes stand before a sign in a string, and in a string within a string.
pub(super) const BACKSLASHES: [usize; 2] = [1, 3];

/// Returns the part that an escape at an offset stands for, and its end. The part is empty if it is a separator.
#[inline]
pub(super) fn part(text: &str, start: usize, most_backslashes: usize) -> Option<(Cow<'_, str>, usize)> {
    let rest = &text[start..];
    let (sign, length) = match rest.as_bytes() {
        [b'\\', next, ..] if next.is_ascii_punctuation() => {
            let run = rest.bytes().take(most_backslashes).take_while(|byte| *byte == b'\\').count();
            let is_before_sign = rest.as_bytes().get(run).is_some_and(u8::is_ascii_punctuation);
            let at = start + run - usize::from(!is_before_sign);
            // A backslash may form one part with the letter after it.
            let end = next_part(text, at).filter(|part| part.start == at).map_or(at, |part| part.end);
            return Some((text[at..end].into(), end.max(at + 1)));
        }
        [quote @ (b'\'' | b'"'), next, ..] if quote == next => (char::from(*quote), 2),
        [b'&', ..] => escapes::reference(rest)?,
        [b'%', ..] => escapes::percent(rest)?,
        _ => return None,
    };
    let mut plain = sign.to_string();
    if next_part(&plain, 0).is_none() {
        plain.clear();
    }
    Some((plain.into(), start + length))
}
