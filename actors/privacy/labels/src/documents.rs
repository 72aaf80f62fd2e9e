//! A `type` that names an identity document or a kind of phone is the key of the number beside it: `{"type": "passport", "number": …}`.

use std::ops::RangeInclusive;

use aesp_data_types::{
    keys::{Key, Keys},
    rule::is_among,
};
use aesp_decode::json::Leaf;
use aesp_values::plausible::is_digits;

use crate::{Label, Labels, codings};
use aesp_decode::json::Place;

/// The members of a `type` that is a record.
const TYPE_MEMBERS: [&str; 7] = ["", "text", "name", "display", "label", "code", "coding"];
/// Without separators.
#[rustfmt::skip]
const NUMBER_MEMBERS: [&str; 16] = [
    "number", "no", "num", "nr", "identifier", "uniqueidentifier", "documentnumber", "documentno", "docnumber", "idnumber", "identitynumber",
    "identificationnumber", "docno", "docnum", "idno", "idnum",
];
const NUMBER_BYTES: RangeInclusive<usize> = 5..=24;
const MIN_DIGITS: usize = 3;
/// An `id` of fewer digits and no letters is more likely a row's.
const MIN_ID_DIGITS: usize = 8;

/// Returns whether a member that may name a kind of thing is a `type`, and no `id` or `title`.
#[inline]
pub(crate) fn is_type(name: &str) -> bool {
    matches!(name.as_bytes(), [.., b'y', b'p', b'e'] | [.., b'Y', b'P', b'E'] | b"kind" | b"system")
}

pub(crate) fn continues_type(name: &str) -> bool {
    is_among(&TYPE_MEMBERS, name)
}

/// Returns whether a key names what has a number. Payments have a type `card`, with numbers of their own.
#[inline]
pub(crate) fn is_numbered(key: Key<'_>) -> bool {
    let Some(rule) = key.rules.first() else { return false };
    rule.data_type.identifies
        && !key.is_plural
        && !matches!(rule.row.name, "EMAIL_ADDRESS" | "CREDIT_CARD" | "US_BANK_NUMBER")
}

fn is_phone(key: Key<'_>) -> bool {
    key.rules.first().is_some_and(|rule| rule.row.name == "PHONE_NUMBER")
}

/// Returns the label that the value of a `type` gives to a number.
pub(crate) fn label_of<'d>(keys: &'d Keys, value: &str) -> Option<Label<'d>> {
    let text = codings::key_of_system(value).unwrap_or(value);
    let key = keys.read(text.as_bytes());
    // A product of the type `phone` has a number too.
    let is_certain = key.is_certain && !is_phone(key);
    is_numbered(key).then(|| Label { text: text.into(), key: Key { is_certain, ..key } })
}

fn is_listed(names: &[&str], name: &str) -> bool {
    let letters = name.bytes().filter(|byte| !b"_- ".contains(byte)).map(|byte| byte.to_ascii_lowercase());
    names.iter().any(|listed| listed.len() <= name.len() && listed.bytes().eq(letters.clone()))
}

pub(crate) fn may_be_number(value: &str) -> bool {
    NUMBER_BYTES.contains(&value.len()) && value.bytes().filter(u8::is_ascii_digit).count() >= MIN_DIGITS
}

/// How a member may hold a document's number.
#[derive(Clone, Copy)]
pub(crate) enum Holder {
    Number,
    /// It may as well be the record's own.
    Id,
}

impl Holder {
    pub(crate) fn of(leaf: &Leaf<'_>) -> Option<Self> {
        let value = leaf.text;
        if !may_be_number(value) {
            return None;
        }
        if is_listed(&NUMBER_MEMBERS, leaf.name()) {
            return Some(Self::Number);
        }
        let is_printed =
            |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || b" -.".contains(&byte);
        let is_row_number = leaf.place == Place::Number || (is_digits(value) && value.len() < MIN_ID_DIGITS);
        let is_id =
            is_listed(&["id", "documentid"], leaf.name()) && value.bytes().all(is_printed) && !is_row_number;
        is_id.then_some(Self::Id)
    }
}

/// What the members of a record say about its document.
#[derive(Default)]
pub(crate) struct Document<'d> {
    pub(crate) label: Option<Label<'d>>,
    numbers: Vec<usize>,
    id: Option<usize>,
}

impl<'d> Document<'d> {
    pub(crate) fn add(&mut self, holder: Holder, member: usize) {
        match holder {
            Holder::Number => self.numbers.push(member),
            Holder::Id => self.id = Some(member),
        }
    }

    /// Labels its numbers, or its `id` if no other member can have the number.
    pub(crate) fn close(&mut self, has_value: bool, found: &mut Labels<'d>) {
        let Some(label) = self.label.take() else { return };
        if self.numbers.is_empty() && !has_value && !is_phone(label.key) {
            self.numbers.extend(self.id);
        }
        found.add_pair(label, self.numbers.drain(..));
    }
}
