//! Compliance: checks, profiles and reports, through the command line.

mod controls;
mod reports;
mod tenant;

use std::time::Duration;

use aesp_tests::{Host, command::json_of, until};
use anyhow::ensure;
use serde_json::Value;
use tokio::{process::Command, time::sleep};

/// Runs commands about one tenant.
struct Operator<'a> {
    host: &'a Host,
    key: &'a str,
    tenant: &'a str,
}

impl<'a> Operator<'a> {
    fn of(host: &'a Host, tenant: &'a str) -> Self {
        Self { host, key: host.administrator_key(), tenant }
    }

    fn with_key(&self, key: &'a str) -> Self {
        Self { key, ..Self::of(self.host, self.tenant) }
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.host.command();
        command.current_dir(self.host.folder()).env("AESP_API_KEY", self.key).args(["--output", "json"]);
        if !self.tenant.is_empty() {
            command.args(["--tenant", self.tenant]);
        }
        command.args(line.split(' '));
        command
    }

    async fn run(&self, line: &str) -> Value {
        json_of(self.command(line)).await.unwrap_or_else(|error| panic!("{line}: {error:#}"))
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.host.folder().join(name), text).unwrap();
    }

    async fn checks(&self) -> Vec<Value> {
        self.run("compliance status").await["checks"].as_array().unwrap().clone()
    }

    async fn check(&self, id: &str) -> Value {
        self.checks().await.into_iter().find(|check| check["id"] == id).expect(id)
    }

    async fn becomes(&self, id: &str, status: &str) -> Value {
        let what = format!("{id} is {status}");
        let found = until(&what, async || {
            let check = self.check(id).await;
            ensure!(check["status"] == status, "{check}");
            Ok(check)
        });
        found.await.unwrap()
    }
}
