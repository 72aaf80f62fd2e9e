//! The `aesp` binary: starts the components, connects them, and runs the listeners. The services, endpoints, configuration and command line
//! are separate crates under `node/`.

mod bridge;
mod build;
mod cluster;
mod compliance;
mod decision_points;
mod directory;
mod drain;
mod health;
mod host;
mod jobs;
mod listen;
mod metrics;
mod redaction;
mod secrets;
mod serve;
mod servers;
mod shutdown;
mod threat;
pub mod wiring;

pub use aesp_node_guard::{Component, ReadinessProbe};
pub use build::{Build, TestBuild, main};
pub use host::{Drain, Host};
pub use serve::{Node, serve};
