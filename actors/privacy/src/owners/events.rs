//! Links the values in a calendar's event, such as a phone number in its description, to those who take part. Pure.

use std::collections::HashMap;

use aesp_detect::calendar_entries;
use aesp_proto::PrincipalId;

use super::{
    FindingKey, MAX_OF_ONE, Member, Ownership, Party, asked::add_doubtful, is_address, sole::is_new,
};

#[derive(Default)]
struct Event<'a> {
    participants: Vec<PrincipalId>,
    /// The values of its records without an address.
    loose: Vec<Member<'a>>,
}

/// Makes each event's loose values doubtfully those of everybody whose address it has.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    if parties.len() < 2 {
        return;
    }
    let spans = calendar_entries(raw);
    let mut events = Vec::from_iter(spans.iter().map(|_| Event::default()));
    for party in parties.iter().filter(|party| party.is_main) {
        let has_address = party.members.iter().any(|member| is_address(member.finding));
        for member in &party.members {
            let start = member.finding.span.start;
            let following = spans.partition_point(|span| span.start <= start);
            let Some(index) = following.checked_sub(1).filter(|index| start < spans[*index].end) else {
                continue;
            };
            events[index].add(*member, has_address);
        }
    }
    for event in events.iter().filter(|event| event.participants.len() <= MAX_OF_ONE) {
        for member in &event.loose {
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), &event.participants);
        }
    }
}

impl<'a> Event<'a> {
    fn add(&mut self, member: Member<'a>, is_beside_address: bool) {
        if !is_beside_address && is_new(&member) {
            self.loose.push(member);
        } else if is_address(member.finding)
            && let Some(identifier) = member.identifier
            && self.participants.len() <= MAX_OF_ONE
            && !self.participants.contains(&identifier)
        {
            self.participants.push(identifier);
        }
    }
}
