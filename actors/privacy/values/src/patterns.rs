//! Reads the notations in which tables of words and forms are written.

use regex::bytes::{Regex, RegexBuilder};

/// Returns the words of a list that `|` separates.
#[inline]
pub fn list(words: &str) -> impl Iterator<Item = &str> {
    words.split('|').filter(|word| !word.is_empty())
}

/// Compiles a pattern without Unicode classes, which would send text that is not ASCII to a much slower engine.
///
/// # Panics
/// If the pattern is malformed.
pub fn ascii(pattern: &str) -> Regex {
    RegexBuilder::new(pattern).unicode(false).build().expect("literals, which a test compiles")
}
