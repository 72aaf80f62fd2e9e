//! Finds the postal addresses in people's rows without a header. A street and a postcode confirm each other.

use std::ops::Range;

use aesp_values::{everyday, plausible, postal};

use super::{Cell, Table};

/// How many columns, such as a second line, a town and a state, stand between a street and its postcode at most.
const MAX_BETWEEN: usize = 3;

/// The columns from a street to its postcode, and to a town after that.
#[derive(Default)]
pub(super) struct AddressColumns {
    columns: Range<usize>,
    postcode: Option<usize>,
}

impl AddressColumns {
    pub(super) fn has(&self, column: usize) -> bool {
        self.columns.contains(&column)
    }
}

fn may_be_street(value: &str) -> bool {
    plausible::street(value)
        && plausible::has_digit(value)
        && !plausible::is_date(value)
        && !postal::is_postcode(value)
}

/// A state's code is no finding.
fn may_be_town(value: &str) -> bool {
    plausible::place(value)
        && value.starts_with(|first: char| first.is_alphabetic() && !first.is_lowercase())
        && value.chars().any(|letter| !letter.is_ascii_uppercase())
        && !value.contains('@')
}

impl Table<'_> {
    pub(super) fn address_columns(&self) -> AddressColumns {
        let Some(street) = (0..self.width()).find(|column| self.may_have_streets(*column)) else {
            return AddressColumns::default();
        };
        let later = street + 1..self.width().min(street + MAX_BETWEEN + 2);
        let postcode = later.into_iter().find(|column| self.has_mostly(*column, postal::is_postcode));
        let Some(last) = postcode else { return self.street_and_town(street) };
        let is_town_last =
            last == street + 1 && last + 1 < self.width() && self.has_mostly(last + 1, may_be_town);
        AddressColumns { columns: street..last + 1 + usize::from(is_town_last), postcode }
    }

    /// Without a postcode, only the words right after a street of a usual form are its town.
    fn street_and_town(&self, street: usize) -> AddressColumns {
        let is_town = |value: &str| {
            may_be_town(value)
                && !plausible::has_digit(value)
                && !everyday::is_common_word(value)
                && !everyday::is_ordinary_phrase(value)
        };
        let has_town = street + 1 < self.width()
            && self.has_usual_streets(street)
            && self.has_mostly(street + 1, is_town);
        AddressColumns { columns: if has_town { street..street + 2 } else { 0..0 }, postcode: None }
    }

    /// Returns whether streets of a usual form, with their postcodes, show addresses without a name beside them.
    pub(super) fn has_evident_addresses(&self, address: &AddressColumns) -> bool {
        self.is_order_evidence && address.postcode.is_some() && self.has_usual_streets(address.columns.start)
    }

    /// Products have numbers too, but repeat.
    fn may_have_streets(&self, column: usize) -> bool {
        self.has_usual_streets(column)
            || (self.is_order_evidence && self.has_mostly(column, may_be_street) && self.most_differ(column))
    }

    /// Returns whether a quarter of a column's values have a street's usual form.
    pub(super) fn has_usual_streets(&self, column: usize) -> bool {
        let usual = self.values(column).filter(|value| postal::is_address(value)).count();
        usual > 0 && 4 * usual >= self.values(column).count()
    }

    pub(super) fn address_cells(&self, address: &AddressColumns) -> Vec<Cell<'static>> {
        let mut cells = Vec::new();
        for column in 0..self.width() {
            let test: fn(&str) -> bool = if address.postcode == Some(column) {
                plausible::postcode
            } else if address.has(column) && column == address.columns.start {
                plausible::street
            } else if address.has(column) {
                |value| may_be_town(value) || may_be_street(value)
            } else if self.has_usual_streets(column) {
                |value| {
                    postal::is_address(value) || may_be_street(value) || postal::is_distinct_postcode(value)
                }
            } else {
                |value| postal::is_address(value) || postal::is_distinct_postcode(value)
            };
            cells.extend(self.cells(column, test, "LOCATION"));
        }
        cells
    }
}
