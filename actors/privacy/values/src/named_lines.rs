//! Finds the names that a line's place gives away: in a letter's greeting, below its closing, in a list of people, and above a column.

use std::ops::Range;

use aesp_records::is_among;

use crate::{everyday, given_names::has_given_name, margins, names, places, plausible, things};

const MAX_LINE_BYTES: usize = 120;
/// Fewer common given names in a list are there by chance.
const MIN_GIVEN_NAMES: usize = 2;
#[rustfmt::skip]
const GREETINGS: [&str; 13] = [
    "Dear", "Hi", "Hello", "Hey", "Hallo", "Liebe", "Lieber", "Sehr geehrte", "Sehr geehrter", "Guten Tag", "Bonjour", "Cher", "Chère",
];
#[rustfmt::skip]
const CLOSINGS: [&str; 49] = [
    "thanks", "many thanks", "thank you", "thanks again", "thanks in advance", "thanks and regards", "thanks & regards", "best", "all the best",
    "cheers", "warmly", "with kind regards", "with best wishes", "sincerely yours", "respectfully", "br", "gruß", "grüße", "vielen dank", "mfg",
    "groeten", "merci", "saludos", "un saludo",
    "regards", "kind regards", "best regards", "warm regards", "best wishes", "sincerely", "yours sincerely", "yours faithfully", "yours truly",
    "mit freundlichen grüßen", "freundliche grüße", "viele grüße", "cordialement", "met vriendelijke groet",
    "beste grüße", "liebe grüße", "herzliche grüße", "bien cordialement", "met vriendelijke groeten", "cordiali saluti", "distinti saluti",
    "atentamente", "saludos cordiales", "atenciosamente", "med vänliga hälsningar",
];
#[rustfmt::skip]
const LIST_HEADINGS: [&str; 10] = [
    "attendees", "participants", "present", "in attendance", "absent", "apologies", "guests", "guest list", "teilnehmer", "anwesend",
];

/// The items of a list, so far.
#[derive(Default)]
struct List {
    is_headed: bool,
    items: usize,
    names: Vec<Range<usize>>,
}

impl List {
    fn into_people(self, text: &str) -> Vec<Range<usize>> {
        let given = self.names.iter().filter(|name| has_given_name(&text[(*name).clone()])).count();
        let is_of_people = self.is_headed || (given >= MIN_GIVEN_NAMES && 2 * given >= self.items);
        if is_of_people { self.names } else { Vec::new() }
    }
}

/// Returns those names of a text.
pub fn names(text: &str) -> Vec<Range<usize>> {
    let span_of = |name: &str| {
        let start = name.as_ptr().addr() - text.as_ptr().addr();
        start..start + name.len()
    };
    let mut found = Vec::new();
    let mut list = List::default();
    let mut above = "";
    for whole in text.lines().filter(|line| line.contains(char::is_alphabetic)) {
        let line = margins::content(&whole[..whole.floor_char_boundary(MAX_LINE_BYTES)], true).trim_ascii();
        let item = without_bullet(line);
        let name = leading_person(item.trim_start_matches('*')).filter(|name| !has_stand_in(name));
        // A letter may begin after a tag, or after the quote of its cell.
        found.extend(greeted(line).or_else(|| greeted(line.rsplit_once(['>', '"'])?.1)).map(span_of));
        found.extend(listed_after_heading(whole).map(span_of));
        if above.is_empty() || (above.starts_with('#') && above.trim_start_matches('#').starts_with(' ')) {
            found.extend(in_header(whole).into_iter().map(span_of));
        }
        found.extend(signer(above, line, name).map(span_of));
        if item.len() < line.len() || whole.starts_with("- ") || name == Some(line) {
            list.is_headed |=
                list.items == 0 && is_among(&LIST_HEADINGS, above.trim_matches(['#', '*', ':', ' ']));
            list.items += 1;
            list.names.extend(name.map(span_of));
        } else if list.items > 0 {
            found.extend(std::mem::take(&mut list).into_people(text));
        }
        above = line;
    }
    found.extend(list.into_people(text));
    found
}

/// Returns a line without the bullet or the number of a list's item.
pub fn without_bullet(line: &str) -> &str {
    let number = line.strip_prefix(['[', '(']).unwrap_or(line);
    let rest = number.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let item = if rest.len() < number.len() {
        rest.strip_prefix(['.', ')', ']'])
    } else {
        line.strip_prefix(['-', '*', '•', '◦', '–'])
    };
    item.and_then(|item| item.strip_prefix(' ')).unwrap_or(line)
}

/// Returns a line without the marks of a heading, an item or emphasis that it begins with.
pub fn without_marks(line: &str) -> &str {
    line.trim_start_matches(|sign: char| !sign.is_alphabetic() && !"<>{'`/|;,$@!?".contains(sign))
}

/// Returns a line without the marks of Markdown's headings, bullets and bold type.
pub fn undecorated(line: &str) -> &str {
    let line = without_bullet(line.trim_ascii());
    let heading = line.trim_start_matches('#').strip_prefix(' ').unwrap_or(line);
    let bold = |mark: &str| heading.strip_prefix(mark)?.strip_suffix(mark);
    bold("**").or_else(|| bold("__")).unwrap_or(heading)
}

/// Returns the full name that is all of a line, but for a remark.
pub fn leading_person(line: &str) -> Option<&str> {
    if !line.starts_with(char::is_uppercase) {
        return None;
    }
    let name = line.split(['*', '_', '(', ',', '<', '—', '–']).next()?.split(" - ").next()?.trim_end();
    let is_person = plausible::full_name(name)
        && !places::names_place(name)
        && !things::names_task(name)
        && !everyday::is_ordinary_phrase(name)
        && after_greeting(name).is_none();
    is_person.then_some(name)
}

/// Returns whether a name has a word such as `Customer` or `Office`.
pub fn has_stand_in(name: &str) -> bool {
    name.split(' ').any(everyday::is_stand_in)
}

/// Returns whether a word is one such as `Dear`.
pub fn is_greeting(word: &str) -> bool {
    GREETINGS.contains(&word)
}

/// Returns whether a line is one such as `Kind regards,`.
pub fn is_closing(line: &str) -> bool {
    is_among(&CLOSINGS, line.trim_end_matches([',', '.', '!']))
}

/// Returns the name below a closing, or after one in its line. `name` is the full name that the line begins with.
fn signer<'t>(above: &str, line: &'t str, name: Option<&'t str>) -> Option<&'t str> {
    let is_given_name = |word: &str| {
        word.starts_with(char::is_uppercase)
            && word.chars().all(char::is_alphabetic)
            && has_given_name(word)
            && everyday::is_distinctive(word)
    };
    // The text may end with the quote of its cell.
    let own = |line: &'t str| line.split('"').next().unwrap_or(line);
    let full_name = |line: &'t str| leading_person(own(line)).filter(|name| !has_stand_in(name));
    let given_name = |line: &'t str| Some(own(line)).filter(|word| is_given_name(word));
    if is_closing(above) && !is_closing(line) && !introduces_quote(line) {
        return name.or_else(|| full_name(line)).or_else(|| given_name(line));
    }
    let (closing, rest) = line.split_once(", ")?;
    if !is_closing(closing) {
        return None;
    }
    let rest = rest.trim_end_matches(['.', '!']);
    full_name(rest).filter(|name| *name == own(rest)).or_else(|| given_name(rest))
}

/// Returns whether a line begins like `On Mon, 4 Jan 2027`.
fn introduces_quote(line: &str) -> bool {
    ["On ", "Am ", "Le ", "Op ", "El ", "Il ", "Em "].iter().any(|word| line.starts_with(word))
        && plausible::has_digit(line)
}

/// Returns what follows the greeting that a text begins with.
pub(crate) fn after_greeting(text: &str) -> Option<&str> {
    GREETINGS.iter().find_map(|greeting| text.strip_prefix(greeting)?.strip_prefix(' '))
}

/// Returns the name in a line that is only a greeting, if it has a title or a common given name.
fn greeted(line: &str) -> Option<&str> {
    let words = line.strip_suffix([',', ':', '!'])?;
    let addressee = after_greeting(words)?;
    let is_name = addressee.starts_with(char::is_uppercase)
        && plausible::leading_name(addressee) == addressee
        && plausible::name(addressee);
    let name = names::after_salutation(addressee).unwrap_or(addressee);
    (is_name && has_given_name(addressee)).then_some(name)
}

/// Returns the names in a line such as `Present: Ann Trew (chair), Bo Quist`.
fn listed_after_heading(line: &str) -> impl Iterator<Item = &str> {
    let is_heading =
        |(label, _): &(&str, &str)| is_among(&LIST_HEADINGS, label.trim_matches(['#', '*', '-', '+', ' ']));
    let list = line.split_once(':').filter(is_heading).map_or("", |(_, list)| list);
    let items = list.split([',', ';']).flat_map(|item| item.split(" and "));
    items
        .filter_map(|item| leading_person(item.trim_matches(['*', ' ', '.', '\r'])))
        .filter(|name| !has_stand_in(name))
}

/// Returns the full names that head a table's columns, if two, and half of them, have a common given name.
fn in_header(line: &str) -> Vec<&str> {
    let Some(delimiter) = ['\t', '|', ';', ','].into_iter().find(|sign| line.contains(*sign)) else {
        return Vec::new();
    };
    let cells = line.split(delimiter).map(|cell| cell.trim_matches([' ', '"', '\r']));
    let names =
        Vec::from_iter(cells.filter(|cell| leading_person(cell) == Some(cell) && !has_stand_in(cell)));
    let given = names.iter().filter(|name| has_given_name(name)).count();
    if given >= MIN_GIVEN_NAMES && 2 * given >= names.len() { names } else { Vec::new() }
}
