//! A table that a program prints as separate lists: its headings, then each row or a list of all rows.

use crate::{Headings, Labels, Note, Scope};

/// Notes a list that stands alone in a text. `above` are the headings of the lists before it; returns those of the next.
pub(crate) fn add<'d>(
    list: &mut Scope<'d>,
    above: Option<Headings>,
    found: &mut Labels<'d>,
) -> Option<Headings> {
    if list.has_literal || list.items.are_pairs || found.notes.contains_key(&list.number) {
        return None;
    }
    if let Some(headings) = above {
        if list.items.is_list_of_rows() {
            found.notes.insert(list.number, Note::Rows(headings));
            return None;
        }
        if list.items.is_row(headings.count) {
            found.notes.insert(list.number, Note::Row(headings));
            return above;
        }
    }
    list.items.are_headings().then(|| found.add_headings(list.items.take_labels(), 0))
}
