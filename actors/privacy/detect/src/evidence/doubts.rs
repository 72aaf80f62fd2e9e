//! Values that are findings only if their record or their column says so.

mod column;
mod kind;

use std::{collections::BTreeMap, mem::take, ops::Range, sync::Arc};

use aesp_data_types::attributes;
use aesp_data_types::keys::{Role, Stem};
use aesp_data_types::member_names::Uses;
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{given_names, places, things};
use ahash::AHashSet;

use self::column::Column;
pub(super) use self::kind::Kind;
use super::{
    Evidence,
    aliases::Aliased,
    below_things, certainty,
    goods::{self, Orders, OwnName},
    scope::{
        ADDRESS, COUNTED, HALF_NAMED, HOLDS_NAMES, NAMED, OF_OBJECT, OF_PERSON, OF_PLACE, PAIR, PERSONAL,
        PERSONAL_KEY, PERSONAL_NULL, SUPPLIED, Scope, THING,
    },
    unlisted::{Candidate, Tally},
};
use crate::{DataType, remembered};

struct Doubt<'d> {
    leaf: usize,
    hit: Hit<'d>,
    kind: Kind,
    form: Form,
    /// In [`Doubts::values`].
    value: Range<usize>,
    column: u64,
    /// What its record showed.
    shows: u32,
    /// Whether it may be whom an address is for: a name, and neither it nor its record is that of a place or a machine.
    may_be_addressee: bool,
    /// Whether its key is one such as `name`, under which a pair has its label.
    may_be_label: bool,
}

#[derive(Default)]
pub(super) struct Doubts<'d> {
    /// Those whose record hasn't ended.
    waiting: Vec<Doubt<'d>>,
    /// Those that wait for their column, which may go on to the document's end.
    unsettled: Vec<Doubt<'d>>,
    /// Their texts, in one buffer.
    values: String,
    columns: BTreeMap<u64, Column<'d>>,
    /// The columns whose keys have no type.
    unlisted: BTreeMap<u64, Tally>,
    /// Their cells that have a type's form, by the column and the type's name.
    pub(super) aliased: BTreeMap<(u64, &'d str), Aliased>,
    /// The latest mail address that was all of a value.
    address: String,
    /// The one before it, unless an order lies between them. A row may have a seller's address beside its buyer's.
    earlier_address: String,
    /// Whether no order has had that address yet.
    is_address_new: bool,
    pub(super) own_name: OwnName,
    orders: BTreeMap<u64, Orders>,
    /// The names in orders, which count unless their column turns out to list goods.
    in_orders: Vec<Doubt<'d>>,
    /// Whether any is of the kind [`Kind::Document`].
    has_documents: bool,
    /// The members' names that read as full names, and those of them that have a common given name.
    named_keys: usize,
    common_keys: usize,
}

impl<'d> Doubts<'d> {
    pub(super) fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Returns whether the earlier cells of a column without a type are names.
    #[inline]
    pub(super) fn has_names(&self, column: u64) -> bool {
        self.unlisted.get(&column).is_some_and(Tally::is_of_people)
    }

    pub(super) fn count_key(&mut self, is_common: bool) {
        self.named_keys += 1;
        self.common_keys += usize::from(is_common);
    }

    pub(super) fn note_address(&mut self, address: &str) {
        if !self.is_address_new {
            self.address.clear();
        }
        std::mem::swap(&mut self.address, &mut self.earlier_address);
        address.clone_into(&mut self.address);
        self.is_address_new = true;
    }

    /// Returns what a record shows, with the name that only a weak key gives if a document's number may depend on it.
    #[inline]
    fn shown_by(&self, record: &Scope<'d>) -> u32 {
        let is_name = |doubt: &Doubt<'d>| {
            let name = &self.values[doubt.value.clone()];
            doubt.kind == Kind::FullName
                && (record.shows & PERSONAL != 0 || given_names::has_given_name(name))
                && !places::names_place(name)
        };
        let is_named = self.has_documents && self.waiting.iter().skip(record.first_doubt).any(is_name);
        if is_named { record.shows | NAMED } else { record.shows }
    }

    /// Returns whether several members of a record have values that the session has hidden.
    #[inline]
    fn has_hidden_cells(&self, record: &Scope<'d>) -> bool {
        let doubts = self.waiting.iter().skip(record.first_doubt);
        doubts.filter(|doubt| doubt.kind.is_remembered()).nth(1).is_some()
    }

    /// Returns whether a record may be the address of the record around it: `"home": {"line1": "Rose Cottage", "town": "Truro"}`.
    #[inline]
    fn is_outer_address(&self, record: &Scope<'d>) -> bool {
        let least = if record.key.role == Role::Filler { 1 } else { 2 };
        let places = self.waiting.iter().skip(record.first_doubt).filter(|doubt| doubt.kind == Kind::Place);
        record.is_member()
            && !record.is_place
            && record.shows & (PERSONAL | ADDRESS | THING | PAIR | OF_OBJECT | OF_PLACE) == 0
            && places.take(least).count() == least
    }

    /// Returns whether a value is a name or a town in a row that would be a person's, if its `email` weren't null.
    fn counts_beside_null(&self, doubt: &Doubt<'d>, record: &Scope<'d>) -> bool {
        doubt.shows & (PERSONAL_NULL | THING | OF_OBJECT | OF_PLACE) == PERSONAL_NULL
            && doubt.form == Form::Data
            && !record.is_place
            && (doubt.kind == Kind::Place || (doubt.kind == Kind::FullName && self.may_be_addressee(doubt)))
    }

    fn may_be_goods(&self, doubt: &Doubt<'d>) -> bool {
        let is_beside_address = self.is_address_new && doubt.shows & PERSONAL != 0;
        matches!(doubt.kind, Kind::FullName | Kind::Name)
            && (doubt.shows & (THING | NAMED) != 0 || is_beside_address)
    }

    fn add_order(&mut self, doubt: Doubt<'d>) {
        let orders = self.orders.entry(doubt.column).or_default();
        let name = &self.values[doubt.value.clone()];
        orders.has_things |= doubt.shows & THING != 0;
        orders.has_supplier |=
            orders.has_things && doubt.shows & SUPPLIED != 0 && self.earlier_address.is_empty();
        let has_address = take(&mut self.is_address_new);
        let addresses = if has_address { [self.earlier_address.as_str(), &self.address] } else { [""; 2] };
        orders.add(addresses, name);
        orders.beside_own_name += usize::from(self.own_name.excludes(name) && doubt.shows & NAMED != 0);
        self.in_orders.push(doubt);
    }

    fn remove_goods(&mut self) {
        let is_kept = |doubt: &Doubt<'_>| !self.orders.get(&doubt.column).is_some_and(Orders::are_goods);
        self.in_orders.retain(is_kept);
        self.unsettled.retain(is_kept);
    }

    fn add_unlisted(&mut self, mut doubt: Doubt<'d>, mut candidate: Candidate, is_personal: bool) {
        if is_personal && !candidate.is_confirmed {
            candidate.is_confirmed = given_names::spells(&self.address, &self.values[doubt.value.clone()]);
        }
        self.unlisted.entry(doubt.column).or_default().count(candidate, is_personal);
        doubt.kind = Kind::Unlisted(candidate);
        self.unsettled.push(doubt);
    }

    fn takes_unlisted(&self, doubt: &Doubt<'d>) -> bool {
        let Kind::Unlisted(candidate) = doubt.kind else {
            return doubt.kind == Kind::AmongNames && self.has_names(doubt.column);
        };
        let is_personal = doubt.kind.counts_in(doubt.shows);
        self.unlisted.get(&doubt.column).is_some_and(|tally| tally.takes(candidate, is_personal))
    }

    /// A value that is a name in one column without a type speaks for the others that have it, and for those with a common given name.
    fn confirm_by_other_columns(&mut self) {
        if self.unlisted.len() < 2 {
            return;
        }
        let (taken, others): (Vec<_>, Vec<_>) =
            self.unsettled.iter().partition(|doubt| self.takes_unlisted(doubt));
        let names: AHashSet<&str> = taken.iter().map(|doubt| &self.values[doubt.value.clone()]).collect();
        for doubt in others {
            let Kind::Unlisted(candidate) = doubt.kind else { continue };
            let is_confirmed = if candidate.is_confirmed {
                names.len() > 1 && candidate.is_alike && doubt.form == Form::Data
            } else {
                names.contains(&self.values[doubt.value.clone()])
            };
            if is_confirmed {
                self.unlisted.entry(doubt.column).or_default().confirm();
            }
        }
    }

    pub(super) fn count_finding(&mut self, column: u64, data_type: &'d Arc<DataType>) {
        let column = self.columns.entry(column).or_default();
        column.cells += 1;
        if *column.data_type.get_or_insert(data_type) == data_type {
            column.plausible += 1;
            column.personal += 1;
        }
    }

    pub(super) fn count_phrase(&mut self, column: u64) {
        self.orders.entry(column).or_default().phrases += 1;
        self.is_address_new = false;
    }

    pub(super) fn count_other_place(&mut self, column: u64) {
        self.columns.entry(column).or_default().other_places += 1;
    }

    fn may_be_addressee(&self, doubt: &Doubt<'d>) -> bool {
        let is_name = match doubt.kind {
            Kind::FullName => true,
            Kind::Name | Kind::Word => doubt.shows & (ADDRESS | THING) == ADDRESS,
            _ => false,
        };
        is_name
            && doubt.shows & (PAIR | OF_OBJECT | OF_PLACE) == 0
            && !places::names_place(&self.values[doubt.value.clone()])
    }

    fn count(&mut self, doubt: &Doubt<'d>, is_personal: bool) {
        let is_thing = doubt.shows & THING != 0;
        let is_one_name =
            doubt.kind == Kind::Name && doubt.form == Form::Data && doubt.shows & OF_PERSON != 0;
        let is_described = (doubt.kind == Kind::FullName || is_one_name)
            && doubt.shows & (THING | PAIR) == 0
            && attributes::describes_person(doubt.shows)
            && !things::names_thing(&self.values[doubt.value.clone()]);
        let column = self.columns.entry(doubt.column).or_default();
        if doubt.kind.is_remembered() {
            column.remembered += 1;
            return;
        }
        if is_personal && matches!(doubt.kind, Kind::Document(_)) {
            column.data_type.get_or_insert(doubt.hit.data_type);
        }
        column.cells += 1;
        column.described += usize::from(is_described);
        if doubt.may_be_addressee && doubt.kind == Kind::FullName {
            column.addressees += 1;
            let name = &self.values[doubt.value.clone()];
            column.given_names +=
                usize::from(doubt.form != Form::Literal && given_names::has_given_name(name));
            column.has_address |= doubt.shows & ADDRESS != 0;
        }
        column.plausible += usize::from(doubt.kind.is_plausible());
        column.personal += usize::from(is_personal);
        column.keyed += usize::from(!is_personal && doubt.kind.is_weak() && doubt.shows & PERSONAL_KEY != 0);
        column.alike +=
            usize::from(matches!(doubt.kind, Kind::FullName | Kind::Place) && (is_personal || !is_thing));
        column.has_things |= is_personal && is_thing;
    }
}

impl<'d> Evidence<'d> {
    pub(super) fn doubt(&mut self, scope: &Scope<'d>, hit: Hit<'d>, kind: Kind, leaf: &Leaf<'_>) {
        let values = &mut self.doubts.values;
        let first = values.len();
        let text = &leaf.text[hit.start..hit.end];
        let is_number = matches!(kind, Kind::Unusual | Kind::Odd) && certainty::is_own_number(&hit, text);
        if kind.is_plausible()
            || is_number
            || matches!(
                kind,
                Kind::Unlisted(_) | Kind::BelowThing(_) | Kind::AmongHidden | Kind::Title | Kind::Key
            )
        {
            values.push_str(text);
        }
        let value = first..values.len();
        let hit = self.placed(leaf, hit);
        let doubt = Doubt {
            leaf: self.leaves,
            hit,
            kind,
            form: leaf.form(),
            value,
            column: scope.column,
            shows: 0,
            may_be_addressee: false,
            may_be_label: scope.uses.has(Uses::LABEL),
        };
        if matches!(kind, Kind::AmongHidden | Kind::AmongNames) {
            return self.doubts.unsettled.push(doubt);
        }
        self.doubts.waiting.push(doubt);
        self.doubts.has_documents |= matches!(kind, Kind::Document(_));
        self.marks += usize::from(!kind.is_remote());
    }

    /// Keeps the values that an ended record makes a person's, and leaves the others to their columns.
    #[inline]
    pub(super) fn settle_record(&mut self, record: &Scope<'d>) {
        if self.doubts.waiting.len() <= record.first_doubt {
            return;
        }
        // The record around a child says whether it is a person or a node of a tree.
        let defers =
            record.holds_names && record.shows & (PERSONAL | THING | PAIR | OF_OBJECT | HOLDS_NAMES) == 0;
        let is_insurance = record.key.stem == Some(Stem::Insurance);
        let shows = self.doubts.shown_by(record);
        let is_address = self.doubts.is_outer_address(record);
        let is_hidden_row = self.doubts.has_hidden_cells(record);
        let mut first = record.first_doubt;
        while self.doubts.waiting.len() > first
            && let Some(mut doubt) = self.doubts.waiting.pop()
        {
            let is_policy = is_insurance && matches!(doubt.kind, Kind::Document(_));
            let is_deferred =
                (defers && doubt.kind == Kind::FullName) || (is_address && doubt.kind == Kind::Place);
            if is_policy || is_deferred {
                self.doubts.waiting.push(doubt);
                let last = self.doubts.waiting.len() - 1;
                self.doubts.waiting.swap(first, last);
                first += 1;
                continue;
            }
            let shows = if doubt.may_be_label || shows & PERSONAL == 0 { shows } else { shows & !PAIR };
            doubt.shows = if is_hidden_row && doubt.kind.is_remembered() { shows | PERSONAL } else { shows };
            if doubt.kind == Kind::FullName
                && goods::is_nobody(&self.doubts.values[doubt.value.clone()], shows, &self.doubts.address)
            {
                self.doubts.count(&doubt, false);
                self.doubts.unsettled.push(doubt);
                continue;
            }
            let counts = doubt.kind.counts_in(shows) || self.doubts.counts_beside_null(&doubt, record);
            if let Kind::Binary(_) = doubt.kind {
                self.hits.extend(counts.then_some((doubt.leaf, doubt.hit)));
                continue;
            }
            if matches!(doubt.kind, Kind::Title | Kind::Key) {
                let title = &self.doubts.values[doubt.value.clone()];
                let is_nameless = shows & (PERSONAL | NAMED | THING) == PERSONAL;
                if given_names::spells(&self.doubts.address, title)
                    || (is_nameless && given_names::has_given_name(title))
                {
                    self.accept(&doubt, rule_names::RECORD);
                } else if doubt.kind == Kind::Key && shows & PERSONAL != 0 {
                    self.doubts.unsettled.push(doubt);
                }
                continue;
            }
            if let Kind::Unlisted(candidate) = doubt.kind {
                self.doubts.add_unlisted(doubt, candidate, counts);
                continue;
            }
            if let Kind::BelowThing(candidate) = doubt.kind {
                if let Some(candidate) = below_things::in_record(candidate, shows) {
                    self.doubts.add_unlisted(doubt, candidate, shows & PERSONAL != 0);
                }
                continue;
            }
            doubt.may_be_addressee = !counts && !record.is_place && self.doubts.may_be_addressee(&doubt);
            self.doubts.count(&doubt, counts);
            if counts && doubt.kind == Kind::Login {
                self.accept(&doubt, rule_names::PARENT);
            } else if counts && self.doubts.may_be_goods(&doubt) {
                self.doubts.add_order(doubt);
            } else if counts && doubt.kind.is_plausible() {
                self.accept(&doubt, rule_names::RECORD);
            } else {
                self.doubts.unsettled.push(doubt);
            }
        }
    }

    pub(super) fn settle_columns(&mut self) {
        self.doubts.remove_goods();
        self.doubts.confirm_by_other_columns();
        take(&mut self.doubts.in_orders).iter().for_each(|doubt| self.accept(doubt, rule_names::RECORD));
        let has_card = self.hits.iter().any(|(_, hit)| hit.data_type.name == "CREDIT_CARD");
        let is_look_up = self.detector.is_look_up;
        for mut doubt in take(&mut self.doubts.unsettled) {
            if doubt.kind.is_remembered() {
                self.settle_remembered(&doubt);
                continue;
            }
            if doubt.kind == Kind::Key {
                if 3 * self.doubts.common_keys >= self.doubts.named_keys {
                    self.accept(&doubt, rule_names::COLUMN);
                }
                continue;
            }
            if doubt.kind == Kind::AmongHidden {
                self.settle_aliased(&doubt);
                continue;
            }
            if doubt.kind == Kind::CardDetail && has_card {
                self.accept(&doubt, rule_names::RECORD);
                continue;
            }
            if let Kind::Unlisted(_) | Kind::AmongNames = doubt.kind {
                if self.doubts.takes_unlisted(&doubt) {
                    self.accept(&doubt, rule_names::COLUMN);
                }
                continue;
            }
            let takes = |column: &&Column<'_>| column.takes(&doubt) || (is_look_up && column.answers(&doubt));
            let Some(column) = self.doubts.columns.get(&doubt.column).filter(takes) else {
                let is_count = doubt.shows & COUNTED != 0 && doubt.hit.data_type.name == "PHONE_NUMBER";
                if doubt.kind == Kind::Unusual && !is_count {
                    self.accept(&doubt, rule_names::KEY);
                }
                continue;
            };
            if doubt.kind == Kind::Number {
                let is_number =
                    |data_type: &&Arc<DataType>| data_type.identifies && data_type.name != "EMAIL_ADDRESS";
                let Some(data_type) = column.data_type.filter(is_number) else { continue };
                doubt.hit.data_type = data_type;
            }
            self.accept(&doubt, rule_names::COLUMN);
        }
    }

    fn settle_aliased(&mut self, doubt: &Doubt<'d>) {
        let data_type = doubt.hit.data_type;
        let column = self.doubts.aliased.get(&(doubt.column, data_type.name.as_str()));
        if column.is_some_and(|column| column.has_type(data_type)) {
            self.accept(doubt, rule_names::COLUMN);
        }
    }

    fn settle_remembered(&mut self, doubt: &Doubt<'d>) {
        let column = self.doubts.columns.get(&doubt.column);
        if doubt.kind == Kind::Aliased
            && column.is_some_and(|column| column.other_places >= column.remembered)
        {
            return;
        }
        if doubt.kind.counts_in(doubt.shows) || column.is_some_and(|column| column.remembered > 1) {
            let Hit { start, end, data_type, .. } = doubt.hit;
            let hit = Hit::new(start, end, data_type, remembered::CONFIDENCE, Basis::Remembered);
            self.hits.push((doubt.leaf, Hit { is_certain: false, ..hit }));
        }
    }

    fn accept(&mut self, doubt: &Doubt<'d>, rule: &'static str) {
        let values = take(&mut self.doubts.values);
        let value = &values[doubt.value.clone()];
        let mut hit = doubt.hit.by(rule);
        let is_half =
            doubt.kind == Kind::Name && doubt.form == Form::Data && doubt.shows & (NAMED | HALF_NAMED) != 0;
        hit.is_certain =
            certainty::is_certain(&hit, value, doubt.form) || (is_half && certainty::is_telling_half(value));
        self.keep(doubt.leaf, hit, value);
        self.doubts.values = values;
    }
}
