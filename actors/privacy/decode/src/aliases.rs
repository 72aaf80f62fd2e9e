//! Finds the names that a query of SQL gives to its columns: `SELECT c.last_name AS who`.

mod attributes;
mod members;
mod tables;

use std::{mem::replace, ops::Range};

use aesp_records::is_among;

pub use self::tables::NAME_COLUMNS;
use self::{attributes::PickedKeys, tables::Tables};
use crate::{
    expressions::{MAX_BYTES, Shown},
    sql_tokens::{Tokens, is_in_name},
};

/// The words after which a list of columns begins, and those before which it ends.
const OPENERS: [&str; 2] = ["select", "returning"];
const CLOSERS: [&str; 7] = ["from", "into", "where", "union", "except", "intersect", "limit"];
const COUNTS: [&str; 6] = ["count", "sum", "total", "avg", "length", "len"];
const MODIFIERS: [&str; 2] = ["distinct", "all"];

/// A column of a query's result.
#[derive(Debug, Default)]
pub struct Alias<'q> {
    /// The name, without quotes. An expression without one is its own.
    pub name: &'q str,
    /// The columns whose values it shows. `*` stands for a `name` that the table may have.
    pub columns: Vec<&'q str>,
    /// The tables that its `name` may be from.
    pub tables: Vec<&'q str>,
    /// Whether the query names its stored table, so that its column is no alias from a subquery.
    pub is_stored: bool,
    /// Whether it counts rows or characters.
    pub is_count: bool,
    /// Whether it joins its columns to each other or to strings.
    pub is_joined: bool,
}

/// What a query says about its columns outside their lists.
struct Sources<'q> {
    tables: Tables<'q>,
    keys: PickedKeys<'q>,
}

/// An item of a list of columns, as far as it has been read.
#[derive(Default)]
struct Item {
    /// All of it but the last token and an `AS` before that.
    expression: Range<usize>,
    last: Range<usize>,
}

impl Item {
    fn push(&mut self, query: &str, token: Range<usize>) {
        if self.last.is_empty() {
            if is_among(&MODIFIERS, &query[token.clone()]) {
                return;
            }
            self.expression = token.start..token.start;
        } else if !query[self.last.clone()].eq_ignore_ascii_case("as") {
            self.expression.end = self.last.end;
        }
        self.last = token;
    }

    /// Returns its name in the result, and the columns that it shows.
    fn column<'q>(self, query: &'q str, sources: &Sources<'q>) -> Alias<'q> {
        let whole = &query[self.expression.start..self.last.end];
        if whole.len() > MAX_BYTES || is_phrase(&query[self.expression.clone()]) {
            return Alias::default();
        }
        if whole == "*" || whole.ends_with(".*") {
            // Only this column needs its table to be understood.
            return Alias {
                name: "name",
                columns: vec!["*"],
                tables: sources.tables.of_star(whole, self.last.start),
                ..Alias::default()
            };
        }
        let expression = &query[self.expression.clone()];
        let name = query[self.last.clone()].trim_matches(['\'', '"', '`', '[', ']']);
        let has_name = name.starts_with(is_in_name);
        let is_own_word =
            name.eq_ignore_ascii_case("end") || expression.to_ascii_lowercase().ends_with(" collate");
        let is_renamed = has_name
            && !is_own_word
            && expression.ends_with(|last: char| is_in_name(last) || ")'\"`]}".contains(last));
        let is_column = has_name && (expression.is_empty() || expression.ends_with('.'));
        let source = self.expression.start..if is_renamed { self.expression.end } else { self.last.end };
        let Shown { mut columns, is_joined } = Shown::by(&query[source.clone()]);
        let tables = sources.tables.of_name(&query[source.clone()], source.start);
        let is_stored = columns.len() == 1 && sources.tables.is_stored(&query[source.clone()], source.start);
        columns.extend(sources.keys.shown_by(query, source));
        let is_count = expression.split_once('(').is_some_and(|(function, _)| is_among(&COUNTS, function));
        let name = if is_renamed || is_column { name } else { whole };
        Alias { name, columns, tables, is_stored, is_count, is_joined }
    }
}

/// Returns whether a text is plain words, as in a sentence that has the word `select`.
fn is_phrase(text: &str) -> bool {
    text.contains(' ')
        && text.split(' ').all(|word| word.chars().all(is_in_name) && !is_among(&["case", "collate"], word))
}

/// A query or a subquery, as far as it has been read.
#[derive(Default)]
struct Query<'q> {
    /// `None` outside a list of columns.
    item: Option<Item>,
    position: usize,
    /// The names that `WITH` gives it, or those in its first list. The later lists of a `UNION` get them too.
    names: Vec<&'q str>,
    has_names: bool,
}

impl<'q> Query<'q> {
    fn end_item(&mut self, query: &'q str, sources: &Sources<'q>) -> Option<Alias<'q>> {
        let alias = self.item.take()?.column(query, sources);
        if !self.has_names {
            self.names.truncate(self.position);
            self.names.push(alias.name);
        }
        let name = self.names.get(self.position).copied().unwrap_or_default();
        self.position += 1;
        (!name.is_empty() && (alias.is_count || !alias.columns.is_empty())).then_some(Alias { name, ..alias })
    }
}

/// Returns the columns that a text ends with, if it is like `WITH t (a, b) AS`.
fn declared_names(before: &str) -> Vec<&str> {
    let near = before[before.ceil_char_boundary(before.len().saturating_sub(MAX_BYTES))..].trim_end();
    let declaration = near.strip_suffix(['s', 'S']).and_then(|rest| rest.strip_suffix(['a', 'A']));
    let list = declaration.and_then(|rest| rest.trim_end().strip_suffix(')')?.rsplit_once('('));
    let names = list.into_iter().flat_map(|(_, list)| list.split(','));
    names.map(|name| name.trim().trim_matches(['"', '`', '[', ']'])).collect()
}

/// Returns the named columns of a query and its subqueries. Any other text has none. Time is linear.
#[must_use]
pub fn aliases_in(query: &str) -> Vec<Alias<'_>> {
    let sources = Sources { tables: Tables::of(query), keys: PickedKeys::of(query) };
    let mut aliases = Vec::new();
    let mut open = Query::default();
    let mut outer = Vec::new();
    for token in (Tokens { query, at: 0 }) {
        let word = &query[token.clone()];
        let begins_list = is_among(&OPENERS, word);
        let begins_item = begins_list || (word == "," && open.item.is_some());
        if begins_item || matches!(word, ")" | "}" | ";") || is_among(&CLOSERS, word) {
            aliases.extend(open.end_item(query, &sources));
        }
        if matches!(word, ")" | "}") {
            open = outer.pop().unwrap_or_default();
        }
        if let Some(item) = &mut open.item {
            item.push(query, token.clone());
        }
        if begins_list {
            open.position = 0;
        }
        match word {
            "(" | "{" => {
                let names = declared_names(&query[..token.start]);
                outer.push(replace(
                    &mut open,
                    Query { has_names: !names.is_empty(), names, ..Query::default() },
                ));
            }
            ";" => open = Query::default(),
            _ if begins_item => open.item = Some(Item::default()),
            _ => open.has_names |= word.eq_ignore_ascii_case("union"),
        }
    }
    aliases.extend(open.end_item(query, &sources));
    aliases.extend(members::members_in(query, &sources.tables));
    aliases
}

/// Returns the tables that a query reads.
#[must_use]
pub fn tables_in(query: &str) -> Vec<&str> {
    Tables::of(query).names()
}
