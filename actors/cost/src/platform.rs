//! The platform's report across tenants.

use std::collections::BTreeMap;

use aesp_proto::{Error, v1};

use crate::{Micros, Snapshot, money::wire};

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
