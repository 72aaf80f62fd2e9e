//! Assigns cost centres and projects to principals.

use aesp_call::{Granted, View};
use aesp_governance::Sort;
use aesp_proto::{Error, PrincipalId, v1, warning};
use tonic::Response;

use super::{
    cost::{Cost, principal},
    governed::{content, known},
    limit,
    warnings::cost::assignment_warnings,
};

/// Returns one page of the assignments that the request selects.
pub(super) fn assignments(
    view: &View,
    asked: v1::ListCostAssignmentsRequest,
) -> Result<v1::ListCostAssignmentsResponse, Error> {
    let page = asked.page.unwrap_or_default();
    let after: Option<PrincipalId> = super::optional(&page.cursor)?;
    let only = if asked.principal_id.is_empty() { None } else { Some(principal(view, &asked.principal_id)?) };
    let is_wanted = |id| only.is_none_or(|only| id == only) && after.is_none_or(|after| id > after);
    let mut assignments = view.costs.assignments(is_wanted);
    let limit = limit(&page);
    let mut next_cursor = String::new();
    if assignments.len() > limit {
        assignments.truncate(limit);
        next_cursor.clone_from(&assignments[limit - 1].principal_id);
    }
    Ok(v1::ListCostAssignmentsResponse { assignments, next_cursor })
}

impl Cost {
    pub(super) async fn assign(
        &self,
        granted: Granted,
        view: &View,
        assignment: v1::CostAssignment,
    ) -> Result<Response<v1::CostAssignment>, Error> {
        let tenant = granted.tenant();
        let id = self
            .base
            .checked(&granted, "principal:unknown", principal(view, &assignment.principal_id))
            .await?;
        let terms = content("CostAssignment", &assignment)?;
        let granted = granted.noting(vec![("assignment".into(), terms.to_string())]);
        let now = self.base.clock.now();
        let before = view.cost_labels(id, None);
        let noted = before.clone();
        let assigned = self.base.governed(
            &granted,
            format!("principal:{id}"),
            known(Sort::Budget, "cost-assignment", terms),
            move |tx| {
                let assignment = assignment.clone();
                let noted = noted.clone();
                Box::pin(async move {
                    aesp_cost::note_move(tx, tenant, id, noted, now).await?;
                    aesp_cost::assign(tx, tenant, id, &assignment).await
                })
            },
        );
        let assigned = assigned.await?;
        let warnings = assignment_warnings(view, &before, &assigned);
        Ok(warning::respond(assigned, &warnings))
    }
}
