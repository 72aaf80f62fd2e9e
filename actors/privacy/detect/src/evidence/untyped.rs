//! Judges a value that may be a person's name, though its key has no type: `Witness Name`, `Tenant`.

use aesp_data_types::{
    keys::Role,
    rule::is_among,
    unlisted::{self, Candidate},
};
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Basis, Hit};
use aesp_values::{given_names, places, plausible};

use super::{
    Evidence,
    document_numbers::names_sort_code,
    doubts::Kind,
    scope::{NAMED, NAMES_PERSON, Scope},
    values::ODD,
};

impl<'d> Evidence<'d> {
    #[inline]
    pub(super) fn without_type(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) {
        if unlisted::may_be_name(leaf.text) && self.note_name(scope, leaf) {
            return;
        }
        if leaf.form() != Form::Data {
            return;
        }
        let key = Self::key_text(&self.labels, scope, leaf);
        if names_sort_code(key) && plausible::has_digit(leaf.text) {
            scope.shows |= NAMED | NAMES_PERSON;
        } else if unlisted::may_be_lower_case_name(key, leaf.text)
            || (self.doubts.has_names(scope.column) && unlisted::begins_with_name(leaf.text))
        {
            self.doubt_name(scope, leaf.text, Kind::AmongNames, leaf);
        }
    }

    /// Leaves capitalised words to their record and column. Returns whether they may be a name.
    fn note_name(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) -> bool {
        let text = leaf.text;
        let is_name =
            || plausible::full_name(text) || (given_names::has_given_name(text) && plausible::name(text));
        if scope.holds_names && scope.attribute == 0 && is_name() {
            self.doubt_name(scope, text, Kind::FullName, leaf);
            return true;
        }
        if scope.key.matters() || scope.key.role == Role::Thing || scope.parent.role == Role::Thing {
            return false;
        }
        let key = Self::key_text(&self.labels, scope, leaf);
        if is_among(&["title", "description"], key)
            && plausible::full_name(text)
            && !places::names_place(text)
        {
            self.doubt_name(scope, text, Kind::Title, leaf);
            return true;
        }
        let value = if leaf.form() == Form::Data { unlisted::without_remark(text) } else { text };
        // An empty heading, or a list's item, says as little as an unknown key.
        let key = if key.is_empty() && leaf.form() == Form::Data { "unknown" } else { key };
        let Some(mut candidate) = Candidate::of(&self.detector.rules.keys, key, value) else { return false };
        // Programs give names to all kinds of things.
        candidate.is_asked_for &= leaf.form() != Form::Literal;
        candidate.is_of_person &= leaf.form() != Form::Literal;
        // Any word of a sentence may stand before a colon.
        if leaf.form() == Form::Prose
            && !(candidate.is_asked_for || candidate.is_confirmed || candidate.is_of_person)
        {
            return false;
        }
        if candidate.is_of_person {
            scope.shows |= NAMED | NAMES_PERSON;
        }
        self.doubt_name(scope, value, Kind::Unlisted(candidate), leaf);
        true
    }

    /// Notes the name that a value begins with.
    fn doubt_name(&mut self, scope: &Scope<'d>, name: &str, kind: Kind, leaf: &Leaf<'_>) {
        let confidence = if kind == Kind::AmongNames { ODD } else { unlisted::CONFIDENCE };
        let hit =
            Hit::new(0, name.len(), &self.detector.rules.builtin.person, confidence, Basis::Surroundings);
        self.doubt(scope, hit, kind, leaf);
    }
}
