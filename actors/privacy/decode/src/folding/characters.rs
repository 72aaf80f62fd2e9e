//! The plain forms of typographic spaces, hyphens and digits.

use super::Fold;

/// The zeros of the Arabic-Indic, Persian, Devanagari, Bengali and Thai digits.
const ZEROS: [u32; 5] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50];
/// How far the full-width forms lie from ASCII.
const FULL_WIDTH_OFFSET: u32 = 0xfee0;

/// Returns the plain form of a character, which is itself for most, or `None` if it is invisible.
pub(super) fn plain(character: char) -> Option<char> {
    let code = u32::from(character);
    match code {
        0xad | 0x34f | 0x61c | 0x180e | 0x200b..=0x200f | 0x202a..=0x202e | 0x2060..=0x2069 | 0xfeff => None,
        0xa0 | 0x1680 | 0x2000..=0x200a | 0x202f | 0x205f | 0x3000 => Some(' '),
        0x2010..=0x2013 | 0x2043 | 0x2212 | 0xfe63 => Some('-'),
        0xfe6b => Some('@'),
        0xff01..=0xff5e => char::from_u32(code - FULL_WIDTH_OFFSET),
        _ => match ZEROS.iter().find(|zero| (**zero..**zero + 10).contains(&code)) {
            Some(zero) => char::from_digit(code - zero, 10),
            None => Some(character),
        },
    }
}

/// Reads the character at an offset.
pub(super) fn fold(text: &str, at: usize) -> Option<Fold> {
    let mut characters = text[at..].chars();
    let character = characters.next()?;
    let length = character.len_utf8();
    // Elsewhere an em dash separates clauses, and the katakana mark lengthens a vowel.
    if matches!(character, '\u{2014}' | '\u{2015}' | '\u{fe58}' | '\u{30fc}' | '\u{ff70}') {
        let is_in_number = text[..at].ends_with(char::is_numeric) && characters.next()?.is_numeric();
        return is_in_number.then_some(Fold::to('-', length));
    }
    let plain = plain(character);
    (plain != Some(character)).then_some(Fold { length, plain })
}
