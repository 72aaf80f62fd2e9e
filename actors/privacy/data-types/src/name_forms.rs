//! Recognises the members that give one form of the name above them: `"name": {"legal": …, "label": …}`.

use crate::{
    keys::{Keys, Role},
    rule::is_among,
};
use aesp_values::{places, plausible};

#[rustfmt::skip]
const VARIANTS: [&str; 14] = [
    "legal", "official", "preferred", "formal", "informal", "usual", "nick", "maiden", "alias", "known_as", "knownAs", "complete", "sortable",
    "unstructured",
];
/// The definitions of forms and the files of translations have these too.
const DISPLAYS: [&str; 7] = ["label", "display", "descriptor", "rendered", "short", "long", "original"];

/// Returns whether a member has the name above it in one of its forms.
pub fn is_form(member: &str) -> bool {
    is_among(&VARIANTS, member) || is_among(&DISPLAYS, member)
}

/// Returns whether a member such as `label` says how the field is shown, and not whose name it has.
pub fn is_caption(keys: &Keys, member: &str, value: &str) -> bool {
    let last_step = member.rsplit('.').next().unwrap_or(member);
    if !is_among(&DISPLAYS, last_step) {
        return false;
    }
    let words = keys.read(value.as_bytes());
    !plausible::full_name(value) || places::names_place(value) || words.is_field() || words.role != Role::None
}
