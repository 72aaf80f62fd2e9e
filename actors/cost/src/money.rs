//! Amounts of money as people write them, and the currencies that they can be in.

use aesp_proto::Error;

use crate::number::{self, Notation, Number, TOO_LARGE};

/// Millionths of the tenant's currency. Wider than on the wire, so that no sum overflows.
pub type Micros = i128;

/// The largest price, charge, budget and quantity.
pub(crate) const MAX: i64 = 1_000_000_000_000_000;
const DECIMALS: i32 = 6;

/// Source: ISO 4217, list one, without funds, metals and test codes.
const CURRENCIES: &str = "AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF CHF \
    CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG HUF IDR ILS INR IQD \
    IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR \
    MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC \
    SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS VED VES VND VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG";
const SYMBOLS: [(&str, &str); 5] = [
    ("$", "USD CAD AUD NZD SGD HKD TWD MXN ARS CLP COP"),
    ("€", "EUR"),
    ("£", "GBP"),
    ("¥", "JPY CNY"),
    ("₹", "INR"),
];

/// Returns a currency's code in upper case.
pub(crate) fn currency(code: &str) -> Result<String, Error> {
    let upper = code.trim().to_uppercase();
    if CURRENCIES.split_whitespace().any(|known| known == upper) {
        return Ok(upper);
    }
    Err(Error::invalid(format!("{code:?} is not a currency"))
        .remedy("use an ISO 4217 code, such as USD or EUR"))
}

/// Checks an amount or a quantity from the wire.
pub(crate) fn bounded(what: &str, value: i64) -> Result<i64, Error> {
    if (0..=MAX).contains(&value) {
        return Ok(value);
    }
    Err(Error::invalid(format!("{what} is {value}, and must be from 0 to 10^15")))
}

/// Returns a sum as the wire has it.
pub(crate) fn wire(sum: Micros) -> Result<i64, Error> {
    i64::try_from(sum)
        .map_err(|_| Error::invalid("a sum is too large for 64 bits").remedy("ask for a shorter time range"))
}

/// Writes an amount in whole units, with two to six decimals.
#[must_use]
pub fn decimal(micros: Micros) -> String {
    number::write(micros, DECIMALS.cast_unsigned(), 2)
}

/// Reads an amount such as `12.50`, `$1,234.50`, `1.234,50 EUR` or `1.5E-05`. `comma_locale` says that the text comes from a spreadsheet
/// that may write decimal commas.
///
/// # Errors
/// Why it is no amount, is in another currency, or could mean two things.
pub fn parse_amount(text: &str, currency: &str, comma_locale: bool) -> Result<i64, String> {
    number(&without_currency(text, currency), DECIMALS, comma_locale)
        .map_err(|why| format!("{text:?} is not an amount in {currency}: {why}"))
}

/// Returns an amount without the sign or the code of this currency.
pub(crate) fn without_currency(text: &str, currency: &str) -> String {
    let mut rest = text.trim().to_uppercase();
    let symbols = SYMBOLS.iter().filter(|(_, codes)| codes.contains(currency)).map(|(symbol, _)| *symbol);
    for mark in symbols.chain([currency]) {
        if let Some(bare) = rest.strip_prefix(mark).or_else(|| rest.strip_suffix(mark)) {
            rest = bare.trim().to_owned();
        }
    }
    rest
}

/// Reads a number that is whole once it is multiplied by `10^decimals`, and returns that.
pub(crate) fn number(text: &str, decimals: i32, comma_locale: bool) -> Result<i64, &'static str> {
    let notation = Notation { has_decimal_comma: comma_locale, reads_thousands: decimals == 0 };
    let number = Number::parse(text, notation)?;
    if !number.fits(decimals) {
        return Err(if decimals == 0 { "it is not whole" } else { "it has more than six decimals" });
    }
    i64::try_from(number.scaled(decimals)?).ok().filter(|value| *value <= MAX).ok_or(TOO_LARGE)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn amounts_are_read_as_people_and_spreadsheets_write_them() {
        for (text, currency, comma_locale, micros) in [
            ("12", "USD", false, 12_000_000),
            (".5", "USD", false, 500_000),
            ("$1,234.50", "USD", false, 1_234_500_000),
            ("1.234", "USD", false, 1_234_000),
            ("1,000,000", "USD", false, 1_000_000_000_000),
            ("1.234,50 €", "EUR", true, 1_234_500_000),
            ("1,234", "EUR", true, 1_234_000),
            ("0,002", "EUR", false, 2_000),
            ("eur 1\u{a0}000,5", "EUR", true, 1_000_500_000),
            ("₹1,00,000.00", "INR", false, 100_000_000_000),
            ("1.5E-05", "USD", false, 15),
            ("0.0000010", "USD", false, 1),
        ] {
            assert_eq!(parse_amount(text, currency, comma_locale), Ok(micros), "{text}");
        }
        assert_eq!(number("1,000", 0, false), Ok(1_000));
        assert_eq!(number("1.500", 0, true), Ok(1_500));
        assert_eq!(number("1E+06", 0, false), Ok(1_000_000));
    }

    #[test]
    fn what_could_be_misread_is_refused_with_its_cause() {
        for (text, comma_locale, cause) in [
            ("1,000", false, "thousands"),
            ("1.000", true, "thousands"),
            ("-5", false, "negative"),
            ("$-5", false, "negative"),
            ("(5.00)", false, "negative"),
            ("€5", false, "in USD"),
            ("5 EUR", false, "in USD"),
            ("0.0000001", false, "six decimals"),
            ("1000000001", false, "too large"),
            ("1e30000", false, "too large"),
            ("1.2.3", false, "like"),
            ("NaN", false, "like"),
            ("", false, "like"),
        ] {
            let error = parse_amount(text, "USD", comma_locale).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
        assert!(number("1.500", 0, false).is_err() && number("2.5", 0, false).is_err());
        assert!(currency("dollar").is_err());
    }

    proptest! {
        #[test]
        fn what_is_written_is_read_back(micros in 0..=MAX) {
            prop_assert_eq!(parse_amount(&decimal(micros.into()), "USD", false), Ok(micros));
        }
    }
}
