//! Opens a nested record around which no field, label or schema applies, as with most records of an API's answer.
//!
//! INVARIANT: its scope equals the one that `open_any` would give it.

use aesp_data_types::{keys::Role, member_names::Uses};
use aesp_decode::json::{Member, Step};
use aesp_values::captions;

use super::{
    HOLDS_NAMES, HOLDS_PLACES, Scope, Source, THING,
    member_names::{index, is_id, is_party},
};
use crate::evidence::{
    Evidence,
    names::{Name, is_id_or_day, mixed},
};

/// A member with one of these may take the key of the record around it, or lose its own.
const INHERITING: Uses = Uses::VALUE.and(Uses::TYPED).and(Uses::ITEMS).and(Uses::OUTER_RECORD);

impl<'d> Evidence<'d> {
    /// Fills the empty scope of a member that is a record, or else changes nothing and returns `false`.
    #[inline(never)]
    pub(super) fn open_plain_record(
        &mut self,
        scope: &mut Scope<'d>,
        outer: &mut Scope<'d>,
        member: Member<'_>,
    ) -> bool {
        if !self.is_ordinary(outer) || outer.is_text || outer.key.is_field() {
            return false;
        }
        match member.step {
            Step::Name(text) if !is_id_or_day(text) => {
                if !Name::kept(text, |name| self.open_named(scope, outer, text, name)).unwrap_or(false) {
                    return false;
                }
            }
            _ => open_entry(scope, outer, member),
        }
        scope.may_be_of_program = outer.is_program_role;
        scope.first_doubt = self.doubts.waiting();
        scope.marks_before = self.marks;
        true
    }

    /// Returns whether the name is plain enough.
    #[inline]
    fn open_named(
        &mut self,
        scope: &mut Scope<'d>,
        outer: &mut Scope<'d>,
        text: &str,
        name: &Name<'d>,
    ) -> bool {
        if !name.is_plain || name.key.is_field() || name.uses.has(INHERITING) || is_id(text) || is_party(text)
        {
            return false;
        }
        outer.count_member(text, false);
        outer.shows |= name.attribute | if name.uses.has(Uses::OF_THING) { THING } else { 0 };
        self.signs.note_member(name.uses);
        self.signs.note_container(name.uses, text, false);
        scope.key = name.key;
        scope.parent = outer.key;
        scope.uses = name.uses;
        scope.attribute = name.attribute;
        scope.column = mixed(outer.column, name.hash);
        scope.has_name = true;
        scope.has_plain_name = true;
        scope.is_place = name.attribute & HOLDS_PLACES != 0;
        scope.holds_names = name.attribute & HOLDS_NAMES != 0;
        scope.is_program_role = name.key.role == Role::Person && captions::is_program_role(text);
        true
    }
}

/// Opens an item of a list, or an entry of a map by ids or days.
#[inline]
fn open_entry<'d>(scope: &mut Scope<'d>, outer: &mut Scope<'d>, member: Member<'_>) {
    let index = index(member.step);
    outer.count_member(member.name(), index.is_some());
    scope.position = index.or(Some(outer.length));
    scope.source = Source::Container;
    scope.key = outer.key;
    scope.parent = outer.parent;
    scope.column = outer.column;
    scope.has_plain_name = is_id_or_day(member.name());
    scope.is_place = outer.is_place;
    scope.holds_names = outer.holds_names;
    scope.is_program_role = outer.key.role == Role::Person && outer.is_program_role;
}
