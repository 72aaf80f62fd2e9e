//! Finds given values at word boundaries.
//!
//! It is a trie over words, kept as keyed hashes of the values' beginnings. Unlike an automaton it costs next to nothing to build, which
//! matters because every document gets one for its own values.

use aesp_decode::words::{begins_word, is_letter_at};
use ahash::{AHashMap, RandomState};

use crate::{Error, error::Budget};

/// What a step costs, besides its bytes.
const STEP_UNITS: usize = 4;

#[derive(Clone, Copy)]
struct Node<T> {
    value: Option<T>,
    continues: bool,
}

/// Texts to find, each with a value to report.
pub struct Lexicon<T> {
    nodes: AHashMap<u64, Node<T>>,
    hasher: RandomState,
    /// For each first byte of a value, bits for the second.
    seconds: Vec<u32>,
    ignores_case: bool,
}

/// Returns the end of the word, or of the single other character, at an offset.
fn word_end(text: &str, at: usize) -> usize {
    let mut end = at;
    while is_letter_at(text.as_bytes(), end) {
        end += 1;
    }
    if end > at { end } else { text.ceil_char_boundary(at + 1) }
}

impl<T: Copy> Lexicon<T> {
    /// Returns an empty one.
    pub fn new(ignores_case: bool) -> Self {
        let hasher = RandomState::new();
        Self { nodes: AHashMap::with_hasher(hasher.clone()), hasher, seconds: Vec::new(), ignores_case }
    }

    /// Returns whether it has nothing to find.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    fn step(&self, hash: u64, word: &str) -> u64 {
        if self.ignores_case {
            self.hasher.hash_one((hash, word.to_lowercase().as_bytes()))
        } else {
            self.hasher.hash_one((hash, word.as_bytes()))
        }
    }

    /// Adds a text, unless it is there already.
    pub fn insert(&mut self, text: &str, value: T) {
        let Some(first) = text.bytes().next() else { return };
        self.seconds.resize(256, 0);
        self.seconds[usize::from(first)] |= second_bit(text.as_bytes());
        if self.ignores_case && text.bytes().take(2).all(|byte| byte.is_ascii()) {
            self.seconds[usize::from(first ^ 0x20)] |= second_bit(text.as_bytes());
        } else if self.ignores_case {
            // Another case may be other bytes.
            self.seconds[..0x80].fill(u32::MAX);
            self.seconds[0xc0..].fill(u32::MAX);
        }
        let mut at = 0;
        let mut hash = 0;
        while at < text.len() {
            let end = word_end(text, at);

            hash = self.step(hash, &text[at..end]);
            let node = self.nodes.entry(hash).or_insert(Node { value: None, continues: false });
            if end == text.len() {
                node.value.get_or_insert(value);
            } else {
                node.continues = true;
            }
            at = end;
        }
    }

    /// Returns the next offset at which the first two bytes of a value may stand.
    fn next_start(&self, bytes: &[u8], from: usize) -> Option<usize> {
        let seconds: &[u32; 256] = self.seconds.first_chunk()?;
        let rest = &bytes[from..];
        let may_begin = |pair: &[u8; 2]| seconds[usize::from(pair[0])] & second_bit(pair) != 0;
        let last = || (seconds[usize::from(*rest.last()?)] != 0).then(|| rest.len() - 1);
        rest.array_windows().position(may_begin).or_else(last).map(|at| from + at)
    }

    /// Checks quickly whether a text has the beginning of a value.
    pub fn may_be_in(&self, text: &str) -> bool {
        self.next_start(text.as_bytes(), 0).is_some()
    }

    /// Reports the longest value at each word. Returns whether the text ends in the middle of a value.
    pub fn find(
        &self,
        text: &str,
        budget: &Budget,
        mut found: impl FnMut(usize, usize, T),
    ) -> Result<bool, Error> {
        let bytes = text.as_bytes();
        let mut is_open = false;
        if self.is_empty() {
            return Ok(false);
        }
        let mut from = 0;
        while let Some(start) = self.next_start(bytes, from) {
            from = start + 1;
            if is_letter_at(bytes, start) && !begins_word(bytes, start) {
                continue;
            }
            let mut at = start;
            let mut hash = 0;
            let mut longest = None;
            while at < text.len() {
                let end = word_end(text, at);
                budget.spend(STEP_UNITS + end - at)?;
                hash = self.step(hash, &text[at..end]);
                let Some(node) = self.nodes.get(&hash) else { break };
                longest = node.value.map(|value| (end, value)).or(longest);
                is_open |= node.continues && end == text.len();
                at = if node.continues { end } else { text.len() };
            }
            if let Some((end, value)) = longest {
                found(start, end, value);
            }
        }
        Ok(is_open)
    }
}

/// Returns a bit for the second byte of a text, which doesn't depend on its case, or all bits if there is none.
#[inline]
fn second_bit(text: &[u8]) -> u32 {
    text.get(1).map_or(u32::MAX, |byte| 1 << (byte % 32))
}
