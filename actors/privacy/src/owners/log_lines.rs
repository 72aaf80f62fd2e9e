//! Links the body that a log's line quotes to the address in that line: `email=… body={"dob": …}`. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;

use super::{FindingKey, Ownership, Party, Shape, asked::add_doubtful, is_address, sole::is_new};

/// How far from the address a body's first value begins at most.
const MAX_GAP_BYTES: usize = 512;

/// Makes the values of a record without an address doubtfully those of the person whose `key=value` stands beside it in one line.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    let mut in_order = Vec::from_iter(parties.iter().filter(|party| party.is_main));
    in_order.sort_by_key(|party| party.members.first().map(|first| first.finding.span.start));
    for pair in in_order.windows(2) {
        let Some(person) = pair.iter().find(|party| party.has_address()) else { continue };
        let Some(body) = pair.iter().find(|party| !party.has_address()) else { continue };
        let Some(last) = pair[0].members.last() else { continue };
        let Some(first) = pair[1].members.first() else { continue };
        let is_assigned = |finding: &Finding| is_address(finding) && follows_equals(raw, finding);
        if person.shape == Shape::Person
            && person.members.iter().any(|member| is_assigned(member.finding))
            && share_line(raw, last.finding, first.finding)
        {
            for member in body.members.iter().filter(|member| is_new(member)) {
                add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), &person.identifiers);
            }
        }
    }
}

fn follows_equals(raw: &[u8], finding: &Finding) -> bool {
    let before = raw.get(..finding.span.start).unwrap_or_default();
    matches!(before, [.., b'='] | [.., b'=', b'\''] | [.., b'=', b'\\', b'"'])
}

fn share_line(raw: &[u8], earlier: &Finding, later: &Finding) -> bool {
    let gap = raw.get(earlier.span.end..later.span.start).filter(|gap| gap.len() <= MAX_GAP_BYTES);
    let has_break = |gap: &[u8]| gap.windows(2).any(|pair| matches!(pair, b"\\n" | b"</"));
    earlier.pointer == later.pointer && gap.is_some_and(|gap| !has_break(gap) && !parts_siblings(gap))
}

/// Returns whether a text closes one bracket or tag and opens the next. Elements of XML and printed objects have `email=` too.
fn parts_siblings(gap: &[u8]) -> bool {
    let mut depth = 0;
    for byte in gap {
        match byte {
            b'(' | b'[' | b'{' | b'<' if depth < 0 => return true,
            b'(' | b'[' | b'{' | b'<' => depth += 1,
            b')' | b']' | b'}' | b'>' => depth -= 1,
            _ => {}
        }
    }
    false
}
