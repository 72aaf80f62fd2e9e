//! Collects what the readers of documents find, and the ranges that they have read.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes, Form, Input, Key, Records, Value, Vocabulary};

/// A container that has no value yet.
struct Opening<'t> {
    key: Key<'t>,
    container: Container,
    start: usize,
}

/// Adds to [`Records`], and leaves out the containers that stay empty.
pub(super) struct Writer<'t, 'r> {
    pub(super) text: &'t str,
    vocabulary: &'r dyn Vocabulary,
    records: &'r mut Records<'t>,
    openings: Vec<Opening<'t>>,
    read: Vec<Range<usize>>,
}

impl<'t, 'r> Writer<'t, 'r> {
    pub(super) fn new(input: Input<'t, 'r>, records: &'r mut Records<'t>) -> Self {
        let Input { text, vocabulary, .. } = input;
        Self { text, vocabulary, records, openings: Vec::new(), read: Vec::new() }
    }

    pub(super) fn is_secret(&self, key: &str) -> bool {
        self.vocabulary.is_secret(key)
    }

    pub(super) fn knows(&self, key: &str) -> bool {
        self.vocabulary.knows(key)
    }

    pub(super) fn is_field(&self, key: &str) -> bool {
        self.vocabulary.is_field(key)
    }

    pub(super) fn is_form(&self, rows: &mut dyn Iterator<Item = [&str; 2]>) -> bool {
        self.vocabulary.is_form(rows)
    }

    pub(super) fn open(&mut self, key: Key<'t>, container: Container, start: usize) {
        self.openings.push(Opening { key, container, start });
    }

    pub(super) fn value(&mut self, value: Value<'t>) {
        if value.span.is_empty() {
            return;
        }
        for opening in self.openings.drain(..) {
            self.records.open(opening.key, opening.container, opening.start);
        }
        self.records.value(value);
    }

    /// Adds data under a key that the format implies.
    pub(super) fn field(&mut self, key: &'t str, span: Range<usize>, escapes: Escapes) {
        self.value(Value { key: Some(Cow::Borrowed(key)), span, form: Form::Data, escapes });
    }

    pub(super) fn close(&mut self, end: usize) {
        if self.openings.pop().is_none() {
            self.records.close(end);
        }
    }

    /// Notes that no other reader needs to see a range.
    pub(super) fn mark_read(&mut self, range: Range<usize>) {
        if !range.is_empty() {
            self.read.push(range);
        }
    }

    /// Returns the ranges that were read, in order. Those with only white space between them are joined.
    pub(super) fn finish(mut self) -> Vec<Range<usize>> {
        let bytes = self.text.as_bytes();
        self.read.sort_by_key(|range| range.start);
        self.read.dedup_by(|next, last| {
            let joins = next.start <= last.end || bytes[last.end..next.start].trim_ascii_start().is_empty();
            if joins {
                last.end = last.end.max(next.end);
            }
            joins
        });
        self.read
    }
}
