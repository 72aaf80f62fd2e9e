//! Recognises what only looks like an escape: the `=EB` of `user=EBrown`, and the `\n` of `C:\Users\nancy`.

use aesp_records::is_among;

use crate::words::{run_end, run_start};

/// How far around a sign its key, its path or its address is read.
const REACH: usize = 256;
/// Fewer letters before a letter with an accent are usual in a name.
const MIN_KEY_LETTERS: usize = 6;
#[rustfmt::skip]
const SHORT_KEYS: [&str; 26] = [
    "user", "owner", "name", "login", "uid", "id", "pwd", "pass", "key", "token", "email", "mail", "to", "from", "cc", "by", "cn", "sn", "ou", "host",
    "path", "value", "data", "type", "actor", "admin",
];
/// The domains of Windows whose users are named by their e-mail addresses.
const DOMAINS: [&str; 2] = ["AzureAD", "MicrosoftAccount"];

/// Returns whether an `=` before two hexadecimal digits rather follows a key than a part of a word.
pub(super) fn is_assignment(text: &[u8], at: usize) -> bool {
    let is_in_name = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
    let near = &text[..text.len().min(at + REACH)];
    if near.get(run_end(near, at + 1, is_in_name)) == Some(&b'@') {
        return true;
    }
    let start = run_start(text, at, REACH, |byte| byte.is_ascii_alphanumeric() || byte == b'_');
    // It may follow another escape.
    if start > 0 && text[start - 1] == b'=' {
        return false;
    }
    let word = str::from_utf8(&text[start..at]).unwrap_or_default();
    let is_constant = word.len() > 1 && !word.contains(char::is_lowercase);
    let are_initials = text[at + 1..at + 3].iter().all(u8::is_ascii_alphabetic);
    // German streets end with `straße`.
    let is_long = word.len() >= MIN_KEY_LETTERS && !word.ends_with("stra");
    is_constant || word.contains('_') || is_among(&SHORT_KEYS, word) || (are_initials && is_long)
}

/// Returns whether so many backslashes at an offset divide a path of Windows, or a domain from its user.
pub(super) fn is_separator(text: &[u8], at: usize, count: usize) -> bool {
    if DOMAINS.iter().any(|domain| text[..at].ends_with(domain.as_bytes())) {
        return true;
    }
    let start = run_start(text, at, REACH, |byte| byte > b' ' && !b"\"',;|".contains(&byte));
    let path = &text[start..at];
    if matches!(path, [b'A'..=b'Z', b':']) {
        return true;
    }
    // In a quoted string, a path's own backslashes are doubled, and that of a line break isn't.
    let mut runs = path.chunk_by(|one, next| (*one == b'\\') == (*next == b'\\')).rev();
    let [Some(folder), Some(separator)] = [runs.next(), runs.next()] else { return false };
    // No language has an escape such as `\share`.
    let is_no_escape = matches!(folder, [first, b'a'..=b'z', ..] if first.is_ascii_alphabetic() && !b"nrtux".contains(first));
    separator.len() == count && (is_no_escape || has_drive(path))
}

fn has_drive(path: &[u8]) -> bool {
    let Some(colon) = path.windows(2).position(|pair| pair == b":\\") else { return false };
    matches!(path[..colon], [b'A'..=b'Z' | b'a'..=b'z'] | [.., b'=' | b'(' | b'[' | b'>', b'A'..=b'Z'])
}
