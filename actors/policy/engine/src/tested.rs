//! Runs a policy's tests before the transaction that needs their outcome, because calls' records wait for the same commit.

use std::sync::Arc;

use crate::{Contracts, Error, run_tests_against};

/// Proof that a text is a valid policy, and which of its tests fail. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Tested {
    text: Arc<str>,
    tests: Arc<str>,
    failed: Arc<[String]>,
}

impl Tested {
    /// Validates a text and runs its tests. Computes for too long for an async thread.
    ///
    /// # Errors
    /// As [`run_tests_against`].
    pub fn run(text: &str, tests: &str) -> Result<Self, Error> {
        Self::against(text, tests, &|_, _| None)
    }

    /// As [`run`](Self::run), with the contracts of the tools that are in service.
    ///
    /// # Errors
    /// As [`run_tests_against`].
    pub fn against(text: &str, tests: &str, contracts: Contracts<'_>) -> Result<Self, Error> {
        Ok(Self {
            failed: run_tests_against(text, tests, contracts)?.into(),
            text: text.into(),
            tests: tests.into(),
        })
    }

    /// Returns which tests failed, and how.
    #[must_use]
    pub fn failed(&self) -> &[String] {
        &self.failed
    }

    /// Returns the same, if it is this that was tested.
    pub(crate) fn failed_of(&self, text: &str, tests: &str) -> Result<&[String], Error> {
        if *self.text != *text || *self.tests != *tests {
            return Err(Error::Invalid("this is not the version that was tested".into()));
        }
        Ok(self.failed())
    }
}
