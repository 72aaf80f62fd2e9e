//! Volume discounts. Each applies to the units that one rate has priced in one month, whichever rate cards had that rate.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Micros, allocation,
    card::Card,
    quantity::Quantity,
    rate::Rate,
    statement::{Amount, Discount},
    sums::{Meter, Sums},
};

/// A rate with monthly tiers, and the charges that it applies to.
#[derive(Serialize, Deserialize)]
pub(crate) struct VolumeRate {
    pub(crate) tool: String,
    /// The closed month of late usage; empty for the statement's own.
    pub(crate) adjusts: String,
    pub(crate) rate: Rate,
    /// The versions that have this rate.
    pub(crate) rate_cards: Vec<u32>,
    /// What earlier statements have billed of that month at this rate. Late usage comes on top of it.
    pub(crate) earlier_quantity: Quantity,
}

/// A tenant's rate cards, by version.
pub(crate) type Cards = BTreeMap<u32, Card>;

/// Returns a card's rate for a meter, if that has monthly tiers. Usage with its own cost names no card, and a contract's price is
/// used only where the card has no rate, so neither has one.
fn tiered_rate(cards: &Cards, version: u32, meter: &Meter) -> Option<Arc<Rate>> {
    let mut rates = cards.get(&version)?.rates_of(&meter.tool).into_iter();
    rates.find(|rate| rate.measured_unit() == meter.unit && !rate.monthly_tiers.is_empty())
}

/// Returns the rates with monthly tiers that have priced a month's charges.
pub(crate) fn volume_rates(sums: &Sums, cards: &Cards) -> Vec<VolumeRate> {
    let mut all = Vec::new();
    for meter in sums.meters() {
        let mut own = Vec::<VolumeRate>::new();
        for version in sums.cards(meter) {
            let Some(rate) = tiered_rate(cards, version, meter) else { continue };
            if let Some(known) = own.iter_mut().find(|known| known.has_prices_of(&rate)) {
                known.rate_cards.push(version);
                continue;
            }
            own.push(VolumeRate {
                tool: meter.tool.clone(),
                adjusts: meter.adjusts.clone(),
                rate: Arc::unwrap_or_clone(rate),
                rate_cards: vec![version],
                earlier_quantity: Quantity::default(),
            });
        }
        all.append(&mut own);
    }
    all
}

impl VolumeRate {
    pub(crate) fn meter(&self) -> Meter {
        let unit = self.rate.measured_unit().to_owned();
        Meter { tool: self.tool.clone(), unit, adjusts: self.adjusts.clone() }
    }

    fn has_prices_of(&self, other: &Rate) -> bool {
        let own = &self.rate;
        own.price == other.price && own.per == other.per && own.monthly_tiers == other.monthly_tiers
    }

    /// Counts what the statement of `period`, which has these sums, has billed at this rate of the month that is adjusted.
    pub(crate) fn count_earlier(&mut self, period: &str, sums: &Sums, cards: &Cards) {
        let mut meter = self.meter();
        if meter.adjusts == period {
            meter.adjusts.clear();
        }
        let has_rate =
            |version| tiered_rate(cards, version, &meter).is_some_and(|rate| self.has_prices_of(&rate));
        let billed = sums.by_cost_center(&meter, has_rate);
        self.earlier_quantity += billed.values().map(|sum| sum.quantity).sum::<Quantity>();
    }

    /// Returns how much less a month's quantity costs by the tiers than at the full price.
    fn saving(&self, quantity: Quantity) -> Micros {
        self.rate.cost(&[], quantity) - self.rate.cost(&self.rate.monthly_tiers, quantity)
    }

    /// Returns the discount, split among the cost centres in proportion to what they were charged.
    pub(crate) fn discounts(&self, sums: &Sums) -> Vec<Discount> {
        let meter = self.meter();
        let charged = sums.by_cost_center(&meter, |version| self.rate_cards.contains(&version));
        let mut quantity = self.earlier_quantity;
        quantity += charged.values().map(|sum| sum.quantity).sum::<Quantity>();
        let costs = BTreeMap::from_iter(charged.into_iter().map(|(name, sum)| (name, sum.cost)));
        let saving = self.saving(quantity) - self.saving(self.earlier_quantity);
        // Each charge was rounded, so together they can be a little less than the saving.
        let discount = saving.min(costs.values().sum());
        let parts = allocation::split(discount, &costs).into_iter().filter(|(_, part)| *part > 0);
        let line = |(cost_center, part): (String, Micros)| Discount {
            tool: meter.tool.clone(),
            unit: meter.unit.clone(),
            adjusts: meter.adjusts.clone(),
            cost_center,
            amount: Amount(-part),
        };
        parts.map(line).collect()
    }
}
