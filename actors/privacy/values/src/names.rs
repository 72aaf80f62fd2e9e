//! Reads the parts of a person's name.

use aesp_records::is_among;

use crate::plausible;

#[rustfmt::skip]
const TITLES: [&str; 22] = [
    "mr", "mrs", "ms", "miss", "mx", "dr", "prof", "rev", "sir", "dame", "herr", "frau", "med", "ing", "dipl.-ing", "univ.prof", "mme", "mlle", "sr",
    "sra", "dra", "dott",
];
#[rustfmt::skip]
const SUFFIXES: [&str; 19] = [
    "jr", "sr", "ii", "iii", "iv", "md", "m.d", "phd", "ph.d", "dds", "dvm", "esq", "rn", "cpa", "mba", "b.sc", "m.sc", "b.a", "b.eng",
];

/// Returns the full name in a value that also has a title, a suffix or a remark: `Dr. Ann Trew Jr. (VIP)`.
#[must_use]
pub fn bare(value: &str) -> Option<&str> {
    let mut name = value.split(['(', '[']).next()?.trim_end();
    while let Some((title, rest)) = name.split_once(' ')
        && is_among(&TITLES, title.trim_end_matches('.'))
    {
        name = rest;
    }
    while let Some((rest, suffix)) = name.rsplit_once(' ')
        && is_among(&SUFFIXES, suffix.trim_end_matches('.'))
    {
        name = rest.trim_end_matches(',');
    }
    (name.len() < value.len() && is_whole(name)).then_some(name)
}

/// Returns whether a name has several words in any letter case, or several letters of a script without spaces.
#[must_use]
pub fn is_whole(name: &str) -> bool {
    let is_unspaced = |letter: &char| matches!(letter, '\u{e00}'..='\u{109f}' | '\u{3040}'..='\u{d7af}');
    (name.split_whitespace().count() > 1 || name.chars().filter(is_unspaced).count() > 1)
        && plausible::name(name)
}
