//! Recognises data that is about its field: a translation's label or message, the field's name in another system, a table's total.

use aesp_records::Form;

use crate::{
    keys::{Field, Key, Keys, Role},
    plausible,
    rule::{Rule, is_among},
    source_code,
};

const MAX_CAPTION_BYTES: usize = 200;
#[rustfmt::skip]
const TOTALS: [&str; 18] = [
    "total", "totals", "subtotal", "grand total", "average", "summe", "gesamt", "gesamtsumme", "zwischensumme", "totale", "totaal", "totalt",
    "razem", "toplam", "Итого", "合計", "合计", "합계",
];
/// Keys that people are also called.
const NAMES: [&str; 9] = ["first", "last", "middle", "given", "family", "nimi", "ad", "adi", "nev"];
/// What directories and databases call their fields for passwords.
#[rustfmt::skip]
const PASSWORD_FIELDS: [&str; 12] = [
    "userPassword", "user_password", "unicodePwd", "passwordHash", "password_hash", "passwordDigest", "password_digest", "hashedPassword",
    "hashed_password", "encryptedPassword", "encrypted_password", "passwd",
];

/// Returns whether a value only names or describes its key's field. `name` is the key's text.
pub(super) fn is_caption(keys: &Keys, key: Key<'_>, name: &str, value: &str, form: Form) -> bool {
    let Some(rule) = key.rules.first().map(|rule| &**rule).or(key.weak) else { return false };
    if value.len() > MAX_CAPTION_BYTES {
        return false;
    }
    // A value in prose may run on into the next label.
    let is_message = || form != Form::Prose && is_message(keys, rule, value);
    if matches!(rule.row.name, "PERSON" | "LOCATION") {
        let label = value.trim_end_matches([':', '*', ' ']);
        // `Ada Quill (nickname Addy)`
        let has_note = || value.contains([',', '(']);
        return is_among(&TOTALS, label) || is_label(keys, rule, label) || (is_message() && !has_note());
    }
    // An environment variable holds the secret itself, however it reads.
    let is_variable = name.contains(char::is_uppercase) && !name.contains(char::is_lowercase);
    if !rule.data_type.is_secret() || rule.row.parts.is_some() || is_variable {
        return false;
    }
    let is_capitalised_once = begins_sentence(value) && !value.chars().skip(1).any(char::is_uppercase);
    PASSWORD_FIELDS.contains(&value)
        || (is_capitalised_once && is_label(keys, rule, value.trim_end_matches(':')))
        || is_message()
        || (form != Form::Prose && is_hint(name, value))
}

fn begins_sentence(value: &str) -> bool {
    value.starts_with(|first: char| first == '¿' || (first.is_alphabetic() && !first.is_lowercase()))
}

fn has_type(field: &Field, rule: &Rule) -> bool {
    let mut rules = field.rules.iter().chain(&field.weak);
    field.role != Role::Person && rules.any(|other| other.row.name == rule.row.name)
}

/// Returns whether a value is the name of a field of this type, in any language: `Vorname`, `givenName`.
fn is_label(keys: &Keys, rule: &Rule, value: &str) -> bool {
    keys.field_ending(value).is_some_and(|(field, is_whole)| is_whole && has_type(field, rule))
        && value.starts_with(char::is_alphabetic)
        && value.ends_with(char::is_alphabetic)
        && !is_among(&NAMES, value)
}

/// Returns whether a phrase mentions a field of this type: `Passwort vergessen?`, `Votre prénom`.
fn is_message(keys: &Keys, rule: &Rule, value: &str) -> bool {
    let is_unspaced = |letter: char| matches!(letter, '\u{3041}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}');
    let is_phrase = value.contains(' ') || value.starts_with(is_unspaced);
    // Streets have the word for a street in their names.
    let is_street = |field: &Field| {
        field.rules.iter().any(|rule| rule.row.name == "LOCATION" && !rule.row.fields.starts_with("address"))
    };
    let mentions = |end: usize| {
        keys.field_ending(&value[..end])
            .is_some_and(|(field, _)| !field.rules.is_empty() && has_type(field, rule) && !is_street(field))
    };
    if !is_phrase
        || !begins_sentence(value)
        || plausible::has_digit(value)
        || value.contains([':', '=', '\n'])
    {
        return false;
    }
    // Only a secret's field is sought inside words, since a person's name may have the character for "surname".
    let ends_word = |sign: char| !sign.is_alphanumeric() || (is_unspaced(sign) && rule.data_type.is_secret());
    value.match_indices(ends_word).any(|(end, _)| mentions(end)) || mentions(value.len())
}

/// Returns whether a value is a sentence that a form shows beside a password: `Mindestens 8 Zeichen sind nötig.`
fn is_hint(name: &str, value: &str) -> bool {
    if !begins_sentence(value)
        || value.split(' ').nth(3).is_none()
        || name.to_ascii_lowercase().contains("phrase")
    {
        return false;
    }
    value.ends_with(['.', '?']) || source_code::is_name(name, value, Form::Literal)
}
