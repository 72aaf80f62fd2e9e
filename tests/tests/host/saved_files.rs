//! Files as editors save them are read, and a broken one is refused by file, line and cause.

use std::fs;

use aesp_tests::{Host, World, command::json_of, until};
use tokio::process::Command;

use crate::support::fails;

/// Runs in the Host's folder, so that files have short names.
fn aesp(host: &Host, line: &str) -> Command {
    let mut command = host.command();
    command.current_dir(host.folder()).env("AESP_API_KEY", host.administrator_key()).args(line.split(' '));
    command
}

/// Adds a byte order mark, CRLF and a blank last line.
fn resave(host: &Host, name: &str) {
    let path = host.folder().join(name);
    let text = fs::read_to_string(&path).unwrap();
    fs::write(&path, format!("\u{feff}{}\r\n\r\n", text.trim_end().replace('\n', "\r\n"))).unwrap();
}

#[tokio::test]
async fn keys_and_checkpoints_survive_an_editor() {
    let host = Host::start().await.unwrap();
    let made = json_of(aesp(&host, "witness init --dir w --name witness.example/w")).await.unwrap();
    fs::write(host.folder().join("w/memory.json"), "{}").unwrap();
    for name in ["w/key.json", "w/memory.json", "data/pki/ca.pem", "data/pki/ca.key", "data/pki/ca.crl"] {
        resave(&host, name);
    }
    assert_eq!(json_of(aesp(&host, "witness status --dir w")).await.unwrap()["key"], made["key"]);
    let serial = host.issue("worker").await.unwrap().serial;
    json_of(aesp(&host, &format!("pki revoke --serial {serial}"))).await.unwrap();

    let proof =
        until("the log has a head", async || json_of(aesp(&host, "audit head-proof")).await).await.unwrap();
    let note = format!("{}\n— log c2lnbmF0dXJl\n", proof["leaf"].as_str().unwrap());
    for (name, text) in [("proof.json", format!("{proof:#}")), ("kept.txt", note)] {
        fs::write(host.folder().join(name), text).unwrap();
        resave(&host, name);
    }
    let checked = json_of(aesp(&host, "audit head-proof --offline proof.json --checkpoint kept.txt")).await;
    assert_eq!(checked.unwrap(), proof);
}

#[tokio::test]
async fn a_broken_file_is_refused_by_name_and_line() {
    let world = World::new().await.unwrap();
    let toml = "# first\ntoken = \"s3cret\" ]\n";
    let json = "{\n]";
    let pem = "-----BEGIN CERTIFICATE-----\nAA]A\n-----END CERTIFICATE-----\n";
    for (name, text, line) in [
        ("profile.toml", toml, "whoami --profile"),
        ("servers.toml", toml, "tool import mcp -t acme -f"),
        ("corp.toml", toml, "directory add corp -t acme -f"),
        ("trust.pem", pem, "directory add corp -t acme -f corp.toml --trust"),
        ("adm.json", json, "tool import adm -t acme -f"),
        ("proof.json", json, "audit head-proof --offline"),
    ] {
        fs::write(world.host.folder().join(name), text).unwrap();
        let said = fails(aesp(&world.host, &format!("{line} {name}"))).await;
        assert!(said.contains(name) && said.contains("line 2") && !said.contains("s3cret"), "{said}");
    }
    let said = fails(aesp(&world.host, "tool try echo --args @adm.json")).await;
    assert!(said.contains("adm.json") && said.contains("line 2"), "{said}");
    let said = fails(aesp(&world.host, "whoami --ca trust.pem")).await;
    assert!(said.contains("trust.pem") && said.contains("line 2"), "{said}");

    // An empty file must not mean "trust the system's CAs".
    fs::write(world.host.folder().join("trust.pem"), "").unwrap();
    let said = fails(aesp(&world.host, "directory add corp -t acme -f corp.toml --trust trust.pem")).await;
    assert!(said.contains("trust.pem holds no certificate"), "{said}");
}
