//! Says what a principal can do by its roles and by policies, without a request in hand.
//!
//! A condition is evaluated as far as the principal, the action, the resource and the tenant's environment decide it. What is left depends
//! on a call's context. A forbid that a step-up or an approval lifts takes no ability away.

mod classes;
mod limits;
mod truth;

use std::{collections::BTreeSet, sync::Arc};

use aesp_proto::{DecisionId, PrincipalId, Timestamp};
use cedar_policy::Effect;

use self::truth::Truth;
use crate::{
    Context, History, Request, Resource, Snapshot,
    authorize::{answer, fits, tenants_allow},
    entities::{Parties, Slice},
    index::{Entry, Lot, Remedy},
    needs::Needs,
    schema::vocabulary,
    snapshot::RoleName,
};

pub use self::limits::Limits;

/// Whether a principal can do something; the more certain is the greater. A source is `role:NAME` or a policy's id.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ability {
    /// In no circumstances.
    No,
    /// This source may grant it, depending on the circumstances of a request.
    Depends(Arc<str>),
    /// This source grants it.
    Yes(Arc<str>),
}

/// The sources that grant something, whatever forbids it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grants {
    /// Those that grant it in all circumstances.
    pub certain: BTreeSet<Arc<str>>,
    /// Those, and the ones that grant it in some.
    pub possible: BTreeSet<Arc<str>>,
}

/// Answers questions about one principal.
pub struct Abilities<'a> {
    snapshot: &'a Snapshot,
    principal: PrincipalId,
    kind: &'a str,
    now: Timestamp,
    roles: Vec<&'a RoleName>,
    /// With the roles that it has on a condition.
    possible_roles: Vec<&'a RoleName>,
    /// That of a new session.
    history: History,
}

#[derive(Default)]
struct Weighed {
    grants: Grants,
    forbidden: Truth,
    forbids: Forbids,
    /// The forbids that an approval lifts.
    approvals: Forbids,
    /// What the forbids that a step-up lifts may ask for.
    step_ups: BTreeSet<Arc<str>>,
    /// The obligations that hold in all circumstances.
    obliged: BTreeSet<Arc<str>>,
    /// The obligations of each permit that may apply.
    terms: BTreeSet<Vec<Arc<str>>>,
}

/// The policies that forbid something: in all circumstances, and in any.
#[derive(Default)]
struct Forbids {
    certain: BTreeSet<Arc<str>>,
    possible: BTreeSet<Arc<str>>,
}

impl Snapshot {
    /// Returns the abilities of a principal of this kind, such as `USER`, at `now`.
    #[must_use]
    pub fn abilities<'a>(&'a self, principal: PrincipalId, kind: &'a str, now: Timestamp) -> Abilities<'a> {
        Abilities {
            snapshot: self,
            principal,
            kind,
            now,
            roles: self.closure_of(principal, now),
            possible_roles: self.possible_closure_of(principal, now),
            history: History::default(),
        }
    }

    /// Returns the abilities of a new account of this kind with one role, or with none if there is no such role.
    #[must_use]
    pub fn abilities_of_role<'a>(&'a self, role: &str, kind: &'a str, now: Timestamp) -> Abilities<'a> {
        let roles = self.closure_of_role(role);
        let nobody = self.abilities(PrincipalId::from_bytes([0; 16]), kind, now);
        Abilities { possible_roles: roles.clone(), roles, ..nobody }
    }
}

impl Abilities<'_> {
    /// Returns whose abilities these are.
    #[must_use]
    pub fn principal(&self) -> PrincipalId {
        self.principal
    }

    /// Returns the roles that it has on whatever terms, inherited ones included.
    pub fn roles(&self) -> impl Iterator<Item = &str> {
        self.possible_roles.iter().map(|role| &*role.name)
    }

    /// Returns whether it can do this.
    #[must_use]
    pub fn to(&self, action: &str, resource: &Resource<'_>) -> Ability {
        let Weighed { grants, forbidden, .. } = self.weigh(&self.request(action, resource));
        let Some(source) = grants.certain.first().or(grants.possible.first()).cloned() else {
            return Ability::No;
        };
        match forbidden {
            Truth::True => Ability::No,
            Truth::False if !grants.certain.is_empty() => Ability::Yes(source),
            // One permitted request shows that it can.
            _ => self.plainly(action, resource).map_or(Ability::Depends(source), Ability::Yes),
        }
    }

    /// Returns what grants it this.
    #[must_use]
    pub fn grants(&self, action: &str, resource: &Resource<'_>) -> Grants {
        self.weigh(&self.request(action, resource)).grants
    }

    /// Returns whether some request may be permitted this without an obligation of which `restricts` holds.
    #[must_use]
    pub fn may_freely(
        &self,
        action: &str,
        resource: &Resource<'_>,
        restricts: impl Fn(&str) -> bool,
    ) -> bool {
        let weighed = self.weigh(&self.request(action, resource));
        if weighed.forbidden == Truth::True || weighed.obliged.iter().any(|text| restricts(text)) {
            return false;
        }
        weighed.terms.iter().any(|obligations| !obligations.iter().any(|text| restricts(text)))
    }

    /// Returns the source that permits a plain request now: one without an address, a second factor, arguments or earlier calls.
    #[must_use]
    pub fn plainly(&self, action: &str, resource: &Resource<'_>) -> Option<Arc<str>> {
        let lot = Lot { principal: self.principal, session: None, shadows: false };
        let request = self.request(action, resource);
        let decision = answer(self.snapshot, &request, DecisionId::from_bytes([0; 16]), lot);
        decision.into_permit().ok()?.policies().first().cloned()
    }

    fn request<'r>(&'r self, action: &'r str, resource: &Resource<'r>) -> Request<'r> {
        Request {
            principal: self.principal,
            principal_kind: self.kind,
            tenant: self.snapshot.tenant(),
            on_behalf_of: None,
            action,
            resource: resource.clone(),
            context: Context { history: Some(&self.history), ..Context::at(self.now) },
        }
    }

    /// Only what holds both without and with the conditional roles is certain.
    fn weigh(&self, request: &Request<'_>) -> Weighed {
        let without = self.weigh_with(request, &self.roles);
        if self.roles.len() == self.possible_roles.len() {
            return without;
        }
        let with = self.weigh_with(request, &self.possible_roles);
        let certain = &without.grants.certain & &with.grants.certain;
        let possible = &without.grants.possible | &with.grants.possible;
        let forbidden = without.forbidden.either(with.forbidden);
        let forbids = Forbids {
            certain: &without.forbids.certain | &with.forbids.certain,
            possible: &without.forbids.possible | &with.forbids.possible,
        };
        let approvals = Forbids {
            certain: &without.approvals.certain & &with.approvals.certain,
            possible: &without.approvals.possible | &with.approvals.possible,
        };
        let obliged = &without.obliged & &with.obliged;
        let terms = &without.terms | &with.terms;
        let step_ups = &without.step_ups | &with.step_ups;
        let grants = Grants { certain, possible };
        Weighed { grants, forbidden, forbids, approvals, step_ups, obliged, terms }
    }

    fn weigh_with(&self, request: &Request<'_>, roles: &[&RoleName]) -> Weighed {
        let mut weighed = Weighed::default();
        let Some((index, action)) = vocabulary().action(request.action) else { return weighed };
        let parties = Parties::of(self.snapshot, request, roles);
        let found = self.snapshot.index.possible_candidates(index, &parties, self.principal);
        let entries = || found.always.iter().chain(&found.sometimes);
        let is_possible =
            tenants_allow(self.snapshot, request, action) && fits(action.target, &request.resource);
        if !is_possible || !entries().any(|entry| is_permit(entry)) {
            return weighed;
        }
        let needs: Needs = entries().map(|entry| entry.needs).collect();
        let has_conditions = entries().any(|entry| entry.residual.is_some());
        let slice = has_conditions.then(|| Slice::new(self.snapshot, request, action, parties, needs));
        let slice = slice.and_then(Result::ok);
        let evaluator = slice.as_ref().map(Slice::evaluator);
        for entry in &found.always {
            weighed.add(entry, truth::of(entry, evaluator.as_ref()));
        }
        for entry in &found.sometimes {
            weighed.add(entry, truth::of(entry, evaluator.as_ref()).min(Truth::Open));
        }
        if let Resource::Tool { required_roles, .. } = &request.resource
            && required_roles.iter().any(|required| !roles.iter().any(|role| *role.name == **required))
        {
            weighed.forbidden = Truth::True;
        }
        weighed
    }
}

impl Weighed {
    fn add(&mut self, entry: &Entry, holds: Truth) {
        if is_final_forbid(entry) && holds != Truth::False {
            self.forbidden = self.forbidden.max(holds);
            self.forbids.possible.insert(Arc::clone(&entry.source));
        }
        if is_final_forbid(entry) && holds == Truth::True {
            self.forbids.certain.insert(Arc::clone(&entry.source));
        }
        let wants_approval = matches!(entry.remedy, Some(Remedy::Approval(_)));
        if wants_approval && holds != Truth::False {
            self.approvals.possible.insert(Arc::clone(&entry.source));
        }
        if wants_approval && holds == Truth::True {
            self.approvals.certain.insert(Arc::clone(&entry.source));
        }
        if let Some(Remedy::StepUp(requirement)) = &entry.remedy
            && holds != Truth::False
        {
            self.step_ups.insert(Arc::clone(requirement));
        }
        if is_permit(entry) && holds != Truth::False {
            self.grants.possible.insert(Arc::clone(&entry.source));
            self.terms.insert(entry.obligations.clone());
        }
        if holds == Truth::True {
            self.obliged.extend(entry.obligations.iter().cloned());
        }
        if is_permit(entry) && holds == Truth::True {
            self.grants.certain.insert(Arc::clone(&entry.source));
        }
    }
}

/// Returns whether it is a forbid that no approval or step-up lifts.
fn is_final_forbid(entry: &Entry) -> bool {
    entry.policy.effect() == Effect::Forbid && entry.remedy.is_none()
}

fn is_permit(entry: &Entry) -> bool {
    entry.policy.effect() == Effect::Permit && !entry.only_obliges
}
