//! Finds where a value ends that only a label begins: `Patient: Ada Byron came in`.

use std::sync::LazyLock;

use crate::{
    keys::{Key, Role},
    rule::{Rule, ascii},
};
use aesp_decode::{folding::Folded, words::run_start};
use aesp_values::{couples, given_names, names, places, plausible, postal};
use regex::bytes::Regex;

/// How much of a text is read in its plain spelling.
const FOLDED_BYTES: usize = 512;
/// How much of a text is searched for the end of a name.
const NAME_BYTES: usize = 128;

/// Returns the value that a text after a key begins with.
pub fn leading_value<'t>(key: Key<'_>, text: &'t str) -> &'t str {
    let Some(plain) = Folded::of_labelled(&text[..text.floor_char_boundary(FOLDED_BYTES)]) else {
        return plain_value(key, text);
    };
    match plain_value(key, &plain.text).len() {
        0 => "",
        length => &text[..plain.written(0..length).end],
    }
}

fn plain_value<'t>(key: Key<'_>, text: &'t str) -> &'t str {
    // A key such as `caller` takes a number or a name.
    let name_rule =
        key.rules.iter().find(|rule| rule.row.name == "PERSON" && text.starts_with(char::is_uppercase));
    let rule = name_rule.or(key.rules.first()).map(|rule| &**rule).or(key.weak);
    let expects_name = rule.map_or(key.role == Role::Person, |rule| rule.row.name == "PERSON");
    if expects_name
        && key.is_plural
        && let Some(list) = names::leading_list(text)
    {
        return list;
    }
    if expects_name && let Some(name) = inverted_name(text) {
        return name;
    }
    if expects_name && given_names::is_lower_case_name(text) {
        return text;
    }
    if expects_name && key.is_certain && names::fills_line(text) {
        return text;
    }
    match rule {
        // A form's line to write on.
        Some(_) if expects_name && text.starts_with("__") => text.split("  ").next().unwrap_or(text),
        None if key.is_serial() => first_word(text),
        _ if is_address(key, text) => text,
        None => full_name(text)
            .or_else(|| inverted_name(text).filter(|name| given_names::has_given_name(name)))
            .unwrap_or_else(|| first_word(text)),
        Some(rule) if rule.row.parts.is_some() => text,
        Some(rule) if rule.data_type.is_secret() => secret(text),
        Some(rule) => phrase(rule, text),
    }
}

/// Returns whether all of a text is an address, under a key that more often has something else: `Ship to`, `Home`.
fn is_address(key: Key<'_>, text: &str) -> bool {
    let takes_address = key.rules.iter().any(|rule| rule.row.name == "LOCATION");
    match key.role {
        Role::Person if takes_address => postal::has_house(text) && full_name(text).is_none(),
        Role::Person => postal::is_address(text) && full_name(text).is_none(),
        Role::Filler => postal::has_house(text),
        _ => false,
    }
}

fn first_word(text: &str) -> &str {
    text.split([' ', ',', ';']).next().unwrap_or_default().trim_end_matches('.')
}

/// Returns the capitalised words that a text begins with, if they may be the full name of a person or a couple.
fn full_name(text: &str) -> Option<&str> {
    if !text.starts_with(char::is_uppercase) {
        return None;
    }
    let text = &text[..text.floor_char_boundary(NAME_BYTES)];
    let ends = |sign: char| sign.is_ascii_control() || ",;:=|{}[]<>()".contains(sign);
    let (mut words, rest) = text.split_at(text.find(ends).unwrap_or(text.len()));
    if rest.starts_with([':', '=']) {
        // The last word is the next key.
        words = words.rsplit_once(' ')?.0;
    }
    let couple = couples::leading(words).trim_end_matches([' ', '.']);
    if couples::names_people(couple) {
        return Some(couple);
    }
    let name = plausible::leading_name(words).trim_end_matches([' ', '.']);
    plausible::full_name(name).then_some(name)
}

/// Returns a name such as `Byron, Ada K` if it is all of its field.
fn inverted_name(text: &str) -> Option<&str> {
    let text = text[..text.floor_char_boundary(NAME_BYTES)].split("  ").next()?;
    let ends = |sign: char| sign.is_ascii_control() || ";:=|([<".contains(sign);
    let (mut field, rest) = text.split_at(text.find(ends).unwrap_or(text.len()));
    if rest.starts_with([':', '=']) {
        field = field.rsplit_once(' ')?.0;
    }
    let field = field.trim_end_matches([' ', ',']);
    if names::is_inverted_without_space(field) {
        return Some(field);
    }
    let (surname, given) = field.split_once(", ")?;
    // After a full name, or before a key of several words, a comma ends the field.
    let is_unclear = surname.split(' ').filter(|word| word.starts_with(char::is_uppercase)).count() > 1
        || rest.starts_with([':', '=']);
    let is_given = given_names::has_given_name(given) || !(is_unclear || places::names_place(given));
    let is_name = plausible::name(field) && plausible::leading_name(field) == field;
    (is_name && is_given && !given.contains(',')).then_some(field)
}

fn secret(text: &str) -> &str {
    // Four words of four letters have more vowels.
    if plausible::is_app_password(text)
        && text.split(' ').any(|group| !group.contains(['a', 'e', 'i', 'o', 'u', 'y']))
    {
        return text;
    }
    let word = text.split_ascii_whitespace().next().unwrap_or_default();
    let value = word.trim_end_matches([',', ';', '.', '\'']);
    let begins_sentence =
        word.len() < text.trim_ascii_end().len() && value.bytes().all(|byte| byte.is_ascii_alphabetic());
    if begins_sentence || plausible::is_code(value) || !text.starts_with(word) {
        ""
    } else {
        value.trim_end_matches([')', '}'])
    }
}

fn phrase<'t>(rule: &Rule, text: &'t str) -> &'t str {
    let is_address = rule.row.name == "LOCATION";
    let ends =
        |sign: char| sign.is_ascii_control() || ";:=|{}[]<>".contains(sign) || (sign == ',' && !is_address);
    // A shape finds its own end, and `March 3, 1990` has a comma.
    if !rule.row.shape.is_empty() || rule.row.name == "DATE_OF_BIRTH" {
        let end = text.find(|sign| ends(sign) && sign != ',').unwrap_or(text.len());
        return if rule.row.shape.is_empty() { date(&text[..end]) } else { &text[..end] };
    }
    // The reader has ended an address at the next key, so what is left is like `Flat No: 12`.
    let is_before_number = |at: usize| {
        let number = text[at..].strip_prefix(':').map(|rest| rest.trim_start_matches(' '));
        is_address
            && text[..at].ends_with(char::is_alphabetic)
            && number.is_some_and(|number| number.starts_with(char::is_numeric))
    };
    let end = text.match_indices(ends).map(|(at, _)| at).find(|at| !is_before_number(*at));
    let (mut value, rest) = text.split_at(end.unwrap_or(text.len()));
    if rest.starts_with([':', '=']) {
        // The last words are the next key.
        value = value.rsplit_once(',').or(value.rsplit_once(' ')).map_or(value, |(value, _)| value);
    }
    value = if rule.row.name == "PERSON" { couples::leading(value) } else { first_sentence(value) };
    let value = value.trim_end_matches([' ', ',', '.', ')', '\'']);
    let former = if rule.row.name == "PERSON" { names::former_name_length(&text[value.len()..]) } else { 0 };
    &text[..value.len() + former]
}

/// A short word before a full stop may be an abbreviation, and so may one before a number: `St. John`, `Hauptstr. 9`.
fn first_sentence(text: &str) -> &str {
    let is_long_word = |end: usize| run_start(text.as_bytes(), end, 5, |byte| byte != b' ') + 5 == end;
    let is_before_number = |end: usize| text.as_bytes().get(end + 2).is_some_and(u8::is_ascii_digit);
    text.match_indices(". ")
        .find(|(at, _)| (is_long_word(*at) || postal::ends_with_town(&text[..*at])) && !is_before_number(*at))
        .map_or(text, |(at, _)| &text[..at])
}

/// Returns the words up to the one that completes a date, if the text begins with one.
fn date(text: &str) -> &str {
    static SPACED: LazyLock<Regex> =
        LazyLock::new(|| ascii(r"^\d{1,4}(?: [-/.])? \d\d?(?: [-/.])? \d{1,4}\b|^\d\d?\. \d\d?\. \d{4}"));
    if let Some(found) = SPACED.find(text.as_bytes()) {
        return &text[found.range()];
    }
    let mut end = 0;
    let mut digits = 0;
    // `2 de enero de 1981`
    let words = if text.split(' ').nth(1) == Some("de") { 5 } else { 4 };
    for word in text.split(' ').take(words) {
        end += word.len();
        digits += word.bytes().filter(u8::is_ascii_digit).count();
        if digits >= 4 {
            end += if digits == 4 && end == word.len() { month_and_day(&text[end..]) } else { 0 };
            return text[..end].trim_end_matches([',', '.', ')', '\'']);
        }
        end += 1;
    }
    ""
}

/// Returns the length of the month and day that follow a year, or 0: the rest of `(1981, 12, 24)`.
fn month_and_day(rest: &str) -> usize {
    let mut words = rest.split(' ').skip(1);
    let month = words.next().unwrap_or_default();
    let day = words.next().unwrap_or_default();
    let number = |word: &str| word.trim_end_matches([',', '.', ')']).parse::<u8>();
    let is_date = matches!(number(month), Ok(1..=12)) && matches!(number(day), Ok(1..=31));
    if is_date { month.len() + day.len() + 2 } else { 0 }
}
