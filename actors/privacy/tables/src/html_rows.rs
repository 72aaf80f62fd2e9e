//! The rows of an HTML table in an excerpt, which may lack the header and have a margin.

use std::ops::Range;

use super::HeadlessTable;

/// A longer row isn't read, so that time stays linear.
const MAX_BYTES: usize = 4_096;

/// Returns the row of which a value is a cell, with its neighbours of the same length.
pub(super) fn around(text: &str, value: &Range<usize>, floor: usize) -> Option<HeadlessTable> {
    let row_before = |end: usize| {
        let from = text.ceil_char_boundary(end.saturating_sub(MAX_BYTES)).max(floor);
        row_at(text, from + text[from..end].rfind("<tr")?)
    };
    let is_in_table = |gap: Range<usize>| text.get(gap).is_some_and(|gap| !gap.contains("table"));
    let whole = row_before(value.start).filter(|row| row.end >= value.end);
    let mut span = whole.unwrap_or_else(|| cut_row(text, value, floor));
    let mut rows = vec![cells(text, &span)];
    let width = rows[0].len();
    let fitting = |row: &Range<usize>| Some(cells(text, row)).filter(|cells| cells.len() == width);
    while let Some(row) = row_before(span.start).filter(|row| is_in_table(row.end..span.start))
        && let Some(cells) = fitting(&row)
    {
        span.start = row.start;
        rows.push(cells);
    }
    rows.reverse();
    while let Some(row) = row_at(text, span.end).filter(|row| is_in_table(span.end..row.start))
        && let Some(cells) = fitting(&row)
    {
        span.end = row.end;
        rows.push(cells);
    }
    Some(HeadlessTable { rows, end: span.end, may_be_prose: false })
}

/// Returns what is left of a value's row, if `tail` or a diff has cut off its beginning or its end.
fn cut_row(text: &str, value: &Range<usize>, floor: usize) -> Range<usize> {
    let from = text.ceil_char_boundary(value.start.saturating_sub(MAX_BYTES)).max(floor);
    let to = text.floor_char_boundary(value.end + MAX_BYTES);
    let start = text[from..value.start].rfind("tr>").map_or(from, |at| from + at + "tr>".len());
    let end = text[value.end..to].find("</tr>").map_or(to, |at| value.end + at);
    start..end
}

/// Returns the first row from an offset on, without its end tag.
fn row_at(text: &str, from: usize) -> Option<Range<usize>> {
    let near = &text[from..text.floor_char_boundary(from + MAX_BYTES)];
    let start = near.find("<tr")?;
    Some(from + start..from + start + near[start..].find("</tr>")?)
}

/// Returns the text before each cell's end tag.
fn cells(text: &str, row: &Range<usize>) -> Vec<Range<usize>> {
    let written = &text[row.clone()];
    let cell = |end: usize| row.start + written[..end].rfind('>').map_or(end, |at| at + 1)..row.start + end;
    written.match_indices("</t").map(|(end, _)| cell(end)).collect()
}
