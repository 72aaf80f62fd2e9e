//! Passes the members that can be no finding, without a scope or a leaf. Most members of an API's answer are such: an id, a count, a URL.
//!
//! INVARIANT: passing a member has the same effects as judging it. A member that might have any others is left to be judged.

use std::sync::Arc;

use aesp_data_types::{
    keys::{Key, Role},
    member_names::Uses,
    rule::Rule,
};
use aesp_decode::{
    classes::Classes,
    json::Scalar,
    prefilter::{is_link_of_words, is_timestamp},
};
use aesp_scan::Scan;
use aesp_values::{couples, postal, things};

use super::{
    Evidence,
    accounts::Accounts,
    aliases, declared, details, document_numbers, headless,
    names::{self, Name},
    scope::{HOLDS_NAMES, IN_DEPARTMENT, PERSONAL_KEY, PERSONAL_NULL, Scope, THING},
    text_records::KnownKeys,
    unlisted, values,
};
use crate::schema::Declared;

/// A line with one of these may hold a value in another spelling, or in quotes or cells.
const ENCLOSING: Classes = Classes::FOLDING.and(Classes::DELIMITER);

/// What a name says that doesn't take another's key.
#[derive(Clone, Copy)]
pub(super) struct Ordinary {
    role: Role,
    uses: Uses,
    /// What it shows about the enclosing record.
    shows: u32,
    /// Whether a rule asks for this very name. Most names need no comparison with those.
    has_own_rule: bool,
    passing: Passing,
}

/// Which values may pass under a name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Passing {
    Any,
    /// Its strings may be personal in any form. A number counts people or refers to one, as under `watchers`.
    NoString,
    /// It gives its value a type.
    OnlyNull,
}

impl Passing {
    fn of(name: &Name<'_>, text: &str) -> Self {
        let key = name.key;
        let is_name = |rule: &Arc<Rule>| rule.row.name == "PERSON";
        let is_role = key.role == Role::Person && key.weak.is_none() && key.rules.iter().all(is_name);
        let is_asked_for = unlisted::says_name(text)
            || unlisted::names_relative(text)
            || name.attribute & HOLDS_NAMES != 0
            || document_numbers::may_ask_for_number(text);
        match (key.is_field(), is_asked_for) {
            (false, false) => Self::Any,
            (false, true) => Self::NoString,
            (true, false) if is_role && !key.is_certain && key.stem.is_none() => Self::NoString,
            (true, _) => Self::OnlyNull,
        }
    }
}

impl Ordinary {
    pub(super) fn of(name: &Name<'_>, text: &str) -> Option<Self> {
        let is_special = name.has_levels
            || name.uses.has(Uses::VALUE.and(Uses::TYPED).and(Uses::ITEMS))
            // A content block's may be one of several lines.
            || text == "text"
            || details::names_security_code(text);
        let mut shows = name.attribute | if name.uses.has(Uses::OF_THING) { THING } else { 0 };
        if name.key.rules.first().is_some_and(|rule| rule.data_type.identifies) {
            shows |= PERSONAL_KEY;
        }
        if name.key.shows_person() {
            shows |= PERSONAL_NULL;
        }
        let has_own_rule = declared::may_declare(text) || Accounts::is_login(text);
        let passing = Passing::of(name, text);
        (!is_special).then_some(Self { role: name.key.role, uses: name.uses, shows, has_own_rule, passing })
    }
}

/// Returns whether a text is one word with the padding of base64, which assigns nothing.
fn is_padded_word(text: &[u8]) -> bool {
    let word = text.strip_suffix(b"==").or(text.strip_suffix(b"="));
    word.is_some_and(|word| !Classes::of(word).may_have_records())
}

/// Returns whether a member is the name of a thing such as a repository, and one word or a path.
#[inline(never)]
fn is_name_of_thing(record: &Scope<'_>, name: &str, value: Scalar<'_>) -> bool {
    record.key.role == Role::Thing
        && !record.key.is_group
        && match (name, value) {
            ("name", Scalar::String(text)) => text.bytes().all(|byte| byte != b' '),
            ("full_name", Scalar::String(text)) => couples::is_path(text),
            _ => false,
        }
}

impl<'d> Evidence<'d> {
    /// Returns whether nothing but their own names gives keys or types to a record's members.
    #[inline]
    pub(super) fn is_ordinary(&self, record: &Scope<'d>) -> bool {
        self.detector.rules.tenant.is_none()
            && Arc::ptr_eq(&self.detector.rules.keys, &self.detector.rules.builtin.keys)
            && self.running.is_none()
            && self.labels.is_empty()
            && record.schemas.is_empty()
            && matches!(record.declared, Declared::Nothing)
            && !record.map.is_some()
            && !record.enclosing.is_some()
            && !record.lends_key()
    }

    /// Passes a member of an ordinary record, or else changes nothing and returns `false`.
    #[inline]
    pub(super) fn pass(&mut self, record: &mut Scope<'d>, name: &str, value: Scalar<'_>) -> bool {
        if !matches!(value, Scalar::Boolean) {
            let Some(ordinary) = Name::ordinary(name) else { return false };
            let may_pass = match (ordinary.passing, value) {
                (Passing::Any, _) | (_, Scalar::Null) | (Passing::NoString, Scalar::Number) => true,
                _ => is_name_of_thing(record, name, value),
            };
            if !may_pass {
                return false;
            }
            if let Scalar::String(text) = value {
                if !self.is_harmless(ordinary, name, text) {
                    return false;
                }
                if ordinary.has_own_rule {
                    self.accounts.note_login(name, text);
                }
                self.signs.note_value(self.detector, ordinary.uses, name, text);
            }
            // Only a pair is one without content.
            if !matches!(value, Scalar::Null) || ordinary.uses.has(Uses::VALUE) {
                self.signs.note_member(ordinary.uses);
            }
            record.shows |= ordinary.shows;
        } else if names::is_plain(name) {
            self.signs.note_flag(name);
        } else {
            return false;
        }
        record.count_member(name, false);
        self.members += 1;
        self.leaves += 1 + usize::from(matches!(value, Scalar::Number | Scalar::String(_)));
        true
    }

    /// Returns whether a string has no records, no hits and no doubts.
    #[inline]
    fn is_harmless(&mut self, ordinary: Ordinary, name: &str, text: &str) -> bool {
        let bytes = text.as_bytes();
        if ordinary.has_own_rule && declared::is_declared_by_name(name, text) {
            return false;
        }
        if ordinary.shows & IN_DEPARTMENT != 0 && things::sells_goods(text) {
            return false;
        }
        if self.detector.remembered.is_some() && aliases::is_day(text) {
            return false;
        }
        if is_link_of_words(bytes) || (is_timestamp(bytes) && bytes[0].is_ascii_digit()) {
            return true;
        }
        let classes = Classes::of_value(bytes);
        if classes.is_lower_case_word() && !Scan::may_have_forms(bytes, classes) {
            return true;
        }
        let key = Key { role: ordinary.role, ..Key::default() };
        let needs_judging = (classes.may_have_records()
            && !is_padded_word(bytes)
            && !self.is_plain_line(key, name, text, classes))
            || (classes.has(Classes::DIGIT) && !key.is_serial() && values::is_long_number(text))
            || headless::may_be_row(text, classes)
            || details::is_expiry(name, text)
            || (self.detector.remembered.is_some()
                && (aesp_values::names::is_caseless(text) || postal::is_postcode(text)))
            || (classes.has(Classes::CAPITAL.and(Classes::FOLDING))
                && ordinary.passing == Passing::Any
                && unlisted::may_be_name(text)
                && (self.detector.remembered.is_some() || text.contains([',', '^'])));
        if needs_judging {
            return false;
        }
        !Scan::may_have_forms(bytes, classes) || self.has_no_forms(key, name, text, classes)
    }

    #[inline(never)]
    fn has_no_forms(&mut self, key: Key<'d>, name: &str, text: &str, classes: Classes) -> bool {
        let mut scan = Scan::new(&self.detector.rules, text, &mut self.scratch);
        let is_harmless =
            scan.run_classified(classes, key, name, &self.budget).is_ok() && self.scratch.is_empty();
        self.scratch.clear();
        is_harmless
    }

    /// Returns whether a string with spaces or signs has no records, and is no name, address or phone number: `stainless steel`.
    #[inline(never)]
    fn is_plain_line(&self, key: Key<'_>, name: &str, text: &str, classes: Classes) -> bool {
        let has_street = if classes.has(Classes::CAPITAL) { postal::has_house } else { postal::is_address };
        let has_form = || {
            has_street(text)
                || postal::ends_with_house(text)
                || postal::ends_with_distinct_postcode(text)
                || postal::is_distinct_postcode(text)
        };
        let may_be_personal = || {
            unlisted::may_be_name(text)
                || aesp_values::names::has_joined_particle(text)
                || details::is_home(key, name)
                || postal::is_asked_for_by(name)
                || (classes.has(Classes::DIGIT) && has_form())
        };
        !classes.has(ENCLOSING) && !may_be_personal() && self.has_no_records(text, classes)
    }

    /// Returns whether a string without hits in its parts is a line in which the readers would find nothing.
    pub(super) fn has_no_records(&self, text: &str, classes: Classes) -> bool {
        !classes.has(ENCLOSING)
            && aesp_records::is_plain_line(text, &KnownKeys::new(&self.detector.rules.keys, text, false))
    }
}
