//! MCP's Python client edits files through the real filesystem server, with every control on.

use std::fs;

use aesp_sdk::v1::QueryEventsRequest;
use aesp_tests::{World, command::json_of, peers, until};
use anyhow::Context;
use futures::future::join;

use super::{CARD, Officer, assert_masked, import};

const RULES: &str = r#"{"presets": ["gdpr"], "rules": [{"labels": ["secret"], "direction": "results", "action": "tokenize"}]}"#;
const POLICIES: &str = r#"
permit(principal, action == AESP::Action::"data.detokenize", resource)
when { resource has tool && resource.tool == "write_file" };
@approval("writes")
forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"write_file");
forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"write_file")
when { context.arguments.strings.hasTag("/path") && !(context.arguments.strings.getTag("/path") like "*/work/*") };"#;

/// Each has `false` once, a customer's data and a password.
fn files() -> [(&'static str, String); 2] {
    let env = format!("DEBUG=false\r\nADMIN=ada@example.org\r\nCARD={CARD}\r\nDB_PASSWORD=Wint3r-Otter\r\n");
    let json = r#"{ "active": false, "last_name": "Lovelace-L\u00e9on",
        "email": "ada@example.org", "password": "Wint3r\/\"Otter" }"#;
    [("app.env", env), ("customer.json", json.to_owned())]
}

#[tokio::test]
async fn a_file_with_a_customer_and_a_password_is_edited_and_stays_intact() {
    let world = World::new().await.unwrap();
    let folder = world.host.folder().join("work");
    fs::create_dir(&folder).unwrap();
    let server = peers::filesystem(&folder);
    let Ok(server) = peers::mcp_python_client("newest").and(server) else {
        return peers::skip("MCP's client and filesystem server are not there: run scripts/install-peers");
    };
    import(&world, server).await;
    world.acme.role("editor", &["tool:read_text_file", "tool:write_file"]).await.unwrap();
    let agent = world.acme.account("editing-agent", &["editor"]).await.unwrap();
    world.acme.policy("files", POLICIES).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.write("rules.json", RULES);
    officer.write("prices.csv", "tool,unit,price\nread_text_file,call,0.01\nwrite_file,call,0.10\n");
    for line in [
        "privacy enable --file rules.json",
        "tenant config set threat.provenance approve",
        "cost card add prices.csv",
        "cost budget set all --amount 10",
    ] {
        officer.run(line).await;
    }
    let mut quota = world.host.command();
    quota.env("AESP_API_KEY", world.host.administrator_key());
    quota.args(["--output", "json", "tenant", "quota", world.acme.name(), "--calls-per-second", "100"]);
    json_of(quota).await.unwrap();
    let url = format!("https://localhost:{}/mcp", world.host.https().port());

    for (name, before) in files() {
        let path = folder.join(name);
        fs::write(&path, &before).unwrap();
        let mut client = peers::mcp_python_script("newest", "edit_file.py").unwrap();
        client.env("AESP_API_KEY", &agent.api_key).env("SSL_CERT_FILE", world.host.ca());
        client.arg(&url).arg(&path).args(["false", "true"]);
        let approve = until("the write waits for its approval", async || {
            let listed = officer.run("approval list").await;
            let id = listed["approvals"][0]["approval_id"].as_str().context("none yet")?;
            Ok(officer.run(&format!("approval approve {id}")).await)
        });
        let (seen, approved) = join(json_of(client), approve).await;
        let seen = seen.unwrap();
        assert_masked(&(&seen, approved.unwrap()));
        assert!(!seen.to_string().contains("Otter"), "{seen}");
        assert_eq!(fs::read_to_string(&path).unwrap(), before.replace("false", "true"));
    }
    assert_eq!(officer.run("cost report").await["total_micros"], 220_000);
    let events = world.acme.events(QueryEventsRequest::default()).await.unwrap();
    assert_eq!(events.iter().filter(|event| event.action == "tool.intent").count(), 2);
    assert_masked(&events);
}
