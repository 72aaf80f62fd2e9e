//! Usage from outside as a sheet.

use std::collections::HashMap;

use aesp_proto::v1;

use super::{
    Labels,
    record::Record,
    table::{self, Columns},
};
use crate::{card, exact::Exact, quantity::Quantity};

const COLUMNS: Columns = Columns {
    required: &["key", "resource", "quantity", "unit"],
    optional: &["time", "cost", "unit_cost", "principal", "cost_center", "project", "currency"],
    all_or_none: &["time"],
};

/// Reads usage, each with its idempotency key.
///
/// # Errors
/// The row that is wrong, and why.
pub fn usage(
    text: &str,
    currency: &str,
    time: impl Fn(&str) -> Result<i64, String>,
) -> Result<Vec<(String, v1::AccountingEvent)>, String> {
    usage_among(text, currency, &Labels::default(), time)
}

/// As [`usage`], for a tenant whose `known` cost centres and projects may be numbers.
///
/// # Errors
/// The row that is wrong, and why.
pub fn usage_among(
    text: &str,
    currency: &str,
    known: &Labels,
    time: impl Fn(&str) -> Result<i64, String>,
) -> Result<Vec<(String, v1::AccountingEvent)>, String> {
    let mut all = Vec::<(String, v1::AccountingEvent)>::new();
    let mut first_of_key = HashMap::new();
    table::read(text, &COLUMNS, currency, known, |row| {
        let key = row.text("key");
        // Rounded keys collide, and like usage under one key is charged once.
        if key.contains("E+") && key.replace(',', ".").parse::<f64>().is_ok() {
            return Err("a spreadsheet has rounded the key's number; format the column as text".into());
        }
        let event = event(row, &time)?;
        let first = *first_of_key.entry(key.to_owned()).or_insert(all.len());
        if all.get(first).is_some_and(|(_, earlier)| *earlier != event) {
            return Err(format!(
                "an earlier row has the key {key:?} for other usage; give each row its own key"
            ));
        }
        all.push((key.to_owned(), event));
        Ok(())
    })?;
    Ok(all)
}

/// Warns of empty cells that get a default, in columns that other rows fill.
#[must_use]
pub fn blanks(usage: &[(String, v1::AccountingEvent)]) -> Vec<String> {
    let warning = |column: &str, meaning: &str, is_blank: fn(&v1::AccountingEvent) -> bool| {
        let (key, _) = usage.iter().find(|(_, event)| is_blank(event))?;
        let count = usage.iter().filter(|(_, event)| is_blank(event)).count();
        (count < usage.len()).then(|| {
            format!(
                "{column} is empty in {count} of {} rows, first for the key {key:?}, so {meaning}",
                usage.len()
            )
        })
    };
    let warnings = [
        warning("cost", "the rate card prices them; write 0 for what is free", has_no_cost),
        warning("principal", "they are charged to you", |event| event.principal_id.is_empty()),
        warning("cost_center", "they have their principal's, if any", |event| event.cost_center.is_empty()),
    ];
    warnings.into_iter().flatten().collect()
}

fn has_no_cost(event: &v1::AccountingEvent) -> bool {
    event.total_cost.or(event.unit_cost).is_none()
        && event.total_cost_decimal.is_empty()
        && event.unit_cost_decimal.is_empty()
}

/// A number goes into its integer field if it can, so that a file that an earlier release recorded is known as a repeat.
fn event(
    row: &Record<'_>,
    time: impl Fn(&str) -> Result<i64, String>,
) -> Result<v1::AccountingEvent, String> {
    card::unit(row.text("unit")).map_err(|error| error.message().to_owned())?;
    let quantity = row.quantity("quantity")?.unwrap_or_default();
    let whole = i64::try_from(quantity.whole()).ok().filter(|whole| Quantity::of(*whole) == quantity);
    let unit_cost = row.amount("unit_cost")?;
    let total_cost = row.amount("cost")?;
    Ok(v1::AccountingEvent {
        timestamp_ms: row.given("time", time)?.unwrap_or_default(),
        principal_id: row.text("principal").into(),
        resource_type: row.text("resource").into(),
        quantity: whole.unwrap_or_default(),
        quantity_decimal: if whole.is_some() { String::new() } else { quantity.to_string() },
        unit: row.text("unit").into(),
        unit_cost: unit_cost.and_then(Exact::micros),
        unit_cost_decimal: if_finer(unit_cost),
        total_cost: total_cost.and_then(Exact::micros),
        total_cost_decimal: if_finer(total_cost),
        cost_center: row.text("cost_center").into(),
        project_id: row.text("project").into(),
        ..Default::default()
    })
}

/// Writes an amount that is finer than a micro-unit, and no other.
fn if_finer(amount: Option<Exact>) -> String {
    amount.filter(|amount| amount.micros().is_none()).map(|amount| amount.to_string()).unwrap_or_default()
}
