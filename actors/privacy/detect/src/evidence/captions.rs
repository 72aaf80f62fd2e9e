//! Recognises data that is about its field: a translation's label or message, the field's name in another system, a table's total.

use aesp_records::{Form, in_angle_brackets};
use aesp_values::{plausible, source_code};

use super::validation;
use crate::{
    keys::{Field, Key, Keys, Role},
    qualifier::next_word,
    rule::{Rule, is_among},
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
/// What a column's name adds to the word for a secret: `pwd_hash`.
#[rustfmt::skip]
const COLUMN_WORDS: [&str; 12] =
    ["hash", "hashed", "digest", "enc", "encrypted", "crypt", "col", "column", "field", "usr", "cust", "user"];
const SECRET_WORDS: [&str; 9] = ["pw", "pwd", "pass", "passwd", "password", "api", "key", "token", "secret"];
/// The types of columns in SQL, pandas and Arrow.
#[rustfmt::skip]
const COLUMN_TYPES: [&str; 20] = [
    "varchar", "nvarchar", "varchar2", "char", "varbinary", "bytea", "int16", "int32", "int64", "uint32", "float64", "utf8", "object",
    "category", "Int16", "Int32", "Int64", "Float64", "datetime64", "datetime64[ns]",
];
/// These end the heading of a group of rows, and are nobody's surname.
#[rustfmt::skip]
const GROUPS: [&str; 22] = [
    "office", "offices", "headquarters", "hq", "division", "dept", "region", "warehouse", "engineering", "marketing", "finance", "accounting",
    "operations", "resources", "management", "employees", "contractors", "interns", "volunteers", "members", "abteilung", "niederlassung",
];
/// These begin an error's reason: `invalid address: missing street`.
const COMPLAINTS: [&str; 5] = ["missing", "invalid", "unknown", "must", "cannot"];
/// Roles that programs have as well as people.
const PROGRAM_ROLES: [&str; 5] = ["client", "agent", "driver", "assistant", "profile"];
/// Words in the names of programs.
#[rustfmt::skip]
const PROGRAM_WORDS: [&str; 26] = [
    "app", "application", "cli", "sdk", "api", "mcp", "oauth", "oidc", "web", "mobile", "desktop", "code", "studio", "browser", "server", "client",
    "agent", "bot", "plugin", "extension", "integration", "connector", "inspector", "dashboard", "portal", "gateway",
];

/// Returns whether a value only names or describes its key's field. `name` is the key's text.
pub(super) fn is_caption(keys: &Keys, key: Key<'_>, name: &str, value: &str, form: Form) -> bool {
    let Some(rule) = key.rules.first().map(|rule| &**rule).or(key.weak) else { return false };
    if value.len() > MAX_CAPTION_BYTES {
        return false;
    }
    let value = in_angle_brackets(value).unwrap_or(value);
    // An environment variable holds the secret itself, however it reads.
    let is_variable = name.contains(char::is_uppercase) && !name.contains(char::is_lowercase);
    let holds_secret = is_variable && rule.data_type.is_secret();
    if is_column_type(value)
        || matches!(value, "asc" | "desc" | "ASC" | "DESC")
        || is_version(rule, value)
        || (!holds_secret && validation::is_message(name, value))
    {
        return true;
    }
    // A value in prose may run on into the next label.
    let is_message = || form != Form::Prose && is_message(keys, rule, value);
    if matches!(rule.row.name, "PERSON" | "LOCATION") {
        let label = value.trim_end_matches([':', '*', ' ']);
        // `Ada Quill (nickname Addy)`
        let has_note = || value.contains([',', '(']) || has_remark(keys, rule, value);
        return is_among(&TOTALS, label)
            || is_label(keys, rule, label)
            || (is_message() && !has_note())
            || (rule.row.name == "PERSON" && is_group(label))
            || (rule.row.name == "PERSON" && is_program(name, value, form))
            || is_complaint(value)
            || is_numbered_column(keys, rule, value);
    }
    if !rule.data_type.is_secret() || rule.row.parts.is_some() || is_variable {
        return false;
    }
    let is_capitalised_once = begins_sentence(value) && !value.chars().skip(1).any(char::is_uppercase);
    PASSWORD_FIELDS.contains(&value)
        || is_secret_column(value)
        || names_kubernetes_secret(name, value)
        || (is_capitalised_once && is_label(keys, rule, value.trim_end_matches(':')))
        || is_message()
        || (form != Form::Prose && is_hint(name, value))
}

/// Returns whether a value mentions its field only in a remark: `Lee [maiden name Byron]`.
fn has_remark(keys: &Keys, rule: &Rule, value: &str) -> bool {
    let Some(end) = value.find(['[', '{', '<', ';', '/', '–']).or(value.find(" - ")) else { return false };
    let said = value[..end].trim_end();
    !is_label(keys, rule, said) && !is_message(keys, rule, said)
}

/// Returns whether a value is the version of a package that is named like a field, and can't be a date or a flat's number.
fn is_version(rule: &Rule, value: &str) -> bool {
    if !plausible::is_package_version(value) {
        return false;
    }
    let has_three_numbers = value.split('.').count() > 2;
    match rule.row.name {
        _ if value.starts_with('^') => true,
        "DATE_OF_BIRTH" => {
            has_three_numbers && value.split(|sign: char| !sign.is_ascii_digit()).any(|part| part == "0")
        }
        "LOCATION" => has_three_numbers || !value.starts_with(char::is_numeric),
        _ => true,
    }
}

fn is_column_type(value: &str) -> bool {
    let is_size = |size: &str| size.strip_suffix(')').is_some_and(|size| size.parse::<u16>().is_ok());
    match value.split_once('(') {
        Some((name, size)) => is_size(size) && is_among(&COLUMN_TYPES, name),
        None => COLUMN_TYPES.contains(&value),
    }
}

/// Returns whether a value heads a group of rows: `Berlin office`. More words may have a name among them.
fn is_group(value: &str) -> bool {
    let (first, last) = value.split_once(' ').unwrap_or(("", value));
    (is_among(&GROUPS, last) || matches!(last, "branch" | "staff")) && !first.ends_with(',')
}

/// Returns whether a key such as OAuth's `client_name` has a program's name. In source code, one word is.
fn is_program(name: &str, value: &str, form: Form) -> bool {
    let has_word = |text: &str, list: &[&str]| {
        std::iter::successors(next_word(text), |(_, rest)| next_word(rest))
            .any(|(word, _)| is_among(list, word))
    };
    let is_role = name.len() <= MAX_CAPTION_BYTES && has_word(name, &PROGRAM_ROLES);
    let is_part_of_name = || has_word(name, &["first", "last", "given", "family", "middle", "surname"]);
    is_role
        && (is_slug(value)
            || has_word(value, &PROGRAM_WORDS)
            || (form == Form::Literal && !value.contains(' ')))
        && !is_part_of_name()
}

/// Returns whether a value is words in lower case that `-` or `_` joins.
pub(super) fn is_slug(value: &str) -> bool {
    value.contains(['-', '_']) && value.bytes().all(|byte| byte.is_ascii_lowercase() || b"-_".contains(&byte))
}

fn is_complaint(value: &str) -> bool {
    value.split_once(' ').is_some_and(|(first, _)| COMPLAINTS.contains(&first))
        && value.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b' ')
}

/// Returns whether a value is the name of a column of this type: `addr_line_1`, `ZIP5`.
fn is_numbered_column(keys: &Keys, rule: &Rule, value: &str) -> bool {
    let name = value.trim_end_matches(|sign: char| sign.is_ascii_digit());
    value.len() - name.len() == 1
        && !name.contains(' ')
        && keys.read(value.as_bytes()).rules.iter().any(|other| other.row.name == rule.row.name)
}

/// Returns whether a chart's value says which Secret to use: `tlsSecret: web-tls-2024`.
fn names_kubernetes_secret(key: &str, value: &str) -> bool {
    let is_reference = key.strip_suffix("Secret").is_some_and(|kind| {
        kind.starts_with("existing") || ["tls", "pull", "imagePull", "ca", "cert"].contains(&kind)
    });
    is_reference && value.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.'))
}

fn is_secret_column(value: &str) -> bool {
    let has = |list: &[&str]| value.split('_').any(|word| is_among(list, word));
    value.split('_').all(|word| is_among(&COLUMN_WORDS, word) || is_among(&SECRET_WORDS, word))
        && has(&COLUMN_WORDS)
        && has(&SECRET_WORDS)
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
