//! Tells the rows of a delimited table from comments, prose and the next table.

use std::{cell::LazyCell, collections::HashSet};

use aesp_record_model::{
    Vocabulary,
    words::{has_digit, is_among},
};

use super::{retyped, unquoted::Model};
use crate::{
    dialect::Dialect,
    lines::Lines,
    margin, shape,
    slice::Slice,
    sort::Sort,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

/// How many comments and other lines may stand between two rows.
const MAX_OTHER_LINES: usize = 8;
/// What programs and people write directly below a table.
#[rustfmt::skip]
const CLOSING_WORDS: [&str; 16] = [
    "done", "ok", "end", "eof", "total", "success", "finished", "completed", "error", "warning", "exit", "query", "rows", "truncated", "thanks", "regards",
];

/// What a line below the header is.
enum Kind {
    Row,
    /// A row of one cell, if more rows follow or the text was cut off there.
    Fragment,
    /// A comment, a title or a sentence.
    Other,
    NextHeader,
}

/// What stands between a line and the row before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Gap {
    None,
    Blank,
    Text,
}

pub(super) struct Body<'t, 'v> {
    pub(super) table: Table<'t>,
    dialect: Dialect,
    /// How many headings aren't empty.
    named: usize,
    /// How many headings the vocabulary knows.
    known: usize,
    known_columns: Vec<bool>,
    headings: HashSet<&'t str>,
    /// Whether a heading such as `Field` or `Value` shows that the first column has keys.
    has_pairs: bool,
    vocabulary: &'v dyn Vocabulary,
}

impl<'t, 'v> Body<'t, 'v> {
    pub(super) fn new(table: Table<'t>, dialect: Dialect, vocabulary: &'v dyn Vocabulary) -> Self {
        let known_columns = table.known_columns(vocabulary);
        let known = known_columns.iter().filter(|is_known| **is_known).count();
        let corner = table.header.first();
        let is_transposed = known == 0 && (corner.is_empty() || shape::is_key_heading(corner));
        Self {
            dialect: Dialect { width: Some(table.width()), ..dialect },
            named: table.header.filled().count(),
            known,
            known_columns,
            headings: table.header.filled().collect(),
            has_pairs: is_transposed || table.keys.iter().any(|key| shape::is_value_heading(key)),
            table,
            vocabulary,
        }
    }

    /// Reads the table's rows from its first on, until it has `limit`.
    pub(super) fn read(&mut self, mut lines: Lines<'t>, limit: usize) {
        self.table.rows.clear();
        let mut fragments = Vec::new();
        let mut others = 0;
        let indent = indent_of(&lines.text[self.table.header.span.clone()]);
        // Only a damaged table needs a model.
        let dialect = self.dialect;
        let known = self.known_columns.clone();
        let first = lines.clone();
        let model = LazyCell::new(|| Model::new(dialect, &known, first));
        let may_mend = self.known > 0 && !dialect.is_spaced;
        let mut gap = Gap::None;
        while self.table.rows.len() < limit
            && let mut before = lines.clone()
            && let Some(mut line) = lines.next()
            && !is_outer_entry(line.text, indent)
        {
            if others > MAX_OTHER_LINES || shape::is_fence(line.text) {
                let Some(text) = may_mend.then(|| model.resume(&mut before)).flatten() else { break };
                // A cell without a heading is still read for the pairs in it.
                let mut cells = vec![Cell::plain(text.take(0)); self.table.width()];
                cells.push(Cell::plain(text));
                fragments.push(Row { span: text.span(), cells });
                lines = before;
                line = lines.next().unwrap_or(line);
                others = 0;
            }
            if line.text.trim_ascii().is_empty() || shape::is_rule(line.text) {
                if gap == Gap::None && self.table.is_short_form(self.vocabulary) {
                    break;
                }
                gap = gap.max(Gap::Blank);
                continue;
            }
            let mut row = self.row(line.without_byte_order_mark(), &mut lines, gap);
            if self.table.repeats_header(&row) {
                // The table begins with the last of several such lines.
                if self.table.rows.is_empty() {
                    break;
                }
                fragments.clear();
                others += 1;
                gap = Gap::None;
                continue;
            }
            if self.heads_other_columns(&row, &lines) || self.ends_form(&row) {
                break;
            }
            let is_odd = may_mend
                && (row.cells.len() != self.table.width()
                    || gap > Gap::None
                    || self.is_before_short_line(&lines));
            let other_readings = if is_odd { model.mend(&mut row, &mut lines) } else { Vec::new() };
            let has_breaks = row.span.end > line.end() && row.cells.len() > 1;
            let fits = is_odd && (model.fits(&row) || (gap == Gap::Text && model.begins_alike(&row)));
            let is_row = has_breaks || !other_readings.is_empty() || fits;
            let kind = match is_row {
                _ if !has_breaks && self.is_labelled(line.text) => Kind::Other,
                true => Kind::Row,
                false => self.kind(&row, gap, &lines),
            };
            match kind {
                Kind::Row => {
                    self.table.rows.append(&mut fragments);
                    self.table.rows.push(row);
                    self.table.rows.extend(other_readings);
                    others = 0;
                    gap = Gap::None;
                }
                Kind::Fragment if row.span.end == lines.text.len() => self.table.rows.push(row),
                Kind::Fragment => {
                    fragments.push(row);
                    others += 1;
                    if self.known_columns.first() != Some(&true) {
                        gap = Gap::Blank;
                    }
                }
                Kind::Other => {
                    others += 1;
                    gap = if line.text.starts_with('#') { Gap::Blank } else { Gap::Text };
                }
                Kind::NextHeader => break,
            }
        }
    }

    fn row(&self, line: Slice<'t>, lines: &mut Lines<'t>, gap: Gap) -> Row<'t> {
        let row = self.dialect.row(line, lines);
        if row.cells.len() > 1 || self.known == 0 || self.dialect.is_spaced {
            return row;
        }
        // After a gap, it may as well head another table.
        let is_like_above = |other: &Row<'_>| {
            other.texts().any(has_digit)
                && self.table.rows.last().is_some_and(|last| count_changes(last, other) == 0)
        };
        retyped::row(line, self.table.width())
            .filter(|other| {
                other.count_keys(self.vocabulary) == 0 && (gap == Gap::None || is_like_above(other))
            })
            .unwrap_or(row)
    }

    /// Returns whether a row is the header of an appended file, also if it is as wide as the table and has unknown headings.
    fn heads_other_columns(&self, row: &Row<'t>, rest: &Lines<'t>) -> bool {
        let is_heading =
            |text: &str| !text.starts_with(|c: char| c.is_ascii_digit()) && shape::is_label(text);
        if self.known == 0 || self.has_pairs || self.table.rows.is_empty() || !row.filled().all(is_heading) {
            return false;
        }
        let shared: HashSet<_> = row.filled().filter(|text| self.headings.contains(text)).collect();
        let is_key = |text: &str| shape::is_key(text, self.vocabulary);
        if shared.len() > 1 && shared.len() * 2 > row.filled().count() {
            return row.texts().any(is_key);
        }
        // A street may end like a key, but it has no underscore and no e-mail address below it.
        let mut columns = row.texts().zip(&self.known_columns);
        let has_field_name = columns.any(|(text, is_known)| *is_known && text.contains('_') && is_key(text));
        let below = rest.peek().map_or("", |line| line.text).split(char::from(self.dialect.delimiter));
        let heads_address = row.texts().zip(below).any(|(text, cell)| cell.contains('@') && is_key(text));
        (has_field_name || heads_address) && row.count_keys(self.vocabulary) > 1
    }

    /// Returns whether a line is a known label and its value, whose commas are those of a sentence: `Address: 12 Fore St, Truro`.
    fn is_labelled(&self, line: &str) -> bool {
        let Some((label, _)) = line.split_once(':') else { return false };
        let label = label.trim_matches([' ', '-', '*', '_']);
        self.dialect.delimiter == b','
            && !label.contains(',')
            && line.split(',').skip(1).all(|part| part.starts_with(' '))
            && shape::is_key(label, self.vocabulary)
    }

    fn is_before_short_line(&self, rest: &Lines<'_>) -> bool {
        let count = |line: &str| memchr::memchr_iter(self.dialect.delimiter, line.as_bytes()).count();
        rest.peek().is_some_and(|next| count(next.text) + 1 < self.table.width())
    }

    /// Returns whether a row is empty or wide, and the lines above it are a form. A sheet's table may follow one.
    fn ends_form(&self, row: &Row<'_>) -> bool {
        !matches!(row.filled().count(), 1 | 2) && self.table.is_short_form(self.vocabulary)
    }

    /// Returns whether a row has a known label and its value after empty columns, below a first line of that kind.
    fn continues_form(&self, row: &Row<'_>) -> bool {
        let margin = margin::width(&self.table.header, std::slice::from_ref(row));
        if margin == 0 || self.named != 2 {
            return false;
        }
        let mut texts = row.texts().skip(margin).map(|text| shape::is_key(text, self.vocabulary));
        let is_pair = row.filled().count() == 2 && texts.next() == Some(true) && texts.next() == Some(false);
        let has_label = self.known_columns.get(margin) == Some(&true);
        is_pair && (has_label || row.filled().skip(1).any(shape::is_data))
    }

    fn kind(&self, row: &Row<'_>, gap: Gap, rest: &Lines<'_>) -> Kind {
        let first = row.first();
        if row.cells.len() == 1 {
            // The header of a table that is aligned by spaces.
            if first
                .split("  ")
                .filter(|text| shape::is_key(text.trim_ascii(), self.vocabulary))
                .nth(1)
                .is_some()
            {
                return Kind::NextHeader;
            }
            let is_value = first.starts_with(char::is_alphanumeric) && shape::is_data(first);
            return match gap {
                Gap::None if is_value && self.is_like_cell_above(first) => Kind::Row,
                Gap::None if is_value => Kind::Fragment,
                _ => Kind::Other,
            };
        }
        if self.is_next_header(row, gap, rest) {
            return Kind::NextHeader;
        }
        let is_full = row.cells.len() == self.table.width();
        let is_tight =
            !self.dialect.is_spaced && self.dialect.count_delimiters(&rest.text[row.span.clone()]) > 0;
        let has_prose = || row.texts().any(shape::is_prose);
        let is_row = if first.starts_with("# ") || first.starts_with("//") {
            is_tight && (is_full || self.is_short_row(row, rest))
        } else if gap == Gap::Text {
            let is_long = !self.dialect.is_spaced
                && self.dialect.count_delimiters(&rest.text[row.span.clone()]) >= self.table.width();
            // Sentences have no bars or tabs, so this is the first line of a row.
            let is_cut = is_tight && row.cells.len() > 2 && matches!(self.dialect.delimiter, b'|' | b'\t');
            (is_full || is_long || is_cut)
                && shape::has_balanced_brackets(first)
                && (is_tight || !has_prose())
        } else {
            is_tight
                || row.texts().skip(1).any(shape::is_data)
                || (is_full && (shape::is_data(first) || (row.cells.len() > 2 && !shape::is_prose(first))))
                || (gap == Gap::None && !has_prose())
        };
        if is_row { Kind::Row } else { Kind::Other }
    }

    /// Returns whether a line that begins like a comment has only the delimiters and values of a row.
    fn is_short_row(&self, row: &Row<'_>, rest: &Lines<'_>) -> bool {
        let delimiters = self.dialect.count_delimiters(&rest.text[row.span.clone()]);
        let is_value = |text: &str| shape::is_value(text, self.vocabulary);
        delimiters + 1 >= row.cells.len()
            && row.texts().skip(1).any(is_value)
            && !row.texts().any(shape::is_prose)
    }

    /// Returns whether a line of one cell continues a first column that has a known key.
    fn is_like_cell_above(&self, text: &str) -> bool {
        let is_alike = |above: &Row<'_>| [Sort::Empty, Sort::of(text)].contains(&Sort::of(above.first()));
        let first_word = text.split([' ', '.', '!']).next().unwrap_or_default();
        self.known_columns.first() == Some(&true)
            && self.table.rows.last().is_some_and(is_alike)
            && !text.contains([':', ',', '\t', '|'])
            && !is_among(&CLOSING_WORDS, first_word)
            && !shape::is_key(text, self.vocabulary)
    }

    /// Returns whether a row of labels is the real header, below a title or a summary that only looks like a table of pairs.
    fn ends_preamble(&self, row: &Row<'_>, gap: Gap, rest: &Lines<'_>) -> bool {
        let above = &self.table.rows;
        let Some(next) = rest.peek() else { return false };
        if self.known > 0 || above.len() > 2 * SAMPLE_ROWS {
            return false;
        }
        let below = next.text.split(char::from(self.dialect.delimiter)).next().unwrap_or_default();
        let mut first_column = above.iter().map(Row::first).chain([below.trim_matches('"')]);
        let is_set_off = gap > Gap::None || !self.table.header.first().is_empty();
        let is_wider = is_set_off && row.filled().count() > self.named;
        (is_wider || row.count_keys(self.vocabulary) > 1)
            && !first_column.any(|text| shape::is_key(text, self.vocabulary))
    }

    /// Returns whether a row has the headings that the header lacks, as the questions below a survey's `Q1` and `Q2`.
    fn explains_codes(&self, row: &Row<'_>) -> bool {
        let has_codes = self.known == 0 || self.table.header.texts().any(has_digit);
        has_codes && row.has_headings(self.vocabulary) && row.count_keys(self.vocabulary) > self.known
    }

    /// Returns whether the header may be the merged headings above a row, and is no title with a date or a label.
    fn groups_columns(&self, row: &Row<'_>) -> bool {
        let is_word = |text: &str| !has_digit(text) && !text.contains(':');
        row.cells.len() == self.table.width() && self.table.header.texts().all(is_word)
    }

    /// Returns whether a row is the header of another table. In doubt it isn't, since the rows after it would lose their keys.
    fn is_next_header(&self, row: &Row<'_>, gap: Gap, rest: &Lines<'_>) -> bool {
        let is_heading =
            |text: &str| !text.starts_with(|c: char| c.is_ascii_digit()) && shape::is_label(text);
        let has_fields = self.table.names_fields() || self.table.describes_first_column();
        if gap == Gap::None && row.cells.len() <= self.table.width() && has_fields {
            return false;
        }
        if self.table.rows.is_empty()
            && self.named > 1
            && gap == Gap::None
            && self.table.has_subheadings(row, self.vocabulary)
            && self.groups_columns(row)
        {
            return false;
        }
        if self.table.rows.is_empty() && self.explains_codes(row) {
            return true;
        }
        let named = row.filled().count();
        if named < 2 || !row.filled().all(is_heading) || (gap == Gap::None && self.continues_form(row)) {
            return false;
        }
        let known = row.count_keys(self.vocabulary);
        let is_as_wide = row.cells.len() == self.table.width();
        let begins_with_key = known > 0 && shape::is_key(row.first(), self.vocabulary);
        if is_as_wide && begins_with_key && self.has_pairs {
            return self.ends_preamble(row, gap, rest);
        }
        let width_of = |line: &str| memchr::memchr_iter(self.dialect.delimiter, line.as_bytes()).count() + 1;
        let sets_width =
            !is_as_wide && rest.peek().is_some_and(|next| width_of(next.text) == row.cells.len());
        // A line of a cell without quotes.
        if known == 0 && self.known > 0 && !is_as_wide && !sets_width {
            return false;
        }
        let is_pair = begins_with_key && known == 1 && row.texts().skip(1).any(shape::is_data);
        let follows_title = match self.known {
            0 => !is_pair && (gap > Gap::None || self.table.rows.len() < SAMPLE_ROWS),
            _ => self.table.rows.is_empty() && self.named < named,
        };
        let has_only_keys = known == named && !row.texts().any(has_digit);
        let is_new_version = known > 0 && row.first() == self.table.header.first();
        let is_better = known > self.known && (follows_title || sets_width);
        if has_only_keys || is_new_version || is_better || (known > 1 && sets_width) {
            return true;
        }
        if gap == Gap::None || (is_pair && is_as_wide && self.known == 0) {
            return false;
        }
        let is_styled_alike = row.filled().all(|text| is_lower(text) == is_lower(self.table.header.first()));
        let stands_out = self.table.rows.last().is_some_and(|last| count_changes(last, row) * 2 >= named);
        let has_keys = known * 2 >= named;
        if is_styled_alike {
            has_keys || sets_width || stands_out
        } else {
            (has_keys && !is_as_wide) || (known > 0 && sets_width)
        }
    }
}

fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start_matches([' ', '\t']).len()
}

/// Returns whether a line is a key of the YAML or INI file in whose value a table's header stands at this indent.
fn is_outer_entry(line: &str, indent: usize) -> bool {
    if indent == 0 || indent_of(line) >= indent {
        return false;
    }
    let entry = line.trim_ascii_start().trim_start_matches("- ");
    let rest = entry.trim_start_matches(|c: char| c.is_alphanumeric() || "_-.".contains(c));
    rest.len() < entry.len() && (rest == ":" || rest.starts_with(": ") || rest.starts_with(" = "))
}

fn is_lower(text: &str) -> bool {
    text.starts_with(char::is_lowercase)
}

/// Returns in how many columns a row's cell is of another sort than the one above.
fn count_changes(above: &Row<'_>, row: &Row<'_>) -> usize {
    let is_numeric =
        |text: &str| text.bytes().take(shape::MAX_HEADING_BYTES).any(|byte| byte.is_ascii_digit());
    let columns = above.texts().zip(row.texts()).filter(|(old, new)| !old.is_empty() && !new.is_empty());
    columns.filter(|(old, new)| is_numeric(old) != is_numeric(new) || is_lower(old) != is_lower(new)).count()
}
