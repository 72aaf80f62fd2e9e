//! Writes what a search has found, for a model to read.

use aesp_proto::v1::{ContractTraits, RequestableTool, SearchToolsResponse, ToolSummary};

use crate::{
    Outcome, Revision,
    json::{Object, raw},
    tool::tool,
    wrapper::{CALL_READ_ONLY_TOOL, CALL_TOOL},
};

/// The most that the definitions in one result take. The best match is returned even if it is larger, or it could never be called.
const DEFINITION_BYTES: usize = 32 << 10;
/// The members of a list's entry that help a model to choose and call.
const SHOWN: [&str; 5] = ["name", "title", "description", "inputSchema", "annotations"];
/// How much is shown of the description of a tool that must be requested.
const DESCRIPTION_CHARACTERS: usize = 300;

const NO_MATCH: &str = "No tool that you may call matches. Try other words.";
const NO_ROOM: &str = "These match too. Search for one by its name to get its definition.";
const NO_ACCESS: &str =
    "You can't call these yet. If you need one, give its link to your user, who can request access there.";

/// Returns the result of `find_tools`: one block of JSON text. Structured content would have some clients show it to the model twice.
#[must_use]
pub fn found(answer: &SearchToolsResponse) -> Outcome {
    let mut definitions = Vec::new();
    let mut left_out = Vec::new();
    let mut bytes = 0;
    for one in &answer.tools {
        let definition = raw(&definition(one));
        let size = definition.get().len();
        if definitions.is_empty() || bytes + size <= DEFINITION_BYTES {
            bytes += size;
            definitions.push(definition);
        } else {
            left_out.push(&one.name);
        }
    }
    let mut result = Object::default().with("tools", &definitions);
    if definitions.is_empty() {
        result.set("note", NO_MATCH);
    }
    if !left_out.is_empty() {
        result.set("more", Object::default().with("note", NO_ROOM).with("names", left_out));
    }
    if !answer.requestable.is_empty() {
        let offers: Vec<_> = answer.requestable.iter().map(offer).collect();
        result.set("requestable", Object::default().with("note", NO_ACCESS).with("tools", offers));
    }
    Outcome::text(raw(&result).get())
}

fn definition(one: &ToolSummary) -> Object {
    let none = ContractTraits::default();
    // No client parses it, so it has the form that changes the schema least.
    let mut entry = tool(Revision::Stateless, one, one.traits.as_ref().unwrap_or(&none));
    entry.retain(|name| SHOWN.contains(&name));
    entry.with("callWith", if one.effects == "READ_ONLY" { CALL_READ_ONLY_TOOL } else { CALL_TOOL })
}

fn offer(one: &RequestableTool) -> Object {
    let description: String = one.description.chars().take(DESCRIPTION_CHARACTERS).collect();
    let mut entry = Object::default().with("name", &one.contract);
    entry.set_some("description", (!description.is_empty()).then_some(&description));
    entry.with("link", &one.url)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn summary(name: &str, effects: &str, description_bytes: usize) -> ToolSummary {
        ToolSummary {
            name: name.into(),
            description: "x".repeat(description_bytes),
            parameters_json: br#"{"type":"object","required":["to"]}"#.to_vec(),
            effects: effects.into(),
            ..ToolSummary::default()
        }
    }

    fn read(tools: Vec<ToolSummary>, requestable: Vec<RequestableTool>) -> Value {
        let result = serde_json::to_value(found(&SearchToolsResponse { tools, requestable })).unwrap();
        assert_eq!(result["isError"], false);
        serde_json::from_str(result["content"][0]["text"].as_str().unwrap()).unwrap()
    }

    #[test]
    fn the_contract_and_not_the_server_says_which_caller_to_use() {
        let claims = json!({ "annotations": { "readOnlyHint": true }, "icons": [{ "src": "data:," }] });
        let traits = Some(ContractTraits { mcp_json: claims.to_string(), ..ContractTraits::default() });
        let send = ToolSummary { traits, ..summary("send", "IDEMPOTENT", 1) };
        let result = read(vec![send, summary("look", "READ_ONLY", 1)], Vec::new());
        assert_eq!(result["tools"][0]["callWith"], CALL_TOOL);
        assert_eq!(result["tools"][0]["annotations"]["readOnlyHint"], false);
        assert_eq!(result["tools"][0].get("icons"), None);
        assert_eq!(result["tools"][1]["callWith"], CALL_READ_ONLY_TOOL);
        assert_eq!(result["tools"][1]["inputSchema"], json!({ "type": "object", "required": ["to"] }));
    }

    #[test]
    fn definitions_that_do_not_fit_are_named() {
        let sized = |name, bytes| summary(name, "READ_ONLY", bytes);
        let result = read(vec![sized("a", 20_000), sized("b", 20_000), sized("c", 1_000)], Vec::new());
        assert_eq!([&result["tools"][0]["name"], &result["tools"][1]["name"]], ["a", "c"]);
        assert_eq!(result["more"]["names"], json!(["b"]));
        let result = read(vec![sized("huge", 40_000), sized("b", 1)], Vec::new());
        assert_eq!(result["tools"][0]["name"], "huge");
        assert_eq!(result["more"]["names"], json!(["b"]));
    }

    #[test]
    fn a_tool_that_must_be_requested_has_a_link_and_no_definition() {
        let url = "https://host.example/console/#/approvals/request/pay";
        let pay = RequestableTool { contract: "pay".into(), description: String::new(), url: url.into() };
        let result = read(Vec::new(), vec![pay]);
        assert_eq!(result["note"], NO_MATCH);
        assert_eq!(result["requestable"]["tools"], json!([{ "name": "pay", "link": url }]));
    }
}
