//! What a contract that was imported from an MCP server is to that server.

use std::sync::LazyLock;

use aesp_mcp::{apps, completion_fingerprint};
use serde_json::Value;

use crate::{
    Contract, Kind,
    contract::{SOURCE_TAG, server_in},
};

/// The tag of every imported contract.
pub(crate) const MCP_TAG: &str = "mcp";
/// Members of `mcp_json` that the import writes: the role of an auxiliary contract, and the prefix of the server's names.
pub(crate) const ROLE: &str = "role";
pub(crate) const PREFIX: &str = "prefix";
pub(crate) const INSTRUCTIONS: &str = "instructions";
pub(crate) const LINKS: &str = "links";

static COMPLETION: LazyLock<String> = LazyLock::new(completion_fingerprint);

/// What an imported contract stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// A tool, prompt or resource, except a view.
    Entry,
    /// A resource that is the view of an MCP App.
    View,
    /// The server's completions of arguments.
    Completion,
    /// The server's instructions, which are the contract's description.
    Instructions,
    /// The resources that the server's results link to.
    Links,
}

/// Identifies the server of an imported contract within a catalogue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ServerKey {
    /// By the tag `server:NAME`.
    Name(String),
    /// By the prefix, if the import gave the server no name.
    Prefix(String),
}

/// What is known of an imported contract beside its schemas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Imported {
    /// What it stands for.
    pub role: Role,
    /// Nothing if an earlier release imported it without a name.
    pub server: Option<ServerKey>,
    /// What the names of the server's contracts begin with. Known for views and auxiliary contracts.
    pub prefix: Option<String>,
    /// Whether the server's apps may call it.
    pub is_for_apps: bool,
    /// Whether a model may. Some tools are only for apps.
    pub is_for_models: bool,
    /// Whether its server can run it as a task.
    pub runs_as_task: bool,
}

impl ServerKey {
    /// Returns the name or the prefix.
    #[must_use]
    pub fn as_str(&self) -> &str {
        let (Self::Name(text) | Self::Prefix(text)) = self;
        text
    }
}

impl Role {
    /// Returns whether the contract serves the server's other contracts. Clients don't get it in their lists.
    #[must_use]
    pub fn is_auxiliary(self) -> bool {
        matches!(self, Self::Completion | Self::Instructions | Self::Links)
    }
}

impl Imported {
    /// Returns nothing for a contract that is not from an MCP server.
    #[must_use]
    pub fn of(contract: &Contract) -> Option<Self> {
        contract.tags().iter().find(|tag| *tag == MCP_TAG || tag.starts_with(SOURCE_TAG))?;
        let traits = contract.traits();
        let entry: Value =
            traits.and_then(|traits| serde_json::from_str(&traits.mcp_json).ok()).unwrap_or_default();
        let role = match entry[ROLE].as_str() {
            Some(INSTRUCTIONS) => Role::Instructions,
            Some(LINKS) => Role::Links,
            _ if contract.source() == Some(COMPLETION.as_str()) => Role::Completion,
            _ if traits.is_some_and(|traits| traits.uri.starts_with(apps::SCHEME)) => Role::View,
            _ => Role::Entry,
        };
        let name = server_in(contract.tags());
        let prefix = entry[PREFIX].as_str().map(str::to_owned);
        Some(Self {
            role,
            server: name
                .map(|name| ServerKey::Name(name.to_owned()))
                .or(prefix.clone().map(ServerKey::Prefix)),
            prefix: prefix.or(name.map(default_prefix)),
            is_for_apps: role == Role::Entry
                && contract.kind() == Kind::Tool
                && apps::is_visible(&entry, "app"),
            is_for_models: apps::is_visible(&entry, "model"),
            runs_as_task: entry["execution"].is_object(),
        })
    }
}

/// Returns the prefix that a client's file gives a server.
fn default_prefix(server: &str) -> String {
    let name = server.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
    let lead = if name.starts_with(|first: char| first.is_ascii_digit() || first == '-') { "_" } else { "" };
    format!("{lead}{name}_")
}

/// Returns whether two contracts are from different MCP servers, and so may have the same URI.
pub(crate) fn are_of_different_servers(one: &Contract, other: &Contract) -> bool {
    Imported::of(one).zip(Imported::of(other)).is_some_and(|(one, other)| one.server != other.server)
}
