//! How much of a unit was used, which may be a fraction.

use std::{fmt, iter::Sum, ops::AddAssign};

use serde::{Deserialize, Serialize};

use crate::{
    money::MAX,
    number::{self, Number, TOO_LARGE},
};

const DECIMALS: u32 = 12;
/// The trillionths in one unit.
pub(crate) const ONE: i128 = 10_i128.pow(DECIMALS);

/// A number of units with up to twelve decimals. Its text, also in JSON, has no decimals that it doesn't need.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Quantity {
    pub(crate) trillionths: i128,
}

impl Quantity {
    /// Returns so many whole units.
    pub(crate) fn of(units: impl Into<i128>) -> Self {
        Self { trillionths: units.into() * ONE }
    }

    /// Returns the quantity nearest to a number of at most 10^15.
    pub(crate) fn from_number(number: &Number) -> Result<Self, &'static str> {
        let quantity = Self { trillionths: number.scaled(DECIMALS.cast_signed())? };
        if quantity > Self::of(MAX) { Err(TOO_LARGE) } else { Ok(quantity) }
    }

    /// Returns its whole units.
    pub(crate) fn whole(self) -> i128 {
        self.trillionths / ONE
    }

    /// Returns the trillionths beyond its whole units.
    pub(crate) fn fraction(self) -> i128 {
        self.trillionths % ONE
    }

    pub(crate) fn times(self, factor: i64) -> Self {
        Self { trillionths: self.trillionths * i128::from(factor) }
    }
}

impl AddAssign for Quantity {
    fn add_assign(&mut self, other: Self) {
        self.trillionths += other.trillionths;
    }
}

impl Sum for Quantity {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        Self { trillionths: all.map(|quantity| quantity.trillionths).sum() }
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&number::write(self.trillionths, DECIMALS, 0))
    }
}

impl From<Quantity> for String {
    fn from(quantity: Quantity) -> Self {
        quantity.to_string()
    }
}

impl TryFrom<String> for Quantity {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Ok(Self { trillionths: Number::plain(&text)?.scaled(DECIMALS.cast_signed())? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fractions_sum_exactly_and_a_whole_quantity_is_written_as_an_integer() {
        let sum = |texts: &[&str]| {
            let each = texts.iter().map(|text| Quantity::try_from((*text).to_owned()).unwrap());
            each.sum::<Quantity>().to_string()
        };
        assert_eq!(sum(&["0.1", "0.2"]), "0.3");
        assert_eq!(sum(&["1.5", "8.50"]), "10");
        assert_eq!(sum(&["1e15", "1e-12"]), "1000000000000000.000000000001");
        assert_eq!(sum(&[]), "0");
    }
}
