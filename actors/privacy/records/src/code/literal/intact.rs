//! Notes which parts of a literal were closed with nothing in them skipped.

use std::ops::Range;

#[derive(Default)]
pub(super) struct Intact {
    /// Where the open brackets begin.
    starts: Vec<usize>,
    /// How many of the outermost ones hold damage.
    damaged: usize,
    ranges: Vec<Range<usize>>,
}

impl Intact {
    pub(super) fn open(&mut self, start: usize) {
        self.starts.push(start);
    }

    pub(super) fn damage(&mut self) {
        self.damaged = self.starts.len();
    }

    pub(super) fn close(&mut self, end: usize, opener: u8) {
        let Some(start) = self.starts.pop() else { return };
        let depth = self.starts.len();
        if depth < self.damaged {
            self.damaged = depth;
        } else if depth == 0 || opener != b'[' {
            while self.ranges.pop_if(|inner| inner.start >= start).is_some() {}
            self.ranges.push(start..end);
        }
    }

    /// Returns the whole literal, or else its outermost intact records, in order.
    pub(super) fn into_ranges(self) -> Vec<Range<usize>> {
        self.ranges
    }
}
