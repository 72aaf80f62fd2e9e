use std::{ops::BitOr, sync::Arc};

use aesp_proto::{DecisionId, Entropy, ErrorCode, TenantId};
use sha2::{Digest, Sha256};

use crate::{
    Basis, Decision, Demand, Denied, Obligation, Pending, Permit, Request, Resource, Snapshot, StepUp,
    arguments::Extracted,
    cache::Key,
    engine::{Case, Findings},
    entities::{Parties, Slice},
    index::{Entry, Lot, Remedy},
    schema::{Action, Target, vocabulary},
};

/// What is possible while a policy of the tenant can't be read.
pub(crate) const REPAIRS: [&str; 4] = ["policy.list", "policy.read", "policy.activate", "policy.delete"];

/// How the names of the platform's own policies begin, in what decided.
pub(crate) const GUARD_RAIL: &str = "platform:";

/// Decides. The only maker of permits.
///
/// Denied unless a role or policy permits, no policy forbids, no policy fails to evaluate, the principal has every role that
/// the contract requires, and the resource lies in the principal's tenant (operators of the platform may administer others).
#[must_use]
pub fn authorize(snapshot: &Snapshot, entropy: &Entropy, request: &Request<'_>) -> Decision {
    let lot = Lot { principal: request.principal, session: request.context.session, shadows: false };
    let decision = DecisionId::random(entropy);
    let mut decided = answer(snapshot, request, decision, lot);
    if snapshot.index.shadows(lot) {
        let other = answer(snapshot, request, decision, Lot { shadows: true, ..lot }).verdict();
        decided.basis_mut().shadow = Some(other).filter(|other| *other != decided.verdict());
    }
    decided
}

pub(crate) fn answer(snapshot: &Snapshot, request: &Request<'_>, decision: DecisionId, lot: Lot) -> Decision {
    let basis = Basis {
        decision,
        revision: snapshot.revision(),
        roles: Vec::new(),
        policies: Vec::new(),
        evaluated: 0,
        errors: Vec::new(),
        shadow: None,
    };
    match decide(snapshot, request, basis, lot) {
        Ok(permit) => Decision::Permit(permit),
        Err(refusal) => *refusal,
    }
}

/// Decides for one that acts on behalf of another: both must be permitted, and both permits' obligations hold.
///
/// Each party is decided by the snapshot of its own tenant. The permit is `actor`'s; the first refusal is the answer,
/// `origin`'s before `actor`'s. What they need approved is added up.
#[must_use]
pub fn authorize_both(
    entropy: &Entropy,
    actor_snapshot: &Snapshot,
    actor: &Request<'_>,
    origin_snapshot: &Snapshot,
    origin: &Request<'_>,
) -> Decision {
    let granted = match authorize(origin_snapshot, entropy, origin) {
        Decision::Permit(permit) => permit,
        Decision::Pending(pending) => {
            return match authorize(actor_snapshot, entropy, actor) {
                Decision::Permit(_) => Decision::Pending(pending),
                Decision::Pending(other) => Decision::Pending(pending.and(other)),
                refusal => refusal,
            };
        }
        refusal => return refusal,
    };
    match authorize(actor_snapshot, entropy, actor) {
        Decision::Permit(permit) => Decision::Permit(permit.and(granted)),
        refusal => refusal,
    }
}

type Refusal = Box<Decision>;

fn decide(snapshot: &Snapshot, request: &Request<'_>, mut basis: Basis, lot: Lot) -> Result<Permit, Refusal> {
    let Some((index, action)) = vocabulary().action(request.action) else {
        return deny(basis, ErrorCode::AuthorizationDenied, "there is no such operation");
    };
    if !tenants_allow(snapshot, request, action) {
        return deny(basis, ErrorCode::TenantAccessDenied, "the principal may not act there");
    }
    let emergency = request.context.emergency;
    // INVARIANT T1: never in another tenant, not even for operators of the platform.
    if emergency.is_some() && request.resource.tenant() != request.tenant {
        return deny(basis, ErrorCode::TenantAccessDenied, "an emergency override ends at its tenant");
    }
    let roles = snapshot.closure_for(request, action);
    basis.roles = roles.iter().map(|role| role.name.clone()).collect();
    let unreadable = |source: &String| emergency.is_none() || source.starts_with(GUARD_RAIL);
    if snapshot.unusable().any(unreadable) && !REPAIRS.contains(&action.name.as_str()) {
        basis.errors = snapshot.unusable().cloned().collect();
        return deny(basis, ErrorCode::PolicyEvaluationFailed, "a policy of the tenant can't be read");
    }
    if !fits(action.target, &request.resource) {
        basis.errors.push(format!("{} does not apply to this kind of resource", action.name));
        return deny(
            basis,
            ErrorCode::PolicyEvaluationFailed,
            "the operation does not apply to the resource",
        );
    }
    let parties = Parties::of(snapshot, request, &roles);
    let candidates = snapshot.index.candidates(index, &parties, lot);
    basis.evaluated = candidates.len();
    let extracted = match Extracted::of(request, &candidates) {
        Ok(extracted) => extracted,
        Err((entry, why)) => {
            basis.errors.push(format!("policy `{}`: {why}", entry.policy.id()));
            basis.policies = vec![entry.source.clone()];
            return deny(basis, ErrorCode::PolicyEvaluationFailed, why);
        }
    };
    let extended = extracted.for_cedar(request);
    let extended = extended.as_ref().unwrap_or(request);
    // Cedar is given only what its policies read, and nothing if it has none to evaluate.
    let for_cedar = candidates.iter().filter(|entry| entry.residual.is_some() && entry.engine.is_none());
    let needs = for_cedar.map(|entry| entry.needs).reduce(BitOr::bitor);
    let key = needs.and_then(|needs| Key::of(snapshot, extended, &roles, &candidates, needs));
    let known = key.as_ref().and_then(|key| snapshot.cache.get(key));
    let needs = if known.is_none() { needs } else { None };
    let slice = needs.map(|needs| Slice::new(snapshot, extended, action, parties, needs));
    let slice = match slice.transpose() {
        Ok(slice) => slice,
        Err(fault) => {
            basis.errors.push(fault.to_string());
            return deny(basis, ErrorCode::PolicyEvaluationFailed, "the request can't be decided");
        }
    };
    let case = Case::new(snapshot, request, &roles, slice.as_ref()).with(&extracted);
    if let Some(emergency) = emergency {
        within_guard_rails(&candidates, &case, &mut basis)?;
        basis.policies = vec![format!("override:{emergency}").into()];
        let permit = Permit::new(request.principal, request.on_behalf_of, request.action, vec![], basis);
        return Ok(permit.by(emergency));
    }
    let found = match known {
        Some(holding) => Findings::recalled(&candidates, holding),
        None => evaluate(snapshot, &candidates, &case, key),
    };
    let permits = combine(found, &candidates, &case, &mut basis)?;
    let obligations = permits.iter().flat_map(|entry| {
        entry.obligations.iter().map(|text| Obligation { policy: entry.source.clone(), text: text.clone() })
    });
    let obligations = obligations.collect();
    Ok(Permit::new(request.principal, request.on_behalf_of, request.action, obligations, basis))
}

pub(crate) fn tenants_allow(snapshot: &Snapshot, request: &Request<'_>, action: &Action) -> bool {
    if snapshot.tenant() != request.tenant {
        return false;
    }
    let operator = request.tenant == TenantId::PLATFORM;
    if action.platform_only && !operator {
        return false;
    }
    let is_own_tenant = request.resource.tenant() == request.tenant;
    is_own_tenant || (operator && (!action.own_tenant_only || request.on_behalf_of.is_some()))
}

pub(crate) fn fits(target: Target, resource: &Resource<'_>) -> bool {
    match resource {
        Resource::Tenant(_) => target == Target::Tenant,
        Resource::Session { .. } => target == Target::Session,
        Resource::Tool { .. } => target == Target::Tool,
        Resource::Data { .. } => target == Target::Data,
    }
}

/// Evaluates the policies that nobody else is asked about, and keeps what was found if there is a key to it.
fn evaluate<'a>(
    snapshot: &Snapshot,
    candidates: &[&'a Entry],
    case: &Case<'_>,
    key: Option<Key>,
) -> Findings<'a> {
    let mut found = Findings::default();
    found.evaluate(candidates.iter().copied().filter(|entry| !entry.is_remote()), case);
    if let Some(key) = key
        && let Some(holding) = found.holding(candidates)
    {
        snapshot.cache.insert(key, holding);
    }
    found
}

/// Combines what was found here with what remote decision points say, deny-overrides. Returns the policies that permit or oblige.
fn combine<'a>(
    mut found: Findings<'a>,
    candidates: &[&'a Entry],
    case: &Case<'_>,
    basis: &mut Basis,
) -> Result<Vec<&'a Entry>, Refusal> {
    // Nobody else hears of what is refused anyway.
    if found.failed.is_none() && !found.permits.is_empty() && remedies(&found.forbids).is_some() {
        // Nor is anybody asked to approve it, or to step up for it.
        if let Resource::Tool { required_roles, .. } = &case.request.resource
            && let Some(missing) =
                required_roles.iter().find(|role| !basis.roles.iter().any(|had| **had == ***role))
        {
            return deny(
                basis.clone(),
                ErrorCode::RoleRequired,
                format!("the tool requires the role {missing:?}"),
            );
        }
        found.evaluate(candidates.iter().copied().filter(|entry| entry.is_remote()), case);
    }
    let Findings { mut permits, mut forbids, notes, failed } = found;
    if let Some((entry, why)) = failed {
        basis.errors = vec![why];
        basis.policies = vec![entry.source.clone()];
        return deny(
            basis.clone(),
            ErrorCode::PolicyEvaluationFailed,
            "a policy of the tenant could not be evaluated",
        );
    }
    // The first one gives the reason or the remedy: the same one on every node, in whatever order it heard of them.
    forbids.sort_unstable_by_key(|entry| entry.policy.id());
    let has_forbid = !forbids.is_empty();
    if permits.is_empty() || remedies(&forbids).is_none() {
        forbids.retain(|entry| is_cause(entry, &case.request.resource));
    }
    if forbids.is_empty() || is_approved(&forbids, case.request) {
        basis.policies = sources(permits.iter().chain(&forbids));
        if permits.is_empty() {
            return Err(ungranted(case.request.action, has_forbid, basis.clone()));
        }
        permits.extend(notes);
        return Ok(permits);
    }
    basis.policies = sources(&forbids);
    let liftable = if permits.is_empty() { None } else { remedies(&forbids) };
    Err(forbidden(&forbids, liftable, || demand(&forbids), basis.clone()))
}

/// Returns whether a forbid that holds is a cause of a denial. One that an approval or a step-up lifts is not: it need not change.
///
/// INVARIANT: for data, every forbid is one. Masking can let a value pass without a permit, unless the denial is a policy's.
pub(crate) fn is_cause(forbid: &Entry, resource: &Resource<'_>) -> bool {
    forbid.remedy.is_none() || matches!(resource, Resource::Data { .. })
}

fn ungranted(action: &str, has_liftable_forbid: bool, basis: Basis) -> Refusal {
    let code = ErrorCode::InsufficientPermissions;
    let reason = format!("nothing grants {action} here");
    Box::new(Decision::Denied(Denied { code, reason, basis, has_liftable_forbid }))
}

/// Checks what the platform forbids its tenants: that holds in an emergency, too.
fn within_guard_rails(candidates: &[&Entry], case: &Case<'_>, basis: &mut Basis) -> Result<(), Refusal> {
    let mut found = Findings::default();
    found.evaluate(candidates.iter().copied().filter(|entry| entry.source.starts_with(GUARD_RAIL)), case);
    let against: Vec<_> = found.forbids.into_iter().chain(found.failed.map(|(entry, _)| entry)).collect();
    if against.is_empty() {
        return Ok(());
    }
    basis.policies = sources(&against);
    let reason = "the platform forbids it, in an emergency too";
    deny(basis.clone(), ErrorCode::PolicyViolation, reason)
}

/// Returns whether somebody has approved what all of the forbids want approved.
fn is_approved(forbids: &[&Entry], request: &Request<'_>) -> bool {
    !request.context.approved.is_empty()
        && forbids.iter().all(|entry| matches!(entry.remedy, Some(Remedy::Approval(_))))
        && request.context.approved.contains(&demand(forbids))
}

/// Returns the fingerprint of these policies.
fn demand(forbids: &[&Entry]) -> Demand {
    let mut texts: Vec<_> =
        forbids.iter().map(|entry| (entry.policy.id(), entry.policy.to_string())).collect();
    texts.sort_unstable();
    let mut hash = Sha256::new();
    for (id, text) in texts {
        for part in [id.to_string(), text] {
            hash.update((part.len() as u64).to_be_bytes());
            hash.update(part);
        }
    }
    Demand(hash.finalize().into())
}

/// Returns what would lift the forbids, if each of them can be lifted.
fn remedies<'a>(forbids: &[&'a Entry]) -> Option<Vec<&'a Remedy>> {
    forbids.iter().map(|entry| entry.remedy.as_ref()).collect()
}

/// A forbid that can be lifted is one only if nothing else stands in the way, a missing permit included.
fn forbidden(
    forbids: &[&Entry],
    liftable: Option<Vec<&Remedy>>,
    demand: impl FnOnce() -> Demand,
    basis: Basis,
) -> Refusal {
    if let Some(remedies) = liftable {
        let step_up = remedies.iter().find_map(|remedy| match remedy {
            Remedy::StepUp(requirement) => Some(requirement.clone()),
            Remedy::Approval(_) => None,
        });
        if let Some(requirement) = step_up {
            return Box::new(Decision::StepUp(StepUp { requirement, basis }));
        }
        // INVARIANT: one approval lifts all of the forbids, so it is asked of all whom they name.
        let requirements = remedies.iter().filter_map(|remedy| match remedy {
            Remedy::Approval(requirement) => Some(requirement.to_string()),
            Remedy::StepUp(_) => None,
        });
        let requirements = requirements.collect();
        let demands = vec![demand()];
        return Box::new(Decision::Pending(Pending { requirements, demands, basis }));
    }
    let reason = match forbids.iter().find_map(|entry| entry.reason.as_ref()) {
        Some(reason) => format!("a policy forbids it: {reason}"),
        None => "a policy of the tenant forbids it".to_owned(),
    };
    let code = ErrorCode::PolicyViolation;
    Box::new(Decision::Denied(Denied { code, reason, basis, has_liftable_forbid: false }))
}

/// Returns where the policies come from, in order, each once.
fn sources<'a>(entries: impl IntoIterator<Item = &'a &'a Entry>) -> Vec<Arc<str>> {
    let mut sources: Vec<_> = entries.into_iter().map(|entry| entry.source.clone()).collect();
    sources.sort_unstable();
    sources.dedup();
    sources
}

fn deny<T>(basis: Basis, code: ErrorCode, reason: impl Into<String>) -> Result<T, Refusal> {
    Err(Box::new(Decision::Denied(Denied { code, reason: reason.into(), basis, has_liftable_forbid: false })))
}
