//! Which months are closed, and their statements.
//!
//! A month closes at an event in the log. A charge of that month after the event is booked in the next, so its roll-ups never change again.

use aesp_audit::{Event, Statement, fields};
use aesp_proto::{Error, ErrorCode, EventId, TenantId, Timestamp, v1};
use aesp_storage::{Kind, Row, Store, Transaction};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    Micros, Settings, Span, Zone, calendar::FIRST_BILLED, correction, ledger, money::wire, rollup,
    statement::Content,
};

/// The action of the event that closes a month.
pub(crate) const CLOSE: &str = "cost.close";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Closing {
    pub(crate) span: Span,
    pub(crate) event: EventId,
    /// How many of its discounts are in the log.
    #[serde(default)]
    pub(crate) recorded_discounts: usize,
    /// Whether its reports join the spellings of a unit. A month that was closed without that must read as it did.
    #[serde(default)]
    pub(crate) joins_spellings: bool,
    /// Once its statement is issued.
    pub(crate) total: Option<Micros>,
}

/// In the order of their months. Those between them had no charges.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Closings(pub(crate) Vec<Closing>);

impl Row for Closings {
    const KIND: Kind = Kind::COST_CLOSINGS;
    type Key = ();
}

#[derive(Serialize, Deserialize)]
pub(crate) struct StatementRow(pub(crate) Statement);

impl Row for StatementRow {
    const KIND: Kind = Kind::COST_STATEMENT;
    /// The start of its month.
    type Key = Timestamp;
}

impl StatementRow {
    pub(crate) fn content(&self) -> Result<Content, Error> {
        Content::deserialize(&self.0.statement).map_err(Error::internal)
    }
}

impl Closings {
    pub(crate) async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        Ok(tx.get(tenant, &()).await?.unwrap_or_default())
    }

    /// Returns the start of the first open month, in which whatever happened before it is booked.
    pub(crate) fn until(&self) -> Option<Timestamp> {
        self.0.last().map(|closing| closing.span.end)
    }

    /// Returns the time from which reports join the spellings of a unit.
    pub(crate) fn joins_spellings_from(&self) -> Timestamp {
        let last = self.0.iter().rfind(|closing| !closing.joins_spellings);
        last.map_or(Timestamp(i64::MIN), |closing| closing.span.end)
    }

    /// Returns the end of the last month that an event has closed.
    pub(crate) fn until_at(&self, event: EventId) -> Option<Timestamp> {
        self.0.iter().rfind(|closing| closing.event == event).map(|closing| closing.span.end)
    }

    pub(crate) fn of_month(&mut self, month: Span) -> Option<&mut Closing> {
        self.0.iter_mut().find(|closing| closing.span == month)
    }

    /// Returns the event from which late usage is booked in a closed month.
    pub(crate) fn event_before(&self, closing: &Closing) -> Option<EventId> {
        let previous = self.0.iter().find(|previous| previous.span.end == closing.span.start)?;
        (previous.event != closing.event).then_some(previous.event)
    }

    /// Returns when the first charge or correction is booked that lies in no closed month.
    async fn first_unbilled(&self, tx: &Transaction, tenant: TenantId) -> Result<Option<Timestamp>, Error> {
        let mut from = FIRST_BILLED;
        for closing in &self.0 {
            if from < closing.span.start
                && let Some(first) = first_booked(tx, tenant, from).await?
                && first < closing.span.start
            {
                return Ok(Some(first));
            }
            from = closing.span.end;
        }
        first_booked(tx, tenant, from).await
    }

    /// Closes a month at an event, if it is its turn.
    async fn add(
        &mut self,
        tx: &Transaction,
        tenant: TenantId,
        zone: &Zone,
        month: Span,
        event: EventId,
    ) -> Result<(), Error> {
        ledger::rebuilds(tx, tenant).await?;
        let unbilled = self.first_unbilled(tx, tenant).await?;
        if let Some(first) = unbilled.filter(|first| *first < month.start) {
            let open = zone.format("%Y-%m", first);
            let message = format!("months are closed in order, and {open} has charges");
            let error = Error::new(ErrorCode::StateConflict, message);
            return Err(error.remedy(format!("close it first: aesp cost close {open}")));
        }
        let place = self.0.partition_point(|closing| closing.span.start < month.start);
        let later = self.0.get(place);
        if later.is_some() && unbilled.is_none_or(|first| first >= month.end) {
            let message = "months are closed in order: a later one is closed, and this one has no charges";
            let error = Error::new(ErrorCode::StateConflict, message);
            return Err(error.remedy("list the closed months: aesp cost statement"));
        }
        // A month with charges can have been passed over: by release 0.2.0, or if they came while a later one was being closed. Nothing
        // has been booked in it since that event.
        let event = later.map_or(event, |later| later.event);
        self.0.insert(
            place,
            Closing { span: month, event, recorded_discounts: 0, joins_spellings: true, total: None },
        );
        Ok(())
    }
}

async fn first_booked(
    tx: &Transaction,
    tenant: TenantId,
    from: Timestamp,
) -> Result<Option<Timestamp>, Error> {
    let charge = rollup::first(tx, tenant, from).await?;
    let correction = correction::first(tx, tenant, from).await?;
    Ok(charge.into_iter().chain(correction).min())
}

/// Notes that a month closes at this event, unless it is closed. Returns whether its statement is still to be issued.
pub(crate) async fn close(
    tx: &Transaction,
    tenant: TenantId,
    period: &str,
    event: &mut Event,
    now: Timestamp,
) -> Result<bool, Error> {
    let zone = Settings::load(tx, tenant).await?.zone;
    let month = zone.month(period)?;
    let mut closings = Closings::load(tx, tenant).await?;
    if let Some(closing) = closings.of_month(month) {
        return Ok(closing.total.is_none());
    }
    if now < month.end {
        let message = format!("{period} has not ended in {}", zone.name());
        let error = Error::new(ErrorCode::StateConflict, message);
        return Err(error.remedy("show its costs so far: aesp cost report"));
    }
    closings.add(tx, tenant, &zone, month, event.id).await?;
    // Closing a month that was passed over makes no charge late.
    if closings.until() == Some(month.end) {
        let closing = json!({ "period": zone.format("%Y-%m", month.start), "end_ms": month.end.0 });
        event.details.fields.push((fields::CLOSING.to_owned(), closing.to_string()));
    }
    ledger::open(tx, tenant).await?;
    tx.put(tenant, &(), &closings).await?;
    Ok(true)
}

/// Refuses to replace a rate card in a closed month, whose late usage would get another price than the rest.
pub(crate) async fn check_card_start(
    tx: &Transaction,
    tenant: TenantId,
    zone: &Zone,
    start: Timestamp,
) -> Result<(), Error> {
    let Some(open) = Closings::load(tx, tenant).await?.until().filter(|open| start < *open) else {
        return Ok(());
    };
    let day = zone.format("%Y-%m-%d", open);
    let message = format!("the months before {day} are closed, and keep their prices");
    let remedy =
        format!("start the rate card on {day} or later; to correct a closed month: aesp cost adjust --help");
    Err(Error::new(ErrorCode::StateConflict, message).remedy(remedy))
}

/// Returns the months that have a statement.
pub(crate) async fn stated_months(store: &Store, tenant: TenantId) -> Result<Vec<Span>, Error> {
    let closings = store.run(move |tx| Box::pin(Closings::load(tx, tenant))).await?;
    let stated = closings.0.into_iter().filter(|closing| closing.total.is_some());
    Ok(stated.map(|closing| closing.span).collect())
}

/// Reads the statement of one of those months.
pub(crate) async fn content(store: &Store, tenant: TenantId, month: Span) -> Result<Content, Error> {
    let row =
        store.run(move |tx| Box::pin(async move { tx.get::<StatementRow>(tenant, &month.start).await }));
    row.await?.ok_or_else(|| Error::internal("a closed month's statement is missing"))?.content()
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
    for Closing { span, total, .. } in Closings::load(tx, tenant).await?.0 {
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
    if let Some(month) = wanted
        && invoices.is_empty()
    {
        return Err(why_no_statement(tx, tenant, &settings.zone, month).await?);
    }
    Ok(v1::ListInvoicesResponse { invoices })
}

async fn why_no_statement(
    tx: &Transaction,
    tenant: TenantId,
    zone: &Zone,
    month: Span,
) -> Result<Error, Error> {
    let period = zone.format("%Y-%m", month.start);
    let closings = Closings::load(tx, tenant).await?;
    let next = closings.0.iter().find(|closing| closing.span.start >= month.start);
    if let Some(later) = next.filter(|closing| closing.span != month)
        && first_booked(tx, tenant, month.start).await?.is_none_or(|first| first >= month.end)
    {
        let later = zone.format("%Y-%m", later.span.start);
        let message =
            format!("{period} has no statement: it had no charges, and closed together with {later}");
        return Ok(
            Error::new(ErrorCode::NotFound, message).remedy("list the statements: aesp cost statement")
        );
    }
    let error = Error::new(ErrorCode::NotFound, format!("{period} has no statement"));
    Ok(error.remedy(format!("once it has ended, close it: aesp cost close {period}")))
}
