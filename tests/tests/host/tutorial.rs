//! Runs the tutorial, the first steps and the quick start of the README as they stand.

use std::{
    env, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Stdio,
};

use aesp_tests::{aesp_binary, peers, reserve_address};
use tokio::process::Command;

const TUTORIAL: &str = include_str!("../../../docs/getting-started/tutorial.md");
const FIRST_STEPS: &str = include_str!("../../../docs/getting-started/first-steps.md");
const README: &str = include_str!("../../../README.md");
/// Leaves the file of an earlier Host, which fails the script that sources it.
const STALE_ENVIRONMENT: &str = "```file dev.env\nexit 1\n```\n";
/// Separates what the blocks print.
const MARK: &str = "==== next block ====";

/// A fenced block: what stands behind the fence, and what is in it.
struct Block<'a> {
    info: &'a str,
    text: &'a str,
}

fn blocks(page: &str) -> Vec<Block<'_>> {
    // Every second part between fences is inside of one.
    let inside = page.split("```").skip(1).step_by(2);
    inside.filter_map(|block| block.split_once('\n')).map(|(info, text)| Block { info, text }).collect()
}

/// Returns the commands of a page as one script, and for each block of them the lines that it must print.
fn script(page: &str, folder: &Path) -> (String, Vec<Vec<String>>) {
    // What it leaves running when a command fails ends with it.
    let head = "exec 2>&1\nset -euo pipefail\ntrap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n";
    let mut script = head.to_owned();
    let mut expected = Vec::new();
    for Block { info, text } in blocks(page) {
        match info.split_once(' ') {
            None if info == "sh" => {
                script += &format!("{text}echo '{MARK}'\n");
                expected.push(Vec::new());
            }
            None if info == "text" => {
                let lines = text.lines().map(str::to_owned);
                expected.last_mut().expect("something was run before").extend(lines);
            }
            // A language and the name of a file.
            Some((_, name)) => fs::write(folder.join(name), text).unwrap(),
            None => panic!("a block is neither sh, text nor a file: {info}"),
        }
    }
    (script, expected)
}

/// One after the other: both take the usual ports if these are free.
#[tokio::test]
async fn the_readme_and_the_tutorial_do_what_they_say() {
    run(&format!("{STALE_ENVIRONMENT}{}", quick_start()), 2).await;
    run(&format!("{STALE_ENVIRONMENT}{TUTORIAL}"), 9).await;
}

#[tokio::test]
async fn the_readme_ends_if_the_host_does_not_start() {
    let folder = tempfile::tempdir().unwrap();
    let commands = blocks(quick_start()).into_iter().filter(|block| block.info == "sh");
    let commands: String = commands.map(|block| block.text).collect();
    let script = format!("aesp() {{ return 69; }}\n{commands}");
    let mut bash = Command::new("timeout");
    bash.args(["60", "bash", "-c", &script]).current_dir(folder.path());
    assert_eq!(bash.output().await.unwrap().status.code(), Some(69));
}

fn quick_start() -> &'static str {
    let (_, rest) = README.split_once("## Put your MCP servers behind it").unwrap();
    rest.split_once("\n## ").unwrap().0
}

#[tokio::test]
async fn the_first_steps_do_what_they_say() {
    run(FIRST_STEPS.split_once("\n## Keep the servers in a file").unwrap().0, 3).await;
}

/// Writes an `aesp` whose `init` chooses free ports instead of the usual ones, and returns its path.
fn with_free_ports(folder: &Path) -> PathBuf {
    let flags =
        ["grpc", "https", "metrics"].map(|name| format!("--listen-{name} {}", reserve_address().unwrap()));
    let script = format!(
        "#!/bin/sh\n[ \"$1\" = init ] && set -- \"$@\" {}\nexec '{}' \"$@\"\n",
        flags.join(" "),
        aesp_binary().unwrap().display()
    );
    let path = folder.join("aesp");
    fs::write(&path, script).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
    path
}

async fn run(page: &str, least_blocks: usize) {
    let folder = tempfile::tempdir().unwrap();
    let (script, expected) = script(page, folder.path());
    assert!(expected.len() >= least_blocks, "the page lost its commands");
    let sdk = tempfile::tempdir().unwrap();
    peers::install_python_sdk(sdk.path()).await.unwrap();
    let bin = tempfile::tempdir().unwrap();
    let programs = [
        with_free_ports(bin.path()),
        peers::sdk_python().unwrap(),
        peers::server("mcp-server-time").unwrap(),
    ];
    let own = programs.iter().filter_map(|program| program.parent().map(Path::to_owned));
    let path = env::var_os("PATH").unwrap_or_default();
    // Ends the whole group when the time is over.
    let mut bash = Command::new("timeout");
    bash.args(["--kill-after=5", "150", "bash", "-c", &script])
        .current_dir(folder.path())
        .env("PATH", env::join_paths(own.chain(env::split_paths(&path))).unwrap())
        .env("AESP_PROFILE", folder.path().join("no-profile.toml"))
        .env("PYTHONPATH", sdk.path())
        .env("TMPDIR", folder.path())
        .stdin(Stdio::null());
    let output = bash.output().await.unwrap();
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{}: {said}", output.status);
    if page.contains(quick_start()) {
        assert!(!said.contains("warning:") && !said.contains("WARN"), "{said}");
    }
    for (printed, expected) in said.split(MARK).zip(&expected) {
        for line in expected {
            assert!(printed.contains(line.as_str()), "`{line}` is not in what was printed:\n{printed}");
        }
    }
    let left = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
    let left: Vec<_> = left.filter(|name| name.to_string_lossy().contains("aesp-dev")).collect();
    assert!(left.is_empty(), "the Host left {left:?} behind");
}
