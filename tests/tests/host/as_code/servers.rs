//! MCP servers in `servers.toml`.

use std::fs;

use aesp_tests::{World, command::json_of};
use serde_json::json;

use super::{CONTRACT, changes, contents, write};
use crate::support::{aesp_for, fails};

/// No bridge has its label, so nothing connects to it.
const SERVERS: &str = r#"[shop]
labels = { zone = "nowhere" }
prefix = ""
remote = { url = "https://shop.invalid/mcp" }

[local]
isolation = "shared"
"#;

#[tokio::test]
async fn servers_are_applied_before_their_contracts_and_their_secrets_stay_in_the_host() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let written = folder.path().join("written");
    let exported = folder.path().join("exported");
    let command = |line: &str| aesp_for(&world, &line.split(' ').collect::<Vec<_>>());
    let run = async |line: &str| json_of(command(line)).await.unwrap();
    let apply = format!("--yes apply -d {}", written.display());
    write(&written, "servers.toml", SERVERS);
    write(&written, "contracts/pay.json", &CONTRACT.replace(r#"["b", "a"]"#, r#"["server:shop"]"#));
    assert_eq!(
        changes(&run(&apply).await),
        ["create server local", "create server shop", "create contract pay@1.0.0"]
    );

    let secrets = [("Authorization".to_owned(), "canary-4711".to_owned())].into();
    let tenant_id = world.acme.id().to_owned();
    let request =
        aesp_sdk::v1::UpdateServerRequest { tenant_id, name: "shop".into(), secrets, ..Default::default() };
    world.administrator.servers().update_server(request).await.unwrap();
    let report = run(&format!("export -d {}", exported.display())).await;
    assert!(report["left_out"].to_string().contains("Authorization of shop"), "{report}");
    assert!(!format!("{:?}", contents(&exported)).contains("canary"));
    assert_eq!(run(&format!("apply -d {}", exported.display())).await["changes"], json!([]));

    write(&written, "servers.toml", &SERVERS.replace("prefix", "timeout_ms = 9000\nprefix"));
    assert_eq!(changes(&run(&apply).await), ["update server shop"]);
    assert_eq!(run("server show shop").await["secret_names"], json!(["Authorization"]));
    write(&written, "servers.toml", &SERVERS.replace("/mcp", "/other"));
    let planned = command(&format!("{apply} --dry-run")).output().await.unwrap().stderr;
    assert!(String::from_utf8_lossy(&planned).contains("will drop its secrets Authorization"));
    let said = command(&apply).output().await.unwrap().stderr;
    assert!(String::from_utf8_lossy(&said).contains("dropped its secrets Authorization"));

    write(&written, "servers.toml", "");
    let prune = format!("{apply} --prune");
    assert!(fails(command(&prune)).await.contains("its server shop is not in servers.toml"));
    fs::remove_file(written.join("contracts/pay.json")).unwrap();
    assert_eq!(changes(&run(&prune).await)[..2], ["remove server shop", "remove server local"]);
    assert_eq!(run("server list").await["servers"], json!([]));
    // The pruning has also retired the tenant's other contracts, which belong to no server.
    for entry in fs::read_dir(exported.join("contracts")).unwrap() {
        let entry = entry.unwrap();
        if !entry.file_name().to_string_lossy().starts_with("pay") {
            fs::remove_file(entry.path()).unwrap();
        }
    }
    let refused = fails(command(&format!("apply -d {}", exported.display()))).await;
    assert!(refused.contains("aesp server upgrade shop -t "), "{refused}");
}
