//! Asks the authoriser who administers a tenant and who approves in it. No I/O.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use aesp_governance::TenantView;
use aesp_identity::Principal;
use aesp_policy::{Abilities, Ability, Deadline, Policy, Resource};
use aesp_proto::{PrincipalId, Timestamp};

use super::takeovers::{Issuer, takers};
use crate::Fact;

/// Whoever can do one of these decides who may do what, or can switch a control off.
pub(super) const ADMINISTRATION: [&str; 11] = [
    "role.assign",
    "role.update",
    "policy.activate",
    "policy.create",
    "policy.delete",
    "config.write",
    "approval.configure",
    "contract.activate",
    "retention.write",
    "provider.write",
    "directory.operate",
];
pub(super) const DECIDE: &str = "approval.decide";
const BUILT_IN: [&str; 2] = ["platform-admin", "tenant-admin"];
/// The processor time for one question about all principals. A few classes take microseconds, and 100,000 a second or two.
pub(super) const TIME_LIMIT: Duration = Duration::from_secs(5);
/// How far a chain of owners is followed.
const MAX_OWNERS: usize = 8;

/// Active principals that no role or policy tells apart. Never empty.
pub(super) type Class = Vec<Arc<Principal>>;

pub(super) struct Administrator {
    pub(super) principal: Arc<Principal>,
    /// Such as `role tenant-admin`.
    pub(super) source: String,
    /// False if it depends on the context of a request.
    pub(super) is_certain: bool,
}

pub(super) struct Authority {
    pub(super) view: TenantView,
    pub(super) now: Timestamp,
    pub(super) classes: Vec<Class>,
    pub(super) administrators: Vec<Administrator>,
    /// A failure for each of them who is one only by another's key.
    pub(super) takeovers: Vec<Fact>,
    /// Those who may decide on approvals.
    pub(super) approvers: Vec<Arc<Principal>>,
    /// The roles that make an account an administrator.
    pub(super) administrative_roles: BTreeSet<String>,
    /// Those, and the roles that make it an approver.
    pub(super) privileged_roles: BTreeSet<String>,
    /// Says so if some principals were left out. Every check that relies on the lists above has it among its facts.
    pub(super) gap: Option<Fact>,
    /// By their ids.
    policy_names: HashMap<String, String>,
}

impl Administrator {
    /// Returns a fact about it. A fault of one who may not be an administrator at all is no failure.
    pub(super) fn fact(&self, is_right: bool, how: &str) -> Fact {
        let Self { principal, source, is_certain } = self;
        if is_right || *is_certain {
            return Fact::Is(is_right, format!("{}: {how}", principal.id));
        }
        Fact::Unknown(format!("{}: {how}, and may be an administrator by {source}", principal.id))
    }
}

impl Authority {
    pub(super) fn survey(view: TenantView, policy_names: HashMap<String, String>, now: Timestamp) -> Self {
        let active = view.identity.principals().filter(|one| one.is_active() && !one.has_ended(now));
        let active = Vec::from_iter(active.map(|one| (one.id, one.kind.as_str_name())));
        let members = |ids: Vec<PrincipalId>| -> Class {
            ids.into_iter().filter_map(|id| view.identity.principal(id).cloned()).collect()
        };
        let classes = view.policy.classes(&active, now).into_iter().map(members).collect();
        let mut authority = Self {
            view,
            now,
            classes,
            administrators: Vec::new(),
            takeovers: Vec::new(),
            approvers: Vec::new(),
            administrative_roles: BTreeSet::new(),
            privileged_roles: BTreeSet::new(),
            gap: None,
            policy_names,
        };
        let mut administrators = Vec::new();
        let mut approvers = Vec::new();
        let mut issuers = Vec::new();
        let gap = authority.ask_all(|class, abilities| {
            administrators.extend(authority.administrators_among(class, abilities));
            if abilities.to(DECIDE, &authority.tenant()) != Ability::No {
                approvers.extend_from_slice(class);
            }
            let issues = abilities.to("principal.rotate_key", &authority.tenant());
            if issues != Ability::No {
                let is_certain = matches!(issues, Ability::Yes(_));
                issuers.extend(class.iter().map(|one| Issuer { principal: Arc::clone(one), is_certain }));
            }
        });
        for taker in takers(&authority, &administrators, issuers) {
            authority
                .takeovers
                .push(taker.fact(false, &format!("can take {} without approval", taker.source)));
            administrators.push(taker);
        }
        authority.administrative_roles = authority.roles_that_grant(&ADMINISTRATION);
        authority.privileged_roles = &authority.administrative_roles | &authority.roles_that_grant(&[DECIDE]);
        Self { administrators, approvers, gap, ..authority }
    }

    pub(super) fn tenant(&self) -> Resource<'static> {
        Resource::Tenant(self.view.id)
    }

    pub(super) fn abilities(&self, principal: &Principal) -> Abilities<'_> {
        self.view.policy.abilities(principal.id, principal.kind.as_str_name(), self.now)
    }

    /// Asks about each class until the time is over. Returns a fact that says so if some were left out.
    pub(super) fn ask_all(&self, mut ask: impl FnMut(&Class, &Abilities<'_>)) -> Option<Fact> {
        let deadline = Deadline::after(TIME_LIMIT);
        for (number, class) in self.classes.iter().enumerate() {
            if deadline.check().is_err() {
                let left: usize = self.classes[number..].iter().map(Vec::len).sum();
                return Some(Fact::Unknown(format!("{left} principals could not be examined in time")));
            }
            ask(class, &self.abilities(&class[0]));
        }
        None
    }

    /// Names the source of a permission: `role NAME` or `policy NAME`.
    pub(super) fn name(&self, source: &str) -> String {
        if let Some(role) = source.strip_prefix("role:") {
            return format!("role {role}");
        }
        // A canary's source has its version.
        let id = source.split_once('@').map_or(source, |(id, _)| id);
        format!("policy {}", self.policy_names.get(id).map_or(id, String::as_str))
    }

    /// Returns those whom this policy makes an administrator.
    pub(super) fn administrators_by(&self, policy: &Policy) -> Vec<PrincipalId> {
        let source = format!("policy {}", policy.name);
        self.administrators.iter().filter(|one| one.source == source).map(|one| one.principal.id).collect()
    }

    fn administrators_among(&self, class: &Class, abilities: &Abilities<'_>) -> Vec<Administrator> {
        // As for `logins.mfa`, a built-in role counts on whatever terms.
        let built_in = BUILT_IN.into_iter().find(|role| abilities.roles().any(|own| own == *role));
        let ability = match built_in {
            Some(role) => Some(Ability::Yes(format!("role:{role}").into())),
            None => ADMINISTRATION.iter().map(|action| abilities.to(action, &self.tenant())).max(),
        };
        let Some(Ability::Yes(source) | Ability::Depends(source)) = &ability else { return Vec::new() };
        let source = self.name(source);
        let is_certain = matches!(ability, Some(Ability::Yes(_)));
        let administrator = |principal: &Arc<Principal>| Administrator {
            principal: Arc::clone(principal),
            source: source.clone(),
            is_certain,
        };
        class.iter().map(administrator).collect()
    }

    /// Returns the roles through which an account gets one of the actions, also by a policy that names the role.
    fn roles_that_grant(&self, actions: &[&str]) -> BTreeSet<String> {
        let sources = |role: &str| -> BTreeSet<Arc<str>> {
            let abilities = self.view.policy.abilities_of_role(role, "USER", self.now);
            actions.iter().flat_map(|action| abilities.grants(action, &self.tenant()).possible).collect()
        };
        let of_everybody = sources("");
        let names = self.view.policy.roles().into_iter().map(|role| &role.name);
        names.filter(|name| !sources(name).is_subset(&of_everybody)).cloned().collect()
    }
}

/// Returns an account's owner, that owner's owner, and so on. Each of them can get a key of the account without an approval.
pub(super) fn owners(identity: &aesp_identity::Snapshot, account: PrincipalId) -> Vec<PrincipalId> {
    // Another node's clock may have stamped the last change a moment ahead.
    owners_at(identity, account, Timestamp(i64::MAX))
}

/// Returns the [`owners`] of an account as they were at a time. A later change of an owner doesn't alter whose decision it was.
pub(super) fn owners_at(
    identity: &aesp_identity::Snapshot,
    account: PrincipalId,
    time: Timestamp,
) -> Vec<PrincipalId> {
    let mut chain = Vec::new();
    let mut last = account;
    while let Some(owner) = identity.principal(last).and_then(|one| one.owner_at(time)) {
        if owner == account || chain.contains(&owner) || chain.len() == MAX_OWNERS {
            break;
        }
        chain.push(owner);
        last = owner;
    }
    chain
}
