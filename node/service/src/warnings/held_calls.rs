//! Warns of a workflow for calls that holds none. Its `when` selects no calls by itself: a policy or a budget has to name it.
//! Also warns of held calls that nobody could decide on.

use aesp_call::View;
use aesp_governance::{Sort, THREAT_WORKFLOW, Workflow};
use aesp_policy::{NameKind, Reference};
use aesp_proto::{Error, TenantId, v1::ListBudgetsRequest};

use super::Base;

/// How many budgets are searched. A tenant with more gets no warning.
const MAX_BUDGETS: usize = 1_000;

impl Base {
    pub(super) async fn unused_for_calls(
        &self,
        view: &View,
        workflow: &Workflow,
    ) -> Result<Vec<String>, Error> {
        let name = workflow.name.as_str();
        if !workflow.sorts.contains(&Sort::Call) || name == THREAT_WORKFLOW {
            return Ok(Vec::new());
        }
        let is_in_policy =
            view.policy.mentions().references.contains(&Reference::new(NameKind::Workflow, name));
        if is_in_policy || self.may_be_in_budget(view, name).await? {
            return Ok(Vec::new());
        }
        Ok(vec![format!(
            "the workflow {name:?} holds no calls, because no active policy and no budget names it; \
             put @approval({name:?}) on a forbid for those calls"
        )])
    }

    /// Warns if calls are held for an administrator whom the tenant lacks.
    pub(super) async fn without_approver(&self, tenant: TenantId, view: &View) -> Result<Vec<String>, Error> {
        let Some(warning) = aesp_call::no_administrator_decides(view, self.clock.now()) else {
            return Ok(Vec::new());
        };
        let listed = self.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(aesp_governance::list_workflows(tx, tenant).await?) })
        });
        let has_workflow = listed.await?.iter().any(|(_, workflow)| workflow.name == THREAT_WORKFLOW);
        Ok(if has_workflow { Vec::new() } else { vec![warning] })
    }

    async fn may_be_in_budget(&self, view: &View, workflow: &str) -> Result<bool, Error> {
        let request = ListBudgetsRequest::default();
        let now = self.clock.now();
        let listed = self
            .store
            .run_borrowing(|tx| Box::pin(aesp_cost::budgets(tx, &view.costs, &request, "", MAX_BUDGETS, now)))
            .await?;
        let mut budgets = listed.budgets.iter().filter_map(|status| status.budget.as_ref());
        Ok(!listed.next_cursor.is_empty() || budgets.any(|budget| budget.approval_workflow == workflow))
    }
}
