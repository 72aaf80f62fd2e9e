//! Forecasts spend as it is recorded: by the hour, or in lumps for whole days or weeks, and often some days late.

mod lumps;
#[cfg(test)]
mod tests;

use aesp_proto::Timestamp;

use self::lumps::{Due, Lumps};
use crate::{Estimate, Forecast, Span, Zone, calendar::HOUR_MS};

/// How far a projection reaches.
pub(crate) const HOURS_AHEAD: usize = 93 * 24;
/// Usage that is later than this may as well have stopped.
const MAX_LATE_DAYS: usize = 7;
const NO_RECENT_USAGE: &str = "too little history: there is no recent usage with a cost; a forecast reads the last eight weeks, without the present hour and late usage for closed months";

/// The spend that is expected, and not yet recorded.
#[derive(Debug)]
pub(crate) struct Projection {
    /// The start of the present hour.
    hour: Timestamp,
    hourly: Forecast,
    /// How many hours before `hour` the hourly forecast begins.
    late_hours: usize,
    lumps: Vec<Due>,
}

/// Returns a series from its first spend on.
pub(crate) fn since_first(series: &[f64]) -> &[f64] {
    &series[series.iter().position(|spend| *spend > 0.0).unwrap_or(series.len())..]
}

fn too_short(hours: usize) -> String {
    if hours == 0 {
        return NO_RECENT_USAGE.to_owned();
    }
    format!(
        "too little history: {hours} hours since the first charge of the last eight weeks, and a forecast needs {}",
        Forecast::MIN_HOURS
    )
}

/// Returns the hours without spend at the end, if no earlier pause was as long. They are taken as not yet recorded.
fn unrecorded_hours(series: &[f64]) -> usize {
    let mut pauses = series.rsplit(|spend| *spend > 0.0).map(<[f64]>::len);
    let last = pauses.next().unwrap_or(0);
    if pauses.all(|earlier| earlier < last) { last } else { 0 }
}

impl Projection {
    /// Projects the hourly spend before `hour`, or says why no forecast would be sound.
    pub(crate) fn of(series: &[f64], hour: Timestamp, zone: &Zone) -> Result<Self, String> {
        let series = since_first(series);
        if series.len() < Forecast::MIN_HOURS {
            return Err(too_short(series.len()));
        }
        if let Some(found) = Lumps::find(series) {
            let lumps = found.due(hour, zone)?;
            let hourly = Forecast::of(&found.rest, HOURS_AHEAD).ok_or_else(|| too_short(series.len()))?;
            return Ok(Self { hour, hourly, late_hours: 0, lumps });
        }
        let late_hours = unrecorded_hours(series);
        if late_hours > MAX_LATE_DAYS * 24 {
            return Err(format!(
                "nothing is charged for the last {} days, so usage has stopped or is not yet recorded",
                late_hours / 24
            ));
        }
        let recorded = &series[..series.len() - late_hours];
        let hourly = Forecast::of(recorded, late_hours + HOURS_AHEAD).ok_or_else(|| {
            format!(
                "too little history: the charges of the last eight weeks span {} hours, and a forecast needs {}",
                recorded.len(),
                Forecast::MIN_HOURS
            )
        })?;
        Ok(Self { hour, hourly, late_hours, lumps: Vec::new() })
    }

    /// Estimates a span that ends within [`HOURS_AHEAD`]. Of its past, only the lumps that are not yet recorded count.
    pub(crate) fn sum(&self, span: Span) -> Estimate {
        let index =
            |at: Timestamp| self.late_hours + ((at.max(self.hour).0 - self.hour.0) / HOUR_MS) as usize;
        let end = index(span.end);
        let hourly = self.hourly.sum(index(span.start).min(end)..end);
        let mut expected = hourly.expected;
        let mut high = hourly.high;
        for lump in self.lumps.iter().filter(|lump| span.contains(lump.at)) {
            expected += lump.estimate.expected.round();
            high += lump.estimate.high.round();
        }
        let margin = high - expected;
        Estimate { expected, low: (expected - margin).max(0.0), high }
    }
}
