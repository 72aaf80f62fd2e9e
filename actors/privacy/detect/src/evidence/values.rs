//! Judges one value by its key, its parent and the schema.

use std::sync::Arc;

use aesp_data_types::{
    keys::{Key, Role, Stem},
    rule::{Rule, is_among},
    unusual::{is_literal, may_hold},
};
use aesp_decode::{classes::Classes, decorations, json::Leaf, words::without_zero_fraction};
use aesp_labels::Labels;
use aesp_records::Form;
use aesp_scan::{Basis, Hit, Scan, linked_address, resolve, rule_names};
use aesp_values::{
    binary, captions, everyday, given_names, mailbox,
    masks::is_masked,
    names::{self, is_keyword_name, is_written_as_login},
    passwords, phones, plausible, postal, source_code, things,
};

use super::{
    Evidence, contacts, details,
    document_numbers::{self, Needs},
    doubts::Kind,
    goods, headless,
    scope::{
        ADDRESS, BORN, COUNTED, HALF_NAMED, IN_DEPARTMENT, IN_SHOP, NAMED, NAMES_PERSON, PERSONAL, SUPPLIED,
        Scope,
    },
    unlisted,
};
use crate::{Error, Place, schema::Declared};

/// The confidence of a value that only its column gives away.
pub(super) const ODD: f32 = 0.5;
const MAX_ODD_BYTES: usize = 128;
/// No shorter number is a mistyped identifier.
const MIN_DIGITS: usize = 9;

impl<'d> Evidence<'d> {
    /// Judges a string or a number of JSON, or plain text.
    #[inline]
    pub(super) fn json_value(&mut self, scope: &mut Scope<'d>, leaf: &Leaf<'_>) -> Result<(), Error> {
        let text = leaf.text;
        if matches!(scope.declared, Declared::Harmless) {
            let mut scan = Scan::new(&self.detector.rules, text, &mut self.scratch);
            memchr::memchr2_iter(b'<', b'[', text.as_bytes()).for_each(|at| _ = scan.shield(at));
            return self.keep_all(leaf);
        }
        let key = self.key_for(scope, leaf);
        let is_in_field = scope.map.is_some() || scope.enclosing.is_some();
        let is_harmless = !key.is_field() && !is_in_field && matches!(scope.declared, Declared::Nothing);
        let is_code = || details::is_security_code(leaf.name(), text, scope.parent);
        if leaf.place == Place::Number && is_harmless && self.detector.rules.tenant.is_none() && !is_code() {
            return Ok(());
        }
        if leaf.place == Place::Number {
            self.scan_by_key(scope, key, leaf)?;
            // A number is masked as a whole, also with its `.0`.
            self.scratch.retain(|hit| hit.start == 0 && hit.end >= without_zero_fraction(text).len());
            self.scratch.iter_mut().for_each(|hit| hit.end = text.len());
            self.weigh(scope, key, leaf, false);
        } else {
            let name = Self::key_text(&self.labels, scope, leaf);
            let classes = Classes::of_value(text.as_bytes());
            let mut scan = Scan::new(&self.detector.rules, text, &mut self.scratch);
            scan.run_classified(classes, key, name, &self.budget)?;
            let displaced = scan.displaced;
            self.keep_displaced(leaf, key, displaced);
            if classes.has(Classes::DELIMITER) {
                self.read_folded_lines(text)?;
            }
            self.credit_key(scope, key);
            if key.stem == Some(Stem::Contact) {
                self.contact_details(key, leaf);
            }
            self.json_remainder(scope, key, leaf);
            self.weigh(scope, key, leaf, false);
            self.signs.note_value(self.detector, scope.uses, leaf.name(), text);
            let has_parts = || self.scratch.iter().any(|hit| hit.end - hit.start < text.len());
            let is_row = headless::may_be_row(text, classes);
            if is_row || (classes.may_have_records() && (has_parts() || !self.has_no_records(text, classes)))
            {
                self.read_records(scope, leaf, is_row)?;
            }
            if classes.has(Classes::DELIMITER) && binary::is_binary(text) {
                let hit =
                    Hit::new(0, text.len(), &self.detector.rules.builtin.binary, 1.0, Basis::Surroundings);
                self.scratch.push(hit.by(rule_names::BINARY));
            }
            if matches!(scope.declared, Declared::Nothing) {
                self.note_line(leaf)?;
            }
        }
        if self.scratch.is_empty() { Ok(()) } else { self.keep_all(leaf) }
    }

    /// Returns the text of the key that a value has.
    pub(super) fn key_text<'a>(labels: &'a Labels<'_>, scope: &Scope<'_>, leaf: &Leaf<'a>) -> &'a str {
        scope.label.map_or(leaf.name(), |number| &labels.label(number).text)
    }

    /// Adds to `scratch` what a value's key and the tenant's types give, without the built-in forms.
    pub(super) fn scan_by_key(
        &mut self,
        scope: &Scope<'d>,
        key: Key<'d>,
        leaf: &Leaf<'_>,
    ) -> Result<(), Error> {
        Scan::new(&self.detector.rules, leaf.text, &mut self.scratch).field(key.rules, 0, leaf.text.len());
        self.credit_key(scope, key);
        let Some(tenant) = &self.detector.rules.tenant else { return Ok(()) };
        tenant.find(leaf.text, Self::key_text(&self.labels, scope, leaf), &self.budget, &mut self.scratch)
    }

    /// Names the rule of the hits that a key has made.
    #[inline]
    fn credit_key(&mut self, scope: &Scope<'d>, key: Key<'d>) {
        for hit in &mut self.scratch {
            if hit.rule == rule_names::CONTEXT
                && key.rules.iter().any(|rule| rule.data_type == *hit.data_type)
            {
                hit.rule = if scope.is_pair_value() { rule_names::PAIR } else { rule_names::KEY };
            }
        }
    }

    /// Adds what a weak key and the schema give, and notes what the hits show. `has_patterns` says that a text's value has other hits.
    #[inline]
    pub(super) fn weigh(&mut self, scope: &mut Scope<'d>, key: Key<'d>, leaf: &Leaf<'_>, has_patterns: bool) {
        self.accounts.note_login(leaf.name(), leaf.text);
        if scope.map.is_some() && self.scratch.is_empty() && !has_patterns {
            self.map_entry(scope, leaf);
        }
        // Its record decides whether it is an extension or counts calls.
        if key.is_certain && leaf.form() == Form::Data && phones::may_be_count(leaf.text) {
            self.scratch.retain(|hit| hit.data_type.name != "PHONE_NUMBER" || hit.rule != rule_names::KEY);
        }
        let may_count =
            phones::may_count_devices(leaf.name(), leaf.text) && self.doubt_count(scope, key, leaf);
        let is_open = self.scratch.is_empty() && !has_patterns && !may_count;
        let is_enclosed = is_open && scope.enclosing.is_some() && self.enclosed_value(scope, leaf);
        if is_open && !is_enclosed && !self.detail(scope, key, leaf) {
            self.without_hits(scope, key, leaf);
        } else if let Some(rule) = key.weak {
            self.weak_beside_link(scope, rule, leaf);
        }
        if scope.attribute == IN_DEPARTMENT && things::sells_goods(leaf.text) {
            scope.shows |= IN_SHOP;
        }
        if key.is_joined
            && let Some(own) = key.rules.first()
        {
            self.cover_other_columns(scope, own, leaf);
        }
        self.declared(scope, leaf);
        if !scope.listed.is_empty() {
            self.below_listed_keys(scope, leaf);
        }
        if !self.scratch.is_empty() {
            let mut displaced = Vec::new();
            resolve(leaf.text, &mut self.scratch, &mut displaced);
            self.keep_displaced(leaf, key, displaced);
            self.show(scope, key, leaf);
        }
    }

    /// Leaves it to the record whether a key's hit is a figure. Returns whether there was one.
    fn doubt_count(&mut self, scope: &mut Scope<'d>, key: Key<'d>, leaf: &Leaf<'_>) -> bool {
        if leaf.form() != Form::Data {
            return false;
        }
        let Some(rule) = key.rules.first() else { return false };
        let has_hit = self.scratch.pop_if(|hit| hit.rule == rule_names::KEY).is_some();
        if has_hit {
            self.unusual(scope, key, rule, leaf);
        }
        has_hit
    }

    /// Judges a value in which neither a pattern nor its key's rules have found anything.
    #[inline]
    fn without_hits(&mut self, scope: &mut Scope<'d>, key: Key<'d>, leaf: &Leaf<'_>) {
        let name = || Self::key_text(&self.labels, scope, leaf);
        let is_implied = || document_numbers::implied_key(name(), leaf.text).is_some();
        match (key.weak, key.rules.first()) {
            (None, Some(_)) if key.is_mail() && plausible::is_digits(leaf.text) && !is_implied() => {
                scope.shows |= COUNTED
            }
            (Some(rule), _) if rule.data_type.identifies => self.document_number(scope, rule, leaf),
            (Some(rule), _) => {
                if unlisted::is_first_name(name(), leaf.text) {
                    scope.shows |= PERSONAL;
                } else if is_among(&["last", "family", "ln"], name()) {
                    scope.shows |= HALF_NAMED;
                }
                self.weak(scope, rule, leaf)
            }
            (None, Some(rule)) if key.is_joined && may_hold(rule, leaf.text) => {
                self.unusual(scope, key, rule, leaf)
            }
            (None, Some(rule)) if rule.data_type.is_secret() && passwords::is_in_variable(name(), leaf) => {
                let hit = Hit::new(0, leaf.text.len(), &rule.data_type, ODD, Basis::Surroundings);
                self.scratch.push(hit.by(rule_names::KEY))
            }
            (None, Some(rule))
                if rule.data_type.is_secret() && passwords::is_word_under_pass(name(), leaf) =>
            {
                self.doubt_whole(scope, rule, Kind::Password, leaf)
            }
            (None, Some(rule))
                if rule.data_type.is_secret() && passwords::is_own_name(leaf.text, leaf.form()) =>
            {
                self.word_for_password(scope, leaf)
            }
            (None, Some(rule)) if rule.data_type.is_secret() => self.spaced_secret(scope, rule, leaf),
            (None, Some(rule)) if key.is_certain && is_literal(rule, name(), leaf.text, leaf.form()) => {
                self.unusual(scope, key, rule, leaf)
            }
            (None, Some(rule))
                if key.is_mail()
                    && matches!(leaf.form(), Form::Data | Form::Prose)
                    && mailbox::is_mistyped(leaf.text) =>
            {
                self.unusual(scope, key, rule, leaf)
            }
            (None, _) if is_implied() => self.implied_number(scope, leaf),
            (None, Some(_)) if key.stem == Some(Stem::Contact) && is_long_number(leaf.text) => {
                self.untyped_number(scope, leaf)
            }
            (None, Some(rule)) if document_numbers::may_be_foreign(rule, leaf) => {
                self.doubt_whole(scope, rule, Kind::Document(Needs::NameOrBirthDate), leaf)
            }
            // A farm or a hamlet.
            (None, Some(rule)) if is_address_of_one_word(rule, leaf) => {
                self.odd(scope, rule, Kind::Place, leaf)
            }
            (None, Some(rule)) => match Kind::of_odd_name(rule, name(), leaf) {
                Some(kind) => self.doubt_whole(scope, rule, kind, leaf),
                None => self.odd(scope, rule, Kind::Odd, leaf),
            },
            (None, None) if scope.key.is_field() && passwords::is_own_name(leaf.text, leaf.form()) => {
                self.word_for_password(scope, leaf)
            }
            (None, None) if scope.key.is_field() && captions::is_instruction(leaf.text) => {
                self.instruction(scope, leaf)
            }
            (None, None) if leaf.place == Place::Text && !key.is_serial() && is_long_number(leaf.text) => {
                self.untyped_number(scope, leaf)
            }
            (None, None) => self.without_type(scope, leaf),
        }
    }

    fn untyped_number(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        let untyped =
            Hit::new(0, leaf.text.len(), &self.detector.rules.builtin.token, ODD, Basis::Surroundings);
        self.doubt(scope, untyped, Kind::Number, leaf);
    }

    /// Notes a value that counts although it lacks its key's form.
    fn unusual(&mut self, scope: &mut Scope<'d>, key: Key<'d>, rule: &'d Rule, leaf: &Leaf<'_>) {
        // A ledger numbers its accounts.
        if key.shows_person() && !(rule.row.name == "US_BANK_NUMBER" && leaf.text.len() <= "10100".len()) {
            scope.shows |= PERSONAL;
        }
        self.doubt_whole(scope, rule, Kind::Unusual, leaf);
    }

    /// Judges a name whose decoration has hits of its own: `[Ann Trew](mailto:ann@example.org)`.
    fn weak_beside_link(&mut self, scope: &Scope<'d>, rule: &'d Rule, leaf: &Leaf<'_>) {
        let is_name = || decorations::bare(leaf.text).is_some_and(|bare| plausible::full_name(&bare.text));
        if rule.row.name == "PERSON" && is_name() {
            let others = std::mem::take(&mut self.scratch);
            self.weak(scope, rule, leaf);
            self.scratch.extend(others);
        }
    }

    fn weak(&mut self, scope: &Scope<'d>, rule: &'d Rule, leaf: &Leaf<'_>) {
        // The `name` below `street` is the street's.
        let street = scope.parent.rules.first().filter(|parent| parent.row.fields.starts_with("street|"));
        let rule = match street {
            Some(street) if rule.row.name == "PERSON" => &**street,
            _ => rule,
        };
        let text = if rule.row.name == "PERSON" { names::without_suffix(leaf.text) } else { leaf.text };
        let has_suffix = text.len() < leaf.text.len();
        let mut leaf = *leaf;
        leaf.text = text;
        let leaf = &leaf;
        let has_street = || (rule.row.name == "LOCATION" && postal::is_address(leaf.text)).then_some(true);
        // One word in the `name` of a `driver` or a `client` needs more to be a person's.
        let may_be_program = scope.may_be_of_program
            && Self::key_text(&self.labels, scope, leaf).eq_ignore_ascii_case("name")
            && !leaf.text.contains(' ')
            && !given_names::has_given_name(leaf.text);
        let settled =
            if may_be_program { None } else { scope.parent.settles(&rule.data_type) }.or_else(has_street);
        if settled == Some(false) {
            return self.below_thing(scope, rule, leaf);
        }
        if rule.row.name == "PERSON"
            && (things::names_task(leaf.text)
                || things::names_site(leaf.text)
                || (has_suffix && everyday::may_be_title(text))
                || everyday::is_ordinary_phrase(leaf.text))
        {
            return self.doubts.count_phrase(scope.column);
        }
        if settled.is_none()
            && rule.row.name == "PERSON"
            && (names::is_household(leaf.text) || names::has_other_name(leaf.text))
        {
            return self.doubt_whole(scope, rule, Kind::FullName, leaf);
        }
        if rule.row.name == "PERSON"
            && names::is_numbered_under(Self::key_text(&self.labels, scope, leaf), leaf.text)
        {
            let kind = if settled.is_some() { Kind::Unusual } else { Kind::Name };
            return self.doubt_whole(scope, rule, kind, leaf);
        }
        Scan::new(&self.detector.rules, leaf.text, &mut self.scratch).value(
            rule,
            0,
            leaf.text.len(),
            Basis::Surroundings,
        );
        let is_login = rule.row.name == "PERSON" && is_written_as_login(leaf.text);
        match (self.scratch.pop(), settled) {
            (Some(hit), Some(_)) if is_login => self.doubt(scope, hit, Kind::Login, leaf),
            (Some(hit), Some(_)) => self.scratch.push(hit.by(rule_names::PARENT)),
            (Some(hit), None) => {
                if self.is_remembered_place(&hit, leaf) {
                    self.doubt(scope, hit, Kind::RememberedField, leaf);
                }
                self.doubt(scope, hit, Kind::of_weak(&hit, &leaf.text[hit.start..hit.end], leaf.form()), leaf)
            }
            (None, Some(_)) if is_login && leaf.text.contains(['@', ':']) => {}
            (None, Some(_)) => self.odd(scope, rule, Kind::Odd, leaf),
            (None, None) => self.odd(scope, rule, Kind::WeakOdd, leaf),
        }
    }

    /// Notes the word `password` under a secret's key. It is a label, unless its column has other passwords.
    fn word_for_password(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        if let Some(rule) = scope.key.rules.first().filter(|rule| rule.data_type.is_secret()) {
            self.doubt_whole(scope, rule, Kind::Odd, leaf);
        }
    }

    /// Notes a word such as `hash`. It says what to do with its field, unless it stands in a person's record or among other values.
    fn instruction(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        let may_be_word = |rule: &&Arc<Rule>| rule.data_type.is_secret() || rule.row.name == "PERSON";
        if let Some(rule) = scope.key.rules.first().filter(may_be_word) {
            self.doubt_whole(scope, rule, Kind::Word, leaf);
        }
    }

    /// Finds a secret of several words. Under a key that isn't in capitals, they are more likely a message, unless they are bytes.
    fn spaced_secret(&mut self, scope: &Scope<'d>, rule: &'d Rule, leaf: &Leaf<'_>) {
        let value = leaf.text;
        let name = Self::key_text(&self.labels, scope, leaf);
        let is_variable = name.contains(char::is_uppercase) && !name.contains(char::is_lowercase);
        let is_phrase = value.contains(' ') && !value.contains(['{', '\n']) && leaf.form() != Form::Prose;
        if passwords::is_bytes(leaf) {
            let hit = Hit::new(0, value.len(), &rule.data_type, ODD, Basis::Surroundings);
            return self.scratch.push(hit.by(rule_names::KEY));
        }
        if !is_variable || !is_phrase || !rule.row.shape.is_empty() || rule.row.parts.is_some() {
            return;
        }
        let is_message =
            value.starts_with(char::is_uppercase) && source_code::is_name(name, value, Form::Literal);
        let joined = value.replace(' ', "+");
        if !is_message && !is_masked(value) && plausible::password(value) && (rule.row.check)(&joined) {
            let hit = Hit::new(0, value.len(), &rule.data_type, ODD, Basis::Surroundings);
            self.scratch.push(hit.by(rule_names::KEY));
        }
    }

    /// Notes a value that doesn't have its key's form.
    fn odd(&mut self, scope: &Scope<'d>, rule: &'d Rule, kind: Kind, leaf: &Leaf<'_>) {
        let value = leaf.text.trim_ascii();
        let could_be = match rule.row.name {
            _ if value.len() > MAX_ODD_BYTES || leaf.form() == Form::Prose || rule.data_type.is_secret() => {
                false
            }
            "PERSON" => value.contains(char::is_alphabetic),
            "LOCATION" => true,
            "EMAIL_ADDRESS" => value.contains(['@', '.']),
            _ => plausible::has_digit(value) && value.len() > 3,
        };
        let is_name = rule.row.name == "PERSON" && kind == Kind::Odd && is_keyword_name(value);
        let is_present = is_name || plausible::present(value);
        if could_be && is_present && !is_masked(value) && !value.contains("://") {
            self.doubt_whole(scope, rule, kind, leaf);
        }
    }

    pub(super) fn doubt_whole(&mut self, scope: &Scope<'d>, rule: &'d Rule, kind: Kind, leaf: &Leaf<'_>) {
        let start = leaf.text.len() - leaf.text.trim_ascii_start().len();
        let end = leaf.text.trim_ascii_end().len();
        self.doubt(scope, Hit::new(start, end, &rule.data_type, ODD, Basis::Surroundings), kind, leaf);
    }

    /// Notes what the hits that are the value itself say about its record and its column.
    fn show(&mut self, scope: &mut Scope<'d>, key: Key<'d>, leaf: &Leaf<'_>) {
        let text = leaf.text;
        let link = if key.is_mail() { linked_address(text) } else { None };
        let is_value = |hit: &&Hit<'_>| {
            hit.end - hit.start == text.trim_ascii().len()
                || link == Some(hit.start)
                || matches!(hit.rule, rule_names::KEY | rule_names::PAIR)
        };
        let Some(hit) = self.scratch.iter().find(is_value) else {
            let name = Self::key_text(&self.labels, scope, leaf);
            scope.shows |= contacts::shows(key, name, text, &self.scratch);
            return;
        };
        if hit.is_personal(text) {
            let is_other = key.names_third_party() || (key.role == Role::Person && !hit.data_type.identifies);
            scope.shows |= if is_other { NAMES_PERSON } else { PERSONAL };
        }
        match hit.data_type.name.as_str() {
            "EMAIL_ADDRESS" => {
                self.doubts.note_address(&text[hit.start..hit.end]);
                if goods::names_supplier(Self::key_text(&self.labels, scope, leaf)) {
                    scope.shows |= SUPPLIED;
                }
            }
            "PHONE_NUMBER" if goods::names_supplier(Self::key_text(&self.labels, scope, leaf)) => {
                scope.shows |= SUPPLIED;
            }
            _ if key.names_third_party() => {}
            "PERSON" => {
                scope.shows |= NAMED;
                self.doubts
                    .own_name
                    .note(Self::key_text(&self.labels, scope, leaf), &text[hit.start..hit.end]);
            }
            "DATE_OF_BIRTH" => scope.shows |= BORN,
            _ => {}
        }
        scope.shows |= if hit.is_location() { ADDRESS } else { 0 };
        let mut types = key.rules.iter().map(|rule| &**rule).chain(key.weak).map(|rule| &rule.data_type);
        let takes_any = !key.is_field() || key.stem == Some(Stem::Contact);
        if !hit.is_shield() && (takes_any || types.any(|data_type| data_type == hit.data_type)) {
            self.doubts.count_finding(scope.column, hit.data_type);
        }
    }
}

fn is_address_of_one_word(rule: &Rule, value: &Leaf<'_>) -> bool {
    rule.row.fields.starts_with("address|") && value.form() == Form::Data && unlisted::may_be_name(value.text)
}

/// Returns whether a text may be a mistyped card number, IBAN or the like.
#[inline]
pub(super) fn is_long_number(text: &str) -> bool {
    let is_sign = |byte: u8| byte.is_ascii_digit() || byte.is_ascii_uppercase() || b" -+()".contains(&byte);
    (MIN_DIGITS..=MAX_ODD_BYTES).contains(&text.len())
        && text.bytes().all(is_sign)
        && text.bytes().filter(u8::is_ascii_digit).count() >= MIN_DIGITS.max(text.len() / 2)
}
