//! Finds the keys by which a query picks rows from a table of attributes: `SELECT value FROM settings WHERE key = 'smtp_password'`.

use std::ops::Range;

use aesp_records::is_among;

use crate::sql_tokens::Tokens;

/// So many keys of a query are compared with each of its columns.
const MAX_KEYS: usize = 64;

/// A string that a condition compares a column with.
struct Picked<'q> {
    /// The column's table, if the query names it.
    table: &'q str,
    key: &'q str,
    at: usize,
    /// Whether the answer has the column, and so gives each row its own key.
    is_shown: bool,
}

pub(super) struct PickedKeys<'q>(Vec<Picked<'q>>);

impl<'q> PickedKeys<'q> {
    pub(super) fn of(query: &'q str) -> Self {
        let tokens = Vec::from_iter(Tokens { query, at: 0 });
        let words = Vec::from_iter(tokens.iter().map(|token| &query[token.clone()]));
        let is_shown = |column: &str| {
            words.windows(2).any(|pair| pair[0] == column && is_among(&[",", "from", "as"], pair[1]))
        };
        let conditions = (1..words.len()).filter(|at| is_among(&["=", "like", "in"], words[*at]));
        let strings = conditions.flat_map(|at| strings_in(&words[at + 1..]).map(move |key| (at - 1, key)));
        let picked = strings.take(MAX_KEYS).map(|(column, key)| Picked {
            table: table_of(&words[..column]),
            key,
            at: tokens[column].start,
            is_shown: is_shown(words[column]),
        });
        Self(picked.collect())
    }

    /// Returns the keys of the values that an item of a list of columns shows.
    pub(super) fn shown_by(&self, query: &str, item: Range<usize>) -> Vec<&'q str> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let tokens = Tokens { query: &query[..item.end], at: item.start };
        let words = Vec::from_iter(tokens.map(|token| &query[token]));
        let is_measured = words.iter().any(|word| is_among(&["count", "sum", "length", "len"], word));
        let Some(column) = words.iter().position(|word| holds_values(word)) else { return Vec::new() };
        if is_measured {
            return Vec::new();
        }
        // A pivot has its own condition: `max(CASE WHEN key = 'dob' THEN value END)`.
        let has_own = self.0.iter().any(|picked| item.contains(&picked.at));
        let table = table_of(&words[..column]);
        let applies = |picked: &&Picked<'_>| {
            let is_same_table = picked.table == table || picked.table.is_empty() || table.is_empty();
            if has_own { item.contains(&picked.at) } else { is_same_table && !picked.is_shown }
        };
        self.0.iter().filter(applies).map(|picked| picked.key).collect()
    }
}

/// Returns the string, or the list of strings, that some tokens begin with.
fn strings_in<'q>(words: &[&'q str]) -> impl Iterator<Item = &'q str> {
    let (items, most) = match words {
        ["(", items @ ..] => (items, MAX_KEYS),
        _ => (words, 1),
    };
    let strings = items.iter().step_by(2).take(most).map_while(|word| word.strip_prefix(['\'', '"']));
    strings.map(|string| string.trim_matches(['\'', '"', '%']))
}

/// Returns the table's name that the tokens before a column end with.
fn table_of<'q>(before: &[&'q str]) -> &'q str {
    match before {
        [.., table, "."] => table,
        _ => "",
    }
}

fn holds_values(column: &str) -> bool {
    let name = column.trim_matches(['"', '`', '[', ']']);
    name.ends_with("Value")
        || is_among(&["answer", "response", "text"], name)
        || name.split('_').any(|word| is_among(&["value", "val", "v"], word))
}
