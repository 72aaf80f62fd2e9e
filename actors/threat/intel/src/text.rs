//! A feed's document as text: its encoding, its lines, and the flags and times in its fields.

use std::borrow::Cow;

use aesp_proto::Timestamp;

use super::set::seconds;

/// The separators of tables.
pub(super) const DELIMITERS: [char; 4] = ['\t', ',', ';', '|'];
const QUOTE_BYTES: usize = 100;
/// A smaller number is a duration, or stands for "never".
const FIRST_UNIX_TIME: i64 = 1_000_000_000;
/// From this one on, a Unix time is in milliseconds.
const FIRST_UNIX_TIME_MS: i64 = FIRST_UNIX_TIME * 1_000;

/// Decodes UTF-16 with a byte order mark, or else UTF-8.
pub(super) fn decode(document: &[u8]) -> Cow<'_, str> {
    let wide = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        String::from_utf16_lossy(&Vec::from_iter(bytes.as_chunks().0.iter().copied().map(unit))).into()
    };
    match document {
        [0xff, 0xfe, rest @ ..] => wide(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => wide(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8_lossy(rest),
    }
}

/// Decodes a document, unless it is one of the things that servers send in place of a feed.
pub(super) fn plain(document: &[u8]) -> Result<Cow<'_, str>, String> {
    if document.starts_with(b"PK\x03\x04") || document.starts_with(b"\x1f\x8b") {
        return Err("it is a ZIP or gzip file; use the uncompressed feed".to_owned());
    }
    let text = decode(document);
    match text.trim_start().chars().next() {
        None => Err("it is empty".to_owned()),
        Some('<') => Err(format!("it is HTML or XML: {}", quote(&text))),
        Some(_) => Ok(text),
    }
}

/// Returns the lines without the spaces around them. Tabs stay, because they may separate empty cells.
pub(super) fn lines(text: &str) -> impl Iterator<Item = &str> + Clone {
    let lines = text.split(['\n', '\r']).map(|line| line.trim_matches(['\u{feff}', ' ']));
    lines.skip_while(|line| names_separator(line))
}

/// Returns whether a line tells Excel the separator: `sep=;`.
fn names_separator(line: &str) -> bool {
    line.trim_matches('"').trim_end_matches(DELIMITERS).eq_ignore_ascii_case("sep=")
}

/// Returns whether a line is neither blank nor a comment.
pub(super) fn is_entry(line: &str) -> bool {
    let line = line.trim();
    let is_comment = line.starts_with(['#', ';', '!']) || line.starts_with("//") || is_filter_header(line);
    !is_comment && line.contains(|c: char| c != '"' && !DELIMITERS.contains(&c))
}

/// Returns whether a line names the syntax of an ad blocker's list, as `[Adblock Plus 2.0]` does.
fn is_filter_header(line: &str) -> bool {
    let Some(name) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) else { return false };
    let name = name.to_ascii_lowercase();
    ["adblock", "adguard", "ublock"].iter().any(|blocker| name.starts_with(blocker))
}

/// Returns the lines that are neither blank nor comments, trimmed.
pub(super) fn entries(text: &str) -> impl Iterator<Item = &str> {
    lines(text).filter(|line| is_entry(line)).map(str::trim)
}

/// Returns the letters and digits of a name in lower case, so that `SHA-256` and `sha256` are equal.
pub(super) fn compact(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Returns the start of a feed's text, for an error.
pub(super) fn quote(text: &str) -> String {
    let text = text.trim();
    let end = text.floor_char_boundary(QUOTE_BYTES);
    let more = if end < text.len() { "…" } else { "" };
    format!("`{}{more}`", &text[..end])
}

pub(super) fn flag(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "t" | "1" | "yes" | "y" => Some(true),
        "false" | "f" | "0" | "no" | "n" => Some(false),
        _ => None,
    }
}

/// Reads a date, a time or a Unix time as seconds since 1970. Without an offset it is in UTC.
pub(super) fn time(text: &str) -> Option<u32> {
    if let Ok(number) = text.parse::<i64>() {
        let number = if number >= FIRST_UNIX_TIME_MS { number / 1_000 } else { number };
        return (number >= FIRST_UNIX_TIME).then(|| u32::try_from(number).unwrap_or(u32::MAX));
    }
    let at = match text.parse::<jiff::Timestamp>() {
        Ok(at) => at,
        Err(_) => {
            let civil = text.trim_end_matches(" UTC").parse::<jiff::civil::DateTime>().ok()?;
            jiff::tz::Offset::UTC.to_timestamp(civil).ok()?
        }
    };
    Some(seconds(Timestamp(at.as_millisecond())))
}
