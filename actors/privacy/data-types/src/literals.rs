//! Finds a few hundred short literals in any case of ASCII.
//!
//! A bit for the last three bytes of each literal rules out most offsets, and one for the last four most others. That is faster than an
//! automaton, each of whose steps waits for the one before.

use std::{cmp::Reverse, ops::Range};

/// A byte's low five bits don't depend on its case.
const BYTE_VALUES: usize = 32;
const ENDING_BYTES: usize = 4;
const ENDINGS: usize = BYTE_VALUES.pow(ENDING_BYTES as u32);
/// The endings of three bytes. Their bits fit the processor's first cache.
const SHORT_ENDINGS: usize = BYTE_VALUES.pow(3);
/// The endings of two bytes.
const GROUPS: usize = BYTE_VALUES.pow(2);

/// Returns the ending of a text that grows by a byte.
#[inline]
fn extended(ending: usize, byte: u8) -> usize {
    (ending * BYTE_VALUES + usize::from(byte) % BYTE_VALUES) % ENDINGS
}

fn set_bit(bits: &mut [u64], index: usize) {
    bits[index / 64] |= 1 << (index % 64);
}

#[inline]
fn has_bit(bits: &[u64], index: usize) -> bool {
    bits[index / 64] & (1 << (index % 64)) != 0
}

#[derive(Clone, Copy)]
struct Literal {
    index: usize,
    text: &'static [u8],
    ending: usize,
    /// The bits of an ending that it fixes. Any bytes may stand before a literal that is shorter than an ending.
    mask: usize,
}

impl Literal {
    fn new(index: usize, text: &'static str) -> Self {
        let mask = BYTE_VALUES.pow(text.len().min(ENDING_BYTES) as u32) - 1;
        Self { index, text: text.as_bytes(), ending: text.bytes().fold(0, extended), mask }
    }

    /// Returns the endings below a limit that a text with this literal at its end may have.
    fn endings(&self, limit: usize) -> impl Iterator<Item = usize> {
        (self.ending % limit..limit).step_by(self.mask + 1)
    }
}

/// The literals, with a filter by their endings.
pub struct Literals {
    /// A bit for each ending that a literal has.
    endings: Vec<u64>,
    short_endings: Vec<u64>,
    /// The literals by their last two bytes, longest first.
    groups: Vec<Vec<Literal>>,
}

impl Literals {
    /// A match is reported by its index in `texts`.
    #[must_use]
    pub fn new(texts: Vec<&'static str>) -> Self {
        let mut endings = vec![0; ENDINGS / 64];
        let mut short_endings = vec![0; SHORT_ENDINGS / 64];
        let mut groups = vec![Vec::new(); GROUPS];
        for (index, text) in texts.into_iter().enumerate() {
            let literal = Literal::new(index, text);
            literal.endings(ENDINGS).for_each(|ending| set_bit(&mut endings, ending));
            literal.endings(SHORT_ENDINGS).for_each(|ending| set_bit(&mut short_endings, ending));
            literal.endings(GROUPS).for_each(|group| groups[group].push(literal));
        }
        for group in &mut groups {
            group.sort_by_key(|literal| Reverse(literal.text.len()));
        }
        Self { endings, short_endings, groups }
    }

    /// Reports the index and the range of every match, in the order of their ends, and the longest first.
    #[inline]
    pub fn find(&self, text: &[u8], mut found: impl FnMut(usize, Range<usize>)) {
        // Of a known length, so that the loop checks no bounds.
        let short_endings = &self.short_endings[..SHORT_ENDINGS / 64];
        let mut ending = 0;
        for (at, byte) in text.iter().enumerate() {
            ending = extended(ending, *byte);
            if has_bit(short_endings, ending % SHORT_ENDINGS) && has_bit(&self.endings, ending) {
                self.compare(&text[..=at], ending, &mut found);
            }
        }
    }

    /// Reports the literals that end a text.
    #[cold]
    fn compare(&self, text: &[u8], ending: usize, found: &mut impl FnMut(usize, Range<usize>)) {
        for literal in &self.groups[ending % GROUPS] {
            if ending & literal.mask == literal.ending
                && let Some(start) = text.len().checked_sub(literal.text.len())
                && text[start..].eq_ignore_ascii_case(literal.text)
            {
                found(literal.index, start..text.len());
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
