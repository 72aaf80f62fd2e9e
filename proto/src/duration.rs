use std::time::Duration;

/// The text isn't a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a time such as 500ms, 90s, 5m, 2h or 30d is expected")]
pub struct InvalidDuration;

/// The units, the longest first.
const UNITS: [(&str, u64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

/// Parses a number with a unit: `500ms`, `90s`, `5m`, `2h`, `30d`.
///
/// # Errors
/// If the number or the unit is missing or unknown, or the milliseconds overflow 64 bits.
pub fn parse_duration(text: &str) -> Result<Duration, InvalidDuration> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).ok_or(InvalidDuration)?;
    let (number, unit) = text.split_at(digits);
    let number: u64 = number.parse().map_err(|_| InvalidDuration)?;
    let (_, scale) = UNITS.iter().find(|(name, _)| *name == unit).ok_or(InvalidDuration)?;
    number.checked_mul(*scale).map(Duration::from_millis).ok_or(InvalidDuration)
}

/// Writes a duration in the longest unit that divides it, as [`parse_duration`] reads it.
#[must_use]
pub fn format_duration(duration: Duration) -> String {
    let ms = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    if ms == 0 {
        return "0s".to_owned();
    }
    let (unit, scale) = UNITS.iter().find(|(_, scale)| ms.is_multiple_of(*scale)).expect("1 divides it");
    format!("{}{unit}", ms / scale)
}
