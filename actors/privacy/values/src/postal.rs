//! Recognises a postal address by its form. A business has one too, so the form counts only beside a person.

use std::{ops::Range, sync::LazyLock};

use aesp_records::is_among;
use regex::bytes::Regex;

use crate::{given_names, margins, named_lines::is_closing, names, patterns::ascii, places, plausible};

const MAX_BYTES: usize = 160;
/// How many lines or parts, such as a name and a flat, may stand before a street.
const MAX_LEADING_PARTS: usize = 2;
const MAX_BLOCK_LINES: usize = 6;
const MAX_LINE_WORDS: usize = 9;
const MAX_NAME_BYTES: usize = 48;
/// What a CV or a letterhead puts between an address and a phone number.
const DETAIL_SEPARATORS: [&str; 3] = [" | ", " · ", " • "];
/// What stands between a street and its town in one line.
const TOWN_SEPARATORS: [&str; 7] = [", ", " - ", " – ", " — ", " · ", " • ", " / "];

/// A street with its number, as English, French and Germanic languages write it.
static STREET: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"(?x)^(?:
        \d{1,5}[A-Za-z]?(?:-\d{1,4})?\ (?:[A-Z0-9][^\ ]*\ ){1,4}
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
const ENDINGS: [[&str; 2]; 14] = [
    ["Cres", "Crescent"], ["Cl", "Close"], ["Sq", "Square"], ["Ter", "Terrace"], ["Hwy", "Highway"], ["Pkwy", "Parkway"],
    ["St", "Street"], ["Rd", "Road"], ["Ave", "Avenue"], ["Ln", "Lane"], ["Dr", "Drive"], ["Blvd", "Boulevard"], ["Ct", "Court"], ["Pl", "Place"],
];
const DWELLINGS: [&str; 7] = ["apt", "apartment", "unit", "suite", "ste", "flat", "floor"];
const DIRECTIONS: [[&str; 2]; 4] = [["N", "North"], ["E", "East"], ["S", "South"], ["W", "West"]];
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

static LINE_BREAK: LazyLock<Regex> = LazyLock::new(|| ascii(r"(?i:<br ?/?>)(?:\r?\n)?|\n"));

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

/// Returns a postcode that has letters without its space.
pub fn joined_postcode(value: &str) -> Option<String> {
    let is_lettered = value.contains(' ') && value.contains(char::is_uppercase);
    (is_lettered && is_postcode(value)).then(|| value.replace(' ', ""))
}

/// Returns whether a value may end with a British postcode. [`has_house`] then needs no key.
#[inline]
pub fn ends_with_distinct_postcode(value: &str) -> bool {
    matches!(value.as_bytes(), [.., b' ', b'0'..=b'9', b'A'..=b'Z', b'A'..=b'Z'])
}

/// Returns whether all of a value is an address that has a street.
pub fn is_address(value: &str) -> bool {
    if value.len() > MAX_BYTES || !value.contains(' ') || !plausible::has_digit(value) {
        return false;
    }
    let parts = value.split([',', '\n']).map(str::trim_ascii);
    parts.clone().all(may_be_line)
        && (parts.take(MAX_LEADING_PARTS + 1).any(|part| STREET.is_match(part.as_bytes()))
            || STREET_BY_KIND.is_match(value.as_bytes())
            || is_flat_in_house(value))
}

/// Returns the same where a key asks for an address, so that the street may have any name: `9 Mill Hill`, `Rose Cottage, Truro TR1 2AB`.
pub fn has_house(value: &str) -> bool {
    if value.len() > MAX_BYTES {
        return false;
    }
    let parts = value.split([',', '\n']).map(str::trim_ascii);
    let has_number = parts.clone().take(MAX_LEADING_PARTS + 1).any(is_house);
    let has_town = parts.clone().skip(1).any(|part| TOWN.is_match(part.as_bytes()));
    is_address(value) || (parts.clone().all(may_be_line) && (has_number || has_town))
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

/// Returns the lines of the address below a value that ends its line at `end`, up to the last with a street or a postcode.
pub fn block_below(text: &str, end: usize) -> Vec<Range<usize>> {
    let rest = &text[end..text.floor_char_boundary(end + MAX_BLOCK_LINES * MAX_BYTES)];
    let mut lines = LINE_BREAK.split(rest.as_bytes()).map_while(|line| str::from_utf8(line).ok());
    if lines.next().is_none_or(|own| own.contains(char::is_alphanumeric)) {
        return Vec::new();
    }
    let before = &text[text.ceil_char_boundary(end.saturating_sub(MAX_BYTES))..end];
    let is_diff = before.rsplit_once('\n').is_some_and(|(_, own)| own.starts_with(['+', '-', ' ']));
    let mut block = Vec::new();
    let mut confirmed = 0;
    for line in lines.take(MAX_BLOCK_LINES) {
        let (line, after_element) = line.split_once("</").unwrap_or((line, ""));
        let whole = margins::content(line, is_diff);
        let content = address_among_details(whole);
        let has_details = content.len() < whole.len();
        let start = content.as_ptr().addr() - text.as_ptr().addr();
        let content = content.trim_ascii_end().trim_end_matches([',', '\\']);
        if !may_be_line(content) || !content.starts_with(char::is_alphanumeric) {
            break;
        }
        block.push(start..start + content.len());
        if is_address(content) || has_street_and_town(content) || TOWN.is_match(content.as_bytes()) {
            confirmed = block.len();
        }
        if !after_element.is_empty() || has_details {
            break;
        }
    }
    block.truncate(confirmed);
    block
}

/// Returns whether a line is a house in a street of any name, and a town with its postcode: `Am Deich 3, 26721 Emden`.
fn has_street_and_town(line: &str) -> bool {
    let is_street = |part: &str| is_house(part) || ends_with_house(part) || is_address(part);
    let mut halves = TOWN_SEPARATORS.iter().filter_map(|separator| line.split_once(separator));
    line.len() <= MAX_BYTES
        && halves.any(|(street, town)| is_street(street) && TOWN.is_match(town.as_bytes()))
}

/// Returns the part of a line such as `Engineer | 12 Fore St | 01872 555013` that is an address, or else its first.
fn address_among_details(line: &str) -> &str {
    let Some(separator) = DETAIL_SEPARATORS.iter().find(|separator| line.contains(**separator)) else {
        return line;
    };
    let mut parts = line.split(separator);
    let first = parts.clone().next().unwrap_or(line);
    let with_town = |(street, town): (&str, &str)| {
        let start = street.as_ptr().addr() - line.as_ptr().addr();
        &line[start..start + street.len() + separator.len() + town.len()]
    };
    let mut pairs = parts.clone().zip(parts.clone().skip(1)).map(with_town);
    if let Some(address) = pairs.find(|pair| has_street_and_town(pair.trim_ascii_end())) {
        return address;
    }
    parts.find(|part| is_address(part.trim_ascii_end())).unwrap_or(first)
}

/// A name with a postal address below it, as on a letter.
pub struct AddressedBlock {
    /// The addressee.
    pub name: Range<usize>,
    /// The lines of the address.
    pub lines: Vec<Range<usize>>,
}

/// Returns the blocks of a text that begin with a line that has nothing but a person's name.
pub fn addressed_blocks(text: &str) -> Vec<AddressedBlock> {
    let mut blocks = Vec::new();
    let mut start = 0;
    let mut floor = 0;
    for end in memchr::memchr_iter(b'\n', text.as_bytes()) {
        let line = &text[std::mem::replace(&mut start, end + 1)..end];
        let content = margins::content(line, true);
        // An indented `#` begins a comment.
        let is_heading = content.starts_with('#') && !line.starts_with("  ");
        let indented = if is_heading { content.trim_start_matches(['#', ' ']) } else { content };
        let name = indented.trim_ascii_end().trim_end_matches([',', '\\']);
        if end < floor || name.len() > MAX_NAME_BYTES || !plausible::full_name(name) || is_closing(name) {
            continue;
        }
        let name_start = end - indented.len();
        let span = name_start..name_start + name.len();
        let has_gap =
            is_heading && text[start..].trim_start_matches(['+', '-', ' ']).starts_with(['\r', '\n']);
        let lines = block_below(
            text,
            if has_gap { start + usize::from(text[start..].starts_with(['+', '-'])) } else { span.end },
        );
        let Some(last) = lines.last() else { continue };
        if is_addressed(
            name,
            &Vec::from_iter(lines.iter().map(|line| &text[line.clone()])),
            &text[last.end..],
        ) {
            floor = last.end;
            blocks.push(AddressedBlock { name: span, lines });
        }
    }
    blocks
}

/// Returns the addresses of HTML that have a name for their first line: `<b>Ann Trew</b><br>12 Fore St<br>Truro TR1 2AB`.
pub fn addressed_blocks_in_html(text: &str) -> Vec<AddressedBlock> {
    let block = |end: usize| {
        let line = &text[..end];
        let line =
            line.strip_suffix("</b>").or(line.strip_suffix("</strong>")).unwrap_or(line).trim_ascii_end();
        let near = &line[line.ceil_char_boundary(line.len().saturating_sub(MAX_NAME_BYTES))..];
        let name = near.rsplit_once('>')?.1.trim_ascii_start();
        if !plausible::full_name(name) {
            return None;
        }
        let lines = block_below(text, end);
        is_addressed(name, &Vec::from_iter(lines.iter().map(|line| &text[line.clone()])), "")
            .then(|| AddressedBlock { name: line.len() - name.len()..line.len(), lines })
    };
    // The first line of an element's text may also end with a plain line break.
    let is_after_tag = |end: &usize| {
        text[..*end]
            .bytes()
            .rev()
            .take(MAX_NAME_BYTES)
            .take_while(|byte| *byte != b'\n')
            .skip(2)
            .any(|byte| byte == b'>')
    };
    let plain_breaks = memchr::memchr_iter(b'\n', text.as_bytes()).filter(is_after_tag);
    let plain_breaks = if text.contains("</") { Some(plain_breaks) } else { None };
    text.match_indices("<br")
        .map(|(end, _)| end)
        .chain(plain_breaks.into_iter().flatten())
        .filter_map(block)
        .collect()
}

/// A name that may be a firm's needs both a street and a postcode. A year before a word reads as the latter.
fn is_addressed(name: &str, lines: &[&str], below: &str) -> bool {
    let has_title = name.split(' ').next().is_some_and(names::is_title);
    let has_both = lines.iter().any(|line| has_street_and_town(line));
    let has_street = has_both || lines.iter().any(|line| is_address(line));
    let has_town = has_both || lines.iter().any(|line| TOWN.is_match(line.as_bytes()));
    let is_person =
        has_title || given_names::has_given_name(name) || (has_street && has_personal_label(below));
    let is_address = (has_street && (has_town || is_person)) || (has_town && is_person && lines.len() > 1);
    is_address && (has_title || !places::names_place(name))
}

/// Returns whether one of the next lines of a paragraph has a label that no firm has.
fn has_personal_label(below: &str) -> bool {
    const LABELS: [&str; 7] =
        ["date of birth", "birth date", "birthday", "dob", "born", "mobile", "geburtsdatum"];
    const MAX_BYTES: usize = 256;
    let lines = below[..below.floor_char_boundary(MAX_BYTES)]
        .lines()
        .skip(1)
        .take_while(|line| !line.trim().is_empty());
    lines.filter_map(|line| line.split_once(':')).any(|(label, _)| is_among(&LABELS, label.trim()))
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
    let addresses: Vec<_> = cuts.filter(|cut| is_address(cut)).collect();
    let has_town = |address: &&&str| {
        address.rsplit(", ").next().is_some_and(|last| TOWN.is_match(last.as_bytes()))
            || TOWN.is_match(address.as_bytes())
    };
    let address = addresses.iter().find(has_town).or(addresses.first());
    Vec::from_iter(address.map(|address| start..start + address.len()))
}

/// Returns the parts of an address of one line or several: its street, its town, its postcode.
pub fn parts(address: &str) -> impl Iterator<Item = &str> {
    let lines = address.split([',', '\n']).map(str::trim_ascii);
    lines
        .clone()
        .chain(lines.take(MAX_LEADING_PARTS + 1).filter_map(leading_street))
        .filter(move |part| !part.is_empty() && part.len() < address.len())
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

/// Returns a street without the space before its house's number: `Lindenallee14`.
pub fn with_attached_number(street: &str) -> Option<String> {
    let (name, number) = street.rsplit_once(' ')?;
    let is_number = number.starts_with(|first: char| first.is_ascii_digit());
    (is_number && is_address(street)).then(|| format!("{name}{number}"))
}

/// Returns a street with a space before the letter of its house number: `Lindenweg 4 a`.
#[must_use]
pub fn with_detached_letter(street: &str) -> Option<String> {
    let has_letter = matches!(street.as_bytes(), [.., b'0'..=b'9', b'a'..=b'z' | b'A'..=b'Z']);
    let (rest, letter) = has_letter.then(|| street.split_at(street.len() - 1))?;
    is_address(street).then(|| format!("{rest} {letter}"))
}
