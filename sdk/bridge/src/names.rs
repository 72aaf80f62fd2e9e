//! Offers the tools of a bridge's servers to the Host, so that none takes the calls of another.

mod claims;

use std::{
    collections::{BTreeMap, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use aesp_sdk::RuntimeHandle;
use tokio_util::sync::CancellationToken;
use tracing::warn;

pub(crate) use self::claims::Rank;
use self::claims::{Changes, Claims};
use crate::{line::Line, pass::tool, report::Report, selection::Offered};

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Names(Arc<Mutex<Table>>);

struct Table {
    handle: RuntimeHandle,
    claims: Claims,
    lines: HashMap<Rank, Line>,
}

/// Offers the tools of one definition of a server. It does nothing once that is retired.
pub(crate) struct Offers {
    names: Names,
    server: Rank,
    retired: CancellationToken,
}

impl Names {
    pub(crate) fn new(handle: RuntimeHandle) -> Self {
        Self(Arc::new(Mutex::new(Table { handle, claims: Claims::default(), lines: HashMap::new() })))
    }

    /// Adds a server. The tools of its earlier definition stay offered, and their calls take the new line.
    pub(crate) fn add(&self, server: Rank, line: Line, retired: CancellationToken) -> Offers {
        let mut table = self.table();
        table.lines.insert(server, line);
        let changes = table.claims.repeat(server);
        table.apply(changes, "");
        Offers { names: self.clone(), server, retired }
    }

    pub(crate) fn remove(&self, server: Rank) {
        let mut table = self.table();
        table.lines.remove(&server);
        let changes = table.claims.claim(server, BTreeMap::new());
        table.apply(changes, "the MCP server was removed or redefined");
    }

    /// Returns the reports of all servers.
    pub(crate) fn reports(&self) -> Vec<Report> {
        self.table().lines.values().map(|line| line.report.clone()).collect()
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Offers {
    /// Offers what the server has now, and withdraws what it has no longer.
    pub(crate) fn replace(&self, wanted: BTreeMap<String, Offered>) {
        let Some(mut table) = self.table() else { return };
        let changes = table.claims.claim(self.server, wanted);
        if !changes.withdrawn.is_empty() {
            warn!(tools = ?changes.withdrawn, "the mcp server has these tools no longer, or has changed them");
        }
        table.apply(changes, "the MCP server no longer has them, or has changed them");
    }

    pub(crate) fn withdraw_all(&self, reason: &str) {
        let Some(mut table) = self.table() else { return };
        let changes = table.claims.suspend(self.server);
        table.apply(changes, reason);
    }

    fn table(&self) -> Option<MutexGuard<'_, Table>> {
        let table = self.names.table();
        // Checked under the lock: a definition is retired before its successor is added.
        (!self.retired.is_cancelled()).then_some(table)
    }
}

impl Table {
    fn apply(&self, changes: Changes, reason: &str) {
        if !changes.withdrawn.is_empty() {
            self.handle.withdraw(&changes.withdrawn, reason);
        }
        let offered = changes.offered.iter();
        let tools: Vec<_> = offered
            .map(|(name, offer)| tool(name, &offer.behind, self.lines[&offer.server].clone()))
            .collect();
        if !tools.is_empty() {
            self.handle.offer(tools);
        }
        for server in changes.affected {
            if let Some(line) = self.lines.get(&server) {
                line.report.clashes(self.clash(server));
            }
        }
    }

    fn clash(&self, server: Rank) -> Option<String> {
        let lost = self.claims.lost(server);
        let (name, holder) = lost.first_key_value()?;
        let holder = match &*self.lines[holder].server {
            "" => "another server".to_owned(),
            holder => format!("the server {holder}"),
        };
        let more = if lost.len() > 1 { format!(" and {} more", lost.len() - 1) } else { String::new() };
        Some(format!("name clash: {holder} has the tool {name}{more} too; give one of them another prefix"))
    }
}
