//! Links an address in a file's name to the addresses that it may be: `invoice_ada@example.org.pdf` may be `ada@example.org`'s. Pure.

use aesp_detect::Finding;
use aesp_storage::TenantKeys;

use super::{Ownership, is_address};
use crate::pseudonym;

/// How many words before an address are tried.
const MAX_WORDS: usize = 4;

impl Ownership {
    /// Has such a value erased with each address that it ends in.
    pub(super) fn erase_with_endings(&mut self, keys: &TenantKeys, raw: &[u8], finding: &Finding) {
        let has_extension =
            matches!(raw.get(finding.span.end..), Some([b'.', b'a'..=b'z' | b'A'..=b'Z', ..]));
        if !has_extension || !is_address(finding) {
            return;
        }
        let local = finding.value.split('@').next().unwrap_or_default();
        let starts = local.rmatch_indices(['_', '-']).map(|(at, _)| at + 1).take(MAX_WORDS);
        for subject in starts.filter_map(|start| pseudonym(keys, &finding.value[start..]).ok()) {
            self.add_eraser(subject);
        }
    }
}
