//! Finds the names that a query of SQL gives to its columns: `SELECT c.last_name AS who`.

mod attributes;

use std::{mem::take, ops::Range};

use aesp_records::is_among;

use self::attributes::PickedKeys;
use crate::expressions::{MAX_BYTES, is_concatenation, is_in_name, shown_columns};

/// The words after which a list of columns begins, and those before which it ends.
const OPENERS: [&str; 2] = ["select", "returning"];
const CLOSERS: [&str; 7] = ["from", "into", "where", "union", "except", "intersect", "limit"];
const OBJECTS: [&str; 4] = ["json_object", "jsonb_object", "json_build_object", "jsonb_build_object"];
const MODIFIERS: [&str; 2] = ["distinct", "all"];

/// A column of a query's result.
#[derive(Debug, Default)]
pub struct Alias<'q> {
    /// The name, without quotes.
    pub name: &'q str,
    /// The columns whose values it shows.
    pub columns: Vec<&'q str>,
    /// Whether it counts rows.
    pub is_count: bool,
    /// Whether it joins its columns to each other or to strings.
    pub is_joined: bool,
}

/// The words, strings and signs of a query, without its comments.
struct Tokens<'q> {
    query: &'q str,
    at: usize,
}

impl Iterator for Tokens<'_> {
    type Item = Range<usize>;

    fn next(&mut self) -> Option<Range<usize>> {
        loop {
            let rest = self.query[self.at..].trim_start();
            let start = self.query.len() - rest.len();
            let first = rest.chars().next()?;
            let through =
                |closer: &str| rest[1..].find(closer).map_or(rest.len(), |at| 1 + at + closer.len());
            let length = match rest.as_bytes() {
                [b'-', b'-', ..] => through("\n"),
                [b'/', b'*', ..] => through("*/"),
                [b'\'' | b'"' | b'`', ..] => through(&rest[..1]),
                [b'[', ..] => through("]"),
                _ if is_in_name(first) => rest.find(|sign| !is_in_name(sign)).unwrap_or(rest.len()),
                _ => first.len_utf8(),
            };
            self.at = start + length;
            if !rest.starts_with("--") && !rest.starts_with("/*") {
                return Some(start..self.at);
            }
        }
    }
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
    fn column<'q>(self, query: &'q str, keys: &PickedKeys<'q>) -> Alias<'q> {
        let whole = &query[self.expression.start..self.last.end];
        if whole.len() > MAX_BYTES {
            return Alias::default();
        }
        let expression = &query[self.expression.clone()];
        let name = query[self.last.clone()].trim_matches(['\'', '"', '`', '[', ']']);
        let has_name = name.starts_with(is_in_name);
        let is_renamed =
            has_name && expression.ends_with(|last: char| is_in_name(last) || ")'\"`]".contains(last));
        let is_column = has_name && (expression.is_empty() || expression.ends_with('.'));
        let results = results(without_window(selected(if is_renamed { expression } else { whole })));
        let source = self.expression.start..if is_renamed { self.expression.end } else { self.last.end };
        let columns =
            results.into_iter().flat_map(shown_columns).chain(keys.shown_by(query, source)).collect();
        let is_count =
            expression.split_once('(').is_some_and(|(function, _)| is_among(&["count", "sum"], function));
        let name = if is_renamed || is_column { name } else { "" };
        Alias { name, columns, is_count, is_joined: is_concatenation(whole) }
    }
}

/// A query or a subquery, as far as it has been read.
#[derive(Default)]
struct Query<'q> {
    /// `None` outside a list of columns.
    item: Option<Item>,
    position: usize,
    /// The names in its first list. The later lists of a `UNION` get them too.
    names: Vec<&'q str>,
    is_union: bool,
}

impl<'q> Query<'q> {
    fn end_item(&mut self, query: &'q str, keys: &PickedKeys<'q>) -> Option<Alias<'q>> {
        let alias = self.item.take()?.column(query, keys);
        if !self.is_union {
            self.names.truncate(self.position);
            self.names.push(alias.name);
        }
        let name = self.names.get(self.position).copied().unwrap_or_default();
        self.position += 1;
        (!name.is_empty() && (alias.is_count || !alias.columns.is_empty())).then_some(Alias { name, ..alias })
    }
}

/// Returns what an expression selects if it is a subquery, and else all of it without the brackets around it.
fn selected(expression: &str) -> &str {
    let mut tokens = Tokens { query: expression, at: 0 };
    let mut take = |word: &str| tokens.find(|token| expression[token.clone()].eq_ignore_ascii_case(word));
    let column = take("select").zip(take("from"));
    match column {
        Some((select, from)) if expression[..select.start].trim_end() == "(" => {
            expression[select.end..from.start].trim()
        }
        _ => match expression.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')) {
            // `(a) || (b)` has none.
            Some(inside)
                if inside.find('(') <= inside.find(')') && inside.contains('(') == inside.contains(')') =>
            {
                inside.trim()
            }
            _ => expression,
        },
    }
}

/// Returns an expression without the clauses that choose and order its rows: `FILTER`, `OVER`, `WITHIN GROUP`, `COLLATE`.
fn without_window(expression: &str) -> &str {
    let mut depth = 0_usize;
    for token in (Tokens { query: expression, at: 0 }) {
        let word = &expression[token.clone()];
        let call = expression[..token.start].trim_end();
        let is_window = is_among(&["filter", "over", "within"], word) && call.ends_with(')');
        if depth == 0 && (is_window || word.eq_ignore_ascii_case("collate")) {
            return call;
        }
        depth = (depth + usize::from(word == "(")).saturating_sub(usize::from(word == ")"));
    }
    expression
}

/// Returns the members of the objects that a query builds: `json_object('who', last_name)`.
fn members_in(query: &str) -> Vec<Alias<'_>> {
    let mut members = Vec::new();
    // For each open bracket that builds an object, where its arguments begin.
    let mut calls: Vec<Option<Vec<usize>>> = Vec::new();
    let mut previous = "";
    for token in (Tokens { query, at: 0 }) {
        let word = &query[token.clone()];
        if let ("," | ")", Some(Some(starts))) = (word, calls.last_mut()) {
            if let [.., name, value] = starts[..]
                && starts.len().is_multiple_of(2)
                && token.start - name <= MAX_BYTES
            {
                let expression = query[value..token.start].trim();
                members.push(Alias {
                    name: query[name..value - 1].trim().trim_matches(['\'', '"']),
                    columns: shown_columns(expression),
                    is_count: false,
                    is_joined: is_concatenation(expression),
                });
            }
            starts.push(token.end);
        }
        match word {
            "(" => calls.push(is_among(&OBJECTS, previous).then(|| vec![token.end])),
            ")" => _ = calls.pop(),
            _ => {}
        }
        previous = word;
    }
    members
}

/// Returns the branches of an expression if it is a `CASE` or an `IIF`, and else all of it.
fn results(expression: &str) -> Vec<&str> {
    let mut tokens = Tokens { query: expression, at: 0 };
    let first = tokens.next().map_or("", |token| &expression[token]);
    let is_call = is_among(&["iif", "if"], first);
    if !is_call && !first.eq_ignore_ascii_case("case") {
        return vec![expression];
    }
    let mut results = Vec::new();
    let mut start = None;
    let mut depth = 0_usize;
    for token in tokens {
        let word = &expression[token.clone()];
        let is_comma = is_call && depth == 1 && word == ",";
        let begins = is_comma || is_among(&["then", "else"], word);
        if begins || is_among(&["when", "end"], word) || (is_call && depth == 1 && word == ")") {
            results.extend(start.map(|start| expression[start..token.start].trim()));
            start = begins.then_some(token.end);
        }
        depth = (depth + usize::from(word == "(")).saturating_sub(usize::from(word == ")"));
    }
    results
}

/// Returns the named columns of a query and its subqueries. Any other text has none. Time is linear.
#[must_use]
pub fn aliases_in(query: &str) -> Vec<Alias<'_>> {
    let keys = PickedKeys::of(query);
    let mut aliases = Vec::new();
    let mut open = Query::default();
    let mut outer = Vec::new();
    for token in (Tokens { query, at: 0 }) {
        let word = &query[token.clone()];
        let begins_list = is_among(&OPENERS, word);
        let begins_item = begins_list || (word == "," && open.item.is_some());
        if begins_item || matches!(word, ")" | ";") || is_among(&CLOSERS, word) {
            aliases.extend(open.end_item(query, &keys));
        }
        if word == ")" {
            open = outer.pop().unwrap_or_default();
        }
        if let Some(item) = &mut open.item {
            item.push(query, token);
        }
        if begins_list {
            open.position = 0;
        }
        match word {
            "(" => outer.push(take(&mut open)),
            ";" => open = Query::default(),
            _ if begins_item => open.item = Some(Item::default()),
            _ => open.is_union |= word.eq_ignore_ascii_case("union"),
        }
    }
    aliases.extend(open.end_item(query, &keys));
    aliases.extend(members_in(query));
    aliases
}
