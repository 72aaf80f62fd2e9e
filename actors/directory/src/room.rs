//! A server need not heed the size of a page, and the library would keep whatever comes.

use aesp_outbound::{Cause, Failure};
use ldap3::asn1::{PL, StructureTag};

/// How many more bytes of memory one answer may take.
pub(crate) struct Room(usize);

impl Room {
    /// Holds a page of groups with two million members together.
    pub(crate) fn for_page() -> Self {
        Self(512 << 20)
    }

    /// Counts a part of the answer, whose depth was bounded on the wire.
    pub(crate) fn take(&mut self, part: &StructureTag) -> Result<(), Failure> {
        let left = self.0.checked_sub(bytes(part));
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
        let mut room = Room::for_page();
        assert_eq!((0..1_000).take_while(|_| room.take(&entry).is_ok()).count(), 511);
    }
}
