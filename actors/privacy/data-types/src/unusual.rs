//! Tells a value of an unusual form from code, a placeholder or a flag, under a key that is certain.

use crate::rule::Rule;
use aesp_decode::words::without_zero_fraction;
use aesp_records::Form;
use aesp_values::{masks::is_masked, names, phones, plausible, source_code};

/// No longer value is judged.
pub const MAX_BYTES: usize = 512;
const MAX_SIZE_DIGITS: usize = 3;
const MIN_SENTENCE_WORDS: usize = 5;

/// Returns whether a text is a value of its key's type, though it lacks the usual form.
pub fn is_literal(rule: &Rule, key: &str, text: &str, form: Form) -> bool {
    let value = without_zero_fraction(text.trim_ascii());
    if value.len() > MAX_BYTES || form == Form::Prose || is_masked(value) {
        return false;
    }
    // A repository's `full_name` is its owner's and its own.
    let is_double_name = key != "full_name" && names::is_slashed(value);
    // Old programs store an apostrophe with its escape.
    let has_escape = || value.contains("\\'") && plausible::capitalised_name(&value.replace('\\', ""));
    if rule.row.name == "PERSON"
        && (matches!(value, "Na" | "Nan" | "Nil") || is_double_name || has_escape() || is_search(value))
    {
        return true;
    }
    if rule.row.name == "DATE_OF_BIRTH" && is_day_and_month(value) {
        return true;
    }
    let has_space = value.contains(' ');
    let is_template =
        value.contains(['{', '<', '\\', '=']) || value.starts_with('$') || value.contains("://");
    let is_code = value.starts_with(char::is_alphabetic) && plausible::is_code(value);
    let is_message = has_space && source_code::is_name("", value, Form::Literal);
    if rule.row.name == "PERSON" && form == Form::Data && !is_message && names::has_signs(value) {
        return true;
    }
    if is_template || is_code || is_message {
        return false;
    }
    let fits = if rule.row.name == "PERSON" {
        let is_path = !has_space && value.contains(['/', '.', ':']);
        value.contains(char::is_alphabetic) && !is_path
    } else {
        value.contains(|sign: char| sign.is_numeric() && sign != '0') && !is_about_number(rule, value, form)
    };
    // What stands in place of a password stands in place of other values too.
    fits && plausible::password(value)
}

/// Returns whether a value is a name between the wildcards of SQL's `LIKE`, and no template such as `%FirstName%`.
fn is_search(value: &str) -> bool {
    let inside = value.strip_prefix('%').and_then(|rest| rest.strip_suffix('%'));
    inside
        .is_some_and(|name| plausible::capitalised_name(name) && !name.to_ascii_lowercase().contains("name"))
}

/// Returns whether a value of a type may stand somewhere in a text that a query has joined.
pub fn may_hold(rule: &Rule, text: &str) -> bool {
    plausible::present(text) && !is_masked(text) && (!needs_digit(rule) || plausible::has_digit(text))
}

pub(crate) fn needs_digit(rule: &Rule) -> bool {
    rule.data_type.identifies || rule.row.name == "DATE_OF_BIRTH"
}

/// Returns whether a value is a size in source code, or a sentence with a count: `We'll text you a 6-digit code`.
fn is_about_number(rule: &Rule, value: &str, form: Form) -> bool {
    let digits = value.matches(char::is_numeric).count();
    let is_size = form == Form::Literal && digits == value.len();
    let is_sentence = rule.row.name != "DATE_OF_BIRTH" && value.split(' ').count() >= MIN_SENTENCE_WORDS;
    if rule.row.name == "PHONE_NUMBER" && phones::is_about_device(value) {
        return true;
    }
    let is_column = form == Form::Literal && digits < MAX_SIZE_DIGITS && source_code::is_identifier(value);
    is_column || (is_size && digits <= MAX_SIZE_DIGITS) || (is_sentence && digits < MAX_SIZE_DIGITS)
}

/// Returns whether a value is a date without a year, which else reads as a version: `12.5.`, `3. 7.`, `5.12`.
fn is_day_and_month(value: &str) -> bool {
    let Some((first, second)) = value.strip_suffix('.').unwrap_or(value).split_once('.') else {
        return false;
    };
    let numbers = [first, second].map(|number| number.trim_ascii().parse::<u8>());
    matches!(numbers, [Ok(1..=31), Ok(1..=12)] | [Ok(1..=12), Ok(1..=31)])
}
