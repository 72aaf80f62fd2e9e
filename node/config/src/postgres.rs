use std::path::Path;

use aesp_keys::{SecretRef, SecretText, Secrets};
use aesp_postgres::{DEFAULT_SCHEMA, Password, PostgresOptions, PostgresUrl};
use serde::{Deserialize, Serialize};

use super::{Config, Error, Store, validate::Check};

/// What a store on PostgreSQL needs beside its URL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Postgres {
    /// The schema of the store's tables, so that several systems can share a database.
    pub schema: String,
    /// Where the user's password is. It is read again for each connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<SecretRef>,
    /// The password that the URL had. Validation moves it here, so that `store.path` can be shown.
    #[serde(skip)]
    url_password: Option<SecretText>,
}

impl Default for Postgres {
    fn default() -> Self {
        Self { schema: DEFAULT_SCHEMA.into(), password: None, url_password: None }
    }
}

impl Postgres {
    /// Releases without PostgreSQL refuse the section, so it is written only if it says something.
    pub(super) fn is_default(&self) -> bool {
        self.schema == DEFAULT_SCHEMA && self.password.is_none()
    }

    /// Returns the section for another node: with absolute paths, and with a reference in place of the URL's password.
    ///
    /// # Errors
    /// If the working directory is unknown.
    pub fn shared(&self) -> std::io::Result<Self> {
        let password = match &self.password {
            Some(SecretRef::File(path)) => Some(SecretRef::File(std::path::absolute(path)?)),
            None if self.url_password.is_some() => Some(SecretRef::File("postgres.password".into())),
            other => other.clone(),
        };
        Ok(Self { schema: self.schema.clone(), password, url_password: None })
    }
}

impl Config {
    /// Returns how the database in `store.path` is reached. A URL that was put there after validation may have its own password.
    ///
    /// # Errors
    /// If `store.path` is no PostgreSQL URL, or a file of the key manager that has the password can't be used.
    pub fn postgres_options(&self) -> Result<PostgresOptions, aesp_storage::Error> {
        let section = &self.store.postgres;
        let url = self.store.path.parse::<PostgresUrl>();
        let mut url = url.map_err(|why| aesp_storage::Error::unavailable(format!("store.path: {why}")))?;
        let mut password = None;
        if url.password().is_none() {
            url = url.with_password(section.url_password.clone());
            password = section.password.as_ref().map(|reference| self.password(reference)).transpose()?;
        }
        Ok(PostgresOptions { url, password, schema: section.schema.clone() })
    }

    fn password(&self, reference: &SecretRef) -> Result<Password, aesp_storage::Error> {
        let secrets = if reference.is_here() { Secrets::new(Vec::new()) } else { self.keys.secrets()? };
        Ok(Password::new(reference.clone(), secrets))
    }
}

impl Check<'_> {
    /// Checks a store on PostgreSQL, and takes the password out of its URL.
    pub(super) fn postgres(&self, mut store: Store) -> Result<Store, Error> {
        let beside = |path: &Path| Ok(self.beside("store.path", path.to_owned()));
        let url = store.path.parse::<PostgresUrl>().map_err(|why| self.invalid_url(&why))?;
        let url = url.with_files(beside).map_err(|why| self.invalid_url(&why))?;
        store.path = url.to_string();

        let section = &mut store.postgres;
        if !is_own_schema(&section.schema) {
            let expected = "a schema of the store's own: 1 to 63 lower-case letters, digits or `_`, not `public` or a system schema";
            return self.invalid("store.postgres.schema", &section.schema, expected);
        }
        section.url_password = url.password().cloned();
        section.password = match section.password.take() {
            Some(reference) if section.url_password.is_some() => {
                let expected = "left out where the URL in store.path has a password";
                return self.invalid("store.postgres.password", reference, expected);
            }
            Some(SecretRef::File(path)) => {
                Some(SecretRef::File(self.beside("store.postgres.password", path)))
            }
            other => other,
        };
        Ok(store)
    }

    /// Shows nothing of the URL: where its password ends is unknown.
    fn invalid_url(&self, why: &dyn std::error::Error) -> Error {
        self.refusal("store.path", "a PostgreSQL URL that can't be used", format!("corrected: {why}"))
    }
}

fn is_own_schema(name: &str) -> bool {
    let is_plain =
        name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_');
    let is_shared = name.starts_with("pg_") || ["public", "information_schema"].contains(&name);
    (1..=63).contains(&name.len()) && is_plain && !is_shared
}
