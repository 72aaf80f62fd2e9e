//! Judges the numbers under a heading such as `ID number` or `License number`, which orders and software have too.

use std::ops::RangeInclusive;

use aesp_data_types::{
    keys::{Role, names_other},
    rule::{Rule, is_among},
};
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Basis, Hit, Scan};
use aesp_values::plausible;

use super::{
    Evidence,
    doubts::Kind,
    scope::{BORN, NAMED, OF_OBJECT, OF_PLACE, OF_SALE, Scope, THING},
    unlisted,
};
use crate::Place;

/// What a record must have for such a number to be its person's.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Needs {
    NameOrBirthDate,
    /// The same, also beside an `amount`, which any payment has.
    Payee,
    /// Any letter has a name beside its `Document number`, and any list beside its `member_id`.
    BirthDate,
}

impl Needs {
    pub(super) fn is_met(self, shows: u32) -> bool {
        let shows = if self == Self::Payee { shows & !OF_SALE } else { shows };
        let has_name = shows & NAMED != 0 && !is_about_thing(shows);
        shows & BORN != 0 || (has_name && self != Self::BirthDate)
    }
}

pub(super) fn is_about_thing(shows: u32) -> bool {
    shows & (THING | OF_SALE | OF_OBJECT | OF_PLACE) != 0
}

/// Returns the weak key that a heading stands for above such a number. The headings are in no table, because they have other values too.
#[inline]
pub(super) fn implied_key(heading: &str, value: &str) -> Option<&'static str> {
    if !value.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    // In an API's answer, the id under `contact` may have that form too.
    let is_american =
        || value.len() == "4155550132".len() && plausible::is_digits(value) && !value.starts_with(['0', '1']);
    if heading.eq_ignore_ascii_case("account") && plausible::is_digits(value) {
        Some("acct")
    } else {
        let is_national =
            plausible::plain_national_phone(value) && (asks_for_phone(heading) || is_for_calls(heading));
        (is_national || (is_american() && heading != "contact" && is_for_calls(heading))).then_some("phn")
    }
}

/// Returns whether any value under a heading may be a person's number, or show that another is.
pub(super) fn may_ask_for_number(heading: &str) -> bool {
    heading.eq_ignore_ascii_case("account")
        || asks_for_phone(heading)
        || is_for_calls(heading)
        || names_sort_code(heading)
}

fn is_for_calls(heading: &str) -> bool {
    ["contact", "emergency", "phone", "telefon"].into_iter().any(|word| unlisted::has_word(heading, word))
        && !names_other(heading, false)
}

fn asks_for_phone(heading: &str) -> bool {
    is_among(&["number", "nummer", "num", "home", "work", "office"], heading)
        || unlisted::has_word(heading, "reach")
}

/// Returns whether a key is that of a British bank's branch. The `Account` beside it is a bank account.
#[inline]
pub(super) fn names_sort_code(key: &str) -> bool {
    is_among(&["sort code", "sort_code", "sortcode"], key)
}

/// Returns whether a number that lacks its key's form may be another country's, as a Peruvian `DNI` is, or may have lost a zero.
pub(super) fn may_be_foreign(rule: &Rule, value: &Leaf<'_>) -> bool {
    const DIGITS: RangeInclusive<usize> = 7..=14;
    let is_of_document = !matches!(rule.row.name, "PHONE_NUMBER" | "EMAIL_ADDRESS" | "CREDIT_CARD");
    rule.data_type.identifies
        && is_of_document
        && value.form() == Form::Data
        && value.text.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'.' | b'-'))
        && DIGITS.contains(&value.text.bytes().filter(u8::is_ascii_digit).count())
}

/// Returns whether a number is written as American insurers write their members': `XEA901442817`.
fn has_form_of_health_plan(value: &str) -> bool {
    let digits = value.trim_start_matches(|first: char| first.is_ascii_uppercase());
    value.len() - digits.len() == "XEA".len()
        && digits.len() >= "901442817".len()
        && !digits.starts_with('0')
        && plausible::is_digits(digits)
}

impl<'d> Evidence<'d> {
    pub(super) fn implied_number(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        let key = implied_key(Self::key_text(&self.labels, scope, leaf), leaf.text).unwrap_or_default();
        if let Some(rule) = self.detector.rules.keys.read(key.as_bytes()).weak {
            self.document_number(scope, rule, leaf);
        }
    }

    /// Leaves the numbers in a value to their record.
    pub(super) fn document_number(&mut self, scope: &Scope<'d>, rule: &'d Rule, leaf: &Leaf<'_>) {
        if scope.parent.role == Role::Thing {
            return;
        }
        let has = |word| unlisted::has_word(Self::key_text(&self.labels, scope, leaf), word);
        let is_any_document =
            ["doc", "member", "subscriber", "policy"].into_iter().any(has) && !has("insurance");
        let needs = match rule.row.name {
            _ if is_any_document && !has_form_of_health_plan(leaf.text) => Needs::BirthDate,
            "US_BANK_NUMBER" => Needs::Payee,
            _ => Needs::NameOrBirthDate,
        };
        let mut hits = Vec::new();
        Scan::new(&self.detector.rules, leaf.text, &mut hits).value(
            rule,
            0,
            leaf.text.len(),
            Basis::Surroundings,
        );
        hits.retain(|hit| (rule.row.check)(&leaf.text[hit.start..hit.end]));
        for hit in hits {
            // A number of JSON is masked as a whole.
            let whole = Hit { start: 0, end: leaf.text.len(), ..hit };
            let hit = if leaf.place == Place::Number { whole } else { hit };
            self.doubt(scope, hit, Kind::Document(needs), leaf);
        }
    }
}
