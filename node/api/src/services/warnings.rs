//! Warns of settings that can have no effect, because what they name doesn't exist. They are stored all the same: it may come later.

use std::collections::BTreeSet;

use aesp_call::View;
use aesp_catalog::Filter;
use aesp_governance::{Approver, Sort, Workflow};
use aesp_policy::{NameKind, Reference, Role};
use aesp_proto::{
    Error, TenantId, Timestamp,
    v1::{BudgetDefinition, BudgetScope, ContractStatus},
};
use tracing::warn;

use super::Base;

/// How many missing names of one setting are looked into: each is compared with every name of its kind.
const MAX_MISSING: usize = 20;
/// How many unpriced tools a warning names.
const NAMED_UNPRICED: usize = 3;

impl Base {
    /// Returns a warning for each reference of `subject` that names nothing.
    pub(super) async fn unknown_names(
        &self,
        tenant: TenantId,
        subject: &str,
        references: &BTreeSet<Reference>,
    ) -> Vec<String> {
        if references.is_empty() {
            return Vec::new();
        }
        best_effort(Box::pin(self.find_unknown(tenant, subject, references)).await)
    }

    async fn find_unknown(
        &self,
        tenant: TenantId,
        subject: &str,
        references: &BTreeSet<Reference>,
    ) -> Result<Vec<String>, Error> {
        let view = self.views.get(tenant).await?;
        let doubtful: Vec<&Reference> =
            references.iter().filter(|reference| !is_in_view(&view, reference)).collect();
        let by_kind: Vec<&[&Reference]> = doubtful.chunk_by(|a, b| a.kind == b.kind).collect();
        let mut warnings = Vec::new();
        for same_kind in by_kind {
            let names = self.names_of(tenant, &view, same_kind[0].kind).await?;
            let known: Vec<&str> = names.iter().map(String::as_str).collect();
            let missing: Vec<&Reference> =
                same_kind.iter().copied().filter(|one| is_missing(one, &known)).take(MAX_MISSING).collect();
            for reference in missing {
                if !self.has_draft(tenant, reference).await? {
                    warnings.push(reference.warning(subject, &known));
                }
            }
        }
        Ok(warnings)
    }

    async fn names_of(
        &self,
        tenant: TenantId,
        view: &View,
        kind: NameKind,
    ) -> Result<BTreeSet<String>, Error> {
        Ok(match kind {
            NameKind::Tool => view.catalog.all().map(|tool| tool.contract().name().to_owned()).collect(),
            NameKind::Tag => view.catalog.all().flat_map(|tool| tool.contract().tags()).cloned().collect(),
            NameKind::Role => view.policy.roles().iter().map(|role| role.name.clone()).collect(),
            NameKind::Workflow => {
                let listed = self.store.run(move |tx| {
                    Box::pin(
                        async move { Ok::<_, Error>(aesp_governance::list_workflows(tx, tenant).await?) },
                    )
                });
                listed.await?.into_iter().map(|(_, workflow)| workflow.name).collect()
            }
            NameKind::AlertRule => {
                let listed = self.store.run(move |tx| {
                    Box::pin(async move { Ok::<_, Error>(aesp_alerts::rules(tx, tenant).await?.1) })
                });
                listed.await?.into_iter().map(|rule| rule.form.name).collect()
            }
            // The node's configuration has them: see `setting_warnings`.
            NameKind::Receiver => BTreeSet::new(),
        })
    }

    /// Tells whether a draft has the name or tag: controls are often set up before a tool is activated.
    async fn has_draft(&self, tenant: TenantId, reference: &Reference) -> Result<bool, Error> {
        let mut filter = Filter { status: ContractStatus::Draft, ..Filter::default() };
        match (reference.kind, reference.name.strip_suffix('*')) {
            (NameKind::Tool, Some(prefix)) => prefix.clone_into(&mut filter.name_prefix),
            (NameKind::Tool, None) => filter.names = Some(BTreeSet::from([reference.name.clone()])),
            (NameKind::Tag, _) => filter.tag.clone_from(&reference.name),
            _ => return Ok(false),
        }
        let page = self.listings.page(&self.store, tenant, filter, None, 1).await?;
        Ok(!page.contracts.is_empty())
    }

    pub(super) async fn role_warnings(&self, tenant: TenantId, role: &Role) -> Vec<String> {
        self.unknown_names(tenant, &format!("the role {:?}", role.name), &role.references()).await
    }

    pub(super) async fn workflow_warnings(&self, tenant: TenantId, workflow: &Workflow) -> Vec<String> {
        // Its names are those of every tenant.
        if workflow.everywhere {
            return Vec::new();
        }
        let Ok(view) = self.views.get(tenant).await else { return Vec::new() };
        let mut references = condition_references(&view, workflow);
        for stage in &workflow.stages {
            let escalated = stage.escalation.iter().flat_map(|(_, approvers)| approvers);
            for approver in stage.approvers.iter().chain(escalated) {
                if let Approver::Role(role) = approver {
                    references.insert(Reference::new(NameKind::Role, role));
                }
            }
        }
        self.unknown_names(tenant, &format!("the workflow {:?}", workflow.name), &references).await
    }

    pub(super) async fn budget_warnings(
        &self,
        tenant: TenantId,
        view: &View,
        budget: &BudgetDefinition,
    ) -> Vec<String> {
        let subject = format!("the budget {:?}", budget.name);
        let mut warnings = Vec::new();
        if let Some(tool) = sole_tool(budget) {
            let references = BTreeSet::from([Reference::new(NameKind::Tool, tool)]);
            warnings = self.unknown_names(tenant, &subject, &references).await;
        }
        // A tool that doesn't exist needs no second warning.
        if warnings.is_empty() {
            warnings.extend(unpriced(view, budget, self.clock.now()));
        }
        if !budget.approval_workflow.is_empty() {
            let references = BTreeSet::from([Reference::new(NameKind::Workflow, &budget.approval_workflow)]);
            warnings.extend(self.unknown_names(tenant, &subject, &references).await);
        }
        if budget.scope() == BudgetScope::Session {
            warnings.push(format!(
                "{subject} counts by session, and a new session starts from nothing; to limit an agent, add a budget for its principal"
            ));
        }
        warnings
    }

    /// Returns the warnings for the value that a key has now. `receivers` are those that the tenant may name.
    pub(super) async fn setting_warnings(
        &self,
        tenant: TenantId,
        key: &str,
        receivers: &[&str],
    ) -> Vec<String> {
        let Ok(view) = self.views.get(tenant).await else { return Vec::new() };
        let config = view.tenant.config();
        if key != aesp_threat::PLAYBOOKS {
            let references = of_kind(NameKind::Tool, &config.named_tools(key));
            return self.unknown_names(tenant, &format!("the setting {key}"), &references).await;
        }
        let playbooks: Vec<_> = config.threat().playbook_names().collect();
        let mut warnings = Vec::new();
        for names in playbooks {
            let subject = format!("the playbook {:?}", names.playbook);
            let (patterns, rules): (Vec<String>, Vec<String>) =
                names.rules.iter().cloned().partition(|name| name.contains('*'));
            warnings
                .extend(self.unknown_names(tenant, &subject, &of_kind(NameKind::AlertRule, &rules)).await);
            for pattern in patterns {
                warnings.push(format!(
                    "{subject} has {pattern:?} in its rules, which take no patterns; name each rule"
                ));
            }
            for receiver in names.receivers {
                if !receivers.contains(&receiver) {
                    warnings.push(Reference::new(NameKind::Receiver, receiver).warning(&subject, receivers));
                }
            }
        }
        warnings
    }
}

/// A change that was made isn't reported as failed for want of its warnings.
fn best_effort(warnings: Result<Vec<String>, Error>) -> Vec<String> {
    warnings.unwrap_or_else(|error| {
        warn!(%error, "failed to check the names in a setting");
        Vec::new()
    })
}

fn of_kind(kind: NameKind, names: &[String]) -> BTreeSet<Reference> {
    names.iter().map(|name| Reference::new(kind, name)).collect()
}

/// Finds the usual case without listing all names.
fn is_in_view(view: &View, reference: &Reference) -> bool {
    match reference.kind {
        _ if reference.name == "*" => true,
        NameKind::Tool => view.catalog.find(&reference.name, None).is_some(),
        NameKind::Role => view.policy.role(&reference.name).is_some(),
        _ => false,
    }
}

/// `known` is sorted.
fn is_missing(reference: &Reference, known: &[&str]) -> bool {
    let first = known.partition_point(|name| *name < reference.name.trim_end_matches('*'));
    known.get(first).is_none_or(|name| !reference.matches(name))
}

/// Returns the names in a workflow's conditions, if they can only be those of tools or roles.
fn condition_references(view: &View, workflow: &Workflow) -> BTreeSet<Reference> {
    let is_for = |sorts: &[Sort]| sorts.iter().any(|sort| workflow.sorts.contains(sort));
    if is_for(&[Sort::Policy, Sort::Configuration, Sort::Budget, Sort::Workflow, Sort::Override]) {
        return BTreeSet::new();
    }
    let of_tools = is_for(&[Sort::Contract, Sort::Call, Sort::Access]);
    let roles = if is_for(&[Sort::Role, Sort::Access]) { view.policy.roles() } else { Vec::new() };
    let kind = if of_tools { NameKind::Tool } else { NameKind::Role };
    let conditions = workflow.stages.iter().map(|stage| &stage.when).chain([&workflow.when]);
    let references = conditions.flat_map(|when| &when.names).map(|name| Reference::new(kind, name));
    references.filter(|reference| !roles.iter().any(|role| reference.matches(&role.name))).collect()
}

fn sole_tool(budget: &BudgetDefinition) -> Option<&str> {
    (budget.scope() == BudgetScope::Tool && !budget.target.is_empty()).then_some(budget.target.as_str())
}

/// Warns of the tools under a budget whose calls cost nothing, so that it never limits them.
fn unpriced(view: &View, budget: &BudgetDefinition, now: Timestamp) -> Option<String> {
    let mut tools: BTreeSet<&str> = match sole_tool(budget) {
        Some(tool) => BTreeSet::from([tool]),
        None => view.catalog.all().map(|tool| tool.contract().name()).collect(),
    };
    tools.retain(|tool| !view.costs.is_priced(tool, now));
    if tools.is_empty() {
        return None;
    }
    let mut named: Vec<String> = tools.iter().take(NAMED_UNPRICED).map(|tool| format!("{tool:?}")).collect();
    if tools.len() > NAMED_UNPRICED {
        named.push(format!("and {} more", tools.len() - NAMED_UNPRICED));
    }
    Some(format!(
        "the budget {:?} doesn't limit tools without a price: {}; add rates: aesp cost card add FILE",
        budget.name,
        named.join(", ")
    ))
}
