//! What a statement says, as a pure function of its terms and of a month's charges and corrections.

use aesp_proto::{Error, EventId, TenantId};
use serde::{Deserialize, Serialize};

use crate::{
    Micros, Span, Zone,
    allocation::Shared,
    correction::{Category, Correction},
    decimal,
    discount::VolumeRate,
    money::wire,
    number::Number,
    quantity::Quantity,
    shares::{Bookings, Splits},
    sums::Sums,
};

/// The format of a statement.
pub const STATEMENT: &str = "aesp-cost-statement-v2";
/// The format of release 0.2.0, which has no corrections and discounts a whole month by one rate card.
pub const STATEMENT_V1: &str = "aesp-cost-statement-v1";

/// What is signed.
#[derive(Serialize, Deserialize)]
pub(crate) struct Content {
    pub(crate) terms: Terms,
    #[serde(flatten)]
    pub(crate) figures: Figures,
}

/// All that a statement is computed from, beside the charges and corrections.
#[derive(Serialize, Deserialize)]
pub(crate) struct Terms {
    pub(crate) tenant_id: TenantId,
    pub(crate) period: String,
    pub(crate) time_zone: Zone,
    pub(crate) span: Span,
    pub(crate) currency: String,
    pub(crate) closing_event: EventId,
    /// Usage of earlier months that came after this event is billed here.
    pub(crate) previous_closing_event: Option<EventId>,
    pub(crate) shared: Shared,
    /// Whether shares follow usage alone. A statement without it has split by the costs after discounts and corrections.
    #[serde(default)]
    pub(crate) shares_follow_usage: bool,
    /// Whether only the month's own usage gives its proportions. Without it, so does late usage for months that have no statement.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) shares_ignore_late_usage: bool,
    /// Whether the month is exported in the present form. Without it, its exports keep the form that they had when it closed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) revised_exports: bool,
    /// Whether its exports write physical units as symbols, such as `kWh`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) unit_symbols: bool,
    /// Whether its journal gives each name an account of its own.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) distinct_accounts: bool,
    /// Whether its journal's descriptions keep their punctuation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) whole_descriptions: bool,
    /// How the closed months that it adjusts were split.
    #[serde(default, skip_serializing_if = "Splits::is_empty")]
    pub(crate) adjusted_splits: Splits,
    #[serde(default)]
    pub(crate) volume_rates: Vec<VolumeRate>,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Figures {
    pub(crate) lines: Vec<Usage>,
    pub(crate) discounts: Vec<Discount>,
    #[serde(default)]
    pub(crate) corrections: Vec<Corrected>,
    pub(crate) chargeback: Vec<Share>,
    pub(crate) total: Amount,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Usage {
    pub(crate) tool: String,
    pub(crate) unit: String,
    pub(crate) adjusts: String,
    pub(crate) cost_center: String,
    pub(crate) quantity: Quantity,
    pub(crate) amount: Amount,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Discount {
    pub(crate) tool: String,
    pub(crate) unit: String,
    #[serde(default)]
    pub(crate) adjusts: String,
    pub(crate) cost_center: String,
    pub(crate) amount: Amount,
}

/// A credit or an adjustment.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Corrected {
    pub(crate) category: Category,
    pub(crate) adjusts: String,
    pub(crate) tool: String,
    pub(crate) cost_center: String,
    pub(crate) project: String,
    pub(crate) reason: String,
    pub(crate) amount: Amount,
}

/// What a cost centre pays.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Share {
    pub(crate) cost_center: String,
    pub(crate) direct: Amount,
    pub(crate) shared: Amount,
    pub(crate) total: Amount,
}

/// Written as a decimal string, because a signed JSON number is exact only up to 2^53.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Amount(pub(crate) Micros);

impl From<Amount> for String {
    fn from(amount: Amount) -> Self {
        decimal(amount.0)
    }
}

impl TryFrom<String> for Amount {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let negated = text.strip_prefix('-');
        let size = Number::plain(negated.unwrap_or(&text))?.scaled(6)?;
        Ok(Self(if negated.is_some() { -size } else { size }))
    }
}

impl Figures {
    pub(crate) fn of(terms: &Terms, sums: &Sums, corrections: Vec<Correction>) -> Result<Self, Error> {
        let lines = usage(sums);
        // Discounts and shares multiply these, which must not overflow.
        wire(lines.iter().map(|line| line.amount.0).sum())?;
        wire(lines.iter().map(|line| line.quantity.whole()).max().unwrap_or_default())?;
        wire(corrections.iter().map(|correction| Micros::from(correction.cost_micros).abs()).sum())?;

        let discounts = Vec::from_iter(terms.volume_rates.iter().flat_map(|rate| rate.discounts(sums)));
        let mut corrections = Vec::from_iter(corrections.into_iter().map(Corrected::from));
        corrections.sort();

        let mut bookings = Bookings::default();
        for line in &lines {
            bookings.add(Category::Usage, &line.adjusts, &line.cost_center, line.amount.0);
        }
        for line in &discounts {
            bookings.add(Category::Discount, &line.adjusts, &line.cost_center, line.amount.0);
        }
        for line in &corrections {
            bookings.add(line.category, &line.adjusts, &line.cost_center, line.amount.0);
        }

        let shares = bookings.stated_shares(terms);
        let total = Amount(shares.values().map(|[own, _]| own).sum());
        let chargeback = shares.into_iter().map(|(cost_center, [own, part])| Share {
            cost_center,
            direct: Amount(own),
            shared: Amount(part),
            total: Amount(own + part),
        });
        Ok(Self { lines, discounts, corrections, chargeback: chargeback.collect(), total })
    }
}

fn usage(sums: &Sums) -> Vec<Usage> {
    let mut lines = Vec::new();
    for meter in sums.meters() {
        for (cost_center, sum) in sums.by_cost_center(meter, |_| true) {
            lines.push(Usage {
                tool: meter.tool.clone(),
                unit: meter.unit.clone(),
                adjusts: meter.adjusts.clone(),
                cost_center,
                quantity: sum.quantity,
                amount: Amount(sum.cost),
            });
        }
    }
    lines
}

impl From<Correction> for Corrected {
    fn from(correction: Correction) -> Self {
        Self {
            category: correction.category,
            adjusts: correction.adjusts,
            tool: correction.tool,
            cost_center: correction.cost_center,
            project: correction.project,
            reason: correction.reason,
            amount: Amount(correction.cost_micros.into()),
        }
    }
}

impl Content {
    /// Returns the volume discounts, booked in the month's last moment.
    pub(crate) fn booked_discounts(&self) -> Result<Vec<Correction>, Error> {
        let booked = |discount: &Discount| {
            Ok(Correction {
                at_ms: self.terms.span.last(),
                category: Category::Discount,
                adjusts: discount.adjusts.clone(),
                principal: None,
                tool: discount.tool.clone(),
                unit: discount.unit.clone(),
                cost_center: discount.cost_center.clone(),
                project: String::new(),
                currency: self.terms.currency.clone(),
                cost_micros: wire(discount.amount.0)?,
                reason: String::new(),
            })
        };
        self.figures.discounts.iter().map(booked).collect()
    }
}
