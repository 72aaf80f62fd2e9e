//! Checks what an upgrade's new names do to toolsets, policies and privacy rules, which hold tools by name.

use aesp_analysis::Review;
use aesp_catalog::Plan;
use aesp_governance::TenantView;
use aesp_privacy::{Mode, Settings};
use aesp_proto::{
    Error, ErrorCode, TenantId,
    v1::{ImportRefusal, UpgradeServerRequest},
};
use aesp_toolsets::{Lapse, Present, Renames, Widening};

use super::Catalog;
use crate::services::aside;

/// How many of a tenant's policies are searched for the earlier names.
const POLICIES: usize = 10_000;
const RULES_REMEDY: &str = "add the new names to the rules' tools and name_tools with aesp privacy enable --file, then upgrade again";

/// Returns which tool would be masked less under its new name. Rules that can't be read refuse every call.
fn escaped_rule(privacy: &Settings, renames: &Renames<'_>) -> Option<String> {
    if privacy.mode != Mode::Enforce {
        return None;
    }
    let rules = privacy.rules().ok()?;
    let [old, new] = renames.moves().find(|[old, new]| rules.weaken_on_rename(old, new))?;
    Some(format!("the privacy rules would mask less of {old} under its new name {new}"))
}

impl Catalog {
    /// Returns the plan and its warnings. Refuses one that would widen a toolset, or escape a `forbid` or a privacy rule; a dry run
    /// reports that among the plan's refusals.
    pub(super) async fn check_renames(
        &self,
        tenant: TenantId,
        asked: &UpgradeServerRequest,
        mut plan: Plan,
    ) -> Result<(Plan, Vec<String>), Error> {
        if plan.steps.is_empty() {
            return Ok((plan, Vec::new()));
        }
        if asked.dry_run && !asked.drafts_only {
            let conflicts = self.policy_conflicts(tenant, &plan).await?;
            plan.refused.extend(conflicts);
        }
        let view = self.base.views.get(tenant).await?;
        let present = Present::from(&*view);
        let privacy = view.tenant.config().privacy().clone();
        let view = TenantView::from(&*view);
        let listed = self.base.store.run(move |tx| {
            Box::pin(
                async move { Ok::<_, Error>(aesp_policy::list_policies(tx, tenant, None, POLICIES).await?) },
            )
        });
        let policies = listed.await?;
        let server = asked.name.clone();
        let is_dry_run = asked.dry_run;
        let predicts = asked.dry_run && !asked.drafts_only;
        let checked = aside::compute(move || {
            let renames = Renames::find(&present, &server, &plan);
            let widenings = renames.widenings();
            let mut warnings = if predicts { present.differences_after(&plan) } else { Vec::new() };
            let unmasked = escaped_rule(&privacy, &renames);
            let mut lapses = Vec::new();
            if renames.has_moves() {
                for policy in policies.iter().filter(|policy| policy.active.is_some()) {
                    let review = Review::of(&view, &policy.text);
                    match renames.lapse(&policy.name, &review.forbid_references) {
                        Some(lapse) => lapses.push(lapse),
                        None => warnings.extend(renames.policy_warning(&policy.name, &review.references)),
                    }
                }
            }
            warnings.extend(renames.toolset_warnings());
            let losses = renames.losses();
            warnings.extend(losses.iter().map(|loss| loss.report(&mut plan)));
            plan.refused.extend(widenings.iter().map(Widening::to_wire));
            plan.refused.extend(lapses.iter().map(Lapse::to_wire));
            plan.refused.extend(unmasked.iter().map(|cause| ImportRefusal {
                name: "privacy.rules".to_owned(),
                reason: format!("{cause}; {RULES_REMEDY}"),
            }));
            let refusal = Widening::check_none(&widenings).and_then(|()| Lapse::check_none(&lapses));
            let refusal = refusal.and(unmasked.map_or(Ok(()), |cause| {
                Err(Error::new(ErrorCode::StateConflict, cause).remedy(RULES_REMEDY))
            }));
            let verdict = if is_dry_run { Ok(()) } else { refusal };
            Ok(verdict.map(|()| (plan, warnings)))
        });
        checked.await?
    }

    /// Returns the changed tools whose activation would be refused, because a policy reads an argument that they no longer show.
    async fn policy_conflicts(&self, tenant: TenantId, plan: &Plan) -> Result<Vec<ImportRefusal>, Error> {
        let mut conflicts = Vec::new();
        for step in &plan.steps {
            let Some(target) = &step.target else { continue };
            if step.from.is_none() {
                continue;
            }
            let checked = Box::pin(self.analyser.check_contract(tenant, &target.contract)).await;
            let Err(error) = checked else { continue };
            if error.code() != ErrorCode::StateConflict {
                return Err(error);
            }
            let reason = format!("{}; {}", error.message(), error.remediation().unwrap_or_default());
            conflicts.push(ImportRefusal { name: format!("policy on {}", step.name), reason });
        }
        Ok(conflicts)
    }
}
