//! Recognises the keys and values that count a field: `with_phone`, `missing_dob`.

use aesp_decode::words::without_zero_fraction;
use aesp_values::{key_words::words, plausible::is_digits};

use super::Key;
use crate::{forms::has_form, rule::is_among};

#[rustfmt::skip]
const COUNTING: [&str; 33] = [
    "with", "without", "has", "have", "having", "no", "non", "missing", "null", "nonnull", "empty", "blank", "filled", "n", "nb", "num", "cnt",
    "count", "total", "sum", "distinct", "unique", "duplicate", "dup", "valid", "invalid", "bad", "pct", "percent", "share", "avg", "len",
    "anzahl",
];
/// A number of so many digits is a count also if it could be a postcode or a security code.
const SHORT_DIGITS: usize = 4;
/// A number of so many digits is more likely an identifier with a wrong checksum.
const LONG_DIGITS: usize = 9;
/// A PIN has more.
const SHORT_SECRET_DIGITS: usize = 3;

/// Returns whether the words before a key's field say that it may be counted.
pub(super) fn has_counting_word(key: &[u8]) -> bool {
    let key = String::from_utf8_lossy(key);
    let mut pairs = words(&key).zip(words(&key).skip(1));
    let mut is_first = true;
    pairs.any(|(word, next)| {
        // Later in a key these belong to another field: `policy_no_dob`.
        let may_count = std::mem::take(&mut is_first) || !is_among(&["no", "n", "num"], word);
        (may_count && is_among(&COUNTING, word)) || (is_among(&["number"], word) && is_among(&["of"], next))
    })
}

/// Returns whether a value has cents and is below a million, as a payslip's `Social Security` is.
#[inline]
fn is_amount(value: &str) -> bool {
    let [whole @ .., b'.', b'0'..=b'9', b'0'..=b'9'] = value.as_bytes() else { return false };
    let whole = whole.strip_prefix(b"$").unwrap_or(whole);
    let digits = whole.iter().filter(|byte| byte.is_ascii_digit()).count();
    (1..="999999".len()).contains(&digits) && whole.iter().all(|byte| matches!(byte, b'0'..=b'9' | b','))
}

impl Key<'_> {
    /// Returns whether a value under this key is a count, a share or an amount, and not the field itself.
    pub fn is_count(&self, value: &str) -> bool {
        if is_amount(value) && self.rules.first().is_some_and(|rule| rule.data_type.identifies) {
            return true;
        }
        if !self.may_count {
            return false;
        }
        let value = without_zero_fraction(value.trim_ascii());
        let number = value.strip_suffix('%').unwrap_or(value);
        let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
        if !is_digits(whole) || !is_digits(fraction) || (whole.len() > 1 && whole.starts_with('0')) {
            return false;
        }
        if self.rules.iter().any(|rule| rule.data_type.is_secret()) {
            return whole.len() <= SHORT_SECRET_DIGITS;
        }
        let is_year = matches!(value.parse::<u16>(), Ok(1900..=2099));
        if is_year && self.rules.iter().any(|rule| rule.row.name == "DATE_OF_BIRTH") {
            return false;
        }
        let is_mistyped =
            self.rules.iter().any(|rule| rule.data_type.identifies) && whole.len() >= LONG_DIGITS;
        whole.len() <= SHORT_DIGITS || !(is_mistyped || self.rules.iter().any(|rule| has_form(rule, value)))
    }
}
