//! Warns of budgets that limit nothing and of rates that charge nothing.

use std::collections::BTreeSet;

use aesp_call::View;
use aesp_policy::{NameKind, Reference};
use aesp_proto::{
    TenantId, Timestamp, nearest,
    v1::{BudgetDefinition, BudgetScope, RateCard},
};

use super::{Base, MAX_MISSING};

/// How many unpriced tools a warning names.
const NAMED_UNPRICED: usize = 3;

pub(in crate::services) async fn budget_warnings(
    base: &Base,
    tenant: TenantId,
    view: &View,
    budget: &BudgetDefinition,
) -> Vec<String> {
    let subject = format!("the budget {:?}", budget.name);
    let mut warnings = Vec::new();
    if let Some(tool) = sole_tool(budget) {
        let references = BTreeSet::from([Reference::new(NameKind::Tool, tool)]);
        warnings = base.unknown_names(tenant, &subject, &references).await;
    }
    // A tool that doesn't exist needs no second warning.
    if warnings.is_empty() {
        warnings.extend(unpriced(view, budget, base.clock.now()));
    }
    warnings.extend(unknown_label(view, budget));
    if !budget.approval_workflow.is_empty() {
        let references = BTreeSet::from([Reference::new(NameKind::Workflow, &budget.approval_workflow)]);
        warnings.extend(base.unknown_names(tenant, &subject, &references).await);
    }
    if budget.scope() == BudgetScope::Session {
        warnings.push(format!(
            "{subject} counts by session, and a new session starts from nothing; to limit an agent, add a budget for its principal"
        ));
    }
    warnings
}

/// `card` is as it was stored.
pub(in crate::services) async fn card_warnings(
    base: &Base,
    tenant: TenantId,
    view: &View,
    card: &RateCard,
) -> Vec<String> {
    let tools: BTreeSet<Reference> =
        card.rates.iter().map(|rate| Reference::new(NameKind::Tool, &rate.tool)).collect();
    let mut warnings = base.unknown_names(tenant, "the rate card", &tools).await;
    warnings.extend(aesp_cost::idle_rates(card, &view.catalog).take(MAX_MISSING));
    warnings
}

fn sole_tool(budget: &BudgetDefinition) -> Option<&str> {
    (budget.scope() == BudgetScope::Tool && !budget.target.is_empty()).then_some(budget.target.as_str())
}

/// Warns of a budget for a cost centre or project that no account has.
fn unknown_label(view: &View, budget: &BudgetDefinition) -> Option<String> {
    let (kind, flag) = match budget.scope() {
        _ if budget.target.is_empty() => return None,
        BudgetScope::CostCenter => ("cost centre", "--cost-center"),
        BudgetScope::Project => ("project", "--project"),
        _ => return None,
    };
    let mut labels = BTreeSet::new();
    for principal in view.identity.principals() {
        let [center, project] = view.cost_labels(principal.id, None);
        let label = if budget.scope() == BudgetScope::Project { project } else { center };
        if label == budget.target {
            return None;
        }
        labels.insert(label);
    }
    let known: Vec<&str> = labels.iter().map(String::as_str).filter(|name| !name.is_empty()).collect();
    let remedy = match nearest(&budget.target, &known) {
        Some(name) => format!("did you mean {name:?}?"),
        None => format!("assign it: aesp cost assign ACCOUNT {flag} NAME"),
    };
    Some(format!(
        "the budget {:?} names the {kind} {:?}, but no account has it; {remedy}",
        budget.name, budget.target
    ))
}

/// Warns of the tools under a budget whose calls cost nothing, so that it never limits them.
fn unpriced(view: &View, budget: &BudgetDefinition, now: Timestamp) -> Option<String> {
    let mut tools: BTreeSet<&str> = match sole_tool(budget) {
        Some(tool) => BTreeSet::from([tool]),
        None => view.catalog.all().map(|tool| tool.contract().name()).collect(),
    };
    tools.retain(|tool| {
        let contract = view.catalog.find(tool, None).map(|found| found.contract());
        !view.costs.is_priced(tool, contract, now)
    });
    if tools.is_empty() {
        return None;
    }
    let mut named: Vec<String> = tools.iter().take(NAMED_UNPRICED).map(|tool| format!("{tool:?}")).collect();
    if tools.len() > NAMED_UNPRICED {
        named.push(format!("and {} more", tools.len() - NAMED_UNPRICED));
    }
    Some(format!(
        "the budget {:?} doesn't limit tools without a price: {}; add rates by call, second, byte or a unit that they report: aesp cost card add FILE",
        budget.name,
        named.join(", ")
    ))
}
