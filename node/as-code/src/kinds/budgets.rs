use std::collections::BTreeMap;

use aesp_node_command::{failure::Failure, page};
use aesp_proto::v1;

use crate::{
    budget::Terms,
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "budgets.toml";

pub(super) struct Budgets;

/// Names the principal, so that the file fits another tenant too.
async fn with_name(
    tenant: &Tenant,
    mut budget: v1::BudgetDefinition,
) -> Result<v1::BudgetDefinition, Failure> {
    if budget.scope() == v1::BudgetScope::Principal && !budget.target.is_empty() {
        budget.target = tenant.name(&budget.target).await?;
    }
    Ok(budget)
}

fn text(budgets: &[v1::BudgetDefinition]) -> String {
    to_toml(&BTreeMap::from_iter(budgets.iter().map(|budget| (&budget.name, Terms::of(budget)))))
}

impl Kind for Budgets {
    type Object = v1::BudgetDefinition;

    fn name(&self) -> &'static str {
        "budget"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Self::Object>, Failure> {
        let listed = page::all(async |page| {
            let request = v1::ListBudgetsRequest { tenant_id: tenant.id.clone(), page, ..Default::default() };
            let answer = tenant.client.costs().list_budgets(request).await?.into_inner();
            Ok((answer.budgets, answer.next_cursor))
        });
        let mut all = Vec::new();
        for budget in listed.await?.into_iter().filter_map(|status| status.budget) {
            all.push(with_name(tenant, budget).await?);
        }
        Ok(all)
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Self::Object>, Failure> {
        let locale = super::cost_settings::locale(tenant, folder).await?;
        let mut all = Vec::new();
        for (name, terms) in folder.toml::<BTreeMap<String, Terms>>(FILE)? {
            let budget = terms
                .over(&name, None, &locale)
                .map_err(|failure| failure.about(format!("{FILE}: {name}")))?;
            all.push(with_name(tenant, budget).await?);
        }
        Ok(all)
    }

    fn key(&self, budget: &Self::Object) -> String {
        budget.name.clone()
    }

    fn text(&self, budget: &Self::Object) -> String {
        text(std::slice::from_ref(budget))
    }

    fn files(&self, all: &[Self::Object]) -> Files {
        vec![(FILE.to_owned(), text(all))]
    }

    async fn put(
        &self,
        tenant: &Tenant,
        wanted: Self::Object,
        held: Option<Self::Object>,
    ) -> Result<(), Failure> {
        let request = v1::CreateBudgetRequest {
            tenant_id: tenant.id.clone(),
            budget: Some(wanted),
            replace: held.is_some(),
        };
        tenant.client.costs().create_budget(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Self::Object) -> Result<(), Failure> {
        tenant
            .client
            .costs()
            .delete_budget(v1::DeleteBudgetRequest { tenant_id: tenant.id.clone(), name: held.name })
            .await?;
        Ok(())
    }
}
