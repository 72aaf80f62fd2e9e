//! Reports: sums of what is billed in a time range, by any of its dimensions.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::{Error, PrincipalId, TenantId, Timestamp, v1};

use crate::{
    Budget, Costs, Micros, Period, Snapshot, Span, Zone,
    billed::NOBODY,
    budget::Scope,
    calendar::{self, QUARTER_HOUR_MS, floor},
    caught_up,
    closings::Closings,
    filter::Filter,
    measure,
    money::wire,
    rollup::{self, Line, RollUp, Sum},
    snapshot::targets,
};

const MAX_ROWS: usize = 20_000;
/// In the order of a row's key.
const DIMENSIONS: [&str; 10] = [
    "principal",
    "user",
    "tool",
    "session",
    "cost_center",
    "project",
    "adjusts",
    "unit",
    "category",
    "reason",
];
/// A row's value of each dimension.
type Key = [String; DIMENSIONS.len()];
/// The place of the unit in a key.
const UNIT: usize = 7;
/// By the index of the span, and the key.
type Rows = BTreeMap<(usize, Key), Sum>;
const TIMES: [(&str, Option<Period>, &str); 3] = [
    ("hour", None, "%Y-%m-%dT%H:%M%:z"),
    ("day", Some(Period::Day), "%Y-%m-%d"),
    ("month", Some(Period::Month), "%Y-%m"),
];

fn too_many_rows() -> Error {
    Error::invalid(format!("the report has more than {MAX_ROWS} rows"))
        .remedy("group by less, or ask for a shorter time range")
}

/// Widens a span to quarters of an hour.
pub(crate) fn rounded(start: Timestamp, end: Timestamp) -> Span {
    Span {
        start: floor(start, QUARTER_HOUR_MS),
        end: floor(Timestamp(end.0 + QUARTER_HOUR_MS - 1), QUARTER_HOUR_MS),
    }
}

/// Returns the quarter of an hour at which a report starts or ends when it is asked for `at`.
///
/// Starts and ends are rounded alike, so that ranges which meet share nothing. They are rounded down, except in the rest of the
/// running quarter, where an end would lose the usage so far.
#[must_use]
pub fn report_bound(at: Timestamp, now: Timestamp) -> Timestamp {
    let quarter = rounded(at, at);
    let is_running = quarter.start <= now && now <= at;
    if is_running { quarter.end } else { quarter.start }
}

/// Returns the span that a report covers. It is empty if both bounds are rounded to the same time.
pub(crate) fn range(zone: &Zone, start_ms: i64, end_ms: i64, now: Timestamp) -> Result<Span, Error> {
    let end = calendar::given("end_ms", end_ms)?.unwrap_or(Timestamp(now.0 + 1));
    let start = calendar::given("start_ms", start_ms)?
        .unwrap_or(zone.period(Period::Month, Timestamp(end.0 - 1)).start);
    if start >= end {
        return Err(Error::invalid("the time range ends before it starts"));
    }
    Ok(Span { start: report_bound(start, now), end: report_bound(end, now) })
}

/// Cuts a span at the ends of periods, or of hours.
pub(crate) fn cut(span: Span, zone: &Zone, period: Option<Period>) -> Result<Vec<Span>, Error> {
    let mut parts = Vec::new();
    let mut start = span.start;
    while start < span.end {
        let whole = period.map_or_else(|| zone.hour(start), |period| zone.period(period, start));
        // Before 1980 some zones were not a whole number of quarters of an hour from UTC.
        let end = rounded(start, whole.end.min(span.end)).end;
        parts.push(Span { start, end });
        start = end;
        if parts.len() > 10 * MAX_ROWS {
            return Err(too_many_rows());
        }
    }
    Ok(parts)
}

fn values(Line { to, adjusts, category, reason, .. }: Line) -> Key {
    let principal = if to.principal == NOBODY { String::new() } else { to.principal.to_string() };
    let user = to.user.map(|id| id.to_string());
    let session = to.session.map(|id| id.to_string());
    let user = user.unwrap_or_default();
    let session = session.unwrap_or_default();
    let category = category.name().to_owned();
    [principal, user, to.tool, session, to.cost_center, to.project, adjusts, String::new(), category, reason]
}

/// Joins rows that differ only in the spelling of their unit, in the spans from the index `first` on. The first spelling stays.
fn join_spellings(rows: Rows, first: usize) -> Rows {
    let mut spellings = BTreeMap::<(usize, Key), String>::new();
    let mut joined = Rows::new();
    for ((at, mut key), sum) in rows {
        if at >= first {
            let mut common = key.clone();
            common[UNIT] = measure::identity(&key[UNIT]);
            let spelling = spellings.entry((at, common)).or_insert_with(|| key[UNIT].clone());
            key[UNIT].clone_from(spelling);
        }
        *joined.entry((at, key)).or_default() += sum;
    }
    joined
}

/// `names` has those of the principals, by their ids.
fn usage_row(
    time: String,
    key: Key,
    sum: Sum,
    names: &BTreeMap<String, String>,
) -> Result<v1::UsageRow, Error> {
    let [principal_id, user_id, tool, session_id, cost_center, project, adjusts, unit, category, reason] =
        key;
    let [principal, user] = [&principal_id, &user_id].map(|id| names.get(id).cloned().unwrap_or_default());
    Ok(v1::UsageRow {
        time,
        charges: sum.charges,
        quantity: wire(sum.quantity.whole())?,
        quantity_decimal: if unit.is_empty() { String::new() } else { sum.quantity.to_string() },
        cost_micros: wire(sum.cost)?,
        principal_id,
        principal,
        user_id,
        user,
        tool,
        session_id,
        cost_center,
        project,
        unit,
        adjusts,
        category,
        reason,
    })
}

impl Costs {
    /// Sums the charges that pass the filter, which has principals' ids. `name_of` gives a principal's name, which is left out if the
    /// principal was erased.
    ///
    /// # Errors
    /// `INVALID_REQUEST`; those of [`caught_up`].
    pub async fn report(
        &self,
        costs: &Snapshot,
        asked: &v1::GetUsageReportRequest,
        name_of: impl Fn(PrincipalId) -> Option<String> + Send,
    ) -> Result<v1::UsageReport, Error> {
        let tenant = costs.tenant;
        let zone = &costs.settings().zone;
        let by = BTreeSet::from_iter(asked.group_by.iter().map(|name| dimension(name)));
        let time = TIMES.iter().find(|(name, ..)| by.contains(*name));
        let is_by = DIMENSIONS.map(|name| by.contains(name));
        if by.len() != is_by.iter().filter(|is| **is).count() + usize::from(time.is_some()) {
            return Err(Error::invalid(format!(
                "a report can't be grouped by {}",
                asked.group_by.join(", ")
            ))
            .remedy(format!("use any of {}, and one of hour, day and month", DIMENSIONS.join(", "))));
        }
        let span = range(zone, asked.start_ms, asked.end_ms, self.0.clock.now())?;
        let spans = time.map_or(Ok(vec![span]), |(_, period, _)| cut(span, zone, *period))?;
        let filter = Filter::from_wire(asked.filter.as_ref())?;
        let by_session = by.contains("session") || filter.is_by_session();
        caught_up(&self.0.store, tenant).await?;
        let mut sums = Rows::new();
        let mut add = |at: usize, row: RollUp| {
            let Some(row) = filter.apply(row) else { return Ok(()) };
            let whole = Sum { charges: row.charges, cost: row.cost(), ..Sum::default() };
            let mut key = values(row.line);
            key.iter_mut().zip(is_by).filter(|(_, is)| !is).for_each(|(value, _)| value.clear());
            let parts =
                if by.contains("unit") { Vec::from_iter(row.units) } else { vec![(String::new(), whole)] };
            for (unit, sum) in parts {
                key[UNIT] = unit;
                *sums.entry((at, key.clone())).or_default() += sum;
            }
            if sums.len() > MAX_ROWS { Err(too_many_rows()) } else { Ok(()) }
        };
        Box::pin(self.visit_charges(tenant, &spans, by_session, &mut add)).await?;
        // The export of release 0.2.0 adds the discounts itself, and would take any negative row for one.
        if asked.as_billed || by.contains("category") || by.contains("reason") {
            Box::pin(self.visit_corrections(tenant, &spans, &mut add)).await?;
        }
        if by.contains("unit") {
            let closings = self.0.store.run(move |tx| Box::pin(Closings::load(tx, tenant))).await?;
            let from = closings.joins_spellings_from();
            sums = join_spellings(sums, spans.partition_point(|span| span.start < from));
        }
        let ids = sums.keys().flat_map(|(_, key)| &key[..2]).filter_map(|id| id.parse().ok());
        let names =
            Vec::from_iter(BTreeSet::from_iter(ids).into_iter().filter_map(|id| Some((id, name_of(id)?))));
        let names = self.unerased(tenant, &names).await?;
        let mut sums = Vec::from_iter(sums);
        sums.sort_by_key(|((at, _), sum)| (*at, -sum.cost));
        let total_micros = wire(sums.iter().map(|(_, sum)| sum.cost).sum())?;
        let mut rows = Vec::new();
        for ((at, key), sum) in sums {
            let time = time.map(|(.., pattern)| zone.format(pattern, spans[at].start)).unwrap_or_default();
            rows.push(usage_row(time, key, sum, &names)?);
        }
        Ok(v1::UsageReport {
            currency: costs.settings().currency().to_owned(),
            start_ms: span.start.0,
            end_ms: span.end.0,
            total_micros,
            rows,
            filter: None,
        })
    }

    /// Returns the names, by id, of those principals that the tenant has not erased.
    ///
    /// # Errors
    /// The store's.
    pub async fn unerased(
        &self,
        tenant: TenantId,
        names: &[(PrincipalId, String)],
    ) -> Result<BTreeMap<String, String>, Error> {
        let mut kept = BTreeMap::new();
        for some in names.chunks(rollup::PAGE) {
            let erased = self.0.store.run_borrowing(|tx| {
                Box::pin(futures::future::try_join_all(
                    some.iter().map(|(id, _)| tx.destroyed_subjects(tenant, *id)),
                ))
            });
            let unerased = some.iter().zip(erased.await?).filter(|(_, keys)| keys.is_empty());
            kept.extend(unerased.map(|((id, name), _)| (id.to_string(), name.clone())));
        }
        Ok(kept)
    }

    /// Returns what each target of a new budget has spent in its period so far.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if there are too many targets for one transaction; those of [`caught_up`].
    pub async fn opening(
        &self,
        tenant: TenantId,
        budget: &Budget,
        now: Timestamp,
    ) -> Result<Vec<(String, Micros)>, Error> {
        // A budget for each session would have to list them all.
        let by_session = budget.scope == Scope::Session;
        let Some(span) =
            budget.span(now).filter(|span| span.start < now && !(by_session && budget.has_many_accounts()))
        else {
            return Ok(Vec::new());
        };
        caught_up(&self.0.store, tenant).await?;
        let mut spent = BTreeMap::<String, Micros>::new();
        let spans = [rounded(span.start, Timestamp(now.0 + 1))];
        let summed = rollup::visit(&self.0.store, tenant, &spans, by_session, |_, row| {
            // Late usage is booked in a later month than its own.
            let adjusts = &row.line.adjusts;
            if !adjusts.is_empty() && budget.zone().month(adjusts)?.start < span.start {
                return Ok(());
            }
            let own = targets(budget.scope, &row.line.to).into_iter();
            for target in own.filter(|target| budget.target.is_empty() || *target == budget.target) {
                *spent.entry(target).or_default() += row.cost();
            }
            Ok(())
        });
        summed.await?;
        if spent.len() > MAX_ROWS {
            return Err(Error::invalid(format!(
                "more than {MAX_ROWS} of the budget's targets have spent in this period"
            ))
            .remedy("let it start with the next period"));
        }
        Ok(Vec::from_iter(spent))
    }
}

/// Returns a dimension's name as the wire has it.
#[must_use]
pub fn dimension(name: &str) -> String {
    name.trim().to_lowercase().replace(['-', ' '], "_").replace("centre", "center")
}
