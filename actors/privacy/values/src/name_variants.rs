//! Compares two spellings of a name.

use crate::names;

/// Returns whether a name has only words or initials of a fuller one, in any order and letter case: `REYES, A.` of `Alma Reyes`.
pub fn is_form_of(name: &str, fuller: &str) -> bool {
    if fuller.contains(name) {
        return true;
    }
    let words = |name: &str| {
        let words = name.split([' ', ',', '.']).filter(|word| !word.is_empty() && !names::is_title(word));
        Vec::from_iter(words.map(|word| names::with_digraphs(word).as_deref().unwrap_or(word).to_lowercase()))
    };
    let own = words(name);
    let known = words(fuller);
    let is_initial = |word: &str| word.chars().count() == 1;
    let is_known = |word: &String| {
        known.contains(word) || (is_initial(word) && known.iter().any(|other| other.starts_with(word)))
    };
    // The fuller name may lack a middle name.
    let has_both_names = own.iter().filter(|word| is_known(word)).count() > 1;
    own.iter().any(|word| known.contains(word))
        && own.iter().all(|word| is_known(word) || (has_both_names && is_initial(word)))
}
