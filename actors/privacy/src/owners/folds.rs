//! Joins the halves of an address that a card or a calendar has folded. Behind a diff's marks, each is a finding of its own. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;

use super::is_address;

/// Returns the whole address for each half, by where that begins.
pub(super) fn whole_addresses(raw: &[u8], findings: &[Finding]) -> HashMap<usize, String> {
    let mut whole = HashMap::new();
    for [first, second] in findings.array_windows() {
        let has_one_sign = || first.value.contains('@') != second.value.contains('@');
        let gap = raw.get(first.span.end..second.span.start).unwrap_or_default();
        if is_fold(gap) && is_address(first) && is_address(second) && has_one_sign() {
            let address = [first.value.as_str(), &second.value].concat();
            whole.insert(first.span.start, address.clone());
            whole.insert(second.span.start, address);
        }
    }
    whole
}

/// Returns whether bytes of a JSON string are a line break, a diff's mark and one space.
fn is_fold(gap: &[u8]) -> bool {
    matches!(gap.strip_prefix(br"\r").unwrap_or(gap), [b'\\', b'n', b'+' | b'-' | b' ', b' '])
}
