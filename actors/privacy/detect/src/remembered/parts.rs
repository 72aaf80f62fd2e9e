//! The parts of a full name or a postal address, which later texts have alone.

use aesp_values::{
    everyday::{is_common_word, is_distinctive, is_of_sentence},
    given_names, names, places, postal,
};

use super::PERSON;
use crate::{DataType, Finding};

/// A shorter name is also an abbreviation or a word of another language, unless it is a common given name.
const MIN_NAME_LETTERS: usize = 4;

/// A finding's value.
#[derive(Clone, Copy)]
pub(super) struct Hidden<'a> {
    pub(super) data_type: &'a DataType,
    pub(super) value: &'a str,
    pub(super) is_certain: bool,
}

impl<'a> From<&'a Finding> for Hidden<'a> {
    fn from(finding: &'a Finding) -> Self {
        Self { data_type: &finding.data_type, value: &finding.value, is_certain: finding.is_certain }
    }
}

/// Returns the words of a certain full name, or what the commas of a certain address divide.
pub(super) fn of(hidden: Hidden<'_>) -> impl Iterator<Item = &str> {
    let whole = |data_type: &str| {
        let is_whole = hidden.data_type.name == data_type
            && hidden.is_certain
            && hidden.value.contains([' ', ',', '-', '^']);
        if is_whole { hidden.value } else { "" }
    };
    let is_part = move |word: &&str| word.len() < hidden.value.len() && !is_of_sentence(hidden.value, word);
    let name = names::with_former_name(whole(PERSON));
    let words = names::words(if is_firm(name) { "" } else { name }).filter(is_part);
    words.chain(postal::parts(whole("LOCATION")))
}

/// Returns whether a name of three words or more ends with a kind of business: `Great Lakes Food Market`.
fn is_firm(name: &str) -> bool {
    let Some((others, last)) = name.rsplit_once(' ') else { return false };
    others.contains(' ') && places::names_place(last) && !given_names::has_given_name(name)
}

/// Returns whether a part is sought everywhere. Any other is remembered as a cell.
pub(super) fn is_sought_alone(hidden: Hidden<'_>, part: &str) -> bool {
    if hidden.data_type.name == PERSON {
        is_telling_word(hidden.value, part)
    } else {
        postal::is_address(part)
    }
}

/// Returns whether a word of a name means its person also where it stands alone. A firm's words and a remark's don't.
pub(crate) fn is_telling_word(name: &str, word: &str) -> bool {
    let name = names::with_former_name(name);
    (word.chars().count() >= MIN_NAME_LETTERS || given_names::has_given_name(word))
        && name.contains(word)
        && is_distinctive(word)
        && !is_common_word(word)
        && !is_of_sentence(name, word)
        && !places::names_place(name)
}
