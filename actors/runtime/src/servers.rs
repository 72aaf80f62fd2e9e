//! MCP servers on a bridge's connection: which ones the bridge gets from the Host, and what it reports of each.
//!
//! [`Assignments`] and [`Reports`] are pure parts of the connection's state; `tasks` does their reads and writes.

mod absent;
mod assignments;
mod reports;
pub(crate) mod tasks;

use std::collections::BTreeMap;

use aesp_proto::{
    Result, TenantId,
    v1::{ServerAssignment, ServerIsolation},
};
use async_trait::async_trait;

pub use self::absent::AbsentBridges;
pub(crate) use self::{
    assignments::Assignments,
    reports::{Health, Reports},
};
use crate::Registration;

/// The feature of a Runtime that takes assignments and sends reports.
pub(crate) const FEATURE: &str = "servers";

/// What decides which bridges run a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerOutline {
    /// Unique in its tenant.
    pub name: String,
    /// Differs after each change, also from that of an earlier server of this name.
    pub revision: u64,
    /// How it is reached.
    pub kind: ServerKind,
    /// The labels that a bridge must have.
    pub labels: BTreeMap<String, String>,
    /// Which callers share an instance.
    pub isolation: ServerIsolation,
    /// Whether its calls carry an access token.
    pub has_oauth: bool,
    /// The revision of its last restart, or 0.
    pub restart_revision: u64,
    /// The only tools that are offered; empty for all.
    pub include: Vec<String>,
    /// The tools that are not offered.
    pub exclude: Vec<String>,
}

/// How a server is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerKind {
    /// At a URL.
    Remote,
    /// As a REST API at a URL.
    Rest,
    /// As a child process.
    Program,
    /// As a bridge's own file says.
    File,
}

impl ServerOutline {
    /// Returns whether only some of its tools are offered.
    pub(crate) fn selects_tools(&self) -> bool {
        !self.include.is_empty() || !self.exclude.is_empty()
    }

    /// Returns whether a Runtime with this registration gets the server's definition and secrets.
    #[must_use]
    pub fn is_for(&self, registration: &Registration) -> bool {
        let Some(bridge) = &registration.bridge else { return false };
        let may_run = match self.kind {
            ServerKind::Remote | ServerKind::Rest => true,
            // A node's child process could read the node's keys.
            ServerKind::Program => !registration.is_built_in(),
            ServerKind::File => false,
        };
        may_run && self.labels.iter().all(|(name, value)| bridge.labels.get(name) == Some(value))
    }
}

/// A whole list of a server's tools.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolList {
    /// The server's name.
    pub server: String,
    /// The revision that the bridge runs, of a server that it is assigned; 0 for one of its own file.
    pub revision: u64,
    /// As in `ImportMcpRequest.tools_json`.
    pub bytes: Vec<u8>,
}

/// The stored side of a tenant's servers.
#[async_trait]
pub trait ServerStore: Send + Sync + 'static {
    /// Reads these servers with their secrets, and leaves out those that don't exist.
    ///
    /// # Errors
    /// Those of the store.
    async fn assignments(&self, tenant: TenantId, names: &[String]) -> Result<Vec<ServerAssignment>>;

    /// Stores the list of tools that a Runtime has reported, and returns its digest.
    ///
    /// # Errors
    /// Why the list is refused; after a retryable error it is offered again.
    async fn store_tools(&self, tenant: TenantId, runtime_id: &str, list: ToolList) -> Result<String>;
}
