//! What a member inherits from its container, and what it shows about the record around it.

mod closing;
mod flattened;
mod member_names;
mod plain_records;
mod siblings;

use aesp_data_types::{
    keys::{Key, Role},
    locales,
    member_names::Uses,
    name_forms,
    operators::compares_field,
    rule::Rule,
};
use aesp_decode::json::{Member, Shape};
use aesp_values::captions;
use serde_json::Value;

use aesp_data_types::attributes;
pub(super) use aesp_data_types::attributes::bits::{
    ADDRESS, BORN, COUNTED, HALF_NAMED, HOLDS_NAMES, HOLDS_PLACES, IN_DEPARTMENT, IN_SHOP, MEDIA, NAMED,
    NAMES_PERSON, OF_ACCOUNT, OF_OBJECT, OF_PERSON, OF_PLACE, OF_SALE, PAIR, PERSON_TYPE, PERSONAL,
    PERSONAL_KEY, PERSONAL_NULL, REFERS_TO_PERSON, RESOURCE, SUPPLIED, THING,
};
use aesp_labels::{Headings, Note};

use self::{
    member_names::{index, is_id, is_part_of_address, is_part_of_birth_date, is_party, is_row_label},
    siblings::{Outline, Siblings},
};
use super::{
    Evidence,
    enclosing::Enclosing,
    maps::Map,
    names::{self, HASHER, Name, mixed},
};
use crate::schema::{self, Declared};

/// What a wrapper passes on.
const ABOUT_PERSON: u32 = PERSONAL | NAMES_PERSON | ADDRESS | PERSONAL_KEY | NAMED | BORN;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Holds {
    #[default]
    Nothing,
    Members,
    Items,
}

#[derive(Clone, Copy, Default)]
enum Table {
    #[default]
    None,
    Rows(Headings),
    Row(Headings),
}

/// Where a member's key comes from.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Source {
    #[default]
    Name,
    /// The list or the map of which it is an entry, or the envelope's own key.
    Container,
    /// The wrapper around it.
    Wrapper,
    Pair,
    Heading,
}

#[derive(Default)]
pub(crate) struct Scope<'d> {
    pub(super) key: Key<'d>,
    /// The key of the enclosing record.
    pub(super) parent: Key<'d>,
    pub(super) map: Map<'d>,
    pub(super) enclosing: Enclosing<'d>,
    source: Source,
    /// The number of the label that gave the key.
    pub(super) label: Option<usize>,
    pub(super) uses: Uses,
    /// What its name shows about the enclosing record.
    pub(super) attribute: u32,
    /// Whether it is, or is an entry of, a member such as `offices`.
    pub(super) is_place: bool,
    /// Whether its key is a role that programs have too, such as `driver`.
    is_program_role: bool,
    /// Whether that of the enclosing record is.
    pub(super) may_be_of_program: bool,
    /// Whether it is, or is an entry of, a member such as `children`.
    pub(super) holds_names: bool,
    /// Whether its name is known to hold no built-in type.
    pub(super) has_plain_name: bool,
    /// Whether it has a name at all, as the root and a text haven't.
    has_name: bool,
    has_levels: bool,
    /// Whether it is a field whose value is more than a null.
    pub(super) is_filled: bool,
    pub(super) schemas: Vec<&'d Value>,
    pub(super) declared: Declared<'d>,
    /// The rules of the tenant's fields that it lies below.
    pub(super) listed: Vec<&'d Rule>,
    table: Table,
    /// A hash of the keys that lead here, which the same member of each row shares.
    pub(super) column: u64,
    /// Its place, if it is an entry of a list or of a map by ids.
    pub(super) position: Option<usize>,
    pub(super) shows: u32,
    /// How many doubts were waiting for their records when it began.
    pub(super) first_doubt: usize,
    marks_before: usize,
    holds: Holds,
    length: usize,
    /// Whether its members are the documents of a text.
    is_text: bool,
    /// Whether a member has its key from a wrapper or a pair.
    has_wrapped: bool,
    /// Whether any other member may be a finding.
    has_own: bool,
    outline: Outline,
    siblings: Siblings,
    flattened: Option<flattened::Item>,
}

fn is_secret(key: Key<'_>) -> bool {
    key.rules.first().is_some_and(|rule| rule.data_type.is_secret())
}

/// Returns whether a record under this key is one value, as an `address` is and a `customer` is not.
fn is_attribute(key: Key<'_>) -> bool {
    key.is_field() && key.role != Role::Person
}

impl<'d> Scope<'d> {
    /// Returns the scope of the records in a string, which hang below its key.
    pub(super) fn text(&self, start: usize, first_doubt: usize) -> Self {
        let Self { key, parent, .. } = *self;
        Self { key, parent, column: HASHER.hash_one(start), first_doubt, is_text: true, ..Self::default() }
    }

    /// Returns whether it is a record's member, and neither an entry nor a whole document.
    pub(super) fn is_member(&self) -> bool {
        self.has_name && self.source == Source::Name && self.position.is_none()
    }

    pub(super) fn is_pair_value(&self) -> bool {
        self.source == Source::Pair
    }

    /// Returns whether its key may change the key of a member that is neither a field nor a wrapper's value.
    #[inline]
    pub(super) fn lends_key(&self) -> bool {
        is_attribute(self.key)
            || is_part_of_birth_date(self.key, "year")
            || self.key.role == Role::Signer
            || self.key.stem.is_some()
    }

    /// Returns whether it only wraps a value, as `{"S": …}` and `{"name": …, "value": …}` do.
    fn is_wrapper(&self) -> bool {
        self.has_wrapped && !self.has_own
    }

    /// Returns where the key of one of its members comes from, if no label gives it.
    #[inline]
    fn source_of(&self, member: Member<'_>, own: Key<'_>, uses: Uses) -> Source {
        let is_wrapped = match member.shape {
            Shape::Scalar if uses == Uses::default() && !self.key.is_field() => return Source::Name,
            _ if own.is_field() => return Source::Name,
            Shape::Record if is_id(member.name()) => false,
            Shape::Record if uses.has(Uses::OUTER_RECORD) => is_attribute(self.key),
            Shape::List if uses.has(Uses::OUTER_LIST) => is_attribute(self.key),
            _ if uses.has(Uses::TYPED) => true,
            _ if uses.has(Uses::VALUE) && !is_attribute(self.key) => false,
            _ if !is_attribute(self.key) => return Source::Name,
            // The `text` of a `password` is more often its prompt.
            _ if uses.has(Uses::TEXT)
                && !uses.has(Uses::INNER)
                && is_secret(self.key)
                && self.position.is_none()
                && !self.uses.has(Uses::TEXT) =>
            {
                return Source::Name;
            }
            _ if locales::is_translation(self.key, member.name()) => true,
            _ if compares_field(member.name()) => true,
            _ if self.key.is_name() && name_forms::is_form(member.name()) => true,
            _ if own.role == Role::Filler || uses.has(Uses::VALUE.and(Uses::TEXT).and(Uses::INNER)) => true,
            _ => return Source::Name,
        };
        if is_wrapped { Source::Wrapper } else { Source::Container }
    }

    /// Returns what one of its members is in a table, and the label of its column if it is a cell.
    fn cell(&self, member: Member<'_>, uses: Uses) -> (Table, Option<usize>) {
        match (self.table, index(member.step)) {
            (Table::Rows(headings), Some(row)) if row < headings.first_row => (Table::None, None),
            (Table::Rows(headings), Some(_)) if member.shape != Shape::Scalar => (Table::Row(headings), None),
            (Table::Rows(headings) | Table::Row(headings), Some(column)) => {
                (Table::None, headings.label(column))
            }
            (Table::Row(_), None) if member.shape == Shape::List && uses.has(Uses::CELLS) => {
                (self.table, None)
            }
            _ => (Table::None, None),
        }
    }

    /// Returns whether it is a column whose member has a row's id for its name: `"last_name": {"C001": …}`.
    #[inline]
    fn has_row_label(&self, member: Member<'_>) -> bool {
        is_attribute(self.key)
            && !self.key.is_plural
            && !self.is_text
            && self.position.is_none()
            && member.shape == Shape::Scalar
            && is_row_label(member.name(), self.key)
    }

    #[inline(always)]
    pub(super) fn count_member(&mut self, name: &str, is_item: bool) {
        if self.holds == Holds::Nothing {
            self.outline.first_name = HASHER.hash_one(name);
        }
        if self.holds != Holds::Members {
            self.holds = if is_item { Holds::Items } else { Holds::Members };
        }
        self.length += 1;
    }

    /// Notes a member with its [`index`], and returns its place if it is an entry that may be a record of its own.
    #[inline(always)]
    fn admit(&mut self, member: Member<'_>, index: Option<usize>) -> Option<usize> {
        let index = index.or_else(|| self.has_row_label(member).then_some(self.length));
        self.count_member(member.name(), index.is_some());
        let is_scalar = member.shape == Shape::Scalar;
        let is_cell = match self.table {
            Table::None => is_scalar && self.position.is_some(),
            Table::Rows(_) => is_scalar,
            Table::Row(_) => true,
        };
        match index {
            _ if is_cell => None,
            None if !is_scalar => self.is_entry(member).then_some(self.length),
            _ => index,
        }
    }

    /// Returns whether a container with a name is one of several of a kind.
    #[inline]
    fn is_entry(&self, member: Member<'_>) -> bool {
        self.is_text || (member.shape == Shape::Record && is_id(member.name()))
    }
}

impl<'d> Evidence<'d> {
    pub(super) fn root(&self) -> Scope<'d> {
        let mut root = Scope::default();
        if !self.schema.is_null() {
            root.schemas = schema::applying(self.schema, vec![self.schema]);
            schema::annotate(self.detector, &root.schemas, &mut root.declared, &mut root.key);
        }
        if let Some(Note::Rows(headings)) = self.labels.note(0) {
            root.table = Table::Rows(headings);
        }
        root
    }

    /// Fills the empty scope of a member.
    #[inline]
    pub(super) fn open(&mut self, scope: &mut Scope<'d>, outer: &mut Scope<'d>, member: &Member<'_>) {
        if member.shape != Shape::Record || !self.open_plain_record(scope, outer, *member) {
            self.open_any(scope, outer, member);
        }
    }

    #[inline(never)]
    fn open_any(&mut self, scope: &mut Scope<'d>, outer: &mut Scope<'d>, member: &Member<'_>) {
        scope.declared = outer.declared;
        let index = index(member.step);
        scope.position = outer.admit(*member, index);
        scope.first_doubt = self.doubts.waiting();
        scope.marks_before = self.marks;
        if index == Some(0) {
            self.signs.begin_list();
        }
        if member.is_boolean {
            self.signs.note_flag(member.name());
            scope.has_plain_name = names::is_plain(member.name());
            return;
        }
        if self.detector.rules.tenant.is_some() && !outer.is_text {
            scope.listed = self.listed_keys(outer);
        }
        self.name(scope, outer, *member, index);
        if !self.labels.is_empty() {
            self.apply_labels(scope, outer, *member);
        }
        if !outer.schemas.is_empty() {
            scope.schemas = schema::below(self.schema, &outer.schemas, member.step);
            schema::annotate(self.detector, &scope.schemas, &mut scope.declared, &mut scope.key);
        }
        scope.map = outer.map.below();
        let map = match member.shape {
            _ if scope.source != Source::Name => None,
            Shape::Scalar if scope.has_levels => Map::of_variable(&self.detector.rules.keys, member.name()),
            Shape::Scalar => None,
            _ if scope.key.rules.is_empty() && scope.has_plain_name => None,
            _ => Map::of(&self.detector.rules.keys, scope.key, member.name()),
        };
        if let Some(map) = map {
            scope.map.enter(map);
        }
        scope.enclosing = self.enclosing(scope, outer, *member, self.marks > outer.marks_before);
        scope.has_plain_name &= !scope.enclosing.is_joined;
        scope.is_place =
            scope.attribute & HOLDS_PLACES != 0 || (outer.is_place && scope.source == Source::Container);
        scope.holds_names =
            scope.attribute & HOLDS_NAMES != 0 || (outer.holds_names && scope.source == Source::Container);
        scope.is_program_role = scope.key.role == Role::Person
            && if scope.source == Source::Container {
                outer.is_program_role
            } else {
                captions::is_program_role(member.name())
            };
        scope.may_be_of_program = outer.is_program_role;
        self.signs.note_member(scope.uses);
        if member.shape != Shape::Scalar {
            self.signs.note_container(scope.uses, member.name(), member.shape == Shape::List);
        }
        outer.shows |= scope.attribute;
        outer.has_wrapped |= matches!(scope.source, Source::Wrapper | Source::Pair);
        outer.shows |= if scope.uses.has(Uses::OF_THING) { THING } else { 0 };
        outer.shows |= if scope.uses.has(Uses::VALUE) && member.shape == Shape::Scalar { PAIR } else { 0 };
        if scope.key.rules.first().is_some_and(|rule| rule.data_type.identifies) {
            outer.shows |= PERSONAL_KEY;
        }
    }

    /// Gives a member the key that its name or its container says.
    #[inline]
    fn name(&self, scope: &mut Scope<'d>, outer: &Scope<'d>, member: Member<'_>, index: Option<usize>) {
        let row = if scope.position.is_some() && outer.has_row_label(member) { scope.position } else { None };
        if let Some(index) = index.or(row) {
            scope.source = Source::Container;
            scope.has_plain_name = row.is_none() && names::is_id_or_day(member.name());
            // The lines of a log have columns in common, and two tables don't.
            let is_own_column = (outer.is_text && member.shape == Shape::List) || scope.position.is_none();
            scope.column = if is_own_column { HASHER.hash_one((outer.column, index)) } else { outer.column };
        } else {
            Name::with(self.detector, member.name(), |name| self.apply_name(scope, outer, member, name));
        }
        if scope.source != Source::Name {
            scope.key = outer.key;
            scope.parent = outer.parent;
            scope.label = outer.label;
        } else if scope.uses.has(Uses::ITEMS) || (outer.uses.has(Uses::NAMES) && member.shape == Shape::List)
        {
            scope.key = Key::default();
        } else {
            scope.parent = outer.key;
        }
    }

    #[inline]
    fn apply_name(&self, scope: &mut Scope<'d>, outer: &Scope<'d>, member: Member<'_>, name: &Name<'d>) {
        scope.key = name.key;
        if is_part_of_birth_date(outer.key, member.name()) {
            scope.key = self.detector.rules.keys.read(b"birth_year");
        } else if is_part_of_address(outer.key, member.name()) {
            scope.key = self.detector.rules.keys.read(b"apartment");
        } else if outer.key.role == Role::Person && member.shape == Shape::Record && is_party(member.name()) {
            scope.key = outer.key;
        } else if outer.key.role == Role::Signer && member.name().eq_ignore_ascii_case("key") {
            scope.key = self.detector.rules.keys.read(b"jwt_key");
        } else if let Some(stem) = outer.key.stem
            && let Some(joined) = self.detector.rules.keys.read_below(stem, member.name())
        {
            scope.key = Key { is_third_party: outer.key.is_third_party, ..joined };
        }
        scope.uses = name.uses;
        scope.attribute = name.attribute;
        scope.has_name = true;
        scope.has_plain_name = name.is_plain;
        scope.has_levels = name.has_levels;
        scope.source = outer.source_of(member, scope.key, scope.uses);
        if is_attribute(scope.key) && !outer.is_text {
            // The digit of `address1` is no id.
            scope.position = None;
        }
        let is_entry = scope.position.is_some() && scope.source == Source::Container;
        scope.column = if is_entry { outer.column } else { mixed(outer.column, name.hash) };
    }

    /// Returns whether a pair's label says more than the key of its value. A query's own column says more than a weak label.
    fn overrules(&self, label: Key<'d>, own: Key<'d>, member: Member<'_>) -> bool {
        let is_weak = label.rules.is_empty() || label.role == Role::Person;
        !own.is_field()
            || (label.is_field() && !(is_weak && self.detector.rules.keys.is_alias(member.name())))
    }

    /// Gives a member the key that other members say.
    fn apply_labels(&self, scope: &mut Scope<'d>, outer: &Scope<'d>, member: Member<'_>) {
        let (table, heading) = outer.cell(member, scope.uses);
        scope.table = table;
        let mut label = heading.map(|number| (number, Source::Heading));
        match self.labels.note(self.members) {
            Some(Note::Label) => {
                scope.key.weak = None;
                label = None;
            }
            Some(Note::Value(number)) if self.overrules(self.labels.label(number).key, scope.key, member) => {
                label = Some((number, Source::Pair));
            }
            Some(Note::Rows(headings)) => scope.table = Table::Rows(headings),
            Some(Note::Row(headings)) => {
                scope.table = Table::Row(headings);
                scope.column = outer.column;
            }
            Some(Note::Secrets) if matches!(scope.declared, Declared::Nothing) => {
                scope.declared = Declared::Secrets
            }
            _ => {}
        }
        if matches!(table, Table::Row(_)) {
            scope.key = outer.key;
        }
        if let Some((number, source)) = label {
            let label = self.labels.label(number);
            scope.key = label.key;
            scope.parent = outer.key;
            scope.source = source;
            scope.label = Some(number);
            scope.uses = self.detector.rules.keys.uses_of(&label.text);
            scope.attribute = attributes::shown_by(&label.text);
            scope.column = mixed(outer.column, HASHER.hash_one(&label.text));
        }
    }
}
