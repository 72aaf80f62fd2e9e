//! What the second pass takes from a first one: its hits, and the certain values that are sought in the other leaves.

use aesp_decode::classes::Classes;
use aesp_scan::Hit;

use crate::{Remembered, addressed::Addressed, evidence::Evidence};

/// One first pass, as far as the second has not used it.
pub(super) struct Pass<'d> {
    pub(super) evidence: &'d Evidence<'d>,
    /// The document's certain values.
    pub(super) own: Option<Box<Remembered>>,
    pub(super) addressed: Addressed<'d>,
    /// No shorter text can spell one of them.
    pub(super) least_own_bytes: usize,
    /// The hits of the leaves to come.
    pub(super) ahead: &'d [(usize, Hit<'d>)],
    pub(super) displaced_ahead: &'d [(usize, Hit<'d>)],
}

impl<'d> Pass<'d> {
    pub(super) fn new(evidence: &'d Evidence<'d>) -> Self {
        let own = Remembered::of_document(&evidence.respelled);
        Self {
            evidence,
            addressed: Addressed::new(&evidence.respelled),
            least_own_bytes: own.as_deref().map_or(usize::MAX, Remembered::least_letters),
            own,
            ahead: &evidence.hits,
            displaced_ahead: &evidence.displaced,
        }
    }

    pub(super) fn has_certain_values(&self) -> bool {
        !self.evidence.respelled.is_empty() || !self.evidence.repeated.is_empty()
    }

    /// Checks quickly whether a certain value may be in a text. Most strings are an id, a status or a link, and have none.
    #[inline(never)]
    pub(super) fn may_find_in(&self, text: &str) -> bool {
        let classes = Classes::of_value(text.as_bytes());
        classes.may_have_records()
            || (classes.has(Classes::OTHER) && memchr::memchr(b'*', text.as_bytes()).is_some())
            || (text.starts_with(char::is_uppercase) && !classes.has(Classes::DIGIT))
            || self.evidence.repeated.may_be_in(text)
            || (text.len() >= self.least_own_bytes
                && self.own.as_ref().is_some_and(|own| own.may_be_in(text, classes)))
    }
}

/// Moves the hits of one leaf.
#[inline]
pub(super) fn take_hits<'d>(ahead: &mut &'d [(usize, Hit<'d>)], leaf: usize, hits: &mut Vec<Hit<'d>>) {
    while let [(number, hit), rest @ ..] = *ahead
        && *number == leaf
    {
        hits.push(*hit);
        *ahead = rest;
    }
}
