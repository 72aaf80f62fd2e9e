//! Walks JSON text, and JSON inside its strings, keeping the way back from decoded text to the bytes of the input.
//!
//! Source: RFC 8259, and RFC 6901 for pointers.

use crate::{Error, MAX_DEPTH, MAX_NESTING, Place};

/// The way from a container to one of its values.
#[derive(Clone, Copy)]
pub(crate) enum Step<'a> {
    Name(&'a str),
    Index(usize),
}

/// The steps to a value of the outermost document, last first.
pub(crate) struct Path<'a> {
    pub(crate) step: Step<'a>,
    parent: Option<&'a Path<'a>>,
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

/// A decoded string or name, or a number.
pub(crate) struct Leaf<'a> {
    pub(crate) text: &'a str,
    pub(crate) place: Place,
    pub(crate) depth: u8,
    /// Where the encoded text begins in the text that encloses it.
    pub(crate) start: usize,
    pub(crate) shifts: &'a [Shift],
    pub(crate) path: Option<&'a Path<'a>>,
    within: Option<&'a Leaf<'a>>,
}

impl<'a> Leaf<'a> {
    /// Returns plain text as a leaf.
    pub(crate) fn plain(text: &'a str) -> Self {
        Self { text, place: Place::Text, depth: 0, start: 0, shifts: &[], path: None, within: None }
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
    type Scope;

    /// `rest` is the text from the value on.
    fn enter(&mut self, parent: &mut Self::Scope, step: Step<'_>, rest: &[u8]) -> Self::Scope;

    fn leaf(&mut self, scope: &mut Self::Scope, leaf: &Leaf<'_>) -> Result<(), Error>;

    fn leave(&mut self, _scope: &mut Self::Scope, _parent: &mut Self::Scope) {}

    /// Returns whether the visitor has dealt with a string, which is then neither opened nor a leaf.
    fn takes(&mut self, _scope: &Self::Scope, _string: &Leaf<'_>) -> Result<bool, Error> {
        Ok(false)
    }
}

/// Checks the syntax of one level only.
struct Syntax;

impl Visitor for Syntax {
    type Scope = ();

    fn enter(&mut self, (): &mut (), _: Step<'_>, _: &[u8]) {}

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
struct Decoded {
    text: String,
    shifts: Vec<Shift>,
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
                    Ok(())
                } else if is_json(&string)? {
                    Reader { text: string.text, at: 0, within: Some(&string) }.values(visitor, scope)
                } else {
                    visitor.leaf(scope, &string)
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
                    &Leaf { text, place: Place::Number, depth, start, shifts: &[], path, within },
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

    /// Reads the document inside a string, and those that follow it, as in JSON Lines.
    fn values<V: Visitor>(&mut self, visitor: &mut V, scope: &mut V::Scope) -> Result<(), Error> {
        self.value(visitor, scope, None, 0)?;
        while let Some(b'{' | b'[') = self.peek() {
            let mut next = visitor.enter(scope, Step::Index(1), self.rest());
            self.value(visitor, &mut next, None, 0)?;
            visitor.leave(&mut next, scope);
        }
        self.peek().map_or(Ok(()), |_| Err(self.malformed()))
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
            self.peek();
            let mut inner = visitor.enter(scope, step, self.rest());
            if let Some(name) = name {
                visitor.leaf(&mut inner, &Leaf { path: Some(&path), ..name })?;
            }
            self.value(visitor, &mut inner, Some(&path), nesting)?;
            visitor.leave(&mut inner, scope);
            if !self.eat(b',') {
                break;
            }
        }
        self.expect(close)
    }

    #[inline]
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
        Ok(Leaf { text, place, depth: self.depth() + 1, start, shifts, path: None, within: self.within })
    }

    fn decode(&mut self, start: usize, decoded: &mut Decoded) -> Result<(), Error> {
        decoded.shifts.clear();
        self.text[start..self.at].clone_into(&mut decoded.text);
        while self.rest().first() != Some(&b'"') {
            let (character, length) = escape(self.rest()).ok_or_else(|| self.malformed())?;
            let from = self.at + length;
            decoded.text.push(character);
            decoded.shifts.push(Shift { decoded: decoded.text.len(), encoded: from - start });
            self.at = from + plain_length(&self.text.as_bytes()[from..]);
            decoded.text.push_str(&self.text[from..self.at]);
        }
        Ok(())
    }
}

/// Returns whether a string holds objects or arrays, or a string that was encoded twice.
fn is_json(string: &Leaf<'_>) -> Result<bool, Error> {
    match string.text.as_bytes().trim_ascii() {
        [b'{' | b'[', .., b'}' | b']'] => {}
        [b'"', inner @ .., b'"'] if inner.contains(&b'\\') => {}
        _ => return Ok(false),
    }
    match (Reader { text: string.text, at: 0, within: None }).values(&mut Syntax, &mut ()) {
        Err(Error::Malformed { .. }) => Ok(false),
        Ok(()) if string.depth < MAX_DEPTH => Ok(true),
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
fn escape(bytes: &[u8]) -> Option<(char, usize)> {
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
