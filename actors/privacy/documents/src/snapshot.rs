//! Reads the fields, labels and tables of a page's accessibility snapshot, as Playwright prints it.

mod node;

use aesp_record_model::{Container, Input, Records, Value};

use self::node::Node;

/// A snapshot with values has one of these.
const SIGNS: [&str; 4] = [" [ref=", "- textbox \"", "- row \"", "- term: "];
const MAX_LABEL_BYTES: usize = 64;
/// How far after the last cell's copy in a row's name the next one begins at most.
const MAX_COPY_DISTANCE: usize = 256;

/// Adds the records of a text that is a snapshot.
pub fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = &input.text[input.start..];
    if memchr::memchr(b' ', text.as_bytes()).is_none()
        || !text.contains("- ")
        || !SIGNS.iter().any(|sign| text.contains(sign))
    {
        return;
    }
    let mut nodes = Vec::new();
    let mut start = input.start;
    for line in text.split_inclusive('\n') {
        nodes.extend(Node::read(line, start));
        start += line.len();
    }
    labelled(input, &nodes, records);
    tables(input.text, &nodes, records);
}

fn key_of<'t>(text: &'t str, label: Option<&Value<'_>>) -> &'t str {
    let key = label.map_or("", |label| &text[label.span.clone()]);
    if key.len() > MAX_LABEL_BYTES { "" } else { key.trim_end_matches([':', '*', ' ']) }
}

/// Adds the values of fields, and those that follow a label. A record ends where its first key comes again.
fn labelled<'t>(input: Input<'t, '_>, nodes: &[Node<'t>], records: &mut Records<'t>) {
    let depth = records.depth();
    let mut first_key = None;
    let mut end = input.start;
    for (index, node) in nodes.iter().enumerate() {
        let key = key_of(input.text, if node.is_field() { node.name.as_ref() } else { node.content() });
        let Some(value) = value_of(input, node, &nodes[index + 1..]) else { continue };
        if key.is_empty() || node.span.start < end || !input.vocabulary.knows(key) {
            continue;
        }
        if *first_key.get_or_insert(key) == key {
            records.close_to(depth, end);
            records.open(None, Container::Record, node.span.start);
        }
        records.value(Value { key: Some(key.into()), ..value.clone() });
        end = value.span.end;
    }
    records.close_to(depth, end);
}

/// Returns the value that a node labels, if it may be a label.
fn value_of<'n, 't>(input: Input<'t, '_>, node: &'n Node<'t>, rest: &'n [Node<'t>]) -> Option<&'n Value<'t>> {
    if node.is_field() {
        let child = rest.first().filter(|next| next.indent > node.indent && next.role == "text");
        return child.unwrap_or(node).text.as_ref();
    }
    let next = rest.first().filter(|next| next.indent == node.indent)?;
    let inner = || rest.get(1).filter(|inner| inner.indent > next.indent)?.content();
    let value = next.content().or_else(inner)?;
    let has_colon = input.text[node.content()?.span.clone()].ends_with(':');
    let is_value = match (node.role, next.role) {
        ("term", "definition") | ("rowheader", "cell") => true,
        ("cell", "cell") => has_colon,
        ("generic" | "strong" | "paragraph" | "text", "generic" | "strong" | "paragraph" | "text") => {
            let key = key_of(input.text, Some(value));
            next.text.is_some() && (has_colon || !(key.is_empty() || input.vocabulary.knows(key)))
        }
        _ => false,
    };
    is_value.then_some(value)
}

/// Adds a record for each row below a row of headings.
fn tables<'t>(text: &'t str, nodes: &[Node<'t>], records: &mut Records<'t>) {
    let depth = records.depth();
    let mut keys = Vec::new();
    let mut end = 0;
    for group in nodes.chunk_by(|_, next| !matches!(next.role, "row" | "table" | "grid")) {
        let [row, rest @ ..] = group else { continue };
        let inside = &rest[..rest.iter().take_while(|node| node.indent > row.indent).count()];
        let cells: Vec<_> = inside.chunk_by(|_, next| next.indent > inside[0].indent).collect();
        if row.role != "row" {
            keys.clear();
        } else if keys.is_empty() || cells.iter().any(|cell| cell[0].role == "columnheader") {
            let heading = |cell: &[Node<'t>]| {
                key_of(text, cell.iter().find_map(|node| node.content().or(node.name.as_ref())))
            };
            let has_pairs = cells.iter().any(|cell| cell[0].role == "rowheader");
            let is_marked = cells.iter().any(|cell| cell[0].role == "columnheader");
            let is_header = is_marked || (!has_pairs && cells.len() > 2);
            keys = cells.iter().map(|cell| if is_header { heading(cell) } else { "" }).collect();
            records.close_to(depth, end);
            records.open(None, Container::List, row.span.start);
            end = row.span.end;
        } else if keys.iter().any(|key| !key.is_empty()) {
            end = inside.last().unwrap_or(row).span.end;
            records.open(None, Container::Record, row.span.start);
            add_cells(text, row, &cells, &keys, records);
            records.close(end);
        }
    }
    records.close_to(depth, end);
}

/// Adds a row's values, and their copies in its name.
fn add_cells<'t>(
    text: &'t str,
    row: &Node<'t>,
    cells: &[&[Node<'t>]],
    keys: &[&'t str],
    records: &mut Records<'t>,
) {
    let mut name = row.name.as_ref().map_or(0..0, |name| name.span.clone());
    for (cell, key) in cells.iter().zip(keys) {
        for (index, value) in cell.iter().filter_map(Node::content).enumerate() {
            let value = Value { key: Some((*key).into()), ..value.clone() };
            let limit =
                text.floor_char_boundary(name.end.min(name.start + value.span.len() + MAX_COPY_DISTANCE));
            if index == 0
                && let Some(at) = text[name.start..limit].find(&text[value.span.clone()])
            {
                let span = name.start + at..name.start + at + value.span.len();
                name.start = span.end;
                records.value(Value { span, ..value.clone() });
            }
            records.value(value);
        }
    }
}
