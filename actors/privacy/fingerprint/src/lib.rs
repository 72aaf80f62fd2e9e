//! Keyed fingerprints, by which a value is recognised without being kept.
//!
//! A value is read as parts: words, and single signs. Letter case, accents and the separators between parts are left out, so `Zoë Quill`
//! and `zoe_quill` have the same parts.
//!
//! INVARIANT: fingerprints are stored, so the parts of a text and their hashes never change.

mod numbers;
mod plain;

use std::{hash::Hasher, ops::Range};

use serde::{Deserialize, Serialize};
use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};

pub use self::{
    numbers::{Groups, whole_number},
    plain::plain_part,
};

/// How many parts a value has at most: one bit for each length.
const MAX_PARTS: u32 = u64::BITS;
/// How long a terminal's control sequence is at most.
const CONTROL_BYTES: usize = 24;

/// What is kept of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint {
    /// The hash of its bytes.
    pub exact: u64,
    /// The hash of its parts, which its other spellings share.
    pub loose: u64,
    /// The hash of its first part.
    pub first: u64,
    /// How many parts it has.
    pub parts: u8,
    /// The bytes of separators before its first part.
    pub lead: u8,
    /// The bytes of separators after its last part.
    pub trail: u8,
    /// Set if it is a long number or a date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digits: Option<Digits>,
    /// Set if its plain spelling has other parts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plain: Option<Plain>,
    /// Set if it has commas between its parts: its plain spelling without them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_commas: Option<Plain>,
}

impl Fingerprint {
    /// Returns the spellings whose parts differ from its own.
    pub fn other_spellings(&self) -> impl Iterator<Item = Plain> {
        self.plain.into_iter().chain(self.without_commas)
    }
}

/// The parts of a value's plain spelling, which `Großmann` shares with `GROSSMANN`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plain {
    /// The hash of all parts.
    pub loose: u64,
    /// The hash of the first.
    pub first: u64,
    /// Their number.
    pub parts: u8,
}

/// What all groupings of a number share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digits {
    /// The hash of the digits alone.
    pub hash: u64,
    /// Their number.
    pub count: u8,
}

/// The key of one session's fingerprints.
#[derive(Clone, Copy)]
pub struct HashKey(pub [u8; 16]);

impl HashKey {
    #[expect(
        deprecated,
        reason = "SipHash-2-4 by name; the hasher that replaces it may change between releases"
    )]
    fn hasher(self) -> impl Hasher {
        let key = u128::from_le_bytes(self.0);
        std::hash::SipHasher::new_with_keys(key as u64, (key >> 64) as u64)
    }

    /// Returns the hash of a value's bytes.
    pub fn exact(self, value: &str) -> u64 {
        let mut hasher = self.hasher();
        hasher.write(&u64::MAX.to_le_bytes());
        hasher.write(value.as_bytes());
        hasher.finish()
    }

    /// Returns the hash of the parts so far and one more. The hash of no parts is 0.
    pub fn step(self, before: u64, part: &str) -> u64 {
        let mut hasher = self.hasher();
        hasher.write(&before.to_le_bytes());
        if part.is_ascii() {
            let mut buffer = [0; 32];
            for piece in part.as_bytes().chunks(buffer.len()) {
                let lower = &mut buffer[..piece.len()];
                lower.copy_from_slice(piece);
                lower.make_ascii_lowercase();
                hasher.write(lower);
            }
        } else {
            let letters = part.nfd().filter(|letter| !is_combining_mark(*letter));
            for letter in letters.flat_map(char::to_lowercase) {
                hasher.write(letter.encode_utf8(&mut [0; 4]).as_bytes());
            }
        }
        hasher.finish()
    }

    /// Returns nothing for a value without parts, or with too many.
    pub fn fingerprint(self, value: &str) -> Option<Fingerprint> {
        let mut part = next_part(value, 0)?;
        let lead = u8::try_from(part.start).ok()?;
        let first = self.step(0, &value[part.clone()]);
        let mut loose = first;
        let mut parts = 1;
        while let Some(next) = next_part(value, part.end) {
            if u32::from(parts) == MAX_PARTS {
                return None;
            }
            loose = self.step(loose, &value[next.clone()]);
            parts += 1;
            part = next;
        }
        let trail = u8::try_from(value.len() - part.end).ok()?;
        let digits = whole_number(value)
            .map(|number| Digits { hash: self.step(0, number.digits()), count: number.count() as u8 });
        let may_differ = !value.is_ascii() || value.contains('\'');
        let plain = if may_differ { self.plain(value, None) } else { None };
        let plain = plain.filter(|plain| plain.loose != loose);
        let without_commas = self.without_commas(value);
        let exact = self.exact(value);
        Some(Fingerprint { exact, loose, first, parts, lead, trail, digits, plain, without_commas })
    }

    /// One word, or a list of numbers, means something else without its commas.
    fn without_commas(self, value: &str) -> Option<Plain> {
        if !value.contains(',') || !value.contains(char::is_alphabetic) {
            return None;
        }
        self.plain(value, Some(",")).filter(|plain| plain.parts > 1)
    }

    /// The value has at most [`MAX_PARTS`]. Its first part is never skipped.
    fn plain(self, value: &str, skipped: Option<&str>) -> Option<Plain> {
        let (part, mut end) = plain_part(value, next_part(value, 0)?);
        let first = self.step(0, &part);
        let mut plain = Plain { loose: first, first, parts: 1 };
        while let Some(next) = next_part(value, end) {
            let (part, part_end) = plain_part(value, next);
            end = part_end;
            if skipped != Some(&*part) {
                plain.loose = self.step(plain.loose, &part);
                plain.parts += 1;
            }
        }
        Some(plain)
    }
}

/// Returns the first part from an offset on.
#[inline]
pub fn next_part(text: &str, from: usize) -> Option<Range<usize>> {
    let mut start = from;
    while let Some(length) = separator_length(&text[start..]) {
        start += length;
    }
    let rest = &text[start..];
    let first = rest.chars().next()?;
    let length = if is_in_word(first) {
        rest.find(|letter| !is_in_word(letter)).unwrap_or(rest.len())
    } else {
        escape_length(rest.as_bytes()).unwrap_or(first.len_utf8())
    };
    Some(start..start + length)
}

/// In scripts that are written without spaces, each character is a part.
fn is_in_word(letter: char) -> bool {
    if letter.is_ascii() {
        return letter.is_ascii_alphanumeric();
    }
    let has_spaces = matches!(letter, ..'\u{e00}' | '\u{10a0}'..='\u{10ff}' | '\u{1e00}'..='\u{1fff}');
    has_spaces && (letter.is_alphanumeric() || is_combining_mark(letter))
}

/// Line breaks and tabs are no separators: a mask across them would join rows or cells.
fn separator_length(text: &str) -> Option<usize> {
    match text.as_bytes() {
        [b' ' | b'_' | b'-' | b'.' | b'+', ..] => Some(1),
        [b'%', b'2', b'0', ..] => Some(3),
        [b'&', b'n', b'b', b's', b'p', b';', ..] => Some(6),
        [0x1b, b'[', rest @ ..] => {
            let last =
                rest.iter().take(CONTROL_BYTES).position(|byte| !matches!(byte, b'0'..=b'9' | b';'))?;
            rest[last].is_ascii_alphabetic().then_some(last + 3)
        }
        [0x80..=0xff, ..] => {
            let first = text.chars().next()?;
            let is_separator =
                matches!(first, '\u{a0}' | '\u{ad}' | '\u{2000}'..='\u{2015}' | '\u{202f}' | '\u{3000}');
            is_separator.then(|| first.len_utf8())
        }
        _ => None,
    }
}

/// Returns the length of an escape that the text carries undecoded, so that its letters don't join the next word.
fn escape_length(text: &[u8]) -> Option<usize> {
    match text {
        // Before a small letter it is rather a path: `C:\Users\renner`.
        [b'\\', b'n' | b'r' | b't', next, ..] if !next.is_ascii_lowercase() => Some(2),
        [b'%', high, low, ..] if high.is_ascii_digit() && low.is_ascii_hexdigit() => Some(3),
        _ => None,
    }
}
