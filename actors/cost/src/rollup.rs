//! Sums of like charges by day, hour and quarter of an hour, so that a report costs what it shows and not what was called.

use std::collections::BTreeMap;

use aesp_proto::{Error, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row, Scan, Store, Transaction, encode};
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

use crate::{
    Attribution, Charge, Micros, Span,
    calendar::{DAY_MS, HOUR_MS, QUARTER_HOUR_MS, floor},
    correction::Category,
    ledger,
    quantity::Quantity,
};

/// The width of each level. Every time zone's days begin on a quarter of an hour.
const WIDTHS_MS: [i64; 4] = [QUARTER_HOUR_MS, QUARTER_HOUR_MS, HOUR_MS, DAY_MS];
/// The only level that distinguishes sessions. It is the first, so that one range holds its old rows.
pub(crate) const SESSIONS: u8 = 0;
/// The level of whole days, in UTC.
pub(crate) const DAYS: u8 = 3;
/// How long its rows are kept.
pub(crate) const SESSION_DAYS: i64 = 400;
/// The finest level that is kept for ever.
const QUARTER_HOURS: u8 = 1;
pub(crate) const PAGE: usize = 1_000;
/// In place of a rate card's version, which counts from 1.
pub(crate) const NO_CARD: u32 = 0;

/// What the charges of a row have in common. It names nobody, so it outlives an erasure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Line {
    pub(crate) to: Attribution,
    /// The closed month in which they happened, if they came late.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) adjusts: String,
    /// The version that they name, or [`NO_CARD`]. Rows that release 0.2.0 wrote don't say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) rate_card: Option<u32>,
    /// Stored rows are usage. Reports read corrections and discounts in the same form.
    #[serde(skip)]
    pub(crate) category: Category,
    /// Of a correction.
    #[serde(skip)]
    pub(crate) reason: String,
}

impl Line {
    pub(crate) fn of_usage(to: Attribution, adjusts: String, rate_card: Option<u32>) -> Self {
        let rate_card = Some(rate_card.unwrap_or(NO_CARD));
        Self { to, adjusts, rate_card, category: Category::Usage, reason: String::new() }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredSum", into = "StoredSum")]
pub(crate) struct Sum {
    pub(crate) charges: i64,
    pub(crate) quantity: Quantity,
    pub(crate) cost: Micros,
}

#[derive(Serialize, Deserialize)]
struct StoredSum {
    charges: i64,
    /// The whole units.
    quantity: i128,
    /// The trillionths beyond them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fraction: Option<i128>,
    cost: Micros,
}

impl From<StoredSum> for Sum {
    fn from(stored: StoredSum) -> Self {
        let mut quantity = Quantity::of(stored.quantity);
        quantity.trillionths += stored.fraction.unwrap_or_default();
        Self { charges: stored.charges, quantity, cost: stored.cost }
    }
}

impl From<Sum> for StoredSum {
    fn from(Sum { charges, quantity, cost }: Sum) -> Self {
        let fraction = (quantity.fraction() != 0).then_some(quantity.fraction());
        Self { charges, quantity: quantity.whole(), fraction, cost }
    }
}

impl std::ops::AddAssign for Sum {
    fn add_assign(&mut self, other: Self) {
        self.charges += other.charges;
        self.quantity += other.quantity;
        self.cost += other.cost;
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RollUp {
    pub(crate) line: Line,
    pub(crate) charges: i64,
    pub(crate) units: BTreeMap<String, Sum>,
}

/// The level, the start of its span, and the line with its units. All charges of a row have all its units, so a filter by unit counts
/// them exactly.
pub(crate) type Key = (u8, Timestamp, Blind);

impl Row for RollUp {
    const KIND: Kind = Kind::COST_ROLLUP;
    type Key = Key;
}

impl RollUp {
    pub(crate) fn of(charge: Charge, adjusts: String) -> Self {
        let sum = |item: crate::charge::Item| {
            let sum = Sum { charges: 1, quantity: item.exact_quantity(), cost: item.cost_micros.into() };
            (item.unit, sum)
        };
        Self {
            line: Line::of_usage(charge.to, adjusts, charge.rate_card),
            charges: 1,
            units: charge.items.into_iter().map(sum).collect(),
        }
    }

    pub(crate) fn cost(&self) -> Micros {
        self.units.values().map(|sum| sum.cost).sum()
    }

    fn add(&mut self, other: &Self) {
        self.charges += other.charges;
        for (unit, sum) in &other.units {
            *self.units.entry(unit.clone()).or_default() += *sum;
        }
    }
}

/// Adds charges to their rows, each at the time at which it is booked.
pub(crate) async fn add(
    tx: &Transaction,
    tenant: TenantId,
    charges: Vec<(Timestamp, RollUp)>,
) -> Result<(), aesp_storage::Error> {
    let mut finer = charges;
    let mut writes = Vec::new();
    for (level, width_ms) in (0..).zip(WIDTHS_MS) {
        let mut sums = BTreeMap::<_, RollUp>::new();
        for (at, mut row) in finer {
            if level != SESSIONS {
                row.line.to.session = None;
            }
            let units = Vec::from_iter(row.units.keys().cloned());
            sums.entry((floor(at, width_ms), row.line.clone(), units))
                .and_modify(|sum| sum.add(&row))
                .or_insert(row);
        }
        finer = sums.into_iter().map(|((at, ..), row)| (at, row)).collect();
        writes.extend(finer.iter().map(|(at, row)| add_row(tx, tenant, level, *at, row.clone())));
    }
    try_join_all(writes).await.map(drop)
}

async fn add_row(
    tx: &Transaction,
    tenant: TenantId,
    level: u8,
    at: Timestamp,
    mut row: RollUp,
) -> Result<(), aesp_storage::Error> {
    let name =
        serde_json::to_string(&(&row.line, Vec::from_iter(row.units.keys()))).expect("texts serialise");
    let key = (level, at, tx.blind(tenant, Kind::COST_ROLLUP, &name).await?);
    if let Some(before) = tx.get::<RollUp>(tenant, &key).await? {
        row.add(&before);
    }
    tx.put(tenant, &key, &row).await
}

/// Covers spans, which begin and end on quarters of an hour, with the fewest rows of which none crosses from one to another.
fn plan(spans: &[Span], by_session: bool) -> Vec<(u8, Span)> {
    let mut plan = Vec::<(u8, Span)>::new();
    for span in spans {
        let mut at = span.start;
        while at < span.end {
            let fits = |level: &u8| {
                let width_ms = WIDTHS_MS[usize::from(*level)];
                floor(at, width_ms) == at && at.0 + width_ms <= span.end.0
            };
            let level =
                if by_session { SESSIONS } else { [3, 2].into_iter().find(fits).unwrap_or(QUARTER_HOURS) };
            let end = if by_session { span.end } else { Timestamp(at.0 + WIDTHS_MS[usize::from(level)]) };
            match plan.last_mut() {
                Some((last, before)) if *last == level && before.end == at => before.end = end,
                _ => plan.push((level, Span { start: at, end })),
            }
            at = end;
        }
    }
    plan
}

/// Returns the first quarter of an hour from a time on in which a charge is booked.
pub(crate) async fn first(
    tx: &Transaction,
    tenant: TenantId,
    from: Timestamp,
) -> Result<Option<Timestamp>, Error> {
    let after = Some(encode(&(QUARTER_HOURS, from)));
    let scan = Scan { prefix: encode(&QUARTER_HOURS), after, limit: 1, reverse: false };
    Ok(tx.scan::<RollUp>(tenant, scan).await?.first().map(|((_, at, _), _)| *at))
}

/// Visits the rows of ascending spans, each with the index of its span.
pub(crate) async fn visit(
    store: &Store,
    tenant: TenantId,
    spans: &[Span],
    by_session: bool,
    mut visit: impl FnMut(usize, RollUp) -> Result<(), Error> + Send,
) -> Result<(), Error> {
    let rebuilds = store.run(move |tx| Box::pin(ledger::rebuilds(tx, tenant))).await?;
    // For each level, a time before which no unread row lies, so that empty spans cost no read.
    let mut next = [Timestamp(i64::MIN); WIDTHS_MS.len()];
    for (level, span) in plan(spans, by_session) {
        let next = &mut next[usize::from(level)];
        if *next >= span.end {
            continue;
        }
        let mut after = encode(&(level, span.start));
        // Most parts of a plan are short.
        let mut limit = 64;
        loop {
            let scan = Scan { prefix: encode(&level), after: Some(after), limit, reverse: false };
            let mut page = store.run(move |tx| Box::pin(tx.scan::<RollUp>(tenant, scan.clone()))).await?;
            // A full page without a later row is followed by another.
            let later = page.iter().map(|((_, at, _), _)| *at).find(|at| *at >= span.end);
            *next = later.unwrap_or(Timestamp(i64::MAX));
            page.retain(|((_, at, _), _)| *at < span.end);
            let last = page.get(limit - 1).map(|(key, _)| encode(key));
            for ((_, at, _), row) in page {
                visit(spans.partition_point(|span| span.end <= at), row)?;
            }
            let Some(last) = last else { break };
            after = last;
            limit = PAGE.min(limit * 4);
        }
    }
    // A rebuild deletes rows, so one that began meanwhile has left the sums short.
    if store.run(move |tx| Box::pin(ledger::rebuilds(tx, tenant))).await? != rebuilds {
        return Err(ledger::being_rebuilt());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Zone, calendar::at};

    #[test]
    fn a_sum_is_stored_with_a_fraction_only_if_it_has_one() {
        for (stored, quantity) in [
            (r#"{"charges":2,"quantity":3,"cost":4}"#, "3"),
            (r#"{"charges":2,"quantity":3,"fraction":500000000000,"cost":4}"#, "3.5"),
        ] {
            let sum: Sum = serde_json::from_str(stored).unwrap();
            assert_eq!(sum.quantity.to_string(), quantity);
            assert_eq!(serde_json::to_string(&sum).unwrap(), stored);
        }
    }

    #[test]
    fn a_month_is_read_from_its_days_and_a_few_rows_at_its_ends() {
        let month = Zone::named("Asia/Kolkata").unwrap().month("2026-11").unwrap();
        let plan = plan(&[month], false);
        assert_eq!(Vec::from_iter(plan.iter().map(|(level, _)| *level)), [1, 2, 3, 2, 1]);
        assert_eq!(plan[2].1, Span { start: at("2026-11-01T00:00Z"), end: at("2026-11-30T00:00Z") });
        assert!(plan.is_sorted_by(|a, b| a.1.end == b.1.start));
        assert_eq!((plan[0].1.start, plan[4].1.end), (month.start, month.end));
    }
}
