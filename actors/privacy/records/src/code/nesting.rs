//! Turns brackets into containers. A bracket doesn't say whether it holds a record or a list, so it is opened by its first value.

use aesp_record_model::{Container, Key, Records, Value};

struct Level<'t> {
    key: Key<'t>,
    start: usize,
    container: Container,
}

pub(super) struct Nesting<'t, 'r> {
    records: &'r mut Records<'t>,
    levels: Vec<Level<'t>>,
    /// How many of the outermost levels are open in `records`.
    opened: usize,
}

impl<'t, 'r> Nesting<'t, 'r> {
    pub(super) fn new(records: &'r mut Records<'t>) -> Self {
        Self { records, levels: Vec::new(), opened: 0 }
    }

    /// Enters a bracket. A list becomes a record with its first key.
    pub(super) fn push(&mut self, key: Key<'t>, container: Container, start: usize) {
        self.levels.push(Level { key, start, container });
    }

    /// Leaves a bracket. Returns whether it had a value.
    pub(super) fn pop(&mut self, end: usize) -> bool {
        self.levels.pop();
        let was_open = self.opened > self.levels.len();
        if was_open {
            self.opened -= 1;
            self.records.close(end);
        }
        was_open
    }

    /// Ends the innermost bracket's record, and begins another in its place.
    pub(super) fn restart(&mut self, at: usize) {
        let Some(level) = self.levels.last() else { return };
        let key = level.key.clone();
        self.pop(at);
        self.push(key, Container::Record, at);
    }

    /// Adds a value to the innermost bracket, unless that is a record and the value has no key.
    pub(super) fn value(&mut self, value: Value<'t>) {
        if value.key.is_some() || self.is_in_list() {
            self.open(value.key.is_some(), value.span.start);
            self.records.value(value);
        }
    }

    /// Adds an empty list in place of a list's null, so that a row's later cells keep their columns.
    pub(super) fn null(&mut self, key: Key<'t>, at: usize) {
        if let Some(key) = key {
            // A record of nulls alone stays closed.
            if self.opened == self.levels.len() && !self.is_in_list() {
                self.records.null(key, at);
            }
        } else if self.is_in_list() {
            self.open(false, at);
            self.records.open(None, Container::List, at);
            self.records.close(at);
        }
    }

    fn is_in_list(&self) -> bool {
        self.levels.last().is_some_and(|level| level.container == Container::List)
    }

    /// Opens all levels for a value at an offset.
    fn open(&mut self, has_key: bool, at: usize) {
        for index in self.opened.saturating_sub(1)..self.levels.len() {
            let inner = self.levels.get(index + 1);
            let holds_key = inner.map_or(has_key, |inner| inner.key.is_some());
            let inner_start = inner.map_or(at, |inner| inner.start);
            let level = &mut self.levels[index];
            if holds_key && level.container == Container::List {
                level.container = Container::Record;
                // Positional arguments came first, as in `Row(7, name='Ada')`.
                if index < self.opened {
                    self.records.close(inner_start);
                    self.opened = index;
                    level.start = inner_start;
                }
            }
            if index == self.opened {
                self.records.open(level.key.clone(), level.container, level.start);
                self.opened += 1;
            }
        }
    }
}
