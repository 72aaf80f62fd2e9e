//! Reads the labelled values of a page: definition lists, forms, and `<b>Name:</b> Ada`.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Form, words::is_among};

use super::{
    captions::Caption,
    content::{self, Group, MAX_KEY_BYTES, Piece},
    copies::with_copies,
    kinds::Kind,
    tree::{Node, ROOT, Tree},
};
use crate::writer::Writer;

/// How many nodes after a `<label>` are searched for its control.
const CONTROL_DISTANCE: usize = 12;
const MAX_LABEL_WORDS: usize = 5;

pub(super) fn read<'t>(writer: &mut Writer<'t, '_>, tree: &Tree<'t>) {
    if tree.nodes.iter().all(|node| matches!(node.kind, Kind::Text | Kind::Cdata | Kind::Data)) {
        return;
    }
    let mut page = Page { writer, tree, group: Group::default(), label: None, term: None, last_line: None };
    let mut index = ROOT + 1;
    while index < tree.nodes.len() {
        index = page.visit(index);
    }
    page.group.flush(page.writer);
}

struct Label<'t> {
    key: Cow<'t, str>,
    start: usize,
    /// Whether its value is in a form's control, so that text before that is only a hint.
    has_control: bool,
    /// Whether a line or block has begun since.
    is_above: bool,
}

struct Page<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    tree: &'a Tree<'t>,
    group: Group<'t>,
    /// The label that waits for its value.
    label: Option<Label<'t>>,
    /// The last `<dt>`.
    term: Option<Label<'t>>,
    /// The last text, which is a label if a colon follows.
    last_line: Option<Range<usize>>,
}

impl<'t> Page<'_, 't, '_> {
    /// Returns the index of the next node to visit.
    fn visit(&mut self, index: usize) -> usize {
        let tree = self.tree;
        let node = &tree.nodes[index];
        if matches!(node.kind, Kind::Block | Kind::Inline | Kind::Item) && self.label.is_none() {
            self.caption(index);
        }
        match node.kind {
            Kind::Text => self.text(index),
            Kind::Inline | Kind::Void => {}
            Kind::Block | Kind::Item | Kind::Break => self.begin_line(),
            Kind::List if self.label.is_some() => self.begin_line(),
            Kind::List | Kind::Section | Kind::Table => {
                self.label = None;
                self.group.flush(self.writer);
            }
            Kind::Term => {
                self.label = None;
                self.term = self.new_label(&content::shown_text(tree, index), node.span.start);
                return node.after;
            }
            Kind::Definition => self.definition(index),
            Kind::Label => return self.label_element(index),
            Kind::Input => self.control(node, content::input_value(tree, node)),
            Kind::Control => {
                let text = node.is_named(&["textarea"]).then(|| Piece::new(node.content.clone()));
                self.control(node, text);
                return node.after;
            }
            _ => self.label = None,
        }
        index + 1
    }

    fn begin_line(&mut self) {
        self.last_line = None;
        if let Some(label) = &mut self.label {
            label.is_above = true;
        }
    }

    fn new_label(&self, pieces: &[Piece], start: usize) -> Option<Label<'t>> {
        let key = content::key_of(self.tree.text, pieces)?;
        let is_short = key.split(' ').count() <= MAX_LABEL_WORDS;
        is_short.then_some(Label { key, start, has_control: false, is_above: false })
    }

    fn add(&mut self, key: Cow<'t, str>, start: usize, pieces: &[Piece], form: Form) {
        self.group.add(self.writer, start, content::values(self.tree.text, key, pieces, form));
    }

    fn caption(&mut self, index: usize) {
        let Some(caption) = Caption::at(self.writer, self.tree, index) else { return };
        if caption.key.split(' ').count() <= MAX_LABEL_WORDS {
            let element = &self.tree.nodes[index];
            let pieces = with_copies(self.tree, element.after, &caption.value);
            self.add(caption.key, element.span.start, &pieces, caption.form);
        }
    }

    fn definition(&mut self, index: usize) {
        let Some(term) = &self.term else { return };
        let pieces = content::shown_text(self.tree, index);
        let form = content::form_of(self.tree.text, &pieces);
        let pieces =
            if self.writer.knows(&term.key) { with_copies(self.tree, index, &pieces) } else { pieces };
        self.add(term.key.clone(), term.start, &pieces, form);
    }

    /// Takes the first text of a `<label>`. Returns the index of the next node to visit.
    fn label_element(&mut self, index: usize) -> usize {
        let nodes = &self.tree.nodes;
        let inside = index + 1..nodes[index].after.min(index + CONTROL_DISTANCE);
        let first =
            inside.into_iter().find(|at| matches!(nodes[*at].kind, Kind::Text | Kind::Input | Kind::Control));
        self.label = None;
        let Some(first) = first.filter(|at| nodes[*at].kind == Kind::Text) else { return index + 1 };
        let following =
            nodes[first..].iter().take(CONTROL_DISTANCE).take_while(|node| node.kind != Kind::Label);
        let has_control = following
            .map(|node| node.kind)
            .any(|kind| matches!(kind, Kind::Input | Kind::Control | Kind::Data));
        let label = self.new_label(&[Piece::new(nodes[first].content.clone())], nodes[index].span.start);
        self.label = label.map(|label| Label { has_control, ..label });
        first + 1
    }

    /// Adds what a control holds, under the first of its names that is known.
    fn control(&mut self, node: &Node<'t>, value: Option<Piece>) {
        let tree = self.tree;
        let label = self.label.take();
        let Some(value) = value else { return };
        let attribute = |name| tree.attribute_text(node, name).map(Cow::Borrowed);
        let input_type = attribute("type");
        let by_type = |types: &[&str]| input_type.clone().filter(|name| is_among(types, name));
        let keys = [
            by_type(&["password"]),
            attribute("name"),
            label.map(|label| label.key),
            attribute("id"),
            attribute("autocomplete"),
            attribute("aria-label"),
            by_type(&["tel", "email"]),
        ];
        let mut keys = keys.into_iter().flatten();
        if let Some(key) = keys.find(|key| key.len() <= MAX_KEY_BYTES && self.writer.knows(key)) {
            self.add(key, node.span.start, &[value], Form::Data);
        }
    }

    /// Reads a text as the value of the label before it, as a label, or as both.
    fn text(&mut self, index: usize) {
        let text = self.tree.text;
        let mut span = self.tree.nodes[index].content.clone();
        if text[span.clone()].starts_with(':') {
            span.start += 1;
            if let Some(line) = self.last_line.take()
                && self.label.is_none()
            {
                self.label = self.new_label(&[Piece::new(line.clone())], line.start);
            }
        }
        let mut lines = content::shown_lines(text, &Piece::new(span));
        let Some(mut first) = lines.next() else { return };
        let last = lines.last().unwrap_or(first.clone());
        let next_label = label_at_end(text, last.clone());
        if let Some(label) = &next_label {
            first.end = first.end.min(label.start);
        } else if self.label.as_ref().is_some_and(|label| label.has_control) {
            return;
        }
        if let Some(label) = self.label.take() {
            self.labelled(label, index, first);
        }
        self.label = next_label.and_then(|line| self.new_label(&[Piece::new(line.clone())], line.start));
        self.last_line = Some(last);
    }

    fn labelled(&mut self, label: Label<'t>, index: usize, line: Range<usize>) {
        let text = self.tree.text;
        let precedes_colon =
            self.tree.nodes.get(index + 1).is_some_and(|next| text[next.span.clone()].starts_with(':'));
        let is_label = precedes_colon || text[line.clone()].contains(": ");
        if label.has_control || (label.is_above && is_label) {
            return;
        }
        // Only an element of its own shows where a value ends.
        let is_enclosed = self.tree.nodes[index - 1].after == index + 1;
        let mut pieces = vec![Piece::new(line)];
        let form = if is_enclosed { content::form_of(text, &pieces) } else { Form::Prose };
        if is_enclosed && self.writer.knows(&label.key) {
            pieces = with_copies(self.tree, index - 1, &pieces);
        }
        self.add(label.key, label.start, &pieces, form);
    }
}

/// Returns the words before the colon that ends a line.
fn label_at_end(text: &str, line: Range<usize>) -> Option<Range<usize>> {
    let words = text[line.clone()].strip_suffix(':')?;
    let separators = [", ", ". ", "; ", ": ", "| "];
    let start = separators.iter().filter_map(|sign| words.rfind(sign)).max().map_or(0, |at| at + 2);
    Some(line.start + start..line.start + words.len())
}
