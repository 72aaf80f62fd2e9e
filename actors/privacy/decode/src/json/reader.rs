//! Parses a document for a visitor, and opens the documents in its strings.

use super::{
    Decoded, Error, Extent, Leaf, MAX_DEPTH, MAX_NESTING, Member, Path, Place, Shape, Step, Visitor,
    plain_member::PlainMember,
    scalars::{escape, number_length, plain_length, space_length},
};

/// Checks the syntax of one level only.
struct Syntax;

impl Visitor for Syntax {
    type Scope = ();
    type Error = Error;

    fn leaf(&mut self, (): &mut (), _: &Leaf<'_>) -> Result<(), Error> {
        Ok(())
    }

    fn takes(&mut self, (): &(), _: &Leaf<'_>) -> Result<bool, Error> {
        Ok(true)
    }
}

/// Walks one document. Empty input has no values.
pub fn walk<V: Visitor>(json: &[u8], visitor: &mut V, root: &mut V::Scope) -> Result<(), V::Error> {
    let text =
        simdutf8::compat::from_utf8(json).map_err(|error| Error::Malformed { at: error.valid_up_to() })?;
    let mut reader = Reader { text, at: 0, within: None };
    if reader.peek().is_some() {
        reader.value(visitor, root, None, 0)?;
    }
    reader.peek().map_or(Ok(()), |_| Err(reader.malformed().into()))
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    within: Option<&'a Leaf<'a>>,
}

impl<'a> Reader<'a> {
    #[inline]
    fn malformed(&self) -> Error {
        Error::Malformed { at: self.at }
    }

    #[inline]
    fn rest(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.at..]
    }

    /// Skips white space and returns the next byte.
    #[inline]
    fn peek(&mut self) -> Option<u8> {
        let byte = *self.text.as_bytes().get(self.at)?;
        if byte > b' ' {
            return Some(byte);
        }
        self.at += space_length(self.rest());
        self.rest().first().copied()
    }

    #[inline]
    fn eat(&mut self, byte: u8) -> bool {
        if self.text.as_bytes().get(self.at) != Some(&byte) && self.peek() != Some(byte) {
            return false;
        }
        self.at += 1;
        true
    }

    #[inline]
    fn expect(&mut self, byte: u8) -> Result<(), Error> {
        if self.eat(byte) { Ok(()) } else { Err(self.malformed()) }
    }

    #[inline]
    fn depth(&self) -> u8 {
        self.within.map_or(0, |within| within.depth)
    }

    fn value<V: Visitor>(
        &mut self,
        visitor: &mut V,
        scope: &mut V::Scope,
        path: Option<&Path<'_>>,
        nesting: usize,
    ) -> Result<(), V::Error> {
        match self.peek() {
            Some(b'{' | b'[') if nesting == MAX_NESTING => Err(Error::TooDeep.into()),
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
    #[inline]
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
    fn lines<V: Visitor>(&mut self, visitor: &mut V, scope: &mut V::Scope) -> Result<usize, V::Error> {
        let mut count = 0;
        while self.peek().is_some() {
            let member = self.member(Step::Index(count));
            if count > 0 && member.shape == Shape::Scalar {
                return Err(self.malformed().into());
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
    ) -> Result<(), V::Error> {
        self.at += 1;
        if self.eat(close) {
            return Ok(());
        }
        let mut decoded = Decoded::default();
        let may_pass = close == b'}' && visitor.may_pass(scope);
        for index in 0.. {
            if may_pass && self.pass_members(visitor, scope) {
                break;
            }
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
        Ok(self.expect(close)?)
    }

    /// Reads on while the visitor passes a record's members. Returns whether it has passed the last.
    #[inline(never)]
    fn pass_members<V: Visitor>(&mut self, visitor: &mut V, record: &mut V::Scope) -> bool {
        let mut rest = &self.text[self.at..];
        let mut has_ended = false;
        while !has_ended
            && let Some(member) = PlainMember::at_start_of(rest)
            && visitor.passes(record, member.name, member.value)
        {
            let next = member.after_comma();
            has_ended = next.is_none();
            rest = next.unwrap_or(member.rest);
        }
        self.at = self.text.len() - rest.len();
        has_ended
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
