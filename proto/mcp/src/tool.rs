//! Builds an MCP tool definition from a contract.

use aesp_proto::v1::{ContractTraits, ToolSummary};
use serde_json::{Value, json};

use crate::{Revision, entry, extension, json::Object, schema};

const READ_ONLY: &str = "readOnlyHint";
const DESTRUCTIVE: &str = "destructiveHint";
const IDEMPOTENT: &str = "idempotentHint";

/// Returns the entry of `tools/list`.
pub(crate) fn tool(revision: Revision, tool: &ToolSummary, traits: &ContractTraits) -> Object {
    let parsed = |json: &[u8]| serde_json::from_slice(json).unwrap_or(Value::Null);
    let imported = entry::imported(traits);
    let mut shown = entry::begin(revision, &tool.name, tool, traits);
    let mut input = readable(revision, schema::input(parsed(&tool.parameters_json)));
    // Every revision demands it, and arguments are an object anyway.
    if let Some(keywords) = input.as_object_mut() {
        keywords.insert("type".into(), "object".into());
    }
    shown.set("inputSchema", input);
    if revision >= Revision::Structured {
        let output = schema::output(revision, parsed(&tool.return_type_json));
        shown.set_some("outputSchema", output.map(|output| readable(revision, output)));
    }
    let mut annotations = match &imported {
        Some(imported) => corrected(entry::annotations(imported), tool),
        None => Some(hints(tool)),
    };
    // The only place that this revision has for a title.
    if revision == Revision::Batching && !traits.title.is_empty() {
        annotations.get_or_insert_default().set("title", &traits.title);
    }
    if revision >= Revision::Batching {
        shown.set_some("annotations", annotations);
    }
    // The Host runs such a tool either way, whatever its server demands.
    if revision == Revision::Handshake && imported.as_ref().is_some_and(|all| all.get("execution").is_some())
    {
        shown.set("execution", json!({ "taskSupport": "optional" }));
    }
    let mut own = entry::own(tool).with(extension::RISK, &tool.risk);
    own.set_some(extension::DEVELOPMENT, tool.development.then_some(true));
    entry::end(revision, shown, imported.as_ref(), &own)
}

/// Writes boolean schemas of properties as objects, as revisions before 2026-07-28 demand.
fn readable(revision: Revision, mut schema: Value) -> Value {
    let properties = if revision.has_sessions() {
        schema.get_mut("properties").and_then(Value::as_object_mut)
    } else {
        None
    };
    for property in properties.into_iter().flat_map(|all| all.values_mut()) {
        if let Some(anything) = property.as_bool() {
            *property = if anything { json!({}) } else { json!({ "not": {} }) };
        }
    }
    schema
}

/// Says what the contract says, in the protocol's hints.
fn hints(tool: &ToolSummary) -> Object {
    let read_only = tool.effects == "READ_ONLY";
    Object::default()
        .with(READ_ONLY, read_only)
        .with(DESTRUCTIVE, !read_only && tool.risk == "HIGH")
        .with(IDEMPOTENT, read_only || tool.effects == "IDEMPOTENT")
}

/// Returns the server's annotations, with only those hints replaced that the contract contradicts because a reviewer changed it.
fn corrected(mut given: Option<Object>, tool: &ToolSummary) -> Option<Object> {
    let contract = hints(tool);
    // With their defaults. The last two mean nothing for a tool that only reads.
    let all = [(READ_ONLY, false), (DESTRUCTIVE, true), (IDEMPOTENT, false)];
    let meaningful = if contract.read(READ_ONLY) == Some(true) { &all[..1] } else { &all[..] };
    for &(hint, default) in meaningful {
        let claimed = given.as_ref().and_then(|given| given.read(hint)).unwrap_or(default);
        if contract.read(hint) != Some(claimed) {
            given.get_or_insert_default().set(hint, !claimed);
        }
    }
    given
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1::ToolDeprecation;

    use super::*;

    fn summary(effects: &str, risk: &str) -> ToolSummary {
        ToolSummary {
            name: "git_log".into(),
            version: "1.2.0".into(),
            parameters_json: br#"{"type":"object"}"#.to_vec(),
            return_type_json: b"true".to_vec(),
            effects: effects.into(),
            risk: risk.into(),
            classification: "INTERNAL".into(),
            ..ToolSummary::default()
        }
    }

    fn shown(revision: Revision, one: &ToolSummary, title: &str, imported: &str) -> Value {
        let traits = ContractTraits { title: title.into(), mcp_json: imported.into(), ..Default::default() };
        serde_json::to_value(tool(revision, one, &traits)).unwrap()
    }

    #[test]
    fn a_tool_shows_its_contract() {
        let one = ToolSummary { description: "Shows commits".into(), ..summary("READ_ONLY", "LOW") };
        let expected = json!({
            "name": "git_log",
            "description": "Shows commits",
            "inputSchema": {"type": "object"},
            "annotations": {"readOnlyHint": true, "destructiveHint": false, "idempotentHint": true},
            "_meta": {"aesp/version": "1.2.0", "aesp/risk": "LOW", "aesp/classification": "INTERNAL"},
        });
        assert_eq!(shown(Revision::Stateless, &one, "", ""), expected);
        let hints = &shown(Revision::Stateless, &summary("NON_IDEMPOTENT", "HIGH"), "", "")["annotations"];
        assert_eq!(*hints, json!({"readOnlyHint": false, "destructiveHint": true, "idempotentHint": false}));
    }

    #[test]
    fn an_imported_tool_has_what_its_server_gave_and_its_revision_knows() {
        let imported = json!({
            "annotations": {"readOnlyHint": true, "openWorldHint": false, "title": null},
            "icons": [{"src": "https://example.org/a.png"}],
            "_meta": {"ui": 1, "aesp/development": true},
        });
        let shown = |revision| shown(revision, &summary("READ_ONLY", "LOW"), "Log", &imported.to_string());
        let mut expected = json!({"name": "git_log", "inputSchema": {"type": "object"}});
        assert_eq!(shown(Revision::Initial), expected);
        expected["annotations"] = json!({"readOnlyHint": true, "openWorldHint": false, "title": "Log"});
        assert_eq!(shown(Revision::Batching), expected);
        expected["annotations"] = json!({"readOnlyHint": true, "openWorldHint": false});
        expected["title"] = "Log".into();
        expected["_meta"] =
            json!({"ui": 1, "aesp/version": "1.2.0", "aesp/risk": "LOW", "aesp/classification": "INTERNAL"});
        assert_eq!(shown(Revision::Structured), expected);
        expected["icons"] = imported["icons"].clone();
        assert_eq!(shown(Revision::Handshake), expected);
    }

    #[test]
    fn only_hints_that_the_contract_contradicts_are_replaced() {
        let harmless = json!({"destructiveHint": false, "idempotentHint": true});
        for (given, effects, risk, expected) in [
            (Value::Null, "NON_IDEMPOTENT", "HIGH", Value::Null),
            (Value::Null, "READ_ONLY", "LOW", json!({"readOnlyHint": true})),
            (Value::Null, "IDEMPOTENT", "MEDIUM", harmless.clone()),
            (harmless.clone(), "IDEMPOTENT", "LOW", harmless.clone()),
            (harmless, "NON_IDEMPOTENT", "HIGH", json!({"destructiveHint": true, "idempotentHint": false})),
            (json!({"readOnlyHint": true}), "NON_IDEMPOTENT", "HIGH", json!({"readOnlyHint": false})),
        ] {
            let imported = json!({ "annotations": given }).to_string();
            let shown = shown(Revision::Handshake, &summary(effects, risk), "", &imported);
            assert_eq!(shown["annotations"], expected, "{given} {effects} {risk}");
        }
    }

    #[test]
    fn a_deprecated_tool_says_so_to_models_and_programs() {
        let reason = "use git_history".into();
        let deprecation = ToolDeprecation { retire_at_ms: 86_400_000, reason, ..ToolDeprecation::default() };
        let mut one = ToolSummary { deprecation: Some(deprecation), ..summary("READ_ONLY", "LOW") };
        one.description = "Shows commits".into();
        let notice = "Deprecated, to be retired on 1970-01-02: use git_history.\n\nShows commits";
        assert_eq!(shown(Revision::Initial, &one, "", "")["description"], notice);
        let said = json!({"retireAt": "1970-01-02T00:00:00Z", "reason": "use git_history"});
        assert_eq!(shown(Revision::Handshake, &one, "", "")["_meta"]["aesp/deprecated"], said);
    }

    #[test]
    fn schemas_have_the_form_that_clients_demand() {
        let parameters_json = br#"{"properties":{"any":true,"none":false}}"#.to_vec();
        let one = ToolSummary { parameters_json, ..summary("READ_ONLY", "LOW") };
        let expected = json!({"type": "object", "properties": {"any": {}, "none": {"not": {}}}});
        assert_eq!(shown(Revision::Handshake, &one, "", "")["inputSchema"], expected);
        assert_eq!(shown(Revision::Stateless, &one, "", "")["inputSchema"]["properties"]["any"], true);
    }
}
