//! Divides a value that a query has joined from several columns, and perhaps from several rows.

use std::{ops::Range, sync::LazyLock};

use regex::bytes::{Match, Regex};

use crate::patterns::ascii;

/// What may stand between rows, the least likely in a row first.
const SEPARATORS: [&str; 5] = ["\n", ";", "|", "],", ","];

/// Returns the rows, if a separator leaves one of the e-mail addresses in each. Those begin at `addresses`, in order.
#[must_use]
pub fn rows(text: &str, addresses: &[usize]) -> Option<Vec<Range<usize>>> {
    // The items of a list are records already.
    if addresses.len() < 2 || (text.starts_with('[') && is_json(text)) {
        return None;
    }
    let has_one_each = |rows: &Vec<Range<usize>>| {
        rows.len() == addresses.len()
            && rows.iter().zip(addresses).all(|(row, address)| row.contains(address))
    };
    SEPARATORS.into_iter().map(|separator| split(text, separator)).find(has_one_each)
}

/// Returns the strings and long numbers of a list or an object of JSON, so that masks leave its structure. Of another text it returns the `rows`, or all.
#[must_use]
pub fn cells(text: &str, rows: Option<Vec<Range<usize>>>) -> Vec<Range<usize>> {
    static SCALAR: LazyLock<Regex> = LazyLock::new(|| ascii(r#""(?:[^"\\]|\\.)*"|[0-9]{4,}"#));
    let content = |found: Match<'_>| {
        let quote = usize::from(found.as_bytes().starts_with(b"\""));
        found.start() + quote..found.end() - quote
    };
    let whole = 0..text.len();
    if is_json(text) {
        SCALAR.find_iter(text.as_bytes()).map(content).collect()
    } else {
        rows.unwrap_or_else(|| vec![whole])
    }
}

/// Returns what a range has of each of some parts, which are in order.
pub fn overlaps(range: Range<usize>, parts: &[Range<usize>]) -> impl Iterator<Item = Range<usize>> {
    let first = parts.partition_point(|part| part.end <= range.start);
    let overlapping = parts[first..].iter().take_while(move |part| part.start < range.end);
    overlapping.map(move |part| part.start.max(range.start)..part.end.min(range.end))
}

/// A program may also have joined strings with brackets and quotes of its own, and anything between them.
fn is_json(text: &str) -> bool {
    static JSON: LazyLock<Regex> =
        LazyLock::new(|| ascii(r#"^[\[{](?:"(?:[^"\\]|\\.)*"|null|true|false|[-0-9.,: \[\]{}])*[\]}]$"#));
    text.starts_with(['[', '{']) && text.contains('"') && JSON.is_match(text.as_bytes())
}

fn split(text: &str, separator: &str) -> Vec<Range<usize>> {
    let mut start = 0;
    let mut parts = Vec::new();
    for part in text.split(separator) {
        parts.push(start..start + part.len());
        start += part.len() + separator.len();
    }
    parts
}
