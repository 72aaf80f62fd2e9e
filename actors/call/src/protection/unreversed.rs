//! Explains the failure of a tool that got tokens in place of values, such as a file's name. The tool can only say that it found nothing.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::v1::FunctionResult;
use serde_json::{
    json,
    value::{RawValue, to_raw_value},
};

/// Adds the likely cause and its remedy to a result, if it is an error and the tool got tokens of these types.
pub(super) fn explain(result: &mut FunctionResult, tool: &str, types: &BTreeSet<String>) {
    let Some(error) = &mut result.error else { return };
    if types.is_empty() {
        return;
    }
    let types = Vec::from_iter(types.iter().map(String::as_str)).join(", ");
    let hint = format!(
        "The tool got tokens of the type {types} in place of their values, which may be why it failed. \
         To give it the values, ask an administrator of the tenant for a policy that permits data.detokenize for {tool}."
    );
    error.message = format!("{}\n{hint}", error.message);
    // An MCP client is shown the server's own result, and not the message.
    if let Some(content_json) = with_text_block(&result.content_json, &hint) {
        result.content_json = content_json.into();
    }
}

/// Returns an MCP result with one more block of text; nothing for other content.
fn with_text_block(content_json: &[u8], text: &str) -> Option<Vec<u8>> {
    let mut result: BTreeMap<String, Box<RawValue>> = serde_json::from_slice(content_json).ok()?;
    let mut blocks: Vec<Box<RawValue>> = serde_json::from_str(result.get("content")?.get()).ok()?;
    blocks.push(to_raw_value(&json!({ "type": "text", "text": text })).ok()?);
    result.insert("content".to_owned(), to_raw_value(&blocks).ok()?);
    serde_json::to_vec(&result).ok()
}
