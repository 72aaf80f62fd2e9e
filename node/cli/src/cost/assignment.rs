//! `aesp cost assign`.

use aesp_proto::v1;
use clap::Args;

use crate::{context::Context, failure::Failure, update::readable};

#[derive(Args, Debug)]
pub(crate) struct Assign {
    /// The account's name or id.
    principal: String,
    /// The cost centre that pays for its calls; "" for the one in its attributes.
    #[arg(long, alias = "cost-centre")]
    cost_center: Option<String>,
    /// The project that its calls belong to; "" for the one in its attributes.
    #[arg(long)]
    project: Option<String>,
}

impl Assign {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut costs = ctx.client()?.costs();
        let mut kept = v1::CostAssignment::default();
        if self.cost_center.is_some() != self.project.is_some() {
            let request = v1::ListCostAssignmentsRequest {
                tenant_id: ctx.tenant(),
                principal_id: self.principal.clone(),
                page: None,
            };
            let listed = costs.list_cost_assignments(request).await.map_err(Failure::from);
            let found = listed.map(|listed| listed.into_inner().assignments.pop());
            kept = readable(ctx, found, "the cost centre and project of an account")?.unwrap_or_default();
        }
        let assignment = v1::CostAssignment {
            principal_id: self.principal,
            cost_center: self.cost_center.unwrap_or(kept.cost_center),
            project: self.project.unwrap_or(kept.project),
        };
        let request = v1::AssignCostCenterRequest { tenant_id: ctx.tenant(), assignment: Some(assignment) };
        ctx.show("CostAssignment", costs.assign_cost_center(request).await?)
    }
}
