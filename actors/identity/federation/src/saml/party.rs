use std::{sync::Arc, time::Duration};

use aesp_keys::{SecretText, Secrets};
use aesp_outbound::{Cause, Failure, LateSecret, url};
use aesp_saml::{Answer, Credential, Metadata, MetadataSource, Question, Settings, Worker};
use http::HeaderMap;

use crate::{
    client::Client,
    newest::{Known, Newest},
};

/// After what time metadata is read again. Providers announce new keys there days before they sign with them.
const FRESH: Duration = Duration::from_secs(3_600);
/// How long it counts while it can't be read.
const KEPT: Duration = Duration::from_secs(24 * 3_600);

/// What belongs to a provider that speaks SAML.
pub(crate) struct Party {
    pub(crate) settings: Settings,
    metadata: Newest<Metadata>,
    keys: Vec<LateSecret>,
}

impl Party {
    pub(crate) fn new(settings: &Settings, secrets: &Secrets) -> Self {
        let keys = settings.keys.iter().map(|key| LateSecret::new(secrets.clone(), Some(key.clone())));
        Self { settings: settings.clone(), metadata: Newest::new(FRESH, KEPT), keys: keys.collect() }
    }

    /// Returns the Host's own keys, as they lie there.
    pub(crate) async fn secrets(&self) -> Result<Vec<SecretText>, Failure> {
        let mut secrets = Vec::with_capacity(self.keys.len());
        for key in &self.keys {
            secrets.push(key.needed().await?);
        }
        Ok(secrets)
    }

    /// Returns the Host's own keys; the first signs.
    pub(crate) async fn credentials(&self) -> Result<Vec<Credential>, Failure> {
        let read = |(key, secret): (_, &SecretText)| {
            let why = |why: &str| Failure::new(Cause::Refused, format!("{key} can't be used: {why}"));
            Credential::read(secret.expose()).map_err(why)
        };
        self.settings.keys.iter().zip(&self.secrets().await?).map(read).collect()
    }

    pub(crate) async fn known(
        &self,
        client: &Client,
        worker: &Worker,
    ) -> Result<Arc<Known<Metadata>>, Failure> {
        let current = self.metadata.current();
        if let Some((known, true)) = current {
            return Ok(known);
        }
        let old = current.map(|(known, _)| known);
        match (self.newer(client, worker, old.as_ref()).await, old) {
            (Err(failure), Some(old)) => {
                tracing::warn!(provider = %client.provider.name, %failure, "failed to refresh provider metadata; keeping old copy");
                Ok(old)
            }
            (read, _) => read,
        }
    }

    /// Reads the metadata again unless somebody has done so since `old`, or a moment ago.
    pub(crate) async fn newer(
        &self,
        client: &Client,
        worker: &Worker,
        old: Option<&Arc<Known<Metadata>>>,
    ) -> Result<Arc<Known<Metadata>>, Failure> {
        self.metadata.newer(old, self.read(client, worker)).await
    }

    async fn read(&self, client: &Client, worker: &Worker) -> Result<Metadata, Failure> {
        let xml = match &self.settings.metadata {
            MetadataSource::Text(text) => text.clone(),
            MetadataSource::Address(address) => {
                let document = client.get(address, HeaderMap::new()).await?.success()?;
                String::from_utf8(document)
                    .map_err(|_| Failure::new(Cause::Garbled, "its metadata is no UTF-8"))?
            }
        };
        let entity_id = client.provider.issuer.clone();
        match worker.ask(&Question::Metadata { xml, entity_id }).await.map_err(|error| failure(&error))? {
            Answer::Metadata(metadata) => {
                // Browsers are sent there.
                let places = [&metadata.login, &metadata.logout, &metadata.logged_out];
                if places.into_iter().flatten().all(|place| url(&place.address).is_some()) {
                    Ok(metadata)
                } else {
                    Err(Failure::new(Cause::Garbled, "its metadata names an address that may not be used"))
                }
            }
            Answer::Refused(why) => {
                let text = format!(
                    "its metadata has no identity provider {} with a key: {why}",
                    client.provider.issuer
                );
                Err(Failure::new(Cause::Garbled, text))
            }
            _ => Err(Failure::new(Cause::Garbled, "the SAML worker is of another version")),
        }
    }
}

/// Says what it means for a provider that nobody can read its messages.
pub(super) fn failure(error: &aesp_saml::Error) -> Failure {
    let cause = match error {
        aesp_saml::Error::Busy => Cause::Busy,
        aesp_saml::Error::Slow => Cause::Slow,
        aesp_saml::Error::Missing(_) | aesp_saml::Error::Failed(_) => Cause::Refused,
    };
    Failure::new(cause, error.to_string())
}
