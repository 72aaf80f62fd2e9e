//! Which servers a bridge is to run, and which of their definitions it has.

use std::collections::BTreeMap;

use aesp_proto::v1::{AssignedServerNames, ServerAssignments};

/// How many definitions are read and sent at once. With the largest REST APIs they fit a frame of 18 MiB.
const BATCH: usize = 7;

#[derive(Debug, Default)]
pub(crate) struct Assignments {
    /// The revision that the bridge is to run, by name.
    wanted: BTreeMap<String, u64>,
    /// Those of them that still have to be read.
    unread: BTreeMap<String, u64>,
    /// Those that are being read.
    reading: BTreeMap<String, u64>,
    /// Whether the bridge was sent all names.
    introduced: bool,
}

impl Assignments {
    pub(crate) fn revision(&self, name: &str) -> Option<u64> {
        self.wanted.get(name).copied()
    }

    /// Takes the servers that the bridge is to run now, and returns the frame that stops all others, if one is needed.
    pub(crate) fn want(&mut self, wanted: BTreeMap<String, u64>) -> Option<ServerAssignments> {
        let removed: Vec<_> =
            self.wanted.keys().filter(|name| !wanted.contains_key(*name)).cloned().collect();
        for name in &removed {
            self.unread.remove(name);
        }
        for (name, &revision) in &wanted {
            if self.revision(name) != Some(revision) {
                self.unread.insert(name.clone(), revision);
            }
        }
        self.wanted = wanted;
        if !std::mem::replace(&mut self.introduced, true) {
            let all = AssignedServerNames { names: self.wanted.keys().cloned().collect() };
            return Some(ServerAssignments { all: Some(all), ..ServerAssignments::default() });
        }
        (!removed.is_empty()).then(|| ServerAssignments { removed, ..ServerAssignments::default() })
    }

    /// Notes that the bridge needs nothing read for this server.
    pub(crate) fn take_unread(&mut self, name: &str) -> Option<u64> {
        self.unread.remove(name)
    }

    /// Returns the next servers to read, with their revisions; none while others are being read.
    pub(crate) fn begin_read(&mut self) -> Option<BTreeMap<String, u64>> {
        if !self.reading.is_empty() || self.unread.is_empty() {
            return None;
        }
        self.reading.extend(std::iter::from_fn(|| self.unread.pop_first()).take(BATCH));
        Some(self.reading.clone())
    }

    /// Ends a read. A server that it missed has changed in the store, and is read again when the view has that change.
    pub(crate) fn end_read(&mut self) {
        self.reading.clear();
    }

    /// Ends a read of which nothing was sent.
    pub(crate) fn repeat_read(&mut self) {
        for name in std::mem::take(&mut self.reading).into_keys() {
            if let Some(revision) = self.revision(&name) {
                self.unread.insert(name, revision);
            }
        }
    }
}
