//! Headings that are wrapped over two lines: `Date of` above `birth`.

use std::borrow::Cow;

use aesp_record_model::{Vocabulary, words::has_digit};

use super::{
    shape,
    table::{Cell, Row},
};

/// Returns the key of each column, if two lines are one header. That shows in a key that neither line has alone.
pub(super) fn keys<'t>(
    upper: &Row<'t>,
    lower: &Row<'t>,
    vocabulary: &dyn Vocabulary,
) -> Option<Vec<Cow<'t, str>>> {
    let is_heading = |text: &str| shape::is_label(text) && !has_digit(text);
    if !lower.filled().chain(upper.filled()).all(is_heading) {
        return None;
    }
    if !upper.texts().zip(lower.texts()).any(|(above, below)| is_wrapped_key(above, below, vocabulary)) {
        return None;
    }
    let key = |column: usize| {
        let above = upper.cells.get(column).map(Cell::key).unwrap_or_default();
        let below = lower.cells.get(column).map(Cell::key).unwrap_or_default();
        let joined = format!("{above} {below}").trim().to_owned();
        if vocabulary.knows(&above) && !vocabulary.knows(&joined) { above } else { Cow::Owned(joined) }
    };
    Some((0..upper.cells.len().max(lower.cells.len())).map(key).collect())
}

fn is_wrapped_key(above: &str, below: &str, vocabulary: &dyn Vocabulary) -> bool {
    if above.is_empty() || below.is_empty() || !shape::is_key(&format!("{above} {below}"), vocabulary) {
        return false;
    }
    let is_unfinished = above.rsplit(' ').next().is_some_and(|last| last.eq_ignore_ascii_case("of"));
    is_unfinished
        || shape::is_compound_heading(above, below)
        || !(vocabulary.knows(above) || vocabulary.knows(below))
}
