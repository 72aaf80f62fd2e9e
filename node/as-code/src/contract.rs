//! Contract files.

use aesp_node_command::failure::Failure;
use aesp_proto::v1;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Map, Value};

/// A contract as an administrator writes it in a file, or as `aesp -o json tool show` prints it.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ContractFile {
    name: String,
    #[serde(alias = "contract_version")]
    version: String,
    #[serde(default)]
    description: String,
    /// JSON Schema of the arguments.
    parameters: Value,
    /// JSON Schema of the result.
    return_type: Value,
    #[serde(default)]
    supports_streaming: bool,
    /// JSON Schema of one part of a stream.
    #[serde(default)]
    chunk_schema: Option<Value>,
    effects: Effects,
    #[serde(alias = "risk_assessment")]
    risk: Risk,
    timeout_ms: u32,
    #[serde(default, alias = "security_classification")]
    classification: String,
    #[serde(default)]
    required_roles: Vec<String>,
    #[serde(default, alias = "compliance_tags")]
    tags: Vec<String>,
    #[serde(default)]
    offered_to: Vec<String>,
    #[serde(default)]
    policy_visible: Vec<Visible>,
    traits: Option<Traits>,
    cost_micros: Option<u64>,
    // `tool show` prints these two empty. The Host does not use them.
    #[serde(default)]
    required_permissions: Vec<Value>,
    #[serde(default)]
    governance_metadata: Map<String, Value>,
    // What `tool show` prints of the stored version, which a new draft does not take over.
    #[serde(default, rename = "approval_status")]
    _approval_status: IgnoredAny,
    #[serde(default, rename = "approved_by")]
    _approved_by: IgnoredAny,
    #[serde(default, rename = "approved_at")]
    _approved_at: IgnoredAny,
    #[serde(default, rename = "digest")]
    _digest: IgnoredAny,
    #[serde(default, rename = "origin")]
    _origin: IgnoredAny,
    #[serde(default, rename = "owner_tenant_id")]
    _owner_tenant_id: IgnoredAny,
    #[serde(default, rename = "retire_at_ms")]
    _retire_at_ms: IgnoredAny,
    #[serde(default, rename = "successor")]
    _successor: IgnoredAny,
    #[serde(default, rename = "share_percent")]
    _share_percent: IgnoredAny,
}

/// What it is besides a tool.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Traits {
    kind: Kind,
    uri: String,
    mime_type: String,
    title: String,
    completed_by: String,
    may_ask: Vec<String>,
    credential: String,
    /// A JSON object, or its text.
    mcp_json: Value,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    #[default]
    #[serde(alias = "CONTRACT_KIND_TOOL")]
    Tool,
    #[serde(alias = "CONTRACT_KIND_RESOURCE")]
    Resource,
    #[serde(alias = "CONTRACT_KIND_PROMPT")]
    Prompt,
}

impl From<Traits> for v1::ContractTraits {
    fn from(traits: Traits) -> Self {
        let Traits { kind, uri, mime_type, title, completed_by, may_ask, credential, mcp_json } = traits;
        let mcp_json = match mcp_json {
            Value::Null => String::new(),
            Value::String(text) => text,
            other => other.to_string(),
        };
        let kind = match kind {
            Kind::Tool => v1::ContractKind::Tool,
            Kind::Resource => v1::ContractKind::Resource,
            Kind::Prompt => v1::ContractKind::Prompt,
        };
        Self { kind: kind.into(), uri, mime_type, title, completed_by, may_ask, credential, mcp_json }
    }
}

#[derive(Debug, serde::Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
enum Effects {
    ReadOnly,
    Idempotent,
    NonIdempotent,
}
aesp_proto::any_case!(Effects);

#[derive(Debug, serde::Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
enum Risk {
    Low,
    Medium,
    High,
}
aesp_proto::any_case!(Risk);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Visible {
    path: String,
    #[serde(default)]
    cedar_type: String,
    #[serde(default)]
    redacted: bool,
}

impl ContractFile {
    /// Reads the JSON of a file.
    pub fn parse(text: &str) -> Result<Self, Failure> {
        let file: Self =
            serde_json::from_str(text.strip_prefix('\u{feff}').unwrap_or(text)).map_err(|error| {
                let next =
                    "give a contract file as in docs/reference/cli.md, or what aesp -o json tool show prints";
                Failure::usage(format!("the contract can't be read: {error}"), next)
            })?;
        if !file.required_permissions.is_empty() || !file.governance_metadata.is_empty() {
            return Err(Failure::usage(
                "required_permissions and governance_metadata would have no effect",
                "leave them empty; use required_roles and tags",
            ));
        }
        Ok(file)
    }

    /// Returns the draft to send.
    pub fn into_draft(self) -> v1::ContractDraft {
        let json = |schema: &Value| schema.to_string().into_bytes();
        let effects = match self.effects {
            Effects::ReadOnly => v1::Effects::ReadOnly,
            Effects::Idempotent => v1::Effects::Idempotent,
            Effects::NonIdempotent => v1::Effects::NonIdempotent,
        };
        let risk = match self.risk {
            Risk::Low => v1::Risk::Low,
            Risk::Medium => v1::Risk::Medium,
            Risk::High => v1::Risk::High,
        };
        let visible =
            |v: Visible| v1::PolicyVisible { path: v.path, cedar_type: v.cedar_type, redacted: v.redacted };
        v1::ContractDraft {
            name: self.name,
            version: self.version,
            description: self.description,
            parameters_json: json(&self.parameters),
            return_type_json: json(&self.return_type),
            supports_streaming: self.supports_streaming,
            chunk_schema_json: self.chunk_schema.as_ref().map(json).unwrap_or_default(),
            effects: effects.into(),
            risk: risk.into(),
            timeout_ms: self.timeout_ms,
            security_classification: self.classification.to_uppercase(),
            required_roles: self.required_roles,
            tags: self.tags,
            offered_to: self.offered_to,
            policy_visible: self.policy_visible.into_iter().map(visible).collect(),
            cost_micros: self.cost_micros,
            traits: self.traits.map(Into::into),
        }
    }
}

/// Returns the draft that has the content of a stored version.
pub fn draft_of(contract: &v1::EnterpriseToolContract) -> v1::ContractDraft {
    let contract = contract.clone();
    v1::ContractDraft {
        name: contract.name,
        version: contract.contract_version,
        description: contract.description,
        parameters_json: contract.parameters,
        return_type_json: contract.return_type,
        supports_streaming: contract.supports_streaming,
        chunk_schema_json: contract.chunk_schema,
        effects: contract.effects,
        risk: contract.risk_assessment,
        timeout_ms: contract.timeout_ms,
        security_classification: contract.security_classification,
        required_roles: contract.required_roles,
        tags: contract.compliance_tags,
        offered_to: contract.offered_to,
        policy_visible: contract.policy_visible,
        traits: contract.traits,
        cost_micros: contract.cost_micros,
    }
}

#[cfg(test)]
mod tests {
    use aesp_catalog::Contract;
    use aesp_node_command::render::to_json;

    use super::*;

    #[test]
    fn what_is_shown_is_read_back_as_the_same_contract() {
        let full = r#"{"name": "page", "version": "1.2.3-rc.1", "description": "Reads\r\n\u00e9", "timeout_ms": 5,
            "parameters": {"type": "object", "properties": {"uri": {"type": "string"}, "digest": {"const": "AAAA"}}},
            "return_type": false, "supports_streaming": true, "chunk_schema": {"maximum": 0.1},
            "effects": "read_only", "risk": "medium", "classification": "RESTRICTED", "required_roles": ["r"], "tags": ["b", "a"],
            "policy_visible": [{"path": "/uri", "cedar_type": "String", "redacted": true}], "cost_micros": 0,
            "traits": {"kind": "resource", "uri": "x://{a}", "mime_type": "text/plain", "title": "T", "completed_by": "c",
                "may_ask": ["roots"], "credential": "k", "mcp_json": "{\"size\": 1.50, \"name\":\"n\"}"}}"#;
        let plain = r#"{"name": "a", "version": "1.0.0", "parameters": {"type": "object"}, "return_type": true,
            "effects": "non_idempotent", "risk": "high", "timeout_ms": 1, "classification": "PUBLIC"}"#;
        let titled = plain.replace(r#""risk""#, r#""traits": {"title": "T"}, "risk""#);
        let read = |text: &str| {
            Contract::from_draft(&ContractFile::parse(text).unwrap().into_draft(), [].into()).unwrap()
        };
        for text in [full, plain, &titled] {
            let shown = format!("{:#}", to_json("EnterpriseToolContract", &read(text).to_wire()).unwrap());
            assert_eq!(read(&shown), read(text));
            assert_eq!(read(&format!("\u{feff}{}", shown.replace('\n', "\r\n"))), read(text));
            let unused = shown.replace(r#""required_permissions": []"#, r#""required_permissions": ["x"]"#);
            assert!(format!("{:?}", ContractFile::parse(&unused).unwrap_err()).contains("no effect"));
        }
    }

    #[test]
    fn a_contract_file_becomes_a_draft_and_a_slip_is_refused() {
        let text = r#"{"name": "greet", "version": "1.0.0", "parameters": {"type": "object"}, "return_type": {},
            "effects": "read_only", "risk": "low", "timeout_ms": 1000}"#;
        let draft = ContractFile::parse(text).unwrap().into_draft();
        assert_eq!(draft.parameters_json, br#"{"type":"object"}"#);
        assert_eq!(draft.effects(), v1::Effects::ReadOnly);
        let failure = ContractFile::parse(&text.replace("risk", "rsik")).unwrap_err();
        assert_eq!(failure.exit_code(), 64);
        assert!(format!("{failure:?}").contains("line 2"));
    }
}
