//! Finds the exclusions that match nothing in a toolset which gains tools. They are all that is left of a server that was removed before it
//! is added again.

use std::collections::BTreeSet;

use aesp_catalog::Contract;
use aesp_servers::quoted;

use super::{MAX_WARNING_BYTES, Renames};
use crate::Definition;

impl Renames<'_> {
    /// Returns the tools that a toolset of this server would gain, and excludes behind another prefix.
    pub(super) fn returning(&self, definition: &Definition) -> Vec<String> {
        let mut found = Vec::new();
        if !definition.servers.contains(self.server) {
            return found;
        }
        for old in &definition.exclude.names {
            if (self.prefix.is_empty() || !old.starts_with(self.prefix.as_str()))
                && self.present.catalog.find(old, None).is_none()
                && let Some(new) = self.namesake(old)
                && self.admits(definition, new)
            {
                found.push(new.name().to_owned());
            }
        }
        found
    }

    /// Returns the warning for a toolset that gains tools while one of its exclusions matches nothing.
    pub(super) fn stale_warning(&self, name: &str, definition: &Definition) -> Option<String> {
        if definition.exclude.is_empty() && definition.exclude_tags.is_empty() {
            return None;
        }
        let gained = self.added.iter().find(|new| self.admits(definition, new))?.name();
        let in_service = self.present.catalog.defaults().map(|one| one.contract());
        let known: Vec<&Contract> = in_service.chain(self.added.iter().copied()).collect();
        let names: BTreeSet<&str> = known.iter().map(|one| one.name()).collect();
        let held = Vec::<String>::from(definition.exclude.clone());
        let mut stale = definition.exclude.unmatched(&names);
        stale.retain(|entry| self.successor(entry).is_none_or(|next| !held.contains(&next)));
        let (entry, option) = if let Some(entry) = stale.first() {
            let mut next: BTreeSet<String> = stale.iter().filter_map(|entry| self.successor(entry)).collect();
            if next.is_empty() {
                next.insert("NAME".to_owned());
            }
            next.extend(held);
            (entry, format!("--exclude {}", quoted(&Vec::from_iter(next).join(","))))
        } else {
            let is_used = |tag: &str| known.iter().any(|one| one.tags().iter().any(|own| own == tag));
            let tag = definition.exclude_tags.iter().find(|tag| !is_used(tag))?;
            let mut tags = definition.exclude_tags.clone();
            tags.insert(aesp_servers::tag(self.server));
            (tag, format!("--exclude-tag {}", quoted(&Vec::from_iter(tags).join(","))))
        };
        let fact = format!(
            "the toolset {name} gains tools such as {gained}, and its exclusion {entry} matches nothing"
        );
        let warning = format!(
            "{fact}; if it was meant for them: aesp toolset update {name} {option} --allow-unmatched"
        );
        if warning.len() > MAX_WARNING_BYTES {
            return Some(format!("{fact}; correct it with aesp toolset update {name}"));
        }
        Some(warning)
    }

    /// Returns a name or pattern as it would be behind the server's prefix, if that matches an added tool.
    fn successor(&self, entry: &str) -> Option<String> {
        let Some(pattern) = entry.strip_suffix('*') else {
            return self.namesake(entry).map(|new| new.name().to_owned());
        };
        let rests = pattern.match_indices(['_', '-']).map(|(at, _)| &pattern[at + 1..]);
        let mut starts = rests.map(|rest| format!("{}{rest}", self.prefix));
        let is_added = |start: &str| self.added.iter().any(|new| new.name().starts_with(start));
        let start = starts.find(|start| !start.is_empty() && is_added(start))?;
        Some(format!("{start}*"))
    }
}
