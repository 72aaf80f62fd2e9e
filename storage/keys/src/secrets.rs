use std::{
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use async_trait::async_trait;
use tokio::time::{Instant, timeout};

use crate::{SecretRef, SecretText, Unresolved};

/// How often a secret is read again, unless somebody says otherwise.
const REFRESH: Duration = Duration::from_secs(60);
/// How long a user of a secret waits for its refresh.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);

/// A place of secrets on another machine.
#[async_trait]
pub trait SecretSource: Send + Sync + 'static {
    /// Returns whether the reference is to a secret of this place.
    fn has(&self, reference: &SecretRef) -> bool;

    /// Reads a secret.
    async fn read(&self, reference: &SecretRef) -> Result<SecretText, Unresolved>;
}

/// Reads secrets where their references say that they lie, and again and again, so that a rotation needs no restart. Cheap to clone.
#[derive(Clone)]
pub struct Secrets {
    places: Arc<[Arc<dyn SecretSource>]>,
    refresh: Duration,
}

impl Secrets {
    /// Reads from this machine and from these places.
    #[must_use]
    pub fn new(places: Vec<Arc<dyn SecretSource>>) -> Self {
        Self { places: places.into(), refresh: REFRESH }
    }

    /// Reads again so often.
    #[must_use]
    pub fn refreshed_every(mut self, refresh: Duration) -> Self {
        self.refresh = refresh;
        self
    }

    /// Reads a secret once.
    ///
    /// # Errors
    /// [`Unresolved`] if it isn't there, may not be read, or its source is unavailable or not configured.
    pub async fn read(&self, reference: &SecretRef) -> Result<SecretText, Unresolved> {
        if reference.is_here() {
            return reference.read_here();
        }
        match self.places.iter().find(|place| place.has(reference)) {
            Some(place) => place.read(reference).await,
            None => Err(reference.unresolved("no such secret store is configured".into())),
        }
    }

    /// Reads a secret now, and returns a handle that picks up its rotations.
    ///
    /// # Errors
    /// As [`read`](Self::read).
    pub async fn follow(&self, reference: &SecretRef) -> Result<Secret, Unresolved> {
        let value = Mutex::new(LastRead { text: self.read(reference).await?, attempted: Instant::now() });
        Ok(Secret { secrets: self.clone(), reference: reference.clone(), value })
    }
}

/// A secret that is read again when it is used and its copy is older than the refresh interval.
pub struct Secret {
    secrets: Secrets,
    reference: SecretRef,
    value: Mutex<LastRead>,
}

struct LastRead {
    /// The last value that was read.
    text: SecretText,
    /// When the last read began, whether or not it succeeded.
    attempted: Instant,
}

impl Secret {
    /// Returns the newest value, to be used at once and kept nowhere. If it can't be read again, the previous value stays in use.
    pub async fn newest(&self) -> SecretText {
        let held = || self.value.lock().unwrap_or_else(PoisonError::into_inner);
        let previous = {
            let mut held = held();
            if held.attempted.elapsed() < self.secrets.refresh {
                return held.text.clone();
            }
            // Only this caller waits for the key manager.
            held.attempted = Instant::now();
            held.text.clone()
        };
        let reference = &self.reference;
        match timeout(REFRESH_TIMEOUT, self.secrets.read(reference)).await {
            Ok(Ok(read)) => {
                if read != previous {
                    tracing::info!(%reference, "a secret was replaced");
                }
                held().text = read.clone();
                return read;
            }
            Ok(Err(error)) => {
                tracing::warn!(%error, "failed to refresh a secret; keeping the previous value")
            }
            Err(_) => tracing::warn!(%reference, "timed out refreshing a secret; keeping the previous value"),
        }
        previous
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret")
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::HashMap, fs};

    use super::*;

    /// Secrets that lie in memory.
    #[derive(Default)]
    struct HeldSecrets(HashMap<SecretRef, SecretText>);

    impl HeldSecrets {
        fn with(mut self, reference: SecretRef, text: &str) -> Self {
            self.0.insert(reference, SecretText::new(text.to_owned()));
            self
        }
    }

    #[async_trait]
    impl SecretSource for HeldSecrets {
        fn has(&self, reference: &SecretRef) -> bool {
            self.0.contains_key(reference)
        }

        async fn read(&self, reference: &SecretRef) -> Result<SecretText, Unresolved> {
            self.0.get(reference).cloned().ok_or_else(|| reference.unresolved("it is not there".into()))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_secret_is_followed_and_outlives_its_place() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("secret");
        fs::write(&path, "one\n").unwrap();
        let secrets = Secrets::new(Vec::new());
        let secret = secrets.follow(&SecretRef::File(path.clone())).await.unwrap();
        assert_eq!(secret.newest().await.expose(), "one");
        fs::write(&path, "two\n").unwrap();
        tokio::time::sleep(REFRESH).await;
        assert_eq!(secret.newest().await.expose(), "two");
        fs::remove_file(&path).unwrap();
        tokio::time::sleep(REFRESH * 3).await;
        assert_eq!(secret.newest().await.expose(), "two", "better than none");
        assert_eq!(format!("{secret:?}"), "Secret");
    }

    #[tokio::test]
    async fn each_place_is_asked_for_its_own() {
        let reference: SecretRef = "vault:secret/ldap#password".parse().unwrap();
        let other: SecretRef = "azkv:ldap".parse().unwrap();
        let secrets = Secrets::new(vec![Arc::new(HeldSecrets::default().with(reference.clone(), "hunter2"))]);
        assert_eq!(secrets.read(&reference).await.unwrap().expose(), "hunter2");
        let why = secrets.read(&other).await.unwrap_err().to_string();
        assert!(why.contains("azkv:ldap") && why.contains("no such secret store"), "{why}");
    }
}
