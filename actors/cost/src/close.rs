//! Closes a month and issues its statement. Each step can be repeated, so a later request finishes what an earlier one began.

use std::collections::BTreeSet;

use aesp_audit::{Event, fields};
use aesp_proto::{
    Error, EventId, TenantId, Timestamp, actions,
    v1::{self, EventType, Outcome},
};
use aesp_storage::Transaction;
use serde_json::json;

use crate::{
    Costs, Period, STATEMENT, Settings, Snapshot, Span,
    calendar::{QUARTER_HOUR_MS, floor},
    card::Card,
    caught_up,
    closings::{self, CLOSE, Closing, Closings, StatementRow},
    correction::{self, Correction},
    discount::{self, Cards, VolumeRate},
    ledger,
    money::wire,
    rollup, shares,
    statement::{Content, Figures, Terms},
    statements,
    sums::Sums,
};

/// So that a commit stays small.
const DISCOUNTS_AT_ONCE: usize = 200;

impl Costs {
    /// Closes a month at the tenant's own one of `events`, whose action is `cost.close`, and returns its statement.
    ///
    /// # Errors
    /// `STATE_CONFLICT` if the month has not ended or it is not its turn; those of [`caught_up`].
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
        let own = events.iter().position(|event| event.tenant == tenant);
        let own = own.ok_or_else(|| Error::internal("a closing needs an event in the tenant's log"))?;
        let has_discounts = costs.cards.iter().any(|card| card.has_monthly_tiers());
        caught_up(store, tenant).await?;
        let closed = self.0.recorder.record_for(tenant, move |tx| {
            let name = name.clone();
            let mut events = events.clone();
            Box::pin(async move {
                let is_due = closings::close(tx, tenant, &name, &mut events[own], now).await?;
                if is_due && has_discounts {
                    ledger::learn_cards(tx, tenant).await?;
                }
                Ok::<_, Error>(((), events))
            })
        });
        closed.await?;
        let all = store.run(move |tx| Box::pin(Closings::load(tx, tenant))).await?;
        for closing in &all.0 {
            if closing.total.is_none() {
                Box::pin(self.issue(costs, closing, all.event_before(closing))).await?;
            }
        }
        let found = store.run_borrowing(|tx| Box::pin(statements(tx, tenant, period))).await?;
        found.invoices.into_iter().next().ok_or_else(|| Error::internal("the statement was not stored"))
    }

    async fn issue(
        &self,
        costs: &Snapshot,
        closing: &Closing,
        previous: Option<EventId>,
    ) -> Result<(), Error> {
        let store = &self.0.store;
        let tenant = costs.tenant;
        let month = closing.span;
        let content = Box::pin(self.compute(costs, closing, previous)).await?;
        let json = serde_json::to_value(content).map_err(Error::internal)?;
        let signed = &StatementRow(self.0.recorder.sign(STATEMENT, json));
        let content = store.run_borrowing(|tx| Box::pin(keep_first(tx, tenant, month, signed))).await?;
        let discounts = content.booked_discounts()?;
        for (number, some) in discounts.chunks(DISCOUNTS_AT_ONCE).enumerate() {
            let events = Vec::from_iter(some.iter().map(|discount| self.discount_event(&content, discount)));
            self.record_discounts(tenant, month, number * DISCOUNTS_AT_ONCE, events).await?;
        }
        Box::pin(self.mark_issued(&content)).await
    }

    /// Notes the statement's total and records it, once. For a billing service, that event completes the month.
    async fn mark_issued(&self, content: &Content) -> Result<(), Error> {
        let terms = &content.terms;
        let tenant = terms.tenant_id;
        let month = terms.span;
        let total = content.figures.total.0;
        let total_micros: i64 = wire(total)?;
        let issued = json!({
            "period": terms.period, "end_ms": month.end.0, "total_micros": total_micros, "currency": terms.currency,
        });
        let mut event = Event::new(&self.0.entropy, tenant, EventType::SystemEvent, CLOSE, Outcome::Success);
        event.details.resource = format!("statement:{}", terms.period);
        event.details.fields.push((fields::ISSUED.to_owned(), issued.to_string()));
        let recorded = self.0.recorder.record_for(tenant, move |tx| {
            let event = event.clone();
            Box::pin(async move {
                let mut all = Closings::load(tx, tenant).await?;
                let closing = all.of_month(month).ok_or_else(not_closed)?;
                if closing.total.is_some() {
                    return Ok(((), Vec::new()));
                }
                closing.total = Some(total);
                tx.put(tenant, &(), &all).await?;
                Ok::<_, Error>(((), vec![event]))
            })
        });
        recorded.await
    }

    /// Reads the settings and the cards from the store, because the request's view may be older than the closing.
    async fn compute(
        &self,
        costs: &Snapshot,
        closing: &Closing,
        previous: Option<EventId>,
    ) -> Result<Content, Error> {
        let store = &self.0.store;
        let tenant = costs.tenant;
        let span = closing.span;
        caught_up(store, tenant).await?;
        let settings = store.run(move |tx| Box::pin(Settings::load(tx, tenant))).await?;
        let cards = self.stored_cards(tenant).await?;
        let sums = self.sums(costs, span).await?;
        let corrections = correction::within(store, tenant, span).await?;
        let adjusted = adjusted_months(&sums, &corrections);
        let adjusted_splits = Box::pin(shares::splits_of(store, tenant, &settings.zone, adjusted)).await?;
        let mut terms = Terms {
            tenant_id: tenant,
            period: settings.zone.format("%Y-%m", span.start),
            time_zone: settings.zone.clone(),
            span,
            currency: settings.currency().to_owned(),
            closing_event: closing.event,
            previous_closing_event: previous,
            shared: settings.shared.clone(),
            shares_follow_usage: true,
            shares_ignore_late_usage: true,
            revised_exports: true,
            unit_symbols: true,
            distinct_accounts: true,
            whole_descriptions: true,
            adjusted_splits,
            volume_rates: discount::volume_rates(&sums, &cards),
        };
        self.count_earlier(costs, &cards, &mut terms).await?;
        let figures = Figures::of(&terms, &sums, corrections)?;
        Ok(Content { terms, figures })
    }

    pub(crate) async fn stored_cards(&self, tenant: TenantId) -> Result<Cards, Error> {
        let cards = self.0.store.run(move |tx| Box::pin(tx.scan_all::<Card>(tenant, Vec::new()))).await?;
        Ok(Cards::from_iter(cards.into_iter().map(|card| (card.version, card))))
    }

    /// Finds out how far the earlier statements have taken the tiers of late usage.
    async fn count_earlier(&self, costs: &Snapshot, cards: &Cards, terms: &mut Terms) -> Result<(), Error> {
        let zone = &terms.time_zone;
        let mut late: Vec<&mut VolumeRate> =
            terms.volume_rates.iter_mut().filter(|rate| !rate.adjusts.is_empty()).collect();
        let Some(first) = late.iter().map(|rate| rate.adjusts.clone()).min() else { return Ok(()) };
        let mut month = zone.month(&first)?;
        while month.start < terms.span.start {
            let sums = self.sums(costs, month).await?;
            let period = zone.format("%Y-%m", month.start);
            for rate in &mut late {
                rate.count_earlier(&period, &sums, cards);
            }
            month = zone.period(Period::Month, month.end);
        }
        Ok(())
    }

    /// Sums a month's roll-ups. Those that a rebuild has kept from release 0.2.0 name no card, and are taken to be that of their time.
    async fn sums(&self, costs: &Snapshot, month: Span) -> Result<Sums, Error> {
        let spans = cut_at_cards(costs, month);
        let mut sums = Sums::default();
        let summed = rollup::visit(&self.0.store, costs.tenant, &spans, false, |at, mut row| {
            if row.line.rate_card.is_none() && row.line.adjusts.is_empty() {
                row.line.rate_card = costs.card_at(spans[at].last()).map(|card| card.version);
            }
            sums.add(row);
            Ok(())
        });
        summed.await?;
        Ok(sums)
    }

    fn discount_event(&self, content: &Content, discount: &Correction) -> Event {
        let tenant = content.terms.tenant_id;
        let action = actions::COST_DISCOUNT;
        let mut event = Event::new(&self.0.entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
        event.details.resource = format!("statement:{}", content.terms.period);
        event.details.fields = discount.fields();
        event
    }

    /// Records the events of a statement's discounts from the one at `offset` on, each once.
    async fn record_discounts(
        &self,
        tenant: TenantId,
        month: Span,
        offset: usize,
        events: Vec<Event>,
    ) -> Result<(), Error> {
        let recorded = self.0.recorder.record_for(tenant, move |tx| {
            let events = events.clone();
            Box::pin(async move {
                let mut all = Closings::load(tx, tenant).await?;
                let closing = all.of_month(month).ok_or_else(not_closed)?;
                if closing.recorded_discounts != offset {
                    return Ok(((), Vec::new()));
                }
                closing.recorded_discounts += events.len();
                tx.put(tenant, &(), &all).await?;
                Ok::<_, Error>(((), events))
            })
        });
        recorded.await
    }
}

/// Returns the closed months that late usage or corrections concern.
fn adjusted_months(sums: &Sums, corrections: &[Correction]) -> Vec<String> {
    let mut months = BTreeSet::from_iter(sums.meters().map(|meter| &meter.adjusts));
    months.extend(corrections.iter().map(|correction| &correction.adjusts));
    months.into_iter().filter(|month| !month.is_empty()).cloned().collect()
}

/// Cuts a span at the quarters of an hour in which rate cards start or end.
pub(crate) fn cut_at_cards(costs: &Snapshot, span: Span) -> Vec<Span> {
    let changes = costs.cards.iter().flat_map(|card| card.ends_at.into_iter().chain([card.starts_at]));
    let mut bounds: Vec<Timestamp> = changes.map(|at| floor(at, QUARTER_HOUR_MS)).collect();
    bounds.retain(|at| span.contains(*at));
    bounds.extend([span.start, span.end]);
    bounds.sort();
    bounds.dedup();
    bounds.windows(2).map(|pair| Span { start: pair[0], end: pair[1] }).collect()
}

/// Stores a month's statement unless it has one, and returns the one that it has.
async fn keep_first(
    tx: &Transaction,
    tenant: TenantId,
    month: Span,
    signed: &StatementRow,
) -> Result<Content, Error> {
    if let Some(first) = tx.get::<StatementRow>(tenant, &month.start).await? {
        return first.content();
    }
    tx.put(tenant, &month.start, signed).await?;
    signed.content()
}

fn not_closed() -> Error {
    Error::internal("the month's closing is missing")
}
