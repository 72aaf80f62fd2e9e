//! Finds the table that a query takes a column from.

use aesp_records::is_among;

use crate::sql_tokens::{Tokens, is_in_name};

/// So many tables of a query are compared with each of its columns.
const MAX_TABLES: usize = 64;
/// After these, a comma divides no tables.
const AFTER_TABLES: [&str; 12] =
    ["where", "group", "order", "select", "union", "limit", "returning", "window", "on", "(", ")", ";"];
/// The columns that have a person's name only in a table of people.
pub const NAME_COLUMNS: [&str; 8] =
    ["name", "display_name", "first", "middle", "last", "given", "family", "nickname"];

struct Table<'q> {
    name: &'q str,
    /// The word after its name, which may be a keyword.
    alias: &'q str,
}

pub(super) struct Tables<'q>(Vec<Table<'q>>);

impl<'q> Tables<'q> {
    pub(super) fn of(query: &'q str) -> Self {
        let words = Vec::from_iter(Tokens { query, at: 0 }.map(|token| unquoted(&query[token])));
        let mut is_in_from = false;
        let starts = (0..words.len()).filter(|at| {
            let word = words[*at];
            is_in_from = word.eq_ignore_ascii_case("from") || (is_in_from && !is_among(&AFTER_TABLES, word));
            is_among(&["from", "join", "update"], word) || (is_in_from && word == ",")
        });
        Self(starts.take(MAX_TABLES).filter_map(|at| table(&words[at + 1..])).collect())
    }

    /// Returns the table of `c.*`, or those of `*`.
    pub(super) fn of_star(&self, star: &str) -> Vec<&'q str> {
        match star.strip_suffix(".*") {
            Some(qualifier) => self.called(qualifier),
            None => self.names(),
        }
    }

    /// Returns the tables that one of the [`NAME_COLUMNS`] in an expression may be from. A subquery has its own.
    pub(super) fn of_name(&self, expression: &'q str) -> Vec<&'q str> {
        let words =
            Vec::from_iter(Tokens { query: expression, at: 0 }.map(|token| unquoted(&expression[token])));
        let Some(at) = words.iter().position(|word| is_among(&NAME_COLUMNS, word)) else {
            return Vec::new();
        };
        if let [.., qualifier, "."] = words[..at] {
            return self.called(qualifier);
        }
        let own = Self::of(expression);
        if own.0.is_empty() { self.names() } else { own.names() }
    }

    fn called(&self, qualifier: &str) -> Vec<&'q str> {
        let is_named = |name: &str| name.eq_ignore_ascii_case(unquoted(qualifier));
        let table = self.0.iter().find(|table| is_named(table.alias) || is_named(table.name));
        Vec::from_iter(table.map(|table| table.name))
    }

    fn names(&self) -> Vec<&'q str> {
        self.0.iter().map(|table| table.name).collect()
    }
}

fn unquoted(word: &str) -> &str {
    word.trim_matches(['"', '`', '[', ']'])
}

/// Returns the table that some tokens begin with, without its schema.
fn table<'q>(words: &[&'q str]) -> Option<Table<'q>> {
    let words = if words.get(1) == Some(&".") { &words[2..] } else { words };
    let (name, rest) = words.split_first().filter(|(name, _)| name.starts_with(is_in_name))?;
    let alias = rest.iter().find(|word| !word.eq_ignore_ascii_case("as")).copied().unwrap_or_default();
    Some(Table { name, alias })
}
