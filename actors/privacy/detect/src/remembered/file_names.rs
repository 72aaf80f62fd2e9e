//! Finds remembered people in the names of documents, which join, reorder and transliterate their words: `MuellerJuergen2024.pdf`.
//!
//! Each spelling that a few words may stand for is hashed as a fingerprint is. File names don't overlap, so time stays linear.

use std::ops::Range;

use aesp_fingerprint::HashKey;
use aesp_values::file_names::{STEM_BYTES, words};

use super::Index;

/// A first, a middle and a last name.
const MAX_WORDS: usize = 3;
/// A longer word isn't tried as two.
const MAX_JOINED_BYTES: usize = 32;
/// Shorter words are found in others by chance.
const MIN_PIECE_BYTES: usize = 3;

/// Looks for the names of people among a session's values.
pub(super) struct People<'a> {
    pub(super) key: HashKey,
    pub(super) index: &'a Index,
}

impl People<'_> {
    /// Returns the longest name at each word of a file name.
    pub(super) fn find(&self, stem: &str) -> Vec<Range<usize>> {
        let spans = words(stem);
        let words: Vec<_> = spans.iter().map(|span| &stem[span.clone()]).collect();
        let mut names = Vec::new();
        let mut first = 0;
        while first < words.len() {
            let mut ends = (first + 1..=words.len().min(first + MAX_WORDS)).rev();
            let end = ends.find(|end| self.spelled_by(&words[first..*end]).is_some());
            names.extend(end.map(|end| spans[first].start..spans[end - 1].end));
            first = end.unwrap_or(first + 1);
        }
        names
    }

    /// Returns the hash of the name that a text stands for.
    pub(super) fn original(&self, text: &str) -> Option<u64> {
        if text.len() > STEM_BYTES {
            return None;
        }
        let words: Vec<_> = words(text).into_iter().map(|span| &text[span]).collect();
        if words.len() > MAX_WORDS { None } else { self.spelled_by(&words) }
    }

    fn spelled_by(&self, words: &[&str]) -> Option<u64> {
        let found = self.in_any_order(words).or_else(|| self.with_apostrophe(words));
        let [word] = words else { return found };
        if found.is_some() || word.len() > MAX_JOINED_BYTES {
            return found;
        }
        let cuts = MIN_PIECE_BYTES..=word.len().saturating_sub(MIN_PIECE_BYTES);
        cuts.filter_map(|at| word.split_at_checked(at))
            .find_map(|(one, other)| self.in_any_order(&[one, other]))
    }

    /// File names drop the apostrophe of `O'Rourke` and `D'Souza`.
    fn with_apostrophe(&self, words: &[&str]) -> Option<u64> {
        let (prefix, rest) = match words {
            [word] => word.split_at_checked(1)?,
            [prefix, rest] => (*prefix, *rest),
            _ => return None,
        };
        let may_have_one = matches!(prefix, "o" | "O" | "d" | "D") && rest.len() >= MIN_PIECE_BYTES;
        may_have_one.then(|| self.in_any_order(&[prefix, "'", rest]))?
    }

    /// The surname may have moved to either end.
    fn in_any_order(&self, words: &[&str]) -> Option<u64> {
        (0..words.len()).find_map(|first| {
            let mut order = words[first..].iter().chain(&words[..first]);
            let mut hashes = self.steps(0, order.next()?);
            hashes.retain(|hash| self.index.lengths.contains_key(hash));
            for word in order {
                hashes = hashes.into_iter().flat_map(|hash| self.steps(hash, word)).collect();
            }
            hashes.into_iter().find(|hash| self.index.is_person(*hash))
        })
    }

    /// Returns the hashes with one more word: as it is written, and as `Müller` or `Weiß` if it is `Mueller` or `Weiss`.
    fn steps(&self, before: u64, word: &str) -> Vec<u64> {
        let mut hashes = vec![self.key.step(before, word)];
        let is_digraph =
            |pair: &[u8]| [b"ae", b"oe", b"ue", b"ss"].iter().any(|known| pair.eq_ignore_ascii_case(*known));
        if word.as_bytes().windows(2).any(is_digraph) {
            let plain = word.to_ascii_lowercase().replace("ae", "a").replace("oe", "o").replace("ue", "u");
            hashes.push(self.key.step(before, &plain));
            hashes.push(self.key.step(before, &plain.replace("ss", "ß")));
        }
        hashes
    }
}
