//! Reads a heading past its buttons, icons and text for screen readers.

use std::borrow::Cow;

use aesp_record_model::headings::undecorated;

use crate::{
    markup::{
        content::{self, Piece},
        tree::{Node, Tree},
    },
    writer::Writer,
};

/// Parts of the classes of elements that don't belong to a heading's words.
const DECORATIONS: [&str; 8] =
    ["sr-only", "hidden", "screen-reader", "icon", "material-symbols", "badge", "tooltip", "arrow"];

/// Returns the first known key that a cell's visible words, all its words, or its first text spell. Else it returns the first of them.
pub(super) fn key<'t>(writer: &Writer<'t, '_>, tree: &Tree<'t>, cell: usize) -> Option<Cow<'t, str>> {
    let visible = texts(tree, cell, |node| is_decoration(tree, node));
    let all = texts(tree, cell, |_| false);
    let readings = [&visible[..], &all[..], &visible[..visible.len().min(1)]];
    let mut keys =
        readings.into_iter().filter_map(|pieces| content::key_of(tree.text, pieces).map(undecorated));
    keys.clone().find(|key| writer.knows(key)).or_else(|| keys.next())
}

fn texts(tree: &Tree<'_>, cell: usize, is_left_out: impl Fn(&Node<'_>) -> bool) -> Vec<Piece> {
    let mut pieces = Vec::new();
    let mut at = cell + 1;
    while at < tree.nodes[cell].after {
        let node = &tree.nodes[at];
        pieces.extend(node.kind.is_text().then(|| Piece::of(node)));
        let is_apart = node.is_cell() || node.is_named(&["select", "textarea"]) || is_left_out(node);
        at = if is_apart { node.after } else { at + 1 };
    }
    pieces
}

fn is_decoration(tree: &Tree<'_>, node: &Node<'_>) -> bool {
    let class = tree.attribute_text(node, "class").unwrap_or_default();
    node.is_named(&["svg", "sup", "mat-icon"])
        || tree.attribute_text(node, "aria-hidden") == Some("true")
        || DECORATIONS.iter().any(|part| class.contains(part))
}
