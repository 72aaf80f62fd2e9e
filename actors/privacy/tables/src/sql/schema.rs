//! The columns of the tables that a text defines, for the rows that don't name theirs.

use std::{borrow::Cow, collections::HashMap};

use aesp_record_model::words::is_among;

use super::{
    lexer::Lexer,
    statement::{TableName, qualified_name},
    values,
};

const CREATE_MODIFIERS: [&str; 11] = [
    "or",
    "replace",
    "temp",
    "temporary",
    "unlogged",
    "global",
    "local",
    "virtual",
    "external",
    "foreign",
    "transient",
];
/// What shows a column that the database fills.
const GENERATED: [&str; 3] = [" as (", " as(", " identity"];
const CONSTRAINTS: [&str; 5] = ["constraint", "primary", "foreign", "unique", "check"];

#[derive(Default)]
pub(super) struct Schema<'t> {
    tables: Vec<Columns<'t>>,
    /// By names in lower case, with and without their schemas'. Without, it is the latest table of that name.
    indices: HashMap<String, usize>,
}

#[derive(Default)]
pub(super) struct Columns<'t> {
    all: Vec<Cow<'t, str>>,
    /// Without the generated ones, which rows may leave out.
    given: Vec<Cow<'t, str>>,
}

impl<'t> Schema<'t> {
    pub(super) fn of(&self, table: TableName<'_>) -> Option<&Columns<'t>> {
        self.index(table).map(|index| &self.tables[index])
    }

    fn index(&self, table: TableName<'_>) -> Option<usize> {
        spellings(table).iter().find_map(|name| self.indices.get(name)).copied()
    }

    /// Reads what follows `CREATE` or `ALTER`.
    pub(super) fn define(&mut self, lexer: &mut Lexer<'t>) {
        while lexer.take_keyword(&CREATE_MODIFIERS) {}
        if !lexer.take_keyword(&["table"]) {
            return;
        }
        while lexer.take_keyword(&["if", "not", "exists", "only"]) {}
        let Some(table) = qualified_name(lexer) else { return };
        // SQLite's virtual tables name their module.
        if lexer.take_keyword(&["using"]) {
            lexer.name();
        }
        if lexer.take_sign(b'(') {
            self.indices.extend(spellings(table).map(|name| (name, self.tables.len())));
            self.tables.push(Columns::read(lexer));
        } else if lexer.take_keyword(&["add"])
            && let Some(index) = self.index(table)
        {
            while lexer.take_keyword(&["column", "if", "not", "exists"]) {}
            if let Some(name) = column_name(lexer) {
                self.tables[index].add(name, false);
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
            columns.add(name, GENERATED.iter().any(|clause| definition.contains(clause)));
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

/// Returns a table's name with its schema's, and without.
fn spellings(table: TableName<'_>) -> [String; 2] {
    [format!("{}.{}", table.schema, table.own), table.own.to_owned()].map(|name| name.to_ascii_lowercase())
}

/// Returns `None` where the constraints begin.
fn column_name<'t>(lexer: &mut Lexer<'t>) -> Option<&'t str> {
    if is_among(&CONSTRAINTS, lexer.peek_word().text) { None } else { lexer.name() }
}
