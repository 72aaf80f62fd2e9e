//! A table that goes on after a page break. Converters make a header of its first row there.

use std::borrow::Cow;

use aesp_record_model::{Vocabulary, words::has_digit};

use super::table::Table;

/// How much a page's footer and the next one's title have at most.
const MAX_GAP_BYTES: usize = 200;

/// The last drawn table with a known key.
pub(super) struct Earlier<'t> {
    keys: Vec<Cow<'t, str>>,
    /// For each column, whether its last cell has a digit.
    digits: Vec<bool>,
    end: usize,
}

/// Gives a table the keys of the one before it, if its header is like that one's last row. Returns what the next may go on with.
pub(super) fn resume<'t>(
    table: &mut Table<'t>,
    earlier: Option<Earlier<'t>>,
    vocabulary: &dyn Vocabulary,
) -> Option<Earlier<'t>> {
    if !table.is_drawn {
        return None;
    }
    if table.header.count_keys(vocabulary) == 0 {
        let earlier = earlier.filter(|earlier| table.span().start <= earlier.end + MAX_GAP_BYTES)?;
        // Words alone may be other headings.
        if !earlier.digits.contains(&true) || !table.header.texts().map(has_digit).eq(earlier.digits) {
            return None;
        }
        table.keys = earlier.keys;
        table.rows.insert(0, table.header.clone());
    }
    let digits = table.rows.last()?.texts().map(has_digit).collect();
    Some(Earlier { keys: table.keys.clone(), digits, end: table.span().end })
}
