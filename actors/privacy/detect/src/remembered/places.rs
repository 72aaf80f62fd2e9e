//! Finds the hidden postcode and town after a hidden street, as an address label has them: `8 Heron Lane, 10115 Berlin`.

use std::ops::Range;

use super::{CONFIDENCE, Remembered};
use crate::{
    Detector,
    hit::{Basis, Hit},
};

/// How far after its street an address ends at most.
const MAX_BYTES: usize = 96;
/// The most words of a town or a postcode.
const MAX_WORDS: usize = 4;
/// A state's code may stand between the two.
const MAX_STATE_LETTERS: usize = 3;

impl Remembered {
    /// Returns the hidden cells that continue the addresses among a text's hits, which are in order.
    pub(crate) fn find_places<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        let mut found = Vec::new();
        for (index, street) in hits.iter().enumerate().filter(|(_, hit)| hit.is_location()) {
            let next = hits.get(index + 1).map_or(text.len(), |next| next.start);
            let end = text.floor_char_boundary(next.min(street.end + MAX_BYTES));
            let is_place = |span: &Range<usize>| {
                self.type_of_cell(detector, &text[span.clone()]) == Some(street.data_type)
            };
            for span in leading_places(text, &words(text, street.end..end.max(street.end)), is_place) {
                let hit = Hit::new(span.start, span.end, street.data_type, CONFIDENCE, Basis::Remembered);
                found.push(Hit { is_certain: false, ..hit });
            }
        }
        found
    }
}

/// Returns the words that a range begins with, as far as only commas and white space part them.
fn words(text: &str, range: Range<usize>) -> Vec<Range<usize>> {
    let is_in_word = |sign: char| sign.is_alphanumeric() || sign == '-';
    let mut words = Vec::new();
    let mut rest = &text[range.clone()];
    loop {
        rest = rest.trim_start_matches([',', ' ', '\r', '\n']);
        let start = range.end - rest.len();
        rest = rest.trim_start_matches(is_in_word);
        let end = range.end - rest.len();
        if start == end {
            return words;
        }
        words.push(start..end);
    }
}

fn leading_places(
    text: &str,
    mut words: &[Range<usize>],
    is_place: impl Fn(&Range<usize>) -> bool,
) -> Vec<Range<usize>> {
    let mut places = Vec::new();
    while let Some(first) = words.first() {
        let span_of = |count: usize| first.start..words[count - 1].end;
        let is_state =
            first.len() <= MAX_STATE_LETTERS && text[first.clone()].chars().all(char::is_uppercase);
        match (1..=words.len().min(MAX_WORDS)).rev().find(|count| is_place(&span_of(*count))) {
            Some(count) => {
                places.push(span_of(count));
                words = &words[count..];
            }
            None if is_state => words = &words[1..],
            None => break,
        }
    }
    places
}
