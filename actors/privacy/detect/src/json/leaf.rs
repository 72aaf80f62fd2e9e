//! A decoded value, with the way back to its bytes in the input.

use std::ops::Range;

use aesp_records::{Escapes, Form};

use super::Step;
use crate::Place;

/// The steps to a value of the outermost document, last first.
pub(crate) struct Path<'a> {
    pub(crate) step: Step<'a>,
    pub(crate) parent: Option<&'a Path<'a>>,
}

impl Path<'_> {
    fn write(&self, pointer: &mut String) {
        if let Some(parent) = self.parent {
            parent.write(pointer);
        }
        pointer.push('/');
        match self.step {
            Step::Index(index) => pointer.push_str(&index.to_string()),
            Step::Name(name) if name.bytes().any(|byte| matches!(byte, b'~' | b'/')) => {
                pointer.push_str(&name.replace('~', "~0").replace('/', "~1"));
            }
            Step::Name(name) => pointer.push_str(name),
        }
    }
}

/// The offsets after an escape.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shift {
    decoded: usize,
    encoded: usize,
}

/// Returns the encoded offset of a decoded one.
pub(crate) fn shifted(shifts: &[Shift], at: usize) -> usize {
    let before = &shifts[..shifts.partition_point(|shift| shift.decoded <= at)];
    before.last().map_or(at, |shift| shift.encoded + at - shift.decoded)
}

/// The buffers of a string that has escapes.
#[derive(Default)]
pub(crate) struct Decoded {
    pub(crate) text: String,
    pub(crate) shifts: Vec<Shift>,
}

impl Decoded {
    /// Adds the character of an escape that ends at an offset of the encoded text.
    pub(crate) fn push(&mut self, character: char, encoded: usize) {
        self.text.push(character);
        self.shifts.push(Shift { decoded: self.text.len(), encoded });
    }
}

/// How a value stands in a text that is no JSON.
#[derive(Clone, Copy)]
pub(crate) struct Written {
    pub(crate) form: Form,
    /// Where its encoded text ends.
    pub(crate) end: usize,
    pub(crate) escapes: Escapes,
    /// Whether its encoding lets it be masked only as a whole.
    pub(crate) is_opaque: bool,
}

/// A decoded string or name, a number, or a value of a text's records.
#[derive(Clone, Copy)]
pub(crate) struct Leaf<'a> {
    pub(crate) text: &'a str,
    pub(crate) place: Place,
    pub(crate) depth: u8,
    /// Where the encoded text begins in the text that encloses it.
    pub(crate) start: usize,
    pub(crate) shifts: &'a [Shift],
    pub(crate) path: Option<&'a Path<'a>>,
    pub(crate) within: Option<&'a Leaf<'a>>,
    /// `None` in JSON.
    pub(crate) written: Option<Written>,
}

impl<'a> Leaf<'a> {
    /// Returns plain text as a leaf.
    pub(crate) fn plain(text: &'a str) -> Self {
        Self {
            text,
            place: Place::Text,
            depth: 0,
            start: 0,
            shifts: &[],
            path: None,
            within: None,
            written: None,
        }
    }

    /// Returns its member's name, which is empty for an item.
    pub(crate) fn name(&self) -> &'a str {
        if let Some(Step::Name(name)) = self.path.map(|path| path.step) { name } else { "" }
    }

    /// JSON is data.
    pub(crate) fn form(&self) -> Form {
        self.written.map_or(Form::Data, |written| written.form)
    }

    /// Returns where an offset in this leaf lies in the input.
    pub(crate) fn in_input(&self, at: usize) -> usize {
        let at = self.start + shifted(self.shifts, at);
        self.within.map_or(at, |within| within.in_input(at))
    }

    /// Returns the string that a text's value was read from, or else this leaf.
    pub(crate) fn string(&self) -> &Leaf<'a> {
        match (self.written, self.within) {
            (Some(_), Some(within)) => within.string(),
            _ => self,
        }
    }

    /// Returns where a range of this leaf lies in [`Self::string`].
    pub(crate) fn in_string(&self, range: Range<usize>) -> Range<usize> {
        let (Some(written), Some(within)) = (self.written, self.within) else { return range };
        let place = |at| self.start + shifted(self.shifts, at);
        within.in_string(if written.is_opaque {
            self.start..written.end
        } else {
            place(range.start)..place(range.end)
        })
    }

    /// Returns the leaf of the outermost document that holds this one, and where an offset in this one lies there.
    pub(crate) fn outermost(&self, at: usize) -> (&Leaf<'a>, usize) {
        self.within.map_or((self, at), |within| within.outermost(self.start + shifted(self.shifts, at)))
    }

    pub(crate) fn pointer(&self) -> String {
        let mut pointer = String::new();
        if let Some(path) = self.path {
            pointer.reserve(48);
            path.write(&mut pointer);
        }
        pointer
    }
}
