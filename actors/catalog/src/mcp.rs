//! What MCP servers list. Source: <https://modelcontextprotocol.io/specification>, `tools/list`, `prompts/list`, `resources/list`.

use aesp_mcp::{Feature, Listed, fingerprint_of, listed};
use aesp_proto::v1;
use serde_json::{Map, Value, json};

use crate::{
    Error,
    contract::{SOURCE_TAG, WITHHOLD_TAG},
    import::{Import, MAX_TOOLS, cautious, parse},
};

/// How long a client is told of changes before it must be permitted anew.
const SUBSCRIBED_MS: u32 = 600_000;

/// Reads the result of `tools/list` (JSON; the whole JSON-RPC answer will do), which may have the server's `prompts`, `resources`,
/// `resourceTemplates` and `capabilities` beside its tools, and `clientCapabilities`, which say what it was told that it may ask. Each becomes a draft of `version` whose name starts with `prefix`, or is refused with the
/// reason.
///
/// The annotations of a tool are the server's own claims, which is one reason why these are drafts; where there are none it counts
/// as non-idempotent and of high risk. Results are what a bridge returns: for a tool `content`, and `structuredContent` by the
/// `outputSchema` if there is one.
///
/// # Errors
/// [`Error::InvalidImport`] if the document is not such a list.
pub fn import_mcp(json: &[u8], version: &str, prefix: &str) -> Result<Import, Error> {
    let list = parse(json)?;
    let list = list.get("result").unwrap_or(&list);
    let wrong = |what: &str| Error::InvalidImport(what.to_owned());
    let alone = list.is_array().then(|| json!({ "tools": list }));
    let list = alone.as_ref().unwrap_or(list);
    if !list["tools"].is_array() {
        return Err(wrong("a list of tools has an array of tools"));
    }
    let all = listed(list, prefix);
    if all.len() > MAX_TOOLS {
        return Err(wrong("more than 1000 tools, prompts and resources"));
    }
    let completion = all.iter().find(|one| one.feature == Feature::Completion).map(|one| one.name.clone());
    let subscribes = list["capabilities"]["resources"]["subscribe"] == json!(true);
    let may_ask: Vec<String> =
        list["clientCapabilities"].as_object().map(|all| all.keys().cloned().collect()).unwrap_or_default();
    let mut import = Import::default();
    for one in &all {
        let draft = match one.feature {
            Feature::Tool => tool(one, version, &may_ask),
            Feature::Prompt => Ok(prompt(one, version, completion.clone())),
            Feature::Resource => Ok(resource(one, version, completion.clone(), subscribes)),
            Feature::Completion => Ok(completions(one, version)),
        };
        let pin = format!("{SOURCE_TAG}{}", fingerprint_of(one));
        import.add(
            one.original,
            draft.map(|draft| v1::ContractDraft {
                tags: vec!["mcp".into(), pin, WITHHOLD_TAG.into()],
                ..draft
            }),
        );
    }
    Ok(import)
}

fn tool(listed: &Listed<'_>, version: &str, may_ask: &[String]) -> Result<v1::ContractDraft, String> {
    let tool = listed.described;
    tool.get("name").and_then(Value::as_str).ok_or("a tool has a name")?;
    let parameters = tool.get("inputSchema").ok_or("a tool has an inputSchema")?;
    let (effects, risk) = claims(tool.get("annotations"));
    let traits = v1::ContractTraits { may_ask: may_ask.to_vec(), ..v1::ContractTraits::default() };
    Ok(v1::ContractDraft {
        traits: (!may_ask.is_empty()).then_some(traits),
        parameters_json: dialect(parameters.clone())?.to_string().into_bytes(),
        return_type_json: result(tool.get("outputSchema"))?.to_string().into_bytes(),
        effects: effects.into(),
        risk: risk.into(),
        ..cautious(listed.name.clone(), version, said(tool, "description"))
    })
}

fn said<'a>(value: &'a Value, field: &str) -> &'a str {
    value.get(field).and_then(Value::as_str).unwrap_or_default()
}

/// Starts the draft of what is only read.
fn readable(listed: &Listed<'_>, version: &str, parameters: &Value, result: &Value) -> v1::ContractDraft {
    v1::ContractDraft {
        parameters_json: parameters.to_string().into_bytes(),
        return_type_json: result.to_string().into_bytes(),
        effects: v1::Effects::ReadOnly.into(),
        risk: v1::Risk::Low.into(),
        ..cautious(listed.name.clone(), version, said(listed.described, "description"))
    }
}

fn prompt(listed: &Listed<'_>, version: &str, completion: Option<String>) -> v1::ContractDraft {
    let arguments = listed.described["arguments"].as_array().map(Vec::as_slice).unwrap_or_default();
    let property = |one: &Value| {
        let schema = json!({"type": "string", "description": said(one, "description")});
        (said(one, "name").to_owned(), schema)
    };
    let required = arguments.iter().filter(|one| one["required"] == json!(true)).map(|one| said(one, "name"));
    let parameters = json!({
        "type": "object",
        "properties": arguments.iter().map(property).collect::<Map<_, _>>(),
        "required": required.collect::<Vec<_>>(),
        "additionalProperties": false,
    });
    let message = json!({"type": "object", "required": ["role", "content"]});
    let result = json!({
        "type": "object",
        "required": ["messages"],
        "properties": {"messages": {"type": "array", "items": message}, "description": {"type": "string"}},
        "additionalProperties": false,
    });
    let traits = v1::ContractTraits {
        kind: v1::ContractKind::Prompt.into(),
        title: said(listed.described, "title").to_owned(),
        completed_by: completion.filter(|_| !arguments.is_empty()).unwrap_or_default(),
        ..v1::ContractTraits::default()
    };
    v1::ContractDraft { traits: Some(traits), ..readable(listed, version, &parameters, &result) }
}

fn resource(
    listed: &Listed<'_>,
    version: &str,
    completion: Option<String>,
    subscribes: bool,
) -> v1::ContractDraft {
    let parameters = json!({
        "type": "object",
        "properties": {"uri": {"type": "string"}},
        "required": ["uri"],
        "additionalProperties": false,
    });
    let part = json!({"type": "object", "required": ["uri"], "properties": {"uri": {"type": "string"}}});
    let result = json!({
        "type": "object",
        "required": ["contents"],
        "properties": {"contents": {"type": "array", "items": part}},
        "additionalProperties": false,
    });
    let traits = v1::ContractTraits {
        kind: v1::ContractKind::Resource.into(),
        uri: listed.original.to_owned(),
        mime_type: said(listed.described, "mimeType").to_owned(),
        title: said(listed.described, "title").to_owned(),
        completed_by: completion.filter(|_| listed.original.contains('{')).unwrap_or_default(),
        ..v1::ContractTraits::default()
    };
    let draft = v1::ContractDraft { traits: Some(traits), ..readable(listed, version, &parameters, &result) };
    if !subscribes {
        return draft;
    }
    let updated =
        json!({"type": "object", "required": ["updated"], "properties": {"updated": {"type": "string"}}});
    v1::ContractDraft {
        supports_streaming: true,
        chunk_schema_json: updated.to_string().into_bytes(),
        timeout_ms: SUBSCRIBED_MS,
        ..draft
    }
}

/// What proposes values: agents never call it by themselves.
fn completions(listed: &Listed<'_>, version: &str) -> v1::ContractDraft {
    let text = json!({"type": "string"});
    let parameters = json!({
        "type": "object",
        "properties": {"contract": text, "argument": text, "value": text, "context": {"type": "object"}},
        "required": ["contract", "argument", "value"],
        "additionalProperties": false,
    });
    let result = json!({
        "type": "object",
        "required": ["values"],
        "properties": {
            "values": {"type": "array", "items": text, "maxItems": 100},
            "total": {"type": "integer"},
            "hasMore": {"type": "boolean"},
        },
        "additionalProperties": false,
    });
    let draft = readable(listed, version, &parameters, &result);
    v1::ContractDraft {
        description: "Proposes values for arguments of prompts and resources.".into(),
        ..draft
    }
}

fn claims(annotations: Option<&Value>) -> (v1::Effects, v1::Risk) {
    let claims = |hint: &str| annotations.and_then(|all| all.get(hint)).and_then(Value::as_bool);
    if claims("readOnlyHint") == Some(true) {
        return (v1::Effects::ReadOnly, v1::Risk::Low);
    }
    let risk = if claims("destructiveHint") == Some(false) { v1::Risk::Medium } else { v1::Risk::High };
    match claims("idempotentHint") {
        Some(true) => (v1::Effects::Idempotent, risk),
        _ => (v1::Effects::NonIdempotent, risk),
    }
}

/// Drops the name of an older dialect, which servers often put in front of what is the same in 2020-12. Keywords that are not
/// the same are refused when the draft is checked.
fn dialect(mut schema: Value) -> Result<Value, String> {
    let fields = schema.as_object_mut().ok_or("a schema is an object")?;
    if fields
        .get("$schema")
        .and_then(Value::as_str)
        .is_some_and(|text| text.contains("json-schema.org/draft-0"))
    {
        fields.remove("$schema");
    }
    Ok(schema)
}

/// Returns the schema of what a bridge returns for a call that succeeded.
fn result(output: Option<&Value>) -> Result<Value, String> {
    let block = json!({"type": "object", "required": ["type"], "properties": {"type": {"type": "string"}}});
    let mut properties = Map::from_iter([("content".to_owned(), json!({"type": "array", "items": block}))]);
    let mut required = vec!["content"];
    match output {
        Some(schema) => {
            let mut schema = dialect(schema.clone())?;
            rebase(&mut schema);
            properties.insert("structuredContent".into(), schema);
            required.push("structuredContent");
        }
        None => drop(properties.insert("structuredContent".into(), json!({"type": "object"}))),
    }
    Ok(
        json!({"type": "object", "properties": properties, "required": required, "additionalProperties": false}),
    )
}

/// Lets references within the schema find their targets at its new place.
fn rebase(schema: &mut Value) {
    match schema {
        Value::Object(fields) => {
            for (keyword, value) in fields.iter_mut() {
                match value {
                    Value::String(reference) if keyword == "$ref" => {
                        if let Some(pointer) = reference.strip_prefix('#') {
                            *reference = format!("#/properties/structuredContent{pointer}");
                        }
                    }
                    // Data, not schemas.
                    _ if ["const", "enum", "default", "examples"].contains(&keyword.as_str()) => {}
                    _ => rebase(value),
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(rebase),
        _ => {}
    }
}
