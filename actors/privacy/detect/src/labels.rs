//! Finds the values that are keys of other values: the name of a pair, the headings of a table, the `kind` of a Kubernetes Secret.
//!
//! A label may come after its value. So this is a pass of its own, whose notes the judging pass looks up by the number of each member.

mod arguments;
mod cards;
mod codings;
mod documents;
mod lists;
mod printed;
mod questions;
mod records;
mod signs;
mod web_keys;
mod wrapped_cells;

use std::{collections::BTreeMap, mem::take, rc::Rc};

use aesp_data_types::{
    keys::{Key, Keys},
    member_names::Uses,
};
use aesp_decode::{
    json::{Extent, Leaf, Member, Scalar, Shape, Step, Visitor, walk},
    replay::replay,
};
use aesp_records::{Container, Event, Form, Value};
use aesp_values::plausible::is_digits;

pub(crate) use self::signs::Signs;
use self::{
    arguments::{Argument, Command},
    documents::Holder,
    lists::Items,
    questions::Definitions,
    records::Members,
    web_keys::WebKey,
    wrapped_cells::is_cell_value,
};
use crate::{
    Detector, Error, Place,
    evidence::{Running, is_running},
};

const MAX_LABEL_BYTES: usize = 128;
/// The member by which Terraform marks the `value` beside it as a secret.
const SENSITIVE: &str = "sensitive";
/// The list in which browsers and their drivers give cookies, and a member that only a cookie has.
const COOKIES: &str = "cookies";
const HTTP_ONLY: &str = "httpOnly";
const NAMING: Uses = Uses::LABEL.and(Uses::KIND);
const LABELLED: Uses = Uses::VALUE.and(Uses::TEXT);

/// A value that is read as a key.
#[derive(Clone, Default)]
pub(crate) struct Label<'d> {
    pub(crate) text: String,
    pub(crate) key: Key<'d>,
}

/// A table's labels, which follow each other.
#[derive(Clone, Copy)]
pub(crate) struct Headings {
    first: usize,
    count: usize,
    /// The position of the first row below them.
    pub(crate) first_row: usize,
}

impl Headings {
    /// Returns the number of a column's label. The rows of a single column may be bare values.
    pub(crate) fn label(self, column: usize) -> Option<usize> {
        match self.count {
            1 => Some(self.first),
            count => (column < count).then_some(self.first + column),
        }
    }
}

/// What other members say about a member.
#[derive(Clone, Copy)]
pub(crate) enum Note {
    /// It is a pair's label, and so nobody's name.
    Label,
    /// It is the value of the label with this number.
    Value(usize),
    Rows(Headings),
    /// It has an item for each heading: one row, printed on its own, or a list of columns.
    Row(Headings),
    Secrets,
}

/// The labels of one document or text.
#[derive(Default)]
pub(crate) struct Labels<'d> {
    labels: Vec<Label<'d>>,
    /// By the number of the member, in the order of entering. The root is 0.
    notes: BTreeMap<usize, Note>,
}

impl<'d> Labels<'d> {
    pub(crate) fn of_document(keys: &'d Keys, json: &[u8], running: &[Running]) -> Result<Self, Error> {
        let mut finder = Finder::new(keys, running);
        let mut root = Scope::default();
        walk(json, &mut finder, &mut root)?;
        finder.close(&mut root, "");
        Ok(finder.found)
    }

    pub(crate) fn of_text(
        detector: &'d Detector,
        events: &[Event<'_>],
        text: &Leaf<'_>,
    ) -> Result<Self, Error> {
        let keys = &*detector.rules.keys;
        let mut signs = Signs::default();
        for event in events {
            let (Event::Open { key, .. } | Event::Value(Value { key, .. })) = event else { continue };
            let uses = key.as_deref().map(Uses::of).unwrap_or_default();
            signs.note_member(uses);
            if let Event::Open { container, .. } = event {
                signs.note_container(uses, key.as_deref().unwrap_or_default(), *container == Container::List);
            }
            if let Event::Value(value) = event {
                signs.note_value(
                    detector,
                    uses,
                    key.as_deref().unwrap_or_default(),
                    &text.text[value.span.clone()],
                );
                signs.note_flag(key.as_deref().unwrap_or_default());
                if matches!(key.as_deref(), Some("code" | "value")) {
                    signs.note_code(&text.text[value.span.clone()]);
                }
            }
        }
        let mut finder = Finder::new(keys, &[]);
        if signs.suggest_labels(keys) {
            replay(events, text, &mut finder, &mut Scope { is_text: true, ..Scope::default() })?;
        }
        Ok(finder.found)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.notes.is_empty()
    }

    pub(crate) fn note(&self, member: usize) -> Option<Note> {
        self.notes.get(&member).copied()
    }

    pub(crate) fn label(&self, number: usize) -> &Label<'d> {
        &self.labels[number]
    }

    fn add_pair(&mut self, label: Label<'d>, values: impl IntoIterator<Item = usize>) {
        let note = Note::Value(self.labels.len());
        self.labels.push(label);
        self.notes.extend(values.into_iter().map(|member| (member, note)));
    }

    fn add_table(
        &mut self,
        headings: Vec<Label<'d>>,
        first_row: usize,
        rows: impl IntoIterator<Item = usize>,
    ) {
        let note = Note::Rows(self.add_headings(headings, first_row));
        self.notes.extend(rows.into_iter().map(|member| (member, note)));
    }

    fn add_headings(&mut self, labels: Vec<Label<'d>>, first_row: usize) -> Headings {
        let headings = Headings { first: self.labels.len(), count: labels.len(), first_row };
        self.labels.extend(labels);
        headings
    }
}

struct Finder<'d, 'r> {
    keys: &'d Keys,
    running: &'r [Running],
    members: usize,
    definitions: Definitions<'d>,
    /// Whether the last `majorDimension` was `COLUMNS`. Only that tells Google Sheets' columns from rows that begin with a word like `email`.
    lists_columns: bool,
    found: Labels<'d>,
}

#[derive(Default)]
struct Scope<'d> {
    number: usize,
    uses: Uses,
    /// Its place in its list.
    position: Option<usize>,
    /// Whether its members are the documents of a text.
    is_text: bool,
    /// Whether it is such a document, and a list without a name.
    is_printed: bool,
    /// In a text, those of the lists that were printed last.
    headings: Option<Headings>,
    /// Set if it is or holds rows below headings. It has each column's uses if one cell is the key of another.
    columns: Option<Rc<[Uses]>>,
    /// Whether it is or holds a literal of source code.
    has_literal: bool,
    /// Whether it has the cells of a list's first record: `{"values": […]}`.
    is_first_cells: bool,
    /// Whether it is a record that only wraps a cell's text, or a list of such records.
    has_wrapped_cells: bool,
    /// Whether its lists are columns.
    has_columns: bool,
    /// Whether its lists are of the names of fields.
    has_names: bool,
    /// Whether its container wants to know what it would be as a label.
    is_asked: bool,
    /// A scalar as a label, or a record's label.
    label: Option<Label<'d>>,
    /// Whether it is or lies in a `coding`.
    is_coding: bool,
    /// The key that a code in it stands for.
    coded: Option<&'static str>,
    /// Whether it is a `type`, or spells the one around it.
    is_type: bool,
    /// The label that such a type gives to a number.
    document: Option<Label<'d>>,
    holder: Option<Holder>,
    /// Whether it is a record such as `field`, which describes the answer beside it.
    is_question: bool,
    /// Whether it is a list such as `fields`, or an item of one.
    is_definition: bool,
    /// Whether it is the `id` of a question or of its definition.
    is_question_id: bool,
    /// Whether it has `"sensitive": true`.
    is_sensitive: bool,
    /// Whether it is a cookie, or a list of them.
    is_cookie: bool,
    /// How many words a scalar has, up to a few.
    words: usize,
    members: Members<'d>,
    web_key: WebKey,
    items: Items<'d>,
    argument: Argument<'d>,
    command: Command<'d>,
}

impl Scope<'_> {
    /// Returns it as the headings of the rows after it, if it is a list of those.
    fn as_columns(&self) -> Option<Rc<[Uses]>> {
        if self.uses.has(Uses::HEADINGS) {
            self.items.paired_columns().or_else(|| self.items.are_headings().then(Rc::default))
        } else if self.position == Some(0) {
            self.items.paired_columns()
        } else {
            None
        }
    }

    /// Returns the uses that its heading gives to a cell, if this is a row with a pair.
    fn uses_of_cell(&self, column: Option<usize>, shape: Shape) -> Option<Uses> {
        let is_cell = self.position.is_some() && shape == Shape::Scalar;
        if is_cell { self.columns.as_ref()?.get(column?).copied() } else { None }
    }

    fn may_be_headings(&self) -> bool {
        self.uses.has(Uses::HEADINGS.and(Uses::LABEL))
            || self.is_printed
            || self.is_first_cells
            || self.position.is_some_and(|position| position <= lists::MAX_TITLE_ROWS)
    }
}

impl<'d, 'r> Finder<'d, 'r> {
    fn new(keys: &'d Keys, running: &'r [Running]) -> Self {
        Self {
            keys,
            running,
            members: 0,
            definitions: Definitions::default(),
            lists_columns: false,
            found: Labels::default(),
        }
    }

    /// Keeps the label of a question's definition, or gives it to a question that has only its id.
    fn join_by_id(&mut self, scope: &mut Scope<'d>) {
        let Some(id) = scope.members.id.take() else { return };
        if scope.is_question {
            scope.label = self.definitions.label(&id).or(scope.label.take());
        } else if let Some(label) = &scope.label {
            self.definitions.add(id, label);
        }
    }

    /// Returns the label for the path to a field, without the places in lists. A weak key needs the step before it.
    fn label_of_path(&self, mut steps: Vec<Label<'d>>) -> Option<Label<'d>> {
        steps.retain(|step| !is_digits(&step.text));
        let last = steps.pop()?;
        let Some(parent) = steps.pop() else { return Some(last) };
        let text = [parent.text, last.text.clone()].join(".");
        let key = self.keys.read(text.as_bytes());
        Some(if last.key.rules.is_empty() && key.is_field() { Label { text, key } } else { last })
    }

    fn close(&mut self, scope: &mut Scope<'d>, name: &str) {
        // A key such as `db_password` knows the type better.
        if scope.is_sensitive && !self.keys.read(name.as_bytes()).is_field() {
            // Under a key in capitals, a secret may have spaces.
            let label = Label { text: "SECRET".into(), key: self.keys.read(b"secret") };
            scope.members.label_values(label, &mut self.found);
        }
        if scope.is_cookie {
            let label = Label { text: "token".into(), key: self.keys.read(b"token") };
            scope.members.label_values(label, &mut self.found);
        }
        if let Some(label) = scope.members.close(scope.is_question, &mut self.found) {
            scope.label = Some(label);
        }
        scope.web_key.close(self.keys, &mut self.found);
        self.join_by_id(scope);
        // Pydantic's errors give the path to a field.
        if name == "loc" && !scope.items.is_empty() {
            scope.label = self.label_of_path(scope.items.take_labels());
            return;
        }
        if scope.has_columns {
            return scope.items.close_columns(self.keys, &mut self.found);
        }
        let is_below_headings = scope.columns.is_some() && !scope.items.begins_with_paired_columns();
        if scope.has_names || scope.uses.has(Uses::HEADINGS) || is_below_headings {
            return;
        }
        scope.items.close(self.keys, scope.number, &mut self.found);
        if scope.position.is_none()
            && let Some(pair) = scope.items.lone_pair()
            && !self.keys.read(name.as_bytes()).is_field()
        {
            self.found.add_pair(pair.label, [pair.value]);
        }
    }
}

/// Amid a text, `true` is a value like any other.
fn is_true(member: Member<'_>, extent: &Extent<'_>) -> bool {
    match extent.within {
        Some(within) => within.text.get(extent.value.clone()) == Some("true"),
        None => member.is_boolean && extent.value.len() == "true".len(),
    }
}

/// Returns whether the [`Finder`] asks for a scalar by this name, which has no [`Uses`].
fn has_own_rule(name: &str) -> bool {
    matches!(name, SENSITIVE | HTTP_ONLY | "coding" | "url" | web_keys::KEY_TYPE)
        || web_keys::is_private_part(name)
        || is_dimension(name)
        || questions::is_reference(name)
        || questions::is_typed_answer(name)
}

fn is_dimension(name: &str) -> bool {
    matches!(name, "majorDimension" | "major_dimension")
}

impl<'d> Visitor for Finder<'d, '_> {
    type Scope = Scope<'d>;
    type Error = Error;

    fn may_pass(&self, record: &Scope<'d>) -> bool {
        !record.is_coding && !record.is_type && self.running.is_empty()
    }

    /// INVARIANT: it passes only a member about which `leaf` and `leave` would note nothing.
    fn passes(&mut self, _: &mut Scope<'d>, name: &str, value: Scalar<'_>) -> bool {
        let is_plain = match value {
            Scalar::String(text) => !documents::may_be_number(text) && !text.starts_with(['{', '[', ' ']),
            Scalar::Null | Scalar::Boolean => true,
            Scalar::Number => false,
        };
        let is_passed = is_plain && !has_own_rule(name) && Uses::of(name) == Uses::default();
        self.members += usize::from(is_passed);
        is_passed
    }

    fn enter(&mut self, scope: &mut Scope<'d>, outer: &mut Scope<'d>, member: &Member<'_>) {
        self.members += 1;
        let position = match member.step {
            Step::Index(index) if !outer.is_text => Some(index),
            _ => None,
        };
        let uses = outer.uses_of_cell(position, member.shape).unwrap_or_else(|| Uses::of(member.name()));
        if member.shape == Shape::List && (position.is_some() || uses.has(Uses::ROWS)) {
            scope.columns.clone_from(&outer.columns);
        }
        scope.is_asked = uses.has(NAMING)
            || member.name() == "text"
            || (outer.is_asked && outer.position.is_some() && is_cell_value(member.name()))
            || position.is_some_and(|position| outer.items.asks(position, outer.may_be_headings()));
        scope.is_first_cells =
            member.shape == Shape::List && uses.has(Uses::CELLS) && outer.position == Some(0);
        scope.has_names = uses.has(Uses::NAMES) || outer.uses.has(Uses::NAMES);
        scope.is_printed = outer.is_text && member.shape == Shape::List && member.name().is_empty();
        scope.has_columns = self.lists_columns && member.name() == "values";
        scope.is_coding = outer.is_coding || member.name() == "coding";
        scope.is_type = (uses.has(Uses::KIND) && documents::is_type(member.name()))
            || (outer.is_type && documents::continues_type(member.name()));
        scope.is_question = member.shape == Shape::Record && questions::is_question(member.name());
        scope.is_definition =
            if position.is_some() { outer.is_definition } else { questions::are_definitions(member.name()) };
        scope.is_question_id = (outer.is_question || outer.is_definition) && member.name() == "id";
        scope.is_cookie = member.name() == COOKIES || (outer.is_cookie && position.is_some());
        scope.number = self.members;
        scope.uses = uses;
        scope.position = position;
    }

    fn leaf(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) -> Result<(), Error> {
        if leaf.place == Place::Name {
            return Ok(());
        }
        scope.has_literal = leaf.form() == Form::Literal;
        if scope.position.is_some() {
            scope.argument = Argument::of(leaf.text, self.keys);
        }
        if scope.is_coding {
            scope.coded = codings::key_of(leaf.text);
        } else if leaf.name() == "url" {
            scope.coded = codings::key_of_extension(leaf.text);
        }
        if scope.is_type && leaf.text.len() <= MAX_LABEL_BYTES {
            scope.document = documents::label_of(self.keys, leaf.text);
        }
        if is_dimension(leaf.name()) {
            self.lists_columns = leaf.text == "COLUMNS";
        }
        scope.holder = Holder::of(leaf);
        if scope.uses.has(Uses::TEXT) {
            scope.words = records::count_words(leaf.text);
        }
        if scope.is_asked && leaf.text.len() <= MAX_LABEL_BYTES {
            scope.label = Some(Label { text: leaf.text.into(), key: self.keys.read(leaf.text.as_bytes()) });
        }
        if questions::is_reference(leaf.name()) {
            scope.label = self.definitions.label(leaf.text).or(scope.label.take());
        }
        Ok(())
    }

    fn leave(
        &mut self,
        scope: &mut Scope<'d>,
        outer: &mut Scope<'d>,
        member: Member<'_>,
        extent: &Extent<'_>,
    ) {
        outer.is_sensitive |= member.name() == SENSITIVE && is_true(member, extent);
        outer.is_cookie |= member.name() == HTTP_ONLY;
        let is_scalar = member.shape == Shape::Scalar;
        if outer.columns.is_none() {
            outer.columns = scope.as_columns();
        }
        if outer.uses_of_cell(scope.position, member.shape).is_some_and(|uses| uses.has(NAMING.and(LABELLED)))
        {
            let label = scope.label.clone();
            outer.members.add(scope, "", member.shape);
            scope.label = label;
        }
        if wrapped_cells::pass_on(scope, outer, member) {
            return;
        }
        self.close(scope, member.name());
        outer.has_literal |= scope.has_literal;
        if scope.is_coding {
            outer.coded = outer.coded.or(scope.coded);
        } else if let Some(name) = scope.coded
            && matches!(member.name(), "type" | "url")
        {
            let label = Label { text: name.into(), key: self.keys.read(name.as_bytes()) };
            outer.members.add_coded(label, scope.number);
        }
        if scope.is_printed {
            outer.headings = printed::add(scope, outer.headings, &mut self.found);
        } else if outer.has_columns {
            outer.items.add_column(scope);
        } else if scope.position.is_some() {
            outer.command.add(take(&mut scope.argument), scope.number, self.keys, &mut self.found);
            cards::label_value(scope, outer, self.keys, &mut self.found);
            outer.items.add(scope, is_scalar);
        } else if !outer.is_text {
            outer.members.add(scope, member.name(), member.shape);
            outer.web_key.add(member.name(), scope.number);
        }
        if let Some(label) = scope.document.take() {
            if outer.is_type {
                outer.document.get_or_insert(label);
            } else {
                outer.members.add_document(label, scope.number);
            }
        }
    }

    fn takes(&mut self, _: &Scope<'d>, string: &Leaf<'_>) -> Result<bool, Error> {
        Ok(is_running(self.running, string))
    }
}
