//! The platform's report across tenants.

use std::collections::BTreeMap;

use aesp_proto::{Error, Timestamp, v1};

use crate::{
    Micros, Period, Snapshot, Zone,
    calendar::{self, DAY_MS},
    money::wire,
    warnings::listed,
};

/// The names of the tenants whose figures in a report across tenants differ from their statements.
#[derive(Debug, Default)]
pub struct PlatformCaveats {
    /// Those for which [`Snapshot::has_day_cut_by`] holds.
    pub cut_days: Vec<String>,
    /// Those whose volume discounts are not booked yet.
    pub full_prices: Vec<String>,
}

impl PlatformCaveats {
    /// Returns a warning for each cause.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if !self.cut_days.is_empty() {
            warnings.push(format!(
                "dates are in UTC, so the range cuts a day and a month of the tenants in other time zones: {}; for what their statements have, give --month",
                listed(&self.cut_days)
            ));
        }
        if !self.full_prices.is_empty() {
            warnings.push(format!(
                "open months are at full prices, until aesp cost close books the volume discounts of: {}",
                listed(&self.full_prices)
            ));
        }
        warnings
    }
}

/// Returns whether a bound from the wire is given, and is midnight in UTC, as a date is.
fn is_date(ms: i64) -> bool {
    ms > 0 && ms % DAY_MS == 0
}

impl Snapshot {
    /// Returns this tenant's part of a request across tenants. A month is the tenant's own, as on its statements.
    ///
    /// # Errors
    /// `INVALID_REQUEST`.
    pub fn own_request(
        &self,
        asked: &v1::GetPlatformCostsRequest,
    ) -> Result<v1::GetUsageReportRequest, Error> {
        let mut own = v1::GetUsageReportRequest {
            start_ms: asked.start_ms,
            end_ms: asked.end_ms,
            group_by: asked.group_by.clone(),
            as_billed: true,
            ..Default::default()
        };
        if asked.month.is_empty() {
            if asked.start_ms == 0 && is_date(asked.end_ms) {
                own.start_ms = self.start_of_month_until(asked.end_ms)?.0;
            }
            return Ok(own);
        }
        if asked.start_ms != 0 || asked.end_ms != 0 {
            return Err(Error::invalid("give a month or a time range, not both"));
        }
        let month = self.settings().zone.month(&asked.month)?;
        own.start_ms = month.start.0;
        own.end_ms = month.end.0;
        Ok(own)
    }

    /// Returns the tenant's start of the month that has the day before a date. East of UTC, the next month may have begun by then.
    fn start_of_month_until(&self, date_ms: i64) -> Result<Timestamp, Error> {
        calendar::given("end_ms", date_ms)?;
        let month = Zone::default().period(Period::Month, Timestamp(date_ms - 1));
        // The third day is in the same month in every zone.
        let within = Timestamp(month.start.0 + 2 * DAY_MS);
        Ok(self.settings().zone.period(Period::Month, within).start)
    }

    /// Returns whether a request starts or ends at a date in UTC at which no day of this tenant begins.
    #[must_use]
    pub fn has_day_cut_by(&self, asked: &v1::GetPlatformCostsRequest) -> bool {
        let zone = &self.settings().zone;
        let cuts = |ms: i64| is_date(ms) && zone.period(Period::Day, Timestamp(ms)).start != Timestamp(ms);
        cuts(asked.start_ms) || cuts(asked.end_ms)
    }
}

/// Sums tenants' reports for each currency apart, because the Host converts none.
///
/// # Errors
/// If a sum is too large for the wire.
pub fn currency_totals(tenants: &[v1::TenantUsageReport]) -> Result<Vec<v1::CurrencyTotal>, Error> {
    let mut sums = BTreeMap::<&str, Micros>::new();
    for report in tenants.iter().filter_map(|tenant| tenant.report.as_ref()) {
        *sums.entry(&report.currency).or_default() += Micros::from(report.total_micros);
    }
    let mut totals = Vec::new();
    for (currency, sum) in sums {
        totals.push(v1::CurrencyTotal { currency: currency.to_owned(), total_micros: wire(sum)? });
    }
    Ok(totals)
}
