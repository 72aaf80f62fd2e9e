//! Splits text into words, without case and accents.

use unicode_normalization::{UnicodeNormalization as _, char::is_combining_mark};

use crate::english;

/// A run of this many hexadecimal digits is a digest or an id.
const DIGEST_CHARS: usize = 24;
const MAX_WORD_BYTES: usize = 96;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    /// A word that means something, or two characters of a script without spaces.
    Content,
    /// One character of a script without spaces.
    Character,
    /// A word such as `the` or `off`.
    Function,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Word {
    pub(crate) text: String,
    pub(crate) kind: Kind,
}

/// Returns the words of a text. `YouTube` gives its parts and the whole. Chinese gives each character and each pair.
pub(crate) fn words(text: &str) -> Vec<Word> {
    let mut words = Vec::new();
    for run in runs(&without_accents(text)) {
        if is_unspaced(run[0]) {
            let singles = run.iter().map(|one| Word { text: one.to_string(), kind: Kind::Character });
            words.extend(singles);
            let pairs = run.windows(2).map(|pair| Word { text: pair.iter().collect(), kind: Kind::Content });
            words.extend(pairs);
        } else if run.len() < DIGEST_CHARS || !run.iter().all(char::is_ascii_hexdigit) {
            let parts = parts(run);
            if parts.len() > 1 {
                words.extend(parts.into_iter().filter(|part| part.len() > 1).map(word));
            }
            words.push(word(run));
        }
    }
    words.retain(|word| word.text.len() <= MAX_WORD_BYTES);
    words
}

/// Returns the parts of a name in lower case: `list`, `pull` and `requests` for `list_pullRequests`.
pub(crate) fn name_parts(name: &str) -> Vec<String> {
    runs(&without_accents(name)).flat_map(parts).map(lower_case).collect()
}

fn word(letters: &[char]) -> Word {
    let text = lower_case(letters);
    // IT and WHO are no function words.
    let is_acronym = letters.len() > 1 && letters.iter().all(|letter| letter.is_uppercase());
    let kind = if !is_acronym && english::is_function_word(&text) { Kind::Function } else { Kind::Content };
    Word { text, kind }
}

fn lower_case(letters: &[char]) -> String {
    let mut text = String::with_capacity(letters.len());
    for letter in letters.iter().flat_map(|letter| letter.to_lowercase()) {
        // Unicode doesn't decompose these.
        match letter {
            'ß' => text.push_str("ss"),
            'æ' => text.push_str("ae"),
            'œ' => text.push_str("oe"),
            'ø' => text.push('o'),
            'ł' => text.push('l'),
            'đ' => text.push('d'),
            'ı' => text.push('i'),
            'ς' => text.push('σ'),
            other => text.push(other),
        }
    }
    text
}

/// Also gives full-width letters and ligatures their plain forms.
fn without_accents(text: &str) -> Vec<char> {
    if text.is_ascii() {
        return text.chars().collect();
    }
    text.nfkd().filter(|letter| !is_accent(*letter)).nfc().collect()
}

/// Returns whether people leave a mark out when they type: accents, and the vowel points of Hebrew and Arabic.
fn is_accent(mark: char) -> bool {
    matches!(mark, '\u{300}'..='\u{36f}' | '\u{5b0}'..='\u{5bd}' | '\u{64b}'..='\u{65f}')
}

fn is_letter(letter: char) -> bool {
    letter.is_alphanumeric() || (!letter.is_ascii() && is_combining_mark(letter))
}

/// Returns whether spaces don't separate the words of a letter's script: Thai, Lao, Burmese, Khmer, Japanese and Chinese. Korean counts too,
/// because its particles cling to their words.
pub(crate) fn is_unspaced(letter: char) -> bool {
    matches!(
        letter,
        '\u{e00}'..='\u{eff}'
            | '\u{1000}'..='\u{109f}'
            | '\u{1780}'..='\u{17ff}'
            | '\u{3005}'..='\u{30ff}'
            | '\u{3400}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7af}'
            | '\u{20000}'..='\u{3ffff}'
    )
}

/// Returns the runs of letters and digits. None is empty.
fn runs(text: &[char]) -> impl Iterator<Item = &[char]> {
    let pieces = text.split(|letter| !is_letter(*letter));
    pieces.flat_map(|piece| piece.chunk_by(|one, next| is_unspaced(*one) == is_unspaced(*next)))
}

fn parts(run: &[char]) -> Vec<&[char]> {
    let mut parts = Vec::new();
    let mut start = 0;
    for at in 1..run.len() {
        if begins_part(run[at - 1], &run[at..]) {
            parts.push(&run[start..at]);
            start = at;
        }
    }
    parts.push(&run[start..]);
    parts
}

fn begins_part(before: char, rest: &[char]) -> bool {
    if before.is_numeric() != rest[0].is_numeric() {
        return true;
    }
    if !rest[0].is_uppercase() {
        return false;
    }
    // `HTTPServer` has two parts, and `PDFs` one.
    let is_plural = rest.get(1) == Some(&'s') && !rest.get(2).is_some_and(|next| next.is_lowercase());
    before.is_lowercase() || (rest.get(1).is_some_and(|next| next.is_lowercase()) && !is_plural)
}
