//! The columns of the tables that a text defines, for the rows that don't name theirs.

use std::{borrow::Cow, collections::HashMap};

use aesp_record_model::words::is_among;

use super::{lexer::Lexer, statement::qualified_name, values};

const CREATE_MODIFIERS: [&str; 7] = ["or", "replace", "temp", "temporary", "unlogged", "global", "local"];
const CONSTRAINTS: [&str; 5] = ["constraint", "primary", "foreign", "unique", "check"];

/// By the tables' names in lower case.
#[derive(Default)]
pub(super) struct Schema<'t>(HashMap<String, Columns<'t>>);

#[derive(Default)]
pub(super) struct Columns<'t> {
    all: Vec<Cow<'t, str>>,
    /// Without the generated ones, which SQLite's dump leaves out.
    given: Vec<Cow<'t, str>>,
}

impl<'t> Schema<'t> {
    pub(super) fn of(&self, table: &str) -> Option<&Columns<'t>> {
        self.0.get(&table.to_ascii_lowercase())
    }

    /// Reads what follows `CREATE` or `ALTER`.
    pub(super) fn define(&mut self, lexer: &mut Lexer<'t>) {
        while lexer.take_keyword(&CREATE_MODIFIERS) {}
        if !lexer.take_keyword(&["table"]) {
            return;
        }
        while lexer.take_keyword(&["if", "not", "exists", "only"]) {}
        let Some(table) = qualified_name(lexer).map(str::to_ascii_lowercase) else { return };
        if lexer.take_sign(b'(') {
            self.0.insert(table, Columns::read(lexer));
        } else if lexer.take_keyword(&["add"])
            && let Some(columns) = self.0.get_mut(&table)
        {
            while lexer.take_keyword(&["column", "if", "not", "exists"]) {}
            if let Some(name) = column_name(lexer) {
                columns.add(name, false);
            }
        }
    }
}

impl<'t> Columns<'t> {
    fn read(lexer: &mut Lexer<'t>) -> Self {
        let mut columns = Self::default();
        while let Some(name) = column_name(lexer) {
            let start = lexer.at;
            let has_more = values::skip_item(lexer, 0);
            let definition = lexer.text[start..lexer.at].to_ascii_lowercase();
            columns.add(name, definition.contains(" as (") || definition.contains(" as("));
            if !has_more {
                break;
            }
        }
        columns
    }

    fn add(&mut self, name: &'t str, is_generated: bool) {
        self.all.push(name.into());
        if !is_generated {
            self.given.push(name.into());
        }
    }

    /// Returns the keys of a row of so many cells.
    pub(super) fn keys(&self, cells: usize) -> &[Cow<'t, str>] {
        if cells <= self.given.len() { &self.given } else { &self.all }
    }
}

/// Returns `None` where the constraints begin.
fn column_name<'t>(lexer: &mut Lexer<'t>) -> Option<&'t str> {
    if is_among(&CONSTRAINTS, lexer.peek_word().text) { None } else { lexer.name() }
}
