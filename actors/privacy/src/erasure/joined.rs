//! Finds a subject's values in one that joins several people's, as `group_concat` does. Pure.

use aesp_values::postal;

use crate::{people::is_name, tokens::OpenToken};

const SEPARATORS: [char; 4] = [',', ';', '|', '\n'];

/// Returns what shows a person's value in a joined one: a street, a name or a date of birth. A town is many people's.
pub(super) fn telling_item(token: &OpenToken) -> Option<&str> {
    match token.data_type.as_str() {
        "LOCATION" => token.value.split(SEPARATORS).map(str::trim).find(|part| postal::has_house(part)),
        "PERSON" | "DATE_OF_BIRTH" => Some(&token.value),
        _ => None,
    }
}

/// Returns the items of a value that is nobody's own.
pub(super) fn items(token: &OpenToken) -> Vec<&str> {
    if !token.ownership.owners.is_empty() {
        return Vec::new();
    }
    let items =
        Vec::from_iter(token.value.split(SEPARATORS).flat_map(|item| item.split(" / ")).map(str::trim));
    // `Byron, Ada` is one name.
    let is_inverted_name = is_name(&token.data_type)
        && items.len() == 2
        && token.value.contains(", ")
        && !items.iter().all(|item| item.contains(' '));
    if is_inverted_name { Vec::new() } else { items }
}
