//! Links an e-mail address to those that it may stand for: `invoice_ada@example.org.pdf` and `ada(at)example.org` to `ada@example.org`. Pure.

use aesp_detect::Finding;
use aesp_proto::PrincipalId;
use aesp_storage::TenantKeys;
use aesp_values::mailbox;

use super::{MAX_OF_ONE, Party, is_address};
use crate::pseudonym;

/// How many words before an address are tried.
const MAX_WORDS: usize = 4;

/// Returns the subjects that a party's addresses may stand for.
pub(super) fn by_party(keys: &TenantKeys, raw: &[u8], party: &Party<'_>) -> Vec<PrincipalId> {
    let addresses = party.members.iter().filter(|member| is_address(member.finding));
    addresses.take(MAX_OF_ONE).flat_map(|member| by_address(keys, raw, member.finding)).collect()
}

/// Returns the subjects that one address may stand for.
pub(super) fn by_address(keys: &TenantKeys, raw: &[u8], finding: &Finding) -> Vec<PrincipalId> {
    let corrected = mailbox::corrected(&finding.value);
    let addresses = endings(raw, finding).into_iter().chain(corrected.as_deref());
    addresses.filter_map(|address| pseudonym(keys, address).ok()).collect()
}

/// Returns the addresses that one in a file's name ends in.
fn endings<'a>(raw: &[u8], finding: &'a Finding) -> Vec<&'a str> {
    let has_extension = matches!(raw.get(finding.span.end..), Some([b'.', b'a'..=b'z' | b'A'..=b'Z', ..]));
    if !has_extension {
        return Vec::new();
    }
    let local = finding.value.split('@').next().unwrap_or_default();
    let starts = local.rmatch_indices(['_', '-']).map(|(at, _)| at + 1).take(MAX_WORDS);
    starts.map(|start| &finding.value[start..]).collect()
}
