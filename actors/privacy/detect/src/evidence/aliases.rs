//! Gives a column under an unknown key the type of the hidden values in it, so that its other rows are masked too: `SELECT last_name AS ln`.

use std::sync::Arc;

use aesp_decode::json::Leaf;
use aesp_scan::{Basis, Hit};
use aesp_values::{plausible, postal};
use ahash::AHashSet;

use super::{Evidence, doubts::Kind, names::HASHER, scope::Scope, unlisted};
use crate::DataType;

/// So many different hidden values show the type of a column of any length.
const ENOUGH_VALUES: usize = 3;
/// Dates are equal by chance, so one in so many must be hidden too.
const DATES_PER_HIDDEN: usize = 20;

/// The cells of one column that have the form of one type.
#[derive(Default)]
pub(super) struct Aliased {
    cells: usize,
    /// The hashes of those that the session has hidden.
    hidden: AHashSet<u64>,
}

impl Aliased {
    pub(super) fn has_type(&self, data_type: &DataType) -> bool {
        let hidden = self.hidden.len();
        let may_be_chance = data_type.name == "DATE_OF_BIRTH" && DATES_PER_HIDDEN * hidden < self.cells;
        (hidden >= ENOUGH_VALUES && !may_be_chance) || (hidden > 1 && 2 * hidden >= self.cells)
    }
}

impl<'d> Evidence<'d> {
    /// Notes a cell without a type that has the form of a name, a street or a date.
    pub(super) fn note_aliased(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        let Some(remembered) = &self.detector.remembered else { return };
        let Some(data_type) = self.type_by_form(leaf.text) else { return };
        let key = Self::key_text(&self.labels, scope, leaf);
        if key.is_empty() || unlisted::is_about_thing(key) {
            return;
        }
        let column = self.doubts.aliased.entry((scope.column, &data_type.name)).or_default();
        column.cells += 1;
        if remembered.type_of_value(self.detector, leaf.text) == Some(data_type) {
            column.hidden.insert(HASHER.hash_one(leaf.text));
        } else {
            let hit = Hit::new(0, leaf.text.len(), data_type, unlisted::CONFIDENCE, Basis::Surroundings);
            self.doubt(scope, hit, Kind::AmongHidden, leaf);
        }
    }

    fn type_by_form(&self, value: &str) -> Option<&'d Arc<DataType>> {
        if unlisted::may_be_name(value) {
            let is_name = plausible::name(value) && plausible::leading_name(value) == value;
            is_name.then_some(&self.detector.rules.builtin.person)
        } else if is_day(value) {
            self.detector.data_type("DATE_OF_BIRTH")
        } else {
            postal::is_address(value).then_some(&self.detector.rules.builtin.location)
        }
    }
}

/// Returns whether a value is a date without a time.
pub(super) fn is_day(value: &str) -> bool {
    value.len() <= "1981-01-02".len() && value.starts_with(char::is_numeric) && plausible::is_date(value)
}
