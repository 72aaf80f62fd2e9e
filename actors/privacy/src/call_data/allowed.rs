//! The identifiers that the allow-list took out of a document. They pass, but still say whose their records are.

use std::{borrow::Cow, cmp::Reverse, collections::HashSet};

use aesp_detect::Finding;

/// Returns the allowed identifiers whose records have findings left.
pub(super) fn identifiers(mut allowed: Vec<Finding>, left: &[Finding]) -> Vec<Finding> {
    if !allowed.is_empty() {
        let records: HashSet<_> = left.iter().map(|finding| finding.record).collect();
        allowed.retain(|finding| finding.data_type.identifies && records.contains(&finding.record));
    }
    allowed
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
