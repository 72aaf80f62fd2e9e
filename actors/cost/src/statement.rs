//! Closes months, and recomputes their statements from an audit export.
//!
//! A month closes at an event in the log. A charge of that month after the event is booked in the next, so its roll-ups never change again.

use std::{collections::BTreeMap, io::BufRead};

use aesp_audit::{Event, SEALED_BECAUSE, Statement, fields};
use aesp_proto::{Error, ErrorCode, EventId, TenantId, Timestamp, v1};
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    Charge, Costs, Micros, Settings, Snapshot, Span, Zone,
    allocation::{self, Shared},
    card::Rate,
    caught_up, decimal, ledger,
    money::wire,
    rollup::{self, RollUp, Sum},
};

/// The format of a statement.
pub const STATEMENT: &str = "aesp-cost-statement-v1";
/// The action of the event that closes a month.
pub(crate) const CLOSE: &str = "cost.close";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Closing {
    pub(crate) span: Span,
    pub(crate) event: EventId,
    /// Once its statement is stored.
    total: Option<Micros>,
}

/// Consecutive months.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Closings(pub(crate) Vec<Closing>);

impl Row for Closings {
    const KIND: Kind = Kind::COST_CLOSINGS;
    type Key = ();
}

#[derive(Serialize, Deserialize)]
struct StatementRow(Statement);

impl Row for StatementRow {
    const KIND: Kind = Kind::COST_STATEMENT;
    /// The start of its month.
    type Key = Timestamp;
}

/// All that a statement is computed from, beside the charges.
#[derive(Serialize, Deserialize)]
struct Terms {
    tenant_id: TenantId,
    period: String,
    time_zone: Zone,
    span: Span,
    currency: String,
    closing_event: EventId,
    previous_closing_event: Option<EventId>,
    shared: Shared,
    /// By tool, the rates with monthly tiers at the end of the month.
    monthly_rates: BTreeMap<String, Vec<Rate>>,
}

/// By tool, unit, the month adjusted, and cost centre.
#[derive(Default)]
struct Lines(BTreeMap<[String; 4], Sum>);

impl Lines {
    fn add(&mut self, RollUp { line, units, .. }: RollUp) {
        for (unit, sum) in units {
            *self
                .0
                .entry([line.to.tool.clone(), unit, line.adjusts.clone(), line.to.cost_center.clone()])
                .or_default() += sum;
        }
    }

    /// Returns the volume discounts by tool, unit and cost centre. Late usage gets none.
    fn discounts(&self, terms: &Terms) -> Vec<([String; 3], Micros)> {
        let mut discounts = Vec::new();
        for (tool, rate) in
            terms.monthly_rates.iter().flat_map(|(tool, rates)| rates.iter().map(move |rate| (tool, rate)))
        {
            let first = [tool.clone(), rate.measured_unit().to_owned(), String::new(), String::new()];
            let lines =
                Vec::from_iter(self.0.range(first.clone()..).take_while(|(key, _)| key[..3] == first[..3]));
            let quantity = lines.iter().map(|(_, sum)| sum.quantity).sum();
            let costs = BTreeMap::from_iter(lines.iter().map(|(key, sum)| (key[3].clone(), sum.cost)));
            let discount = (rate.cost(&[], quantity) - rate.cost(&rate.monthly_tiers, quantity))
                .min(costs.values().sum());
            let parts = allocation::split(discount, &costs).into_iter().filter(|(_, part)| *part > 0);
            discounts.extend(
                parts.map(|(cost_center, part)| ([first[0].clone(), first[1].clone(), cost_center], part)),
            );
        }
        discounts
    }

    /// Returns the statement and its total. Amounts are decimal strings, because a signed JSON number is exact only up to 2^53.
    fn statement(&self, terms: &Terms) -> Result<(Value, Micros), Error> {
        wire(self.0.values().map(|sum| sum.cost).sum())?;
        wire(self.0.values().map(|sum| sum.quantity.whole()).max().unwrap_or_default())?;
        let mut direct = BTreeMap::<String, Micros>::new();
        let lines = Vec::from_iter(self.0.iter().map(|([tool, unit, adjusts, cost_center], sum)| {
            *direct.entry(cost_center.clone()).or_default() += sum.cost;
            json!({
                "tool": tool, "unit": unit, "adjusts": adjusts, "cost_center": cost_center,
                "quantity": sum.quantity.to_string(), "amount": decimal(sum.cost),
            })
        }));
        let discounts =
            Vec::from_iter(self.discounts(terms).into_iter().map(|([tool, unit, cost_center], amount)| {
                *direct.entry(cost_center.clone()).or_default() -= amount;
                json!({ "tool": tool, "unit": unit, "cost_center": cost_center, "amount": decimal(-amount) })
            }));
        let chargeback = Vec::from_iter(allocation::chargeback(&direct, &terms.shared).into_iter().map(|(name, [own, part])| {
            json!({ "cost_center": name, "direct": decimal(own), "shared": decimal(part), "total": decimal(own + part) })
        }));
        let total = direct.values().sum();
        Ok((
            json!({ "terms": terms, "lines": lines, "discounts": discounts, "chargeback": chargeback, "total": decimal(total) }),
            total,
        ))
    }
}

/// Notes that a month closes at this event, unless it is closed. Returns its place among the closings.
async fn close(
    tx: &Transaction,
    tenant: TenantId,
    period: &str,
    event: EventId,
    now: Timestamp,
) -> Result<usize, Error> {
    let zone = Settings::load(tx, tenant).await?.zone;
    let span = zone.month(period)?;
    let mut closings = tx.get::<Closings>(tenant, &()).await?.unwrap_or_default();
    if let Some(at) = closings.0.iter().position(|closing| closing.span == span) {
        return Ok(at);
    }
    let conflict =
        |message: String, remedy: String| Err(Error::new(ErrorCode::StateConflict, message).remedy(remedy));
    if now < span.end {
        return conflict(
            format!("{period} has not ended in {}", zone.name()),
            "show its costs so far: aesp cost report".into(),
        );
    }
    if let Some(last) = closings.0.last().filter(|last| last.span.end != span.start) {
        let next = zone.format("%Y-%m", last.span.end);
        return conflict(
            "months are closed in order".into(),
            format!("close the next one: aesp cost close {next}"),
        );
    }
    ledger::open(tx, tenant).await?;
    closings.0.push(Closing { span, event, total: None });
    tx.put(tenant, &(), &closings).await?;
    Ok(closings.0.len() - 1)
}

impl Costs {
    /// Closes a month at the tenant's own one of `events`, whose action is `cost.close`, and returns its statement. A repeat goes on where an earlier try ended.
    ///
    /// # Errors
    /// `STATE_CONFLICT` if the month has not ended or is not the next; those of [`caught_up`].
    pub async fn close(
        &self,
        costs: &Snapshot,
        period: &str,
        events: Vec<Event>,
    ) -> Result<v1::Invoice, Error> {
        let store = &self.0.store;
        let tenant = costs.tenant;
        let now = self.0.clock.now();
        let name = period.to_owned();
        let own = events.iter().find(|event| event.tenant == tenant).map(|event| event.id);
        let own = own.ok_or_else(|| Error::internal("a closing needs an event in the tenant's log"))?;
        let closed = self.0.recorder.record_for(tenant, move |tx| {
            let name = name.clone();
            let events = events.clone();
            Box::pin(async move { Ok::<_, Error>((close(tx, tenant, &name, own, now).await?, events)) })
        });
        let at = closed.await?;
        let closings =
            store.run(move |tx| Box::pin(tx.get::<Closings>(tenant, &()))).await?.unwrap_or_default().0;
        if closings[at].total.is_none() {
            let (statement, total) =
                self.statement(costs, &closings[at], at.checked_sub(1).map(|at| closings[at].event)).await?;
            let row = StatementRow(self.0.recorder.sign(STATEMENT, statement));
            let stored = store.run_borrowing(|tx| {
                let row = &row;
                Box::pin(async move {
                    let mut closings = tx.get::<Closings>(tenant, &()).await?.unwrap_or_default();
                    if closings.0[at].total.replace(total).is_none() {
                        tx.put(tenant, &closings.0[at].span.start, row).await?;
                        tx.put(tenant, &(), &closings).await?;
                    }
                    Ok::<_, Error>(())
                })
            });
            stored.await?;
        }
        let found = store.run_borrowing(|tx| Box::pin(statements(tx, tenant, period))).await?;
        found.invoices.into_iter().next().ok_or_else(|| Error::internal("the statement was not stored"))
    }

    async fn statement(
        &self,
        costs: &Snapshot,
        closing: &Closing,
        previous: Option<EventId>,
    ) -> Result<(Value, Micros), Error> {
        let settings = costs.settings();
        let span = closing.span;
        let mut lines = Lines::default();
        caught_up(&self.0.store, costs.tenant).await?;
        let spans = [span];
        let summed = rollup::visit(&self.0.store, costs.tenant, &spans, false, |_, row| {
            lines.add(row);
            Ok(())
        });
        summed.await?;
        // A rebuild may have begun meanwhile.
        if self.0.store.run_borrowing(|tx| Box::pin(ledger::is_rebuilding(tx, costs.tenant))).await? {
            return Err(Error::new(ErrorCode::ServiceUnavailable, "the roll-ups are being rebuilt")
                .remedy("try again"));
        }
        let mut monthly_rates = BTreeMap::new();
        for [tool, ..] in lines.0.keys() {
            let rates =
                costs.card_at(Timestamp(span.end.0 - 1)).map(|card| card.rates_of(tool)).unwrap_or_default();
            let rates = Vec::from_iter(
                rates.iter().filter(|rate| !rate.monthly_tiers.is_empty()).map(|rate| (**rate).clone()),
            );
            monthly_rates.extend((!rates.is_empty()).then(|| (tool.clone(), rates)));
        }
        lines.statement(&Terms {
            tenant_id: costs.tenant,
            period: settings.zone.format("%Y-%m", span.start),
            time_zone: settings.zone.clone(),
            span,
            currency: settings.currency().to_owned(),
            closing_event: closing.event,
            previous_closing_event: previous,
            shared: settings.shared.clone(),
            monthly_rates,
        })
    }
}

/// Lists the closed months, or returns one with its statement.
///
/// # Errors
/// `NOT_FOUND` if that month has none; the store's.
pub async fn statements(
    tx: &Transaction,
    tenant: TenantId,
    period: &str,
) -> Result<v1::ListInvoicesResponse, Error> {
    let settings = Settings::load(tx, tenant).await?;
    let mut invoices = Vec::new();
    let wanted = (!period.is_empty()).then(|| settings.zone.month(period)).transpose()?;
    for Closing { span, total, .. } in tx.get::<Closings>(tenant, &()).await?.unwrap_or_default().0 {
        let Some(total) = total else { continue };
        if wanted.is_some_and(|wanted| wanted != span) {
            continue;
        }
        let row = if wanted.is_some() { tx.get::<StatementRow>(tenant, &span.start).await? } else { None };
        invoices.push(v1::Invoice {
            period: settings.zone.format("%Y-%m", span.start),
            currency: settings.currency().to_owned(),
            total_micros: wire(total)?,
            statement_json: row
                .map(|row| serde_json::to_vec(&row))
                .transpose()
                .map_err(Error::internal)?
                .unwrap_or_default(),
        });
    }
    if wanted.is_some() && invoices.is_empty() {
        return Err(Error::new(ErrorCode::NotFound, format!("{period} has no statement"))
            .remedy("close it: aesp cost close --help"));
    }
    Ok(v1::ListInvoicesResponse { invoices })
}

/// What a statement was recomputed from.
#[derive(Debug, Default, Serialize)]
pub struct Verified {
    /// Its month.
    pub period: String,
    /// Its total, in whole units.
    pub total: String,
    /// The charges that it has.
    pub charges: u64,
}

/// What [`verify`] reads of a line of an export.
#[derive(Deserialize)]
struct Exported {
    view: Option<View>,
}

#[derive(Deserialize)]
struct View {
    event_id: EventId,
    timestamp_ms: Timestamp,
    action: String,
    #[serde(default)]
    external: bool,
    #[serde(default)]
    metadata: BTreeMap<String, String>,
}

/// Recomputes a statement from the lines of an audit export. The caller verifies the signatures of both.
///
/// # Errors
/// What is missing from the export, or how the result differs.
pub fn verify(statement: &Value, export: impl BufRead) -> Result<Verified, String> {
    let terms = Terms::deserialize(&statement["terms"])
        .map_err(|error| format!("the statement's terms can't be read: {error}"))?;
    let mut lines = Lines::default();
    let mut charges = 0;
    let mut erased = 0;
    let mut is_after_previous = false;
    let mut is_closed = false;
    for line in export.lines() {
        let line = line.map_err(|error| error.to_string())?;
        let Some(event) = serde_json::from_str::<Exported>(&line).map_err(|error| error.to_string())?.view
        else {
            continue;
        };
        is_after_previous |= Some(event.event_id) == terms.previous_closing_event;
        is_closed = event.event_id == terms.closing_event;
        if is_closed {
            break;
        }
        if event.external || !fields::is_metered(&event.action) {
            continue;
        }
        erased +=
            u64::from(event.metadata.contains_key(SEALED_BECAUSE) && event.timestamp_ms >= terms.span.start);
        let Some(charge) = event.metadata.get(fields::CHARGE) else { continue };
        let charge: Charge =
            serde_json::from_str(charge).map_err(|error| format!("event {}: {error}", event.event_id))?;
        let is_late = charge.at_ms < terms.span.start;
        if charge.at_ms < terms.span.end && (is_after_previous || !is_late) {
            let adjusts = if is_late { terms.time_zone.format("%Y-%m", charge.at_ms) } else { String::new() };
            lines.add(RollUp::of(charge, adjusts));
            charges += 1;
        }
    }
    if !is_closed {
        return Err(format!(
            "the export lacks the event {}, which closed {}",
            terms.closing_event, terms.period
        ));
    }
    let (recomputed, total) = lines.statement(&terms).map_err(|error| error.message().to_owned())?;
    if recomputed == *statement {
        return Ok(Verified { period: terms.period, total: decimal(total), charges });
    }
    let stated = statement["total"].as_str().unwrap_or_default();
    let total = decimal(total);
    let cause = if erased > 0 {
        format!("; {erased} of its events were erased, with any charges in them")
    } else {
        String::new()
    };
    Err(format!(
        "the statement, with a total of {stated}, differs from the export's charges, which sum to {total}{cause}"
    ))
}
