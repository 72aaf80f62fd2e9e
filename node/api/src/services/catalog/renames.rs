//! Checks what an upgrade's new names do to toolsets and policies, which hold tools by name.

use aesp_analysis::Review;
use aesp_catalog::Plan;
use aesp_governance::TenantView;
use aesp_proto::{Error, TenantId, v1::UpgradeServerRequest};
use aesp_toolsets::{Present, Renames, Widening};

use super::Catalog;
use crate::services::aside;

/// How many of a tenant's policies are searched for the earlier names.
const POLICIES: usize = 10_000;

impl Catalog {
    /// Returns the plan and its warnings. Refuses one that would widen a toolset; a dry run reports that among the plan's refusals.
    pub(super) async fn check_renames(
        &self,
        tenant: TenantId,
        asked: &UpgradeServerRequest,
        mut plan: Plan,
    ) -> Result<(Plan, Vec<String>), Error> {
        if !plan.steps.iter().any(|step| step.from.is_none() && step.target.is_some()) {
            return Ok((plan, Vec::new()));
        }
        let view = self.base.views.get(tenant).await?;
        let present = Present::from(&*view);
        let view = TenantView::from(&*view);
        let listed = self.base.store.run(move |tx| {
            Box::pin(
                async move { Ok::<_, Error>(aesp_policy::list_policies(tx, tenant, None, POLICIES).await?) },
            )
        });
        let policies = listed.await?;
        let server = asked.name.clone();
        let is_dry_run = asked.dry_run;
        let checked = aside::compute(move || {
            let renames = Renames::find(&present, &server, &plan);
            let widenings = renames.widenings();
            let mut warnings = Vec::new();
            if renames.has_moves() {
                for policy in policies.iter().filter(|policy| policy.active.is_some()) {
                    let references = Review::of(&view, &policy.text).references;
                    warnings.extend(renames.policy_warning(&policy.name, &references));
                }
            }
            warnings.extend(renames.toolset_warnings());
            plan.refused.extend(widenings.iter().map(Widening::to_wire));
            let verdict = if is_dry_run { Ok(()) } else { Widening::check_none(&widenings) };
            Ok(verdict.map(|()| (plan, warnings)))
        });
        checked.await?
    }
}
