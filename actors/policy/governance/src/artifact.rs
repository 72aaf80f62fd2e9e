use std::{fmt, str::FromStr};

use aesp_catalog::{Classification, Contract, Risk};
use aesp_proto::SessionId;
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::Error;

/// What sort of thing is to be approved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sort {
    /// That a tool's contract goes into service.
    Contract,
    /// That somebody gets a role.
    Role,
    /// That a policy holds, or no longer.
    Policy,
    /// That a setting of the tenant changes.
    Configuration,
    /// That a budget, a rate card or a setting under `budget.` changes.
    Budget,
    /// That a workflow of approval changes.
    Workflow,
    /// That one call is made.
    Call,
    /// That an emergency override begins.
    Override,
    /// That somebody gets a tool or role that it asked for.
    Access,
    /// That an MCP server is added, changed or removed.
    Server,
    /// That a toolset is created, changed or deleted.
    Toolset,
}

impl Sort {
    /// Every sort.
    pub const ALL: [Self; 11] = [
        Self::Contract,
        Self::Role,
        Self::Policy,
        Self::Configuration,
        Self::Budget,
        Self::Workflow,
        Self::Call,
        Self::Override,
        Self::Access,
        Self::Server,
        Self::Toolset,
    ];

    /// Returns what it is to change this setting of a tenant.
    #[must_use]
    pub fn of_setting(key: &str) -> Self {
        if key.starts_with("budget.") { Self::Budget } else { Self::Configuration }
    }

    /// Returns the name.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Contract => "contract",
            Self::Role => "role",
            Self::Policy => "policy",
            Self::Configuration => "configuration",
            Self::Budget => "budget",
            Self::Workflow => "workflow",
            Self::Call => "call",
            Self::Override => "override",
            Self::Access => "access",
            Self::Server => "server",
            Self::Toolset => "toolset",
        }
    }
}

impl fmt::Display for Sort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for Sort {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::ALL.into_iter().find(|sort| aesp_proto::choice::matches(text, sort.as_str())).ok_or_else(|| {
            let names = Self::ALL.map(Self::as_str).join(", ");
            Error::Invalid(format!("what can be approved is one of {names}"))
        })
    }
}

/// Exactly one thing that may need an approval.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Artifact {
    /// What it is.
    pub sort: Sort,
    /// What conditions of workflows name: the tool, the role, the setting, the policy, the workflow, the server or the toolset.
    pub name: String,
    /// Distinguishes it from all others of its sort, for people too.
    pub id: String,
    /// Of its whole content: what was approved is what is done.
    pub digest: [u8; 32],
    /// How much harm it can do.
    pub risk: Risk,
    /// Who may see what it handles.
    pub classification: Classification,
    /// What one call costs, if it is about a tool whose contract says so.
    #[serde(default)]
    pub cost_micros: Option<u64>,
    /// Whether somebody must agree even if no workflow demands it.
    #[serde(default)]
    pub always: bool,
    /// Whether it is a call that may be made again in another session than the one in its id.
    #[serde(default)]
    pub in_any_session: bool,
}

impl Artifact {
    /// Returns a contract that is to go into service.
    #[must_use]
    pub fn contract(contract: &Contract) -> Self {
        Self {
            sort: Sort::Contract,
            name: contract.name().to_owned(),
            id: format!("{}@{}", contract.name(), contract.version()),
            digest: *contract.digest().as_bytes(),
            risk: contract.risk(),
            classification: contract.classification(),
            cost_micros: contract.cost_micros(),
            always: false,
            in_any_session: false,
        }
    }

    /// Returns one call. `digest` is that of tool, version, arguments, caller and what demands the approval.
    #[must_use]
    pub fn call(contract: &Contract, session: SessionId, invocation: &str, digest: [u8; 32]) -> Self {
        let id = format!("{session}/{invocation}");
        Self { sort: Sort::Call, id, digest, ..Self::contract(contract) }
    }

    /// Returns a change by an administrator. It counts as the most risky there is.
    #[must_use]
    pub fn change(sort: Sort, name: impl Into<String>, id: impl Into<String>, content: &[u8]) -> Self {
        Self {
            sort,
            name: name.into(),
            id: id.into(),
            digest: Sha256::digest(content).into(),
            risk: Risk::High,
            classification: Classification::Restricted,
            cost_micros: None,
            always: false,
            in_any_session: false,
        }
    }

    /// Returns the session outside which the approval of this call releases nothing, if there is one.
    #[must_use]
    pub fn only_session(&self) -> Option<SessionId> {
        if self.sort != Sort::Call || self.in_any_session {
            return None;
        }
        self.id.split('/').next()?.parse().ok()
    }

    /// Returns what its last request is found by. Another content is another thing.
    pub(crate) fn subject(&self) -> String {
        let id = if self.in_any_session { "" } else { &self.id };
        format!("{}:{id}:{}", self.sort, HEXLOWER.encode(&self.digest))
    }
}
