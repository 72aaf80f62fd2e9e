//! Whom one value concerns, and what an export makes of that. Pure.

use aesp_proto::PrincipalId;

/// Whom one value concerns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ownership {
    /// Whose it seems to be. It is erased with them.
    pub(crate) owners: Vec<PrincipalId>,
    /// Whom else it is erased with.
    pub(crate) erasers: Vec<PrincipalId>,
    /// How many of the first owners are certain: their identifiers are in its record, which can only be about one person.
    pub(crate) certain: usize,
    /// Whether its record has several people and doesn't show whose it is. It may then be an eraser's, though it has an owner.
    pub(crate) is_unassigned: bool,
    /// For a name with certain owners: all parts of the name in its record.
    pub(crate) whole_name: Option<String>,
}

/// How a value is linked to a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Link {
    /// It is the subject's.
    Certain,
    /// It may be the subject's or somebody else's.
    Doubtful,
    /// It has no link to the subject, or goes with somebody else's identifier.
    None,
}

impl Ownership {
    pub(crate) fn link_to(&self, subject: PrincipalId) -> Link {
        match self.owners.iter().position(|owner| *owner == subject) {
            Some(place) if place < self.certain => Link::Certain,
            Some(_) => Link::Doubtful,
            None if self.possible_owners().contains(&subject) => Link::Doubtful,
            None => Link::None,
        }
    }

    /// Returns the subjects whose export has it.
    pub(crate) fn linked(&self) -> impl Iterator<Item = PrincipalId> {
        self.owners.iter().chain(self.possible_owners()).copied()
    }

    /// Returns the erasers, if it may be theirs.
    fn possible_owners(&self) -> &[PrincipalId] {
        if self.owners.is_empty() || self.is_unassigned { &self.erasers } else { &[] }
    }

    /// Returns the owners, then the erasers.
    pub(crate) fn all(&self) -> Vec<PrincipalId> {
        [self.owners.as_slice(), self.erasers.as_slice()].concat()
    }

    pub(crate) fn add_owner(&mut self, subject: PrincipalId) {
        self.erasers.retain(|eraser| *eraser != subject);
        if !self.owners.contains(&subject) {
            self.owners.push(subject);
        }
    }

    /// Adds subjects whose it may be instead of its owners'.
    pub(crate) fn add_possible(&mut self, subjects: &[PrincipalId]) {
        for subject in subjects {
            self.add_eraser(*subject);
            self.is_unassigned = true;
        }
    }

    pub(crate) fn add_eraser(&mut self, subject: PrincipalId) {
        if !self.owners.contains(&subject) && !self.erasers.contains(&subject) {
            self.erasers.push(subject);
        }
    }
}
