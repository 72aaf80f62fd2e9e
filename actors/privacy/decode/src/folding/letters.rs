//! The escapes of letters and spaces. Their signs would end a key or a value early: `Last&nbsp;name: O&#39;Dwyer`, `Jos=C3=A9`.

use super::{Fold, characters, escapes};

/// Reads such an escape, a no-break space or the end of a record. Most signs stay escaped, because they would change the text's structure.
pub(super) fn fold(text: &str, at: usize) -> Option<Fold> {
    let bytes = text.as_bytes();
    let fold = match bytes[at..] {
        [b'&', ..] => escapes::repeated_reference(&bytes[at..])?,
        [b'=', b'C'..=b'F', ..] => escapes::quoted_utf8(&bytes[at..])?,
        [0xc2, 0xa0, ..] => return Some(Fold::to(' ', 2)),
        // ASCII's record separator.
        [0x1e, ..] => return Some(Fold::to('\n', 1)),
        _ => return None,
    };
    let is_in_word = || {
        text[..at].ends_with(char::is_alphabetic) && text[at + fold.length..].starts_with(char::is_alphabetic)
    };
    match fold.plain? {
        '\u{a0}' => Some(Fold::to(' ', fold.length)),
        // A plain apostrophe might end a string.
        '\'' | '’' if is_in_word() => Some(Fold::to('’', fold.length)),
        '&' => Some(fold),
        sign if is_in_word() && characters::plain(sign) == Some('-') => Some(Fold::to('-', fold.length)),
        letter if letter.is_alphabetic() && !letter.is_ascii() => Some(fold),
        _ => None,
    }
}

/// Reads what counts only in a text that is known to be quoted-printable: elsewhere, `token=F3ab` is an assignment.
pub(super) fn in_quoted_printable(text: &[u8], at: usize) -> Option<Fold> {
    soft_break(text, at).or_else(|| escapes::quoted_latin_letter(text, at))
}

/// Reads the `=` with which quoted-printable breaks a line. Another part of the mail may be base64, whose padding isn't one.
fn soft_break(text: &[u8], at: usize) -> Option<Fold> {
    match text[at..] {
        _ if text[..at].ends_with(b"=") => None,
        [b'=', b'\n', b'\n' | b'-', ..] | [b'=', b'\r', b'\n', b'\r' | b'-', ..] => None,
        [b'=', b'\n', ..] => Some(Fold::removal(2)),
        [b'=', b'\r', b'\n', ..] => Some(Fold::removal(3)),
        _ => None,
    }
}
