//! Decodes a value of a text's records, keeping the way back to the text's bytes.

mod hl7;
mod mail;
mod sql;

use aesp_records::{Escapes, raised_suffix, shell_apostrophe};

use crate::{
    folding::{decode_references, is_utf16},
    json::{self, Decoded},
};

const MAX_REFERENCE_BYTES: usize = 14;

/// Returns a value's characters, if it has escapes.
#[inline]
pub fn decode(written: &str, escapes: Escapes) -> Option<Decoded> {
    match escapes {
        Escapes::None => None,
        Escapes::Backslash => with(written, b'\\', backslash),
        Escapes::Properties => with(written, b'\\', property),
        Escapes::Doubled(quote) => with(written, quote, |rest| {
            (rest.as_bytes().get(1) == Some(&quote)).then_some((char::from(quote), 2))
        }),
        Escapes::Sql(notation) => sql::decode(written, notation),
        Escapes::Shell => with(written, b'\'', |rest| Some(('\'', shell_apostrophe(rest.as_bytes())?))),
        Escapes::References => markup(written),
        Escapes::Percent => with(written, b'%', percent),
        Escapes::Hl7 => hl7::decode(written).map(|text| Decoded { text, shifts: Vec::new() }),
        Escapes::Encoded(encoding) => {
            let text = mail::decode(encoding, written);
            (text != written).then_some(Decoded { text, shifts: Vec::new() })
        }
    }
}

/// Returns a value of UTF-16 without its NULs.
#[inline]
pub fn without_nuls(written: &str) -> Option<Decoded> {
    if !is_utf16(written) {
        return None;
    }
    with(written, 0, |rest| {
        let character = rest[1..].chars().next()?;
        Some((character, 1 + character.len_utf8()))
    })
}

/// Decodes the escapes that begin with an ASCII sign. `read` returns the character and the length of the one that a text begins with.
fn with(written: &str, sign: u8, read: impl Fn(&str) -> Option<(char, usize)>) -> Option<Decoded> {
    let mut decoded = Decoded::default();
    let mut copied = 0;
    for at in memchr::memchr_iter(sign, written.as_bytes()) {
        if at >= copied
            && let Some((character, length)) = read(&written[at..])
        {
            decoded.text.push_str(&written[copied..at]);
            copied = at + length;
            decoded.push(character, copied);
        }
    }
    if copied == 0 {
        return None;
    }
    decoded.text.push_str(&written[copied..]);
    Some(decoded)
}

/// Decodes character references, and drops the tags around an ordinal's suffix.
fn markup(written: &str) -> Option<Decoded> {
    let mut decoded = Decoded::default();
    let mut copied = 0;
    for at in memchr::memchr2_iter(b'&', b'<', written.as_bytes()) {
        if at < copied {
            continue;
        }
        let rest = &written[at..];
        if let Some(suffix) = raised_suffix(rest) {
            decoded.text.extend([&written[copied..at], suffix]);
            copied = at + suffix.len() + "<sup></sup>".len();
            decoded.end_escape(copied);
        } else if rest.starts_with('&')
            && let Some((character, length)) = reference(rest)
        {
            decoded.text.push_str(&written[copied..at]);
            copied = at + length;
            decoded.push(character, copied);
        }
    }
    if copied == 0 {
        return None;
    }
    decoded.text.push_str(&written[copied..]);
    Some(decoded)
}

fn backslash(rest: &str) -> Option<(char, usize)> {
    match rest.as_bytes() {
        [_, sign @ (b'\'' | b',' | b';' | b'|' | b'`' | b'$'), ..] => Some((char::from(*sign), 2)),
        bytes => json::escape(bytes),
    }
}

/// Source: `java.util.Properties`, `store`.
fn property(rest: &str) -> Option<(char, usize)> {
    match rest.as_bytes() {
        [_, sign @ (b':' | b'=' | b'#' | b'!' | b' '), ..] => Some((char::from(*sign), 2)),
        bytes => json::escape(bytes),
    }
}

/// Reads the character reference that a text begins with. Returns its character and its length.
pub fn reference(rest: &str) -> Option<(char, usize)> {
    let length = rest.bytes().take(MAX_REFERENCE_BYTES).position(|byte| byte == b';')? + 1;
    let decoded = decode_references(&rest[..length]);
    let character = decoded.chars().next()?;
    (character.len_utf8() == decoded.len()).then_some((character, length))
}

/// Reads a character whose bytes of UTF-8 are each written as `%XX`.
pub fn percent(rest: &str) -> Option<(char, usize)> {
    let mut bytes = [0; 4];
    for (index, escape) in rest.as_bytes().as_chunks::<3>().0.iter().take(bytes.len()).enumerate() {
        let [b'%', high, low] = *escape else { return None };
        let digit = |digit: u8| char::from(digit).to_digit(16);
        bytes[index] = u8::try_from(digit(high)? * 16 + digit(low)?).ok()?;
        if let Ok(text) = str::from_utf8(&bytes[..=index]) {
            return Some((text.chars().next()?, 3 * (index + 1)));
        }
    }
    None
}
