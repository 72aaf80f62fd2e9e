//! What a server's definition adds to each request.

use std::collections::{BTreeMap, BTreeSet};

use aesp_openapi::{Credential, Location, Operation};
use aesp_proto::v1;
use url::Url;

/// Where a REST API is, and the names of the values that its definition supplies. It has no secret's value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Access {
    /// With `${NAME}` in place of its secrets.
    pub(crate) url: String,
    pub(crate) plain_headers: BTreeSet<String>,
    /// Stored secrets, a bridge's secrets and the caller's credential, except those in the URL.
    pub(crate) secrets: BTreeSet<String>,
    has_oauth: bool,
}

/// A place other than a header where a document wants an API key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Key {
    /// The query parameter of this name.
    Query(String),
    /// The cookie of this name.
    Cookie(String),
}

impl Access {
    /// Reads a definition, beside which secrets of these names are stored.
    #[must_use]
    pub fn new<'a>(definition: &v1::ServerDefinition, stored: impl IntoIterator<Item = &'a String>) -> Self {
        let Some(remote) = &definition.remote else { return Self::default() };
        let mut secrets: BTreeSet<String> = stored.into_iter().cloned().collect();
        secrets.extend(definition.secret_references.keys().cloned());
        secrets.insert(definition.credential_in.clone());
        secrets.retain(|name| !name.is_empty() && !remote.url.contains(&format!("${{{name}}}")));
        Self {
            url: remote.url.clone(),
            plain_headers: remote.headers.keys().cloned().collect(),
            secrets,
            has_oauth: remote.oauth.is_some(),
        }
    }

    /// Returns whether the value of this name is a secret.
    #[must_use]
    pub fn is_secret(&self, name: &str) -> bool {
        self.secrets.contains(name)
    }

    /// Returns whether requests carry a value where the document wants this credential.
    pub(crate) fn supplies(&self, credential: &Credential) -> bool {
        let url = Url::parse(&self.url).ok();
        let has_login = self.has_oauth || url.as_ref().is_some_and(|url| !url.username().is_empty());
        let has_header = |wanted: &str| {
            (has_login && wanted.eq_ignore_ascii_case("authorization"))
                || self
                    .secrets
                    .iter()
                    .chain(&self.plain_headers)
                    .any(|name| name.eq_ignore_ascii_case(wanted))
        };
        let has_secret = |wanted: &str| self.secrets.iter().any(|name| name.eq_ignore_ascii_case(wanted));
        match credential {
            Credential::ApiKey { location: Location::Query, name } => {
                has_secret(name)
                    || url.as_ref().is_some_and(|url| url.query_pairs().any(|(key, _)| key == name.as_str()))
            }
            Credential::ApiKey { location: Location::Cookie, name } => {
                has_secret(name) || has_header("cookie")
            }
            Credential::ApiKey { name, .. } => has_header(name),
            Credential::Http { .. } | Credential::OAuth { .. } => has_header("authorization"),
            Credential::MutualTls => false,
        }
    }

    /// Returns the secrets that the document wants elsewhere than in a header, by their names.
    pub(crate) fn keys(&self, operations: &[Operation]) -> BTreeMap<String, Key> {
        let credentials = operations.iter().flat_map(|operation| operation.security.iter().flatten());
        let credentials: BTreeSet<&Credential> = credentials.collect();
        let mut keys = BTreeMap::new();
        for secret in &self.secrets {
            let named = |wanted: Location| {
                credentials.iter().find_map(|credential| match credential {
                    Credential::ApiKey { location, name } if *location == wanted => {
                        name.eq_ignore_ascii_case(secret).then(|| name.clone())
                    }
                    _ => None,
                })
            };
            // A header is preferred, because URLs end up in logs.
            if named(Location::Header).is_some() {
                continue;
            }
            let key =
                named(Location::Query).map(Key::Query).or_else(|| named(Location::Cookie).map(Key::Cookie));
            keys.extend(key.map(|key| (secret.clone(), key)));
        }
        keys
    }
}

/// Returns the document's keys by their names in lower case, each with the place that [`Access::keys`] gives a secret of that name.
pub(crate) fn key_places(operations: &[Operation]) -> BTreeMap<String, Location> {
    let mut places = BTreeMap::new();
    for preferred in [Location::Header, Location::Query, Location::Cookie] {
        for credential in operations.iter().flat_map(|operation| operation.security.iter().flatten()) {
            if let Credential::ApiKey { location, name } = credential
                && *location == preferred
            {
                places.entry(name.to_ascii_lowercase()).or_insert(preferred);
            }
        }
    }
    places
}
