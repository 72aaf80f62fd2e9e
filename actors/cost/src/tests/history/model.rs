//! Billing at its plainest: a list of entries, each on one month's statement. Months are names such as `2026-03`.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::Timestamp;

use crate::{Micros, Zone};

/// What a million calls cost, and above how many in a month they cost half.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Price {
    pub(super) per_million: i64,
    pub(super) half_above: Option<i64>,
}

impl Price {
    /// In ten-millionths of a micro-unit.
    pub(super) fn exact(self, tenths: i64) -> i128 {
        i128::from(self.per_million) * i128::from(tenths)
    }

    fn saving(self, tenths: i64) -> Micros {
        let rounded = |exact: i128| (exact + 5_000_000) / 10_000_000;
        let halved = self.half_above.map_or(0, |above| (tenths - above * 10).max(0));
        rounded(self.exact(tenths)) - rounded(self.exact(tenths) - self.exact(halved) / 2)
    }
}

pub(super) struct Card {
    pub(super) version: u32,
    pub(super) start: Timestamp,
    pub(super) end: Option<Timestamp>,
    pub(super) prices: BTreeMap<&'static str, Price>,
}

/// Where an amount belongs.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub(super) statement: String,
    /// When it happened.
    pub(super) month: String,
    pub(super) tool: String,
    pub(super) cost_center: String,
}

#[derive(Clone)]
pub(super) struct Entry {
    pub(super) place: Place,
    pub(super) cost: Micros,
    /// Of what a card has priced.
    pub(super) price: Option<Price>,
    pub(super) tenths: i64,
}

#[derive(Default)]
pub(super) struct Model {
    pub(super) zone: Zone,
    pub(super) cards: Vec<Card>,
    pub(super) entries: Vec<Entry>,
    pub(super) closed: BTreeSet<String>,
    /// Of each closed month, by the cost centre that takes a part of the shared one's costs.
    pub(super) weights: BTreeMap<String, BTreeMap<&'static str, Micros>>,
}

impl Model {
    pub(super) fn month_of(&self, at: Timestamp) -> String {
        self.zone.format("%Y-%m", at)
    }

    pub(super) fn end_of(&self, month: &str) -> Timestamp {
        self.zone.month(month).unwrap().end
    }

    pub(super) fn closed_until(&self) -> Timestamp {
        self.closed.last().map_or(Timestamp(0), |month| self.end_of(month))
    }

    pub(super) fn card_at(&self, at: Timestamp) -> Option<&Card> {
        let runs = |card: &&Card| card.start <= at && card.end.is_none_or(|end| at < end);
        self.cards.iter().filter(runs).max_by_key(|card| card.start)
    }

    /// Returns a cost centre's usage on a statement, without late usage.
    pub(super) fn usage(&self, statement: &str, cost_center: &str) -> Micros {
        let counts = |entry: &&Entry| {
            let place = &entry.place;
            let is_own = place.statement == statement && place.month == statement;
            is_own && entry.tenths > 0 && place.cost_center == cost_center
        };
        self.entries.iter().filter(counts).map(|entry| entry.cost).sum()
    }

    /// Returns what `taker` pays of the costs of `shared` on a statement. Each goes by the weights of its own month, if that has any.
    pub(super) fn part(&self, statement: &str, shared: &str, taker: &str) -> Micros {
        let mut by_month = BTreeMap::<&str, Micros>::new();
        for Entry { place, cost, .. } in &self.entries {
            if place.statement == statement && place.cost_center == shared {
                let month =
                    if self.weights.contains_key(&place.month) { place.month.as_str() } else { statement };
                *by_month.entry(month).or_default() += cost;
            }
        }
        by_month.into_iter().map(|(month, cost)| split(cost, &self.weights[month])[taker]).sum()
    }

    pub(super) fn price(&self, tool: &str, at: Timestamp) -> Option<Price> {
        self.card_at(at)?.prices.get(tool).copied()
    }

    /// Returns where something is booked now that happened at a time.
    pub(super) fn place(&self, at: Timestamp, tool: &str, cost_center: &str) -> Place {
        Place {
            statement: self.month_of(at.max(self.closed_until())),
            month: self.month_of(at),
            tool: tool.to_owned(),
            cost_center: cost_center.to_owned(),
        }
    }

    pub(super) fn first_unbilled(&self) -> Option<String> {
        let statements = self.entries.iter().map(|entry| &entry.place.statement);
        statements.filter(|month| !self.closed.contains(*month)).min().cloned()
    }

    pub(super) fn may_close(&self, month: &str, now: Timestamp) -> bool {
        let end = self.end_of(month);
        let is_next = self.first_unbilled().is_none_or(|first| first.as_str() >= month);
        self.closed.contains(month) || (end <= now && end > self.closed_until() && is_next)
    }

    /// Adds the discounts of a month's statement.
    pub(super) fn close(&mut self, statement: &str) {
        if !self.closed.insert(statement.to_owned()) {
            return;
        }
        let mut groups = BTreeMap::<_, Vec<Entry>>::new();
        for entry in &self.entries {
            let Some(price) = entry.price else { continue };
            let group = (entry.place.month.clone(), entry.place.tool.clone(), price);
            groups.entry(group).or_default().push(entry.clone());
        }
        for ((_, _, price), entries) in groups {
            let earlier = entries.iter().filter(|entry| entry.place.statement.as_str() < statement);
            let before: i64 = earlier.map(|entry| entry.tenths).sum();
            let own = Vec::from_iter(entries.iter().filter(|entry| entry.place.statement == statement));
            let after = before + own.iter().map(|entry| entry.tenths).sum::<i64>();
            let mut charged = BTreeMap::<Place, Micros>::new();
            for entry in own {
                *charged.entry(entry.place.clone()).or_default() += entry.cost;
            }
            let discount = (price.saving(after) - price.saving(before)).clamp(0, charged.values().sum());
            for (place, part) in split(discount, &charged) {
                self.entries.push(Entry { place, cost: -part, price: None, tenths: 0 });
            }
        }
    }
}

/// Rounds each part towards 0, and gives what is left to the largest remainders; of equal ones, to the first.
fn split<K: Ord + Clone>(amount: Micros, weights: &BTreeMap<K, Micros>) -> BTreeMap<K, Micros> {
    let all: Micros = weights.values().sum();
    let mut parts = BTreeMap::new();
    let mut remainders = Vec::new();
    for (key, weight) in weights {
        parts.insert(key.clone(), (amount * weight).checked_div(all).unwrap_or_default());
        remainders.extend((amount.abs() * weight).checked_rem(all).map(|remainder| (-remainder, key)));
    }
    remainders.sort();
    for (_, key) in remainders {
        if parts.values().sum::<Micros>() != amount {
            *parts.get_mut(key).unwrap() += amount.signum();
        }
    }
    parts
}
