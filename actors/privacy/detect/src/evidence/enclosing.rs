//! Judges the values some levels below a field's key, whatever their own keys are called: `"dob": {"iso": …}`, `"dob": [1981, 12, 24]`.

use std::sync::Arc;

use aesp_data_types::{
    forms::has_form,
    keys::{Key, Keys, MAX_KEY_BYTES, Role, names_other},
    rule::{Rule, is_among},
};
use aesp_decode::json::{Leaf, Member};
use aesp_records::Form;
use aesp_scan::{BY_KEY, Basis, Hit, rule_names};
use aesp_values::{
    checksums::digits,
    key_words::words,
    masks::is_masked,
    plausible::{self, is_digits},
};

use super::{Evidence, doubts::Kind, scope::Scope};
use crate::Place;

const MAX_DEPTH: u8 = 4;
/// Under a key such as `mobile` or `cell`, a shorter number may be anything.
const MIN_UNCERTAIN_PHONE_DIGITS: usize = 9;

#[rustfmt::skip]
const DATE_PARTS: [&str; 14] =
    ["year", "month", "day", "y", "m", "d", "yyyy", "yy", "mm", "dd", "part", "parts", "days", "seconds"];
#[rustfmt::skip]
const NUMBER_PARTS: [&str; 13] =
    ["area", "exchange", "prefix", "line", "subscriber", "local", "suffix", "npa", "nxx", "group", "serial", "part", "parts"];

/// The field around a member.
#[derive(Clone, Copy, Default)]
pub(super) struct Enclosing<'d> {
    /// Empty outside a field that has a form.
    rules: &'d [Arc<Rule>],
    is_certain: bool,
    /// Whether a query has built the field from its column, which may then be any member's name or value.
    pub(super) is_joined: bool,
    /// How many names lie between the field's key and the member's value.
    depth: u8,
    /// Whether the member may be, or list, a part of the field's value.
    is_part: bool,
    /// Whether its container already has a finding.
    follows_finding: bool,
}

impl<'d> Enclosing<'d> {
    /// Returns the field that a container is, if its type has a form.
    fn of(key: Key<'d>) -> Self {
        if key.is_joined {
            return Self { rules: key.rules, is_joined: true, ..Self::default() };
        }
        let has_form = |rule: &Arc<Rule>| match rule.row.name {
            "DATE_OF_BIRTH" => true,
            // Only a postcode's key is certain.
            "LOCATION" => key.is_certain,
            _ => !rule.row.shape.is_empty() && !rule.data_type.is_secret(),
        };
        if key.may_count || !key.rules.iter().any(has_form) {
            return Self::default();
        }
        Self { rules: key.rules, is_certain: key.is_certain, is_part: true, ..Self::default() }
    }

    /// Returns the field around a container's member. `name` is empty for an item.
    #[inline]
    fn within(container: &Scope<'d>, name: &str, follows_finding: bool) -> Self {
        let mut field =
            if container.key.rules.is_empty() { container.enclosing } else { Self::of(container.key) };
        // The items of `phones` are whole numbers or ids. Only a list among them has parts.
        if container.key.is_plural && !container.enclosing.is_some() && !field.is_date() {
            field.is_part = false;
        }
        if field.is_some() { Self { follows_finding, ..field.below(name) } } else { field }
    }

    /// Returns the field that a flattened key lies in: `dob._seconds`.
    pub(super) fn of_path(keys: &'d Keys, path: &str) -> Option<Self> {
        if path.len() > MAX_KEY_BYTES || !path.as_bytes().contains(&b'.') {
            return None;
        }
        let mut dots = path.rmatch_indices('.').take(MAX_DEPTH.into());
        let field = dots.find_map(|(dot, _)| {
            let key = keys.read(&path.as_bytes()[..dot]);
            key.is_field().then(|| path[dot + 1..].split('.').fold(Self::of(key), Self::below))
        });
        field.filter(|field| field.is_some())
    }

    #[inline]
    pub(super) fn is_some(self) -> bool {
        !self.rules.is_empty()
    }

    fn is_date(self) -> bool {
        self.rules.first().is_some_and(|rule| rule.row.name == "DATE_OF_BIRTH")
    }

    fn below(self, name: &str) -> Self {
        if name.is_empty() || !self.is_some() || self.is_joined {
            return self;
        }
        let has_word = |listed: &[&str]| words(name).any(|word| is_among(listed, word));
        if self.depth == MAX_DEPTH || name.len() > MAX_KEY_BYTES || names_other(name, self.is_date()) {
            return Self::default();
        }
        // An `area_code` is a place.
        let is_part =
            has_word(if self.is_date() { &DATE_PARTS } else { &NUMBER_PARTS }) && !has_word(&["code"]);
        Self { depth: self.depth + 1, is_part, ..self }
    }

    /// Returns the rule whose form a value has: one of its own, or of the columns that a query has joined.
    fn rule_of(self, value: &str, columns: Vec<&'d Rule>) -> Option<&'d Rule> {
        let is_text_of = |rule: &Rule| rule.row.shape.is_empty() && (rule.row.check)(value);
        let mut rules = self.rules.iter().map(|rule| &**rule).chain(columns);
        let rule = rules.find(|rule| has_form(rule, value) || (self.is_joined && is_text_of(rule)))?;
        let needs_length = rule.row.name == "PHONE_NUMBER" && !self.is_certain;
        (!needs_length || digits(value).len() >= MIN_UNCERTAIN_PHONE_DIGITS).then_some(rule)
    }

    fn has_part(self, value: &str) -> bool {
        let is_number = is_digits(value.trim_start_matches(['+', '-']));
        if !self.is_part {
            false
        } else if self.is_date() {
            plausible::date_part(value) || (is_number && plausible::date(value))
        } else {
            // A single digit at the beginning is a flag or a country's code.
            self.is_certain && is_number && (value.len() > 1 || self.follows_finding)
        }
    }
}

impl<'d> Evidence<'d> {
    /// Returns the field around a member whose scope has its key.
    #[inline]
    pub(super) fn enclosing(
        &self,
        scope: &Scope<'d>,
        outer: &Scope<'d>,
        member: Member<'_>,
        follows_finding: bool,
    ) -> Enclosing<'d> {
        let name = scope.label.map_or(member.name(), |number| &self.labels.label(number).text);
        let is_plain = scope.has_plain_name && scope.label.is_none();
        if !is_plain && let Some(field) = Enclosing::of_path(&self.detector.rules.keys, name) {
            return field;
        }
        // The items of a cell have its label.
        let name = if scope.label == outer.label { member.name() } else { name };
        Enclosing::within(outer, name, follows_finding)
    }

    /// Judges a value by the field around it. Returns whether it is a finding.
    pub(super) fn enclosed_value(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) -> bool {
        let field = scope.enclosing;
        let value = leaf.text.trim_ascii();
        let has_own_type = leaf.place != Place::Name
            && !scope.key.rules.is_empty()
            && scope.key.role != Role::Person
            && !std::ptr::eq(scope.key.rules, field.rules);
        // Programs keep all kinds of numbers under such names.
        let is_code = leaf.form() == Form::Literal && !field.is_certain;
        if has_own_type || is_code || is_masked(value) {
            return false;
        }
        let columns = if field.is_joined { self.joined_rules(scope, leaf) } else { Vec::new() };
        if let Some(rule) = field.rule_of(value, columns) {
            let start = leaf.text.len() - leaf.text.trim_ascii_start().len();
            let hit =
                Hit::new(start, start + value.len(), &rule.data_type, BY_KEY - 0.05, Basis::Surroundings);
            self.scratch.push(hit.by(rule_names::KEY));
            if field.is_joined && !scope.key.is_joined {
                self.cover_other_columns(scope, rule, leaf);
            }
            return true;
        }
        let is_part = leaf.form() == Form::Data && field.has_part(value);
        if is_part {
            self.doubt_whole(scope, &field.rules[0], Kind::Unusual, leaf);
        }
        is_part
    }
}
