//! Decides by which rules and proportions each of a month's amounts is split.
//!
//! Proportions follow a month's own usage, so that one cost centre's credit or late usage changes no other's bill. An amount that concerns a
//! closed month is split as that month was, so that a refund reaches those who paid. A month without a statement had no split, so what
//! concerns it is split as the month in which it is booked.

use std::collections::BTreeMap;

use aesp_proto::{Error, TenantId};
use aesp_storage::Store;
use serde::{Deserialize, Serialize};

use crate::{
    Micros, Zone,
    allocation::{self, Amounts, Shared},
    closings,
    correction::Category,
    statement::{Amount, Content, Terms},
};

/// Each cost centre's own cost, and its part of the shared ones.
pub(crate) type Shares = BTreeMap<String, [Micros; 2]>;
/// By month, such as `2026-11`.
pub(crate) type Splits = BTreeMap<String, Split>;

/// How a closed month's shared costs were split.
#[derive(Serialize, Deserialize)]
pub(crate) struct Split {
    shared: Shared,
    /// By cost centre, for the rules without weights.
    proportions: BTreeMap<String, Amount>,
}

impl Split {
    fn of(Content { terms, figures }: Content) -> Self {
        let mut proportions = BTreeMap::<String, Amount>::new();
        if terms.shares_follow_usage {
            for line in figures.lines {
                let is_ignored = if terms.shares_ignore_late_usage {
                    !line.adjusts.is_empty()
                } else {
                    terms.adjusted_splits.contains_key(&line.adjusts)
                };
                if !is_ignored {
                    proportions.entry(line.cost_center).or_insert(Amount(0)).0 += line.amount.0;
                }
            }
        } else {
            proportions.extend(figures.chargeback.into_iter().map(|share| (share.cost_center, share.direct)));
        }
        if terms.shared.values().all(|weights| !weights.is_empty()) {
            proportions.clear();
        }
        Self { shared: terms.shared, proportions }
    }

    fn apply(&self, costs: &Amounts) -> Shares {
        let proportions = self.proportions.iter().map(|(name, amount)| (name.clone(), amount.0));
        allocation::chargeback(costs, &proportions.collect(), &self.shared)
    }
}

/// Reads the splits of those of the months that have a statement.
pub(crate) async fn splits_of(
    store: &Store,
    tenant: TenantId,
    zone: &Zone,
    months: Vec<String>,
) -> Result<Splits, Error> {
    let mut splits = Splits::new();
    if months.is_empty() {
        return Ok(splits);
    }
    let stated = closings::stated_months(store, tenant).await?;
    for name in months {
        let month = zone.month(&name)?;
        if stated.contains(&month) {
            let statement = closings::content(store, tenant, month).await?;
            splits.insert(name, Split::of(statement));
        }
    }
    Ok(splits)
}

#[derive(Default)]
struct Part {
    costs: Amounts,
    /// Without discounts and corrections.
    usage: Amounts,
}

/// What is booked in one month, by the closed month that it adjusts. Its own amounts adjust none.
#[derive(Default)]
pub(crate) struct Bookings(BTreeMap<String, Part>);

impl Bookings {
    pub(crate) fn add(&mut self, category: Category, adjusts: &str, cost_center: &str, cost: Micros) {
        let part = self.0.entry(adjusts.to_owned()).or_default();
        *part.costs.entry(cost_center.to_owned()).or_default() += cost;
        if category == Category::Usage {
            *part.usage.entry(cost_center.to_owned()).or_default() += cost;
        }
    }

    pub(crate) fn adjusted_months(&self) -> Vec<String> {
        self.0.keys().filter(|month| !month.is_empty()).cloned().collect()
    }

    /// Returns a bound on every amount and proportion.
    pub(crate) fn magnitude(&self) -> Micros {
        let size = |amounts: &Amounts| amounts.values().map(|cost| cost.abs()).sum::<Micros>();
        self.0.values().map(|part| size(&part.costs).max(size(&part.usage))).sum()
    }

    /// Splits them as a statement with these terms does.
    pub(crate) fn stated_shares(&self, terms: &Terms) -> Shares {
        if !terms.shares_follow_usage {
            let all = self.own_part(&Splits::new());
            return allocation::chargeback(&all.costs, &all.costs, &terms.shared);
        }
        if terms.shares_ignore_late_usage {
            return self.shares(&terms.shared, &terms.adjusted_splits);
        }
        let with_late_usage = self.own_part(&terms.adjusted_splits).usage;
        self.shares_by(&with_late_usage, &terms.shared, &terms.adjusted_splits)
    }

    /// Splits what adjusts a month in `adjusted` as that was, and the rest by `shared` and the month's own usage.
    pub(crate) fn shares(&self, shared: &Shared, adjusted: &Splits) -> Shares {
        let own_usage = self.0.get("").map(|part| part.usage.clone()).unwrap_or_default();
        self.shares_by(&own_usage, shared, adjusted)
    }

    fn shares_by(&self, proportions: &Amounts, shared: &Shared, adjusted: &Splits) -> Shares {
        let own = self.own_part(adjusted);
        let mut all = allocation::chargeback(&own.costs, proportions, shared);
        for (month, part) in &self.0 {
            if let Some(split) = adjusted.get(month) {
                add_shares(&mut all, split.apply(&part.costs));
            }
        }
        all
    }

    /// Sums what has no split in `adjusted`.
    fn own_part(&self, adjusted: &Splits) -> Part {
        let mut own = Part::default();
        for (month, part) in &self.0 {
            if !adjusted.contains_key(month) {
                add_amounts(&mut own.costs, &part.costs);
                add_amounts(&mut own.usage, &part.usage);
            }
        }
        own
    }
}

fn add_amounts(all: &mut Amounts, more: &Amounts) {
    for (cost_center, cost) in more {
        *all.entry(cost_center.clone()).or_default() += cost;
    }
}

pub(crate) fn add_shares(all: &mut Shares, more: Shares) {
    for (cost_center, [own, part]) in more {
        let [own_sum, part_sum] = all.entry(cost_center).or_default();
        *own_sum += own;
        *part_sum += part;
    }
}
