//! Amounts of money as people write them, and the currencies that they can be in.

use aesp_proto::Error;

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
    let sign = if micros < 0 { "-" } else { "" };
    let size = micros.unsigned_abs();
    let fraction = format!("{:06}", size % 1_000_000);
    format!("{sign}{}.{:0<2}", size / 1_000_000, fraction.trim_end_matches('0'))
}

/// Reads an amount such as `12.50`, `$1,234.50`, `1.234,50 EUR` or `1.5E-05`. `comma_locale` says that the text comes from a spreadsheet
/// that may write decimal commas.
///
/// # Errors
/// Why it is no amount, is in another currency, or could mean two things.
pub fn parse_amount(text: &str, currency: &str, comma_locale: bool) -> Result<i64, String> {
    let mut rest = text.trim().to_uppercase();
    let symbols = SYMBOLS.iter().filter(|(_, codes)| codes.contains(currency)).map(|(symbol, _)| *symbol);
    for mark in symbols.chain([currency]) {
        if let Some(bare) = rest.strip_prefix(mark).or_else(|| rest.strip_suffix(mark)) {
            rest = bare.trim().to_owned();
        }
    }
    number(&rest, DECIMALS, comma_locale)
        .map_err(|why| format!("{text:?} is not an amount in {currency}: {why}"))
}

/// Returns whether a number's decimal mark is a comma, if it has one that can't be a mark of thousands.
pub(crate) fn has_decimal_comma(text: &str) -> Option<bool> {
    let (before, after) = text.trim_matches(|c: char| !c.is_ascii_digit()).rsplit_once(['.', ','])?;
    let is_comma = text.rfind(',') > text.rfind('.');
    let is_decimal = after.len() != 3 || before == "0" || before.contains(if is_comma { '.' } else { ',' });
    is_decimal.then_some(is_comma)
}

/// Reads a number that is whole once it is multiplied by `10^decimals`, and returns that.
pub(crate) fn number(text: &str, decimals: i32, comma_locale: bool) -> Result<i64, &'static str> {
    const FORM: &str = "write it like 1234.5";
    let text = text.trim().replace([' ', '\u{a0}', '\u{202f}', '\'', '’', '_'], "");
    if text.starts_with(['-', '−', '(']) {
        return Err("it is negative");
    }
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((&text, "0"));
    let exponent: i16 = exponent.parse().map_err(|_| FORM)?;
    let (whole, fraction) = match mantissa.rfind(['.', ',']).map(|at| mantissa.split_at(at)) {
        None => (mantissa, ""),
        Some((before, marked)) => {
            let (mark, after) = marked.split_at(1);
            let may_group = after.len() == 3
                && (1..=3).contains(&before.len())
                && !before.starts_with('0')
                && exponent == 0;
            let is_foreign = may_group && (mark == ",") != comma_locale;
            if before.contains(mark) || (is_foreign && decimals == 0) {
                (mantissa, "")
            } else if is_foreign {
                return Err("its separator could mark thousands or decimals; leave thousands unmarked");
            } else {
                (before, after)
            }
        }
    };
    let groups: Vec<_> = whole.split(['.', ',']).collect();
    let is_grouped = groups.len() == 1
        || (!(whole.contains('.') && whole.contains(','))
            && (1..=3).contains(&groups[0].len())
            && groups[1..].iter().all(|group| (2..=3).contains(&group.len()))
            && groups[groups.len() - 1].len() == 3);
    let digits = groups.concat() + fraction;
    if !is_grouped || digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(FORM);
    }
    let significant = digits.trim_end_matches('0');
    if significant.is_empty() {
        return Ok(0);
    }
    let zeros = digits.len() - significant.len();
    let shift = i64::from(decimals) + i64::from(exponent) + zeros as i64 - fraction.len() as i64;
    let Ok(shift) = u32::try_from(shift) else {
        return Err(if decimals == 0 {
            "it is not whole"
        } else {
            "it has more than six decimals; price more units at once"
        });
    };
    let value =
        significant.parse::<i64>().ok().and_then(|value| value.checked_mul(10_i64.checked_pow(shift)?));
    value.filter(|value| *value <= MAX).ok_or("it is too large")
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
