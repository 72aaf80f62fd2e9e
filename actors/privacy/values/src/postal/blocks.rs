//! Finds the address below a name, as on a letter or in a signature.

use std::{ops::Range, sync::LazyLock};

use aesp_records::is_among;
use regex::bytes::Regex;

use super::{MAX_BYTES, TOWN, ends_with_house, is_address, is_house, leading_address, may_be_line};
use crate::{
    checksums::digits,
    given_names, margins,
    named_lines::{self, is_closing},
    names,
    patterns::ascii,
    places, plausible,
};

const MAX_BLOCK_LINES: usize = 6;
/// How many lines with a phone number or a mail address may stand above an address.
const MAX_CONTACT_LINES: usize = 4;
/// A form asks for these below the other lines of an address.
const POSTCODE_LABELS: [&str; 5] = ["postcode", "post code", "postal code", "zip", "zip code"];
const MAX_NAME_BYTES: usize = 48;
/// The least that stands between two columns of a page.
const GUTTER: &str = "    ";
/// What a CV or a letterhead puts between an address and a phone number.
const DETAIL_SEPARATORS: [&str; 3] = [" | ", " · ", " • "];
/// A bar may as well part the cells of a table.
const DOTS: [&str; 2] = [" · ", " • "];
const PHONE_DIGITS: Range<usize> = 8..12;
/// What stands between a street and its town in one line.
const TOWN_SEPARATORS: [&str; 7] = [", ", " - ", " – ", " — ", " · ", " • ", " / "];

/// A line with only a phone number, a mail address or a website, perhaps after a label.
static CONTACT: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"^(?:(?i:tel(?:ephone|efon)?|phone|mobile?|mob|cell|direct|fax|e-?mail|web|[tmpefw])[.:]{0,2} +)?(?:[+(]?\d[\d ()./-]{7,20}\d|[^ @]+@[^ @]+|www\.[^ ]+)\s*$",
    )
});
/// The label of a number or a mail address that shares its line with a street or a town.
static LATER_CONTACT: LazyLock<Regex> =
    LazyLock::new(|| ascii(r"[ ,;]+(?i:tel(?:ephone|efon)?|phone|mobile?|mob|cell|fax|e-?mail)(?::|\.:?) "));
static LINE_BREAK: LazyLock<Regex> = LazyLock::new(|| ascii(r"(?i:<br ?/?>)(?:\r?\n)?|\n"));

/// Returns the lines of the address below a value that ends its line at `end`, up to the last with a street or a postcode.
pub fn block_below(text: &str, end: usize) -> Vec<Range<usize>> {
    let rest = &text[end..text.floor_char_boundary(end + MAX_BLOCK_LINES * MAX_BYTES)];
    let mut lines = LINE_BREAK.split(rest.as_bytes()).map_while(|line| str::from_utf8(line).ok());
    let Some(own) = lines.next() else { return Vec::new() };
    let has_next_column = own.contains(char::is_alphanumeric);
    if has_next_column && !own.starts_with(GUTTER) {
        return Vec::new();
    }
    let before = &text[text.ceil_char_boundary(end.saturating_sub(MAX_BYTES))..end];
    let is_diff = before.rsplit_once('\n').is_some_and(|(_, own)| own.starts_with(['+', '-', ' ']));
    let is_labelled =
        before.rsplit('\n').next().is_some_and(|own| own.to_ascii_lowercase().contains("address"));
    let mut block = Vec::new();
    let mut confirmed = 0;
    let mut contacts = 0;
    for line in lines {
        let (line, after_element) = line.split_once("</").unwrap_or((line, ""));
        let (line, ends_cell) = before_end_of_cell(line);
        let whole = margins::content(line, is_diff);
        let whole = if has_next_column { first_column(whole) } else { whole };
        let whole = ["- ", "* "].iter().find_map(|bullet| whole.strip_prefix(bullet)).unwrap_or(whole);
        if confirmed == 0 && contacts < MAX_CONTACT_LINES && after_element.is_empty() && is_contact(whole) {
            contacts += 1;
            // What stood above it is a job or a firm.
            block.clear();
            continue;
        }
        let content = address_among_details(whole);
        let has_details = content.len() < whole.len();
        let content =
            LATER_CONTACT.find(content.as_bytes()).map_or(content, |label| &content[..label.start()]);
        let start = content.as_ptr().addr() - text.as_ptr().addr();
        let content = content.trim_ascii_end().trim_end_matches([',', '\\']);
        if content.split_once(':').is_some_and(|(label, _)| is_among(&POSTCODE_LABELS, label)) && is_labelled
        {
            confirmed = block.len();
        }
        if !may_be_line(content) || !content.starts_with(char::is_alphanumeric) {
            break;
        }
        block.push(start..start + content.len());
        if is_address(content) || has_street_and_town(content) || TOWN.is_match(content.as_bytes()) {
            confirmed = block.len();
        }
        if !after_element.is_empty() || ends_cell || has_details || block.len() == MAX_BLOCK_LINES {
            break;
        }
    }
    block.truncate(confirmed);
    block
}

/// Returns a line without the quote that ends a cell of CSV and the cells after it, and whether it had one.
fn before_end_of_cell(line: &str) -> (&str, bool) {
    match line.split_once('"') {
        Some((own, rest)) if rest.trim_ascii().is_empty() || rest.starts_with([',', ';', '\t']) => {
            (own, true)
        }
        _ => (line, false),
    }
}

/// Returns a line without what is printed beside it, as the totals beside a payslip's address.
fn first_column(line: &str) -> &str {
    line.split(GUTTER).next().unwrap_or(line)
}

/// Returns the phone number of digits alone in the line below an address, which ends at `end`, or below its country.
pub fn phone_below(text: &str, end: usize) -> Option<Range<usize>> {
    let lines =
        text[end..text.floor_char_boundary(end + MAX_BYTES)].lines().skip(1).take(2).map(str::trim_ascii);
    let phone =
        lines.take_while(|line| !line.is_empty()).find(|line| plausible::plain_national_phone(line))?;
    let start = phone.as_ptr().addr() - text.as_ptr().addr();
    Some(start..start + phone.len())
}

/// Returns the numbers in groups that dots set off from an e-mail address, as at the head of a CV: `612 345 678 · xa@example.org`.
pub fn phones_beside(text: &str, address: Range<usize>) -> impl Iterator<Item = Range<usize>> {
    let is_in_number = |sign: char| sign.is_ascii_digit() || sign == ' ';
    let near = text.ceil_char_boundary(address.start.saturating_sub(MAX_BYTES));
    let before = DOTS.iter().find_map(|dot| text[near..address.start].strip_suffix(dot));
    let before = before.map(|before| &before[before.trim_end_matches(is_in_number).len()..]);
    let rest = &text[address.end..text.floor_char_boundary(address.end + MAX_BYTES)];
    let after = DOTS.iter().find_map(|dot| rest.strip_prefix(dot));
    let after = after.map(|after| &after[..after.len() - after.trim_start_matches(is_in_number).len()]);
    let is_phone = |number: &&str| number.contains(' ') && PHONE_DIGITS.contains(&digits(number).len());
    before.into_iter().chain(after).map(str::trim_ascii).filter(is_phone).map(move |phone| {
        let start = phone.as_ptr().addr() - text.as_ptr().addr();
        start..start + phone.len()
    })
}

fn is_contact(line: &str) -> bool {
    line.len() <= MAX_BYTES && CONTACT.is_match(line.as_bytes())
}

/// Returns the street and the town that follow an identifier, which ends at `end`, in its line: `…@example.org - 12 Fore St, Truro TR1 2AB`.
pub fn after_identifier(text: &str, end: usize) -> Option<Range<usize>> {
    let rest = text[end..].strip_prefix([')', '>']).unwrap_or(&text[end..]);
    let rest =
        TOWN_SEPARATORS.iter().chain(&["; ", " | "]).find_map(|separator| rest.strip_prefix(separator))?;
    let line = rest[..rest.floor_char_boundary(MAX_BYTES)].lines().next()?;
    let start = text.len() - rest.len();
    leading_address(line).pop().map(|span| start + span.start..start + span.end)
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
        let indented = named_lines::after_greeting(indented).unwrap_or(indented);
        let written = first_column(&indented[..indented.floor_char_boundary(MAX_BYTES)])
            .trim_ascii_end()
            .trim_end_matches([',', '\\']);
        let name = if written.ends_with(['*', '_']) { named_lines::undecorated(written) } else { written };
        if end < floor || name.len() > MAX_NAME_BYTES || !plausible::full_name(name) || is_closing(name) {
            continue;
        }
        let name_start = name.as_ptr().addr() - text.as_ptr().addr();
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
    let is_street_above_town = |[street, town]: &[&str; 2]| {
        (is_house(street) || ends_with_house(street)) && TOWN.is_match(town.as_bytes()) && !may_be_year(town)
    };
    let has_both =
        lines.iter().any(|line| has_street_and_town(line)) || lines.array_windows().any(is_street_above_town);
    let has_street = has_both || lines.iter().any(|line| is_address(line));
    let has_town = has_both || lines.iter().any(|line| TOWN.is_match(line.as_bytes()));
    let is_person =
        has_title || given_names::has_given_name(name) || (has_street && has_personal_label(below));
    let has_parts = lines.len() > 1 || lines.iter().any(|line| line.matches(',').count() > 1);
    let is_address = (has_street && (has_town || is_person)) || (has_town && is_person && has_parts);
    is_address && (has_title || !places::names_place(name))
}

/// Returns whether a line reads like `2024 March`. A Dutch postcode has two capitals after such a number.
fn may_be_year(line: &str) -> bool {
    let Some((number, rest)) = line.split_once(' ') else { return false };
    matches!(number.parse(), Ok(1900..2100_u32)) && !rest.chars().take(2).all(char::is_uppercase)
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
