mod buckets;

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use aesp_proto::{PrincipalId, SessionId, TokenId};
use cedar_policy::{ActionConstraint, Effect, EntityUid, Policy, PrincipalConstraint, ResourceConstraint};
use cedar_policy_core::ast::Expr;
use rpds::HashTrieMapSync;

use self::buckets::Buckets;
use crate::{
    Canary, Resource, annotations,
    arguments::Reads,
    engine::{Cedar, Engine},
    entities::{Lineage, Parties},
    needs::Needs,
    schema::{ActionIndex, vocabulary},
};

/// A Cedar policy with where it comes from and what its annotations say.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) policy: Policy,
    /// Distinguishes it from every other of this process, other versions of it included.
    pub(crate) serial: u64,
    /// `role:NAME` or the policy's id.
    pub(crate) source: Arc<str>,
    pub(crate) obligations: Vec<Arc<str>>,
    /// Why it forbids, for the client's eyes.
    pub(crate) reason: Option<Arc<str>>,
    /// What would lift this forbid.
    pub(crate) remedy: Option<Remedy>,
    /// What is left for Cedar to evaluate once the index has led to it: its condition, and its scope if that asks more than the index.
    pub(crate) residual: Option<Arc<Expr>>,
    pub(crate) needs: Needs,
    /// Whether it may name a group.
    pub(crate) names_groups: bool,
    /// What evaluates its condition, if not Cedar; `policy` is its scope and effect then.
    pub(crate) engine: Option<Arc<dyn Engine>>,
    /// Whether it permits nothing, and only adds its obligation to what others permit.
    pub(crate) only_obliges: bool,
    /// The arguments that it reads of any tool; none if it reads none.
    pub(crate) reads: Option<Arc<Reads>>,
    /// See [`StoredPolicy::strict`](crate::StoredPolicy).
    pub(crate) strict: bool,
    /// Whether its condition is shared by policies with other scopes.
    pub(crate) one_of_many: bool,
}

/// The policies of one role or text.
pub(crate) type Entries = Arc<[Arc<Entry>]>;

/// What would lift a forbid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    StepUp(Arc<str>),
    Approval(Arc<str>),
}

impl Entry {
    pub(crate) fn new(policy: Policy, source: Arc<str>) -> Self {
        static SERIALS: AtomicU64 = AtomicU64::new(0);
        let residual = if index_decides_scope(&policy) {
            policy.as_ref().non_scope_constraints_arc().cloned()
        } else {
            Some(Arc::new(policy.as_ref().condition()))
        };
        let needs = residual.as_deref().map(Needs::of).unwrap_or_default();
        let note = |key: &str| policy.annotation(key).map(Arc::from);
        let obligations = match policy.effect() {
            Effect::Permit => annotations::obligations(&policy).map(Arc::from).collect(),
            Effect::Forbid => Vec::new(),
        };
        let remedy = match policy.effect() {
            Effect::Permit => None,
            Effect::Forbid => {
                note("step_up").map(Remedy::StepUp).or_else(|| note("approval").map(Remedy::Approval))
            }
        };
        let reason = if policy.effect() == Effect::Forbid { note("reason") } else { None };
        Self {
            serial: SERIALS.fetch_add(1, Ordering::Relaxed),
            obligations,
            reason,
            remedy,
            needs,
            residual,
            policy,
            source,
            names_groups: false,
            engine: None,
            only_obliges: false,
            reads: None,
            strict: false,
            one_of_many: false,
        }
    }

    /// Notes which arguments it reads, if it is about calls.
    pub(crate) fn with_reads(self) -> Self {
        let reads = self.engine.as_deref().unwrap_or(&Cedar).reads(&self, None);
        let invoke = vocabulary().action("tool.invoke").map(|(index, _)| index);
        let calls = || scopes(&self.policy).iter().any(|(action, ..)| action.is_none() || *action == invoke);
        let reads = (!reads.is_empty() && calls()).then(|| Arc::new(reads));
        Self { reads, ..self }
    }

    /// Returns the arguments that matter to it when this tool is called.
    pub(crate) fn reads_for(&self, tool: &Resource<'_>) -> Reads {
        self.engine.as_deref().unwrap_or(&Cedar).reads(self, Some(tool))
    }

    /// Returns the entity that its scope names as the resource.
    pub(crate) fn scope_resource(&self) -> Option<EntityUid> {
        resource_of(&self.policy)
    }

    /// Returns whether somebody else is asked about it.
    pub(crate) fn is_remote(&self) -> bool {
        self.engine.as_ref().is_some_and(|engine| engine.is_remote())
    }

    /// Returns whether it has no condition: its scope decides alone.
    pub(crate) fn is_unconditional(&self) -> bool {
        self.engine.is_none() && self.policy.as_ref().non_scope_constraints().is_none()
    }

    /// Returns whether it applies to every request that the index leads to it.
    pub(crate) fn is_settled(&self) -> bool {
        self.engine.is_none() && self.residual.is_none()
    }
}

/// Returns whether a policy's scope asks no more than the look-up does.
fn index_decides_scope(policy: &Policy) -> bool {
    let names = vocabulary();
    let principal = match policy.principal_constraint() {
        PrincipalConstraint::Any | PrincipalConstraint::In(_) => true,
        // What is looked up are the principal and its ancestors, which are never of its own type.
        PrincipalConstraint::Eq(uid) => *uid.type_name() == names.principal,
        PrincipalConstraint::Is(_) | PrincipalConstraint::IsIn(..) => false,
    };
    let resource = match policy.resource_constraint() {
        ResourceConstraint::Any | ResourceConstraint::In(_) => true,
        ResourceConstraint::Eq(uid) => [&names.tool, &names.session].contains(&uid.type_name()),
        ResourceConstraint::Is(_) | ResourceConstraint::IsIn(..) => false,
    };
    let action = match policy.action_constraint() {
        ActionConstraint::Any | ActionConstraint::In(_) => true,
        // No action is equal to its group.
        ActionConstraint::Eq(uid) => names.action(uid.id().unescaped()).is_some(),
    };
    principal && resource && action
}

/// What a policy's scope asks of action, principal and resource; `None` asks nothing.
pub(crate) type Scope = (Option<ActionIndex>, Option<EntityUid>, Option<EntityUid>);

/// A policy of which two versions decide, each for its part of the requests.
#[derive(Debug)]
struct Trial {
    policy: TokenId,
    canary: Canary,
    usual: Buckets,
    tried: Buckets,
    /// Of both versions.
    entries: Vec<Arc<Entry>>,
}

/// How many policies there are for which something has to be found out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    /// What sessions did.
    pub(crate) history: isize,
    /// What data calls carry.
    pub(crate) labels: isize,
    /// Which groups principals are in.
    pub(crate) groups: isize,
    /// What remote decision points say.
    pub(crate) remote: isize,
    /// What the arguments of a call are.
    pub(crate) arguments: isize,
}

impl Counts {
    fn count(&mut self, entry: &Entry, times: isize) {
        self.history += times * isize::from(entry.needs.contains(Needs::HISTORY));
        // A condition that needs everything names no label: it must not start the detector for its tenant.
        self.labels += times * isize::from(entry.needs.contains(Needs::LABELS) && !entry.needs.is_all());
        self.groups += times * isize::from(entry.names_groups);
        self.remote += times * isize::from(entry.is_remote());
        self.arguments += times * isize::from(entry.reads.is_some());
    }
}

/// Who asks, as far as it says which version of a policy decides.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lot {
    pub(crate) principal: PrincipalId,
    pub(crate) session: Option<SessionId>,
    /// Whether versions in shadow decide, to see what they would say.
    pub(crate) shadows: bool,
}

/// The policies that can apply to a principal, whatever its session.
#[derive(Default)]
pub(crate) struct Candidates<'a> {
    pub(crate) always: Vec<&'a Entry>,
    /// Those of a canary, and of the version that it replaces, which each decide for some sessions.
    pub(crate) sometimes: Vec<&'a Entry>,
}

/// The policies of a tenant by their scopes, so that a decision evaluates only those that can apply.
///
/// A scope names at most one entity for principal and resource. A request is within it only if that entity is the principal
/// (the resource) itself or one of its ancestors, all of which the request knows; so looking up each of them finds every
/// policy that can apply.
#[derive(Clone, Debug, Default)]
pub(crate) struct Index {
    places: Buckets,
    /// What lies in the places, by where it comes from.
    sources: HashTrieMapSync<Arc<str>, Entries>,
    trials: Vec<Arc<Trial>>,
    pub(crate) counts: Counts,
}

impl Index {
    /// Lets the policies of a source, of which none are here, decide for everybody.
    pub(crate) fn enforce(&mut self, entries: Entries) {
        for entry in &*entries {
            self.places.add(entry);
            self.counts.count(entry, 1);
        }
        if let Some(source) = entries.first().map(|entry| Arc::clone(&entry.source)) {
            self.sources.insert_mut(source, entries);
        }
    }

    /// Takes back what [`enforce`](Self::enforce) did, if it did.
    pub(crate) fn withdraw(&mut self, source: &str) {
        let Some(entries) = self.sources.get(source).cloned() else { return };
        self.sources.remove_mut(source);
        self.places.remove(source, &entries);
        for entry in &*entries {
            self.counts.count(entry, -1);
        }
    }

    /// Lets two versions of a policy, of which none is here, decide, each for its part.
    pub(crate) fn begin_trial(&mut self, policy: TokenId, canary: Canary, usual: &Entries, tried: &Entries) {
        let entries = [&**usual, &**tried].concat();
        entries.iter().for_each(|entry| self.counts.count(entry, 1));
        let mut trial =
            Trial { policy, canary, usual: Buckets::default(), tried: Buckets::default(), entries };
        usual.iter().for_each(|entry| trial.usual.add(entry));
        tried.iter().for_each(|entry| trial.tried.add(entry));
        self.trials.push(Arc::new(trial));
    }

    /// Takes back what [`begin_trial`](Self::begin_trial) did, if it did.
    pub(crate) fn end_trial(&mut self, policy: TokenId) {
        if let Some(at) = self.trials.iter().position(|trial| trial.policy == policy) {
            self.trials.swap_remove(at).entries.iter().for_each(|entry| self.counts.count(entry, -1));
        }
    }

    /// Returns the policies that can apply, each once.
    pub(crate) fn candidates(&self, action: ActionIndex, parties: &Parties, lot: Lot) -> Vec<&Entry> {
        let mut found = Vec::with_capacity(16);
        self.places.find(action, parties, &mut found);
        for trial in &self.trials {
            let decides = trial.takes(lot) && (lot.shadows || !trial.canary.shadow);
            let places = if decides { &trial.tried } else { &trial.usual };
            places.find(action, parties, &mut found);
        }
        found
    }

    /// Returns the policies that can apply to a principal in any of its sessions.
    pub(crate) fn possible_candidates(
        &self,
        action: ActionIndex,
        parties: &Parties,
        principal: PrincipalId,
    ) -> Candidates<'_> {
        let mut found = Candidates::default();
        self.places.find(action, parties, &mut found.always);
        for trial in &self.trials {
            let canary = &trial.canary;
            let is_taken = canary.percent >= 100 || canary.principals.contains(&principal);
            if is_taken && !canary.shadow {
                trial.tried.find(action, parties, &mut found.always);
            } else if canary.shadow || canary.percent == 0 {
                trial.usual.find(action, parties, &mut found.always);
            } else {
                trial.usual.find(action, parties, &mut found.sometimes);
                trial.tried.find(action, parties, &mut found.sometimes);
            }
        }
        found
    }

    /// Returns whether a version that is tried decides for some.
    pub(crate) fn has_canary(&self) -> bool {
        self.trials.iter().any(|trial| !trial.canary.shadow)
    }

    /// Returns the policies about a tool that read arguments, whoever calls it; of a trial those of both versions.
    pub(crate) fn readers(&self, tool: &Lineage) -> Vec<&Entry> {
        let tried = self.trials.iter().flat_map(|trial| [&trial.usual, &trial.tried]);
        tried.chain([&self.places]).flat_map(|places| places.readers(tool)).collect()
    }

    /// Returns whether a version in shadow is tried with these.
    pub(crate) fn shadows(&self, lot: Lot) -> bool {
        self.trials.iter().any(|trial| trial.canary.shadow && trial.takes(lot))
    }

    /// Returns the policies of which two versions decide.
    pub(crate) fn tried(&self) -> impl Iterator<Item = TokenId> {
        self.trials.iter().map(|trial| trial.policy)
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = &Entry> {
        let tried = self.trials.iter().flat_map(|trial| &trial.entries);
        self.sources.values().flat_map(|entries| &**entries).chain(tried).map(Arc::as_ref)
    }
}

impl Trial {
    fn takes(&self, lot: Lot) -> bool {
        self.canary.takes(self.policy, lot.principal, lot.session)
    }
}

/// Returns what a policy is about, for each action.
pub(crate) fn scopes(policy: &Policy) -> Vec<Scope> {
    let principal = match policy.principal_constraint() {
        PrincipalConstraint::Any | PrincipalConstraint::Is(_) => None,
        PrincipalConstraint::In(uid) | PrincipalConstraint::Eq(uid) | PrincipalConstraint::IsIn(_, uid) => {
            Some(uid)
        }
    };
    let resource = resource_of(policy);
    let mut actions: Vec<Option<ActionIndex>> = match policy.action_constraint() {
        ActionConstraint::Any => vec![None],
        ActionConstraint::Eq(uid) => members(&uid),
        ActionConstraint::In(uids) => uids.iter().flat_map(members).collect(),
    };
    actions.sort_unstable();
    actions.dedup();
    actions.into_iter().map(|action| (action, principal.clone(), resource.clone())).collect()
}

fn resource_of(policy: &Policy) -> Option<EntityUid> {
    match policy.resource_constraint() {
        ResourceConstraint::Any | ResourceConstraint::Is(_) => None,
        ResourceConstraint::In(uid) | ResourceConstraint::Eq(uid) | ResourceConstraint::IsIn(_, uid) => {
            Some(uid)
        }
    }
}

fn members(uid: &EntityUid) -> Vec<Option<ActionIndex>> {
    vocabulary().members(uid.id().unescaped()).into_iter().map(Some).collect()
}
