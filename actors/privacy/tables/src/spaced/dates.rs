//! Keeps the words of a date together: `2 Jan 1980`, `January 2, 1980`.

use aesp_record_model::words::begins_with;

use crate::{slice::Slice, table::Cell};

#[rustfmt::skip]
const MONTHS: [&str; 12] = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december",
];

/// Returns a line's words with each such date as one. That leaves at most `further` fewer.
pub(super) fn joined<'t>(line: Slice<'t>, mut words: &[Cell<'t>], mut further: usize) -> Vec<Cell<'t>> {
    let mut joined = Vec::with_capacity(words.len());
    while let Some((first, rest)) = words.split_first() {
        match rest {
            [second, year, after @ ..]
                if further >= 2 && is_date(first.text(), second.text(), year.text()) =>
            {
                let date = line.take(year.content.end() - line.start).skip(first.content.start - line.start);
                joined.push(Cell::plain(date));
                further -= 2;
                words = after;
            }
            _ => {
                joined.push(*first);
                words = rest;
            }
        }
    }
    joined
}

fn is_date(first: &str, second: &str, year: &str) -> bool {
    let is_day = |word: &str| matches!(word.trim_end_matches([',', '.']).parse(), Ok(1..=31_u8));
    let is_month = |word: &str| word.len() >= 3 && MONTHS.iter().any(|month| begins_with(month, word));
    matches!(year.parse(), Ok(1900..=2099_u16))
        && ((is_day(first) && is_month(second)) || (is_month(first) && is_day(second)))
}
