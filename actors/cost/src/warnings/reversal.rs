//! Says how much volume discount stays on usage that a correction reverses.
//!
//! A correction has no unit and no day, so it doesn't say which rate priced that usage. There is one warning, with at most one command,
//! because a reader runs every command that it is given.

use super::listed;
use crate::{
    Micros, decimal,
    discount::{self, Cards, VolumeRate},
    sums::Sums,
};

/// A correction that lowers the cost of usage.
pub(super) struct Reversal<'a> {
    /// The month that it concerns.
    pub(super) period: &'a str,
    /// By how much it lowers the cost; positive.
    pub(super) amount: Micros,
    /// That month's usage.
    pub(super) all: &'a Sums,
    /// The part of it that has the correction's names.
    pub(super) named: &'a Sums,
}

/// A rate with monthly tiers that has priced usage with the correction's names.
struct Candidate {
    /// Its tool, unit and card.
    name: String,
    /// What it has charged for that usage.
    charged: Micros,
    /// The discount that stays if as much of the amount as possible is from this rate.
    kept: Micros,
}

impl Reversal<'_> {
    pub(super) fn kept_discount(&self, cards: &Cards) -> Option<String> {
        let rates = discount::volume_rates(self.all, cards);
        let mut candidates = Vec::from_iter(rates.iter().filter_map(|rate| self.candidate(rate)));
        if candidates.is_empty() {
            return None;
        }
        let kept: Micros = candidates.iter().map(|rate| rate.kept).sum();
        if kept == 0 {
            return Some(self.still_counted("reversed usage"));
        }
        let charged: Micros = candidates.iter().map(|rate| rate.charged).sum();
        if self.amount >= charged {
            return Some(self.remedy("this reverses all discounted usage with these names", kept));
        }
        candidates.retain(|rate| rate.charged >= self.amount);
        Some(match candidates.as_slice() {
            [] => "the reversed usage had several rates, so the volume discount that stays on it is unknown; to learn it, undo this correction, and reverse the usage of each card, tool and unit by itself".to_owned(),
            [only] => self.at_one_rate(only),
            several => self.choice(several),
        })
    }

    fn candidate(&self, rate: &VolumeRate) -> Option<Candidate> {
        let charged: Micros = rate.charged(self.named).values().map(|sum| sum.cost).sum();
        if charged == 0 {
            return None;
        }
        let card = rate.rate_cards.first()?;
        let others = if rate.rate_cards.len() > 1 { " or one with that rate" } else { "" };
        Some(Candidate {
            name: format!("{:?} by {} on card {card}{others}", rate.tool, rate.rate.unit),
            charged,
            kept: rate.saving_on_last(self.all, self.amount.min(charged)),
        })
    }

    fn at_one_rate(&self, rate: &Candidate) -> String {
        let condition = format!("all reversed usage is of {}", rate.name);
        if rate.kept == 0 {
            return self.still_counted(&format!("if {condition}, no volume discount stays on it, but it"));
        }
        self.remedy(&condition, rate.kept)
    }

    fn still_counted(&self, subject: &str) -> String {
        let period = self.period;
        format!(
            "{subject} still counts towards the monthly tiers of {period}, so further usage gets their discount early"
        )
    }

    fn remedy(&self, condition: &str, kept: Micros) -> String {
        let period = self.period;
        let net = decimal(kept - self.amount);
        let kept = decimal(kept);
        format!(
            "if {condition}, a volume discount of {kept} stays on it, earlier corrections aside, and the net amount is {net}; this takes the discount back: aesp cost adjust {kept} --month {period} --reason TEXT, with the same names"
        )
    }

    fn choice(&self, rates: &[Candidate]) -> String {
        let period = self.period;
        let amounts =
            Vec::from_iter(rates.iter().map(|rate| format!("{} for {}", decimal(rate.kept), rate.name)));
        format!(
            "a volume discount stays on the reversed usage; take back only one amount, that of its rate, with the same names and aesp cost adjust AMOUNT --month {period}: {}",
            listed(&amounts)
        )
    }
}
