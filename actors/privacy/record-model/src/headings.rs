//! Reads a heading amid its decoration.

use std::borrow::Cow;

use crate::words::is_among;

/// The types of SQL that a column is commonly cast to.
#[rustfmt::skip]
pub const SQL_TYPES: [&str; 14] = [
    "text", "varchar", "char", "character", "bpchar", "citext", "string", "bytea", "date", "timestamp", "int", "integer", "bigint", "numeric",
];

/// The labels of a name with its postal address.
#[rustfmt::skip]
pub const BLOCK_LABELS: [&str; 17] = [
    "bill to", "billed to", "ship to", "shipped to", "sold to", "deliver to", "invoice to", "billing address", "shipping address", "delivery address",
    "invoice address", "mailing address", "rechnungsadresse", "lieferadresse", "rechnungsanschrift", "lieferanschrift", "adresse de livraison",
];
/// These need a colon, because they also head the columns of tables.
pub const SHORT_LABELS: [&str; 8] =
    ["address", "adresse", "customer", "buyer", "recipient", "consignee", "patient", "employee"];

/// How tags, the targets of links, character references and the names of emoji begin and end.
const MARKUP: [(&str, char); 6] =
    [("<", '>'), ("](", ')'), ("&uarr", ';'), ("&darr", ';'), ("&varr", ';'), (" :", ':')];
const SORTING: [&str; 6] = ["sort", "sorted", "sortable", "unsorted", "ascending", "descending"];
/// The other words of a hint such as `activate to sort column`.
const IN_HINTS: [&str; 7] = ["click", "activate", "to", "by", "this", "column", ""];

/// Returns a heading without markup and without words about sorting. Keys are read past other signs anyway.
#[must_use]
pub fn undecorated(heading: Cow<'_, str>) -> Cow<'_, str> {
    if !heading.contains([' ', '\n', '\r', '<', ']', '&']) {
        return heading;
    }
    let mut text = heading.to_string();
    for (open, close) in MARKUP {
        let mut parts = text.split(open);
        let mut rest = String::from(parts.next().unwrap_or_default());
        for part in parts {
            match part.split_once(close) {
                Some((_, after)) => rest.extend([" ", after]),
                None => rest.extend([open, part]),
            }
        }
        text = rest;
    }
    let words = without_sorting(&text);
    if words.is_empty() { heading } else { Cow::Owned(words.join(" ")) }
}

fn without_sorting(text: &str) -> Vec<&str> {
    let is_in =
        |list: &[&str], word: &str| is_among(list, word.trim_matches(|sign: char| !sign.is_alphanumeric()));
    let mut words: Vec<_> = text.split_whitespace().collect();
    if matches!(words[..], [first, "by" | "By", _, ..] if is_in(&SORTING, first)) {
        words.drain(..2);
    }
    let hint = words.iter().rev().take_while(|word| is_in(&SORTING, word) || is_in(&IN_HINTS, word));
    if hint.clone().any(|word| is_in(&SORTING, word)) {
        let end = words.len() - hint.count();
        words.truncate(end);
    }
    words
}

/// Returns whether a character is an arrow, a triangle or an emoji.
#[must_use]
pub fn is_icon(sign: char) -> bool {
    matches!(sign, '←'..='⇿' | '▲'..='◅' | '☀'..='➿' | '⬀'..='⯿' | '\u{fe0f}' | '\u{1f300}'..='\u{1faff}')
}

/// Returns whether a text ends with a cast of PostgreSQL.
#[must_use]
pub fn is_cast(text: &str) -> bool {
    let Some((_, target)) = text.rsplit_once("::") else { return false };
    // A capitalised word is a type of a programming language.
    let name = target.split(['(', ' ']).next().unwrap_or_default();
    is_among(&SQL_TYPES, name) && !(name.starts_with(char::is_uppercase) && name.contains(char::is_lowercase))
}

/// Returns whether a label, without its colon, stands above a name with its postal address.
#[must_use]
pub fn heads_block(label: &str) -> bool {
    is_among(&BLOCK_LABELS, label) || is_among(&SHORT_LABELS, label)
}

/// Returns the usual heading that a narrow column has cut short: `last_name` for `last_n…`.
#[must_use]
pub fn completed(heading: &str) -> Option<&'static str> {
    /// Each with how many of its bytes tell it from other headings.
    #[rustfmt::skip]
    const USUAL: [(&str, usize); 15] = [
        ("first_name", 7), ("last_name", 6), ("lastname", 5), ("firstname", 6), ("full_name", 6), ("given_name", 5), ("family_name", 8),
        ("surname", 4), ("date_of_birth", 6), ("birth_date", 4), ("birthdate", 6), ("phone_number", 4), ("email_address", 4),
        ("password", 5), ("postal_code", 5),
    ];
    let start =
        heading.strip_suffix('…').or(heading.strip_suffix("..."))?.to_ascii_lowercase().replace(' ', "_");
    USUAL
        .iter()
        .find(|(whole, least)| start.len() >= *least && whole.starts_with(&start))
        .map(|(whole, _)| *whole)
}
