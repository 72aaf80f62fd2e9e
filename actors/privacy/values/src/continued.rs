//! Finds the later pieces of a secret that a program or a properties file has split over several lines.

use std::ops::Range;

use aesp_decode::words::is_base64;

use crate::plausible::has_digit;

/// Nobody splits a shorter secret, so what follows it is the next argument.
const MIN_FIRST_BYTES: usize = 16;
const MAX_GAP_BYTES: usize = 160;
const MAX_PIECE_BYTES: usize = 512;
/// What joins strings and continues lines in Java, PHP, Lua, SQL, Visual Basic and shells, and the mark of a diff's removed line.
const JOINERS: [char; 7] = ['+', '.', '|', '&', '_', '\\', '-'];

/// Returns the pieces that follow the first one.
pub fn later_pieces(text: &str, first: Range<usize>) -> Vec<Range<usize>> {
    if first.len() < MIN_FIRST_BYTES {
        return Vec::new();
    }
    let next = |last: &Range<usize>| match text.as_bytes().get(last.end) {
        Some(quote @ (b'"' | b'\'')) if text[..last.start].ends_with(char::from(*quote)) => {
            next_string(text, last.end + 1, char::from(*quote))
        }
        _ => next_line(text, last),
    };
    std::iter::successors(next(&first), next).collect()
}

/// Returns the inside of the string that is joined to the one that ends at an offset.
fn next_string(text: &str, end: usize, quote: char) -> Option<Range<usize>> {
    let rest = &text[end..text.floor_char_boundary(end + MAX_GAP_BYTES + MAX_PIECE_BYTES)];
    let string = rest.trim_start_matches(|sign: char| sign.is_ascii_whitespace() || JOINERS.contains(&sign));
    let gap = &rest[..rest.len() - string.len()];
    let (piece, after) = string.strip_prefix(quote)?.split_once(quote)?;
    let is_key = after.trim_start_matches(' ').starts_with([':', '=']);
    // An item of YAML's list, and a cell of the next row.
    let is_next = gap.ends_with("- ") || (gap.ends_with('\n') && gap.trim_ascii().is_empty());
    let is_argument = gap.trim_ascii() == "\\" && piece.len() < MIN_FIRST_BYTES && !piece.ends_with('=');
    let start = end + gap.len() + 1;
    (gap.matches('\n').count() == 1 && !is_key && !is_next && !is_argument && is_piece(piece))
        .then(|| start..start + piece.len())
}

/// Returns the line that a backslash joins to a value, or the next one of base64. With its `=`, the last reads as a key.
fn next_line(text: &str, last: &Range<usize>) -> Option<Range<usize>> {
    let end = last.end + usize::from(text[last.end..].starts_with('\\'));
    let rest = text[end..].strip_prefix("\r\n").or(text[end..].strip_prefix('\n'))?;
    let line = rest[..rest.floor_char_boundary(MAX_PIECE_BYTES)].lines().next()?;
    let piece = line.trim_ascii_start();
    let start = text.len() - rest.len() + line.len() - piece.len();
    let piece = piece.trim_ascii_end().trim_end_matches(['\\', '"', '\'']);
    let is_joined = text[..end].ends_with('\\') || (is_open(&text[..last.start]) && is_line_of_base64(piece));
    (is_joined && is_piece(piece)).then(|| start..start + piece.len())
}

/// Returns whether a value begins its line or a string, so that the next line may belong to it.
fn is_open(before: &str) -> bool {
    before.ends_with(['"', '\'']) || before.trim_end_matches([' ', '\t']).ends_with('\n')
}

fn is_line_of_base64(text: &str) -> bool {
    let content = text.trim_end_matches('=');
    let is_random =
        content.len() >= MIN_FIRST_BYTES && content.contains(char::is_uppercase) && has_digit(content);
    (is_random || content.len() < text.len())
        && content.contains(char::is_lowercase)
        && content.bytes().all(is_base64)
}

/// Refuses a word, a path and an option.
fn is_piece(text: &str) -> bool {
    let has_cases = text.bytes().skip(1).any(|byte| byte.is_ascii_uppercase());
    text.bytes().all(|byte| byte.is_ascii_graphic())
        && (has_cases || has_digit(text) || text.ends_with('='))
        && !text.contains("://")
        && !text.starts_with(['$', '{'])
        && !text.starts_with("--")
}
