//! Who gains by a change of roles. No I/O.

use aesp_governance::{Approver, Artifact, Sort};
use aesp_proto::{PrincipalId, v1::AuditEvent};

/// Returns the account or group that a request gives a role to. `find` looks up an account by its name.
pub(super) fn beneficiary(
    artifact: &Artifact,
    find: impl Fn(&str) -> Option<PrincipalId>,
) -> Option<Approver> {
    let holder = match artifact.sort {
        Sort::Access => artifact.id.rsplit_once(" for ")?.1,
        Sort::Role => {
            // The id is `HOLDER ROLE`, followed by ` (INHERITED)` if the request is about a role that this one inherits from.
            let inherited = format!(" ({})", artifact.name);
            let id = artifact.id.strip_suffix(inherited.as_str()).unwrap_or(&artifact.id);
            id.rsplit_once(' ')?.0
        }
        _ => return None,
    };
    if let Some(group) = holder.strip_prefix("group ") {
        return Some(Approver::Group(group.to_owned()));
    }
    let account = match holder.strip_prefix("new account ") {
        Some(name) => find(name),
        None => holder.parse().ok(),
    };
    account.map(Approver::Principal)
}

/// Returns the holders of the role that an event added permissions to.
pub(super) fn holders_who_gain(event: &AuditEvent) -> Option<Approver> {
    let role = event.resource.strip_prefix("role:")?;
    let is_wider = event.metadata.get("added").is_some_and(|added| !added.is_empty());
    is_wider.then(|| Approver::Role(role.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_way_to_get_a_role_names_its_beneficiary() {
        let bob = PrincipalId::from_bytes([5; 16]);
        let account = Some(Approver::Principal(bob));
        let group = Some(Approver::Group("okta:site ops".into()));
        for (sort, id, expected) in [
            (Sort::Role, format!("{bob} approver"), account.clone()),
            (Sort::Role, format!("{bob} ops (approver)"), account.clone()),
            (Sort::Role, "new account bob approver".to_owned(), account.clone()),
            (Sort::Access, format!("role:approver for {bob}"), account),
            (Sort::Role, "group okta:site ops approver".to_owned(), group.clone()),
            (Sort::Role, "group okta:site ops lead (approver)".to_owned(), group),
            (Sort::Role, format!("key of {bob} approver"), None),
            (Sort::Policy, format!("{bob} approver"), None),
        ] {
            let artifact = Artifact::change(sort, "approver", id.as_str(), b"");
            assert_eq!(beneficiary(&artifact, |name| (name == "bob").then_some(bob)), expected, "{id}");
        }
    }

    #[test]
    fn the_holders_of_a_role_gain_only_if_it_grows() {
        let mut event = AuditEvent { resource: "role:ops".into(), ..AuditEvent::default() };
        event.metadata.insert("added".into(), String::new());
        assert_eq!(holders_who_gain(&event), None);
        event.metadata.insert("added".into(), "role.assign=*".into());
        assert_eq!(holders_who_gain(&event), Some(Approver::Role("ops".into())));
    }
}
