//! The statements that give a table's rows.

use std::borrow::Cow;

use aesp_record_model::{Escapes, words::is_among};

use super::{lexer::Lexer, values};
use crate::{
    dialect::Dialect,
    lines::Lines,
    shape,
    slice::Slice,
    table::{Cell, Row},
};

#[rustfmt::skip]
const INSERT_MODIFIERS: [&str; 12] = [
    "into", "or", "replace", "ignore", "abort", "fail", "rollback", "all", "low_priority", "delayed", "overwrite", "table",
];
/// Git shows so much of a line in a hunk's heading.
const MAX_CUT_BYTES: usize = 80;

#[derive(Clone, Copy)]
pub(super) enum Verb {
    /// `CREATE` or `ALTER`, which give no rows.
    Define,
    Insert,
    Copy,
    Values,
}

impl Verb {
    pub(super) fn of(word: &str) -> Option<Self> {
        // Oracle's `INSERT ALL` has an `INTO` for each row.
        if is_among(&["insert", "replace", "upsert", "into"], word) {
            Some(Self::Insert)
        } else if is_among(&["create", "alter"], word) {
            Some(Self::Define)
        } else if word.eq_ignore_ascii_case("values") {
            Some(Self::Values)
        } else {
            word.eq_ignore_ascii_case("copy").then_some(Self::Copy)
        }
    }
}

/// The last two parts of a name such as `shop.dbo.users`.
#[derive(Clone, Copy)]
pub(super) struct TableName<'t> {
    /// Empty if the name has one part.
    pub(super) schema: &'t str,
    pub(super) own: &'t str,
}

impl<'t> TableName<'t> {
    fn bare(own: &'t str) -> Self {
        Self { schema: "", own }
    }

    /// Adds the next part. BigQuery quotes the whole path as one.
    fn followed_by(self, part: &'t str) -> Self {
        part.split('.').fold(self, |name, own| Self { schema: name.own, own })
    }
}

pub(super) struct Statement<'t> {
    pub(super) table: TableName<'t>,
    pub(super) columns: Vec<Cow<'t, str>>,
    pub(super) rows: Vec<Row<'t>>,
}

impl<'t> Statement<'t> {
    /// Parses what follows a verb. It never takes the verb of the next statement.
    pub(super) fn parse(verb: Verb, lexer: &mut Lexer<'t>) -> Option<Self> {
        match verb {
            Verb::Define => None,
            Verb::Insert => Self::insert(lexer),
            Verb::Copy => Self::copy(lexer),
            Verb::Values => Self::derived(lexer),
        }
    }

    fn insert(lexer: &mut Lexer<'t>) -> Option<Self> {
        while lexer.take_keyword(&INSERT_MODIFIERS) {}
        // In a `MERGE`, the table is named before.
        let table =
            if lexer.clone().take_sign(b'(') { TableName::bare("rows") } else { qualified_name(lexer)? };
        if lexer.take_keyword(&["as"]) {
            qualified_name(lexer)?;
        }
        let head = lexer.clone();
        let Some(columns) = column_list(lexer) else { return Self::cut(table, head, lexer) };
        if lexer.take_keyword(&["overriding"]) {
            lexer.take_keyword(&["system", "user"]);
            lexer.take_keyword(&["value"]);
        }
        if lexer.take_keyword(&["output"]) {
            while qualified_name(lexer).is_some() && lexer.take_sign(b',') {}
        }
        if lexer.take_keyword(&["select"]) {
            return Some(Self { table, columns, rows: values::selected_rows(lexer) });
        }
        if !lexer.take_keyword(&["values", "value"]) {
            return Self::cut(table, head, lexer);
        }
        Some(Self { table, columns, rows: values::rows(lexer) })
    }

    /// Parses an `INSERT` whose first line is cut, as in the heading of a diff's hunk. `head` stands before its columns.
    fn cut(table: TableName<'t>, mut head: Lexer<'t>, lexer: &mut Lexer<'t>) -> Option<Self> {
        let mut below = head.clone();
        below.at += head.text[head.at..].bytes().take(MAX_CUT_BYTES).position(|byte| byte == b'\n')?;
        if !head.take_sign(b'(') || !below.is_at_row() {
            return None;
        }
        let mut columns = Vec::new();
        while let Some(name) = head.name()
            && (head.take_sign(b',') || head.take_sign(b')'))
        {
            columns.push(Cow::Borrowed(name));
        }
        *lexer = below;
        Some(Self { table, columns, rows: values::rows(lexer) })
    }

    /// Parses `(VALUES …) AS name (columns)` or `name (columns) AS (VALUES …)`, from after the keyword.
    fn derived(lexer: &mut Lexer<'t>) -> Option<Self> {
        let before = lexer.text[..lexer.at - "values".len()].trim_ascii_end().strip_suffix('(')?;
        if !lexer.clone().take_sign(b'(') && !lexer.clone().take_keyword(&["row"]) {
            return None;
        }
        let head = Self::common_table(before, lexer);
        let rows = values::rows(lexer);
        if let Some(head) = head {
            return Some(Self { rows, ..head });
        }
        if !lexer.take_sign(b')') {
            return None;
        }
        lexer.take_keyword(&["as"]);
        let table = qualified_name(lexer)?;
        let columns = column_list(lexer)?;
        (!columns.is_empty()).then_some(Self { table, columns, rows })
    }

    /// Parses the `name (columns) AS` that a text ends with.
    fn common_table(before: &'t str, lexer: &Lexer<'t>) -> Option<Self> {
        let before = before.trim_ascii_end();
        let (head, keyword) = before.split_at_checked(before.len().checked_sub("as".len())?)?;
        if !keyword.eq_ignore_ascii_case("as") || !head.trim_ascii_end().ends_with(')') {
            return None;
        }
        let open = head.rfind('(')?;
        let name = head[..open].trim_ascii_end().trim_end_matches(['"', '`', ']']);
        let table = TableName::bare(name.rsplit(|sign: char| !sign.is_alphanumeric() && sign != '_').next()?);
        let mut list = lexer.clone();
        list.text = head;
        list.at = open;
        Some(Self { table, columns: column_list(&mut list)?, rows: Vec::new() })
    }

    fn copy(lexer: &mut Lexer<'t>) -> Option<Self> {
        let table = qualified_name(lexer)?;
        let columns = column_list(lexer)?;
        if !(lexer.take_keyword(&["from"]) && lexer.take_keyword(&["stdin"])) {
            return None;
        }
        let options = lexer.text[lexer.at..].split(['\n', '\r']).next()?;
        lexer.at += options.len();
        // In a program's string, no rows follow.
        if options.contains(['"', '`']) || options.matches('\'').count() % 2 == 1 {
            return None;
        }
        let options = options.to_ascii_lowercase();
        let delimiter = named_delimiter(&options);
        let is_csv = options.contains("csv") || delimiter.is_some();
        let width = (!columns.is_empty()).then_some(columns.len());
        let delimiter = delimiter.unwrap_or(b',');
        let dialect = Dialect { delimiter, quote: b'"', is_spaced: false, width, max_breaks: usize::MAX };
        let mut lines = Lines::new(lexer.text, lexer.at, lexer.margin);
        lines.nth(usize::from(options.contains("header")));
        let mut rows = Vec::new();
        while let Some(line) = lines.next()
            && line.text.trim_ascii() != "\\."
            && !(aesp_record_model::words::begins_with(line.text, "COPY ")
                && line.text.trim_ascii_end().ends_with(';'))
            && !shape::is_fence(line.text)
        {
            let row = if is_csv { dialect.row(line, &mut lines) } else { tab_separated(line) };
            // The block has lost its end mark.
            let is_other = if width == Some(1) {
                line.text.ends_with(';')
            } else {
                row.cells.len() == 1 && !line.text.is_empty()
            };
            if is_other {
                break;
            }
            lexer.at = row.span.end;
            if !line.text.is_empty() {
                rows.push(row);
            }
        }
        Some(Self { table, columns, rows })
    }
}

/// Takes a name such as `shop.dbo.users`.
pub(super) fn qualified_name<'t>(lexer: &mut Lexer<'t>) -> Option<TableName<'t>> {
    if Verb::of(lexer.peek_word().text).is_some() {
        return None;
    }
    // SQL Server marks temporary tables and variables.
    while lexer.take_sign(b'#') || lexer.take_sign(b'@') {}
    let mut name = TableName::bare("").followed_by(lexer.name()?);
    while lexer.text[lexer.at..].starts_with('.')
        && !lexer.text[lexer.at + 1..].starts_with(char::is_whitespace)
    {
        lexer.at += 1;
        name = name.followed_by(if lexer.take_sign(b'*') { "*" } else { lexer.name()? });
    }
    Some(name)
}

/// Returns the sign that the options of `COPY` name, in lower case: `delimiter ';'`.
fn named_delimiter(options: &str) -> Option<u8> {
    let (_, rest) = options.split_once("delimiter ")?;
    match rest.trim_start_matches("as ").as_bytes() {
        [b'\'', sign, b'\'', ..] if sign.is_ascii_punctuation() => Some(*sign),
        _ => None,
    }
}

/// Takes the columns in parentheses, if there are any.
fn column_list<'t>(lexer: &mut Lexer<'t>) -> Option<Vec<Cow<'t, str>>> {
    let mut columns = Vec::new();
    if !lexer.take_sign(b'(') {
        return Some(columns);
    }
    while !lexer.take_sign(b')') {
        columns.push(Cow::Borrowed(lexer.name()?));
        if !lexer.take_sign(b',') {
            return lexer.take_sign(b')').then_some(columns);
        }
    }
    Some(columns)
}

/// Splits a row in the text format of `COPY`.
fn tab_separated(line: Slice<'_>) -> Row<'_> {
    let mut cells = Vec::new();
    let mut start = 0;
    for text in line.text.split('\t') {
        cells.push(Cell { content: line.skip(start).take(text.len()).trim(), escapes: Escapes::Backslash });
        start += text.len() + 1;
    }
    Row { span: line.span(), cells }
}
