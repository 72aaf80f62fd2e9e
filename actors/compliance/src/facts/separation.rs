//! Separation of duty. The Host keeps anybody from holding two separated roles, but another role or a policy can grant the same
//! permissions, and a delegation lends a role's place in approvals. No I/O.

use std::collections::{BTreeMap, BTreeSet};

use aesp_governance::{Approver, Workflow};
use aesp_policy::{Abilities, Ability, Data, Deadline, Resource, Separation};
use aesp_proto::{PrincipalId, TenantId};

use super::{
    authority::{Authority, DECIDE, TIME_LIMIT, owners},
    delegations::Delegations,
    privileges::{INVOKE, future_tool},
    probes::{SOMEBODY_ELSE, session_of},
};
use crate::Fact::{self, Is, Lapse, Unknown};

/// What the holder of a separated role can do, and the holders of the others can't.
struct Duty<'a> {
    role: &'a str,
    permissions: Vec<(String, Target<'a>)>,
}

/// What an action is done to.
#[derive(Clone)]
enum Target<'a> {
    /// The same for everybody.
    Shared(Resource<'a>),
    /// A session of whoever acts.
    OwnSession(TenantId),
}

impl<'a> Target<'a> {
    fn resource_for(&self, actor: &Abilities<'_>) -> Resource<'a> {
        match self {
            Self::Shared(resource) => resource.clone(),
            Self::OwnSession(tenant) => session_of(actor.principal(), *tenant),
        }
    }
}

/// The roles in whose place a delegate decides, each with the principal who has delegated.
type Lent = BTreeMap<String, PrincipalId>;

pub(super) fn facts(
    authority: &Authority,
    workflows: &[Workflow],
    delegations: &Delegations,
    data: &[Data],
) -> Vec<Fact> {
    let separations = authority.view.policy.separations();
    if separations.is_empty() {
        return vec![Is(false, "no separation is defined".into())];
    }
    let mut facts =
        Vec::from_iter(separations.iter().map(|one| Is(true, format!("separation {}", one.name))));
    let deadline = Deadline::after(TIME_LIMIT);
    let in_time =
        separations.iter().map_while(|one| deadline.check().is_ok().then(|| duties(authority, one, data)));
    let duties = Vec::from_iter(in_time);
    if duties.len() < separations.len() {
        facts.push(Unknown("not all separations could be examined in time".into()));
    }
    let gap = authority.ask_all(|class, abilities| {
        for member in class {
            // Neither role applies to such a principal, but it can't work either.
            let conflicts = authority.view.policy.conflicts(member.id, separations, authority.now);
            facts.extend(
                conflicts.map(|one| Is(false, format!("{}: holds {}", member.id, one.roles.join(" and ")))),
            );
        }
        for duties in &duties {
            let Some(found) = overlap(authority, duties, abilities, &Lent::new()) else { continue };
            facts.extend(class.iter().map(|member| found.fact(member.id)));
        }
    });
    facts.extend(gap);
    facts.extend(owned(authority));
    facts.extend(delegated(authority, &duties, workflows, delegations));
    facts
}

/// Returns a failure for each principal that holds a separated role, and owns an account with another: it can get that account's key.
fn owned(authority: &Authority) -> Vec<Fact> {
    let view = &authority.view;
    let mut facts = Vec::new();
    for account in authority.classes.iter().flatten().filter(|one| one.owner.is_some()) {
        let of_account = view.policy.possible_roles_of(account.id, authority.now);
        for owner in owners(&view.identity, account.id) {
            if view.identity.active(owner).is_none_or(|one| one.has_ended(authority.now)) {
                continue;
            }
            let of_owner = view.policy.possible_roles_of(owner, authority.now);
            for separation in view.policy.separations() {
                if let Some((own, other)) = separated(&separation.roles, &of_owner, &of_account) {
                    let id = account.id;
                    facts.push(Is(
                        false,
                        format!("{owner}: acts as {own}, and as {other} by its account {id}"),
                    ));
                }
            }
        }
    }
    facts
}

/// Returns two different roles of a separation, one from each list.
fn separated<'a>(
    roles: &BTreeSet<String>,
    one: &'a [String],
    other: &'a [String],
) -> Option<(&'a str, &'a str)> {
    for first in one.iter().filter(|role| roles.contains(*role)) {
        if let Some(second) = other.iter().find(|role| *role != first && roles.contains(*role)) {
            return Some((first.as_str(), second.as_str()));
        }
    }
    None
}

/// Returns the overlaps of delegates: those that last, and as lapses those that began since the last evaluation.
fn delegated(
    authority: &Authority,
    duties: &[Vec<Duty<'_>>],
    workflows: &[Workflow],
    delegations: &Delegations,
) -> Vec<Fact> {
    let view = &authority.view;
    let deciding = deciding_roles(authority, duties, workflows);
    let lent_by = |principal: PrincipalId| -> Lent {
        let roles = view.policy.roles_of(principal, authority.now).into_iter();
        roles.filter(|role| deciding.contains(role.as_str())).map(|role| (role, principal)).collect()
    };
    let overlaps = |delegate: PrincipalId, lent: &Lent| -> Vec<Fact> {
        let Some(principal) = view.identity.principal(delegate) else { return Vec::new() };
        let abilities = authority.abilities(principal);
        let touched = duties.iter().filter(|duties| duties.iter().any(|duty| lent.contains_key(duty.role)));
        let found = touched.filter_map(|duties| overlap(authority, duties, &abilities, lent));
        found.map(|one| one.fact(delegate)).collect()
    };
    let mut by_delegate = BTreeMap::<PrincipalId, Lent>::new();
    for one in &delegations.in_force {
        if view.identity.active(one.principal).is_some() && view.identity.active(one.delegate).is_some() {
            by_delegate.entry(one.delegate).or_default().extend(lent_by(one.principal));
        }
    }
    let mut facts = Vec::from_iter(delegations.gap.clone());
    for (delegate, lent) in &by_delegate {
        facts.extend(overlaps(*delegate, lent));
    }
    for one in &delegations.recent {
        for fact in overlaps(one.delegate, &lent_by(one.principal)) {
            let Is(false, how) = fact else { continue };
            facts.extend(std::iter::once(one.began).chain(one.ended).map(|at| Lapse(at, how.clone())));
        }
    }
    facts
}

/// Returns the separated roles that a delegation lends: those that may decide on approvals, and those that a workflow asks.
fn deciding_roles<'a>(
    authority: &Authority,
    duties: &[Vec<Duty<'a>>],
    workflows: &[Workflow],
) -> BTreeSet<&'a str> {
    let mut asked = BTreeSet::<&Approver>::new();
    for stage in workflows.iter().flat_map(|workflow| &workflow.stages) {
        asked.extend(&stage.approvers);
        asked.extend(stage.escalation.iter().flat_map(|(_, others)| others));
    }
    let mut roles: BTreeSet<&str> = duties.iter().flatten().map(|duty| duty.role).collect();
    roles.retain(|role| {
        let holder = authority.view.policy.abilities_of_role(role, "USER", authority.now);
        has_by_role(&holder, DECIDE, &authority.tenant())
            || asked.contains(&Approver::Role((*role).to_owned()))
    });
    roles
}

struct Overlap {
    how: String,
    is_certain: bool,
}

impl Overlap {
    fn fact(&self, principal: PrincipalId) -> Fact {
        let how = &self.how;
        if self.is_certain {
            Is(false, format!("{principal}: acts {how}"))
        } else {
            Unknown(format!("{principal}: may act {how}, depending on the request"))
        }
    }
}

/// Returns how a principal can do two of the duties, if it can.
fn overlap(
    authority: &Authority,
    duties: &[Duty<'_>],
    abilities: &Abilities<'_>,
    lent: &Lent,
) -> Option<Overlap> {
    let mut able = Vec::new();
    for (number, duty) in duties.iter().enumerate() {
        // The last duty is the largest, and can't overlap alone.
        if able.is_empty() && number + 1 == duties.len() {
            return None;
        }
        let is_held = abilities.roles().any(|role| role == duty.role);
        if !is_held && let Some(principal) = lent.get(duty.role) {
            let how = format!("as {} by a delegation from {principal}", duty.role);
            able.push(Overlap { how, is_certain: true });
            continue;
        }
        let ability = if is_held {
            Some(Ability::Yes(format!("role:{}", duty.role).into()))
        } else {
            duty.permissions
                .iter()
                .map(|(action, target)| abilities.to(action, &target.resource_for(abilities)))
                .max()
        };
        if let Some(Ability::Yes(source) | Ability::Depends(source)) = &ability {
            let how = format!("as {} by {}", duty.role, authority.name(source));
            able.push(Overlap { how, is_certain: matches!(ability, Some(Ability::Yes(_))) });
        }
    }
    able.sort_by_key(|one| !one.is_certain);
    let [first, second, ..] = able.as_slice() else { return None };
    Some(Overlap { how: format!("{} and {}", first.how, second.how), is_certain: second.is_certain })
}

/// Returns the duties of a separation's roles, the smallest first.
fn duties<'a>(authority: &'a Authority, separation: &'a Separation, data: &'a [Data]) -> Vec<Duty<'a>> {
    let policy = &authority.view.policy;
    let holder = |role: &str| policy.abilities_of_role(role, "USER", authority.now);
    let mut duties = Vec::from_iter(separation.roles.iter().map(|role| {
        let others = separation.roles.iter().filter(|other| *other != role).map(String::as_str);
        // Every account that has sessions needs `agent`, so its permissions are nobody's duty.
        let others = Vec::from_iter(others.chain((role != "agent").then_some("agent")).map(holder));
        let mut permissions = permissions(authority, &holder(role), data);
        permissions.retain(|(action, target)| {
            !others.iter().any(|other| has_by_role(other, action, &target.resource_for(other)))
        });
        Duty { role, permissions }
    }));
    duties.sort_by_key(|duty| duty.permissions.len());
    duties
}

/// Returns what the roles of a holder grant on the tenant, tools, sessions and data, apart from the actions `*.read` and `*.list`.
fn permissions<'a>(
    authority: &'a Authority,
    holder: &Abilities<'_>,
    data: &'a [Data],
) -> Vec<(String, Target<'a>)> {
    let roles = Vec::from_iter(holder.roles().filter_map(|name| authority.view.policy.role(name)));
    let granted = roles.iter().flat_map(|role| role.permissions()).map(|permission| permission.action);
    let mut actions = BTreeSet::from_iter(granted);
    actions.retain(|action| !action.ends_with(".read") && !action.ends_with(".list"));
    let mut found = Vec::new();
    for action in actions {
        for target in targets(authority, &action, data) {
            if has_by_role(holder, &action, &target.resource_for(holder)) {
                found.push((action.clone(), target));
            }
        }
    }
    found
}

/// Returns what an action may be done to. No role grants it on a target of another kind.
fn targets<'a>(authority: &'a Authority, action: &str, data: &'a [Data]) -> Vec<Target<'a>> {
    let tenant = authority.view.id;
    if action == INVOKE {
        let tools = authority.view.catalog.all().map(|tool| tool.resource(tenant));
        let mut targets = Vec::from_iter(tools.map(Target::Shared));
        targets.push(Target::Shared(future_tool(tenant, "INTERNAL")));
        return targets;
    }
    if action.starts_with("data.") {
        return data.iter().map(|data| Target::Shared(Resource::Data { tenant, data })).collect();
    }
    vec![
        Target::Shared(authority.tenant()),
        Target::Shared(session_of(SOMEBODY_ELSE, tenant)),
        Target::OwnSession(tenant),
    ]
}

fn has_by_role(holder: &Abilities<'_>, action: &str, resource: &Resource<'_>) -> bool {
    holder.grants(action, resource).certain.iter().any(|source| source.starts_with("role:"))
}
