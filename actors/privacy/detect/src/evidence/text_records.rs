//! Judges the records that a string holds as text: a table, a configuration file, markup, source code.

use std::{
    cell::OnceCell,
    mem::{replace, take},
    ops::Range,
};

use aesp_data_types::{
    keys::{Key, Keys, Role, Stem},
    prose,
};
use aesp_decode::{
    folding::Folded,
    json::{Leaf, Written},
    replay::replay,
};
use aesp_labels::Labels;
use aesp_records::{Escapes, Event, Form, Vocabulary, has_identifier};
use aesp_scan::{Basis, Hit, Scan, is_local_part, tenant};
use aesp_values::entries::item_end;

use super::{
    Evidence, addressees, contacts,
    enclosing::Enclosing,
    headless,
    maps::Map,
    plain_copy,
    scope::{NAMES_PERSON, PERSONAL, Scope},
    sections::{self, contact_block_end},
    titles,
    values::is_long_number,
};
use crate::{
    Error,
    parts::{Part, Relation},
    schema::Declared,
    value_spelling::pluses_as_spaces,
};

/// How far after a hit the end of its item of HTML is sought.
const MAX_ITEM_BYTES: usize = 512;
/// No shorter text has a key and a value: `pw=abc`.
const MIN_BYTES: usize = 6;
/// How far from other personal data a line such as `Name: …` stands at most.
const NEIGHBOUR_BYTES: usize = 300;
/// With how many hits in its written form a decoded value is compared.
const MAX_COMPARED: usize = 16;

pub(super) struct KnownKeys<'a> {
    keys: &'a Keys,
    text: &'a str,
    /// A key such as `order_id` matters only if the text has a hit that it could disprove.
    has_hits: bool,
    /// Whether a `kind` may be that of a Kubernetes Secret.
    has_secret: OnceCell<bool>,
}

impl<'a> KnownKeys<'a> {
    pub(super) fn new(keys: &'a Keys, text: &'a str, has_hits: bool) -> Self {
        Self { keys, text, has_hits, has_secret: OnceCell::new() }
    }
}

impl Vocabulary for KnownKeys<'_> {
    fn knows(&self, name: &str) -> bool {
        let key = self.keys.read(name.as_bytes());
        key.is_field()
            || key.role == Role::Signer
            || key.stem == Some(Stem::Birth)
            || Map::of_variable(self.keys, name).is_some()
            || Enclosing::of_path(self.keys, name).is_some()
            || (self.has_hits && key.is_serial())
            || aesp_data_types::unlisted::names_party(name)
            || name.eq_ignore_ascii_case("columns")
            || super::document_numbers::names_sort_code(name)
            || (name == "kind" && *self.has_secret.get_or_init(|| self.text.contains("Secret")))
    }

    fn is_field(&self, name: &str) -> bool {
        self.keys.read(name.as_bytes()).is_field()
    }

    fn is_name(&self, value: &str) -> bool {
        aesp_values::given_names::is_common_full_name(value)
    }

    fn is_form(&self, rows: &mut dyn Iterator<Item = [&str; 2]>) -> bool {
        aesp_labels::is_form(self.keys, rows)
    }

    fn is_secret(&self, name: &str) -> bool {
        let rule = self.keys.read(name.as_bytes()).rules.first();
        rule.is_some_and(|rule| rule.data_type.is_secret() && rule.row.parts.is_none())
    }

    fn is_free_text(&self, name: &str) -> bool {
        self.keys.read(name.as_bytes()).rules.first().is_some_and(|rule| tenant::is_field(rule))
    }
}

/// The hits of a string as a whole, in order, while its records are judged.
#[derive(Default)]
pub(super) struct Patterns<'d> {
    hits: Vec<Hit<'d>>,
    /// One for each hit.
    states: Vec<State>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Free,
    /// It is all of a value, which has then kept or dropped it.
    Taken,
    /// Its context belongs to another column.
    Disproved,
}

impl<'d> Patterns<'d> {
    fn overlapping(&self, span: &Range<usize>) -> Range<usize> {
        let first = self.hits.partition_point(|hit| hit.end <= span.start);
        first..self.hits.partition_point(|hit| hit.start < span.end).max(first)
    }

    /// Takes the hit that has exactly this span.
    fn take(&mut self, span: &Range<usize>) -> Option<Hit<'d>> {
        let index = self.overlapping(span).start;
        let hit = *self.hits.get(index).filter(|hit| (hit.start..hit.end) == *span)?;
        if self.states[index] == State::Disproved {
            return None;
        }
        self.states[index] = State::Taken;
        Some(hit)
    }

    /// Returns whether a hit that overlaps a span passes a test, and isn't disproved.
    pub(super) fn has(&self, span: &Range<usize>, test: impl Fn(&Hit<'d>) -> bool) -> bool {
        self.overlapping(span).any(|index| self.states[index] != State::Disproved && test(&self.hits[index]))
    }

    /// Disproves the hits that overlap a span and pass a test. Returns whether there were any.
    pub(super) fn disprove(&mut self, span: &Range<usize>, test: impl Fn(&Hit<'d>) -> bool) -> bool {
        let mut has_disproved = false;
        for index in self.overlapping(span) {
            if test(&self.hits[index]) {
                self.states[index] = State::Disproved;
                has_disproved = true;
            }
        }
        has_disproved
    }

    /// Returns whether personal data stands near a span, in the same paragraph.
    fn has_personal_neighbour(&self, text: &str, span: &Range<usize>) -> bool {
        let next = self.overlapping(span).start;
        self.hits[next.saturating_sub(2)..].iter().take(4).any(|hit| {
            let between = &text[hit.start.min(span.start)..hit.start.max(span.start)];
            between.len() <= NEIGHBOUR_BYTES
                && hit.is_personal(text)
                && !between.contains("\n\n")
                && !between.contains("\n\r\n")
        })
    }

    /// Returns whether a span is the label of a link to an address: `[mail](mailto:ada@example.org)`, or the same in HTML.
    fn is_linked_to_address(&self, text: &str, span: &Range<usize>) -> bool {
        let own = self.overlapping(span);
        let after = self.hits.get(own.end).and_then(|next| text.get(span.end..next.start));
        let previous = self.hits[..own.start].last().filter(|hit| text[..hit.start].ends_with("mailto:"));
        let before = previous.and_then(|hit| text.get(hit.end..span.start));
        after.is_some_and(|between| between.eq_ignore_ascii_case("](mailto:"))
            || before.is_some_and(|between| between.len() <= NEIGHBOUR_BYTES && !between.contains("</"))
    }

    fn into_rest(self) -> impl Iterator<Item = Hit<'d>> {
        self.hits
            .into_iter()
            .zip(self.states)
            .filter_map(|(hit, state)| (state == State::Free).then_some(hit))
    }
}

impl<'d> Evidence<'d> {
    /// Judges the records in a string, whose own hits are in `scratch`. Those that no value has taken stay there.
    #[inline]
    pub(super) fn read_records(
        &mut self,
        scope: &Scope<'d>,
        string: &Leaf<'_>,
        is_row: bool,
    ) -> Result<(), Error> {
        if string.text.len() < MIN_BYTES || !matches!(scope.declared, Declared::Nothing | Declared::Type(_)) {
            return Ok(());
        }
        self.drop_diff_marks(string.text)?;
        let vocabulary = KnownKeys::new(&self.detector.rules.keys, string.text, !self.scratch.is_empty());
        let plain = Folded::for_readers(string.text);
        let records =
            aesp_records::read(plain.as_ref().map_or(string.text, |plain| &plain.text), &vocabulary);
        let restored = plain.as_ref().map(|plain| plain_copy::restored(records.events(), plain));
        let events = restored.as_deref().unwrap_or(records.events());
        let is_in_row =
            |hit: &&Hit<'_>| hit.end - hit.start < string.text.len() && headless::is_identifier(hit);
        let identifiers: Vec<_> = self.scratch.iter().filter(is_in_row).copied().collect();
        let mut introduced = addressees::introduced(string.text, &self.scratch);
        introduced.extend(addressees::later_names(&self.detector.rules.keys, string.text, events));
        let mut heads = Vec::new();
        let may_have_title = |hit: &Hit<'_>| {
            titles::lists_contacts(string.text, hit) || string.text[hit.end..].starts_with("</")
        };
        if !events.is_empty() || identifiers.iter().any(may_have_title) {
            let is_headed = |hit: &&Hit<'_>| is_in_row(hit) || hit.data_type.name == "DATE_OF_BIRTH";
            let details: Vec<_> = self.scratch.iter().filter(is_headed).copied().collect();
            let hits = take(&mut self.scratch);
            self.patterns = Patterns { states: vec![State::Free; hits.len()], hits };
            let first_part = self.parts.len();
            self.judge_events(scope, events, string)?;
            heads = self.add_titles(string, &details, first_part);
            let mut entries = sections::of_entries(string, &identifiers, &self.parts[first_part..]);
            sections::join(&mut self.parts[first_part..], &mut entries);
            if self.parts.len() > first_part {
                self.add_subheadings(string, first_part);
            }
            self.scratch.extend(take(&mut self.patterns).into_rest());
        }
        let has_lines = memchr::memchr(b'\n', string.text.as_bytes()).is_some();
        if has_lines || (string.text.ends_with('>') && string.text.contains("<br")) {
            self.add_letters_and_speakers(string.text, plain.as_ref());
        }
        if has_lines || is_row || !identifiers.is_empty() || !introduced.is_empty() {
            self.add_found("PERSON", addressees::CONFIDENCE, introduced);
            self.read_unkeyed(string, has_lines, events, &identifiers);
        }
        if !self.scratch.is_empty() && (has_lines || (identifiers.len() > 1 && string.text.contains("</li>")))
        {
            self.add_lines(covered(events, heads), string);
        }
        Ok(())
    }

    fn judge_events(
        &mut self,
        scope: &Scope<'d>,
        events: &[Event<'_>],
        text: &Leaf<'_>,
    ) -> Result<(), Error> {
        let detector = self.detector;
        let outer_labels = replace(&mut self.labels, Labels::of_text(detector, events, text)?);
        let outer_members = take(&mut self.members);
        let mut root = scope.text(text.in_input(0), self.doubts.waiting());
        replay(events, text, self, &mut root)?;
        self.settle_record(&root);
        self.labels = outer_labels;
        self.members = outer_members;
        Ok(())
    }

    /// Judges a value of a text as a string of JSON is judged, except that the forms in it were found with the text around them.
    pub(super) fn text_value(&mut self, scope: &mut Scope<'d>, value: &Leaf<'_>) -> Result<(), Error> {
        let key = self.key_for(scope, value);
        let mut value = *value;
        let is_prose = value.form() == Form::Prose;
        if is_prose {
            value.text = prose::leading_value(key, value.text);
        }
        let spaced = with_spaces(key, &value);
        value.text = spaced.as_deref().unwrap_or(value.text);
        if value.text.is_empty() {
            return Ok(());
        }
        let span = value.in_string(0..value.text.len());
        let string = value.string().text;
        let is_decoded = value.text != &string[span.clone()];
        let overlapping = self.patterns.overlapping(&span);
        let had_foreign_context = !overlapping.is_empty()
            && (self.drop_foreign_context(scope, &value, &span)? | self.drop_overruns(&value, &span)?);
        let has_patterns = !overlapping.is_empty() && self.patterns.has(&span, |_| true);
        let whole = self.patterns.take(&span).map(|hit| Hit { start: 0, end: value.text.len(), ..hit });
        self.scan_by_key(scope, key, &value)?;
        self.scratch.retain(|hit| hit.basis == Basis::Surroundings);
        if had_foreign_context {
            // The dropped hits may have displaced others.
            let forms = self.forms(key, value.text)?;
            self.scratch.extend(forms);
        } else if is_decoded || (whole.is_none() && has_patterns && may_be_address(&value)) {
            let seen = &self.patterns.hits[overlapping.clone()];
            let is_new = |hit: &Hit<'_>| {
                let found = &value.text[hit.start..hit.end];
                !hit.is_shield()
                    && !seen.iter().take(MAX_COMPARED).any(|other| &string[other.start..other.end] == found)
            };
            let forms = self.forms(key, value.text)?;
            self.scratch.extend(forms.into_iter().filter(is_new));
        }
        if let Some(whole) = whole
            && !(key.is_serial() && whole.basis == Basis::Form && self.forms(key, value.text)?.is_empty())
        {
            self.scratch.push(whole);
        }
        if key.stem == Some(Stem::Contact) && !has_patterns {
            self.contact_details(key, &value);
        }
        if has_patterns || !self.scratch.is_empty() {
            self.text_remainder(scope, key, &value)?;
        }
        if has_patterns && whole.is_none() && !is_prose && value.text.len() <= contacts::MAX_BYTES {
            let name = Self::key_text(&self.labels, scope, &value);
            scope.shows |= contacts::shows(key, name, value.text, &self.forms(key, value.text)?);
        }
        self.marks += usize::from(has_patterns);
        self.weigh(scope, key, &value, has_patterns);
        if is_prose && key.weak.is_some() && self.patterns.has_personal_neighbour(string, &span) {
            scope.shows |= PERSONAL;
        }
        if scope.key.is_mail() && self.patterns.is_linked_to_address(string, &span) {
            scope.shows |= if key.names_third_party() { NAMES_PERSON } else { PERSONAL };
        }
        if !is_prose && !key.is_field() && value.text.contains('\n') {
            self.add_letters_and_speakers(value.text, None);
        }
        self.retype_addressee(&value);
        self.keep_all(&value)?;
        self.address_block(key, &value);
        self.note_document(scope, &value);
        if key.rules.is_empty() {
            self.judge_as_file(&value)?;
        }
        if is_decoded { self.read_quoted(scope, &value) } else { Ok(()) }
    }

    /// Ties JSON in a value to the value's record. Readers give it as a document of its own.
    fn note_document(&mut self, scope: &Scope<'d>, value: &Leaf<'_>) {
        let is_list = match value.text.as_bytes() {
            [b'[', .., b']'] => true,
            [b'{', .., b'}'] => false,
            _ => return,
        };
        let name = Self::key_text(&self.labels, scope, value);
        if !name.is_empty() && value.text.contains(['"', '\'']) {
            let relation = Relation::of(&self.detector.rules.keys, scope.key, name, is_list);
            let span = value.in_input(0)..value.in_input(value.text.len());
            self.parts.push(Part::cell(span, relation, !is_list));
        }
    }

    /// Returns what the forms give in a value that stands alone, less the lookalikes that its key disproves.
    pub(super) fn forms(&self, key: Key<'d>, value: &str) -> Result<Vec<Hit<'d>>, Error> {
        let mut hits = Vec::new();
        Scan::new(&self.detector.rules, value, &mut hits).run(
            Key { role: key.role, ..Key::default() },
            "",
            &self.budget,
        )?;
        Ok(hits)
    }

    /// Reads the records in a value whose quotes hid them from the readers, such as JSON in a cell.
    fn read_quoted(&mut self, scope: &Scope<'d>, value: &Leaf<'_>) -> Result<(), Error> {
        let is_outermost = value.within.is_some_and(|within| within.written.is_none());
        let is_escaped = |written: Written| match written.escapes {
            Escapes::Backslash | Escapes::Doubled(_) | Escapes::References | Escapes::Shell => true,
            Escapes::Percent => value.text.starts_with(['{', '[']) || value.text.contains(['=', ':', '\'']),
            _ => false,
        };
        if !is_outermost || value.form() != Form::Data || !value.written.is_some_and(is_escaped) {
            return Ok(());
        }
        let vocabulary = KnownKeys::new(&self.detector.rules.keys, value.text, false);
        self.judge_events(scope, aesp_records::read(value.text, &vocabulary).events(), value)
    }

    /// Makes a record of each line or block of contact details whose hits lie in no other record.
    fn add_lines(&mut self, covered: Vec<Range<usize>>, string: &Leaf<'_>) {
        let bytes = string.text.as_bytes();
        let mut covered = covered.into_iter().peekable();
        let mut done = 0;
        for (index, hit) in self.scratch.iter().enumerate() {
            while let Some(record) = covered.next_if(|record| record.start <= hit.start) {
                done = done.max(record.end);
            }
            if hit.start < done {
                continue;
            }
            let start = memchr::memrchr(b'\n', &bytes[done..hit.start]).map_or(done, |at| done + at + 1);
            if let Some(end) = html_item_end(string.text, start, hit.end) {
                done = end;
                self.parts.push(Part::line(string.in_input(start)..string.in_input(end)));
                continue;
            }
            done = memchr::memchr(b'\n', &bytes[hit.end..]).map_or(bytes.len(), |at| hit.end + at);
            done = contact_block_end(string.text, start..done, &self.scratch[index..]).unwrap_or(done);
            let end = item_end(string.text, start..done);
            self.parts.push(Part::line(string.in_input(start)..string.in_input(end)));
        }
    }
}

/// Returns the end of a list's item with an e-mail address, if another follows in its line. `hit_end` lies in it.
fn html_item_end(text: &str, start: usize, hit_end: usize) -> Option<usize> {
    const END_TAG: &str = "</li>";
    let rest = text[hit_end..text.floor_char_boundary(hit_end + MAX_ITEM_BYTES)].lines().next()?;
    let end = hit_end + rest.find(END_TAG)? + END_TAG.len();
    (text[end..].trim_start_matches(' ').starts_with("<li") && text[start..end].contains('@')).then_some(end)
}

/// Returns whether a value may be an e-mail address, of which the scan of its text saw only the end: `karen&liam@example.org`.
fn may_be_address(value: &Leaf<'_>) -> bool {
    value.form() != Form::Prose && value.text.split_once('@').is_some_and(|(local, _)| is_local_part(local))
}

/// Returns a value of a query string or a form with its spaces. In a secret or an e-mail address a plus is more likely itself.
fn with_spaces(key: Key<'_>, value: &Leaf<'_>) -> Option<String> {
    let is_document = value.text.starts_with(['{', '[']) || value.name().is_empty();
    if is_document && value.written?.escapes == Escapes::Percent {
        // A document may have any value, so a plus that was encoded stays.
        let is_space = |at: usize, sign| sign == '+' && value.in_string(at..at + 1).len() == 1;
        return Some(
            value.text.char_indices().map(|(at, sign)| if is_space(at, sign) { ' ' } else { sign }).collect(),
        );
    }
    if !value.text.contains('+') || value.text.contains('@') {
        return None;
    }
    let follows_equals = value.string().text[..value.in_string(0..0).start].ends_with('=');
    let is_encoded =
        value.written?.escapes == Escapes::Percent || (follows_equals && !value.text.contains(' '));
    let has_spaces = match key.rules.first().map(|rule| &**rule).or(key.weak) {
        // A Swedish number has a plus once its holder is 100.
        Some(rule) => !rule.data_type.is_secret() && rule.row.name != "SE_PERSONNUMMER",
        None => is_long_number(value.text),
    };
    (is_encoded && has_spaces).then(|| pluses_as_spaces(value.text))
}

/// Returns the spans of the containers that hold values themselves or are named by an identifier, with other `spans`, by their starts.
fn covered(events: &[Event<'_>], mut spans: Vec<Range<usize>>) -> Vec<Range<usize>> {
    let mut open = Vec::new();
    for event in events {
        match event {
            Event::Open { key, start, .. } => open.push((*start, key.as_deref().is_some_and(has_identifier))),
            Event::Value(_) => open.last_mut().into_iter().for_each(|(_, has_value)| *has_value = true),
            Event::Close { end } => {
                if let Some((start, true)) = open.pop() {
                    spans.push(start..*end);
                }
            }
        }
    }
    spans.sort_by_key(|span| span.start);
    spans
}
