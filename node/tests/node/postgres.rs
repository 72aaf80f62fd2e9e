//! The commands that set up and check a store on PostgreSQL.

use std::{fs, path::Path};

use aesp_counterpart::{Postgres, postgres::PASSWORD, reserve_address};
use serde_json::Value;

use crate::command_line::{aesp, texts};

/// Runs a command with variables. Returns its exit code and all that it printed, which must not have the password.
fn run(folder: &Path, line: &str, variables: &[(&str, &str)]) -> (Option<i32>, String) {
    let (code, output, error) = texts(aesp(folder).envs(variables.iter().copied()).args(line.split(' ')));
    let said = format!("{output}{error}");
    assert!(!said.contains(PASSWORD), "{said}");
    (code, said)
}

/// Returns what `aesp doctor` says of the store. No node runs.
fn doctor(folder: &Path) -> Value {
    let nobody = format!("https://{}", reserve_address().unwrap());
    let line = ["doctor", "--config", "aesp-data/aesp.toml", "--endpoint", &nobody, "-o", "json"];
    let (_, output, error) = texts(aesp(folder).args(line));
    assert!(!output.contains(PASSWORD) && !error.contains(PASSWORD), "{output}{error}");
    let report: Value = serde_json::from_str(&output).unwrap();
    report["checks"].as_array().unwrap().iter().find(|check| check["name"] == "store").unwrap().clone()
}

#[tokio::test]
async fn a_store_is_made_and_checked_and_its_password_is_never_shown() {
    let mut server = Postgres::start().await.unwrap();
    let home = tempfile::tempdir().unwrap();
    let folder = home.path();
    let (code, said) = run(folder, &format!("init --store {}", server.url()), &[]);
    assert_eq!(code, Some(0), "{said}");
    for line in ["config show -o table", "config show -o json"] {
        let (_, said) = run(folder, line, &[]);
        assert!(said.contains(&server.url_without_password()), "{said}");
    }
    let (code, said) = run(folder, "config check -o json", &[]);
    assert!(code == Some(0) && !said.contains("not checked") && !said.contains("usable, but"), "{said}");
    assert_eq!(doctor(folder)["status"], "ok");

    let (code, said) = run(folder, &format!("init --data-dir again --store {}", server.url()), &[]);
    assert!(code == Some(1) && said.contains("has a store already"), "{said}");
    for line in ["config check", "admin recover"] {
        let (code, said) = run(folder, line, &[("AESP_STORE__POSTGRES__SCHEMA", "mistyped")]);
        assert!(code == Some(64) && said.contains("there is no store in the schema mistyped"), "{said}");
    }
    assert_eq!(server.sql("SELECT to_regnamespace('mistyped') IS NULL").await.unwrap(), "t");

    let url = server.url_without_password();
    let by_reference =
        [("AESP_STORE__PATH", url.as_str()), ("AESP_STORE__POSTGRES__PASSWORD", "file:password")];
    fs::write(folder.join("password"), "wrong").unwrap();
    let (code, said) = run(folder, "config check", &by_reference);
    assert!(code == Some(64) && said.contains("password authentication failed"), "{said}");
    fs::write(folder.join("password"), PASSWORD).unwrap();
    assert_eq!(run(folder, "admin recover", &by_reference).0, Some(0));

    server.set("fsync", "off").await.unwrap();
    let (code, said) = run(folder, "config check", &[]);
    assert!(code == Some(0) && said.contains("fsync is off"), "{said}");
    let store = doctor(folder);
    assert!(store["status"] == "warning" && store["remedy"].to_string().contains("fsync = on"), "{store}");

    server.stop().await.unwrap();
    let store = doctor(folder);
    assert!(store["status"] == "failed" && store["remedy"].to_string().contains("server runs"), "{store}");
}

#[tokio::test]
async fn a_password_from_the_environment_is_not_written_to_the_configuration() {
    let server = Postgres::start().await.unwrap();
    let home = tempfile::tempdir().unwrap();
    let folder = home.path();
    let url = server.url();
    let variables = [("AESP_STORE__PATH", url.as_str())];
    for line in ["init", "config check"] {
        let (code, said) = run(folder, line, &variables);
        assert_eq!(code, Some(0), "{said}");
    }
    let written = fs::read_to_string(folder.join("aesp-data/aesp.toml")).unwrap();
    assert!(written.contains(&server.url_without_password()) && !written.contains(PASSWORD), "{written}");
}
