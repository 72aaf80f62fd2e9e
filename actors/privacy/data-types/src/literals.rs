//! Finds a few hundred short literals in any case of ASCII.
//!
//! A bit for the last four bytes of each literal rules out most offsets. That is faster than an automaton, each of whose steps waits for
//! the one before.

use std::{cmp::Reverse, ops::Range};

use ahash::AHashMap;

/// A byte's low five bits don't depend on its case.
const BYTE_VALUES: usize = 32;
const ENDING_BYTES: usize = 4;
const ENDINGS: usize = BYTE_VALUES.pow(ENDING_BYTES as u32);

/// Returns the ending of a text that grows by a byte.
#[inline]
fn extended(ending: usize, byte: u8) -> usize {
    (ending * BYTE_VALUES + usize::from(byte) % BYTE_VALUES) % ENDINGS
}

/// The literals, with a filter by their endings.
pub struct Literals {
    texts: Vec<&'static str>,
    /// A bit for each ending that a literal has.
    endings: Vec<u64>,
    /// The indices of the literals that have an ending, longest first.
    by_ending: AHashMap<usize, Vec<usize>>,
}

impl Literals {
    /// A match is reported by its index in `texts`.
    #[must_use]
    pub fn new(texts: Vec<&'static str>) -> Self {
        let mut endings = vec![0; ENDINGS / 64];
        let mut by_ending = AHashMap::<usize, Vec<usize>>::new();
        for (index, text) in texts.iter().enumerate() {
            // Any bytes may stand before a literal that is shorter than an ending.
            let step = BYTE_VALUES.pow(text.len().min(ENDING_BYTES) as u32);
            for ending in (text.bytes().fold(0, extended)..ENDINGS).step_by(step) {
                endings[ending / 64] |= 1 << (ending % 64);
                by_ending.entry(ending).or_default().push(index);
            }
        }
        for indices in by_ending.values_mut() {
            indices.sort_by_key(|index| Reverse(texts[*index].len()));
        }
        Self { texts, endings, by_ending }
    }

    /// Reports the index and the range of every match, in the order of their ends, and the longest first.
    #[inline]
    pub fn find(&self, text: &[u8], mut found: impl FnMut(usize, Range<usize>)) {
        // Of a known length, so that the loop checks no bounds.
        let endings = &self.endings[..ENDINGS / 64];
        let mut ending = 0;
        for (at, byte) in text.iter().enumerate() {
            ending = extended(ending, *byte);
            if endings[ending / 64] & (1 << (ending % 64)) != 0 {
                self.compare(&text[..=at], ending, &mut found);
            }
        }
    }

    /// Reports the literals that end a text.
    #[cold]
    fn compare(&self, text: &[u8], ending: usize, found: &mut impl FnMut(usize, Range<usize>)) {
        for index in self.by_ending.get(&ending).into_iter().flatten() {
            let literal = self.texts[*index].as_bytes();
            if let Some(start) = text.len().checked_sub(literal.len())
                && text[start].eq_ignore_ascii_case(&literal[0])
                && text[start..].eq_ignore_ascii_case(literal)
            {
                found(*index, start..text.len());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use aho_corasick::AhoCorasick;

    use super::Literals;
    use crate::{rule::list, tables};

    #[test]
    fn finds_what_an_automaton_finds_in_the_same_order() {
        let mut texts = vec!["k", "sk"];
        texts.extend(tables::rows().flat_map(|row| list(row.prefixes).chain(list(row.context))));
        let text = [texts.concat(), texts.join(" ").to_ascii_uppercase()].concat();
        let automaton = AhoCorasick::builder().ascii_case_insensitive(true).build(&texts).unwrap();
        let matches = automaton.find_overlapping_iter(&text);
        let expected: Vec<_> = matches.map(|found| (found.pattern().as_usize(), found.range())).collect();
        let mut found = Vec::new();
        Literals::new(texts).find(text.as_bytes(), |index, range| found.push((index, range)));
        assert_eq!(found, expected);
    }
}
