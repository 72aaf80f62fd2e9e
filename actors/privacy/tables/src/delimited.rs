//! CSV and its relatives: decides whether a line is a header, and in which dialect.

mod body;
mod retyped;
mod tab_stops;
mod unquoted;

use std::cmp::Reverse;

use aesp_record_model::{
    escaped_letters,
    words::{begins_with, has_digit},
};

use self::body::Body;
use super::{
    Candidate,
    dialect::Dialect,
    grid, shape,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

/// In the order in which they win a tie.
const DELIMITERS: [u8; 4] = *b"\t;|,";
const UNIT_SEPARATOR: u8 = 0x1f;
/// How many line breaks a header may hold.
const MAX_HEADER_BREAKS: usize = 16;

/// As many as a date has.
const MAX_HEADING_DIGITS: usize = 8;

/// With the empty rows between them.
const MAX_LINES_BELOW_TITLE: usize = 3;

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    if is_title_above_header(candidate) {
        return None;
    }
    let mut line = candidate.line.text.trim_ascii();
    if line.starts_with('"') && !line[1..].contains('"') {
        // The first heading has a line break.
        line = candidate.rest.peek()?.text;
    }
    // R's `write.table` puts spaces between quoted cells.
    if line.starts_with('"')
        && line.ends_with('"')
        && line.contains("\" \"")
        && let Some(table) = read_in(Guess::of(line, b' ').dialect, candidate)
    {
        return Some(table);
    }
    let bytes = line.as_bytes();
    if memchr::memchr3(b',', b';', b'\t', bytes).or_else(|| memchr::memchr(b'|', bytes)).is_none() {
        return read_rare(line, candidate);
    }
    if is_code(line) || is_card_property(line) {
        return None;
    }
    let mut guesses = DELIMITERS.map(|delimiter| Guess::of(line, delimiter));
    guesses.sort_by_key(|guess| Reverse(guess.weight));
    guesses.iter().filter(|guess| guess.weight > 0).find_map(|guess| read_in(guess.dialect, candidate))
}

/// Reads an export whose delimiter was chosen because no value has it. Programs use these signs too, so a known key must stand beside one.
fn read_rare<'t>(line: &str, candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let delimiter = line.as_bytes()[memchr::memchr3(b'~', b'^', UNIT_SEPARATOR, line.as_bytes())?];
    let mut headings = line.split(char::from(delimiter)).map(|heading| heading.trim_matches('"'));
    if !headings.any(|heading| shape::is_key(heading, candidate.vocabulary)) {
        return None;
    }
    let guess = Guess::of(line, delimiter);
    if guess.dialect.is_spaced { None } else { read_in(guess.dialect, candidate) }
}

/// Returns whether a line is a comment, an interpreter's input, or a part of a regular expression.
fn is_code(line: &str) -> bool {
    matches!(line.as_bytes(), [b'/', b'/' | b'*', ..] | [b'*' | b'-', b' ', ..] | [b'>', b'>', ..])
        || matches!(line.as_bytes(), [.., b'*', b'/'] | [.., b'|', b'\'' | b'"'])
}

/// Returns whether a line's semicolons are those of a vCard.
fn is_card_property(line: &str) -> bool {
    let Some((first, rest)) = line.split_once(';') else { return false };
    begins_with(rest, "TYPE=") || ["N:", "ADR:", "ORG:"].iter().any(|name| begins_with(first, name))
}

/// A dialect that a header may be written in.
struct Guess {
    dialect: Dialect,
    /// How much speaks for it. Delimiters between spaces count less, since sentences have them too.
    weight: usize,
}

impl Guess {
    fn of(line: &str, delimiter: u8) -> Self {
        let bytes = line.as_bytes();
        let mut all = 0;
        let mut tight = 0;
        let mut lopsided = 0;
        for at in memchr::memchr_iter(delimiter, bytes).filter(|at| !escaped_letters::has_sign(line, *at)) {
            let precedes_text = bytes.get(at + 1).is_some_and(|next| *next != b' ');
            all += 1;
            tight += usize::from(precedes_text);
            lopsided += usize::from(precedes_text == line[..at].ends_with(' '));
        }
        // Some comments put bars around a |name|.
        let is_markup = delimiter == b'|' && lopsided * 2 > all;
        let dialect = Dialect {
            delimiter,
            quote: if line.starts_with('\'') { b'\'' } else { b'"' },
            is_spaced: tight * 3 < all,
            width: None,
            max_breaks: MAX_HEADER_BREAKS,
        };
        Self { dialect, weight: if is_markup { 0 } else { all + tight } }
    }
}

fn read_in<'t>(dialect: Dialect, candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    if dialect.is_spaced && !may_be_spaced_header(dialect, candidate) {
        return None;
    }
    let mut lines = candidate.rest.clone();
    let header = dialect.row(candidate.line, &mut lines);
    if grid::has_pairs(&header)
        && header.count_keys(candidate.vocabulary) > 0
        && let Some(form) = grid::read(&header, dialect, lines.clone())
    {
        return Some(form);
    }
    // pandas numbers a sheet's headings as its first row.
    let is_numbered = header.first() == "0" && header.has_headings(candidate.vocabulary);
    if (!is_header(&header) && !is_numbered) || continues_entry(&header, candidate.line.text) {
        return None;
    }
    // The search for a closing quote ends at the next quote, so it needs no limit to stay linear.
    let dialect = Dialect { max_breaks: usize::MAX, ..dialect };
    let mut body = Body::new(Table::new(header), dialect, candidate.vocabulary);
    body.read(lines.clone(), SAMPLE_ROWS);
    if has_row_names(&body.table, candidate.line.text) {
        let mut header = body.table.header;
        header.cells.insert(0, Cell::plain(candidate.line.take(0)));
        body = Body::new(Table::new(header), dialect, candidate.vocabulary);
        body.read(lines.clone(), SAMPLE_ROWS);
    }
    if !is_confirmed(&body.table, dialect, candidate) {
        return None;
    }
    body.read(lines, usize::MAX);
    if !body.table.join_subheadings(candidate.vocabulary) && dialect.delimiter == b'\t' {
        tab_stops::align(&mut body.table);
    }
    Some(body.table)
}

/// Returns whether a line is indented and has a long number, as the second line of a contact's bullet does.
fn continues_entry(row: &Row<'_>, line: &str) -> bool {
    let has_long_number = |cell: &str| cell.bytes().filter(u8::is_ascii_digit).count() > MAX_HEADING_DIGITS;
    line.starts_with(' ') && row.texts().any(has_long_number)
}

/// Returns whether each row begins with a label that has no heading, as R and pandas may write them.
fn has_row_names(table: &Table<'_>, header: &str) -> bool {
    let rows = &table.rows;
    let is_longer = rows.iter().all(|row| row.cells.len() == table.width() + 1);
    // A delimiter may also end each row.
    if !is_longer || rows.iter().all(|row| row.texts().last() == Some("")) {
        return false;
    }
    let corner = table.header.first();
    if rows.iter().any(|row| row.first().is_empty()) {
        return !corner.is_empty() && rows.iter().all(|row| row.first().is_empty());
    }
    let is_numbered = rows.iter().all(|row| row.first().parse::<u32>().is_ok());
    let heads_numbers = corner.is_empty()
        || ["id", "no", "nr", "number", "#"].iter().any(|end| corner.to_ascii_lowercase().ends_with(end));
    let is_second_numbered = rows.iter().all(|row| row.texts().nth(1).is_some_and(has_digit));
    if is_numbered {
        !heads_numbers || is_second_numbered
    } else {
        header.starts_with('"') && !corner.is_empty()
    }
}

/// Returns whether a line is a title with empty cells, above a row of three headings or more. Read as the header, it would make
/// the rows below it a form's labels and values.
fn is_title_above_header(candidate: &Candidate<'_, '_>) -> bool {
    let line = candidate.line.text;
    let Some(delimiter) = line.chars().next_back().filter(|last| matches!(last, ',' | ';' | '\t')) else {
        return false;
    };
    let title = line.trim_end_matches(delimiter);
    if title.contains(delimiter) || shape::is_key(title, candidate.vocabulary) {
        return false;
    }
    let mut below = candidate.rest.clone().take(MAX_LINES_BELOW_TITLE).map(|line| line.text);
    let Some(header) = below.find(|line| !line.trim_matches(delimiter).is_empty()) else { return false };
    let is_heading =
        |cell: &str| shape::is_label(cell) && !cell.ends_with(':') && !cell.contains(char::is_numeric);
    header.split(delimiter).count() > 2 && header.split(delimiter).all(is_heading)
}

/// Rejects sentences and lists in source code, before anything is allocated.
fn may_be_spaced_header(dialect: Dialect, candidate: &Candidate<'_, '_>) -> bool {
    let delimiter = char::from(dialect.delimiter);
    let line = candidate.line.text.trim_ascii();
    let is_wrapped_list = line.ends_with(delimiter) && candidate.line.text.starts_with([' ', '\t']);
    let is_list = is_wrapped_list || line.starts_with([',', '|']) || candidate.continues_code();
    if is_list || shape::is_statement(line) {
        return false;
    }
    let headings = line.split(delimiter).map(str::trim_ascii).filter(|heading| !heading.is_empty());
    let is_plain = |heading: &str| heading.starts_with('"') || shape::is_plain_heading(heading);
    let count = headings.clone().count();
    // A letterhead's `1 High Street` ends like a key.
    let is_street = |heading: &str| {
        heading.starts_with(|first: char| first.is_ascii_digit())
            && heading.split(' ').count() > 2
            && candidate.vocabulary.knows(heading)
    };
    count > 1
        && !headings.clone().any(is_street)
        && headings.filter(|heading| !is_plain(heading)).nth(count / 4).is_none()
}

fn is_header(row: &Row<'_>) -> bool {
    let first = row.first();
    let is_number = has_digit(first) && !first.contains(char::is_alphabetic);
    let filled = row.filled().count();
    let is_wide = filled >= 2 || (first.is_empty() && row.cells.len() == 2);
    is_wide
        && !is_number
        && shape::has_balanced_brackets(first)
        && row.texts().filter(|text| shape::is_label(text)).count() * 2 >= filled
}

/// Returns whether the first rows show that the line is a header.
fn is_confirmed(table: &Table<'_>, dialect: Dialect, candidate: &Candidate<'_, '_>) -> bool {
    let Some(first) = table.rows.first() else { return false };
    let may_be_statement = shape::is_statement(table.header.first());
    let is_statement = (may_be_statement || dialect.is_spaced) && shape::is_statement(first.first());
    if is_statement || table.is_list_of_statements() {
        return false;
    }
    let has_full_row = table.rows.iter().any(|row| row.cells.len() == table.width());
    if dialect.is_spaced {
        let is_code = |text: &str| text.contains(" = ") || text.ends_with([';', '{', '(']);
        return (has_full_row || first.cells.len() > 2)
            && !first.texts().any(is_code)
            && table.holds_data(candidate.vocabulary);
    }
    let line = candidate.line.text;
    let is_indented_list = line.starts_with('\t') || (line.starts_with(' ') && line.ends_with([',', ';']));
    let may_be_code = may_be_statement || is_indented_list || candidate.continues_code();
    let is_certain = has_full_row && !may_be_code && table.header.filled().all(shape::is_label);
    is_certain || table.holds_data(candidate.vocabulary)
}
