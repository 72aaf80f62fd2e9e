//! Judges a value by what the schema or the document's own format declares: a type, a Secret's data, or encoded content.

use aesp_decode::{json::Leaf, words::is_base64};
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{masks::is_masked, plausible};

use super::{
    Evidence,
    doubts::Kind,
    scope::{MEDIA, NAMES_PERSON, RESOURCE, Scope},
    typed_records,
    values::ODD,
};
use crate::{
    Place,
    blobs::{self, Content},
    schema::Declared,
};

impl<'d> Evidence<'d> {
    /// Adds what the schema or the document's own format says.
    #[inline]
    pub(super) fn declared(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) {
        let text = leaf.text;
        let builtin = self.detector.rules.builtin;
        let whole = |data_type, rule| Hit::new(0, text.len(), data_type, 1.0, Basis::Surroundings).by(rule);
        scope.shows |= typed_records::shown_by(leaf.name(), text);
        match (scope.declared, leaf.name()) {
            (Declared::Type(data_type), _) if !text.trim().is_empty() && !is_masked(text) => {
                self.scratch.push(whole(data_type, rule_names::SCHEMA));
            }
            (Declared::Secrets, _) if plausible::password(text) && !is_masked(text) => {
                // A key such as `password` knows the type better.
                self.scratch
                    .push(Hit { confidence: ODD, ..whole(&builtin.secret, rule_names::KUBERNETES_SECRET) });
            }
            (_, "reference") if refers_to_person(text) => scope.shows |= NAMES_PERSON,
            (_, name) if typed_records::is_display(name) => self.displayed_name(scope, leaf),
            _ if leaf.place == Place::Number || leaf.written.is_some() => {}
            (Declared::Base64, _) | (_, "data" | "blob") => self.blob(scope, leaf),
            (_, name) if blobs::may_be_blob(name, text) || blobs::head_of_text_url(text).is_some() => {
                self.blob(scope, leaf)
            }
            (_, "type") if matches!(text, "image" | "audio") => scope.shows |= MEDIA,
            (_, "code") => self.signs.note_code(text),
            (_, "uri") => scope.shows |= RESOURCE,
            _ => {}
        }
    }

    /// Judges a string that its name or the schema calls encoded.
    fn blob(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) {
        self.may_have_blob = true;
        let content =
            self.opened.as_ref().map_or(Content::Other, |opened| opened.content_at(leaf.in_input(0)));
        if matches!(content, Content::Decoded | Content::Inside) && matches!(scope.declared, Declared::Base64)
        {
            scope.declared = Declared::Nothing;
        }
        let binary = Hit::new(0, leaf.text.len(), &self.detector.rules.builtin.binary, 1.0, Basis::Form);
        let binary = binary.by(rule_names::BINARY);
        match (content, scope.declared, leaf.name()) {
            (Content::Unreadable, ..) => self.scratch.push(binary),
            _ if content == Content::Decoded || !is_encoded(leaf.text) => {}
            (_, Declared::Base64, _) => self.scratch.push(binary),
            (_, _, "data") => self.doubt(scope, binary, Kind::Binary(MEDIA), leaf),
            (_, _, "blob") => self.doubt(scope, binary, Kind::Binary(RESOURCE), leaf),
            _ => {}
        }
    }
}

/// Returns whether [`is_declared_by_name`] holds for any string of a member.
pub(super) fn may_declare(name: &str) -> bool {
    is_declared_by_name(name, "") || blobs::may_name_blob(name) || typed_records::is_kind(name)
}

/// Returns whether [`Evidence::declared`] acts on a string that has no schema.
#[inline]
pub(super) fn is_declared_by_name(name: &str, text: &str) -> bool {
    matches!((name, text), ("data" | "blob" | "code" | "uri" | "reference", _) | ("type", "image" | "audio"))
        || blobs::may_be_blob(name, text)
        || typed_records::is_display(name)
        || typed_records::shown_by(name, text) != 0
}

/// Returns whether a reference of FHIR leads to a person, whose name its `display` then is.
fn refers_to_person(reference: &str) -> bool {
    reference
        .rsplit('/')
        .skip(1)
        .any(|part| matches!(part, "Patient" | "Practitioner" | "RelatedPerson" | "Person"))
}

fn is_encoded(text: &str) -> bool {
    let content = text.trim_ascii_end().trim_end_matches('=');
    let lines = content.lines();
    let length: usize = lines.clone().map(str::len).sum();
    // Words on lines of their own are not base64, whose lines are long.
    let is_line = |line: &str| line.bytes().all(is_base64);
    let is_wrapped = lines.clone().rev().skip(1).all(|line| line.len() >= 60);
    length > 1 && length % 4 != 1 && is_wrapped && lines.clone().all(is_line)
}
