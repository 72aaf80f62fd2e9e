//! Says what surrounds a value in a text, so that another value can be written there without changing what the text means.

mod cells;
mod expansion;
mod hl7;
mod json;
mod line;
mod pieces;
mod raw;
mod slot;
mod sql;
mod url;
mod yaml;

use std::ops::Range;

pub use self::{
    expansion::{Expansion, expansions},
    json::Outer,
    slot::Slot,
};
use aesp_record_model::Vocabulary;

/// Stands for each value while the text is read, so that a value's own signs don't count.
const FILLER: &str = "X9x9";

/// Returns the slot of each span. It depends only on the text outside the spans.
///
/// # Panics
/// If the spans aren't ranges of the text, in order and without overlaps.
#[must_use]
pub fn slots(text: &str, spans: &[Range<usize>], vocabulary: &dyn Vocabulary) -> Vec<Slot> {
    let mut blank = String::with_capacity(text.len());
    let mut gaps = Gaps { spans: Vec::with_capacity(spans.len()), slots: vec![None; spans.len()] };
    let mut copied = 0;
    for span in spans {
        blank.push_str(&text[copied..span.start]);
        gaps.spans.push(blank.len()..blank.len() + FILLER.len());
        blank.push_str(FILLER);
        copied = span.end;
    }
    blank.push_str(&text[copied..]);

    gaps.assign(0..blank.len(), |span| url::slot(&blank, span));
    sql::assign(&blank, &mut gaps);
    hl7::assign(&blank, &mut gaps);
    if !line::is_card(&blank) {
        cells::assign(&blank, vocabulary, &mut gaps);
    }
    line::assign(&blank, &mut gaps);
    let found = gaps.slots.into_iter().zip(gaps.spans);
    found.map(|(slot, span)| json::refined(slot.unwrap_or(Slot::Plain), &blank[..span.start])).collect()
}

/// The values of a text, and the slots that are known so far. The first reader that knows one decides.
struct Gaps {
    spans: Vec<Range<usize>>,
    slots: Vec<Option<Slot>>,
}

impl Gaps {
    fn within(&self, range: &Range<usize>) -> Range<usize> {
        let first = self.spans.partition_point(|span| span.start < range.start);
        first..self.spans.partition_point(|span| span.end <= range.end).max(first)
    }

    fn has_unknown(&self, range: &Range<usize>) -> bool {
        self.slots[self.within(range)].contains(&None)
    }

    /// Asks for the slot of each value in a range that has none yet, in order.
    fn assign(&mut self, range: Range<usize>, mut slot: impl FnMut(Range<usize>) -> Option<Slot>) {
        for index in self.within(&range) {
            if self.slots[index].is_none() {
                self.slots[index] = slot(self.spans[index].clone());
            }
        }
    }
}
