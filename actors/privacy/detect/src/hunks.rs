//! What a diff leaves out: the lines between its hunks, and the end of the line that git repeats in a hunk's heading.

mod settings;

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use aesp_scan::{BY_KEY, Basis, Hit, rule_names};
use aesp_values::{
    diffs::{CUT_BYTES, PADDING, cut_lines},
    plausible,
};

pub(crate) use self::settings::beside_hidden;
use crate::Finding;

const DELIMITERS: [char; 5] = [',', ';', '\t', '|', '>'];

/// Ends each record with its passage, since the next may show somebody else's. The passages are in order.
pub(crate) fn split_records(passages: &[Range<usize>], findings: &mut [Finding]) {
    let passage_of = |at: usize| {
        let index = passages.partition_point(|passage| passage.end <= at);
        passages.get(index)?.contains(&at).then_some(index)
    };
    let mut reached = BTreeMap::<u32, BTreeSet<usize>>::new();
    for finding in findings.iter() {
        reached.entry(finding.record).or_default().extend(passage_of(finding.span.start));
    }
    let mut last = reached.keys().last().copied().unwrap_or_default();
    let mut pieces = BTreeMap::new();
    for finding in findings {
        let Some(index) = passage_of(finding.span.start) else { continue };
        let is_split = reached[&finding.record].len() > 1;
        if is_split {
            last = last.saturating_add(1);
            finding.record = *pieces.entry((finding.record, index)).or_insert(last);
        }
        finding.shared_record.take_if(|shared| {
            shared.span.start < passages[index].start || shared.span.end > passages[index].end
        });
        let span = &mut finding.record_span;
        if span.contains(&finding.span.start) && (is_split || passage_of(span.start).is_some()) {
            *span = span.start.max(passages[index].start)..span.end.min(passages[index].end);
        }
    }
}

/// Returns the cells of cut rows that stand above a hit. The hits are in order.
pub(crate) fn cut_cells<'d>(text: &str, hits: &[Hit<'d>]) -> Vec<Hit<'d>> {
    let hit_in = |span: &Range<usize>| {
        hits.get(hits.partition_point(|hit| hit.end <= span.start)).filter(|hit| hit.start < span.end)
    };
    let mut found = Vec::new();
    for (line, below) in cut_lines(text) {
        let written = &text[line.clone()];
        // Otherwise it may be the header.
        let is_row =
            hit_in(&line).is_some() || written.contains('@') || written.matches(char::is_numeric).count() > 3;
        let Some(next) =
            text[below..].lines().next().filter(|next| is_row && next.starts_with([' ', '+', '-']))
        else {
            continue;
        };
        let delimiter =
            DELIMITERS.into_iter().max_by_key(|sign| written.matches(*sign).count()).unwrap_or(',');
        let model_row = below + 1..below + next.len();
        let mut pairs = aligned_cells(text, &line, &model_row);
        if pairs.len() < 2 || written.contains(['|', '\t']) {
            if !written.contains(delimiter) {
                continue;
            }
            pairs = cells(text, line, delimiter).zip(cells(text, model_row, delimiter)).collect();
        }
        for (cell, model) in pairs.into_iter().filter(|(cell, _)| hit_in(cell).is_none()) {
            found.extend(hit_in(&model).and_then(|hit| like(text, cell, model, hit)));
        }
    }
    found
}

/// Returns the padded cells of a line, each with the cell of another line that begins or ends in the same column.
fn aligned_cells(text: &str, line: &Range<usize>, model: &Range<usize>) -> Vec<(Range<usize>, Range<usize>)> {
    let columns = |row: &Range<usize>, cell: &Range<usize>| {
        [cell.start, cell.end].map(|at| text[row.start..at].chars().count())
    };
    let models = padded_cells(text, model);
    let with_model = |cell: Range<usize>| {
        let [start, end] = columns(line, &cell);
        let is_below = |other: &&Range<usize>| matches!(columns(model, other), [first, last] if first == start || last == end);
        Some((cell, models.iter().find(is_below)?.clone()))
    };
    padded_cells(text, line).into_iter().filter_map(with_model).collect()
}

/// Returns the cells that begin within the width of a heading.
fn padded_cells(text: &str, line: &Range<usize>) -> Vec<Range<usize>> {
    let mut next = line.start;
    let cells = text[line.clone()].split(PADDING).map(|piece| {
        let end = next + piece.len();
        next = end + PADDING.len();
        end - piece.trim_start().len()..end
    });
    let near = cells.take_while(|cell| cell.start - line.start <= 2 * CUT_BYTES.end());
    near.filter(|cell| !cell.is_empty() && cell.len() <= 2 * CUT_BYTES.end()).collect()
}

fn cells(text: &str, line: Range<usize>, delimiter: char) -> impl Iterator<Item = Range<usize>> {
    let mut is_quoted = false;
    let mut next = line.start;
    let ends_cell = move |sign| {
        is_quoted ^= sign == '"';
        sign == delimiter && !is_quoted
    };
    text[line].split(ends_cell).map(move |cell| {
        let start = next;
        next += cell.len() + 1;
        start..start + cell.len()
    })
}

/// Returns a hit for a cell's value, without the quotes or the key that the model has around its own.
fn like<'d>(text: &str, cell: Range<usize>, model: Range<usize>, hit: &Hit<'d>) -> Option<Hit<'d>> {
    let before = text.get(model.start..hit.start)?.trim_matches([' ', '"']);
    let after = text.get(hit.end..model.end)?.trim_matches([' ', '"']);
    let rest = text[cell.clone()]
        .trim_start_matches([' ', '"'])
        .strip_prefix(before)?
        .trim_start_matches([' ', '"']);
    let value = rest.trim_end_matches([' ', '"']).trim_end_matches(after);
    let start = cell.end - rest.len();
    let own = Hit::new(start, start + value.len(), hit.data_type, BY_KEY, Basis::Surroundings);
    (!hit.is_shield() && plausible::present(value)).then_some(own.by(rule_names::COLUMN))
}
