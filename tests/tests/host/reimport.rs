//! A newly imported version keeps what administrators set on the current one, and the import names what it doesn't keep.

use std::fs;

use aesp_tests::Host;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::mcp_upstreams::aesp;

struct Shop {
    host: Host,
    folder: TempDir,
}

impl Shop {
    /// Imports the tool `send`, and activates a reviewer's version 1.0.1 of it.
    async fn reviewed() -> Self {
        let shop = Self { host: Host::start().await.unwrap(), folder: tempfile::tempdir().unwrap() };
        shop.run("tenant create shop").await;
        shop.run("role create senders --grant tool.invoke=tool:send").await;
        shop.run(&format!("import mcp --file {}", shop.list(&["to", "body"]))).await;
        let mut contract = shop.run("tool show send").await;
        let tags = contract["compliance_tags"].as_array_mut().unwrap();
        tags.extend(["external", "acts:outside", "data-subject:/to"].map(Value::from));
        contract["contract_version"] = json!("1.0.1");
        contract["security_classification"] = json!("RESTRICTED");
        contract["required_roles"] = json!(["senders"]);
        contract["risk_assessment"] = json!("high");
        contract["effects"] = json!("non_idempotent");
        contract["timeout_ms"] = json!(7_000);
        contract["cost_micros"] = json!(250);
        contract["policy_visible"] = json!([{ "path": "/to", "cedar_type": "String", "redacted": false }]);
        contract["parameters"]["properties"]["body"]["maxLength"] = json!(100);
        shop.run(&format!("tool create --file {}", shop.file(&contract))).await;
        shop.run("tool activate send 1.0.1").await;
        shop
    }

    async fn try_run(&self, line: &str) -> (Option<i32>, Value, String) {
        let arguments: Vec<_> = ["--tenant", "shop"].into_iter().chain(line.split(' ')).collect();
        aesp(&self.host, &arguments).await
    }

    async fn run(&self, line: &str) -> Value {
        let (code, shown, said) = self.try_run(line).await;
        assert_eq!(code, Some(0), "{line}: {shown} {said}");
        shown
    }

    fn file(&self, content: &Value) -> String {
        let path = self.folder.path().join("input.json");
        fs::write(&path, content.to_string()).unwrap();
        path.display().to_string()
    }

    /// Writes a server's list, whose tool `send` has these arguments and claims that it only reads.
    fn list(&self, arguments: &[&str]) -> String {
        let mut schema = json!({ "type": "object", "properties": {} });
        for name in arguments {
            schema["properties"][name] = json!({ "type": "string" });
        }
        self.file(
            &json!([{ "name": "send", "inputSchema": schema, "annotations": { "readOnlyHint": true } }]),
        )
    }
}

#[track_caller]
fn assert_same(earlier: &Value, later: &Value, field: &str) {
    assert!(!earlier[field].is_null(), "{field} is not in {earlier}");
    assert_eq!(later[field], earlier[field], "{field}");
}

const SETTINGS: [&str; 6] =
    ["security_classification", "required_roles", "risk_assessment", "effects", "timeout_ms", "cost_micros"];

#[tokio::test]
async fn a_new_version_of_an_unchanged_tool_keeps_the_review() {
    let shop = Shop::reviewed().await;
    let earlier = shop.run("tool show send").await;
    let import = format!("import mcp --activate --contract 1.1.0 --file {}", shop.list(&["to", "body"]));
    shop.run(&import).await;
    let later = shop.run("tool show send").await;
    assert_eq!(later["contract_version"], "1.1.0");
    for field in SETTINGS.into_iter().chain(["compliance_tags", "policy_visible", "parameters"]) {
        assert_same(&earlier, &later, field);
    }
    assert_eq!(shop.run(&import).await["drafts"][0]["digest"], later["digest"]);
}

#[tokio::test]
async fn a_changed_tool_keeps_the_settings_and_the_import_names_the_schema_that_it_replaces() {
    let shop = Shop::reviewed().await;
    let earlier = shop.run("tool show send").await;
    let list = shop.list(&["to", "body", "copy"]);
    let import = format!("--output table import mcp --contract 2.0.0 --tag acts:inside --file {list}");
    let (code, _, said) = shop.try_run(&import).await;
    assert_eq!(code, Some(0), "{said}");
    assert!(said.contains("send 2.0.0 does not keep from 1.0.1: the schema of the arguments"), "{said}");
    let later = shop.run("tool show send 2.0.0").await;
    for field in SETTINGS {
        assert_same(&earlier, &later, field);
    }
    let tags = later["compliance_tags"].to_string();
    assert!(
        tags.contains("external") && tags.contains("acts:inside") && !tags.contains("acts:outside"),
        "{tags}"
    );
    assert_eq!(tags.matches("mcp-tool:").count(), 1, "{tags}");
    let visible: Vec<_> =
        later["policy_visible"].as_array().unwrap().iter().map(|one| &one["path"]).collect();
    assert_eq!(visible, ["/to", "/copy"]);

    let import = format!("import mcp --contract 3.0.0 --file {}", shop.list(&["body"]));
    let (code, shown, _) = shop.try_run(&import).await;
    assert_eq!(code, Some(1));
    assert!(shown.to_string().contains("can't keep the tags of version 1.0.1: data-subject:/to"), "{shown}");
}

#[tokio::test]
async fn a_manifests_version_keeps_the_settings_and_can_be_imported_twice() {
    let shop = Shop::reviewed().await;
    let earlier = shop.run("tool show send").await;
    let parameters = json!({ "type": "OBJECT", "properties": { "to": { "type": "STRING" } } });
    let declaration = json!({ "name": "send", "parameters": parameters });
    let manifest = shop.file(&json!({ "tools": [{ "function_declarations": [declaration] }] }));
    let import = format!("import adm --contract 2.0.0 --file {manifest}");
    let imported = shop.run(&import).await;
    for field in SETTINGS {
        assert_same(&earlier, &imported["drafts"][0], field);
    }
    assert_eq!(shop.run(&import).await, imported);
}

#[tokio::test]
async fn a_new_version_of_a_retired_tool_stays_a_draft() {
    let shop = Shop::reviewed().await;
    let list = shop.list(&["to", "body"]);
    let import = |version: &str| format!("import mcp --activate --contract {version} --file {list}");
    let count_active = async || {
        let listed = shop.run("tool list --status active").await;
        listed["contracts"].as_array().map_or(0, Vec::len)
    };
    shop.run("--yes tool retire send 1.0.1 --reason unsafe").await;
    for version in ["1.1.0", "1.1.0", "1.2.0"] {
        let (code, _, said) = shop.try_run(&format!("--output table {}", import(version))).await;
        assert_eq!(code, Some(0), "{said}");
        assert!(said.contains(&format!("aesp tool activate send {version}")), "{said}");
        assert!(!said.contains("--all"), "{said}");
        assert_eq!(count_active().await, 0);
    }
    shop.run("tool activate send 1.2.0").await;
    shop.run(&import("1.3.0")).await;
    assert_eq!(shop.run("tool show send").await["contract_version"], "1.3.0");
}
