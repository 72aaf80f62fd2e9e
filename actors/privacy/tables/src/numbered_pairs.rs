//! Columns in numbered pairs, of which the first has the key of the second: `Question 1,Response 1`.

use std::borrow::Cow;

use aesp_record_model::{Vocabulary, words::has_digit};

use super::{shape, table::Row};

/// Returns the first column of each pair.
pub(super) fn columns(keys: &[Cow<'_, str>]) -> Vec<usize> {
    let is_pair = |[first, second]: &[Cow<'_, str>; 2]| {
        has_digit(first)
            && number(first).eq(number(second))
            && names_field(&without_number(first))
            && shape::is_value_heading(&without_number(second))
    };
    keys.array_windows().enumerate().filter(|(_, pair)| is_pair(pair)).map(|(column, _)| column).collect()
}

/// Returns the keys of a row's cells. A value keeps its heading unless the cell before it names a field.
pub(super) fn keys_of<'t>(
    row: &Row<'t>,
    keys: &[Cow<'t, str>],
    columns: &[usize],
    vocabulary: &dyn Vocabulary,
) -> Vec<Cow<'t, str>> {
    let mut own = keys.to_vec();
    for &column in columns {
        if let Some(label) = row.cells.get(column).filter(|label| vocabulary.is_field(label.text())) {
            own[column + 1] = label.key();
        }
    }
    own
}

fn number(heading: &str) -> impl Iterator<Item = u8> {
    heading.bytes().filter(u8::is_ascii_digit)
}

fn without_number(heading: &str) -> String {
    let words = heading.split(|sign: char| !sign.is_alphabetic()).filter(|word| !word.is_empty());
    Vec::from_iter(words).join(" ").to_ascii_lowercase()
}

fn names_field(heading: &str) -> bool {
    let heading = heading.strip_prefix("custom ").unwrap_or(heading);
    shape::is_key_heading(heading.strip_suffix(" label").unwrap_or(heading))
}
