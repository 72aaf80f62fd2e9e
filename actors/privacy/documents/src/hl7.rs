//! Messages of HL7 version 2. The patient is a record, with a record inside it for each other person.

mod fields;

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes};
use memchr::{memchr, memchr3};

use self::fields::{DataType, Field, Role};
use crate::{
    lines::{lines, trimmed},
    writer::Writer,
};

const ID_BYTES: usize = 3;
/// In formatted text.
const LINE_BREAK: &str = "\\.br\\";
/// What logs and strings write in place of the carriage return between segments.
const WRITTEN_BREAKS: [&str; 4] = ["\\r", "\\n", "<CR>", "&#13;"];

#[derive(Clone, Copy)]
struct Delimiters {
    field: u8,
    component: u8,
    repetition: u8,
    subcomponent: u8,
}

impl Delimiters {
    const USUAL: Self = Self { field: b'|', component: b'^', repetition: b'~', subcomponent: b'&' };

    /// Reads those that a message's header declares.
    fn of_header(segment: &[u8]) -> Option<Self> {
        let [b'M', b'S', b'H', field, component, repetition, escape, last, ..] = *segment else {
            return None;
        };
        let signs = [field, component, repetition, escape];
        let are_distinct = field != component && component != repetition && field != repetition;
        // In a string of source code the escape character is doubled.
        let subcomponent = if last == escape || !last.is_ascii_punctuation() { b'&' } else { last };
        let delimiters = Self { field, component, repetition, subcomponent };
        (are_distinct && signs.iter().all(u8::is_ascii_punctuation)).then_some(delimiters)
    }
}

pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    let text = writer.text;
    if memchr3(b'|', b'^', b'\\', &text.as_bytes()[range.clone()]).is_none() {
        return;
    }
    let delimiters = Delimiters::USUAL;
    let mut messages = Messages { writer, delimiters, record_end: None, has_patient: false };
    for line in lines(text, range).filter(|line| !line.content.is_empty()) {
        messages.line(line.content);
    }
    messages.close();
}

struct Messages<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    delimiters: Delimiters,
    /// Where the last segment of the open record ends.
    record_end: Option<usize>,
    has_patient: bool,
}

impl Messages<'_, '_, '_> {
    fn line(&mut self, line: Range<usize>) {
        let bytes = &self.writer.text.as_bytes()[..line.end];
        let Some(mut start) = self.first_segment(bytes, line.start) else { return self.close() };
        while start < line.end {
            if let Some(delimiters) = Delimiters::of_header(&bytes[start..]) {
                self.close();
                self.delimiters = delimiters;
            }
            let (end, next) = self.segment_end(bytes, start);
            self.segment(start..end);
            start = next;
        }
    }

    fn begins_segment(&self, rest: &[u8]) -> bool {
        let is_id = matches!(rest, [b'A'..=b'Z', b'A'..=b'Z', b'A'..=b'Z' | b'0'..=b'9', ..]);
        is_id && (rest.get(ID_BYTES) == Some(&self.delimiters.field) || Delimiters::of_header(rest).is_some())
    }

    /// Returns where a line's first segment begins. A log or a quote may stand before it.
    fn first_segment(&self, bytes: &[u8], from: usize) -> Option<usize> {
        if self.begins_segment(&bytes[from..]) {
            return Some(from);
        }
        let start = from + memchr(self.delimiters.field, &bytes[from..])?.checked_sub(ID_BYTES)?;
        let is_apart = !bytes[from..start].last().is_some_and(u8::is_ascii_uppercase);
        (is_apart && self.begins_segment(&bytes[start..])).then_some(start)
    }

    /// Returns where a segment ends, and where the next one on its line begins.
    fn segment_end(&self, bytes: &[u8], start: usize) -> (usize, usize) {
        for at in (start..bytes.len()).filter(|at| matches!(bytes[*at], b'\\' | b'<' | b'&')) {
            let mut rest = &bytes[at..];
            for sign in WRITTEN_BREAKS {
                rest = rest.strip_prefix(sign.as_bytes()).unwrap_or(rest);
            }
            let is_break = rest.len() < bytes.len() - at;
            if is_break && self.begins_segment(rest) {
                return (at, bytes.len() - rest.len());
            }
            let closes_container =
                rest.starts_with(b"</") || (is_break && matches!(rest, [] | [b'"' | b'\'', ..]));
            if closes_container {
                return (at, bytes.len());
            }
        }
        (bytes.len(), bytes.len())
    }

    fn segment(&mut self, span: Range<usize>) {
        let text = self.writer.text;
        let id = &text[span.start..span.start + ID_BYTES];
        let fields = split(text, span.clone(), self.delimiters.field);
        let wanted = fields::of(id);
        // A table may have the heading `PID|USER|TIME`.
        let has_components = text.as_bytes()[span.clone()].contains(&self.delimiters.component);
        let is_numbered =
            fields.len() > 5 && text[fields[1].clone()].bytes().all(|byte| byte.is_ascii_digit());
        let is_distinct = (id == "MSH" || !wanted.is_empty()) && (has_components || is_numbered);
        if self.record_end.is_none() && !is_distinct {
            return;
        }
        if id == "PID" && self.has_patient {
            self.close_record();
        }
        self.has_patient |= id == "PID";
        if self.record_end.replace(span.end).is_none() {
            self.writer.open(None, Container::Record, span.start);
        }
        for person in wanted {
            let role = if person.is_patient(|number| fields.get(number).map(|field| &text[field.clone()])) {
                Role::Patient
            } else {
                person.role
            };
            self.person(role, person.fields, &fields);
        }
        match (id, &fields[..]) {
            ("OBX", [_, _, kind, name, _, value, ..]) => self.observation(kind, name, value),
            ("NTE", [_, _, _, comment, ..]) => self.report(comment.clone()),
            // They may have free text in any field.
            ("OBX" | "NTE", _) => {}
            _ => self.writer.mark_read(span),
        }
    }

    /// Reads an observation's value by its type, or else under the text of its identifier.
    fn observation(&mut self, kind: &Range<usize>, name: &Range<usize>, value: &Range<usize>) {
        let text = self.writer.text;
        if let Some(data_type) = DataType::of_observation(&text[kind.clone()]) {
            self.writer.open(Some(Cow::Borrowed("contact")), Container::Record, value.start);
            for repetition in split(text, value.clone(), self.delimiters.repetition) {
                self.repetition(data_type, repetition);
            }
            return self.writer.close(value.end);
        }
        let components = split(text, name.clone(), self.delimiters.component);
        match (&text[kind.clone()], components.get(1)) {
            // One word such as `Name` may be a drug's.
            ("DT" | "DTM" | "TS" | "ST", Some(label)) if text[label.clone()].contains(' ') => {
                self.writer.field(&text[label.clone()], value.clone(), Escapes::Hl7);
            }
            _ => self.report(value.clone()),
        }
    }

    /// Gives each line of a text as a value, in which other readers find the labels.
    fn report(&mut self, span: Range<usize>) {
        let text = self.writer.text;
        let lines = split(text, span.clone(), self.delimiters.repetition);
        if lines.len() == 1 && !text[span].contains(LINE_BREAK) {
            return;
        }
        for repetition in lines {
            let mut start = repetition.start;
            for line in text[repetition].split(LINE_BREAK) {
                self.writer.field("text", start..start + line.len(), Escapes::Hl7);
                start += line.len() + LINE_BREAK.len();
            }
        }
    }

    fn person(&mut self, role: Role, wanted: &[Field], fields: &[Range<usize>]) {
        let text = self.writer.text;
        if let Role::Other(key) = role {
            self.writer.open(Some(Cow::Borrowed(key)), Container::Record, fields[0].start);
        }
        for Field(number, data_type) in wanted {
            let Some(field) = fields.get(*number) else { continue };
            for repetition in split(text, field.clone(), self.delimiters.repetition) {
                self.repetition(*data_type, repetition);
            }
        }
        if let Role::Other(_) = role {
            self.writer.close(fields[fields.len() - 1].end);
        }
    }

    fn repetition(&mut self, data_type: DataType, span: Range<usize>) {
        let text = self.writer.text;
        let mut components = split(text, span.clone(), self.delimiters.component);
        if data_type == DataType::DoctorInComponent {
            components = split(text, components[0].clone(), self.delimiters.subcomponent);
        }
        let is_doctor = matches!(data_type, DataType::Doctor | DataType::DoctorInComponent);
        if is_doctor {
            self.writer.open(Some(Cow::Borrowed("doctor")), Container::Record, span.start);
        }
        let component = |number: usize| components.get(number - 1).map_or("", |part| &text[part.clone()]);
        for (index, part) in components.iter().enumerate() {
            let Some(key) = data_type.key(index + 1, component) else { continue };
            let mut parts = split(text, part.clone(), self.delimiters.subcomponent);
            // Only names and streets repeat themselves in their subcomponents.
            parts.truncate(if matches!(key, "last_name" | "street") { parts.len() } else { 1 });
            for part in parts.into_iter().map(|part| without_closers(text, part)) {
                self.writer.field(key, part, Escapes::Hl7);
            }
        }
        if is_doctor {
            self.writer.close(span.end);
        }
    }

    fn close_record(&mut self) {
        self.has_patient = false;
        if let Some(end) = self.record_end.take() {
            self.writer.close(end);
        }
    }

    fn close(&mut self) {
        self.close_record();
        self.delimiters = Delimiters::USUAL;
    }
}

/// Returns at least one range.
pub(super) fn split(text: &str, range: Range<usize>, delimiter: u8) -> Vec<Range<usize>> {
    let mut parts = Vec::new();
    let mut start = range.start;
    for part in text.as_bytes()[range].split(|byte| *byte == delimiter) {
        parts.push(start..start + part.len());
        start += part.len() + 1;
    }
    parts
}

/// Drops padding, the explicit null `""`, and what closes the string or frame around a message.
fn without_closers(text: &str, part: Range<usize>) -> Range<usize> {
    let value = text[part.clone()].trim_end_matches(['"', '\'', ',', ';', ']', '>', '\u{1c}']);
    let is_mask = value.starts_with(['[', '<']);
    trimmed(text, if is_mask { part } else { part.start..part.start + value.len() })
}
