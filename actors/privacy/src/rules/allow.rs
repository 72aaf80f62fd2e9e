//! Reads the allow-list of a tenant's rules.

use std::sync::Arc;

use aesp_detect::{Allowance, Detector};
use serde::Deserialize;

use super::{check_tools, resolve_types};

const MAX_ENTRIES: usize = 100;
/// In all entries together. Each finding is compared with each of them.
const MAX_PATTERNS_AND_POINTERS: usize = 200;

/// An entry as it is written.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Entry {
    values: Vec<String>,
    patterns: Vec<String>,
    pointers: Vec<String>,
    types: Vec<String>,
    tools: Vec<String>,
}

/// A compiled entry.
#[derive(Debug)]
pub(super) struct Allowed {
    /// Empty for all.
    pub(super) tools: Vec<String>,
    pub(super) allowance: Arc<Allowance>,
}

pub(super) fn compile(entries: Vec<Entry>, detector: &Detector) -> Result<Vec<Allowed>, String> {
    if entries.len() > MAX_ENTRIES {
        return Err(format!("allow has more than {MAX_ENTRIES} entries; put several values into one"));
    }
    let compared: usize = entries.iter().map(|entry| entry.patterns.len() + entry.pointers.len()).sum();
    if compared > MAX_PATTERNS_AND_POINTERS {
        return Err(format!(
            "allow has more than {MAX_PATTERNS_AND_POINTERS} patterns and pointers; join patterns with |"
        ));
    }
    let mut allowed = Vec::new();
    for (index, entry) in entries.into_iter().enumerate() {
        allowed.push(entry.compile(detector).map_err(|why| format!("allow {}: {why}", index + 1))?);
    }
    Ok(allowed)
}

impl Entry {
    fn compile(mut self, detector: &Detector) -> Result<Allowed, String> {
        resolve_types(&mut self.types, detector)?;
        check_tools(&self.tools)?;
        let allowance = Allowance::new(self.types, self.values, &self.patterns, self.pointers)?;
        Ok(Allowed { tools: self.tools, allowance: Arc::new(allowance) })
    }
}
