//! The other ways in which a text may write a hidden value. A document's own values and a session's get the same.

use aesp_decode::charset::misread;
use aesp_values::{
    dates::Date, declensions, everyday::is_distinctive, names, passwords, phones, plausible, postal,
};

use super::{
    ANY_CASE_LETTERS, DATE_OF_BIRTH, PERSON,
    parts::{self, Hidden},
};

/// What is left of a shorter secret may be a word.
const MIN_UNPADDED_BYTES: usize = 14;
/// A number with fewer digits is also a product's.
const MIN_DIGITS: usize = 6;

/// Returns the value, then its other spellings and those of its parts that are sought alone.
pub(super) fn of(hidden: Hidden<'_>) -> Vec<String> {
    let Hidden { data_type, value, .. } = hidden;
    let mut spellings = vec![value.to_owned()];
    let is_login = || value.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_postcode = || data_type.name == "LOCATION" && plausible::is_digits(value);
    if is_login() || is_postcode() {
        return spellings;
    }
    // As a file in Windows-1252 has it when it is read as UTF-8.
    spellings.extend(value.contains(is_latin_1).then(|| value.replace(is_latin_1, "\u{fffd}")));
    spellings.extend(postal::other_postcode(value));
    let telling_parts = parts::of(hidden).filter(|part| parts::is_sought_alone(hidden, part));
    spellings.extend(telling_parts.map(str::to_owned));
    match data_type.name.as_str() {
        PERSON => add_names(value, &mut spellings),
        "LOCATION" => {
            add_addresses(value, &mut spellings);
            if let Some(postcode) = postal::final_postcode(value) {
                spellings.push(postcode.to_owned());
                spellings.extend(postal::other_postcode(postcode));
            }
        }
        "PHONE_NUMBER" => add_phones(value, &mut spellings),
        DATE_OF_BIRTH => spellings.extend(Date::within(value).and_then(|date| date.padded(value))),
        _ if data_type.is_secret() => spellings.extend(part_of_secret(value).map(str::to_owned)),
        _ if data_type.identifies => spellings.extend(regrouped(value)),
        _ => {}
    }
    spellings
}

/// Returns the part of a value that only a later result is likely to have alone: a street's name, or a number without its series.
pub(super) fn shortened(hidden: Hidden<'_>) -> Option<&str> {
    if hidden.data_type.name == "LOCATION" {
        return [hidden.value].into_iter().chain(parts::of(hidden)).find_map(postal::street_name);
    }
    let digits = hidden.value.trim_start_matches(char::is_uppercase).strip_prefix([' ', '-'])?;
    (hidden.data_type.identifies && digits.len() >= MIN_DIGITS && plausible::is_digits(digits))
        .then_some(digits)
}

fn is_latin_1(letter: char) -> bool {
    matches!(letter, 'À'..='ÿ')
}

/// Returns a spelling with `ue` for `ü`, and as UTF-8 that was read as Windows-1252.
fn with_other_letters(spelling: &str) -> impl Iterator<Item = String> + use<> {
    names::with_digraphs(spelling).into_iter().chain(spelling.contains(is_latin_1).then(|| misread(spelling)))
}

fn add_names(name: &str, spellings: &mut Vec<String>) {
    spellings.extend(names::bare(name).filter(|bare| is_distinctive(bare)).map(str::to_owned));
    let mut others = Vec::from_iter(names::with_joined_particles(name));
    for spelling in spellings.iter() {
        others.extend(with_other_letters(spelling));
        // Longer words are found with other accents anyway.
        if spelling.chars().count() < ANY_CASE_LETTERS {
            others.extend(names::without_accents(spelling).filter(|word| is_distinctive(word)));
        }
        others.extend(names::without_gaps(spelling));
        others.extend(names::with_other_mc(spelling));
        others.extend(spelling.contains(['\'', '’']).then(|| spelling.replace(['\'', '’'], " ")));
        others.extend(declensions::other_cases(spelling));
        if !spelling.contains(' ') && !spelling.contains(char::is_lowercase) {
            others.push(names::in_other_case(spelling));
        }
    }
    spellings.append(&mut others);
}

fn add_addresses(address: &str, spellings: &mut Vec<String>) {
    spellings.extend(address.contains('\n').then(|| on_one_line(address)));
    let mut others = Vec::new();
    for spelling in spellings.iter() {
        others.extend(with_other_letters(spelling));
        others.extend(postal::with_other_ending(spelling));
        if let Some(directed) = postal::with_other_direction(spelling) {
            others.extend(postal::with_other_ending(&directed));
            others.push(directed);
        }
        others.extend(postal::with_other_joints(spelling).into_iter().flatten());
        others.extend(postal::with_detached_letter(spelling));
    }
    spellings.append(&mut others);
}

fn on_one_line(address: &str) -> String {
    let lines = address.lines().map(|line| line.trim().trim_end_matches(','));
    Vec::from_iter(lines.filter(|line| !line.is_empty())).join(", ")
}

/// Adds a number without its country code, and with `00` before it.
fn add_phones(phone: &str, spellings: &mut Vec<String>) {
    if let Some(national) = phones::national(phone) {
        spellings.extend([national, phone.replacen('+', "00", 1)]);
    }
    spellings.extend(phones::significant(phone));
}

/// Returns the password of `login:password`, or base64 without its padding.
fn part_of_secret(secret: &str) -> Option<&str> {
    let password = secret.split_once(':').map(|(_, password)| password);
    let unpadded = secret.strip_suffix('=').map(|rest| rest.trim_end_matches('='));
    password
        .filter(|password| passwords::is_mixed(password))
        .or(unpadded.filter(|rest| rest.len() >= MIN_UNPADDED_BYTES))
}

/// Returns a number that has letters without its separators, without its dots, and with its first letters set off: `NX 1234567`.
fn regrouped(number: &str) -> Vec<String> {
    let joined = number.replace([' ', '-', '.', '/'], "");
    let digits = joined.bytes().filter(u8::is_ascii_digit).count();
    let has_letters = digits < joined.len() && joined.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !has_letters || digits < MIN_DIGITS {
        return Vec::new();
    }
    let (series, rest) = joined.split_at(joined.bytes().take_while(u8::is_ascii_alphabetic).count());
    let spaced = format!("{series} {rest}").trim_start().to_owned();
    let mut spellings = vec![number.replace('.', ""), joined, spaced];
    spellings.retain(|spelling| spelling != number);
    spellings.dedup();
    spellings
}
