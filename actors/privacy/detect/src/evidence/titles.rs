//! Finds the name that heads a person's labelled lines: `## John Smith`, and below it `- Email: …`.

use std::ops::Range;

use aesp_data_types::rule::is_among;
use aesp_decode::json::Leaf;
use aesp_values::{given_names, mailbox::Mailbox, margins, places, plausible, things};

use super::{
    Evidence,
    sections::{self, Section},
    unlisted,
};
use crate::{
    hit::{Basis, Hit},
    rule_names,
};

/// How far above an identifier its heading begins at most.
const MAX_DISTANCE_BYTES: usize = 512;
/// How many lines without a label a signature has below its name: a job, a company or an address.
const MAX_JOB_LINES: usize = 3;
const MAX_JOB_BYTES: usize = 80;
const MAX_LEVEL: usize = 6;
/// The lines below these are the writer's.
const GREETINGS: [&str; 7] = ["Dear", "Hi", "Hello", "Hey", "Hallo", "Liebe", "Lieber"];
const CARD_ENDS: [&str; 9] = ["</div", "</section", "</article", "</td", "<h1", "<h2", "<h3", "<h4", "<h5"];
/// What stands between a person's name and her own details.
#[rustfmt::skip]
const SUBHEADINGS: [&str; 10] = [
    "contact", "contact details", "contact info", "contact information", "details", "personal", "personal details", "personal information",
    "profile", "about",
];

/// The parts of a form have these in their headings.
#[rustfmt::skip]
const FORM_WORDS: [&str; 18] = [
    "contact", "contacts", "details", "info", "information", "data", "daten", "address", "profile", "record", "applicant", "holder", "customer",
    "patient", "employee", "member", "person", "to",
];

struct Title {
    name: Range<usize>,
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
    fn new(name: Range<usize>, first_label: usize, is_confirmed: bool, identifier: &Hit<'_>) -> Self {
        let addresses = usize::from(identifier.data_type.name == "EMAIL_ADDRESS");
        Self { name, first_label, is_confirmed, last_identifier: identifier.start, addresses }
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
                head: string.in_input(name.start)..string.in_input(first_label),
                own_end: string.in_input(own_end),
                end: string.in_input(section_end(string.text, name.start)),
                has_record: false,
            });
            heads.push(name.start..first_label);
            let person = &self.detector.builtin.person;
            let hit = Hit::new(name.start, name.end, person, unlisted::CONFIDENCE, Basis::Surroundings);
            self.keep(
                self.leaves,
                Hit { is_certain: true, ..hit.by(rule_names::RECORD) },
                &string.text[name],
            );
        }
        sections::join(&mut self.parts[first_part..], &mut sections);
        heads
            .into_iter()
            .zip(sections)
            .filter_map(|(head, section)| section.has_record.then_some(head))
            .collect()
    }
}

fn titles(text: &str, identifiers: &[Hit<'_>]) -> Vec<Title> {
    let title = |hit| heading_above(text, hit).or_else(|| title_above(text, hit));
    let mut titles: Vec<_> = identifiers.iter().filter_map(title).collect();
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
    let confirmed = titles.iter().filter(|title| title.is_confirmed).count();
    if 3 * confirmed < titles.len() {
        titles.retain(|title| title.is_confirmed);
    }
    titles
}

/// Returns where the section ends whose heading has a name: in Markdown with its subsections, in HTML with its container. Any other name has none.
fn section_end(text: &str, name: usize) -> usize {
    if text[..name].ends_with('>') {
        let below = &text[name..text.floor_char_boundary(name + 2 * MAX_DISTANCE_BYTES)];
        return name + CARD_ENDS.iter().filter_map(|tag| below.find(tag)).min().unwrap_or(below.len());
    }
    let marks = text[..name].trim_end_matches(' ');
    let level = marks.len() - marks.trim_end_matches('#').len();
    if !(1..=MAX_LEVEL).contains(&level) {
        return name;
    }
    let is_next = |at: &usize| text[at + 1..].bytes().take_while(|byte| *byte == b'#').count() <= level;
    let mut headings = text[name..].match_indices("\n#").map(|(at, _)| name + at);
    text[..headings.find(is_next).unwrap_or(text.len())].trim_end().len()
}

/// Returns the line above the labelled ones that an identifier stands in, if that line is a person's name.
fn title_above(text: &str, identifier: &Hit<'_>) -> Option<Title> {
    let floor = text.ceil_char_boundary(identifier.start.saturating_sub(MAX_DISTANCE_BYTES));
    let mut end = identifier.start;
    let mut first_label = None;
    let mut job_lines = 0;
    for whole in text[floor..identifier.start].split_inclusive('\n').rev() {
        let line = margins::content(whole, true);
        let start = end - line.len();
        end -= whole.len();
        if let Some(first_label) = first_label
            && let Some(name) = name_in(line)
        {
            let name = start + name.start..start + name.end;
            let address = &text[identifier.start..identifier.end];
            let is_heading = (line.starts_with('#') && !is_subheading(line)) || names_section(line);
            let is_confirmed = is_person(&text[name.clone()], address)
                || (is_heading
                    && (has_part_of(&text[name.clone()], address) || has_birth_date(&text[name.end..])));
            if is_confirmed || is_heading {
                return Some(Title::new(name, first_label, is_confirmed, identifier));
            }
        }
        let has_words = line.contains(char::is_alphanumeric);
        match line.find([':', '=']) {
            Some(colon) if job_lines == 0 => first_label = Some(start + colon),
            None if !has_words || is_subheading(line) => {}
            None if first_label.is_some() && job_lines < MAX_JOB_LINES && is_job(line) => job_lines += 1,
            _ => return None,
        }
    }
    None
}

/// Returns whether a line is short, and neither a sentence nor a heading.
fn is_job(line: &str) -> bool {
    let words = line.trim_matches([' ', '*', '_', '\r', '\n']);
    words.len() <= MAX_JOB_BYTES
        && words.starts_with(|first: char| first.is_uppercase() || first.is_ascii_digit())
        && !words.ends_with([',', '!', '?'])
}

/// Returns the last heading of HTML before a labelled identifier, if it is a person's name.
fn heading_above(text: &str, identifier: &Hit<'_>) -> Option<Title> {
    let rest = &text[identifier.end..];
    if !rest.starts_with('<') {
        return None;
    }
    let floor = text.ceil_char_boundary(identifier.start.saturating_sub(MAX_DISTANCE_BYTES));
    let before = &text[floor..identifier.start];
    let is_heading =
        |end: &usize| before[end + "</h".len()..].starts_with(|level: char| level.is_ascii_digit());
    let end = before.rmatch_indices("</h").map(|(end, _)| end).find(is_heading)?;
    let start = before[..end].rfind('>')? + 1;
    let first_label = floor + end + before[end..].find(':')?;
    let is_name = is_person(&before[start..end], &text[identifier.start..identifier.end]);
    is_name.then(|| Title::new(floor + start..floor + end, first_label, true, identifier))
}

/// Returns whether a line is a key of YAML or a section of INI, and has no word for a part of a form.
fn names_section(line: &str) -> bool {
    line.trim_ascii_end().ends_with([':', ']'])
        && !line.split(|sign: char| !sign.is_alphabetic()).any(|word| is_among(&FORM_WORDS, word))
}

fn is_subheading(line: &str) -> bool {
    line.starts_with(['#', '*'])
        && is_among(&SUBHEADINGS, line.trim_matches(|sign: char| !sign.is_alphabetic()))
}

/// Returns the words that a line begins with, if they have the form of a person's name.
fn name_in(line: &str) -> Option<Range<usize>> {
    let rest = line.trim_start_matches(|sign: char| sign.is_ascii_digit() || "#*_-. [\"".contains(sign));
    let start = line.len() - rest.len();
    let rest = rest.trim_ascii_end().trim_end_matches([':', ']', '"']);
    if rest.contains([':', '=']) {
        return None;
    }
    let name = rest.split(['*', '_', '(', ',', '—', '–']).next()?.split(" - ").next()?.trim_end();
    let is_greeting = name.split(' ').next().is_some_and(|first| GREETINGS.contains(&first));
    let is_name =
        plausible::full_name(name) && !is_greeting && !places::names_place(name) && !things::names_task(name);
    is_name.then_some(start..start + name.len())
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

/// Returns whether the lines below a heading have a label of a date of birth.
fn has_birth_date(below: &str) -> bool {
    let section =
        below[..below.floor_char_boundary(MAX_DISTANCE_BYTES)].split("\n#").next().unwrap_or_default();
    let mut labels = section.lines().filter_map(|line| Some(line.split_once(':')?.0));
    labels.any(|label| ["birth", "born", "dob", "geburt"].iter().any(|word| unlisted::has_word(label, word)))
}

/// Returns whether words without a key are a person's name.
fn is_person(name: &str, identifier: &str) -> bool {
    plausible::full_name(name)
        && !places::names_place(name)
        && (given_names::has_given_name(name) || given_names::spells(identifier, name))
}
