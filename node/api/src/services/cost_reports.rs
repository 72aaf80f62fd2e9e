//! Filtered cost reports, and the platform's report across tenants.

use std::collections::BTreeMap;

use aesp_call::{Caller, Granted, View};
use aesp_cost::{Dimension, PlatformCaveats, Span};
use aesp_proto::{Error, ErrorCode, PrincipalId, TenantId, Timestamp, v1};
use aesp_tenant::{Status, TenantRow};
use futures::future::join_all;

use super::{cost::Cost, cursor, limit};

/// The most tenants on a page. Each may wait for its roll-ups.
const MAX_TENANTS: usize = 100;
const AT_ONCE: usize = 16;
/// A page ends early once its tenants have this many rows.
const PAGE_ROWS: usize = 20_000;
/// Tells a platform's account from a tenant's of the same name.
const OPERATOR_PREFIX: &str = "platform/";
const UNNAMED_OPERATOR: &str = "platform operator";

/// A page of the report across tenants.
#[derive(Default)]
pub(super) struct PlatformPage {
    pub(super) costs: v1::PlatformCosts,
    pub(super) caveats: PlatformCaveats,
}

/// A tenant's report, and why it may differ from the tenant's statements.
struct TenantPart {
    report: v1::UsageReport,
    cuts_days: bool,
    lacks_discounts: bool,
}

impl PlatformPage {
    /// Adds a tenant, unless it has no charges. One tenant's fault doesn't hide the others' costs.
    fn add(&mut self, tenant: &TenantRow, read: Result<TenantPart, Error>) -> Result<(), Error> {
        let mut entry = v1::TenantUsageReport {
            tenant_id: tenant.id.to_string(),
            tenant: tenant.name.clone(),
            ..Default::default()
        };
        match read {
            Ok(part) => {
                // Also without rows: the cut may have taken all its charges.
                if part.cuts_days {
                    self.caveats.cut_days.push(tenant.name.clone());
                }
                if part.report.rows.is_empty() {
                    return Ok(());
                }
                if part.lacks_discounts {
                    self.caveats.full_prices.push(tenant.name.clone());
                }
                entry.report = Some(part.report);
            }
            Err(error) if error.code() == ErrorCode::InvalidRequest => return Err(error),
            Err(error) => entry.unavailable = error.message().to_owned(),
        }
        self.costs.tenants.push(entry);
        Ok(())
    }
}

/// Returns the values of a dimension that a tenant has now, with or without charges.
pub(super) fn current(view: &View, dimension: Dimension) -> Vec<String> {
    let principals = view.identity.principals();
    match dimension {
        Dimension::Principal | Dimension::User => principals.map(|one| one.id.to_string()).collect(),
        Dimension::Tool => view.catalog.all().map(|tool| tool.contract().name().to_owned()).collect(),
        Dimension::CostCenter | Dimension::Project => {
            let labels = principals.map(|one| view.cost_labels(one.id, None));
            let is_project = dimension == Dimension::Project;
            labels.map(|[center, project]| if is_project { project } else { center }).collect()
        }
        _ => Vec::new(),
    }
}

impl Cost {
    /// `operators` is the platform's view, if the reader may know its accounts. The tenant's own names come first.
    async fn resolved(
        &self,
        view: &View,
        operators: Option<&View>,
        filter: v1::CostFilter,
    ) -> Result<v1::CostFilter, Error> {
        let id_of = |name: &str| {
            let bare = name.strip_prefix(OPERATOR_PREFIX).unwrap_or(name);
            let operator = operators.and_then(|platform| platform.identity.by_name(bare));
            view.identity.by_name(name).or(operator).map(|principal| principal.id)
        };
        let resolving =
            self.costs.resolve_filter(&view.costs, filter, id_of, |dimension| current(view, dimension));
        Box::pin(resolving).await
    }

    pub(super) async fn usage_report(
        &self,
        reader: &Caller,
        view: &View,
        mut asked: v1::GetUsageReportRequest,
    ) -> Result<v1::UsageReport, Error> {
        let platform = self.base.views.get(TenantId::PLATFORM).await?;
        let is_operator = reader.tenant() == TenantId::PLATFORM;
        if let Some(filter) = asked.filter.take() {
            let operators = is_operator.then_some(&*platform);
            asked.filter = Some(self.resolved(view, operators, filter).await?);
        }
        let name_of = |id| view.identity.principal(id).map(|principal| principal.name.to_string());
        let mut report = self.costs.report(&view.costs, &asked, name_of).await?;
        Box::pin(self.name_operators(&platform, is_operator, &mut report.rows)).await?;
        Ok(v1::UsageReport { filter: asked.filter, ..report })
    }

    /// Names the rows that are charged to the platform's accounts. A tenant's reader learns only that they are operators.
    async fn name_operators(
        &self,
        platform: &View,
        shows_names: bool,
        rows: &mut [v1::UsageRow],
    ) -> Result<(), Error> {
        let mut names = BTreeMap::new();
        for row in rows.iter().filter(|row| row.principal.is_empty()) {
            let Ok(id) = row.principal_id.parse::<PrincipalId>() else { continue };
            let Some(operator) = platform.identity.principal(id) else { continue };
            let name = if shows_names {
                format!("{OPERATOR_PREFIX}{}", operator.name)
            } else {
                UNNAMED_OPERATOR.to_owned()
            };
            names.insert(id, name);
        }
        let names = Vec::from_iter(names);
        let names = self.costs.unerased(TenantId::PLATFORM, &names).await?;
        for row in rows {
            if let Some(name) = names.get(&row.principal_id) {
                row.principal.clone_from(name);
            }
        }
        Ok(())
    }

    pub(super) async fn chargeback(
        &self,
        view: &View,
        asked: v1::GetTenantCostsRequest,
    ) -> Result<v1::TenantCosts, Error> {
        let filter = v1::CostFilter { cost_centers: asked.cost_centers, ..Default::default() };
        let filter = self.resolved(view, None, filter).await?;
        let whole = self.costs.chargeback(&view.costs, asked.start_ms, asked.end_ms).await?;
        aesp_cost::only_cost_centers(whole, &filter.cost_centers)
    }

    /// Returns a page of the tenants that have charges. `granted` is for the platform.
    pub(super) async fn platform_costs(
        &self,
        granted: &Granted,
        asked: &v1::GetPlatformCostsRequest,
    ) -> Result<PlatformPage, Error> {
        let page = asked.page.clone().unwrap_or_default();
        let after = cursor::<TenantId>(&page)?;
        let most = limit(&page).min(MAX_TENANTS);
        let listed = self.base.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(aesp_tenant::list(tx, after, most).await?) })
        });
        let listed = listed.await?;
        let mut answer = PlatformPage::default();
        let mut done = 0;
        while done < listed.len() && row_count(&answer.costs.tenants) < PAGE_ROWS {
            let mut tenants = Vec::from_iter(listed.iter().skip(done).take(AT_ONCE));
            done += tenants.len();
            // A deleted tenant's sums went with its keys.
            tenants.retain(|tenant| tenant.status != Status::Deleted);
            let mut reads = Vec::new();
            for tenant in &tenants {
                reads.push(Box::pin(self.read_tenant(granted.caller(), granted.action(), tenant.id, asked)));
            }
            let reads = join_all(reads).await;
            for (tenant, read) in tenants.into_iter().zip(reads) {
                answer.add(tenant, read)?;
            }
        }
        if done < listed.len() || done == most {
            answer.costs.next_cursor = listed[done - 1].id.to_string();
        }
        answer.costs.totals = aesp_cost::currency_totals(&answer.costs.tenants)?;
        Ok(answer)
    }

    /// Reads as a request for this tenant alone does: policies decide for it, and its log has the read.
    async fn read_tenant(
        &self,
        caller: &Caller,
        action: &str,
        tenant: TenantId,
        asked: &v1::GetPlatformCostsRequest,
    ) -> Result<TenantPart, Error> {
        let granted = self.base.access.permit_tenant(caller, action, tenant).await?;
        let view = self.base.views.get(tenant).await?;
        let own = view.costs.own_request(asked)?;
        let report = Box::pin(self.usage_report(caller, &view, own)).await;
        let failure = report.as_ref().err().map(Error::code);
        self.base.was_read(&granted, "cost report".to_owned(), failure).await?;
        let report = report?;
        let range = Span { start: Timestamp(report.start_ms), end: Timestamp(report.end_ms) };
        let pending = Box::pin(self.costs.pending_discounts(&view.costs, range)).await?;
        Ok(TenantPart {
            report,
            cuts_days: view.costs.has_day_cut_by(asked),
            lacks_discounts: pending.is_some(),
        })
    }
}

fn row_count(tenants: &[v1::TenantUsageReport]) -> usize {
    tenants.iter().filter_map(|tenant| tenant.report.as_ref()).map(|report| report.rows.len()).sum()
}
