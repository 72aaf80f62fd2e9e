//! Tables of one column, which have no delimiter to show what they are.

use super::{
    Candidate,
    dialect::Dialect,
    lines::Lines,
    shape,
    slice::Slice,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

const MAX_HEADER_BYTES: usize = 64;
const MAX_HEADER_WORDS: usize = 4;
/// A NUL stands for the delimiter that there isn't.
const DIALECT: Dialect =
    Dialect { delimiter: 0, quote: b'"', is_spaced: false, width: Some(1), max_breaks: 4 };

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let line = candidate.line.trim();
    let previous = candidate.previous;
    let heading = without_bold(line.between("\"", "\"").unwrap_or(line));
    if heading.text.len() > MAX_HEADER_BYTES || !is_heading(heading.text) {
        return None;
    }
    let mut lines = candidate.rest.clone();
    let is_ruled = shape::is_rule(lines.peek()?.text);
    let begins_block = previous.is_empty()
        || shape::is_fence(previous)
        || previous.starts_with(['#', '+', '='])
        || (previous.ends_with([':', '.']) && previous.contains(' '));
    if !(is_ruled || begins_block) || !candidate.vocabulary.knows(heading.text) {
        return None;
    }
    if is_ruled {
        lines.next();
    }

    let mut table = Table::new(Row { span: line.span(), cells: vec![Cell::plain(heading)] });
    let is_confirmed = |table: &Table<'_>| table.holds_data(candidate.vocabulary);
    while let Some(whole) = next_line(&mut lines, &table, candidate)
        && let line = without_bold(whole.trim())
        && (!ends_table(line.text) || is_remark(line.text, &lines, candidate))
        && !begins_wider_table(&Candidate { line: whole, rest: lines.clone(), above: None, ..*candidate })
    {
        table.rows.push(DIALECT.row(without_figure(line), &mut lines));
        if table.rows.len() == SAMPLE_ROWS && !is_confirmed(&table) {
            return None;
        }
    }
    if let Some(form) = as_form(&table, candidate) {
        return Some(form);
    }
    // A bold line above a list is rather its title.
    if line.text.starts_with("**") {
        return None;
    }
    // One word below a title is not a table, unless there is nothing else.
    let is_alone = candidate.begins_file() && lines.all(|line| line.text.is_empty());
    let is_long_enough = table.rows.len() > 1 || is_alone || is_ruled || heading.text.contains('_');
    (table.rows.len() >= SAMPLE_ROWS || (is_long_enough && is_confirmed(&table))).then_some(table)
}

fn without_bold(line: Slice<'_>) -> Slice<'_> {
    line.between("**", "**").unwrap_or(line)
}

/// Returns whether a text begins with a heading of several words, as an exported column does.
fn is_export(candidate: &Candidate<'_, '_>) -> bool {
    candidate.begins_file() && candidate.line.text.trim_ascii().contains([' ', '_'])
}

/// Returns whether a few words in an exported column stand for a value, since another value follows: `to be confirmed`.
fn is_remark(line: &str, rest: &Lines<'_>, candidate: &Candidate<'_, '_>) -> bool {
    is_export(candidate)
        && line.split(' ').count() <= MAX_HEADER_WORDS
        && shape::is_prose(line)
        && rest.peek().is_some_and(|next| shape::is_value(next.text.trim_ascii(), candidate.vocabulary))
}

/// pandas prints a grouped column with a heading above its index alone.
fn without_figure(line: Slice<'_>) -> Slice<'_> {
    match line.text.rsplit_once("    ") {
        Some((label, figure)) if figure.parse::<f64>().is_ok() && label.trim().parse::<u64>().is_err() => {
            line.take(label.len()).trim()
        }
        _ => line,
    }
}

/// Returns the next line, past the blank ones that stand for nulls. Below a title, a blank line rather ends a paragraph.
fn next_line<'t>(
    lines: &mut Lines<'t>,
    table: &Table<'t>,
    candidate: &Candidate<'t, '_>,
) -> Option<Slice<'t>> {
    let is_filled = |line: &Slice<'_>| !line.text.trim_ascii().is_empty();
    let line = lines.next()?;
    if is_filled(&line) {
        return Some(line);
    }
    let mut ahead = lines.clone();
    let Some(next) = ahead.find(is_filled) else { return Some(line) };
    let value = next.text.trim_ascii();
    let heading = table.header.first();
    let is_column_name =
        heading.contains('_') || heading.starts_with(char::is_lowercase) || is_export(candidate);
    let is_alike = |row: &Row<'_>| row.first().split(' ').count() == value.split(' ').count();
    let continues_list = table.rows.last_chunk::<2>().is_some_and(|rows| rows.iter().all(is_alike));
    let is_title = ahead.peek().is_some_and(|below| shape::is_rule(below.text));
    let is_amid_prose = candidate.previous.ends_with([':', '.']);
    if ((is_column_name && !is_amid_prose) || continues_list)
        && !is_title
        && shape::is_value(value, candidate.vocabulary)
    {
        *lines = ahead;
        return Some(next);
    }
    Some(line)
}

/// Returns the lines as one row, if they are labels above their values, as in the text of a page.
fn as_form<'t>(table: &Table<'t>, candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let lines = || [&table.header].into_iter().chain(&table.rows).flat_map(|row| row.cells.first().copied());
    let is_key = |cell: &Cell<'_>| shape::is_key(cell.content.text, candidate.vocabulary);
    let labels = Vec::from_iter(lines().step_by(2));
    let values = Vec::from_iter(lines().skip(1).step_by(2));
    // A list of streets has such words in every line, and one surname may be `Street`.
    let known = labels.iter().filter(|cell| is_key(cell)).count();
    let is_form = known > 2 && 2 * known > labels.len() && !values.iter().any(is_key);
    if !is_form || labels.iter().any(|cell| cell.content.text.starts_with(char::is_numeric)) {
        return None;
    }
    let mut form = Table::new(Row { span: table.header.span.clone(), cells: labels });
    form.rows.push(Row { span: table.span(), cells: values });
    Some(form)
}

/// Returns whether a line is the header of several columns, so that the word above it is a title: `Customers`.
fn begins_wider_table(candidate: &Candidate<'_, '_>) -> bool {
    let line = candidate.line.text.trim_ascii();
    let cells = line.split([',', ';', '\t', '|', '│']).flat_map(|cell| cell.split("  "));
    let cells = cells.map(|cell| cell.trim_matches([' ', '"', '\'', '*']));
    let is_key = |cell: &&str| shape::is_key(cell, candidate.vocabulary) || shape::is_value_heading(cell);
    // `Main Street, Leeds` is one value.
    let least = if line.contains(", ") { 2 } else { 1 };
    cells.clone().nth(1).is_some()
        && cells.filter(is_key).count() >= least
        && candidate.wide_table().is_some()
}

fn is_heading(text: &str) -> bool {
    text.starts_with(char::is_alphabetic)
        && text.chars().all(|c| c.is_alphanumeric() || matches!(c, ' ' | '_' | '-' | '\''))
        && text.split(' ').count() <= MAX_HEADER_WORDS
        && !text.split(' ').any(shape::is_keyword)
        && !text.split(' ').skip(1).any(shape::has_inner_digit)
        && shape::is_plain_heading(text)
}

fn ends_table(line: &str) -> bool {
    let is_markup = line.starts_with("- ") || line.starts_with("* ") || line.starts_with("# ");
    line.is_empty()
        || shape::is_row_count(line)
        || is_markup
        || line.contains(": ")
        || line.contains(" = ")
        || line.ends_with([':', ',', ';', '{'])
        || shape::is_fence(line)
        || shape::is_rule(line)
        || shape::is_prose(line)
}
