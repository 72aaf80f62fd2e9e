//! Finds the names that a query of SQL gives to its columns: `SELECT c.last_name AS who`.

use std::ops::Range;

use aesp_records::is_among;

use crate::expressions::{MAX_BYTES, is_in_name, shown_columns};

/// The words after which a list of columns begins, and those before which it ends.
const OPENERS: [&str; 2] = ["select", "returning"];
const CLOSERS: [&str; 7] = ["from", "into", "where", "union", "except", "intersect", "limit"];
const MODIFIERS: [&str; 2] = ["distinct", "all"];

/// A column of a query's result that has a name of its own.
#[derive(Debug, PartialEq, Eq)]
pub struct Alias<'q> {
    /// The name, without quotes.
    pub name: &'q str,
    /// The columns whose values it shows.
    pub columns: Vec<&'q str>,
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

    fn alias(self, query: &str) -> Option<Alias<'_>> {
        let expression = &query[self.expression];
        let is_complete = expression.ends_with(|last: char| is_in_name(last) || ")'\"`]".contains(last));
        let name = query[self.last].trim_matches(['\'', '"', '`', '[', ']']);
        if !is_complete
            || expression.len() > MAX_BYTES
            || name.len() > MAX_BYTES
            || !name.starts_with(is_in_name)
        {
            return None;
        }
        let columns = shown_columns(selected(expression));
        (!columns.is_empty()).then_some(Alias { name, columns })
    }
}

/// Returns what an expression selects if it is a subquery, and else all of it.
fn selected(expression: &str) -> &str {
    let mut tokens = Tokens { query: expression, at: 0 };
    let mut take = |word: &str| tokens.find(|token| expression[token.clone()].eq_ignore_ascii_case(word));
    let column = take("select").zip(take("from"));
    match column {
        Some((select, from)) if expression[..select.start].trim_end() == "(" => {
            expression[select.end..from.start].trim()
        }
        _ => expression,
    }
}

/// Returns the aliases of a query and its subqueries. Any other text has none. Time is linear.
#[must_use]
pub fn aliases_in(query: &str) -> Vec<Alias<'_>> {
    let mut aliases = Vec::new();
    // `None` outside a list of columns.
    let mut item: Option<Item> = None;
    let mut outer_items = Vec::new();
    for token in (Tokens { query, at: 0 }) {
        let word = &query[token.clone()];
        let begins_item = is_among(&OPENERS, word) || (word == "," && item.is_some());
        if begins_item || matches!(word, ")" | ";") || is_among(&CLOSERS, word) {
            aliases.extend(item.take().and_then(|item| item.alias(query)));
        }
        if word == ")" {
            item = outer_items.pop().flatten();
        }
        if let Some(item) = &mut item {
            item.push(query, token);
        }
        if word == "(" {
            outer_items.push(item.take());
        } else if begins_item {
            item = Some(Item::default());
        }
    }
    aliases.extend(item.and_then(|item| item.alias(query)));
    aliases
}
