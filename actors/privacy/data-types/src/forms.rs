//! Checks whether a whole value has the usual form of a key's type. That is stricter than what counts directly under the key.

use std::sync::LazyLock;

use aesp_decode::words::without_zero_fraction;
use aesp_values::plausible::{self, is_digits};
use regex::bytes::Regex;

use crate::{
    rule::{Rule, ascii},
    tables::WRITTEN_DATE,
};

/// A shorter number is no date such as `19810102`, and hardly a Unix time.
const MIN_DATE_DIGITS: usize = 8;

static DATE: LazyLock<Regex> = LazyLock::new(|| ascii(WRITTEN_DATE));

/// Returns whether a value has the form of a rule's type. Names, streets and secrets have none.
pub fn has_form(rule: &Rule, value: &str) -> bool {
    let value = without_zero_fraction(value);
    let has_shape = || rule.shape().find(value.as_bytes()).is_some_and(|found| found.len() == value.len());
    match rule.row.name {
        "DATE_OF_BIRTH" => is_date(value),
        "LOCATION" => plausible::postcode(value) && (rule.row.check)(value),
        "PHONE_NUMBER" => has_shape() && plausible::phone(value),
        _ if rule.row.shape.is_empty() || rule.data_type.is_secret() => false,
        // Manifests list versions under names such as `passport`.
        _ => has_shape() && (rule.row.check)(value) && !plausible::is_version_range(value),
    }
}

fn is_date(value: &str) -> bool {
    let unsigned = value.strip_prefix('-').unwrap_or(value);
    let is_number = unsigned.len() >= MIN_DATE_DIGITS && is_digits(unsigned);
    plausible::date(value) && (is_number || DATE.is_match(value.as_bytes()))
}

/// Returns whether a value makes a date of numbers: `datetime.date(1981, 12, 24)`.
pub fn is_date_call(value: &str) -> bool {
    let Some((_, arguments)) = value.split_once('(') else { return false };
    let mut numbers = arguments.split([',', ')']).map(str::trim_ascii);
    let has_year = numbers.next().is_some_and(|year| year.len() == 4 && plausible::date_part(year));
    has_year && numbers.next().is_some_and(is_digits)
}
