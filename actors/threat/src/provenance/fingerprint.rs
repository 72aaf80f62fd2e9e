//! What the memory keeps of a file's content, to know it again in a later call.

use std::sync::OnceLock;

use aesp_detect::{Detector, Hints};

/// How much of a file is looked at.
const MAX_BYTES: usize = 16 * 1_024;
/// So many words in a row are a passage.
const PASSAGE_WORDS: usize = 6;
const MIN_SECRET_BYTES: usize = 8;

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
        self.secrets.get_or_init(|| {
            let findings = Detector::builtin().scan_text(&self.text, &Hints::default()).unwrap_or_default();
            let secrets = findings.iter().filter(|finding| finding.data_type.is_secret());
            let longest =
                secrets.filter_map(|finding| secret_words(&finding.value).max_by_key(|word| word.len()));
            longest.map(str::to_lowercase).collect()
        })
    }

    pub(super) fn passages(&self) -> impl Iterator<Item = String> {
        passages(&self.text)
    }
}

/// Returns the words of a text that may be a secret. A word of the language, such as `postgres`, would be found everywhere.
pub(super) fn secret_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| c.is_whitespace() || "\"'`=:,;&?/@#<>()[]{}".contains(c));
    words.map(|word| word.trim_end_matches(['.', '!'])).filter(|word| {
        word.len() >= 2 * MIN_SECRET_BYTES
            || (word.len() >= MIN_SECRET_BYTES && !word.chars().all(char::is_alphabetic))
    })
}

/// Returns each run of words in a text, whatever stands between them.
pub(super) fn passages(text: &str) -> impl Iterator<Item = String> {
    let mut run = [""; PASSAGE_WORDS];
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).filter_map(move |word| {
        run.rotate_left(1);
        run[PASSAGE_WORDS - 1] = word;
        (!run[0].is_empty()).then(|| run.join(" ").to_lowercase())
    })
}
