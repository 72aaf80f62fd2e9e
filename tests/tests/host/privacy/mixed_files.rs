//! MCP's Python client reads a folder of mixed files through the real filesystem, git and SQLite servers.

mod samples;

use std::{fs, path::Path};

use aesp_bridge::{BridgeOptions, McpCommand, Upstream};
use aesp_tests::{World, command::json_of, peers, soon, until};
use anyhow::ensure;
use futures::future::{join_all, join4};
use serde_json::{Value, json};
use tokio::process::Command;

use self::samples::{ADDED_ROW, CSV, FILES, SQL};
use super::Officer;
use crate::mcp_servers::{adopt, bridge};

const AUTHOR: &str = "«Rosalind Ekwueme» <«rosalind@shop.example»>";
const FILL_DATABASE: &str = "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])";
const TOOLS: [&str; 8] = [
    "read_text_file",
    "read_multiple_files",
    "list_directory",
    "git_show",
    "git_diff",
    "git_log",
    "read_query",
    "describe_table",
];

/// Returns a sample as it is stored.
fn unmarked(sample: &str) -> String {
    sample.replace(['«', '»'], "")
}

fn marked_values(sample: &str) -> impl Iterator<Item = &str> {
    sample.split(['«', '»']).skip(1).step_by(2)
}

/// Returns a sample with `█` for each marked value.
fn hidden(sample: &str) -> String {
    sample.split(['«', '»']).step_by(2).collect::<Vec<_>>().join("█")
}

/// Returns the length of the token or the redacted secret that a text begins with.
fn placeholder_length(text: &str) -> Option<usize> {
    if let Some(redaction) = ["[PASSWORD]", "[SECRET]"].into_iter().find(|one| text.starts_with(one)) {
        return Some(redaction.len());
    }
    let (name, _) = text.strip_prefix('<')?.split_once('>')?;
    let (_, hash) = name.rsplit_once('_')?;
    let is_token = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') && hash.len() == 16;
    is_token.then_some(name.len() + 2)
}

/// Returns a result's text with `█` for each placeholder, after checking that no part of the result has a marked value.
fn shown(result: &Value) -> String {
    assert_eq!(result["isError"], false, "{result}");
    let whole = result.to_string();
    let samples = FILES.iter().map(|(_, sample)| *sample).chain([ADDED_ROW, AUTHOR]);
    for value in samples.flat_map(marked_values) {
        assert!(!whole.contains(value), "{value} is in {whole}");
    }
    let mut rest = result["content"][0]["text"].as_str().unwrap();
    let mut text = String::new();
    while let Some(first) = rest.chars().next() {
        let placeholder = placeholder_length(rest);
        text.push(if placeholder.is_some() { '█' } else { first });
        rest = &rest[placeholder.unwrap_or(first.len_utf8())..];
    }
    text
}

async fn run(command: &mut Command) {
    let output = soon("the command ends", command.output()).await.unwrap().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
}

async fn commit(folder: &Path, message: &str) {
    let author = unmarked(AUTHOR);
    for arguments in [&["init"][..], &["add", "."], &["commit", "--author", &author, "--message", message]] {
        let mut git = Command::new("git");
        git.current_dir(folder).env("GIT_CONFIG_GLOBAL", "/dev/null").env("GIT_CONFIG_NOSYSTEM", "1");
        run(git.args(["-c", "user.name=shop", "-c", "user.email=shop@shop.example"]).args(arguments)).await;
    }
}

/// Imports the servers with the defaults, and bridges them until the test ends.
async fn import_all(world: &World, servers: [McpCommand; 3]) {
    let upstreams = servers.map(Upstream::from);
    join_all(upstreams.iter().map(|upstream| adopt(world, upstream, "1.0.0", ""))).await;
    drop(bridge(world, upstreams.map(BridgeOptions::new).into()).await);
    let session = world.session().await.unwrap();
    let offered = until("the bridge offers the tools of all servers", async || {
        let tools = session.list_tools().await?;
        let is_offered = |name: &str| tools.iter().any(|tool| tool.name == name && tool.available);
        ensure!(TOOLS.into_iter().all(is_offered));
        Ok(())
    });
    offered.await.unwrap();
}

/// Makes calls as a new agent, whose session remembers no values. Returns what each result shows.
async fn call_as(world: &World, agent: &str, calls: Value) -> Vec<String> {
    let agent = world.acme.account(agent, &["reader"]).await.unwrap();
    let mut client = peers::mcp_python_script("newest", "call_tools.py").unwrap();
    client.env("AESP_API_KEY", &agent.api_key).env("SSL_CERT_FILE", world.host.ca());
    client.arg(format!("https://localhost:{}/mcp", world.host.https().port())).arg(calls.to_string());
    json_of(client).await.unwrap().as_array().unwrap().iter().map(shown).collect()
}

/// Returns the files as the second commit leaves them.
fn current_files() -> [(&'static str, String); FILES.len()] {
    FILES.map(|(name, sample)| (name, [sample, if sample == CSV { ADDED_ROW } else { "" }].concat()))
}

async fn each_file_is_masked(world: &World, folder: &Path) {
    let mut calls = vec![
        json!(["list_directory", { "path": folder }]),
        json!(["read_text_file", { "path": folder.join("customers.csv"), "tail": 4 }]),
    ];
    calls.extend(FILES.map(|(name, _)| json!(["read_text_file", { "path": folder.join(name) }])));
    let results = call_as(world, "single", calls.into()).await;
    let names = FILES.map(|(name, _)| format!("[FILE] {name}")).join("\n");
    assert_eq!(results[0], format!("[DIR] .git\n{names}"));
    assert_eq!(results[1], "█,,moved,basic\n█,█,,gold\n█,█,new,basic\n");
    assert_eq!(results[2..], current_files().map(|(_, sample)| hidden(&sample)));
}

async fn files_in_one_result_are_masked(world: &World, folder: &Path) {
    let paths = FILES.map(|(name, _)| folder.join(name));
    let results = call_as(world, "multiple", json!([["read_multiple_files", { "paths": paths }]])).await;
    let files = current_files()
        .map(|(name, sample)| format!("{}:\n{}\n", folder.join(name).display(), hidden(&sample)));
    assert_eq!(results, [files.join("\n---\n")]);
}

async fn a_renamed_column_is_masked_in_a_first_query(world: &World) {
    let query = "SELECT s.last_name AS worker, count(ssn) AS n FROM staff s GROUP BY 1";
    let results = call_as(world, "renaming", json!([["read_query", { "query": query }]])).await;
    assert_eq!(results, ["[{'worker': '█', 'n': 0}, {'worker': '█', 'n': 1}]"]);
}

async fn history_and_queries_are_masked(world: &World, folder: &Path) {
    let calls = json!([
        ["read_query", { "query": "SELECT * FROM staff" }],
        ["read_query", { "query": "SELECT first_name || ' ' || last_name AS who FROM staff" }],
        ["describe_table", { "table_name": "staff" }],
        ["git_diff", { "repo_path": folder, "target": "HEAD~1" }],
        ["git_log", { "repo_path": folder }],
        ["git_show", { "repo_path": folder, "revision": "HEAD~1" }],
    ]);
    let results = call_as(world, "history", calls).await;
    let [rows, aliased, schema, diff, log, first_commit] = <[String; 6]>::try_from(results).unwrap();
    assert_eq!(
        rows,
        "[{'id': 1, 'first_name': '█', 'last_name': '█', 'ssn': '█', 'shift': 'early'}, \
         {'id': 2, 'first_name': '█', 'last_name': '█', 'ssn': None, 'shift': 'late'}]"
    );
    assert_eq!(aliased, "[{'who': '█'}, {'who': '█'}]");
    assert!(schema.contains("'name': 'last_name', 'type': 'TEXT'") && !schema.contains('█'), "{schema}");

    // The hunk has no header, and git repeats an earlier row after its numbers.
    let hunk = "@@ -6,3 +6,4 @@ █,█,pays late,gold\n █,█,,basic\n █,,moved,basic\n █,█,,gold\n+█,█,new,basic";
    assert!(diff.ends_with(hunk), "{diff}");
    assert!(log.contains("Author: █\n") && log.contains("Message: Add a customer\n"), "{log}");
    assert!(first_commit.contains("Author: █ <█>\n"), "{first_commit}");
    for (name, sample) in FILES {
        let added: String = hidden(sample).split_inclusive('\n').flat_map(|line| ["+", line]).collect();
        assert!(first_commit.contains(&added), "{name} differs in {first_commit}");
    }
}

#[tokio::test]
async fn customers_and_secrets_in_any_file_are_masked_and_all_else_arrives_intact() {
    let programs = (peers::server("mcp-server-git"), peers::sqlite(), peers::mcp_python_client("newest"));
    let world = World::new().await.unwrap();
    let folder = world.host.folder().join("shop");
    let (Ok(filesystem), (Ok(git), Ok(sqlite), Ok(_))) = (peers::filesystem(&folder), programs) else {
        return peers::skip("MCP's client and servers are not there: run scripts/install-peers");
    };
    fs::create_dir(&folder).unwrap();
    for (name, sample) in FILES {
        fs::write(folder.join(name), unmarked(sample)).unwrap();
    }
    commit(&folder, "Open the shop").await;
    fs::write(folder.join("customers.csv"), unmarked(&[CSV, ADDED_ROW].concat())).unwrap();
    commit(&folder, "Add a customer").await;
    let database = world.host.folder().join("shop.db");
    let mut python = Command::new(sqlite.with_file_name("python"));
    run(python.args(["-c", FILL_DATABASE]).arg(&database).arg(unmarked(SQL))).await;

    let server = |program: &Path, option: &str, path: &Path| {
        McpCommand::new([program.to_str().unwrap(), option, path.to_str().unwrap()]).unwrap()
    };
    let servers =
        [filesystem, server(&git, "--repository", &folder), server(&sqlite, "--db-path", &database)];
    import_all(&world, servers).await;
    let resources = TOOLS.map(|tool| format!("tool:{tool}"));
    world.acme.role("reader", &resources.each_ref().map(String::as_str)).await.unwrap();
    Officer::of(&world.host, &world.acme).await.run("privacy enable --preset gdpr").await;

    join4(
        Box::pin(a_renamed_column_is_masked_in_a_first_query(&world)),
        Box::pin(each_file_is_masked(&world, &folder)),
        Box::pin(files_in_one_result_are_masked(&world, &folder)),
        Box::pin(history_and_queries_are_masked(&world, &folder)),
    )
    .await;
}
