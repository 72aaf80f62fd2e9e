//! Walks JSON text, and JSON inside its strings, keeping the way back from decoded text to the bytes of the input.
//!
//! Source: RFC 8259, and RFC 6901 for pointers.

use std::ops::Range;

use aesp_records::{Escapes, Form};

use crate::{Error, MAX_DEPTH, MAX_NESTING, Place};

/// The way from a container to one of its values.
#[derive(Clone, Copy)]
pub(crate) enum Step<'a> {
    Name(&'a str),
    Index(usize),
}

/// What a value is. A string is a scalar also if it holds a document.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shape {
    Record,
    List,
    Scalar,
}

/// A member of a record, or an item of a list.
#[derive(Clone, Copy)]
pub(crate) struct Member<'a> {
    pub(crate) step: Step<'a>,
    pub(crate) shape: Shape,
    /// Whether it is `true` or `false`, which no key makes a finding.
    pub(crate) is_boolean: bool,
}

impl<'a> Member<'a> {
    /// Returns the name, which is empty for an item.
    pub(crate) fn name(self) -> &'a str {
        if let Step::Name(name) = self.step { name } else { "" }
    }
}

/// Where a member lies in the text that encloses it.
pub(crate) struct Extent<'a> {
    /// Where its name begins.
    pub(crate) first: usize,
    pub(crate) value: Range<usize>,
    pub(crate) within: Option<&'a Leaf<'a>>,
}

impl Extent<'_> {
    /// Returns where an offset of the enclosing text lies in the input.
    pub(crate) fn in_input(&self, at: usize) -> usize {
        self.within.map_or(at, |within| within.in_input(at))
    }
}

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

/// Sees a document's values in order. Each value has a scope, which a member's name shares.
pub(crate) trait Visitor {
    type Scope: Default;

    /// Fills a member's empty scope, which may be too large to return cheaply.
    fn enter(&mut self, _scope: &mut Self::Scope, _parent: &mut Self::Scope, _member: &Member<'_>) {}

    fn leaf(&mut self, scope: &mut Self::Scope, leaf: &Leaf<'_>) -> Result<(), Error>;

    fn leave(
        &mut self,
        _scope: &mut Self::Scope,
        _parent: &mut Self::Scope,
        _member: Member<'_>,
        _extent: &Extent<'_>,
    ) {
    }

    /// Returns whether the visitor has dealt with a string, which is then neither opened nor a leaf.
    fn takes(&mut self, _scope: &Self::Scope, _string: &Leaf<'_>) -> Result<bool, Error> {
        Ok(false)
    }
}

/// Checks the syntax of one level only.
struct Syntax;

impl Visitor for Syntax {
    type Scope = ();

    fn leaf(&mut self, (): &mut (), _: &Leaf<'_>) -> Result<(), Error> {
        Ok(())
    }

    fn takes(&mut self, (): &(), _: &Leaf<'_>) -> Result<bool, Error> {
        Ok(true)
    }
}

/// Walks one document. Empty input has no values.
pub(crate) fn walk<V: Visitor>(json: &[u8], visitor: &mut V, root: &mut V::Scope) -> Result<(), Error> {
    let text = str::from_utf8(json).map_err(|error| Error::Malformed { at: error.valid_up_to() })?;
    let mut reader = Reader { text, at: 0, within: None };
    if reader.peek().is_some() {
        reader.value(visitor, root, None, 0)?;
    }
    reader.peek().map_or(Ok(()), |_| Err(reader.malformed()))
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    within: Option<&'a Leaf<'a>>,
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

impl<'a> Reader<'a> {
    fn malformed(&self) -> Error {
        Error::Malformed { at: self.at }
    }

    fn rest(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.at..]
    }

    /// Skips white space and returns the next byte.
    fn peek(&mut self) -> Option<u8> {
        while let [b' ' | b'\n' | b'\r' | b'\t', ..] = self.rest() {
            self.at += 1;
        }
        self.rest().first().copied()
    }

    fn eat(&mut self, byte: u8) -> bool {
        let found = self.peek() == Some(byte);
        self.at += usize::from(found);
        found
    }

    fn expect(&mut self, byte: u8) -> Result<(), Error> {
        if self.eat(byte) { Ok(()) } else { Err(self.malformed()) }
    }

    fn depth(&self) -> u8 {
        self.within.map_or(0, |within| within.depth)
    }

    fn value<V: Visitor>(
        &mut self,
        visitor: &mut V,
        scope: &mut V::Scope,
        path: Option<&Path<'_>>,
        nesting: usize,
    ) -> Result<(), Error> {
        match self.peek() {
            Some(b'{' | b'[') if nesting == MAX_NESTING => Err(Error::TooDeep),
            Some(b'{') => self.container(b'}', visitor, scope, path, nesting + 1),
            Some(b'[') => self.container(b']', visitor, scope, path, nesting + 1),
            Some(b'"') => {
                let mut decoded = Decoded::default();
                let string = Leaf { path, ..self.string(Place::Text, &mut decoded)? };
                if visitor.takes(scope, &string)? {
                    return Ok(());
                }
                let mut inner = Reader { text: string.text, at: 0, within: Some(&string) };
                match count_documents(&string)? {
                    0 => visitor.leaf(scope, &string),
                    1 => inner.value(visitor, scope, None, 0),
                    _ => inner.lines(visitor, scope).map(drop),
                }
            }
            Some(b'-' | b'0'..=b'9') => {
                let start = self.at;
                self.at += number_length(self.rest()).ok_or_else(|| self.malformed())?;
                let text = &self.text[start..self.at];
                let depth = self.depth();
                let within = self.within;
                visitor.leaf(
                    scope,
                    &Leaf {
                        text,
                        place: Place::Number,
                        depth,
                        start,
                        shifts: &[],
                        path,
                        within,
                        written: None,
                    },
                )
            }
            _ => {
                let literal =
                    ["null", "true", "false"].iter().find(|word| self.rest().starts_with(word.as_bytes()));
                self.at += literal.ok_or_else(|| self.malformed())?.len();
                Ok(())
            }
        }
    }

    /// Returns the member whose value comes next.
    fn member<'s>(&mut self, step: Step<'s>) -> Member<'s> {
        let first = self.peek();
        let shape = match first {
            Some(b'{') => Shape::Record,
            Some(b'[') => Shape::List,
            _ => Shape::Scalar,
        };
        Member { step, shape, is_boolean: matches!(first, Some(b't' | b'f')) }
    }

    /// Reads documents that follow each other, as in JSON Lines, like the items of a list. Returns how many there are.
    fn lines<V: Visitor>(&mut self, visitor: &mut V, scope: &mut V::Scope) -> Result<usize, Error> {
        let mut count = 0;
        while self.peek().is_some() {
            let member = self.member(Step::Index(count));
            if count > 0 && member.shape == Shape::Scalar {
                return Err(self.malformed());
            }
            let start = self.at;
            let mut line = V::Scope::default();
            visitor.enter(&mut line, scope, &member);
            self.value(visitor, &mut line, None, 0)?;
            let extent = Extent { first: start, value: start..self.at, within: self.within };
            visitor.leave(&mut line, scope, member, &extent);
            count += 1;
        }
        Ok(count)
    }

    fn container<V: Visitor>(
        &mut self,
        close: u8,
        visitor: &mut V,
        scope: &mut V::Scope,
        parent: Option<&Path<'_>>,
        nesting: usize,
    ) -> Result<(), Error> {
        self.at += 1;
        if self.eat(close) {
            return Ok(());
        }
        let mut decoded = Decoded::default();
        for index in 0.. {
            let mut name = None;
            if close == b'}' {
                name = Some(self.string(Place::Name, &mut decoded)?);
                self.expect(b':')?;
            }
            let step = name.as_ref().map_or(Step::Index(index), |name| Step::Name(name.text));
            let path = Path { step, parent };
            let member = self.member(step);
            let start = self.at;
            let first = name.as_ref().map_or(start, |name| name.start);
            let mut inner = V::Scope::default();
            visitor.enter(&mut inner, scope, &member);
            if let Some(name) = name {
                visitor.leaf(&mut inner, &Leaf { path: Some(&path), ..name })?;
            }
            self.value(visitor, &mut inner, Some(&path), nesting)?;
            visitor.leave(
                &mut inner,
                scope,
                member,
                &Extent { first, value: start..self.at, within: self.within },
            );
            if !self.eat(b',') {
                break;
            }
        }
        self.expect(close)
    }

    #[inline(always)]
    fn string<'b>(&mut self, place: Place, decoded: &'b mut Decoded) -> Result<Leaf<'b>, Error>
    where
        'a: 'b,
    {
        self.expect(b'"')?;
        let start = self.at;
        self.at += plain_length(self.rest());
        let (text, shifts) = if self.rest().first() == Some(&b'"') {
            (&self.text[start..self.at], &[][..])
        } else {
            self.decode(start, decoded)?;
            (decoded.text.as_str(), decoded.shifts.as_slice())
        };
        self.at += 1;
        Ok(Leaf {
            text,
            place,
            depth: self.depth() + 1,
            start,
            shifts,
            path: None,
            within: self.within,
            written: None,
        })
    }

    #[cold]
    fn decode(&mut self, start: usize, decoded: &mut Decoded) -> Result<(), Error> {
        decoded.shifts.clear();
        self.text[start..self.at].clone_into(&mut decoded.text);
        while self.rest().first() != Some(&b'"') {
            let (character, length) = escape(self.rest()).ok_or_else(|| self.malformed())?;
            let from = self.at + length;
            decoded.push(character, from - start);
            self.at = from + plain_length(&self.text.as_bytes()[from..]);
            decoded.text.push_str(&self.text[from..self.at]);
        }
        Ok(())
    }
}

/// Returns how many documents a string holds: objects, arrays, or a string that was encoded twice.
#[inline]
fn count_documents(string: &Leaf<'_>) -> Result<usize, Error> {
    match string.text.as_bytes().trim_ascii() {
        [b'{' | b'[', .., b'}' | b']'] => {}
        [b'"', inner @ .., b'"'] if inner.contains(&b'\\') => {}
        _ => return Ok(0),
    }
    match (Reader { text: string.text, at: 0, within: None }).lines(&mut Syntax, &mut ()) {
        Err(Error::Malformed { .. }) => Ok(0),
        Ok(count) if string.depth < MAX_DEPTH => Ok(count),
        _ => Err(Error::TooDeep),
    }
}

/// Returns the length up to the first quote, backslash or control character. Most strings are too short for `memchr` to pay.
#[inline]
fn plain_length(bytes: &[u8]) -> usize {
    const ONES: u64 = u64::MAX / 255;
    let below = |word: u64, limit: u64| word.wrapping_sub(ONES * limit) & !word;
    let (words, tail) = bytes.as_chunks::<8>();
    for (index, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let ends = (below(word, 0x20) | below(word ^ (ONES * 0x22), 1) | below(word ^ (ONES * 0x5c), 1))
            & (ONES << 7);
        if ends != 0 {
            return index * 8 + ends.trailing_zeros() as usize / 8;
        }
    }
    words.len() * 8 + tail.iter().take_while(|byte| !matches!(byte, b'"' | b'\\' | ..0x20)).count()
}

/// Returns the character of an escape and the escape's length. Half a surrogate pair is U+FFFD.
pub(crate) fn escape(bytes: &[u8]) -> Option<(char, usize)> {
    let unit = |at: usize| {
        let digits = bytes.get(at..at + 6)?.strip_prefix(b"\\u")?;
        digits.iter().try_fold(0, |unit, digit| Some(unit << 4 | char::from(*digit).to_digit(16)? as u16))
    };
    let character = match bytes.strip_prefix(b"\\")?.first()? {
        same @ (b'"' | b'\\' | b'/') => char::from(*same),
        b'b' => '\u{8}',
        b'f' => '\u{c}',
        b'n' => '\n',
        b'r' => '\r',
        b't' => '\t',
        _ => {
            let character = char::decode_utf16([unit(0)?, unit(6).unwrap_or(0)]).next()?;
            let character = character.unwrap_or(char::REPLACEMENT_CHARACTER);
            return Some((character, 6 * character.len_utf16()));
        }
    };
    Some((character, 2))
}

fn number_length(bytes: &[u8]) -> Option<usize> {
    let digits = |from: usize| {
        let count = bytes[from..].iter().take_while(|byte| byte.is_ascii_digit()).count();
        (count > 0).then_some(from + count)
    };
    let sign = usize::from(bytes[0] == b'-');
    let mut end = if bytes.get(sign) == Some(&b'0') { sign + 1 } else { digits(sign)? };
    if bytes.get(end) == Some(&b'.') {
        end = digits(end + 1)?;
    }
    if let Some(b'e' | b'E') = bytes.get(end) {
        end = digits(end + 1 + usize::from(matches!(bytes.get(end + 1), Some(b'+' | b'-'))))?;
    }
    Some(end)
}
