//! Decides which findings leave so little doubt that their values are sought elsewhere, also without a key.

use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{couples, everyday, names, passphrases, passwords, plausible, source_code};

use crate::remembered::parts::is_telling_word;

/// A less confident form is also that of other numbers.
pub(super) const WELL_FORMED: f32 = 0.6;
/// A shorter secret of letters alone is likely a word.
const MIN_SECRET_LETTERS: usize = 8;
/// How far before a value its comment begins at most.
const COMMENT_BYTES: usize = 160;
/// How far the cell beside a name reaches at most.
const NEIGHBOUR_BYTES: usize = 64;
/// A longer run of letters and digits is random.
const MAX_WORD_BYTES: usize = 24;
/// A shorter number is also many other things'.
const MIN_OWN_DIGITS: usize = 6;

/// Returns the form by which a hit in a value is judged: a comment is prose, whatever it looks like.
pub(super) fn form_of(hit: &Hit<'_>, leaf: &Leaf<'_>) -> Form {
    if !hit.data_type.is_secret() || leaf.written.is_none() {
        return leaf.form();
    }
    let before = &leaf.string().text[..leaf.in_string(0..0).start];
    let before = &before[before.ceil_char_boundary(before.len().saturating_sub(COMMENT_BYTES))..];
    let line = before.rsplit('\n').next().unwrap_or_default().trim_start();
    let is_comment = ["#", "//", "/*", "* ", "-- ", "<!--"].iter().any(|mark| line.starts_with(mark));
    let value = &leaf.text[hit.start..hit.end];
    // `Password: Welcome1` is a line of a form, also amid a letter.
    let is_field = || {
        hit.data_type.name == "PASSWORD"
            && value == leaf.text.trim_end()
            && passwords::is_numbered_word(value)
    };
    match leaf.form() {
        _ if is_comment && is_word(value) => Form::Prose,
        Form::Prose if is_field() => Form::Data,
        form => form,
    }
}

/// Returns whether a value is letters with at most one short number, as the names of types and encodings are: `Base64urlUInt`.
fn is_word(value: &str) -> bool {
    let number = value.trim_matches(|sign: char| sign.is_ascii_alphabetic());
    value.len() <= MAX_WORD_BYTES
        && value.starts_with(|first: char| first.is_ascii_alphabetic())
        && number.len() <= 3
        && number.bytes().all(|byte| byte.is_ascii_digit())
}

pub(super) fn is_certain(hit: &Hit<'_>, value: &str, form: Form) -> bool {
    let data_type = hit.data_type;
    if hit.is_shield() || hit.is_binary() || !plausible::is_distinctive(value) {
        return false;
    }
    let is_person = data_type.name == "PERSON";
    match hit.rule {
        rule_names::SCHEMA | rule_names::TENANT_PATTERN | rule_names::TENANT_WORD => true,
        _ if hit.basis == Basis::Form => {
            hit.confidence >= WELL_FORMED && (data_type.identifies || data_type.is_secret())
        }
        // Under a key that a tenant lists, `none` says something, but only there.
        _ if !is_person && !plausible::present(value) => false,
        // It may be a label that stands among names.
        _ if is_person && everyday::is_ordinary_phrase(value) => false,
        // A month's name says nothing elsewhere.
        _ if data_type.name == "DATE_OF_BIRTH" && !plausible::has_digit(value) => false,
        // A weak key is a guess, unless the value confirms it.
        rule_names::RECORD | rule_names::COLUMN if is_person => {
            plausible::full_name(value)
                || (form != Form::Literal && couples::names_people(value))
                || (form == Form::Data && names::is_whole(value))
        }
        rule_names::PARENT if is_person => is_name(value, form),
        rule_names::RECORD | rule_names::COLUMN | rule_names::PARENT => {
            (value.contains(' ') && plausible::has_digit(value)) || is_own_number(hit, value)
        }
        _ if is_person => is_name(value, form),
        _ if data_type.is_secret() => is_secret(value, form),
        _ => form != Form::Literal || !is_identifier(value),
    }
}

/// Returns whether a value is an identifier or a date of birth with enough digits to be one person's, whatever its form.
pub(super) fn is_own_number(hit: &Hit<'_>, value: &str) -> bool {
    (hit.data_type.identifies || hit.data_type.name == "DATE_OF_BIRTH")
        && value.bytes().filter(u8::is_ascii_digit).count() >= MIN_OWN_DIGITS
}

/// Returns whether a key is like `billing_city`.
pub(super) fn names_town(key: &str) -> bool {
    let mut words = aesp_values::key_words::words(key);
    words.next().is_some_and(|first| !first.eq_ignore_ascii_case("birth"))
        && words.last().is_some_and(|last| aesp_records::is_among(&["city", "town"], last))
}

fn is_identifier(value: &str) -> bool {
    value.bytes().all(|byte| byte.is_ascii_alphabetic() || matches!(byte, b'_' | b'-' | b'.'))
}

/// Returns whether letters are one word, or a name in snake, camel or kebab case. Images, services and variables have such names too.
fn is_plain_word(value: &str) -> bool {
    let is_one_word = value.bytes().skip(1).all(|byte| byte.is_ascii_lowercase());
    let is_name = match value.matches(['-', '.']).count() {
        0 => is_one_word || value.starts_with(char::is_lowercase) || value.contains('_'),
        1 => value.contains('-') && !value.contains(char::is_uppercase),
        // More words are a passphrase.
        _ => false,
    };
    is_name && source_code::is_identifier(value)
}

fn is_name(value: &str, form: Form) -> bool {
    let is_lower = value.starts_with(char::is_lowercase) && !names::has_joined_particle(value);
    value.contains(' ') || !(is_lower || (form == Form::Literal && value.is_ascii()))
}

fn is_secret(value: &str, form: Form) -> bool {
    match form {
        _ if value.bytes().all(|byte| byte.is_ascii_digit()) => form != Form::Literal,
        _ if passwords::is_unspeakable(value) => true,
        Form::Prose if is_word(value) => false,
        Form::Prose if passphrases::is_hyphenated(value) => true,
        _ if !is_identifier(value) => true,
        Form::Data if is_plain_word(value) => false,
        Form::Data => value.len() >= MIN_SECRET_LETTERS && !everyday::is_everyday(value),
        Form::Literal | Form::Prose => false,
    }
}

/// Returns whether one word, beside the other half of its name, means its person elsewhere too.
pub(crate) fn is_telling_half(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && !word.contains(' ') && is_telling_word(word, word)
}

/// Returns whether a name in a row without a header is such a word, and a capitalised cell beside it may be its other half.
pub(crate) fn is_beside_other_half(hit: &Hit<'_>, text: &str) -> bool {
    hit.data_type.name == "PERSON"
        && is_telling_half(&text[hit.start..hit.end])
        && neighbours(hit, text).iter().any(|word| word.starts_with(char::is_uppercase))
}

/// Returns the last word of the cell before a hit, and the first of the cell after it.
pub(super) fn neighbours<'t>(hit: &Hit<'_>, text: &'t str) -> [&'t str; 2] {
    let ends_word = |sign: char| !sign.is_alphabetic() && sign != '-';
    let is_border = |sign: char| ",;\t|\"' ".contains(sign);
    let before = &text[text.ceil_char_boundary(hit.start.saturating_sub(NEIGHBOUR_BYTES))..hit.start];
    let after = &text[hit.end..text.floor_char_boundary(hit.end + NEIGHBOUR_BYTES)];
    let previous = before.trim_end_matches(is_border).rsplit(ends_word).next();
    let next = after.trim_start_matches(is_border).split(ends_word).next();
    [previous, next].map(Option::unwrap_or_default)
}
