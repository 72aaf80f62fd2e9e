//! Links an address in a file's name to the addresses that it may be: `invoice_ada@example.org.pdf` may be `ada@example.org`'s. Pure.

use aesp_detect::Finding;
use aesp_proto::PrincipalId;
use aesp_storage::TenantKeys;

use super::{MAX_OF_ONE, Party, is_address};
use crate::pseudonym;

/// How many words before an address are tried.
const MAX_WORDS: usize = 4;

/// Returns the subjects that a party's addresses may stand for. Each of them erases its values.
pub(super) fn subjects(keys: &TenantKeys, raw: &[u8], party: &Party<'_>) -> Vec<PrincipalId> {
    let addresses = party.members.iter().filter(|member| is_address(member.finding));
    addresses.take(MAX_OF_ONE).flat_map(|member| endings(keys, raw, member.finding)).collect()
}

/// Returns the subject of each address that such a value ends in.
pub(super) fn endings(keys: &TenantKeys, raw: &[u8], finding: &Finding) -> Vec<PrincipalId> {
    let has_extension = matches!(raw.get(finding.span.end..), Some([b'.', b'a'..=b'z' | b'A'..=b'Z', ..]));
    if !has_extension || !is_address(finding) {
        return Vec::new();
    }
    let local = finding.value.split('@').next().unwrap_or_default();
    let starts = local.rmatch_indices(['_', '-']).map(|(at, _)| at + 1).take(MAX_WORDS);
    starts.filter_map(|start| pseudonym(keys, &finding.value[start..]).ok()).collect()
}
