//! Finds the people whom a service's record only refers to, or declares by its type: `"manager": {"descriptor": …}`, `"object": "customer"`.

use aesp_data_types::keys::Role;
use aesp_decode::json::Leaf;
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{places, plausible};

use super::{
    Evidence,
    doubts::Kind,
    scope::{NAMES_PERSON, OF_ACCOUNT, PERSON_TYPE, Scope},
    unlisted::CONFIDENCE,
};

/// Returns whether a member is among those of [`shown_by`].
pub(super) fn is_kind(name: &str) -> bool {
    matches!(name, "object" | "@type" | "__typename" | "type" | "state")
}

/// Returns what a member says about the kind of its record.
#[inline]
pub(super) fn shown_by(name: &str, text: &str) -> u32 {
    match (name, text) {
        ("object", "customer" | "user" | "person" | "card") => NAMES_PERSON,
        ("@type" | "__typename", "Person" | "Customer" | "Contact") => NAMES_PERSON,
        ("type", "Contact" | "Lead") => PERSON_TYPE,
        // What a module of Ansible manages.
        ("state", "present" | "absent") => OF_ACCOUNT,
        _ => 0,
    }
}

/// Returns whether a member has the name of what its record refers to.
#[inline]
pub(super) fn is_display(name: &str) -> bool {
    matches!(name, "display" | "descriptor")
}

impl<'d> Evidence<'d> {
    /// Judges the value of such a member.
    pub(super) fn displayed_name(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        if !self.scratch.is_empty() || scope.key.is_field() || !plausible::full_name(leaf.text) {
            return;
        }
        let hit = Hit::new(
            0,
            leaf.text.len(),
            &self.detector.rules.builtin.person,
            CONFIDENCE,
            Basis::Surroundings,
        );
        let is_of_person = scope.parent.role == Role::Person && scope.parent.is_name();
        if is_of_person && !places::names_place(leaf.text) {
            self.scratch.push(hit.by(rule_names::PARENT));
        } else {
            self.doubt(scope, hit, Kind::FullName, leaf);
        }
    }
}
