//! Lists of words, and the words of an identifier.

use std::{collections::HashSet, iter, sync::OnceLock};

const MAX_WORD_BYTES: usize = 32;

/// Words in lower case, with spaces between them.
pub(super) struct Vocabulary {
    words: &'static str,
    set: OnceLock<HashSet<&'static [u8]>>,
}

impl Vocabulary {
    pub(super) const fn new(words: &'static str) -> Self {
        Self { words, set: OnceLock::new() }
    }

    /// Returns whether it has a word, in any letter case.
    pub(super) fn has(&self, word: &str) -> bool {
        let mut buffer = [0; MAX_WORD_BYTES];
        let Some(lower) = buffer.get_mut(..word.len()) else { return false };
        lower.copy_from_slice(word.as_bytes());
        lower.make_ascii_lowercase();
        self.set.get_or_init(|| self.words.split_whitespace().map(str::as_bytes).collect()).contains(&*lower)
    }

    /// Returns whether it has a word or, if that ends with an `s`, its singular.
    pub(super) fn has_noun(&self, word: &str) -> bool {
        self.has(word) || word.strip_suffix(['s', 'S']).is_some_and(|singular| self.has(singular))
    }
}

/// Returns the words of `snake_case`, `kebab-case` or `camelCase`.
pub(super) fn words(mut name: &str) -> impl Iterator<Item = &str> {
    iter::from_fn(move || {
        name = name.trim_start_matches(|c: char| !c.is_ascii_alphanumeric());
        let ends_word = |pair: &[u8]| {
            !pair[1].is_ascii_alphanumeric() || (pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase())
        };
        let end = name.as_bytes().windows(2).position(ends_word).map_or(name.len(), |at| at + 1);
        let (word, rest) = name.split_at(end);
        name = rest;
        (!word.is_empty()).then_some(word)
    })
}

/// Returns the last two words of an identifier. One that it lacks is empty.
pub(super) fn last_words(name: &str) -> [&str; 2] {
    words(name).fold(["", ""], |[_, previous], word| [previous, word])
}
