//! Recognises what a password generator draws from letters, digits and signs. By chance, such a word may read as code or a template.

/// What ends a template, a call, a list or a line around a value.
const ENDINGS: [&str; 9] = ["}", "\")", "')", "))", "\"]", "']", "]>", "/>", "\\n"];
/// The parts of regular expressions and URLs.
const OTHER_PARTS: [&str; 4] = ["a-z", "A-Z", "0-9", "://"];
const MIN_KINDS_OF_SIGNS: u32 = 3;

/// Returns whether a word has several kinds of signs, and either rare ones or more changes of case than identifiers have.
#[must_use]
pub fn is_generated(word: &str) -> bool {
    if !(10..=128).contains(&word.len()) || !word.bytes().all(|byte| byte.is_ascii_graphic()) {
        return false;
    }
    let signs = word.bytes().filter(u8::is_ascii_punctuation).fold(0_u128, |set, sign| set | 1 << sign);
    let pairs = word.as_bytes().windows(2).filter(|pair| pair.iter().all(u8::is_ascii_alphanumeric));
    let is_change = |pair: &&[u8]| {
        !matches!(pair, [b'A'..=b'Z', b'A'..=b'z'] | [b'a'..=b'z', b'a'..=b'z'] | [b'0'..=b'9', b'0'..=b'9'])
    };
    let changes = pairs.clone().filter(is_change).count();
    let is_mixed = word.contains(char::is_uppercase) && word.contains(char::is_lowercase);
    let has_rare_signs = b"~^%#@`".iter().filter(|sign| signs & 1 << **sign != 0).count() >= 2;
    let is_irregular = (changes >= 2 && 4 * changes >= pairs.count()) || (has_rare_signs && changes > 0);
    if signs.count_ones() < MIN_KINDS_OF_SIGNS || !is_mixed || !is_irregular {
        return false;
    }
    let is_enclosed = ENDINGS.iter().any(|ending| word.trim_end_matches([',', ';']).ends_with(ending));
    let is_markup = word.ends_with('>') && (word.contains("</") || word.contains("<br"));
    !is_enclosed && !is_markup && !OTHER_PARTS.iter().any(|part| word.contains(part))
}
