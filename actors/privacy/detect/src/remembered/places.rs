//! Finds the hidden postcode and town after a hidden street or name: `8 Heron Lane, 10115 Berlin`.

use std::ops::Range;

use aesp_scan::Hit;
use aesp_values::postal;

use super::{PERSON, Remembered, cells::cell_hit};
use crate::Detector;

/// How far after its street an address ends at most.
const MAX_BYTES: usize = 96;
/// The most words of a town or a postcode.
const MAX_WORDS: usize = 4;

impl Remembered {
    /// Returns the hidden cells that follow the streets and names among a text's hits, which are in order.
    pub(crate) fn find_places<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        let location = &detector.rules.builtin.location;
        let is_place =
            |span: &Range<usize>| self.type_of_cell(detector, &text[span.clone()]) == Some(location);
        let mut found = Vec::new();
        for (index, hit) in hits.iter().enumerate() {
            let next = hits.get(index + 1).map_or(text.len(), |next| next.start);
            let after = hit.end..text.floor_char_boundary(next.min(hit.end + MAX_BYTES)).max(hit.end);
            let mut places = Vec::new();
            if hit.is_location() {
                places = leading_places(text, &words(text, after.clone()), is_place);
            }
            if places.is_empty() && (hit.is_location() || hit.data_type.name == PERSON) {
                places = town_in_line(text, after, is_place);
            }
            found.extend(places.into_iter().map(|span| cell_hit(span, location)));
        }
        found
    }
}

/// Returns the first town in the rest of a line, with the postcode beside it. A postcode alone may be an id or an amount.
fn town_in_line(
    text: &str,
    after: Range<usize>,
    is_place: impl Fn(&Range<usize>) -> bool,
) -> Vec<Range<usize>> {
    let line = text[after.clone()].lines().next().unwrap_or_default();
    let begins_place = |(at, first): &(usize, char)| {
        let before = &line[..*at];
        // The first word of a sentence has a capital anyway.
        let begins_sentence = first.is_alphabetic()
            && before.strip_suffix(". ").is_some_and(|word| word.ends_with(char::is_lowercase));
        first.is_alphanumeric() && !first.is_lowercase() && before.ends_with([' ', '(']) && !begins_sentence
    };
    let starts = line.char_indices().filter(begins_place).map(|(at, _)| after.start + at);
    let mut runs =
        starts.map(|start| leading_places(text, &words(text, start..after.start + line.len()), &is_place));
    let has_town =
        |run: &Vec<Range<usize>>| run.iter().any(|span| text[span.clone()].contains(char::is_alphabetic));
    runs.find(has_town).unwrap_or_default()
}

/// Returns the words that a range begins with, as far as only commas and white space part them.
fn words(text: &str, range: Range<usize>) -> Vec<Range<usize>> {
    let is_in_word = |sign: char| sign.is_alphanumeric() || sign == '-';
    let mut words = Vec::new();
    let mut rest = text[range.clone()].strip_prefix(" (").unwrap_or(&text[range.clone()]);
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
        match (1..=words.len().min(MAX_WORDS)).rev().find(|count| is_place(&span_of(*count))) {
            Some(count) => {
                places.push(span_of(count));
                words = &words[count..];
            }
            None if postal::is_state(&text[first.clone()]) => words = &words[1..],
            None => break,
        }
    }
    places
}
