//! The one model that all readers fill.

use std::{borrow::Cow, ops::Range};

use crate::{Encoding, SqlNotation, titles};

/// How deep records and lists nest. The values of deeper ones belong to the deepest.
pub const MAX_NESTING: usize = 64;

/// A member's name, a column's heading or an element's name, without quotes or markup. The items of a list have none.
pub type Key<'t> = Option<Cow<'t, str>>;

/// What the caller knows about keys. It helps readers to tell a heading from a row, and a label from a sentence.
pub trait Vocabulary {
    /// Returns whether a key says, or may say, that its value is sensitive.
    fn knows(&self, key: &str) -> bool;

    /// Returns whether a known key gives its value a type. Others, such as `id`, only bear on what is found.
    fn is_field(&self, key: &str) -> bool {
        self.knows(key)
    }

    /// Returns whether a value is evidently a person's name, whatever its key.
    fn is_name(&self, _value: &str) -> bool {
        false
    }

    /// Returns whether the rows of a table of two columns, with its first, are labels and their values.
    fn is_form(&self, _rows: &mut dyn Iterator<Item = [&str; 2]>) -> bool {
        false
    }

    /// Returns whether a key's value is a secret, which may have any signs.
    fn is_secret(&self, _key: &str) -> bool {
        false
    }

    /// Returns whether a key's value is sensitive whatever it says, also as a sentence.
    fn is_free_text(&self, _key: &str) -> bool {
        false
    }
}

/// What holds values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Container {
    /// Values with keys: an object, a row, an element, a section.
    Record,
    /// Items without keys: an array, a table.
    List,
}

/// How sure a value's extent and meaning are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// The format says that this is data, and where it ends: a cell, an element's text, a quoted string, a value in a configuration file.
    Data,
    /// A literal in source code.
    Literal,
    /// What follows a label in prose or a log. It begins the value, which may end before the range does.
    Prose,
}

/// How a value's characters are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Escapes {
    /// As they are.
    None,
    /// With backslashes, as in JSON, Python and vCard.
    Backslash,
    /// With the backslashes of Java's properties files.
    Properties,
    /// This quote is doubled, as in CSV and SQL.
    Doubled(u8),
    /// As strings of SQL, from inside the first to inside the last.
    Sql(SqlNotation),
    /// In a shell's single quotes, which are closed around each apostrophe.
    Shell,
    /// With character references, as in XML and HTML.
    References,
    /// Percent-encoded, as in a query string.
    Percent,
    /// With the sequences of HL7 version 2, such as `\T\`. It is masked as a whole.
    Hl7,
    /// So that the value can only be decoded, and masked, as a whole.
    Encoded(Encoding),
}

/// A scalar. Nulls, empty values and expressions are left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Value<'t> {
    /// Its key.
    pub key: Key<'t>,
    /// Its bytes in the text, without quotes and padding.
    pub span: Range<usize>,
    /// How sure that is.
    pub form: Form,
    /// How it is written.
    pub escapes: Escapes,
}

/// One step through a text's records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<'t> {
    /// A record or list begins.
    Open {
        /// Its key.
        key: Key<'t>,
        /// Which it is.
        container: Container,
        /// The offset of its first byte.
        start: usize,
    },
    /// A value of the innermost open record or list.
    Value(Value<'t>),
    /// The innermost record or list ends.
    Close {
        /// The offset after its last byte.
        end: usize,
    },
}

/// The records of a text. Events are balanced, and each outermost container is a document of its own. Offsets need not ascend.
#[derive(Debug, Default)]
pub struct Records<'t> {
    events: Vec<Event<'t>>,
    /// How many containers are open, also beyond [`MAX_NESTING`].
    depth: usize,
}

impl<'t> Records<'t> {
    /// Returns the events.
    #[must_use]
    pub fn events(&self) -> &[Event<'t>] {
        &self.events
    }

    /// Returns how many containers are open.
    #[inline]
    #[must_use]
    pub fn depth(&self) -> usize {
        self.depth
    }

    /// Begins a record or a list.
    #[inline]
    pub fn open(&mut self, key: Key<'t>, container: Container, start: usize) {
        self.depth += 1;
        if self.depth <= MAX_NESTING {
            self.events.push(Event::Open { key, container, start });
        }
    }

    /// Adds a value, unless it is empty.
    #[inline]
    pub fn value(&mut self, value: Value<'t>) {
        if !value.span.is_empty() {
            self.events.push(Event::Value(value));
        }
    }

    /// Adds an empty list for a member that is null, if that is an e-mail address, a phone number or a birth date. Its key still shows a person's record.
    pub fn null(&mut self, key: Cow<'t, str>, at: usize) {
        let has = |word: &str| {
            key.as_bytes().windows(word.len()).any(|part| part.eq_ignore_ascii_case(word.as_bytes()))
        };
        if ["mail", "phone", "telefon", "birth"].into_iter().any(has) || key.eq_ignore_ascii_case("dob") {
            self.open(Some(key), Container::List, at);
            self.close(at);
        }
    }

    /// Ends the innermost container.
    #[inline]
    pub fn close(&mut self, end: usize) {
        if (1..=MAX_NESTING).contains(&self.depth) {
            self.events.push(Event::Close { end });
        }
        self.depth = self.depth.saturating_sub(1);
    }

    /// Has each container whose key has an identifier begin at that key.
    pub fn include_titles(&mut self, text: &str) {
        for event in &mut self.events {
            if let Event::Open { key: Some(key), start, .. } = event
                && titles::has_identifier(key)
            {
                *start = titles::key_start(text, key, *start).unwrap_or(*start);
            }
        }
    }

    /// Closes containers until `depth` are open.
    #[inline]
    pub fn close_to(&mut self, depth: usize, end: usize) {
        while self.depth > depth {
            self.close(end);
        }
    }
}

/// The part of a text that a reader is given. Offsets count from the beginning of the whole text.
#[derive(Clone, Copy)]
pub struct Input<'t, 'v> {
    /// The text up to the part's end.
    pub text: &'t str,
    /// Where the part begins.
    pub start: usize,
    /// The keys that the caller knows.
    pub vocabulary: &'v dyn Vocabulary,
}

impl Input<'_, '_> {
    /// Returns a part of this part.
    #[inline]
    #[must_use]
    pub fn part(self, range: Range<usize>) -> Self {
        Self { text: &self.text[..range.end], start: range.start, ..self }
    }
}
