//! Finds the labels that only a page's layout shows: `<div class="label">Last name</div><div class="value">Byron</div>`.

use std::borrow::Cow;

use aesp_record_model::{Form, words::has_digit};

use super::{
    content::{self, Piece},
    kinds::Kind,
    tree::{Node, Tree},
};
use crate::writer::Writer;

/// How many nodes a label or its value has at most.
const MAX_NODES: usize = 8;
/// Parts of the names of classes.
const LABEL_CLASSES: [&str; 5] = ["label", "key", "term", "title", "caption"];
const VALUE_CLASSES: [&str; 1] = ["value"];
const HINT_CLASSES: [&str; 6] = ["hint", "help", "error", "desc", "muted", "subtitle"];

/// An element that is a known key, with the value in the element after it.
pub(super) struct Caption<'t> {
    pub(super) key: Cow<'t, str>,
    pub(super) value: Vec<Piece>,
    pub(super) form: Form,
}

impl<'t> Caption<'t> {
    /// Reads an element as a label, if classes say that it is one, or if its parent has only it and the value.
    pub(super) fn at(writer: &Writer<'t, '_>, tree: &Tree<'t>, index: usize) -> Option<Self> {
        let label = &tree.nodes[index];
        let next = tree.nodes.get(label.after)?;
        let is_sibling = tree.text.get(label.span.end..next.span.start)?.trim_ascii().is_empty();
        if !is_sibling || !is_short_text(tree, index) || !is_short_text(tree, label.after) {
            return None;
        }
        let is_named_value = has_class(tree, next, &VALUE_CLASSES) && !has_class(tree, label, &VALUE_CLASSES);
        let is_named_label = has_class(tree, label, &LABEL_CLASSES) && !has_class(tree, next, &LABEL_CLASSES);
        let is_pair = tree.nodes[index - 1].after == next.after;
        let may_label =
            is_named_value || ((is_named_label || is_pair) && !has_class(tree, next, &HINT_CLASSES));
        if !may_label {
            return None;
        }
        let key = key_in(writer, tree, index)?;
        let value = content::shown_text(tree, label.after);
        let first = tree.text[value.first()?.span.clone()].trim();
        let is_next_label = first.contains(':') || writer.knows(first);
        // Beside `Password`, a plain word is rather an action or a rating: `Change`, `Strong`.
        if !is_named_value && (is_next_label || writer.is_secret(&key)) && !has_digit(first) {
            return None;
        }
        let form = if is_named_value { content::form_of(tree.text, &value) } else { Form::Prose };
        Some(Self { key, value, form })
    }
}

/// Returns the known key that is all of an element's text. A label with a colon needs no layout.
fn key_in<'t>(writer: &Writer<'t, '_>, tree: &Tree<'t>, index: usize) -> Option<Cow<'t, str>> {
    let pieces = content::shown_text(tree, index);
    let is_label = |piece: &Piece| !tree.text[piece.span.clone()].contains(':');
    if !pieces.iter().all(is_label) || content::form_of(tree.text, &pieces) == Form::Prose {
        return None;
    }
    content::key_of(tree.text, &pieces).filter(|key| !has_digit(key) && writer.knows(key))
}

/// Returns whether an element has only a little text, and is neither a link nor an item of a menu.
fn is_short_text(tree: &Tree<'_>, index: usize) -> bool {
    let element = &tree.nodes[index];
    let is_text = |node: &Node<'_>| matches!(node.kind, Kind::Text | Kind::Inline | Kind::Break | Kind::Void);
    element.after - index <= MAX_NODES
        && matches!(element.kind, Kind::Block | Kind::Inline | Kind::Item)
        && !element.is_named(&["a", "li", "option", "code"])
        && tree.nodes[index + 1..element.after].iter().all(is_text)
}

fn has_class(tree: &Tree<'_>, node: &Node<'_>, parts: &[&str]) -> bool {
    let classes = tree.attribute_text(node, "class").unwrap_or_default().to_ascii_lowercase();
    parts.iter().any(|part| classes.contains(part))
}
