use std::collections::BTreeMap;

use aesp_node_command::{failure::Failure, page};
use aesp_proto::v1;
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "cost-assignments.toml";

pub(super) struct CostAssignments;

#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Assignment {
    /// The name of its table.
    #[serde(skip)]
    account: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    cost_center: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    project: String,
}

fn text(all: &[Assignment]) -> String {
    to_toml(&BTreeMap::from_iter(all.iter().map(|one| (&one.account, one))))
}

impl Kind for CostAssignments {
    type Object = Assignment;

    fn name(&self) -> &'static str {
        "cost assignment"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Assignment>, Failure> {
        let listed = page::all(async |page| {
            let request =
                v1::ListCostAssignmentsRequest { tenant_id: tenant.id.clone(), page, ..Default::default() };
            let listed = tenant.client.costs().list_cost_assignments(request).await?.into_inner();
            Ok((listed.assignments, listed.next_cursor))
        });
        let stored = listed.await?;
        let accounts = tenant.accounts().await?;
        let mut all = Vec::new();
        for one in stored {
            if let Some(account) = accounts.find(&one.principal_id) {
                all.push(Assignment {
                    account: account.into(),
                    cost_center: one.cost_center,
                    project: one.project,
                });
            }
        }
        Ok(all)
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Assignment>, Failure> {
        let accounts = tenant.accounts().await?;
        let mut all = Vec::new();
        for (account, one) in folder.toml::<BTreeMap<String, Assignment>>(FILE)? {
            if one.cost_center.is_empty() && one.project.is_empty() {
                let message = format!("{account:?} has neither cost_center nor project");
                return Err(
                    Failure::usage(message, "give one, or remove the table and use --prune").about(FILE)
                );
            }
            all.push(Assignment { account: accounts.named_in(FILE, &account)?, ..one });
        }
        Ok(all)
    }

    fn key(&self, one: &Assignment) -> String {
        one.account.clone()
    }

    fn text(&self, one: &Assignment) -> String {
        text(std::slice::from_ref(one))
    }

    fn files(&self, all: &[Assignment]) -> Files {
        vec![(FILE.to_owned(), text(all))]
    }

    async fn put(&self, tenant: &Tenant, wanted: Assignment, _: Option<Assignment>) -> Result<(), Failure> {
        let assignment = v1::CostAssignment {
            principal_id: wanted.account,
            cost_center: wanted.cost_center,
            project: wanted.project,
        };
        let request =
            v1::AssignCostCenterRequest { tenant_id: tenant.id.clone(), assignment: Some(assignment) };
        tenant.client.costs().assign_cost_center(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Assignment) -> Result<(), Failure> {
        self.put(tenant, Assignment { account: held.account, ..Default::default() }, None).await
    }
}
