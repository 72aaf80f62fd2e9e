//! Judges the columns of rows without a header by what people's records have: dates of birth, phone numbers and passwords.

use aesp_values::{everyday, masks::is_masked, passwords, places, plausible};
use ahash::AHashSet;

use super::{Cell, MIN_DISTINCT_ROWS, Table, is_amount, is_name, may_be_birth_date};

impl Table<'_> {
    /// Returns the columns of rare names that stand before dates of birth or streets. Films have a date too, so a full name needs a street or a phone.
    pub(super) fn columns_before_details(&self) -> Vec<usize> {
        let is_shaped = |column: usize| self.has_mostly(column, is_person) && self.most_differ(column);
        let is_half = |column: usize| is_shaped(column) && self.has_mostly(column, is_one_word);
        let Some(first) = (0..self.width()).find(|column| is_shaped(*column)) else { return Vec::new() };
        let mut later = (first + 1..self.width()).take_while(|column| !self.has_mostly(*column, is_amount));
        if !self.is_order_evidence || first + 1 == self.width() {
            Vec::new()
        } else if is_half(first) && is_half(first + 1) {
            let is_detail =
                |column: usize| self.has_mostly(column, may_be_birth_date) || self.has_usual_streets(column);
            if later.any(is_detail) { vec![first, first + 1] } else { Vec::new() }
        } else if self.lists_surnames(first) {
            vec![first]
        } else {
            let is_full = self.has_mostly(first, plausible::full_name);
            let is_detail = |column: usize| {
                self.has_usual_streets(column) || self.has_mostly(column, plausible::plain_national_phone)
            };
            let Some(detail) = later.find(|column| is_full && is_detail(*column)) else { return Vec::new() };
            // An order has its product first, and then its buyer with her address.
            let follows_amount = first > 0 && self.has_mostly(first - 1, is_amount);
            let is_buyer = |column: usize| is_shaped(column) && self.has_mostly(column, plausible::full_name);
            vec![if follows_amount && is_buyer(detail - 1) { detail - 1 } else { first }]
        }
    }

    /// Returns whether single words that mean nothing else stand right before dates of birth.
    fn lists_surnames(&self, column: usize) -> bool {
        let has_identifiers = self.rows.iter().all(|row| row.identifier.is_some());
        (self.rows.len() > 1 || has_identifiers)
            && self.values(column).all(is_one_word)
            && self.has_mostly(column, everyday::is_distinctive)
            && self.has_mostly(column + 1, may_be_birth_date)
    }

    /// Returns the phone numbers without separators, which elsewhere are any numbers.
    pub(super) fn phone_cells(&self) -> Vec<Cell<'static>> {
        let has_streets = (0..self.width()).any(|column| self.has_usual_streets(column));
        let is_phone = if has_streets { may_be_plain_phone } else { plausible::plain_national_phone };
        let columns = (1..self.width()).filter(|column| self.has_mostly(*column, is_phone));
        columns.flat_map(|column| self.cells(column, is_phone, "PHONE_NUMBER")).collect()
    }

    /// Returns whether several rows end in mixed words that begin differently, as the ids and versions of one kind don't.
    fn ends_in_passwords(&self) -> bool {
        let Some(last) = (1..self.width()).rfind(|column| self.values(*column).next().is_some()) else {
            return false;
        };
        let mixed = self.values(last).filter(|value| may_be_password(value));
        let beginnings: AHashSet<_> = mixed.map(|value| &value[..2]).collect();
        beginnings.len() >= MIN_DISTINCT_ROWS && 2 * beginnings.len() > self.rows.len()
    }

    /// Returns the passwords in rows of people or of logins. A first column has ids, which may look the same.
    pub(super) fn password_cells(&self, has_names: bool) -> Vec<Cell<'static>> {
        let has_logins = || {
            self.rows.iter().all(|row| row.mailbox.is_some())
                || (self.rows.len() > 1
                    && (0..self.width()).any(|column| self.has_mostly(column, plausible::is_site)))
        };
        let has_passwords = |column: &usize| {
            let mixed = self.values(*column).filter(|value| may_be_password(value)).count();
            mixed > 0 && 2 * mixed >= self.values(*column).count() && self.most_differ(*column)
        };
        if !self.is_order_evidence || !(has_names || has_logins() || self.ends_in_passwords()) {
            return Vec::new();
        }
        let columns = (1..self.width()).filter(has_passwords);
        let is_value = |value: &str| plausible::password(value) && !is_masked(value);
        columns.flat_map(|column| self.cells(column, is_value, "PASSWORD")).collect()
    }
}

/// A North American number has no leading zero, so an id may look the same.
fn may_be_plain_phone(value: &str) -> bool {
    let is_north_american = matches!(value.as_bytes(), [b'2'..=b'9', _, _, b'2'..=b'9', _, _, _, _, _, _]);
    plausible::plain_national_phone(value) || (is_north_american && plausible::is_digits(value))
}

/// The first and the last cell of a list in a string have its quotes and brackets too.
fn may_be_password(value: &str) -> bool {
    passwords::is_mixed(value)
        && !["'}", "']", "')", "\"}", "\"]", "\")"].iter().any(|closer| value.contains(closer))
}

fn is_person(value: &str) -> bool {
    is_name(value) && value.contains(char::is_lowercase) && !places::names_place(value)
}

fn is_one_word(value: &str) -> bool {
    !value.contains(' ') || value.starts_with(char::is_lowercase)
}
