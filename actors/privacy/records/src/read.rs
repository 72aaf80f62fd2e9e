//! Chooses the readers for a text.

use crate::{Records, Vocabulary, code, config, documents, model::Input, tables};

/// Returns the records of a text in any format, or of several amid prose.
#[must_use]
pub fn read<'t>(text: &'t str, vocabulary: &dyn Vocabulary) -> Records<'t> {
    let mut records = Records::default();
    let input = Input { text, start: 0, vocabulary }.part(0..text.len());
    tables::read(input, &mut records);
    documents::read(input, &mut records);
    code::literals(input, &mut records);
    config::read(input, &mut records);
    records.close_to(0, text.len());
    records
}
