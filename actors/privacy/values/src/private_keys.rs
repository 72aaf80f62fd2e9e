//! Tells a private key from its label or an example, and finds where it begins and ends.

use std::sync::LazyLock;

use aesp_decode::words::{is_base64, run_end};
use memchr::memmem;
use regex::bytes::Regex;

use crate::patterns::ascii;

/// The base64 of the shortest private key, Ed25519 in PKCS #8.
pub const KEY_CHARACTERS: usize = 64;
/// An example that ends in an ellipsis often shows the first lines, which are the key's type and public half.
const ELIDED_KEY_CHARACTERS: usize = 256;
/// How far after its label a key's body begins at most, behind PEM headers.
pub const BODY_OFFSET: usize = 200;
/// How long a line of a key's body is at least, but for the last.
pub const KEY_LINE_BYTES: usize = 40;
/// The widths at which programs wrap base64.
const WRAPPED_WIDTHS: [usize; 4] = [60, 64, 72, 76];

static KEY_LINE: LazyLock<Regex> = LazyLock::new(|| ascii(&format!("[A-Za-z0-9+/]{{{KEY_LINE_BYTES},}}=*")));
static KEY_END: LazyLock<Regex> = LazyLock::new(|| ascii("^-----END [A-Z0-9 ]{0,40}-----"));
static LAST_LINE: LazyLock<Regex> = LazyLock::new(|| ascii(r"^(?:\r?\n|\\n)[A-Za-z0-9+/=]+"));

/// Returns where base64 ends, with its further lines and its padding.
pub fn encoded_end(text: &[u8], start: usize) -> usize {
    let mut line = start..run_end(text, start, is_base64);
    let width = line.len();
    while WRAPPED_WIDTHS.contains(&width)
        && line.len() == width
        && matches!(text.get(line.end), Some(b'\r' | b'\n'))
    {
        let next = run_end(text, line.end, |byte| byte.is_ascii_whitespace());
        let end = run_end(text, next, is_base64);
        if end == next || matches!(text.get(end), Some(b':' | b' ' | b'-' | b'_')) {
            break;
        }
        line = next..end;
    }
    run_end(text, line.end, |byte| byte == b'=')
}

/// Returns whether a text has letters of both cases.
pub fn is_mixed(text: &[u8]) -> bool {
    text.iter().any(u8::is_ascii_uppercase) && text.iter().any(u8::is_ascii_lowercase)
}

/// Returns the length of a PEM block after its label. Anything may stand between its lines: quotes, line numbers, the signs of a diff.
pub fn key_length(rest: &[u8]) -> Option<usize> {
    let body = &rest[..memmem::find(rest, b"-----").unwrap_or(rest.len())];
    let is_random = |line: &[u8]| is_mixed(line) && line.iter().any(u8::is_ascii_digit);
    let mut end = 0;
    let mut characters = 0;
    for line in KEY_LINE.find_iter(body) {
        if line.start() > end + BODY_OFFSET {
            break;
        }
        end = line.end();
        characters += if is_random(line.as_bytes()) { line.len() } else { 0 };
    }
    let shown = &body[..body.len().min(end + BODY_OFFSET)];
    let is_elided = ["...", "…"].iter().any(|ellipsis| memmem::find(shown, ellipsis.as_bytes()).is_some());
    if characters < if is_elided { ELIDED_KEY_CHARACTERS } else { KEY_CHARACTERS } {
        return None;
    }
    Some(match KEY_END.find(&rest[shown.len()..]) {
        Some(label) => shown.len() + label.end(),
        None => end + LAST_LINE.find(&body[end..]).map_or(0, |line| line.end()),
    })
}

/// Returns where the last lines of a key begin, if a text ends with them and lacks the key's first label.
pub fn key_tail(before: &[u8]) -> Option<usize> {
    let start = memmem::rfind(before, b"-----").unwrap_or(0);
    if before[..start].ends_with(b"PRIVATE KEY") || before[..start].ends_with(b"KEY BLOCK") {
        return None;
    }
    let lines = Vec::from_iter(KEY_LINE.find_iter(&before[start..]));
    let mut first = before.len();
    for line in lines.iter().rev() {
        if start + line.end() + BODY_OFFSET < first || !is_mixed(line.as_bytes()) {
            break;
        }
        first = start + line.start();
    }
    (first < before.len()).then_some(first).or_else(|| short_last_line(before))
}

/// Returns where a key's last line begins, if nothing else of the key precedes its end label.
fn short_last_line(before: &[u8]) -> Option<usize> {
    if before.len() > BODY_OFFSET + KEY_LINE_BYTES {
        return None;
    }
    let line = before.trim_ascii();
    let is_encoded = line.iter().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(byte));
    (is_encoded && is_mixed(line)).then(|| before.len() - before.trim_ascii_start().len())
}
