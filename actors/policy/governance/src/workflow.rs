//! A workflow: which changes need approval, and from whom. No I/O.

use std::{collections::BTreeSet, fmt, str::FromStr, time::Duration};

use aesp_catalog::{Classification, Risk};
use aesp_proto::{PrincipalId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{Artifact, Error, Sort};

#[cfg(test)]
mod tests;

/// How many stages a workflow has, and how many people and names a list.
const MAX_STAGES: usize = 10;
const MAX_LISTED: usize = 100;
/// The longest time that an approval waits and holds.
const MAX_LIFE: Duration = Duration::from_secs(90 * 24 * 3_600);

/// Says what needs an approval, and whose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Workflow {
    /// Unique in its tenant.
    pub name: String,
    /// For people.
    pub description: String,
    /// What it is demanded for.
    pub sorts: BTreeSet<Sort>,
    /// And only if this holds.
    pub when: Condition,
    /// Who must agree, one stage after the other.
    pub stages: Vec<Stage>,
    /// How long a request waits, and the approval holds, from the request on. Nothing for what is usual.
    pub expires_after: Option<Duration>,
    /// Whether the security tests of a contract must have passed before anybody is asked.
    #[serde(default)]
    pub tested: bool,
    /// Whether every tenant has it; of the platform's only.
    pub everywhere: bool,
    /// Counts its changes.
    pub version: u32,
}

/// What an artefact must be. Holds if all that is said holds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// Its names, `x*` for all that begin with x; empty for all.
    pub names: Vec<String>,
    /// The least risk.
    pub min_risk: Option<Risk>,
    /// The least classification.
    pub min_classification: Option<Classification>,
    /// The least cost of a call. An unknown one counts as above it: else saying nothing would avoid the approval.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_cost_micros: Option<u64>,
}

/// People of whom some must agree.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stage {
    /// For people.
    pub name: String,
    /// Who; empty for everybody who may decide on approvals at all.
    pub approvers: BTreeSet<Approver>,
    /// How many different ones.
    pub quorum: u32,
    /// The stage is left out unless this holds.
    pub when: Condition,
    /// After what time without a decision others may decide, too, and who.
    pub escalation: Option<(Duration, BTreeSet<Approver>)>,
}

/// Who may decide.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Approver {
    /// Whoever has this role in the tenant.
    Role(String),
    /// One account.
    Principal(PrincipalId),
    /// An operator of the platform with this role there.
    Platform(String),
    /// Whoever is in this group, `SOURCE:GROUP`.
    Group(String),
    /// Whoever answers for the tool or role that somebody asks for.
    Owners,
}

impl Condition {
    /// Returns whether the artefact is such a one.
    #[must_use]
    pub fn holds(&self, artifact: &Artifact) -> bool {
        let named = |name: &String| match name.strip_suffix('*') {
            Some(beginning) => artifact.name.starts_with(beginning),
            None => artifact.name == *name,
        };
        (self.names.is_empty() || self.names.iter().any(named))
            && self.min_risk.is_none_or(|least| artifact.risk >= least)
            && self.min_classification.is_none_or(|least| artifact.classification >= least)
            && self.min_cost_micros.zip(artifact.cost_micros).is_none_or(|(least, cost)| cost >= least)
    }
}

impl Stage {
    /// Returns the stage in which anybody agrees who may.
    pub(crate) fn anybody() -> Self {
        Self {
            name: "approval".into(),
            approvers: BTreeSet::new(),
            quorum: 1,
            when: Condition::default(),
            escalation: None,
        }
    }

    /// Says who the owners are of what is asked for.
    pub(crate) fn name_owners(&mut self, owners: &BTreeSet<Approver>) {
        let others = self.escalation.as_mut().map(|(_, others)| others);
        for approvers in [&mut self.approvers].into_iter().chain(others) {
            if approvers.remove(&Approver::Owners) {
                approvers.extend(owners.iter().cloned());
            }
        }
    }

    /// Returns whether somebody who is all of these may decide in it, `began` being when its turn came.
    pub(crate) fn admits(&self, held: &BTreeSet<Approver>, began: Timestamp, now: Timestamp) -> bool {
        let late = || self.escalated(began, now).is_some_and(|others| !others.is_disjoint(held));
        self.approvers.is_empty() || !self.approvers.is_disjoint(held) || late()
    }

    /// Returns who may decide, too, because nobody has for too long.
    pub(crate) fn escalated(&self, began: Timestamp, now: Timestamp) -> Option<&BTreeSet<Approver>> {
        let (after, others) = self.escalation.as_ref()?;
        (now >= began.plus(*after)).then_some(others)
    }
}

impl Workflow {
    /// Returns whether it is demanded for the artefact.
    #[must_use]
    pub fn demands(&self, artifact: &Artifact) -> bool {
        // Who guards all settings guards those of budgets, too.
        let as_setting = artifact.sort == Sort::Budget && self.sorts.contains(&Sort::Configuration);
        (as_setting || self.sorts.contains(&artifact.sort)) && self.when.holds(artifact)
    }

    /// Checks everything that can be checked without the tenant.
    ///
    /// # Errors
    /// [`Error::Invalid`] with the first thing that is wrong.
    pub fn check(&self) -> Result<(), Error> {
        let invalid = |what: &str| Err(Error::Invalid(what.to_owned()));
        let mut letters = self.name.bytes();
        let first = letters.next().is_some_and(|b| b.is_ascii_lowercase());
        let wellformed = letters.all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-');
        if !first || !wellformed || self.name.len() > 63 {
            return invalid(
                "a workflow's name is a lower-case letter, then at most 62 of them, digits or hyphens",
            );
        }
        if self.description.len() > 1_000 {
            return invalid("a workflow's description is at most 1000 bytes");
        }
        if self.sorts.is_empty() {
            return invalid("artifact_types is empty: say what the workflow is demanded for");
        }
        if self.stages.is_empty() || self.stages.len() > MAX_STAGES {
            return invalid("a workflow has 1 to 10 stages");
        }
        if self.expires_after.is_some_and(|life| life < Duration::from_secs(60) || life > MAX_LIFE) {
            return invalid("expires_after_seconds is from 60 to 7776000, or 0 for what is usual");
        }
        let conditions = self.stages.iter().map(|stage| &stage.when).chain([&self.when]);
        if conditions.flat_map(|when| &when.names).any(|name| name.is_empty() || name.len() > 200) {
            return invalid("a name in a condition has 1 to 200 bytes");
        }
        let only_access = self.sorts.iter().all(|sort| *sort == Sort::Access);
        for stage in &self.stages {
            let others = stage.escalation.as_ref().map(|(_, others)| others);
            if !only_access
                && stage
                    .approvers
                    .iter()
                    .chain(others.into_iter().flatten())
                    .any(|one| *one == Approver::Owners)
            {
                return invalid("owners decide on requests for access alone: artifact_types is [\"access\"]");
            }
            let others = others.map_or(0, BTreeSet::len);
            if stage.name.len() > 100 || stage.approvers.len() + others > MAX_LISTED {
                return invalid("a stage has a name of at most 100 bytes, and at most 100 approvers");
            }
            if stage.quorum == 0 || stage.quorum > 20 {
                return invalid("quorum is from 1 to 20");
            }
            let people = stage.approvers.iter().all(|one| matches!(one, Approver::Principal(_)));
            if people && !stage.approvers.is_empty() && stage.approvers.len() < stage.quorum as usize {
                return invalid("a stage's quorum is more than the accounts that it names");
            }
            if stage.escalation.as_ref().is_some_and(|(_, others)| others.is_empty()) {
                return invalid("escalate_to is empty: name who may decide after escalation");
            }
        }
        Ok(())
    }
}

impl fmt::Display for Approver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Role(name) => write!(f, "role:{name}"),
            Self::Principal(id) => write!(f, "principal:{id}"),
            Self::Platform(role) => write!(f, "platform:{role}"),
            Self::Group(group) => write!(f, "group:{group}"),
            Self::Owners => f.write_str("owners"),
        }
    }
}

impl FromStr for Approver {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let refused = || {
            let shown: String = text.chars().take(80).collect();
            Error::Invalid(format!(
                "{shown:?} is no approver: role:NAME, principal:ID, group:SOURCE:GROUP, platform:ROLE or owners"
            ))
        };
        match text.split_once(':') {
            None if aesp_proto::choice::matches(text, "owners") => Ok(Self::Owners),
            Some(("group", group)) if group.len() <= 300 && group.contains(':') => {
                Ok(Self::Group(group.to_owned()))
            }
            Some((_, name)) if name.is_empty() || name.len() > 64 => Err(refused()),
            Some(("role", name)) => Ok(Self::Role(name.to_owned())),
            Some(("platform", name)) => Ok(Self::Platform(name.to_owned())),
            Some(("principal", id)) => id.parse().map(Self::Principal).map_err(|_| refused()),
            _ => Err(refused()),
        }
    }
}

impl TryFrom<String> for Approver {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<Approver> for String {
    fn from(approver: Approver) -> Self {
        approver.to_string()
    }
}
