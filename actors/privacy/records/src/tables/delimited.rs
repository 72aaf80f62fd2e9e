//! CSV and its relatives: finds the header, and the lines that are its rows.

use std::cmp::Reverse;

use super::{
    Candidate,
    dialect::Dialect,
    lines::Lines,
    shape,
    table::{Row, SAMPLE_ROWS, Table},
};
use crate::Vocabulary;

/// In the order in which they win a tie.
const DELIMITERS: [u8; 4] = *b"\t;|,";
/// How many line breaks a row may hold until the header is accepted.
const MAX_SAMPLE_BREAKS: usize = 16;
/// How many comments and other lines may stand between two rows.
const MAX_OTHER_LINES: usize = 8;

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let mut line = candidate.line.text.trim_ascii();
    if line.starts_with('"') && !line[1..].contains('"') {
        // The first heading has a line break.
        line = candidate.rest.peek()?.text;
    }
    let bytes = line.as_bytes();
    memchr::memchr3(b',', b';', b'\t', bytes).or_else(|| memchr::memchr(b'|', bytes))?;
    let mut dialects = DELIMITERS.map(|delimiter| Dialect {
        delimiter,
        quote: if line.starts_with('\'') { b'\'' } else { b'"' },
        is_spaced: false,
        width: None,
        max_breaks: MAX_SAMPLE_BREAKS,
    });
    let mut counts = [0; DELIMITERS.len()];
    for (dialect, count) in dialects.iter_mut().zip(&mut counts) {
        let all = memchr::memchr_iter(dialect.delimiter, bytes).count();
        if all > 0 {
            let tight = dialect.count_delimiters(line.trim_end_matches(char::from(dialect.delimiter)));
            dialect.is_spaced = tight == 0;
            *count = all + tight;
        }
    }
    let mut order = [0, 1, 2, 3];
    order.sort_by_key(|index| Reverse(counts[*index]));
    order.into_iter().filter(|index| counts[*index] > 0).find_map(|index| read_in(dialects[index], candidate))
}

fn read_in<'t>(mut dialect: Dialect, candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    if dialect.is_spaced && !may_be_spaced_header(dialect, candidate) {
        return None;
    }
    let mut lines = candidate.rest.clone();
    let header = dialect.row(candidate.line, &mut lines);
    if !is_header(&header) {
        return None;
    }
    dialect.width = Some(header.cells.len());
    let table = Table::new(header);
    let known = table.known_columns(candidate.vocabulary).into_iter().filter(|is_known| *is_known).count();
    let mut body = Body { table, dialect, known, vocabulary: candidate.vocabulary };
    body.read(lines.clone(), SAMPLE_ROWS);
    if !body.confirms_header(candidate) {
        return None;
    }
    body.dialect.max_breaks = usize::MAX;
    body.read(lines, usize::MAX);
    Some(body.table)
}

/// Rejects sentences and lists in source code, before anything is allocated.
fn may_be_spaced_header(dialect: Dialect, candidate: &Candidate<'_, '_>) -> bool {
    let delimiter = char::from(dialect.delimiter);
    let line = candidate.line.text.trim_ascii();
    let is_wrapped_list = line.ends_with(delimiter) && candidate.line.text.starts_with([' ', '\t']);
    if is_wrapped_list || candidate.continues_code() || line.starts_with(['/', '*', '-', ',', '|']) {
        return false;
    }
    let headings = line.split(delimiter).map(str::trim_ascii).filter(|heading| !heading.is_empty());
    let is_plain = |heading: &str| heading.starts_with('"') || shape::is_plain_heading(heading);
    let tolerated = headings.clone().count() / 4;
    headings.filter(|heading| !is_plain(heading)).nth(tolerated).is_none()
}

fn is_header(row: &Row<'_>) -> bool {
    let first = row.first();
    let is_statement = first.split_once(' ').is_some_and(|(word, _)| shape::is_keyword(word))
        && !row.texts().skip(1).any(|text| text.contains(' ') && shape::is_plain_heading(text));
    let is_number = shape::has_digit(first) && !first.contains(char::is_alphabetic);
    let filled = row.filled().count();
    let labels = row.texts().filter(|text| shape::is_label(text)).count();
    let is_wide = filled >= 2 || (first.is_empty() && row.cells.len() == 2);
    is_wide && labels * 2 >= filled && !is_statement && !is_number
}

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

struct Body<'t, 'v> {
    table: Table<'t>,
    dialect: Dialect,
    /// How many headings the vocabulary knows.
    known: usize,
    vocabulary: &'v dyn Vocabulary,
}

impl<'t> Body<'t, '_> {
    /// Reads the table's rows from its first on, until it has `limit`.
    fn read(&mut self, mut lines: Lines<'t>, limit: usize) {
        self.table.rows.clear();
        let mut fragments = Vec::new();
        let mut others = 0;
        let mut repeats = 0;
        let mut gap = Gap::None;
        while self.table.rows.len() + repeats < limit
            && others <= MAX_OTHER_LINES
            && let Some(line) = lines.next()
            && !shape::is_fence(line.text)
        {
            if line.text.trim_ascii().is_empty() || shape::is_rule(line.text) {
                gap = gap.max(Gap::Blank);
                continue;
            }
            let row = self.dialect.row(line.without_byte_order_mark(), &mut lines);
            if self.table.repeats_header(&row) {
                fragments.clear();
                repeats += 1;
                gap = Gap::None;
                continue;
            }
            let has_breaks = row.span.end > line.end() && row.cells.len() > 1;
            match if has_breaks { Kind::Row } else { self.kind(&row, gap, &lines) } {
                Kind::Row => {
                    self.table.rows.append(&mut fragments);
                    self.table.rows.push(row);
                    others = 0;
                    gap = Gap::None;
                }
                Kind::Fragment if row.span.end == lines.text.len() => self.table.rows.push(row),
                Kind::Fragment => {
                    fragments.push(row);
                    others += 1;
                    gap = Gap::Blank;
                }
                Kind::Other => {
                    others += 1;
                    gap = if line.text.starts_with('#') { Gap::Blank } else { Gap::Text };
                }
                Kind::NextHeader => break,
            }
        }
    }

    fn kind(&self, row: &Row<'_>, gap: Gap, rest: &Lines<'_>) -> Kind {
        let first = row.first();
        if row.cells.len() == 1 {
            let is_value = first.starts_with(char::is_alphanumeric) && shape::is_data(first);
            return if gap == Gap::None && is_value { Kind::Fragment } else { Kind::Other };
        }
        if self.is_next_header(row, gap, rest) {
            return Kind::NextHeader;
        }
        let is_full = row.cells.len() == self.table.width();
        let is_comment = first.starts_with("# ") || first.starts_with("//");
        if is_full && gap == Gap::None && !is_comment && !self.dialect.is_spaced {
            return Kind::Row;
        }
        let is_like_header =
            !self.dialect.is_spaced && self.dialect.count_delimiters(&rest.text[row.span.clone()]) > 0;
        let has_data = || row.texts().skip(1).any(shape::is_data);
        let is_row = if is_comment {
            is_full && is_like_header
        } else if gap == Gap::Text {
            is_full
                && shape::has_balanced_brackets(first)
                && (is_like_header || !row.texts().any(shape::is_prose))
        } else {
            is_like_header || has_data() || (gap == Gap::None && !row.texts().any(shape::is_prose))
        };
        if is_row { Kind::Row } else { Kind::Other }
    }

    /// Returns whether a row is the header of another table. In doubt it isn't, since the rows after it would lose their keys.
    fn is_next_header(&self, row: &Row<'_>, gap: Gap, rest: &Lines<'_>) -> bool {
        let is_heading =
            |text: &str| !text.starts_with(|c: char| c.is_ascii_digit()) && shape::is_label(text);
        let filled = row.filled().count();
        if filled < 2 || !row.filled().all(is_heading) {
            return false;
        }
        let known = row.count_keys(self.vocabulary);
        let is_first_known = shape::is_key(row.first(), self.vocabulary);
        let is_as_wide = row.cells.len() == self.table.width();
        if is_as_wide && is_first_known && self.table.keys.iter().any(|key| shape::is_value_heading(key)) {
            return false;
        }
        let next_width =
            |line: &str| memchr::memchr_iter(self.dialect.delimiter, line.as_bytes()).count() + 1;
        let sets_width =
            !is_as_wide && rest.peek().is_some_and(|next| next_width(next.text) == row.cells.len());
        let is_pair = is_first_known && known == 1 && row.texts().skip(1).any(shape::is_data);
        let follows_title = match self.known {
            0 => !is_pair && (gap > Gap::None || self.table.rows.len() < SAMPLE_ROWS),
            _ => self.table.rows.is_empty() && self.table.header.filled().count() < filled,
        };
        if (known == filled && !shape::has_digit(&rest.text[row.span.clone()]))
            || (known > self.known && (follows_title || sets_width))
            || (known > 0 && row.first() == self.table.header.first())
            || (known > 1 && sets_width)
        {
            return true;
        }
        let is_lower = |text: &str| text.starts_with(char::is_lowercase);
        let is_styled_alike = row.filled().all(|text| is_lower(text) == is_lower(self.table.header.first()));
        let differs = |last: &Row<'_>| {
            let columns = last.texts().zip(row.texts());
            let changed = columns.filter(|(old, new)| {
                shape::has_digit(old) != shape::has_digit(new) || is_lower(old) != is_lower(new)
            });
            changed.count() * 2 >= filled
        };
        let stands_out = is_styled_alike && self.table.rows.last().is_some_and(differs);
        gap > Gap::None
            && (known * 2 >= filled || (sets_width && (known > 0 || is_styled_alike)) || stands_out)
    }

    /// Returns whether the first rows show that the line is a header.
    fn confirms_header(&self, candidate: &Candidate<'_, '_>) -> bool {
        let table = &self.table;
        let Some(first) = table.rows.first() else { return false };
        let is_statement = first.first().split_once(' ').is_some_and(|(word, _)| shape::is_keyword(word));
        if is_statement || table.is_list_of_statements() {
            return false;
        }
        let has_full_row = table.rows.iter().any(|row| row.cells.len() == table.width());
        if self.dialect.is_spaced {
            let is_code = |text: &str| text.contains(" = ") || text.ends_with([';', '{', '(']);
            return (has_full_row || table.width() > 2 && first.cells.len() > 1)
                && !first.texts().any(is_code)
                && table.holds_data(self.vocabulary);
        }
        let line = candidate.line.text;
        let is_indented_list =
            line.starts_with('\t') || (line.starts_with(' ') && line.ends_with([',', ';']));
        let is_certain = has_full_row
            && !is_indented_list
            && !candidate.continues_code()
            && table.header.filled().all(shape::is_label);
        is_certain || table.holds_data(self.vocabulary)
    }
}
