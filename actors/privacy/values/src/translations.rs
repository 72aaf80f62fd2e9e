//! Recognises a program's file of translations, which has its fields for keys: `"password": "Kata sandi"`.

use crate::key_words::words;

/// A shorter file is judged value by value.
const MIN_ENTRIES: usize = 30;
/// No file with so many entries is shorter.
pub const MIN_BYTES: usize = 12 * MIN_ENTRIES;
/// A value with so many digits is a date or a number.
const DATA_DIGITS: usize = 6;
/// What the keys of an interface have, and those of a person's answers or of settings don't.
#[rustfmt::skip]
const CONTROLS: [&str; 17] = [
    "cancel", "save", "delete", "submit", "logout", "back", "next", "previous", "close", "edit", "add", "confirm", "welcome", "required", "invalid",
    "accepted", "confirmed",
];
const MIN_CONTROLS: usize = 3;
/// A list of countries or languages has these keys.
const CODES: [&str; 4] = ["de", "fr", "pt", "pl"];

/// Returns whether a text has a key and a label in nearly every line, and no address, date or number. Most other texts fail in their first lines.
pub fn is_catalogue(text: &str) -> bool {
    let mut tally = Tally::default();
    let mut lines = text.lines().map(str::trim_ascii);
    lines.all(|line| tally.add(line)) && tally.is_catalogue()
}

/// Returns whether a value of such a file is a label. It may have a number: `Address line 2`.
pub fn is_label(value: &str) -> bool {
    let is_word = value.is_ascii() && !value.contains(' ');
    digits(value) <= usize::from(!is_word)
}

fn digits(value: &str) -> usize {
    value.bytes().filter(u8::is_ascii_digit).count()
}

#[derive(Default)]
struct Tally {
    entries: usize,
    /// Values of several words, or with letters beyond ASCII.
    phrases: usize,
    /// Lines without a key, or with a number or a flag.
    others: usize,
    /// A bit for each of [`CONTROLS`] and [`CODES`] that a key has.
    controls: u32,
    codes: u32,
}

impl Tally {
    /// Returns whether the text may still be such a file.
    fn add(&mut self, line: &str) -> bool {
        // The next file of a result.
        if line.starts_with("==> ") || (line == "---" && self.entries > 0) {
            return false;
        }
        if line.len() <= "],".len() || line.ends_with(['{', '[']) {
            return true;
        }
        let entry = ["\": ", "' => ", "=", ": "].iter().find_map(|sign| line.split_once(sign));
        // A plural form has no key.
        let is_plural = line.starts_with('"') && line.contains(['%', '{']);
        let Some((key, value)) = entry else { return is_plural || self.add_other() };
        let key = key.trim_matches(['"', '\'', ' ']);
        let value = value.trim_matches(['"', '\'', ' ', ',']);
        let is_variable = !line.starts_with('"') && key.contains('_') && !key.contains(char::is_lowercase);
        let has_data =
            !value.contains("\\u") && digits(value) >= DATA_DIGITS && 3 * digits(value) > value.len();
        let is_address = value.contains('@') && !value.contains(' ') && !value.contains("example");
        if is_variable || ((has_data || is_address) && !key.ends_with("laceholder")) {
            return false;
        }
        if value.parse::<f32>().is_ok() || matches!(value, "true" | "false" | "null") {
            return self.add_other();
        }
        self.entries += 1;
        self.phrases += usize::from(value.contains([' ', '\\']) || !value.is_ascii());
        self.controls |= words(key).fold(0, |bits, word| bits | bit(&CONTROLS, word));
        self.codes |= bit(&CODES, key);
        true
    }

    fn add_other(&mut self) -> bool {
        self.others += 1;
        self.others <= 2 + self.entries / 16
    }

    fn is_catalogue(&self) -> bool {
        let is_interface =
            self.controls.count_ones() as usize >= MIN_CONTROLS && 4 * self.phrases >= self.entries;
        self.entries >= MIN_ENTRIES && (is_interface || self.codes.count_ones() as usize == CODES.len())
    }
}

fn bit(list: &[&str], word: &str) -> u32 {
    list.iter().position(|one| one.eq_ignore_ascii_case(word)).map_or(0, |position| 1 << position)
}
