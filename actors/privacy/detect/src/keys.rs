//! Determines what a member's name, a key in text or a column's heading says about its value.

use std::sync::Arc;

use crate::{DataType, rule::Rule};

/// What a word says, other than the type of a value.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Role {
    #[default]
    None,
    /// Its `name` is a person's.
    Person,
    /// Its `name` is not a person's.
    Thing,
    /// Its digits are not a card or a phone number.
    Serial,
    /// Its dotted numbers are not an address.
    Version,
    /// It adds nothing to the word before it: `phone_number`.
    Filler,
}

/// The meaning of the words that end a key.
#[derive(Clone, Default)]
pub(crate) struct Field {
    pub(crate) rules: Vec<Arc<Rule>>,
    pub(crate) weak: Option<Arc<Rule>>,
    pub(crate) role: Role,
    pub(crate) is_third_party: bool,
}

/// The meaning of a key.
#[derive(Clone, Copy, Default)]
pub(crate) struct Key<'d> {
    pub(crate) rules: &'d [Arc<Rule>],
    /// Applies only in a person's record.
    pub(crate) weak: Option<&'d Rule>,
    pub(crate) role: Role,
    is_third_party: bool,
}

impl Key<'_> {
    /// Returns whether the value, or the record under this key, is about somebody else than the person of the enclosing record: `manager`,
    /// `owner_email`.

    pub(crate) fn names_third_party(&self) -> bool {
        self.is_third_party
    }

    pub(crate) fn is_field(&self) -> bool {
        !self.rules.is_empty() || self.weak.is_some()
    }

    /// Returns whether this key, as the parent's, settles a weak field: `customer.name` and `address.city` count, `product.name` doesn't.
    pub(crate) fn settles(&self, weak: &Arc<DataType>) -> Option<bool> {
        let mut rules = self.rules.iter().map(Arc::as_ref).chain(self.weak);
        match self.role {
            Role::Person => Some(true),
            Role::Thing => Some(false),
            _ => rules.any(|rule| Arc::ptr_eq(&rule.data_type, weak)).then_some(true),
        }
    }
}

/// A trie of fields, read from their ends without separators and case, so that most keys fail within three bytes.
#[derive(Clone)]
pub(crate) struct Keys {
    /// For each node, the next node by the class of a byte; 0 for none.
    next: Vec<[u16; CLASSES]>,
    /// For each node, the index of its field; 0 for none.
    ends: Vec<u16>,
    fields: Vec<Field>,
}

/// Letters, digits, and the bytes beyond ASCII folded into the rest.
const CLASSES: usize = 64;
/// How much of a key's end is read.
pub(crate) const MAX_KEY_BYTES: usize = 64;

fn class(byte: u8) -> Option<usize> {
    match byte {
        b'a'..=b'z' | b'A'..=b'Z' => Some(usize::from((byte | 0x20) - b'a')),
        b'0'..=b'9' => Some(usize::from(byte - b'0') + 26),
        0x80.. => Some(usize::from(byte) % 28 + 36),
        _ => None,
    }
}

/// Returns whether a word of a key in snake, kebab or camel case begins at an offset.
fn begins_word(key: &[u8], at: usize) -> bool {
    let Some(before) = key[..at].last() else { return true };
    let ends_acronym = || key.get(at + 1).is_some_and(u8::is_ascii_lowercase);
    class(*before).is_none()
        || (key[at].is_ascii_uppercase() && (!before.is_ascii_uppercase() || ends_acronym()))
}

impl Keys {
    pub(crate) fn new() -> Self {
        Self { next: vec![[0; CLASSES]], ends: vec![0], fields: vec![Field::default()] }
    }

    /// Returns the field of a name, which is added if it is new.
    pub(crate) fn field(&mut self, name: &str) -> &mut Field {
        let index = |length| u16::try_from(length).expect("the tables and a tenant's fields are bounded");
        let mut node = 0;
        for class in name.bytes().rev().filter_map(class) {
            if self.next[node][class] == 0 {
                self.next[node][class] = index(self.next.len());
                self.next.push([0; CLASSES]);
                self.ends.push(0);
            }
            node = usize::from(self.next[node][class]);
        }
        if self.ends[node] == 0 {
            self.ends[node] = index(self.fields.len());
            self.fields.push(Field::default());
        }
        &mut self.fields[usize::from(self.ends[node])]
    }

    /// Returns the longest field that ends the key, and what stands before it.
    fn longest<'k>(&self, key: &'k [u8]) -> Option<(&Field, &'k [u8])> {
        let mut node = 0;
        let mut found = None;
        for (at, byte) in key.iter().enumerate().rev() {
            let Some(class) = class(*byte) else { continue };
            node = usize::from(self.next[node][class]);
            if node == 0 {
                break;
            }
            if self.ends[node] != 0 && begins_word(key, at) {
                found = Some((&self.fields[usize::from(self.ends[node])], &key[..at]));
            }
        }
        found
    }

    /// Also reads `emails` and `address2`.
    fn inflected<'k>(&self, key: &'k [u8]) -> Option<(&Field, &'k [u8])> {
        self.longest(key).or_else(|| match key {
            [stem @ .., b's' | b'S' | b'0'..=b'9'] => self.longest(stem),
            _ => None,
        })
    }

    /// Returns whether any words of a key name a third party.
    fn has_third_party(&self, key: &[u8]) -> bool {
        let mut ends = (1..=key.len()).filter(|end| *end == key.len() || begins_word(key, *end));
        ends.any(|end| self.inflected(&key[..end]).is_some_and(|(field, _)| field.is_third_party))
    }

    pub(crate) fn read(&self, key: &[u8]) -> Key<'_> {
        let key = &key[key.len().saturating_sub(MAX_KEY_BYTES)..];
        let Some((field, before)) = self.inflected(key) else { return Key::default() };
        let is_third_party = field.is_third_party || self.has_third_party(before);
        let own = Key { rules: &field.rules, weak: field.weak.as_deref(), role: field.role, is_third_party };
        let is_filler = field.role == Role::Filler && field.rules.is_empty();
        if !(is_filler || own.weak.is_some()) || !before.iter().any(u8::is_ascii_alphabetic) {
            return own;
        }
        if is_filler {
            let key = self.read(before);
            return if key.role == Role::Person { Key::default() } else { key };
        }
        // The word before a weak field settles it: `customer_name`, but not `file_name`.
        match self.inflected(before) {
            Some((word, _)) if word.role == Role::Person && own.rules.is_empty() => {
                Key { rules: field.weak.as_slice(), weak: None, ..own }
            }
            _ => Key { weak: None, ..own },
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Detector;

    #[test]
    fn a_key_says_whether_it_names_a_third_party() {
        let names_third_party = |key: &str| Detector::builtin().keys.read(key.as_bytes()).names_third_party();
        for key in
            ["owner", "createdBy", "owner_email", "manager_work_phone", "EmergencyContactName", "next_of_kin"]
        {
            assert!(names_third_party(key), "{key}");
        }
        for key in ["email", "customer", "customer_phone", "billing_email", "contact"] {
            assert!(!names_third_party(key), "{key}");
        }
    }
}
