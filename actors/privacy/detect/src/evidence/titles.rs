//! Finds the name that heads a person's labelled lines: `## John Smith`, and below it `- Email: …`.

mod html;
mod siblings;

use std::ops::Range;

use aesp_data_types::rule::is_among;
use aesp_decode::json::Leaf;
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{entries, everyday, given_names, mailbox::Mailbox, margins, named_lines, plausible};

use super::{
    Evidence,
    sections::{self, Section},
    unlisted,
};
use crate::parts::Part;

/// How far above an identifier its heading begins at most, if many other identifiers lie between them.
const MAX_DISTANCE_BYTES: usize = 512;
/// The same if fewer do than one person has at most.
const MAX_ENTRY_BYTES: usize = 4_096;
const MAX_OWN_IDENTIFIERS: usize = 4;
/// How many lines without a label a signature has below its name: a job, a company or an address.
const MAX_JOB_LINES: usize = 3;
const MAX_JOB_BYTES: usize = 80;
const MAX_LEVEL: usize = 6;
const CONTACT_SEPARATORS: [&str; 3] = [" | ", " · ", " • "];
/// What stands between a person's name and her own details.
#[rustfmt::skip]
const SUBHEADINGS: [&str; 10] = [
    "contact", "contact details", "contact info", "contact information", "details", "personal", "personal details", "personal information",
    "profile", "about",
];

/// The parts of a form have these in their headings.
#[rustfmt::skip]
const FORM_WORDS: [&str; 28] = [
    "contact", "contacts", "details", "info", "information", "data", "daten", "address", "profile", "record", "applicant", "holder", "customer",
    "patient", "employee", "member", "person", "to", "form", "application", "registration", "email", "phone", "number", "life", "years",
    "history", "background",
];

/// How a title is set off. Only those of one style confirm each other.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Heading,
    Item,
    Plain,
}

impl Style {
    fn of(line: &str) -> Self {
        if (line.starts_with('#') && !is_subheading(line)) || names_section(line) {
            Self::Heading
        } else if named_lines::without_marks(line).len() < line.len() {
            Self::Item
        } else {
            Self::Plain
        }
    }
}

struct Title {
    name: Range<usize>,
    style: Style,
    /// Where the first labelled line below it has its colon.
    first_label: usize,
    /// Whether anything but its form says that it is a person's name.
    is_confirmed: bool,
    /// Where the last identifier below it begins.
    last_identifier: usize,
    /// How many of its identifiers are e-mail addresses.
    addresses: usize,
}

impl Title {
    fn new(text: &str, name: Range<usize>, style: Style, first_label: usize, identifier: &Hit<'_>) -> Self {
        let value = &text[name.clone()];
        let address = &text[identifier.start..identifier.end];
        let is_set_off = style == Style::Heading || (style == Style::Item && !is_form_heading(value));
        let is_born = || !is_form_heading(value) && has_birth_date(&text[name.end..]);
        let is_confirmed = given_names::has_given_name(value)
            || given_names::spells(address, value)
            || (is_set_off && (has_part_of(value, address) || is_born()));
        let addresses = usize::from(identifier.data_type.name == "EMAIL_ADDRESS");
        Self { name, style, first_label, is_confirmed, last_identifier: identifier.start, addresses }
    }

    /// Returns whether the other titles of its list may confirm it.
    fn may_be_name(&self, text: &str, identifier: &Hit<'_>) -> bool {
        let is_role = Mailbox::of(&text[identifier.start..identifier.end]).is_some_and(|one| one.is_role());
        !is_role && !is_form_heading(&text[self.name.clone()])
    }
}

impl<'d> Evidence<'d> {
    /// Adds the names above a text's identifiers as findings of their records, which are among the parts from `first_part` on.
    /// Returns the lines that those records have gained.
    pub(super) fn add_titles(
        &mut self,
        string: &Leaf<'_>,
        identifiers: &[Hit<'d>],
        first_part: usize,
    ) -> Vec<Range<usize>> {
        let mut sections = Vec::new();
        let mut heads = Vec::new();
        for Title { name, first_label, last_identifier, addresses, .. } in titles(string.text, identifiers) {
            let own_end = if addresses <= 1 { last_identifier + 1 } else { first_label };
            sections.push(Section {
                start: string.in_input(title_start(string.text, name.start)),
                head: string.in_input(name.start)..string.in_input(first_label),
                own_end: string.in_input(own_end),
                end: string.in_input(section_end(string.text, name.start)),
                has_record: false,
            });
            heads.push(name.start..first_label);
            let person = &self.detector.rules.builtin.person;
            let hit = Hit::new(name.start, name.end, person, unlisted::CONFIDENCE, Basis::Surroundings);
            self.keep(
                self.leaves,
                Hit { is_certain: true, ..hit.by(rule_names::RECORD) },
                &string.text[name],
            );
        }
        let missing = sections::missing_records(&self.parts[first_part..], &sections);
        self.parts.extend(missing);
        sections::join(&mut self.parts[first_part..], &mut sections);
        // Otherwise the name would make the whole text her record.
        let alone = sections.iter().filter(|section| !section.has_record);
        self.parts.extend(alone.map(|section| Part::line(section.head.clone())));
        heads
            .into_iter()
            .zip(sections)
            .filter_map(|(head, section)| section.has_record.then_some(head))
            .collect()
    }
}

fn titles(text: &str, identifiers: &[Hit<'_>]) -> Vec<Title> {
    let title = |(index, hit): (usize, &Hit<'_>)| {
        let earlier = index.checked_sub(MAX_OWN_IDENTIFIERS).map_or(0, |earlier| identifiers[earlier].start);
        let far = earlier.max(hit.start.saturating_sub(MAX_ENTRY_BYTES));
        let floor = text.ceil_char_boundary(far.min(hit.start.saturating_sub(MAX_DISTANCE_BYTES)));
        html::heading_above(text, floor, hit)
            .or_else(|| key_before(text, floor, hit))
            .or_else(|| title_above(text, floor, hit))
    };
    let mut titles: Vec<_> = identifiers.iter().enumerate().filter_map(title).collect();
    titles.dedup_by(|next, first| {
        let is_same = next.name.start == first.name.start;
        if is_same {
            first.is_confirmed |= next.is_confirmed;
            first.last_identifier = next.last_identifier;
            first.addresses += next.addresses;
        }
        is_same
    });
    // The other headings of a list of people are names too.
    for style in [Style::Heading, Style::Item, Style::Plain] {
        let alike = || titles.iter().filter(|title| title.style == style);
        if 3 * alike().filter(|title| title.is_confirmed).count() < alike().count() {
            titles.retain(|title| title.is_confirmed || title.style != style);
        }
    }
    siblings::add(text, &mut titles);
    titles
}

/// Returns where the line begins that has a title, or in HTML its element.
fn title_start(text: &str, name: usize) -> usize {
    text[..name].trim_end_matches(|sign: char| !sign.is_alphabetic() && !"\r\n>".contains(sign)).len()
}

/// Returns where the section ends whose heading has a name: in Markdown with its subsections or children, in HTML with its container.
fn section_end(text: &str, name: usize) -> usize {
    if text[..name].ends_with('>') {
        return html::card_end(text, name);
    }
    let marks = text[..name].trim_end_matches(' ');
    let level = marks.len() - marks.trim_end_matches('#').len();
    if !(1..=MAX_LEVEL).contains(&level) {
        let end = text[name..].find('\n').map_or(text.len(), |length| name + length);
        let last = entries::indented_end(text, title_start(text, name)..end);
        return if last > end { last } else { name };
    }
    let is_next = |at: &usize| text[at + 1..].bytes().take_while(|byte| *byte == b'#').count() <= level;
    let mut headings = text[name..].match_indices("\n#").map(|(at, _)| name + at);
    text[..headings.find(is_next).unwrap_or(text.len())].trim_end().len()
}

/// Returns the key of the object that an identifier stands in, if that key is a person's name: `'Ann Trew': {'email': …}`.
fn key_before(text: &str, floor: usize, identifier: &Hit<'_>) -> Option<Title> {
    let brace = floor + text[floor..identifier.start].rfind(['{', '}'])?;
    let key = text[floor..=brace].strip_suffix('{')?.trim_end_matches(' ');
    let key = key.strip_suffix(':').or(key.strip_suffix("=>"))?.trim_end_matches(' ');
    let quote = key.chars().next_back().filter(|sign| matches!(sign, '"' | '\''))?;
    let (before, name) = key.strip_suffix(quote)?.rsplit_once(quote)?;
    if named_lines::leading_person(name) != Some(name) || is_form_heading(name) {
        return None;
    }
    let start = floor + before.len() + 1;
    Some(Title::new(text, start..start + name.len(), Style::Item, brace + 1, identifier))
}

/// Returns the line above the labelled ones that an identifier stands in, if that line is a person's name.
fn title_above(text: &str, near: usize, identifier: &Hit<'_>) -> Option<Title> {
    // The end of a line may read as a name, where its label is cut off.
    let floor = if near == 0 { 0 } else { near + text[near..identifier.start].find('\n')? + 1 };
    let mut end = identifier.start;
    let mut first_label = None;
    if lists_contacts(text, identifier) {
        first_label = Some(identifier.start);
        end = text[floor..end].rfind('\n').map_or(floor, |at| floor + at + 1);
    }
    let mut job_lines = 0;
    // The highest line with a name's form, since a job has that form too.
    let mut unconfirmed = None;
    for whole in text[floor..end].split_inclusive('\n').rev() {
        let line = margins::content(whole, true);
        let start = end - line.len();
        end -= whole.len();
        // What stands above a mail ends the one before it.
        if line.starts_with("From: ") || line.starts_with("From ") && line.contains('@') {
            return None;
        }
        if let Some(first_label) = first_label
            && let Some(name) = name_in(line)
        {
            let name = start + name.start..start + name.end;
            let title = Title::new(text, name, Style::of(line), first_label, identifier);
            if title.is_confirmed || title.style == Style::Heading {
                return Some(title);
            }
            unconfirmed = Some(title).filter(|title| title.may_be_name(text, identifier));
        }
        let has_words = line.contains(char::is_alphanumeric);
        match label_end(line) {
            Some(colon) if job_lines == 0 => first_label = Some(start + colon),
            None if !has_words && unconfirmed.is_some() => break,
            None if !has_words || is_subheading(line) || is_drawer(line) => {}
            None if first_label.is_some() && job_lines == 0 && is_lone_address(line) => job_lines += 1,
            None if first_label.is_some() && job_lines < MAX_JOB_LINES && is_job(line) => job_lines += 1,
            _ => break,
        }
    }
    // No firm has a date of birth.
    unconfirmed
        .map(|title| Title { is_confirmed: has_birth_date(own_lines(&text[title.name.end..])), ..title })
}

/// Returns whether an identifier is an item of a line like that below the name in a CV: `Leeds | ann@example.org | 07700 900121`.
pub(super) fn lists_contacts(text: &str, identifier: &Hit<'_>) -> bool {
    let is_item =
        |sign: &&str| text[identifier.end..].starts_with(*sign) || text[..identifier.start].ends_with(*sign);
    let near = text.ceil_char_boundary(identifier.start.saturating_sub(MAX_JOB_BYTES));
    let is_row =
        || text[near..identifier.start].rsplit('\n').next().is_some_and(|line| line.starts_with('|'));
    CONTACT_SEPARATORS.iter().any(is_item) && !is_row()
}

/// Returns where a line, or a row of two cells, has the sign after its label. A drawer of Org mode, such as `:PROPERTIES:`, is none.
fn label_end(line: &str) -> Option<usize> {
    let word = line.find(char::is_alphanumeric)?;
    let bars = if line.ends_with('\n') { 3 } else { 2 };
    let is_field = line.starts_with('|') && line.matches('|').count() == bars;
    let end = word + line[word..].find(|sign| matches!(sign, ':' | '=') || (is_field && sign == '|'))?;
    (!is_drawer(line)).then_some(end)
}

fn is_drawer(line: &str) -> bool {
    line.starts_with(':') && line.trim_end_matches(['\r', '\n']).ends_with(':')
}

/// Returns whether a line is short, and neither a sentence nor a heading.
fn is_job(line: &str) -> bool {
    let words = line.trim_matches([' ', '-', '*', '_', '\r', '\n']);
    words.len() <= MAX_JOB_BYTES
        && words.starts_with(|first: char| first.is_uppercase() || first.is_ascii_digit())
        && !words.ends_with([',', '!', '?'])
}

fn is_lone_address(line: &str) -> bool {
    line.contains('@') && !line.trim_ascii_end().contains(' ')
}

/// Returns whether a line is a key of YAML or a section of INI, and has no word for a part of a form.
fn names_section(line: &str) -> bool {
    line.trim_ascii_end().ends_with([':', ']']) && !has_form_word(line)
}

fn has_form_word(words: &str) -> bool {
    words.split(|sign: char| !sign.is_alphabetic()).any(|word| is_among(&FORM_WORDS, word))
}

fn is_form_heading(words: &str) -> bool {
    has_form_word(words) || named_lines::has_stand_in(words) || everyday::is_ordinary_phrase(words)
}

fn is_subheading(line: &str) -> bool {
    line.starts_with(['#', '*'])
        && is_among(&SUBHEADINGS, line.trim_matches(|sign: char| !sign.is_alphabetic()))
}

/// Returns the words that a line begins with, if they have the form of a person's name.
fn name_in(line: &str) -> Option<Range<usize>> {
    let rest = named_lines::without_marks(line);
    let start = line.len() - rest.len();
    let rest = rest.trim_ascii_end().trim_end_matches([':', ']', '"', '=', '-', '#', ' ']);
    if rest.contains([':', '=']) {
        return None;
    }
    let is_inverted = |(surname, given): (&str, &str)| {
        !surname.contains(' ') && given_names::has_given_name(given) && plausible::full_name(rest)
    };
    let inverted = || rest.split_once(", ").is_some_and(is_inverted).then_some(rest);
    named_lines::leading_person(rest).or_else(inverted).map(|name| start..start + name.len())
}

/// Returns whether an e-mail address has a word of a name before its `@`, or only its initials.
fn has_part_of(name: &str, address: &str) -> bool {
    let Some(mailbox) = Mailbox::of(address).filter(|mailbox| !mailbox.is_role()) else {
        return false;
    };
    let local = address.split('@').next().unwrap_or_default();
    let initials: String = name.split(' ').filter_map(|word| word.chars().next()).collect();
    given_names::letters(local) == given_names::letters(&initials) || mailbox.beside(name).is_some()
}

/// Returns the rest of a paragraph.
fn own_lines(text: &str) -> &str {
    text[..text.floor_char_boundary(MAX_DISTANCE_BYTES)].split("\n\n").next().unwrap_or_default()
}

/// Returns whether the lines below a heading have a label of a date of birth.
fn has_birth_date(below: &str) -> bool {
    let section =
        below[..below.floor_char_boundary(MAX_DISTANCE_BYTES)].split("\n#").next().unwrap_or_default();
    let card = section.split("<h").next().unwrap_or_default();
    let last_tag = |line: &str| html::LABEL_ENDS[1..].iter().filter_map(|tag| line.rfind(tag)).max();
    let mut labels =
        card.split_inclusive('\n').filter_map(|line| Some(&line[..label_end(line).max(last_tag(line))?]));
    labels.any(|label| ["birth", "born", "dob", "geburt"].iter().any(|word| unlisted::has_word(label, word)))
}
