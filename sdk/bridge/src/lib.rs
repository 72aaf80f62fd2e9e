//! Turns MCP servers into a Runtime of the AESP Host: each runs as a child process or elsewhere over HTTPS, its tools are offered through the
//! SDK, and the Host governs every call of them. A tool that its server describes in another way than when its contract was made is not served.
//!
//! The Host may also assign REST APIs. The bridge lists their operations as tools, and makes their requests itself.

mod assigned;
mod bearer;
mod bridge;
mod client;
mod command;
mod confine;
mod connection;
mod convert;
mod descendants;
mod difference;
mod error;
mod exchange;
mod fault;
mod file_watch;
mod inbox;
mod instances;
mod inventory;
mod late;
mod launch;
mod line;
mod list;
mod listeners;
mod named;
mod names;
mod namespace;
mod oauth;
mod pass;
mod private_folder;
mod question_router;
mod rejection;
mod report;
mod rest;
mod selection;
mod server;
mod server_set;
mod stderr;
mod supervisor;
mod supervisors;
mod task;
mod transport;
mod upstream;
mod url_elicitation;
mod workload;

pub use aesp_egress::{AllowedHosts, Destinations, HostPattern, Network};
pub use aesp_mcp::Abilities;
pub use assigned::HostServers;
pub use bridge::{Bridge, BridgeHealth, BridgeOptions};
pub use command::{Limits, McpCommand};
pub use confine::{Confinement, Files};
pub use error::Error;
pub use exchange::Exchange;
pub use late::Late;
pub use list::list_tools_json;
pub use named::{FileServers, NamedServer};
pub use selection::Selection;
pub use upstream::{McpEndpoint, Upstream};
