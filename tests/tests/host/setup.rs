//! A repeated `aesp setup` restores nothing that an administrator took away.

use std::fs;

use aesp_tests::Host;
use serde_json::{Map, Value, json};
use tempfile::TempDir;

use crate::mcp_upstreams::{aesp, lists, stub};

struct Shop {
    host: Host,
    folder: TempDir,
}

impl Shop {
    async fn new() -> Self {
        Self { host: Host::start().await.unwrap(), folder: tempfile::tempdir().unwrap() }
    }

    /// Runs a command that must succeed.
    async fn run(&self, line: &str) -> Value {
        let arguments: Vec<_> = ["--yes", "--tenant", "shop"].into_iter().chain(line.split(' ')).collect();
        let (code, shown, said) = aesp(&self.host, &arguments).await;
        assert_eq!(code, Some(0), "{line}: {shown} {said}");
        shown
    }

    /// Writes a file of servers that each have the tool `run`, and returns its path.
    fn file(&self, servers: &[&str]) -> String {
        let [command, args @ ..] = stub(self.folder.path(), "stub", &json!({ "lists": lists(&["run"]) }));
        let entry = json!({ "command": command, "args": args });
        let entries: Map<_, _> = servers.iter().map(|name| ((*name).to_owned(), entry.clone())).collect();
        let path = self.folder.path().join("mcp.json");
        fs::write(&path, json!({ "mcpServers": entries }).to_string()).unwrap();
        path.display().to_string()
    }

    async fn set_up(&self, servers: &[&str], dir: &str) -> Value {
        let dir = self.folder.path().join(dir);
        self.run(&format!("setup --servers {} --dir {}", self.file(servers), dir.display())).await
    }
}

#[track_caller]
fn assert_left(made: &Value, expected: &[&str]) {
    let left = made["left"].as_array().unwrap();
    assert_eq!(left.len(), expected.len(), "{left:#?}");
    for text in expected {
        assert!(left.iter().any(|one| one.as_str().unwrap().contains(text)), "{text}: {left:#?}");
    }
}

#[tokio::test]
async fn only_a_new_server_is_granted() {
    let shop = Shop::new().await;
    let first = ["kept", "revoked", "deleted", "narrowed", "expiring"];
    assert_left(&shop.set_up(&first, "bridge").await, &[]);
    shop.run("role revoke mcp-revoked --from assistant").await;
    shop.run("role revoke mcp-deleted --from assistant").await;
    shop.run("role delete mcp-deleted").await;
    shop.run("role update mcp-narrowed --grant tool.invoke=tool:kept_run").await;
    shop.run("role assign mcp-expiring --to assistant --expires-at 1h").await;
    let roles = shop.run("role list").await;
    let before = shop.run("account show assistant").await;

    let again = shop.set_up(&[&first[..], &["new"]].concat(), "bridge").await;
    assert_left(&again, &["aesp role assign mcp-revoked", "no role mcp-deleted", "mcp-narrowed was changed"]);
    assert_eq!(again["api_key"], Value::Null);
    let mut after = shop.run("account show assistant").await;
    let assignments = after["assignments"].as_array_mut().unwrap();
    assignments.remove(assignments.iter().position(|one| one["role"] == "mcp-new").unwrap());
    assert_eq!(after["assignments"], before["assignments"]);
    assert_eq!(after["api_keys"], before["api_keys"]);
    let mut roles_after = shop.run("role list").await;
    roles_after["roles"].as_array_mut().unwrap().retain(|role| role["name"] != "mcp-new");
    assert_eq!(roles_after, roles);
}

#[tokio::test]
async fn a_retired_tool_stays_retired_whatever_its_version() {
    let shop = Shop::new().await;
    shop.set_up(&["same"], "bridge").await;
    shop.run(&format!("import mcp --activate --contract 2.0.0 --file {}", shop.file(&["other"]))).await;
    shop.run("tool retire same_run 1.0.0 --reason unsafe").await;
    shop.run("tool retire other_run 2.0.0 --reason unsafe").await;

    let again = shop.set_up(&["same", "other", "new"], "bridge").await;
    assert_eq!(again["tools"], json!(["new_run"]));
    assert_left(&again, &["same_run 1.0.0 is retired", "other_run 1.0.0 stays a draft", "no role mcp-other"]);
    let active = shop.run("tool list --status active").await;
    assert_eq!(active["contracts"].as_array().unwrap().len(), 1, "{active}");
}

#[tokio::test]
async fn a_revoked_account_and_a_narrowed_or_revoked_runtime_stay_so() {
    let shop = Shop::new().await;
    shop.set_up(&["docs"], "first").await;
    let identity = "spiffe://aesp.local/runtime/shop-mcp";
    shop.run(&format!("runtime register shop-mcp --identity {identity} --serves shop --contract docs_run"))
        .await;
    let narrowed = shop.run("runtime registrations").await;
    assert_left(&shop.set_up(&["docs"], "second").await, &["keeps its registration"]);
    assert_eq!(shop.run("runtime registrations").await, narrowed);

    shop.run("runtime revoke shop-mcp").await;
    shop.run("account revoke assistant").await;
    let revoked = shop.run("runtime registrations").await;
    let again = shop.set_up(&["docs", "new"], "third").await;
    assert_left(&again, &["shop-mcp is revoked", "assistant is revoked"]);
    assert_eq!(again["api_key"], Value::Null);
    assert_eq!(shop.run("runtime registrations").await, revoked);
}
