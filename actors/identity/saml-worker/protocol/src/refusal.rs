use serde::{Deserialize, Serialize};

/// Why the worker rejects what it was shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// No well-formed XML, or not what was expected.
    #[error("the message is malformed")]
    Malformed,
    /// It has a document type, entities, comments, instructions or CDATA: what two readers understand differently.
    #[error("the message has a document type, a comment or the like")]
    Markup,
    /// None, or several, where one assertion must be.
    #[error("the message has not exactly one assertion")]
    Several,
    /// It breaks a rule of the Web SSO profile.
    #[error(
        "the response lacks an authentication statement, issuer or destination, or has a bearer's NotBefore"
    )]
    Profile,
    /// Nobody has signed what matters.
    #[error("the message is not signed")]
    Unsigned,
    /// Signed, digested or transformed in a way that the provider is not configured for.
    #[error("the message is signed in a way that the provider is not configured for")]
    Algorithm,
    /// The signature is none of the provider's keys'.
    #[error("the message's signature is wrong")]
    Signature,
    /// It can't be decrypted with the keys that there are, or is encrypted in a way that attackers could undo.
    #[error("the assertion can't be decrypted")]
    Encryption,
}

impl Refusal {
    /// Returns its name, for labels and records.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::Markup => "markup",
            Self::Several => "several",
            Self::Profile => "profile",
            Self::Unsigned => "unsigned",
            Self::Algorithm => "algorithm",
            Self::Signature => "signature",
            Self::Encryption => "encryption",
        }
    }
}
