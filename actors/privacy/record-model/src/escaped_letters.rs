//! Recognises the letters beyond ASCII that a key has as escapes. Their signs end neither the key nor its cell.

/// The length of `&Ccedil;` and `&#x1ec7;`.
const MAX_REFERENCE_BYTES: usize = 8;
const ACCENTS: [&str; 10] =
    ["grave", "acute", "circ", "tilde", "uml", "ring", "caron", "cedil", "slash", "ogon"];

/// Returns whether the sign at an offset belongs to such a letter.
#[must_use]
pub fn has_sign(text: &str, at: usize) -> bool {
    match text.as_bytes()[at] {
        b'\\' => is_backslashed(&text[at..]),
        b'=' => is_quoted_printable(text.as_bytes(), at),
        b'&' | b'#' | b';' => reference_around(text, at).is_some_and(names_letter),
        _ => false,
    }
}

/// Reads `\xE9` and `\u00e9`, as PyYAML and Java write them.
fn is_backslashed(text: &str) -> bool {
    let digits = match text.as_bytes() {
        [_, b'x', ..] => text.get(2..4),
        [_, b'u', ..] => text.get(2..6),
        _ => None,
    };
    digits.is_some_and(|digits| is_letter(digits, 16))
}

/// Returns whether an `=` begins one of the bytes of a character in UTF-8: `=C3=9F`.
///
/// Source: RFC 2045 §6.7.
#[inline]
fn is_quoted_printable(text: &[u8], at: usize) -> bool {
    let byte = |start: usize| match text.get(start..start + 3)? {
        [b'=', high @ (b'8' | b'9' | b'A'..=b'E'), b'0'..=b'9' | b'A'..=b'F'] => Some(*high),
        _ => None,
    };
    match byte(at) {
        Some(b'C'..=b'E') => matches!(byte(at + 3), Some(b'8'..=b'B')),
        Some(_) => at.checked_sub(3).and_then(byte).is_some(),
        None => false,
    }
}

/// Returns the name of the character reference that an offset lies in.
fn reference_around(text: &str, at: usize) -> Option<&str> {
    let bytes = text.as_bytes();
    let start = at - bytes[..=at].iter().rev().take(MAX_REFERENCE_BYTES).position(|byte| *byte == b'&')?;
    let end = start + bytes[start..].iter().take(MAX_REFERENCE_BYTES).position(|byte| *byte == b';')?;
    (at <= end).then(|| &text[start + 1..end])
}

fn names_letter(name: &str) -> bool {
    match name.as_bytes() {
        [b'#', b'x' | b'X', ..] => is_letter(&name[2..], 16),
        [b'#', ..] => is_letter(&name[1..], 10),
        [first, ..] if first.is_ascii_alphabetic() => name.ends_with("lig") || ACCENTS.contains(&&name[1..]),
        _ => false,
    }
}

fn is_letter(digits: &str, radix: u32) -> bool {
    let letter = u32::from_str_radix(digits, radix).ok().and_then(char::from_u32);
    letter.is_some_and(|letter| !letter.is_ascii() && !crate::words::is_symbol(letter))
}
