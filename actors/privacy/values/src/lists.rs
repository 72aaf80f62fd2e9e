//! Finds lists of known names or places in any layout: bullets, a column, a joined string, a cell on each line.

use std::ops::Range;

use ahash::AHashSet;

use crate::{everyday, margins, plausible};

const SEPARATORS: [char; 13] = [',', ';', '|', '\t', '\n', ':', '"', '\'', '<', '>', '(', ')', '*'];
const MAX_ITEM_BYTES: usize = 48;
/// How far an item stands from the one before it at most.
const MAX_GAP_BYTES: usize = 96;
/// Fewer different items are together by chance.
pub const MIN_ITEMS: usize = 3;

/// Returns those of some items, which are in order, that stand in a run of several different ones.
pub fn in_runs(text: &str, members: &[Range<usize>]) -> Vec<Range<usize>> {
    let is_list = |run: &&[Range<usize>]| {
        AHashSet::from_iter(run.iter().map(|item| &text[item.clone()])).len() >= MIN_ITEMS
    };
    let runs = members.chunk_by(|item, next| next.start - item.end <= MAX_GAP_BYTES);
    runs.filter(is_list).flatten().cloned().collect()
}

/// Returns what stands between a text's separators, without bullets and numbers, if it begins with a capital.
pub fn capitalised_items(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut next = 0;
    text.split(SEPARATORS).filter_map(move |piece| {
        let end = next + piece.len();
        next = end + 1;
        let is_mark = |sign: char| sign.is_ascii_digit() || "-#. ".contains(sign);
        let rest = margins::content(piece, true).trim_start_matches(is_mark);
        let item = rest.trim_ascii_end();
        let may_be_item = item.len() <= MAX_ITEM_BYTES
            && item.starts_with(char::is_uppercase)
            && !plausible::date_part(item)
            && !everyday::is_stand_in(item);
        may_be_item.then(|| end - rest.len()..end - rest.len() + item.len())
    })
}

/// Returns the values without keys that are all of a line, perhaps in quotes or in a cell of HTML, as an excerpt of a table or an address has them.
pub fn lone_cells(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut end = 0;
    text.split_inclusive('\n').filter_map(move |line| {
        end += line.len();
        let content = margins::content(line, true);
        let written = content.trim_ascii_end().trim_end_matches(',');
        let (rest, closer) = match written.as_bytes() {
            [b'"' | b'\'', ..] => (&written[1..], &written[..1]),
            [b'<', ..] => (written.strip_prefix("<td")?.split_once('>')?.1, "</td>"),
            // A line of an address. A bare number or a word in lower case may be anything.
            _ if written.contains(char::is_uppercase) => (written, ""),
            _ => return None,
        };
        let value = rest
            .strip_suffix(closer)
            .filter(|value| value.len() <= MAX_ITEM_BYTES && !value.contains(['"', '<', ':']))?;
        let start = end - content.len() + written.len() - rest.len();
        Some(start..start + value.len())
    })
}

/// Returns the items of a list that a database has printed into one value: `["Trew","Byron"]`, or PostgreSQL's `{Trew,"de Vos"}`.
pub fn printed_items(value: &str) -> Option<Vec<Range<usize>>> {
    let is_array = match value.as_bytes() {
        [b'[', b'"' | b'\'', .., b']'] => false,
        [b'{', b'"' | b'0'..=b'9' | b'A'..=b'Z' | 0x80.., .., b'}'] if value.contains(',') => true,
        _ => return None,
    };
    let mut items = Vec::new();
    let mut rest = &value[1..value.len() - 1];
    while !rest.is_empty() {
        let start = value.len() - 1 - rest.len();
        let length = if rest.starts_with(['"', '\'']) {
            let length = rest[1..].find(&rest[..1])?;
            items.push(start + 1..start + 1 + length);
            length + 2
        } else {
            let word = rest.split(',').next()?;
            let is_null = matches!(word, "null" | "NULL" | "None");
            if !is_null && (!is_array || word.contains([':', '=', '{'])) {
                return None;
            }
            items.extend((!is_null).then_some(start..start + word.len()));
            word.len()
        };
        rest = if length == rest.len() { "" } else { rest[length..].strip_prefix(',')?.trim_ascii_start() };
    }
    Some(items)
}

/// Returns what is left of a cell without some spans, which are in order. The signs beside those belong to no piece.
pub fn without(
    text: &str,
    cell: Range<usize>,
    spans: impl Iterator<Item = Range<usize>>,
) -> Vec<Range<usize>> {
    let is_sign = |sign: char| !sign.is_alphanumeric();
    let mut pieces = Vec::new();
    let mut start = cell.start;
    for span in spans {
        let before = &text[start..span.start.max(start)];
        pieces.push(start..start + before.trim_end_matches(is_sign).len());
        let after = &text[span.end.min(cell.end)..cell.end];
        start = cell.end - after.trim_start_matches(is_sign).len();
    }
    pieces.push(start..cell.end);
    pieces.retain(|piece| !piece.is_empty());
    pieces
}
