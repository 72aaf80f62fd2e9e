//! The tests of words that all readers share.

const PARTICLES: [&str; 14] =
    ["van", "von", "der", "den", "de", "del", "della", "di", "da", "dos", "la", "le", "bin", "al"];
/// Many of these are everyday words too.
#[rustfmt::skip]
const FURTHER_PARTICLES: [&str; 35] = [
    "do", "das", "du", "des", "dei", "degli", "dalla", "las", "los", "y", "e", "te", "ten", "ter", "het", "'t", "op", "vom", "zu", "zum", "zur", "dem",
    "af", "av", "el", "ben", "ibn", "bint", "binti", "binte", "s/o", "d/o", "w/o", "a/l", "a/p",
];

/// Returns whether a list has a word, in any case.
#[inline]
#[must_use]
pub fn is_among(words: &[&str], word: &str) -> bool {
    words.iter().any(|listed| listed.eq_ignore_ascii_case(word))
}

/// Returns whether a text begins with another, in any case.
#[inline]
#[must_use]
pub fn begins_with(text: &str, start: &str) -> bool {
    text.get(..start.len()).is_some_and(|head| head.eq_ignore_ascii_case(start))
}

/// Returns whether a text has an ASCII digit.
#[inline]
#[must_use]
pub fn has_digit(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_digit())
}

/// Returns whether a word in lower case may begin a surname.
#[inline]
#[must_use]
pub fn is_particle(word: &str) -> bool {
    PARTICLES.contains(&word)
}

/// Returns the same where a label or an address shows that a name is meant.
#[inline]
#[must_use]
pub fn is_particle_in_name(word: &str) -> bool {
    is_particle(word) || FURTHER_PARTICLES.contains(&word)
}

/// Returns whether a word before a string of SQL only says how that is encoded. MySQL's character sets begin with `_`.
#[inline]
#[must_use]
pub fn is_string_prefix(word: &str) -> bool {
    word.starts_with('_') || is_among(&["N", "E", "U", "binary"], word)
}

/// Returns whether a text ends with an attribute to which Vue binds an expression: `:last-name=`.
#[inline]
#[must_use]
pub fn ends_with_binding(text: &str) -> bool {
    text.strip_suffix('=').is_some_and(|attribute| {
        let before =
            attribute.trim_end_matches(|sign: char| sign.is_ascii_alphabetic() || matches!(sign, '-' | '_'));
        before.len() < attribute.len()
            && [" :", "\t:", "v-bind:", "v-model:"].iter().any(|prefix| before.ends_with(prefix))
    })
}

/// Returns the suffix of an ordinal that a text begins with, if it is raised: `<sup>th</sup>`.
#[must_use]
pub fn raised_suffix(text: &str) -> Option<&str> {
    let inside = text.strip_prefix("<sup>")?;
    let suffixes = ["st", "nd", "rd", "th", "er", "e", "º"];
    suffixes
        .into_iter()
        .find(|suffix| inside.strip_prefix(suffix).is_some_and(|rest| rest.starts_with("</sup>")))
}

/// Returns whether a character is beyond ASCII, and is punctuation, a space or a symbol.
#[must_use]
#[inline]
pub fn is_symbol(sign: char) -> bool {
    matches!(
        sign,
        '\u{80}'..='\u{bf}' | '\u{2000}'..='\u{2bff}' | '\u{3000}'..='\u{3004}' | '\u{3008}'..='\u{303f}'
            | '\u{fe00}'..='\u{fe6f}' | '\u{feff}'..='\u{ff20}' | '\u{ff5c}' | '\u{1f000}'..='\u{1faff}'
    )
}

/// Returns whether a value is an amount with its cents.
#[must_use]
pub fn is_amount(value: &str) -> bool {
    const MAX_DIGITS: usize = 9;
    let Some((units, cents)) = value.split_once('.') else { return false };
    cents.len() == 2
        && (1..=MAX_DIGITS).contains(&units.len())
        && !units.starts_with('0')
        && units.bytes().chain(cents.bytes()).all(|byte| byte.is_ascii_digit())
}
