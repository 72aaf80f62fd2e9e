//! Runs an external scanner program. `docs/guides/governance.md` describes its input and output.

use std::{process::Stdio, time::Duration};

use serde::Deserialize;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    process::Command,
    time::timeout,
};

use crate::{Program, Severity};

/// The most that it may write: the report is kept, and read by people.
const MAX_BYTES: u64 = 64 * 1024;

/// What it writes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Verdict {
    pub(crate) findings: Vec<Found>,
    /// Hosts that it saw the tool connect to.
    #[serde(default)]
    pub(crate) destinations: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Found {
    pub(crate) severity: Severity,
    #[serde(default)]
    pub(crate) place: String,
    pub(crate) what: String,
}

impl Program {
    /// Runs it once; returns why, if it says nothing that counts.
    pub(crate) async fn ask(&self, input: &str) -> Result<Verdict, &'static str> {
        let limit = Duration::from_millis(self.timeout_ms.into());
        timeout(limit, self.run(input)).await.map_err(|_| "it did not end in time")?
    }

    async fn run(&self, input: &str) -> Result<Verdict, &'static str> {
        let mut command = Command::new(&self.program);
        // The node's environment may have secrets, and its log must have nothing of what a tool answered.
        command.args(&self.arguments).env_clear().stderr(Stdio::null());
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn().map_err(|_| "it can't be started")?;
        let (mut stdin, stdout) = child.stdin.take().zip(child.stdout.take()).expect("both are piped");
        let mut output = Vec::new();
        let writing = async move {
            // It need not read all of it.
            drop(stdin.write_all(input.as_bytes()).await);
            Ok(())
        };
        let reading = async {
            match stdout.take(MAX_BYTES + 1).read_to_end(&mut output).await {
                Ok(bytes) if bytes as u64 <= MAX_BYTES => Ok(()),
                Ok(_) => Err("it writes too much"),
                Err(_) => Err("what it writes can't be read"),
            }
        };
        tokio::try_join!(writing, reading)?;
        if !child.wait().await.is_ok_and(|status| status.success()) {
            return Err("it failed");
        }
        serde_json::from_slice(&output).map_err(|_| "what it writes can't be understood")
    }
}
