//! Decides a doubt by the other cells of its column.

use std::sync::Arc;

use aesp_records::Form;

use super::{Doubt, Kind, kind::is_account};
use crate::{
    DataType,
    evidence::{
        document_numbers,
        scope::{HALF_NAMED, PAIR, THING},
    },
};

/// So many common given names beside a price show buyers, and not goods.
const MIN_BUYERS: usize = 3;

/// What the cells of one column have shown.
#[derive(Default)]
pub(super) struct Column<'d> {
    pub(super) cells: usize,
    /// The cells that have the key's form.
    pub(super) plausible: usize,
    /// The cells that are findings, or stand in a person's record.
    pub(super) personal: usize,
    /// The other cells whose record has the key of an identifier, as `"email": null` does.
    pub(super) keyed: usize,
    /// The cells that read as a full name or a place, in a record that isn't a thing's.
    pub(super) alike: usize,
    /// The cells that read as a person's full name, beside a member such as `salary`.
    pub(super) described: usize,
    /// The cells that may be an addressee, and read as a full name.
    pub(super) addressees: usize,
    /// The cells that the session has hidden.
    pub(super) remembered: usize,
    /// The cells that have the form of a postcode or town, and aren't hidden.
    pub(super) other_places: usize,
    /// The addressees that are data and have a common given name.
    pub(super) given_names: usize,
    /// Whether an addressee stands beside a postal address.
    pub(super) has_address: bool,
    /// Whether a person's record has a member such as `price`, as in a table of orders.
    pub(super) has_things: bool,
    /// That of the first finding.
    pub(super) data_type: Option<&'d Arc<DataType>>,
}

impl Column<'_> {
    pub(super) fn takes(&self, doubt: &Doubt<'_>) -> bool {
        if let Kind::Document(_) = doubt.kind {
            return 3 * self.personal >= self.cells && !document_numbers::is_about_thing(doubt.shows);
        }
        if self.takes_addressee(doubt) {
            return true;
        }
        if is_account(doubt.shows) && doubt.kind != Kind::FullName && doubt.hit.data_type.name == "PERSON" {
            return false;
        }
        let is_thing = doubt.shows & (THING | PAIR) != 0 && !self.has_things;
        // Under `first` and `last`, only a common given name shows a row to be a person's.
        let has_halves = doubt.shows & HALF_NAMED != 0 && 5 * self.personal >= self.cells;
        let is_of_people =
            has_halves || 2 * (self.personal + self.keyed) >= self.cells || 3 * self.alike >= 2 * self.cells;
        // Paragraphs of prose need not be about things of one kind.
        let fits = match doubt.kind {
            Kind::FullName => true,
            _ if doubt.form == Form::Prose => false,
            kind => kind.is_plausible() || 2 * self.plausible >= self.cells,
        };
        let is_described = self.described > 0 && 3 * self.described >= 2 * self.cells;
        ((self.personal > 0 && is_of_people) || is_described) && fits && !(is_thing && doubt.kind.is_weak())
    }

    /// Returns whether a value is the only one of its column, and may be the name or town of somebody who was looked up.
    pub(super) fn answers(&self, doubt: &Doubt<'_>) -> bool {
        self.cells == 1 && doubt.shows & THING == 0 && (doubt.may_be_addressee || doubt.kind == Kind::Place)
    }

    /// A list of shops has a few names that could be people's, and a list of customers a few shops.
    fn takes_addressee(&self, doubt: &Doubt<'_>) -> bool {
        let is_of_people = match doubt.kind {
            Kind::FullName => 2 * self.addressees >= self.cells,
            _ => doubt.form != Form::Prose && 3 * self.addressees >= 2 * self.cells,
        };
        let is_shown = if doubt.shows & THING == 0 {
            self.has_address || 3 * self.given_names >= self.cells
        } else {
            // Some goods are named after people.
            3 * self.given_names >= 2 * self.cells && (self.has_address || self.given_names >= MIN_BUYERS)
        };
        is_shown && doubt.may_be_addressee && is_of_people
    }
}
