//! Judges a `name` or `city` below the key of a thing. It is the thing's, unless its record turns out to be a person's: an item of `team`.

use aesp_data_types::rule::Rule;
use aesp_decode::json::Leaf;
use aesp_scan::{Basis, Hit};
use aesp_values::{everyday, given_names, places, plausible, things};

use super::{
    Evidence,
    document_numbers::Needs,
    doubts::Kind,
    scope::{BORN, NAMED, OF_OBJECT, OF_PLACE, PAIR, PERSONAL, Scope, THING},
    unlisted::{CONFIDENCE, Candidate, may_be_name},
};

impl<'d> Evidence<'d> {
    pub(super) fn below_thing(&mut self, scope: &Scope<'d>, rule: &'d Rule, leaf: &Leaf<'_>) {
        let value = leaf.text;
        let is_group = scope.parent.is_group;
        let kind = match rule.row.name {
            "PERSON" if may_be_person(value, is_group) => Kind::BelowThing(Candidate {
                is_asked_for: is_group && value.contains(' '),
                is_confirmed: given_names::has_given_name(value),
                is_alike: !places::names_place(value),
                is_of_person: false,
            }),
            "LOCATION" if (rule.row.check)(value) && plausible::present(value) => {
                if is_group {
                    Kind::Place
                } else {
                    Kind::Document(Needs::NameOrBirthDate)
                }
            }
            _ => return,
        };
        self.doubt(
            scope,
            Hit::new(0, value.len(), &rule.data_type, CONFIDENCE, Basis::Surroundings),
            kind,
            leaf,
        );
    }
}

#[inline]
fn may_be_person(value: &str, is_in_group: bool) -> bool {
    let has_form = if value.contains(' ') {
        plausible::full_name(value)
    } else {
        is_in_group && may_be_name(value) && plausible::name(value)
    };
    has_form && !things::names_thing(value) && !everyday::is_ordinary_phrase(value)
}

/// Returns what speaks for a name, if its record has no other name, and has an identifier or is in a group. Its column then decides.
pub(super) fn in_record(candidate: Candidate, shows: u32) -> Option<Candidate> {
    let is_born = shows & BORN != 0;
    let is_of_thing = shows & (THING | PAIR | OF_OBJECT | OF_PLACE) != 0 && !is_born;
    let is_of_person =
        (candidate.is_asked_for || shows & PERSONAL != 0) && shows & NAMED == 0 && !is_of_thing;
    is_of_person.then_some(Candidate { is_confirmed: candidate.is_confirmed || is_born, ..candidate })
}
