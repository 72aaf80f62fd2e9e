//! Calendar periods in a named time zone.

use std::sync::LazyLock;

use aesp_proto::{Error, Timestamp};
use jiff::{
    ToSpan,
    civil::Date,
    tz::{TimeZone, TimeZoneDatabase},
};
use serde::{Deserialize, Serialize};

pub(crate) const QUARTER_HOUR_MS: i64 = 900_000;
pub(crate) const HOUR_MS: i64 = 3_600_000;
pub(crate) const DAY_MS: i64 = 86_400_000;
/// The second day of the year 2000, from which every zone's months can be closed.
pub(crate) const FIRST_BILLED: Timestamp = Timestamp(946_771_200_000);
/// The start of the year 3000. Times from the wire lie before it, so that calendar arithmetic can't overflow.
const LATEST_MS: i64 = 32_503_680_000_000;

static ZONES: LazyLock<TimeZoneDatabase> = LazyLock::new(TimeZoneDatabase::bundled);

/// An IANA time zone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Zone(TimeZone);

/// A calendar period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Period {
    /// From midnight.
    Day,
    /// From Monday.
    Week,
    /// From the first.
    Month,
    /// From January, April, July or October.
    Quarter,
    /// From January.
    Year,
}

/// A time range without its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// Its first millisecond.
    pub start: Timestamp,
    /// The first one after it.
    pub end: Timestamp,
}

impl Span {
    pub(crate) fn contains(self, at: Timestamp) -> bool {
        self.start <= at && at < self.end
    }

    /// Returns its last millisecond.
    pub(crate) fn last(self) -> Timestamp {
        Timestamp(self.end.0 - 1)
    }
}

/// Checks a time from the wire, where 0 means none.
pub(crate) fn given(what: &str, ms: i64) -> Result<Option<Timestamp>, Error> {
    match ms {
        0 => Ok(None),
        // Scripts write 1 for "from the beginning". A time of ten digits is in seconds.
        1 | 100_000_000_000..LATEST_MS => Ok(Some(Timestamp(ms))),
        _ => Err(Error::invalid(format!("{what} is {ms}, which is not a time in milliseconds since 1970"))),
    }
}

pub(crate) fn floor(at: Timestamp, width_ms: i64) -> Timestamp {
    Timestamp(at.0 - at.0.rem_euclid(width_ms))
}

impl Zone {
    /// Finds a zone by its name, in any letter case.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if there is none.
    pub fn named(name: &str) -> Result<Self, Error> {
        ZONES.get(name.trim()).ok().filter(|zone| !zone.is_unknown()).map(Self).ok_or_else(|| {
            Error::invalid(format!("{name:?} is not a time zone"))
                .remedy("use an IANA name, such as UTC, Europe/Berlin or America/New_York")
        })
    }

    /// Returns its IANA name.
    #[must_use]
    pub fn name(&self) -> &str {
        self.0.iana_name().unwrap_or("UTC")
    }

    fn local(&self, at: Timestamp) -> jiff::ZonedDateTime {
        let at = jiff::Timestamp::from_millisecond(at.0.clamp(0, LATEST_MS)).expect("it is within the range");
        at.to_zoned_datetime(self.0.clone())
    }

    /// Returns a day's first moment, also where a change of the clocks skips its midnight.
    fn start_of(&self, date: Date) -> Timestamp {
        let start = date.to_zoned_datetime(self.0.clone()).expect("dates are far from the calendar's ends");
        Timestamp(start.timestamp().as_millisecond())
    }

    /// Returns the period in which a time lies.
    #[must_use]
    pub fn period(&self, period: Period, at: Timestamp) -> Span {
        let date = self.local(at).date();
        let (first, length) = match period {
            Period::Day => (date, 1.day()),
            Period::Week => (date - date.weekday().to_monday_zero_offset().days(), 7.days()),
            Period::Month => (date.first_of_month(), 1.month()),
            Period::Quarter => (date.first_of_month() - ((date.month() - 1) % 3).months(), 3.months()),
            Period::Year => (date.first_of_year(), 1.year()),
        };
        Span { start: self.start_of(first), end: self.start_of(first + length) }
    }

    /// Returns the local hour in which a time lies.
    pub(crate) fn hour(&self, at: Timestamp) -> Span {
        let offset_ms = i64::from(self.local(at).offset().seconds()) * 1_000;
        let start = floor(Timestamp(at.0 + offset_ms), HOUR_MS).0 - offset_ms;
        Span { start: Timestamp(start), end: Timestamp(start + HOUR_MS) }
    }

    /// Returns the month of a name such as `2026-11`.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if it names none.
    pub fn month(&self, name: &str) -> Result<Span, Error> {
        let first = name.trim().split_once(['-', '/']).and_then(|(year, month)| {
            Date::new(year.parse().ok().filter(|year| (2000..3000).contains(year))?, month.parse().ok()?, 1)
                .ok()
        });
        let first =
            first.ok_or_else(|| Error::invalid(format!("{name:?} is not a month such as 2026-11")))?;
        Ok(self.period(Period::Month, self.start_of(first)))
    }

    /// Returns the start of a day such as `2026-11-27`.
    #[must_use]
    pub fn day(&self, name: &str) -> Option<Timestamp> {
        let date =
            name.parse::<Date>().ok().filter(|date| name.len() == 10 && (1970..3000).contains(&date.year()));
        date.map(|date| self.start_of(date))
    }

    /// Writes a local time by a `strftime` pattern.
    pub(crate) fn format(&self, pattern: &str, at: Timestamp) -> String {
        self.local(at).strftime(pattern).to_string()
    }
}

impl Default for Zone {
    fn default() -> Self {
        Self(TimeZone::UTC)
    }
}

impl TryFrom<String> for Zone {
    type Error = Error;

    fn try_from(name: String) -> Result<Self, Error> {
        Self::named(&name)
    }
}

impl From<Zone> for String {
    fn from(zone: Zone) -> Self {
        zone.name().to_owned()
    }
}

#[cfg(test)]
pub(crate) fn at(text: &str) -> Timestamp {
    Timestamp(text.parse::<jiff::Timestamp>().unwrap().as_millisecond())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_end_at_local_midnight_across_daylight_saving_and_month_ends() {
        use Period::*;
        for (zone, period, now, start, end) in [
            ("Europe/Berlin", Day, "2026-03-29T12:00Z", "2026-03-28T23:00Z", "2026-03-29T22:00Z"),
            ("europe/berlin", Day, "2026-10-25T22:30Z", "2026-10-24T22:00Z", "2026-10-25T23:00Z"),
            // Midnight is skipped.
            ("America/Santiago", Day, "2026-09-06T12:00Z", "2026-09-06T04:00Z", "2026-09-07T03:00Z"),
            ("America/New_York", Week, "2026-11-02T04:59Z", "2026-10-26T04:00Z", "2026-11-02T05:00Z"),
            ("Asia/Kathmandu", Month, "2028-02-29T18:14Z", "2028-01-31T18:15Z", "2028-02-29T18:15Z"),
            ("Pacific/Auckland", Quarter, "2026-12-31T11:00Z", "2026-12-31T11:00Z", "2027-03-31T11:00Z"),
            ("Europe/Berlin", Year, "2027-12-31T23:00Z", "2027-12-31T23:00Z", "2028-12-31T23:00Z"),
            ("UTC", Quarter, "2026-12-31T23:59Z", "2026-10-01T00:00Z", "2027-01-01T00:00Z"),
        ] {
            let found = Zone::named(zone).unwrap().period(period, at(now));
            assert_eq!(found, Span { start: at(start), end: at(end) }, "{zone} {period:?}");
        }
    }

    #[test]
    fn unknown_zones_months_and_times_are_refused() {
        assert!(["Mars/Olympus", "+02:00", "", "Etc/Unknown"].iter().all(|name| Zone::named(name).is_err()));
        assert!(
            ["2026-13", "11/26", "2026", "2026-11-01"]
                .iter()
                .all(|name| Zone::default().month(name).is_err())
        );
        assert!([-1, 1_700_000_000, i64::MAX].iter().all(|ms| given("start", *ms).is_err()));
    }
}
