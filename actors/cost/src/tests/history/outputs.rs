//! Reads reports, statements, FOCUS and CloudEvents into one form.

use std::collections::{BTreeMap, HashMap};

use aesp_audit::{Query, fields};
use aesp_audit_formats::cloudevents;
use aesp_proto::Timestamp;
use serde_json::Value;

use super::model::Place;
use crate::{
    Micros, Span,
    calendar::at,
    closings::StatementRow,
    statement::{Amount, Content},
    tests::{
        TENANT,
        books::{Books, signed},
    },
};

/// Amounts with their places.
pub(super) type Amounts = Vec<(Place, Micros)>;

/// Sums amounts by the part of their places that `keep` leaves. Sums of 0 are left out.
pub(super) fn summed(amounts: &Amounts, keep: fn(Place) -> Place) -> BTreeMap<Place, Micros> {
    let mut sums = BTreeMap::<Place, Micros>::new();
    for (place, amount) in amounts {
        *sums.entry(keep(place.clone())).or_default() += amount;
    }
    sums.retain(|_, sum| *sum != 0);
    sums
}

fn place(statement: &str, adjusts: &str, tool: &str, cost_center: &str) -> Place {
    let month = if adjusts.is_empty() { statement } else { adjusts };
    Place {
        statement: statement.into(),
        month: month.into(),
        tool: tool.into(),
        cost_center: cost_center.into(),
    }
}

pub(super) async fn report(books: &Books, span: Span) -> Amounts {
    let mut amounts = Amounts::new();
    for row in books.report(span, &["month", "adjusts", "tool", "cost_center"]).await.rows {
        amounts.push((place(&row.time, &row.adjusts, &row.tool, &row.cost_center), row.cost_micros.into()));
    }
    amounts
}

pub(super) fn content(invoice: &aesp_proto::v1::Invoice) -> Content {
    StatementRow(signed(invoice)).content().unwrap()
}

pub(super) fn statement(Content { terms, figures }: &Content) -> Amounts {
    let mut amounts = Amounts::new();
    for line in &figures.lines {
        amounts.push((place(&terms.period, &line.adjusts, &line.tool, &line.cost_center), line.amount.0));
    }
    for line in &figures.discounts {
        amounts.push((place(&terms.period, &line.adjusts, &line.tool, &line.cost_center), line.amount.0));
    }
    for line in &figures.corrections {
        amounts.push((place(&terms.period, &line.adjusts, &line.tool, &line.cost_center), line.amount.0));
    }
    amounts
}

/// Leaves of a place what FOCUS has: whether it concerns an earlier month, and not which.
pub(super) fn as_in_focus(place: Place) -> Place {
    let month = if place.month == place.statement { place.month.clone() } else { "Correction".into() };
    Place { month, ..place }
}

pub(super) async fn focus(books: &Books, span: Span) -> Amounts {
    let text = books.focus(span).await;
    let mut amounts = Amounts::new();
    for row in csv::Reader::from_reader(text.as_bytes()).into_deserialize::<HashMap<String, String>>() {
        let row = row.unwrap();
        let statement = books.zone().format("%Y-%m", at(&row["BillingPeriodStart"]));
        let cost = Amount::try_from(row["BilledCost"].clone()).unwrap().0;
        amounts
            .push((place(&statement, &row["ChargeClass"], &row["ResourceId"], &row["SubAccountId"]), cost));
    }
    amounts
}

/// Reads the events in their order, as a billing service gets them.
pub(super) async fn cloud_events(books: &Books) -> Amounts {
    let query = Query { limit: 1_000, ..Query::new(TENANT) };
    let log = Box::pin(aesp_audit::query(&books.cluster.store, &query)).await.unwrap();
    assert!(log.events.len() < query.limit);
    let month_of = |time: Timestamp| books.zone().format("%Y-%m", time);
    let time_of = |sent: &Value| at(sent["time"].as_str().unwrap());
    let mut closed_until = Timestamp(0);
    let mut amounts = Amounts::new();
    for event in &log.events {
        if let Some(closing) = fields::closing(event) {
            let sent = cloudevents::cutoff(event, closing);
            closed_until = Timestamp(sent["data"]["end_ms"].as_i64().unwrap());
        } else if let Some(issued) = fields::issued(event) {
            let sent = cloudevents::closing(event, issued);
            let period = sent["data"]["period"].as_str().unwrap();
            let own = amounts.iter().filter(|(place, _)| place.statement == period);
            let so_far: Micros = own.map(|(_, cost)| *cost).sum();
            assert_eq!(so_far, Micros::from(sent["data"]["total_micros"].as_i64().unwrap()), "{period}");
        } else if let Some(charge) = fields::charge(event) {
            let sent = cloudevents::charge(event, charge);
            let time = time_of(&sent);
            amounts.push(sent_amount(&sent, &month_of(time.max(closed_until)), &month_of(time)));
        } else if let Some(correction) = fields::correction(event) {
            let sent = cloudevents::correction(event, correction);
            let adjusts = sent["data"]["adjusts"].as_str().unwrap_or_default();
            amounts.push(sent_amount(&sent, &month_of(time_of(&sent)), adjusts));
        }
    }
    amounts
}

fn sent_amount(sent: &Value, statement: &str, adjusts: &str) -> (Place, Micros) {
    let tool = sent["data"]["tool"].as_str().unwrap_or_default();
    let cost_center = sent["data"]["cost_center"].as_str().unwrap_or_default();
    let cost = sent["data"]["cost_micros"].as_i64().unwrap();
    (place(statement, adjusts, tool, cost_center), cost.into())
}
