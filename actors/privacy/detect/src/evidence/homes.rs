//! Finds the postal addresses in running text that stand near a person, and the names above signatures.

use std::ops::Range;

use aesp_scan::Hit;
use aesp_values::{
    mailbox::is_role_address,
    nearby_names::{name_above, name_before_detail},
    postal,
};

/// How far from her identifier a person's address stands at most.
const MAX_DISTANCE_BYTES: usize = 160;
/// What stands between a name and its address, besides what may stand before any detail.
const LEADS: [&str; 5] = ["- ", "– ", "— ", "of ", "/ "];

#[derive(Default)]
pub(super) struct Homes {
    /// Each line of the addresses.
    pub(super) lines: Vec<Range<usize>>,
    pub(super) names: Vec<Range<usize>>,
}

/// Returns the addresses and the names right before them or above a signature's details. `identifiers` and the ends of the text's values of data are in order.
pub(super) fn find(text: &str, identifiers: &[Hit<'_>], value_ends: &[usize]) -> Homes {
    let is_free = |end: usize| value_ends.binary_search(&end).is_err();
    let is_persons = |hit: &&Hit<'_>| hit.is_personal(text) && !is_role_address(&text[hit.start..hit.end]);
    let people = Vec::from_iter(identifiers.iter().filter(is_persons));
    let mut homes = Homes::default();
    let unkeyed = people.iter().filter(|hit| is_free(hit.end));
    homes.lines.extend(unkeyed.clone().filter_map(|hit| postal::after_identifier(text, hit.end)));
    homes.names.extend(unkeyed.filter_map(|hit| name_above(text, hit.start)));
    // A cell with only an address is judged by its key.
    let is_in_sentence = |address: &Range<usize>| {
        let before = &text[..address.start];
        let follows_identifier = || {
            let line =
                ["<br>", "<br/>", "<br />", "\r\n", "\n"].iter().find_map(|end| before.strip_suffix(end));
            line.is_some_and(|line| {
                is_free(line.len()) && people.binary_search_by_key(&line.len(), |hit| hit.end).is_ok()
            })
        };
        is_free(address.end) || matches!(before.as_bytes(), [.., b'a'..=b'z', b' ']) || follows_identifier()
    };
    for address in postal::in_text(text).into_iter().filter(is_in_sentence) {
        let before = &text[..address.start];
        let lead = LEADS.iter().find_map(|lead| before.strip_suffix(lead)).unwrap_or(before);
        let name = name_before_detail(text, lead.len());
        if name.is_some() || is_near(text, &address, &people) {
            homes.names.extend(name);
            homes.lines.extend(lines(text, address));
        }
    }
    homes
}

/// Returns whether the identifier before or after an address is in its paragraph.
fn is_near(text: &str, address: &Range<usize>, people: &[&Hit<'_>]) -> bool {
    let (earlier, later) = people.split_at(people.partition_point(|hit| hit.start < address.start));
    let gaps =
        [earlier.last().map(|hit| hit.end..address.start), later.first().map(|hit| address.end..hit.start)];
    let is_short =
        |gap: &str| gap.len() <= MAX_DISTANCE_BYTES && !gap.contains("\n\n") && !gap.contains("\n\r\n");
    gaps.into_iter().flatten().filter_map(|gap| text.get(gap)).any(is_short)
}

fn lines(text: &str, address: Range<usize>) -> impl Iterator<Item = Range<usize>> {
    text[address].lines().map(|line| line.trim_matches([' ', ','])).map(move |line| {
        let start = line.as_ptr().addr() - text.as_ptr().addr();
        start..start + line.len()
    })
}
