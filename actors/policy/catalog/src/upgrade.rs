//! Plans what it takes for an MCP server's contracts to match the tools that it lists now. Planning does no I/O.

mod history;
mod numbering;
mod revise;
mod settings;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};

use aesp_proto::v1;
use semver::Version;

pub(crate) use self::numbering::next_version;
pub use self::{history::Histories, revise::Proposal};
use self::{history::History, numbering::is_accepted};
use crate::{Contract, Kind, Origin, Status, StoredContract, contract::Content, difference};

/// What an MCP server lists, as an import would draft it.
#[derive(Clone, Debug, Default)]
pub struct ServerList {
    /// The server's name.
    pub server: String,
    /// Their versions don't matter.
    pub contracts: Vec<Contract>,
    /// The contract names of all entries, also of those that are no valid contract.
    pub names: BTreeSet<String>,
    /// The kinds that the server failed to list. No contract of these counts as removed.
    pub unlisted: Vec<Kind>,
    /// Whether the server's definition sets the timeout.
    pub timeout_given: bool,
}

/// What an upgrade does.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// One for each tool that is added, changed or removed, by name.
    pub steps: Vec<Step>,
    /// What it would take to bring back the listed tools that an administrator has retired.
    pub held: Vec<Step>,
    /// The removals that are not made, because the list is only one account's.
    pub unseen: Vec<Step>,
    /// The tools that can't be upgraded.
    pub refused: Vec<v1::ImportRefusal>,
    /// The operations of a REST API that have no tool.
    pub skipped: Vec<v1::ImportRefusal>,
    /// The drafts and versions in service that differ from the tool which the server lists under their name.
    pub unoffered: Vec<Unoffered>,
    /// How many tools need nothing.
    pub unchanged: usize,
}

/// A version that no bridge serves while its server lists the tool as it does now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unoffered {
    /// The contract's name.
    pub name: String,
    /// Its version.
    pub version: Version,
    /// Whether it is a draft that the upgrade leaves, because a person has imported or edited it.
    pub is_kept_draft: bool,
}

/// What an upgrade does to one tool.
#[derive(Clone, Debug)]
pub struct Step {
    /// The contract's name.
    pub name: String,
    /// The version in service that it takes out of service, or the target if it only retires drafts.
    pub from: Option<Version>,
    /// The version that is in service afterwards; none for a removed tool.
    pub target: Option<Target>,
    /// What differs between the two, a sentence each.
    pub differences: Vec<String>,
    /// The versions and drafts to retire, once the target is in service.
    pub retires: Vec<Version>,
}

/// The version that a step puts into service.
#[derive(Clone, Debug)]
pub struct Target {
    /// Its content.
    pub contract: Contract,
    /// What is left to do for it.
    pub stage: Stage,
}

/// How far a [`Target`] has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stage {
    /// It must be stored, with what the server proposed, and activated.
    New(Proposal),
    /// It must be activated.
    Stored,
    /// It is in service.
    Activated,
}

impl Step {
    /// Returns the step as clients see it before it is taken.
    #[must_use]
    pub fn to_wire(&self) -> v1::ToolChange {
        let kind = match (&self.from, &self.target) {
            (_, None) => v1::ToolChangeKind::Removed,
            (None, Some(_)) => v1::ToolChangeKind::Added,
            (Some(_), Some(_)) => v1::ToolChangeKind::Changed,
        };
        let mut from = self.from.as_ref();
        if self.target.is_none() {
            from = from.or(self.retires.first());
        }
        let to = self.target.as_ref().map(|target| target.contract.version());
        v1::ToolChange {
            name: self.name.clone(),
            kind: kind.into(),
            from_version: from.map(ToString::to_string).unwrap_or_default(),
            to_version: to.map(ToString::to_string).unwrap_or_default(),
            differences: self.differences.clone(),
            ..v1::ToolChange::default()
        }
    }
}

impl Plan {
    /// Compares a server's list with the histories of the listed names and of all names that the server had.
    #[must_use]
    pub fn new(list: &ServerList, histories: &Histories) -> Self {
        let former = former_names(list, histories);
        let mut plan = Self::default();
        for listed in &list.contracts {
            let pins = [listed.source(), listed.shape()].into_iter().flatten();
            let names: BTreeSet<_> = pins.filter_map(|pin| former.get(pin)).flatten().collect();
            let history = histories.of(listed.name());
            let tool = Tool {
                server: &list.server,
                listed,
                proposal: Proposal::of(listed, list.timeout_given),
                history,
                own: history.of_server(&list.server),
                former: names.into_iter().map(|name| histories.of(name)).collect(),
            };
            plan.unoffered.extend(tool.unoffered());
            match tool.step() {
                Ok(None) => plan.unchanged += 1,
                Ok(Some(step)) if tool.is_held() => plan.held.push(step),
                Ok(Some(step)) => plan.steps.push(step),
                Err(reason) => plan.refused.push(v1::ImportRefusal { name: listed.name().into(), reason }),
            }
        }
        let gone = histories.iter().filter(|(name, _)| !list.names.contains(*name));
        plan.steps.extend(gone.filter_map(|(name, history)| removal(list, name, history)));
        plan.steps.sort_by(|one, other| one.name.cmp(&other.name));
        plan
    }

    /// Returns the drafts and versions in service that the server doesn't offer, also those of the tools that it no longer lists.
    pub fn unserved(&self) -> impl Iterator<Item = (&str, &Version)> {
        let removals = self.steps.iter().filter(|step| step.target.is_none());
        let removed =
            removals.flat_map(|step| step.retires.iter().map(|version| (step.name.as_str(), version)));
        self.unoffered.iter().map(|one| (one.name.as_str(), &one.version)).chain(removed)
    }
}

/// Returns the server's names that it no longer lists, by their fingerprints. After a change of the prefix, these lead to a tool's past.
fn former_names<'a>(list: &ServerList, histories: &'a Histories) -> HashMap<&'a str, Vec<&'a str>> {
    let mut former = HashMap::<_, Vec<_>>::new();
    for (name, history) in histories.iter().filter(|(name, _)| !list.names.contains(*name)) {
        for pin in history.of_server(&list.server).into_iter().flat_map(revise::pins) {
            former.entry(pin).or_default().push(name);
        }
    }
    former
}

fn removal(list: &ServerList, name: &str, history: &History) -> Option<Step> {
    let mut kept = history.of_server(&list.server);
    kept.retain(|row| row.status != Status::Retired);
    let first = kept.first()?;
    let kind = first.content.traits.as_ref().map(|traits| traits.kind).unwrap_or_default();
    if list.unlisted.contains(&kind) {
        return None;
    }
    Some(Step {
        name: name.to_owned(),
        from: is_active(first).then(|| version_of(first)),
        target: None,
        differences: Vec::new(),
        retires: kept.into_iter().map(version_of).collect(),
    })
}

/// A listed tool, and what the catalogue has of it.
struct Tool<'a> {
    server: &'a str,
    listed: &'a Contract,
    proposal: Proposal,
    history: &'a History,
    /// The server's versions of this name, in the order of [`History::of_server`].
    own: Vec<&'a StoredContract>,
    /// The histories of the names that it had under other prefixes.
    former: Vec<&'a History>,
}

impl Tool<'_> {
    /// Returns what the tool needs, or why it can't get that.
    fn step(&self) -> Result<Option<Step>, String> {
        let active = self.own.iter().copied().filter(|row| is_active(row));
        let (current, outdated): (Vec<_>, Vec<_>) = active.partition(|row| self.is_current(row));
        if let Some(current) = current.first() {
            return Ok(self.leftovers(current, &outdated));
        }
        if let Some(holder) = self.history.other_holder(self.server) {
            return Err(format!(
                "the name belongs to {holder}; give the server another prefix, or exclude the tool"
            ));
        }
        let base = self.base();
        let target = self.target(base)?;
        let from = outdated.first().copied();
        let differences = from.or(base).map(|before| differences(before, &target.contract));
        let replaced = self.own.iter().copied().filter(|row| row.status != Status::Retired).map(version_of);
        Ok(Some(Step {
            name: self.listed.name().to_owned(),
            from: from.map(version_of),
            differences: differences.unwrap_or_default(),
            retires: replaced.filter(|version| version != target.contract.version()).collect(),
            target: Some(target),
        }))
    }

    /// Returns the step that retires what is outdated beside a current version: others in service, and the drafts of earlier upgrades.
    fn leftovers(&self, current: &StoredContract, outdated: &[&StoredContract]) -> Option<Step> {
        let is_stale = |row: &&StoredContract| is_untouched_draft(row) && !self.is_current(row);
        let drafts: Vec<_> = self.own.iter().copied().filter(is_stale).collect();
        if outdated.is_empty() && drafts.is_empty() {
            return None;
        }
        let from = outdated.first().copied();
        let contract = current.contract();
        let replaces_default = from.is_some_and(|from| self.history.is_default(from));
        let stage = if replaces_default { Stage::Stored } else { Stage::Activated };
        let mut found = from.map(|from| differences(from, &contract)).unwrap_or_default();
        for draft in &drafts {
            found.push(format!("the server no longer offers the draft {}", version_of(draft)));
        }
        Some(Step {
            name: current.name().to_owned(),
            from: Some(version_of(from.unwrap_or(current))),
            differences: found,
            target: Some(Target { contract, stage }),
            retires: outdated.iter().copied().chain(drafts).map(version_of).collect(),
        })
    }

    /// Returns the drafts and versions in service that were not made of the tool as it is listed now.
    fn unoffered(&self) -> Vec<Unoffered> {
        let differs =
            |row: &&StoredContract| row.status != Status::Retired && !revise::is_same_tool(row, self.listed);
        // Otherwise the step retires every other draft.
        let has_current = || self.own.iter().any(|row| is_active(row) && self.is_current(row));
        let describe = |row: &StoredContract| Unoffered {
            name: row.name().to_owned(),
            version: version_of(row),
            is_kept_draft: row.status == Status::Draft && !is_untouched_draft(row) && has_current(),
        };
        self.own.iter().copied().filter(differs).map(describe).collect()
    }

    /// Returns the version whose settings the next one keeps.
    fn base(&self) -> Option<&StoredContract> {
        let is_reviewed = |row: &&StoredContract| {
            row.status == Status::Draft
                && row.origin == Origin::Administrator
                && revise::is_same_tool(row, self.listed)
                && self.own.iter().all(|other| !is_active(other) || version_of(other) < version_of(row))
        };
        let former = self.former.iter().flat_map(|history| history.of_server(self.server));
        let all = self.own.iter().copied().chain(former);
        self.own.iter().copied().find(is_reviewed).or_else(|| all.min_by_key(|row| history::rank(row)))
    }

    /// Returns a pending draft that has what the next version needs, or else a new version.
    fn target(&self, base: Option<&StoredContract>) -> Result<Target, String> {
        let content = match base {
            Some(base) => {
                revise::revised(base, self.listed, &self.proposal).map_err(|error| error.to_string())?
            }
            None => self.listed.content().clone(),
        };
        let next = Contract::new(content);
        let drafts = self.own.iter().filter(|row| row.status == Status::Draft && self.is_current(row));
        let is_usable = |draft: &Contract| {
            settings::differences(draft, &next).is_empty()
                && is_accepted(&self.history.versions, draft.version(), draft)
        };
        if let Some(contract) = drafts.map(|row| row.contract()).find(is_usable) {
            return Ok(Target { contract, stage: Stage::Stored });
        }
        let version = next_version(&self.history.versions, &next);
        let contract = Contract::new(Content { version, ..next.content().clone() });
        Ok(Target { contract, stage: Stage::New(self.proposal.clone()) })
    }

    /// Returns whether an upgrade of this version would change nothing.
    fn is_current(&self, row: &StoredContract) -> bool {
        revise::is_same_tool(row, self.listed)
            && revise::revised(row, self.listed, &self.proposal).is_ok_and(|content| content == row.content)
    }

    /// Returns whether the step would undo an administrator's retirement.
    fn is_held(&self) -> bool {
        let is_this_tool =
            |row: &StoredContract| history::is_of(row, self.server) || revise::is_same_tool(row, self.listed);
        let active: Vec<_> = self.own.iter().filter(|row| is_active(row)).collect();
        if !active.is_empty() {
            let is_rejected =
                self.history.retired_singly(is_this_tool).is_some_and(|row| self.is_current(row));
            return is_rejected && !active.iter().any(|row| self.is_current(row));
        }
        let mut histories = self.former.iter().chain([&self.history]);
        histories.any(|history| history.retired_singly(is_this_tool).is_some())
    }
}

fn differences(before: &StoredContract, next: &Contract) -> Vec<String> {
    let before = before.contract();
    let mut found = Vec::new();
    if before.name() != next.name() {
        found
            .push(format!("it was named {}; policies and grants that name it so don't apply", before.name()));
    }
    found.extend(difference::of_tools(&before, next));
    found.extend(settings::differences(&before, next));
    found
}

/// Returns whether a draft is as an upgrade made it. One that a person has imported or edited may be meant for the server's next release.
fn is_untouched_draft(row: &StoredContract) -> bool {
    row.status == Status::Draft && row.origin == Origin::Mcp && row.proposal.is_some()
}

fn is_active(row: &StoredContract) -> bool {
    row.status == Status::Active
}

fn version_of(row: &StoredContract) -> Version {
    row.content.version.clone()
}
