//! What the members of a record say about each other.

use std::mem::take;

use aesp_data_types::{
    keys::{Key, Role},
    member_names::Uses,
};
use aesp_decode::json::Shape;
use aesp_values::{given_names, message_ids, postal};

use crate::{Label, Labels, Note, Scope, documents::Document, questions};

/// A `text` with more words is prose about its label.
const MAX_WORDS: usize = 8;

/// The member that may be a pair's label.
struct Naming<'d> {
    label: Label<'d>,
    member: usize,
    source: Source,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    /// A member such as `name`.
    Name,
    /// A member such as `type` or `title`.
    Kind,
    /// A record such as `field`.
    Question,
}

struct Value {
    member: usize,
    /// The words of a `text`; 0 for a member that is always a value.
    words: usize,
}

#[derive(Default)]
pub(crate) struct Members<'d> {
    naming: Option<Naming<'d>>,
    values: Vec<Value>,
    /// Its `text`, if that reads as a field's name.
    text: Option<Naming<'d>>,
    has_answer: bool,
    /// The members that are values only beside a question.
    typed_answers: Vec<usize>,
    pub(crate) id: Option<String>,
    document: Document<'d>,
    /// Its own or those of a record in it, such as `schema`.
    headings: Vec<Label<'d>>,
    rows: Vec<usize>,
    /// Its lists of lists under other keys, each with the length of its first.
    other_rows: Vec<(usize, usize)>,
    /// Whether its headings lie in a record such as `schema`.
    has_schema: bool,
    /// Whether it has `data.values`. Beside a schema, they are the columns of a Grafana frame.
    has_data_values: bool,
    is_secret: bool,
    data: Vec<usize>,
}

/// Counts the words of a `text`, up to a few. An address is no prose, however long it is.
pub(crate) fn count_words(text: &str) -> usize {
    let words = text.split_ascii_whitespace().take(MAX_WORDS + 1).count();
    if words > MAX_WORDS && postal::has_house(text) { MAX_WORDS } else { words }
}

/// Returns whether a `kind` or `type` is that of a Kubernetes Secret. The items of a list of them have only the type.
pub(crate) fn is_secret_kind(uses: Uses, text: &str) -> bool {
    uses.has(Uses::KIND) && (matches!(text, "Secret" | "Opaque") || text.starts_with("kubernetes.io/"))
}

/// Returns whether a member's value, read as a key, says what another value is. `"type": "user"` only says who speaks.
pub(crate) fn may_label(uses: Uses, key: Key<'_>) -> bool {
    if uses.has(Uses::KIND) { key.is_field() && key.role != Role::Person } else { key.matters() }
}

impl<'d> Members<'d> {
    pub(crate) fn add(&mut self, member: &mut Scope<'d>, name: &str, shape: Shape) {
        let uses = member.uses;
        self.add_label(member, name, shape);
        self.has_answer |= name == "answer";
        if shape == Shape::Scalar && questions::is_typed_answer(name) {
            self.typed_answers.push(member.number);
        }
        if let Some(holder) = member.holder {
            self.document.add(holder, member.number);
        }
        if uses.has(Uses::VALUE) || (uses.has(Uses::TEXT) && member.words > 0) {
            self.values.push(Value { member: member.number, words: member.words });
        }
        if uses.has(Uses::DATA) && shape == Shape::Record {
            self.data.push(member.number);
            self.has_data_values |= !member.members.values.is_empty();
        }
        self.has_schema |= uses.has(Uses::HEADINGS) && !member.members.headings.is_empty();
        if uses.has(Uses::ROWS) && !member.items.is_empty() {
            self.rows.push(member.number);
        } else if !uses.has(Uses::HEADINGS) && member.items.width > 0 {
            self.other_rows.push((member.number, member.items.width));
        }
        let headings = if uses.has(Uses::HEADINGS) && !member.items.is_empty() {
            member.items.take_labels()
        } else {
            take(&mut member.members.headings)
        };
        if headings.iter().any(|heading| heading.key.matters()) {
            self.headings = headings;
        }
        self.rows.append(&mut member.members.rows);
    }

    fn add_label(&mut self, member: &mut Scope<'d>, name: &str, shape: Shape) {
        let Some(label) = member.label.take() else { return };
        // `Ann Street` only ends like a key.
        if label.key.matters() && given_names::is_common_full_name(&label.text) {
            return;
        }
        let uses = member.uses;
        if member.is_question_id {
            self.id = Some(label.text.clone());
        }
        let source = match shape {
            _ if member.is_question => Source::Question,
            _ if uses.has(Uses::LABEL) => Source::Name,
            Shape::Scalar => Source::Kind,
            _ => return,
        };
        self.is_secret |= is_secret_kind(uses, &label.text);
        let naming = Naming { label, member: member.number, source };
        if name == "text" {
            self.text = may_label(Uses::KIND, naming.label.key).then_some(naming);
        } else if may_label(uses, naming.label.key) || message_ids::lists_ids(&naming.label.text) {
            self.offer(naming);
        }
    }

    /// Notes the label that its `type` gives to a number.
    pub(crate) fn add_document(&mut self, label: Label<'d>, member: usize) {
        self.offer(Naming { label: label.clone(), member, source: Source::Kind });
        self.document.label = Some(label);
    }

    /// Notes the label that a member's code stands for.
    pub(crate) fn add_coded(&mut self, label: Label<'d>, member: usize) {
        self.offer(Naming { label, member, source: Source::Name });
    }

    /// Gives its values a label that no member spells, unless a member names their field.
    pub(crate) fn label_values(&self, label: Label<'d>, found: &mut Labels<'d>) {
        if !self.naming.as_ref().is_some_and(|naming| naming.label.key.is_field()) {
            let values = self.values.iter().filter(|value| value.words == 0);
            found.add_pair(label, values.map(|value| value.member));
        }
    }

    /// Keeps the better label: a field before a serial number, and a `name` before a `type`.
    fn offer(&mut self, naming: Naming<'d>) {
        let rank = |naming: &Naming<'_>| (naming.label.key.is_field(), naming.source != Source::Kind);
        if self.naming.as_ref().is_none_or(|best| rank(&naming) > rank(best)) {
            self.naming = Some(naming);
        }
    }

    /// Notes what it has found. Returns its label if it has no value, as a column's description has none.
    pub(crate) fn close(&mut self, is_question: bool, found: &mut Labels<'d>) -> Option<Label<'d>> {
        if self.rows.is_empty() {
            let fitting = self.other_rows.iter().filter(|(_, width)| *width == self.headings.len());
            self.rows.extend(fitting.map(|(member, _)| *member));
        }
        if !self.headings.is_empty() && !self.rows.is_empty() {
            let headings = found.add_headings(take(&mut self.headings), 0);
            let is_frame = self.has_schema && self.has_data_values;
            let note = if is_frame { Note::Row(headings) } else { Note::Rows(headings) };
            found.notes.extend(self.rows.drain(..).map(|member| (member, note)));
            return None;
        }
        if self.is_secret && !self.data.is_empty() {
            found.notes.extend(self.data.iter().map(|member| (*member, Note::Secrets)));
            return None;
        }
        self.document.close(self.values.iter().any(|value| value.words == 0), found);
        if let Some(text) = self.text.take()
            && (is_question || self.has_answer)
        {
            self.values.retain(|value| value.member != text.member);
            self.offer(text);
        }
        self.close_pair(found)
    }

    fn close_pair(&mut self, found: &mut Labels<'d>) -> Option<Label<'d>> {
        let naming = self.naming.take()?;
        let is_secret = naming.label.key.rules.iter().any(|rule| rule.data_type.is_secret());
        let is_sentence = match naming.source {
            Source::Name => naming.label.text.split(' ').count() > 3,
            Source::Kind => naming.label.text.contains(' '),
            Source::Question => false,
        };
        let most_words = match (is_sentence, is_secret) {
            (true, _) => 0,
            (false, true) => 1,
            (false, false) => MAX_WORDS,
        };
        self.values.retain(|value| value.words <= most_words);
        if naming.source == Source::Question {
            self.values.extend(self.typed_answers.drain(..).map(|member| Value { member, words: 0 }));
        }
        if self.values.is_empty() {
            return Some(naming.label);
        }
        found.notes.insert(naming.member, Note::Label);
        found.add_pair(naming.label, self.values.iter().map(|value| value.member));
        None
    }
}
