//! Times and durations in flags.

use std::time::Duration;

use aesp_proto::{Clock, SystemClock, Timestamp, parse_duration};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

const DATES: &str =
    "a date (2026-11-27), a date and time (2026-11-27T05:30, in UTC unless an offset follows)";
const EPOCH: &str = "seconds or milliseconds since 1970 (10 or 13 digits)";

/// Reads a time, in which a duration means that long ago. Returns milliseconds since 1970.
pub fn past(text: &str) -> Result<i64, String> {
    moment(text.trim().trim_end_matches(" ago"), SystemClock.now(), -1)
}

/// Reads a time, in which a duration means that long from now. Returns milliseconds since 1970.
pub fn future(text: &str) -> Result<i64, String> {
    moment(text.trim(), SystemClock.now(), 1)
}

/// Reads a time that doesn't depend on when it is read. Returns milliseconds since 1970.
pub fn absolute(text: &str) -> Result<i64, String> {
    if text.trim() == "now" || parse_duration(text.trim()).is_ok() {
        return Err(
            "use a date (2026-11-27) or a date and time (2026-11-27T05:30:00Z), not a duration".into()
        );
    }
    future(text).map_err(|_| format!("use {DATES}, or {EPOCH}"))
}

/// Reads a duration in whole seconds. A number alone is seconds.
pub fn seconds(text: &str) -> Result<u32, String> {
    let time = text.parse().map(Duration::from_secs).or_else(|_| parse_duration(text));
    let whole = time.ok().filter(|time| time.subsec_nanos() == 0);
    whole
        .and_then(|time| u32::try_from(time.as_secs()).ok())
        .ok_or_else(|| "use whole seconds, such as 90s, 1h30m or 2w".into())
}

/// Reads a duration of at least a second and at most 24 hours, in whole seconds.
pub fn seconds_up_to_a_day(text: &str) -> Result<u32, String> {
    let seconds = seconds(text).ok().filter(|seconds| (1..=86_400).contains(seconds));
    seconds.ok_or_else(|| "use a time such as 90s, 15m or 2h, up to 24h".into())
}

fn moment(text: &str, now: Timestamp, direction: i64) -> Result<i64, String> {
    if text == "now" {
        return Ok(now.0);
    }
    let read = match parse_duration(text) {
        Ok(span) => i64::try_from(span.as_millis()).ok().and_then(|ms| now.0.checked_add(direction * ms)),
        Err(_) if text.bytes().all(|byte| byte.is_ascii_digit()) => number(text),
        Err(_) => calendar(text),
    };
    read.filter(|ms| *ms >= 0).ok_or_else(|| format!("use {DATES}, a duration (90m), or {EPOCH}"))
}

/// Reads a number by its size. Between 2001 and 2286, seconds have 10 digits and milliseconds 13.
fn number(digits: &str) -> Option<i64> {
    let value: i64 = digits.parse().ok()?;
    match digits.len() {
        // Scripts write these for "no limit" and "from the beginning".
        _ if value <= 1 => Some(value),
        8 if digits.starts_with("20") => {
            calendar(&format!("{}-{}-{}", &digits[..4], &digits[4..6], &digits[6..]))
        }
        10 => Some(value * 1_000),
        13 => Some(value),
        _ => None,
    }
}

/// Completes a date, or a date and time, to RFC 3339.
fn calendar(text: &str) -> Option<i64> {
    let (date, rest) = text.split_at_checked(10)?;
    let rest = rest.trim_start_matches(['T', 't', ' ']).to_uppercase().replace(',', ".");
    let (clock, zone) =
        rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != ':' && c != '.').unwrap_or(rest.len()));
    let missing = match clock.len() {
        0 => "00:00:00",
        5 => ":00",
        _ => "",
    };
    let zone = match zone.trim() {
        "" | "UTC" => "Z".to_owned(),
        zone if zone.len() == 3 => format!("{zone}:00"),
        zone if zone.len() == 5 => {
            zone.split_at_checked(3).map(|(hours, minutes)| format!("{hours}:{minutes}"))?
        }
        zone => zone.to_owned(),
    };
    let at = OffsetDateTime::parse(&format!("{date}T{clock}{missing}{zone}"), &Rfc3339).ok()?;
    i64::try_from(at.unix_timestamp_nanos() / 1_000_000).ok()
}

/// The fuzz target: a time that is read is read the same once it is printed.
#[cfg(any(test, fuzzing))]
pub(crate) fn fuzz(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    drop(seconds_up_to_a_day(&text));
    for ms in [past(&text), absolute(&text)].into_iter().flatten() {
        if let Some(printed) = Timestamp(ms).rfc3339() {
            assert_eq!(absolute(&printed), Ok(ms), "{text:?}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2023-11-14T22:13:20Z.
    const NOW: Timestamp = Timestamp(1_700_000_000_000);
    const MIDNIGHT: i64 = 1_699_920_000_000;

    #[test]
    fn times_are_read_as_people_and_their_programs_write_them() {
        for (text, ms) in [
            ("now", NOW.0),
            ("0", 0),
            ("1700000000", NOW.0),
            ("1700000000007", NOW.0 + 7),
            ("2023-11-14T22:13:20.007Z", NOW.0 + 7),
            ("2023-11-14 23:13:20,007000000+01:00", NOW.0 + 7),
            ("2023-11-14 17:13:20 -0500", NOW.0),
            ("2023-11-14 22:13:20 UTC", NOW.0),
            ("2023-11-14t01:00+01", MIDNIGHT),
            ("2023-11-14", MIDNIGHT),
            ("20231114", MIDNIGHT),
            ("1h30m", NOW.0 - 5_400_000),
        ] {
            assert_eq!(moment(text, NOW, -1), Ok(ms), "{text}");
        }
        assert_eq!(moment("2w", NOW, 1), Ok(NOW.0 + 1_209_600_000));
    }

    #[test]
    fn an_implausible_or_ambiguous_time_is_refused() {
        let numbers =
            ["", "90", "2026", "-5", "20231314", "170000000000", "1700000000000000", "99999999999999999999"];
        let others = [
            "11/12/2023",
            "2023-02-30",
            "2023-11-14 10:00 CET",
            "2023-11-14 10",
            "1969-12-31",
            "9999w",
            "2023-11-1é",
            "3M",
        ];
        for text in numbers.into_iter().chain(others) {
            assert!(moment(text, NOW, -1).is_err(), "{text}");
        }
    }

    #[test]
    fn a_refusal_suggests_a_duration_only_where_one_is_accepted() {
        let refusal = absolute("03/10/2026").unwrap_err();
        assert!(refusal.contains("2026-11-27") && !refusal.contains("duration"), "{refusal}");
        assert!(past("03/10/2026").unwrap_err().contains("a duration (90m)"));
    }

    #[test]
    fn a_duration_without_a_unit_is_seconds() {
        assert_eq!((seconds("90"), seconds("1h30m")), (Ok(90), Ok(5_400)));
        assert!(seconds("1500ms").is_err());
    }

    #[test]
    fn a_short_duration_is_between_a_second_and_a_day() {
        assert_eq!(seconds_up_to_a_day("15m"), Ok(900));
        assert_eq!(seconds_up_to_a_day("90s"), Ok(90));
        assert_eq!(seconds_up_to_a_day("90"), Ok(90));
        assert_eq!(seconds_up_to_a_day("24h"), Ok(86_400));
        for wrong in ["", "0", "25h", "m", "-1m", "5d", "99999999h"] {
            assert!(seconds_up_to_a_day(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_fuzz_corpus_passes() {
        let corpus = std::path::Path::new(env!("AESP_REPOSITORY")).join("tests/fuzz/corpus/time");
        for entry in std::fs::read_dir(corpus).unwrap() {
            fuzz(&std::fs::read(entry.unwrap().path()).unwrap());
        }
    }
}
