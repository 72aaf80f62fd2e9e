//! Tells an address that a record's free text mentions from the record's own. Pure.

use std::collections::{HashMap, HashSet};

use aesp_detect::{Finding, REMEMBERED, REPEATED, with_covered};
use aesp_values::mailbox::Mailbox;

use super::{NAME_PARTS, is_address, is_mention};

/// What the fields of a document's records have.
#[derive(Default)]
pub(super) struct Fields<'a> {
    with_address: HashSet<u32>,
    /// Where the names and addresses begin that a sentence has together: `referred by Ann Trew (at@example.org)`.
    introduced: HashSet<usize>,
    /// The parts of each record's name.
    names: HashMap<u32, Vec<&'a str>>,
}

impl<'a> Fields<'a> {
    pub(super) fn new(raw: &[u8], findings: &'a [Finding]) -> Self {
        let mut fields = Self::default();
        for [name, address] in findings.array_windows() {
            let is_tied = matches!(raw.get(name.span.end..address.span.start), Some(b" (" | b" <"));
            if is_tied && is_address(address) && name.data_type.name == "PERSON" && is_mention(raw, name) {
                fields.introduced.extend([name.span.start, address.span.start]);
            }
        }
        for finding in with_covered(findings).filter(|finding| !finding.is_third_party) {
            if is_mention(raw, finding) || fields.introduced.contains(&finding.span.start) {
                continue;
            }
            if is_address(finding) {
                fields.with_address.insert(finding.record);
            } else if finding.data_type.name == "PERSON" && ![REMEMBERED, REPEATED].contains(&finding.rule) {
                let names = fields.names.entry(finding.record).or_default();
                names.extend((names.len() < NAME_PARTS).then_some(finding.value.as_str()));
            }
        }
        fields
    }

    /// Returns whether a finding is the name or the address of somebody whom the free text of another's record introduces.
    pub(super) fn is_introduced(&self, finding: &Finding) -> bool {
        self.introduced.contains(&finding.span.start) && self.with_address.contains(&finding.record)
    }

    /// Returns whether a finding is an address in free text, and somebody else's than its record's person's. So it is if the record has its own.
    /// Otherwise it must not spell the record's name, and either follow `by` or stand in a document whose records have a field for addresses.
    pub(super) fn is_anothers_address(&self, raw: &[u8], finding: &Finding) -> bool {
        if !is_address(finding) || !is_mention(raw, finding) {
            return false;
        }
        if self.with_address.contains(&finding.record) {
            return true;
        }
        let Some(names) = self.names.get(&finding.record) else { return false };
        let is_spelled = |mailbox: Mailbox| names.iter().any(|name| mailbox.beside(name).is_some());
        let follows_by = raw.get(..finding.span.start).is_some_and(|before| before.ends_with(b" by "));
        (follows_by || !self.with_address.is_empty()) && !Mailbox::of(&finding.value).is_some_and(is_spelled)
    }
}
