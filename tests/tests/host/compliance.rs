//! Compliance: checks, profiles and reports, through the command line.

mod controls;
mod platform;
mod reports;
mod tenant;

use std::{cell::RefCell, collections::BTreeSet, time::Duration};

use aesp_proto::parse_duration;
use aesp_tests::{Host, command::json_of, until};
use anyhow::ensure;
use serde_json::Value;
use tokio::{
    process::Command,
    time::{Instant, sleep},
};

/// Runs commands about one tenant, and notes which checks it has seen fail and then pass.
struct Operator<'a> {
    host: &'a Host,
    key: &'a str,
    tenant: &'a str,
    mended: RefCell<BTreeSet<String>>,
}

impl<'a> Operator<'a> {
    fn of(host: &'a Host, tenant: &'a str) -> Self {
        Self { host, key: host.administrator_key(), tenant, mended: RefCell::default() }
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

    /// Sees the check fail, and that its remedy names the command.
    async fn fails(&self, id: &str, command: &str) {
        let check = self.becomes(id, "fail").await;
        let named = Vec::from_iter(command.split(' ').take(2)).join(" ");
        assert!(check["remedy"].as_str().unwrap().contains(&format!("aesp {named}")), "{check}");
    }

    async fn passes(&self, id: &str) {
        self.becomes(id, "pass").await;
        self.mended.borrow_mut().insert(id.into());
    }

    async fn mends(&self, id: &str, command: &str) {
        self.fails(id, command).await;
        self.run(command).await;
        self.passes(id).await;
    }

    /// Lets what a check measures grow older than a limit, and renews it. On a slow machine it grows old again before it is seen, so
    /// the limit grows.
    async fn renews(&self, id: &str, commands: &[&str]) {
        for wait in [4, 15, 45].map(Duration::from_secs) {
            sleep(wait).await;
            self.run(&format!("compliance limit {id} 1ms")).await;
            let evidence = self.check(id).await["evidence"].as_array().unwrap().clone();
            let ages = evidence
                .iter()
                .map(|one| parse_duration(one.as_str().unwrap().rsplit(' ').next().unwrap()).unwrap());
            self.run(&format!("compliance limit {id} {}s", ages.min().unwrap().as_secs())).await;
            self.fails(id, commands[0]).await;
            for command in commands {
                self.run(command).await;
            }
            let deadline = Instant::now() + wait;
            while Instant::now() < deadline {
                if self.check(id).await["status"] == "pass" {
                    self.mended.borrow_mut().insert(id.into());
                    return;
                }
            }
        }
        panic!("{}", self.check(id).await);
    }

    /// Returns the checks of the platform, or the others, that it has not mended.
    async fn others(&self, platform: bool) -> Vec<String> {
        let checks = self.checks().await.into_iter().filter(|check| check["platform"] == platform);
        checks
            .map(|check| check["id"].as_str().unwrap().to_owned())
            .filter(|id| !self.mended.borrow().contains(id))
            .collect()
    }
}
