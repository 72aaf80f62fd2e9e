//! Remembers a document's values, which are sought in that document alone. Nothing of them is stored, so the key is no secret.

use std::sync::{Arc, RwLock};

use aesp_decode::classes::Classes;
use aesp_fingerprint::HashKey;
use aesp_values::{everyday::is_distinctive, file_names::stems};

use super::{
    Index, PERSON, Remembered, cells,
    parts::{self, Hidden},
    sketches::Sketches,
    spellings,
};
use crate::DataType;

const KEY: HashKey = HashKey([0; 16]);

impl Remembered {
    pub(crate) fn of_document(values: &[(&Arc<DataType>, String)]) -> Option<Box<Self>> {
        if values.is_empty() {
            return None;
        }
        let mut index = Index { least_letters: usize::MAX, ..Index::default() };
        let mut sketches = Sketches::new();
        for (data_type, value) in values {
            if index.exact.contains(&KEY.exact(value)) || !is_distinctive(value) {
                continue;
            }
            let hidden = Hidden { data_type, value, is_certain: true };
            let spellings = spellings::of(hidden);
            for spelling in &spellings {
                index.add_own(spelling, spelling, &data_type.name);
                sketches.add(spelling, data_type.name == PERSON);
            }
            if data_type.name == PERSON {
                for word in parts::of(hidden).filter(|word| !spellings.iter().any(|sought| sought == word)) {
                    index.add_own(word, &cells::marked(word), PERSON);
                    index.cell_sketches.get_or_insert_with(Sketches::new).add(word, false);
                    sketches.add(word, false);
                }
            }
        }
        index.sketches = Some(sketches);
        (!index.exact.is_empty()).then(|| Box::new(Self { key: KEY, index: RwLock::new(index) }))
    }

    /// Returns the fewest letters and digits that a text with one of a document's values has.
    pub(crate) fn least_letters(&self) -> usize {
        self.read().least_letters
    }

    /// Checks quickly whether one of a document's values may be in a text.
    ///
    /// INVARIANT: otherwise [`Self::find`] reports nothing.
    pub(crate) fn may_be_in(&self, text: &str, classes: Classes) -> bool {
        let index = self.read();
        let has_joined_value = || {
            (index.has_secrets() && text.contains('-'))
                || (index.has_people() && stems(text).next().is_some())
        };
        (index.digit_counts != 0 && classes.has(Classes::DIGIT))
            || (classes.has(Classes::OTHER) && has_joined_value())
            || index.sketches.as_ref().is_none_or(|sketches| sketches.skip(text.as_bytes(), 0) < text.len())
    }
}

impl Index {
    /// Adds a value by its spelling in the index.
    fn add_own(&mut self, value: &str, indexed: &str, type_name: &str) {
        let Some(fingerprint) = KEY.fingerprint(indexed) else { return };
        self.insert(&fingerprint, type_name);
        // A date is found without its time.
        let letters =
            if value.contains(':') { 0 } else { value.chars().filter(|sign| sign.is_alphanumeric()).count() };
        self.least_letters = self.least_letters.min(letters);
    }
}
