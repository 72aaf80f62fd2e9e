//! Separation of duty. The Host keeps anybody from holding two separated roles, but another role or a policy can grant the same
//! permissions. No I/O.

use std::collections::BTreeSet;

use aesp_policy::{Abilities, Ability, Deadline, Resource, Separation};

use super::{
    authority::{Authority, TIME_LIMIT},
    privileges::{INVOKE, future_tool},
};
use crate::Fact::{self, Is, Unknown};

/// What the holder of a separated role can change, and the holders of the others can't.
struct Duty<'a> {
    role: &'a str,
    permissions: Vec<(String, Resource<'a>)>,
}

pub(super) fn facts(authority: &Authority) -> Vec<Fact> {
    let separations = authority.view.policy.separations();
    if separations.is_empty() {
        return vec![Is(false, "no separation is defined".into())];
    }
    let mut facts =
        Vec::from_iter(separations.iter().map(|one| Is(true, format!("separation {}", one.name))));
    let deadline = Deadline::after(TIME_LIMIT);
    let in_time =
        separations.iter().map_while(|one| deadline.check().is_ok().then(|| duties(authority, one)));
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
            let Some(Overlap { how, is_certain }) = overlap(authority, duties, abilities) else { continue };
            facts.extend(class.iter().map(|member| {
                if is_certain {
                    Is(false, format!("{}: acts {how}", member.id))
                } else {
                    Unknown(format!("{}: may act {how}, depending on the request", member.id))
                }
            }));
        }
    });
    facts.extend(gap);
    facts
}

struct Overlap {
    how: String,
    is_certain: bool,
}

/// Returns how a principal can do two of the duties, if it can.
fn overlap(authority: &Authority, duties: &[Duty<'_>], abilities: &Abilities<'_>) -> Option<Overlap> {
    let mut able = Vec::new();
    for (number, duty) in duties.iter().enumerate() {
        // The last duty is the largest, and can't overlap alone.
        if able.is_empty() && number + 1 == duties.len() {
            return None;
        }
        let ability = if abilities.roles().any(|role| role == duty.role) {
            Some(Ability::Yes(format!("role:{}", duty.role).into()))
        } else {
            duty.permissions.iter().map(|(action, resource)| abilities.to(action, resource)).max()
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
fn duties<'a>(authority: &'a Authority, separation: &'a Separation) -> Vec<Duty<'a>> {
    let policy = &authority.view.policy;
    let holder = |role: &str| policy.abilities_of_role(role, "USER", authority.now);
    let mut duties = Vec::from_iter(separation.roles.iter().map(|role| {
        let others = separation.roles.iter().filter(|other| *other != role).map(String::as_str);
        // Every account that has sessions needs `agent`, so its permissions are nobody's duty.
        let others = Vec::from_iter(others.chain((role != "agent").then_some("agent")).map(holder));
        let mut permissions = permissions(authority, &holder(role));
        permissions
            .retain(|(action, resource)| !others.iter().any(|other| has_by_role(other, action, resource)));
        Duty { role, permissions }
    }));
    duties.sort_by_key(|duty| duty.permissions.len());
    duties
}

/// Returns what the roles of a holder grant on the tenant and on tools, apart from reading.
fn permissions<'a>(authority: &'a Authority, holder: &Abilities<'_>) -> Vec<(String, Resource<'a>)> {
    let view = &authority.view;
    let roles = Vec::from_iter(holder.roles().filter_map(|name| view.policy.role(name)));
    let granted = roles.iter().flat_map(|role| role.permissions()).map(|permission| permission.action);
    let mut actions = BTreeSet::from_iter(granted);
    actions.retain(|action| !action.ends_with(".read") && !action.ends_with(".list"));
    let mut found = Vec::new();
    if actions.remove(INVOKE) {
        let tools = view.catalog.defaults().map(|tool| tool.resource(view.id));
        let tools = tools.chain([future_tool(view.id, "INTERNAL")]);
        let tools = tools.filter(|tool| has_by_role(holder, INVOKE, tool));
        found.extend(tools.map(|tool| (INVOKE.to_owned(), tool)));
    }
    found.extend(actions.into_iter().map(|action| (action, authority.tenant())));
    found
}

fn has_by_role(holder: &Abilities<'_>, action: &str, resource: &Resource<'_>) -> bool {
    holder.grants(action, resource).certain.iter().any(|source| source.starts_with("role:"))
}
