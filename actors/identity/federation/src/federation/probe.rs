//! Tests a provider for an administrator, and reports what it supports.

use aesp_identity::SourceName;
use aesp_proto::TenantId;

use super::Federation;
use crate::{Error, client::Client};

/// What a provider was found to offer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tested {
    /// How many keys it signs with.
    pub keys: usize,
    /// Whether people can log in with a browser.
    pub browser: bool,
    /// Whether they can log in on another device.
    pub device: bool,
    /// Whether it says what opaque tokens are worth.
    pub introspection: bool,
}

impl Federation {
    /// Asks a provider for what it says of itself, whatever is known of it already.
    ///
    /// # Errors
    /// [`Error::Unknown`]; [`Error::Unavailable`] with what was seen; the store's.
    pub async fn test(&self, tenant: TenantId, named: &SourceName) -> Result<Tested, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let fresh = Client::new(client.provider.clone(), &self.0.wiring.secrets)?;
        if fresh.party.is_some() {
            return self.test_saml(tenant, &fresh).await;
        }
        let known = fresh.newer(None).await?;
        // With a secret that the provider does not know every login would fail at its end.
        let checked = fresh.tokens(&known, &[("grant_type", "authorization_code"), ("code", "none")]).await;
        match checked {
            Ok(_) | Err(Error::Declined(_) | Error::NotOffered(_)) => {}
            Err(error) => return Err(error),
        }
        let metadata = &known.metadata;
        Ok(Tested {
            keys: known.keys.count(),
            browser: metadata.authorization_endpoint.is_some(),
            device: metadata.device_authorization_endpoint.is_some(),
            introspection: metadata.introspection_endpoint.is_some(),
        })
    }
}
