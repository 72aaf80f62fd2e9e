//! What a member's name says about its place: an item's number, a row's label, or a part of the value above it.

use aesp_data_types::{keys::Key, rule::is_among};
use aesp_decode::{classes::Classes, json::Step};

#[inline]
pub(super) fn is_part_of_birth_date(outer: Key<'_>, name: &str) -> bool {
    outer.rules.first().is_some_and(|rule| rule.row.name == "DATE_OF_BIRTH")
        && is_among(&["day", "month", "year", "dd", "mm", "yyyy"], name)
}

#[inline]
pub(super) fn is_part_of_address(outer: Key<'_>, name: &str) -> bool {
    outer.rules.first().is_some_and(|rule| rule.row.name == "LOCATION")
        && is_among(&["suite", "unit", "apt", "flat", "building"], name)
}

/// Returns whether an element of UBL only encloses the name of the party above it.
pub(super) fn is_party(name: &str) -> bool {
    matches!(name.strip_prefix("cac:").unwrap_or(name), "Party" | "PartyName")
}

/// Returns the place of an item, also of a list that is written as a map from numbers.
#[inline(always)]
pub(super) fn index(step: Step<'_>) -> Option<usize> {
    match step {
        Step::Index(index) => Some(index),
        Step::Name(name) if name.starts_with(|first: char| first.is_ascii_digit()) => name.parse().ok(),
        Step::Name(_) => None,
    }
}

/// Returns whether a name is an address or has a long number, which isn't that of a standard.
pub(super) fn is_row_label(name: &str, column: Key<'_>) -> bool {
    let is_address = name.find('@').is_some_and(|at| at > 0 && !name.contains("@odata"));
    is_address || (name.bytes().filter(u8::is_ascii_digit).count() >= 3 && !names_standard(name, column))
}

/// Returns whether a name says how a field's value is written. Outside a phone number, `E164` is an employee.
fn names_standard(name: &str, field: Key<'_>) -> bool {
    let name = name.replace(['_', '-', '.'], "").to_ascii_lowercase();
    let is_phone = field.rules.first().is_some_and(|rule| rule.row.name == "PHONE_NUMBER");
    let standards = ["aes256", "sha256", "sha512", "iso3166", "iso8601", "rfc3339", "rfc3966"];
    standards.iter().any(|standard| name.contains(standard)) || (is_phone && name.contains("e164"))
}

#[inline]
pub(super) fn is_id(name: &str) -> bool {
    let classes = Classes::of(name.as_bytes());
    classes.has(Classes::DIGIT) || (classes.has(Classes::SIGN) && name.contains('@'))
}
