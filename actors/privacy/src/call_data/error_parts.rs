//! Hides the parts of restored values in the call's error. A parser quotes the word at which it failed, as in `near "Driscoll": syntax error`.

use std::sync::{Arc, LazyLock};

use regex::bytes::Regex;

use super::CallData;

/// A shorter beginning of a word says little, and is often a word itself.
const MIN_PREFIX_CHARACTERS: usize = 4;
/// A longer word is sought only as a whole.
const MAX_CUT_BYTES: usize = 32;

/// Many servers return an error as an ordinary result: a text that begins by saying so, or a member `error`.
static ERROR: LazyLock<Regex> = LazyLock::new(|| {
    let text = r#"(?:^|[:\[])\s*\\*"[^"]{0,40}(?:error|exception|traceback|fail)"#;
    let member = r#""errors?\\*"\s*:\s*(?:\\*"|\{|\[[^\]])"#;
    Regex::new(&format!("(?i-u){text}|{member}")).expect("the pattern is a constant")
});

impl CallData {
    /// Has the next scans find the parts of the restored values, if the tool has failed or its result reads as if it had.
    pub fn hide_parts_in_error(&mut self, content_json: &[u8], has_failed: bool) {
        self.parts.clear();
        if self.restored.is_empty() || !(has_failed || ERROR.is_match(content_json)) {
            return;
        }
        for (data_type, value) in self.known.iter().filter(|(_, value)| self.restored.contains_key(value)) {
            let is_address = data_type.name == "EMAIL_ADDRESS";
            // The words of a domain are those of many messages.
            let own = if is_address { value.split('@').next().unwrap_or_default() } else { value.as_str() };
            let words = own.split(|sign: char| !sign.is_alphanumeric());
            for part in words.flat_map(forms).filter(|part| !self.restored.contains_key(part)) {
                self.parts.insert(part, Arc::clone(data_type));
            }
        }
    }
}

/// Returns a word as a message may have it: also in another letter case, or cut off.
fn forms(word: &str) -> Vec<String> {
    match word.chars().count() {
        2 if word.starts_with(char::is_uppercase) => vec![word.to_owned()],
        0..=2 => Vec::new(),
        _ => {
            let mut forms = vec![word.to_owned(), word.to_lowercase(), word.to_uppercase()];
            if word.len() <= MAX_CUT_BYTES {
                let ends = word.char_indices().skip(MIN_PREFIX_CHARACTERS);
                forms.extend(ends.map(|(end, _)| word[..end].to_owned()));
            }
            forms
        }
    }
}
