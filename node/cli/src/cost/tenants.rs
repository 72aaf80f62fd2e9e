//! The platform's report across tenants.

use aesp_cost::{Span, currency_totals, decimal, report_bound};
use aesp_proto::{Clock, SystemClock, Timestamp, v1};

use super::{range, table};
use crate::{console::Format, context::Context, failure::Failure, page, render::to_json};

/// Shows all pages. It fails after that if a tenant is missing, so that no script bills from a part.
pub(super) async fn report(
    ctx: &Context,
    request: &v1::GetPlatformCostsRequest,
    csv: bool,
) -> Result<(), Failure> {
    let client = ctx.client()?;
    let listed = page::all(async |page| {
        let request = v1::GetPlatformCostsRequest { page, ..request.clone() };
        let answer = client.costs().get_platform_costs(request).await?.into_inner();
        Ok((answer.tenants, answer.next_cursor))
    });
    let mut tenants = listed.await?;
    tenants.sort_by(|one, other| one.tenant.cmp(&other.tenant));
    warn_if_rounded(ctx, request, &tenants);
    let totals = currency_totals(&tenants)?;
    let costs = v1::PlatformCosts { tenants, totals, next_cursor: String::new() };
    if ctx.console.format == Format::Json && !csv {
        ctx.console.one("PlatformCosts", &costs)?;
    } else {
        write_rows(ctx, &costs, &request.group_by, csv)?;
    }
    let missing = Vec::from_iter(costs.tenants.iter().filter(|tenant| tenant.report.is_none()));
    let Some(first) = missing.first() else { return Ok(()) };
    let names = Vec::from_iter(missing.iter().map(|tenant| tenant.tenant.as_str())).join(", ");
    Err(Failure::local(
        format!("the report lacks {names}; of {}: {}", first.tenant, first.unavailable),
        format!("see the remedy with: aesp cost report -t {}", first.tenant),
    ))
}

fn warn_if_rounded(ctx: &Context, request: &v1::GetPlatformCostsRequest, tenants: &[v1::TenantUsageReport]) {
    let asked = Span { start: Timestamp(request.start_ms), end: Timestamp(request.end_ms) };
    let covered = match tenants.iter().find_map(|tenant| tenant.report.as_ref()) {
        Some(report) => Span { start: Timestamp(report.start_ms), end: Timestamp(report.end_ms) },
        // An answer without charges names no range.
        None => {
            let now = SystemClock.now();
            Span { start: report_bound(asked.start, now), end: report_bound(asked.end, now) }
        }
    };
    range::warn_if_rounded(ctx, asked, covered);
}

fn write_rows(
    ctx: &Context,
    costs: &v1::PlatformCosts,
    group_by: &[String],
    csv: bool,
) -> Result<(), Failure> {
    let mut rows = Vec::new();
    for tenant in &costs.tenants {
        let Some(report) = &tenant.report else { continue };
        for mut row in table::rows(&to_json("UsageReport", report)?, "rows") {
            row["tenant"] = tenant.tenant.as_str().into();
            rows.push(row);
        }
    }
    let mut columns = table::columns(group_by);
    columns.insert(0, "tenant");
    if csv {
        return table::write_csv(&rows, &columns);
    }
    columns.push("currency");
    table::show(ctx, rows, &columns)?;
    for total in &costs.totals {
        ctx.console.note(&format!("Total: {} {}", decimal(total.total_micros.into()), total.currency))?;
    }
    Ok(())
}
