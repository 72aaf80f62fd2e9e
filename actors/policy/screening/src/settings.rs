use std::{
    net::{IpAddr, Ipv4Addr},
    path::PathBuf,
};

use serde::{Deserialize, Serialize};

/// What an operator says of the security tests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Settings {
    /// An address of this machine that the sandbox's Runtimes can reach. A tool is given it as an argument, to see whether it connects.
    pub bait_address: IpAddr,
    /// Programs that look at every tool, too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub scanners: Vec<Program>,
}

impl Default for Settings {
    fn default() -> Self {
        Self { bait_address: Ipv4Addr::LOCALHOST.into(), scanners: Vec::new() }
    }
}

/// A scanner of the operator's: it reads the contract and the calls as JSON, and writes what it finds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Program {
    /// What reports call it.
    pub name: String,
    /// Its absolute path.
    pub program: PathBuf,
    /// Its arguments.
    #[serde(default)]
    pub arguments: Vec<String>,
    /// How long it may take; then the tool has not passed.
    #[serde(default = "timeout_ms")]
    pub timeout_ms: u32,
}

fn timeout_ms() -> u32 {
    10_000
}
