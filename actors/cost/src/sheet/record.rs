//! The cells of one row, read as texts and numbers.

use std::collections::BTreeMap;

use crate::{
    exact::Exact,
    money,
    number::{self, AMBIGUOUS, Notation, Number},
    quantity::Quantity,
};

/// How a file writes numbers.
#[derive(Clone, Copy)]
pub(super) struct Locale<'a> {
    pub(super) currency: &'a str,
    pub(super) has_decimal_comma: bool,
    /// Whether that is a guess from a delimiter that is used with both marks, or the file has both.
    pub(super) is_guess: bool,
}

pub(super) struct Record<'a> {
    pub(super) cells: BTreeMap<&'a str, &'a str>,
    pub(super) locale: Locale<'a>,
}

impl Record<'_> {
    pub(super) fn text(&self, column: &str) -> &str {
        self.cells.get(column).copied().unwrap_or_default()
    }

    pub(super) fn given<T>(
        &self,
        column: &str,
        read: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Option<T>, String> {
        let text = self.text(column);
        if text.is_empty() {
            return Ok(None);
        }
        read(text).map(Some).map_err(|why| format!("{column}: {why}"))
    }

    pub(super) fn amount(&self, column: &str) -> Result<Option<Exact>, String> {
        let currency = self.locale.currency;
        let notation = Notation { has_decimal_comma: self.locale.has_decimal_comma, reads_thousands: false };
        self.given(column, |text| {
            let number = Number::parse(&money::without_currency(text, currency), notation);
            let amount = number.and_then(|number| Exact::from_number(&number));
            amount.map_err(|why| format!("{text:?} is not an amount in {currency}: {why}"))
        })
    }

    pub(super) fn quantity(&self, column: &str) -> Result<Option<Quantity>, String> {
        let notation = Notation { has_decimal_comma: self.locale.has_decimal_comma, reads_thousands: true };
        let read = |text: &str| {
            if self.locale.is_guess && number::is_ambiguous(text) {
                return Err(AMBIGUOUS);
            }
            check_not_rounded(text)?;
            Quantity::from_number(&Number::parse(text, notation)?)
        };
        self.given(column, |text| read(text).map_err(|why| format!("{text:?} is not a quantity: {why}")))
    }

    /// Reads a whole number.
    pub(super) fn count(&self, column: &str) -> Result<Option<i64>, String> {
        let has_decimal_comma = self.locale.has_decimal_comma;
        let read = |text: &str| {
            // Who writes 1.000 here hardly means 1.
            if number::is_ambiguous(text) && text.contains(',') == has_decimal_comma {
                return Err(AMBIGUOUS);
            }
            check_not_rounded(text)?;
            money::number(text, 0, has_decimal_comma)
        };
        self.given(column, |text| read(text).map_err(|why| format!("{text:?} is not a count: {why}")))
    }
}

/// Refuses a number such as `1.23457E+11`. Excel shows twelve digits and more like that, and saves what it shows.
fn check_not_rounded(text: &str) -> Result<(), &'static str> {
    let Some((mantissa, exponent)) = text.split_once("E+") else { return Ok(()) };
    if mantissa.len() == 7
        && !mantissa.ends_with('0')
        && exponent.parse::<u32>().is_ok_and(|power| power >= 11)
    {
        return Err("a spreadsheet has rounded it; format the column as a number");
    }
    Ok(())
}
