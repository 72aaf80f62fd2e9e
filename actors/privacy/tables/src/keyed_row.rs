//! A row of a table of attributes whose header is elsewhere, as `tail` gives it: `17,4,last_name,Byron`.

use aesp_record_model::{Container, Records, words::has_digit};

use super::{Candidate, shape, table::Cell};

/// How many ids may stand before the key.
const MAX_IDS: usize = 3;

/// Returns whether a line begins with an id, also behind a diff's mark.
pub(super) fn may_be(line: &str) -> bool {
    matches!(line.as_bytes(), [b'0'..=b'9', ..] | [b'+' | b'-' | b' ', b'0'..=b'9', ..])
}

/// Adds the row, if it ends with a key and its value.
pub(super) fn read<'t>(candidate: &Candidate<'t, '_>, records: &mut Records<'t>) -> Option<()> {
    let line = candidate.line;
    let delimiter = line.text.trim_start_matches(|sign: char| sign.is_ascii_digit()).chars().next()?;
    if !matches!(delimiter, ',' | ';' | '\t' | '|') || line.text.starts_with(delimiter) {
        return None;
    }
    let pair = line.text.trim_start_matches(|sign: char| sign.is_ascii_digit() || sign == delimiter);
    let (key, value) = pair.split_once(delimiter)?;
    let ids = line.text[..line.text.len() - pair.len()].matches(delimiter).count();
    // In another table's row, `customer` and `phone` may be kinds of things.
    let is_telling = !key.contains(' ') && (key.contains(['_', '.']) || has_digit(value));
    let is_one_cell = !value.contains(delimiter)
        || (value.starts_with('"') && value.matches('"').count() == 2 && value.ends_with('"'));
    let vocabulary = candidate.vocabulary;
    if ids > MAX_IDS
        || !is_telling
        || !is_one_cell
        || !shape::is_key(key, vocabulary)
        || !vocabulary.is_field(key)
    {
        return None;
    }
    if !shape::is_value(value.trim_matches('"'), vocabulary) {
        return None;
    }
    records.open(None, Container::Record, line.start);
    Cell::plain(line.keep_end(value)).emit(key.into(), records);
    records.close(line.end());
    Some(())
}
