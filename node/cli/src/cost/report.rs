//! Reports and exports of a time range.

use std::{io::Write, path::PathBuf};

use aesp_cost::{Period, Span, Zone, decimal, dimension, export};
use aesp_proto::{Timestamp, v1};
use clap::{Args, ValueEnum};
use serde_json::json;

use super::{
    Locale,
    filter::{Filter, ignored},
    range::{self, Range},
    table, tenants,
};
use crate::{console::Format, context::Context, failure::Failure, progress, render::to_json};

#[derive(Args, Debug)]
pub(crate) struct Report {
    /// Any of principal, user, tool, session, cost-center, project, unit, adjusts, category, reason, and one of hour, day and month
    /// [default: tool; with --all-tenants, none].
    #[arg(long, value_delimiter = ',')]
    by: Vec<String>,
    /// Show each cost centre's total after shared costs are split.
    #[arg(long, conflicts_with = "by")]
    chargeback: bool,
    /// Show every tenant's costs, with a total for each currency. It is for the platform's accounts. Dates are then in UTC, and --month is each tenant's own.
    #[arg(long, conflicts_with = "chargeback")]
    all_tenants: bool,
    #[command(flatten)]
    range: Range,
    /// Write CSV.
    #[arg(long)]
    csv: bool,
    #[command(flatten)]
    filter: Filter,
}

impl Report {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        if self.all_tenants {
            return Box::pin(self.of_all_tenants(ctx)).await;
        }
        let client = ctx.client()?;
        let tenant_id = ctx.tenant();
        let asked = self.range.read(&Locale::of(&client, ctx.tenant()).await?)?;
        let start_ms = asked.start.0;
        let end_ms = asked.end.0;
        let mut group_by = Vec::from_iter(self.by.iter().map(|name| dimension(name)));
        if group_by.is_empty() {
            group_by.push("tool".into());
        }
        let (value, items, columns) = if self.chargeback {
            let cost_centers = self.filter.into_cost_centers()?;
            let request = v1::GetTenantCostsRequest { tenant_id, start_ms, end_ms, cost_centers };
            let answer = chargeback(&client, request).await?;
            (
                to_json("TenantCosts", &answer)?,
                "cost_centers",
                vec!["cost_center", "direct", "shared", "total"],
            )
        } else {
            let filter = self.filter.into_wire();
            let is_filtered = filter.is_some();
            let request = v1::GetUsageReportRequest {
                tenant_id,
                start_ms,
                end_ms,
                group_by: group_by.clone(),
                filter,
                as_billed: true,
            };
            let answer = client.costs().get_usage_report(request).await?.into_inner();
            if is_filtered && answer.filter.is_none() {
                return Err(ignored());
            }
            (to_json("UsageReport", &answer)?, "rows", table::columns(&group_by))
        };
        let bound = |name: &str| Timestamp(value[name].as_i64().unwrap_or_default());
        let covered = Span { start: bound("start_ms"), end: bound("end_ms") };
        range::warn_if_rounded(ctx, asked, covered);
        if ctx.console.format == Format::Json && !self.csv {
            return ctx.console.value(&value);
        }
        let rows = table::rows(&value, items);
        if self.csv {
            return table::write_csv(&rows, &columns);
        }
        table::show(ctx, rows, &columns)?;
        let start = covered.start.rfc3339().unwrap_or_default();
        let end = covered.end.rfc3339().unwrap_or_default();
        let total = decimal(value["total_micros"].as_i64().unwrap_or_default().into());
        let currency = value["currency"].as_str().unwrap_or_default();
        ctx.console.note(&format!("Total: {total} {currency}, from {start} to {end}"))
    }

    async fn of_all_tenants(self, ctx: &Context) -> Result<(), Failure> {
        if self.filter.into_wire().is_some() {
            return Err(Failure::usage(
                "--all-tenants takes no filter, because names belong to one tenant",
                "group by that dimension with --by, or choose a tenant with -t NAME",
            ));
        }
        let mut request = v1::GetPlatformCostsRequest {
            group_by: self.by.iter().map(|name| dimension(name)).collect(),
            ..Default::default()
        };
        if let Some(month) = &self.range.month {
            // An empty month is no month on the wire.
            Zone::default().month(month)?;
            request.month.clone_from(month);
        } else {
            let utc = Locale { currency: String::new(), zone: Zone::default() };
            let asked = self.range.read(&utc)?;
            request.start_ms = asked.start.0;
            request.end_ms = asked.end.0;
        }
        tenants::report(ctx, &request, self.csv).await
    }
}

async fn chargeback(
    client: &aesp_sdk::Client,
    request: v1::GetTenantCostsRequest,
) -> Result<v1::TenantCosts, Failure> {
    let wanted = request.cost_centers.clone();
    let answer = client.costs().get_tenant_costs(request).await?.into_inner();
    let is_wanted = |row: &v1::CostCenterCost| wanted.iter().any(|name| name.trim() == row.cost_center);
    if wanted.is_empty() || answer.cost_centers.iter().all(is_wanted) { Ok(answer) } else { Err(ignored()) }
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
        let mut costs = client.costs();
        let locale = Locale::of(&client, ctx.tenant()).await?;
        let asked = self.range.read(&locale)?;
        let mut request = v1::GetUsageReportRequest {
            tenant_id: ctx.tenant(),
            start_ms: asked.start.0,
            end_ms: asked.end.0,
            group_by: vec!["day".into()],
            filter: None,
            as_billed: true,
        };
        let tenant =
            client.tenants().get_tenant(v1::GetTenantRequest { tenant_id: ctx.tenant() }).await?.into_inner();
        // First, so that no row has the id of a statement whose discounts are missing.
        let statements = v1::ListInvoicesRequest { tenant_id: ctx.tenant(), period: String::new() };
        let statements = costs.list_invoices(statements).await?.into_inner().invoices;
        let closed = Vec::from_iter(statements.into_iter().map(|statement| statement.period));
        let days = costs.get_usage_report(request.clone()).await?.into_inner();
        let covered = Span { start: Timestamp(days.start_ms), end: Timestamp(days.end_ms) };
        range::warn_if_rounded(ctx, asked, covered);
        // Without an end, today's rows keep one period in every export, so that a later one replaces them.
        let end = if asked.end == range::DEFAULT { Timestamp(i64::MAX) } else { covered.end };
        let mut account = export::Account {
            id: tenant.tenant_id,
            name: tenant.name,
            currency: locale.currency,
            zone: locale.zone,
            range: Span { start: covered.start, end },
            closed,
            first_form: Vec::new(),
            without_symbols: Vec::new(),
            merged_accounts: Vec::new(),
            without_punctuation: Vec::new(),
        };
        Box::pin(note_earlier_forms(&client, &mut account, &days.rows)).await?;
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
        self.write(ctx, &account, &rows, covered)
    }

    fn write(
        &self,
        ctx: &Context,
        account: &export::Account,
        rows: &[v1::UsageRow],
        covered: Span,
    ) -> Result<(), Failure> {
        let mut out = Vec::new();
        match self.format {
            Kind::Focus => {
                export::focus_head(&mut out);
                rows.iter().for_each(|row| export::focus(&mut out, account, row));
            }
            Kind::Journal => {
                if let Some(warning) = export::shared_account(account, rows) {
                    ctx.warnings.show(&warning);
                }
                rows.iter().for_each(|row| export::journal(&mut out, account, row));
            }
        }
        if self.file.as_os_str() == "-" {
            return std::io::stdout().write_all(&out).map_err(Failure::of_output);
        }
        std::fs::write(&self.file, out).map_err(|error| {
            Failure::usage(
                format!("can't write {}: {error}", self.file.display()),
                "name a file in a folder that exists",
            )
        })?;
        let total = decimal(rows.iter().map(|row| i128::from(row.cost_micros)).sum());
        ctx.console.value(&json!({
            "file": self.file,
            "rows": rows.len(),
            "total": total,
            "currency": account.currency,
            "start_ms": covered.start.0,
            "end_ms": covered.end.0,
        }))
    }
}

/// Notes the closed months among `days` whose exports keep the form of an earlier release.
async fn note_earlier_forms(
    client: &aesp_sdk::Client,
    account: &mut export::Account,
    days: &[v1::UsageRow],
) -> Result<(), Failure> {
    for period in &account.closed {
        if !days.iter().any(|row| row.time.starts_with(period.as_str())) {
            continue;
        }
        let request = v1::ListInvoicesRequest { tenant_id: account.id.clone(), period: period.clone() };
        let found = client.costs().list_invoices(request).await?.into_inner().invoices;
        if found.iter().any(export::keeps_first_form) {
            account.first_form.push(period.clone());
        }
        if found.iter().any(export::lacks_symbols) {
            account.without_symbols.push(period.clone());
        }
        if found.iter().any(export::merges_accounts) {
            account.merged_accounts.push(period.clone());
        }
        if found.iter().any(export::replaces_punctuation) {
            account.without_punctuation.push(period.clone());
        }
    }
    Ok(())
}
