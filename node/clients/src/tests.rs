use std::path::Path;

use serde_json::{Value, json};
use url::Url;

use crate::*;

const URL: &str = "https://aesp.example/mcp/sales";

fn configure(client: &str, is_relayed: bool, credentials: Credentials<'_>) -> Result<Configuration, Error> {
    let relay =
        Relay { program: Path::new("/opt/my tools/aesp"), profile: Some(Path::new("/home/ada/agent.toml")) };
    let url = Url::parse(URL).unwrap();
    let ca = Some(Path::new("/etc/aesp/ca.pem"));
    Client::named(client).unwrap().configure(&Wanted {
        url: &url,
        ca,
        relay: is_relayed.then_some(relay),
        credentials,
    })
}

/// Returns the entry as the client reads it from the text.
fn entry(client: &str, is_relayed: bool, credentials: Credentials<'_>) -> Value {
    let text = configure(client, is_relayed, credentials).unwrap().text;
    let (file, key): (Value, _) = match client {
        "codex" => (toml::from_str(&text).unwrap(), "mcp_servers"),
        "vscode" => (serde_json::from_str(&text).unwrap(), "servers"),
        _ => (serde_json::from_str(&text).unwrap(), "mcpServers"),
    };
    file[key]["aesp-sales"].clone()
}

#[test]
fn each_client_gets_its_own_keys_over_http() {
    let plain = json!({ "Authorization": "Bearer ${KEY}" });
    let prefixed = json!({ "Authorization": "Bearer ${env:KEY}" });
    for (client, mut expected, key, value) in [
        ("claude-code", json!({ "type": "http", "url": URL }), "headers", plain.clone()),
        ("cursor", json!({ "url": URL }), "headers", prefixed.clone()),
        ("vscode", json!({ "type": "http", "url": URL }), "headers", prefixed),
        ("codex", json!({ "url": URL }), "bearer_token_env_var", json!("KEY")),
        ("gemini-cli", json!({ "httpUrl": URL }), "headers", plain),
    ] {
        assert_eq!(entry(client, false, Credentials::Login), expected, "{client}");
        expected[key] = value;
        assert_eq!(entry(client, false, Credentials::Variable("KEY")), expected, "{client}");
    }
}

#[test]
fn the_relay_gets_the_ca_and_a_profile_or_a_variable() {
    for client in &CLIENTS {
        let entry = entry(client.name, true, Credentials::Login);
        assert_eq!(entry["command"], "/opt/my tools/aesp", "{}", client.name);
        assert_eq!(entry["args"], json!(["mcp", "stdio", "--url", URL]));
        assert_eq!(
            entry["env"],
            json!({ "AESP_CA": "/etc/aesp/ca.pem", "AESP_PROFILE": "/home/ada/agent.toml" })
        );
    }
    let code = entry("vscode", true, Credentials::Variable("KEY"));
    assert_eq!(code["type"], "stdio");
    assert_eq!(code["env"], json!({ "AESP_CA": "/etc/aesp/ca.pem", "AESP_API_KEY": "${env:KEY}" }));
    assert_eq!(
        entry("codex", true, Credentials::Variable("AESP_API_KEY"))["env_vars"],
        json!(["AESP_API_KEY"])
    );
}

#[test]
fn what_a_client_would_misread_is_refused() {
    let refusal =
        |client, is_relayed, variable| configure(client, is_relayed, Credentials::Variable(variable)).err();
    assert_eq!(refusal("claude-desktop", false, "KEY"), Some(Error::NeedsRelay("Claude Desktop")));
    assert_eq!(refusal("claude-desktop", true, "KEY"), Some(Error::NoVariables("Claude Desktop")));
    assert_eq!(refusal("codex", true, "KEY"), Some(Error::NoRenaming("Codex")));
    for variable in ["", "$KEY", "1KEY", "aesp_abc", "head.body.signature"] {
        assert_eq!(refusal("cursor", false, variable), Some(Error::VariableName), "{variable}");
    }
}

#[test]
fn the_steps_name_the_file_the_ca_and_the_login() {
    let steps = configure("Codex-CLI", false, Credentials::Login).unwrap().steps;
    let words =
        ["~/.codex/config.toml", "CODEX_CA_CERTIFICATE to /etc/aesp/ca.pem", "codex mcp login aesp-sales"];
    assert_eq!(steps.len(), words.len());
    assert!(steps.iter().zip(words).all(|(step, word)| step.contains(word)), "{steps:?}");
}

#[test]
fn a_toolsets_name_stays_one_segment_of_its_address() {
    let address =
        |endpoint: &str, toolset| toolset_url(&Url::parse(endpoint).unwrap(), toolset).map(String::from);
    assert_eq!(address("https://aesp.example/mcp/", "sales").unwrap(), URL);
    assert_eq!(
        address("https://aesp.example/mcp", "../$A b").unwrap(),
        "https://aesp.example/mcp/..%2F%24A%20b"
    );
    assert_eq!(address("https://aesp.example/mcp", "%2e%2e").unwrap(), "https://aesp.example/mcp/%252e%252e");
    assert_eq!(address(URL, "support"), Err(Error::NotTheEndpoint));
    for name in ["", ".", ".."] {
        assert_eq!(address("https://aesp.example/mcp", name), Err(Error::ToolsetName));
    }
}
