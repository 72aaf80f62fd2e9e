//! The platform's report across tenants.

use std::collections::BTreeMap;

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
    for range in ranges(&costs.tenants) {
        ctx.console.note(&range)?;
    }
    Ok(())
}

/// Describes each range that a report covers, with its tenants if they differ in it.
fn ranges(tenants: &[v1::TenantUsageReport]) -> Vec<String> {
    let mut names_by_range = BTreeMap::<String, Vec<&str>>::new();
    for tenant in tenants {
        let Some(report) = &tenant.report else { continue };
        let start = Timestamp(report.start_ms).rfc3339().unwrap_or_default();
        let end = Timestamp(report.end_ms).rfc3339().unwrap_or_default();
        names_by_range.entry(format!("From {start} to {end}")).or_default().push(&tenant.tenant);
    }
    if names_by_range.len() == 1 {
        return names_by_range.into_keys().collect();
    }
    names_by_range.iter().map(|(range, names)| format!("{range}: {}", names.join(", "))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tenant(name: &str, start_ms: i64) -> v1::TenantUsageReport {
        let report = v1::UsageReport { start_ms, end_ms: 7_200_000, ..Default::default() };
        v1::TenantUsageReport { tenant: name.into(), report: Some(report), ..Default::default() }
    }

    #[test]
    fn tenants_are_named_where_their_ranges_differ() {
        let tenants = [tenant("a", 900_000), tenant("b", 900_000), tenant("c", 3_600_000)];
        assert_eq!(ranges(&tenants[..2]), ["From 1970-01-01T00:15:00Z to 1970-01-01T02:00:00Z"]);
        let differing = [
            "From 1970-01-01T00:15:00Z to 1970-01-01T02:00:00Z: a, b",
            "From 1970-01-01T01:00:00Z to 1970-01-01T02:00:00Z: c",
        ];
        assert_eq!(ranges(&tenants), differing);
    }
}
