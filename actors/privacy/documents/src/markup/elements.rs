//! Reads elements as records, with their attributes and children as members.

use std::borrow::Cow;

use aesp_record_model::{Container, Form, Key, words::is_among};

use super::{
    content::{self, MAX_KEY_BYTES, Piece},
    dialects::{self, PROPERTY_LIST_TYPES},
    kinds::Kind,
    tree::{Node, ROOT, Tree, is_binding, local_name},
};
use crate::writer::Writer;

/// Deeper elements are read as if they were children of the one at this depth.
const MAX_DEPTH: usize = 48;
/// The attributes and children that name the value beside them.
const NAMES: [&str; 3] = ["name", "key", "label"];
/// The attributes that may name their element's value.
const LABELS: [&str; 12] = [
    "FriendlyName",
    "name",
    "key",
    "label",
    "AttributeName",
    "field",
    "column",
    "k",
    "N",
    "itemprop",
    "type",
    "kind",
];
/// The elements whose `id` may name their value.
const FIELDS: [&str; 6] = ["field", "column", "attribute", "property", "entry", "value"];
/// The attributes of HTML's elements that may name a value.
const HTML_LABELS: [&str; 3] = ["itemprop", "name", "property"];
/// A class with such an ending says where an element stands, and not what it holds.
const LAYOUT_CLASSES: [&str; 5] = ["mobile", "cell", "first", "last", "middle"];
/// The children that hold the value of a label.
const VALUES: [&str; 2] = ["value", "AttributeValue"];
/// The elements whose children all stand for them.
const WRAPPERS: [&str; 6] = ["value", "values", "array", "data", "list", "set"];
/// Names that are keys, but say less than a label does.
const GENERAL: [&str; 5] = ["cell", "member", "contact", "credential", "token"];

pub(super) fn read<'t>(writer: &mut Writer<'t, '_>, tree: &Tree<'t>) {
    let last = &tree.nodes[tree.nodes.len() - 1];
    let start = tree.elements(ROOT).next().map_or(last.span.start, |first| tree.nodes[first].span.start);
    let end = tree.elements(ROOT).last().map_or(last.span.end, |last| tree.nodes[last].span.end);
    writer.open(None, Container::Record, start);
    Elements { writer: &mut *writer, tree, depth: 0 }.children(ROOT, None);
    writer.close(end);
}

/// An element, with the key and the value that it stands for.
struct Member<'t> {
    index: usize,
    key: &'t str,
    /// Whether a label gave the key, and not the element's name.
    is_labelled: bool,
    /// Whether its children hold its value, as in `<property name="x"><value>…`.
    wraps_value: bool,
    value: Vec<Piece>,
}

struct Elements<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    tree: &'a Tree<'t>,
    depth: usize,
}

impl<'t> Elements<'_, 't, '_> {
    /// Writes an element's children. `label` is the key of those that only hold a value.
    fn children(&mut self, parent: usize, label: Option<&'t str>) {
        let tree = self.tree;
        let siblings = Vec::from_iter(tree.elements(parent));
        let Some(length) = self.row_length(&siblings) else {
            return self.members(&siblings, parent, label);
        };
        self.writer.open(None, Container::List, tree.nodes[siblings[0]].span.start);
        let mut end = 0;
        for row in siblings.chunks(length) {
            self.writer.open(None, Container::Record, tree.nodes[row[0]].span.start);
            self.members(row, parent, label);
            end = tree.nodes[row[row.len() - 1]].span.end;
            self.writer.close(end);
        }
        self.writer.close(end);
    }

    /// Returns how many elements make a record, if all repeat one sequence with several known keys: records without an element around each.
    fn row_length(&self, siblings: &[usize]) -> Option<usize> {
        let node = |index: &usize| &self.tree.nodes[*index];
        let first = node(siblings.first()?);
        let length = 1 + siblings[1..].iter().position(|index| node(index).tag == first.tag)?;
        let is_whole = siblings.len().is_multiple_of(length);
        let repeats =
            || siblings.iter().zip(&siblings[length..]).all(|(one, next)| node(one).tag == node(next).tag);
        let known = siblings[..length].iter().filter(|index| self.writer.knows(node(index).name()));
        (length > 1 && is_whole && first.kind == Kind::Data && repeats() && known.count() > 1)
            .then_some(length)
    }

    fn members(&mut self, siblings: &[usize], parent: usize, label: Option<&'t str>) {
        let tree = self.tree;
        let mut children = siblings.iter().copied().peekable();
        let mut list_key = None;
        let mut list_end = 0;
        let mut preceding_key = None;
        while let Some(index) = children.next() {
            let node = &tree.nodes[index];
            let next = children.peek().map(|next| &tree.nodes[*next]);
            if node.tag == "key" && next.is_some_and(|next| PROPERTY_LIST_TYPES.contains(&next.tag)) {
                preceding_key = self.short_text(index);
                continue;
            }
            if label.is_some() && node.is_named(&NAMES) {
                continue;
            }
            let holds_value = node.is_named(&VALUES) || tree.nodes[parent].is_named(&WRAPPERS);
            let given = preceding_key.take().or(if holds_value { label } else { None });
            let given = given.or_else(|| self.short_text(dialects::naming_property(tree, node, siblings)?));
            let member = self.member(index, parent, given);
            let is_record = member.value.is_empty() && !member.wraps_value;
            if list_key.take_if(|key| !is_record || *key != member.key).is_some() {
                self.writer.close(list_end);
            }
            if is_record && list_key.is_none() && next.is_some_and(|next| next.tag == node.tag) {
                self.writer.open(Some(Cow::Borrowed(member.key)), Container::List, node.span.start);
                list_key = Some(member.key);
            }
            list_end = node.span.end;
            self.write(&member, if list_key.is_some() { None } else { Some(Cow::Borrowed(member.key)) });
        }
        if list_key.is_some() {
            self.writer.close(list_end);
        }
    }

    /// Returns an element's text if it can be a key.
    fn short_text(&self, index: usize) -> Option<&'t str> {
        let [text] = &self.tree.nodes[index + 1..self.tree.nodes[index].after] else { return None };
        let key = self.tree.text[text.content.clone()].trim();
        (text.kind.is_text() && key.len() <= MAX_KEY_BYTES).then_some(key)
    }

    fn member(&self, index: usize, parent: usize, given: Option<&'t str>) -> Member<'t> {
        let tree = self.tree;
        let node = &tree.nodes[index];
        let mut member =
            Member { index, key: node.name(), is_labelled: false, wraps_value: false, value: Vec::new() };
        if dialects::is_declaration(tree, node) {
            return member;
        }
        if let Some(implied) = dialects::clinical(tree, node, &tree.nodes[parent]) {
            return Member { key: implied.key, value: vec![Piece::new(implied.span)], ..member };
        }
        if node.kind != Kind::Data {
            return self.html_member(node, member);
        }
        member.value = self.value(index);
        let has_value_child = tree.elements(index).any(|child| tree.nodes[child].is_named(&VALUES));
        let has_value = has_value_child || !member.value.is_empty();
        let has_children = node.after > index + 1;
        let own_label = if has_value || has_children { self.label(index, has_value_child) } else { None };
        // `<secret name="customer">…` is a secret, whatever it is called.
        let is_general = || (has_value && node.is_named(&GENERAL)) || !self.writer.is_field(member.key);
        let label = if own_label.is_some() && is_general() { own_label } else { None };
        let Some(key) = label.or(given) else { return member };
        let wraps_value = has_value_child || (has_children && node.is_named(&WRAPPERS));
        Member { key, is_labelled: true, wraps_value, ..member }
    }

    /// HTML's names are no keys, so its elements have values only by their labels. Forms are read with their labels.
    fn html_member(&self, node: &Node<'t>, member: Member<'t>) -> Member<'t> {
        let tree = self.tree;
        if matches!(node.kind, Kind::Input | Kind::Control) {
            return member;
        }
        let Some(key) = self.known_attribute(node, &HTML_LABELS) else {
            return self.by_class(node, member);
        };
        let attribute = ["content", "value", "datetime"].iter().find_map(|name| tree.attribute(node, name));
        let text = match &tree.nodes[member.index + 1..node.after] {
            [text] if text.kind.is_text() && tree.attribute(node, "itemprop").is_some() => {
                Some(&text.content)
            }
            _ => None,
        };
        let spans = attribute.map(|attribute| &attribute.value).into_iter().chain(text);
        let value: Vec<_> = spans.cloned().map(Piece::new).collect();
        if value.is_empty() { member } else { Member { key, is_labelled: true, value, ..member } }
    }

    /// A class may name what an element shows: `<span class="last-name">`. Highlighted code has classes such as `token` too.
    fn by_class(&self, node: &Node<'t>, member: Member<'t>) -> Member<'t> {
        let tree = self.tree;
        let [text] = &tree.nodes[member.index + 1..node.after] else { return member };
        let classes = tree.attribute_text(node, "class").unwrap_or_default().split_ascii_whitespace();
        let is_label = node.is_named(&["th", "dt", "label", "legend"])
            || classes.clone().any(|class| class.ends_with("label"))
            || tree.text[text.content.clone()].trim_end().ends_with(':');
        let is_key = |class: &&str| {
            ("dob".len()..=MAX_KEY_BYTES).contains(&class.len())
                && !LAYOUT_CLASSES.iter().any(|ending| class.ends_with(ending))
                && self.writer.is_field(class)
                && !self.writer.is_secret(class)
        };
        // A page for small screens shows it before a cell.
        let label = ["data-label", "data-th"].iter().find_map(|name| tree.attribute_text(node, name));
        match label.filter(|label| self.writer.is_field(label)).or_else(|| classes.clone().find(is_key)) {
            Some(key) if text.kind.is_text() && !is_label => {
                Member { key, is_labelled: true, value: vec![Piece::new(text.content.clone())], ..member }
            }
            _ => member,
        }
    }

    /// Returns an element's text, or else its attribute `value`.
    fn value(&self, index: usize) -> Vec<Piece> {
        let tree = self.tree;
        let node = &tree.nodes[index];
        let mut pieces = content::own_text(tree, index);
        if pieces.is_empty() {
            let attribute = ["value", "val", "v"].iter().find_map(|name| tree.attribute(node, name));
            pieces.extend(attribute.map(|attribute| Piece::new(attribute.value.clone())));
        }
        pieces
    }

    /// Returns the key that an attribute or a child gives to an element's value.
    fn label(&self, index: usize, has_value_child: bool) -> Option<&'t str> {
        let tree = self.tree;
        let node = &tree.nodes[index];
        let by_id = || node.is_named(&FIELDS).then(|| self.known_attribute(node, &["id"]))?;
        let attribute = self.known_attribute(node, &LABELS).or_else(by_id);
        if attribute.is_some() || !has_value_child {
            return attribute;
        }
        // The name of a pair is nobody's name, also if it is no known key.
        if let Some(name) = tree.attribute_text(node, "name")
            && name.len() <= MAX_KEY_BYTES
            && !name.contains(' ')
        {
            return Some(dialects::label_key(name));
        }
        let child = tree.elements(index).find(|child| tree.nodes[*child].is_named(&NAMES))?;
        self.short_text(child).filter(|key| self.writer.knows(key) || node.tag == "member")
    }

    fn known_attribute(&self, node: &Node<'t>, names: &[&str]) -> Option<&'t str> {
        if node.attributes.is_empty() {
            return None;
        }
        let labels = names.iter().filter_map(|name| self.tree.attribute_text(node, name));
        let known = labels
            .map(dialects::label_key)
            .filter(|key| key.len() <= MAX_KEY_BYTES && self.writer.knows(key));
        known.min_by_key(|key| !self.writer.is_field(key))
    }

    /// Writes an element. `key` is that of its record.
    fn write(&mut self, member: &Member<'t>, key: Key<'t>) {
        let tree = self.tree;
        let node = &tree.nodes[member.index];
        let attributes = self.attributes(member);
        let has_name = attributes.iter().any(|attribute| is_among(&NAMES, attribute.key));
        let is_pair = has_name && !member.is_labelled && !self.writer.knows(member.key);
        // A text stays with its siblings, unless the attributes say more about the same thing.
        let has_own_record = is_pair || attributes.iter().any(|attribute| self.is_field(attribute.key));
        if !has_own_record {
            self.write_value(member, member.key);
        }
        // The other attributes of a pair don't describe its value.
        let is_pair_record = member.is_labelled && (member.wraps_value || !member.value.is_empty());
        let key = if is_pair_record { Some(Cow::Borrowed(node.name())) } else { key };
        self.writer.open(key, Container::Record, node.span.start);
        for attribute in attributes {
            let values = content::values(tree.text, attribute.key.into(), &[attribute.value], Form::Data);
            content::write(self.writer, values);
        }
        if has_own_record {
            self.write_value(member, if is_pair { "value" } else { member.key });
        }
        if !member.wraps_value {
            self.descend(member.index, None);
        }
        self.writer.close(node.span.end);
        if member.wraps_value {
            self.descend(member.index, Some(member.key));
        }
    }

    fn is_field(&self, attribute: &str) -> bool {
        !is_among(&LABELS, attribute) && self.writer.knows(attribute)
    }

    fn write_value(&mut self, member: &Member<'t>, key: &'t str) {
        if member.value.is_empty() {
            return;
        }
        let text = self.tree.text;
        let node = &self.tree.nodes[member.index];
        // Resource files and documentation put sentences under the names of fields.
        let may_describe = member.is_labelled && member.value[0].span.start >= node.content.start;
        let form = if may_describe { content::form_of(text, &member.value) } else { Form::Data };
        let values = content::values(text, key.into(), &member.value, form);
        let is_running_text = values.len() > 1 && !self.writer.knows(key);
        if !is_running_text {
            content::write(self.writer, values);
        }
    }

    /// Returns the attributes that are members of an element's record.
    fn attributes(&self, member: &Member<'t>) -> Vec<AttributeMember<'t>> {
        let tree = self.tree;
        let node = &tree.nodes[member.index];
        if node.attributes.is_empty() || dialects::is_declaration(tree, node) {
            return Vec::new();
        }
        let has_value = member.wraps_value || !member.value.is_empty();
        // XML may call a person `p` or `a`. No element of HTML has an attribute such as `email`.
        let is_own_field = |name: &'t str| {
            !name.contains('-') && self.html_attribute(name).is_some_and(|key| self.writer.is_field(key))
        };
        let is_field_element =
            |child: usize| tree.nodes[child].kind == Kind::Data && is_own_field(tree.nodes[child].name());
        let is_data = node.kind == Kind::Data
            || (matches!(node.kind, Kind::Item | Kind::Inline)
                && (tree.attributes(node).iter().any(|attribute| is_own_field(attribute.name))
                    || tree.elements(member.index).any(is_field_element)));
        let mut members = Vec::new();
        for attribute in tree.attributes(node).iter().filter(|attribute| !is_binding(attribute.name)) {
            let key = local_name(attribute.name);
            let is_value = member.value.first().is_some_and(|value| value.span.end == attribute.value.end);
            // A name with a space may be a person's that only ends like a key.
            let is_label = member.is_labelled
                && is_among(&LABELS, key)
                && (has_value || !tree.text[attribute.value.clone()].contains(' '));
            let key = if is_data { Some(key) } else { self.html_attribute(key) };
            if let Some(key) = key
                && !is_value
                && !is_label
            {
                members.push(AttributeMember { key, value: Piece::new(attribute.value.clone()) });
            }
        }
        members
    }

    /// Returns the key of an attribute of HTML that holds data.
    fn html_attribute(&self, name: &'t str) -> Option<&'t str> {
        let key = name.strip_prefix("data-").unwrap_or(name);
        let is_own = is_among(&["name", "id", "label", "title", "type", "size", "dirname", "download"], name);
        (!is_own && !name.starts_with("aria-") && self.writer.knows(key)).then_some(key)
    }

    fn descend(&mut self, parent: usize, label: Option<&'t str>) {
        if self.depth < MAX_DEPTH {
            self.depth += 1;
            self.children(parent, label);
            self.depth -= 1;
            return;
        }
        let tree = self.tree;
        for index in parent + 1..tree.nodes[parent].after {
            if !tree.nodes[index].kind.is_text() && tree.elements(index).next().is_none() {
                let member = self.member(index, parent, None);
                self.write(&member, Some(Cow::Borrowed(member.key)));
            }
        }
    }
}

struct AttributeMember<'t> {
    key: &'t str,
    value: Piece,
}
