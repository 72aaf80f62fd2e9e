//! Searches a text both as it is written and in its plain spelling.
//!
//! Neither reading is enough. `%40` may be an `@` or three characters of a password, and a zero-width space may lie inside a number or
//! between two words.

use std::ops::Range;

use aesp_data_types::DataType;
use aesp_decode::folding::{Folded, may_fold};

use crate::{
    hit::{Basis, Hit, resolve},
    text::Scan,
};

impl<'d> Scan<'d, '_> {
    /// Runs a search on the text and, if it has one, on its folded copy. The scan has no hits yet.
    pub(crate) fn in_both_spellings<E>(
        &mut self,
        search: impl Fn(&mut Scan<'d, '_>) -> Result<(), E>,
    ) -> Result<(), E> {
        search(self)?;
        let Some(folded) = Folded::new(self.text) else { return Ok(()) };
        let mut plain = Vec::new();
        search(&mut Scan::new(self.rules, &folded.text, &mut plain))?;
        resolve(&folded.text, &mut plain, &mut self.displaced);
        self.displaced.iter_mut().for_each(|hit| unfold(hit, &folded, 0));
        // An escaped token can't be put back, so it stays text.
        plain.retain(|hit| !matches!(hit.basis, Basis::Token | Basis::Mask));
        plain.iter_mut().for_each(|hit| unfold(hit, &folded, 0));

        let bytes = self.bytes;
        self.hits.retain(|hit| match folded.escape_cut_by(hit.start..hit.end).map(|escape| bytes[escape]) {
            None => true,
            // These may be plain signs: `LIKE '%212-555-0132%'`.
            Some(b'%' | b'=') => !overlaps(&plain, hit.start..hit.end),
            Some(_) => false,
        });
        resolve(self.text, self.hits, &mut self.displaced);
        // The decoded end of a URL's password looks like an e-mail address at the URL's host.
        let is_before_host = |hit: &&Hit<'_>| bytes.get(hit.end) == Some(&b'@') && hit.data_type.is_secret();
        let passwords: Vec<_> = self.hits.iter().filter(is_before_host).copied().collect();
        plain.retain(|hit| hit.data_type.is_secret() || !overlaps(&passwords, hit.start..hit.end));
        self.hits.append(&mut plain);
        Ok(())
    }
}

/// Moves a hit from the folded copy of a text's part to the text. The part begins at `offset`.
pub fn unfold(hit: &mut Hit<'_>, folded: &Folded, offset: usize) {
    let written = folded.written(hit.start..hit.end);
    hit.start = offset + written.start;
    hit.end = offset + written.end;
}

/// Returns whether a range overlaps any of these hits, which are in order and don't overlap each other.
fn overlaps(hits: &[Hit<'_>], range: Range<usize>) -> bool {
    let next = hits.partition_point(|hit| hit.end <= range.start);
    hits.get(next).is_some_and(|hit| hit.start < range.end)
}

/// Returns the plain spelling of a value of this type with its map, if that differs from the value.
#[must_use]
pub fn folded_value(data_type: &DataType, text: &str) -> Option<Folded> {
    if !may_fold(text.as_bytes()) {
        return None;
    }
    if data_type.is_secret() { Folded::without_controls(text) } else { Folded::new(text) }
}
