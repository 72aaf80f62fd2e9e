//! Adds the values of a text that have no key, and that its layout gives away.

use std::ops::Range;

use aesp_data_types::keys::Key;
use aesp_decode::{folding::Folded, json::Leaf, mime};
use aesp_records::{Event, Form};
use aesp_scan::{BY_KEY, Basis, Hit, rule_names};
use aesp_values::{diffs, ldif, named_lines, passwords, postal, settings, speakers};

use super::{Evidence, addressees, headless, homes};
use crate::{Error, parts::Part};

/// The confidence of a name that only its line's place gives away.
const BY_PLACE: f32 = 0.3;
/// What notes put between a login and its password.
const LOGIN_SEPARATORS: [&str; 4] = [" / ", " - ", " – ", ":"];

impl<'d> Evidence<'d> {
    /// Adds them to `scratch`, which stays in order. `identifiers` are the text's.
    pub(super) fn read_unkeyed(
        &mut self,
        string: &Leaf<'_>,
        has_lines: bool,
        events: &[Event<'_>],
        identifiers: &[Hit<'d>],
    ) {
        let text = string.text;
        if has_lines {
            self.may_have_blob |= mime::may_have_parts(text);
            self.read_hunks(string);
            self.add_found("PERSON", BY_KEY, ldif::encoded_names(text));
        }
        let ends = value_ends(events);
        let homes = homes::find(text, identifiers, &ends);
        self.add_found("LOCATION", headless::CONFIDENCE, homes.lines);
        self.add_found("PERSON", addressees::CONFIDENCE, homes.names);
        if !identifiers.is_empty() {
            self.add_found("PERSON", addressees::CONFIDENCE, addressees::names(text, events, identifiers));
            for entry in addressees::listed(text, identifiers) {
                self.parts.push(Part::line(string.in_input(entry.name.start)..string.in_input(entry.end)));
                self.add_found("PERSON", addressees::CONFIDENCE, [entry.name]);
            }
            let passwords = identifiers.iter().filter_map(|login| {
                let end = ends.get(ends.partition_point(|end| *end <= login.end + " / ".len()));
                password_after(&text[..end.copied().unwrap_or(text.len())], login)
            });
            self.add_found("PASSWORD", BY_KEY, passwords);
            let addresses = identifiers.iter().filter(|hit| hit.data_type.name == "EMAIL_ADDRESS");
            let phones =
                addresses.flat_map(|address| postal::phones_beside(text, address.start..address.end));
            self.add_found("PHONE_NUMBER", headless::CONFIDENCE, phones);
        }
        for cell in headless::personal_cells(text, events, identifiers) {
            let hit = self.hit_of(cell.data_type, headless::CONFIDENCE, cell.span);
            self.scratch.extend(hit.map(|hit| hit.by(rule_names::COLUMN)));
        }
        self.scratch.sort_by_key(|hit| hit.start);
    }

    /// Judges again the phone numbers in `scratch` whose plus is the mark of an added line.
    pub(super) fn drop_diff_marks(&mut self, text: &str) -> Result<(), Error> {
        let begins_line =
            |hit: &Hit<'_>| text[hit.start..].starts_with('+') && text[..hit.start].ends_with('\n');
        if !self.scratch.iter().any(begins_line) {
            return Ok(());
        }
        let Some(hunk) = text.find("@@ -") else { return Ok(()) };
        let is_marked =
            |hit: &mut Hit<'_>| hit.start > hunk && begins_line(hit) && hit.data_type.name == "PHONE_NUMBER";
        for marked in Vec::from_iter(self.scratch.extract_if(.., is_marked)) {
            let start = marked.start + 1;
            let own = self.forms(Key::default(), &text[start..marked.end])?;
            self.scratch.extend(own.into_iter().map(|hit| Hit {
                start: start + hit.start,
                end: start + hit.end,
                ..hit
            }));
        }
        self.scratch.sort_by_key(|hit| hit.start);
        Ok(())
    }

    /// Notes the passages of a diff, and adds the passwords that lost their keys at the edges.
    fn read_hunks(&mut self, string: &Leaf<'_>) {
        let passages = diffs::passages(string.text);
        if passages.is_empty() {
            return;
        }
        self.add_found("PASSWORD", BY_KEY, diffs::cut_passwords(string.text));
        self.add_found("PASSWORD", BY_KEY, diffs::nameless_values(string.text, &passages));
        let listed = passages.iter().skip(1).flat_map(|passage| settings::passwords_in(string.text, passage));
        self.add_found("PASSWORD", BY_KEY, listed);
        let in_input = |span: &Range<usize>| string.in_input(span.start)..string.in_input(span.end);
        self.layout.passages.extend(passages.iter().map(in_input));
    }

    /// Adds the addresses of letters and parcels, the names in letters and lists, and the speakers of a chat. `plain` is the text without its escaped letters.
    pub(super) fn add_letters_and_speakers(&mut self, text: &str, plain: Option<&Folded>) {
        let text = plain.map_or(text, |plain| &plain.text);
        let written = |span: Range<usize>| plain.map_or(span.clone(), |plain| plain.written(span));
        for block in postal::addressed_blocks(text).into_iter().chain(postal::addressed_blocks_in_html(text))
        {
            self.add_found("PERSON", addressees::CONFIDENCE, [written(block.name)]);
            let phone = block.lines.last().and_then(|last| postal::phone_below(text, last.end));
            self.add_found("PHONE_NUMBER", addressees::CONFIDENCE, phone.map(written));
            self.add_found("LOCATION", addressees::CONFIDENCE, block.lines.into_iter().map(written));
        }
        self.add_found("PERSON", addressees::CONFIDENCE, speakers::names(text).into_iter().map(written));
        // A name that a record or an earlier result has keeps that evidence, and with it its owner.
        self.add_found(
            "PERSON",
            BY_PLACE,
            named_lines::names(text).into_iter().map(|name| written(before_closing_quote(text, name))),
        );
    }

    /// Adds the name that an address begins with. The address covers it, but it is sought elsewhere too.
    pub(super) fn add_addressee(&mut self, address: &Hit<'_>, text: &str) {
        let name = postal::addressee(&text[address.start..address.end]);
        let span = name.map(|name| address.start + name.start..address.start + name.end);
        self.add_found("PERSON", addressees::CONFIDENCE, span);
    }

    pub(super) fn add_found(
        &mut self,
        data_type: &str,
        confidence: f32,
        spans: impl IntoIterator<Item = Range<usize>>,
    ) {
        for span in spans {
            let hit = self.hit_of(data_type, confidence, span);
            self.scratch.extend(hit);
        }
    }

    fn hit_of(&self, data_type: &str, confidence: f32, span: Range<usize>) -> Option<Hit<'d>> {
        let data_type = self.detector.data_type(data_type)?;
        Some(Hit::new(span.start, span.end, data_type, confidence, Basis::Surroundings))
    }
}

/// Leaves out the quote that ends a cell whose last line is a name.
fn before_closing_quote(text: &str, name: Range<usize>) -> Range<usize> {
    let is_closed = text[name.clone()].strip_suffix('"').is_some_and(|rest| !rest.contains('"'));
    name.start..name.end - usize::from(is_closed)
}

/// Returns where the cells and other values of data end, in order.
fn value_ends(events: &[Event<'_>]) -> Vec<usize> {
    let mut ends = Vec::new();
    for event in events {
        if let Event::Value(value) = event
            && value.form == Form::Data
        {
            ends.push(value.span.end);
        }
    }
    ends.sort_unstable();
    ends
}

/// Returns the password after an e-mail address: `ada@example.org / Heron2026x`.
fn password_after(text: &str, login: &Hit<'_>) -> Option<Range<usize>> {
    let rest = LOGIN_SEPARATORS.iter().find_map(|separator| text[login.end..].strip_prefix(separator))?;
    let start = text.len() - rest.len();
    let word =
        rest[..rest.floor_char_boundary(passwords::MAX_BYTES + 1)].split(char::is_whitespace).next()?;
    let word = word.split("\\n").next()?.trim_end_matches([',', '.', ')', '`', '"', '\'']);
    (login.data_type.name == "EMAIL_ADDRESS" && passwords::is_mixed(word))
        .then_some(start..start + word.len())
}
