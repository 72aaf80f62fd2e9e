//! The pass over a document or a text's records that notes the labels.

use std::mem::take;

use aesp_data_types::{keys::Keys, member_names::Uses};
use aesp_decode::json::{Extent, Leaf, Member, Place, Scalar, Shape, Step, Visitor};
use aesp_records::Form;
use aesp_scan::Error;
use aesp_values::plausible::is_digits;

use crate::{
    COOKIES, HTTP_ONLY, LABELLED, Label, Labels, MAX_LABEL_BYTES, NAMING, Names, SENSITIVE, Scope,
    arguments::Argument,
    cards, codings,
    documents::{self, Holder},
    printed,
    questions::{self, Definitions},
    records, web_keys,
    wrapped_cells::{self, is_cell_value},
};

pub(crate) struct Finder<'d, 'r> {
    names: &'d dyn Names,
    keys: &'d Keys,
    is_running: Option<&'r dyn Fn(&Leaf<'_>) -> bool>,
    members: usize,
    definitions: Definitions<'d>,
    /// Whether the last `majorDimension` was `COLUMNS`. Only that tells Google Sheets' columns from rows that begin with a word like `email`.
    lists_columns: bool,
    pub(crate) found: Labels<'d>,
}

impl<'d, 'r> Finder<'d, 'r> {
    pub(crate) fn new(names: &'d dyn Names, is_running: Option<&'r dyn Fn(&Leaf<'_>) -> bool>) -> Self {
        Self {
            names,
            keys: names.keys(),
            is_running,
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

    pub(crate) fn close(&mut self, scope: &mut Scope<'d>, name: &str) {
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
        !record.is_coding && !record.is_type && self.is_running.is_none()
    }

    /// INVARIANT: it passes only a member about which `leaf` and `leave` would note nothing.
    fn passes(&mut self, _: &mut Scope<'d>, name: &str, value: Scalar<'_>) -> bool {
        let is_plain = match value {
            Scalar::String(text) => !documents::may_be_number(text) && !text.starts_with(['{', '[', ' ']),
            Scalar::Null | Scalar::Boolean => true,
            Scalar::Number => false,
        };
        let is_passed = is_plain && !has_own_rule(name) && self.names.uses_of(name) == Uses::default();
        self.members += usize::from(is_passed);
        is_passed
    }

    fn enter(&mut self, scope: &mut Scope<'d>, outer: &mut Scope<'d>, member: &Member<'_>) {
        self.members += 1;
        let position = match member.step {
            Step::Index(index) if !outer.is_text => Some(index),
            _ => None,
        };
        let uses =
            outer.uses_of_cell(position, member.shape).unwrap_or_else(|| self.names.uses_of(member.name()));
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
            let text = if leaf.name() == "id" { codings::key_of_system(leaf.text) } else { None }
                .unwrap_or(leaf.text);
            scope.label = Some(Label { text: text.into(), key: self.keys.read(text.as_bytes()) });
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
        Ok(self.is_running.is_some_and(|is_running| is_running(string)))
    }
}
