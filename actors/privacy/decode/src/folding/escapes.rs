//! The escapes that a text may still have: backslashes, character references, percent-encoding and quoted-printable.

use unicode_normalization::char::compose;

use super::{Fold, lookalikes};
use crate::words::{is_base64, run_end, run_start};

/// A backslash is doubled with each level of quoting.
const MAX_BACKSLASHES: usize = 8;
/// What Markdown and JSON put a backslash before, of the signs that values have.
const ESCAPED_SIGNS: &[u8] = b"_-+.@()*/";
const MAX_REFERENCE_BYTES: usize = 12;
#[rustfmt::skip]
const REFERENCES: [(&str, char); 37] = [
    ("amp", '&'), ("lt", '<'), ("gt", '>'), ("quot", '"'), ("apos", '\''), ("commat", '@'), ("period", '.'), ("plus", '+'), ("lowbar", '_'),
    ("lpar", '('), ("rpar", ')'), ("colon", ':'), ("sol", '/'), ("nbsp", '\u{a0}'), ("ensp", '\u{2002}'), ("emsp", '\u{2003}'),
    ("numsp", '\u{2007}'), ("thinsp", '\u{2009}'), ("hairsp", '\u{200a}'), ("shy", '\u{ad}'), ("zwnj", '\u{200c}'), ("zwj", '\u{200d}'),
    ("lrm", '\u{200e}'), ("rlm", '\u{200f}'), ("hyphen", '\u{2010}'), ("dash", '\u{2010}'), ("ndash", '\u{2013}'), ("mdash", '\u{2014}'),
    ("minus", '\u{2212}'), ("lsquo", '\u{2018}'), ("rsquo", '\u{2019}'), ("szlig", 'ß'), ("oslash", 'ø'), ("Oslash", 'Ø'), ("aelig", 'æ'),
    ("AElig", 'Æ'), ("oelig", 'œ'),
];
/// The accents of references such as `&eacute;`.
#[rustfmt::skip]
const ACCENTS: [(&str, char); 8] = [
    ("grave", '\u{300}'), ("acute", '\u{301}'), ("circ", '\u{302}'), ("tilde", '\u{303}'), ("uml", '\u{308}'), ("ring", '\u{30a}'),
    ("caron", '\u{30c}'), ("cedil", '\u{327}'),
];
/// How far from each other the escapes of quoted-printable stand at most, if they are to confirm each other.
const NEIGHBOUR_BYTES: usize = 32;

/// One escaped byte.
struct Byte {
    value: u8,
    length: usize,
}

fn number(digits: &[u8], radix: u32) -> Option<u32> {
    let first = char::from(*digits.first()?).to_digit(radix)?;
    digits[1..].iter().try_fold(first, |number, digit| {
        number.checked_mul(radix)?.checked_add(char::from(*digit).to_digit(radix)?)
    })
}

/// Reads the byte whose digits lie between two offsets.
fn byte(text: &[u8], start: usize, end: usize, radix: u32) -> Option<Byte> {
    let value = u8::try_from(number(text.get(start..end)?, radix)?).ok()?;
    Some(Byte { value, length: end })
}

/// Reads a character whose bytes of UTF-8 are escaped one by one.
fn utf8(text: &[u8], read: fn(&[u8]) -> Option<Byte>) -> Option<Fold> {
    let mut bytes = [0; 4];
    let mut length = 0;
    for count in 1..=bytes.len() {
        let byte = read(&text[length..])?;
        bytes[count - 1] = byte.value;
        length += byte.length;
        match str::from_utf8(&bytes[..count]) {
            Ok(decoded) => return Some(Fold::to(decoded.chars().next()?, length)),
            Err(error) if error.error_len().is_some() => return None,
            Err(_) => {}
        }
    }
    None
}

/// Returns how many backslashes a text begins with, if any.
pub(super) fn backslashes(text: &[u8]) -> Option<usize> {
    let count = text.iter().take(MAX_BACKSLASHES).take_while(|byte| **byte == b'\\').count();
    (count > 0).then_some(count)
}

/// Reads `\xc2`, or `\302` as git writes paths. A lower octal number is more likely a folder's name.
fn backslash_byte(text: &[u8]) -> Option<Byte> {
    let start = backslashes(text)?;
    match text.get(start)? {
        b'x' => byte(text, start + 1, start + 3, 16),
        b'2' | b'3' => byte(text, start, start + 3, 8),
        _ => None,
    }
}

/// Returns whether the backslash at an offset stands before a name that begins with `n`, `r` or `t`, and is no line break or tab.
pub(super) fn is_in_path(text: &[u8], at: usize) -> bool {
    let start = run_start(text, at, MAX_BACKSLASHES, |byte| byte == b'\\');
    let count = backslashes(&text[start..]).unwrap_or(1);
    matches!(text[start + count..], [b'n' | b'r' | b't', b'a'..=b'z' | b'.', ..])
        && lookalikes::is_separator(text, start, count)
}

/// Reads the escape of a programming language or of Markdown.
pub(super) fn backslash(text: &[u8]) -> Option<Fold> {
    let at = backslashes(text)?;
    let code_point = |start: usize, end: usize| char::from_u32(number(text.get(start..end)?, 16)?);
    match text[at..] {
        [b'n', ..] => Some(Fold::to('\n', at + 1)),
        [b'r', ..] => Some(Fold::to('\r', at + 1)),
        [b't', ..] => Some(Fold::to('\t', at + 1)),
        [b'u', b'{', ..] => {
            let close = at + text[at..].iter().take(9).position(|byte| *byte == b'}')?;
            Some(Fold::to(code_point(at + 2, close)?, close + 1))
        }
        [b'u', ..] => Some(Fold::to(code_point(at + 1, at + 5)?, at + 5)),
        [b'U', ..] => Some(Fold::to(code_point(at + 1, at + 9)?, at + 9)),
        // Python writes a no-break space in a string as `\xa0`, and in bytes as `\xc2\xa0`.
        [b'x', ..] => {
            utf8(text, backslash_byte).or_else(|| Some(Fold::to(code_point(at + 1, at + 3)?, at + 3)))
        }
        [sign, ..] if ESCAPED_SIGNS.contains(&sign) => Some(Fold::to(char::from(sign), at + 1)),
        _ => utf8(text, backslash_byte),
    }
}

/// Reads a character reference from what follows its `&`. The length includes the `&`.
pub(super) fn reference(rest: &[u8]) -> Option<Fold> {
    let is_in_name = |byte: &&u8| byte.is_ascii_alphanumeric() || **byte == b'#';
    let end = rest.iter().take(MAX_REFERENCE_BYTES).take_while(is_in_name).count();
    if rest.get(end) != Some(&b';') {
        return None;
    }
    let named = |table: &[(&str, char)], name: &[u8]| {
        table.iter().find(|(listed, _)| listed.as_bytes() == name).map(|(_, character)| *character)
    };
    let character = match &rest[..end] {
        [b'#', b'x' | b'X', digits @ ..] => char::from_u32(number(digits, 16)?)?,
        [b'#', digits @ ..] => char::from_u32(number(digits, 10)?)?,
        name => named(&REFERENCES, name).or_else(|| {
            let (letter, accent) = name.split_first()?;
            compose(char::from(*letter), named(&ACCENTS, accent)?)
        })?,
    };
    Some(Fold::to(character, end + 2))
}

/// Also reads a reference that was escaped again: `&amp;nbsp;`.
pub(super) fn repeated_reference(text: &[u8]) -> Option<Fold> {
    match text[1..].strip_prefix(b"amp;").and_then(reference) {
        Some(inner) => Some(Fold { length: inner.length + "amp;".len(), ..inner }),
        None => reference(&text[1..]),
    }
}

/// Reads `%40`, or `%2540` in a URL inside another.
fn percent_byte(text: &[u8]) -> Option<Byte> {
    match text {
        [b'%', b'2', b'5', ..] => byte(text, 3, 5, 16).or_else(|| byte(text, 1, 3, 16)),
        [b'%', ..] => byte(text, 1, 3, 16),
        _ => None,
    }
}

/// Reads percent-encoding. No encoder escapes letters or digits, so `%41` is more likely a wildcard or a format before a number.
pub(super) fn percent(text: &[u8]) -> Option<Fold> {
    let is_escaped =
        |plain: char| !plain.is_ascii() || plain.is_ascii_punctuation() || plain.is_ascii_whitespace();
    utf8(text, percent_byte).filter(|fold| fold.plain.is_some_and(is_escaped))
}

fn quoted_byte(text: &[u8]) -> Option<Byte> {
    match text {
        [b'=', b'0'..=b'9' | b'A'..=b'F', b'0'..=b'9' | b'A'..=b'F', ..] => byte(text, 1, 3, 16),
        _ => None,
    }
}

/// Reads quoted-printable where that is more likely than an assignment such as `year=2024`.
///
/// Source: RFC 2045 §6.7.
pub(super) fn quoted_printable(text: &[u8], at: usize) -> Option<Fold> {
    let rest = &text[at..];
    match rest {
        [_, b'\n', ..] => return is_soft_break(text, at).then_some(Fold::removal(2)),
        [_, b'\r', b'\n', ..] => return is_soft_break(text, at).then_some(Fold::removal(3)),
        _ => {}
    }
    let Some(fold) = quoted_utf8(rest) else {
        let letter = quoted_latin_letter(text, at)?;
        return (!lookalikes::is_assignment(text, at)).then_some(letter);
    };
    let after = &rest[fold.length..rest.len().min(fold.length + NEIGHBOUR_BYTES)];
    let is_likely = match fold.plain? {
        '@' => after.first().is_some_and(u8::is_ascii_alphabetic),
        '+' => after.first().is_some_and(u8::is_ascii_digit),
        '\t' | ' ' | '\'' | '(' | ')' | ',' | '-' | '.' | ':' | '=' | '_' => has_neighbour(text, at),
        plain => !plain.is_ascii(),
    };
    is_likely.then_some(fold)
}

/// Reads quoted-printable's escape of a letter of ISO 8859-1, beside a small letter: `M=FCller`, `=C9mile`, `Ren=E9`.
pub(super) fn quoted_latin_letter(text: &[u8], at: usize) -> Option<Fold> {
    let [b'=', high @ b'C'..=b'F', low @ (b'0'..=b'9' | b'A'..=b'F'), after @ ..] = &text[at..] else {
        return None;
    };
    let letter = char::from_u32(char::from(*high).to_digit(16)? * 16 + char::from(*low).to_digit(16)?)?;
    let ends_word = letter.is_lowercase()
        && text[..at].last().is_some_and(u8::is_ascii_lowercase)
        && !after.first().is_some_and(u8::is_ascii_alphanumeric);
    let is_in_word =
        ends_word || after.first().is_some_and(|next| next.is_ascii_lowercase() || *next == b'=');
    (letter.is_alphabetic() && is_in_word).then(|| Fold::to(letter, 3))
}

/// Returns whether an `=` at the end of a line is neither base64's padding nor that of an empty variable.
fn is_soft_break(text: &[u8], at: usize) -> bool {
    let start = run_start(text, at, 2 * NEIGHBOUR_BYTES, |byte| byte.is_ascii_uppercase() || byte == b'_');
    let is_variable = matches!(text[..start].last(), None | Some(b'\n'));
    let word = &text[run_start(text, at, NEIGHBOUR_BYTES, is_base64)..at];
    let has_capitals = word.iter().filter(|byte| byte.is_ascii_uppercase()).count() >= 2;
    let is_padding = text[..at].ends_with(b"=") || (has_capitals && word.iter().any(u8::is_ascii_lowercase));
    !is_variable && !is_padding
}

/// Reads quoted-printable's escapes of one character in UTF-8.
pub(super) fn quoted_utf8(text: &[u8]) -> Option<Fold> {
    utf8(text, quoted_byte)
}

/// Returns whether only a word lies between an escape and the next, the one before, or the start of a header's encoded word.
fn has_neighbour(text: &[u8], at: usize) -> bool {
    let is_in_word = |byte: u8| byte.is_ascii_alphanumeric() || b"()+-.:@_".contains(&byte);
    let next = run_end(&text[..text.len().min(at + NEIGHBOUR_BYTES)], at + 3, is_in_word);
    let start = run_start(text, at, NEIGHBOUR_BYTES, is_in_word);
    let is_in_encoded_word = matches!(text[..start], [.., b'?', b'Q' | b'q', b'?']);
    is_in_encoded_word
        || quoted_byte(&text[next..]).is_some()
        || (start > 0 && quoted_byte(&text[start - 1..]).is_some())
}
