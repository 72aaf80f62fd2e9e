//! Runs `aesp` as a person types it.

use aesp_tests::{World, command::json_of};
use serde_json::Value;
use tokio::process::Command;

use crate::support::fails;

/// A caller's command line for one tenant, in the Host's folder.
pub(crate) struct Terminal<'a> {
    pub(crate) world: &'a World,
    pub(crate) tenant: &'a str,
    pub(crate) key: &'a str,
}

/// Splits a line at spaces, except between single quotes.
fn words(line: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for (at, part) in line.split('\'').enumerate() {
        if at % 2 == 1 { words.push(part) } else { words.extend(part.split_whitespace()) }
    }
    words
}

impl<'a> Terminal<'a> {
    /// Returns that of the platform's administrator, for the world's tenant.
    pub(crate) fn of(world: &'a World) -> Self {
        Self { world, tenant: world.acme.name(), key: world.host.administrator_key() }
    }

    fn command(&self, output: &str, line: &str) -> Command {
        let mut command = self.world.host.command();
        command.env("AESP_API_KEY", self.key).current_dir(self.world.host.folder());
        command.args(["--output", output, "--tenant", self.tenant]).args(words(line));
        command
    }

    pub(crate) async fn run(&self, line: &str) -> Value {
        json_of(self.command("json", line)).await.unwrap()
    }

    /// Returns the refusal.
    pub(crate) async fn fails(&self, line: &str) -> String {
        fails(self.command("json", line)).await
    }

    /// Returns the notes and warnings of a command that succeeds.
    pub(crate) async fn notes(&self, line: &str) -> String {
        let output = self.command("table", line).output().await.unwrap();
        let notes = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success(), "{line}: {notes}");
        notes
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        let path = self.world.host.folder().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
}
