//! Finds the table that a query takes a column from.

use std::ops::Range;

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
    /// How many `UNION`s stand before it.
    branch: usize,
    /// Where the subquery begins that reads it; 0 outside any.
    scope: usize,
}

pub(super) struct Tables<'q> {
    tables: Vec<Table<'q>>,
    /// The offsets of the `UNION`s.
    unions: Vec<usize>,
    /// The offsets at which another scope begins or goes on, each with that scope.
    scopes: Vec<(usize, usize)>,
    /// The names that `WITH` gives to subqueries.
    subqueries: Vec<&'q str>,
}

impl<'q> Tables<'q> {
    pub(super) fn of(query: &'q str) -> Self {
        let tokens = Vec::from_iter(Tokens { query, at: 0 });
        let words = Vec::from_iter(tokens.iter().map(|token| unquoted(&query[token.clone()])));
        let is_union = |token: &&Range<usize>| query[(*token).clone()].eq_ignore_ascii_case("union");
        let unions = Vec::from_iter(tokens.iter().filter(is_union).map(|token| token.start));
        let mut is_in_from = false;
        let starts = (0..words.len()).filter(|at| {
            let word = words[*at];
            is_in_from = word.eq_ignore_ascii_case("from") || (is_in_from && !is_among(&AFTER_TABLES, word));
            is_among(&["from", "join", "update"], word) || (is_in_from && word == ",")
        });
        let scopes = scopes(&words, &tokens);
        let table_after = |at: usize| {
            let (name, alias) = table(&words[at + 1..])?;
            let offset = tokens[at].start;
            Some(Table { name, alias, branch: branch_at(&unions, offset), scope: scope_at(&scopes, offset) })
        };
        let tables = starts.take(MAX_TABLES).filter_map(table_after).collect();
        let subqueries = (0..words.len()).filter_map(|at| subquery(&words[at..])).take(MAX_TABLES).collect();
        Self { tables, unions, scopes, subqueries }
    }

    /// Returns the table of `c.*`, or those of `*`, at an offset.
    pub(super) fn of_star(&self, star: &str, offset: usize) -> Vec<&'q str> {
        match star.strip_suffix(".*") {
            Some(qualifier) => self.called(qualifier, offset),
            None => self.near(offset).map(|table| table.name).collect(),
        }
    }

    /// Returns whether an expression is a column of a stored table, such as `r.name`, and so no alias from a subquery.
    pub(super) fn is_stored(&self, expression: &str, offset: usize) -> bool {
        let Some((qualifier, _)) = expression.split_once('.') else { return false };
        let qualifier = qualifier.rsplit(['(', ' ']).next().unwrap_or(qualifier);
        matches!(self.called(qualifier, offset)[..], [table] if !is_among(&self.subqueries, table))
    }

    /// Returns the tables that one of the [`NAME_COLUMNS`] in an expression at an offset may be from. A subquery has its own.
    pub(super) fn of_name(&self, expression: &'q str, offset: usize) -> Vec<&'q str> {
        let words =
            Vec::from_iter(Tokens { query: expression, at: 0 }.map(|token| unquoted(&expression[token])));
        let Some(at) = words.iter().position(|word| is_among(&NAME_COLUMNS, word)) else {
            return Vec::new();
        };
        if let [.., qualifier, "."] = words[..at] {
            return self.called(qualifier, offset);
        }
        let own = Self::of(expression);
        if own.tables.is_empty() { self.near(offset).map(|table| table.name).collect() } else { own.names() }
    }

    fn called(&self, qualifier: &str, offset: usize) -> Vec<&'q str> {
        let is_named = |name: &str| name.eq_ignore_ascii_case(unquoted(qualifier));
        let table =
            self.near(offset).chain(&self.tables).find(|table| is_named(table.alias) || is_named(table.name));
        Vec::from_iter(table.map(|table| table.name))
    }

    /// Returns the tables of the `SELECT` that has an offset. If it reads a subquery, they are those in its branch of a `UNION`, or all.
    fn near(&self, offset: usize) -> impl Iterator<Item = &Table<'q>> {
        let branch = branch_at(&self.unions, offset);
        let scope = scope_at(&self.scopes, offset);
        let has_own = self.tables.iter().any(|table| table.branch == branch);
        let in_branch = self.tables.iter().filter(move |table| table.branch == branch || !has_own);
        let is_stored = |table: &Table<'_>| table.scope == scope && !is_among(&self.subqueries, table.name);
        let reads_tables = in_branch.clone().any(is_stored);
        in_branch.filter(move |table| table.scope == scope || !reads_tables)
    }

    pub(super) fn names(&self) -> Vec<&'q str> {
        self.tables.iter().map(|table| table.name).collect()
    }
}

fn branch_at(unions: &[usize], offset: usize) -> usize {
    unions.partition_point(|union| *union < offset)
}

fn scopes(words: &[&str], tokens: &[Range<usize>]) -> Vec<(usize, usize)> {
    let mut scopes = Vec::new();
    let mut outer = Vec::new();
    let mut scope = 0;
    for (at, word) in words.iter().enumerate() {
        match *word {
            "(" => outer.push(scope),
            ")" => scope = outer.pop().unwrap_or_default(),
            _ if !outer.is_empty() && word.eq_ignore_ascii_case("select") => scope = tokens[at].start,
            _ => continue,
        }
        scopes.push((tokens[at].start, scope));
    }
    scopes
}

fn scope_at(scopes: &[(usize, usize)], offset: usize) -> usize {
    scopes[..scopes.partition_point(|(start, _)| *start <= offset)].last().map_or(0, |(_, scope)| *scope)
}

/// Returns the name that some tokens declare, if they begin like `WITH t AS` or `, t (a, b)`.
fn subquery<'q>(words: &[&'q str]) -> Option<&'q str> {
    match words {
        [lead, name, "(", ..] if is_among(&["with", "recursive", ","], lead) => Some(name),
        [name, word, next, ..]
            if word.eq_ignore_ascii_case("as") && is_among(&["(", "materialized", "not"], next) =>
        {
            Some(name)
        }
        _ => None,
    }
}

fn unquoted(word: &str) -> &str {
    word.trim_matches(['"', '`', '[', ']'])
}

/// Returns the table that some tokens begin with, without its schema, and the word after it.
fn table<'q>(words: &[&'q str]) -> Option<(&'q str, &'q str)> {
    let words = if words.get(1) == Some(&".") { &words[2..] } else { words };
    let (name, rest) = words.split_first().filter(|(name, _)| name.starts_with(is_in_name))?;
    let alias = rest.iter().find(|word| !word.eq_ignore_ascii_case("as")).copied().unwrap_or_default();
    Some((name, alias))
}
