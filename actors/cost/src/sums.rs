//! A month's charges, summed as far as its statement allows.

use std::collections::BTreeMap;

use crate::rollup::{NO_CARD, RollUp, Sum};

/// A tool's unit in one month.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Meter {
    pub(crate) tool: String,
    pub(crate) unit: String,
    /// The closed month of late usage; empty for the statement's own.
    pub(crate) adjusts: String,
}

pub(crate) type ByCostCenter = BTreeMap<String, Sum>;

/// By meter, and by the version of the rate card.
#[derive(Default)]
pub(crate) struct Sums(BTreeMap<Meter, BTreeMap<u32, ByCostCenter>>);

impl Sums {
    pub(crate) fn add(&mut self, RollUp { line, units, .. }: RollUp) {
        let card = line.rate_card.unwrap_or(NO_CARD);
        for (unit, sum) in units {
            let meter = Meter { tool: line.to.tool.clone(), unit, adjusts: line.adjusts.clone() };
            let cost_centers = self.0.entry(meter).or_default().entry(card).or_default();
            *cost_centers.entry(line.to.cost_center.clone()).or_default() += sum;
        }
    }

    pub(crate) fn meters(&self) -> impl Iterator<Item = &Meter> {
        self.0.keys()
    }

    /// Returns the rate cards that a meter's charges name.
    pub(crate) fn cards(&self, meter: &Meter) -> Vec<u32> {
        self.0.get(meter).into_iter().flat_map(BTreeMap::keys).copied().collect()
    }

    /// Sums a meter's charges under the rate cards that `is_wanted` selects.
    pub(crate) fn by_cost_center(&self, meter: &Meter, is_wanted: impl Fn(u32) -> bool) -> ByCostCenter {
        let mut all = ByCostCenter::new();
        let wanted = self.0.get(meter).into_iter().flatten().filter(|(card, _)| is_wanted(**card));
        for (cost_center, sum) in wanted.flat_map(|(_, cost_centers)| cost_centers) {
            *all.entry(cost_center.clone()).or_default() += *sum;
        }
        all
    }
}
