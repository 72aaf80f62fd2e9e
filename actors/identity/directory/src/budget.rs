//! Limits the entries and pages of a search. A server may ignore the page size or never send the last page, and ldap3 would buffer it all.

use aesp_outbound::{Cause, Failure};
use ldap3::asn1::{PL, StructureTag};

use crate::entry::Entry;

/// Entries of one reading.
const MAX_ENTRIES: usize = 2_000_000;
/// Enough for these at a hundred a page.
const MAX_PAGES: usize = 20_000;
/// What a range of members counts for at least, so that empty ones come to an end. A full one has more.
const MIN_RANGE_BYTES: usize = 64 << 10;

/// How much has come of one reading of a directory.
#[derive(Default)]
pub(crate) struct Reading {
    pages: usize,
    entries: usize,
}

impl Reading {
    /// Counts a page of so many entries.
    pub(crate) fn page(&mut self, entries: usize) -> Result<(), Failure> {
        self.pages += 1;
        self.entries(entries)
    }

    /// Counts entries that come without pages.
    pub(crate) fn entries(&mut self, count: usize) -> Result<(), Failure> {
        self.entries += count;
        if self.pages > MAX_PAGES || self.entries > MAX_ENTRIES {
            let why = format!("it reports more than {MAX_ENTRIES} entries or {MAX_PAGES} pages");
            return Err(Failure::new(Cause::Garbled, why));
        }
        Ok(())
    }
}

/// How many more bytes of memory one answer may take.
pub(crate) struct Budget(usize);

impl Budget {
    /// Holds a page of groups with two million members together.
    pub(crate) fn for_page() -> Self {
        Self(512 << 20)
    }

    /// Counts a part of the answer, whose depth was bounded on the wire.
    pub(crate) fn take(&mut self, part: &StructureTag) -> Result<(), Failure> {
        self.spend(bytes(part))
    }

    /// Counts a further range of a group's members.
    pub(crate) fn take_range(&mut self, part: &Entry) -> Result<(), Failure> {
        self.spend(part.size_bytes().max(MIN_RANGE_BYTES))
    }

    fn spend(&mut self, bytes: usize) -> Result<(), Failure> {
        let left = self.0.checked_sub(bytes);
        self.0 = left.ok_or_else(|| Failure::new(Cause::Garbled, "its answer is too long"))?;
        Ok(())
    }
}

fn bytes(part: &StructureTag) -> usize {
    let content: usize = match &part.payload {
        PL::P(value) => value.len(),
        PL::C(parts) => parts.iter().map(bytes).sum(),
    };
    size_of::<StructureTag>() + content
}

#[cfg(test)]
mod tests {
    use ldap3::asn1::TagClass;

    use super::*;

    #[test]
    fn a_page_without_end_is_given_up() {
        let tag = |payload| StructureTag { class: TagClass::Universal, id: 4, payload };
        let entry = tag(PL::C(vec![tag(PL::P(vec![0; 1 << 20]))]));
        let mut room = Budget::for_page();
        assert_eq!((0..1_000).take_while(|_| room.take(&entry).is_ok()).count(), 511);
    }

    #[test]
    fn pages_and_ranges_without_end_are_given_up_whether_full_or_empty() {
        for (entries, taken) in [(0, 20_000), (500, 4_000)] {
            let mut reading = Reading::default();
            assert_eq!((0..50_000).take_while(|_| reading.page(entries).is_ok()).count(), taken);
        }
        for (length, taken) in [(0, 8_192), (1 << 20, 511)] {
            let value = vec![0_u8; length];
            let part = Entry::of("cn=g", &[("member;range=1-1", &[value.as_slice()])]);
            let mut room = Budget::for_page();
            assert_eq!((0..50_000).take_while(|_| room.take_range(&part).is_ok()).count(), taken);
        }
    }
}
