//! Least privilege: how many administer, whether they call tools, and what grants everything.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use aesp_audit::Filter;
use aesp_policy::{Abilities, Ability, Grants, Resource, Role};
use aesp_proto::{Error, PrincipalId, TenantId, actions, v1};

use super::{
    Reader,
    authority::{ADMINISTRATION, Administrator, Authority},
    future_tools::{FutureTool, UNNAMED},
    logged::{done, lapse},
    or_else,
};
use crate::{
    Fact::{self, Is, Measures, Unknown},
    Facts, text,
};

pub(super) const INVOKE: &str = "tool.invoke";
/// How many principals one search of the log names.
pub(super) const MAX_SEARCHED: usize = 200;
pub(super) const CLASSIFICATIONS: [&str; 4] = ["PUBLIC", "INTERNAL", "CONFIDENTIAL", "RESTRICTED"];

/// What the view shows.
pub(super) struct Privileges {
    facts: Facts,
    /// The administrators who are not known to be able to call a tool now. The log shows whether they did.
    not_calling: Vec<PrincipalId>,
}

/// Returns a tool that doesn't exist yet, and that only a grant without a name or tag covers.
pub(super) fn future_tool(tenant: TenantId, classification: &'static str) -> Resource<'static> {
    let is_dangerous = classification == "RESTRICTED";
    Resource::Tool {
        tenant,
        name: UNNAMED,
        version: "1.0.0",
        effects: if is_dangerous { "NON_IDEMPOTENT" } else { "READ_ONLY" },
        risk: if is_dangerous { "HIGH" } else { "LOW" },
        classification,
        tags: &[],
        required_roles: &[],
        development: false,
    }
}

pub(super) fn read(authority: &Authority, most_administrators: u64) -> Privileges {
    let by_id: HashMap<_, _> = authority.administrators.iter().map(|one| (one.principal.id, one)).collect();
    let mut calling = Vec::new();
    let mut not_calling = Vec::new();
    let gap = authority.ask_all(|class, abilities| {
        if !class.iter().any(|member| by_id.contains_key(&member.id)) {
            return;
        }
        let ability = calls_a_tool(authority, abilities);
        for administrator in class.iter().filter_map(|member| by_id.get(&member.id)) {
            calling.push(calling_fact(authority, administrator, &ability));
            if !matches!(ability, Ability::Yes(_)) && administrator.is_certain {
                not_calling.push(administrator.principal.id);
            }
        }
    });
    calling.extend(gap.or_else(|| authority.gap.clone()));
    let facts = Facts::from([
        ("admin-count", count(authority, most_administrators)),
        ("admins-call-no-tools", calling),
        ("no-wildcard-grants", wildcards(authority)),
    ]);
    Privileges { facts, not_calling }
}

fn count(authority: &Authority, most: u64) -> Vec<Fact> {
    let (mut certain, possible): (Vec<_>, Vec<_>) =
        authority.administrators.iter().partition(|one| one.is_certain);
    certain.sort_by_key(|one| (&one.source, one.principal.id));
    let names = Vec::from_iter(certain.iter().map(|one| format!("{} by {}", one.principal.id, one.source)));
    let names = if names.is_empty() { String::new() } else { format!(" ({})", text::list(&names)) };
    let mut facts = vec![Measures(format!("administrators{names}"), certain.len() as u64)];
    if authority.administrators.len() as u64 > most {
        facts.extend(possible.iter().map(|one| {
            Unknown(format!(
                "{}: may administer by {}, depending on the request",
                one.principal.id, one.source
            ))
        }));
    }
    facts.extend(authority.gap.clone());
    facts
}

/// Returns the most certain ability to call any tool, in service or to come.
fn calls_a_tool(authority: &Authority, abilities: &Abilities<'_>) -> Ability {
    let tenant = authority.view.id;
    let roles = abilities.roles().filter_map(|name| authority.view.policy.role(name));
    let mut made_up = vec![FutureTool::unnamed()];
    made_up.extend(roles.flat_map(FutureTool::named_by));
    let future = made_up.iter().flat_map(|tool| tool.variants(tenant));
    let in_service = authority.view.catalog.all().map(|tool| tool.resource(tenant));
    let mut best = Ability::No;
    for tool in future.chain(in_service) {
        best = best.max(abilities.to(INVOKE, &tool));
        if matches!(best, Ability::Yes(_)) {
            break;
        }
    }
    best
}

fn calling_fact(authority: &Authority, administrator: &Administrator, ability: &Ability) -> Fact {
    match ability {
        Ability::No => administrator.fact(true, "calls no tool"),
        Ability::Yes(source) => {
            administrator.fact(false, &format!("calls tools by {}", authority.name(source)))
        }
        Ability::Depends(source) => Unknown(format!(
            "{}: may call tools by {}, depending on the call",
            administrator.principal.id,
            authority.name(source)
        )),
    }
}

/// A role counts also while nobody has it. A policy counts if it applies to somebody.
fn wildcards(authority: &Authority) -> Vec<Fact> {
    let tenant = authority.view.id;
    let every_tool = CLASSIFICATIONS.map(|classification| (INVOKE, future_tool(tenant, classification)));
    // No built-in role has both the first and any of the others.
    let every_action = ["override.begin", "audit.export"].into_iter().chain(ADMINISTRATION);
    let every_action =
        every_action.filter(|action| !["provider.write", "directory.operate"].contains(action));
    let every_action = Vec::from_iter(every_action.map(|action| (action, authority.tenant())));

    let mut found = BTreeMap::<(Arc<str>, &str), bool>::new();
    let mut examine = |abilities: &Abilities<'_>| {
        for (what, questions) in [("every tool", &every_tool[..]), ("every action", &every_action[..])] {
            let Grants { certain, possible } = grants_of_all(abilities, questions);
            for source in possible {
                let is_certain = certain.contains(&source);
                *found.entry((source, what)).or_default() |= is_certain;
            }
        }
    };
    let roles = authority.view.policy.roles();
    for role in &roles {
        examine(&authority.view.policy.abilities_of_role(&role.name, "USER", authority.now));
    }
    let gap = authority.ask_all(|_, abilities| examine(abilities));
    for role in roles.iter().filter(|role| has_any_action(role)) {
        found.insert((format!("role:{}", role.name).into(), "every action"), true);
    }
    let facts = found.into_iter().map(|((source, what), is_certain)| {
        let source = authority.name(&source);
        if is_certain {
            Is(false, format!("{what} is granted by {source}"))
        } else {
            Unknown(format!("{what} may be granted by {source}, depending on the request"))
        }
    });
    or_else(facts.chain(gap), true, "no role or policy grants every action or every tool")
}

fn has_any_action(role: &Role) -> bool {
    role.grants.iter().any(|grant| grant.actions.iter().any(|action| action == "*"))
}

/// Returns the sources that each grant all of these actions on their resources.
fn grants_of_all(abilities: &Abilities<'_>, questions: &[(&str, Resource<'_>)]) -> Grants {
    let mut answers = questions.iter().map(|(action, resource)| abilities.grants(action, resource));
    let mut common = answers.next().unwrap_or_default();
    while !common.possible.is_empty()
        && let Some(next) = answers.next()
    {
        common =
            Grants { certain: &common.certain & &next.certain, possible: &common.possible & &next.possible };
    }
    common
}

impl Reader<'_> {
    /// Adds the calls that administrators have made by a permission that they no longer have, or have only in some circumstances.
    pub(super) async fn privileges(&self, authority: &Authority, read: Privileges) -> Result<Facts, Error> {
        let Privileges { mut facts, not_calling } = read;
        let calling = facts.entry("admins-call-no-tools").or_default();
        if not_calling.len() > MAX_SEARCHED {
            calling
                .push(Unknown("there are too many administrators to search the log for their calls".into()));
        } else if !not_calling.is_empty() {
            let ids = BTreeSet::from_iter(not_calling.iter().map(ToString::to_string));
            let calls =
                self.logged(Filter { principals: not_calling, ..done(&[INVOKE]) }, self.since).await?;
            let assigned = self.logged(done(&[actions::ROLE_ASSIGN.as_str()]), self.since).await?;
            calling.extend(calls.lapses(|call| {
                let caller =
                    [&call.principal_id, &call.on_behalf_of].into_iter().find(|id| ids.contains(*id))?;
                let is_emergency = aesp_audit::policies_of(call).any(|by| by.starts_with("override:"));
                let mut later = assigned.events.iter().filter(|one| one.timestamp_ms >= call.timestamp_ms);
                let was_promoted = later.any(|one| promotes(authority, one, caller));
                let what = format!("{caller}: has called {}", call.resource);
                (!is_emergency && !was_promoted).then(|| lapse(call, what))
            }));
        }
        Ok(facts)
    }
}

/// Returns whether an assignment of roles may have made this principal an administrator.
fn promotes(authority: &Authority, assignment: &v1::AuditEvent, principal: &str) -> bool {
    let resource = assignment.resource.as_str();
    let (holder, role) =
        resource.rsplit_once(" role:").map_or((resource, None), |(to, role)| (to, Some(role)));
    let is_theirs = holder.strip_prefix("principal:").is_none_or(|named| {
        authority.view.identity.by_name(named).is_some_and(|one| one.id.to_string() == principal)
    });
    is_theirs && role.is_none_or(|role| authority.administrative_roles.contains(role))
}
