//! What a tool has to do with the world outside the organisation.

use serde_json::Value;

use crate::{
    Effects, Error, Risk,
    contract::{Content, RECORD_TAG, SOURCE_TAG, WITHHOLD_TAG},
};

/// The tags that say yes, and no.
const UNTRUSTED: [&str; 2] = ["results:untrusted", "results:trusted"];
const ACTS: [&str; 2] = ["acts:outside", "acts:inside"];
const OPPOSITES: [[&str; 2]; 3] = [UNTRUSTED, ACTS, [WITHHOLD_TAG, RECORD_TAG]];

/// What a contract's tags say. Without them, an imported contract follows its MCP annotations and any other is neither.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Exposure {
    /// Outsiders may have written its results.
    pub untrusted: bool,
    /// It can send data or money to outsiders.
    pub acts: bool,
    /// It changes something, inside or outside.
    pub changes: bool,
    /// Its server's annotations, or its HTTP method, say so. Otherwise that may only be the import's default.
    pub declares_change: bool,
    /// It changes something, and its risk is high.
    pub destructive: bool,
}

impl Exposure {
    pub(crate) fn of(content: &Content) -> Self {
        let said = |[yes, no]: [&str; 2]| {
            content.tags.iter().find(|tag| *tag == yes || *tag == no).map(|tag| tag == yes)
        };
        let entry = content.traits.as_ref().and_then(|traits| serde_json::from_str(&traits.mcp_json).ok());
        let entry: Value = entry.unwrap_or_default();
        let hints = &entry["annotations"];
        // Source: MCP's ToolAnnotations, where openWorldHint is true unless it is given.
        let is_open =
            content.tags.iter().any(|tag| tag.starts_with(SOURCE_TAG)) && hints["openWorldHint"] != false;
        let changes = content.effects != Effects::ReadOnly;
        Self {
            untrusted: said(UNTRUSTED).unwrap_or(is_open),
            acts: said(ACTS).unwrap_or(is_open && changes),
            changes,
            declares_change: changes && declares_change(hints),
            destructive: changes && content.risk == Risk::High,
        }
    }
}

/// A REST operation has the hints of its method. Some SDKs write out all of MCP's defaults for a tool whose author gave no hint.
fn declares_change(hints: &Value) -> bool {
    let are_defaults = hints["readOnlyHint"] == false
        && hints["destructiveHint"] == true
        && hints["idempotentHint"] == false
        && hints["openWorldHint"] == true;
    !are_defaults && (hints["readOnlyHint"] == false || hints["destructiveHint"] == true)
}

/// Returns whether one tag says yes where the other says no.
pub(crate) fn are_opposites(one: &str, other: &str) -> bool {
    one != other && OPPOSITES.iter().any(|pair| pair.contains(&one) && pair.contains(&other))
}

pub(crate) fn check_tags(tags: &[String]) -> Result<(), Error> {
    // Released versions take results:withhold beside results:record, and withhold.
    match [UNTRUSTED, ACTS].into_iter().find(|pair| pair.iter().all(|one| tags.iter().any(|tag| tag == one)))
    {
        Some([yes, no]) => {
            Err(Error::InvalidContract(format!("the tags {yes} and {no} contradict each other; keep one")))
        }
        None => Ok(()),
    }
}
