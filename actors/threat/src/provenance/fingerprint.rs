//! What the memory keeps of a file's content, to know it again in a later call.

use std::{iter, sync::OnceLock};

use aesp_destination::{has_unspaced, is_unspaced};
use aesp_detect::{Detector, Hints};

use super::{html, margin};

/// How much of a file is looked at.
const MAX_BYTES: usize = 16 * 1_024;
const WORD_WEIGHT: usize = 12;
/// Six words in a row are a passage.
const PASSAGE_WEIGHT: usize = 6 * WORD_WEIGHT;
const MIN_SECRET_BYTES: usize = 8;
const MAX_KEY_FILE_BYTES: usize = 512;

/// The beginning of the files that a call has read. Few calls need it, so it is scanned on demand.
#[derive(Debug, Default)]
pub(super) struct Fingerprints {
    text: String,
    secrets: OnceLock<Vec<String>>,
}

impl Fingerprints {
    pub(super) fn add(&mut self, text: &str) {
        let room = MAX_BYTES.saturating_sub(self.text.len());
        if room > 0 {
            self.text.push_str(&text[..text.floor_char_boundary(room)]);
            self.text.push('\n');
        }
    }

    /// Returns the longest word of each credential.
    pub(super) fn secrets(&self) -> &[String] {
        self.secrets.get_or_init(|| self.readings().iter().flat_map(|text| secrets(text)).collect())
    }

    pub(super) fn passages(&self) -> Vec<String> {
        self.readings().iter().flat_map(|text| passages(text)).collect()
    }

    /// An agent may pass a file on as it was shown, or without its reader's margin.
    fn readings(&self) -> Vec<String> {
        let mut readings = vec![self.text.clone(), margin::removed(&self.text)];
        readings.dedup();
        readings
    }
}

fn secrets(text: &str) -> Vec<String> {
    let findings = Detector::builtin().scan_text(text, &Hints::default()).unwrap_or_default();
    let secrets = findings.iter().filter(|finding| finding.data_type.is_secret());
    let values = secrets.map(|finding| finding.value.as_str()).chain(bare_secrets(text));
    let longest = values.filter_map(|value| secret_words(value).max_by_key(|word| word.len()));
    longest.map(str::to_lowercase).collect()
}

/// Returns the lines of a short file that may be keys without a name, as in Rails' `master.key`. Versions and paths have dots.
fn bare_secrets(text: &str) -> Vec<&str> {
    if text.len() > MAX_KEY_FILE_BYTES {
        return Vec::new();
    }
    let is_secret = |line: &&str| {
        let is_mixed = line.contains(char::is_numeric) && line.contains(char::is_alphabetic);
        let is_passphrase = *line == text.trim() && line.len() >= 2 * MIN_SECRET_BYTES;
        (is_mixed || is_passphrase)
            && !line.trim_end_matches('=').contains([' ', '\t', '.', ',', ':', '=', '('])
    };
    text.lines().map(str::trim).filter(is_secret).collect()
}

/// Returns the words of a text that may be a secret. A word of the language, such as `postgres`, would be found everywhere.
pub(super) fn secret_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| c.is_whitespace() || "\"'`=:,;&?/@#<>()[]{}".contains(c));
    let joined = has_unspaced(text).then(|| words.clone().filter(|word| has_unspaced(word)));
    let parts = joined.into_iter().flatten().flat_map(|word| word.split(is_unspaced));
    words.chain(parts).map(|word| word.trim_end_matches(['.', '!'])).filter(|word| {
        word.len() >= 2 * MIN_SECRET_BYTES
            || (word.len() >= MIN_SECRET_BYTES && !word.chars().all(char::is_alphabetic))
    })
}

/// Returns a text's passages, as it is written and as HTML shows it.
pub(super) fn passages(text: &str) -> impl Iterator<Item = String> {
    let shown = html::without_markup(text).map(|shown| Vec::from_iter(runs(&shown)));
    runs(text).chain(shown.into_iter().flatten())
}

/// Returns each shortest run of words that is a passage, whatever stands between them.
fn runs(text: &str) -> impl Iterator<Item = String> {
    let mut run = Vec::new();
    let mut total = 0;
    words(text).filter_map(move |word| {
        run.push(word);
        total += weight(word);
        while total - weight(run[0]) >= PASSAGE_WEIGHT {
            total -= weight(run.remove(0));
        }
        (total >= PASSAGE_WEIGHT).then(|| run.join(" ").to_lowercase())
    })
}

/// Returns the words of a text. In a script without spaces, each letter is one.
fn words(mut text: &str) -> impl Iterator<Item = &str> {
    iter::from_fn(move || {
        text = text.trim_start_matches(|c: char| !c.is_alphanumeric());
        let first = text.chars().next()?;
        let ends_word = |c: char| !c.is_alphanumeric() || stands_alone(c);
        let end =
            if stands_alone(first) { first.len_utf8() } else { text.find(ends_word).unwrap_or(text.len()) };
        let (word, rest) = text.split_at(end);
        text = rest;
        Some(word)
    })
}

/// Korean has spaces between its words.
fn stands_alone(c: char) -> bool {
    !c.is_ascii() && is_unspaced(c) && !matches!(c, '\u{ac00}'..='\u{d7af}')
}

/// A word is about two Chinese characters, three kana, or four letters of Thai and its neighbours.
fn weight(word: &str) -> usize {
    match word.chars().next() {
        Some(c) if !stands_alone(c) => WORD_WEIGHT,
        Some(..'\u{2e80}') => WORD_WEIGHT / 4,
        Some('\u{3040}'..='\u{30ff}' | '\u{ff66}'..='\u{ff9f}') => WORD_WEIGHT / 3,
        _ => WORD_WEIGHT / 2,
    }
}
