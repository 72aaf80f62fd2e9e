//! Finds the arguments that a condition reads.

use std::{collections::BTreeMap, ops::Not};

use super::{CedarType, Visible};
use crate::needs::Needs;

/// The arguments that a condition reads. Types are the [`Needs`] of their holders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reads {
    /// The pointers that it names, each with the types that it expects there; none where any will do.
    pub(crate) pointers: BTreeMap<String, Needs>,
    /// The types of which it may read any argument, since it doesn't name them.
    pub(crate) unnamed: Needs,
}

impl Reads {
    pub(crate) fn is_empty(&self) -> bool {
        self.pointers.is_empty() && self.unnamed.is_empty()
    }

    pub(crate) fn add(&mut self, pointer: &str, types: Needs) {
        *self.pointers.entry(pointer.to_owned()).or_default() |= types;
    }

    pub(crate) fn merge(mut self, other: Self) -> Self {
        other.pointers.iter().for_each(|(pointer, types)| self.add(pointer, *types));
        self.unnamed |= other.unnamed;
        self
    }

    pub(super) fn includes(&self, visible: &Visible) -> bool {
        self.unnamed.contains(visible.cedar_type.need()) || self.pointers.contains_key(&visible.path)
    }
}

/// Returns whether a condition that expects one of these types finds an argument that is shown so.
pub(super) fn finds(expected: Needs, shown: Option<CedarType>) -> bool {
    shown.is_some_and(|shown| expected.is_empty() || expected.contains(shown.need()))
}

/// A part of a condition, after what it asks of the tool has been answered.
#[derive(Debug)]
pub(crate) enum Folded {
    /// The tool decides it, whatever the arguments are.
    Known(bool),
    Open(Reads),
}

impl Folded {
    pub(crate) fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Known(false), _) | (_, Self::Known(false)) => Self::Known(false),
            (Self::Known(true), rest) | (rest, Self::Known(true)) => rest,
            (Self::Open(left), Self::Open(right)) => Self::Open(left.merge(right)),
        }
    }

    pub(crate) fn or(self, other: Self) -> Self {
        !(!self).and(!other)
    }

    pub(crate) fn choose(self, then: Self, otherwise: Self) -> Self {
        match self {
            Self::Known(true) => then,
            Self::Known(false) => otherwise,
            Self::Open(reads) => Self::Open(reads.merge(then.reads()).merge(otherwise.reads())),
        }
    }

    pub(crate) fn reads(self) -> Reads {
        match self {
            Self::Known(_) => Reads::default(),
            Self::Open(reads) => reads,
        }
    }
}

impl Not for Folded {
    type Output = Self;

    fn not(self) -> Self {
        match self {
            Self::Known(truth) => Self::Known(!truth),
            open @ Self::Open(_) => open,
        }
    }
}
