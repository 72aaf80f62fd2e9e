//! Judges what other findings leave of a value under a certain key or a person's: the name in `Ada Byron 415-555-0132`.

use std::{iter::once, ops::Range};

use aesp_data_types::{
    keys::{Key, Keys, Role},
    rule::Rule,
    unusual,
};
use aesp_decode::{json::Leaf, words::without_zero_fraction};
use aesp_records::Form;
use aesp_scan::{BY_KEY, Basis, Hit, Scan, rule_names};
use aesp_values::{joined, masks::is_masked, names, plausible};

use super::{Evidence, contacts, doubts::Kind, scope::Scope, unlisted, values::ODD};
use crate::{Error, parts::Part};

const SEPARATORS: &str = ",;:|/-–—•·#*\"(";
/// Words that only lead to an identifier.
const JOINERS: [&str; 8] = ["and", "or", "at", "on", "via", "mailto", "ext", "c/o"];
/// How many words a label has at most: `date of birth`.
const MAX_LABEL_WORDS: usize = 3;
/// A longer value with spaces is rather two numbers, or one with a remark.
const MAX_GROUPED_BYTES: usize = 12;

impl<'d> Evidence<'d> {
    /// Judges the rest of a string of JSON, whose hits are in `scratch`.
    #[inline]
    pub(super) fn json_remainder(&mut self, scope: &Scope<'d>, key: Key<'d>, leaf: &Leaf<'_>) {
        if !self.scratch.is_empty()
            && let Some(rule) = self.open_rule(key, leaf)
        {
            self.remainder(scope, key, rule, leaf, Vec::new());
        }
    }

    /// Judges the rest of a text's value, in which the scan of the text has found something.
    pub(super) fn text_remainder(
        &mut self,
        scope: &Scope<'d>,
        key: Key<'d>,
        leaf: &Leaf<'_>,
    ) -> Result<(), Error> {
        if let Some(rule) = self.open_rule(key, leaf) {
            let forms = self.forms(key, leaf.text)?;
            self.remainder(scope, key, rule, leaf, forms);
        }
        Ok(())
    }

    /// Adds the name and the number of a contact that has neither's usual form: `Sarah Jones (sister) 555-0132`.
    pub(super) fn contact_details(&mut self, key: Key<'d>, leaf: &Leaf<'_>) {
        let text = leaf.text;
        let is_short_data = text.len() <= contacts::MAX_BYTES && leaf.form() == Form::Data;
        if !key.is_name() || !is_short_data || !self.scratch.is_empty() || has_other_syntax(text) {
            return;
        }
        let digit = text.find(|sign: char| sign.is_ascii_digit()).unwrap_or(text.len());
        self.add_full_names(text, 0..digit);
        // A number alone may be the contact's id.
        if self.scratch.is_empty() && !(key.names_third_party() && text.contains([' ', '-'])) {
            return;
        }
        let phone = self.detector.rules.keys.read(b"mobile").rules;
        Scan::new(&self.detector.rules, text, &mut self.scratch).field(phone, 0, text.len());
    }

    /// Returns the rule of a certain key or a person's, unless one hit is all of the value.
    fn open_rule(&self, key: Key<'d>, leaf: &Leaf<'_>) -> Option<&'d Rule> {
        let rule = key.rules.first()?;
        let is_short_value = leaf.text.len() <= unusual::MAX_BYTES && leaf.form() != Form::Prose;
        let is_whole = |hit: &Hit<'_>| hit.end - hit.start == leaf.text.len();
        let is_open = (key.is_certain || key.role == Role::Person)
            && is_short_value
            && !self.scratch.iter().any(is_whole);
        let is_open_join = key.is_joined && !self.scratch.iter().any(is_whole);
        ((is_open && !rule.data_type.is_secret()) || is_open_join).then_some(rule)
    }

    /// Judges each part of a value that neither `scratch` nor the other hits cover.
    fn remainder(
        &mut self,
        scope: &Scope<'d>,
        key: Key<'d>,
        rule: &'d Rule,
        leaf: &Leaf<'_>,
        mut hits: Vec<Hit<'d>>,
    ) {
        let text = leaf.text;
        hits.extend(&self.scratch);
        hits.sort_by_key(|hit| hit.start);
        if key.is_certain
            && let Some(whole) = whole_number(key, text, &hits)
        {
            return self.scratch.push(whole);
        }
        if key.is_joined {
            return self.joined_remainder(scope, rule, leaf, &hits);
        }
        let is_own = |hit: &Hit<'_>| *hit.data_type == rule.data_type;
        let is_person = rule.row.name == "PERSON";
        // `Name & phone`
        if !is_person && unlisted::says_name(Self::key_text(&self.labels, scope, leaf)) {
            gaps(text, &hits).into_iter().for_each(|gap| self.add_full_names(text, gap));
        }
        if hits.iter().all(is_own) {
            if is_person
                && let Some(remark) = hits.last().and_then(|name| remark(leaf, name.end))
                && (key.is_certain || names::gives_former_name(&text[remark.clone()]))
            {
                let hit = Hit::new(remark.start, remark.end, &rule.data_type, ODD, Basis::Surroundings);
                self.doubt(scope, hit, Kind::Unusual, leaf);
            }
            return;
        }
        let has_own = hits.iter().any(is_own);
        // Beside the key's own number, a mask or markup, the rest is more likely a remark or a tag.
        let needs_full_name = !key.is_certain
            || (has_own && !is_person)
            || hits.iter().any(Hit::is_shield)
            || has_other_syntax(text);
        let mut values = Vec::new();
        for gap in gaps(text, &hits) {
            let name = Self::key_text(&self.labels, scope, leaf);
            let part = without_label(&self.detector.rules.keys, text, gap);
            let value = &text[part.clone()];
            let is_usual = rule.row.shape.is_empty() && (rule.row.check)(value);
            let is_full_name = is_person && plausible::full_name(value);
            let is_value = if needs_full_name {
                is_full_name
            } else {
                is_usual || unusual::is_literal(rule, name, value, leaf.form())
            };
            if is_value && !JOINERS.contains(&value) {
                // A word after the identifier may be a remark such as `Work`, which must not be sought elsewhere.
                let is_sure = is_full_name || (is_usual && !has_own && values.is_empty());
                values.push((part, is_sure));
            } else if is_person && !has_other_syntax(text) {
                self.add_full_names(text, part);
            }
        }
        for (part, is_sure) in values {
            let hit = Hit::new(part.start, part.end, &rule.data_type, BY_KEY - 0.05, Basis::Surroundings);
            if is_sure {
                self.scratch.push(hit.by(rule_names::KEY));
            } else {
                self.doubt(scope, Hit { confidence: ODD, ..hit }, Kind::Unusual, leaf);
            }
        }
    }

    /// Adds all that the hits leave of a value that a query has joined. Nothing shows where its columns end.
    fn joined_remainder(&mut self, scope: &Scope<'d>, rule: &'d Rule, leaf: &Leaf<'_>, hits: &[Hit<'d>]) {
        let addresses = hits.iter().filter(|hit| hit.data_type.name == "EMAIL_ADDRESS");
        let mut starts = Vec::from_iter(addresses.map(|hit| hit.start));
        starts.dedup();
        let rows = joined::rows(leaf.text, &starts);
        self.parts.extend(
            rows.iter().flatten().map(|row| Part::line(leaf.in_input(row.start)..leaf.in_input(row.end))),
        );
        let cells = joined::cells(leaf.text, rows);
        let pieces = gaps(leaf.text, hits).into_iter().flat_map(|gap| joined::overlaps(gap, &cells));
        let parts = pieces.map(|piece| trimmed(leaf.text, piece));
        for part in parts.filter(|part| unusual::may_hold(rule, &leaf.text[part.clone()])) {
            let value = &leaf.text[part.clone()];
            let hit = Hit::new(part.start, part.end, &rule.data_type, BY_KEY - 0.05, Basis::Surroundings);
            if rule.row.shape.is_empty() && (rule.row.check)(value) {
                self.scratch.push(hit.by(rule_names::KEY));
            } else {
                self.doubt(scope, Hit { confidence: ODD, ..hit }, Kind::Unusual, leaf);
            }
        }
    }

    /// Gives a value that a query has built from several columns the types of the others too. A rule may mask those and not its own.
    #[cold]
    pub(super) fn cover_other_columns(&mut self, scope: &Scope<'d>, own: &Rule, leaf: &Leaf<'_>) {
        // An e-mail address is found by its form.
        let is_other = |rule: &&Rule| rule.data_type != own.data_type && rule.row.name != "EMAIL_ADDRESS";
        for rule in self.joined_rules(scope, leaf).into_iter().filter(is_other) {
            let hit = self.placed(leaf, Hit::new(0, leaf.text.len(), &rule.data_type, ODD, Basis::Joined));
            self.displaced.push((self.leaves, hit));
        }
    }

    /// Returns a rule for each column that a query has joined in a value, or in the list or object around it.
    pub(super) fn joined_rules(&self, scope: &Scope<'d>, leaf: &Leaf<'_>) -> Vec<&'d Rule> {
        let keys = &self.detector.rules.keys;
        let mut names = once(Self::key_text(&self.labels, scope, leaf)).chain(leaf.enclosing_names());
        names.find_map(|name| keys.rules_of_columns(name)).unwrap_or_default()
    }

    /// Adds the full names that signs set off from remarks: `Mary Jones, mother` and `Mum (Mary Jones)`.
    fn add_full_names(&mut self, text: &str, part: Range<usize>) {
        let mut start = part.start;
        for piece in text[part].split_inclusive([',', ';', ':', '(', ')', '/', '–']) {
            let range = trimmed(text, start..start + piece.len());
            start += piece.len();
            let name = plausible::leading_name(&text[range.clone()]);
            if plausible::full_name(name) {
                let person = &self.detector.rules.builtin.person;
                let hit = Hit::new(range.start, range.start + name.len(), person, ODD, Basis::Surroundings);
                self.scratch.push(hit.by(rule_names::KEY));
            }
        }
    }
}

/// Returns a hit for all of a number of which only some groups have the usual form: `143/815/08154`.
fn whole_number<'d>(key: Key<'d>, text: &str, hits: &[Hit<'d>]) -> Option<Hit<'d>> {
    let is_keyed = |hit: &Hit<'_>| key.rules.iter().any(|rule| rule.data_type == *hit.data_type);
    let part = hits.iter().find(|hit| hit.data_type.identifies && is_keyed(hit))?;
    let is_grouped = text.len() <= MAX_GROUPED_BYTES && text.split(' ').all(plausible::has_digit);
    let joins = |sign: char| "/-.".contains(sign) || (sign == ' ' && is_grouped);
    let is_one_number = text.chars().all(|sign| sign.is_ascii_alphanumeric() || joins(sign));
    let has_rest = || gaps(text, hits).into_iter().any(|gap| text[gap].contains(char::is_alphanumeric));
    let is_whole = is_one_number && without_zero_fraction(text) == text && has_rest();
    is_whole.then(|| Hit::new(0, text.len(), part.data_type, BY_KEY, Basis::Surroundings).by(rule_names::KEY))
}

/// Returns what follows a name and its closing marks, which may be another name: `Lee [née Byron]`.
fn remark(leaf: &Leaf<'_>, name_end: usize) -> Option<Range<usize>> {
    let text = leaf.text.trim_ascii_end();
    // In a text, a later line may not belong to the value.
    let sets_off = |sign: char| sign == ' ' || (sign.is_whitespace() && leaf.written.is_none());
    let (marks, rest) = text.get(name_end..)?.split_once(sets_off)?;
    let rest = rest.trim_ascii_start();
    let is_remark = rest.contains(char::is_alphabetic) && !rest.starts_with("</") && !marks.contains('\n');
    (is_remark && !is_masked(rest)).then_some(text.len() - rest.len()..text.len())
}

fn has_other_syntax(value: &str) -> bool {
    value.contains(['{', '\\', '='])
        || value.contains("://")
        || value.contains("</")
        || value.split([' ', ',']).any(is_masked)
}

/// Returns the ranges of a text before, between and after hits that are in order.
fn gaps(text: &str, hits: &[Hit<'_>]) -> Vec<Range<usize>> {
    let mut gaps = Vec::new();
    let mut start = 0;
    for hit in hits {
        gaps.push(start..hit.start);
        start = start.max(hit.end);
    }
    gaps.push(start..text.len());
    gaps.retain(|gap| !gap.is_empty());
    gaps
}

/// Returns a range without the spaces and signs that set it off from its neighbours.
fn trimmed(text: &str, range: Range<usize>) -> Range<usize> {
    let separates = |sign: char| sign.is_whitespace() || SEPARATORS.contains(sign);
    let rest = text[range.clone()].trim_start_matches(|sign| separates(sign) || ")]>.".contains(sign));
    let start = range.end - rest.len();
    let has_brackets = rest.contains('(');
    let ends = |sign: char| separates(sign) || "[<".contains(sign) || (sign == ')' && !has_brackets);
    start..start + rest.trim_end_matches(ends).len()
}

/// Returns a gap's words, without a label at their end: the `MRN` of `Byron, Ada MRN 00441122`.
fn without_label(keys: &Keys, text: &str, gap: Range<usize>) -> Range<usize> {
    let part = trimmed(text, gap);
    let words = &text[part.clone()];
    let has_colon = text[part.end..].starts_with(':');
    let starts = words.rmatch_indices([' ', '(']).map(|(at, _)| at + 1).chain([0]);
    let is_label = |start: &usize| {
        let (before, label) = words.split_at(*start);
        // `Pan` and `Cell` are surnames too, so a label must stand out from the name.
        let is_set_off = has_colon || (before.is_empty() && part.start > 0) || differs_in_case(before, label);
        is_set_off && is_identifiers_key(keys, label.trim_end_matches('.'))
    };
    let label = starts.take(MAX_LABEL_WORDS).filter(is_label).last();
    label.map_or(part.clone(), |start| trimmed(text, part.start..part.start + start))
}

/// Returns whether a label is all in lower case or in capitals, after a name that has both.
fn differs_in_case(name: &str, label: &str) -> bool {
    let is_mixed = |text: &str| text.contains(char::is_lowercase) && text.contains(char::is_uppercase);
    is_mixed(name) && !is_mixed(label)
}

fn is_identifiers_key(keys: &Keys, label: &str) -> bool {
    let is_identifier = |rule: &Rule| rule.data_type.identifies || rule.row.name == "DATE_OF_BIRTH";
    keys.field_ending(label)
        .is_some_and(|(field, is_whole)| is_whole && field.rules.iter().any(|rule| is_identifier(rule)))
}
