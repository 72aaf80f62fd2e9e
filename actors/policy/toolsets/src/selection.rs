use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// Names of contracts. One that ends in `*` stands for all that begin so.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub(crate) struct Selection {
    pub(crate) names: BTreeSet<String>,
    /// Without their `*`.
    pub(crate) prefixes: BTreeSet<String>,
}

impl Selection {
    pub(crate) fn is_empty(&self) -> bool {
        self.names.is_empty() && self.prefixes.is_empty()
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.names.contains(name) || self.prefixes.iter().any(|prefix| name.starts_with(prefix.as_str()))
    }

    /// Returns the entries that match none of `known`.
    pub(crate) fn unmatched(&self, known: &BTreeSet<&str>) -> Vec<String> {
        let names = self.names.iter().filter(|name| !known.contains(name.as_str())).cloned();
        let is_unmatched = |prefix: &&String| !known.iter().any(|name| name.starts_with(prefix.as_str()));
        let patterns = self.prefixes.iter().filter(is_unmatched).map(|prefix| format!("{prefix}*"));
        names.chain(patterns).collect()
    }
}

impl From<Vec<String>> for Selection {
    fn from(entries: Vec<String>) -> Self {
        let mut selection = Self::default();
        for entry in entries {
            match entry.strip_suffix('*') {
                Some(prefix) => selection.prefixes.insert(prefix.to_owned()),
                None => selection.names.insert(entry),
            };
        }
        selection
    }
}

impl From<Selection> for Vec<String> {
    fn from(selection: Selection) -> Self {
        let patterns = selection.prefixes.into_iter().map(|prefix| format!("{prefix}*"));
        let mut entries: Self = selection.names.into_iter().chain(patterns).collect();
        entries.sort();
        entries
    }
}
