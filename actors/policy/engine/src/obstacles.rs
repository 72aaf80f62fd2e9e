//! Finds the conditions that caused a denial. This runs after the decision, so it adds no cost to decisions.

use aesp_proto::ErrorCode;
use cedar_policy::Effect;

use crate::{
    Decision, Request, Snapshot,
    arguments::Extracted,
    authorize::{GUARD_RAIL, is_cause},
    engine::{Case, Findings},
    entities::{Parties, Slice},
    index::{Entry, Lot},
    needs::Needs,
    schema::{uid, vocabulary},
    snapshot::RoleName,
};

/// The most rules that are quoted.
const MAX_RULES: usize = 10;

/// Quotes the tenant's Cedar rules whose conditions stand in the way of a denied request: the forbids that hold or, if there are
/// none, the permits that do not. Only for who may read policies.
#[must_use]
pub fn obstacles(snapshot: &Snapshot, request: &Request<'_>, decision: &Decision) -> Vec<String> {
    let Decision::Denied(denied) = decision else { return Vec::new() };
    let Some((index, action)) = vocabulary().action(request.action) else { return Vec::new() };
    let (effect, verb) = match denied.code {
        ErrorCode::PolicyViolation => (Effect::Forbid, "forbids it as long as this holds"),
        ErrorCode::InsufficientPermissions => (Effect::Permit, "would grant it if this held"),
        _ => return Vec::new(),
    };
    let had = decision.basis().roles.iter();
    let had: Vec<_> =
        had.map(|name| RoleName { name: name.clone(), uid: uid(&vocabulary().role, name) }).collect();
    let roles: Vec<_> = had.iter().collect();
    let parties = Parties::of(snapshot, request, &roles);
    let lot = Lot { principal: request.principal, session: request.context.session, shadows: false };
    let mut rules = snapshot.index.candidates(index, &parties, lot);
    rules.retain(|entry| entry.policy.effect() == effect && is_quoted(entry));
    if effect == Effect::Forbid {
        let needs: Needs = rules.iter().map(|entry| entry.needs).collect();
        let Ok(extracted) = Extracted::of(request, &rules) else { return Vec::new() };
        let extended = extracted.for_cedar(request);
        let request = extended.as_ref().unwrap_or(request);
        let Ok(slice) = Slice::new(snapshot, request, action, parties, needs) else { return Vec::new() };
        let mut found = Findings::default();
        found.evaluate(rules.into_iter(), &Case::new(snapshot, request, &roles, Some(&slice)));
        rules = found.forbids;
        rules.retain(|entry| is_cause(entry, &request.resource));
    }
    rules.sort_unstable_by_key(|entry| entry.policy.id());
    rules.truncate(MAX_RULES);
    rules.iter().map(|entry| format!("the policy {} {verb}: {}", entry.source, entry.policy)).collect()
}

/// A guard-rail's text is the platform's, and a role has none.
fn is_quoted(entry: &Entry) -> bool {
    let own = !entry.source.starts_with(GUARD_RAIL) && !entry.source.starts_with("role:");
    own && entry.engine.is_none() && !entry.is_unconditional()
}
