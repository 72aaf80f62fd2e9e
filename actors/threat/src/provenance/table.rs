//! Reads a list that a tool has printed as CSV.

use std::mem;

use serde_json::{Map, Value};

use super::words::last_words;

/// Returns the rows as objects, if the first line has headings of which one is an id, and all rows fit them.
pub(super) fn read(text: &str) -> Option<Value> {
    let (first, rest) = text.split_once('\n')?;
    let is_heading = |byte: u8| byte.is_ascii_alphanumeric() || b",_\r".contains(&byte);
    if !first.contains(',') || !first.bytes().all(is_heading) {
        return None;
    }
    let headings = Vec::from_iter(first.trim_end().split(',').map(key_of));
    let is_short = headings.len() <= 64 && headings.iter().all(|heading| heading.len() <= 32);
    if !is_short || !headings.iter().any(|heading| last_words(heading)[1].eq_ignore_ascii_case("id")) {
        return None;
    }
    let mut rows = Vec::new();
    let mut cells = Vec::new();
    let mut cell = String::new();
    let mut is_quoted = false;
    for character in rest.trim_end().chars().chain(['\n']) {
        is_quoted ^= character == '"';
        if is_quoted || !matches!(character, ',' | '\n') {
            cell.push(character);
            continue;
        }
        cells.push(Value::from(mem::take(&mut cell).trim_matches(['"', '\r'])));
        if character == '\n' {
            if cells.len() != headings.len() {
                return None;
            }
            let row = Map::from_iter(headings.iter().cloned().zip(cells.drain(..)));
            // With a heading twice, a cell would go unread.
            if row.len() != headings.len() {
                return None;
            }
            rows.push(Value::Object(row));
        }
    }
    (!is_quoted).then_some(Value::Array(rows))
}

/// Spells `ID` and `Name` as JSON records do. Other headings need their capitals, which part their words.
fn key_of(heading: &str) -> String {
    let key = ["id", "name"].into_iter().find(|key| heading.eq_ignore_ascii_case(key));
    key.unwrap_or(heading).to_owned()
}
