//! Finds a phone or account number that other numbers stand beside, as in `415-555-0121 9am`.

use std::{net::Ipv4Addr, ops::Range, sync::LazyLock};

use regex::Regex;

use super::{Destination, Found};

/// A shorter number beside a group is taken for an hour, a count or a list's number.
const MIN_GROUP_BYTES: usize = 3;
const MIN_NUMBER_BYTES: usize = 7;
const MAX_NUMBER_BYTES: usize = 40;

/// Several numbers on one line. Typographic hyphens part them too.
static RUNS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"[0-9][0-9.-]*(?:[\x20\x{a0}\x{202f}()\x{2010}-\x{2013}][\x20().-]{0,3}[0-9][0-9.-]*)+")
        .expect("the pattern is valid")
});
static GROUPS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"[0-9]+(?:[.-][0-9]+)*").expect("the pattern is valid"));

/// Calls `found` with each part of a run that may be a number. To try every part would fill the memory with one table.
pub(super) fn in_text<'a>(text: &'a str, found: &mut impl FnMut(Found<'a>)) {
    for run in RUNS.find_iter(text).filter(|run| run.len() > MIN_NUMBER_BYTES) {
        let groups = GROUPS.find_iter(run.as_str());
        let groups = Vec::from_iter(groups.map(|one| run.start() + one.start()..run.start() + one.end()));
        groups.iter().for_each(|group| number(text, group.clone(), found));
        let stands_alone =
            |group: &Range<usize>| group.len() < MIN_GROUP_BYTES || text[group.clone()].contains('.');
        for row in groups.split(stands_alone).filter(|row| row.len() > 1) {
            for part in [row, &row[1..], &row[..row.len() - 1]] {
                if let [first, .., last] = part {
                    number(text, first.start..last.end, found);
                }
            }
        }
    }
}

fn number<'a>(text: &'a str, place: Range<usize>, found: &mut impl FnMut(Found<'a>)) {
    let written = &text[place.clone()];
    if (MIN_NUMBER_BYTES..=MAX_NUMBER_BYTES).contains(&written.len())
        && written.parse::<Ipv4Addr>().is_err()
        && let Some(destination) = Destination::number(written)
    {
        found(Found { destination, written, before: &text[..place.start], after: &text[place.end..] });
    }
}
