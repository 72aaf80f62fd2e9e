//! Polls the configuration's secrets, so that one that can't be read is reported before it is needed.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use aesp_keys::{SecretRef, Secrets};
use aesp_node_config::Config;
use aesp_supervision::{Jobs, Schedule};
use tracing::{info, warn};

const LOCAL: Schedule = Schedule::new("local-secrets", Duration::from_secs(5));
/// Key managers limit and bill their requests.
const REMOTE: Schedule = Schedule::new("remote-secrets", Duration::from_secs(60));

/// Knows which secrets can't be read. Cheap to clone.
#[derive(Clone)]
pub(crate) struct SecretsHealth {
    secrets: Secrets,
    /// Their configuration keys.
    unreadable: Arc<Mutex<BTreeSet<String>>>,
}

impl SecretsHealth {
    /// Starts the jobs that read the secrets.
    pub(crate) fn start(jobs: &Jobs, config: &Config, secrets: Secrets) -> Self {
        let health = Self { secrets, unreadable: Arc::default() };
        let references = config.secret_references().into_iter();
        let (local, remote): (Vec<_>, Vec<_>) = references.partition(|(_, reference)| reference.is_here());
        health.poll(jobs, LOCAL, local);
        health.poll(jobs, REMOTE, remote);
        health
    }

    /// Checks that all secrets can be read, and that those in use are current. Unauthenticated clients see the error.
    pub(crate) fn check(&self) -> Result<(), String> {
        let keys: Vec<String> = self.unreadable().iter().cloned().collect();
        if keys.is_empty() {
            return self.secrets.check();
        }
        Err(format!("{} can't be read; the log says why", keys.join(", ")))
    }

    fn poll(&self, jobs: &Jobs, schedule: Schedule, references: Vec<(String, SecretRef)>) {
        if references.is_empty() {
            return;
        }
        jobs.every(schedule, (self.clone(), references), |(health, references)| async move {
            for (key, reference) in references {
                health.read(key, reference).await;
            }
            Ok::<_, !>(())
        });
    }

    async fn read(&self, key: String, reference: SecretRef) {
        let Err(error) = self.secrets.read(&reference).await else {
            if self.unreadable().remove(&key) {
                info!(%key, "a secret can be read again");
            }
            return;
        };
        if self.unreadable().insert(key.clone()) {
            warn!(%key, %error, "failed to read a secret; will retry");
        }
    }

    fn unreadable(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.unreadable.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
