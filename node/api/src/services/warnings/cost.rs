//! Warns of budgets that limit nothing, of rates that charge nothing, and of mistyped names in corrections and shares.

use std::collections::BTreeSet;

use aesp_call::View;
use aesp_cost::{Costs, Dimension, decimal};
use aesp_policy::{NameKind, Reference};
use aesp_proto::{
    Error, TenantId, Timestamp, nearest,
    v1::{
        BudgetDefinition, BudgetPeriod, BudgetScope, BudgetStatus, CostAssignment, CostCorrection,
        CostSettings, CreateCostCorrectionResponse, RateCard,
    },
};

use super::Base;
use crate::services::cost_reports::current;

/// How many unpriced tools a warning names.
const NAMED_UNPRICED: usize = 3;

pub(in crate::services) async fn budget_warnings(
    base: &Base,
    costs: &Costs,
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
    } else if is_charged(costs, tenant, Dimension::Tool, &budget.target).await {
        // It is a resource from outside, whose usage may have its own cost.
        warnings.clear();
    }
    warnings.extend(starts_now(view, budget));
    if let Some(warning) = unknown_label(view, budget) {
        let dimension =
            if budget.scope() == BudgetScope::Project { Dimension::Project } else { Dimension::CostCenter };
        if !is_charged(costs, tenant, dimension, &budget.target).await {
            warnings.push(warning);
        }
    }
    warnings.extend(view.costs.uncounted(budget, base.clock.now()));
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
    costs: &Costs,
    tenant: TenantId,
    view: &View,
    card: &RateCard,
) -> Vec<String> {
    let mut tools: BTreeSet<Reference> =
        card.rates.iter().map(|rate| Reference::new(NameKind::Tool, &rate.tool)).collect();
    let mut warnings = base.unknown_names(tenant, "the rate card", &tools).await;
    // Usage from outside names resources that the catalogue lacks.
    if !warnings.is_empty() {
        let mut names: BTreeSet<String> = card.rates.iter().map(|rate| rate.tool.clone()).collect();
        names.retain(|name| view.catalog.find(name, None).is_none());
        if let Ok(uncharged) = Box::pin(costs.uncharged(tenant, Dimension::Tool, names)).await {
            tools = uncharged.iter().map(|name| Reference::new(NameKind::Tool, name)).collect();
            warnings = base.unknown_names(tenant, "the rate card", &tools).await;
        }
    }
    warnings.extend(aesp_cost::idle_rates(card, &view.catalog));
    warnings
}

/// Returns whether a charge has this name; false if the charges can't be read.
async fn is_charged(costs: &Costs, tenant: TenantId, dimension: Dimension, name: &str) -> bool {
    let names = BTreeSet::from([name.to_owned()]);
    Box::pin(costs.uncharged(tenant, dimension, names)).await.is_ok_and(|uncharged| uncharged.is_empty())
}

/// A change that was made isn't reported as failed for want of its warnings.
pub(in crate::services) fn checked(warnings: Result<Vec<String>, Error>) -> Vec<String> {
    warnings.unwrap_or_else(|error| {
        vec![format!("the change is made, but could not be compared with the charges: {}", error.message())]
    })
}

/// Warns of what a booked correction names and nothing has, says how to reverse it, and warns of the figures that it leaves.
pub(in crate::services) async fn correction_warnings(
    costs: &Costs,
    tenant: TenantId,
    view: &View,
    correction: &CostCorrection,
    booked: &CreateCostCorrectionResponse,
) -> Result<Vec<String>, Error> {
    let mut warnings = Vec::new();
    for (dimension, name) in [
        (Dimension::CostCenter, &correction.cost_center),
        (Dimension::Project, &correction.project),
        (Dimension::Tool, &correction.tool),
    ] {
        let names = BTreeSet::from([name.trim().to_owned()]);
        let known = current(view, dimension);
        warnings.extend(costs.unknown_names(tenant, "the correction", dimension, names, known).await?);
    }
    let month = if booked.adjusts.is_empty() { &booked.period } else { &booked.adjusts };
    warnings.extend(costs.empty_month(&view.costs, month).await?);
    if !warnings.is_empty() {
        warnings.push(format!(
            "the correction is booked for the statement of {}; to reverse it, give the same cost centre, project, tool and principal to: aesp cost adjust {} --month {month} --reason TEXT",
            booked.period,
            decimal(-i128::from(booked.cost_micros))
        ));
    }
    // A repeat would be advised to correct the same thing again.
    if !booked.replayed {
        let principal = view.identity.by_name(correction.principal_id.trim()).map(|principal| principal.id);
        warnings.extend(Box::pin(costs.left_by_correction(&view.costs, correction, month, principal)).await?);
    }
    Ok(warnings)
}

/// Warns of unknown cost centres in the rules that differ from those in `view`.
pub(in crate::services) async fn share_warnings(
    costs: &Costs,
    tenant: TenantId,
    view: &View,
    settings: &CostSettings,
) -> Result<Vec<String>, Error> {
    let before = view.costs.settings().to_wire().shared;
    let mut names = BTreeSet::new();
    for rule in settings.shared.iter().filter(|rule| !before.contains(rule)) {
        names.insert(rule.cost_center.clone());
        names.extend(rule.weights.keys().cloned());
    }
    let known = current(view, Dimension::CostCenter);
    costs.unknown_names(tenant, "a share", Dimension::CostCenter, names, known).await
}

/// Warns of a new name that is another account's in another case, and of the charges that stay behind. `view` is from before the change.
pub(in crate::services) fn assignment_warnings(
    view: &View,
    before: &[String; 2],
    assigned: &CostAssignment,
) -> Vec<String> {
    let mut warnings = Vec::new();
    for (dimension, kind, old, new) in [
        (Dimension::CostCenter, "cost centre", &before[0], &assigned.cost_center),
        (Dimension::Project, "project", &before[1], &assigned.project),
    ] {
        if new.is_empty() || new == old {
            continue;
        }
        if !old.is_empty() {
            warnings.push(format!(
                "the account's usage until now stays with the {kind} {old:?}; to move it: aesp cost adjust --help"
            ));
        }
        let known = current(view, dimension);
        if !known.contains(new)
            && let Some(meant) = known.iter().find(|name| *name != old && name.eq_ignore_ascii_case(new))
        {
            warnings.push(format!(
                "the {kind} {new:?} is new, and is counted by itself; did you mean {meant:?}?"
            ));
        }
    }
    warnings
}

fn sole_tool(budget: &BudgetDefinition) -> Option<&str> {
    (budget.scope() == BudgetScope::Tool && !budget.target.is_empty()).then_some(budget.target.as_str())
}

/// Warns of a budget that never renews and has no start, if its count begins with this change. `view` is from before the change.
fn starts_now(view: &View, budget: &BudgetDefinition) -> Option<String> {
    let goes_on =
        view.costs.budget(&budget.name).is_ok_and(|before| before.id.to_string() == budget.budget_id);
    let is_lifetime = budget.period() == BudgetPeriod::Unspecified && budget.start_date == 0;
    // A budget for each session starts at 0 whatever its start.
    let is_for_each_session = budget.scope() == BudgetScope::Session && budget.target.is_empty();
    (is_lifetime && !goes_on && !is_for_each_session).then(|| {
        format!(
            "the budget {:?} counts from now, and leaves out usage that is dated earlier; to count that too: aesp cost budget set {} --start DATE",
            budget.name, budget.name
        )
    })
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

/// Returns the tools whose calls cost nothing: of the whole catalogue, or only the one that is named.
fn unpriced_tools<'a>(view: &'a View, only: Option<&'a str>, now: Timestamp) -> BTreeSet<&'a str> {
    let mut tools: BTreeSet<&str> = match only {
        Some(tool) => BTreeSet::from([tool]),
        None => view.catalog.all().map(|tool| tool.contract().name()).collect(),
    };
    tools.retain(|tool| {
        let contract = view.catalog.find(tool, None).map(|found| found.contract());
        !view.costs.is_priced(tool, contract, now)
    });
    tools
}

/// Adds to each budget the tools that it doesn't limit.
pub(in crate::services) fn note_unpriced(view: &View, statuses: &mut [BudgetStatus], now: Timestamp) {
    if statuses.is_empty() {
        return;
    }
    let of_catalog = unpriced_tools(view, None, now);
    for status in statuses {
        let only = status.budget.as_ref().and_then(sole_tool);
        let of_tool = only.map(|tool| unpriced_tools(view, Some(tool), now));
        let tools = of_tool.as_ref().unwrap_or(&of_catalog);
        let count = u32::try_from(tools.len()).unwrap_or(u32::MAX);
        let named = tools.iter().take(NAMED_UNPRICED).map(|tool| (*tool).to_owned()).collect();
        status.unpriced_tool_count = count;
        status.unpriced_tools = named;
    }
}

/// Warns of the tools under a budget whose calls cost nothing, so that it never limits them.
fn unpriced(view: &View, budget: &BudgetDefinition, now: Timestamp) -> Option<String> {
    let tools = unpriced_tools(view, sole_tool(budget), now);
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
