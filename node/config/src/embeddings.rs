use std::path::PathBuf;

use aesp_keys::SecretRef;
use serde::{Deserialize, Serialize};

use super::{Error, validate::Check};

const DEFAULT_TIMEOUT_MS: u32 = 1_000;

/// The OpenAI-compatible endpoint with which tool search ranks by meaning. Without it, search ranks by words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Embeddings {
    /// The API's base URL, or the whole URL of its embeddings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The model's name at that endpoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// How long its vectors are to be, for a model that can shorten them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dimensions: Option<u32>,
    /// Its bearer token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<SecretRef>,
    /// The authorities of its certificate, PEM; absent for the system's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// How long a search waits for an answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

impl Embeddings {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns how long a search waits for an answer.
    #[must_use]
    pub fn timeout_ms(&self) -> u32 {
        self.timeout_ms.unwrap_or(DEFAULT_TIMEOUT_MS)
    }
}

impl Check<'_> {
    pub(super) fn embeddings(&self, embeddings: &mut Embeddings) -> Result<(), Error> {
        if embeddings.is_empty() {
            return Ok(());
        }
        if embeddings.url.as_deref().and_then(aesp_outbound::operator_url).is_none() {
            return self.invalid("embeddings.url", "", "an https or http address without user and password");
        }
        if embeddings.model.as_deref().is_none_or(str::is_empty) {
            return self.invalid("embeddings.model", "", "the name of a model at embeddings.url");
        }
        if let Some(dimensions) =
            embeddings.dimensions.filter(|dimensions| !(1..=16_384).contains(dimensions))
        {
            return self.invalid("embeddings.dimensions", dimensions, "1 to 16384");
        }
        if !(1..=10_000).contains(&embeddings.timeout_ms()) {
            return self.invalid("embeddings.timeout_ms", embeddings.timeout_ms(), "1 to 10000");
        }
        embeddings.ca = embeddings.ca.take().map(|path| self.beside("embeddings.ca", path));
        if let Some(SecretRef::File(path)) = &mut embeddings.secret {
            *path = self.beside("embeddings.secret", path.clone());
        }
        Ok(())
    }
}
