//! Maps terms to the events of a segment. The terms are spread over [`BUCKETS`] rows by the first byte of their HMAC (blind), so a
//! search reads only the rows that may hold its terms, and those rows are adjacent.

use aesp_storage::{Kind, TenantKeys};

use crate::{
    ordinals::{self, Ordinals},
    varint::{Malformed, Reader},
};

/// How many rows a segment's terms are spread over.
pub(crate) const BUCKETS: usize = 256;
/// How many slices a bucket is cut into in a [`block`](crate::block), by the next four bits of the blind.
pub(crate) const SLICES: usize = 16;
const HASH_BYTES: usize = 7;

/// A term, known by the first 8 bytes of its HMAC under the tenant's index key. Two terms with the same would only cost reading:
/// every hit is compared with the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Term([u8; 8]);

impl Term {
    pub(crate) fn new(keys: &TenantKeys, text: &str) -> Self {
        let blind = keys.blind(Kind::SEARCH_TERMS, text);
        let mut hash = [0; 8];
        hash.copy_from_slice(&blind.0[..8]);
        Self(hash)
    }

    /// Returns the row that it stands in.
    pub(crate) fn bucket(self) -> u8 {
        self.0[0]
    }

    /// Returns its bucket, and its slice of that.
    pub(crate) fn slice(self) -> [u8; 2] {
        [self.bucket(), slice_of(self.rest())]
    }

    fn rest(&self) -> &[u8] {
        &self.0[1..]
    }
}

/// Packs the terms of one segment into its rows; also those without any, so that one that is gone is missed.
pub(crate) fn pack(mut terms: Vec<(Term, Vec<u16>)>) -> Vec<Vec<u8>> {
    terms.sort_unstable();
    let mut rows = vec![Vec::new(); BUCKETS];
    for (term, events) in terms {
        let row = &mut rows[usize::from(term.bucket())];
        row.extend_from_slice(term.rest());
        ordinals::pack(row, &events);
    }
    rows
}

fn slice_of(rest: &[u8]) -> u8 {
    rest[0] >> 4
}

/// Cuts a row into its slices, each of which has the form of a row.
pub(crate) fn slices(row: &[u8]) -> Result<Vec<Vec<u8>>, Malformed> {
    let mut reader = Reader(row);
    let mut out = vec![Vec::<u8>::new(); SLICES];
    while !reader.is_empty() {
        let entry = reader.0;
        let slice = slice_of(reader.take(HASH_BYTES)?);
        ordinals::skip(&mut reader)?;
        out[usize::from(slice)].extend_from_slice(&entry[..entry.len() - reader.0.len()]);
    }
    Ok(out)
}

/// Adds the events with one of the terms to `found`; the terms are those of this row.
pub(crate) fn look_up(row: &[u8], terms: &[Term], found: &mut Ordinals) -> Result<(), Malformed> {
    let mut reader = Reader(row);
    let number = |hash: &[u8]| hash.iter().fold(0, |sum, byte| (sum << 8) | u64::from(*byte));
    let last = terms.iter().map(|term| number(term.rest())).max();
    while !reader.is_empty() {
        let hash = number(reader.take(HASH_BYTES)?);
        // A row is in the order of its terms.
        if Some(hash) > last {
            break;
        }
        if terms.iter().any(|term| number(term.rest()) == hash) {
            ordinals::unpack(&mut reader, found)?;
        } else {
            ordinals::skip(&mut reader)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_are_found_in_their_rows() {
        let term = |first: u8, last: u8| Term([first, 0, 0, 0, 0, 0, 0, last]);
        let terms =
            Vec::from([(term(0, 1), vec![0, 1, 2, 4_095]), (term(0, 2), vec![7]), (term(255, 1), vec![8])]);
        let rows = pack(terms);
        assert_eq!(rows.len(), BUCKETS);
        let look = |bucket: usize, terms: &[Term]| {
            let mut found = Ordinals::NONE;
            look_up(&rows[bucket], terms, &mut found).unwrap();
            found.iter().collect::<Vec<_>>()
        };
        assert_eq!(look(0, &[term(0, 1)]), [0, 1, 2, 4_095]);
        assert_eq!(look(0, &[term(0, 2), term(0, 1)]), [0, 1, 2, 7, 4_095]);
        assert_eq!(look(0, &[term(0, 3)]), [0_usize; 0]);
        assert_eq!((look(255, &[term(255, 1)]), look(1, &[term(1, 1)])), (vec![8], vec![]));
        let mut found = Ordinals::NONE;
        assert_eq!(look_up(&rows[0][..5], &[term(0, 1)], &mut found), Err(Malformed));
    }
}
