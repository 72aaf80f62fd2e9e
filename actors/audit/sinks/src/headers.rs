//! The headers that an operator adds to a sink's requests: a bearer token, and others by name.

use std::collections::{BTreeMap, BTreeSet};

use aesp_keys::{SecretRef, Secrets};
use aesp_outbound::{Cause, Failure, LateSecret, credential};
use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue};
use serde::{Deserialize, Serialize};

/// The Host or the HTTP client sets these.
const RESERVED: [&str; 11] = [
    "connection",
    "content-encoding",
    "content-length",
    "content-type",
    "host",
    "te",
    "transfer-encoding",
    "upgrade",
    "webhook-id",
    "webhook-signature",
    "webhook-timestamp",
];
/// A header whose name ends with one of these carries a credential.
const CREDENTIALS: [&str; 7] = ["auth", "authorization", "cookie", "key", "password", "secret", "token"];
const SCHEMES: [&str; 4] = ["file:", "env:", "vault:", "azkv:"];

/// A header's value in the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum HeaderSource {
    /// The value is this secret.
    Secret(SecretRef),
    /// The value itself.
    Text(String),
}

impl From<String> for HeaderSource {
    fn from(text: String) -> Self {
        match text.parse() {
            Ok(reference) => Self::Secret(reference),
            Err(_) => Self::Text(text),
        }
    }
}

impl From<HeaderSource> for String {
    fn from(source: HeaderSource) -> Self {
        match source {
            HeaderSource::Secret(reference) => reference.to_string(),
            HeaderSource::Text(text) => text,
        }
    }
}

/// Checks a sink's `headers`. The error says what would be right.
pub(crate) fn check(headers: &BTreeMap<String, HeaderSource>, has_token: bool) -> Result<(), &'static str> {
    let mut names = BTreeSet::from_iter(has_token.then(|| "authorization".to_owned()));
    for (name, source) in headers {
        let name = name.to_ascii_lowercase();
        check_header(&name, source)?;
        if !names.insert(name) {
            return Err("a table with each header once, and without Authorization beside `token`");
        }
    }
    Ok(())
}

fn check_header(name: &str, source: &HeaderSource) -> Result<(), &'static str> {
    if HeaderName::try_from(name).is_err() {
        return Err("a table whose keys are names of HTTP headers");
    }
    if RESERVED.contains(&name) {
        return Err("without the headers that the Host sets, such as Content-Type and Host");
    }
    let HeaderSource::Text(text) = source else { return Ok(()) };
    let is_credential = CREDENTIALS.iter().any(|word| name.ends_with(word));
    if is_credential || SCHEMES.iter().any(|scheme| text.starts_with(scheme)) {
        return Err(
            "a table in which each secret is a reference: file:PATH, env:NAME, vault:MOUNT/PATH#FIELD or azkv:NAME",
        );
    }
    HeaderValue::from_str(text).map(drop).map_err(|_| "a table of values without control characters")
}

/// A sink's added headers. Their secrets are read on first use, and then kept current.
pub(crate) struct Headers {
    token: LateSecret,
    named: Vec<(String, Value)>,
}

enum Value {
    Secret(Box<LateSecret>),
    Text(String),
}

impl Headers {
    pub(crate) fn new(
        secrets: &Secrets,
        token: Option<SecretRef>,
        named: &BTreeMap<String, HeaderSource>,
    ) -> Self {
        let value = |source: &HeaderSource| match source {
            HeaderSource::Secret(reference) => {
                Value::Secret(Box::new(LateSecret::new(secrets.clone(), Some(reference.clone()))))
            }
            HeaderSource::Text(text) => Value::Text(text.clone()),
        };
        let named = named.iter().map(|(name, source)| (name.clone(), value(source))).collect();
        Self { token: LateSecret::new(secrets.clone(), token), named }
    }

    /// Returns them for one request. The secret ones are marked sensitive, so an answer that quotes them is redacted.
    pub(crate) async fn current(&self) -> Result<HeaderMap, Failure> {
        let mut headers = HeaderMap::new();
        if let Some(token) = self.token.newest().await? {
            headers.insert(AUTHORIZATION, credential("Bearer", token.expose())?);
        }
        for (name, value) in &self.named {
            let unfit =
                || Failure::new(Cause::Refused, format!("{name} has characters that no header can have"));
            let parsed = match value {
                Value::Secret(secret) => HeaderValue::from_str(secret.needed().await?.expose()),
                Value::Text(text) => HeaderValue::from_str(text),
            };
            let mut parsed = parsed.map_err(|_| unfit())?;
            parsed.set_sensitive(matches!(value, Value::Secret(_)));
            headers.insert(HeaderName::try_from(name.as_str()).map_err(|_| unfit())?, parsed);
        }
        Ok(headers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_accepted(headers: &[(&str, &str)], has_token: bool) -> bool {
        let header =
            |(name, value): &(&str, &str)| ((*name).to_owned(), HeaderSource::from((*value).to_owned()));
        check(&headers.iter().map(header).collect(), has_token).is_ok()
    }

    #[test]
    fn a_secret_is_a_reference_and_no_header_would_be_overwritten() {
        assert!(is_accepted(&[("X-Api-Key", "file:key"), ("X-Region", "eu: west")], true));
        assert!(is_accepted(&[("Authorization", "env:BASIC")], false));
        for wrong in [
            ("X-Api-Key", "in the clear"),
            ("X-Team", "vault:without-a-field"),
            ("authorization", "env:OTHER"),
            ("Content-Type", "application/json"),
            ("X Team", "a"),
            ("X-Team", "a\r\nb"),
        ] {
            assert!(!is_accepted(&[wrong], true), "{wrong:?}");
        }
        assert!(!is_accepted(&[("X-Team", "a"), ("x-team", "b")], false));
    }
}
