//! The kinds of objects that are kept in files. A subsystem adds its own by implementing `Kind` and adding it to [`kinds`].

mod alert_rules;
mod assignments;
mod budgets;
mod contracts;
mod policies;
mod quotas;
mod roles;
mod workflows;

pub(crate) use self::workflows::Workflows;
use crate::kind::AnyKind;

/// Returns the kinds in the order in which they are applied: what restricts comes before what grants, and workflows come last so that they
/// don't hold up the folder that introduces them.
pub(crate) fn kinds() -> [&'static dyn AnyKind; 9] {
    [
        &quotas::Quotas,
        &alert_rules::AlertRules,
        &policies::GUARD_RAILS,
        &policies::POLICIES,
        &roles::Roles,
        &contracts::Contracts,
        &budgets::Budgets,
        &assignments::Assignments,
        &workflows::Workflows,
    ]
}
