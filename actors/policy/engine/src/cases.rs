//! Unit tests of a policy: tables stored with its text that give the expected decisions.

mod contract;
mod question;
mod run;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use aesp_proto::{TenantId, Timestamp};
use serde::{Deserialize, Serialize};
use toml::Value;

pub use self::{
    contract::Contracts,
    run::{run_tests, run_tests_against},
};
use crate::{
    Data,
    enumerations::{BUDGET_STATES, CLASSIFICATIONS, EFFECTS, ENVIRONMENTS, RISKS, canonicalize},
};

const TENANT: TenantId = TenantId::from_bytes([1; 16]);
const EPOCH: Timestamp = Timestamp(1_767_225_600_000);

/// The tests of a policy, written as `[[test]]` tables.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    #[serde(default)]
    test: Vec<Case>,
}

/// One question, and what the policy must say to it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    name: String,
    expect: Verdict,
    #[serde(default = "invoke")]
    action: String,
    /// Of the principal who asks.
    #[serde(default)]
    roles: Vec<String>,
    #[serde(default = "service_account")]
    principal_kind: String,
    #[serde(default = "tool")]
    tool: String,
    version: Option<String>,
    effects: Option<String>,
    risk: Option<String>,
    classification: Option<String>,
    #[serde(default)]
    tags: Vec<String>,
    /// Whether the session of a question about one is the principal's own.
    #[serde(default = "yes")]
    own_session: bool,
    /// By JSON pointer, as the contract makes them visible.
    #[serde(default)]
    arguments: BTreeMap<String, Value>,
    /// Of the data in the arguments.
    #[serde(default)]
    labels: BTreeSet<String>,
    data_classification: Option<String>,
    /// RFC 3339.
    #[serde(default)]
    now: Option<String>,
    #[serde(default)]
    source_ip: Option<IpAddr>,
    #[serde(default)]
    toolset: Option<String>,
    #[serde(default)]
    depth: u32,
    /// What the session did before.
    #[serde(default)]
    history: Vec<Earlier>,
    #[serde(default)]
    environment: Option<String>,
    #[serde(default)]
    budget: Option<String>,
    #[serde(default, alias = "threatFlags")]
    threat_flags: Vec<String>,
    #[serde(default, alias = "riskScore")]
    risk_score: i64,
    /// What is to become of the data of a question about them.
    #[serde(default)]
    data: Data,
}

/// Calls that a session made before the one that a test asks about.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Earlier {
    tool: String,
    #[serde(default = "internal")]
    classification: String,
    #[serde(default)]
    tags: Vec<String>,
    /// Of the data in its result.
    #[serde(default)]
    labels: BTreeSet<String>,
    #[serde(default)]
    seconds_ago: u32,
    #[serde(default = "once")]
    times: u16,
}

/// What one policy says to a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
enum Verdict {
    Permit,
    Forbid,
    /// It does not apply.
    Nothing,
}
aesp_proto::any_case!(Verdict);

fn invoke() -> String {
    "tool.invoke".into()
}
fn service_account() -> String {
    "SERVICE_ACCOUNT".into()
}
fn tool() -> String {
    "tool".into()
}
fn internal() -> String {
    "INTERNAL".into()
}
fn yes() -> bool {
    true
}
fn once() -> u16 {
    1
}

impl Verdict {
    fn as_str(self) -> &'static str {
        match self {
            Self::Permit => "permit",
            Self::Forbid => "forbid",
            Self::Nothing => "nothing",
        }
    }
}

impl Case {
    /// Spells its enumerated values as real requests do.
    fn canonicalize(&mut self) {
        for (given, values) in [
            (&mut self.effects, EFFECTS),
            (&mut self.risk, RISKS),
            (&mut self.classification, CLASSIFICATIONS),
            (&mut self.data_classification, CLASSIFICATIONS),
            (&mut self.environment, ENVIRONMENTS),
            (&mut self.budget, BUDGET_STATES),
        ] {
            if let Some(text) = given {
                canonicalize(text, values);
            }
        }
        self.principal_kind.make_ascii_uppercase();
        for earlier in &mut self.history {
            canonicalize(&mut earlier.classification, CLASSIFICATIONS);
        }
    }
}

#[cfg(test)]
mod tests;
