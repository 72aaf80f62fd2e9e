use std::{fmt, str::FromStr};

use aesp_proto::PrincipalId;
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::{Error, SourceName};

const MAX_NAME_BYTES: usize = 63;
const MAX_IDENTITY_BYTES: usize = 512;

/// A principal's name, unique in its tenant: `^[a-z][a-z0-9._@-]{0,62}$`, and not the form of a principal's id, because
/// wherever a name is taken an id is taken too.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct PrincipalName(String);

impl PrincipalName {
    /// Returns the text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name for somebody whom another system calls `text`: the same in lower case where that is a name here; else
    /// what can be kept of it, and eight digits that distinguish it from others of which as much was kept.
    #[must_use]
    pub fn of_person(text: &str) -> Self {
        let lower = text.to_lowercase();
        lower.parse().unwrap_or_else(|_| shortened(&lower, &lower))
    }

    /// Returns the name under which somebody of `source` is known whose own name another has.
    #[must_use]
    pub fn qualified(&self, source: &SourceName) -> Self {
        let whole = format!("{}.{source}", self.0);
        whole.parse().unwrap_or_else(|_| shortened(&self.0, &whole))
    }

    /// Returns what a principal is called once this name has gone to another.
    pub(crate) fn retired(&self, principal: PrincipalId) -> Self {
        shortened(&self.0, &principal.to_string())
    }
}

/// Makes a name of the characters of `text` that a name can have, and of a digest of `whole`.
fn shortened(text: &str, whole: &str) -> PrincipalName {
    let kept = text.chars().map(|c| if c.is_ascii() && is_allowed(c as u8) { c } else { '-' });
    let start = if text.starts_with(|c: char| c.is_ascii_lowercase()) { "" } else { "u" };
    let kept: String = start.chars().chain(kept).take(MAX_NAME_BYTES - 9).collect();
    let digest = HEXLOWER.encode(&digest(&SHA256, whole.as_bytes()).as_ref()[..4]);
    format!("{kept}-{digest}").parse().expect("a letter, then letters and digits of a name, and no id's form")
}

fn is_allowed(b: u8) -> bool {
    b.is_ascii_lowercase() || b.is_ascii_digit() || matches!(b, b'.' | b'_' | b'@' | b'-')
}

impl FromStr for PrincipalName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let well_formed = text.len() <= MAX_NAME_BYTES
            && text.starts_with(|c: char| c.is_ascii_lowercase())
            && text.bytes().all(is_allowed)
            && text.parse::<PrincipalId>().is_err();
        if well_formed { Ok(Self(text.to_owned())) } else { Err(Error::InvalidName) }
    }
}

impl TryFrom<String> for PrincipalName {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<PrincipalName> for String {
    fn from(name: PrincipalName) -> Self {
        name.0
    }
}

impl fmt::Display for PrincipalName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// What a client certificate says its holder is: a SPIFFE id, a DNS name, a subject. Compared byte for byte.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct CertificateIdentity(String);

impl CertificateIdentity {
    /// Returns the text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for CertificateIdentity {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let well_formed =
            !text.is_empty() && text.len() <= MAX_IDENTITY_BYTES && !text.chars().any(char::is_control);
        if well_formed { Ok(Self(text.to_owned())) } else { Err(Error::InvalidIdentity) }
    }
}

impl TryFrom<String> for CertificateIdentity {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<CertificateIdentity> for String {
    fn from(identity: CertificateIdentity) -> Self {
        identity.0
    }
}

impl fmt::Display for CertificateIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
