//! UTF-16 that was decoded as UTF-8: a NUL stands beside each Latin letter, and the byte order mark is two replacement characters.

use super::Fold;

const BYTE_ORDER_MARK: &str = "\u{fffd}\u{fffd}";

/// Reads the NUL or the byte order mark at an offset.
pub(super) fn fold(text: &str, at: usize) -> Option<Fold> {
    if let Some(rest) = text[at..].strip_prefix(BYTE_ORDER_MARK) {
        let has_nul = rest.chars().take(2).any(|character| character == '\0');
        return has_nul.then_some(Fold::removal(BYTE_ORDER_MARK.len()));
    }
    (text.as_bytes()[at] == 0 && is_padding(text, at)).then_some(Fold::removal(1))
}

/// Returns whether a text's first NUL is one of UTF-16.
pub(crate) fn is_utf16(text: &str) -> bool {
    memchr::memchr(0, text.as_bytes()).is_some_and(|at| is_padding(text, at))
}

/// Returns whether a single character stands beside a NUL. Between longer words it separates them, as in the output of `find -print0`.
fn is_padding(text: &str, at: usize) -> bool {
    fn is_single(mut side: impl Iterator<Item = char>) -> bool {
        side.next().is_some_and(|first| first != '\0') && side.next().is_none_or(|second| second == '\0')
    }
    is_single(text[..at].chars().rev()) || is_single(text[at + 1..].chars())
}
