use serde::{Deserialize, Serialize};

/// What the worker is to read. It holds private keys: it is never printed.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Question {
    /// What a provider says of itself. Answered with [`Answer::Metadata`](crate::Answer::Metadata).
    Metadata {
        /// XML of one provider, or of many.
        xml: String,
        /// Which of them.
        entity_id: String,
    },
    /// What a provider says of somebody who logs in. Answered with [`Answer::Response`](crate::Answer::Response) or
    /// [`Answer::Declined`](crate::Answer::Declined).
    Response {
        /// As the browser's form has it, in base64.
        message: String,
        /// Whose signature counts.
        trust: Trust,
        /// Private keys, PEM, for which assertions may be encrypted.
        keys: Vec<String>,
    },
    /// A provider's word that somebody is to be logged out, or was. Answered with [`Answer::Logout`](crate::Answer::Logout) or
    /// [`Answer::LoggedOut`](crate::Answer::LoggedOut).
    Logout {
        /// As it came.
        message: Message,
        /// Whose signature counts.
        trust: Trust,
    },
    /// A message of the Host's own, to be signed within. Answered with [`Answer::Signed`](crate::Answer::Signed).
    Sign {
        /// XML with an empty signature in its place.
        xml: String,
        /// The private key, PEM.
        key: String,
    },
}

/// How a browser brought something.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Message {
    /// In a form, in base64: signed within.
    Form(String),
    /// As the query of an address, unchanged: the signature is over these very bytes.
    Query(String),
}

/// Whose signature counts, and of which kinds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Trust {
    /// The provider's certificates, DER in base64.
    pub certificates: Vec<String>,
    /// How it may sign.
    pub algorithms: Vec<Algorithm>,
}

/// A way to sign, by the name that it has in JSON Web Tokens (RFC 7518 §3.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Algorithm {
    /// RSA and SHA-256.
    Rs256,
    /// RSA and SHA-384.
    Rs384,
    /// RSA and SHA-512.
    Rs512,
    /// ECDSA and SHA-256.
    Es256,
    /// ECDSA and SHA-384.
    Es384,
}
