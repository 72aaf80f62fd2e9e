//! The platform's operators can administer every tenant, so a tenant's checks of logins, credentials and administrators depend on theirs.
//! Pure.

use serde::{Deserialize, Serialize};

use crate::{
    check::{Check, NOT_APPLICABLE, PASS},
    finding::Finding,
    recorded::Recorded,
    scope::Scope,
};

/// How the evidence of a check begins that only the operators keep from passing.
pub(crate) const IN_DOUBT: &str = "the platform's operators can administer this tenant";

/// The checks that depend on the platform's check of the same id.
const SHARED: [&str; 10] = [
    "account-owners",
    "admin-access-reviewed",
    "admin-mfa",
    "api-key-age",
    "login-idle-timeout",
    "role-approval",
    "single-sign-on",
    "token-lifetime",
    "unused-accounts",
    "unused-accounts-disabled",
];

/// What a tenant knows of the operators' result. It may not see their measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Operators {
    /// They pass under none of the tenant's limits.
    Unproven,
    /// The strictest of the tenant's limits under which they pass; 0 if the check has none.
    PassUnder(u64),
}

impl Operators {
    /// Judges the platform's result by each limit that may judge the tenant's finding. Returns nothing if the check doesn't depend on it.
    pub(crate) fn of(check: &Check, own: &Finding, scope: &Scope, platform: &Recorded) -> Option<Self> {
        let counterpart = Check::find(counterpart(check)?).ok()?;
        let theirs = platform.finding(counterpart);
        let mut limits = scope.limits(check, own);
        limits.retain(|limit| matches!(theirs.bare_status(counterpart, *limit), PASS | NOT_APPLICABLE));
        let strictest = limits.into_iter().reduce(|one, other| check.stricter(one, other));
        Some(strictest.map_or(Self::Unproven, Self::PassUnder))
    }

    pub(crate) fn pass(self, check: &Check, limit: u64) -> bool {
        match self {
            Self::Unproven => false,
            Self::PassUnder(met) => check.is_within(met, limit),
        }
    }
}

/// Returns the id of the platform's check on which a tenant's depends.
fn counterpart(check: &Check) -> Option<&str> {
    match check.id.as_str() {
        "mfa-required" => Some("admin-mfa"),
        id => SHARED.contains(&id).then_some(id),
    }
}

/// Names the platform's check, with the limit if it has one.
fn wanted(check: &Check, limit: u64) -> String {
    let id = counterpart(check).unwrap_or(&check.id);
    if check.default_limit().is_none() {
        return id.to_owned();
    }
    format!("{id} with the limit {}", check.show(limit))
}

pub(crate) fn evidence(check: &Check, limit: u64) -> String {
    format!("{IN_DOUBT}, and aren't known to pass {}", wanted(check, limit))
}

pub(crate) fn remedy(check: &Check, limit: u64) -> String {
    format!("ask the platform's operators to make the check {} pass in the platform", wanted(check, limit))
}
