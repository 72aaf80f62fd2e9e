//! Finds the tools that an upgrade gives new names, and the toolsets that would gain them. An exclusion holds a name, so it doesn't follow
//! its tool.

mod forbids;
mod losses;
mod stale;

use std::collections::{BTreeSet, HashMap};

use aesp_catalog::{Compiled, Contract, Plan};
use aesp_mcp::HTTP_REQUEST;
use aesp_openapi::without_variable_names;
use aesp_policy::{NameKind, Reference};
use aesp_proto::{Error, ErrorCode, v1};
use serde_json::Value;

pub use self::{forbids::Lapse, losses::Loss};
use crate::{
    Definition, Present, Toolset,
    descriptions::{is_outdated, original, outdated_warning},
    selection::Selection,
};

/// The most text in a refusal's remedy, which travels in a header.
const MAX_REMEDY_BYTES: usize = 1_000;
/// The most text in a warning. The header cuts a longer one, and with it the command at its end.
const MAX_WARNING_BYTES: usize = 350;
/// How many toolsets a refusal's message names.
const NAMED: usize = 10;

/// The tools that an upgrade adds, and that the catalogue has under other names.
#[derive(Debug)]
pub struct Renames<'a> {
    present: &'a Present,
    server: &'a str,
    prefix: String,
    added: Vec<&'a Contract>,
    /// The server no longer lists the earlier name, or has given it to another HTTP request.
    moved: Vec<Rename<'a>>,
    /// The next versions of the tools whose description or effects change.
    redescribed: Vec<&'a Contract>,
}

#[derive(Debug)]
struct Rename<'a> {
    old: &'a Compiled,
    new: &'a Contract,
}

/// A toolset that would gain tools which it excludes under their present names.
#[derive(Debug)]
pub struct Widening {
    toolset: String,
    /// Its exclusions, and those that it lacks.
    exclude: BTreeSet<String>,
}

impl<'a> Renames<'a> {
    /// Compares the plan of a server's upgrade with the contracts in service.
    #[must_use]
    pub fn find(present: &'a Present, server: &'a str, plan: &'a Plan) -> Self {
        let prefix = present.servers.get(server).map(|server| server.prefix()).unwrap_or_default();
        let additions = plan.steps.iter().filter(|step| step.from.is_none());
        let added = additions.filter_map(|step| step.target.as_ref()).map(|to| &to.contract).collect();
        let mut renames = Self {
            present,
            server,
            prefix,
            added,
            moved: Vec::new(),
            redescribed: redescribed(present, plan),
        };
        let mut by_mark = HashMap::<String, Vec<&Contract>>::new();
        for &new in &renames.added {
            for mark in marks(new) {
                by_mark.entry(mark).or_default().push(new);
            }
        }
        let rerouted = rerouted(present, plan);
        for one in &rerouted {
            if let Some(request) = request_of(one.new) {
                by_mark.entry(request).or_default().push(one.new);
            }
        }
        for one in &rerouted {
            let same = request_of(one.old.contract()).and_then(|request| by_mark.get(&request));
            renames.moved.extend(same.into_iter().flatten().map(|&new| Rename { old: one.old, new }));
        }
        let removals = plan.steps.iter().chain(&plan.unseen).filter(|step| step.target.is_none());
        for old in removals.filter_map(|step| present.catalog.find(&step.name, None)) {
            let same = marks(old.contract()).iter().find_map(|mark| by_mark.get(mark)).cloned();
            let same = same.unwrap_or_else(|| Vec::from_iter(renames.namesake(old.contract().name())));
            renames.moved.extend(same.into_iter().map(|new| Rename { old, new }));
        }
        renames
    }

    /// Returns whether one of the server's tools gets a new name.
    #[must_use]
    pub fn has_moves(&self) -> bool {
        !self.moved.is_empty()
    }

    /// Returns the present and the new name of each tool that gets one.
    pub fn moves(&self) -> impl Iterator<Item = [&str; 2]> {
        self.moved.iter().map(|rename| [rename.old.contract().name(), rename.new.name()])
    }

    /// Returns the toolsets that the upgrade would widen.
    #[must_use]
    pub fn widenings(&self) -> Vec<Widening> {
        self.present.toolsets.stored().filter_map(|toolset| self.widening(toolset)).collect()
    }

    fn widening(&self, toolset: &Toolset) -> Option<Widening> {
        let definition = &toolset.definition;
        let opened = self.moved.iter().filter(|rename| self.opens(definition, rename));
        let mut exclude: BTreeSet<String> =
            opened.map(|rename| self.entry(&definition.exclude, rename)).collect();
        exclude.extend(self.returning(definition));
        if exclude.is_empty() {
            return None;
        }
        exclude.extend(Vec::<String>::from(definition.exclude.clone()));
        Some(Widening { toolset: toolset.name.clone(), exclude })
    }

    /// Returns a warning for each description in a toolset whose tool changes.
    #[must_use]
    pub fn toolset_warnings(&self) -> Vec<String> {
        self.present.toolsets.stored().flat_map(|toolset| self.description_warnings(toolset)).collect()
    }

    fn description_warnings(&self, toolset: &Toolset) -> Vec<String> {
        let mut warnings = Vec::new();
        for new in &self.redescribed {
            let tool = new.name();
            if is_outdated(&toolset.originals, new) {
                warnings.push(outdated_warning(&toolset.name, tool));
            } else if toolset.definition.descriptions.contains_key(tool) {
                let name = &toolset.name;
                warnings.push(format!("{tool} changes, and the toolset {name} serves its own description of it; check that text: aesp toolset show {name}"));
            }
        }
        warnings
    }

    /// Returns the warning for a policy whose references cover a tool's earlier name and not its new one.
    #[must_use]
    pub fn policy_warning(&self, policy: &str, references: &BTreeSet<Reference>) -> Option<String> {
        let lost = self.first_escape(references)?;
        Some(format!(
            "the policy {policy:?} names {}, and won't apply to its new name {}; add the new names to the policy",
            lost.old.contract().name(),
            lost.new.name()
        ))
    }

    /// Returns the first tool whose earlier name the references cover, and not its new one.
    fn first_escape(&self, references: &BTreeSet<Reference>) -> Option<&Rename<'a>> {
        let names = |tool: &str| references.iter().any(|one| one.kind == NameKind::Tool && one.matches(tool));
        self.moved.iter().find(|one| names(one.old.contract().name()) && !names(one.new.name()))
    }

    fn opens(&self, definition: &Definition, rename: &Rename<'_>) -> bool {
        definition.excludes(rename.old.contract()) && self.admits(definition, rename.new)
    }

    fn admits(&self, definition: &Definition, new: &Contract) -> bool {
        definition.chooses(Some(self.server), new) && !definition.excludes(new)
    }

    fn own_name<'s>(&self, new: &'s Contract) -> &'s str {
        new.name().strip_prefix(self.prefix.as_str()).unwrap_or(new.name())
    }

    /// Returns the added tool whose own name is the longest ending of `name`. Earlier prefixes aren't stored.
    fn namesake(&self, name: &str) -> Option<&'a Contract> {
        let alike = self.added.iter().copied().filter(|new| name.ends_with(self.own_name(new)));
        alike.max_by_key(|new| new.name().len())
    }

    /// Returns the entry that keeps a renamed tool in a selection. A pattern stays a pattern if only the prefix has changed.
    fn entry(&self, selection: &Selection, rename: &Rename<'_>) -> String {
        let old_name = rename.old.contract().name();
        if !self.prefix.is_empty() && self.has_whole_prefix(selection, old_name) {
            return format!("{}*", self.prefix);
        }
        let old_prefix = old_name.strip_suffix(self.own_name(rename.new));
        let patterns = selection.prefixes.iter().filter(|one| old_name.starts_with(one.as_str()));
        let mut rests = patterns.filter_map(|pattern| pattern.strip_prefix(old_prefix?));
        match rests.find(|rest| !rest.is_empty()) {
            Some(rest) if !self.prefix.is_empty() => format!("{}{rest}*", self.prefix),
            _ => rename.new.name().to_owned(),
        }
    }

    /// Returns whether a pattern covers all names behind the prefix that the server has given this one.
    fn has_whole_prefix(&self, selection: &Selection, name: &str) -> bool {
        let prefixes =
            self.present.servers.get(self.server).map(|server| server.prefixes()).unwrap_or_default();
        let mut own = prefixes.iter().filter(|prefix| name.starts_with(prefix.as_str()));
        own.any(|prefix| selection.prefixes.iter().any(|pattern| prefix.starts_with(pattern.as_str())))
    }
}

impl Widening {
    fn command(&self) -> String {
        let exclude: Vec<&str> = self.exclude.iter().map(String::as_str).collect();
        format!("aesp toolset update {} --exclude '{}' --allow-unmatched", self.toolset, exclude.join(","))
    }

    /// Returns it as a dry run reports it.
    #[must_use]
    pub fn to_wire(&self) -> v1::ImportRefusal {
        let reason = format!(
            "it would gain excluded tools under new names; before the upgrade, run: {}",
            self.command()
        );
        v1::ImportRefusal { name: format!("toolset {}", self.toolset), reason }
    }

    /// Refuses an upgrade that would widen toolsets.
    ///
    /// # Errors
    /// `STATE_CONFLICT` unless there are none.
    pub fn check_none(all: &[Self]) -> Result<(), Error> {
        if all.is_empty() {
            return Ok(());
        }
        let names: Vec<&str> = all.iter().take(NAMED).map(|one| one.toolset.as_str()).collect();
        let message = format!(
            "the upgrade renames excluded tools, which would join these toolsets: {}",
            names.join(", ")
        );
        let mut commands = all.iter().map(Self::command).collect::<Vec<_>>().join(" && ");
        if commands.len() > MAX_REMEDY_BYTES {
            "--dry-run shows the commands".clone_into(&mut commands);
        }
        let remedy = format!(
            "exclude the new names too (or drop an obsolete exclusion that matches nothing), and then run aesp server upgrade: {commands}"
        );
        Err(Error::new(ErrorCode::StateConflict, message).remedy(remedy))
    }
}

fn redescribed<'a>(present: &Present, plan: &'a Plan) -> Vec<&'a Contract> {
    let targets = plan.steps.iter().filter_map(|step| step.target.as_ref()).map(|to| &to.contract);
    let differs = |new: &&Contract| {
        present.catalog.find(new.name(), None).is_some_and(|old| original(old.contract()) != original(new))
    };
    targets.filter(differs).collect()
}

/// Returns the tools that keep their names and get other HTTP requests, each with its next version.
fn rerouted<'a>(present: &'a Present, plan: &'a Plan) -> Vec<Rename<'a>> {
    let mut found = Vec::new();
    for step in plan.steps.iter().filter(|step| step.from.is_some()) {
        if let Some(target) = &step.target
            && let Some(old) = present.catalog.find(&step.name, None)
            && request_of(old.contract()) != request_of(&target.contract)
        {
            found.push(Rename { old, new: &target.contract });
        }
    }
    found
}

/// Returns the method and path of a REST API's tool, as a mark.
fn request_of(contract: &Contract) -> Option<String> {
    let entry = serde_json::from_str::<Value>(&contract.traits()?.mcp_json).ok()?;
    let request = entry.get(HTTP_REQUEST)?;
    let path = without_variable_names(request["path"].as_str()?);
    Some(format!("request {} {path}", request["method"]))
}

/// Returns what identifies a tool under any name, the surest first: its fingerprints, its HTTP request, and what it says of itself.
fn marks(contract: &Contract) -> Vec<String> {
    let mut marks: Vec<String> =
        contract.source().into_iter().chain(contract.shape()).map(str::to_owned).collect();
    if let Some(request) = request_of(contract) {
        marks.push(request);
    } else if !contract.description().is_empty() {
        marks.push(format!("text {} {}", contract.parameters(), contract.description()));
    }
    marks
}
