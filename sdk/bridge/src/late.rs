use std::{collections::BTreeMap, fmt, pin::Pin, sync::Arc};

use aesp_proto::{ErrorCode, Redactor};
use secrecy::{ExposeSecret, SecretString};
use sha2::{Digest, Sha256};

use crate::Error;

type Values = BTreeMap<String, SecretString>;
type Reading = Pin<Box<dyn Future<Output = Result<Values, aesp_proto::Error>> + Send>>;

/// Secrets by the names that a server wants them under. They are read again each time it is started, and kept nowhere.
#[derive(Clone, Default)]
pub struct Late {
    read: Option<Arc<dyn Fn() -> Reading + Send + Sync>>,
    /// The digest of where they come from.
    identity: Option<[u8; 32]>,
    /// Secrets that the server gets in another way.
    hidden: Vec<SecretString>,
}

impl Late {
    /// Takes what reads them.
    pub fn new<F, Fut>(read: F) -> Self
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Values, aesp_proto::Error>> + Send + 'static,
    {
        Self { read: Some(Arc::new(move || Box::pin(read()))), ..Self::default() }
    }

    /// Makes it equal to any other with the same description of its sources, so that a server is not restarted when its unchanged
    /// entry is read again. Without one it equals only its clones.
    #[must_use]
    pub fn identified_by(self, sources: &str) -> Self {
        Self { identity: Some(Sha256::digest(sources).into()), ..self }
    }

    /// Names secrets in the server's URL or arguments, which are redacted like these.
    #[must_use]
    pub fn hiding(self, hidden: Vec<SecretString>) -> Self {
        Self { hidden, ..self }
    }

    pub(crate) fn hidden(&self) -> &[SecretString] {
        &self.hidden
    }

    pub(crate) fn add_hidden_to(&self, redactor: &mut Redactor) {
        self.hidden.iter().for_each(|secret| redactor.add(secret.expose_secret()));
    }

    /// Adds one that is known. It replaces those of its name in any letter case, because headers ignore the case.
    pub(crate) fn with(&self, name: &str, secret: SecretString) -> Self {
        let before = self.clone();
        let name = name.to_owned();
        let added = Self::new(move || {
            let before = before.clone();
            let name = name.clone();
            let secret = secret.clone();
            async move {
                let mut all = before.read().await?;
                all.retain(|other, _| !other.eq_ignore_ascii_case(&name));
                all.insert(name, secret);
                Ok(all)
            }
        });
        added.hiding(self.hidden.clone())
    }

    pub(crate) async fn value_of(&self, name: &str) -> Result<SecretString, aesp_proto::Error> {
        let missing = || {
            aesp_proto::Error::new(ErrorCode::ConfigurationError, format!("the secret {name} has no value"))
        };
        self.read().await?.remove(name).ok_or_else(missing)
    }

    /// Reads them.
    ///
    /// # Errors
    /// Whatever the reading function returns.
    pub async fn read(&self) -> Result<Values, Error> {
        match &self.read {
            Some(read) => read().await.map_err(Error::from),
            None => Ok(Values::new()),
        }
    }
}

impl PartialEq for Late {
    fn eq(&self, other: &Self) -> bool {
        match (&self.read, &other.read) {
            (Some(own), Some(others)) if self.identity.is_none() => Arc::ptr_eq(own, others),
            (own, others) => own.is_some() == others.is_some() && self.identity == other.identity,
        }
    }
}

impl fmt::Debug for Late {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.read.is_some() { "Late(redacted)" } else { "Late(none)" })
    }
}
