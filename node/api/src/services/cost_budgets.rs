//! Sets and lists budgets.

use std::sync::Arc;

use aesp_call::{Granted, View};
use aesp_cost::Budget;
use aesp_governance::Sort;
use aesp_proto::{
    Error,
    v1::{self, BudgetScope},
};

use super::{
    cost::{Cost, principal},
    governed::{content, known},
    limit,
    warnings::cost::note_unpriced,
};

impl Cost {
    pub(super) async fn put_budget(
        &self,
        granted: &Granted,
        view: &View,
        mut wanted: v1::BudgetDefinition,
        replace: bool,
    ) -> Result<v1::BudgetDefinition, Error> {
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let resource = format!("budget:{}", wanted.name);
        let before = if replace { view.costs.budget(&wanted.name).ok().cloned() } else { None };
        let prepared = async {
            if wanted.scope() == BudgetScope::Principal && !wanted.target.is_empty() {
                wanted.target = principal(view, &wanted.target)?.to_string();
            }
            let budget = Budget::from_wire(
                &wanted,
                before.as_deref(),
                view.costs.settings(),
                now,
                &self.base.entropy,
            )?;
            let is_new = before.as_ref().is_none_or(|before| before.id != budget.id);
            let mut opening = Vec::new();
            if is_new {
                let nodes = self.cluster.status().await?;
                let releases = Vec::from_iter(nodes.iter().map(|node| node.version.as_str()));
                budget.check_releases(&releases)?;
                opening = self.costs.opening(tenant, &budget, now).await?;
            }
            Ok::<_, Error>((Arc::new(budget), opening))
        };
        let (budget, opening) = self.base.checked(granted, &resource, prepared.await).await?;
        let stored = budget.to_wire(tenant, view.costs.settings());
        let terms = content(
            "BudgetDefinition",
            &v1::BudgetDefinition { budget_id: String::new(), ..stored.clone() },
        )?;
        let granted = granted.clone().noting(vec![("budget".into(), terms.to_string())]);
        let change = Arc::new((before, budget, opening));
        let changed = self.base.governed(
            &granted,
            resource.clone(),
            known(Sort::Budget, &resource, terms),
            move |tx| {
                let change = Arc::clone(&change);
                Box::pin(async move {
                    let (before, budget, opening) = &*change;
                    aesp_cost::put_budget(tx, tenant, before.as_deref(), budget, opening).await
                })
            },
        );
        changed.await?;
        Ok(stored)
    }

    pub(super) async fn budget_page(
        &self,
        granted: &Granted,
        view: &View,
        mut asked: v1::ListBudgetsRequest,
    ) -> Result<v1::ListBudgetsResponse, Error> {
        let page = asked.page.take().unwrap_or_default();
        let now = self.base.clock.now();
        let budget = view
            .costs
            .budget(&asked.name)
            .map(|budget| budget.to_wire(granted.tenant(), view.costs.settings()));
        match budget {
            _ if asked.target.is_empty() => {}
            Ok(budget) if budget.target.is_empty() && budget.scope() == BudgetScope::Principal => {
                asked.target = principal(view, &asked.target)?.to_string();
            }
            Ok(budget) if budget.target.is_empty() && budget.scope() != BudgetScope::Tenant => {}
            _ => {
                return Err(Error::invalid(
                    "a target goes with the name of a budget for each one of a scope",
                ));
            }
        }
        let listed = self
            .base
            .store
            .run_borrowing(|tx| {
                Box::pin(aesp_cost::budgets(tx, &view.costs, &asked, &page.cursor, limit(&page), now))
            })
            .await;
        let mut listed = listed?;
        note_unpriced(view, &mut listed.budgets, now);
        Ok(listed)
    }
}
