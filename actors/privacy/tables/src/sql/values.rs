//! The rows after `VALUES` and `SELECT`, and the literals in them.

use aesp_record_model::{bytes::run_end, words::is_among};

use super::{
    lexer::{Lexer, Token},
    strings,
};
use crate::{
    slice::Slice,
    table::{Cell, Row},
};

/// Types that may stand before a literal: `DATE '1981-01-02'`.
const TYPES: [&str; 3] = ["date", "timestamp", "inet"];
/// Functions whose first argument is a name, a format or a size. That of any other is the column's value in another form.
#[rustfmt::skip]
const GENERATORS: [&str; 22] = [
    "nextval", "currval", "current_setting", "getenv", "env", "env_var", "var", "sys_context", "strftime", "date_trunc", "date_part", "format",
    "printf", "repeat", "replicate", "space", "gen_salt", "gen_random_bytes", "randomblob", "zeroblob", "rand", "values",
];
/// SQL Server's functions that have a type, an algorithm or a key before the value.
const WITH_LEADING_ARGUMENT: [&str; 5] =
    ["convert", "try_convert", "hashbytes", "encryptbykey", "encryptbypassphrase"];

/// How long the columns, and the values, of a statement in an error are at most.
const MAX_LOGGED_BYTES: usize = 2_048;

/// Takes the rows in parentheses.
pub(super) fn rows<'t>(lexer: &mut Lexer<'t>) -> Vec<Row<'t>> {
    let mut rows = Vec::new();
    let mut expects_row = true;
    loop {
        lexer.take_keyword(&["row"]);
        if !(lexer.take_sign(b'(') || (expects_row && lexer.skip_to_row() && lexer.take_sign(b'('))) {
            return rows;
        }
        rows.push(row(lexer));

        expects_row = lexer.take_sign(b',');
        // In a diff, the old last row stands before the new ones.
        lexer.take_sign(b';');
    }
}

/// Takes a row after its opening parenthesis.
fn row<'t>(lexer: &mut Lexer<'t>) -> Row<'t> {
    let start = lexer.at - 1;
    if let Some(row) = logged_row(lexer) {
        return row;
    }
    let nothing = Cell::plain(Slice::new(lexer.text, start..start));
    let mut cells = Vec::new();
    // A row that was cut off ends where the next begins.
    while !lexer.is_at_row() {
        let mut depth = 0;
        cells.push(literal(lexer, &mut depth).unwrap_or(nothing));
        if !skip_item(lexer, depth) {
            break;
        }
    }
    Row { span: start..lexer.at, cells }
}

/// Takes a row as Laravel puts it into an error, which has its values without quotes: `SQL: insert into … values (Ada, Byron)`.
fn logged_row<'t>(lexer: &mut Lexer<'t>) -> Option<Row<'t>> {
    let text = lexer.text;
    let start = lexer.at - 1;
    let before = text[..start].strip_suffix(") values ")?;
    let head = before[before.ceil_char_boundary(before.len().saturating_sub(MAX_LOGGED_BYTES))..]
        .rsplit('\n')
        .next()?;
    let line = text[lexer.at..text.floor_char_boundary(lexer.at + MAX_LOGGED_BYTES)].lines().next()?;
    let items = &line[..line.find(')').unwrap_or(line.len())];
    if !head.contains("SQL: insert ") || items.split(", ").any(|item| item.starts_with('\'')) {
        return None;
    }
    let mut cells = Vec::new();
    let mut at = lexer.at;
    for item in items.split(", ") {
        cells.push(Cell::plain(Slice::new(text, at..at + item.len())));
        at += item.len() + ", ".len();
    }
    lexer.at += items.len();
    lexer.take_sign(b')');
    Some(Row { span: start..lexer.at, cells })
}

/// Takes the items after `SELECT` as a row, and those of each `UNION`.
pub(super) fn selected_rows<'t>(lexer: &mut Lexer<'t>) -> Vec<Row<'t>> {
    let mut rows = Vec::new();
    loop {
        lexer.take_keyword(&["distinct"]);
        rows.push(selected_row(lexer));
        if lexer.take_keyword(&["from", "where"]) {
            while skip_selected(lexer, 0) || lexer.take_keyword(&["from", "where"]) {}
        }
        if !lexer.take_keyword(&["union"]) {
            return rows;
        }
        lexer.take_keyword(&["all"]);
        if !lexer.take_keyword(&["select"]) {
            return rows;
        }
    }
}

fn selected_row<'t>(lexer: &mut Lexer<'t>) -> Row<'t> {
    let start = lexer.at;
    let nothing = Cell::plain(Slice::new(lexer.text, start..start));
    let mut cells = Vec::new();
    loop {
        let mut depth = 0;
        let mut ahead = lexer.clone();
        // Double quotes enclose a column's name.
        let is_value = |cell: &Cell<'_>| !lexer.text[..cell.content.start].ends_with('"');
        if let Some(cell) = literal(&mut ahead, &mut depth).filter(is_value) {
            cells.push(cell);
            *lexer = ahead;
        } else {
            cells.push(nothing);
            depth = 0;
        }
        if !skip_selected(lexer, depth) {
            return Row { span: start..lexer.at, cells };
        }
    }
}

/// Skips the rest of an item of a `SELECT`, from `depth` inside it. Returns whether another item follows.
fn skip_selected(lexer: &mut Lexer<'_>, mut depth: usize) -> bool {
    loop {
        let word = lexer.peek_word().text;
        let ends_items =
            depth == 0 && is_among(&["from", "where", "union", "select", "on", "returning"], word);
        if ends_items || is_among(&["insert", "create", "values"], word) {
            return false;
        }
        if lexer.text[lexer.at..].starts_with(['"', '`']) {
            // Without a name in it, the quote ends a program's string.
            if lexer.name().is_none_or(|name| !name.starts_with(char::is_alphabetic)) {
                return false;
            }
            continue;
        }
        match lexer.token() {
            None | Some(Token::Sign(b';')) => return false,
            Some(Token::Sign(b',')) if depth == 0 => return true,
            Some(Token::Sign(b')')) if depth == 0 => return false,
            Some(Token::Sign(b'(' | b'[')) => depth += 1,
            Some(Token::Sign(b')' | b']')) => depth = depth.saturating_sub(1),
            Some(_) => {}
        }
    }
}

/// Takes the literal that an item begins with. Counts the parentheses that it opens on the way.
fn literal<'t>(lexer: &mut Lexer<'t>, depth: &mut usize) -> Option<Cell<'t>> {
    loop {
        if lexer.take_sign(b'(') || open_call(lexer) {
            *depth += 1;
        } else if !lexer.take_keyword(&TYPES) {
            break;
        }
    }
    let cell = strings::read(lexer, depth).or_else(|| number(lexer))?;
    let is_operand = b"|+*".iter().any(|sign| lexer.take_sign(*sign));
    (!is_operand).then_some(cell)
}

/// Returns whether the result of a function of SQL is its argument in another form.
#[must_use]
pub fn passes_value(function: &str) -> bool {
    function.starts_with(char::is_alphabetic)
        && !is_among(&GENERATORS, function)
        && !strings::is_function(function)
}

/// Takes the beginning of a call that passes a value on, up to that value. Returns whether one comes next.
fn open_call(lexer: &mut Lexer<'_>) -> bool {
    let mut ahead = lexer.clone();
    let name = ahead.peek_word();
    ahead.at = name.end();
    if !passes_value(name.text) || !ahead.take_sign(b'(') {
        return false;
    }
    // MySQL's `CONVERT` has the value first.
    let has_value_first =
        name.text.eq_ignore_ascii_case("convert") && ahead.peek_word().text.len() <= "N".len();
    if is_among(&WITH_LEADING_ARGUMENT, name.text) && !has_value_first && !skip_item(&mut ahead, 0) {
        return false;
    }
    *lexer = ahead;
    true
}

fn number<'t>(lexer: &mut Lexer<'t>) -> Option<Cell<'t>> {
    let word = lexer.peek_word();
    if word.text.is_empty() || !word.text.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    lexer.at = run_end(lexer.text.as_bytes(), word.start, |byte| byte.is_ascii_digit() || byte == b'.');
    Some(Cell::plain(Slice::new(lexer.text, word.start..lexer.at)))
}

/// Skips the rest of an item in a list in parentheses, from `depth` inside it. Returns whether another item follows.
pub(super) fn skip_item(lexer: &mut Lexer<'_>, mut depth: usize) -> bool {
    loop {
        // The list was cut off.
        if is_among(&["insert", "create"], lexer.peek_word().text) || lexer.is_at_row() {
            return false;
        }
        match lexer.token() {
            None | Some(Token::Sign(b';')) => return false,
            Some(Token::Sign(b',')) if depth == 0 => return true,
            Some(Token::Sign(b')')) if depth == 0 => return false,
            Some(Token::Sign(b'(' | b'[')) => depth += 1,
            Some(Token::Sign(b')' | b']')) => depth = depth.saturating_sub(1),
            Some(_) => {}
        }
    }
}
