//! Forecasts an hourly series by the mean of the two rules, of five, that would have done best in the last week.

/// A day and a week, in hours.
const DAY: usize = 24;
const WEEK: usize = 168;
/// Each back-test forecasts so many hours, from a day earlier than the last.
const TESTED: usize = 48;
const TESTS: usize = 7;
/// Nine in ten of a normal distribution lie within so many standard deviations.
const Z_90: f64 = 1.645;

/// Repeats the mean of the last `count` seasons. With `drifts`, the last day's change goes on for two more days.
#[derive(Clone, Copy, Debug)]
struct Rule {
    season: usize,
    count: usize,
    drifts: bool,
}

const RULES: [Rule; 5] = [
    Rule { season: DAY, count: 1, drifts: false },
    Rule { season: DAY, count: 7, drifts: false },
    Rule { season: DAY, count: 1, drifts: true },
    Rule { season: WEEK, count: 1, drifts: false },
    Rule { season: WEEK, count: 4, drifts: false },
];

impl Rule {
    fn needs(self) -> usize {
        if self.drifts { 2 * DAY } else { self.season }
    }

    fn predict(self, past: &[f64], hours: usize) -> Vec<f64> {
        let count = self.count.min(past.len() / self.season);
        let last = &past[past.len() - count * self.season..];
        let day = |back: usize| past[past.len() - back * DAY..][..DAY].iter().sum::<f64>() / DAY as f64;
        let drift = if self.drifts { day(1) - day(2) } else { 0.0 };
        let mean = |hour: usize| {
            last.iter().skip(hour % self.season).step_by(self.season).sum::<f64>() / count as f64
        };
        (0..hours).map(|hour| (mean(hour) + drift * (hour / DAY + 1).min(2) as f64).max(0.0)).collect()
    }
}

/// A forecast for the hours after a series.
#[derive(Debug)]
pub struct Forecast {
    expected: Vec<f64>,
    /// The root mean square of the back-tests' errors, of an hour and of a day's sum.
    errors: [f64; 2],
}

/// An expected sum with its 90 % prediction interval.
#[derive(Clone, Copy, Debug)]
pub struct Estimate {
    /// The most likely.
    pub expected: f64,
    /// Never below 0.
    pub low: f64,
    /// The upper end.
    pub high: f64,
}

impl Forecast {
    /// The shortest series: a day to forecast from, and one back-test.
    pub const MIN_HOURS: usize = DAY + TESTED;

    /// Forecasts so many hours. Returns nothing if the series is too short.
    #[must_use]
    pub fn of(series: &[f64], hours: usize) -> Option<Self> {
        let latest = series.len().checked_sub(TESTED)?;
        let rules = Vec::from_iter(RULES.into_iter().filter(|rule| rule.needs() <= latest));
        let earliest = rules.iter().map(|rule| rule.needs()).max()?;
        let errors = |rule: Rule| {
            let origins = (earliest..=latest).rev().step_by(DAY).take(TESTS);
            let test = |at| {
                rule.predict(&series[..at], TESTED)
                    .into_iter()
                    .zip(&series[at..])
                    .map(|(guess, real)| real - guess)
            };
            (rule, Vec::from_iter(origins.flat_map(test)))
        };
        let mut tested = Vec::from_iter(rules.into_iter().map(errors));
        let size = |errors: &[f64]| errors.iter().map(|error| error.abs()).sum::<f64>();
        tested.sort_by(|a, b| size(&a.1).total_cmp(&size(&b.1)));
        let [(first, its), (second, others), ..] = &tested[..] else { return None };
        let mean = |a: &[f64], b: &[f64]| Vec::from_iter(a.iter().zip(b).map(|(a, b)| (a + b) / 2.0));
        let hourly = mean(its, others);
        let daily = Vec::from_iter(hourly.chunks(DAY).map(|day| day.iter().sum()));
        let rms = |errors: Vec<f64>| {
            (errors.iter().map(|error| error * error).sum::<f64>() / errors.len() as f64).sqrt()
        };
        Some(Self {
            expected: mean(&first.predict(series, hours), &second.predict(series, hours)),
            errors: [hourly, daily].map(rms),
        })
    }

    /// Estimates the sum of some of its hours. The errors of days are taken to add up, as a change of level makes them.
    #[must_use]
    pub fn sum(&self, hours: std::ops::Range<usize>) -> Estimate {
        let count = hours.len() as f64;
        let expected = self.expected[hours].iter().sum::<f64>();
        let margin = Z_90 * (self.errors[0] * count.sqrt()).max(self.errors[1] * count / DAY as f64);
        Estimate { expected, low: (expected - margin).max(0.0), high: expected + margin }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn working_hours_are_forecast_with_their_weekends() {
        let spend =
            |hour: usize| if hour % WEEK < 5 * DAY && (9..17).contains(&(hour % DAY)) { 100.0 } else { 1.0 };
        let past = Vec::from_iter((0..3 * WEEK).map(spend));
        let forecast = Forecast::of(&past, WEEK).unwrap();
        assert_eq!([0, 5].map(|day| forecast.sum(day * DAY..(day + 1) * DAY).high), [816.0, 24.0]);
        assert!(
            Forecast::of(&past[..Forecast::MIN_HOURS], 1).is_some()
                && Forecast::of(&past[..Forecast::MIN_HOURS - 1], 1).is_none()
        );
    }
}
