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

/// Functions and types whose first argument, if it is a literal, is the column's value in another form.
#[rustfmt::skip]
const CONVERSIONS: [&str; 15] = [
    "cast", "date", "timestamp", "inet", "to_date", "to_timestamp", "str_to_date", "lower", "upper", "trim", "md5", "sha1", "sha2",
    "crypt", "password",
];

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
        if lexer.take_sign(b'(') {
            *depth += 1;
        } else if !lexer.take_keyword(&CONVERSIONS) {
            break;
        }
    }
    let cell = strings::read(lexer, depth).or_else(|| number(lexer))?;
    let is_operand = b"|+*".iter().any(|sign| lexer.take_sign(*sign));
    (!is_operand).then_some(cell)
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
