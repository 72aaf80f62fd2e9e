//! Links a record without an identifier to the person who had its full name in an earlier result. Pure.

use std::collections::HashMap;

use aesp_detect::{Finding, REMEMBERED};

use super::{NAME_PARTS, Ownership};

#[derive(Default)]
struct Record<'a> {
    /// The parts of its name, in order.
    name: Vec<&'a str>,
    has_identifier: bool,
}

/// Returns the owners of such records, by their numbers. `owners_of` knows the hidden names.
pub(super) fn by_name(
    findings: &[Finding],
    owners_of: impl Fn(&str) -> Option<Ownership>,
) -> HashMap<u32, Ownership> {
    let mut records = HashMap::<u32, Record<'_>>::new();
    for finding in findings.iter().filter(|finding| !finding.is_third_party) {
        let record = records.entry(finding.record).or_default();
        record.has_identifier |= finding.data_type.identifies;
        // A name without a key may be a mere mention.
        if finding.data_type.name == "PERSON" && finding.rule != REMEMBERED && record.name.len() <= NAME_PARTS
        {
            record.name.push(&finding.value);
        }
    }
    let owners = |mut record: Record<'_>| {
        let name = record.name.join(" ");
        if record.has_identifier || record.name.len() > NAME_PARTS || !name.contains(' ') {
            return None;
        }
        record.name.rotate_left(1);
        owners_of(&name).or_else(|| owners_of(&record.name.join(" ")))
    };
    records.into_iter().filter_map(|(number, record)| Some((number, owners(record)?))).collect()
}
