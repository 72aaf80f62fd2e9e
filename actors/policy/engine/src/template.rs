//! Cedar templates. A template's links are annotations in its text, such as `@link_NAME("role:clerk on tag:mail")`, so that they are
//! versioned, tested, approved and rolled back with it.
//!
//! Source: <https://docs.cedarpolicy.com/policies/templates.html>.

use std::{collections::HashMap, error::Error};

use cedar_policy::{EntityUid, Policy, PolicyId, PolicySet, SlotId, Template};

use crate::{
    role::Extent,
    schema::{uid, vocabulary},
    text::{MAX_POLICIES, check_copies},
};

/// Returns a policy without slots for each link of each template.
pub(crate) fn link(set: &PolicySet, text: &str) -> Result<Vec<Policy>, String> {
    let mut linked = Vec::new();
    for template in set.templates() {
        let links: Vec<_> = template.annotations().filter(|(key, _)| key.starts_with("link_")).collect();
        if links.is_empty() || linked.len() + links.len() > MAX_POLICIES {
            return Err(format!(
                r#"templates have 1 to {MAX_POLICIES} links, such as @link_clerks("role:clerk on tag:mail")"#
            ));
        }
        check_copies(text, linked.len() + links.len())?;
        for (name, link) in links {
            linked.push(
                fill(template, name, link)
                    .map_err(|error| format!("@{name}: {}", aesp_proto::chain(&*error)))?,
            );
        }
    }
    Ok(linked)
}

fn fill(template: &Template, name: &str, link: &str) -> Result<Policy, Box<dyn Error>> {
    let values = match link.rsplit_once(" on ") {
        Some((who, what)) if template.slots().count() == 2 => HashMap::from([slot(who)?, slot(what)?]),
        _ => HashMap::from([slot(link)?]),
    };
    let id = PolicyId::new(format!("{}.{name}", template.id()));
    let mut set = PolicySet::new();
    set.add_template(template.clone())?;
    set.link(template.id().clone(), id.clone(), values)?;
    // By its JSON form it is parted from its template, and is a policy like any other.
    let filled = set.policy(&id).expect("it was linked just now").to_json()?;
    Ok(Policy::from_json(Some(id), filled)?)
}

fn slot(named: &str) -> Result<(SlotId, EntityUid), String> {
    let names = vocabulary();
    let who = |kind, name| Ok((SlotId::principal(), uid(kind, name)));
    match named.split_once(':') {
        Some(("role", name)) => who(&names.role, name),
        Some(("group", name)) => who(&names.group, name),
        Some(("principal", id)) => who(&names.principal, id),
        _ => {
            let plain = named.parse::<Extent>().ok().filter(|extent| extent.condition().is_none());
            let what = plain.and_then(|extent| extent.entity()).map(|entity| (SlotId::resource(), entity));
            what.ok_or_else(|| {
                format!("{named:?} is no role:, group:, principal:, tool:, tag:, classification: or data:")
            })
        }
    }
}
