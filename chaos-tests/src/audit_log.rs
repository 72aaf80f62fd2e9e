//! The tenant's audit log as its export has it.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::Path,
};

use aesp_merkle::{Hash, leaf_hash};
use aesp_proto::{WriterId, v1::AuditLeaf};
use anyhow::Context;
use data_encoding::{BASE64, HEXLOWER};
use prost::Message;
use serde::Deserialize;

use crate::history::CallKey;

/// The record of something that concerns a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) event: String,
    pub(crate) action: String,
    pub(crate) succeeded: bool,
    pub(crate) reason: String,
    pub(crate) key: CallKey,
    /// Which process appended it: the half of an id that all of its writers share.
    pub(crate) writer: String,
    /// What it charges; 0 for nothing.
    pub(crate) cost_micros: i64,
}

impl Record {
    /// Returns whether it settles the outcome of its call: there must be one at most.
    pub(crate) fn settles(&self) -> bool {
        match self.action.as_str() {
            "tool.settle" => true,
            // Other failures of a call leave it open: nothing is kept, and it may be asked again.
            "tool.invoke" => self.succeeded || self.reason.starts_with("TOOL_FAILED"),
            _ => false,
        }
    }

    /// Returns whether only the session's owner can have written it, because its shard's fence was checked in the same
    /// transaction.
    pub(crate) fn is_fenced(&self) -> bool {
        self.settles() || self.action == "tool.intent"
    }
}

#[derive(Deserialize)]
struct Line {
    line: String,
    #[serde(default)]
    leaf: String,
    view: Option<View>,
}

#[derive(Deserialize)]
struct View {
    event_id: String,
    action: String,
    outcome: String,
    #[serde(default)]
    session_id: String,
    #[serde(default)]
    invocation_id: String,
    #[serde(default)]
    reason: String,
    #[serde(default)]
    metadata: Metadata,
}

#[derive(Default, Deserialize)]
struct Metadata {
    cost_micros: Option<String>,
}

/// Reads the records of calls in an export and the hashes of all its leaves, in the order of their commits. Leaves out the
/// records of calls that are not `wanted`.
///
/// # Errors
/// When the file is no export.
pub(crate) fn read(
    export: &Path,
    wanted: impl Fn(&CallKey) -> bool,
) -> anyhow::Result<(Vec<Record>, Vec<Hash>)> {
    let mut records = Vec::new();
    let mut leaves = Vec::new();
    for (number, line) in BufReader::new(File::open(export)?).lines().enumerate() {
        let at = || format!("line {} of {}", number + 1, export.display());
        let line: Line = serde_json::from_str(&line?).with_context(at)?;
        if line.line == "event" {
            let leaf = BASE64.decode(line.leaf.as_bytes()).with_context(at)?;
            leaves.push(leaf_hash(&leaf));
            records.extend(record(line, &leaf).with_context(at)?.filter(|record| wanted(&record.key)));
        }
    }
    Ok((records, leaves))
}

fn record(line: Line, leaf: &[u8]) -> anyhow::Result<Option<Record>> {
    let view = line.view.context("an event without its view")?;
    if !view.action.starts_with("tool.") || view.session_id.is_empty() || view.invocation_id.is_empty() {
        return Ok(None);
    }
    let leaf = AuditLeaf::decode(leaf)?;
    let writer = WriterId::from_slice(&leaf.writer_id)?;
    Ok(Some(Record {
        event: view.event_id,
        action: view.action,
        succeeded: view.outcome == "OUTCOME_SUCCESS",
        reason: view.reason,
        key: CallKey { session: view.session_id.into(), invocation: view.invocation_id },
        writer: HEXLOWER.encode(&writer.as_bytes()[..8]),
        cost_micros: view.metadata.cost_micros.map_or(Ok(0), |cost| cost.parse::<i64>())?,
    }))
}
