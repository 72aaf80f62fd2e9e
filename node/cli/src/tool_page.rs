//! Renders a contract as a Markdown page.

use aesp_proto::v1::{ContractStatus, EnterpriseToolContract};
use serde_json::{Map, Value};

/// Returns the contract in Markdown: what the tool does, takes and gives, and how careful one must be.
pub(crate) fn markdown(contract: &EnterpriseToolContract) -> String {
    let mut page = format!("# {} {}\n\n", contract.name, contract.contract_version);
    if !contract.description.is_empty() {
        page += &format!("{}\n\n", contract.description.trim());
    }
    if contract.approval_status() == ContractStatus::Deprecated {
        let instead = match contract.successor.as_str() {
            "" => String::new(),
            successor => format!(" Use {successor} instead."),
        };
        page += &format!("**Deprecated.**{instead}\n\n");
    }
    page += "| | |\n|---|---|\n";
    let list = |items: &[String]| items.join(", ");
    for (name, value) in [
        ("Effects", contract.effects().as_str_name().to_lowercase().replace('_', " ")),
        ("Risk", contract.risk_assessment().as_str_name().to_lowercase()),
        ("Classification", contract.security_classification.to_lowercase()),
        ("Time limit", format!("{} ms", contract.timeout_ms)),
        ("Roles that callers need", list(&contract.required_roles)),
        ("Tags", list(&contract.compliance_tags)),
        ("Status", contract.approval_status().as_str_name().to_lowercase()),
    ] {
        if !value.is_empty() {
            page += &format!("| {name} | {value} |\n");
        }
    }
    for (title, schema) in [("Arguments", &contract.parameters), ("Result", &contract.return_type)] {
        let schema: Value = serde_json::from_slice(schema).unwrap_or_default();
        page += &format!("\n## {title}\n\n{}", fields(&schema));
    }
    page
}

/// Describes a schema: a table for an object with declared properties, else the schema itself.
fn fields(schema: &Value) -> String {
    let Some(properties) = schema["properties"].as_object().filter(|properties| !properties.is_empty())
    else {
        return format!("```json\n{schema:#}\n```\n");
    };
    let mut table = "| name | type | | |\n|---|---|---|---|\n".to_owned();
    rows(schema, properties, "", &mut table);
    table
}

fn rows(schema: &Value, properties: &Map<String, Value>, within: &str, table: &mut String) {
    let required = schema["required"].as_array();
    for (name, property) in properties {
        let must = required.is_some_and(|names| names.iter().any(|one| one == name));
        let kind = match (&property["enum"], &property["type"]) {
            (Value::Array(values), _) => {
                values.iter().map(|value| format!("`{value}`")).collect::<Vec<_>>().join(" ")
            }
            (_, Value::String(kind)) => kind.clone(),
            (_, Value::Null) => "any".into(),
            (_, several) => several.to_string(),
        };
        let note =
            property["description"].as_str().unwrap_or_default().replace('|', "\\|").replace('\n', " ");
        let must = if must { "required" } else { "" };
        *table += &format!("| `{within}{name}` | {kind} | {must} | {note} |\n");
        if let Some(below) = property["properties"].as_object() {
            rows(property, below, &format!("{within}{name}."), table);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_page_says_what_a_caller_needs() {
        let parameters = json!({ "type": "object", "required": ["to"], "properties": {
            "to": { "type": "object", "properties": { "mail": { "type": "string", "description": "a|b" } } },
            "kind": { "enum": ["a", "b"] } } });
        let contract = EnterpriseToolContract {
            name: "send".into(),
            contract_version: "1.0.0".into(),
            description: "Sends.".into(),
            parameters: parameters.to_string().into(),
            return_type: b"true".to_vec(),
            approval_status: ContractStatus::Deprecated.into(),
            successor: "2.0.0".into(),
            ..Default::default()
        };
        let page = markdown(&contract);
        for part in [
            "# send 1.0.0",
            "Use 2.0.0 instead",
            "| `to` | object | required |",
            "| `to.mail` | string |  | a\\|b |",
            "`\"a\"` `\"b\"`",
            "```json\ntrue\n```",
        ] {
            assert!(page.contains(part), "{part}:\n{page}");
        }
    }
}
