//! The parts of an international phone number.

/// The country codes of two digits. Those that begin with 1 or 7 have one, and all others three. Source: ITU-T E.164.
const SHORT_CODES: &str = "20 27 30 31 32 33 34 36 39 40 41 43 44 45 46 47 48 49 51 52 53 54 55 56 57 58 60 61 62 63 64 65 66 81 82 84 86 90 91 92 93 94 95 98";
/// Where a zero after the country code makes another number, or none: North America, Italy, San Marino and four African plans.
const WITHOUT_TRUNK_ZERO: [&str; 7] = ["1", "39", "378", "225", "229", "241", "242"];
/// Country codes with the most digits that follow them. None of libphonenumber's example numbers is cut by them.
#[rustfmt::skip]
const LONGEST: [(&str, usize); 20] = [
    ("7", 10), ("27", 9), ("30", 10), ("31", 9), ("32", 9), ("33", 9), ("34", 9), ("40", 9), ("41", 9), ("44", 10), ("45", 8), ("47", 8), ("48", 9),
    ("55", 11), ("61", 9), ("81", 10), ("86", 11), ("90", 10), ("351", 9), ("420", 9),
];
/// No number with its country code is shorter.
const MIN_DIGITS: usize = 9;
const MAX_MODEL_DIGITS: usize = 2;
const LENGTH_UNITS: [&str; 6] = ["px", "em", "rem", "vw", "dp", "%"];

/// Splits at least three digits into the country code and the rest.
pub fn split_country_code(digits: &str) -> (&str, &str) {
    let length = if digits.starts_with(['1', '7']) {
        1
    } else if SHORT_CODES.split(' ').any(|code| digits.starts_with(code)) {
        2
    } else {
        3
    };
    digits.split_at(length)
}

/// Returns whether a country's national numbers begin with a zero that its international ones lack.
pub fn has_trunk_zero(code: &str) -> bool {
    !WITHOUT_TRUNK_ZERO.contains(&code)
}

/// Returns whether an international number is complete at one of its spaces, so that the rest is another number: `+44 113 496 0060 12`.
pub(crate) fn goes_on(number: &str) -> bool {
    let is_complete = |head: &str| {
        let digits = String::from_iter(head.trim_start_matches("00").chars().filter(char::is_ascii_digit));
        let has_length = |(code, length): &(&str, usize)| {
            digits.strip_prefix(code).is_some_and(|rest| rest.trim_start_matches('0').len() == *length)
        };
        LONGEST.iter().any(has_length)
    };
    number.trim_ascii_end().match_indices(' ').any(|(space, _)| is_complete(&number[..space]))
}

/// Returns the digits of an international number as its own country writes them.
pub fn national(number: &str) -> Option<String> {
    let digits = String::from_iter(number.strip_prefix('+')?.chars().filter(char::is_ascii_digit));
    if digits.len() < MIN_DIGITS || number.contains(char::is_alphabetic) {
        return None;
    }
    let (code, rest) = split_country_code(&digits);
    Some(if has_trunk_zero(code) { format!("0{}", rest.trim_start_matches('0')) } else { rest.to_owned() })
}

/// Returns the international numbers of which a number is the national form, one for each possible country code.
pub fn international(number: &str) -> Vec<String> {
    let digits = String::from_iter(number.chars().filter(char::is_ascii_digit));
    let forms = (1..1_000).map(|code| format!("+{code}{}", digits.trim_start_matches('0')));
    forms.filter(|form| national(form).as_ref() == Some(&digits)).collect()
}

/// Returns its digits without a country code or a leading zero, as Spain writes them, and as a spreadsheet leaves them.
pub fn significant(number: &str) -> Option<String> {
    let is_national = number.starts_with('0') && !number.contains(char::is_alphabetic);
    let digits =
        if is_national { number.chars().filter(char::is_ascii_digit).collect() } else { national(number)? };
    let rest = digits.strip_prefix('0')?;
    (!is_national || rest.len() >= MIN_DIGITS).then(|| rest.to_owned())
}

/// Returns whether a value under a key such as `phone` is a screen's width or a model: `480px`, `Galaxy S24`.
pub fn is_about_device(value: &str) -> bool {
    let is_number = |text: &str| text.parse::<f32>().is_ok();
    let is_length = LENGTH_UNITS.iter().any(|unit| value.strip_suffix(unit).is_some_and(is_number));
    let digits = value.matches(char::is_numeric).count();
    let is_extension = value.to_ascii_lowercase().starts_with("ext") || value.starts_with('x');
    is_length || (value.starts_with(char::is_alphabetic) && digits <= MAX_MODEL_DIGITS && !is_extension)
}

/// Returns whether a value is too short for a whole number, and may as well be a count.
#[inline]
pub fn may_be_count(value: &str) -> bool {
    value.len() <= "99999".len() && !value.starts_with('0') && crate::plausible::is_digits(value)
}

/// Returns whether a number under `mobile` or `phone` may be a figure beside those of other devices.
#[inline]
pub fn may_count_devices(key: &str, value: &str) -> bool {
    let most_digits = if key.eq_ignore_ascii_case("mobile") { "9999999".len() } else { "999999".len() };
    (key.eq_ignore_ascii_case("mobile") || key.eq_ignore_ascii_case("phone"))
        && value.len() <= most_digits
        && !value.starts_with('0')
        && crate::plausible::is_digits(value)
}
