//! Recognises the names of two people in one value: `Ann & Bob Polglase`, `Mr and Mrs J Rosevear`.

use aesp_records::is_among;

use crate::{
    everyday, names,
    plausible::{self, leading_name},
};

const MAX_BYTES: usize = 128;
const CONJUNCTIONS: [&str; 9] = [" & ", " and ", " und ", " + ", " / ", " c/o ", " t/a ", "&", "/"];
/// Words of firms, departments and captions.
#[rustfmt::skip]
const NOT_IN_COUPLES: [&str; 22] = [
    "son", "sons", "söhne", "daughters", "brothers", "bros", "co", "partner", "partners", "associates", "limited", "llp", "kg", "ag",
    "research", "development", "marketing", "finance", "operations", "terms", "first", "last",
];

fn is_partner(value: &str) -> bool {
    value.len() > 1
        && value.starts_with(char::is_uppercase)
        && plausible::name(value)
        && leading_name(value) == value
        && !value.split([' ', ',', '.']).any(|word| is_among(&NOT_IN_COUPLES, word))
}

fn is_couple(value: &str) -> bool {
    value.len() <= MAX_BYTES
        && partners(value).is_some_and(|(one, other)| is_partner(one) && is_partner(other))
}

fn partners(value: &str) -> Option<(&str, &str)> {
    let may_join = |run: &[u8; 2]| matches!(run, [b' ', b'+' | b'a' | b'u'] | [b'&' | b'/', _]);
    if !value.as_bytes().array_windows().any(may_join) {
        return None;
    }
    let has_space = value.contains(' ');
    let mut possible = CONJUNCTIONS.iter().filter(|conjunction| has_space || !conjunction.starts_with(' '));
    possible.find_map(|conjunction| value.split_once(conjunction))
}

/// For keys such as `customer_name`.
pub fn name_or_couple(value: &str) -> bool {
    plausible::name(value) || is_couple(value) || names::is_inverted_without_space(value)
}

/// For `full_name`, under which code hosts keep a repository's path: `Acme/Hello-World`. Airlines write `BYRON/ADA`.
pub fn name_not_path(value: &str) -> bool {
    !is_path(value) && name_or_couple(value)
}

/// Returns whether a value is like `Acme/Hello-World`.
pub fn is_path(value: &str) -> bool {
    value.contains('/') && !value.contains(' ') && value.contains(char::is_lowercase)
}

/// Returns whether a value is a couple with a full name, in which not all words are common: `Joy and Ray Nankervis`, `Mr & Mrs Patel`.
pub fn names_people(value: &str) -> bool {
    is_couple(value) && partners(value).is_some_and(|(one, other)| is_full_name(one) || is_full_name(other))
}

fn is_full_name(value: &str) -> bool {
    plausible::full_name(value) && !everyday::is_ordinary_phrase(value)
}

/// For keys such as `owner`, whose value may as well be a role or a firm.
pub fn full_name_or_couple(value: &str) -> bool {
    let has_full_name = |(one, other)| plausible::full_name(one) || plausible::full_name(other);
    is_full_name(value)
        || crate::east_asian::is_name(value)
        || names::is_inverted_without_space(value)
        || (is_couple(value) && partners(value).is_some_and(has_full_name))
}

/// Returns the name of the person or the couple that a text begins with.
pub fn leading(text: &str) -> &str {
    let first = leading_name(text);
    let after = &text[first.len()..];
    let Some(rest) = CONJUNCTIONS.iter().find_map(|conjunction| after.strip_prefix(conjunction)) else {
        return first;
    };
    let both = &text[..text.len() - rest.len() + leading_name(rest).len()];
    if is_couple(both) { both } else { first }
}
