//! Says whether a value can be a phone number.

use std::net::Ipv4Addr;

use crate::checksums::digits;

/// Returns a phone number without its extension.
fn subscriber(value: &str) -> &str {
    value.split(char::is_alphabetic).next().unwrap_or_default().trim_end_matches([' ', ','])
}

/// Returns whether a number's groups are those of a date.
pub fn is_date(value: &str) -> bool {
    let groups: Vec<_> = value.split(' ').next().unwrap_or_default().split(['-', '.', '/']).collect();
    let is_year = |group: &str| group.len() == 4 && (group.starts_with("19") || group.starts_with("20"));
    matches!(groups[..], [a, b, c] if b.len() <= 2 && ((is_year(a) && c.len() <= 2) || (is_year(c) && a.len() <= 2)))
}

fn is_span_of_years(number: &str) -> bool {
    let year = |digits: &str| digits.parse::<u16>().ok().filter(|year| (1970..2040).contains(year));
    number
        .split_once('-')
        .and_then(|(first, last)| year(first).zip(year(last)))
        .is_some_and(|(first, last)| first < last)
}

/// Refuses dates, years, decimal fractions and IP addresses.
pub fn phone(value: &str) -> bool {
    let number = subscriber(value);
    let is_fraction = number
        .split_once('.')
        .is_some_and(|(whole, part)| whole.parse::<u64>().is_ok() && part.parse::<u64>().is_ok());
    let is_fraction = is_fraction && !number.starts_with('+');
    let digits = digits(number);
    (7..=15 + 2 * usize::from(number.starts_with("00"))).contains(&digits.len())
        && digits.iter().any(|digit| *digit != digits[0])
        && !is_date(number)
        && !is_span_of_years(number)
        && !is_fraction
        && number.parse::<Ipv4Addr>().is_err()
}

/// Checks the country code, and the length where the country has one.
///
/// Source: ITU-T E.164 and its list of assigned country codes.
pub fn international_phone(value: &str) -> bool {
    let number = subscriber(value);
    let digits = digits(number.strip_prefix("00").unwrap_or(number));
    let [a, b, c, ..] = digits[..] else { return false };
    let lengths = match a * 100 + b * 10 + c {
        120..=199 => 11..=11,
        700..=799 => 11..=15,
        247 | 290 | 500 | 682 | 683 | 685..=690 | 676..=678 => 7..=13,
        ..=199 | 210 | 214 | 215 | 217 | 219 | 259 | 280..=289 | 292..=296 | 384 | 388 | 422 | 424..=429 => {
            return false;
        }
        693..=699
        | 801..=807
        | 809
        | 830..=839
        | 851
        | 854
        | 857..=859
        | 890..=899
        | 969
        | 978
        | 990
        | 997
        | 999 => return false,
        _ => 8..=17,
    };
    // `+12.3456789` is a coordinate, and `+44.2079460958` how registrars write phone numbers.
    let is_fraction = number.split_once('.').is_some_and(|(_, rest)| rest.len() < 9 && !rest.contains('.'));
    lengths.contains(&digits.len())
        && !is_fraction
        && !is_date(number.trim_start_matches('+'))
        && !crate::phones::goes_on(number)
}

/// A national number in groups, with a trunk prefix or an area code in brackets.
pub fn national_phone(value: &str) -> bool {
    let count = digits(subscriber(value)).len();
    let is_other = matches!(
        value.as_bytes(),
        [_, _, _, b'-', _, _, b'-', _, _, _, _] | [_, _, _, _, _, b'-', _, _, _, _] | [_, b'-', ..]
    );
    let is_citation = matches!(value.as_bytes(), [b'(', b'1' | b'2', _, _, _, b')', ..]);
    (if value.starts_with('(') { 8 } else { 9 }..=12).contains(&count)
        && !is_citation
        && !is_other
        && phone(value)
}

/// A national number with its leading zero, and nothing but spaces between its digits.
pub fn plain_national_phone(value: &str) -> bool {
    matches!(value.as_bytes(), [b'0', b'1'..=b'9', ..])
        && (10..=12).contains(&value.bytes().filter(u8::is_ascii_digit).count())
        && value.bytes().all(|byte| byte.is_ascii_digit() || byte == b' ')
}
