//! Gives the other spellings of a street.

use aesp_records::is_among;

use super::{ENDINGS, STREET, ends_with_house, is_address};
use crate::everyday::{is_common_word, is_distinctive};

const DIRECTIONS: [[&str; 2]; 4] = [["N", "North"], ["E", "East"], ["S", "South"], ["W", "West"]];

/// Returns a street with its kind written out if that is abbreviated, and the reverse: `9 Ash Road` for `9 Ash Rd`.
pub fn with_other_ending(street: &str) -> Option<String> {
    for [one, other] in
        [["straße ", "str. "], ["str. ", "straße "], ["Straße ", "Str. "], ["Str. ", "Straße "]]
    {
        if street.contains(one) {
            return Some(street.replacen(one, other, 1));
        }
    }
    // Polish leaves the kind out.
    if let Some(name) = street.strip_prefix("ul. ") {
        return Some(name.to_owned());
    }
    let (start, ending) = street.trim_end_matches('.').rsplit_once(' ')?;
    let other = other_of(&ENDINGS, ending)?;
    is_address(street).then(|| format!("{start} {other}"))
}

/// Returns a street with the direction after its number abbreviated, or the reverse: `9 N Ash Road` for `9 North Ash Road`.
pub fn with_other_direction(street: &str) -> Option<String> {
    let (number, rest) = street.split_once(' ')?;
    let (direction, name) = rest.split_once(' ')?;
    let other = other_of(&DIRECTIONS, direction.trim_end_matches('.'))?;
    is_address(street).then(|| format!("{number} {other} {name}"))
}

/// Returns the other word of the pair that has this one.
fn other_of(pairs: &[[&'static str; 2]], word: &str) -> Option<&'static str> {
    pairs.iter().find_map(|pair| Some(pair[1 - pair.iter().position(|one| one.eq_ignore_ascii_case(word))?]))
}

/// Returns a street with its house's number joined in the other ways: `Lindenallee14`, `Lindenallee Nr. 14`.
pub fn with_other_joints(street: &str) -> Option<[String; 2]> {
    let (name, number) = street.rsplit_once(' ')?;
    let is_number = number.starts_with(|first: char| first.is_ascii_digit());
    (is_number && (is_address(street) || ends_with_house(street)))
        .then(|| [format!("{name}{number}"), format!("{name} Nr. {number}")])
}

/// Returns a street with a space before the letter of its house number: `Lindenweg 4 a`.
#[must_use]
pub fn with_detached_letter(street: &str) -> Option<String> {
    let has_letter = matches!(street.as_bytes(), [.., b'0'..=b'9', b'a'..=b'z' | b'A'..=b'Z']);
    let (rest, letter) = has_letter.then(|| street.split_at(street.len() - 1))?;
    (is_address(street) || ends_with_house(street)).then(|| format!("{rest} {letter}"))
}

/// Returns a street without its house's number, unless that leaves a name that many towns and sentences have: `High Street`.
pub fn street_name(street: &str) -> Option<&str> {
    if street.contains([',', '\n']) || !STREET.is_match(street.as_bytes()) {
        return None;
    }
    let is_number = |word: &str| word.starts_with(|first: char| first.is_ascii_digit());
    let name = match (street.split_once(' ')?, street.rsplit_once(' ')?) {
        ((number, name), _) | (_, (name, number)) if is_number(number) => name,
        _ => return None,
    };
    (name.split(' ').any(is_telling) && !name.contains(char::is_numeric)).then_some(name)
}

fn is_telling(word: &str) -> bool {
    word.len() > "High".len()
        && word.starts_with(char::is_uppercase)
        && !is_among(ENDINGS.as_flattened(), word)
        && is_distinctive(word)
        && !is_common_word(word)
}
