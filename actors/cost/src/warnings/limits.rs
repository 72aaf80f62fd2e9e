//! Says where a report, a budget or a setting gives another figure than its reader expects.

use aesp_proto::{Error, Timestamp, v1};

use super::listed;
use crate::{Costs, Period, Snapshot, Span, Zone, budget, calendar::FIRST_BILLED, closings::Closings};

impl Costs {
    /// Warns of a report whose range has open months with volume discounts.
    ///
    /// # Errors
    /// The store's.
    pub async fn pending_discounts(&self, costs: &Snapshot, range: Span) -> Result<Option<String>, Error> {
        if !costs.has_monthly_tiers(range) {
            return Ok(None);
        }
        let tenant = costs.tenant;
        let closings = self.0.store.run(move |tx| Box::pin(Closings::load(tx, tenant))).await?;
        let open = Span { start: range.start.max(closings.until().unwrap_or_default()), end: range.end };
        let warning = "open months are at full prices: their volume discounts are booked by aesp cost close";
        Ok(costs.has_monthly_tiers(open).then(|| warning.to_owned()))
    }

    /// Warns of a chargeback for a part of a month whose shares follow usage.
    ///
    /// # Errors
    /// The store's.
    pub async fn partial_chargeback(&self, costs: &Snapshot, range: Span) -> Result<Option<String>, Error> {
        let warning = "a part of a month is split by the usage in that part, so the parts need not sum to the month's chargeback; for what is billed, give --month";
        let past_end = Some(range.end).filter(|end| *end < self.0.clock.now());
        for bound in past_end.into_iter().chain([range.start]) {
            let month = costs.settings().zone.period(Period::Month, bound);
            if month.start == bound {
                continue;
            }
            let shared = Box::pin(self.rules_of(costs, month)).await?;
            if shared.values().any(|weights| weights.is_empty()) {
                return Ok(Some(warning.to_owned()));
            }
        }
        Ok(None)
    }

    /// Warns of the amounts in the currency of `before`, if the tenant now has another.
    ///
    /// # Errors
    /// Those of [`caught_up`](crate::caught_up).
    pub async fn unconverted(&self, before: &Snapshot, currency: &str) -> Result<Option<String>, Error> {
        let old = before.settings().currency();
        let ever = Span { start: FIRST_BILLED, end: Timestamp(i64::MAX) };
        if old == currency || !(before.is_used() || self.has_charges(before.tenant, ever).await?) {
            return Ok(None);
        }
        Ok(Some(format!(
            "nothing is converted: charges, rate cards and budgets keep their numbers, so 1.00 {old} is now 1.00 {currency}"
        )))
    }
}

impl Snapshot {
    /// Returns whether a card with volume discounts holds at some time in a span.
    fn has_monthly_tiers(&self, span: Span) -> bool {
        let changes = self.cards.iter().flat_map(|card| card.ends_at.into_iter().chain([card.starts_at]));
        let times = changes.filter(|at| span.contains(*at)).chain([span.start]);
        let mut cards = times.filter_map(|at| self.card_at(at));
        span.start < span.end && cards.any(|card| card.has_monthly_tiers())
    }

    /// Warns of the budgets that stay in the time zone of this snapshot, if the tenant now has another.
    #[must_use]
    pub fn budgets_in_old_zone(&self, zone: &str) -> Option<String> {
        let old = self.settings().zone.name();
        if old == zone {
            return None;
        }
        let kept =
            self.budgets_after("").filter(|budget| budget.period.is_some() && budget.zone().name() == old);
        let names = Vec::from_iter(kept.map(|budget| budget.name.clone()));
        (!names.is_empty()).then(|| {
            format!(
                "budgets keep the time zone {old} until you run aesp cost budget set NAME --time-zone {zone} for each of: {}",
                listed(&names)
            )
        })
    }

    /// Warns of what a statement has and a budget doesn't count. The snapshot is from before the budget was set.
    #[must_use]
    pub fn uncounted(&self, budget: &v1::BudgetDefinition, now: Timestamp) -> Vec<String> {
        let name = &budget.name;
        let target = &budget.target;
        let goes_on = self.budget(name).is_ok_and(|before| before.id.to_string() == budget.budget_id);
        let mut warnings = Vec::new();
        if !goes_on {
            warnings.extend(ended_periods(budget, now));
        }
        let is_discounted = self.card_at(now).is_some_and(|card| {
            if budget.scope() == v1::BudgetScope::Tool && !target.is_empty() {
                return card.rates_of(target).iter().any(|rate| !rate.monthly_tiers.is_empty());
            }
            card.has_monthly_tiers()
        });
        if is_discounted {
            warnings.push(format!("the budget {name:?} counts full prices, without volume discounts"));
        }
        let mut rules = self.settings().shared.values();
        let may_take =
            rules.any(|weights| weights.is_empty() || target.is_empty() || weights.contains_key(target));
        if budget.scope() == v1::BudgetScope::CostCenter && may_take {
            warnings.push(format!(
                "the budget {name:?} counts a cost centre's own usage, before shared costs are split"
            ));
        }
        warnings
    }
}

/// Warns of a budget whose count begins `now` and whose start lies in a period that has ended.
fn ended_periods(wire: &v1::BudgetDefinition, now: Timestamp) -> Option<String> {
    let period = budget::period(wire).ok()??;
    let zone = Zone::named(&wire.time_zone).ok()?;
    let first = zone.period(period, now).start;
    (wire.start_date != 0 && wire.start_date < first.0).then(|| {
        format!(
            "the budget {:?} starts in a period that has ended, but holds only from the current one, which began on {}: it neither counts nor limits usage that is dated earlier",
            wire.name,
            zone.format("%Y-%m-%d", first)
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calendar::at;

    #[test]
    fn a_start_in_an_ended_period_is_warned_of() {
        let warning = |period: v1::BudgetPeriod, start: Timestamp| {
            let wire = v1::BudgetDefinition {
                period: period.into(),
                start_date: start.0,
                time_zone: "Europe/Berlin".into(),
                ..Default::default()
            };
            ended_periods(&wire, at("2026-11-15T12:00:00Z"))
        };
        let october = at("2026-10-31T22:59:59Z");
        let november = at("2026-10-31T23:00:00Z");
        assert!(warning(v1::BudgetPeriod::Month, october).unwrap().contains("began on 2026-11-01"));
        assert!(warning(v1::BudgetPeriod::Day, november).unwrap().contains("began on 2026-11-15"));
        assert_eq!(warning(v1::BudgetPeriod::Month, november), None);
        assert_eq!(warning(v1::BudgetPeriod::Month, Timestamp(0)), None);
        assert_eq!(warning(v1::BudgetPeriod::Year, october), None);
        assert_eq!(warning(v1::BudgetPeriod::Unspecified, october), None);
    }
}
