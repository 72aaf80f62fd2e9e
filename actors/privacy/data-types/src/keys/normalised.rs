//! Gives a key one spelling: without escapes, colours and accents, and with other scripts in lower case and their words apart.

use aesp_decode::folding::Folded;
use unicode_normalization::char::{decompose_canonical, is_combining_mark};

use super::MAX_KEY_BYTES;

/// A Hangul syllable of three bytes becomes a space and three letters of three.
const CAPACITY: usize = 4 * MAX_KEY_BYTES;
/// How much of a key's end is folded. Colours and escapes make it longer than its words are.
const WRITTEN_BYTES: usize = 4 * MAX_KEY_BYTES;

/// A key's end, on the stack. ASCII keeps its case, which tells where words begin.
pub(super) struct Normalised {
    bytes: [u8; CAPACITY],
    length: usize,
    last: char,
}

impl Normalised {
    pub(super) fn new(key: &[u8]) -> Self {
        let tail = &key[key.len().saturating_sub(WRITTEN_BYTES)..];
        let written = tail.utf8_chunks().last().map_or("", |chunk| chunk.valid());
        let folded = Folded::new(written);
        let text = folded.as_ref().map_or(written, |folded| &folded.text);
        let mut key = Self { bytes: [0; CAPACITY], length: 0, last: ' ' };
        for character in text[text.ceil_char_boundary(text.len().saturating_sub(MAX_KEY_BYTES))..].chars() {
            decompose_canonical(character, |part| key.add(part));
        }
        key
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.bytes[..self.length]
    }

    fn add(&mut self, character: char) {
        // Accents, the selectors of emoji, and the marks of footnotes.
        if matches!(character, '\u{300}'..='\u{36f}' | '\u{fe00}'..='\u{fe0f}' | '¹' | '²' | '³' | '⁴'..='⁹' | 'ℹ')
        {
            return;
        }
        let lower = character.to_lowercase().next().unwrap_or(character);
        if let Some(letters) = ascii_letters(lower) {
            let is_capital = character != lower;
            return letters
                .chars()
                .for_each(|letter| self.add(if is_capital { letter.to_ascii_uppercase() } else { letter }));
        }
        let is_camel_case = character != lower && self.last.is_lowercase();
        if character.is_ascii() != self.last.is_ascii()
            || (!character.is_ascii() && is_camel_case)
            || may_begin_word(character)
        {
            self.push(' ');
        }
        self.last = character;
        match character {
            _ if character.is_ascii() => self.push(character),
            'ς' => self.push('σ'),
            // Japan's sign for a postcode.
            '〒' => self.push(character),
            _ if character.is_alphanumeric() || is_combining_mark(character) => self.push(lower),
            _ => self.push(' '),
        }
    }

    fn push(&mut self, character: char) {
        if let Some(room) = self.bytes.get_mut(self.length..self.length + character.len_utf8()) {
            self.length += character.encode_utf8(room).len();
        }
    }
}

/// Returns how a Latin letter that has no decomposition is written in ASCII.
fn ascii_letters(lower: char) -> Option<&'static str> {
    match lower {
        'ß' => Some("ss"),
        'æ' => Some("ae"),
        'œ' => Some("oe"),
        'ø' => Some("o"),
        'ł' => Some("l"),
        'đ' | 'ð' => Some("d"),
        'ı' => Some("i"),
        _ => None,
    }
}

/// Chinese, Japanese and Korean keys have no spaces, so each syllable or ideograph may begin a word.
fn may_begin_word(character: char) -> bool {
    matches!(character, '\u{1100}'..='\u{115f}' | '\u{3041}'..='\u{3096}' | '\u{30a1}'..='\u{30fa}' | '\u{3400}'..='\u{9fff}')
}
