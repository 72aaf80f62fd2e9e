//! Links the values in the text of a shared record, such as a ticket's description, to that record's parties. Pure.
//!
//! A text with several values has records of its own, which are no part of the one around it.

use std::collections::{BTreeMap, HashMap, HashSet};

use aesp_detect::Finding;

use super::{
    FindingKey, Member, Ownership, Party, asked::add_doubtful, mails::MAX_VALUES, shared::Shared,
    sole::is_new,
};
use crate::people::is_name;

#[derive(Default)]
struct Body<'a> {
    /// The words of the parties' names.
    known: HashSet<&'a str>,
    members: Vec<Member<'a>>,
}

/// Makes these values doubtfully those of the parties, unless the text names somebody else.
pub(super) fn link(
    values: &mut HashMap<FindingKey, Ownership>,
    raw: &[u8],
    parties: &[Party<'_>],
    shared: &HashMap<u32, Shared>,
) {
    let by_start = BTreeMap::from_iter(shared.iter().map(|(record, one)| (one.span.start, *record)));
    let around = |finding: &Finding| {
        let (_, record) = by_start.range(..=finding.span.start).next_back()?;
        (finding.span.end <= shared[record].span.end).then_some(*record)
    };
    let mut bodies = HashMap::<u32, Body<'_>>::new();
    for party in parties.iter().filter(|party| party.is_main) {
        let has_address = party.has_address();
        for member in &party.members {
            if let Some(record) = &member.finding.shared_record {
                let body = bodies.entry(record.record).or_default();
                body.known.extend(name_words(member));
            } else if !has_address
                && !is_whole_string(raw, member.finding)
                && let Some(record) = around(member.finding)
            {
                bodies.entry(record).or_default().members.push(*member);
            }
        }
    }
    for (record, body) in bodies {
        let Some(Shared { subjects, .. }) = shared.get(&record) else { continue };
        let names_others = body.members.iter().flat_map(name_words).any(|word| !body.known.contains(word));
        if names_others || body.members.len() > MAX_VALUES {
            continue;
        }
        for member in body.members.iter().filter(|member| is_new(member)) {
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), subjects);
        }
    }
}

fn name_words<'a>(member: &Member<'a>) -> impl Iterator<Item = &'a str> + use<'a> {
    let name = is_name(&member.finding.data_type.name).then_some(member.finding.value.as_str());
    name.into_iter().flat_map(|name| name.split([' ', ',']))
}

/// Returns whether quotes enclose a value, which may have escapes.
fn is_whole_string(raw: &[u8], finding: &Finding) -> bool {
    let before = raw.get(..finding.span.start).and_then(<[u8]>::last);
    let after = raw.get(finding.span.end..).and_then(|rest| rest.iter().find(|byte| **byte != b'\\'));
    matches!(before, Some(b'"' | b'\'')) && before == after
}
