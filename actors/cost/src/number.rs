//! Decimal numbers as people, spreadsheets and programs write them.

const FORM: &str = "write it like 1234.5";
pub(crate) const TOO_LARGE: &str = "it is too large";
pub(crate) const AMBIGUOUS: &str = "its separator could mark thousands or decimals; leave thousands unmarked";
/// What marks thousands beside a point or a comma.
const GAPS: [char; 7] = [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '’', '_'];

/// How to read a number such as `1,234`, whose one mark could be for decimals or for thousands.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Notation {
    /// Whether the decimal mark is the comma, and not the point.
    pub(crate) has_decimal_comma: bool,
    /// Whether the other mark is read as one of thousands. If not, such a number is refused.
    pub(crate) reads_thousands: bool,
}

/// A number that is not negative: `digits × 10^exponent`.
#[derive(Debug)]
pub(crate) struct Number {
    /// Without leading or trailing zeros, so empty for 0.
    digits: String,
    exponent: i64,
}

impl Number {
    /// Reads a number such as `12.50`, `1,234.50`, `1 234,50` or `1.5E-05`.
    pub(crate) fn parse(text: &str, notation: Notation) -> Result<Self, &'static str> {
        let text = text.trim();
        if text.starts_with(['-', '−', '(']) || text.ends_with('-') {
            return Err("it is negative");
        }
        let text = text.strip_prefix('+').unwrap_or(text);
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let exponent: i16 = exponent.parse().map_err(|_| FORM)?;
        let (whole, fraction) = split_decimals(mantissa, exponent != 0, notation)?;
        let fraction = fraction.replace(GAPS, "");
        let digits = ungrouped(whole).ok_or(FORM)? + &fraction;
        if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(FORM);
        }
        let significant = digits.trim_end_matches('0');
        let zeros = digits.len() - significant.len();
        Ok(Self {
            digits: significant.trim_start_matches('0').to_owned(),
            exponent: i64::from(exponent) + zeros as i64 - fraction.len() as i64,
        })
    }

    /// Reads a number of the API, which has at most a decimal point and an exponent.
    pub(crate) fn plain(text: &str) -> Result<Self, &'static str> {
        if text.contains(',') || text.contains(GAPS) || text.matches('.').count() > 1 {
            return Err(FORM);
        }
        Self::parse(text, Notation::default())
    }

    /// Returns whether it needs no more than so many decimals.
    pub(crate) fn fits(&self, decimals: i32) -> bool {
        self.digits.is_empty() || self.exponent + i64::from(decimals) >= 0
    }

    /// Returns the whole number nearest to `self × 10^decimals`. What would become 0 is refused.
    pub(crate) fn scaled(&self, decimals: i32) -> Result<i128, &'static str> {
        if self.digits.is_empty() {
            return Ok(0);
        }
        let shift = self.exponent + i64::from(decimals);
        if let Ok(shift) = u32::try_from(shift) {
            let value: i128 = self.digits.parse().map_err(|_| TOO_LARGE)?;
            return 10_i128.checked_pow(shift).and_then(|scale| value.checked_mul(scale)).ok_or(TOO_LARGE);
        }
        // With the first digit that is dropped, which decides the rounding.
        let kept = usize::try_from(self.digits.len() as i64 + shift + 1).unwrap_or_default();
        let tenths: i128 = format!("0{}", &self.digits[..kept]).parse().map_err(|_| TOO_LARGE)?;
        match tenths.saturating_add(5) / 10 {
            0 => Err("it is too small"),
            nearest => Ok(nearest),
        }
    }
}

/// Returns what comes before and after the decimal mark.
fn split_decimals(
    mantissa: &str,
    has_exponent: bool,
    notation: Notation,
) -> Result<(&str, &str), &'static str> {
    let Some((before, after)) = mantissa.rsplit_once(['.', ',']) else { return Ok((mantissa, "")) };
    let is_comma = mantissa[before.len()..].starts_with(',');
    let is_decimal = match has_decimal_comma(mantissa) {
        Some(has_comma) => has_comma == is_comma,
        None if has_exponent || is_comma == notation.has_decimal_comma => true,
        None if after.len() != 3 || before.is_empty() => true,
        None if notation.reads_thousands => false,
        None => return Err(AMBIGUOUS),
    };
    Ok(if is_decimal { (before, after) } else { (mantissa, "") })
}

/// Returns a whole number without its marks of thousands, if they stand where they can. In India they also mark hundreds of thousands.
fn ungrouped(whole: &str) -> Option<String> {
    let groups = Vec::from_iter(whole.split(|mark: char| ".,".contains(mark) || GAPS.contains(&mark)));
    let [first, middle @ .., last] = groups.as_slice() else { return Some(whole.to_owned()) };
    let has_both_marks = whole.contains('.') && whole.contains(',');
    let is_grouped = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && middle.iter().all(|group| (2..=3).contains(&group.len()))
        && last.len() == 3;
    (is_grouped && !has_both_marks).then(|| groups.concat())
}

/// Returns whether the writer of a number uses a decimal comma, if the number shows that.
pub(crate) fn has_decimal_comma(text: &str) -> Option<bool> {
    let number = text.trim_matches(|c: char| !c.is_ascii_digit());
    let (before, after) = number.rsplit_once(['.', ','])?;
    let mark = number[before.len()..].chars().next()?;
    if before.contains(mark) {
        return Some(mark == '.');
    }
    let may_mark_thousands = after.len() == 3
        && after.bytes().all(|byte| byte.is_ascii_digit())
        && before.len() <= 3
        && !before.starts_with('0');
    (!may_mark_thousands).then_some(mark == ',')
}

/// Returns whether a number's one mark could be for decimals or for thousands.
pub(crate) fn is_ambiguous(text: &str) -> bool {
    let has_mark = text.trim_matches(|c: char| !c.is_ascii_digit()).contains(['.', ',']);
    has_mark && has_decimal_comma(text).is_none()
}

/// Writes `value ÷ 10^decimals` with the decimals that it needs, and at least `least`.
pub(crate) fn write(value: i128, decimals: u32, least: usize) -> String {
    let sign = if value < 0 { "-" } else { "" };
    let one = 10_u128.pow(decimals);
    let whole = value.unsigned_abs() / one;
    let fraction = format!("{:0width$}", value.unsigned_abs() % one, width = decimals as usize);
    let fraction = format!("{:0<least$}", fraction.trim_end_matches('0'));
    if fraction.is_empty() { format!("{sign}{whole}") } else { format!("{sign}{whole}.{fraction}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn thousandths(text: &str) -> Result<i128, &'static str> {
        Number::parse(text, Notation::default())?.scaled(3)
    }

    #[test]
    fn further_decimals_are_rounded_unless_nothing_would_be_left() {
        for (text, expected) in [
            ("0.333333333333333", Ok(333)),
            ("2.9999999999999997", Ok(3_000)),
            ("+1.0005", Ok(1_001)),
            ("5e-4", Ok(1)),
            ("0e-400", Ok(0)),
            ("4e-4", Err("it is too small")),
            ("1e-400", Err("it is too small")),
            ("1e400", Err(TOO_LARGE)),
        ] {
            assert_eq!(thousandths(text), expected, "{text}");
        }
    }

    #[test]
    fn a_gap_marks_thousands_and_nothing_else() {
        assert_eq!(thousandths("1 234,5"), Ok(1_234_500));
        assert_eq!(thousandths("1'234'567"), Ok(1_234_567_000));
        for text in ["1 5", "1 1/2", "1:30", "5%", "1.5k", "0,500,000", "1,2,3"] {
            assert_eq!(thousandths(text), Err(FORM), "{text}");
        }
    }

    #[test]
    fn a_number_of_the_api_has_no_marks_but_the_point() {
        assert_eq!(Number::plain("1.500").unwrap().scaled(1), Ok(15));
        for text in ["1,5", "1.000.000", "1 000", ""] {
            assert!(Number::plain(text).is_err(), "{text}");
        }
    }
}
