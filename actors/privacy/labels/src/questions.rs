//! Finds the question of an answer that has it in a nested object, or only has its id: `{"field": {"id": "x7"}, "text": …}`.

use aesp_data_types::rule::is_among;
use ahash::AHashMap;

use crate::Label;

/// A longer `text` is rarely a question, and is not read for signs of one.
pub(crate) const MAX_TEXT_BYTES: usize = 48;

/// Returns whether a member is the question of the record around it.
pub(crate) fn is_question(name: &str) -> bool {
    is_among(&["field", "question"], name)
}

/// Returns whether a member has the id of such a question.
pub(crate) fn is_reference(name: &str) -> bool {
    is_among(&["field_id", "fieldId", "question_id", "questionId"], name)
}

/// Returns whether a list defines questions: `fields`, `ticket_fields`.
pub(crate) fn are_definitions(name: &str) -> bool {
    ["fields", "Fields", "questions", "Questions"].iter().any(|ending| name.ends_with(ending))
}

/// Returns whether a member that is named after its type may be an answer.
pub(crate) fn is_typed_answer(name: &str) -> bool {
    matches!(name, "date" | "number")
}

/// The questions so far that ask for a field, by their ids.
#[derive(Default)]
pub(crate) struct Definitions<'d>(AHashMap<String, Label<'d>>);

impl<'d> Definitions<'d> {
    pub(crate) fn add(&mut self, id: String, label: &Label<'d>) {
        if label.key.is_field() {
            self.0.insert(id, label.clone());
        }
    }

    pub(crate) fn label(&self, id: &str) -> Option<Label<'d>> {
        self.0.get(id).cloned()
    }
}
