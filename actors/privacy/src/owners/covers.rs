//! Links a finding to the people whom the findings inside it concern. Pure.

use std::collections::HashSet;

use aesp_detect::{Finding, with_covered};

use super::{MAX_OWNERS, Ownership};

/// A cover's own subjects, those of the identifiers in it, and others of their records.
const MAX_SUBJECTS: usize = 4 * MAX_OWNERS;

impl Ownership {
    /// Has a value erased with the subjects of one that it covers.
    pub(crate) fn erase_with(&mut self, inner: &Self) {
        for subject in inner.all() {
            if self.owners.len() + self.erasers.len() < MAX_SUBJECTS {
                self.add_eraser(subject);
            }
        }
    }
}

/// Returns whether a finding covers more identifiers than can seal one token.
pub(crate) fn covers_crowd(finding: &Finding) -> bool {
    let identifiers = with_covered(&finding.covered).filter(|inner| inner.data_type.identifies);
    let values: HashSet<&str> = identifiers.map(|inner| inner.value.as_str()).collect();
    values.len() > MAX_OWNERS
}
