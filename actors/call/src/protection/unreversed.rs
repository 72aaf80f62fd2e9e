//! Explains the failure or the empty answer of a tool that got tokens in place of values, such as a file's name. The tool can only say that it found nothing.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::v1::FunctionResult;
use serde_json::{
    json,
    value::{RawValue, to_raw_value},
};

/// A result of so few bytes may only say that nothing was found.
const MAX_EMPTY_BYTES: usize = 256;

/// Adds the likely cause and its remedy to a result, if the tool got tokens of these types, and failed or found nothing.
pub(super) fn explain(result: &mut FunctionResult, tool: &str, types: &BTreeSet<String>) {
    if types.is_empty() || (result.error.is_none() && !seems_empty(&result.content_json, types)) {
        return;
    }
    let effect = if result.error.is_some() { "be why it failed" } else { "keep it from finding them" };
    let types = Vec::from_iter(types.iter().map(String::as_str)).join(", ");
    let hint = format!(
        "The tool got tokens of the type {types} in place of their values, which may {effect}. \
         To give it the values, ask an administrator of the tenant for a policy that permits data.detokenize for {tool}."
    );
    if let Some(error) = &mut result.error {
        error.message = format!("{}\n{hint}", error.message);
    }
    // An MCP client is shown the server's own result, and not the message.
    if let Some(content_json) = with_text_block(&result.content_json, &hint) {
        result.content_json = content_json.into();
    }
}

fn seems_empty(content_json: &[u8], types: &BTreeSet<String>) -> bool {
    let has_token = |name: &String| String::from_utf8_lossy(content_json).contains(&format!("<{name}_"));
    content_json.len() <= MAX_EMPTY_BYTES && !types.iter().any(has_token)
}

/// Returns an MCP result with one more block of text; nothing for other content.
fn with_text_block(content_json: &[u8], text: &str) -> Option<Vec<u8>> {
    let mut result: BTreeMap<String, Box<RawValue>> = serde_json::from_slice(content_json).ok()?;
    let mut blocks: Vec<Box<RawValue>> = serde_json::from_str(result.get("content")?.get()).ok()?;
    blocks.push(to_raw_value(&json!({ "type": "text", "text": text })).ok()?);
    result.insert("content".to_owned(), to_raw_value(&blocks).ok()?);
    serde_json::to_vec(&result).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_explained(text: &str) -> bool {
        let content = json!({ "content": [{ "type": "text", "text": text }] });
        let mut result =
            FunctionResult { content_json: content.to_string().into(), ..FunctionResult::default() };
        explain(&mut result, "search_files", &BTreeSet::from(["PERSON".to_owned()]));
        String::from_utf8_lossy(&result.content_json).contains("data.detokenize")
    }

    #[test]
    fn a_success_is_explained_only_if_it_seems_empty() {
        assert!(is_explained("No matches found"));
        assert!(!is_explained("<PERSON_0123456789abcdef>.txt"));
        assert!(!is_explained(&"a.txt ".repeat(50)));
    }
}
