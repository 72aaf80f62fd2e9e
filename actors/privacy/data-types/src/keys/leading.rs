//! Reads a key that begins with a field and goes on with other words: `dob_iso`, `Home address including postcode`.

use std::sync::LazyLock;

use aesp_values::{
    key_nouns::is_persons_role,
    key_words::{next_word, words},
};
use ahash::AHashSet;

use super::{Key, Keys, Role};
use crate::rule::is_among;

/// How many words a field has at most, with those before it.
const MAX_WORDS: usize = 4;
/// These begin a remark on how to fill in a field.
#[rustfmt::skip]
const REMARKS: [&str; 10] = ["incl", "including", "inkl", "as", "if", "please", "dd", "mm", "tt", "yyyy"];
/// These begin what a form says about the use of an answer.
#[rustfmt::skip]
const PURPOSES: [&str; 9] =
    [" to reach ", " to contact ", " to call", " to send ", " where we ", " we can ", " can we ", " should we ", " for us to "];
/// A key with one of these words names something else than the field around it.
#[rustfmt::skip]
const OTHER: [&str; 89] = [
    "at", "on", "by", "since", "until", "last", "created", "updated", "modified", "changed", "deleted", "added", "verified", "confirmed",
    "checked", "validated", "recorded", "synced", "issued", "issue", "expires", "expiry", "expiration", "verification", "creation", "update",
    "meta", "metadata", "audit", "id", "ids", "uid", "uuid", "ref", "reference", "version", "revision", "etag", "hash", "fingerprint", "otp",
    "count", "total", "sum", "mean", "min", "max", "minimum", "maximum", "length", "size", "nulls", "missing", "distinct", "unique", "rows",
    "score", "confidence", "age", "duration", "ttl", "timeout", "offset", "zone", "timezone", "nanos", "nanoseconds", "price", "cost", "fee",
    "amount", "balance", "balances", "available", "limit", "population", "model", "sku", "status", "error", "errors", "default", "example",
    "examples", "placeholder", "pattern", "description", "title", "extension",
];
/// A date may be written under these, and a number isn't.
const TIMES: [&str; 8] = ["time", "timestamp", "ts", "date", "seconds", "millis", "ms", "epoch"];

/// Returns whether the words after or below a field name something else than its value, as `updated_at` does.
pub fn names_other(name: &str, is_date: bool) -> bool {
    static WORDS: LazyLock<AHashSet<&str>> = LazyLock::new(|| AHashSet::from_iter(OTHER));
    let is_other = |word: &str| {
        if word.contains(char::is_uppercase) { is_among(&OTHER, word) } else { WORDS.contains(word) }
    };
    words(name).any(|word| is_other(word) || (!is_date && is_among(&TIMES, word)))
}

/// Returns the first words of a key, in growing number, each with the rest.
fn splits(key: &str) -> impl Iterator<Item = (&str, &str)> {
    let words = std::iter::successors(next_word(key), |(_, rest)| next_word(rest)).take(MAX_WORDS);
    words.map(|(_, rest)| key.split_at(key.len() - rest.len())).filter(|(_, rest)| !rest.is_empty())
}

/// Rules out most keys by the first letters of their first two words.
fn may_begin_with_number_field(key: &[u8]) -> bool {
    let begins_field = |word: &[u8]| {
        word.first_chunk::<3>().is_some_and(|first| {
            matches!(
                &first.map(|byte| byte.to_ascii_lowercase()),
                b"dob"
                    | b"dat"
                    | b"bir"
                    | b"geb"
                    | b"pho"
                    | b"tel"
                    | b"ssn"
                    | b"pas"
                    | b"nat"
                    | b"iba"
                    | b"mrn"
            )
        })
    };
    key.split(|byte| matches!(byte, b'_' | b' ')).take(2).any(begins_field)
}

impl Keys {
    /// Returns the phone number of `Phone / Email`. An e-mail address is found by its form, so it needs no key.
    pub(super) fn other_choice(&self, key: &[u8]) -> Option<Key<'_>> {
        let key = str::from_utf8(key).ok()?;
        let (first, _) = key.split_once(['/', '&']).or_else(|| key.split_once(" or "))?;
        let choice = self.read_words(first.trim_end().as_bytes());
        choice.rules.first().is_some_and(|rule| rule.row.name == "PHONE_NUMBER").then_some(choice)
    }

    /// Returns the certain field of personal data that stands before its owner: `Surname of child`, `Last name - Guest`, `Vorname Kind`.
    pub(super) fn before_owner(&self, key: &[u8]) -> Option<Key<'_>> {
        let key = str::from_utf8(key).ok()?.trim_end_matches(')');
        let (head, owner) = key.rsplit_once([' ', '(', '_'])?;
        let is_relative = is_among(&["parent", "partner"], owner);
        if !(is_relative || is_persons_role(owner) || matches!(owner, "Guest" | "guest" | "Kind")) {
            return None;
        }
        let field = self.read_words(head.as_bytes());
        let is_third_party = is_relative || self.has_third_party(key.as_bytes());
        (field.is_certain && !field.rules.is_empty()).then_some(Key { is_third_party, ..field })
    }

    /// Returns the field of personal data that stands before a remark in a heading.
    pub(super) fn before_remark(&self, key: &[u8]) -> Option<Key<'_>> {
        if !key.first()?.is_ascii_uppercase() || !key.contains(&b' ') {
            return None;
        }
        if let Some(field) = self.before_purpose(str::from_utf8(key).ok()?) {
            return Some(field);
        }
        let is_remark = |rest: &str| next_word(rest).is_some_and(|(word, _)| is_among(&REMARKS, word));
        let (head, _) = splits(str::from_utf8(key).ok()?).find(|(_, rest)| is_remark(rest))?;
        let field = self.read_words(head.as_bytes());
        let is_secret = field.rules.iter().any(|rule| rule.data_type.is_secret());
        (field.is_field() && !is_secret && field.role != Role::Person).then_some(field)
    }

    /// Reads a form's question that says what the answer is for: `Best number to reach you on`.
    fn before_purpose(&self, question: &str) -> Option<Key<'_>> {
        let begins_purpose = |at: &usize| PURPOSES.iter().any(|purpose| question[*at..].starts_with(purpose));
        let mut spaces = (0..question.len()).filter(|at| question.as_bytes()[*at] == b' ');
        let (head, purpose) = question.split_at(spaces.find(begins_purpose)?);
        let is_for_calls = words(purpose).any(|word| is_among(&["reach", "contact", "call", "text"], word));
        let field = self.read_words(head.as_bytes());
        if field.rules.is_empty() && is_for_calls && words(head).last()?.eq_ignore_ascii_case("number") {
            return Some(self.read_words(b"contact number"));
        }
        let is_personal = field.rules.first().is_some_and(|rule| !rule.data_type.is_secret());
        (is_personal && field.role != Role::Person).then_some(field)
    }

    /// Returns a weak key for a number or a date before unknown words. Its value then needs its form, and a person's record.
    pub(super) fn before_unknown(&self, key: &[u8]) -> Option<Key<'_>> {
        if !may_begin_with_number_field(key) {
            return None;
        }
        let is_certain = |head: &str| {
            self.longest(head.as_bytes()).is_some_and(|word| {
                word.field.is_certain && !word.field.rules.is_empty() && word.field.role != Role::Person
            })
        };
        let (head, rest) = splits(str::from_utf8(key).ok()?).find(|(head, _)| is_certain(head))?;
        // After a dot it is a member of the field, and after a slash another heading.
        let own = rest.split('/').next().filter(|own| !own.starts_with('.'))?;
        let field = self.read_words(head.as_bytes());
        let rule = field.rules.first()?;
        if field.may_count || names_other(own, rule.row.name == "DATE_OF_BIRTH") {
            return None;
        }
        // The rules of these weak keys are stricter than those of the certain ones.
        let weak = match rule.row.name {
            "PHONE_NUMBER" => self.read_words(b"phn").weak,
            "DATE_OF_BIRTH" => self.read_words(b"birth").weak,
            _ => rule.data_type.identifies.then_some(&**rule),
        };
        Some(Key { weak: Some(weak?), is_third_party: self.has_third_party(key), ..Key::default() })
    }
}
