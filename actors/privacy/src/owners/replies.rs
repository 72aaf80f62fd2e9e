//! Links the name in `From: Ada Byron via Sales <sales@example.org>` to the mail's `Reply-To`. Pure.
//!
//! A list or a help desk that passes a mail on puts its own address into `From`.

use std::collections::HashMap;

use aesp_detect::Finding;

use super::{FindingKey, Member, Ownership, Party, asked::add_doubtful, is_address, mails::line_before};

/// With how many findings on either side a name is compared.
const MAX_NEIGHBOURS: usize = 16;
/// How far apart the two headers stand at most.
const MAX_BYTES: usize = 4_096;

/// Makes each such name doubtfully that of the address for replies.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    let members = || parties.iter().flat_map(|party| &party.members);
    if !members().any(|member| is_passed_on(raw, member.finding)) {
        return;
    }
    let mut members = Vec::from_iter(members());
    members.sort_by_key(|member| member.finding.span.start);
    for (index, name) in members.iter().enumerate().filter(|(_, name)| is_passed_on(raw, name.finding)) {
        let is_for_replies = |address: &&&Member<'_>| {
            is_address(address.finding)
                && line_before(raw, address.finding).to_ascii_lowercase().starts_with("reply-to:")
                && share_headers(raw, name.finding, address.finding)
        };
        let mut near = members[index.saturating_sub(MAX_NEIGHBOURS)..].iter().take(2 * MAX_NEIGHBOURS);
        if let Some(address) = near.find(is_for_replies) {
            add_doubtful(
                values.entry(FindingKey::of(name.finding)).or_default(),
                address.identifier.as_slice(),
            );
        }
    }
}

fn is_passed_on(raw: &[u8], name: &Finding) -> bool {
    let after = raw.get(name.span.end..).unwrap_or_default();
    name.data_type.name == "PERSON" && after.strip_prefix(b"'").unwrap_or(after).starts_with(b" via ")
}

/// Returns whether no blank line parts two findings of one string.
fn share_headers(raw: &[u8], one: &Finding, other: &Finding) -> bool {
    let span = one.span.start.min(other.span.start)..one.span.start.max(other.span.start);
    if one.pointer != other.pointer || span.len() > MAX_BYTES {
        return false;
    }
    let between = String::from_utf8_lossy(raw.get(span).unwrap_or_default());
    !between.contains("\\n\\n") && !between.contains("\\n\\r\\n")
}
