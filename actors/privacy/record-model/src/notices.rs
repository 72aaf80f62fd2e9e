//! Recognises a tool's own line amid its output: `... [120 lines truncated] ...`, `Exit code: 0`.

use super::bytes::{line_end, window};

const MAX_BYTES: usize = 80;
const MAX_NUMBERS: usize = 3;
const MAX_DIGITS: usize = 7;
const OPENERS: [&str; 9] = ["..", "…", "[", "(", "<", "--", "Showing ", "Warning: ", "Exit "];
const SIGNS: &str = " .…[]()<>-:,;+";
/// A notice has one of these.
const KEYWORDS: [&str; 8] = ["truncated", "omitted", "hidden", "skipped", "more", "showing", "snip", "exit"];
#[rustfmt::skip]
const OTHER_WORDS: [&str; 32] = [
    "row", "rows", "line", "lines", "characters", "chars", "bytes", "tokens", "token", "results", "items", "records", "entries", "output",
    "content", "response", "first", "last", "of", "and", "to", "for", "brevity", "original", "total", "count", "warning", "use", "offset",
    "continue", "code", "status",
];

/// Returns whether a line has nothing but a notice. It is then no row, and holds no value.
#[must_use]
#[inline]
pub fn is_notice(line: &str) -> bool {
    line.len() <= MAX_BYTES
        && OPENERS.iter().any(|opener| line.starts_with(opener))
        && has_only_notice_words(line.trim_ascii_end())
}

/// Returns whether a line is a notice, an ellipsis, or the `--` of `grep`. Among lines with a margin, it stands for those that are left out.
#[must_use]
pub fn stands_for_lines(line: &str) -> bool {
    matches!(line.trim_ascii(), "..." | "…" | "⋮" | "--") || is_notice(line)
}

/// Returns the end of the line that begins at an offset, if it is a notice.
#[must_use]
pub fn notice_end(text: &str, line: usize) -> Option<usize> {
    let end = line_end(window(text.as_bytes(), line, MAX_BYTES + 1), line);
    text.get(line..end).is_some_and(is_notice).then_some(end)
}

fn has_only_notice_words(line: &str) -> bool {
    let words = line.split(|sign| SIGNS.contains(sign)).filter(|word| !word.is_empty());
    let is_among = |list: &[&str], word: &str| list.iter().any(|own| own.eq_ignore_ascii_case(word));
    let is_count = |word: &str| word.len() <= MAX_DIGITS && word.bytes().all(|byte| byte.is_ascii_digit());
    // `More` is a surname, and `(7, omitted)` a row.
    let is_keyword = |word: &str| is_among(&KEYWORDS, word) && (word != "More" || line.starts_with("--"));
    words.clone().all(|word| is_keyword(word) || is_among(&OTHER_WORDS, word) || is_count(word))
        && words.clone().any(is_keyword)
        && words.filter(|word| is_count(word)).count() <= MAX_NUMBERS
        && (!line.contains(", ") || line.starts_with("Showing "))
}
