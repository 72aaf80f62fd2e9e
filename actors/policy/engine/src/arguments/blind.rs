//! Statically compares the arguments that policies read with those that contracts expose.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
};

use cedar_policy::EntityUid;

use super::{CedarType, Visible, reads::finds, shown_as};
use crate::{
    Resource, Snapshot, entities::Lineage, index::Entry, is_tool_name, needs::Needs, schema::vocabulary,
};

/// An argument that a policy reads of a tool, and that the tool's contract doesn't show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlindSpot {
    /// The policy's id; with `platform:` before that of a guard-rail, and `@VERSION` after that of a canary.
    pub source: Arc<str>,
    /// The JSON pointer.
    pub pointer: String,
    /// The types that the policy expects; none if any will do.
    pub read_as: Vec<CedarType>,
    /// The type that the contract shows instead, if it shows the argument.
    pub shown_as: Option<CedarType>,
    /// Whether a rule that reads it is about this tool alone. Other rules may apply to tools that have no such argument.
    pub is_sole_tool: bool,
    /// Whether calls that have the argument are refused. Otherwise the policy decides as if they hadn't.
    pub strict: bool,
}

/// How the rules of one policy read one argument.
#[derive(Default)]
struct Reading {
    types: Needs,
    is_sole_tool: bool,
    strict: bool,
}

impl Snapshot {
    /// Returns whether any policy reads arguments.
    #[must_use]
    pub fn reads_arguments(&self) -> bool {
        self.index.counts.arguments > 0
    }

    /// Returns what the policies about a tool read and can't see. Looks at no other policies.
    #[must_use]
    pub fn blind_spots(&self, tool: &Resource<'_>, visible: &[Visible]) -> Vec<BlindSpot> {
        let mut read = BTreeMap::<_, Reading>::new();
        for entry in self.readers(tool) {
            let sole = !entry.one_of_many
                && entry.scope_resource().is_some_and(|uid| *uid.type_name() == vocabulary().tool);
            for (pointer, types) in entry.reads_for(tool).pointers {
                let all = read.entry((Arc::clone(&entry.source), pointer)).or_default();
                *all = Reading {
                    types: all.types | types,
                    is_sole_tool: all.is_sole_tool || sole,
                    strict: entry.strict,
                };
            }
        }
        let spots =
            read.into_iter().filter_map(|((source, pointer), Reading { types, is_sole_tool, strict })| {
                let shown_as = shown_as(visible, &pointer);
                let read_as = CedarType::ALL.into_iter().filter(|one| types.contains(one.need())).collect();
                (!finds(types, shown_as)).then_some(BlindSpot {
                    source,
                    pointer,
                    read_as,
                    shown_as,
                    is_sole_tool,
                    strict,
                })
            });
        spots.collect()
    }

    /// Returns the policies that read redacted arguments of a tool. Decision points don't count: no simulation asks them.
    #[must_use]
    pub fn readers_of_redacted(&self, tool: &Resource<'_>, visible: &[Visible]) -> Vec<Arc<str>> {
        let reads_one = |entry: &&Entry| {
            let reads = entry.reads_for(tool);
            !entry.is_remote() && visible.iter().any(|visible| visible.redacted && reads.includes(visible))
        };
        self.readers(tool).into_iter().filter(reads_one).map(|entry| Arc::clone(&entry.source)).collect()
    }

    /// Describes what the policies read that none of these tools shows them, and what they read without naming it.
    #[must_use]
    pub fn unchecked_reads<'a>(
        &self,
        tools: impl Iterator<Item = (Resource<'a>, &'a [Visible])>,
    ) -> BTreeSet<String> {
        let mut seen = HashSet::new();
        for (tool, visible) in tools {
            for entry in self.readers(&tool) {
                let shown = entry.reads_for(&tool).pointers.into_keys();
                let shown = shown.filter(|pointer| shown_as(visible, pointer).is_some());
                seen.extend(shown.map(|pointer| (entry.serial, pointer)));
            }
        }
        let mut found = BTreeSet::new();
        for entry in self.index.entries() {
            let Some(reads) = &entry.reads else { continue };
            if !reads.unnamed.is_empty() && !entry.is_remote() {
                found.insert("the policy reads arguments without naming them: it sees only those that contracts make visible".to_owned());
            }
            let about =
                entry.scope_resource().map(|uid| format!(" ({})", describe(&uid))).unwrap_or_default();
            let unseen =
                reads.pointers.keys().filter(|pointer| !seen.contains(&(entry.serial, (*pointer).clone())));
            found.extend(unseen.map(|pointer| {
                format!("the policy reads the argument {pointer:?}, but no tool in service that it applies to{about} makes that visible")
            }));
        }
        found
    }

    /// Returns the tools and tags in the scopes of policies that are patterns, or names that nothing can have.
    #[must_use]
    pub fn unmatchable(&self) -> BTreeSet<String> {
        let names = vocabulary();
        let never = |uid: &EntityUid| {
            let name = uid.id().unescaped();
            (*uid.type_name() == names.tool && !is_tool_name(name))
                || (*uid.type_name() == names.tag && name.contains('*'))
        };
        self.index
            .entries()
            .filter_map(Entry::scope_resource)
            .filter(never)
            .map(|uid| describe(&uid))
            .collect()
    }

    fn readers(&self, tool: &Resource<'_>) -> Vec<&Entry> {
        if self.reads_arguments() { self.index.readers(&Lineage::of_resource(tool)) } else { Vec::new() }
    }
}

fn describe(uid: &EntityUid) -> String {
    format!("{}:{}", uid.type_name().basename().to_lowercase(), uid.id().escaped())
}
