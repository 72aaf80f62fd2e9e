//! Finds a postal address beside a person, an expiry or security code beside a card, and a hidden name, where no key gives their type.

use std::sync::Arc;

use aesp_data_types::{
    keys::{Key, Role},
    member_names::Uses,
    rule::is_among,
};
use aesp_decode::json::Leaf;
use aesp_records::{Escapes, Form};
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{key_words::words, names, plausible, postal};

use super::{
    Evidence,
    doubts::Kind,
    scope::Scope,
    unlisted::{self, CONFIDENCE},
};
use crate::DataType;

const EXPIRY_WORDS: [&str; 7] = ["exp", "expiry", "expiration", "expires", "expdate", "valid", "ablaufdatum"];
const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const SECURITY_KEYS: [&str; 8] = [
    "cid",
    "security no",
    "security number",
    "security digits",
    "prüfnummer",
    "prüfziffer",
    "sicherheitscode",
    "cryptogramme",
];
const SECURITY_WORDS: [&str; 5] = ["sec", "security", "verification", "card", "cc"];
/// Keys that mean something of their own, and that queries also give to any column.
const ALIASES: [&str; 4] = ["label", "value", "key", "item"];

/// Returns whether a member gives the month in which something expires: `exp: 12/29`, `2029-12` or `1229`.
#[inline]
pub(super) fn is_expiry(name: &str, value: &str) -> bool {
    ("1/29".len()..="12 / 2029".len()).contains(&value.len())
        && value.ends_with(|last: char| last.is_ascii_digit())
        && is_month(value)
        && says_expiry(name)
}

fn says_expiry(name: &str) -> bool {
    words(name).any(|word| is_among(&EXPIRY_WORDS, word))
}

fn is_month(value: &str) -> bool {
    let halves = value.split_once(['/', '-']).or_else(|| value.split_at_checked(2));
    let Some((one, other)) = halves else { return false };
    let (month, year) = if one.len() == "2029".len() { (other, one) } else { (one, other) };
    // A spreadsheet makes `Dec-29` of `12/29`.
    (matches!(month.trim().parse::<u8>(), Ok(1..=12)) || is_among(&MONTHS, month))
        && matches!(year.trim().parse::<u16>(), Ok(10..=99 | 2000..=2099))
}

/// Returns whether a key, such as `Sec Code`, names a card's security code if there is a card.
pub(super) fn names_security_code(name: &str) -> bool {
    let is_code = words(name).last().is_some_and(|word| word.eq_ignore_ascii_case("code"));
    is_among(&SECURITY_KEYS, name) || (is_code && words(name).any(|word| is_among(&SECURITY_WORDS, word)))
}

#[inline]
pub(super) fn is_security_code(name: &str, value: &str, parent: Key<'_>) -> bool {
    let is_in_card = || parent.rules.first().is_some_and(|rule| rule.row.name == "CREDIT_CARD");
    matches!(value.len(), 3 | 4)
        && plausible::is_digits(value)
        && (names_security_code(name) || (name.eq_ignore_ascii_case("code") && is_in_card()))
}

/// Returns whether a key is `home` alone, which may as well have a path, a phone number or a team.
#[inline]
pub(super) fn is_home(key: Key<'_>, name: &str) -> bool {
    key.role == Role::Filler && name.eq_ignore_ascii_case("home")
}

impl<'d> Evidence<'d> {
    /// Judges a value in which nothing was found. Returns whether it has the form of an address or an expiry.
    pub(super) fn detail(&mut self, scope: &Scope<'d>, key: Key<'d>, leaf: &Leaf<'_>) -> bool {
        let builtin = self.detector.rules.builtin;
        let whole = |data_type| Hit::new(0, leaf.text.len(), data_type, CONFIDENCE, Basis::Surroundings);
        if self.card_detail(scope, leaf) {
            return true;
        }
        if key.rules.first().is_some_and(|rule| rule.data_type.is_secret())
            && let Some(secret) = self.remembered_secret(leaf)
        {
            self.doubt(scope, whole(secret), Kind::RememberedField, leaf);
        }
        let is_untyped = !key.matters() && key.role != Role::Thing && scope.parent.role != Role::Thing;
        let is_alias = self.detector.remembered.is_some()
            && scope.parent.role != Role::Thing
            && is_among(&ALIASES, Self::key_text(&self.labels, scope, leaf));
        if is_untyped && self.detector.remembered.is_some() && leaf.form() == Form::Data && !is_alias {
            self.note_aliased(scope, leaf);
        }
        let is_open = is_untyped || is_alias;
        let may_name_person = is_open
            || ((key.role == Role::Person || key.weak.is_some_and(|rule| rule.row.name == "PERSON"))
                && scope.parent.role != Role::Thing);
        if may_name_person && self.is_remembered_name(Self::key_text(&self.labels, scope, leaf), leaf) {
            let kind = if is_open { Kind::Remembered } else { Kind::RememberedField };
            self.doubt(scope, whole(&builtin.person), kind, leaf);
            return false;
        }
        if is_untyped && self.detector.remembered.is_some() && leaf.form() == Form::Data {
            self.aliased_place(scope, whole(&builtin.location), leaf);
            // Programs name users and kinds of things so too.
            let may_be_alias = key.role == Role::None && !scope.uses.has(Uses::KIND);
            if may_be_alias && let Some(secret) = self.remembered_secret(leaf) {
                self.doubt(scope, whole(secret), Kind::Aliased, leaf);
            }
        }
        let name = Self::key_text(&self.labels, scope, leaf);
        let is_asked_for = is_home(key, name) || postal::is_asked_for_by(name);
        let is_address = if is_asked_for || postal::ends_with_distinct_postcode(leaf.text) {
            postal::has_house
        } else {
            postal::is_address
        };
        if !(is_untyped || key.role == Role::Person) {
            return false;
        }
        if !is_address(leaf.text) && !postal::is_distinct_postcode(leaf.text) {
            // It counts if half of its column has a street's usual form.
            let is_answer = is_asked_for && leaf.text.contains(' ') && plausible::present(leaf.text);
            let has_house = || postal::begins_with_house(leaf.text) || postal::ends_with_house(leaf.text);
            if leaf.form() == Form::Data && (is_answer || has_house()) {
                self.doubt(scope, whole(&builtin.location), Kind::Odd, leaf);
            }
            return false;
        }
        let is_in_address = scope.parent.rules.first().is_some_and(|rule| rule.row.name == "LOCATION");
        if key.role == Role::Person || is_in_address {
            self.scratch.push(whole(&builtin.location).by(rule_names::KEY));
        } else {
            self.doubt(scope, whole(&builtin.location), Kind::Place, leaf);
        }
        true
    }

    /// Notes a value that counts if the document has a card's number. Returns whether it is one.
    #[inline]
    fn card_detail(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) -> bool {
        let builtin = self.detector.rules.builtin;
        let name = Self::key_text(&self.labels, scope, leaf);
        let data_type = if is_expiry(name, leaf.text) {
            &builtin.card_expiry
        } else if is_security_code(name, leaf.text, scope.parent) {
            &builtin.card_security_code
        } else {
            return false;
        };
        let hit = Hit::new(0, leaf.text.len(), data_type, CONFIDENCE, Basis::Surroundings);
        self.doubt(scope, hit, Kind::CardDetail, leaf);
        true
    }

    /// Returns whether a value was masked as a name in the session, and its key, such as a column's alias, doesn't say otherwise.
    fn is_remembered_name(&self, key: &str, leaf: &Leaf<'_>) -> bool {
        let Some(remembered) = &self.detector.remembered else { return false };
        leaf.form() == Form::Data
            && (unlisted::may_be_name(leaf.text)
                || names::is_caseless(leaf.text)
                || names::has_joined_particle(leaf.text))
            && remembered.type_of_cell(self.detector, leaf.text) == Some(&self.detector.rules.builtin.person)
            && (is_among(&ALIASES, key) || !unlisted::is_about_thing(key))
    }

    /// Returns the type of a secret that is a plain word, and was masked in the session.
    fn remembered_secret(&self, leaf: &Leaf<'_>) -> Option<&'d Arc<DataType>> {
        let remembered = self.detector.remembered.as_ref()?;
        if leaf.written.is_none() || leaf.text.contains(' ') || !leaf.text.starts_with(char::is_alphabetic) {
            return None;
        }
        remembered.type_of_cell(self.detector, leaf.text).filter(|data_type| data_type.is_secret())
    }

    /// Notes a hidden postcode or town under a key without a type, and the other values of its form in that column.
    fn aliased_place(&mut self, scope: &Scope<'d>, hit: Hit<'d>, leaf: &Leaf<'_>) {
        if !postal::is_postcode(leaf.text) && !unlisted::may_be_name(leaf.text) {
            return;
        }
        if self.is_remembered_place(&hit, leaf)
            && !unlisted::is_about_thing(Self::key_text(&self.labels, scope, leaf))
        {
            self.doubt(scope, hit, Kind::Aliased, leaf);
        } else {
            self.doubts.count_other_place(scope.column);
        }
    }

    /// Returns whether a value under a key such as `city` was masked as a place in the session.
    pub(super) fn is_remembered_place(&self, hit: &Hit<'_>, leaf: &Leaf<'_>) -> bool {
        let Some(remembered) = &self.detector.remembered else { return false };
        hit.data_type == &self.detector.rules.builtin.location
            && remembered.type_of_cell(self.detector, leaf.text) == Some(hit.data_type)
    }

    /// Adds the rest of an address whose beginning, often a name, follows a label.
    pub(super) fn address_block(&mut self, key: Key<'d>, value: &Leaf<'_>) {
        // A cell or a Python string has its lines only without its escapes.
        let is_cell =
            |outer: &&Leaf<'_>| outer.written.is_some_and(|written| written.escapes != Escapes::None);
        let outer = value.within.filter(is_cell).unwrap_or(value.string());
        let text = outer.text;
        let span = if outer.written.is_some() {
            Leaf { within: Some(&Leaf::plain(text)), ..*value }.in_string(0..value.text.len())
        } else {
            value.in_string(0..value.text.len())
        };
        let names_addressee = key.role == Role::Person
            || key.rules.iter().any(|rule| matches!(rule.row.name, "LOCATION" | "PERSON"));
        let before = &text[..span.start];
        let follows_sign = || before.trim_ascii_end().trim_end_matches('*').ends_with([':', '=']);
        let follows_heading =
            || value.form() == Form::Prose && before.trim_end_matches(' ').ends_with(['\n', '>']);
        if !names_addressee || !(follows_sign() || follows_heading()) {
            return;
        }
        let builtin = self.detector.rules.builtin;
        let is_name = plausible::full_name(value.text);
        let beside = match key.rules.first() {
            Some(rule) if rule.row.name == "LOCATION" && value.form() == Form::Prose => {
                postal::after_semicolon(text, span.end)
            }
            _ if is_name => postal::after_name(text, span.end),
            _ => None,
        };
        let below = postal::block_below(text, beside.as_ref().map_or(span.end, |beside| beside.end));
        for line in beside.into_iter().chain(below) {
            let written = &text[line.clone()];
            let mut hit = Hit::new(line.start, line.end, &builtin.location, CONFIDENCE, Basis::Surroundings);
            hit.is_certain = plausible::has_digit(written) && written.contains(' ');
            let hit = self.placed(outer, hit.by(rule_names::KEY));
            self.keep(self.leaves, hit, written);
            self.marks += 1;
        }
    }

    /// Takes the first line of an address for a name, if it is one and has a street below it.
    pub(super) fn retype_addressee(&mut self, value: &Leaf<'_>) {
        let [hit] = &mut self.scratch[..] else { return };
        if !hit.is_location() || hit.end - hit.start < value.text.len() || !plausible::full_name(value.text) {
            return;
        }
        let text = value.string().text;
        let span = value.in_string(0..value.text.len());
        let Some(last) = postal::block_below(text, span.end).pop() else { return };
        if postal::addressee(&text[span.start..last.end]) == Some(0..span.len()) {
            hit.data_type = &self.detector.rules.builtin.person;
        }
    }
}
