//! Reports and exports of a time range.

use std::{io::Write, path::PathBuf};

use aesp_cost::{Period, dimension, export};
use aesp_proto::{Timestamp, v1};
use clap::{Args, ValueEnum};
use serde_json::{Value, json};

use super::{Locale, in_units};
use crate::{console::Format, context::Context, failure::Failure, progress, render::to_json};

#[derive(Args, Debug)]
struct Range {
    /// From this date, time, or duration ago. Dates are in the tenant's time zone [default: the start of this month].
    #[arg(long, value_name = "TIME")]
    start: Option<String>,
    /// The end of the period, which is not included [default: now].
    #[arg(long, value_name = "TIME")]
    end: Option<String>,
    /// A whole month, such as 2026-11.
    #[arg(long, conflicts_with_all = ["start", "end"])]
    month: Option<String>,
}

impl Range {
    fn read(&self, locale: &Locale) -> Result<(i64, i64), Failure> {
        if let Some(month) = &self.month {
            let span = locale.zone.month(month)?;
            return Ok((span.start.0, span.end.0));
        }
        // On the wire, 0 is the default.
        let start = locale.flag("--start", self.start.as_deref(), true)?.max(self.start.is_some().into());
        Ok((start, locale.flag("--end", self.end.as_deref(), true)?))
    }
}

#[derive(Args, Debug)]
pub(crate) struct Report {
    /// Any of principal, user, tool, session, cost-center, project, unit, adjusts, and one of hour, day and month.
    #[arg(long, value_delimiter = ',', default_value = "tool")]
    by: Vec<String>,
    /// Show each cost centre's total after shared costs are split.
    #[arg(long, conflicts_with = "by")]
    chargeback: bool,
    #[command(flatten)]
    range: Range,
    /// Write CSV.
    #[arg(long)]
    csv: bool,
}

impl Report {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let tenant_id = ctx.tenant();
        let (start_ms, end_ms) = self.range.read(&Locale::of(&client, ctx.tenant()).await?)?;
        let by = Vec::from_iter(self.by.iter().map(|name| dimension(name)));
        let (mut value, items, columns) = if self.chargeback {
            let answer = client
                .costs()
                .get_tenant_costs(v1::GetTenantCostsRequest { tenant_id, start_ms, end_ms })
                .await?;
            (
                to_json("TenantCosts", answer.get_ref())?,
                "cost_centers",
                vec!["cost_center", "direct", "shared", "total"],
            )
        } else {
            let request = v1::GetUsageReportRequest { tenant_id, start_ms, end_ms, group_by: by.clone() };
            let columns = by.iter().flat_map(|name| match name.as_str() {
                "hour" | "day" | "month" => vec!["time"],
                "principal" => vec!["principal", "principal_id"],
                "user" => vec!["user", "user_id"],
                "session" => vec!["session_id"],
                "unit" => vec!["unit", "quantity"],
                other => vec![other],
            });
            let answer = client.costs().get_usage_report(request).await?;
            (to_json("UsageReport", answer.get_ref())?, "rows", columns.chain(["charges", "cost"]).collect())
        };
        if ctx.console.format == Format::Json && !self.csv {
            return ctx.console.value(&value);
        }
        in_units(&mut value);
        for row in value[items].as_array_mut().into_iter().flatten() {
            if row["quantity_decimal"].as_str().is_some_and(|quantity| !quantity.is_empty()) {
                row["quantity"] = row["quantity_decimal"].clone();
            }
        }
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        if self.csv {
            let mut out = Vec::new();
            export::csv_line(&mut out, columns.iter().copied().chain(["currency"]));
            for row in value[items].as_array().into_iter().flatten() {
                let cells = Vec::from_iter(
                    columns.iter().map(|name| text(&row[name])).chain([text(&value["currency"])]),
                );
                export::csv_line(&mut out, cells.iter().map(String::as_str));
            }
            return std::io::stdout().write_all(&out).map_err(Failure::of_output);
        }
        // A table has the name, or the id of one who was erased.
        for row in value[items].as_array_mut().into_iter().flatten() {
            for name in ["principal", "user"] {
                if row[name] == "" {
                    row[name] = row[format!("{name}_id")].clone();
                }
            }
        }
        let columns =
            Vec::from_iter(columns.into_iter().filter(|name| !["principal_id", "user_id"].contains(name)));
        ctx.console.listing(&value, items, &columns)?;
        let [start, end] = ["start_ms", "end_ms"]
            .map(|name| Timestamp(value[name].as_i64().unwrap_or_default()).rfc3339().unwrap_or_default());
        ctx.console.note(&format!(
            "Total: {} {}, from {start} to {end}",
            text(&value["total"]),
            text(&value["currency"])
        ))
    }
}

#[derive(Args, Debug)]
pub(crate) struct Export {
    /// The output format.
    #[arg(long, value_enum, default_value = "focus")]
    format: Kind,
    /// The output file; `-` for standard output.
    #[arg(long, short)]
    file: PathBuf,
    #[command(flatten)]
    range: Range,
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum Kind {
    /// FOCUS 1.2, as CSV.
    Focus,
    /// A double-entry journal, as hledger and ledger read it.
    #[value(alias = "ledger", alias = "hledger")]
    Journal,
}

impl Export {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let client = ctx.client()?;
        let mut out = Vec::new();
        let mut costs = client.costs();
        let locale = Locale::of(&client, ctx.tenant()).await?;
        let (start_ms, end_ms) = self.range.read(&locale)?;
        let mut request = v1::GetUsageReportRequest {
            tenant_id: ctx.tenant(),
            start_ms,
            end_ms,
            group_by: vec!["day".into()],
        };
        let days = costs.get_usage_report(request.clone()).await?.into_inner();
        let tenant =
            client.tenants().get_tenant(v1::GetTenantRequest { tenant_id: ctx.tenant() }).await?.into_inner();
        let statement =
            |period: &str| v1::ListInvoicesRequest { tenant_id: ctx.tenant(), period: period.into() };
        let closed = Vec::from_iter(
            costs
                .list_invoices(statement(""))
                .await?
                .into_inner()
                .invoices
                .into_iter()
                .map(|invoice| invoice.period),
        );
        let account = export::Account {
            id: tenant.tenant_id,
            name: tenant.name,
            currency: locale.currency,
            zone: locale.zone,
            closed,
        };
        let bar = progress::items("exporting", days.rows.len());
        let mut rows = Vec::new();
        request.group_by = export::GROUP_BY.map(str::to_owned).into();
        // A day at a time, so that no answer has too many rows.
        for day in days.rows.iter().filter_map(|row| account.zone.day(&row.time)) {
            let day = account.zone.period(Period::Day, day);
            request.start_ms = day.start.0.max(days.start_ms);
            request.end_ms = day.end.0.min(days.end_ms);
            rows.extend(costs.get_usage_report(request.clone()).await?.into_inner().rows);
            bar.inc(1);
        }
        bar.finish_and_clear();
        for period in &account.closed {
            if (days.start_ms + 1..=days.end_ms).contains(&account.zone.month(period)?.end.0) {
                for invoice in costs.list_invoices(statement(period)).await?.into_inner().invoices {
                    rows.extend(export::discounts(&account, &invoice)?);
                }
            }
        }
        rows.sort_by(|a, b| a.time.cmp(&b.time));
        if self.format == Kind::Focus {
            export::focus_head(&mut out);
        }
        let write = if self.format == Kind::Focus { export::focus } else { export::journal };
        rows.iter().for_each(|row| write(&mut out, &account, row));
        if self.file.as_os_str() == "-" {
            return std::io::stdout().write_all(&out).map_err(Failure::of_output);
        }
        std::fs::write(&self.file, out).map_err(|error| {
            Failure::usage(
                format!("can't write {}: {error}", self.file.display()),
                "name a file in a folder that exists",
            )
        })?;
        let total = aesp_cost::decimal(rows.iter().map(|row| i128::from(row.cost_micros)).sum());
        ctx.console.value(
            &json!({ "file": self.file, "rows": rows.len(), "total": total, "currency": account.currency }),
        )
    }
}
