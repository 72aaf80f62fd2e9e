//! Finds the columns of a table that is aligned by spaces, and puts a line's words into them.

use super::{
    slice::Slice,
    table::{Cell, Row},
    words::{self, Measure, Word},
};

pub(super) struct Columns<'t> {
    /// The whole text.
    text: &'t str,
    measure: Measure,
    /// The headings, each with the places that are certainly its column's.
    headings: Vec<Word>,
    /// Whether every column is aligned to the right.
    is_right_aligned: bool,
}

/// A line's cells.
pub(super) struct Placed<'t> {
    pub(super) row: Row<'t>,
    /// Whether each cell begins or ends where its column does.
    pub(super) is_aligned: bool,
    /// Whether wide gaps alone split the line into as many cells as there are columns.
    pub(super) is_complete: bool,
}

impl<'t> Columns<'t> {
    /// Returns the columns that a header, its rule if it has one, and the first rows show.
    pub(super) fn new(
        text: &'t str,
        header: Slice<'t>,
        rule: Option<Slice<'t>>,
        sample: &[Slice<'t>],
    ) -> Self {
        let count = |line: &Slice<'_>| Measure::Characters.width(line.text);
        let is_counted = sample.iter().all(|line| count(line) == count(&header));
        let measure = if is_counted { Measure::Characters } else { Measure::Screen };
        let header_words = measure.words(header);
        let rows: Vec<_> = sample.iter().map(|line| measure.words(*line)).collect();
        let mut headings = match rule {
            Some(rule) => above_dashes(&header_words, measure.words(rule), header.start),
            None => {
                words::join(&header_words, |word, next| word.touches(next) && !is_gutter(word, next, &rows))
            }
        };
        let ends_at = |row: &[Word], heading: &Word| {
            words::within(row, heading.left..heading.right)
                .last()
                .is_none_or(|word| word.right == heading.right)
        };
        let is_right_aligned = rule.is_none()
            && rows.iter().all(|row| headings.iter().all(|heading| ends_at(row, heading)))
            && sample.iter().all(|line| measure.width(line.text) <= measure.width(header.text));
        if let Some(first) = headings.first()
            && let Some(right) = index_end(text, *first, &rows)
        {
            headings.insert(0, Word { start: header.start, end: header.start, left: 0, right });
        }
        Self { text, measure, headings, is_right_aligned }
    }

    pub(super) fn header(&self, line: Slice<'t>) -> Row<'t> {
        let cells = self.headings.iter().map(|heading| Cell::plain(heading.slice(self.text))).collect();
        Row { span: line.trim().span(), cells }
    }

    pub(super) fn place(&self, line: Slice<'t>) -> Placed<'t> {
        let words = self.measure.words(line);
        let phrases = words::join(&words, Word::touches);
        let is_complete = phrases.len() == self.headings.len();
        let placed =
            if is_complete { phrases.into_iter().map(Some).collect() } else { self.by_position(&words) };
        let is_aligned = placed.iter().zip(&self.headings).all(|(cell, heading)| {
            let is_index = heading.start == heading.end;
            is_index || cell.is_none_or(|cell| cell.left == heading.left || cell.right == heading.right)
        });
        let cell = |word: Option<Word>| Cell::plain(word.map_or(line.take(0), |word| word.slice(self.text)));
        let row = Row { span: line.trim().span(), cells: placed.into_iter().map(cell).collect() };
        Placed { row, is_aligned, is_complete }
    }

    fn by_position(&self, words: &[Word]) -> Vec<Option<Word>> {
        let mut cells: Vec<Option<Word>> = Vec::new();
        for word in words {
            let before = cells.last().copied().flatten();
            let continues = before.is_some_and(|before| before.touches(*word));
            let column = self.column_of(*word, continues);
            if column >= cells.len() {
                cells.resize(column, None);
                cells.push(Some(*word));
            } else if let Some(Some(cell)) = cells.last_mut() {
                cell.extend_to(*word);
            }
        }
        cells
    }

    /// Returns the column of a word, which may continue the cell before it.
    fn column_of(&self, word: Word, continues: bool) -> usize {
        let next = self.headings.partition_point(|heading| heading.right <= word.left);
        let Some(heading) = self.headings.get(next) else { return next.saturating_sub(1) };
        if next == 0 || self.is_right_aligned || word.left >= heading.left || word.right == heading.right {
            return next;
        }
        let is_nearer = heading.left.saturating_sub(word.right) < word.left - self.headings[next - 1].right;
        if !continues && (is_nearer || word.right > heading.left) { next } else { next - 1 }
    }
}

/// Returns the heading above each run of dashes.
fn above_dashes(header: &[Word], mut runs: Vec<Word>, line_start: usize) -> Vec<Word> {
    for run in &mut runs {
        let above = words::within(header, run.left..run.right);
        run.start = above.first().map_or(line_start, |word| word.start);
        run.end = above.last().map_or(line_start, |word| word.end);
    }
    runs
}

/// Returns whether the one space between two words of a header separates columns.
fn is_gutter(word: Word, next: Word, rows: &[Vec<Word>]) -> bool {
    let is_clear = rows.iter().all(|row| words::within(row, word.right..next.left).is_empty());
    let has_cells =
        |heading: Word| rows.iter().any(|row| !words::within(row, heading.left..heading.right).is_empty());
    // In a single row, the space may be one inside a value.
    let is_chance = match rows {
        [row] => match words::within(row, word.right.saturating_sub(1)..next.left + 1) {
            [_, after] => after.right != next.right,
            _ => false,
        },
        _ => false,
    };
    is_clear && has_cells(word) && has_cells(next) && !is_chance
}

/// Returns where the column of row labels ends that pandas and R print without a heading.
fn index_end(text: &str, first_heading: Word, rows: &[Vec<Word>]) -> Option<usize> {
    let mut end = None;
    for (number, row) in rows.iter().enumerate() {
        let phrases = words::join(row, Word::touches);
        let first = *row.first()?;
        let is_counter = first.slice(text).text.parse() == Ok(number + 1);
        let label = if is_counter { first } else { *phrases.first()? };
        if label.right >= first_heading.left {
            return None;
        }
        end = end.max(Some(label.right));
    }
    end
}
