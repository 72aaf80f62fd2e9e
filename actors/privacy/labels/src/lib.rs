//! Finds the values that are keys of other values: the name of a pair, the headings of a table, the `kind` of a Kubernetes Secret.
//!
//! A label may come after its value. So this is a pass of its own, whose notes the judging pass looks up by the number of each member.
//! [`Signs`] tell whether a document needs it. No I/O and no clock; time is linear in the input.

mod arguments;
mod cards;
mod codings;
mod documents;
mod finder;
mod lists;
mod printed;
mod questions;
mod records;
mod short_forms;
mod signs;
mod web_keys;
mod wrapped_cells;

use std::{collections::BTreeMap, rc::Rc};

use aesp_data_types::{
    keys::{Key, Keys},
    member_names::Uses,
};
use aesp_decode::{
    json::{Leaf, Shape, walk},
    replay::replay,
};
use aesp_records::{Container, Event, Value};
use aesp_scan::Error;

use self::{
    arguments::{Argument, Command},
    documents::Holder,
    finder::Finder,
    lists::Items,
    records::Members,
    web_keys::WebKey,
    wrapped_cells::is_cell_value,
};
pub use self::{short_forms::is_form, signs::Signs};

const MAX_LABEL_BYTES: usize = 128;
/// The member by which Terraform marks the `value` beside it as a secret.
const SENSITIVE: &str = "sensitive";
/// The list in which browsers and their drivers give cookies, and a member that only a cookie has.
const COOKIES: &str = "cookies";
const HTTP_ONLY: &str = "httpOnly";
const NAMING: Uses = Uses::LABEL.and(Uses::KIND);
const LABELLED: Uses = Uses::VALUE.and(Uses::TEXT);

/// Reads the names of members. The caller may keep the readings of those that recur.
pub trait Names {
    /// Returns the keys that are known.
    fn keys(&self) -> &Keys;

    /// Returns what a member may be for.
    fn uses_of(&self, name: &str) -> Uses;

    /// Returns the meaning of a `type`'s value, if it is as plain as a member's name.
    fn plain_key(&self, text: &str) -> Option<Key<'_>>;
}

/// A value that is read as a key.
#[derive(Clone, Default)]
pub struct Label<'d> {
    /// As it is written.
    pub text: String,
    /// What it means.
    pub key: Key<'d>,
}

/// A table's labels, which follow each other.
#[derive(Clone, Copy)]
pub struct Headings {
    first: usize,
    count: usize,
    /// The position of the first row below them.
    pub first_row: usize,
}

impl Headings {
    /// Returns the number of a column's label. The rows of a single column may be bare values.
    #[must_use]
    pub fn label(self, column: usize) -> Option<usize> {
        match self.count {
            1 => Some(self.first),
            count => (column < count).then_some(self.first + column),
        }
    }
}

/// What other members say about a member.
#[derive(Clone, Copy)]
pub enum Note {
    /// It is a pair's label, and so nobody's name.
    Label,
    /// It is the value of the label with this number.
    Value(usize),
    /// Its items are rows below these headings.
    Rows(Headings),
    /// It has an item for each heading: one row, printed on its own, or a list of columns.
    Row(Headings),
    /// Its values are secrets, whatever their keys.
    Secrets,
}

/// The labels of one document or text.
#[derive(Default)]
pub struct Labels<'d> {
    labels: Vec<Label<'d>>,
    /// By the number of the member, in the order of entering. The root is 0.
    notes: BTreeMap<usize, Note>,
}

impl<'d> Labels<'d> {
    /// Reads a JSON document, without the strings that are running text of a stream.
    ///
    /// # Errors
    /// If it is no JSON, or nested too deeply.
    pub fn of_document(
        names: &'d dyn Names,
        json: &[u8],
        is_running: Option<&dyn Fn(&Leaf<'_>) -> bool>,
    ) -> Result<Self, Error> {
        let mut finder = Finder::new(names, is_running);
        let mut root = Scope::default();
        walk(json, &mut finder, &mut root)?;
        finder.close(&mut root, "");
        Ok(finder.found)
    }

    /// Reads the records of a text.
    ///
    /// # Errors
    /// If they are nested too deeply.
    pub fn of_text(names: &'d impl Names, events: &[Event<'_>], text: &Leaf<'_>) -> Result<Self, Error> {
        let keys = names.keys();
        let mut signs = Signs::default();
        for event in events {
            let (Event::Open { key, .. } | Event::Value(Value { key, .. })) = event else { continue };
            let uses = key.as_deref().map(|key| keys.uses_of(key)).unwrap_or_default();
            signs.note_member(uses);
            if let Event::Open { container, .. } = event {
                signs.begin_list();
                signs.note_container(uses, key.as_deref().unwrap_or_default(), *container == Container::List);
            }
            if let Event::Value(value) = event {
                signs.note_value(
                    names,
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
        let mut finder = Finder::new(names, None);
        if signs.suggest_labels(keys) {
            replay(events, text, &mut finder, &mut Scope { is_text: true, ..Scope::default() })?;
        }
        Ok(finder.found)
    }

    /// Returns whether no member has a note.
    #[must_use]
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.notes.is_empty()
    }

    /// Returns the note on a member, by its number in the order of entering.
    #[must_use]
    #[inline]
    pub fn note(&self, member: usize) -> Option<Note> {
        self.notes.get(&member).copied()
    }

    /// Returns the label that a note refers to.
    #[must_use]
    pub fn label(&self, number: usize) -> &Label<'d> {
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
