//! At a member's end: passes on what it shows, and notes it as a possible record.

use aesp_data_types::{
    keys::{Role, Stem},
    member_names::Uses,
};
use aesp_decode::json::{Extent, Leaf, Member, Shape};
use aesp_values::display_names::mailbox_end;

use super::{
    ABOUT_PERSON, BORN, Holds, NAMED, NAMES_PERSON, Outline, PERSON_TYPE, PERSONAL, PERSONAL_NULL,
    REFERS_TO_PERSON, Scope, Source, flattened, is_attribute,
};
use crate::{
    Place,
    evidence::{
        Evidence,
        names::{HASHER, Owner, is_unnamed},
    },
    layout::{Id, Mark, is_id_key},
    one_person::{Field, Path},
    parts::{Part, Relation},
    qualifier::{Qualified, Qualifier},
};

/// Room for so many spares most documents the growth of two lists.
const USUAL_PARTS: usize = 16;

/// Returns where a member begins in the input, with the quote before its name.
fn member_start(extent: &Extent<'_>) -> usize {
    let is_quoted =
        |within: &Leaf<'_>| within.text.get(..extent.first).is_some_and(|text| text.ends_with('"'));
    extent.in_input(extent.first.saturating_sub(usize::from(extent.within.is_none_or(is_quoted))))
}

impl Scope<'_> {
    /// Returns whether it is a record in a list, or in a map by ids or days.
    fn is_unnamed_entry(&self, member: Member<'_>) -> bool {
        let is_record = member.shape == Shape::Record && self.holds == Holds::Members && !self.is_wrapper();
        is_record && self.source == Source::Container && is_unnamed(member.name())
    }
}

impl<'d> Evidence<'d> {
    /// Settles what waited for a member's end, and passes on what it shows.
    #[inline]
    pub(in crate::evidence) fn close(
        &mut self,
        scope: &Scope<'d>,
        outer: &mut Scope<'d>,
        member: Member<'_>,
        extent: &Extent<'_>,
    ) {
        let is_record = match scope.holds {
            Holds::Nothing => false,
            Holds::Members => true,
            Holds::Items => scope.position.is_some(),
        };
        if !is_record {
            outer.shows |= scope.shows;
        } else if scope.is_wrapper() {
            outer.shows |= scope.shows & ABOUT_PERSON;
        } else {
            self.settle_record(scope);
            outer.shows |=
                if scope.uses.has(Uses::CONTACT) && scope.shows & PERSONAL != 0 { NAMES_PERSON } else { 0 };
            // A date of birth without a name is that of the record around it: `"personal": {"dob": …}`.
            let is_nameless = scope.shows & (BORN | NAMED) == BORN
                && scope.key.role == Role::None
                && scope.position.is_none();
            let describes_outer =
                is_attribute(scope.key) || scope.key.stem == Some(Stem::Birth) || is_nameless;
            outer.shows |= if describes_outer { scope.shows & ABOUT_PERSON } else { 0 };
        }
        if scope.holds == Holds::Nothing && !scope.is_filled && scope.key.shows_person() {
            outer.shows |= PERSONAL_NULL;
        }
        if scope.shows & PERSON_TYPE != 0 && member.name() == "attributes" {
            outer.shows |= NAMES_PERSON;
        }
        let is_marked = self.marks > scope.marks_before;
        if is_marked {
            self.note_layout(scope, outer, member.shape, extent);
        }
        let may_be_part = is_marked || (is_record && scope.position.is_some());
        if !may_be_part {
            if member.shape == Shape::Scalar && !scope.has_plain_name {
                let span = member_start(extent)..extent.in_input(extent.value.end);
                flattened::add(&mut outer.flattened, &mut self.parts, member.name(), span);
            }
            return;
        }
        if self.fields.is_empty() {
            self.fields.reserve(USUAL_PARTS);
            self.parts.reserve(USUAL_PARTS);
        }
        outer.has_own |= is_marked && !matches!(scope.source, Source::Wrapper | Source::Pair);
        if !is_marked && scope.is_unnamed_entry(member) {
            self.add_entry(scope, outer, extent);
        } else {
            self.add_part(scope, outer, member, extent);
        }
    }

    /// Notes a value that may say whom its row is about.
    pub(in crate::evidence) fn note_id(&mut self, leaf: &Leaf<'_>) {
        if leaf.place != Place::Name && is_id_key(leaf.name()) {
            let start = leaf.in_input(0);
            let id = Id { key: Some(HASHER.hash_one(leaf.name())), value: HASHER.hash_one(leaf.text) };
            self.layout.ids.push(Mark { span: start..start, id });
        }
    }

    /// Notes the cells, rows and tables by which people are told apart where spans can't do that.
    fn note_layout(&mut self, scope: &Scope<'d>, outer: &Scope<'d>, shape: Shape, extent: &Extent<'_>) {
        let span = extent.in_input(extent.value.start)..extent.in_input(extent.value.end);
        match (shape, outer.position) {
            (Shape::Scalar, Some(position)) => {
                self.layout.cells.push(Mark { span, id: Id { key: None, value: position as u64 } });
            }
            (Shape::Record, _) if scope.is_wrapper() => self.layout.add_pair(&span),
            // Each record of such a table has the whole table's span.
            (Shape::List, _)
                if scope.length > 1
                    && self.parts.last().is_some_and(|last| last.is_record && last.span == span) =>
            {
                self.layout.add_columns(&span);
            }
            _ => {}
        }
    }

    /// Does what [`Self::add_part`] would for an entry without findings. The second pass may still find a value in it.
    fn add_entry(&mut self, scope: &Scope<'d>, outer: &Scope<'d>, extent: &Extent<'_>) {
        let Some(position) = scope.position else { return };
        let span = extent.in_input(extent.value.start)..extent.in_input(extent.value.end);
        self.fields.push(Field::item(position, span.clone()));
        self.parts.push(Part {
            first: extent.in_input(extent.first),
            position: Some(position),
            is_of_text: outer.is_text,
            is_read: extent.within.is_some(),
            ..Part::line(span)
        });
    }

    #[inline(never)]
    fn add_part(
        &mut self,
        scope: &Scope<'d>,
        outer: &mut Scope<'d>,
        member: Member<'_>,
        extent: &Extent<'_>,
    ) {
        let name = match (scope.source, scope.label) {
            (Source::Pair | Source::Heading, Some(number)) => &self.labels.label(number).text,
            _ => member.name(),
        };
        let owner = Owner::of(name);
        // Only a role extends to the values in a container.
        let qualifier = match owner.qualifier {
            Qualifier::Prefix { .. } if member.shape != Shape::Scalar => Qualifier::None,
            qualifier => qualifier,
        };
        let end = match extent.within {
            Some(within) if member.shape == Shape::Scalar => mailbox_end(within.text, extent.value.clone()),
            _ => extent.value.end,
        };
        let span = extent.in_input(extent.value.start)..extent.in_input(end);
        if member.shape == Shape::Scalar && !scope.has_plain_name {
            flattened::add(&mut outer.flattened, &mut self.parts, name, member_start(extent)..span.end);
        } else if let Some(item) = scope.flattened {
            flattened::widen(item, &mut self.parts, name, span.clone());
        }
        if qualifier != Qualifier::None {
            self.qualified.push(Qualified { span: span.clone(), qualifier });
        }
        if owner.is_surname {
            self.layout.surnames.push(span.clone());
        }
        if owner.is_further_address {
            self.layout.further_addresses.push(span.clone());
        }
        if member.shape != Shape::Record && !scope.key.names_third_party() {
            outer.outline.note_finding(name, scope.key);
        }
        let is_entry = scope.position.is_some() && scope.source == Source::Container;
        match scope.position {
            Some(_) if is_entry && member.shape == Shape::Scalar => {
                self.fields.push(Field::item(0, span.clone()))
            }
            Some(position) if is_entry => self.fields.push(Field::item(position, span.clone())),
            _ => self.fields.push(Field::member(owner.path.unwrap_or_else(|| Path::of(name)), span.clone())),
        }
        let is_list = scope.holds == Holds::Items;
        let mut relation = if is_entry {
            Relation::None
        } else {
            Relation::of(&self.detector.rules.keys, scope.key, name, is_list)
        };
        if member.shape == Shape::Scalar && scope.position.is_none() && !is_list {
            let is_about_another = outer.shows & REFERS_TO_PERSON != 0;
            let Some(of_value) = relation.of_value(name, is_about_another) else { return };
            relation = of_value;
        }
        let mut position = if scope.is_wrapper() { None } else { scope.position };
        let mut is_party = false;
        if scope.holds == Holds::Members && scope.position.is_none() && !scope.is_wrapper() {
            // Records of one name, or of people with similar keys, are the entries of a list.
            let is_personal = scope.shows & PERSONAL != 0
                && relation != Relation::Detail
                && relation != Relation::ThirdParty;
            let person = is_personal.then_some(Outline { length: scope.length, ..scope.outline });
            if let Some(earlier) = outer.siblings.add(self.parts.len(), scope.column, person) {
                is_party = earlier.has_own_key;
                self.parts[earlier.part].position.get_or_insert(0);
                self.parts[earlier.part].is_party |= is_party;
                position = Some(outer.length);
            }
        }
        self.parts.push(Part {
            first: extent.in_input(extent.first),
            span,
            relation,
            position,
            is_record: scope.holds == Holds::Members && !scope.is_wrapper(),
            is_column: is_list && scope.length > 1 && scope.position.is_none() && !Relation::is_plural(name),
            is_cell: false,
            is_party,
            is_of_text: outer.is_text,
            is_read: extent.within.is_some(),
        });
    }
}
