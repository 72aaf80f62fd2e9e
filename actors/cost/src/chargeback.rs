//! The report of what each cost centre pays.

use std::collections::BTreeMap;

use aesp_proto::{Error, v1};

use crate::{
    Costs, Micros, Period, Snapshot, allocation, caught_up, closings,
    money::wire,
    report::{cut, range},
    rollup::RollUp,
};

impl Costs {
    /// Returns each cost centre's costs, before and after the shared ones are split. Each month is split by itself, and a closed one by
    /// the rules in its statement.
    ///
    /// # Errors
    /// `INVALID_REQUEST`; those of [`caught_up`].
    pub async fn chargeback(
        &self,
        costs: &Snapshot,
        start_ms: i64,
        end_ms: i64,
    ) -> Result<v1::TenantCosts, Error> {
        let store = &self.0.store;
        let tenant = costs.tenant;
        let settings = costs.settings();
        let span = range(&settings.zone, start_ms, end_ms, self.0.clock.now())?;
        let months = cut(span, &settings.zone, Some(Period::Month))?;
        caught_up(store, tenant).await?;
        let mut by_month = BTreeMap::<usize, BTreeMap<String, Micros>>::new();
        let mut add = |at: usize, row: RollUp| {
            let cost = row.cost();
            *by_month.entry(at).or_default().entry(row.line.to.cost_center).or_default() += cost;
            Ok::<_, Error>(())
        };
        Box::pin(self.visit_charges(tenant, &months, false, &mut add)).await?;
        Box::pin(self.visit_corrections(tenant, &months, &mut add)).await?;

        let stated = closings::stated_months(store, tenant).await?;
        let mut all = BTreeMap::<String, [Micros; 2]>::new();
        for (at, direct) in by_month {
            // Splitting multiplies costs, which must not overflow.
            wire(direct.values().map(|cost| cost.abs()).sum())?;
            let month = settings.zone.period(Period::Month, months[at].start);
            let shares = if stated.contains(&month) {
                let statement = closings::content(store, tenant, month).await?;
                allocation::chargeback(&direct, &statement.terms.shared)
            } else {
                allocation::chargeback(&direct, &settings.shared)
            };
            for (cost_center, [own, part]) in shares {
                let [own_sum, part_sum] = all.entry(cost_center).or_default();
                *own_sum += own;
                *part_sum += part;
            }
        }
        Ok(v1::TenantCosts {
            currency: settings.currency().to_owned(),
            start_ms: span.start.0,
            end_ms: span.end.0,
            total_micros: wire(all.values().map(|[own, _]| own).sum())?,
            cost_centers: rows(all)?,
        })
    }
}

fn rows(all: BTreeMap<String, [Micros; 2]>) -> Result<Vec<v1::CostCenterCost>, Error> {
    let mut rows = Vec::new();
    for (cost_center, [own, part]) in all {
        rows.push(v1::CostCenterCost {
            cost_center,
            direct_micros: wire(own)?,
            shared_micros: wire(part)?,
            total_micros: wire(own + part)?,
        });
    }
    Ok(rows)
}
