//! Keeps repeated and remembered values out of keys. A masked key breaks its file, and shows what the value is.

use aesp_decode::words::{run_end, run_start};
use aesp_scan::Hit;
use aesp_values::source_code;

use crate::Place;

/// How far a key, and the blanks around it, reach from a hit.
const REACH: usize = 64;

/// Returns whether a hit is a key, or a part of one. A person's name stays a hit, because transcripts and maps have people as their keys.
pub(crate) fn is_in_key(text: &str, place: Place, hit: &Hit<'_>) -> bool {
    let value = &text[hit.start..hit.end];
    if !hit.data_type.is_secret() && !value.bytes().all(|byte| byte.is_ascii_lowercase()) {
        return false;
    }
    let bytes = &text.as_bytes()[..text.len().min(hit.end + REACH)];
    let is_in_name = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
    let start = run_start(bytes, hit.start, REACH, is_in_name);
    let end = run_end(bytes, hit.end, is_in_name);
    let is_placed =
        if place == Place::Name { end - start == text.len() } else { has_sign(bytes, start, end) };
    is_placed && source_code::is_identifier(&text[start..end])
}

/// Returns whether a word is assigned to, or begins a line or a member and has a colon.
fn has_sign(text: &[u8], start: usize, end: usize) -> bool {
    let is_quote = |byte: u8| matches!(byte, b'"' | b'\'');
    let start = run_start(text, start, 1, is_quote);
    let lead = run_start(text, start, REACH, |byte| b" \t-".contains(&byte));
    let sign = run_end(text, end, |byte| is_quote(byte) || byte == b' ');
    match text[sign..] {
        [b'=', ..] => text[..start].last().is_none_or(|byte| b" \t\n(,{;&?$".contains(byte)),
        [b':'] | [b':', b' ' | b'\r' | b'\n' | b'"', ..] => {
            text[..lead].last().is_none_or(|byte| b"\n{,".contains(byte))
        }
        _ => false,
    }
}
