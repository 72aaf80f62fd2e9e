//! Decodes a value of SQL, from inside its first string to inside its last: `O' || chr(39) || 'Dwyer`.

use aesp_records::SqlNotation;

use crate::json::Decoded;

/// Returns the characters of a value, or `None` if they are those that are written.
pub(super) fn decode(written: &str, notation: SqlNotation) -> Option<Decoded> {
    let mut decoded = Decoded::default();
    let mut quote = '\'';
    let mut at = 0;
    while let Some(character) = written[at..].chars().next() {
        let rest = &written[at..];
        if let Some((character, length)) = escape(rest, quote, notation) {
            at += length;
            decoded.push(character, at);
        } else if character == quote {
            let length = rest[1..].find(['\'', '"'])?;
            quote = char::from(rest.as_bytes()[1 + length]);
            at += length + 2;
            decoded.text.extend(coded_characters(&rest[1..=length]));
            decoded.text.extend((notation == SqlNotation::Spaced).then_some(' '));
            decoded.end_escape(at);
        } else {
            at += character.len_utf8();
            decoded.text.push(character);
        }
    }
    (!decoded.shifts.is_empty()).then_some(decoded)
}

/// Returns the characters that calls such as `chr(39)` and `char(13, 10)` add between two strings.
fn coded_characters(joint: &str) -> impl Iterator<Item = char> {
    let arguments = joint.split('(').skip(1).filter_map(|call| Some(call.split_once(')')?.0));
    arguments.flat_map(|codes| codes.split(',')).filter_map(|code| char::from_u32(code.trim().parse().ok()?))
}

/// Reads the escape that a text begins with. Returns its character and its length.
fn escape(rest: &str, quote: char, notation: SqlNotation) -> Option<(char, usize)> {
    if rest.strip_prefix(quote).is_some_and(|next| next.starts_with(quote)) {
        return Some((quote, 2));
    }
    let escaped = rest.strip_prefix('\\')?;
    match notation {
        SqlNotation::Joined | SqlNotation::Spaced => None,
        // SQLite writes these if the value has `\n` or `\r` itself.
        SqlNotation::Backslashes if escaped.starts_with("012") => Some(('\n', 4)),
        SqlNotation::Backslashes if escaped.starts_with("015") => Some(('\r', 4)),
        SqlNotation::Backslashes => super::backslash(rest),
        SqlNotation::CodePoints => code_point(rest),
    }
}

/// Reads `\00e9`, `\+0000e9`, `\u00e9` or `\U000000e9`.
fn code_point(rest: &str) -> Option<(char, usize)> {
    let digits = match rest.as_bytes().get(1)? {
        b'\\' => return Some(('\\', 2)),
        b'u' => 2..6,
        b'+' => 2..8,
        b'U' => 2..10,
        _ => 1..5,
    };
    let code = u32::from_str_radix(rest.get(digits.clone())?, 16).ok()?;
    Some((char::from_u32(code)?, digits.end))
}
