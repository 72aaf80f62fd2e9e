//! Prices, budgets, cost reports and statements.

use std::sync::Arc;

use aesp_call::{Granted, View};
use aesp_cost::{Attribution, Costs, Inventory, Span};
use aesp_governance::Sort;
use aesp_proto::{
    Error, ErrorCode, PrincipalId, SessionId, TenantId, Timestamp,
    v1::{
        self, EventType, Outcome, enterprise_cost_management_service_server::EnterpriseCostManagementService,
    },
    warning,
};
use aesp_runtime::Runtimes;
use serde_json::json;
use tonic::{Request, Response, Status};

use super::{
    Base,
    cost_assignments::assignments,
    enter,
    governed::{content, known},
    parse,
    warnings::cost::{budget_warnings, card_warnings, checked, correction_warnings, share_warnings},
};

/// What calls cost, and what they may.
pub struct Cost {
    pub(super) base: Base,
    pub(super) cluster: aesp_cluster::Cluster,
    pub(super) costs: Costs,
    pub(super) runtimes: Runtimes,
}

pub(super) fn principal(view: &View, named: &str) -> Result<PrincipalId, Error> {
    view.identity.by_name(named.trim()).map(|principal| principal.id).ok_or_else(|| {
        Error::new(ErrorCode::NotFound, format!("there is no principal {named:?}"))
            .remedy("list them: aesp account list")
    })
}

impl Cost {
    async fn enter<T: Sync>(
        &self,
        request: Request<T>,
        tenant: fn(&T) -> &String,
    ) -> Result<(Granted, T, Arc<View>), Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, tenant(&entry.message)).await?;
        let view = self.base.views.get(granted.tenant()).await.map_err(Error::from)?;
        Ok((granted, entry.message, view))
    }

    /// Records a read, and answers it if that is still permitted.
    async fn answer<T>(
        &self,
        granted: &Granted,
        resource: &str,
        read: Result<T, Error>,
    ) -> Result<Response<T>, Status> {
        self.base.was_read(granted, resource.to_owned(), read.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(read?))
    }
}

impl EnterpriseCostManagementService for Cost {
    async fn record_usage(
        &self,
        request: Request<v1::RecordUsageRequest>,
    ) -> Result<Response<v1::RecordUsageResponse>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let usage = asked.event.unwrap_or_default();
        let resource = format!("usage:{}", usage.resource_type);
        let recorded = async {
            let own = granted.caller().principal_id();
            let principal =
                if usage.principal_id.is_empty() { own } else { principal(&view, &usage.principal_id)? };
            let session =
                (!usage.session_id.is_empty()).then(|| parse::<SessionId>(&usage.session_id)).transpose()?;
            let [cost_center, project] = view.cost_labels(principal, None);
            let mut to =
                Attribution { principal, user: None, session, tool: String::new(), cost_center, project };
            let events = vec![granted.event(EventType::DataAccess, Outcome::Success, &resource)];
            let name = view
                .identity
                .principal(principal)
                .map_or_else(|| principal.to_string(), |one| one.name.to_string());
            let warnings = Box::pin(self.costs.backdate(&view.costs, &usage, &name, &mut to)).await?;
            let recording = self.costs.record_usage(&view.costs, &usage, &asked.idempotency_key, to, events);
            let answer = Box::pin(recording).await?;
            let warnings = if answer.replayed { Vec::new() } else { warnings };
            Ok::<_, Error>(warning::respond(answer, &warnings))
        };
        Ok(self.base.settled(&granted, EventType::DataAccess, &resource, recorded.await).await?)
    }

    async fn get_usage_report(
        &self,
        request: Request<v1::GetUsageReportRequest>,
    ) -> Result<Response<v1::UsageReport>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let as_billed = asked.as_billed;
        let report = Box::pin(self.usage_report(granted.caller(), &view, asked)).await;
        let report = self.answer(&granted, "cost report", report).await?.into_inner();
        let mut warnings = Vec::new();
        if as_billed {
            let range = Span { start: Timestamp(report.start_ms), end: Timestamp(report.end_ms) };
            warnings.extend(Box::pin(self.costs.pending_discounts(&view.costs, range)).await?);
        }
        Ok(warning::respond(report, &warnings))
    }

    async fn get_tenant_costs(
        &self,
        request: Request<v1::GetTenantCostsRequest>,
    ) -> Result<Response<v1::TenantCosts>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let costs = Box::pin(self.chargeback(&view, asked)).await;
        let costs = self.answer(&granted, "chargeback", costs).await?.into_inner();
        let range = Span { start: Timestamp(costs.start_ms), end: Timestamp(costs.end_ms) };
        let partial = Box::pin(self.costs.partial_chargeback(&view.costs, range)).await?;
        let mut warnings = Vec::from_iter(partial);
        warnings.extend(Box::pin(self.costs.pending_discounts(&view.costs, range)).await?);
        Ok(warning::respond(costs, &warnings))
    }

    async fn get_platform_costs(
        &self,
        request: Request<v1::GetPlatformCostsRequest>,
    ) -> Result<Response<v1::PlatformCosts>, Status> {
        let entry = enter(request)?;
        let access = &self.base.access;
        let granted = access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let listing = access.permit_tenant(&entry.caller, "tenant.list", TenantId::PLATFORM).await?;
        let costs = Box::pin(self.platform_costs(&granted, &entry.message)).await;
        access.still(&listing).await?;
        let page = self.answer(&granted, "platform cost report", costs).await?.into_inner();
        Ok(warning::respond(page.costs, &page.caveats.warnings()))
    }

    async fn create_budget(
        &self,
        request: Request<v1::CreateBudgetRequest>,
    ) -> Result<Response<v1::BudgetDefinition>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let wanted = asked.budget.unwrap_or_default();
        let budget = Box::pin(self.put_budget(&granted, &view, wanted, asked.replace)).await?;
        let warnings =
            Box::pin(budget_warnings(&self.base, &self.costs, granted.tenant(), &view, &budget)).await;
        Ok(warning::respond(budget, &warnings))
    }

    async fn set_budget_alerts(
        &self,
        request: Request<v1::SetBudgetAlertsRequest>,
    ) -> Result<Response<v1::BudgetDefinition>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let budget = self
            .base
            .checked(&granted, &format!("budget:{}", asked.name), view.costs.budget(&asked.name))
            .await?;
        let wanted = v1::BudgetDefinition {
            alert_thresholds: asked.alert_thresholds,
            ..budget.to_wire(granted.tenant(), view.costs.settings())
        };
        Ok(Response::new(Box::pin(self.put_budget(&granted, &view, wanted, true)).await?))
    }

    async fn delete_budget(
        &self,
        request: Request<v1::DeleteBudgetRequest>,
    ) -> Result<Response<v1::BudgetDefinition>, Status> {
        let (granted, asked, _) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        let resource = format!("budget:{}", asked.name);
        let wanted = known(Sort::Budget, &resource, json!({ "delete": asked.name }));
        let deleted = self.base.governed(&granted, resource, wanted, move |tx| {
            let name = asked.name.clone();
            Box::pin(async move { aesp_cost::delete_budget(tx, tenant, &name).await })
        });
        Ok(Response::new(deleted.await?))
    }

    async fn list_budgets(
        &self,
        request: Request<v1::ListBudgetsRequest>,
    ) -> Result<Response<v1::ListBudgetsResponse>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let listed = Box::pin(self.budget_page(&granted, &view, asked)).await;
        self.answer(&granted, "budgets", listed).await
    }

    async fn get_cost_forecast(
        &self,
        request: Request<v1::GetCostForecastRequest>,
    ) -> Result<Response<v1::CostForecast>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        self.answer(&granted, "cost forecast", self.costs.forecast(&view.costs, asked.days).await).await
    }

    async fn get_cost_recommendations(
        &self,
        request: Request<v1::GetCostRecommendationsRequest>,
    ) -> Result<Response<v1::CostRecommendations>, Status> {
        let (granted, _, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let runtimes = self.runtimes.list_everywhere(Some(granted.tenant())).await;
        let quota = view.tenant.row().quotas.calls_per_second;
        let calls_per_second =
            Some(quota).filter(|quota| *quota != aesp_tenant::Quotas::default().calls_per_second);
        let found = self
            .costs
            .recommend(&view.costs, Inventory { catalog: &view.catalog, runtimes, calls_per_second });
        self.answer(&granted, "cost recommendations", found.await).await
    }

    async fn generate_invoice(
        &self,
        request: Request<v1::GenerateInvoiceRequest>,
    ) -> Result<Response<v1::Invoice>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let resource = format!("statement:{}", asked.period);
        let closed = Box::pin(self.costs.close(&view.costs, &asked.period, granted.changed(&resource))).await;
        Ok(Response::new(self.base.checked(&granted, &resource, closed).await?))
    }

    async fn create_cost_correction(
        &self,
        request: Request<v1::CreateCostCorrectionRequest>,
    ) -> Result<Response<v1::CreateCostCorrectionResponse>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let correction = asked.correction.clone().unwrap_or_default();
        let answer = Box::pin(self.correct(&granted, &view, asked)).await?;
        let warnings = correction_warnings(&self.costs, granted.tenant(), &view, &correction, &answer);
        let warnings = checked(Box::pin(warnings).await);
        Ok(warning::respond(answer, &warnings))
    }

    async fn list_invoices(
        &self,
        request: Request<v1::ListInvoicesRequest>,
    ) -> Result<Response<v1::ListInvoicesResponse>, Status> {
        let (granted, asked, _) = self.enter(request, |asked| &asked.tenant_id).await?;
        let listed = self
            .base
            .store
            .run_borrowing(|tx| Box::pin(aesp_cost::statements(tx, granted.tenant(), &asked.period)));
        self.answer(&granted, "statements", listed.await).await
    }

    async fn create_rate_card(
        &self,
        request: Request<v1::CreateRateCardRequest>,
    ) -> Result<Response<v1::RateCard>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let card = Arc::new(asked.card.unwrap_or_default());
        self.base.checked(&granted, "rate-card", aesp_cost::check_caps(&card, &view.catalog)).await?;
        let wanted = known(Sort::Budget, "rate-card", content("RateCard", &*card)?);
        let added = self.base.governed(&granted, "rate-card".into(), wanted, move |tx| {
            let card = Arc::clone(&card);
            Box::pin(async move { aesp_cost::add_card(tx, tenant, &card, now).await })
        });
        let added = added.await?;
        // First, because only some warnings reach the client.
        let recorded = Box::pin(self.costs.recorded_under(&view.costs, &added, now)).await;
        let mut warnings = checked(recorded.map(Vec::from_iter));
        warnings.extend(checked(view.costs.schedule_warnings(&added, now)));
        warnings.extend(Box::pin(card_warnings(&self.base, &self.costs, tenant, &view, &added)).await);
        Ok(warning::respond(added, &warnings))
    }

    async fn delete_rate_card(
        &self,
        request: Request<v1::DeleteRateCardRequest>,
    ) -> Result<Response<v1::RateCard>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let version = asked.version;
        let wanted = known(Sort::Budget, "rate-card", json!({ "delete": version }));
        let deleted = self.base.governed(&granted, format!("rate-card:{version}"), wanted, move |tx| {
            Box::pin(aesp_cost::delete_card(tx, tenant, version, now))
        });
        let deleted = deleted.await?;
        Ok(warning::respond(deleted, view.costs.gap_without(version).as_slice()))
    }

    async fn list_rate_cards(
        &self,
        request: Request<v1::ListRateCardsRequest>,
    ) -> Result<Response<v1::ListRateCardsResponse>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        self.answer(
            &granted,
            "rate cards",
            aesp_cost::cards(&view.costs, asked.version, self.base.clock.now()),
        )
        .await
    }

    async fn get_cost_settings(
        &self,
        request: Request<v1::GetCostSettingsRequest>,
    ) -> Result<Response<v1::CostSettings>, Status> {
        let (granted, _, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        self.answer(&granted, "cost settings", Ok(view.costs.settings().to_wire())).await
    }

    async fn set_cost_settings(
        &self,
        request: Request<v1::SetCostSettingsRequest>,
    ) -> Result<Response<v1::CostSettings>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        let settings = asked.settings.unwrap_or_default();
        let wanted = known(Sort::Budget, "cost-settings", content("CostSettings", &settings)?);
        let set = self.base.governed(&granted, "cost-settings".into(), wanted, move |tx| {
            let settings = settings.clone();
            Box::pin(async move { aesp_cost::set_settings(tx, tenant, &settings).await })
        });
        let set = set.await?;
        let moved = Box::pin(self.costs.dated_in_old_zone(&view.costs, &set.time_zone)).await;
        let mut warnings = checked(moved.map(Vec::from_iter));
        warnings.extend(view.costs.budgets_in_old_zone(&set.time_zone));
        let unconverted = Box::pin(self.costs.unconverted(&view.costs, &set.currency)).await;
        warnings.extend(checked(unconverted.map(Vec::from_iter)));
        warnings.extend(checked(Box::pin(share_warnings(&self.costs, tenant, &view, &set)).await));
        Ok(warning::respond(set, &warnings))
    }

    async fn assign_cost_center(
        &self,
        request: Request<v1::AssignCostCenterRequest>,
    ) -> Result<Response<v1::CostAssignment>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        let assignment = asked.assignment.unwrap_or_default();
        Ok(Box::pin(self.assign(granted, &view, assignment)).await?)
    }

    async fn list_cost_assignments(
        &self,
        request: Request<v1::ListCostAssignmentsRequest>,
    ) -> Result<Response<v1::ListCostAssignmentsResponse>, Status> {
        let (granted, asked, view) = self.enter(request, |asked| &asked.tenant_id).await?;
        self.answer(&granted, "cost assignments", assignments(&view, asked)).await
    }

    async fn rebuild_cost_ledger(
        &self,
        request: Request<v1::RebuildCostLedgerRequest>,
    ) -> Result<Response<v1::RebuildCostLedgerResponse>, Status> {
        let (granted, _, _) = self.enter(request, |asked| &asked.tenant_id).await?;
        let tenant = granted.tenant();
        self.base
            .commit(&granted, "cost-ledger".into(), move |tx| Box::pin(aesp_cost::rebuild(tx, tenant)))
            .await?;
        Ok(Response::new(v1::RebuildCostLedgerResponse {}))
    }
}
