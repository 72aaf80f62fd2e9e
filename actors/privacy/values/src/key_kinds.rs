//! Says which of a person's values of one type a key asks for.

use aesp_records::is_among;

use crate::key_words::next_word;

const SURNAME_KEYS: [&str; 6] = ["lastname", "surname", "familyname", "lname", "nachname", "achternaam"];

/// Returns whether a key asks for a surname.
pub fn is_surname_key(name: &str) -> bool {
    // Each of them has an `m`, and most other keys have none.
    if !name.bytes().any(|byte| byte.eq_ignore_ascii_case(&b'm')) || name.len() < "lname".len() {
        return false;
    }
    // A number says whose it is: `parent2_last_name`.
    let name = name.rsplit(char::is_numeric).find(|part| part.contains(char::is_alphabetic)).unwrap_or(name);
    let letters = name.bytes().filter(u8::is_ascii_alphabetic).map(|byte| byte.to_ascii_lowercase());
    let first = letters.clone().next();
    SURNAME_KEYS.iter().any(|key| key.bytes().next() == first && letters.clone().eq(key.bytes()))
}

/// Returns whether a key is like `recovery_email` or `email2`.
pub fn is_further_address_key(name: &str) -> bool {
    #[rustfmt::skip]
    const FURTHER: [&str; 15] = [
        "secondary", "second", "alt", "alternate", "alternative", "backup", "recovery", "old", "new", "previous", "unconfirmed", "pending",
        "personal", "private", "work",
    ];
    let words = std::iter::successors(next_word(name), |(_, rest)| next_word(rest)).map(|(word, _)| word);
    let is_further = |word: &str| is_among(&FURTHER, word);
    let is_of_address = |word: &str| is_among(&["e", "mail", "email", "address"], word);
    words.clone().all(|word| is_further(word) || is_of_address(word))
        && (words.clone().any(is_further) || name.ends_with(['2', '3']))
}
