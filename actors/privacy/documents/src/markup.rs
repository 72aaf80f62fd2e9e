//! XML and HTML, also as fragments amid other text.

mod captions;
mod content;
mod copies;
mod dialects;
mod elements;
mod kinds;
mod labels;
mod tables;
mod tokens;
mod tree;

use std::ops::Range;

use memchr::memchr;

use self::tree::{ROOT, Tree};
use crate::writer::Writer;

/// How deep comments, scripts and CDATA sections are opened. They often hold markup of their own.
const MAX_EMBEDDING: usize = 2;

pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    read_embedded(writer, range, 0);
}

fn read_embedded(writer: &mut Writer<'_, '_>, range: Range<usize>, depth: usize) {
    if memchr(b'<', &writer.text.as_bytes()[range.clone()]).is_none() {
        return;
    }
    let Some(tree) = Tree::parse(writer.text, range) else { return };
    elements::read(writer, &tree);
    tables::read(writer, &tree);
    labels::read(writer, &tree);
    mark_tags(writer, &tree);
    if depth < MAX_EMBEDDING {
        for range in tree.embedded {
            read_embedded(writer, range, depth + 1);
        }
    }
}

/// Marks the tags as read, but for the attributes that hold a query, a connection string or JSON.
fn mark_tags(writer: &mut Writer<'_, '_>, tree: &Tree<'_>) {
    for (index, node) in tree.nodes.iter().enumerate() {
        let is_closed = node.content.end < node.span.end;
        // The root of a document that was cut off.
        let is_root = index != ROOT
            && tree.elements(index).next().is_some_and(|first| !tree.nodes[first].attributes.is_empty());
        if !is_closed && node.attributes.is_empty() && !node.kind.separates_texts() && !is_root {
            // It may be a type's parameter, a placeholder or a mention.
            continue;
        }
        let mut start = node.span.start;
        for attribute in tree.attributes(node) {
            if tree.text[attribute.value.clone()].contains(['=', '{']) {
                writer.mark_read(start..attribute.value.start);
                start = attribute.value.end;
            }
        }
        writer.mark_read(start..node.content.start);
        writer.mark_read(node.content.end..node.span.end);
    }
}
