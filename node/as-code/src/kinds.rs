//! The kinds of objects that are kept in files. A subsystem adds its own by implementing `Kind` and adding it to [`kinds`].

mod alert_rules;
mod assignments;
mod budgets;
mod compliance;
mod contracts;
mod cost_assignments;
mod cost_settings;
mod default_versions;
mod frameworks;
mod owners;
mod policies;
mod quotas;
mod rate_card;
mod retention;
mod roles;
mod separations;
mod servers;
mod settings;
mod toolsets;
mod workflows;

pub(crate) use self::{
    default_versions::of_tenant as default_versions,
    servers::{Servers, secrets as server_secrets},
    settings::not_exported as settings_not_exported,
    workflows::Workflows,
};
use crate::kind::AnyKind;

/// Returns the kinds in the order in which they are applied: each comes after those that it names, what restricts comes before the
/// assignments that grant, and workflows come last so that they don't hold up the folder that introduces them.
pub(crate) fn kinds() -> [&'static dyn AnyKind; 21] {
    [
        &quotas::Quotas,
        &retention::Retention,
        &alert_rules::AlertRules,
        &policies::GUARD_RAILS,
        &policies::POLICIES,
        &roles::Roles,
        &separations::Separations,
        &Servers,
        &contracts::Contracts,
        &default_versions::DefaultVersions,
        &toolsets::Toolsets,
        &owners::Owners,
        &settings::Settings,
        &cost_settings::CostSettings,
        &rate_card::RateCard,
        &cost_assignments::CostAssignments,
        &budgets::Budgets,
        &frameworks::Frameworks,
        &compliance::Compliance,
        &assignments::Assignments,
        &Workflows,
    ]
}

/// Returns whether an export fails if the caller may not read the kind. Other kinds are then listed as left out: a role that was made for
/// exporting with release 0.2.0 lacks the permissions for them.
pub(crate) fn is_required(kind: &dyn AnyKind) -> bool {
    ["quotas", "alert rules", "guard-rail", "policy", "role", "contract", "budget", "assignment", "workflow"]
        .contains(&kind.name())
}
