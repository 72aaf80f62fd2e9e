//! What a walk shows of a document's structure.

use std::ops::Range;

use super::{Error, Leaf};

/// The way from a container to one of its values.
#[derive(Clone, Copy)]
pub enum Step<'a> {
    /// To a member of a record.
    Name(&'a str),
    /// To an item of a list.
    Index(usize),
}

/// What a value is. A string is a scalar also if it holds a document.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// An object.
    Record,
    /// An array.
    List,
    /// Any other value.
    Scalar,
}

/// A value that is no container.
#[derive(Clone, Copy)]
pub enum Scalar<'a> {
    /// `null`, `[]` or `{}`.
    Null,
    /// `true` or `false`.
    Boolean,
    /// Any number.
    Number,
    /// It has no escapes, and may hold a document.
    String(&'a str),
}

/// A member of a record, or an item of a list.
#[derive(Clone, Copy)]
pub struct Member<'a> {
    /// Its name or index.
    pub step: Step<'a>,
    /// What its value is.
    pub shape: Shape,
    /// Whether it is `true` or `false`.
    pub is_boolean: bool,
}

impl<'a> Member<'a> {
    /// Returns the name, which is empty for an item.
    #[inline]
    pub fn name(self) -> &'a str {
        if let Step::Name(name) = self.step { name } else { "" }
    }
}

/// Where a member lies in the text that encloses it.
pub struct Extent<'a> {
    /// Where its name begins.
    pub first: usize,
    /// The bytes of its value.
    pub value: Range<usize>,
    /// The leaf that has the enclosing text; `None` in the outermost document.
    pub within: Option<&'a Leaf<'a>>,
}

impl Extent<'_> {
    /// Returns where an offset of the enclosing text lies in the input.
    #[inline]
    pub fn in_input(&self, at: usize) -> usize {
        self.within.map_or(at, |within| within.in_input(at))
    }
}

/// Sees a document's values in order. Each value has a scope, which a member's name shares.
pub trait Visitor {
    /// What the visitor keeps for each value.
    type Scope: Default;
    /// Why the walk ends early.
    type Error: From<Error>;

    /// Returns whether the members of a record are offered to [`Self::passes`].
    fn may_pass(&self, _record: &Self::Scope) -> bool {
        false
    }

    /// Returns whether the visitor has dealt with a member, which then gets no scope and no leaves.
    fn passes(&mut self, _record: &mut Self::Scope, _name: &str, _value: Scalar<'_>) -> bool {
        false
    }

    /// Fills a member's empty scope, which may be too large to return cheaply.
    fn enter(&mut self, _scope: &mut Self::Scope, _parent: &mut Self::Scope, _member: &Member<'_>) {}

    /// Sees a string, a number or a name.
    fn leaf(&mut self, scope: &mut Self::Scope, leaf: &Leaf<'_>) -> Result<(), Self::Error>;

    /// Sees a member after its value.
    fn leave(
        &mut self,
        _scope: &mut Self::Scope,
        _parent: &mut Self::Scope,
        _member: Member<'_>,
        _extent: &Extent<'_>,
    ) {
    }

    /// Returns whether the visitor has dealt with a string, which is then neither opened nor a leaf.
    fn takes(&mut self, _scope: &Self::Scope, _string: &Leaf<'_>) -> Result<bool, Self::Error> {
        Ok(false)
    }
}
