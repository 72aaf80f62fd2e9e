//! Confirms that capitalised words are a person's name: by a common given name, or by a mail address that spells them.

use std::sync::LazyLock;

use aesp_records::is_among;
use ahash::AHashSet;
use unicode_normalization::UnicodeNormalization;

use crate::{names, plausible};

/// The limit of RFC 5321 §4.5.3.1.3.
const MAX_ADDRESS_BYTES: usize = 256;
/// A shorter word is in an address by chance.
const MIN_LETTERS: usize = 3;
/// Frequent given names of many languages, without those that are also words or well-known places.
const GIVEN_NAMES: &str = include_str!("given_names.txt");
/// Frequent given names that are English words too, but that programs rarely give to a variable.
#[rustfmt::skip]
const ALSO_WORDS: [&str; 48] = [
    "mark", "will", "grace", "rose", "frank", "jack", "hope", "joy", "dawn", "may", "april", "june", "rob", "sue", "guy", "holly", "ivy", "lily",
    "daisy", "amber", "faith", "victor", "chase", "drew", "dean", "glen", "cliff", "carol", "heather", "hazel", "olive", "robin", "sandy", "penny",
    "nick", "bob", "bill", "ruby", "grant", "don", "art", "jan", "jun", "miles", "rich", "summer", "dale", "august",
];

static GIVEN: LazyLock<AHashSet<&str>> = LazyLock::new(|| GIVEN_NAMES.split_ascii_whitespace().collect());

/// Returns whether a name has a common given name among its first two words, or after its comma. A title such as `Mrs` says as much.
pub fn has_given_name(value: &str) -> bool {
    if names::after_salutation(value).is_some() {
        return true;
    }
    let given = value.split_once(',').map_or(value, |(_, given)| given.trim_start());
    given.split([' ', '-']).take(2).any(|word| GIVEN.contains(letters(word).as_str()))
}

/// Returns whether a value is a full name that has a common given name.
pub fn is_common_full_name(value: &str) -> bool {
    plausible::full_name(value) && has_given_name(value)
}

/// Returns whether a value is two or three words in lower case, of which the first is a common given name: `john smith`.
pub fn is_lower_case_name(value: &str) -> bool {
    let Some((given, rest)) = value.split_once(' ') else { return false };
    value.chars().all(|sign| sign.is_lowercase() || matches!(sign, ' ' | '-' | '\''))
        && rest.matches(' ').count() <= 1
        && GIVEN.contains(letters(given).as_str())
}

/// Returns whether a mail address has a name's last word after its first initial. A company's name is in the domain too.
pub fn spells(address: &str, name: &str) -> bool {
    if address.len() > MAX_ADDRESS_BYTES {
        return false;
    }
    let Some((local, domain)) = address.split_once('@') else { return false };
    let Some((first, last)) = name.rsplit_once(' ') else { return false };
    let last = letters(last);
    let local = letters(local);
    let has_initial = |before: &str| !before.is_empty() && letters(first).starts_with(&before[..1]);
    last.len() >= MIN_LETTERS
        && local.strip_suffix(&last).is_some_and(has_initial)
        && !letters(domain).contains(&last)
}

/// Returns a text's Latin letters, in lower case and without accents.
pub fn letters(text: &str) -> String {
    text.nfd().filter(char::is_ascii_alphabetic).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Returns whether an everyday word is also a frequent given name.
pub fn is_also_word(word: &str) -> bool {
    is_among(&ALSO_WORDS, word)
}
