//! Writes a report's rows as a table or as CSV.

use std::io::Write;

use aesp_cost::export;
use serde_json::Value;

use super::in_units;
use crate::{context::Context, failure::Failure};

/// Returns the columns of a report by these dimensions.
pub(super) fn columns(group_by: &[String]) -> Vec<&str> {
    let columns = group_by.iter().flat_map(|name| match name.as_str() {
        "hour" | "day" | "month" => vec!["time"],
        "principal" => vec!["principal", "principal_id"],
        "user" => vec!["user", "user_id"],
        "session" => vec!["session_id"],
        "unit" => vec!["unit", "quantity"],
        other => vec![other],
    });
    columns.chain(["charges", "cost"]).collect()
}

/// Returns the `items` of a report in whole units, each with the report's currency.
pub(super) fn rows(report: &Value, items: &str) -> Vec<Value> {
    let mut rows = report[items].as_array().cloned().unwrap_or_default();
    for row in &mut rows {
        in_units(row);
        row["currency"] = report["currency"].clone();
        if row["quantity_decimal"].as_str().is_some_and(|quantity| !quantity.is_empty()) {
            row["quantity"] = row["quantity_decimal"].clone();
        }
    }
    rows
}

/// The currency is the last column.
pub(super) fn write_csv(rows: &[Value], columns: &[&str]) -> Result<(), Failure> {
    let columns = [columns, &["currency"][..]].concat();
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let mut out = Vec::new();
    export::csv_line(&mut out, columns.iter().copied());
    for row in rows {
        let cells = Vec::from_iter(columns.iter().map(|name| text(&row[*name])));
        export::csv_line(&mut out, cells.iter().map(String::as_str));
    }
    std::io::stdout().write_all(&out).map_err(Failure::of_output)
}

/// A table has a principal's name, or the id of one who was erased.
pub(super) fn show(ctx: &Context, mut rows: Vec<Value>, columns: &[&str]) -> Result<(), Failure> {
    for row in &mut rows {
        for name in ["principal", "user"] {
            if row[name] == "" {
                row[name] = row[format!("{name}_id")].clone();
            }
        }
    }
    let mut columns = columns.to_vec();
    columns.retain(|name| !["principal_id", "user_id"].contains(name));
    ctx.console.table(&rows, &columns)
}
