//! Finds the name in an address that is one value: `Ann Trew, 12 Fore St, Truro`, `12 Fore St, c/o Ann Trew`.

use std::{ops::Range, sync::LazyLock};

use aesp_records::is_among;
use regex::bytes::Regex;

use super::{MAX_BYTES, TOWN, ends_with_house, is_address, is_house};
use crate::{given_names::has_given_name, names, patterns::ascii, places, plausible};

/// The last words of buildings' names. Some are surnames too, but rarely at the beginning of an address.
const BUILDINGS: [&str; 10] =
    ["house", "cottage", "court", "lodge", "farm", "villa", "mansions", "manor", "place", "barn"];

static SEPARATOR: LazyLock<Regex> = LazyLock::new(|| ascii(r"[,;\n|]| [-/] |(?i:<br ?/?>)"));
static CARE_OF: LazyLock<Regex> =
    LazyLock::new(|| ascii(r"(?i:\b(?:c/o|attn|attention|fao|z\. ?hd|t\.a\.v)[.:]* +)"));

/// Returns where it lies in the address.
pub fn addressee(address: &str) -> Option<Range<usize>> {
    if address.len() > 2 * MAX_BYTES || !address.contains(' ') {
        return None;
    }
    let marked = CARE_OF.find(address.as_bytes()).and_then(|mark| name_at(address, mark.end()));
    marked.or_else(|| leading_name(address))
}

/// Returns the full name that reaches from an offset to a separator or a house number.
fn name_at(address: &str, start: usize) -> Option<Range<usize>> {
    let rest = &address[start..];
    let part = SEPARATOR.find(rest.as_bytes()).map_or(rest, |separator| &rest[..separator.start()]);
    let name = part.split(|sign: char| sign.is_ascii_digit()).next()?.trim_ascii_end();
    (plausible::full_name(name) && !places::names_place(name)).then_some(start..start + name.len())
}

fn leading_name(address: &str) -> Option<Range<usize>> {
    if !address.starts_with(char::is_uppercase) {
        return None;
    }
    let span = name_at(address, 0)?;
    let (name, rest) = address.split_at(span.end);
    let names_street = [format!("1 {name}"), format!("{name} 1")].iter().any(|street| is_address(street));
    if names_street || name.rsplit(' ').next().is_some_and(|last| is_among(&BUILDINGS, last)) {
        return None;
    }
    let parts = SEPARATOR.split(rest.as_bytes()).filter_map(|part| str::from_utf8(part).ok());
    let lines = Vec::from_iter(parts.map(str::trim_ascii));
    let is_town = |line: &str| TOWN.is_match(line.as_bytes());
    // Without a street after it, the name is the street's: `Via Giuseppe Verdi, 12, 20121 Milano`.
    let is_street =
        |line: &str| is_address(line) || ((is_house(line) || ends_with_house(line)) && !is_town(line));
    let is_person = has_given_name(name) || name.split(' ').next().is_some_and(names::is_title);
    let has_street = lines.iter().any(|line| is_street(line));
    (has_street && (is_person || lines.iter().any(|line| is_town(line)))).then_some(span)
}
