//! Scans one text: a pass for literals (prefixes of credentials, context words), and one for digits and signs.

mod context;
mod lists;

use std::{ops::Range, sync::Arc};

use aesp_data_types::{
    keys::{Key, Role},
    rule::Rule,
};
use aesp_decode::{
    classes::Classes,
    decorations,
    folding::Folded,
    line_folds::indented_breaks,
    prefilter::{
        is_id_or_commit, is_lettered, is_short_number, is_timestamp, may_have_literal, may_identify,
        next_sign,
    },
    words::{
        begins_word, is_alphanumeric, is_letter_at, run_end, run_start, stands_apart, without_zero_fraction,
    },
};
use aesp_records::in_angle_brackets;
use aesp_values::{
    defaults, headers,
    masks::{hashed_length, is_masked},
};

use crate::{
    Error,
    addresses::linked_address,
    error::Budget,
    hit::{BY_KEY, Basis, Hit, resolve},
    rules::{Rules, Trigger},
    spellings::{folded_value, unfold},
};

/// Nothing shorter is found by its form: `a@b.cc`.
const MIN_BYTES: usize = 6;
/// How long an identifier is at most.
const IDENTIFIER_BYTES: usize = 96;
/// How far a field's shape is sought past the beginning of its value, and past each finding in it.
const FIELD_BYTES: usize = 256;
const BY_CONTEXT: f32 = 0.65;
/// The confidence of a value that has its key's shape, but a wrong checksum: a mistyped card number is still sensitive.
const MISTYPED: f32 = 0.5;

/// The bytes at which [`Scan::signs`] stops.
const SIGNS: Classes = Classes::DIGIT.and(Classes::SIGN);

/// The scan of one text.
pub struct Scan<'d, 't> {
    pub(crate) rules: &'d Rules,
    pub(crate) text: &'t str,
    pub(crate) bytes: &'t [u8],
    pub(crate) hits: &'t mut Vec<Hit<'d>>,
    /// The hits that lost to one that overlaps them.
    pub displaced: Vec<Hit<'d>>,
}

impl<'d, 't> Scan<'d, 't> {
    /// Prepares a scan that adds to `hits`.
    #[inline]
    pub fn new(rules: &'d Rules, text: &'t str, hits: &'t mut Vec<Hit<'d>>) -> Self {
        Self { rules, text, bytes: text.as_bytes(), hits, displaced: Vec::new() }
    }

    /// Leaves the hits of a text in order and without overlaps. `key` and `name` are its member's.
    pub fn run(&mut self, key: Key<'d>, name: &str, budget: &Budget) -> Result<(), Error> {
        self.run_classified(Classes::of_value(self.bytes), key, name, budget)
    }

    /// Does the same for a caller that has the text's [`Classes::of_value`].
    #[inline]
    pub fn run_classified(
        &mut self,
        classes: Classes,
        key: Key<'d>,
        name: &str,
        budget: &Budget,
    ) -> Result<(), Error> {
        if self.bytes.len() >= MIN_BYTES || self.rules.tenant.is_some() {
            if classes.has(Classes::FOLDING) {
                self.in_both_spellings(|scan| scan.forms(Classes::of_value(scan.bytes), key, name, budget))?;
            } else {
                self.forms(classes, key, name, budget)?;
            }
        }
        self.field(key.rules, 0, self.bytes.len());
        resolve(self.text, self.hits, &mut self.displaced);
        Ok(())
    }

    /// Checks quickly whether a built-in type may be found in a text that has no key.
    #[inline]
    pub fn may_have_forms(text: &[u8], classes: Classes) -> bool {
        text.len() >= MIN_BYTES
            && !(classes.has(Classes::DIGIT) && is_short_number(text))
            && (classes.has(SIGNS.and(Classes::FOLDING)) || may_have_literal(text, classes))
    }

    /// Finds what needs no key.
    #[inline]
    fn forms(&mut self, classes: Classes, key: Key<'d>, name: &str, budget: &Budget) -> Result<(), Error> {
        if self.bytes.len() >= MIN_BYTES && !is_timestamp(self.bytes) {
            if may_have_literal(self.bytes, classes) {
                // A context word stands beside a number.
                self.literals(classes.has(Classes::DIGIT));
            }
            if classes.has(SIGNS) {
                // Without another sign, a URL has no user and no password.
                let is_plain_url = !classes.has(Classes::SIGN) && self.bytes.starts_with(b"https:");
                self.signs(if is_plain_url { "https:".len() } else { 0 });
            }
            if !self.hits.is_empty() {
                self.drop_serials(key.role);
                self.drop_message_ids(name);
            }
        }
        match &self.rules.tenant {
            Some(tenant) => tenant.find(self.text, name, budget, self.hits),
            None => Ok(()),
        }
    }

    /// Finds only the credentials that have a prefix.
    pub fn credentials(&mut self) {
        let Ok(()) = self.in_both_spellings(|scan| {
            scan.literals(false);
            Ok::<_, !>(())
        });
    }

    pub(crate) fn push(&mut self, start: usize, end: usize, rule: &'d Rule, confidence: f32, basis: Basis) {
        if rule.row.name == "CREDIT_CARD" {
            self.card_details(end);
        }
        self.hits.push(Hit::new(start, end, &rule.data_type, confidence, basis));
    }

    fn literals(&mut self, with_context: bool) {
        let builtin = self.rules.builtin;
        // How far each rule has read, so that no run of characters is read again for each prefix in it.
        let mut read: Vec<(&Rule, usize)> = Vec::new();
        let mut no_command = 0;
        builtin.literals.find(self.bytes, |index, Range { start, end }| {
            match &builtin.triggers[index] {
                Trigger::Context(rule) => {
                    let is_word = begins_word(self.bytes, start) && !is_letter_at(self.bytes, end);
                    if with_context && is_word && !self.is_name_in_code(start, end) {
                        self.near(rule, start, end);
                    }
                }
                Trigger::Reference => self.reference(start),
                Trigger::Command if start >= no_command => no_command = self.password_command(start),
                Trigger::Command => {}
                Trigger::Message => self.message(start..end),
                Trigger::RejectedInput => self.rejected_input(end),
                Trigger::Prefix(rule) => {
                    let may_begin =
                        begins_word(self.bytes, start) || !self.bytes[start].is_ascii_alphanumeric();
                    // The label of a key in base64 lies inside a word.
                    if may_begin || rule.row.name == "PRIVATE_KEY" {
                        read.retain(|(_, until)| *until > start);
                        if !read.iter().any(|(other, _)| std::ptr::eq(*other, &**rule)) {
                            read.push((rule, self.credential(rule, start, end)));
                        }
                    }
                }
            }
        });
    }

    fn signs(&mut self, mut at: usize) {
        let bytes = self.bytes;
        // Each kind of search skips what it has read.
        let mut no_mail = 0;
        let mut no_colons = 0;
        while let Some(skipped) = next_sign(&bytes[at..]) {
            let sign = at + skipped;
            at = sign + 1;
            match bytes[sign] {
                b':' => self.password_file(sign),
                b'@' => self.data_source(sign),
                _ => {}
            }
            match bytes[sign] {
                b'0'..=b'9' => at = self.identifier(sign),
                b'@' if sign >= no_mail => self.mail(sign),
                b':' if bytes[at..].starts_with(b"//") => no_mail = self.authority(at + 2),
                b':' if sign >= no_colons => no_colons = self.colons(sign),
                b'<' | b'[' => at = self.shield(sign).unwrap_or(at),
                _ => {}
            }
        }
    }

    /// Notes a token or a keyed hash, and returns its end.
    pub fn shield(&mut self, start: usize) -> Option<usize> {
        let end = start + hashed_length(&self.bytes[start..])?;
        let basis = if self.bytes[start] == b'<' { Basis::Token } else { Basis::Mask };
        self.hits.push(Hit::new(start, end, &self.rules.builtin.token, 1.0, basis));
        Some(end)
    }

    /// Tries the patterns that need no other evidence at the word around a digit. Returns where to go on.
    fn identifier(&mut self, digit: usize) -> usize {
        let bytes = self.bytes;
        let builtin = self.rules.builtin;
        let mut next = run_end(bytes, digit, is_alphanumeric);
        let start = run_start(bytes, digit, IDENTIFIER_BYTES, is_alphanumeric);
        let is_joined = match bytes[..start] {
            [.., b'0'..=b'9', b'.'] => bytes.get(next) != Some(&b'-'),
            [.., b'0'..=b'9', b'-'] => next - digit > 3 || bytes.get(next) != Some(&b'.'),
            _ => false,
        };
        if is_joined || bytes.len() - start < MIN_BYTES || !may_identify(&bytes[start..], next - start) {
            return next;
        }
        let signs = run_start(bytes, start, 2, |byte| matches!(byte, b'+' | b'('));
        let word = &bytes[start..next];
        if is_lettered(word) || (signs == start && is_id_or_commit(word, bytes.get(next))) {
            return next;
        }
        for start in signs..=start {
            let window = &bytes[start..bytes.len().min(start + IDENTIFIER_BYTES)];
            if !builtin.any_alone().is_match(window) {
                continue;
            }
            for index in &builtin.each_alone().matches(window) {
                let rule = &*builtin.alone[index];
                let end = rule.alone().find(window).map(|found| start + found.end());
                if let Some(end) = end.and_then(|end| self.checked(rule, rule.alone(), start, end))
                    && !self.is_lookalike(rule, start, end)
                {
                    self.push(start, end, rule, rule.row.confidence, Basis::Form);
                    next = next.max(end);
                }
            }
        }
        next
    }

    /// Returns the end of a match that passes the rule's check, dropping groups at its end that may belong to what follows.
    fn checked(
        &self,
        rule: &Rule,
        pattern: &regex::bytes::Regex,
        start: usize,
        mut end: usize,
    ) -> Option<usize> {
        loop {
            let value = self.text.get(start..end)?;
            let ends_in_hour = matches!(self.bytes[end..], [b':', b'0'..=b'5', b'0'..=b'9', ..])
                && matches!(value.as_bytes(), [.., b' ', _] | [.., b' ', b'0'..=b'2', _]);
            if stands_apart(self.bytes, start, end) && !ends_in_hour && (rule.row.check)(value) {
                return Some(end);
            }
            let shorter = pattern.find(&value.as_bytes()[..value.rfind(' ')?]);
            end = start + shorter.filter(|found| found.start() == 0)?.end();
        }
    }

    /// Looks at the value of a field that has these rules.
    #[inline]
    pub fn field(&mut self, rules: &'d [Arc<Rule>], start: usize, end: usize) {
        for rule in rules {
            let found = self.hits.len();
            self.value(rule, start, end, Basis::Surroundings);
            if self.hits.len() == found {
                self.joined(rule, start..end);
            }
        }
    }

    /// Looks at the value of a field. If its later lines are indented, they may continue it or be a remark.
    pub fn value(&mut self, rule: &'d Rule, start: usize, end: usize, basis: Basis) {
        let found = self.hits.len();
        self.plain_value(rule, start, end, basis);
        if self.hits.len() > found || !rule.row.shape.is_empty() {
            return;
        }
        if rule.data_type.is_secret() && self.lines_of_secret(rule, start..end, basis) {
            return;
        }
        let folds = indented_breaks(self.text, start..end);
        let Some(first) = folds.first() else { return };
        let joined = Folded::joined(self.text, start..end, &folds);
        Scan::new(self.rules, &joined.text, self.hits).plain_value(rule, 0, joined.text.len(), basis);
        self.hits[found..].iter_mut().for_each(|hit| unfold(hit, &joined, start));
        if self.hits.len() == found {
            self.plain_value(rule, start, first.span.start, basis);
        }
    }

    /// Adds a secret that is wrapped, or a list with one in each line. Returns whether the value is either.
    fn lines_of_secret(&mut self, rule: &'d Rule, field: Range<usize>, basis: Basis) -> bool {
        let value = self.text[field.clone()].trim_ascii();
        let Some((first, _)) = value.split_once('\n') else { return false };
        let is_secret = rule.row.parts.is_none()
            && value.lines().all(|line| !line.trim_ascii().contains(' ') && !is_masked(line.trim_ascii()))
            && (rule.row.check)(first.trim_ascii());
        if is_secret {
            let start = field.end - self.text[field].trim_ascii_start().len();
            self.push(start, start + value.len(), rule, BY_KEY - 0.05, basis);
        }
        is_secret
    }

    /// Looks at a value in its plain spelling.
    fn plain_value(&mut self, rule: &'d Rule, start: usize, end: usize, basis: Basis) {
        let Some(folded) = folded_value(&rule.data_type, &self.text[start..end]) else {
            return self.value_as_written(rule, start, end, basis);
        };
        let mut plain = Vec::new();
        Scan::new(self.rules, &folded.text, &mut plain).value_as_written(rule, 0, folded.text.len(), basis);
        if plain.is_empty() && !rule.row.shape.is_empty() {
            self.value_as_written(rule, start, end, basis);
        }
        plain.iter_mut().for_each(|hit| unfold(hit, &folded, start));
        self.hits.append(&mut plain);
    }

    fn value_as_written(&mut self, rule: &'d Rule, start: usize, end: usize, basis: Basis) {
        let value = self.text[start..end].trim_ascii_start();
        let start = end - value.len();
        let value = value.trim_ascii_end();
        if value.is_empty() {
            return;
        }
        if is_masked(value) {
            return self.decorated(rule, start, value, basis);
        }
        if !rule.data_type.is_secret()
            && let Some(items) = aesp_values::lists::printed_items(value)
        {
            return items
                .into_iter()
                .for_each(|item| self.value_as_written(rule, start + item.start, start + item.end, basis));
        }
        let value = if rule.data_type.is_secret() { value } else { without_zero_fraction(value) };
        if let Some(inside) = aesp_values::quotes::inside(value, rule.data_type.is_secret()) {
            return self.value_as_written(rule, start + inside.start, start + inside.end, basis);
        }
        if let Some(default) = defaults::literal(value)
            && rule.data_type.is_secret()
        {
            return self.value_as_written(rule, start + default.start, start + default.end, basis);
        }
        let has_scheme = rule.row.name == "SECRET" && !headers::authorization(value).is_empty();
        if let Some(parts) = rule.row.parts.or(has_scheme.then_some(headers::authorization)) {
            return parts(value)
                .into_iter()
                .for_each(|part| self.push(start + part.start, start + part.end, rule, BY_KEY, basis));
        }
        if rule.row.shape.is_empty() {
            if (rule.row.check)(value) {
                self.push(start, start + value.len(), rule, BY_KEY - 0.05, basis);
            } else {
                self.decorated(rule, start, value, basis);
            }
            return;
        }
        let is_settled = |hit: &Hit<'_>| hit.end - hit.start == self.bytes.len() && hit.confidence > BY_KEY;
        if self.hits.last().is_some_and(|hit| is_settled(hit) && Arc::ptr_eq(hit.data_type, &rule.data_type))
        {
            return;
        }
        let link = if rule.row.name == "EMAIL_ADDRESS" { linked_address(value) } else { None };
        let skipped = link.filter(|at| !rule.shape().is_match(&value.as_bytes()[..*at])).unwrap_or(0);
        let start = start + skipped;
        let value = &value[skipped..];
        self.listed(rule, start..start + value.len(), basis);
    }

    /// Looks at a value that isn't its field's as it stands, but may be so without its decoration.
    fn decorated(&mut self, rule: &'d Rule, start: usize, value: &str, basis: Basis) {
        if !rule.row.shape.is_empty() || rule.row.parts.is_some() {
            return;
        }
        let Some(bare) = decorations::bare(value) else { return };
        let is_message = rule.data_type.is_secret()
            && bare.text.contains(' ')
            && !bare.text.contains(|sign: char| sign.is_ascii_digit());
        // Words in angle brackets say which secret belongs there.
        if rule.data_type.is_secret()
            && in_angle_brackets(value).is_some_and(|inside| !inside.contains(char::is_numeric))
        {
            return;
        }
        // A secret may go on after a line break.
        let judged = if rule.data_type.is_secret() && (value.contains("</") || value.contains("<br")) {
            bare.text.split(' ').next().unwrap_or_default()
        } else {
            &bare.text
        };
        if !is_message && !is_masked(judged) && (rule.row.check)(judged) {
            self.push(start + bare.span.start, start + bare.span.end, rule, BY_KEY - 0.05, basis);
        }
    }

    /// Drops what only looks like an identifier: the digits of an order number, the dots of a version.
    fn drop_serials(&mut self, role: Role) {
        let bytes = self.bytes;
        self.hits.retain(|hit| {
            if hit.basis != Basis::Form {
                return true;
            }
            let role = if hit.end - hit.start == bytes.len() { role } else { Role::None };
            let before = &bytes[..hit.start];
            let value = &bytes[hit.start..hit.end];
            if value.iter().all(u8::is_ascii_digit) {
                role != Role::Serial && !before.ends_with(b"/")
            } else if value.iter().all(|byte| matches!(byte, b'0'..=b'9' | b'.')) {
                role != Role::Version
            } else {
                role != Role::Serial || hit.confidence > BY_CONTEXT
            }
        });
    }
}
