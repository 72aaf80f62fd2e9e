use std::sync::{Mutex, PoisonError};

use aesp_storage::Error;
use data_encoding::BASE64;
use reqwest::Method;
use serde_json::{Value, json};

use super::{client::Client, failure::Failure};

/// The number of a version, and its public half.
type Version = (u64, [u8; 32]);

/// An Ed25519 key of the transit engine that signs the audit log.
pub(super) struct LogKey {
    name: String,
    /// What signed last, so that a signature takes one request.
    signing: Mutex<Option<Version>>,
}

impl LogKey {
    pub(super) fn new(name: String) -> Self {
        Self { name, signing: Mutex::default() }
    }

    /// Returns the public half of the newest version.
    pub(super) async fn newest(&self, client: &Client) -> Result<[u8; 32], Error> {
        let newest = self.versions(client).await?.into_iter().max();
        newest.map(|(_, public)| public).ok_or_else(|| self.unfit(client, "has no version"))
    }

    pub(super) async fn sign(
        &self,
        client: &Client,
        public: &[u8; 32],
        text: &[u8],
    ) -> Result<Vec<u8>, Error> {
        let address = aesp_proto::redact_url(&client.config.address);
        let body = json!({ "input": BASE64.encode(text), "key_version": self.number(client, public).await? });
        let answer = client.ask(Method::POST, &self.path(client, "sign"), Some(&body)).await;
        let answer = answer.map_err(|failure| failure.plain(&client.config.address))?;
        // `vault:v7:BASE64`
        let signature = answer["data"]["signature"].as_str().and_then(|text| text.rsplit_once(':'));
        let signature = signature.and_then(|(_, signature)| BASE64.decode(signature.as_bytes()).ok());
        signature
            .ok_or_else(|| Error::KeyProviderUnavailable(format!("{address}: nothing was signed").into()))
    }

    async fn number(&self, client: &Client, public: &[u8; 32]) -> Result<u64, Error> {
        let fits = |(_, known): &Version| known == public;
        let last = *self.signing.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((number, _)) = last.filter(fits) {
            return Ok(number);
        }
        let version = self.versions(client).await?.into_iter().find(fits).ok_or_else(|| {
            Error::KeyProvider(format!("no version of the transit key {} is the log key", self.name))
        })?;
        *self.signing.lock().unwrap_or_else(PoisonError::into_inner) = Some(version);
        Ok(version.0)
    }

    async fn versions(&self, client: &Client) -> Result<Vec<Version>, Error> {
        let key = match client.ask(Method::GET, &self.path(client, "keys"), None).await {
            Ok(mut answer) => answer["data"].take(),
            Err(Failure::NotFound(_)) => return Err(self.unfit(client, "is not there")),
            Err(failure) => return Err(failure.plain(&client.config.address)),
        };
        if key["type"] != "ed25519" || key["derived"] == true {
            return Err(self.unfit(client, "is no plain Ed25519 key"));
        }
        if key["exportable"] == true {
            return Err(self.unfit(client, "can leave the engine"));
        }
        let version = |(number, about): (&String, &Value)| -> Option<Version> {
            let public = BASE64.decode(about["public_key"].as_str()?.as_bytes()).ok()?;
            Some((number.parse().ok()?, public.try_into().ok()?))
        };
        Ok(key["keys"].as_object().into_iter().flatten().filter_map(version).collect())
    }

    fn unfit(&self, client: &Client, why: &str) -> Error {
        let path = self.path(client, "keys");
        Error::KeyProvider(format!("the log key {path} {why}; make one: bao write {path} type=ed25519"))
    }

    fn path(&self, client: &Client, verb: &str) -> String {
        format!("{}/{verb}/{}", client.config.mount.trim_matches('/'), self.name)
    }
}
