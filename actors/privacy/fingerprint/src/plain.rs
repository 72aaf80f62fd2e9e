//! The plain spelling of a value's parts: one kind of apostrophe, one sigma, and ASCII for ligatures and the letters that have no accent to drop.
//!
//! INVARIANT: hashes of plain spellings are stored, so a letter's spelling here never changes.

use std::{borrow::Cow, ops::Range};

use unicode_normalization::UnicodeNormalization;

/// How many backslashes escape an apostrophe at most, as in a string within a string.
const MAX_BACKSLASHES: usize = 3;
/// How many letters from a ligature on belong to its word at most.
const MAX_JOINED_LETTERS: usize = 32;

/// Returns a part's plain spelling, which is owned if it differs, and its end. An escaped apostrophe takes the next parts along.
#[inline]
pub fn plain_part(text: &str, part: Range<usize>) -> (Cow<'_, str>, usize) {
    let part = with_ligatures(text, part);
    let written = &text[part.clone()];
    if let Some(length) = apostrophe_length(&text[part.start..])
        && text[..part.start].ends_with(char::is_alphanumeric)
    {
        return (Cow::Owned("'".into()), part.start + length);
    }
    if written.is_ascii() || !written.nfd().any(|letter| respelled(letter).is_some()) {
        return (written.into(), part.end);
    }
    let mut plain = String::new();
    for letter in written.nfd() {
        plain.push_str(respelled(letter).unwrap_or(letter.encode_utf8(&mut [0; 4])));
    }
    (plain.into(), part.end)
}

/// Extends a part to its whole word, which a ligature splits into several parts.
#[inline]
fn with_ligatures(text: &str, part: Range<usize>) -> Range<usize> {
    let is_ligature = |at: usize| matches!(text.as_bytes()[at..], [0xef, 0xac, 0x80..=0x86, ..]);
    let begins_word = is_ligature(part.start) && !text[..part.start].ends_with(char::is_alphabetic);
    if !(begins_word || (is_ligature(part.end) && text[part.clone()].ends_with(char::is_alphabetic))) {
        return part;
    }
    let letters = text[part.end..].chars().take(MAX_JOINED_LETTERS).take_while(|sign| sign.is_alphabetic());
    part.start..part.end + letters.map(char::len_utf8).sum::<usize>()
}

/// Returns the length of an apostrophe that is escaped or typeset.
#[inline]
fn apostrophe_length(text: &str) -> Option<usize> {
    match text.as_bytes() {
        [b'\'', b'\'', ..] => Some(2),
        [b'\\', ..] => {
            let length = text.bytes().take(MAX_BACKSLASHES).take_while(|byte| *byte == b'\\').count();
            text[length..].starts_with('\'').then_some(length + 1)
        }
        [0x80..=0xff, ..] => {
            text.chars().next().filter(|sign| matches!(sign, '’' | '‘' | '´')).map(char::len_utf8)
        }
        _ => None,
    }
}

fn respelled(letter: char) -> Option<&'static str> {
    Some(match letter {
        'ß' | 'ẞ' => "ss",
        'ł' | 'Ł' => "l",
        'ø' | 'Ø' => "o",
        'đ' | 'Đ' | 'ð' | 'Ð' => "d",
        'æ' | 'Æ' => "ae",
        'œ' | 'Œ' => "oe",
        'þ' | 'Þ' => "th",
        'ħ' | 'Ħ' => "h",
        'ı' => "i",
        'ς' => "σ",
        'ĳ' | 'Ĳ' => "ij",
        'ﬀ' => "ff",
        'ﬁ' => "fi",
        'ﬂ' => "fl",
        'ﬃ' => "ffi",
        'ﬄ' => "ffl",
        'ﬅ' | 'ﬆ' => "st",
        _ => return None,
    })
}
