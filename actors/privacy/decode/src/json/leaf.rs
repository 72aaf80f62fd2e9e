//! A decoded value, with the way back to its bytes in the input.

use std::{iter::successors, ops::Range};

use aesp_records::{Escapes, Form};

use super::Step;

/// What a value is part of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// A string, or plain text.
    Text,
    /// A JSON number, all of which is the value.
    Number,
    /// A member's name.
    Name,
    /// In a stream, the rest of a value that began in an earlier chunk.
    Continuation,
}

/// The steps to a value of the outermost document, last first.
pub struct Path<'a> {
    /// The last step.
    pub step: Step<'a>,
    /// The steps before it.
    pub parent: Option<&'a Path<'a>>,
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
pub struct Shift {
    decoded: usize,
    encoded: usize,
}

/// Returns the encoded offset of a decoded one.
#[inline]
pub fn shifted(shifts: &[Shift], at: usize) -> usize {
    let before = &shifts[..shifts.partition_point(|shift| shift.decoded <= at)];
    before.last().map_or(at, |shift| shift.encoded + at - shift.decoded)
}

/// The buffers of a string that has escapes.
#[derive(Default)]
pub struct Decoded {
    /// The decoded characters.
    pub text: String,
    /// The offsets after each escape, in order.
    pub shifts: Vec<Shift>,
}

impl Decoded {
    /// Adds the character of an escape that ends at an offset of the encoded text.
    #[inline]
    pub fn push(&mut self, character: char, encoded: usize) {
        self.text.push(character);
        self.end_escape(encoded);
    }

    /// Notes that an escape ends at an offset of the encoded text. Its characters, if it has any, are already added.
    #[inline]
    pub fn end_escape(&mut self, encoded: usize) {
        self.shifts.push(Shift { decoded: self.text.len(), encoded });
    }
}

/// How a value stands in a text that is no JSON.
#[derive(Clone, Copy)]
pub struct Written {
    /// What kind of text it stands in.
    pub form: Form,
    /// Where its encoded text ends.
    pub end: usize,
    /// How its characters are escaped.
    pub escapes: Escapes,
    /// Whether its encoding lets it be masked only as a whole.
    pub is_opaque: bool,
}

/// A decoded string or name, a number, or a value of a text's records.
#[derive(Clone, Copy)]
pub struct Leaf<'a> {
    /// The decoded characters.
    pub text: &'a str,
    /// What it is in its document.
    pub place: Place,
    /// How many JSON strings enclose its text.
    pub depth: u8,
    /// Where the encoded text begins in the text that encloses it.
    pub start: usize,
    /// The offsets after each of its escapes.
    pub shifts: &'a [Shift],
    /// The steps to it; `None` at the root.
    pub path: Option<&'a Path<'a>>,
    /// The leaf whose text it was read from.
    pub within: Option<&'a Leaf<'a>>,
    /// `None` in JSON.
    pub written: Option<Written>,
}

impl<'a> Leaf<'a> {
    /// Returns plain text as a leaf.
    #[inline]
    pub fn plain(text: &'a str) -> Self {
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
    #[inline]
    pub fn name(&self) -> &'a str {
        if let Some(Step::Name(name)) = self.path.map(|path| path.step) { name } else { "" }
    }

    /// Returns the names of the members around it, its own first, also outside the strings that hold it.
    pub fn enclosing_names(&self) -> impl Iterator<Item = &'a str> {
        let leaves = successors(Some(*self), |leaf| leaf.within.copied());
        let paths = leaves.flat_map(|leaf| successors(leaf.path, |path| path.parent));
        paths.filter_map(|path| if let Step::Name(name) = path.step { Some(name) } else { None })
    }

    /// JSON is data.
    #[inline]
    pub fn form(&self) -> Form {
        self.written.map_or(Form::Data, |written| written.form)
    }

    /// Returns where an offset in this leaf lies in the input.
    #[inline]
    pub fn in_input(&self, at: usize) -> usize {
        let at = self.start + shifted(self.shifts, at);
        self.within.map_or(at, |within| within.in_input(at))
    }

    /// Returns the string that a text's value was read from, or else this leaf.
    #[inline]
    pub fn string(&self) -> &Leaf<'a> {
        match (self.written, self.within) {
            (Some(_), Some(within)) => within.string(),
            _ => self,
        }
    }

    /// Returns where a range of this leaf lies in [`Self::string`].
    #[inline]
    pub fn in_string(&self, range: Range<usize>) -> Range<usize> {
        let (Some(written), Some(within)) = (self.written, self.within) else { return range };
        let place = |at| self.start + shifted(self.shifts, at);
        within.in_string(if written.is_opaque {
            self.start..written.end
        } else {
            place(range.start)..place(range.end)
        })
    }

    /// Returns the leaf of the outermost document that holds this one, and where an offset in this one lies there.
    #[inline]
    pub fn outermost(&self, at: usize) -> (&Leaf<'a>, usize) {
        self.within.map_or((self, at), |within| within.outermost(self.start + shifted(self.shifts, at)))
    }

    /// Returns its path as a JSON pointer.
    pub fn pointer(&self) -> String {
        let mut pointer = String::new();
        if let Some(path) = self.path {
            pointer.reserve(48);
            path.write(&mut pointer);
        }
        pointer
    }
}
