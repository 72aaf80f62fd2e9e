use std::time::Duration;

/// The text isn't a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a time such as 500ms, 90s, 5m, 1h30m, 30d or 2w is expected")]
pub struct InvalidDuration;

/// The units, the longest first.
const UNITS: [(&str, u64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

/// Read but never written: release 0.1.0 does not know it.
const WEEK: (&str, u64) = ("w", 604_800_000);

/// Parses numbers with units, the longest unit first: `500ms`, `90s`, `1h30m`, `30d`, `2w`.
///
/// # Errors
/// If a number or unit is missing, unknown or out of order, or the milliseconds overflow 64 bits.
pub fn parse_duration(text: &str) -> Result<Duration, InvalidDuration> {
    let mut units = std::iter::once(WEEK).chain(UNITS);
    let mut rest = text.trim();
    let mut total = 0_u64;
    loop {
        let (number, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit()).ok_or(InvalidDuration)?);
        let (unit, after) =
            after.split_at(after.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(after.len()));
        let number: u64 = number.parse().map_err(|_| InvalidDuration)?;
        let (_, scale) = units.find(|(name, _)| *name == unit).ok_or(InvalidDuration)?;
        total = number.checked_mul(scale).and_then(|ms| total.checked_add(ms)).ok_or(InvalidDuration)?;
        rest = after.trim_start();
        if rest.is_empty() {
            return Ok(Duration::from_millis(total));
        }
    }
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
