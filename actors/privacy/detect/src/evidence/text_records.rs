//! Judges the records that a string holds as text: a table, a configuration file, markup, source code.

use std::{
    mem::{replace, take},
    ops::Range,
};

use aesp_records::{Escapes, Event, Form, Vocabulary};

use super::{
    Evidence, prose,
    scope::{PERSONAL, Scope},
};
use crate::{
    Error,
    hit::{Basis, Hit},
    json::{Leaf, Written},
    keys::{Key, Keys},
    labels::Labels,
    parts::Part,
    replay::replay,
    schema::Declared,
};

/// No shorter text has a key and a value: `pw=abc`.
const MIN_BYTES: usize = 6;
/// How far from other personal data a line such as `Name: …` stands at most.
const NEIGHBOUR_BYTES: usize = 300;
/// With how many hits in its written form a decoded value is compared.
const MAX_COMPARED: usize = 16;

struct KnownKeys<'d> {
    keys: &'d Keys,
    /// A key such as `order_id` matters only if the text has a hit that it could disprove.
    has_hits: bool,
}

impl Vocabulary for KnownKeys<'_> {
    fn knows(&self, key: &str) -> bool {
        let key = self.keys.read(key.as_bytes());
        key.is_field() || (self.has_hits && key.is_serial())
    }
}

/// The hits of a string as a whole, in order, while its records are judged.
#[derive(Default)]
pub(super) struct Patterns<'d> {
    hits: Vec<Hit<'d>>,
    /// For each, whether it is all of a value, which has then kept or dropped it.
    is_taken: Vec<bool>,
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
        self.is_taken[index] = true;
        Some(hit)
    }

    /// Returns whether personal data stands near a span, in the same paragraph.
    fn has_personal_neighbour(&self, text: &str, span: &Range<usize>) -> bool {
        let next = self.overlapping(span).start;
        self.hits[next.saturating_sub(2)..].iter().take(4).any(|hit| {
            let between = &text[hit.start.min(span.start)..hit.start.max(span.start)];
            between.len() <= NEIGHBOUR_BYTES && hit.is_personal(text) && !between.contains("\n\n") && !between.contains("\n\r\n")
        })
    }

    fn into_rest(self) -> impl Iterator<Item = Hit<'d>> {
        self.hits.into_iter().zip(self.is_taken).filter_map(|(hit, is_taken)| (!is_taken).then_some(hit))
    }
}

impl<'d> Evidence<'d> {
    /// Judges the records in a string, whose own hits are in `scratch`. Those that no value has taken stay there.
    #[inline]
    pub(super) fn read_records(&mut self, scope: &Scope<'d>, string: &Leaf<'_>) -> Result<(), Error> {
        if string.text.len() < MIN_BYTES || !matches!(scope.declared, Declared::Nothing) {
            return Ok(());
        }
        let vocabulary = KnownKeys { keys: &self.detector.keys, has_hits: !self.scratch.is_empty() };
        let records = aesp_records::read(string.text, &vocabulary);
        let events = records.events();
        if !events.is_empty() {
            let hits = take(&mut self.scratch);
            self.patterns = Patterns { is_taken: vec![false; hits.len()], hits };
            self.judge_events(scope, events, string)?;
            self.scratch.extend(take(&mut self.patterns).into_rest());
        }
        if !self.scratch.is_empty() && string.text.contains('\n') {
            self.add_lines(events, string);
        }
        Ok(())
    }

    fn judge_events(&mut self, scope: &Scope<'d>, events: &[Event<'_>], text: &Leaf<'_>) -> Result<(), Error> {
        let detector = self.detector;
        let outer_labels = replace(&mut self.labels, Labels::of_text(&detector.keys, events, text)?);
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
        let whole = self.patterns.take(&span).map(|hit| Hit { start: 0, end: value.text.len(), ..hit });
        if key.matters() || is_decoded || self.detector.tenant.is_some() {
            self.scan(scope, key, &value)?;
        }
        let is_disproved = key.is_serial() && self.scratch.is_empty() && whole.is_some_and(|hit| hit.basis == Basis::Form);
        let seen = &self.patterns.hits[overlapping.clone()];
        self.scratch.retain(|hit| {
            let found = &value.text[hit.start..hit.end];
            let is_seen = || seen.iter().take(MAX_COMPARED).any(|other| &string[other.start..other.end] == found);
            hit.basis == Basis::Surroundings || (is_decoded && !hit.is_shield() && !is_seen())
        });
        self.scratch.extend(if is_disproved { None } else { whole });
        self.marks += usize::from(!overlapping.is_empty());
        self.weigh(scope, key, &value, !overlapping.is_empty());
        if is_prose && key.weak.is_some() && self.patterns.has_personal_neighbour(string, &span) {
            scope.shows |= PERSONAL;
        }
        self.keep_all(&value)?;
        if is_decoded { self.read_quoted(scope, &value) } else { Ok(()) }
    }

    /// Reads the records in a value whose quotes hid them from the readers, such as JSON in a cell.
    fn read_quoted(&mut self, scope: &Scope<'d>, value: &Leaf<'_>) -> Result<(), Error> {
        let is_outermost = value.within.is_some_and(|within| within.written.is_none());
        let is_escaped = |written: Written| matches!(written.escapes, Escapes::Backslash | Escapes::Doubled(_) | Escapes::References);
        if !is_outermost || value.form() != Form::Data || !value.written.is_some_and(is_escaped) {
            return Ok(());
        }
        let vocabulary = KnownKeys { keys: &self.detector.keys, has_hits: false };
        self.judge_events(scope, aesp_records::read(value.text, &vocabulary).events(), value)
    }

    /// Makes a record of each line whose hits lie in no other record.
    fn add_lines(&mut self, events: &[Event<'_>], string: &Leaf<'_>) {
        let bytes = string.text.as_bytes();
        let mut covered = covered(events).into_iter().peekable();
        let mut done = 0;
        for hit in &self.scratch {
            while let Some(record) = covered.next_if(|record| record.start <= hit.start) {
                done = done.max(record.end);
            }
            if hit.start < done {
                continue;
            }
            let start = memchr::memrchr(b'\n', &bytes[done..hit.start]).map_or(done, |at| done + at + 1);
            done = memchr::memchr(b'\n', &bytes[hit.end..]).map_or(bytes.len(), |at| hit.end + at);
            self.parts.push(Part::line(string.in_input(start)..string.in_input(done)));
        }
    }
}

/// Returns a name or an address of a query string with its spaces. In other values a plus is more likely itself.
fn with_spaces(key: Key<'_>, value: &Leaf<'_>) -> Option<String> {
    let rule = key.rules.first().map(|rule| &**rule).or(key.weak)?;
    let is_query = value.written?.escapes == Escapes::Percent;
    let has_spaces = is_query && matches!(rule.row.name, "PERSON" | "LOCATION") && !value.text.contains('@');
    has_spaces.then(|| value.text.replace('+', " "))
}

/// Returns the spans of the containers that hold values themselves, by their starts.
fn covered(events: &[Event<'_>]) -> Vec<Range<usize>> {
    let mut open = Vec::new();
    let mut spans = Vec::new();
    for event in events {
        match event {
            Event::Open { start, .. } => open.push((*start, false)),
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
