//! Finds the literal that a reference to a secret falls back on: `DB_PASSWORD=${PGPW:-literal}`.
//!
//! The readers leave references out, and such a reference may stand in any format, so it is found by how it begins.

use aesp_data_types::keys::MAX_KEY_BYTES;
use aesp_decode::words::run_start;
use aesp_records::Form;
use aesp_values::{defaults, source_code};

use crate::{hit::Basis, text::Scan};

/// How many spaces, quotes and signs stand between a key and its value at most.
const GAP_BYTES: usize = 32;

impl Scan<'_, '_> {
    /// Looks at the reference that begins at an offset, if it follows a secret's key or its variable has a secret's name.
    pub(crate) fn reference(&mut self, start: usize) {
        let text = self.text;
        let key_end = run_start(self.bytes, start, GAP_BYTES, |byte| b" \t\"':=>".contains(&byte));
        let is_in_key = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
        let key = &text[run_start(self.bytes, key_end, MAX_KEY_BYTES, is_in_key)..key_end];
        if text[key_end..start].contains([':', '=', '>']) && self.default_of(key, start) {
            return;
        }
        if let Some(inside) = text[start..].strip_prefix("${") {
            let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_.".contains(byte);
            let length = inside.bytes().take(MAX_KEY_BYTES).take_while(is_in_name).count();
            self.default_of(&inside[..length], start);
        }
    }

    /// Judges the default of a reference as the value of a key. Returns whether the key is a secret's.
    fn default_of(&mut self, key: &str, start: usize) -> bool {
        let rules = self.rules.keys.read(key.as_bytes()).rules;
        let mut secrets = rules.iter().filter(|rule| rule.data_type.is_secret()).peekable();
        if secrets.peek().is_none() {
            return false;
        }
        if let Some(found) = defaults::literal(&self.text[start..]) {
            let span = start + found.start..start + found.end;
            if !source_code::is_name(key, &self.text[span.clone()], Form::Literal) {
                secrets.for_each(|rule| self.value(rule, span.start, span.end, Basis::Surroundings));
            }
        }
        true
    }
}
