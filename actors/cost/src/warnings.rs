//! Compares a change with the charges, to warn of what its author probably didn't mean.

mod correction;
mod limits;
mod list;
mod reversal;
mod spelling;

use std::collections::BTreeSet;

use aesp_proto::{Error, TenantId, Timestamp, nearest, v1};

pub(crate) use self::list::listed;
pub use self::spelling::KnownNames;
use crate::{
    Costs, Dimension, Micros, Period, Snapshot, Span, calendar::FIRST_BILLED, caught_up, close::cut_at_cards,
    decimal, report::rounded, rollup,
};

/// How many missing names are looked into: each is compared with every known one.
const MAX_MISSING: usize = 20;

impl Costs {
    /// Warns of each of the `names` in `subject` that is not `current`, and that no charge has. Corrections don't count, so that a
    /// mistake doesn't vouch for its repeat.
    ///
    /// # Errors
    /// Those of [`caught_up`].
    pub async fn unknown_names(
        &self,
        tenant: TenantId,
        subject: &str,
        dimension: Dimension,
        mut names: BTreeSet<String>,
        current: Vec<String>,
    ) -> Result<Vec<String>, Error> {
        let mut known = BTreeSet::from_iter(current);
        names.retain(|name| !name.is_empty() && !known.contains(name));
        self.search_charges(tenant, dimension, &mut names, &mut known).await?;
        let known = Vec::from_iter(known.iter().map(String::as_str).filter(|name| !name.is_empty()));
        let kind = dimension.name();
        let holder = if dimension == Dimension::Tool { "contract" } else { "account" };
        let warning = |(place, name): (usize, &String)| {
            let meant = if place < MAX_MISSING { nearest(name, &known) } else { None };
            let remedy = match meant {
                Some(meant) => format!("did you mean {meant:?}?"),
                None => format!("list those with charges: aesp cost report --by {}", kind.replace(' ', "-")),
            };
            format!("{subject} names the {kind} {name:?}, but no {holder} or charge has it; {remedy}")
        };
        Ok(names.iter().enumerate().map(warning).collect())
    }

    /// Returns those of the `names` that no charge has. A tool's may be a `prefix*`.
    ///
    /// # Errors
    /// Those of [`caught_up`].
    pub async fn uncharged(
        &self,
        tenant: TenantId,
        dimension: Dimension,
        mut names: BTreeSet<String>,
    ) -> Result<BTreeSet<String>, Error> {
        let mut met = BTreeSet::new();
        self.search_charges(tenant, dimension, &mut names, &mut met).await?;
        Ok(names)
    }

    /// Warns of a correction for a past month without charges.
    ///
    /// # Errors
    /// `INVALID_REQUEST`; those of [`caught_up`].
    pub async fn empty_month(&self, costs: &Snapshot, period: &str) -> Result<Option<String>, Error> {
        let zone = &costs.settings().zone;
        let now = self.0.clock.now();
        let month = zone.month(period)?;
        if month.contains(now) || Box::pin(self.has_usage(costs, month)).await? {
            return Ok(None);
        }
        // The usual slip is in the year.
        let mut latest = zone.period(Period::Month, now);
        while zone.format("%m", latest.start) != zone.format("%m", month.start) {
            latest = zone.period(Period::Month, Timestamp(latest.start.0 - 1));
        }
        let remedy = if Box::pin(self.has_usage(costs, latest)).await? {
            format!("did you mean {:?}?", zone.format("%Y-%m", latest.start))
        } else {
            "list those with charges: aesp cost report --by month --start DATE".to_owned()
        };
        Ok(Some(format!("the correction names the month {period:?}, but that has no charges; {remedy}")))
    }

    /// Warns of what is dated in the time zone of `before`, if the tenant now has another.
    ///
    /// # Errors
    /// Those of [`caught_up`].
    pub async fn dated_in_old_zone(&self, before: &Snapshot, zone: &str) -> Result<Option<String>, Error> {
        let old = before.settings().zone.name();
        if old == zone {
            return Ok(None);
        }
        let ever = Span { start: FIRST_BILLED, end: Timestamp(i64::MAX) };
        if before.cards.is_empty() && !self.has_charges(before.tenant, ever).await? {
            return Ok(None);
        }
        Ok(Some(format!(
            "recorded usage, corrections and rate cards keep their moments, so what was dated the first of a month in {old} may be in the month before in {zone}; check it: aesp cost report --by day --start DATE; to undo it: aesp cost settings --time-zone {old}"
        )))
    }

    async fn has_charges(&self, tenant: TenantId, month: Span) -> Result<bool, Error> {
        caught_up(&self.0.store, tenant).await?;
        let first = self.0.store.run(move |tx| Box::pin(rollup::first(tx, tenant, month.start))).await?;
        Ok(first.is_some_and(|first| first < month.end))
    }

    /// Returns whether a month has charges, or late usage that is booked after it.
    async fn has_usage(&self, costs: &Snapshot, month: Span) -> Result<bool, Error> {
        if self.has_charges(costs.tenant, month).await? {
            return Ok(true);
        }
        let now = self.0.clock.now();
        if now < month.end {
            return Ok(false);
        }
        let period = costs.settings().zone.format("%Y-%m", month.start);
        let later = [rounded(month.end, Timestamp(now.0 + 1))];
        let mut has_late = false;
        let searched = rollup::visit(&self.0.store, costs.tenant, &later, false, |_, row| {
            has_late |= row.line.adjusts == period;
            Ok(())
        });
        searched.await?;
        Ok(has_late)
    }

    /// Warns of the usage that is recorded where a card holds, which was added at `now`.
    ///
    /// # Errors
    /// Those of [`caught_up`].
    pub async fn recorded_under(
        &self,
        costs: &Snapshot,
        card: &v1::RateCard,
        now: Timestamp,
    ) -> Result<Option<String>, Error> {
        let start = Timestamp(card.starts_at_ms);
        if start >= now {
            return Ok(None);
        }
        let end = if card.ends_at_ms == 0 { now } else { now.min(Timestamp(card.ends_at_ms)) };
        caught_up(&self.0.store, costs.tenant).await?;
        let mut charges = 0_i64;
        let mut cost: Micros = 0;
        let spans = cut_at_cards(costs, rounded(start, end));
        let summed = rollup::visit(&self.0.store, costs.tenant, &spans, false, |at, row| {
            let holds = costs.card_at(spans[at].last()).is_none_or(|other| other.starts_at <= start);
            // Late usage happened in an earlier month than the one that it is booked in.
            if holds && row.line.adjusts.is_empty() {
                charges += row.charges;
                cost += row.cost();
            }
            Ok(())
        });
        summed.await?;
        let noun = if charges == 1 { "charge" } else { "charges" };
        Ok((charges > 0).then(|| {
            format!(
                "usage that is already recorded in the rate card's span keeps its old price: {} {} in {charges} {noun}; to correct it: aesp cost adjust --help",
                decimal(cost),
                card.currency
            )
        }))
    }
}
