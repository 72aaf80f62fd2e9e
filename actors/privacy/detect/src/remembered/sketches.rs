//! Rules out most words without a keyed hash. A sketch shows a word's first letters, so only a document's own values have them.

use aesp_decode::prefilter::{BLOCK_BYTES, outside_words};
use aesp_fingerprint::{next_part, plain_part};
use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};

const BITS: usize = 1 << 15;

/// A bit for the length and the outer letters of each value's first part.
pub(super) struct Sketches(Vec<u64>);

fn bit(part: &[u8]) -> usize {
    let letter = |at: usize| usize::from(part[at] | 0x20);
    (((letter(0) * 37 + letter(part.len() / 2)) * 37 + letter(part.len() - 1)) * 37 + part.len()) % BITS
}

/// Returns a bit for each byte that ends a word in the first block of a text.
#[inline]
fn word_ends(text: &[u8]) -> u32 {
    if let Some(block) = text.first_chunk() {
        return outside_words(block);
    }
    let mut padded = [b'a'; BLOCK_BYTES];
    padded[..text.len()].copy_from_slice(text);
    outside_words(&padded)
}

impl Sketches {
    pub(super) fn new() -> Self {
        Self(vec![0; BITS / 64])
    }

    /// A name may also have an `s` at its end.
    pub(super) fn add(&mut self, value: &str, is_name: bool) {
        let Some(first) = next_part(value, 0) else { return };
        let (first, _) = plain_part(value, first);
        let letters = first.nfd().filter(|letter| !is_combining_mark(*letter));
        let plain =
            if first.is_ascii() { first.clone() } else { letters.flat_map(char::to_lowercase).collect() };
        if !plain.is_empty() {
            self.set(plain.as_bytes());
        }
        if is_name {
            self.set(&[plain.as_bytes(), b"s"].concat());
        }
    }

    fn set(&mut self, word: &[u8]) {
        self.0[bit(word) / 64] |= 1 << (bit(word) % 64);
    }

    /// Returns an offset from which the next part that may begin a value is read, or the text's length. `from` lies between parts.
    pub(super) fn skip(&self, text: &[u8], from: usize) -> usize {
        let mut word = from;
        for start in (from..text.len()).step_by(BLOCK_BYTES) {
            let mut ends = word_ends(&text[start..]);
            while ends != 0 {
                let at = start + ends.trailing_zeros() as usize;
                // Escapes, terminal sequences and other alphabets move the bounds of words.
                if matches!(text[at], b'%' | b'\\' | b'&' | 0x1b | 0x80..) || self.has(&text[word..at]) {
                    return word;
                }
                word = at + 1;
                ends &= ends - 1;
            }
        }
        if self.has(&text[word..]) { word } else { text.len() }
    }

    #[inline]
    fn has(&self, word: &[u8]) -> bool {
        !word.is_empty() && self.0[bit(word) / 64] & (1 << (bit(word) % 64)) != 0
    }
}
