//! Tables with a line for each cell, as converters of PDF write them.
//!
//! A column of dates or e-mail addresses shows the table's width, and where each row lies.

use std::iter::once;

use aesp_record_model::words::has_digit;

use super::{
    Candidate, shape,
    slice::Slice,
    spaced::Kind,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

const MAX_WIDTH: usize = 16;
const MAX_HEADING_BYTES: usize = 32;

/// The column whose cells are told by their form.
#[derive(Clone, Copy)]
struct Anchor {
    column: usize,
    kind: Kind,
}

impl Anchor {
    fn matches(self, line: &Slice<'_>) -> bool {
        Kind::of_cell(line.text) == Some(self.kind)
    }
}

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let first = candidate.line.trim();
    if !is_heading(first.text) || !is_heading(candidate.rest.peek()?.text.trim_ascii()) {
        return None;
    }
    let is_key = |line: &Slice<'_>| shape::is_key(line.text, candidate.vocabulary);
    if !is_key(&first) {
        return None;
    }
    let mut lines =
        once(first).chain(candidate.rest.clone().map(Slice::trim)).filter(|line| !line.text.is_empty());
    let mut waiting = Vec::from_iter(lines.by_ref().take(2 * MAX_WIDTH));
    let anchor = anchor(&waiting)?;
    let width = waiting.iter().skip(anchor.column).position(|line| anchor.matches(line))?;
    let headings = &waiting[..width];
    // In a form, each label stands above its own value.
    let has_adjacent_keys = headings.windows(2).any(|pair| pair.iter().all(is_key));
    if width <= anchor.column || !has_adjacent_keys || !headings.iter().all(|line| is_heading(line.text)) {
        return None;
    }
    let mut table = Table::new(row(headings)?);
    waiting.drain(..width);
    while let Some(next) = next_row(&mut waiting, anchor, width) {
        table.rows.push(next);
        if table.rows.len() == SAMPLE_ROWS && !table.holds_data(candidate.vocabulary) {
            return None;
        }
        waiting.extend(lines.by_ref().take(2 * MAX_WIDTH - waiting.len()));
    }
    // A page's form may stand above an address.
    let is_full = table.rows.len() > 1 || table.rows.first()?.cells.len() == width;
    let is_confirmed = table.rows.len() >= SAMPLE_ROWS || table.holds_data(candidate.vocabulary);
    (is_full && is_confirmed).then_some(table)
}

fn is_heading(line: &str) -> bool {
    line.len() <= MAX_HEADING_BYTES
        && line.starts_with(char::is_alphabetic)
        && !line.ends_with(':')
        && !has_digit(line)
        && shape::is_plain_heading(line)
}

fn anchor(lines: &[Slice<'_>]) -> Option<Anchor> {
    let mut headings = lines.iter().take(MAX_WIDTH).take_while(|line| is_heading(line.text)).enumerate();
    headings.find_map(|(column, line)| Some(Anchor { column, kind: Kind::of_heading(line.text)? }))
}

/// Takes the row around the next cell of the anchor. An empty cell has no line, and a long one has two, so it may lie beside its place.
fn next_row<'t>(waiting: &mut Vec<Slice<'t>>, anchor: Anchor, width: usize) -> Option<Row<'t>> {
    let is_in_place = waiting.get(anchor.column).is_some_and(|line| anchor.matches(line));
    let at =
        if is_in_place { anchor.column } else { waiting.iter().position(|line| anchor.matches(line))? };
    let start = at.saturating_sub(anchor.column);
    let end = waiting.len().min(at + width - anchor.column);
    let taken = row(&waiting[start..end])?.aligned_to_end(end - at + anchor.column);
    waiting.drain(..end);
    Some(taken)
}

fn row<'t>(lines: &[Slice<'t>]) -> Option<Row<'t>> {
    let span = lines.first()?.start..lines.last()?.end();
    Some(Row { span, cells: lines.iter().copied().map(Cell::plain).collect() })
}
