//! Judges a string with escaped line breaks, spaces or colours as the same text in a file is judged. A database's cell is printed so.

use aesp_decode::{folding::Folded, json::Leaf};
use aesp_records::{Escapes, Form};
use aesp_scan::{Basis, unfold};

use super::Evidence;
use crate::Error;

/// These hide a text's layout or its keys from the readers.
const ESCAPES: [&str; 6] = ["\\n", "\\xa0", "\\u00a0", "\\x1b[", "\\u001b[", "\\033["];

impl Evidence<'_> {
    /// Adds what the decoded text of a value gives away. Its findings belong to the record around it.
    pub(super) fn judge_as_file(&mut self, value: &Leaf<'_>) -> Result<(), Error> {
        let is_quoted = value.written.is_some_and(|written| written.escapes == Escapes::Backslash);
        if self.is_inner_text || !is_quoted || value.form() != Form::Data {
            return Ok(());
        }
        let written = &value.string().text[value.in_string(0..value.text.len())];
        if !ESCAPES.iter().any(|escape| written.contains(escape)) {
            return Ok(());
        }
        // `\x` may stand for a byte or for a character, so the value still has it.
        let plain = Folded::of_value(value.text);
        let alone = self.judged_alone(plain.as_ref().map_or(value.text, |plain| &plain.text))?;
        for (_, mut hit) in alone.hits.into_iter().filter(|(_, hit)| hit.basis == Basis::Surroundings) {
            if let Some(plain) = &plain {
                unfold(&mut hit, plain, 0);
            }
            let found = hit.value(value.text);
            let hit = self.placed(value, hit);
            self.keep(self.leaves, hit, &found);
            self.marks += 1;
        }
        Ok(())
    }
}
