//! Recognises data that is about its field: a translation's label or message, the field's name in another system, a table's total.

use aesp_data_types::{
    keys::{Field, Key, Keys, Role},
    name_forms,
    rule::{Rule, is_among},
};
use aesp_records::{Form, begins_with, in_angle_brackets, is_amount};
use aesp_scan::tenant;
use aesp_values::{
    captions::{
        MAX_CAPTION_BYTES, begins_sentence, is_button, is_column_number, is_column_type, is_command,
        is_complaint, is_currency, is_footer, is_format, is_group, is_hint, is_input_mask, is_instruction,
        is_key_file, is_program, is_secret_column, is_selector, is_update_mode, is_widget,
        is_written_for_program, names_kubernetes_secret,
    },
    key_words::words,
    plausible, validation,
};

#[rustfmt::skip]
const TOTALS: [&str; 18] = [
    "total", "totals", "subtotal", "grand total", "average", "summe", "gesamt", "gesamtsumme", "zwischensumme", "totale", "totaal", "totalt",
    "razem", "toplam", "Итого", "合計", "合计", "합계",
];
/// Keys that people are also called.
const NAMES: [&str; 9] = ["first", "last", "middle", "given", "family", "nimi", "ad", "adi", "nev"];
/// What directories, databases and forms call their fields for passwords.
#[rustfmt::skip]
const PASSWORD_FIELDS: [&str; 14] = [
    "userPassword", "user_password", "unicodePwd", "passwordHash", "password_hash", "passwordDigest", "password_digest", "hashedPassword",
    "hashed_password", "encryptedPassword", "encrypted_password", "passwd", "current-password", "new-password",
];

/// Returns whether a value only names or describes its key's field. `name` is the key's text.
pub(super) fn is_caption(keys: &Keys, key: Key<'_>, name: &str, value: &str, form: Form) -> bool {
    let Some(rule) = key.rules.first().map(|rule| &**rule).or(key.weak) else { return false };
    if value.len() > MAX_CAPTION_BYTES || tenant::is_field(rule) {
        return false;
    }
    if form == Form::Data && plausible::is_digits(value) {
        return false;
    }
    let value = in_angle_brackets(value).unwrap_or(value);
    // An environment variable holds the secret itself, however it reads.
    let is_variable = name.contains(char::is_uppercase) && !name.contains(char::is_lowercase);
    let holds_secret = is_variable && rule.data_type.is_secret();
    if is_column_type(value)
        || (!holds_secret && is_instruction(value))
        || (!holds_secret && is_widget(value))
        || is_version(rule, value)
        || (rule.row.name == "PHONE_NUMBER" && !key.is_certain && is_amount(value))
        || (form == Form::Literal
            && !rule.data_type.is_secret()
            && (is_input_mask(value) || is_colour(value)))
        || (!rule.data_type.is_secret() && is_written_for_program(value))
        || (!rule.data_type.is_secret() && (is_column_number(value) || is_numbered_column(keys, rule, value)))
        || validation::is_rule_list(value)
        || (!holds_secret && validation::is_message(name, value))
    {
        return true;
    }
    // A value in prose may run on into the next label.
    let is_message = || form != Form::Prose && is_message(keys, rule, value);
    if matches!(rule.row.name, "PERSON" | "LOCATION") {
        let label = value.trim_end_matches([':', '*', ' ']);
        let label = label.strip_suffix("(s)").unwrap_or(label);
        // `Ada Quill (nickname Addy)`
        let has_note = || value.contains([',', '(']) || has_remark(keys, rule, value);
        return is_among(&TOTALS, label)
            || (form == Form::Literal && words(name).any(|word| word.eq_ignore_ascii_case(label)))
            || (form == Form::Literal && is_among(&["given", "family"], label))
            || is_synonym_of_half(name, label)
            || is_label(keys, rule, label)
            || (is_message() && !has_note())
            || (rule.row.name == "PERSON" && is_group(label))
            || (rule.row.name == "PERSON" && is_program(name, value, form))
            || (rule.row.name == "PERSON"
                && name_forms::is_caption(keys, name, value)
                && !keys.is_alias(name))
            || (rule.row.name == "PERSON" && is_service_login(name, value))
            || is_footer(label)
            || is_currency(name, value)
            || is_complaint(value);
    }
    if !rule.data_type.is_secret() {
        return is_format(value);
    }
    if rule.row.parts.is_some() || is_variable {
        return false;
    }
    let is_capitalised_once = begins_sentence(value) && !value.chars().skip(1).any(char::is_uppercase);
    PASSWORD_FIELDS.contains(&value)
        || is_secret_column(value)
        || names_kubernetes_secret(name, value)
        || is_button(name, value)
        || is_selector(value)
        || (name == "in" && matches!(value, "header" | "query" | "cookie"))
        || is_key_file(value)
        || plausible::is_route(value)
        || is_command(value)
        || is_update_mode(name, value)
        || (is_capitalised_once && is_label(keys, rule, value.trim_end_matches(':')))
        || is_message()
        || (form != Form::Prose && is_hint(name, value))
}

fn is_colour(value: &str) -> bool {
    let is_hex =
        |digits: &str| digits.len() == "rrggbb".len() && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    value.strip_prefix('#').is_some_and(|digits| is_hex(digits) && !plausible::is_digits(digits))
}

/// Returns whether a value is the other word for its half of a name: `first_name: Given`. As a surname, that word is a value.
fn is_synonym_of_half(name: &str, value: &str) -> bool {
    (value == "Given" && begins_with(name, "first")) || (value == "Family" && begins_with(name, "last"))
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

/// Returns whether a value is the name of a column of this type: `addr_line_1`, `ZIP5`.
fn is_numbered_column(keys: &Keys, rule: &Rule, value: &str) -> bool {
    let name = value.trim_end_matches(|sign: char| sign.is_ascii_digit());
    value.len() - name.len() == 1
        && !name.contains([' ', '+'])
        && keys.read(value.as_bytes()).rules.iter().any(|other| other.row.name == rule.row.name)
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

/// Returns whether a value under a key such as `user_name` is an account that systems come with.
fn is_service_login(key: &str, value: &str) -> bool {
    const LOGINS: [&str; 10] =
        ["root", "sa", "postgres", "mysql", "oracle", "ubuntu", "ec2-user", "www-data", "elastic", "nobody"];
    LOGINS.contains(&value) && words(key).any(|word| word.eq_ignore_ascii_case("user"))
}
