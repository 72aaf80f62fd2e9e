//! Recognises a postal address by its form. A business has one too, so the form counts only beside a person.

mod addressees;
mod blocks;
mod in_text;
mod spellings;

use std::{borrow::Cow, ops::Range, sync::LazyLock};

use aesp_records::is_among;
use regex::bytes::Regex;

pub use self::{
    addressees::addressee,
    blocks::{
        AddressedBlock, addressed_blocks, addressed_blocks_in_html, after_identifier, block_below,
        phone_below, phones_beside,
    },
    in_text::in_text,
    spellings::{
        street_name, with_detached_letter, with_other_direction, with_other_ending, with_other_joints,
    },
};
use crate::{patterns::ascii, plausible};

const MAX_BYTES: usize = 160;
/// How many lines or parts, such as a name and a flat, may stand before a street.
const MAX_LEADING_PARTS: usize = 2;
const MAX_LINE_WORDS: usize = 9;
/// The code of a state may stand between a town and its postcode.
const MAX_STATE_LETTERS: usize = 3;

/// A street with its number, as English, French and Germanic languages write it.
static STREET: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"(?x)^(?:
        \d{1,5}[A-Za-z]?(?:[-/]\d{1,4})?\ (?:[A-Z0-9][^\ ]*\ ){1,4}
            (?i:street|st|road|rd|avenue|ave|lane|ln|boulevard|blvd|drive|dr|court|ct|place|pl|square|sq|terrace|crescent|close|way
                |parkway|pkwy|highway|hwy|gardens|mews|yard|grove|parade|quay|wharf|circle|trail|alley|row|walk|rise)\.?(?:$|\ [A-Z0-9\#])
      | (?:[^\ \d]+\ ){0,2}[^\ \d]*
            (?i:stra\xC3\x9Fe|strasse|str\.|weg|gasse|allee|platz|straat|laan|gracht|plein|gata|gatan|veien|vej|gade|katu)\ ?\d{1,4}\ ?[a-zA-Z]?$
      | \d{1,4}(?:\ bis)?\ (?i:rue|avenue|boulevard|chemin|impasse|quai)\ \S
      | (?i:p\.?\ ?o\.?\ box|postfach)\ \d)",
    )
});
/// A street as Italian, Spanish, Portuguese and Polish write it: its kind, its name, and its number, perhaps after a comma.
static STREET_BY_KIND: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"(?x)(?:^|[,\n]\ ?)
        (?:Via|Viale|Vicolo|Piazza|Piazzale|Corso|Largo|Strada|Contrada|Borgo|Calle|C/|C\.|Avenida|Avda?\.|Av\.|Paseo|Pasaje|Plaza|Camino
          |Carrer|Carretera|Carrera|Ronda|Rambla|Glorieta|Alameda|Rua|Travessa|Estrada|Pra\xC3\xA7a|(?i:ul\.|al\.|pl\.|os\.|ulica|aleja|plac))
        \ ?[^\d,\n]{3,48},?\ (?:[nN](?:\xC2[\xB0\xBA]|[o.])\ ?)?\d{1,4}[a-zA-Z]?
        (?:$|[,/\n]|\ (?:\d|(?i:piso|puerta|apt|appartamento|piano|int\.|m\.|lok\.)))",
    )
});
/// A house's number before any capitalised words.
static HOUSE: LazyLock<Regex> =
    LazyLock::new(|| ascii(r"^\d{1,5}[A-Za-z]?(?:[-/]\d{1,4})? [A-Z\xC3-\xC5][^ \d]+(?: [^ ]+){0,6}$"));
static FLAT: LazyLock<Regex> =
    LazyLock::new(|| ascii(r"^(?i:flat|apartment|apt\.?) #?[A-Z]?\d{1,4}[A-Za-z]?,? "));
const ADDRESS_VERBS: [&str; 8] = ["send", "sent", "ship", "shipped", "deliver", "delivered", "post", "live"];
/// Kinds of street, abbreviated and written out.
#[rustfmt::skip]
const ENDINGS: [[&str; 2]; 15] = [
    ["Gdns", "Gardens"],
    ["Cres", "Crescent"], ["Cl", "Close"], ["Sq", "Square"], ["Ter", "Terrace"], ["Hwy", "Highway"], ["Pkwy", "Parkway"],
    ["St", "Street"], ["Rd", "Road"], ["Ave", "Avenue"], ["Ln", "Lane"], ["Dr", "Drive"], ["Blvd", "Boulevard"], ["Ct", "Court"], ["Pl", "Place"],
];
const DWELLINGS: [&str; 7] = ["apt", "apartment", "unit", "suite", "ste", "flat", "floor"];
/// A number before one of these counts it.
#[rustfmt::skip]
const UNITS: [&str; 18] = [
    "day", "days", "week", "weeks", "month", "months", "year", "years", "bed", "beds", "bedroom", "bedrooms", "room", "rooms", "people",
    "countries", "addresses", "locations",
];
/// A town with its postcode, as in North America and Australia, Britain, and most of Europe.
static TOWN: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"(?x) [a-z],?\ [A-Z]{2,3},?\ +(?:\d{4,5}(?:-\d{4})?|[A-Z]\d[A-Z]\ ?\d[A-Z]\d)$
      | \b[A-Z]{1,2}\d[A-Z\d]?\ \d[A-Z]{2}$
      | ^(?:[A-Z]{1,2}-)?\d{4,5}(?:\ ?[A-Z]{2})?\ [A-Z\xC3-\xC5][^\ \d]+(?:\ [^\ \d]+){0,2}$",
    )
});

/// A postcode of digits, as most countries have.
static POSTCODE: LazyLock<Regex> =
    LazyLock::new(|| ascii(r"^(?:\d{4,6}|\d{5}-\d{3,4}|\d{2}-\d{3}|\d{3}-\d{4}|\d{4}-\d{3}|\d{3} \d{2})$"));
/// One of Britain, Canada, the Netherlands or Ireland.
static LETTERED_POSTCODE: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"^(?:[A-Z]{1,2}\d[A-Z\d]? ?\d[A-Z]{2}|[A-Z]\d[A-Z] ?\d[A-Z]\d|\d{4} ?[A-Z]{2}|[A-Z]\d[\dW] [A-Z\d]{4})$",
    )
});

/// Returns whether all of a value has a postcode's form, as many numbers do.
pub fn is_postcode(value: &str) -> bool {
    plausible::postcode(value)
        && (POSTCODE.is_match(value.as_bytes()) || LETTERED_POSTCODE.is_match(value.as_bytes()))
}

/// Returns whether all of a value is a British or Canadian postcode, whose form little else has.
pub fn is_distinct_postcode(value: &str) -> bool {
    value.starts_with(char::is_uppercase) && value.contains(' ') && is_postcode(value)
}

/// Returns a postcode that has letters without its space, or a British one with it.
pub fn other_postcode(value: &str) -> Option<String> {
    if value.len() > "SW1A 1AA".len() || !value.contains(char::is_uppercase) {
        return None;
    }
    if value.contains(' ') {
        return is_postcode(value).then(|| value.replace(' ', ""));
    }
    let (outward, inward) = value.split_at_checked(value.len().checked_sub("1AA".len())?)?;
    Some(format!("{outward} {inward}")).filter(|spaced| is_distinct_postcode(spaced))
}

/// Returns whether a value may end with a British postcode. [`has_house`] then needs no key.
#[inline]
pub fn ends_with_distinct_postcode(value: &str) -> bool {
    matches!(value.as_bytes(), [.., b' ', b'0'..=b'9', b'A'..=b'Z', b'A'..=b'Z'])
}

/// Returns whether an address is complete: it ends with a British postcode, or with a postcode and a town such as `Kiel`.
pub fn ends_with_town(address: &str) -> bool {
    let mut words =
        address[address.ceil_char_boundary(address.len().saturating_sub(MAX_BYTES))..].rsplit(' ');
    let is_town =
        words.next().is_some_and(|word| word.len() > "St".len() && word.starts_with(char::is_uppercase));
    let is_postcode = |word: &str| matches!(word.len(), 4 | 5) && plausible::is_digits(word);
    // A house number has no street before it.
    let follows_postcode =
        words.next().is_some_and(is_postcode) && words.next().is_some_and(plausible::has_digit);
    ends_with_distinct_postcode(address) || (is_town && follows_postcode)
}

/// Returns the British postcode that ends a longer address. A few houses share it.
pub fn final_postcode(address: &str) -> Option<&str> {
    if !ends_with_distinct_postcode(address) {
        return None;
    }
    let (space, _) = address.rmatch_indices([' ', '\n']).nth(1)?;
    Some(&address[space + 1..]).filter(|postcode| is_distinct_postcode(postcode))
}

/// Returns whether all of a value is an address that has a street.
pub fn is_address(value: &str) -> bool {
    if value.len() > MAX_BYTES || !plausible::has_digit(value) || !value.contains(' ') {
        return false;
    }
    let value = &*with_line_breaks(value);
    let parts = value.split([',', '\n']).map(str::trim_ascii);
    parts.clone().all(may_be_line)
        && (parts.take(MAX_LEADING_PARTS + 1).any(|part| STREET.is_match(part.as_bytes()))
            || STREET_BY_KIND.is_match(value.as_bytes())
            || is_flat_in_house(value))
}

/// A cell of Markdown has `<br>` between its lines.
fn with_line_breaks(value: &str) -> Cow<'_, str> {
    if !value.contains('<') {
        return value.into();
    }
    ["<br>", "<br/>", "<br />"].iter().fold(value.to_owned(), |value, tag| value.replace(tag, "\n")).into()
}

/// Returns the same where a key asks for an address, so that the street may have any name: `9 Mill Hill`, `Rose Cottage, Truro TR1 2AB`.
pub fn has_house(value: &str) -> bool {
    if value.len() > MAX_BYTES {
        return false;
    }
    let value = &*with_line_breaks(value);
    let parts = value.split([',', '\n']).map(str::trim_ascii);
    let has_number = parts.clone().take(MAX_LEADING_PARTS + 1).any(is_house);
    let has_town = parts.clone().skip(1).any(|part| TOWN.is_match(part.as_bytes()));
    is_address(value) || (parts.clone().all(may_be_line) && (has_number || has_town))
}

/// Returns whether a value is a town, then a state or not, then a postcode: `Dayton, OH 45402`.
pub fn is_town_with_postcode(value: &str) -> bool {
    value.len() <= MAX_BYTES
        && value.starts_with(char::is_uppercase)
        && may_be_line(value)
        && TOWN.is_match(value.as_bytes())
}

/// Returns whether a value begins with a number that may be a house's.
#[inline]
pub fn begins_with_house(value: &str) -> bool {
    value.starts_with(|first: char| first.is_ascii_digit()) && value.contains(' ') && has_house(value)
}

/// Returns whether capitalised words end with a number that may be a house's: `Am Anger 3a`.
#[inline]
pub fn ends_with_house(value: &str) -> bool {
    let number = value.strip_suffix(|last: char| last.is_ascii_lowercase()).unwrap_or(value);
    let street = number.trim_end_matches(|last: char| last.is_ascii_digit());
    (1..=3).contains(&(number.len() - street.len()))
        && street.ends_with(' ')
        && street.starts_with(char::is_uppercase)
        && value.len() <= MAX_BYTES
        && !plausible::has_digit(street)
}

/// Returns whether a form's question asks for an address without that word: `Where should we send your prize?`
#[inline]
pub fn is_asked_for_by(question: &str) -> bool {
    question.get(.."where ".len()).is_some_and(|start| start.eq_ignore_ascii_case("where "))
        && question.split([' ', '?']).any(|word| is_among(&ADDRESS_VERBS, word))
}

fn is_house(part: &str) -> bool {
    HOUSE.is_match(part.as_bytes()) && !part.split(' ').any(|word| is_among(&UNITS, word))
}

/// Returns whether a value begins like `Flat 2, 9 Mill Hill`.
fn is_flat_in_house(value: &str) -> bool {
    let Some(flat) = FLAT.find(value.as_bytes()) else { return false };
    value[flat.end()..].split(',').map(str::trim_ascii).take(MAX_LEADING_PARTS).any(is_house)
}

fn may_be_line(line: &str) -> bool {
    !line.is_empty()
        && !line.contains([':', '=', '|', '\t', '@', '<', '{', '"'])
        && line.split(' ').count() <= MAX_LINE_WORDS
}

/// Returns the address that follows a name, which ends at `end`, in the same line: `Ann Trew, 12 Fore St, Truro`.
pub fn after_name(text: &str, end: usize) -> Option<Range<usize>> {
    let line = text[end..text.floor_char_boundary(end + MAX_BYTES)].lines().next()?;
    let rest =
        line.trim_start_matches(['*', ' ']).strip_prefix([',', ';', '-', '–', '—'])?.trim_ascii_start();
    let parts = rest.split_inclusive(',').take_while(|part| may_be_line(part.trim_ascii()));
    let address = rest[..parts.map(str::len).sum()].trim_end_matches([',', '.', ' ']);
    let start = end + line.len() - rest.len();
    is_address(address).then_some(start..start + address.len())
}

/// Returns the rest of an address whose first part ends at `end`, if semicolons join its parts: `Flat 2; 12 Fore St; Truro`.
pub fn after_semicolon(text: &str, end: usize) -> Option<Range<usize>> {
    let rest = text[end..text.floor_char_boundary(end + MAX_BYTES)].lines().next()?.strip_prefix("; ")?;
    let is_part = |part: &&str| {
        let part = part.trim_matches([' ', ';']);
        may_be_line(part)
            && (is_address(part) || !part.split(' ').any(|word| word.starts_with(char::is_lowercase)))
    };
    let length = rest.split_inclusive(';').take_while(is_part).map(str::len).sum();
    let parts = rest[..length].trim_end_matches([';', '.', ' ']);
    let start = end + "; ".len();
    (!parts.is_empty()).then_some(start..start + parts.len())
}

/// Returns the address that a sentence goes on with: `12 Fore St, Truro TR1 2AB` before ` by Friday.`
pub fn leading_address(text: &str) -> Vec<Range<usize>> {
    let rest = text.trim_start_matches([' ', ':']);
    let start = text.len() - rest.len();
    let near = &rest[..rest.floor_char_boundary(MAX_BYTES)];
    let line = near.split(['!', '?', '"', ';', '}', ']', '|', '\t']).next().unwrap_or_default();
    let words = line.split_inclusive(' ').take_while(|word| !word.starts_with(char::is_lowercase));
    let ends = words.scan(0, |end, word| {
        *end += word.len();
        Some(*end)
    });
    let cuts = ends.map(|end| line[..end].trim_end_matches([' ', ',', '.', ')', '\'']));
    let addresses: Vec<_> =
        cuts.filter(|cut| is_address(cut) || (ends_with_distinct_postcode(cut) && has_house(cut))).collect();
    let has_town = |address: &&&str| {
        // A house's number of four digits would read as a postcode.
        let rest = address.trim_start_matches(|sign: char| sign.is_ascii_digit());
        rest.rsplit(", ").next().is_some_and(|last| TOWN.is_match(last.as_bytes()))
            || TOWN.is_match(rest.as_bytes())
    };
    let address = addresses.iter().find(has_town).or(addresses.first());
    Vec::from_iter(address.map(|address| start..start + address.len()))
}

/// Returns the parts of an address of one line or several: its street, its town, its postcode.
pub fn parts(address: &str) -> impl Iterator<Item = &str> {
    let lines = address.split([',', '\n']).map(str::trim_ascii);
    let streets = lines.clone().take(MAX_LEADING_PARTS + 1).filter_map(leading_street);
    let after_streets = lines.clone().enumerate().filter_map(|(index, line)| match leading_street(line) {
        Some(street) => Some(line[street.len()..].trim_ascii()),
        None => (index > 0 && !is_address(line)).then_some(line),
    });
    lines
        .chain(streets)
        .chain(after_streets.filter_map(town_and_postcode).flatten())
        .filter(move |part| !part.is_empty() && part.len() < address.len())
}

/// Returns whether a word has the form of a state's code.
pub fn is_state(word: &str) -> bool {
    word.len() <= MAX_STATE_LETTERS && word.chars().all(char::is_uppercase)
}

/// Divides `Exeter EX4 6QT`, `10115 Berlin` or `Dayton OH 45402`. The town is empty in `OH 45402`.
fn town_and_postcode(line: &str) -> Option<[&str; 2]> {
    if line.len() > MAX_BYTES {
        return None;
    }
    let halves = line.match_indices(' ').map(|(space, _)| (&line[..space], &line[space + 1..]));
    let postcode_last = halves.clone().find(|(_, end)| is_postcode(end));
    let postcode_first =
        || halves.rev().find(|(start, _)| is_postcode(start)).map(|(start, end)| (end, start));
    let (town, postcode) = postcode_last.or_else(postcode_first)?;
    let (before, last) = town.rsplit_once(' ').unwrap_or(("", town));
    let town = if is_state(last) { before } else { town };
    (!plausible::has_digit(town) && !is_among(&DWELLINGS, town)).then_some([town, postcode])
}

/// Returns the street that a line of an address begins with: `9 Ash Road` of `9 Ash Road Apt 4`.
fn leading_street(address: &str) -> Option<&str> {
    if address.len() > MAX_BYTES {
        return None;
    }
    let has_ending = |start: &&str| {
        let last = start.rsplit(' ').next().unwrap_or_default().trim_end_matches('.');
        let is_before_unit = address[start.len()..]
            .split([' ', '.'])
            .nth(1)
            .is_some_and(|next| is_among(&DWELLINGS, next) || next.starts_with('#'));
        is_among(ENDINGS.as_flattened(), last) || is_before_unit
    };
    let starts = address.match_indices(' ').map(|(space, _)| &address[..space]);
    starts.filter(has_ending).find(|start| is_address(start))
}
