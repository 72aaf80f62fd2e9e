//! Makes one record of what a person's heading, bullet or first line has below it. The readers give each of its blocks a record.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use aesp_decode::json::Leaf;
use aesp_scan::Hit;
use aesp_values::{
    entries::{self, Entry},
    named_lines::undecorated,
};

use crate::parts::{Part, Relation};

/// The lines about one person. Offsets are the input's.
pub(super) struct Section {
    /// Where its first line begins, with the marks before the name.
    pub(super) start: usize,
    /// Its beginning. A part that begins there is her record.
    pub(super) head: Range<usize>,
    /// Parts that begin before this are hers, whatever they have.
    pub(super) own_end: usize,
    pub(super) end: usize,
    pub(super) has_record: bool,
}

/// Returns the records that the readers haven't begun: where they don't know the first label, or took it for more of the record above.
pub(super) fn missing_records(parts: &[Part], sections: &[Section]) -> Vec<Part> {
    if sections.is_empty() {
        return Vec::new();
    }
    let mut ends = BTreeMap::new();
    for part in parts {
        let end = ends.entry(part.span.start).or_insert(0);
        *end = if part.is_record { part.span.end.max(*end) } else { *end };
    }
    let mut missing = Vec::new();
    let mut latest_end = 0;
    for Section { head, end, .. } in sections {
        match ends.range(head.clone()).map(|(_, end)| *end).max() {
            Some(own_end) => latest_end = own_end,
            None if latest_end.max(*end) > head.end => {
                missing.push(Part::line(head.start..latest_end.max(*end)))
            }
            None => {}
        }
    }
    missing
}

/// Puts the parts of each section into its record. The sections are in order.
pub(super) fn join(parts: &mut [Part], sections: &mut [Section]) {
    if sections.is_empty() {
        return;
    }
    let around = |sections: &[Section], part: &Part| {
        sections.partition_point(|section| section.head.start <= part.span.start).checked_sub(1)
    };
    for part in &mut *parts {
        let Some(index) = around(sections, part) else { continue };
        // A reader takes the next title, which has no key, for a part of this record, and a label that repeats for another value.
        let is_own = part.is_record && sections[index].head.contains(&part.span.start);
        if let Some(next) = sections.get(index + 1)
            && part.span.end >= next.start
            && (is_own || part.span.end <= next.head.end)
        {
            part.span.end = next.start.max(part.span.start);
        }
        let section = &mut sections[index];
        if section.head.contains(&part.span.start) {
            section.has_record = true;
            part.position.get_or_insert(0);
            part.first = part.first.min(section.head.start);
            part.span = section.head.start..part.span.end.max(section.end);
        }
    }
    for part in parts {
        let Some(section) = around(sections, part).map(|index| &sections[index]) else { continue };
        if section.has_record && (section.head.end..section.end).contains(&part.span.start) {
            part.span.end = part.span.end.min(section.end);
            if part.span.start < section.own_end {
                part.position = None;
            }
        }
    }
}

/// Returns the entries that have one e-mail address: lines and bullets with a mailbox, and those of logs and scripts.
pub(super) fn of_entries(string: &Leaf<'_>, identifiers: &[Hit<'_>], parts: &[Part]) -> Vec<Section> {
    let entry = |address: &Hit<'_>| {
        let Entry { lines, head_end, own_end } = entries::around(string.text, address.start..address.end)?;
        Some(Section {
            start: string.in_input(lines.start),
            head: string.in_input(lines.start)..string.in_input(head_end),
            own_end: string.in_input(own_end),
            end: string.in_input(lines.end),
            has_record: false,
        })
    };
    let mut sections = Vec::from_iter(identifiers.iter().filter_map(entry));
    if !sections.is_empty() {
        // The address may be that of somebody whom a row only names.
        let others =
            parts.iter().filter(|part| matches!(part.relation, Relation::ThirdParty | Relation::Actor));
        let starts = BTreeSet::from_iter(others.map(|part| part.span.start));
        sections.retain(|section| starts.range(section.head.clone()).next().is_none());
    }
    sections
}

/// Returns where the details end that follow a line with nothing but a name. `hits` are in order, from that name on.
pub(super) fn contact_block_end(text: &str, line: Range<usize>, hits: &[Hit<'_>]) -> Option<usize> {
    let (name, later) = hits.split_first()?;
    if name.data_type.name != "PERSON" || undecorated(&text[line.clone()]) != &text[name.start..name.end] {
        return None;
    }
    let limit = entries::details_end(text, line.clone());
    let mut addresses = 0;
    let own = later.iter().take_while(|hit| {
        addresses += usize::from(hit.data_type.name == "EMAIL_ADDRESS");
        hit.end <= limit && addresses <= 1 && (hit.data_type.name != "PERSON" || hit.start < line.end)
    });
    own.last().map(|last| last.end.max(line.end))
}
