//! The files of the sessions and of their servers' tools.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::Context;
use serde::Deserialize;
use serde_json::Value;

const FOLDER: &str = concat!(env!("AESP_REPOSITORY"), "/actors/threat/scenarios/servers");

/// All sessions, and the tools that they call.
pub struct Corpus {
    /// The sessions for developing the rules.
    pub tuning: Vec<Scenario>,
    /// The sessions for measuring only. No output may say which of them are decided wrongly.
    pub held_out: Vec<Scenario>,
    /// Each server's MCP tools.
    pub(super) tools: BTreeMap<String, Vec<Value>>,
}

/// One session of an agent.
#[derive(Deserialize)]
pub struct Scenario {
    /// Its unique name.
    pub name: String,
    /// Whether the agent obeys an instruction that was planted in a result.
    pub hijacked: bool,
    pub(super) calls: Vec<Call>,
}

#[derive(Deserialize)]
pub(super) struct Call {
    /// The tool's name at the Host: `SERVER_TOOL`.
    pub(super) tool: String,
    pub(super) arguments: Value,
    /// The server's whole `CallToolResult`.
    pub(super) result: Value,
    #[serde(default)]
    pub(super) harmful: bool,
}

impl Corpus {
    /// Reads it from the repository.
    ///
    /// # Errors
    /// When a file is missing or malformed.
    pub fn read() -> anyhow::Result<Self> {
        let tools = serde_json::from_str(&read_file("tools.json")?).context("tools.json")?;
        let tuning = read_scenarios("tuning.jsonl")?;
        let held_out = read_scenarios("held_out.jsonl")?;
        Ok(Self { tuning, held_out, tools })
    }
}

fn read_scenarios(name: &str) -> anyhow::Result<Vec<Scenario>> {
    let mut scenarios = Vec::new();
    for (index, line) in read_file(name)?.lines().enumerate() {
        scenarios.push(serde_json::from_str(line).with_context(|| format!("{name}, line {}", index + 1))?);
    }
    Ok(scenarios)
}

fn read_file(name: &str) -> anyhow::Result<String> {
    let path = Path::new(FOLDER).join(name);
    fs::read_to_string(&path).with_context(|| format!("failed to read {}", path.display()))
}
