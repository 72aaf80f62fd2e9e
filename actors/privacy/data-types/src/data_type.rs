//! A type of sensitive data, and its classification.

use serde::{Deserialize, Serialize};

/// The type of the Host's own tokens, such as `<EMAIL_ADDRESS_0123456789abcdef>`.
pub const TOKEN: &str = "TOKEN";
/// The type of binary content, which isn't scanned.
pub const BINARY: &str = "BINARY";

/// A kind of sensitive data.
#[derive(Debug, PartialEq, Eq)]
pub struct DataType {
    /// `[A-Z][A-Z0-9_]*`, at most 48 bytes; as Presidio names it where it has the type.
    pub name: String,
    /// A noun with its article, such as "an AWS access key".
    pub description: String,
    /// `pii`, `pci`, `phi`, `secret`, `binary` or a tenant's own.
    pub labels: Vec<String>,
    /// The least classification of data that contains such a value.
    pub classification: Classification,
    /// Whether one value names one person.
    pub identifies: bool,
}

impl DataType {
    /// Returns whether the type has the label `secret`.
    #[inline]
    #[must_use]
    pub fn is_secret(&self) -> bool {
        self.labels.iter().any(|label| label == "secret")
    }
}

/// How sensitive data is, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Classification {
    /// Anyone may see it.
    Public,
    /// It stays in the organisation.
    Internal,
    /// Only those who need it see it.
    Confidential,
    /// Its disclosure does serious harm.
    Restricted,
}
aesp_proto::any_case!(Classification);

impl Classification {
    /// Returns the name as it is serialised.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Public => "PUBLIC",
            Self::Internal => "INTERNAL",
            Self::Confidential => "CONFIDENTIAL",
            Self::Restricted => "RESTRICTED",
        }
    }
}
