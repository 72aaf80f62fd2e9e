//! Keeps a name or an address that is found again from joining cells. One mask for `Byron,Ada` would shift the later columns.

use std::{cell::LazyCell, collections::HashSet};

use aesp_scan::Hit;

const DELIMITERS: [char; 4] = [',', ';', '|', '\t'];
const SEPARATORS: [char; 5] = [' ', ',', ';', '|', '\t'];
const QUOTES: [char; 2] = ['"', '\''];

/// Returns whether the sign at an offset is a delimiter of cells, or a quote beside one.
#[inline]
pub(crate) fn is_in_border(text: &str, at: usize) -> bool {
    match text.as_bytes()[at] {
        b',' | b';' | b'|' | b'\t' => true,
        b'"' | b'\'' => {
            let before = &text[..at];
            text[at + 1..].starts_with(DELIMITERS)
                || before.strip_suffix(' ').unwrap_or(before).ends_with(DELIMITERS)
        }
        _ => false,
    }
}

/// Splits the hits from `first` on. Those before it come from keys and forms, and show where cells begin and end.
pub(crate) fn split(text: &str, hits: &mut Vec<Hit<'_>>, first: usize) {
    let sought = hits.split_off(first);
    let edges = LazyCell::new(|| HashSet::from_iter(hits.iter().flat_map(|hit| [hit.start, hit.end])));
    let mut pieces = Vec::with_capacity(sought.len());
    for hit in sought {
        if may_join_cells(text, &hit) {
            add_pieces(text, hit, &edges, &mut pieces);
        } else {
            pieces.push(hit);
        }
    }
    hits.extend(pieces);
}

fn may_join_cells(text: &str, hit: &Hit<'_>) -> bool {
    (hit.is_location() || hit.data_type.name == "PERSON")
        && hit.end - hit.start < text.len()
        && text[hit.start..hit.end].contains(SEPARATORS)
        && !is_quoted_cell(text, hit)
}

fn is_quoted_cell(text: &str, hit: &Hit<'_>) -> bool {
    let mut inner_quotes = text[hit.start..hit.end].match_indices(QUOTES);
    text[..hit.start].ends_with(QUOTES)
        && text[hit.end..].starts_with(QUOTES)
        && !inner_quotes.any(|(offset, _)| is_in_border(text, hit.start + offset))
}

fn add_pieces<'d>(text: &str, mut hit: Hit<'d>, edges: &HashSet<usize>, pieces: &mut Vec<Hit<'d>>) {
    let is_in_gap = |sign: char| SEPARATORS.contains(&sign) || QUOTES.contains(&sign);
    let mut end = hit.start;
    while let Some(offset) = text[end..hit.end].find(SEPARATORS) {
        let word = text[end..end + offset].trim_end_matches(QUOTES);
        let start = end + word.len();
        end = hit.end - text[start..hit.end].trim_start_matches(is_in_gap).len();
        let is_border = match &text[start..end] {
            gap if gap.starts_with(';') && is_in_escape(word) => false,
            " " | ", " | "; " => edges.contains(&start) && edges.contains(&end),
            gap if gap.contains(DELIMITERS) => true,
            _ => edges.contains(&start) || edges.contains(&end),
        };
        if is_border && hit.start < start && end < hit.end {
            hit.is_certain = false;
            pieces.push(Hit { end: start, ..hit });
            hit.start = end;
        }
    }
    pieces.push(hit);
}

/// Returns whether a semicolon after a word belongs to a character reference or to a terminal's colour.
fn is_in_escape(word: &str) -> bool {
    word.trim_end_matches(|sign: char| sign.is_ascii_alphanumeric() || sign == '#').ends_with(['&', '['])
}
