//! The identifiers that the allow-list took out of a document. They pass, but still say whose their records are.

use std::{borrow::Cow, cmp::Reverse, collections::HashSet, mem::take};

use aesp_detect::Finding;

/// Those of the document that was scanned last.
#[derive(Clone, Default)]
pub(super) struct AllowedIdentifiers {
    document_bytes: usize,
    findings: Vec<Finding>,
}

impl AllowedIdentifiers {
    /// Keeps the identifiers whose records have findings left.
    pub(super) fn new(json: &[u8], mut allowed: Vec<Finding>, left: &[Finding]) -> Self {
        if !allowed.is_empty() {
            let records: HashSet<_> = left.iter().map(|finding| finding.record).collect();
            allowed.retain(|finding| finding.data_type.identifies && records.contains(&finding.record));
        }
        Self { document_bytes: json.len(), findings: allowed }
    }

    /// Removes them, and returns them if they are this document's.
    pub(super) fn take_for(&mut self, json: &[u8]) -> Vec<Finding> {
        let Self { document_bytes, findings } = take(self);
        if document_bytes == json.len() { findings } else { Vec::new() }
    }
}

/// Returns a document's findings with the allowed ones, in its order.
pub(super) fn with_allowed<'a>(findings: &'a [Finding], allowed: &[Finding]) -> Cow<'a, [Finding]> {
    if allowed.is_empty() {
        return Cow::Borrowed(findings);
    }
    let mut all = [findings, allowed].concat();
    all.sort_by_key(|finding| (finding.span.start, Reverse(finding.span.end)));
    Cow::Owned(all)
}
