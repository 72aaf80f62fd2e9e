//! Mends the rows of programs that quote nothing, as `sqlite3` and `psql -A`: free text may hold line breaks and delimiters.
//!
//! An intact row serves as the model. It shows which columns have digits, letters and addresses.

use aesp_record_model::{Escapes, words::has_digit};

use crate::{
    dialect::Dialect,
    lines::Lines,
    slice::Slice,
    sort::Sort,
    table::{Cell, Row},
};

/// How many lines a cell without quotes has at most.
const MAX_CELL_LINES: usize = 64;
/// Fewer cells fit other columns by chance.
const MIN_SHIFTED_COLUMNS: usize = 3;
/// A short row is filled up to this width at most.
const MAX_SPREAD_COLUMNS: usize = 64;

pub(super) struct Model {
    dialect: Dialect,
    /// By column. All are empty if the table has no intact row.
    sorts: Vec<Sort>,
    /// The columns whose keys the vocabulary doesn't know, and which may hold free text.
    free: Vec<bool>,
}

impl Model {
    /// Takes the fullest intact row among the first lines.
    pub(super) fn new(dialect: Dialect, known: &[bool], lines: Lines<'_>) -> Self {
        let rows = lines.take(MAX_CELL_LINES).map(|line| split(dialect, line));
        let intact = rows.filter(|row| row.cells.len() == known.len()).take(3);
        let rank = |row: &Row<'_>| {
            let cells = row.texts().zip(known);
            cells.filter(|(text, is_known)| **is_known && Sort::of(text) != Sort::Empty).count()
                + row.texts().filter(|text| has_digit(text) || text.contains('@')).count()
        };
        let sorts = match intact.max_by_key(rank) {
            Some(row) => row.texts().map(Sort::of).collect(),
            None => vec![Sort::Empty; known.len()],
        };
        Self { dialect, sorts, free: known.iter().map(|is_known| !is_known).collect() }
    }

    fn differs(&self, column: usize, cell: &Cell<'_>) -> usize {
        let sort = Sort::of(cell.text());
        let expected = self.sorts[column];
        let is_text = |sort: Sort| matches!(sort, Sort::Words | Sort::Mixed);
        // One address has a house's number, and another only its name.
        let has_lines = is_text(sort) && cell.text().contains('\n');
        let is_free_text = (self.free[column] || has_lines) && is_text(expected);
        usize::from(!is_free_text && sort != expected && sort != Sort::Empty && expected != Sort::Empty)
    }

    /// Returns how many cells are of another sort than their columns.
    fn misfits(&self, cells: &[Cell<'_>]) -> usize {
        cells.iter().take(self.sorts.len()).enumerate().map(|(column, cell)| self.differs(column, cell)).sum()
    }

    /// Returns whether a row is complete and like the model, and has a number or an address, as no header has.
    pub(super) fn fits(&self, row: &Row<'_>) -> bool {
        row.cells.len() >= self.sorts.len() && self.begins_alike(row)
    }

    /// Returns the same for a row that a line break may have cut.
    pub(super) fn begins_alike(&self, row: &Row<'_>) -> bool {
        let is_telling = |(text, sort): (&str, &Sort)| {
            !matches!(sort, Sort::Empty | Sort::Words) && Sort::of(text) == *sort
        };
        row.cells.len() > 1 && self.misfits(&row.cells) == 0 && row.texts().zip(&self.sorts).any(is_telling)
    }

    /// Mends a row that may be damaged. Returns the further rows that its text has, or may as well be.
    pub(super) fn mend<'t>(&self, row: &mut Row<'t>, lines: &mut Lines<'t>) -> Vec<Row<'t>> {
        if let Some(second) = self.split_joined(row) {
            return vec![second];
        }
        self.join_excess(row, lines.text);
        if let Some(reading) = self.with_bars_in_code(row, lines.text) {
            return vec![reading];
        }
        if let Some(reading) = self.without_surplus(row) {
            return vec![reading];
        }
        if self.fits(row) {
            return Vec::new();
        }
        if let Some(others) = self.join_lines(row, lines) {
            return others;
        }
        self.restore_tabs(row).unwrap_or_else(|| Vec::from_iter(self.shifted(row)))
    }

    /// Moves the cells of a row that has lost the tabs of its empty cells. Returns its other readings, unless it fits as it is.
    fn restore_tabs<'t>(&self, row: &mut Row<'t>) -> Option<Vec<Row<'t>>> {
        let width = self.sorts.len();
        let is_short = row.cells.len() > 1 && row.cells.len() < width && width <= MAX_SPREAD_COLUMNS;
        if self.dialect.delimiter != b'\t' || !is_short || self.misfits(&row.cells) == 0 {
            return None;
        }
        let first = self.spread(row, row.cells.iter(), 0..width)?;
        let last = self.spread(row, row.cells.iter().rev(), (0..width).rev())?;
        let mut readings = vec![first];
        if !readings[0].texts().eq(last.texts()) {
            readings.push(last);
        }
        // A word may stand for a missing number, but a date or an address is in no column of words.
        let is_displaced = |(text, sort): (&str, &Sort)| {
            *sort == Sort::Words && matches!(Sort::of(text), Sort::Number | Sort::Address)
        };
        if row.texts().zip(&self.sorts).any(is_displaced) && self.begins_alike(&readings[0]) {
            *row = readings.remove(0);
        }
        Some(readings)
    }

    /// Puts each of a row's cells into the next of some columns that it fits.
    fn spread<'a, 't: 'a>(
        &self,
        row: &Row<'t>,
        cells: impl Iterator<Item = &'a Cell<'t>>,
        mut columns: impl Iterator<Item = usize>,
    ) -> Option<Row<'t>> {
        let mut spread = vec![Cell::plain(row.cells[0].content.take(0)); self.sorts.len()];
        for cell in cells {
            spread[columns.find(|column| self.differs(*column, cell) == 0)?] = *cell;
        }
        Some(Row { span: row.span.clone(), cells: spread })
    }

    /// Joins the excess cells of a row in a free column, if the others then fit better.
    fn join_excess<'t>(&self, row: &mut Row<'t>, text: &'t str) {
        let width = self.sorts.len();
        let Some(excess @ 1..) = row.cells.len().checked_sub(width) else { return };
        let mut least = self.misfits(&row.cells);
        let mut misfits = self.misfits(&row.cells[excess..]);
        let mut best = None;
        for column in 0..width {
            misfits -= self.differs(column, &row.cells[column + excess]);
            let is_text = self.free[column] && !matches!(self.sorts[column], Sort::Number | Sort::Address);
            let is_amount = || self.free[column] && is_grouped_number(&row.cells[column..=column + excess]);
            if misfits < least && (is_text || is_amount()) {
                least = misfits;
                best = Some(column);
            }
            misfits += self.differs(column, &row.cells[column]);
        }
        if let Some(column) = best {
            let span = row.cells[column].content.start..row.cells[column + excess].content.end();
            row.cells.splice(column..=column + excess, [Cell::plain(Slice::new(text, span))]);
        }
    }

    /// Returns a row with its excess bars in a known column of letters and digits, such as a password's, if it then fits.
    fn with_bars_in_code<'t>(&self, row: &Row<'t>, text: &'t str) -> Option<Row<'t>> {
        let width = self.sorts.len();
        let Some(excess @ 1..) = row.cells.len().checked_sub(width) else { return None };
        if self.dialect.delimiter != b'|' || width > MAX_SPREAD_COLUMNS {
            return None;
        }
        let mut columns =
            (0..width).filter(|column| !self.free[*column] && self.sorts[*column] == Sort::Mixed);
        columns.find_map(|column| {
            let last = column + excess;
            let content = Slice::new(text, row.cells[column].content.start..row.cells[last].content.end());
            let cells = [&row.cells[..column], &[Cell::plain(content)], &row.cells[last + 1..]].concat();
            let fits = !content.text.contains(' ') && self.misfits(&cells) == 0;
            fits.then(|| Row { span: row.span.clone(), cells })
        })
    }

    /// Returns a row of one cell too many without the first cell that it can spare, if that brings a word under a known key.
    fn without_surplus<'t>(&self, row: &Row<'t>) -> Option<Row<'t>> {
        let width = self.sorts.len();
        // Without an intact row, the surplus may be a column of row labels.
        let has_model = self.sorts.iter().any(|sort| *sort != Sort::Empty);
        if !has_model || row.cells.len() != width + 1 || width > MAX_SPREAD_COLUMNS {
            return None;
        }
        let is_lost = |column: usize| {
            let text = row.cells[column].text();
            let has_own_place = column < width && self.differs(column, &row.cells[column]) == 0;
            !has_own_place
                && !self.free[column - 1]
                && Sort::of(text) == Sort::Words
                && text.starts_with(char::is_uppercase)
        };
        let lost = (1..=width).find(|column| is_lost(*column))?;
        let mut readings = (0..lost).map(|spared| [&row.cells[..spared], &row.cells[spared + 1..]].concat());
        let cells = readings.find(|cells| self.misfits(cells) == 0)?;
        Some(Row { span: row.span.clone(), cells })
    }

    /// Cuts a line of two rows, whose line break is lost, after the first. Returns the second. Both get the cell in which they meet.
    fn split_joined<'t>(&self, row: &mut Row<'t>) -> Option<Row<'t>> {
        let width = self.sorts.len();
        if width < MIN_SHIFTED_COLUMNS || row.cells.len() != 2 * width - 1 {
            return None;
        }
        let cells = row.cells[width - 1..].to_vec();
        let second = Row { span: cells[0].content.end()..row.span.end, cells };
        let has_quotes = row.cells.iter().any(|cell| cell.escapes != Escapes::None);
        if !(has_quotes || self.fits_after_first(&second)) || self.misfits(&row.cells[..width - 1]) > 0 {
            return None;
        }
        row.cells.truncate(width);
        row.span.end = second.span.start;
        Some(second)
    }

    /// Returns a short row with its cells in the last columns, if they fit only there.
    fn shifted<'t>(&self, row: &Row<'t>) -> Option<Row<'t>> {
        let missing = self.sorts.len().checked_sub(row.cells.len())?;
        if missing == 0 || row.cells.len() < MIN_SHIFTED_COLUMNS.max(missing) || self.misfits(&row.cells) == 0
        {
            return None;
        }
        let shifted = row.aligned_to_end(self.sorts.len());
        self.fits(&shifted).then_some(shifted)
    }

    /// Returns whether a row fits, whatever its first cell is.
    fn fits_after_first(&self, row: &Row<'_>) -> bool {
        let mut rest = row.clone();
        rest.cells[0] = Cell::plain(row.cells[0].content.take(0));
        self.fits(&rest)
    }

    /// Completes a row that a line break has cut, and takes its further lines.
    ///
    /// Returns the first and the last line too, where they may as well be rows of their own.
    fn join_lines<'t>(&self, row: &mut Row<'t>, lines: &mut Lines<'t>) -> Option<Vec<Row<'t>>> {
        let width = self.sorts.len();
        if row.cells.len() > width || self.is_well_formed(row) {
            return None;
        }
        let mut ahead = lines.clone();
        let mut cells = row.cells.clone();
        for _ in 0..MAX_CELL_LINES {
            let line = ahead.next()?;
            if line.text.contains('"') && self.is_well_formed(&self.dialect.row(line, &mut ahead.clone())) {
                return None;
            }
            let tail = split(self.dialect, line);
            let is_complete = tail.cells.len() >= width && self.misfits(&tail.cells) == 0;
            let is_next_row = row.cells.len() == width && self.begins_alike(&tail);
            if is_complete || is_next_row || cells.len() > 2 * width {
                return None;
            }
            let cut = cells.last_mut()?;
            *cut = Cell::plain(Slice::new(lines.text, cut.content.start..tail.cells[0].content.end()));
            cells.extend(&tail.cells[1..]);
            if tail.cells.len() == 1 || cells.len() < width {
                continue;
            }
            let mut whole = Row { span: row.span.start..tail.span.end, cells: cells.clone() };
            self.join_excess(&mut whole, lines.text);
            let joined = self.misfits(&whole.cells);
            let apart = self.misfits(&row.cells) + self.misfits(&tail.cells);
            let is_in_free_text =
                whole.texts().zip(&self.free).all(|(text, is_free)| *is_free || !text.contains('\n'));
            let is_tail_no_row =
                self.misfits(&tail.cells) > 0 || (tail.cells.len() < width && self.are_all_rows_cut());
            // Two short rows may add up to a whole one by chance. Three lines do if two cells have a line break.
            let has_middle = cells.len() > row.cells.len() + tail.cells.len() - 1;
            // An address has lines too, but under a known key the tail must be no row of its own.
            let is_better = if is_in_free_text {
                joined == 0 || joined == 1 && apart > 1
            } else {
                joined == 0 && row.cells.len() < width && (is_tail_no_row || has_middle)
            };
            if whole.cells.len() == width && is_better {
                let head = std::mem::replace(row, whole);
                let mut others = Vec::new();
                others.extend((head.cells.len() == width).then_some(head));
                others.extend((!is_tail_no_row).then_some(tail));
                *lines = ahead;
                return Some(others);
            }
        }
        None
    }

    /// A complete row with quotes comes from a program that would have quoted a line break.
    fn is_well_formed(&self, row: &Row<'_>) -> bool {
        row.cells.len() == self.sorts.len() && row.cells.iter().any(|cell| cell.escapes != Escapes::None)
    }

    /// A database's client prints every column, so without an intact row, each has a line break.
    fn are_all_rows_cut(&self) -> bool {
        self.dialect.delimiter == b'|' && self.sorts.iter().all(|sort| *sort == Sort::Empty)
    }

    /// Moves to the next row that fits, if it is near. Returns the text before it.
    pub(super) fn resume<'t>(&self, lines: &mut Lines<'t>) -> Option<Slice<'t>> {
        let mut ahead = lines.clone();
        let start = ahead.peek()?.start;
        for _ in 0..MAX_CELL_LINES {
            let before = ahead.clone();
            let line = ahead.next()?;
            let mut row = split(self.dialect, line);
            self.join_excess(&mut row, lines.text);
            if self.fits(&row) {
                *lines = before;
                return Some(Slice::new(lines.text, start..line.start));
            }
        }
        None
    }
}

/// Returns whether cells are the groups of a number that commas divide: `1,200,000.10`.
fn is_grouped_number(cells: &[Cell<'_>]) -> bool {
    const MAX_GROUPS: usize = 5;
    let is_group = |cell: &Cell<'_>| {
        let digits = cell.text().split('.').next().unwrap_or_default();
        digits.len() == 3 && digits.bytes().all(|byte| byte.is_ascii_digit())
    };
    cells.len() <= MAX_GROUPS
        && cells[0].text().ends_with(|last: char| last.is_ascii_digit())
        && cells[1..].iter().all(is_group)
}

/// Returns the cells of one line.
fn split(dialect: Dialect, line: Slice<'_>) -> Row<'_> {
    let mut start = 0;
    let ends = memchr::memchr_iter(dialect.delimiter, line.text.as_bytes()).chain([line.text.len()]);
    let cells = ends.map(|end| Cell::plain(line.take(end).skip(std::mem::replace(&mut start, end + 1))));
    Row { span: line.span(), cells: cells.collect() }
}
