use aesp_keys::SecretRef;
use serde::{Deserialize, Serialize};

/// What a provider that speaks SAML has beside what every provider has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// What it says of itself.
    pub metadata: MetadataSource,
    /// PEM texts with a private key (RSA) and its certificate. The first signs; assertions may be encrypted for any.
    pub keys: Vec<SecretRef>,
    /// Whether somebody may come who has not begun the login here.
    pub idp_initiated: bool,
    /// Whether every assertion must be encrypted.
    pub encrypted: bool,
    /// The attribute that identifies a person for ever; absent: the name id.
    pub id_attribute: Option<String>,
}

/// Where a provider's metadata is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MetadataSource {
    /// At an address, where the newest keys are.
    Address(String),
    /// Here, as XML.
    Text(String),
}
