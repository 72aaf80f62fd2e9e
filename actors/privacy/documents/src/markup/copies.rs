//! Finds the attributes that repeat an element's text for sorting, for machines or as a tooltip.

use aesp_record_model::words::is_among;

use super::{
    content::{MAX_KEY_BYTES, Piece},
    kinds::Kind,
    tree::{Node, Tree, local_name},
};

/// The attributes that hold the value itself, in HTML, its table libraries and office documents.
#[rustfmt::skip]
const VALUES: [&str; 14] = [
    "datetime", "data-order", "data-sort", "data-sort-value", "data-search", "data-filter", "data-value", "data-text", "data-raw", "data-date",
    "data-timestamp", "sorttable_customkey", "date-value", "sdval",
];
/// These may as well hold a hint: `Click to edit`.
const TOOLTIPS: [&str; 6] =
    ["title", "aria-label", "data-tooltip", "data-original-title", "data-bs-title", "data-bs-original-title"];
/// A shorter number is a rank.
const MIN_DIGITS: usize = 4;
/// How many pieces of a text a tooltip is compared with.
const MAX_COMPARED: usize = 4;

/// Returns the pieces that an element shows, and their copies in its attributes and those inside it, in the order of the text.
pub(super) fn with_copies(tree: &Tree<'_>, index: usize, shown: &[Piece]) -> Vec<Piece> {
    let mut pieces = shown.to_vec();
    let mut at = index;
    while at < tree.nodes[index].after {
        let node = &tree.nodes[at];
        let has_own_value =
            node.is_cell() || matches!(node.kind, Kind::Term | Kind::Definition | Kind::Control);
        if at > index && has_own_value {
            at = node.after;
        } else {
            pieces.extend(copies(tree, node, shown));
            at += 1;
        }
    }
    pieces.sort_by_key(|piece| piece.span.start);
    pieces
}

fn copies<'t>(tree: &Tree<'t>, node: &Node<'t>, shown: &[Piece]) -> impl Iterator<Item = Piece> {
    tree.attributes(node).iter().filter_map(move |attribute| {
        let value = &tree.text[attribute.value.clone()];
        let is_copy =
            value.len() <= MAX_KEY_BYTES && is_copy(tree.text, local_name(attribute.name), value, shown);
        is_copy.then(|| Piece::new(attribute.value.clone()))
    })
}

fn is_copy(text: &str, name: &str, value: &str, shown: &[Piece]) -> bool {
    let has_number = value.bytes().filter(u8::is_ascii_digit).count() >= MIN_DIGITS;
    let has_letters = value.contains(char::is_alphabetic);
    if is_among(&VALUES, name) {
        return has_number || has_letters;
    }
    // A portrait's `alt` may join the lines of a name.
    if name == "alt" {
        return shown.len() > 1
            && shown.iter().map(|piece| text[piece.span.clone()].trim()).eq(value.split(' '));
    }
    let shares_number = |piece: &Piece| {
        let words = &text[piece.span.clone()];
        words.len() <= MAX_KEY_BYTES
            && numbers(words).any(|number| numbers(value).any(|other| other == number))
    };
    is_among(&TOOLTIPS, name)
        && has_number
        && (!has_letters || shown.iter().take(MAX_COMPARED).any(shares_number))
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_ascii_digit()).filter(|number| number.len() > 1)
}
