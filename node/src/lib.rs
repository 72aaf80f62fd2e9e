//! The AESP Host as one process: configuration, TLS, listeners, the wiring of the components, the command line.

mod accounts;
mod addressees;
mod backup;
mod blind_policies;
mod build;
pub mod cli;
mod cluster;
mod components;
pub mod config;
mod decision_points;
mod dev;
mod directory;
mod duties;
mod end;
mod exceptions;
mod followers;
mod forward;
mod guard;
mod host;
mod init;
mod joining;
mod keys;
mod listen;
mod logs;
mod metrics;
mod notary;
mod notices;
mod pki;
mod places;
mod possession;
mod precedence;
mod reviews;
mod serve;
mod services;
mod shutdown;
mod sinks;
#[cfg(test)]
mod testing;
pub mod tls;
mod web;
pub mod wiring;

pub use build::{Build, TestBuild};
pub use config::Config;
pub use host::{Component, Drain, Host, ReadinessProbe, RefusalObserver};
pub use serve::{Addresses, Node, serve};
