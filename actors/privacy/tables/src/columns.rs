//! Finds the columns of a table that is aligned by spaces, and puts a line's words into them.

use super::{
    shape,
    slice::Slice,
    table::{Cell, Row},
    words::{self, Measure, Word},
};

/// How many spaces a value may end with in a column that is aligned to the right.
const MAX_TRAILING_SPACES: usize = 2;
/// How many spaces in a row a value may have there.
const MAX_INNER_SPACES: usize = 3;
/// How many words of a cell lie beyond its column at most.
const MAX_OVERFLOWING_WORDS: usize = 4;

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
    /// Whether each cell begins or ends where its column does, or lies inside it.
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
        let measure = best_measure(rule.unwrap_or(header), sample);
        let rows: Vec<_> = sample.iter().map(|line| measure.words(*line)).collect();
        let mut header_words = measure.words(header);
        if rule.is_none()
            && let Some(indented) = with_lost_indent(text, &header_words, &rows)
        {
            header_words = indented;
        }
        let phrases = words::join(&header_words, Word::touches);
        let is_right_aligned = rule.is_none()
            && (phrases.iter().all(|phrase| cells_end_with(*phrase, &rows))
                || gaps_follow_headings(&header_words, &rows))
            && rows
                .iter()
                .all(|row| row.last().map(|word| word.right) <= phrases.last().map(|word| word.right));
        let gutters = Gutters { text, rows: &rows, is_right_aligned, is_narrow: phrases.len() == 1 };
        let mut headings = match rule {
            Some(rule) => above_dashes(&header_words, measure.words(rule), header.start),
            None => {
                words::join(&header_words, |word, next| word.touches(next) && !gutters.separate(word, next))
            }
        };
        if let Some(first) = headings.first()
            && let Some(right) = index_end(text, *first, &rows)
        {
            headings.insert(0, Word { start: header.start, end: header.start, left: 0, right });
        }
        Self { text, measure, headings, is_right_aligned }
    }

    /// Splits the column of row labels, if pandas has printed several names above it.
    pub(super) fn split_index(&mut self, names: Slice<'t>, sample: &[Slice<'t>]) {
        let [index, first, ..] = self.headings[..] else { return };
        let rows: Vec<_> = sample.iter().map(|line| self.measure.words(*line)).collect();
        let is_one_name = |word: Word, next: Word| {
            let begins_cell = rows.first().is_some_and(|row| row.iter().any(|cell| cell.left == next.left));
            let is_clear =
                rows.iter().all(|row| words::within(row, next.left.saturating_sub(1)..next.left).is_empty());
            !begins_cell
                || !is_clear
                || shape::is_compound_heading(word.slice(self.text).text, next.slice(self.text).text)
        };
        let mut levels = words::join(&self.measure.words(names), is_one_name);
        if index.start < index.end || levels.len() < 2 {
            return;
        }
        let phrases = rows.iter().flat_map(|row| words::join(row, Word::touches));
        let last = levels[levels.len() - 1];
        let labels = phrases.filter(|phrase| phrase.left <= last.left && phrase.right < first.left);
        let mut right = labels.map(|label| label.right).fold(last.right, usize::max);
        for level in levels.iter_mut().rev() {
            level.right = right;
            right = level.left.saturating_sub(1);
        }
        self.headings.splice(..1, levels);
    }

    pub(super) fn header(&self, line: Slice<'t>) -> Row<'t> {
        let cells = self.headings.iter().map(|heading| Cell::plain(heading.slice(self.text))).collect();
        Row { span: line.trim().span(), cells }
    }

    /// Returns a line's cells. The first rows may not have shown how wide characters count, so each measure is tried.
    pub(super) fn place(&self, line: Slice<'t>) -> Placed<'t> {
        let placed = self.place_by(self.measure, line);
        if placed.is_aligned || line.text.is_ascii() {
            return placed;
        }
        let mut others = Measure::ALL.into_iter().map(|measure| self.place_by(measure, line));
        others.find(|other| other.is_aligned).unwrap_or(placed)
    }

    fn place_by(&self, measure: Measure, line: Slice<'t>) -> Placed<'t> {
        let words = measure.words(line);
        let phrases = words::join(&words, Word::touches);
        let phrase_count = phrases.len();
        let is_complete = phrase_count == self.headings.len();
        let mut placed: Vec<_> = phrases.into_iter().map(Some).collect();
        // A gap inside one cell may make up for an empty one.
        if !is_complete || !self.is_aligned(&placed) {
            let by_position = self.by_position(&words);
            if !is_complete || self.is_aligned(&by_position) && self.has_clear_gutters(&by_position) {
                placed = by_position;
            }
        }
        let pushed = if is_complete || self.is_aligned(&placed) || phrase_count < 2 {
            None
        } else {
            self.after_overflow(&words)
        };
        let is_aligned = pushed.is_some() || self.is_aligned(&placed);
        let placed = pushed.unwrap_or(placed);
        let cell = |word: Option<Word>| Cell::plain(word.map_or(line.take(0), |word| word.slice(self.text)));
        let row = Row { span: line.trim().span(), cells: placed.into_iter().map(cell).collect() };
        Placed { row, is_aligned, is_complete }
    }

    /// Returns the cells of a row in which one that is too long has pushed the others to the right, as with `printf`.
    fn after_overflow(&self, words: &[Word]) -> Option<Vec<Option<Word>>> {
        let overflows = |word: &Word| {
            let next = self.headings.partition_point(|heading| heading.left <= word.left);
            self.headings.get(next).filter(|heading| word.right >= heading.left).map(|_| next)
        };
        let (long, column) = words.iter().enumerate().find_map(|(at, word)| Some((at, overflows(word)?)))?;
        // The long cell may have further words. Before the last column, no later one shows where it ends.
        let may_begin_cell = |first: &usize| {
            column + 1 < self.headings.len()
                || first + 1 == words.len()
                || !words[*first].slice(self.text).text.starts_with(char::is_uppercase)
        };
        (long + 1..words.len()).take(MAX_OVERFLOWING_WORDS).filter(may_begin_cell).find_map(|first| {
            let shift = words[first].left.checked_sub(self.headings[column].left)?;
            let moved = |word: &Word| Word { left: word.left - shift, right: word.right - shift, ..*word };
            let mut cells = self.by_position(&words[..=long]);
            let later = self.by_position(&Vec::from_iter(words[first..].iter().map(moved)));
            cells.last_mut()?.as_mut()?.extend_to(words[first - 1]);
            cells.extend(later.into_iter().skip(column));
            let begins_column =
                |(cell, heading): (&Option<Word>, &Word)| cell.is_some_and(|cell| cell.left == heading.left);
            (cells.len() == self.headings.len() && cells.iter().zip(&self.headings).all(begins_column))
                .then_some(cells)
        })
    }

    fn is_aligned(&self, cells: &[Option<Word>]) -> bool {
        cells.iter().zip(&self.headings).all(|(cell, heading)| {
            let is_index = heading.start == heading.end;
            let is_inside = |cell: Word| heading.left <= cell.left && cell.right <= heading.right;
            is_index
                || cell.is_none_or(|cell| {
                    cell.left == heading.left || cell.right == heading.right || is_inside(cell)
                })
        })
    }

    /// Returns whether no cell reaches into the next column, as one does that has pushed the others aside.
    fn has_clear_gutters(&self, cells: &[Option<Word>]) -> bool {
        cells
            .iter()
            .zip(self.headings.iter().skip(1))
            .all(|(cell, next)| cell.is_none_or(|cell| cell.right < next.left))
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

fn ends_near(cell: Word, heading: Word) -> bool {
    (cell.right..=cell.right + MAX_TRAILING_SPACES).contains(&heading.right)
}

/// Returns whether the cells below a heading end where it does, but for a few whose values end with spaces.
fn cells_end_with(heading: Word, rows: &[Vec<Word>]) -> bool {
    let mut cells = rows.iter().filter_map(|row| words::within(row, heading.left..heading.right).last());
    let is_left_aligned = rows.iter().all(|row| {
        words::within(row, heading.left..heading.right).first().is_none_or(|word| word.left == heading.left)
    });
    let allowed = if is_left_aligned { 0 } else { rows.len() / 2 };
    cells.clone().filter(|cell| cell.right != heading.right).count() <= allowed
        && cells.all(|cell| ends_near(*cell, heading))
}

/// Returns whether each wide gap between the rows' cells begins where a word of the header ends. Empty cells don't disturb that.
fn gaps_follow_headings(header: &[Word], rows: &[Vec<Word>]) -> bool {
    let Some(first) = header.first() else { return false };
    let is_index = |phrase: &Word| phrase.left == 0 && phrase.right < first.left;
    let ends_alike = |cell: &Word| header.binary_search_by_key(&cell.right, |word| word.right).is_ok();
    let is_in_cell = |phrase: Word, next: Word| {
        !is_index(&phrase) && !ends_alike(&phrase) && next.left - phrase.right <= MAX_INNER_SPACES
    };
    let joined = rows.iter().flat_map(|row| words::join(&words::join(row, Word::touches), is_in_cell));
    let cells: Vec<_> = joined.filter(|cell| !is_index(cell)).collect();
    let begins_alike = |cell: &Word| header.binary_search_by_key(&cell.left, |word| word.left).is_ok();
    cells.iter().all(ends_alike) && !cells.iter().all(begins_alike)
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

/// Returns the measure by which more words of the rows begin or end where the header's do.
fn best_measure(header: Slice<'_>, sample: &[Slice<'_>]) -> Measure {
    if header.text.is_ascii() && sample.iter().all(|line| line.text.is_ascii()) {
        return Measure::Screen;
    }
    let count_fitting = |measure: Measure| {
        let headings = measure.words(header);
        let fits = |word: &Word| {
            let above = words::within(&headings, word.left..word.right);
            above.iter().any(|heading| heading.left == word.left || heading.right == word.right)
        };
        sample.iter().flat_map(|line| measure.words(*line)).filter(fits).count()
    };
    // The first wins a tie.
    Measure::ALL.into_iter().rev().max_by_key(|measure| count_fitting(*measure)).unwrap_or(Measure::Screen)
}

/// Decides by the first rows whether a single space in a header stands between two columns, or inside a heading.
struct Gutters<'a> {
    text: &'a str,
    rows: &'a [Vec<Word>],
    is_right_aligned: bool,
    /// Whether the header has no wider gap.
    is_narrow: bool,
}

impl Gutters<'_> {
    fn separate(&self, word: Word, next: Word) -> bool {
        let below = |heading: Word| {
            self.rows.iter().filter_map(move |row| words::within(row, heading.left..heading.right).last())
        };
        let is_clear = self.rows.iter().all(|row| words::within(row, word.right..next.left).is_empty());
        if !is_clear || below(word).next().is_none() {
            return false;
        }
        // Where every row has just one space too, it may be one inside the values.
        let is_wide = self
            .rows
            .iter()
            .any(|row| words::within(row, word.right.saturating_sub(1)..next.left + 1).len() < 2);
        let is_compound = shape::is_compound_heading(word.slice(self.text).text, next.slice(self.text).text);
        if self.is_right_aligned {
            return cells_end_with(word, self.rows) && !is_compound;
        }
        // The groups of `JK 48 29 17 C` are no column of numbers.
        let has_numbers = below(word).all(|cell| cell.slice(self.text).text.parse::<f64>().is_ok())
            && self.rows.iter().all(|row| words::within(row, word.left..word.right).len() < 2);
        let is_likely = is_wide || has_numbers || (self.is_narrow && self.rows.len() > 1);
        below(next).next().is_some() && is_likely && !is_compound
    }
}

/// Returns where the column of row labels ends that pandas and R print without a heading.
fn index_end(text: &str, first_heading: Word, rows: &[Vec<Word>]) -> Option<usize> {
    let mut end = None;
    for (number, row) in rows.iter().enumerate() {
        let phrases = words::join(row, Word::touches);
        let first = *row.first()?;
        let is_counter = first.slice(text).text.trim_end_matches(':').parse() == Ok(number + 1);
        let label = if is_counter { first } else { *phrases.first()? };
        if label.right >= first_heading.left {
            return None;
        }
        end = end.max(Some(label.right));
    }
    end
}

/// Returns the words of a frame's header at their places, if trimming the text has taken the spaces above its index.
fn with_lost_indent(text: &str, header: &[Word], rows: &[Vec<Word>]) -> Option<Vec<Word>> {
    let first = rows.first()?;
    let indent = first.last()?.right.checked_sub(header.last()?.right)?;
    let shifted = |word: &Word| Word { left: word.left + indent, right: word.right + indent, ..*word };
    let is_frames_row = |row: &Vec<Word>| {
        row.len() > 1
            && row[0].right < indent
            && row[0].slice(text).text.parse::<u64>().is_ok()
            && row.last().map(|word| word.right) == first.last().map(|word| word.right)
    };
    if header.len() < 2 || header[0].left > 0 || !rows.iter().all(is_frames_row) {
        return None;
    }
    let words = Vec::from_iter(header.iter().map(shifted));
    let ends_cells = |word: &&Word| rows.iter().all(|row| row.iter().any(|cell| cell.right == word.right));
    // Columns that are aligned to the left begin below their headings.
    let begins_cells = |word: &&Word| rows.iter().all(|row| row.iter().any(|cell| cell.left == word.left));
    let ending = words.iter().filter(ends_cells).count();
    let beginning = header[1..].iter().filter(begins_cells).count();
    let is_right_aligned = ending > 1 && beginning < ending.min(header.len() - 1);
    is_right_aligned.then_some(words)
}
