//! Sees a check fail for a cause, and runs the remedy that it prints.

use aesp_tests::until;
use anyhow::ensure;
use serde_json::Value;

use crate::{compliance::Operator, support::fails};

/// The commands of a printed remedy, without `aesp`.
pub(super) struct Remedy(Vec<String>);

impl Remedy {
    fn of(check: &Value) -> Self {
        let parts = check["remedy"].as_str().unwrap().split(", ");
        Self(parts.filter_map(|part| Some(part.split_once("aesp ")?.1.to_owned())).collect())
    }

    /// Returns one of the commands, with its placeholders filled in and without the shell's quotes.
    pub(super) fn command(&self, number: usize, values: &[(&str, &str)]) -> String {
        let words = self.0[number].split(' ').map(|word| word.trim_matches('\'').to_owned());
        let mut words = Vec::from_iter(words);
        for (placeholder, value) in values {
            let word = words.iter_mut().find(|word| word.trim_start_matches("principal:") == *placeholder);
            let word = word.unwrap_or_else(|| panic!("no {placeholder} in {:?}", self.0));
            *word = word.replace(*placeholder, value);
        }
        words.join(" ")
    }
}

/// The tests' operator has only a key and no reviews, so that is the best that some of a tenant's checks can show.
fn awaits_operators(check: &Value) -> bool {
    let first = check["evidence"][0].as_str().unwrap_or_default();
    check["status"] == "not_assessed" && first.starts_with("the platform's operators can administer")
}

/// A check that only awaits the platform's operators counts as passing.
fn shows(check: &Value, status: &str, words: &str) -> bool {
    let has_status = check["status"] == status || (status == "pass" && awaits_operators(check));
    has_status && check["evidence"].to_string().contains(words)
}

impl Operator<'_> {
    /// Waits until the check has this status, with these words in its evidence.
    pub(super) async fn showing(&self, id: &str, status: &str, words: &str) -> Remedy {
        let what = format!("{id} is {status} with {words:?}");
        let found = until(&what, async || {
            let check = self.check(id).await;
            ensure!(shows(&check, status, words), "{check}");
            Ok(Remedy::of(&check))
        });
        found.await.unwrap()
    }

    pub(super) async fn failing(&self, id: &str, words: &str) -> Remedy {
        self.showing(id, "fail", words).await
    }

    pub(super) async fn passing(&self, id: &str) {
        self.showing(id, "pass", "").await;
    }

    /// Sees the next evaluation fail the check for what is over. No later one does.
    pub(super) async fn lapsed(&self, id: &str, words: &str) -> Remedy {
        let check = self.check(id).await;
        assert!(shows(&check, "fail", words), "{check}");
        Remedy::of(&check)
    }

    /// Runs the remedy of a check that fails by its setting.
    pub(super) async fn turn_on(&self, id: &str, setting: &str) {
        let remedy = self.failing(id, setting).await;
        self.run(&remedy.command(0, &[])).await;
    }

    /// Runs a command that must be refused with this code, and returns the message.
    pub(super) async fn is_refused(&self, line: &str, code: &str) -> String {
        let said = fails(self.command(line)).await;
        let error = said.lines().find_map(|line| serde_json::from_str::<Value>(line).ok());
        let error = error.unwrap_or_else(|| panic!("{line}: {said}"));
        assert_eq!(error["error"]["code"], code, "{line}: {said}");
        error["error"]["message"].as_str().unwrap().to_owned()
    }
}
