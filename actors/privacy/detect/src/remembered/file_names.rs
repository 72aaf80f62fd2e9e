//! Finds remembered people in the names of documents, which join, reorder and transliterate their words: `MuellerJuergen2024.pdf`.
//!
//! Each spelling that a few words may stand for is hashed as a fingerprint is. File names don't overlap, so time stays linear.

use std::ops::Range;

use aesp_fingerprint::HashKey;
use unicode_normalization::char::is_combining_mark;

use super::{Index, begins_with_extension};

/// How much of a file name is read, before its extension.
const STEM_BYTES: usize = 128;
/// A first, a middle and a last name.
const MAX_WORDS: usize = 3;
/// A longer word isn't tried as two.
const MAX_JOINED_BYTES: usize = 32;
/// Shorter words are found in others by chance.
const MIN_PIECE_BYTES: usize = 3;

/// Returns the file names in a text, without their extensions.
pub(super) fn stems(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_in_stem = |sign: char| is_letter(sign) || sign.is_ascii_digit() || " _-.,+()".contains(sign);
    let dots = memchr::memchr_iter(b'.', text.as_bytes());
    let mut floor = 0;
    dots.filter(|dot| begins_with_extension(&text[dot + 1..])).map(move |dot| {
        let from = text.ceil_char_boundary(dot.saturating_sub(STEM_BYTES).max(floor));
        floor = dot;
        from + text[from..dot].trim_end_matches(is_in_stem).len()..dot
    })
}

/// Returns the names of folders that join words or digits, in paths and in the filesystem server's listings.
pub(super) fn folders(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_in_name = |sign: char| is_letter(sign) || sign.is_ascii_digit();
    let before_slashes = memchr::memchr2_iter(b'/', b'\\', text.as_bytes())
        .map(move |slash| text[..slash].trim_end_matches(is_in_name).len()..slash);
    let listed = text.match_indices("[DIR] ").map(move |(at, mark)| {
        at + mark.len()..text.len() - text[at + mark.len()..].trim_start_matches(is_in_name).len()
    });
    let is_joined = |name: &str| {
        name.starts_with(char::is_uppercase) && name.chars().skip(1).any(|sign| !sign.is_lowercase())
    };
    before_slashes
        .chain(listed)
        .filter(move |name| name.len() <= STEM_BYTES && is_joined(&text[name.clone()]))
}

fn is_letter(sign: char) -> bool {
    sign.is_alphabetic() || (!sign.is_ascii() && is_combining_mark(sign))
}

/// Returns the runs of letters, divided where a capital begins a word: `CV`, `Marit`, `Oldenkamp`.
fn words(text: &str) -> Vec<Range<usize>> {
    let mut words = Vec::<Range<usize>>::new();
    let mut before = ' ';
    for (at, sign) in text.char_indices() {
        let end = at + sign.len_utf8();
        let is_new =
            sign.is_uppercase() && (!before.is_uppercase() || text[end..].starts_with(char::is_lowercase));
        match words.last_mut() {
            _ if !is_letter(sign) => {}
            Some(last) if last.end == at && !is_new => last.end = end,
            _ => words.push(at..end),
        }
        before = sign;
    }
    words
}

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
        let found = self.in_any_order(words);
        let [word] = words else { return found };
        if found.is_some() || word.len() > MAX_JOINED_BYTES {
            return found;
        }
        let cuts = MIN_PIECE_BYTES..=word.len().saturating_sub(MIN_PIECE_BYTES);
        cuts.filter_map(|at| word.split_at_checked(at))
            .find_map(|(one, other)| self.in_any_order(&[one, other]))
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
