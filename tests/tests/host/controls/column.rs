//! The table's columns: the paths that a call can take.

use std::fmt;

use aesp_sdk::ErrorCode;

use super::server::{NAME, REST_API};

/// How the client talks to the Host.
#[derive(Clone, Copy, Debug)]
pub(super) enum Endpoint {
    /// MCP 2025-11-25, in the session that `initialize` creates.
    McpSession,
    /// MCP 2026-07-28, in the account's default session.
    McpStateless,
    /// As `McpSession`, at the address of a toolset that renames every tool and prompt.
    McpToolset,
    /// As `McpStateless`, through the wrappers of such a toolset in search mode.
    McpSearch,
    Rest,
    Grpc,
}

/// What the client calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    ReadOnlyTool,
    UnannotatedTool,
    StreamingTool,
    Resource,
    Prompt,
    /// A `POST` of a REST API, which only a run with managed servers has.
    RestOperation,
}

/// Which node the client is connected to.
#[derive(Clone, Copy, Debug)]
pub(super) enum Node {
    /// The node that owns the session.
    Owner,
    /// A node that forwards to the owner.
    Other,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Column {
    pub(super) endpoint: Endpoint,
    pub(super) target: Target,
    pub(super) node: Node,
}

impl Target {
    /// Those of the MCP server, which every run has.
    pub(super) const ALL: [Self; 5] =
        [Self::ReadOnlyTool, Self::UnannotatedTool, Self::StreamingTool, Self::Resource, Self::Prompt];

    /// Returns its name at the server. That is also the name of the role that grants it, and how its contract's name begins.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::ReadOnlyTool => "lookup",
            Self::UnannotatedTool => "update",
            Self::StreamingTool => "report",
            Self::Resource => "note",
            Self::Prompt => "letter",
            Self::RestOperation => "submit",
        }
    }

    /// Returns the name of its server at the Host.
    pub(super) fn server(self) -> &'static str {
        if self == Self::RestOperation { REST_API } else { NAME }
    }
}

impl Column {
    pub(super) fn all() -> Vec<Self> {
        let mut columns = Vec::new();
        for endpoint in [Endpoint::McpSession, Endpoint::McpStateless, Endpoint::Rest, Endpoint::Grpc] {
            for target in Target::ALL {
                for node in [Node::Owner, Node::Other] {
                    columns.push(Self { endpoint, target, node });
                }
            }
        }
        columns
    }

    /// Returns a toolset's column for each target, at nodes that depend on `shift`. Its calls differ from a session's only until admission.
    pub(super) fn of_toolset(shift: usize) -> Vec<Self> {
        let nodes = [Node::Owner, Node::Other].into_iter().cycle().skip(shift);
        let column = |(target, node)| Self { endpoint: Endpoint::McpToolset, target, node };
        Target::ALL.into_iter().zip(nodes).map(column).collect()
    }

    /// Returns a REST API's column, on a path that depends on `shift`. Its calls differ from an MCP tool's only at the bridge.
    pub(super) fn of_rest_api(shift: usize) -> Self {
        let paths =
            Vec::from_iter(Self::all().into_iter().filter(|column| column.target == Target::UnannotatedTool));
        Self { target: Target::RestOperation, ..paths[shift % paths.len()] }
    }

    /// Returns a column of search mode for each tool. Resources and prompts have no wrapper.
    pub(super) fn of_search(shift: usize) -> Vec<Self> {
        let nodes = [Node::Other, Node::Owner].into_iter().cycle().skip(shift);
        let column = |(target, node)| Self { endpoint: Endpoint::McpSearch, target, node };
        let tools = [Target::ReadOnlyTool, Target::UnannotatedTool, Target::StreamingTool];
        tools.into_iter().zip(nodes).map(column).collect()
    }

    /// Returns the code of a new call that no role grants.
    pub(super) fn ungranted(self) -> ErrorCode {
        match self.endpoint {
            Endpoint::McpSearch => ErrorCode::ToolNotFound,
            _ => ErrorCode::InsufficientPermissions,
        }
    }

    /// Returns one column for each target. Together they have every endpoint and node, in pairs that depend on `shift`.
    pub(super) fn sample(shift: usize) -> Vec<Self> {
        let all = Self::all();
        let of_target = |(number, target): (usize, Target)| {
            let paths = Vec::from_iter(all.iter().filter(|column| column.target == target));
            *paths[(3 * number + shift) % paths.len()]
        };
        Target::ALL.into_iter().enumerate().map(of_target).collect()
    }
}

impl fmt::Display for Column {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?} {:?} {:?}", self.endpoint, self.target, self.node)
    }
}
