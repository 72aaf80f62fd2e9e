//! Finds the longest value that begins at a part of a text.

use std::{borrow::Cow, ops::Range};

use aesp_fingerprint::{next_part, plain_part};
use aesp_scan::Budget;

use super::{ANY_CASE_LETTERS, Index, PERSON, Remembered, Value, unescaped};
use crate::{Error, cell_borders::is_in_border};

/// What a hash costs, besides its bytes.
const STEP_UNITS: usize = 2;
/// With an `s`, a shorter name is often another word.
const MIN_STEM_BYTES: usize = 4;
/// People add a year or such a number to their name, in a login or a password.
const NUMBER_DIGITS: Range<usize> = 2..5;

type Found = Option<(Range<usize>, Value)>;

#[derive(Clone, Copy)]
enum Spelling {
    Plain,
    Written,
    /// Plain, and without line breaks, commas and the other borders of cells.
    WithoutBorders,
    /// Without escapes, which have at most so many backslashes.
    Unescaped(usize),
}

/// One way to read a text's parts.
struct Reading<'t> {
    text: &'t str,
    spelling: Spelling,
    /// Whether a part so far is written in another way than it was read.
    has_respelled: bool,
    has_escapes: bool,
    has_borders: bool,
}

#[inline]
fn is_in_gap(text: &str, at: usize) -> bool {
    is_in_border(text, at) || matches!(text.as_bytes()[at], b'\r' | b'\n')
}

impl<'t> Reading<'t> {
    /// Returns what is hashed for a part, and its end.
    #[inline]
    fn read(&mut self, part: Range<usize>) -> (Cow<'t, str>, usize) {
        let written = (self.text[part.clone()].into(), part.end);
        let is_border = is_in_gap(self.text, part.start);
        match self.spelling {
            Spelling::Written => return written,
            Spelling::Unescaped(most) => {
                return unescaped::part(self.text, part.start, most).unwrap_or(written);
            }
            Spelling::WithoutBorders if is_border => return ("".into(), part.end),
            Spelling::Plain | Spelling::WithoutBorders => {}
        }
        self.has_borders |= is_border;
        self.has_escapes |= unescaped::part(self.text, part.start, 1).is_some();
        let (plain, end) = plain_part(self.text, part);
        self.has_respelled |= matches!(plain, Cow::Owned(_));
        (plain, end)
    }
}

#[inline]
fn inflected_stem(word: &str) -> Option<&str> {
    let letters = word.trim_end_matches(|sign: char| sign.is_ascii_digit());
    if NUMBER_DIGITS.contains(&(word.len() - letters.len())) {
        return (letters.len() >= MIN_STEM_BYTES).then_some(letters);
    }
    let stem = word.strip_suffix(['s', '¹', '²', '³'])?;
    let least = if stem.starts_with(char::is_uppercase) { MIN_STEM_BYTES } else { ANY_CASE_LETTERS };
    (stem.len() >= least).then_some(stem)
}

impl Remembered {
    /// Reads the text in its plain spelling. If that differs, also as it is written, since older fingerprints have no plain spelling.
    /// If it has escapes, also without them. A name or an address is also read across cells.
    pub(super) fn longest(
        &self,
        index: &Index,
        text: &str,
        first: Range<usize>,
        budget: &Budget,
    ) -> Result<Found, Error> {
        let mut reading = Reading {
            text,
            spelling: Spelling::Plain,
            has_respelled: false,
            has_escapes: false,
            has_borders: false,
        };
        let mut longest = self.follow(index, &mut reading, first.clone(), budget)?;
        // A border that is the first part begins no value.
        if reading.has_borders && !is_in_gap(text, first.start) {
            reading.spelling = Spelling::WithoutBorders;
            let found = self.follow(index, &mut reading, first.clone(), budget)?;
            let found = found.filter(|(range, value)| {
                let type_name = &*index.type_names[value.data_type];
                match text[range.clone()].matches('\n').count() {
                    0 => matches!(type_name, PERSON | "LOCATION"),
                    // A name on two lines is rather two rows, and a whole street on the first keeps a mask of its own.
                    1 => type_name == "LOCATION" && longest.is_none(),
                    _ => false,
                }
            });
            longest = found.into_iter().chain(longest).max_by_key(|(range, _)| range.end);
        }
        if !reading.has_respelled && !reading.has_escapes {
            return Ok(longest);
        }
        let written = reading.has_respelled.then_some(Spelling::Written);
        let levels: &[usize] = if reading.has_escapes { &unescaped::BACKSLASHES } else { &[] };
        for spelling in written.into_iter().chain(levels.iter().copied().map(Spelling::Unescaped)) {
            reading.spelling = spelling;
            let found = self.follow(index, &mut reading, first.clone(), budget)?;
            longest = longest.into_iter().chain(found).max_by_key(|(range, _)| range.end);
        }
        Ok(longest)
    }

    /// Finds a name of one word in its genitive or plural, or before a footnote's mark or a year: `Müllers Konto`, `the Polglases`, `Crake1981`.
    #[inline]
    pub(super) fn inflected(
        &self,
        index: &Index,
        text: &str,
        word: Range<usize>,
        budget: &Budget,
    ) -> Result<Found, Error> {
        let Some(stem) = inflected_stem(&text[word.clone()]) else { return Ok(None) };
        let end = word.start + stem.len();
        let found = self.longest(index, &text[..end], word.start..end, budget)?;
        Ok(found.filter(|(_, value)| index.type_names[value.data_type] == PERSON))
    }

    #[inline]
    fn follow(
        &self,
        index: &Index,
        reading: &mut Reading<'_>,
        first: Range<usize>,
        budget: &Budget,
    ) -> Result<Found, Error> {
        let text = reading.text;
        let (part, mut end) = reading.read(first.clone());
        let mut hash = self.key.step(0, &part);
        let Some(mut lengths) = index.lengths.get(&hash).copied() else { return Ok(None) };
        let mut longest = None;
        loop {
            if lengths & 1 == 1
                && let Some(value) = index.values.get(&hash)
                && let Some(range) = self.occurrence(index, text, first.start..end, *value)
            {
                longest = Some((range, *value));
            }
            lengths >>= 1;
            if lengths == 0 {
                return Ok(longest);
            }
            let mut part = Cow::Borrowed("");
            while part.is_empty() {
                let Some(next) = next_part(text, end) else { return Ok(longest) };
                budget.spend(STEP_UNITS + next.end - end)?;
                (part, end) = reading.read(next);
            }
            hash = self.key.step(hash, &part);
        }
    }
}
