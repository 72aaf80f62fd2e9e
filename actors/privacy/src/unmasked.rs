//! The labels of the values that a call's results have shown to its caller as they are. Pure.

use std::collections::BTreeSet;

use aesp_audit::fields::{BETWEEN, UNMASKED_LABELS};
use aesp_detect::{AllowList, Finding, TOKEN};

use crate::Direction;

const PERSONAL: &str = "pii";

#[derive(Clone, Debug, Default)]
pub(crate) struct Unmasked {
    delivered: BTreeSet<String>,
    /// Of the document that is being masked, which may yet be withheld.
    pending: BTreeSet<String>,
}

impl Unmasked {
    /// Begins a document with the findings that the allow-list took out of it. A value that the list spells out, such as a support
    /// address, is nobody's personal data. It is still card or health data.
    pub(crate) fn begin(&mut self, list: &AllowList, allowed: &[Finding]) {
        self.pending.clear();
        for finding in allowed.iter().filter(|finding| finding.data_type.name != TOKEN) {
            let is_public = list.spells_out(&finding.value);
            let labels = finding.data_type.labels.iter();
            self.add(labels.filter(|label| !is_public || *label != PERSONAL));
        }
    }

    /// Notes a value that passes.
    pub(crate) fn note(&mut self, direction: Direction, finding: &Finding) {
        if direction == Direction::Results {
            self.add(finding.data_type.labels.iter());
        }
    }

    fn add<'a>(&mut self, labels: impl Iterator<Item = &'a String>) {
        for label in labels {
            if !self.pending.contains(label) {
                self.pending.insert(label.clone());
            }
        }
    }

    /// Ends a document that is passed on.
    pub(crate) fn deliver(&mut self, direction: Direction) {
        if direction == Direction::Results {
            self.delivered.append(&mut self.pending);
        }
    }

    /// Returns the field of the call's event, if anything was shown.
    pub(crate) fn field(&self) -> Option<(String, String)> {
        let labels = Vec::from_iter(self.delivered.iter().map(String::as_str));
        (!labels.is_empty()).then(|| (UNMASKED_LABELS.to_owned(), labels.join(BETWEEN)))
    }
}
