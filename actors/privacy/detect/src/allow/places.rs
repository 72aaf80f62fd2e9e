//! Marks the findings at allowed pointers. JSON inside a string and the records of a text have pointers of their own, which findings don't
//! carry.

use aesp_decode::{
    folding::Folded,
    json::{Leaf, Visitor, walk},
};
use aesp_records::{Container, Event, Form, Key, Value, Vocabulary};

use super::{AllowList, Allowance};
use crate::{Detector, Error, Finding, Place, as_scanned, evidence::plain_copy};

/// A longer key matches only `*`, which keeps the comparisons short.
const MAX_KEY_BYTES: usize = 256;

/// Sets `is_allowed` at the index of each finding that a pointer covers.
pub(super) fn mark(list: &AllowList, json: &[u8], findings: &[Finding], is_allowed: &mut [bool]) {
    let mut places = Places { list, findings, next: 0, is_allowed };
    // The scan has walked the same document. Were it malformed, the findings would stay.
    let _ = walk(as_scanned(json, findings), &mut places, &mut ());
}

/// Besides the built-in keys, the readers know those of the pointers.
impl Vocabulary for AllowList {
    fn knows(&self, key: &str) -> bool {
        let mut pointers = self.0.iter().flat_map(|entry| &entry.pointers);
        Detector::builtin().rules.keys.read(key.as_bytes()).is_field()
            || pointers.any(|pointer| pointer.rsplit('/').next() == Some(key))
    }
}

struct Places<'a> {
    list: &'a AllowList,
    findings: &'a [Finding],
    /// The first finding that no leaf has had.
    next: usize,
    is_allowed: &'a mut [bool],
}

impl Places<'_> {
    fn mark(&mut self, index: usize, has_place: impl Fn(&Allowance) -> bool) {
        let finding = &self.findings[index];
        self.is_allowed[index] |= self.list.0.iter().any(|entry| entry.covers(finding) && has_place(entry));
    }

    /// Reads a string as records, and marks the findings in their values.
    fn mark_records(&mut self, string: &Leaf<'_>) {
        let plain = Folded::for_readers(string.text);
        let records = aesp_records::read(plain.as_ref().map_or(string.text, |plain| &plain.text), self.list);
        let restored = plain.as_ref().map(|plain| plain_copy::restored(records.events(), plain));
        let mut path = Path::default();
        for event in restored.as_deref().unwrap_or(records.events()) {
            match event {
                Event::Open { key, container, .. } => path.enter(key, *container),
                Event::Close { .. } => path.leave(),
                Event::Value(value) => {
                    path.enter(&value.key, Container::Record);
                    for index in self.findings_in(string, value) {
                        self.mark(index, |entry| path.is_allowed_by(entry));
                    }
                    path.leave();
                }
            }
        }
    }

    /// Returns the indices of the findings in a value. What follows a label in prose may go on past its value.
    fn findings_in(&self, string: &Leaf<'_>, value: &Value<'_>) -> Vec<usize> {
        let start = string.in_input(value.span.start);
        let end = string.in_input(value.span.end);
        let first = self.findings.partition_point(|finding| finding.span.start < start);
        let is_inside = |finding: &Finding| {
            finding.span.end <= end && (value.form != Form::Prose || finding.span.start == start)
        };
        let last = self.findings.partition_point(|finding| finding.span.start < end);
        (first..last).filter(|index| is_inside(&self.findings[*index])).collect()
    }
}

impl Visitor for Places<'_> {
    type Scope = ();
    type Error = Error;

    fn leaf(&mut self, (): &mut (), leaf: &Leaf<'_>) -> Result<(), Error> {
        let span = leaf.in_input(0)..leaf.in_input(leaf.text.len());
        let findings = self.findings;
        let mut pointer = None;
        let mut may_be_in_record = false;
        while let Some(finding) = findings.get(self.next).filter(|finding| finding.span.start < span.end) {
            let own = pointer.get_or_insert_with(|| leaf.pointer());
            let is_inner = finding.span.start >= span.start;
            self.mark(self.next, |entry| {
                entry.has_place(&finding.pointer) || (is_inner && entry.has_place(own))
            });
            may_be_in_record |= !self.is_allowed[self.next] && finding.span != span;
            self.next += 1;
        }
        if may_be_in_record && leaf.place == Place::Text {
            self.mark_records(leaf);
        }
        Ok(())
    }
}

/// The pointer of a value in a text's records.
#[derive(Default)]
struct Path {
    pointer: String,
    open: Vec<Level>,
}

struct Level {
    container: Container,
    /// The length of the pointer up to and with its name.
    end: usize,
    members: usize,
}

impl Path {
    fn enter(&mut self, key: &Key<'_>, container: Container) {
        match (key.as_deref(), self.open.last()) {
            (Some(name), _) => self.push_name(name),
            (None, Some(outer)) => {
                self.pointer.push('/');
                self.pointer.push_str(&outer.members.to_string());
            }
            (None, None) => {}
        }
        if let Some(outer) = self.open.last_mut() {
            outer.members += 1;
        }
        self.open.push(Level { container, end: self.pointer.len(), members: 0 });
    }

    fn push_name(&mut self, name: &str) {
        // The record `db` has the key `db.password`.
        let outer = self.pointer.rsplit('/').next().unwrap_or_default();
        let name = name.strip_prefix(outer).and_then(|rest| rest.strip_prefix('.')).unwrap_or(name);
        self.pointer.push('/');
        if name.len() <= MAX_KEY_BYTES {
            self.pointer.push_str(&name.replace('~', "~0").replace('/', "~1"));
        }
    }

    fn leave(&mut self) {
        self.open.pop();
        self.pointer.truncate(self.open.last().map_or(0, |outer| outer.end));
    }

    /// A pointer starts at the text. If that is a list, it may also start after the list's name or at one of its rows.
    fn is_allowed_by(&self, entry: &Allowance) -> bool {
        let is_list = self.open.first().is_some_and(|outermost| outermost.container == Container::List);
        let later = self.open.iter().take(if is_list { 2 } else { 0 }).map(|level| level.end);
        [0].into_iter().chain(later).any(|start| {
            let pointer = &self.pointer[start..];
            // `[db.primary]` and `db.primary.user` are nested names.
            entry.has_place(pointer) || entry.has_nested_place(&pointer.replace('.', "/"))
        })
    }
}
