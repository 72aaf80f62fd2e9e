//! Nests tags into a tree, and decides how far an element without an end tag reaches.

use std::ops::Range;

use aesp_record_model::words::is_among;

use super::{
    kinds::Kind,
    tokens::{Attribute, Markup, Token, Tokens},
};
use crate::lines::{filled_lines, line_end};

/// How many open elements a tag looks through for the one that it ends.
const MAX_UNCLOSED: usize = 64;
/// How many nodes an end tag without a start tag encloses at most.
const MAX_RESTORED: usize = 256;
/// The index of the node that holds all others.
pub(super) const ROOT: usize = 0;

/// An element, or a text that isn't blank.
pub(super) struct Node<'t> {
    pub(super) kind: Kind,
    /// Its name, with the namespace's prefix.
    pub(super) tag: &'t str,
    pub(super) span: Range<usize>,
    /// What stands between its tags.
    pub(super) content: Range<usize>,
    /// Indexes into the tree's attributes.
    pub(super) attributes: Range<usize>,
    /// The index after those of its descendants.
    pub(super) after: usize,
}

impl<'t> Node<'t> {
    /// Returns its name without the namespace's prefix.
    pub(super) fn name(&self) -> &'t str {
        local_name(self.tag)
    }

    /// Returns whether it has one of some names, in any case.
    pub(super) fn is_named(&self, names: &[&str]) -> bool {
        is_among(names, self.name())
    }

    /// Returns whether it is a table's cell in HTML, Excel's XML, ODF, Word or `DocBook`.
    pub(super) fn is_cell(&self) -> bool {
        self.kind.is_cell() || self.is_named(&["cell", "table-cell", "covered-table-cell", "tc", "entry"])
    }

    pub(super) fn is_row_group(&self) -> bool {
        self.kind == Kind::RowGroup || self.is_named(&["table-header-rows", "table-rows"])
    }
}

pub(super) fn local_name(name: &str) -> &str {
    name.bytes().rposition(|byte| byte == b':').map_or(name, |colon| &name[colon + 1..])
}

pub(super) struct Tree<'t> {
    pub(super) text: &'t str,
    /// In the order of the text, so that a node's descendants follow it.
    pub(super) nodes: Vec<Node<'t>>,
    attributes: Vec<Attribute<'t>>,
    /// The contents of comments, scripts, style sheets and CDATA sections.
    pub(super) embedded: Vec<Range<usize>>,
}

impl<'t> Tree<'t> {
    /// Returns `None` if the range has no markup.
    pub(super) fn parse(text: &'t str, range: Range<usize>) -> Option<Self> {
        let mut tokens = Tokens::new(text, range.clone());
        let mut next = Some(tokens.next()?);
        let mut builder = Builder { text, nodes: Vec::new(), open: Vec::new() };
        builder.push(Kind::Data, "", range.clone(), range.clone());
        let mut embedded = Vec::new();
        let mut text_start = range.start;
        while let Some(Token { markup, span }) = next {
            builder.text(text_start..span.start);
            text_start = span.end;
            match markup {
                Markup::Start { name, attributes, is_empty } => {
                    let is_stray = matches!(Kind::of(name), Kind::Raw | Kind::Table)
                        && tokens.is_mention(&format!("</{name}"));
                    let is_empty = is_empty || is_stray;
                    let own = &tokens.attributes[attributes.clone()];
                    let kind = Kind::of(name).with_attributes(own).with_role(text, own);
                    builder.start(kind, name, span, attributes, is_empty);
                    if kind == Kind::Raw && !is_empty {
                        let content = tokens.raw_content(name);
                        text_start = content.end;
                        embedded.push(content);
                    }
                }
                Markup::End { name } => builder.end(name, span),
                Markup::Comment { content } => embedded.push(content),
                Markup::Cdata { content } => {
                    builder.push(Kind::Cdata, "", span, content.clone());
                    embedded.push(content);
                }
            }
            next = tokens.next();
        }
        builder.text(text_start..range.end);
        builder.abandon_from(0, range.end);
        builder.nodes[ROOT].after = builder.nodes.len();
        Some(Self { text, nodes: builder.nodes, attributes: tokens.attributes, embedded })
    }

    pub(super) fn attributes(&self, node: &Node<'t>) -> &[Attribute<'t>] {
        &self.attributes[node.attributes.clone()]
    }

    /// Returns the attribute of a name, in any case and namespace.
    pub(super) fn attribute(&self, node: &Node<'t>, name: &str) -> Option<&Attribute<'t>> {
        let mut literals = self.attributes(node).iter().filter(|attribute| !is_binding(attribute.name));
        literals.find(|attribute| local_name(attribute.name).eq_ignore_ascii_case(name))
    }

    pub(super) fn attribute_text(&self, node: &Node<'t>, name: &str) -> Option<&'t str> {
        self.attribute(node, name).map(|attribute| &self.text[attribute.value.clone()])
    }

    /// Returns the indexes of an element's child elements.
    pub(super) fn elements(&self, parent: usize) -> impl Iterator<Item = usize> {
        let inside = move |index: usize| (index < self.nodes[parent].after).then_some(index);
        let children =
            std::iter::successors(inside(parent + 1), move |child| inside(self.nodes[*child].after));
        children.filter(|child| !self.nodes[*child].kind.is_text())
    }
}

/// Returns whether an attribute of a template holds an expression, or declares a namespace.
pub(super) fn is_binding(name: &str) -> bool {
    let prefixes = ["v-", "ng-", "x-", "th:", "bind:", "on:", "xmlns"];
    name.starts_with([':', '@', '#', '*', '[', '(']) || prefixes.iter().any(|prefix| name.starts_with(prefix))
}

struct Builder<'t> {
    text: &'t str,
    nodes: Vec<Node<'t>>,
    /// The indexes of the elements that have not ended.
    open: Vec<usize>,
}

impl<'t> Builder<'t> {
    fn push(&mut self, kind: Kind, tag: &'t str, span: Range<usize>, content: Range<usize>) {
        let after = self.nodes.len() + 1;
        self.nodes.push(Node { kind, tag, span, content, attributes: 0..0, after });
    }

    fn text(&mut self, range: Range<usize>) {
        if let Some(first) = filled_lines(self.text, range.clone()).next() {
            self.push(Kind::Text, "", first.start..range.end, first.start..range.end);
        }
    }

    fn start(
        &mut self,
        kind: Kind,
        name: &'t str,
        span: Range<usize>,
        attributes: Range<usize>,
        is_empty: bool,
    ) {
        self.open.pop_if(|index| self.nodes[*index].kind.is_void());
        let reached = self.innermost().take_while(|depth| kind.reaches_beyond(self.open_node(*depth).kind));
        if let Some(depth) = reached.filter(|depth| kind.ends(self.open_node(*depth).kind)).last() {
            self.abandon_from(depth, span.start);
        }
        let index = self.nodes.len();
        self.push(kind, name, span.clone(), span.end..span.end);
        self.nodes[index].attributes = attributes;
        if !is_empty {
            self.open.push(index);
        }
    }

    fn end(&mut self, name: &'t str, span: Range<usize>) {
        let depth = self.innermost().find(|depth| self.open_node(*depth).tag.eq_ignore_ascii_case(name));
        let Some(depth) = depth else {
            self.restore_parent(name, span.end);
            return self.restore_start(name, span);
        };
        self.abandon_from(depth + 1, span.start);
        let after = self.nodes.len();
        let node = &mut self.nodes[self.open[depth]];
        node.content.end = span.start;
        node.span.end = span.end;
        node.after = after;
        self.open.truncate(depth);
    }

    /// Makes an element of a text that begins with its last children and its end tag.
    fn restore_parent(&mut self, name: &'t str, end: usize) {
        let count = self.nodes.len();
        if count > MAX_RESTORED || !self.open.is_empty() || Kind::of(name) != Kind::Data {
            return;
        }
        let Some(first) = self.nodes.get(ROOT + 1) else { return };
        let span = first.span.start..end;
        let mut children = std::iter::successors(Some(first), |child| self.nodes.get(child.after));
        if !children.all(|child| child.kind == Kind::Data) {
            return;
        }
        self.push(Kind::Data, name, span.clone(), span);
        self.nodes[ROOT + 1..count].iter_mut().for_each(|node| node.after += 1);
        self.nodes[ROOT + 1..].rotate_right(1);
    }

    /// Makes an element of a text that begins with the rest of a value and its end tag.
    fn restore_start(&mut self, name: &'t str, end_tag: Range<usize>) {
        let [_, only] = &self.nodes[..] else { return };
        let content = only.content.clone();
        let value = &self.text[content.clone()];
        let is_adjacent = only.kind == Kind::Text && content.end == end_tag.start;
        if is_adjacent && value.ends_with(char::is_alphanumeric) && !value.contains(['\n', '"', '=', '>']) {
            self.nodes.pop();
            self.push(Kind::of(name), name, content.start..end_tag.end, content.clone());
            self.push(Kind::Text, "", content.clone(), content);
            self.nodes[ROOT + 1].after = self.nodes.len();
        }
    }

    /// Returns the depths of the innermost open elements, from the inside out.
    fn innermost(&self) -> impl Iterator<Item = usize> + use<> {
        (0..self.open.len()).rev().take(MAX_UNCLOSED)
    }

    fn open_node(&self, depth: usize) -> &Node<'t> {
        &self.nodes[self.open[depth]]
    }

    /// Ends the open elements from a depth on, which have no end tags.
    fn abandon_from(&mut self, depth: usize, end: usize) {
        while self.open.len() > depth
            && let Some(index) = self.open.pop()
        {
            self.abandon(index, end);
        }
    }

    fn abandon(&mut self, index: usize, end: usize) {
        let node = &self.nodes[index];
        let is_bare = node.attributes.is_empty();
        let before = &self.text[..node.span.start];
        let is_type_parameter =
            is_bare && before.ends_with(|last: char| last.is_alphanumeric() || last == ':');
        let first = self.nodes.get(index + 1).map(|first| first.kind);
        match node.kind {
            // `<I>` and `<P>` are more often the parameters of types, and `<button>` a mention.
            Kind::Inline | Kind::Control if is_bare => self.nodes[index].kind = Kind::Data,
            Kind::Item if is_type_parameter && node.tag == "P" => self.nodes[index].kind = Kind::Data,
            Kind::Data if is_type_parameter => {}
            Kind::Data if first == Some(Kind::Text) => self.take_line(index),
            kind if kind.is_void() || kind == Kind::Inline => {}
            _ => self.extend(index, end, self.nodes.len()),
        }
    }

    /// Gives an element the rest of its line, if it stands like one of a document that was cut off, or of SGML.
    fn take_line(&mut self, index: usize) {
        let element = self.nodes[index].span.clone();
        let text = self.nodes[index + 1].span.clone();
        let before = self.text[..element.start].trim_end_matches([' ', '\t']);
        let before = before.strip_suffix(['+', '-']).unwrap_or(before);
        let stands_alone = before.is_empty() || before.ends_with(['\n', '\r', '>', '\u{feff}']);
        let is_value =
            self.text[text.clone()].starts_with(|first: char| first.is_alphanumeric() || first == '+');
        let end = line_end(&self.text.as_bytes()[..text.end], text.start);
        // A value on a line of its own may be the last line that `head` gives.
        let is_last = || {
            !self.open.is_empty()
                && self.text[element.end..text.start].contains('\n')
                && self.text[end..].trim_ascii_start().is_empty()
        };
        if stands_alone && is_value && (text.start == element.end || is_last()) {
            self.extend(index + 1, end, index + 2);
            self.extend(index, end, index + 2);
        }
    }

    fn extend(&mut self, index: usize, end: usize, after: usize) {
        let node = &mut self.nodes[index];
        node.content.end = end;
        node.span.end = end;
        node.after = after;
    }
}
