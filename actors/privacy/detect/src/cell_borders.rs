//! Keeps a name or an address that is found again from joining cells. One mask for `Byron,Ada` would shift the later columns.

use std::{cell::LazyCell, collections::HashSet};

use crate::hit::Hit;

const SEPARATORS: [char; 3] = [' ', ',', '\t'];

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
    let is_quoted = text[..hit.start].ends_with(['"', '\'']) && text[hit.end..].starts_with(['"', '\'']);
    (hit.is_location() || hit.data_type.name == "PERSON")
        && hit.end - hit.start < text.len()
        && !is_quoted
        && text[hit.start..hit.end].contains(SEPARATORS)
}

fn add_pieces<'d>(text: &str, mut hit: Hit<'d>, edges: &HashSet<usize>, pieces: &mut Vec<Hit<'d>>) {
    let mut end = hit.start;
    while let Some(offset) = text[end..hit.end].find(SEPARATORS) {
        let start = end + offset;
        end = hit.end - text[start..hit.end].trim_start_matches(SEPARATORS).len();
        let is_border = match &text[start..end] {
            "," | "\t" => true,
            " " | ", " => edges.contains(&start) && edges.contains(&end),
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
