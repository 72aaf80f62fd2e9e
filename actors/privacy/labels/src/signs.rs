//! Notes in the first pass whether a document needs the pass for labels.

use std::ops::Range;

use aesp_data_types::{
    keys::{Key, Keys},
    member_names::Uses,
};
use aesp_values::{message_ids, plausible::is_digits};

use crate::{
    COOKIES, HTTP_ONLY, MAX_LABEL_BYTES, NAMING, Names, SENSITIVE, cards, codings, documents, is_cell_value,
    questions, records, web_keys,
};

/// Room for so many spares most documents the growth of two buffers.
const USUAL_NAMES: usize = 24;

/// Whether a document may have labels. Most have none, and need no pass for them.
#[derive(Default)]
pub struct Signs {
    /// A key is an item of a list, and may label the next one.
    has_listed_key: bool,
    /// The latest list has had an item that is no id. A key after that can only be a heading or an option.
    is_amid_list: bool,
    /// A key is the value of a member such as `name`.
    has_named_key: bool,
    /// Such a key names what has a number, as `passport` does.
    has_numbered_key: bool,
    has_web_key: bool,
    /// A member such as `type` is a container, whose `name` may spell it.
    has_kind_container: bool,
    /// The two latest different values of members such as `type`.
    latest_types: [String; 2],
    /// The values of members such as `name`, and the later items of lists, joined. They are read only if the document has something to label.
    names: String,
    /// Where each of those lies, with its member's uses.
    named: Vec<(Range<usize>, Uses)>,
    /// Those of all members.
    uses: Uses,
}

impl Signs {
    /// Notes what a member may be for.
    #[inline]
    pub fn note_member(&mut self, uses: Uses) {
        self.uses = self.uses.and(uses);
    }

    /// Notes a member that is a record or a list.
    #[inline]
    pub fn note_container(&mut self, uses: Uses, name: &str, is_list: bool) {
        if is_list && name.is_empty() {
            self.note_member(Uses::ROWS);
        }
        self.has_named_key |= name == COOKIES;
        self.has_kind_container |= uses.has(Uses::KIND);
    }

    /// Notes that the next item is a list's first.
    #[inline]
    pub fn begin_list(&mut self) {
        self.is_amid_list = false;
    }

    /// Notes the string of a member, or of an item if `name` is empty.
    #[inline]
    pub fn note_value(&mut self, names: &impl Names, uses: Uses, name: &str, text: &str) {
        self.has_web_key |= name == web_keys::KEY_TYPE;
        if name.is_empty() || uses.has(NAMING.and(Uses::VALUE).and(Uses::TEXT)) {
            self.note_possible_label(names, uses, name, text);
        }
    }

    #[inline(never)]
    fn note_possible_label(&mut self, names: &impl Names, uses: Uses, name: &str, text: &str) {
        self.has_named_key |= name == codings::EXTENSION_TEXT;
        let name = if uses.has(Uses::VALUE) && is_cell_value(name) { "" } else { name };
        let may_be_new = if name.is_empty() {
            !self.has_listed_key
        } else if uses.has(NAMING) {
            if documents::is_type(name) { self.is_other_type(text) } else { !self.has_named_key }
        } else {
            uses.has(Uses::TEXT)
                && !self.has_named_key
                && name == "text"
                && text.len() <= questions::MAX_TEXT_BYTES
        };
        if !may_be_new || text.len() > MAX_LABEL_BYTES {
            return;
        }
        if name.is_empty() {
            self.note_item(names, text);
        } else if documents::is_type(name) || self.has_kind_container {
            self.note_key(names, uses, name, text);
        } else {
            self.defer(uses, text);
        }
    }

    fn note_item(&mut self, names: &impl Names, text: &str) {
        if self.is_amid_list && !text.starts_with('-') {
            self.defer(Uses::LABEL, text);
        } else {
            self.has_listed_key = key_of(names.keys(), text).matters() || text == cards::CARD;
        }
        self.has_listed_key |= aesp_records::password_option(text).is_some();
        self.is_amid_list |= !is_digits(text);
    }

    /// Keeps a text that is a label only if the document has something to label.
    fn defer(&mut self, uses: Uses, text: &str) {
        if self.named.is_empty() {
            self.named.reserve(USUAL_NAMES);
            self.names.reserve(USUAL_NAMES * "first_name".len());
        }
        self.named.push((self.names.len()..self.names.len() + text.len(), uses));
        self.names.push_str(text);
    }

    /// A document gives the same few types again and again.
    #[inline]
    fn is_other_type(&mut self, text: &str) -> bool {
        let is_other = text.len() <= MAX_LABEL_BYTES && self.latest_types.iter().all(|latest| latest != text);
        if is_other {
            self.latest_types.swap(0, 1);
            text.clone_into(&mut self.latest_types[0]);
        }
        is_other
    }

    fn note_key(&mut self, names: &impl Names, uses: Uses, name: &str, text: &str) {
        // Types recur as the names of members do, and are nobody's data.
        let kept = if name == "type" { names.plain_key(text) } else { None };
        let key = kept.unwrap_or_else(|| key_of(names.keys(), text));
        self.has_named_key |= is_named_key(uses, key, text);
        self.has_numbered_key |=
            documents::is_numbered(key) && (documents::is_type(name) || documents::continues_type(name));
    }

    /// Notes a member that is `true` or `false`.
    #[inline]
    pub fn note_flag(&mut self, name: &str) {
        self.has_named_key |= matches!(name, SENSITIVE | HTTP_ONLY);
    }

    /// Notes the value of a member `code`.
    pub fn note_code(&mut self, code: &str) {
        self.has_named_key |= codings::key_of(code).is_some();
    }

    /// Returns whether the pass for labels may find any.
    #[must_use]
    pub fn suggest_labels(&self, keys: &Keys) -> bool {
        const LABELLED: Uses = Uses::VALUE.and(Uses::TEXT).and(Uses::ROWS).and(Uses::DATA);
        let has_key = |(span, uses): &(Range<usize>, Uses)| {
            let text = &self.names[span.clone()];
            is_named_key(*uses, key_of(keys, text), text)
        };
        self.has_listed_key
            || self.has_numbered_key
            || self.has_web_key
            || (self.uses.has(LABELLED) && (self.has_named_key || self.named.iter().any(has_key)))
    }
}

fn key_of<'d>(keys: &'d Keys, text: &str) -> Key<'d> {
    keys.read(codings::key_of_system(text).unwrap_or(text).as_bytes())
}

fn is_named_key(uses: Uses, key: Key<'_>, text: &str) -> bool {
    let uses = if uses.has(NAMING) { uses } else { Uses::KIND };
    records::may_label(uses, key) || records::is_secret_kind(uses, text) || message_ids::lists_ids(text)
}
