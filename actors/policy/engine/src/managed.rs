use aesp_proto::{PrincipalId, Timestamp, TokenId};
use aesp_storage::{Blind, Kind, Row};
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::{
    Canary, Error, Tested,
    rows::{StoredPolicy, schema_fingerprint},
};

/// How many versions a policy can be rolled back through.
pub(crate) const MAX_BEFORE: usize = 20;

/// A policy as its administrators know it: a name, and which of its versions decide.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Policy {
    /// Names it in decisions.
    pub id: TokenId,
    /// Unique in the tenant.
    pub name: String,
    /// For people.
    pub description: String,
    /// Of the platform, for every tenant.
    pub guard_rail: bool,
    /// Counts its changes: who changes it says which state they saw.
    pub changes: u32,
    /// The version in force.
    pub active: Option<Version>,
    /// Its text; empty without one.
    pub text: String,
    /// What was in force before, the latest last.
    pub before: Vec<Version>,
    /// The version that is tried.
    pub canary: Option<Canary>,
    /// When it was created.
    pub created_at: Timestamp,
    /// By whom.
    pub created_by: PrincipalId,
    /// When it was changed last.
    pub changed_at: Timestamp,
}

impl Row for Policy {
    const KIND: Kind = Kind::POLICY_HEAD;
    type Key = TokenId;
}

/// Who changes a policy, when, and what they saw of it.
#[derive(Clone, Copy, Debug)]
pub struct Change {
    /// Who.
    pub by: PrincipalId,
    /// When.
    pub at: Timestamp,
    /// Of the policy's [`changes`](Policy::changes), the number that they saw; 0 for a policy that was not there. `None`: they
    /// did not look.
    pub seen: Option<u32>,
}

impl Policy {
    /// Returns whether a step back takes it out of force: a version decides, no other is tried, and none did before.
    #[must_use]
    pub fn has_nothing_before(&self) -> bool {
        self.active.is_some() && self.canary.is_none() && self.before.is_empty()
    }

    /// Counts a change, unless somebody else was first.
    pub(crate) fn begin(&mut self, change: Change) -> Result<(), Error> {
        if change.seen.is_some_and(|seen| seen != self.changes) {
            return Err(Error::Changed { name: self.name.clone(), changes: self.changes });
        }
        self.changes += 1;
        self.changed_at = change.at;
        Ok(())
    }

    /// Puts a version in force; returns the one that was.
    pub(crate) fn enforce(&mut self, version: &PolicyVersion) -> Option<Version> {
        self.text.clone_from(&version.text);
        self.canary = None;
        let last = self.active.replace(version.version.clone());
        last.filter(|last| *last != version.version)
    }

    /// Remembers what was in force, to go back to.
    pub(crate) fn remember(&mut self, version: Version) {
        self.before.retain(|before| *before != version);
        self.before.push(version);
        if self.before.len() > MAX_BEFORE {
            self.before.remove(0);
        }
    }
}

impl From<StoredPolicy> for Policy {
    /// Describes a policy from before there were versions.
    fn from(stored: StoredPolicy) -> Self {
        Self {
            id: stored.id,
            name: stored.name,
            description: stored.description,
            guard_rail: false,
            changes: 0,
            active: Some(stored.version),
            text: stored.text,
            before: Vec::new(),
            canary: None,
            created_at: stored.created_at,
            created_by: stored.created_by,
            changed_at: stored.created_at,
        }
    }
}

/// Where a version of a policy stands in its life.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Stage {
    /// Cedar takes it, but some of its tests fail. It can't be put in force.
    Draft,
    /// Its tests hold.
    Validated,
    /// It was tried on recorded decisions.
    Simulated,
    /// Some are decided by it.
    Canary,
    /// It decides.
    Active,
    /// Another took its place.
    Superseded,
}

/// A version of a policy. What it says never changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicyVersion {
    /// Which; they only grow.
    pub version: Version,
    /// Cedar source.
    pub text: String,
    /// Its unit tests; see [`run_tests`](crate::run_tests).
    pub tests: String,
    /// Why there is another version.
    pub comment: String,
    /// What became of it, in order; never empty.
    pub steps: Vec<Step>,
    pub(crate) schema: u64,
    /// Whether it was ever tried on recorded calls.
    #[serde(default)]
    pub simulated: bool,
    /// Whether it ever ran in shadow.
    #[serde(default)]
    pub shadowed: bool,
}

/// A step in the life of a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Where it led.
    pub stage: Stage,
    /// When.
    pub at: Timestamp,
    /// By whose hand.
    pub by: PrincipalId,
}

/// How many steps of a version are remembered.
const MAX_STEPS: usize = 50;

impl Row for PolicyVersion {
    const KIND: Kind = Kind::POLICY_VERSION;
    type Key = (TokenId, (u64, u64, u64));
}

impl PolicyVersion {
    /// Makes a version of what was tested. Failed tests make it a draft.
    pub(crate) fn new(
        version: Version,
        text: &str,
        tests: &str,
        comment: &str,
        tested: &Tested,
        change: Change,
    ) -> Result<Self, Error> {
        let stage = if tested.failed_of(text, tests)?.is_empty() { Stage::Validated } else { Stage::Draft };
        Ok(Self {
            version,
            text: text.to_owned(),
            tests: tests.to_owned(),
            comment: comment.to_owned(),
            steps: vec![Step { stage, at: change.at, by: change.by }],
            schema: schema_fingerprint(),
            simulated: false,
            shadowed: false,
        })
    }

    /// Returns the version of a policy from before there were any.
    pub(crate) fn of_old(policy: &Policy) -> Option<Self> {
        Some(Self {
            version: policy.active.clone()?,
            text: policy.text.clone(),
            tests: String::new(),
            comment: String::new(),
            steps: vec![Step { stage: Stage::Active, at: policy.created_at, by: policy.created_by }],
            // It is validated again.
            schema: 0,
            simulated: false,
            shadowed: false,
        })
    }

    /// Returns where it stands.
    #[must_use]
    pub fn stage(&self) -> Stage {
        self.steps.last().map_or(Stage::Draft, |step| step.stage)
    }

    pub(crate) fn step(&mut self, stage: Stage, change: Change) {
        if self.steps.len() >= MAX_STEPS {
            self.steps.remove(1);
        }
        self.steps.push(Step { stage, at: change.at, by: change.by });
    }

    pub(crate) fn key(policy: TokenId, version: &Version) -> (TokenId, (u64, u64, u64)) {
        (policy, (version.major, version.minor, version.patch))
    }
}

impl Stage {
    /// Returns the name, as it travels.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Draft => "DRAFT",
            Self::Validated => "VALIDATED",
            Self::Simulated => "SIMULATED",
            Self::Canary => "CANARY",
            Self::Active => "ACTIVE",
            Self::Superseded => "SUPERSEDED",
        }
    }
}

/// Leads from a policy's name to its id.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct PolicyName {
    pub(crate) id: TokenId,
}

impl Row for PolicyName {
    const KIND: Kind = Kind::POLICY_NAME;
    type Key = Blind;
}
