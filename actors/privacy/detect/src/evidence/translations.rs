//! Notes which leaves lie in a file of translations, where a key gives a label no type.

use std::ops::RangeInclusive;

use aesp_decode::json::Leaf;
use aesp_scan::{Basis, Hit};
use aesp_values::translations::{MIN_BYTES, is_catalogue, is_label};

#[derive(Default)]
pub(super) struct Translations {
    /// Where the last long string begins in the input, and whether it is such a file.
    latest: Option<(usize, bool)>,
    /// The numbers of the leaves of each such file, ascending.
    leaves: Vec<RangeInclusive<usize>>,
}

impl Translations {
    /// Notes a leaf that lies in a string.
    #[inline]
    pub(super) fn note(&mut self, number: usize, string: &Leaf<'_>) {
        if string.text.len() < MIN_BYTES {
            return;
        }
        let start = string.in_input(0);
        match (self.latest, self.leaves.last_mut()) {
            (Some((latest, true)), Some(leaves)) if latest == start => *leaves = *leaves.start()..=number,
            (Some((latest, false)), _) if latest == start => {}
            _ => {
                let is_file = is_catalogue(string.text);
                self.latest = Some((start, is_file));
                self.leaves.extend(is_file.then_some(number..=number));
            }
        }
    }

    /// Returns whether a hit is a label in such a file.
    #[inline]
    pub(super) fn has(&self, leaf: usize, hit: &Hit<'_>, value: &str) -> bool {
        let next = self.leaves.partition_point(|leaves| *leaves.end() < leaf);
        self.leaves.get(next).is_some_and(|leaves| leaves.contains(&leaf))
            && hit.basis == Basis::Surroundings
            && is_label(value)
    }
}
