//! The rows in SQL: `INSERT`, `VALUES` with named columns, and the `COPY` blocks of `pg_dump`.

mod lexer;
mod schema;
mod statement;
mod strings;
mod values;

pub use values::passes_value;

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes, Input, Records, Vocabulary, words::has_digit};

use self::{
    lexer::Lexer,
    schema::Schema,
    statement::{Statement, Verb},
};
use super::table::Row;

const DUMP_OPENERS: [&str; 11] =
    ["ALTER", "BEGIN", "COPY", "CREATE", "DROP", "INSERT", "LOCK", "PRAGMA", "SET", "START", "USE"];

/// Adds a list of records for each run of statements that fill one table. Returns their ranges, in order.
pub(super) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) -> Vec<Range<usize>> {
    if !may_have_rows(&input.text.as_bytes()[input.start..]) {
        return Vec::new();
    }
    let mut dump = Dump {
        records,
        vocabulary: input.vocabulary,
        schema: Schema::default(),
        open_table: None,
        ranges: Vec::new(),
    };
    let mut at = input.start;
    while let Some((verb, word)) = next_verb(input.text, at) {
        let mut lexer = Lexer::new(input, word.end);
        if matches!(verb, Verb::Define) {
            dump.schema.define(&mut lexer);
        } else if let Some(statement) = Statement::parse(verb, &mut lexer) {
            dump.add(statement, word.start);
        }
        at = lexer.at;
    }
    dump.close();
    dump.ranges
}

/// Returns the end of the last row, if a text begins as a dump does. Its strings may hold code or patches.
pub fn leading_dump_end(input: Input<'_, '_>) -> Option<usize> {
    let mut lexer = Lexer::new(input, input.start);
    let word = lexer.peek_word().text;
    // Programs begin with `use` and `set` too.
    let is_opening = DUMP_OPENERS.contains(&word)
        || (lexer.take_keyword(&["create", "insert"]) && lexer.take_keyword(&["table", "into"]))
        // The commands of psql, with which `pg_dump` begins.
        || ["\\restrict ", "\\connect "].iter().any(|command| input.text[lexer.at..].starts_with(command));
    if !is_opening {
        return None;
    }
    read(input, &mut Records::default()).last().map(|statement| statement.end)
}

/// A value of SQL that is more than one string in ordinary quotes.
pub struct ComposedString {
    /// Its content.
    pub span: Range<usize>,
    /// How its content is written.
    pub escapes: Escapes,
    /// Where its expression ends.
    pub end: usize,
}

impl ComposedString {
    /// Reads the one whose expression begins at an offset.
    pub fn at(input: Input<'_, '_>, start: usize) -> Option<Self> {
        let mut lexer = Lexer::new(input, start);
        let mut depth = 0;
        let cell = strings::read(&mut lexer, &mut depth)?;
        let is_composed = depth == 0 && matches!(cell.escapes, Escapes::Sql(_) | Escapes::None);
        is_composed.then(|| Self { span: cell.content.span(), escapes: cell.escapes, end: lexer.at })
    }
}

/// Returns whether a text has the words that introduce rows. `stdin` and `select` are sought without the letter that may be a capital.
fn may_have_rows(text: &[u8]) -> bool {
    let is_at = |at: usize, word: &[u8]| {
        text[at..].get(..word.len()).is_some_and(|found| found.eq_ignore_ascii_case(word))
    };
    let is_values = |at: usize| {
        at > 0 && !matches!(text[at - 1], b'.' | b'_') && (is_at(at, b"values") || is_at(at, b"value ("))
    };
    let has = |word: &[u8]| memchr::memmem::find(text, word).is_some();
    memchr::memchr(b'(', text).is_some()
        && (memchr::memchr2_iter(b'V', b'v', text).any(is_values)
            || is_at(0, b"insert ")
            || has(b"tdin")
            || has(b"TDIN")
            || has(b"ELECT")
            || has(b"elect"))
}

/// Returns the next word that begins a statement of interest.
fn next_verb(text: &str, mut at: usize) -> Option<(Verb, Range<usize>)> {
    let bytes = text.as_bytes();
    loop {
        let start = at + bytes[at..].iter().position(u8::is_ascii_alphabetic)?;
        let length =
            bytes[start..].iter().take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_').count();
        at = start + length;
        if let Some(verb) = Verb::of(&text[start..at]) {
            return Some((verb, start..at));
        }
    }
}

struct Dump<'r, 't> {
    records: &'r mut Records<'t>,
    vocabulary: &'r dyn Vocabulary,
    schema: Schema<'t>,
    /// The table whose list is open. Dumps have a statement for each row, and a column is judged as a whole.
    open_table: Option<&'t str>,
    ranges: Vec<Range<usize>>,
}

impl<'t> Dump<'_, 't> {
    fn add(&mut self, statement: Statement<'t>, start: usize) {
        let Statement { table, columns, rows } = statement;
        let Some(last) = rows.last() else { return };
        if rows.iter().flat_map(Row::filled).next().is_none() {
            return;
        }
        if self.open_table != Some(table.own) {
            self.close();
            self.records.open(Some(Cow::Borrowed(table.own)), Container::List, start);
            self.open_table = Some(table.own);
        }
        let created = if columns.is_empty() { self.schema.of(table) } else { None };
        for row in &rows {
            let keys = created.map_or(&columns[..], |created| created.keys(row.cells.len()));
            let own_keys = if keys.is_empty() { keys_of_pair(row, self.vocabulary) } else { None };
            row.emit(own_keys.as_deref().unwrap_or(keys), self.records);
        }
        self.ranges.push(start..last.span.end);
    }

    fn close(&mut self) {
        if let (Some(_), Some(last)) = (self.open_table.take(), self.ranges.last()) {
            self.records.close(last.end);
        }
    }
}

/// Returns the keys of a row that has a field's name and its value after its ids: `(7, 'last_name', 'Trew')`.
fn keys_of_pair<'t>(row: &Row<'t>, vocabulary: &dyn Vocabulary) -> Option<Vec<Cow<'t, str>>> {
    let ids = row.texts().take_while(|text| text.parse::<u64>().is_ok()).count();
    let mut texts = row.texts().skip(ids);
    let name = texts.next()?;
    let value = texts.next()?;
    // `customer` and `phone` are also kinds of things.
    let is_telling = name.contains(['_', '.']) || has_digit(value);
    if !is_telling || name.contains([' ', '@']) || !vocabulary.is_field(name) || vocabulary.is_field(value) {
        return None;
    }
    let mut keys = vec![Cow::Borrowed(""); ids + 1];
    keys.push(Cow::Borrowed(name));
    Some(keys)
}
