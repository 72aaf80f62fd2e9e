//! Prices and costs that are finer than a micro-unit.

use std::fmt;

use crate::{
    Micros,
    money::MAX,
    number::{self, Number, TOO_LARGE},
    quantity::{ONE, Quantity},
};

const DECIMALS: u32 = 18;

/// An amount that is not negative, in trillionths of a micro-unit. What is too large for that stays far above every limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Exact(pub(crate) i128);

impl Exact {
    pub(crate) fn of_micros(micros: i64) -> Self {
        Self(i128::from(micros) * ONE)
    }

    /// Returns the amount nearest to a number of at most 10^9 whole units.
    pub(crate) fn from_number(number: &Number) -> Result<Self, &'static str> {
        let amount = Self(number.scaled(DECIMALS.cast_signed())?);
        if amount > Self::of_micros(MAX) { Err(TOO_LARGE) } else { Ok(amount) }
    }

    /// Returns the cost of a quantity at this price for each unit, which is at most 10^9.
    pub(crate) fn times(self, quantity: Quantity) -> Self {
        // In parts, because the plain product needs more than 128 bits.
        let of_fraction = self.floor() * quantity.fraction() + self.remainder() * quantity.fraction() / ONE;
        Self(self.0.saturating_mul(quantity.whole()).saturating_add(of_fraction))
    }

    /// Returns it in micro-units, if it is a whole number of them within the limit.
    pub(crate) fn micros(self) -> Option<i64> {
        i64::try_from(self.floor()).ok().filter(|micros| *micros <= MAX && self.remainder() == 0)
    }

    pub(crate) fn floor(self) -> Micros {
        self.0 / ONE
    }

    pub(crate) fn ceil(self) -> Micros {
        self.floor() + Micros::from(self.remainder() > 0)
    }

    pub(crate) fn nearest(self) -> Micros {
        self.floor() + Micros::from(self.remainder() >= ONE / 2)
    }

    /// Returns what it has beyond whole micro-units.
    pub(crate) fn remainder(self) -> i128 {
        self.0 % ONE
    }
}

/// Writes it in whole units of the currency.
impl fmt::Display for Exact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&number::write(self.0, DECIMALS, 0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cost(price: &str, quantity: &str) -> Exact {
        let price = Exact::from_number(&Number::plain(price).unwrap()).unwrap();
        price.times(Quantity::try_from(quantity.to_owned()).unwrap())
    }

    #[test]
    fn a_product_keeps_its_decimals_and_never_overflows() {
        assert_eq!(cost("2.5", "1.5"), Exact::of_micros(3_750_000));
        assert_eq!(cost("0.0000004", "1.5"), Exact(ONE * 6 / 10));
        assert_eq!(cost("1e9", "0.999999999999"), Exact::of_micros(MAX - 1_000));
        assert!(cost("1e9", "1e15").ceil() > MAX.into());
    }
}
