use std::{collections::BTreeMap, fmt, str::FromStr};

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};

use crate::Error;

/// Distinguishes a certificate's thumbprint from a key's where it is stored.
const CERTIFICATE: &str = "x5t:";

/// The key of a client without which its tokens are worth nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum ClientKey {
    /// One that signs a proof for each request, by the SHA-256 of its public half.
    ///
    /// Source: RFC 9449 §6, RFC 7638.
    Dpop([u8; 32]),
    /// That of the connection's client certificate, by the SHA-256 of the certificate.
    ///
    /// Source: RFC 8705 §3.1.
    Certificate([u8; 32]),
}

impl ClientKey {
    /// Returns the member of `cnf` by which a token is bound to it, and its value.
    #[must_use]
    pub fn confirmation(self) -> (&'static str, String) {
        match self {
            Self::Dpop(digest) => ("jkt", BASE64URL_NOPAD.encode(&digest)),
            Self::Certificate(digest) => ("x5t#S256", BASE64URL_NOPAD.encode(&digest)),
        }
    }
}

/// What the bearer of a token must have, as the token says it.
///
/// Source: RFC 7800 §3.1.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(try_from = "BTreeMap<String, String>", into = "BTreeMap<String, String>")]
pub(crate) struct Confirmation(pub(crate) ClientKey);

impl TryFrom<BTreeMap<String, String>> for Confirmation {
    type Error = Error;

    fn try_from(members: BTreeMap<String, String>) -> Result<Self, Error> {
        match (members.get("jkt"), members.get("x5t#S256")) {
            (Some(text), None) => digest(text).map(ClientKey::Dpop).map(Self),
            (None, Some(text)) => digest(text).map(ClientKey::Certificate).map(Self),
            _ => Err(Error::Cryptography("confirmation of a token")),
        }
    }
}

impl From<Confirmation> for BTreeMap<String, String> {
    fn from(confirmation: Confirmation) -> Self {
        let (member, thumbprint) = confirmation.0.confirmation();
        Self::from([(member.to_owned(), thumbprint)])
    }
}

fn digest(text: &str) -> Result<[u8; 32], Error> {
    let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok();
    bytes.and_then(|bytes| bytes.try_into().ok()).ok_or(Error::Cryptography("thumbprint of a client's key"))
}

impl FromStr for ClientKey {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text.strip_prefix(CERTIFICATE) {
            Some(text) => digest(text).map(Self::Certificate),
            None => digest(text).map(Self::Dpop),
        }
    }
}

impl TryFrom<String> for ClientKey {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<ClientKey> for String {
    fn from(key: ClientKey) -> Self {
        key.to_string()
    }
}

impl fmt::Display for ClientKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if matches!(self, Self::Certificate(_)) {
            f.write_str(CERTIFICATE)?;
        }
        f.write_str(&self.confirmation().1)
    }
}
