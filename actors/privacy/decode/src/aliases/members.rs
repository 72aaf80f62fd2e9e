//! Finds the members of the objects that a query builds: `json_object('who', last_name)`, `json_set(meta, '$.who', last_name)`.

use std::ops::Range;

use aesp_records::is_among;

use super::{Alias, tables::Tables};
use crate::{
    expressions::{MAX_BYTES, OBJECTS, SETTERS, Shown},
    sql_tokens::Tokens,
};

/// The open bracket of a function whose arguments are names and values in turn.
struct Call {
    /// The tokens before its arguments, from the first name on.
    dividers: Vec<Range<usize>>,
    /// Whether its names are paths.
    has_paths: bool,
}

impl Call {
    fn of(function: &str, bracket: Range<usize>) -> Option<Self> {
        if is_among(&SETTERS, function) {
            return Some(Self { dividers: Vec::new(), has_paths: true });
        }
        is_among(&OBJECTS, function).then(|| Self { dividers: vec![bracket], has_paths: false })
    }

    /// Returns the member whose value ends at an offset.
    fn member<'q>(&self, query: &'q str, end: usize, tables: &Tables<'q>) -> Option<Alias<'q>> {
        let [.., before_name, before_value] = &self.dividers[..] else { return None };
        if !self.dividers.len().is_multiple_of(2) || end - before_name.end > MAX_BYTES {
            return None;
        }
        let name = query[before_name.end..before_value.start].trim().trim_matches(['\'', '"']);
        let value = &query[before_value.end..end];
        let Shown { columns, is_joined } = Shown::by(value);
        Some(Alias {
            name: if self.has_paths { last_name_in(name)? } else { name },
            columns,
            tables: tables.of_name(value, before_value.end),
            is_joined,
            ..Alias::default()
        })
    }
}

/// Returns the `who` of `$.a.who[0]` and of PostgreSQL's `{a,who}`.
fn last_name_in(path: &str) -> Option<&str> {
    let mut steps = path.rsplit(['.', ',', '{', '}', '[', ']', '"']).map(str::trim);
    steps.find(|step| step.contains(char::is_alphabetic))
}

pub(super) fn members_in<'q>(query: &'q str, tables: &Tables<'q>) -> Vec<Alias<'q>> {
    let mut members = Vec::new();
    let mut brackets: Vec<Option<Call>> = Vec::new();
    let mut previous = "";
    for token in (Tokens { query, at: 0 }) {
        let word = &query[token.clone()];
        // The standard writes `'who': last_name` or `'who' VALUE last_name`. Two colons are a cast.
        let follows_name = previous.ends_with('\'') && !query[token.end..].starts_with(':');
        let divides = matches!(word, "," | ")") || (follows_name && is_among(&[":", "value"], word));
        if divides && let Some(Some(call)) = brackets.last_mut() {
            members.extend(call.member(query, token.start, tables));
            call.dividers.push(token.clone());
        }
        match word {
            "(" => brackets.push(Call::of(previous, token)),
            ")" => _ = brackets.pop(),
            _ => {}
        }
        previous = word;
    }
    members
}
