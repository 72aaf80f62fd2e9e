use std::{fmt, str::FromStr, sync::Arc, time::Duration};

use aesp_keys::{Secret, SecretRef, SecretText, Secrets, Unresolved};
use tokio::sync::OnceCell;

use crate::{InvalidUrl, PostgresUrl};

/// The schema of the store's tables, unless another is configured.
pub const DEFAULT_SCHEMA: &str = "aesp";

/// How a PostgreSQL database is reached. Parse a URL to get one with the default schema.
#[derive(Clone, Debug)]
pub struct PostgresOptions {
    /// The servers, the user, the database and TLS.
    pub url: PostgresUrl,
    /// The password, if it is not in the URL.
    pub password: Option<Password>,
    /// The schema of the store's tables.
    pub schema: String,
}

impl PostgresOptions {
    /// Returns the schema's name as a quoted SQL identifier.
    #[must_use]
    pub fn quoted_schema(&self) -> String {
        quoted(&self.schema)
    }
}

impl FromStr for PostgresOptions {
    type Err = InvalidUrl;

    fn from_str(url: &str) -> Result<Self, InvalidUrl> {
        Ok(Self { url: url.parse()?, password: None, schema: DEFAULT_SCHEMA.into() })
    }
}

/// Returns a name as a quoted SQL identifier.
pub(crate) fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// A password that is read again for each connection. While its source is unavailable, the last value is used.
#[derive(Clone)]
pub struct Password {
    reference: SecretRef,
    secrets: Secrets,
    followed: Arc<OnceCell<Secret>>,
}

impl Password {
    /// Creates one without reading it.
    #[must_use]
    pub fn new(reference: SecretRef, secrets: Secrets) -> Self {
        Self { reference, secrets: secrets.refreshed_every(Duration::ZERO), followed: Arc::default() }
    }

    pub(crate) async fn read(&self) -> Result<SecretText, Unresolved> {
        let secret = self.followed.get_or_try_init(|| self.secrets.follow(&self.reference)).await?;
        Ok(secret.newest().await)
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Password").field(&self.reference).finish()
    }
}
