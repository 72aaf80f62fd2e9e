//! Terminal control sequences, as they are sent and as logs and source code write them.
//!
//! Source: ECMA-48 §5.4 and §5.6.

use super::{Fold, escapes::backslashes};

/// How the escape character is written after a backslash.
const ESCAPE_NAMES: [&[u8]; 7] = [b"x1b", b"033", b"u001b", b"u{1b}", b"x{1b}", b"27", b"e"];
const BELL_NAMES: [&[u8]; 4] = [b"x07", b"007", b"u0007", b"a"];
const MAX_PARAMETER_BYTES: usize = 64;
const MAX_LINK_BYTES: usize = 2_048;

/// Returns the length of a control character, or of one of its names after a backslash.
fn control(text: &[u8], byte: u8, names: &[&[u8]]) -> Option<usize> {
    if text.first() == Some(&byte) {
        return Some(1);
    }
    let start = backslashes(text)?;
    let is_named = |name: &&&[u8]| {
        text.get(start..start + name.len()).is_some_and(|part| part.eq_ignore_ascii_case(name))
    };
    names.iter().find(is_named).map(|name| start + name.len())
}

/// Reads the sequence that a text begins with.
pub(super) fn sequence(text: &[u8]) -> Option<Fold> {
    let start = control(text, b'\x1b', &ESCAPE_NAMES)?;
    match &text[start..] {
        [b'[', rest @ ..] => {
            let is_parameter = |byte: &&u8| matches!(byte, b'0'..=b'?');
            let parameters = rest.iter().take(MAX_PARAMETER_BYTES).take_while(is_parameter).count();
            let length = start + parameters + 2;
            match rest.get(parameters)? {
                // Colours, and the erasure that grep sends after each.
                b'm' | b'K' => Some(Fold::removal(length)),
                // The others move the cursor, which separates words.
                last => last.is_ascii_alphabetic().then_some(Fold::to(' ', length)),
            }
        }
        [b'(', b'B', ..] => Some(Fold::removal(start + 2)),
        [b']', b'8', b';', rest @ ..] => Some(Fold::removal(start + 3 + link_length(rest)?)),
        _ => None,
    }
}

/// Returns the length of a hyperlink's parameters, URL and terminator. A URL with escapes is kept, so that those are decoded.
fn link_length(text: &[u8]) -> Option<usize> {
    let is_in_url = |byte: &&u8| !byte.is_ascii_control() && !matches!(byte, b'\\' | b'%');
    let url = text.iter().take(MAX_LINK_BYTES).take_while(is_in_url).count();
    let rest = &text[url..];
    if let Some(bell) = control(rest, b'\x07', &BELL_NAMES) {
        return Some(url + bell);
    }
    let escape = control(rest, b'\x1b', &ESCAPE_NAMES)?;
    // Where the escape character is written out, the backslash after it is doubled.
    let most = backslashes(rest).map_or(1, |count| 2 * count);
    Some(url + escape + backslashes(&rest[escape..])?.min(most))
}
